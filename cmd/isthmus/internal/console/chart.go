package console

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/control/client"
)

// chart draws a topic's last hour, in a space of 100 by 100. Its bottom is 0, and its top the peak, rounded up.
type chart struct {
	In, Out    string // points of lines; empty: there are too few
	Peak, Half int64
	Minutes    int
}

// chartOf ends each line with the present rate. The history has means of minutes, which can all be lower than the rate beside the chart.
func chartOf(h client.History, now overview.Throughput, most int) chart {
	c := chart{Minutes: len(h.BytesIn)}
	if len(h.BytesIn) == 0 || len(h.BytesOut) == 0 {
		return c
	}
	c.Peak = max(slices.Max(h.BytesIn), slices.Max(h.BytesOut), now.BytesIn, now.BytesOut)
	c.Peak += c.Peak % 2 // so that the middle of the axis is a whole number
	c.Half = c.Peak / 2
	points := func(rates []int64, last int64) string {
		parts := append(slices.Collect(slices.Chunk(rates, (len(rates)+most-1)/most)), []int64{last})
		all := make([]string, len(parts))
		for i, part := range parts {
			all[i] = fmt.Sprintf("%.0f,%.0f", 100*float64(i)/float64(len(parts)-1), 100-100*float64(slices.Max(part))/float64(max(c.Peak, 1)))
		}
		return strings.Join(all, " ")
	}
	c.In, c.Out = points(h.BytesIn, now.BytesIn), points(h.BytesOut, now.BytesOut)
	return c
}
