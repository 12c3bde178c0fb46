package filter

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema"
)

// Beside a *, a hashed field would pass as it is under another name. A record's own schema doesn't tell all names that a field has had,
// so the filter reads the source's other schemas first.

// maxNames bounds the names in a history.
const maxNames = 4096

// maxNumbers bounds the hashed fields of all Protobuf schemas together. Most versions repeat those of the one before.
const maxNumbers = 64 * maxNames

var errManyNames = fmt.Errorf("the source's schemas have more than %d aliases and fields with a hashed name, which is too many to follow: "+
	"name the fields to keep, in place of the *", maxNames)

// history is what a filter has learnt from schemas. Once a Filter has it, it doesn't change.
type history struct {
	met      map[schema.Tag]bool
	unread   []schema.Tag // of those that were met
	names    field.Names  // the names in hashed paths, and Avro's aliases, which may lead to such a name
	size     int
	versions map[schema.Tag]version  // those that were read
	numbers  int                     // in all versions
	renames  map[schema.Tag]renaming // it is only set while nothing is unread
}

// version is what a guess about a renamed message needs to know of one schema.
type version struct {
	hashed []numbered
	before []int32 // the versions just before it
	byID   bool    // the source tells no order, so all lower ids are earlier
}

// numbered is a Protobuf field with a hashed name.
type numbered struct {
	field.Place
	name, kind string
}

// renaming says whether a schema has renamed a field in a hashed path.
type renaming struct {
	found   bool
	guessed field.Names // if set, it replaces the history's names. A guess holds for one schema only
}

// formerNames returns the names that the fields of a value have had, or nil if they don't matter.
func (r *Reader) formerNames(f *Filter, v *value) (field.Names, error) {
	if !f.rules.guards || v.schema == nil {
		return nil, nil
	}
	h := f.history.Load()
	renames, known := h.renames[v.tag]
	if !known {
		h = &history{maps.Clone(h.met), slices.Clone(h.unread), maps.Clone(h.names), h.size, maps.Clone(h.versions), h.numbers, maps.Clone(h.renames)}
		defer f.history.Store(h) // also after an error, so that each wait for a schema gets further
		if err := r.learn(h, f.rules.hashedNames, v); err != nil {
			return nil, err
		}
		renames = h.renames[v.tag]
	}
	switch {
	case renames.guessed != nil:
		r.verdict.present |= f.rules.bits[guessedHash]
		return renames.guessed, nil
	case renames.found:
		return h.names, nil
	}
	return nil, nil
}

// learn reads a value's schema, and all that came before it.
func (r *Reader) learn(h *history, hashed map[string]bool, v *value) error {
	for h.meet(v.tag); len(h.unread) > 0; h.unread = h.unread[1:] {
		if err := r.read(h, hashed, h.unread[0]); err != nil {
			return fmt.Errorf("%w (to follow the hashed fields beside a *, the filter also reads earlier schemas, and is at id %v)", err, h.unread[0])
		}
	}
	if h.followAliases(hashed); h.size > maxNames || h.numbers > maxNumbers {
		return errManyNames
	}
	renames := renaming{guessed: h.followMessages(v.tag, v.schema)}
	for place, name := range v.schema.Names {
		renames.found = renames.found || slices.ContainsFunc(h.names[place], func(was string) bool { return hashed[was] && was != name })
	}
	h.renames[v.tag] = renames
	return nil
}

func (r *Reader) read(h *history, hashed map[string]bool, tag schema.Tag) error {
	s, err := r.schema(tag)
	if errors.Is(err, errNoSchema) { // it was just deleted, and may come back with the same id
		delete(h.met, tag)
		return nil
	} else if err != nil {
		return err
	}
	var v version
	kinds := s.Kinds()
	for place, name := range s.Names {
		if isAlias := place.Number == 0 && name != place.Name; isAlias || hashed[name] {
			h.add(place, name)
		}
		if place.Number != 0 && hashed[name] {
			v.hashed = append(v.hashed, numbered{place, name, kinds[place]})
		}
	}
	ids, err := r.lookup.Earlier(tag)
	for _, id := range ids {
		h.meet(schema.Tag{ID: id})
	}
	if v.byID = slices.Contains(ids, tag.ID); !v.byID {
		v.before = ids
	}
	if err == nil && h.numbers <= maxNumbers {
		h.versions[tag], h.numbers = v, h.numbers+len(v.hashed)
	}
	return err
}

// earlier returns the hashed fields of the schemas before one.
func (h *history) earlier(tag schema.Tag) (all []numbered) {
	if h.versions[tag].byID {
		for other, v := range h.versions {
			if other.ID != 0 && other.ID < tag.ID {
				all = append(all, v.hashed...)
			}
		}
		return all
	}
	seen := map[int32]bool{}
	for left := slices.Clone(h.versions[tag].before); len(left) > 0; left = left[1:] {
		if v := h.versions[schema.Tag{ID: left[0]}]; !seen[left[0]] {
			seen[left[0]], all, left = true, append(all, v.hashed...), append(left, v.before...)
		}
	}
	return all
}

func (h *history) meet(tag schema.Tag) {
	if !h.met[tag] {
		h.met[tag], h.unread = true, append(h.unread, tag)
	}
}

// followAliases gives each field the hashed names of its aliases, since a field can be renamed twice.
func (h *history) followAliases(hashed map[string]bool) {
	called := map[string][]field.Place{}
	for place, names := range h.names {
		for _, name := range names {
			called[name] = append(called[name], place)
		}
	}
	for name, places := range called {
		for left := slices.Clone(places); hashed[name] && len(left) > 0; left = left[1:] {
			for _, place := range called[left[0].Name] {
				if h.add(place, name) {
					left = append(left, place)
				}
			}
		}
	}
}

// followMessages gives the Protobuf messages of a schema the hashed numbers of earlier messages that it no longer has, if the field there is
// of the same kind. Records don't have a message's name, so nothing else tells a renamed message from another one. A message gets only names
// that it has at some number already. Its records would otherwise be unreadable, and a guess must not let more pass. The result has all names
// of the schema's fields, and is nil if none is a guess.
func (h *history) followMessages(tag schema.Tag, s Schema) field.Names {
	has := map[string]map[string]bool{} // the hashed names, by message
	for place := range s.Names {
		if has[place.Name] == nil {
			has[place.Name] = map[string]bool{}
		}
		for _, name := range h.names[place] {
			has[place.Name][name] = true
		}
	}
	type slot struct {
		number int32
		kind   string
	}
	gone := map[slot][]string{}
	for _, f := range h.earlier(tag) {
		if at := (slot{f.Number, f.kind}); has[f.Name] == nil && !slices.Contains(gone[at], f.name) {
			gone[at] = append(gone[at], f.name)
		}
	}
	names, guessed := field.Names{}, false
	for place, kind := range s.Kinds() {
		had := slices.Clip(h.names[place])
		for _, name := range slices.Sorted(slices.Values(gone[slot{place.Number, kind}])) {
			if has[place.Name][name] && !slices.Contains(had, name) {
				had, guessed = append(had, name), true
			}
		}
		if len(had) > 0 {
			names[place] = had
		}
	}
	if !guessed {
		return nil
	}
	return names
}

func (h *history) add(place field.Place, name string) (added bool) {
	had := h.names[place]
	if added = h.size <= maxNames && !slices.Contains(had, name); added {
		h.names[place] = append(slices.Clip(had), name) // earlier histories share the slice
		h.size++
		clear(h.renames)
	}
	return added
}
