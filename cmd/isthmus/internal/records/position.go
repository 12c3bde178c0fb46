package records

import (
	"fmt"
	"io"
	"time"
)

// Position is a point in each partition of a topic.
type Position struct {
	// Offset counts from the start of the log, or if it is negative, from the end.
	Offset int64
	// Timestamp, in milliseconds since 1970, means the first record of that time or later. Earliest and Latest are special.
	Timestamp int64
	Timed     bool // use Timestamp instead of Offset
}

// Special timestamps, as in Kafka's protocol.
const (
	Latest   = -1
	Earliest = -2
)

// UnixTime reads a number of seconds or milliseconds since 1970. Its magnitude decides which: 10^11 seconds are 3,000 years.
func UnixTime(n int64) time.Time {
	if n < 1e11 {
		return time.Unix(n, 0).UTC()
	}
	return time.UnixMilli(n).UTC()
}

// Meant returns the position that the user means in a log whose highest offset is end. An offset past the end that looks like a recent
// Unix time is taken as that time, with a note. Other large numbers, such as 9999999999, still mean the end.
func (p Position) Meant(end int64, flag string, notes io.Writer) Position {
	at := UnixTime(p.Offset)
	if p.Timed || p.Offset <= end || at.Year() < 2011 || at.After(time.Now().AddDate(1, 0, 0)) {
		return p
	}
	fmt.Fprintf(notes, "note: no partition has the offset %d, so --%s means the time %s\n", p.Offset, flag, at.Format(time.RFC3339Nano))
	return Position{Timed: true, Timestamp: at.UnixMilli()}
}
