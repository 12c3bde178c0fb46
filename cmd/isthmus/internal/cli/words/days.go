package words

import (
	"time"

	"github.com/isthmusdata/isthmus/internal/text/units"
)

// The forms in which days and times are printed. Flags, files and forms accept them all.
var (
	DayLayouts  = []string{"2006-1-2", "2 Jan 2006", "2 January 2006"}
	TimeLayouts = []string{time.RFC3339, "2 Jan 2006 15:04 UTC", "2 January 2006 15:04 UTC", "2 January 2006 at 15:04 UTC"}
)

// Last returns the last moment of a period. An end that was typed as a date is the midnight after that day, so it is printed through this.
func Last(end time.Time) time.Time { return end.Add(-time.Nanosecond) }

// LastDay is ShortDay for the end of a period.
func LastDay(end time.Time) string { return ShortDay(Last(end)) }

// End returns the end of a period exactly, as --until takes it: a date if the period includes that whole day, or else a time.
func End(end time.Time) string {
	switch {
	case end.IsZero():
		return "never"
	case end.Equal(end.Truncate(units.Day)):
		return Date(Last(end))
	}
	return end.UTC().Format(time.RFC3339)
}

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
