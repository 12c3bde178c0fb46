package filter

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// Rest asks for today's fields, apart from those to drop or to hash. It becomes a list in keep before a filter is stored, so a field that
// is added or renamed later doesn't pass.
type Rest struct {
	Drop []string
	// Have is the mirror's filter so far, or nil. What that filter hides is no part of the rest.
	Have *mirrorpb.Filter
	// Repeated means that Have may be the result of the same request. It then lacks the fields to drop, which is no sign of a typo.
	Repeated bool
	// Covering means that nobody has asked for the rest. Only the stars that cover a hashed path then stand for today's fields.
	Covering bool
}

// WithStar returns the keep of a request for the rest, in which stars stand for today's fields. It adds a * if all is set, or if keep names
// no field of the value.
func WithStar(keep []string, all bool) []string {
	if all || !slices.ContainsFunc(keep, func(text string) bool { return len(pathOf(text)) > 0 }) {
		return append(slices.Clone(keep), "*")
	}
	return keep
}

// pathOf returns the path of an entry of keep or hash. It is nil for the key, a header, and an entry that Parse refuses.
func pathOf(text string) field.Path {
	if p, err := ParseSelected(text); err == nil {
		return p.Path
	}
	return nil
}

func isStar(text string) bool { return endsInStar(pathOf(text)) }

func within(path, outer field.Path) bool {
	return len(path) >= len(outer) && slices.Equal(path[:len(outer)], outer)
}

// limit returns the filter that bounds the rest, or nil. With another envelope, its paths name other fields.
func (x Rest) limit(asked *mirrorpb.Filter) *mirrorpb.Filter {
	if len(x.Have.GetKeep())+len(x.Have.GetHash()) == 0 || (x.Have.GetEnvelope() == "") != (asked.GetEnvelope() == "") {
		return nil
	}
	return x.Have
}

// NeedsLeaves reports whether Expand can't do without the source's fields.
func (x Rest) NeedsLeaves(asked *mirrorpb.Filter) bool {
	limit := x.limit(asked)
	opens := func(text string) bool { return isStar(text) && !x.stays(text, asked) }
	return slices.ContainsFunc(asked.GetKeep(), opens) && !CoversHash(limit) && (limit == nil || slices.ContainsFunc(limit.GetKeep(), opens))
}

// stays reports whether an entry of keep is a * that goes on including future fields.
func (x Rest) stays(text string, asked *mirrorpb.Filter) bool {
	return x.Covering && isStar(text) && slices.Contains(asked.GetKeep(), text) && !covers(text, asked.GetHash())
}

// unlisted answers a request with stars for a mirror whose own * an agent has yet to list. Today's fields may have a hashed one under
// another name.
func (x Rest) unlisted(asked *mirrorpb.Filter) (*mirrorpb.Filter, []string, error) {
	same := func(a, b []string) bool {
		return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
	}
	if x.Covering && same(asked.GetKeep(), x.Have.GetKeep()) && same(asked.GetHash(), x.Have.GetHash()) {
		return asked, nil, nil
	}
	return nil, nil, errors.New("the mirror's * covers a hash, and becomes a list of fields once the cluster is upgraded: wait for that, or name the fields with keep")
}

// expansion is one run of Expand.
type expansion struct {
	Rest
	asked   *mirrorpb.Filter
	leaves  []Leaf       // with an envelope, those of a row
	removed []field.Path // what is dropped or hashed
	keep    []string
	left    []string // leaves that don't pass, although nobody has asked for that
}

// Expand returns a filter in which today's fields have replaced the stars of keep, and nothing that is dropped passes. The notes say what
// the owner might not expect.
func (x Rest) Expand(asked *mirrorpb.Filter, leaves []Leaf) (_ *mirrorpb.Filter, notes []string, err error) {
	if CoversHash(x.limit(asked)) && (CoversHash(asked) || slices.ContainsFunc(asked.GetKeep(), isStar)) {
		return x.unlisted(asked)
	}
	for _, text := range exclusionsIn(asked.GetKeep()) {
		if !slices.Contains(x.Have.GetKeep(), text) {
			return nil, nil, errors.New(removesNothing(text))
		}
	}
	e := &expansion{Rest: x, asked: asked}
	if e.setLeaves(leaves); len(e.leaves) == 0 && x.NeedsLeaves(asked) {
		return nil, nil, errors.New("the source shows no fields of such records, so there is no rest to keep: name the fields with keep")
	}
	out := proto.CloneOf(asked)
	for _, text := range x.Drop {
		p, err := ParseSelected(text)
		if err == nil && len(withoutStar(p.Path)) == 0 {
			err = fmt.Errorf("%s is no field of the value: the key and headers pass only if keep or hash names them", text)
		}
		if err != nil {
			return nil, nil, fmt.Errorf("drop: %w", err)
		}
		e.removed = append(e.removed, withoutStar(p.Path))
	}
	out.Hash = slices.DeleteFunc(out.Hash, func(text string) bool { return e.removes(pathOf(text)) })
	for _, text := range out.GetHash() {
		e.remove(pathOf(text))
	}
	if notes, err = e.checkNames(slices.Concat(x.Drop, out.GetHash())); err != nil {
		return nil, nil, err
	}
	if err := e.list(); err != nil {
		return nil, nil, err
	}
	if out.Keep = e.keep; len(out.GetKeep())+len(out.GetHash()) == 0 { // such a filter would let whole records pass
		return nil, nil, errors.New("drop: no field is left to keep")
	}
	if CoversHash(out) { // no schema lists headers
		return nil, nil, errors.New("keep: @header.* would pass a hashed header in the clear under another name: name the headers to keep")
	}
	more, err := e.review()
	return Normalize(out), append(notes, more...), err
}

func (e *expansion) setLeaves(leaves []Leaf) {
	for _, l := range leaves {
		if e.asked.GetEnvelope() != "" {
			_, l.Path = cutRow(l.Path)
		}
		if len(withoutStar(l.Path)) > 0 {
			e.leaves = append(e.leaves, l)
		}
	}
}

func (e *expansion) remove(path field.Path) {
	if len(path) > 0 {
		e.removed = append(e.removed, path)
	}
}

func (e *expansion) removes(path field.Path) bool {
	return slices.ContainsFunc(e.removed, func(removed field.Path) bool { return within(path, removed) })
}

// checkNames refuses a field to drop or hash that doesn't exist, because the field that was meant would pass with the rest.
func (e *expansion) checkNames(texts []string) (notes []string, _ error) {
	known := slices.Clone(e.leaves)
	for _, text := range slices.Concat(e.asked.GetKeep(), e.limit(e.asked).GetKeep(), e.limit(e.asked).GetHash()) {
		if path := pathOf(text); len(path) > 0 && !endsInStar(path) {
			known = append(known, Leaf{Path: path})
		}
	}
	var names []string
	hint := ""
	for _, l := range known {
		if _, column := cutRow(l.Path); len(column) > 0 && e.asked.GetEnvelope() == "" {
			hint = ". For changes from Debezium, add --envelope debezium or debezium-full"
		}
		names = append(names, withoutStar(l.Path).String())
	}
	for _, text := range texts {
		path := withoutStar(pathOf(text))
		if len(path) == 0 || hasLeaf(known, path) {
			continue
		}
		near := units.Nearest(path.String(), names)
		nearPasses := near != "" && !e.removes(pathOf(near))
		if !e.settled(path) || (nearPasses && len(e.leaves) > 0) {
			return nil, fmt.Errorf("no field %s is among those that would pass: %s%s", text, checkSpelling(printable.Line(near)), hint)
		} else if nearPasses && lastPartsResemble(path, pathOf(near)) {
			notes = append(notes, fmt.Sprintf("the filter keeps no field %s: %s", text, checkSpelling(near)))
		}
	}
	return notes, nil
}

// settled reports whether the same request may have removed a field from the mirror's filter before. It would have left no * above it.
func (e *expansion) settled(path field.Path) bool {
	above := func(text string) bool { return isStar(text) && within(path, withoutStar(pathOf(text))) }
	return e.Repeated && e.limit(e.asked) != nil && !slices.ContainsFunc(e.Have.GetKeep(), above)
}

// hasLeaf reports whether a field is a leaf, has one inside it, or may be inside one.
func hasLeaf(leaves []Leaf, path field.Path) bool {
	return slices.ContainsFunc(leaves, func(l Leaf) bool {
		return within(l.Path, path) || ((l.Open || endsInStar(l.Path)) && within(path, withoutStar(l.Path)))
	})
}

// lastPartsResemble tells a typo from a neighbour, which a long common parent makes look near.
func lastPartsResemble(a, b field.Path) bool {
	return len(b) > 0 && (a[len(a)-1] == b[len(b)-1] || units.Nearest(a[len(a)-1], b[len(b)-1:]) != "")
}

// list fills keep and left.
func (e *expansion) list() error {
	limit := e.limit(e.asked)
	had, err := Parse(limit)
	if err != nil {
		return err
	}
	var candidates []Leaf
	mistaken := exclusionsIn(e.Have.GetKeep())
	for _, text := range limit.GetKeep() {
		if path := pathOf(text); len(path) > 0 && !endsInStar(path) && !slices.Contains(mistaken, text) {
			candidates = append(candidates, Leaf{Path: path})
		}
	}
	candidates = append(candidates, e.leaves...)
	for _, text := range e.asked.GetKeep() {
		if e.stays(text, e.asked) {
			candidates = slices.DeleteFunc(candidates, func(l Leaf) bool { return within(l.Path, withoutStar(pathOf(text))) })
		}
	}
	for _, text := range e.asked.GetKeep() {
		path := pathOf(text)
		if len(path) == 0 && covers(text, e.asked.GetHash()) && e.Repeated && limit != nil { // an agent may have listed the headers
			e.keep = append(e.keep, slices.DeleteFunc(slices.Clone(limit.GetKeep()), func(text string) bool { return !strings.HasPrefix(text, headerPrefix) })...)
			continue
		}
		if !endsInStar(path) || e.stays(text, e.asked) {
			if !e.removes(path) && !slices.Contains(mistaken, text) {
				e.keep = append(e.keep, text)
			}
			continue
		}
		if !slices.ContainsFunc(candidates, func(l Leaf) bool { return within(l.Path, withoutStar(path)) }) {
			e.left = append(e.left, text)
		}
		for _, l := range candidates {
			named := l.Open && slices.Equal(l.Path, withoutStar(path)) // the owner has asked for all that is in it
			if named {
				l = Leaf{Path: path}
			}
			if name := withoutStar(l.Path); within(name, withoutStar(path)) && !e.removes(name) {
				e.add(l, named || had.Shows(Part{Path: name}))
			}
		}
	}
	return nil
}

// add keeps a leaf if it is allowed, and if a path can name it and nothing else. Producers choose the names, such as *, @key or id,email.
func (e *expansion) add(l Leaf, allowed bool) {
	name, text := withoutStar(l.Path), l.Path.String()
	if !slices.Equal(pathOf(text), l.Path) || len(exclusionsIn([]string{text})) > 0 {
		text = "." + text
	}
	plain := slices.Equal(pathOf(text), l.Path) && isPlain(name.String())
	holdsRemoved := slices.ContainsFunc(e.removed, func(removed field.Path) bool { return within(removed, name) })
	if allowed && plain && !l.Open && !holdsRemoved {
		e.keep = append(e.keep, text)
	} else {
		e.left = append(e.left, name.String())
	}
}

// isPlain reports whether a name can be written in a list of paths.
func isPlain(name string) bool {
	return !strings.ContainsAny(name, ",*") && printable.Line(name) == name && strings.TrimSpace(name) == name && utf8.ValidString(name)
}

// review looks for fields that pass and resemble one that is dropped, and names those that are left out.
func (e *expansion) review() (notes []string, _ error) {
	var alike []string
	for _, text := range e.keep {
		path := withoutStar(pathOf(text))
		e.left = slices.DeleteFunc(e.left, func(left string) bool { return left == path.String() })
		if _, twin := otherRow(path); e.asked.GetEnvelope() == "" && e.removes(twin) {
			if row, _ := cutRow(twin); !e.removes(row) {
				return nil, fmt.Errorf("without --envelope, %s passes as it is, and %s doesn't. %s", text, twin, useEnvelope)
			}
		}
		sameName := func(removed field.Path) bool {
			return len(path) > 0 && strings.EqualFold(path[len(path)-1], removed[len(removed)-1])
		}
		if slices.ContainsFunc(e.removed, sameName) {
			alike = append(alike, text)
		}
	}
	if len(alike) > 0 {
		notes = append(notes, "these fields pass as they are, although one with the same name doesn't: "+few(alike))
	}
	if len(e.left) > 0 {
		notes = append(notes, "these fields don't pass, because the mirror's filter hid them so far, or because they can't be listed: "+few(e.left)+
			". To let one pass, name it with keep, as NAME or NAME.*")
	}
	return notes, nil
}

// few lists some names in one line.
func few(names []string) string {
	const most = 20
	names, more := slices.Compact(slices.Sorted(slices.Values(names))), ""
	if len(names) > most {
		names, more = names[:most], fmt.Sprintf(" and %d more", len(names)-most)
	}
	return printable.Line(strings.Join(names, ", ")) + more
}
