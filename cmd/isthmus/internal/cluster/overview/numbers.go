package overview

import (
	"fmt"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/isthmusdata/isthmus/internal/text/units"
)

// Size formats a number of bytes roughly, such as "1.5 MiB".
func Size(n int64) string {
	if n < 0 {
		return "-" + humanize.IBytes(uint64(-n))
	}
	return humanize.IBytes(uint64(n))
}

// Duration formats a duration with its two largest units, and leaves out one that is zero. Options accept the result.
func Duration(d time.Duration) string {
	var text string
	switch {
	case d < 10*time.Second:
		return d.Truncate(100 * time.Millisecond).String()
	case d < time.Minute:
		return fmt.Sprintf("%ds", d/time.Second)
	case d < time.Hour:
		text = fmt.Sprintf("%dm%02ds", d/time.Minute, d%time.Minute/time.Second)
	case d < 2*units.Day:
		text = fmt.Sprintf("%dh%02dm", d/time.Hour, d%time.Hour/time.Minute)
	default:
		text = fmt.Sprintf("%dd%02dh", d/units.Day, d%units.Day/time.Hour)
	}
	if second := len(text) - len("00s"); strings.HasPrefix(text[second:], "00") {
		return text[:second]
	}
	return text
}
