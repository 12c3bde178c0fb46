package registry

import (
	"cmp"
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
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

// news picks from l the tags that no record of the topic has used before. unused are the ids of schemas that the topic has already, outside
// are tags that only an outside registry can explain, and lacking are stored schemas that the topic doesn't have. A schema that is hidden
// from the caller counts as missing, so guessing a tag reveals nothing.
func (v View) news(n *Notes, l *schemapb.Noted, t topic.ID) (unused []int32, outside []schema.Tag, lacking []*Text) {
	r, anyTag := v.r, v.r.host.Rules() >= base.RegistryRules
	mirror, _ := r.host.Mirrored(t)
	foreign := anyTag && mirror && r.Of(t).GetRegistry() != "" && !r.Of(t).GetPromoted() // its records mean the source's schemas, whatever has the same tag here
	for _, tag := range tagsOf(l) {
		id := r.idIn(t, tag)
		e, text := r.entries[entryKey{t, id, l.GetKey()}], r.texts[id]
		if _, known := n.seen[text]; !known && e == nil && text != nil {
			n.seen[text] = v.sees(text)
		}
		switch e = cmp.Or(r.entry(t, tag, l.GetKey()), e); {
		case e.GetUsed():
		case e != nil:
			unused = append(unused, keyOf(t, e).id)
		case n.seen[text] && !foreign && (tag.ID == 0 || !r.mayCollide(t)):
			if !slices.Contains(lacking, text) {
				lacking = append(lacking, text)
			}
		case tag.Low(), anyTag && tag.ID >= 0 && tag != schema.Tag{}:
			outside = append(outside, tag)
		}
	}
	return unused, outside, lacking
}

// mayCollide reports whether an id in a topic's records may be that of another cluster's schema, although a schema here has it too. The
// topic's outside registry is then asked first.
func (r *Registry) mayCollide(t topic.ID) bool {
	return r.host.Rules() >= base.DerivedSchemaRules && r.Of(t).GetRegistry() != "" && !r.Of(t).GetPromoted()
}

// tagsOf returns the ids and GUIDs of a list.
func tagsOf(l *schemapb.Noted) (tags []schema.Tag) {
	for _, id := range l.GetIds() {
		tags = append(tags, schema.Tag{ID: int32(id)})
	}
	for _, guid := range l.GetGuids() {
		tags = append(tags, schema.NewTag(0, guid))
	}
	return tags
}

// idIn returns a tag's id, or the built-in id of a GUID. It returns 0 for a GUID that is unknown, or that the topic has from outside.
func (r *Registry) idIn(t topic.ID, tag schema.Tag) int32 {
	if text := r.byGUID[tag.GUID]; text != nil && tag.ID == 0 && r.outside(t, tag) == nil {
		return text.ID()
	}
	return tag.ID
}

func (v View) give(n *Notes, l *schemapb.Noted, t *topic.Topic, payer string) bool {
	r, key := v.r, l.GetKey()
	unused, outside, lacking := v.news(n, l, t.ID)
	old, rules := r.Of(t.ID), r.host.Rules()
	mirror, _ := r.host.Mirrored(t.ID)
	seen := r.newlySeen(n, t.ID, outside, key)
	outside = slices.DeleteFunc(outside, func(tag schema.Tag) bool {
		at := slices.IndexFunc(old.GetWanted(), wants(tag, key))
		if rules < base.RegistryRules {
			return old.GetRegistry() == "" || at >= 0
		}
		return (old.GetRegistry() == "" && !mirror) || (at >= 0 && (key || old.GetWanted()[at].GetLikely()))
	})
	if len(unused)+len(outside)+len(lacking)+len(seen) == 0 {
		return true
	}
	paid := slices.Concat(lacking, seen)
	entries := len(paid)
	if entries > 0 {
		entries += len(base.Those(old.GetWanted(), unanswered))
	}
	if len(old.GetSchemas())+entries > schema.MaxOfTopic || (entries > 0 && n.unaffordable == maxUnaffordable) {
		return false
	}
	cost, counted := int64(0), map[*Text]bool{}
	for _, text := range paid {
		cost += linkCost(text) + r.unpaid(text, payer, counted)
	}
	if r.room(payer, cost) != nil {
		n.unaffordable++
		return false
	}
	x := r.editTopic(t.ID)
	if len(lacking) > 0 {
		v.adopt(x, r.placeIn(t, key), entries, cost)
	}
	for _, text := range lacking {
		addEntry(x, &controlpb.TopicSchema{Id: text.ID(), Key: key, Payer: payer})
		unused = append(unused, text.ID())
	}
	edit(x.Schemas, func(e *controlpb.TopicSchema) bool {
		return e.GetKey() == key && slices.Contains(unused, keyOf(t.ID, e).id)
	}, func(e *controlpb.TopicSchema) { e.Used = true })
	wantSeen(x, seen, key, payer)
	r.want(x, outside, key)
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
			edit(x.Schemas[i:i+1], func(old *controlpb.TopicSchema) bool { return len(old.GetOutsideGuid()) == 0 },
				func(old *controlpb.TopicSchema) { old.OutsideGuid = e.GetOutsideGuid() })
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

// TagOf returns what records name a wanted schema by.
func TagOf(w *controlpb.WantedSchema) schema.Tag { return schema.NewTag(w.GetId(), w.GetGuid()) }

func wants(tag schema.Tag, key bool) func(*controlpb.WantedSchema) bool {
	return func(w *controlpb.WantedSchema) bool {
		return w.GetId() == tag.ID && w.GetKey() == key && TagOf(w) == tag
	}
}

// want adds to the tags that a topic wants. Keys and values have separate limits, because numeric keys can look like schema ids. So have
// low ids, high ids and GUIDs. Over a limit, want first drops the tags that the outside registry doesn't have, and then the oldest tags.
// An id that waits with its built-in schema is paid for, and counts against the topic's limit of schemas instead.
func (r *Registry) want(x *controlpb.TopicSchemas, tags []schema.Tag, key bool) {
	mirror, _ := r.host.Mirrored(topic.ID(x.GetTopicId()))
	for _, tag := range tags {
		// Random values don't repeat a tag. The agents of mirrors note only the GUIDs that are certain.
		again := func(w *controlpb.WantedSchema) {
			w.Likely = w.GetLikely() || (!key && r.host.Rules() >= base.RegistryRules)
		}
		if !edit(x.Wanted, wants(tag, key), again) {
			x.Wanted = append(x.Wanted, &controlpb.WantedSchema{Id: tag.ID, Guid: tag.GUIDBytes(), Key: key, Missing: x.GetRegistry() == "", Likely: mirror && tag.ID == 0})
		}
	}
	kind := func(w *controlpb.WantedSchema) [3]bool {
		return [3]bool{w.GetKey(), w.GetId() == 0, w.GetId() < schema.FirstID}
	}
	count := map[[3]bool]int{}
	for _, w := range x.GetWanted() {
		if !unanswered(w) {
			count[kind(w)]++
		}
	}
	for _, missing := range []bool{true, false} {
		x.Wanted = slices.DeleteFunc(x.Wanted, func(w *controlpb.WantedSchema) bool {
			goes := count[kind(w)] > schema.MaxWanted && w.GetMissing() == missing && !unanswered(w)
			if goes {
				count[kind(w)]--
			}
			return goes
		})
	}
}
