package words

import (
	"time"

	"github.com/isthmusdata/isthmus/internal/text/units"
)

// Day returns the day in UTC for a sentence, such as "2 January 2006".
func Day(at time.Time) string { return at.UTC().Format("2 January 2006") }

// ShortDay returns the day in UTC where there is little room, such as "2 Jan 2006".
func ShortDay(at time.Time) string { return at.UTC().Format("2 Jan 2006") }

// Minute returns a deadline in UTC for a sentence, such as "2 Jan 2006 15:04 UTC".
func Minute(at time.Time) string { return at.UTC().Format("2 Jan 2006 15:04 UTC") }

// Date returns the day in UTC as flags accept it, such as "2006-01-02".
func Date(at time.Time) string { return at.UTC().Format(time.DateOnly) }

// Span rounds a time to days, hours or minutes, for a sentence. humanize.RelTime would round 13 days down to "1 week".
func Span(d time.Duration) string {
	switch {
	case d >= 2*units.Day:
		return CountOf(int64(d.Round(units.Day)/units.Day), "day")
	case d >= 2*time.Hour:
		return CountOf(int64(d.Round(time.Hour)/time.Hour), "hour")
	}
	return CountOf(max(int64(d.Round(time.Minute)/time.Minute), 1), "minute")
}
