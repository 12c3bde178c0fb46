package console

import (
	"cmp"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/client"
)

// entry is a share or a topic, with the numbers that it can be sorted by. The control plane sorts entries only by name.
type entry struct {
	*client.ListingEntry
	in, out, stored int64
	text            string // that a search looks at, in lower case
}

var entryColumns = columns[entry]{
	"Name":   byText(func(r entry) string { return r.name() }),
	"Share":  byText(func(r entry) string { return r.Share }),
	"In":     byNumber(func(r entry) int64 { return r.in }),
	"Out":    byNumber(func(r entry) int64 { return r.out }),
	"Stored": byNumber(func(r entry) int64 { return r.stored }),
}

func (e entry) name() string { return cmp.Or(e.Topic, e.Share) }

func (e entry) kind() string { return cmp.Or(classIf(e.Topic != "", "topic"), "share") }

// allEntries returns all that the person can find, without numbers. It takes no query, so that people can't fill the memory with copies.
func (v *visit) allEntries() []entry {
	return read(v, slow, "all entries", nil, func() (all []entry, _ error) {
		for q := (client.FindQuery{Limit: 1000}); ; {
			found, err := v.source.Find(v.ctx, q)
			for i := range found.Entries {
				e := entry{ListingEntry: &found.Entries[i]}
				e.text = strings.ToLower(strings.Join([]string{e.name(), e.Owner, e.Description, e.Contact}, "\n"))
				all = append(all, e)
			}
			if q.After = found.Next; err != nil || found.Next == "" {
				return all, err
			}
		}
	})
}

func (v *visit) matchingEntries(q client.FindQuery) []entry {
	words := strings.Fields(strings.ToLower(q.Words))
	all := where(v.allEntries(), func(e entry) bool {
		return (q.Kind == "" || q.Kind == e.kind()) && (q.Share == "" || q.Share == e.Share) &&
			!slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(e.text, word) })
	})
	for i := range all {
		e := &all[i]
		if t, ok := v.cluster.topic(e.Topic); ok {
			e.in, e.out, e.stored = t.Throughput.BytesIn, t.Throughput.BytesOut, t.StoredBytes
		} else if s := v.cluster.shares[e.Share]; s != nil && e.Topic == "" {
			e.stored = s.StoredBytes
		}
	}
	return all
}

func (v *visit) entryTable(t table[entry]) table[topicRow] {
	var shown []client.ListingEntry
	for _, e := range t.Rows {
		shown = append(shown, *e.ListingEntry)
	}
	return table[topicRow]{v.topicRows(nil, shown), t.Total, t.Pager, t.sorting}
}

// someEntries returns a table that shares its page with others.
func (v *visit) someEntries(q client.FindQuery, all string) table[topicRow] {
	s := entryColumns.sorting(v, "topics")
	if column, _ := s.chosen(); column != "" {
		return v.entryTable(entryColumns.top(v, s.section, v.matchingEntries(q), all))
	}
	q.Limit = partRows
	found := v.find(q)
	return table[topicRow]{v.topicRows(nil, found.Entries), int(found.Total), morePager(len(found.Entries), int(found.Total), all), s}
}
