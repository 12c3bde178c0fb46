package tagset

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// The kinds of tags, from the likeliest to be meant as one. Each has its own room, so bytes that resemble one kind displace no other.
const (
	certain    = iota // in a header, or checked by a contract
	builtInID         // one in 1,024 random values begins like this
	outsideID         // and so do most large numbers
	prefixGUID        // and all values of a format that begins with its version, 1
	kinds
)

// maxPrefixGUIDs is low, or such a format would put 16 bytes of each record into the control plane's log. Serializers put GUIDs in headers.
const maxPrefixGUIDs = 8

// Collector finds the tags of one batch after another. It allocates nothing while they stay the same. The zero value is ready.
type Collector struct {
	keys, values     side
	contract         bool
	mirror, registry bool
	tag              func(tag schema.Tag, key, inHeader bool) bool // add
}

// side has the tags of keys, or of values.
type side struct {
	found   [kinds][]candidate
	dropped int

	chosen  []schema.Tag
	encoded []byte
	last    List
}

type candidate struct {
	tag      schema.Tag
	repeated bool
}

// Begin forgets the last batch, and returns the visitor for a batch of t.
func (c *Collector) Begin(t *topic.Topic) record.Visitor {
	for kind := range kinds {
		c.keys.found[kind], c.values.found[kind] = c.keys.found[kind][:0], c.values.found[kind][:0]
	}
	c.keys.dropped, c.values.dropped, c.contract = 0, 0, t.Contract
	c.mirror, c.registry = t.Mirror, t.Registry != ""
	if c.tag == nil {
		c.tag = c.add
	}
	if t.Registry != "" || t.Mirror { // a mirror without a registry reports the ids that its readers lack
		return record.Visitor{Tag: c.tag, LowestID: 1, NoNumbers: t.Registry == ""}
	}
	return record.Visitor{Tag: c.tag, LowestID: schema.FirstID}
}

func (c *Collector) add(tag schema.Tag, key, inHeader bool) (repeated bool) {
	s := &c.values
	if key {
		s = &c.keys
	}
	kind, room := outsideID, schema.MaxOfRow
	switch {
	case inHeader || (c.contract && !key):
		kind = certain
	case c.mirror && (tag.ID == 0 || (key && tag.Low() && !c.registry)): // so a mirror's GUIDs are certain, and numeric keys cost no log
		return false
	case tag.ID >= schema.FirstID:
		kind = builtInID
	case tag.ID == 0:
		kind, room = prefixGUID, maxPrefixGUIDs
	}
	found := s.found[kind]
	for i := range found {
		if found[i].tag.ID == tag.ID && found[i].tag.GUID == tag.GUID {
			found[i].repeated = true
			return true
		}
	}
	if len(found) < room {
		s.found[kind] = append(found, candidate{tag: tag})
		return false
	}
	// Real tags recur, and random ones don't. So a late tag gets its chance in the place of one that came only once.
	if old := &found[s.dropped%room]; !old.repeated {
		old.tag = tag
	}
	s.dropped++
	return false
}

// End returns the batch's tags, and how often one found no room.
func (c *Collector) End() (_ Tags, dropped int) {
	tags := Tags{Keys: c.keys.list(), Values: c.values.list()}
	return tags, c.keys.dropped + c.values.dropped
}

func (s *side) list() List {
	s.chosen = s.chosen[:0]
	for _, likely := range [2]bool{true, false} {
		for kind := range s.found {
			for _, c := range s.found[kind] {
				switch {
				case likely != (c.repeated || kind == certain) || slices.Contains(s.chosen, c.tag):
				case len(s.chosen) == schema.MaxOfRow:
					s.dropped++
				default:
					s.chosen = append(s.chosen, c.tag)
				}
			}
		}
	}
	if len(s.chosen) == 0 {
		return ""
	}
	slices.SortFunc(s.chosen, func(a, b schema.Tag) int { // GUIDs have the id 0, and come last
		return cmp.Or(cmp.Compare(uint32(a.ID-1), uint32(b.ID-1)), bytes.Compare(a.GUID[:], b.GUID[:]))
	})
	s.encoded = s.encoded[:0]
	for _, tag := range s.chosen {
		if tag.ID != 0 {
			s.encoded = schema.AppendID(s.encoded, tag.ID)
		} else {
			s.encoded = append(append(s.encoded, 1), tag.GUID[:]...)
		}
	}
	if List(s.encoded) != s.last {
		s.last = List(s.encoded)
	}
	return s.last
}
