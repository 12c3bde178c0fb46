// Package tagset carries the tags that records have from a batch to its commit (I19). A Collector finds those of a batch, and Rows joins
// those of a segment, within the limits that the control plane sets.
//
// Any bytes may look like a tag, so no list is ever a reason to refuse a batch.
package tagset

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// List is a set of at most schema.MaxOfRow tags. They are written like the prefixes of records, and sorted, so equal sets are equal strings.
type List string

// Tags are those of a batch or a row.
type Tags struct{ Keys, Values List }

// Union returns the tags of both, and whether they fit into one row.
func (t Tags) Union(other Tags) (_ Tags, fits bool) {
	keys, keysFit := t.Keys.union(other.Keys)
	values, valuesFit := t.Values.union(other.Values)
	return Tags{keys, values}, keysFit && valuesFit
}

// Sizes in a List.
const (
	idBytes   = 5
	guidBytes = 1 + len(schema.GUID{})
	MaxBytes  = schema.MaxOfRow * guidBytes
)

// Parse checks a list that another agent has sent.
func Parse(b []byte) (_ List, ok bool) {
	var last []byte
	for n, rest := 0, b; len(rest) > 0; n++ {
		_, after, ok := schema.CutTag(rest)
		tag := rest[:len(rest)-len(after)]
		if !ok || n == schema.MaxOfRow || string(tag) <= string(last) {
			return "", false
		}
		last, rest = tag, after
	}
	return List(b), true
}

func (l List) all(yield func(string) bool) {
	for l != "" {
		n := idBytes
		if l[0] != 0 {
			n = guidBytes
		}
		if !yield(string(l[:n])) {
			return
		}
		l = l[n:]
	}
}

func (l List) count() (n int) {
	for range l.all {
		n++
	}
	return n
}

// union returns false if the tags of both don't fit into a list.
func (l List) union(other List) (_ List, fits bool) {
	if l == other || other == "" {
		return l, true
	}
	tags := slices.AppendSeq(slices.Collect(l.all), other.all)
	slices.Sort(tags)
	tags = slices.Compact(tags)
	return List(strings.Join(tags, "")), len(tags) <= schema.MaxOfRow
}

func (l List) message(key bool) *schemapb.Noted {
	m := &schemapb.Noted{Key: key}
	for tag := range l.all {
		if len(tag) == idBytes {
			m.Ids = append(m.Ids, binary.BigEndian.Uint32([]byte(tag[1:])))
		} else {
			m.Guids = append(m.Guids, []byte(tag[1:]))
		}
	}
	return m
}
