package registry

import (
	"slices"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// maxNoted limits the total number of schema ids and GUIDs that one commit may list.
const maxNoted = 16384

// maxUnaffordable is how many lists of schema ids in one commit may be refused for lack of budget. After that, the commit's other lists
// that would add a schema to a topic are refused without computing their cost.
const maxUnaffordable = 8

// Notes are the schemas that the rows of one commit name.
type Notes struct {
	ofRow [][2]*schemapb.Noted // each row's lists of schema ids: first for values, then for keys

	// These maps cache results, because many rows share a list of schema ids, and many lists share an id.
	given  map[givenKey]bool
	seen   map[*Text]bool
	hidden map[string]bool

	unaffordable int
}

type givenKey struct {
	topic topic.ID
	list  *schemapb.Noted
}

// ParseNotes validates the lists of schema ids in a commit. The result is nil if the commit has no lists.
func ParseNotes(lists []*schemapb.Noted, rows int) (_ *Notes, ok bool) {
	if len(lists) == 0 {
		return nil, true
	}
	n := &Notes{ofRow: make([][2]*schemapb.Noted, rows), given: map[givenKey]bool{}, seen: map[*Text]bool{}, hidden: map[string]bool{}}
	total := 0
	for _, l := range lists {
		tags, side := len(l.GetIds())+len(l.GetGuids()), 0
		if total += tags; tags > schema.MaxOfRow || total > maxNoted || !slices.IsSorted(l.GetRows()) ||
			slices.ContainsFunc(l.GetGuids(), func(g []byte) bool { return len(g) != len(schema.GUID{}) }) {
			return nil, false
		}
		if l.GetKey() {
			side = 1
		}
		for _, row := range l.GetRows() {
			if int64(row) >= int64(rows) || n.ofRow[row][side] != nil {
				return nil, false
			}
			n.ofRow[row][side] = l
		}
	}
	return n, true
}

// Give adds to a topic the schemas whose ids occur in a manifest's row. Ids of an outside registry become wanted instead (I19). The caller
// must be allowed to write the topic. Give returns false if the schemas exceed a limit or budget. The row must then not be placed.
func (v View) Give(n *Notes, row int, t *topic.Topic) bool {
	v.hidden = n.hidden
	return n.each(row, t.ID, func(l *schemapb.Noted) bool {
		return v.give(n, l, t, v.who.Group()) || (v.r.reserve(t.ID) != "" && v.give(n, l, t, v.r.reserve(t.ID)))
	})
}

// each reports whether give accepts all lists of a row. It calls give only once for each topic and list.
func (n *Notes) each(row int, t topic.ID, give func(*schemapb.Noted) bool) bool {
	for _, l := range n.ofRow[row] {
		if l == nil {
			continue
		}
		fits, known := n.given[givenKey{t, l}]
		if !known {
			fits = give(l)
			n.given[givenKey{t, l}] = fits
		}
		if !fits {
			return false
		}
	}
	return true
}

// news picks from l the schema ids that no record of the topic has used before. unused are schemas that the topic has already, outside are
// ids of an outside registry, and lacking are stored schemas that the topic doesn't have. lacking omits schemas hidden from the caller, so
// guessing an id reveals nothing.
func (v View) news(n *Notes, l *schemapb.Noted, t topic.ID) (unused, outside []int32, lacking []*Text) {
	for _, id := range v.r.idsOf(l) {
		switch e, text := v.r.entries[entryKey{t, id, l.GetKey()}], v.r.texts[id]; {
		case e.GetUsed():
		case e != nil:
			unused = append(unused, id)
		case id > 0 && id < schema.FirstID:
			outside = append(outside, id)
		case text != nil:
			if _, known := n.seen[text]; !known {
				n.seen[text] = v.sees(text)
			}
			if n.seen[text] && !slices.Contains(lacking, text) {
				lacking = append(lacking, text)
			}
		}
	}
	return unused, outside, lacking
}

// idsOf returns the ids in a list, and the built-in ids of its known GUIDs.
func (r *Registry) idsOf(l *schemapb.Noted) (ids []int32) {
	for _, id := range l.GetIds() {
		ids = append(ids, int32(id))
	}
	for _, guid := range l.GetGuids() {
		if text := r.byGUID[schema.GUID(guid)]; text != nil {
			ids = append(ids, text.ID())
		}
	}
	return ids
}

func (v View) give(n *Notes, l *schemapb.Noted, t *topic.Topic, payer string) bool {
	r, key := v.r, l.GetKey()
	unused, outside, lacking := v.news(n, l, t.ID)
	if len(unused)+len(outside)+len(lacking) == 0 {
		return true
	}
	old := r.Of(t.ID)
	outside = slices.DeleteFunc(outside, func(id int32) bool {
		return old.GetRegistry() == "" || slices.ContainsFunc(old.GetWanted(), wants(id, key))
	})
	if len(unused)+len(outside)+len(lacking) == 0 {
		return true
	}
	if len(old.GetSchemas())+len(lacking) > schema.MaxOfTopic || (len(lacking) > 0 && n.unaffordable == maxUnaffordable) {
		return false
	}
	cost, counted := int64(0), map[*Text]bool{}
	for _, text := range lacking {
		cost += linkCost(text) + r.unpaid(text, payer, counted)
	}
	if r.room(payer, cost) != nil {
		n.unaffordable++
		return false
	}
	x := r.editTopic(t.ID)
	if len(lacking) > 0 {
		v.adopt(x, r.placeIn(t, key), len(lacking), cost)
	}
	for _, text := range lacking {
		addEntry(x, &controlpb.TopicSchema{Id: text.ID(), Key: key, Payer: payer})
		unused = append(unused, text.ID())
	}
	edit(x.Schemas, func(e *controlpb.TopicSchema) bool {
		return e.GetKey() == key && slices.Contains(unused, keyOf(t.ID, e).id)
	}, func(e *controlpb.TopicSchema) { e.Used = true })
	want(x, outside, key)
	r.setTopic(x)
	return true
}

// addEntry adds a schema to a topic that lacks it. The topic's first schema can't be a break, and neither can a second id for a schema that
// it has. In both cases, addEntry notes that the leader need not check for a break.
func addEntry(x *controlpb.TopicSchemas, e *controlpb.TopicSchema) {
	at, first := len(x.GetSchemas()), true
	for i, other := range x.GetSchemas() {
		switch {
		case other.GetKey() != e.GetKey():
			continue
		case other.GetId() == e.GetId() && other.GetOutsideId() == e.GetOutsideId():
			return
		case other.GetId() == e.GetId():
			at, e.Compared = min(at, i), true
		// An import from an outside registry has found a schema older than one that the topic has. Insert it before the newer one.
		case !e.GetUsed() && e.GetOutsideId() != 0 && other.GetOutsideId() > e.GetOutsideId():
			at, e.Compared = min(at, i), true
		}
		first = false
	}
	e.Compared = e.GetCompared() || first
	x.Schemas = slices.Insert(x.Schemas, at, e)
}

// adopt moves a subject that a group has registered for itself, such as orders-value, to the matching topic, orders. It does nothing unless
// the limits and budget have room for the subject, besides the schemas that the caller is about to add (entries, cost).
func (v View) adopt(x *controlpb.TopicSchemas, to place, entries int, cost int64) {
	from := v.own(to.name)
	if from.subject == nil || !v.r.adopts(to) {
		return
	}
	moved, versions := editSubject(from.subject, to.stored, ""), from.subject.GetVersions()
	if _, partner := v.defaults(to); partner {
		if dropSettings(moved); v.writable(to) != nil {
			return
		}
	}
	for _, version := range versions {
		cost += linkCost(v.r.texts[version.GetId()])
	}
	if len(x.GetSchemas())+entries+len(versions) > schema.MaxOfTopic || v.r.room(v.who.Group(), cost) != nil {
		return
	}
	v.r.setSubject(to.holder, moved)
	v.r.setSubject(from.holder, &controlpb.Subject{Name: from.stored})
	noReaders := len(v.r.side(x.GetSchemas(), to.key)) == 0
	for _, version := range versions {
		addEntry(x, &controlpb.TopicSchema{Id: version.GetId(), Key: to.key, Compared: noReaders, Payer: version.GetPayer()})
	}
}

func wants(id int32, key bool) func(*controlpb.WantedSchema) bool {
	return func(w *controlpb.WantedSchema) bool { return w.GetId() == id && w.GetKey() == key }
}

// want adds outside ids to the ids that a topic wants. Keys and values have separate limits, because numeric keys can look like schema ids.
// Over the limit, want first drops the ids that the outside registry doesn't have, and then the oldest ids.
func want(x *controlpb.TopicSchemas, ids []int32, key bool) {
	for _, id := range ids {
		if !slices.ContainsFunc(x.GetWanted(), wants(id, key)) {
			x.Wanted = append(x.Wanted, &controlpb.WantedSchema{Id: id, Key: key})
		}
	}
	over := -schema.MaxWanted
	for _, w := range x.GetWanted() {
		if w.GetKey() == key {
			over++
		}
	}
	for _, missing := range []bool{true, false} {
		x.Wanted = slices.DeleteFunc(x.Wanted, func(w *controlpb.WantedSchema) bool {
			goes := over > 0 && w.GetKey() == key && w.GetMissing() == missing
			if goes {
				over--
			}
			return goes
		})
	}
}
