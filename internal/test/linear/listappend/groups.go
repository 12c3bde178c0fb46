package listappend

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// groupPartition is a partition that a group consumes.
type groupPartition struct {
	group     string
	partition Partition
}

// checkGroups checks the offsets of consumer groups, and that they processed each record once.
func (c *checker) checkGroups() {
	final := map[groupPartition]int64{}
	for _, o := range c.h.Groups {
		final[groupPartition{o.Group, o.Partition}] = o.Offset
	}
	commits := map[groupPartition][]commit{}
	for i := range c.h.Transactions {
		for _, o := range c.h.Transactions[i].Offsets {
			k := groupPartition{o.Group, o.Partition}
			commits[k] = append(commits[k], commit{&c.h.Transactions[i], o.Offset})
		}
	}
	c.checkLater()
	results := c.checkResults()
	for _, k := range slices.SortedFunc(maps.Keys(commits), groupPartition.compare) {
		until, known := final[k]
		if !known {
			for _, o := range commits[k] {
				if c.happened(o.Transaction) {
					until = max(until, o.offset)
				}
			}
		}
		c.checkOffset(k, commits[k], final)
		c.checkSkipped(k, until, results)
	}
}

func (p groupPartition) compare(other groupPartition) int {
	return cmp.Or(cmp.Compare(p.group, other.group), p.partition.compare(other.partition))
}

// checkLater looks for committed offsets that were missing afterwards.
func (c *checker) checkLater() {
	for i := range c.h.Transactions {
		t := &c.h.Transactions[i]
		for _, o := range t.Offsets {
			at := slices.IndexFunc(t.Later, func(l GroupOffset) bool { return l.Group == o.Group && l.Partition == o.Partition })
			if t.Outcome == Committed && at >= 0 && t.Later[at].Offset < o.Offset {
				c.report(Lost, consumedBefore(t, o.Partition), "%s has committed offset %d of %s for consumer group %s, which had %d afterwards",
					t.Name, o.Offset, o.Partition, o.Group, t.Later[at].Offset)
			}
		}
	}
}

// commit is an offset that a transaction would commit.
type commit struct {
	*Transaction
	offset int64
}

// happened reports whether a transaction definitely committed.
func (c *checker) happened(t *Transaction) bool {
	return !t.Fenced && (t.Outcome == Committed || (t.Outcome == Unknown && slices.ContainsFunc(t.Appends, c.visible)))
}

// checkOffset compares a group's final offset with those that transactions committed.
func (c *checker) checkOffset(k groupPartition, commits []commit, final map[groupPartition]int64) {
	now, known := final[k]
	if !known {
		return
	}
	var latest, source *commit
	for i := range commits {
		o := &commits[i]
		if c.happened(o.Transaction) && (latest == nil || o.offset > latest.offset) {
			latest = o
		}
		if o.offset == now && (source == nil || (!c.happened(source.Transaction) && (c.happened(o.Transaction) || o.Outcome == Unknown))) {
			source = o
		}
	}
	switch {
	case latest != nil && now < latest.offset:
		kind := Lost
		if latest.Outcome == Unknown {
			kind = Torn
		}
		c.report(kind, consumedBefore(latest.Transaction, k.partition), "%s has committed offset %d of %s for consumer group %s, which has %d", latest.Name, latest.offset, k.partition, k.group, now)
	case latest != nil && now == latest.offset, source == nil && now < 0:
	case source == nil:
		c.report(Invented, nil, "consumer group %s has offset %d of %s, and nobody sent it", k.group, now, k.partition)
	case source.Fenced || source.Outcome == Aborted:
		c.report(AbortedRead, consumedBefore(source.Transaction, k.partition), "consumer group %s has offset %d of %s, which belongs to %s, and that was aborted", k.group, now, k.partition, source.Name)
	default:
		if i := slices.IndexFunc(source.Appends, c.missing); i >= 0 {
			a := source.Appends[i]
			c.report(Torn, append(consumedBefore(source.Transaction, k.partition), a.Value), "consumer group %s has offset %d of %s from %s, but its value %d isn't in %s",
				k.group, now, k.partition, source.Name, a.Value, a.Partition)
		}
	}
}

// consumedBefore returns the values that a transaction consumed from a partition. If its offset is wrong, that is also why they were
// repeated or skipped.
func consumedBefore(t *Transaction, p Partition) (all []int64) {
	for _, r := range t.Consumed {
		if r.Partition == p {
			all = append(all, r.Value)
		}
	}
	return all
}

// processed is a value that a group consumed.
type processed struct {
	group string
	value int64
}

// checkResults returns the consumed values that have results, and looks for those with several.
func (c *checker) checkResults() map[processed]bool {
	type result struct {
		value int64
		name  string
	}
	all, first := map[processed]bool{}, map[processed]result{}
	for _, t := range c.h.Transactions {
		for _, a := range t.Appends {
			k := processed{t.Group, a.Of}
			if a.Of == 0 || !c.visible(a) {
				continue
			}
			if other := first[k]; all[k] {
				c.report(Repeated, []int64{a.Of}, "consumer group %s processed %d twice: %s to %d, and %s to %d", t.Group, a.Of, other.name, other.value, t.Name, a.Value)
				continue
			}
			all[k], first[k] = true, result{a.Value, t.Name}
		}
	}
	return all
}

// checkSkipped looks for records before a group's offset without a result.
func (c *checker) checkSkipped(k groupPartition, until int64, results map[processed]bool) {
	for _, l := range c.lists {
		if !l.complete {
			return // the result may be in the part that nobody has read
		}
	}
	l := c.list(k.partition)
	for _, offset := range slices.Sorted(maps.Keys(l.at)) {
		value := l.at[offset].value
		_, a, known := c.source(value)
		if offset >= until || !known || a.Of != 0 || results[processed{k.group, value}] {
			continue
		}
		c.report(Skipped, []int64{value}, "consumer group %s has offset %d of %s, but there is no result of %d at offset %d%s", k.group, until, k.partition, value, offset, c.consumers(k.group, value))
	}
}

// consumers describes which transactions consumed a value.
func (c *checker) consumers(group string, value int64) string {
	var names []string
	for _, t := range c.h.Transactions {
		if t.Group == group && slices.ContainsFunc(t.Consumed, func(r Record) bool { return r.Value == value }) {
			names = append(names, t.Name+" ("+t.Outcome.String()+")")
		}
	}
	if names == nil {
		return ". Nobody consumed it"
	}
	return ". It was consumed by " + strings.Join(names, ", ")
}
