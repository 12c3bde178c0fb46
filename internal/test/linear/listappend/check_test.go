package listappend

import (
	"strings"
	"testing"
)

var p0, p1 = Partition{"events", 0}, Partition{"events", 1}

// tx is a transaction of the transactional id before the dot. Its appends are acknowledged unless they are at Unacknowledged.
func tx(name string, o Outcome, appends ...Append) Transaction {
	id, _, _ := strings.Cut(name, ".")
	return Transaction{Name: name, ID: id, Outcome: o, Appends: appends}
}

func at(p Partition, offset, value int64) Append {
	return Append{Record: Record{Partition: p, Offset: offset, Value: value}}
}

// of makes an append the result of a consumed value.
func (a Append) of(value int64) Append {
	a.Of = value
	return a
}

func (t Transaction) fenced() Transaction {
	t.Fenced = true
	return t
}

// consumed adds a record that the transaction processed for group g, and the offset after it.
func (t Transaction) consumed(p Partition, offset, value int64) Transaction {
	t.Group = "g"
	t.Consumed = append(t.Consumed, Record{p, offset, value})
	t.Offsets = append(t.Offsets, GroupOffset{"g", p, offset + 1})
	return t
}

// reads is a complete read of pairs of offset and value.
func reads(reader string, p Partition, pairs ...int64) Read {
	r := Read{Reader: reader, Partition: p, Complete: true}
	for i := 0; i < len(pairs); i += 2 {
		r.Entries = append(r.Entries, Entry{pairs[i], pairs[i+1]})
	}
	return r
}

// prefix is a read that ended before the end.
func prefix(reader string, p Partition, pairs ...int64) Read {
	r := reads(reader, p, pairs...)
	r.Complete = false
	return r
}

// later adds an offset that the consumer group had after the commit.
func (t Transaction) later(p Partition, offset int64) Transaction {
	t.Later = append(t.Later, group(p, offset))
	return t
}

func group(p Partition, offset int64) GroupOffset { return GroupOffset{"g", p, offset} }

// TestCheck: each fault is found and explained, and legal histories that look suspicious are not.
func TestCheck(t *testing.T) {
	for _, c := range []struct {
		name string
		h    History
		want string
	}{
		{"nothing happened", History{}, ""},
		{"committed, aborted, and unknown in both ways", History{
			Transactions: []Transaction{
				tx("a.1", Committed, at(p0, 0, 1), at(p1, 0, 2)), tx("a.2", Aborted, at(p0, 2, 3)), tx("a.3", Unknown, at(p0, 4, 4), at(p1, 2, 5)),
				tx("b.1", Unknown, at(p0, 5, 6), at(p1, 3, 7)), tx("b.2", Aborted, at(p0, Unacknowledged, 8)),
			},
			Reads: []Read{reads("r", p0, 0, 1, 4, 4), reads("r", p1, 0, 2, 2, 5), prefix("s", p0, 0, 1), prefix("s", p1)},
		}, ""},
		{"a prefix has only one of two values", History{
			Transactions: []Transaction{tx("a.1", Committed, at(p0, 0, 1), at(p0, 1, 2), at(p1, 0, 3))},
			Reads:        []Read{prefix("r", p0, 0, 1), prefix("r", p1)},
		}, ""},
		{"writers that interleave (G0)", History{
			Transactions: []Transaction{tx("a.1", Committed, at(p0, 0, 1), at(p1, 1, 2)), tx("b.1", Committed, at(p0, 1, 3), at(p1, 0, 4))},
			Reads:        []Read{reads("r", p0, 0, 1, 1, 3), reads("r", p1, 0, 4, 1, 2)},
		}, ""},
		{"a transaction that another one read in one partition and not in the other (G-single)", History{
			Transactions: []Transaction{
				tx("a.1", Committed, at(p0, 0, 1), at(p1, 0, 2)), tx("b.1", Committed, at(p1, 2, 101).of(1)).consumed(p0, 0, 1),
				tx("b.2", Committed, at(p1, 4, 102).of(2)).consumed(p1, 0, 2),
			},
			Reads: []Read{reads("r", p0, 0, 1), reads("r", p1, 0, 2, 2, 101, 4, 102)}, Groups: []GroupOffset{group(p0, 1), group(p1, 1)},
		}, ""},
		{"a record that was processed again after an abort", History{
			Transactions: []Transaction{
				tx("a.1", Committed, at(p0, 0, 1)), tx("b.1", Aborted, at(p1, 0, 101).of(1)).consumed(p0, 0, 1),
				tx("c.1", Unknown, at(p1, 1, 201).of(1)).consumed(p0, 0, 1), tx("b.2", Committed, at(p1, 4, 301).of(1)).consumed(p0, 0, 1),
			},
			Reads: []Read{reads("r", p0, 0, 1), reads("r", p1, 4, 301)}, Groups: []GroupOffset{group(p0, 1)},
		}, ""},
		{"records after the group's offset", History{
			Transactions: []Transaction{tx("a.1", Committed, at(p0, 0, 1), at(p0, 1, 2)), tx("b.1", Committed, at(p1, 0, 101).of(1)).consumed(p0, 0, 1)},
			Reads:        []Read{reads("r", p0, 0, 1, 1, 2), reads("r", p1, 0, 101)}, Groups: []GroupOffset{group(p0, 1)},
		}, ""},

		{"a lost value", History{
			Transactions: []Transaction{tx("a.1", Committed, at(p0, 0, 1), at(p1, 0, 2))},
			Reads:        []Read{reads("r", p0, 0, 1), reads("r", p1)},
		}, "lost: a.1 was committed, but r read events/1 to its end without 2"},
		{"a lost value before others", History{
			Transactions: []Transaction{tx("a.1", Committed, at(p0, 0, 1)), tx("b.1", Committed, at(p0, 1, 2))},
			Reads:        []Read{prefix("r", p0, 1, 2)},
		}, "lost: a.1 was committed, but r read events/0 up to offset 1 without 1"},
		{"an aborted value", History{
			Transactions: []Transaction{tx("a.1", Aborted, at(p0, 0, 1))}, Reads: []Read{prefix("r", p0, 0, 1)},
		}, "aborted: r read 1 at offset 0 of events/0, which belongs to a.1, and that was aborted"},
		{"an aborted value that was consumed", History{
			Transactions: []Transaction{tx("a.1", Aborted, at(p0, 0, 1)), tx("b.1", Aborted).consumed(p0, 0, 1)},
		}, "aborted: b.1 read 1 at offset 0 of events/0, which belongs to a.1, and that was aborted"},
		{"a torn transaction", History{
			Transactions: []Transaction{tx("a.1", Unknown, at(p0, 0, 1), at(p1, 0, 2))},
			Reads:        []Read{reads("r", p0, 0, 1), reads("r", p1)},
		}, "torn: of a.1, 1 is in events/0, but r read events/1 to its end without 2"},
		{"a value that is there twice", History{
			Transactions: []Transaction{tx("a.1", Committed, at(p0, 0, 1))}, Reads: []Read{reads("r", p0, 0, 1, 1, 1)},
		}, "duplicate: 1 is in events/0 at offset 0 and again at offset 1"},
		{"a value at another offset", History{
			Transactions: []Transaction{tx("a.1", Committed, at(p0, 0, 1))}, Reads: []Read{reads("r", p0, 3, 1)},
		}, "duplicate: r read 1 at offset 3 of events/0, though a.1 got offset 0 acknowledged"},
		{"another order than sent", History{
			Transactions: []Transaction{tx("a.1", Committed, at(p0, 1, 1), at(p0, 0, 2))}, Reads: []Read{reads("r", p0, 0, 2, 1, 1)},
		}, "reordered: a.1 sent 1 before a.1 sent 2, but in events/0 they are at the offsets 1 and 0"},
		{"a record of a fenced process after those of the next one", History{
			Transactions: []Transaction{tx("a.1", Unknown, at(p0, 2, 1)), tx("a.2", Committed, at(p0, 0, 2))}, Reads: []Read{reads("r", p0, 0, 2, 2, 1)},
		}, "reordered: a.1 sent 1 before a.2 sent 2, but in events/0 they are at the offsets 2 and 0"},
		{"offsets that don't rise", History{
			Transactions: []Transaction{tx("a.1", Committed, at(p0, 0, 1)), tx("b.1", Committed, at(p0, 1, 2))}, Reads: []Read{reads("r", p0, 1, 2, 0, 1)},
		}, "reordered: r read 1 at offset 0 of events/0 after offset 1"},
		{"readers that disagree about an offset", History{
			Transactions: []Transaction{tx("a.1", Unknown, at(p0, Unacknowledged, 1)), tx("b.1", Unknown, at(p0, Unacknowledged, 2))},
			Reads:        []Read{prefix("r", p0, 0, 1), prefix("s", p0, 0, 2)},
		}, "disagreement: s read 2 at offset 0 of events/0, where r read 1"},
		{"a value that appears before what was read", History{
			Transactions: []Transaction{tx("a.1", Committed, at(p0, 0, 1)), tx("b.1", Committed, at(p0, 1, 2))},
			Reads:        []Read{prefix("r", p0, 1, 2), reads("s", p0, 0, 1, 1, 2)},
		}, "disagreement: r read events/0 up to offset 1 without 1 at offset 0, which s read there"},
		{"a value that nobody sent", History{Reads: []Read{prefix("r", p0, 0, 1)}}, "invented: r read 1 at offset 0 of events/0, and nobody sent it"},
		{"a value in another partition", History{
			Transactions: []Transaction{tx("a.1", Unknown, at(p0, 0, 1))}, Reads: []Read{prefix("r", p1, 0, 1)},
		}, "invented: r read 1 at offset 0 of events/1, and a.1 sent it to events/0"},
		{"a fenced process whose commit is acknowledged", History{
			Transactions: []Transaction{tx("a.1", Committed, at(p0, 0, 1)).fenced(), tx("a.2", Committed, at(p0, 1, 2))},
			Reads:        []Read{reads("r", p0, 0, 1, 1, 2)},
		}, "zombie: a.1 was committed after another process had begun with the transactional id a"},
		{"a fenced process whose value was read", History{
			Transactions: []Transaction{tx("a.1", Unknown, at(p0, 0, 1)).fenced()}, Reads: []Read{reads("r", p0, 0, 1)},
		}, "aborted: r read 1 at offset 0 of events/0, which belongs to a.1. Another process had replaced its process before it asked for a commit"},

		{"a record that was processed twice", History{
			Transactions: []Transaction{
				tx("a.1", Committed, at(p0, 0, 1)), tx("b.1", Committed, at(p1, 0, 101).of(1)).consumed(p0, 0, 1), tx("c.1", Unknown, at(p1, 2, 201).of(1)).consumed(p0, 0, 1),
			},
			Reads: []Read{reads("r", p0, 0, 1), reads("r", p1, 0, 101, 2, 201)}, Groups: []GroupOffset{group(p0, 1)},
		}, "repeated: consumer group g processed 1 twice: b.1 to 101, and c.1 to 201"},
		{"a record that was left out", History{
			Transactions: []Transaction{tx("a.1", Committed, at(p0, 0, 1), at(p0, 1, 2)), tx("b.1", Committed, at(p1, 0, 102).of(2)).consumed(p0, 1, 2)},
			Reads:        []Read{reads("r", p0, 0, 1, 1, 2), reads("r", p1, 0, 102)}, Groups: []GroupOffset{group(p0, 2)},
		}, "skipped: consumer group g has offset 2 of events/0, but there is no result of 1 at offset 0. Nobody consumed it"},
		{"an offset that was lost for a while", History{
			Transactions: []Transaction{
				tx("a.1", Committed, at(p0, 0, 1), at(p0, 1, 2)), tx("b.1", Committed, at(p1, 0, 101).of(1)).consumed(p0, 0, 1).later(p0, 0),
				tx("b.2", Committed, at(p1, 2, 102).of(2)).consumed(p0, 1, 2).later(p0, 2),
			},
			Reads: []Read{reads("r", p0, 0, 1, 1, 2), reads("r", p1, 0, 101, 2, 102)}, Groups: []GroupOffset{group(p0, 2)},
		}, "lost: b.1 has committed offset 1 of events/0 for consumer group g, which had 0 afterwards"},
		{"an offset that was lost", History{
			Transactions: []Transaction{tx("a.1", Committed, at(p0, 0, 1)), tx("b.1", Committed, at(p1, 0, 101).of(1)).consumed(p0, 0, 1)},
			Reads:        []Read{reads("r", p0, 0, 1), reads("r", p1, 0, 101)}, Groups: []GroupOffset{group(p0, -1)},
		}, "lost: b.1 has committed offset 1 of events/0 for consumer group g, which has -1"},
		{"an offset of an aborted transaction", History{
			Transactions: []Transaction{tx("a.1", Committed, at(p0, 0, 1)), tx("b.1", Aborted, at(p1, 0, 101).of(1)).consumed(p0, 0, 1)},
			Reads:        []Read{reads("r", p0, 0, 1), reads("r", p1)}, Groups: []GroupOffset{group(p0, 1)},
		}, "aborted: consumer group g has offset 1 of events/0, which belongs to b.1, and that was aborted"},
		{"an offset without its transaction's value", History{
			Transactions: []Transaction{tx("a.1", Committed, at(p0, 0, 1)), tx("b.1", Unknown, at(p1, 0, 101).of(1)).consumed(p0, 0, 1)},
			Reads:        []Read{reads("r", p0, 0, 1), reads("r", p1)}, Groups: []GroupOffset{group(p0, 1)},
		}, "torn: consumer group g has offset 1 of events/0 from b.1, but its value 101 isn't in events/1"},
		{"a value without its transaction's offset", History{
			Transactions: []Transaction{tx("a.1", Committed, at(p0, 0, 1)), tx("b.1", Unknown, at(p1, 0, 101).of(1)).consumed(p0, 0, 1)},
			Reads:        []Read{reads("r", p0, 0, 1), reads("r", p1, 0, 101)}, Groups: []GroupOffset{group(p0, -1)},
		}, "torn: b.1 has committed offset 1 of events/0 for consumer group g, which has -1"},
		{"an offset that nobody committed", History{
			Transactions: []Transaction{tx("a.1", Committed, at(p0, 0, 1)), tx("b.1", Committed, at(p1, 0, 101).of(1)).consumed(p0, 0, 1)},
			Reads:        []Read{reads("r", p0, 0, 1), reads("r", p1, 0, 101)}, Groups: []GroupOffset{group(p0, 7)},
		}, "invented: consumer group g has offset 7 of events/0, and nobody sent it"},

		{"transactions that read from each other (G1c)", History{
			Transactions: []Transaction{
				tx("s.1", Committed, at(p0, 0, 1), at(p1, 0, 2)),
				tx("a.1", Committed, at(p0, 1, 102).of(2)).consumed(p1, 0, 2).consumed(p1, 1, 101), tx("b.1", Committed, at(p1, 1, 101).of(1)).consumed(p0, 0, 1).consumed(p0, 1, 102),
			},
			Reads: []Read{reads("r", p0, 0, 1, 1, 102), reads("r", p1, 0, 2, 1, 101)},
		}, `cycle: something happened before itself:
  b.1 ended before a.1 began, because a.1 had consumed events/1 up to offset 1, and 101 of b.1 is at offset 1
  a.1 ended before b.1 began, because b.1 had consumed events/0 up to offset 1, and 102 of a.1 is at offset 1`},
		{"a transaction that consumed its own value", History{
			Transactions: []Transaction{tx("a.1", Committed, at(p0, 0, 1), at(p0, 1, 101).of(1)).consumed(p0, 0, 1)}, Reads: []Read{reads("r", p0, 0, 1, 1, 101)},
		}, `cycle: something happened before itself:
  a.1 ended before a.1 began, because a.1 had consumed events/0 up to offset 0, and 1 of a.1 is at offset 0`},
		{"a consumed value of a transaction that had not ended", History{
			Transactions: []Transaction{tx("a.1", Committed, at(p0, 0, 1), at(p1, 3, 2)), tx("b.1", Committed, at(p1, 1, 101).of(1)).consumed(p0, 0, 1)},
			Reads:        []Read{reads("r", p0, 0, 1), reads("r", p1, 1, 101, 3, 2)}, Groups: []GroupOffset{group(p0, 1)},
		}, `cycle: something happened before itself:
  b.1 appended 101 before a.1 appended 2, because they are at the offsets 1 and 3 of events/1
  a.1 ended before b.1 began, because b.1 had consumed events/0 up to offset 0, and 1 of a.1 is at offset 0`},
		{"a long cycle and a short one", History{
			Transactions: []Transaction{
				tx("a.1", Committed, at(p0, 5, 1)), tx("a.2", Committed, at(p0, 7, 2)), tx("a.3", Committed, at(p1, 0, 3)), tx("c.1", Committed, at(p0, 4, 4)),
				tx("b.1", Committed, at(p0, 3, 103).of(3)).consumed(p1, 0, 3),
			},
			Reads: []Read{reads("r", p0, 3, 103, 4, 4, 5, 1, 7, 2), reads("r", p1, 0, 3)}, Groups: []GroupOffset{group(p1, 1)},
		}, `cycle: something happened before itself:
  a.3 ended before b.1 began, because b.1 had consumed events/1 up to offset 0, and 3 of a.3 is at offset 0
  b.1 appended 103 before a.2 appended 2, because they are at the offsets 3 and 7 of events/0
  a.2 ended before a.3 began, because both have the transactional id a`},
	} {
		var all []string
		for _, f := range Check(c.h) {
			all = append(all, f.String())
		}
		if got := strings.Join(all, "\n"); got != c.want {
			t.Errorf("%s:\n%s\nwant:\n%s", c.name, got, c.want)
		}
	}
}
