package listappend

import (
	"cmp"
	"fmt"
)

// History is what clients did and saw. A value is appended at most once in a history, and is not 0.
type History struct {
	// Transactions of the same transactional id are in the order in which they began. All those of a process come before those of the
	// process that replaced it.
	Transactions []Transaction
	Reads        []Read
	// Groups are the final offsets of the consumer groups.
	Groups []GroupOffset
}

// Count returns how many transactions had an outcome.
func (h History) Count(o Outcome) (n int) {
	for _, t := range h.Transactions {
		if t.Outcome == o {
			n++
		}
	}
	return n
}

// String summarizes the history.
func (h History) String() string {
	fenced, values, results, entries := 0, 0, 0, 0
	for _, t := range h.Transactions {
		if t.Fenced {
			fenced++
		}
		for _, a := range t.Appends {
			if values++; a.Of != 0 {
				results++
			}
		}
	}
	for _, r := range h.Reads {
		entries = max(entries, len(r.Entries))
	}
	return fmt.Sprintf("%d transactions committed, %d aborted, %d of unknown outcome, %d of fenced processes; %d values sent, %d of them results; %d reads, with up to %d values",
		h.Count(Committed), h.Count(Aborted), h.Count(Unknown), fenced, values, results, len(h.Reads), entries)
}

// Partition is a list to which transactions append.
type Partition struct {
	Topic string
	Index int32
}

func (p Partition) String() string { return fmt.Sprintf("%s/%d", p.Topic, p.Index) }

func (p Partition) compare(other Partition) int {
	return cmp.Or(cmp.Compare(p.Topic, other.Topic), cmp.Compare(p.Index, other.Index))
}

// Transaction is what one process did from the beginning of a transaction to its end.
type Transaction struct {
	Name    string // unique, for reports
	ID      string // the transactional id
	Outcome Outcome
	// Fenced means that the next process of the transactional id had started before this one asked for a commit. So it can't have
	// committed, whatever its client believes.
	Fenced bool

	Appends []Append // in the order in which they were sent

	// A transaction may process records for a consumer group, and commits its offsets. The records were read before it began.
	Group    string
	Consumed []Record
	Offsets  []GroupOffset
	// Later are offsets that the consumer group had at some time after the commit. -1: it had none.
	Later []GroupOffset
}

// Outcome is what a process knows about the end of its transaction.
type Outcome int

const (
	Unknown   Outcome = iota // it asked for a commit, and got no answer or an error
	Committed                // the commit was acknowledged
	Aborted                  // it never asked for a commit
)

func (o Outcome) String() string { return [...]string{"unknown outcome", "committed", "aborted"}[o] }

// Record is a value in a partition.
type Record struct {
	Partition Partition
	Offset    int64
	Value     int64
}

// Append is a record that was sent. Without an acknowledgement, its offset is Unacknowledged.
type Append struct {
	Record
	// Of is the consumed value that this one was derived from, or 0. Each value in a partition that a group consumes must be processed
	// once, except those that are themselves results.
	Of int64
}

const Unacknowledged = -1

// GroupOffset is the offset after the last record that a group has processed in a partition.
type GroupOffset struct {
	Group     string
	Partition Partition
	Offset    int64
}

// Read is what a read_committed consumer saw of a partition, from its beginning and in the order in which it came.
type Read struct {
	Reader    string // unique, for reports
	Partition Partition
	Entries   []Entry
	// Complete means that the consumer read to the end after all transactions had ended.
	Complete bool
}

// Entry is a value at an offset.
type Entry struct{ Offset, Value int64 }
