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

var errManyNames = fmt.Errorf("the source's schemas have more than %d aliases and fields with a hashed name, which is too many to follow: "+
	"name the fields to keep, in place of the *", maxNames)

// history is what a filter has learnt from schemas. Once a Filter has it, it doesn't change.
type history struct {
	met     map[schema.Tag]bool
	unread  []schema.Tag // of those that were met
	names   field.Names  // the names in hashed paths, and Avro's aliases, which may lead to such a name
	size    int
	renames map[schema.Tag]bool // whether a schema has renamed a field in a hashed path. It is only set while nothing is unread
}

// formerNames returns the names that the fields of a value have had, or nil if they don't matter.
func (r *Reader) formerNames(f *Filter, v *value) (field.Names, error) {
	if !f.rules.guards || v.schema == nil {
		return nil, nil
	}
	h := f.history.Load()
	renames, known := h.renames[v.tag]
	if !known {
		h = &history{maps.Clone(h.met), slices.Clone(h.unread), maps.Clone(h.names), h.size, maps.Clone(h.renames)}
		defer f.history.Store(h) // also after an error, so that each wait for a schema gets further
		if err := r.learn(h, f.rules.hashedNames, v); err != nil {
			return nil, err
		}
		renames = h.renames[v.tag]
	}
	if !renames {
		return nil, nil
	}
	return h.names, nil
}

// learn reads a value's schema, and all that came before it.
func (r *Reader) learn(h *history, hashed map[string]bool, v *value) error {
	for h.meet(v.tag); len(h.unread) > 0; h.unread = h.unread[1:] {
		if err := r.read(h, hashed, h.unread[0]); err != nil {
			return fmt.Errorf("%w (to follow the hashed fields beside a *, the filter also reads earlier schemas, and is at id %v)", err, h.unread[0])
		}
	}
	if h.followAliases(hashed); h.size > maxNames {
		return errManyNames
	}
	renames := false
	for place, name := range v.schema.Names {
		renames = renames || slices.ContainsFunc(h.names[place], func(was string) bool { return hashed[was] && was != name })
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
	for place, name := range s.Names {
		if isAlias := place.Number == 0 && name != place.Name; isAlias || hashed[name] {
			h.add(place, name)
		}
	}
	ids, err := r.lookup.Earlier(tag)
	for _, id := range ids {
		h.meet(schema.Tag{ID: id})
	}
	return err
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

func (h *history) add(place field.Place, name string) (added bool) {
	had := h.names[place]
	if added = h.size <= maxNames && !slices.Contains(had, name); added {
		h.names[place] = append(slices.Clip(had), name) // earlier histories share the slice
		h.size++
		clear(h.renames)
	}
	return added
}
