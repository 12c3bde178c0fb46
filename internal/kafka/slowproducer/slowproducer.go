// Package slowproducer describes producers that their own settings hold back, and knows the settings that help. Package produce finds them,
// heartbeats report them, and status names them.
package slowproducer

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka/alias"
)

// Cause says which setting holds a producer back.
type Cause string

// The causes.
const (
	// Linger means that it uses up its requests in flight at once, and its records then wait for the answers.
	Linger Cause = "linger"
	// Batches means that all its requests are in flight, and all its batches are full, but small.
	Batches Cause = "batches"
	// Requests means that all its requests are in flight, and all are full at Java's default size.
	Requests Cause = "requests"
	// Buffer means that all records that it may buffer are in flight.
	Buffer Cause = "buffer"
	// Partitions means that it sends one partition in each request, and its partitions wait for a free request.
	Partitions Cause = "partitions"
)

// Producer is a client, or several with the same id and library.
type Producer struct {
	ClientID string
	Software string // as in ApiVersions; may be empty
	Cause    Cause
	Bytes    int64 // per second
	// Possible is how many bytes a second the advised settings allow at least. It is 0 if they only shorten waits.
	Possible int64
	// Wait is by how much they shorten the average wait of a record at least. For Partitions, it is the average time between two batches
	// of a partition.
	Wait time.Duration
	// Connections is, for Partitions, how many connections to each agent it should ask for. It is 0 if it has the most already, or if its
	// agent is of a version that has no aliases.
	Connections int
}

// Limits of reports.
const (
	MaxOfAgent = 8   // producers
	MaxOfGroup = 64  // in a status, of all its agents together
	MaxText    = 100 // bytes of a client id, or of a library's name

	maxBytes = 1 << 40
	maxWait  = time.Minute
)

// Text shortens a client's text to the limit, and makes it valid UTF-8.
func Text(s string) string { return strings.Clone(strings.ToValidUTF8(s[:min(len(s), MaxText)], "")) }

// Bounded returns p within the limits, or false if its cause is unknown.
func (p Producer) Bounded() (Producer, bool) {
	p.ClientID, p.Software = Text(p.ClientID), Text(p.Software)
	p.Bytes, p.Possible, p.Wait = min(max(p.Bytes, 0), maxBytes), min(max(p.Possible, 0), maxBytes), min(max(p.Wait, 0), maxWait)
	p.Connections = min(max(p.Connections, 0), alias.MaxOfAgent)
	return p, slices.Contains([]Cause{Linger, Batches, Requests, Buffer, Partitions}, p.Cause)
}

// Merge sums up the connections of each producer, and returns the busiest first. It changes all.
func Merge(all []Producer) (merged []Producer) {
	identity := func(a, b Producer) int {
		return cmp.Or(strings.Compare(a.ClientID, b.ClientID), strings.Compare(a.Software, b.Software), cmp.Compare(a.Cause, b.Cause))
	}
	slices.SortFunc(all, identity)
	for _, p := range all {
		if len(merged) == 0 || identity(merged[len(merged)-1], p) != 0 {
			merged = append(merged, p)
			continue
		}
		sum := &merged[len(merged)-1]
		sum.Bytes, sum.Possible = sum.Bytes+p.Bytes, sum.Possible+p.Possible
		if p.Cause == Partitions { // the advice must fit the connection with the most partitions
			sum.Wait, sum.Connections = max(sum.Wait, p.Wait), max(sum.Connections, p.Connections)
		} else {
			sum.Wait = min(sum.Wait, p.Wait)
		}
	}
	slices.SortStableFunc(merged, func(a, b Producer) int { return cmp.Compare(b.Bytes, a.Bytes) })
	return merged
}
