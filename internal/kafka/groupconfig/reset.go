package groupconfig

import (
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

// Reset says where a share group starts in a partition. The zero value means at its end.
type Reset struct {
	Earliest   bool
	ByDuration bool // at the first record that is at most Duration old
	Duration   time.Duration
}

func setReset(c *Config, k *Key, value string) error {
	text, byDuration := strings.CutPrefix(value, "by_duration:")
	d, ok := parseDuration(text)
	switch {
	case value == "earliest", value == "latest":
		c.Reset = Reset{Earliest: value == "earliest"}
	case byDuration && ok:
		c.Reset = Reset{ByDuration: true, Duration: d}
	default:
		return invalid(k, value, "The value must be earliest, latest or by_duration:PnDTnHnMn.nS, as in by_duration:PT12H")
	}
	return nil
}

// isoDuration matches the durations of ISO 8601 that Java reads, without negative parts.
var isoDuration = lazyregexp.New(`(?i)^\+?P(?:\+?(\d{1,18})D)?(T(?:\+?(\d{1,18})H)?(?:\+?(\d{1,18})M)?(?:\+?(\d{1,18})(?:[.,](\d{0,9}))?S)?)?$`)

// parseDuration returns at most the longest time.Duration, which is older than any record.
func parseDuration(text string) (d time.Duration, ok bool) {
	m := isoDuration.FindStringSubmatch(text)
	if m == nil || len(m[2]) == 1 || m[1]+m[2] == "" {
		return 0, false
	}
	units := []time.Duration{24 * time.Hour, time.Hour, time.Minute, time.Second, time.Nanosecond}
	for i, part := range []string{m[1], m[3], m[4], m[5], (m[6] + "000000000")[:9]} {
		n, err := strconv.ParseInt("0"+part, 10, 64)
		if err != nil {
			return 0, false
		}
		if time.Duration(n) > (math.MaxInt64-d)/units[i] {
			return math.MaxInt64, true
		}
		d += time.Duration(n) * units[i]
	}
	return d, true
}
