package listappend

import (
	"fmt"
	"maps"
	"slices"
)

// Check returns what is wrong with a history: nothing, if Kafka's promises explain it.
func Check(h History) []Finding {
	c := &checker{h: h, sent: map[int64]source{}, lists: map[Partition]*list{}, told: map[int64]bool{}}
	for t := range h.Transactions {
		for a := range h.Transactions[t].Appends {
			c.sent[h.Transactions[t].Appends[a].Value] = source{t, a}
		}
	}
	c.checkFences()
	c.checkReads()
	c.checkTransactions()
	c.checkOrder()
	c.checkGroups()
	if len(c.findings) == 0 {
		c.checkCycles()
	}
	return c.findings
}

type checker struct {
	h        History
	sent     map[int64]source // by value
	lists    map[Partition]*list
	told     map[int64]bool // values that a finding already explains. The first finding is the shortest, so no other is reported
	findings []Finding
}

// source is an append of a transaction.
type source struct{ transaction, index int }

func (c *checker) source(value int64) (*Transaction, *Append, bool) {
	s, known := c.sent[value]
	if !known {
		return nil, nil, false
	}
	t := &c.h.Transactions[s.transaction]
	return t, &t.Appends[s.index], true
}

// list is a partition as all readers together saw it.
type list struct {
	at       map[int64]sighting // by offset
	offsets  map[int64]int64    // by value
	reader   string             // the reader that read most of it
	until    int64              // the offset after the last one that this reader saw
	complete bool               // whether this reader saw all
}

type sighting struct {
	value  int64
	reader string
}

func (c *checker) list(p Partition) *list {
	l := c.lists[p]
	if l == nil {
		l = &list{at: map[int64]sighting{}, offsets: map[int64]int64{}}
		c.lists[p] = l
	}
	return l
}

// report adds a finding about values, unless an earlier one explains one of them. 0 is none.
func (c *checker) report(k Kind, values []int64, format string, args ...any) {
	for _, v := range values {
		if c.told[v] {
			return
		}
	}
	for _, v := range values {
		c.told[v] = v != 0
	}
	c.findings = append(c.findings, Finding{k, fmt.Sprintf(format, args...)})
}

// checkFences looks for processes that committed although they had been replaced.
func (c *checker) checkFences() {
	for _, t := range c.h.Transactions {
		if t.Fenced && t.Outcome == Committed {
			c.report(Zombie, valuesOf(t), "%s was committed after another process had begun with the transactional id %s", t.Name, t.ID)
		}
	}
}

func valuesOf(t Transaction) (all []int64) {
	for _, a := range t.Appends {
		all = append(all, a.Value)
	}
	return all
}

// checkReads compares what readers saw with what was sent, and with each other.
func (c *checker) checkReads() {
	for _, r := range c.h.Reads {
		last := int64(-1)
		for _, e := range r.Entries {
			if e.Offset <= last {
				c.report(Reordered, []int64{e.Value}, "%s read %d at offset %d of %s after offset %d", r.Reader, e.Value, e.Offset, r.Partition, last)
			}
			last = max(last, e.Offset)
			c.see(r.Reader, Record{r.Partition, e.Offset, e.Value})
		}
		if l := c.list(r.Partition); !l.complete && (r.Complete || last >= l.until) {
			l.reader, l.until, l.complete = r.Reader, last+1, r.Complete
		}
	}
	for _, t := range c.h.Transactions {
		for _, r := range t.Consumed {
			c.see(t.Name, r)
		}
	}
	for _, r := range c.h.Reads {
		c.checkGaps(r)
	}
}

// see records a value that a reader saw.
func (c *checker) see(reader string, r Record) {
	l := c.list(r.Partition)
	if other, seen := l.at[r.Offset]; seen {
		if other.value != r.Value {
			c.report(Disagreement, []int64{r.Value}, "%s read %d at offset %d of %s, where %s read %d", reader, r.Value, r.Offset, r.Partition, other.reader, other.value)
		}
		return
	}
	l.at[r.Offset] = sighting{r.Value, reader}
	if first, again := l.offsets[r.Value]; again {
		c.report(Duplicate, []int64{r.Value}, "%d is in %s at offset %d and again at offset %d", r.Value, r.Partition, min(first, r.Offset), max(first, r.Offset))
		return
	}
	l.offsets[r.Value] = r.Offset
	t, a, known := c.source(r.Value)
	switch {
	case !known:
		c.report(Invented, []int64{r.Value}, "%s read %d at offset %d of %s, and nobody sent it", reader, r.Value, r.Offset, r.Partition)
	case a.Partition != r.Partition:
		c.report(Invented, []int64{r.Value}, "%s read %d at offset %d of %s, and %s sent it to %s", reader, r.Value, r.Offset, r.Partition, t.Name, a.Partition)
	case t.Fenced:
		c.report(AbortedRead, []int64{r.Value, a.Of}, "%s read %d at offset %d of %s, which belongs to %s. Another process had replaced its process before it asked for a commit",
			reader, r.Value, r.Offset, r.Partition, t.Name)
	case t.Outcome == Aborted:
		c.report(AbortedRead, []int64{r.Value, a.Of}, "%s read %d at offset %d of %s, which belongs to %s, and that was aborted", reader, r.Value, r.Offset, r.Partition, t.Name)
	case a.Offset != Unacknowledged && a.Offset != r.Offset:
		c.report(Duplicate, []int64{r.Value}, "%s read %d at offset %d of %s, though %s got offset %d acknowledged", reader, r.Value, r.Offset, r.Partition, t.Name, a.Offset)
	}
}

// checkGaps looks for records that a reader went past and others saw.
func (c *checker) checkGaps(r Read) {
	l := c.list(r.Partition)
	saw := make(map[int64]bool, len(r.Entries))
	until := int64(0)
	for _, e := range r.Entries {
		saw[e.Offset] = true
		until = max(until, e.Offset+1)
	}
	if len(saw) == len(l.at) {
		return
	}
	for _, offset := range slices.Sorted(maps.Keys(l.at)) {
		if other := l.at[offset]; (offset < until || r.Complete) && !saw[offset] {
			c.report(Disagreement, []int64{other.value}, "%s read %s%s without %d at offset %d, which %s read there",
				r.Reader, r.Partition, upTo(r.Complete, until), other.value, offset, other.reader)
		}
	}
}

func upTo(complete bool, until int64) string {
	if complete {
		return " to its end"
	}
	return fmt.Sprintf(" up to offset %d", until-1)
}

// visible reports whether somebody saw an append, and missing whether somebody read past it without seeing it. An append may be
// neither.
func (c *checker) visible(a Append) bool {
	_, ok := c.list(a.Partition).offsets[a.Value]
	return ok
}

func (c *checker) missing(a Append) bool {
	l := c.list(a.Partition)
	return !c.visible(a) && (l.complete || (a.Offset != Unacknowledged && a.Offset < l.until))
}

// checkTransactions looks for transactions that are only partly there.
func (c *checker) checkTransactions() {
	for i := range c.h.Transactions {
		t := &c.h.Transactions[i]
		there := slices.IndexFunc(t.Appends, c.visible)
		if t.Fenced || t.Outcome == Aborted || (t.Outcome == Unknown && there < 0) {
			continue
		}
		for _, a := range t.Appends {
			if !c.missing(a) {
				continue
			}
			l := c.list(a.Partition)
			not := fmt.Sprintf("%s read %s%s without %d", l.reader, a.Partition, upTo(l.complete, l.until), a.Value)
			if t.Outcome == Committed {
				c.report(Lost, []int64{a.Value, a.Of}, "%s was committed, but %s", t.Name, not)
			} else {
				other := t.Appends[there]
				c.report(Torn, []int64{a.Value, a.Of}, "of %s, %d is in %s, but %s", t.Name, other.Value, other.Partition, not)
			}
		}
	}
}

// checkOrder looks for values that are not in the order in which their transactional id sent them.
func (c *checker) checkOrder() {
	type key struct {
		id        string
		partition Partition
	}
	type place struct {
		offset, value int64
		name          string
	}
	latest := map[key]place{}
	for _, t := range c.h.Transactions {
		for _, a := range t.Appends {
			offset, there := c.list(a.Partition).offsets[a.Value]
			if !there {
				continue
			}
			k := key{t.ID, a.Partition}
			before, known := latest[k]
			if known && offset < before.offset {
				c.report(Reordered, []int64{a.Value}, "%s sent %d before %s sent %d, but in %s they are at the offsets %d and %d",
					before.name, before.value, t.Name, a.Value, a.Partition, before.offset, offset)
				continue
			}
			latest[k] = place{offset, a.Value, t.Name}
		}
	}
}
