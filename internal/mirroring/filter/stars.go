package filter

import (
	"errors"
	"iter"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter/strictjson"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// A * that covers a hashed path would pass that field in the clear once it has another name. So such a * is never stored, and never runs.

// ErrCoversHash refuses a filter for which CoversHash holds.
var ErrCoversHash = errors.New("keep: a * covers a part that is hashed, and would pass it in the clear under another name: name the fields and headers to keep")

// CoversHash reports whether a * of a filter covers a hashed field or header.
func CoversHash(f *mirrorpb.Filter) bool {
	return slices.ContainsFunc(f.GetKeep(), func(text string) bool { return covers(text, f.GetHash()) })
}

// covers reports whether an entry of keep is a * above one of the hashed parts.
func covers(text string, hashed []string) bool {
	star, err := ParseSelected(text)
	if err != nil || (star.Header != "*" && !endsInStar(star.Path)) {
		return false
	}
	return slices.ContainsFunc(hashed, func(text string) bool {
		p, err := ParseSelected(text)
		if star.Header != "" {
			return err == nil && p.Header != ""
		}
		return err == nil && len(p.Path) >= len(star.Path) && within(p.Path, withoutStar(star.Path))
	})
}

// A Listing needs no more records than these, nor more bytes of their values.
const listedRecords, listedBytes = 1000, 16 << 20

// Listing finds what a filter of version 0.6 is to keep in place of the stars that cover its hashes. It takes the names from the source's
// oldest schema or records that have all the hashed parts, because in later ones a hashed part may have another name.
type Listing struct {
	stored        *mirrorpb.Filter
	rules         *Rules
	conditions    *Filter
	hashedFields  []field.Path // that a * covers
	hashedHeaders []string     // likewise

	tag            *schema.Tag // of the first record that has one
	met            bool
	values         [][]byte
	bytes, sampled int
	headers        map[string]bool
}

// NewListing returns a Listing that has seen no record.
func NewListing(stored *mirrorpb.Filter) (*Listing, error) {
	rules, err := Parse(stored)
	if err != nil {
		return nil, err
	}
	all := proto.CloneOf(stored)
	all.Keep, all.Hash = []string{"*"}, nil
	conditions, err := Parse(all)
	if err != nil {
		return nil, err
	}
	l := &Listing{stored: stored, rules: rules, headers: map[string]bool{}}
	for _, text := range stored.GetHash() {
		covered := slices.ContainsFunc(stored.GetKeep(), func(star string) bool { return covers(star, []string{text}) })
		if p, _ := ParseSelected(text); covered && p.Header != "" {
			l.hashedHeaders = append(l.hashedHeaders, p.Header)
		} else if covered {
			l.hashedFields = append(l.hashedFields, p.Path)
		}
	}
	l.conditions, err = New(conditions, nil, false)
	return l, err
}

// Add looks at the source's next record. Readers see the list, so it has no names from records that fail the conditions.
func (l *Listing) Add(r *Reader, c record.Content) error {
	if tag, tagged := tagOf(c); tagged && l.tag == nil {
		l.tag = &tag
	}
	if l.Full() || c.Value == nil {
		return nil
	}
	r.Reset(c)
	v, err := r.Apply(l.conditions)
	if err != nil || v.Passed == nil || v.Passed.Value == nil {
		return err
	}
	if l.met = true; !l.hasHashed(c, v.Passed.Value) {
		return nil
	}
	if l.sampled++; l.rules.format == JSON {
		l.values, l.bytes = append(l.values, slices.Clone(v.Passed.Value)), l.bytes+len(v.Passed.Value)
	}
	for _, h := range c.Headers[:min(len(c.Headers), max(maxLeaves-len(l.headers), 0))] {
		l.headers[string(h.Key)] = true
	}
	return nil
}

func (l *Listing) hasHashed(c record.Content, value []byte) bool {
	for _, name := range l.hashedHeaders {
		if !slices.ContainsFunc(c.Headers, func(h record.Header) bool { return string(h.Key) == name }) {
			return false
		}
	}
	if l.rules.format != JSON {
		return true
	}
	var d strictjson.Document
	lacks := func(path field.Path) bool { return !slices.ContainsFunc(l.rules.Paths(path), d.Has) }
	return d.Parse(value) == nil && !slices.ContainsFunc(l.hashedFields, lacks)
}

// Full reports whether further records would change nothing.
func (l *Listing) Full() bool {
	bySchema := l.rules.format == Registry && l.tag != nil && len(l.hashedHeaders) == 0
	return bySchema || l.sampled >= listedRecords || l.bytes >= listedBytes
}

// Met reports whether a record with a value has met the conditions.
func (l *Listing) Met() bool { return l.met }

// Keep returns the filter's new keep. history yields the fields of the source's schemas, oldest first, for the tag of one of them. If
// nothing has all the hashed parts, nothing takes the place of the stars.
func (l *Listing) Keep(history func(schema.Tag) iter.Seq2[[]*schemapb.Field, error]) ([]string, error) {
	e := &expansion{Rest: Rest{Covering: true}, asked: l.stored}
	for _, text := range l.stored.GetHash() {
		e.remove(pathOf(text))
	}
	for _, text := range exclusionsIn(l.stored.GetKeep()) { // without the *, nothing would warn that the field passes
		path := slices.Clone(pathOf(text))
		for i := range path {
			path[i] = strings.TrimLeft(path[i], negations)
		}
		e.remove(path)
		e.remove(pathOf(text))
	}
	leaves, err := l.leaves(history)
	if err != nil {
		return nil, err
	}
	e.setLeaves(leaves)
	if err := e.list(); err != nil {
		return nil, err
	}
	return l.fit(append(e.keep, l.keptHeaders()...)), nil
}

func (l *Listing) leaves(history func(schema.Tag) iter.Seq2[[]*schemapb.Field, error]) ([]Leaf, error) {
	for n := len(l.values); n > 0; n /= 2 {
		if leaves, err := LeavesOfJSON(l.values[:n]); err == nil { // otherwise they have too many fields
			return leaves, nil
		}
	}
	if l.rules.format != Registry || l.tag == nil || len(l.hashedFields) == 0 {
		return nil, nil
	}
	for fields, err := range history(*l.tag) {
		if err != nil {
			return nil, err
		}
		leaves, err := LeavesOfSchema(slices.DeleteFunc(slices.Clone(fields), func(f *schemapb.Field) bool { return f.GetPath() == "..." }))
		lacks := func(hashed field.Path) bool {
			return !slices.ContainsFunc(l.rules.Paths(hashed), func(path field.Path) bool { return hasLeaf(leaves, path) })
		}
		if err != nil || !slices.ContainsFunc(l.hashedFields, lacks) {
			return leaves, err
		}
	}
	return nil, nil
}

func (l *Listing) keptHeaders() (keep []string) {
	if len(l.hashedHeaders) == 0 {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(l.headers)) {
		text := headerPrefix + name
		if p, err := ParseSelected(text); err == nil && p.Header == name && isPlain(text) && !slices.Contains(l.hashedHeaders, name) && !l.rules.reserves(name) {
			keep = append(keep, text)
		}
	}
	return keep
}

// fit leaves out the names for which the filter has no room. Those that its owner has written stay.
func (l *Listing) fit(names []string) (keep []string) {
	room := mirroring.MaxFilterBytes - proto.Size(l.stored)
	for _, text := range names {
		size := proto.Size(&mirrorpb.Filter{Keep: []string{text}})
		switch {
		case slices.Contains(keep, text), covers(text, l.stored.GetHash()):
		case slices.Contains(l.stored.GetKeep(), text):
			keep = append(keep, text)
		case size <= room:
			keep, room = append(keep, text), room-size
		}
	}
	return keep
}

// CheckListed says why a list that an agent has found can't replace a filter's keep.
func CheckListed(stored *mirrorpb.Filter, keep []string) error {
	listed := proto.CloneOf(stored)
	if listed.Keep = keep; !CoversHash(stored) || proto.Size(listed) > mirroring.MaxFilterBytes {
		return errors.New("the filter has no * to replace, or no room for the list")
	}
	limit, wasErr := Parse(stored)
	rules, err := Parse(listed)
	if err = errors.Join(wasErr, err); err != nil {
		return err
	}
	if CoversHash(listed) {
		return ErrCoversHash
	}
	return rules.Within(limit)
}
