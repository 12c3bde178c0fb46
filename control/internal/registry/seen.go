package registry

import (
	"slices"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// A topic with an outside registry wants an id even if its writer sees a built-in schema with that id, because the id may be another
// cluster's (I18). The writer pays for the built-in schema from its row on. So the schema stays stored, and the topic can take it later
// whatever has become of the budgets (I19).

// seenHolder holds the schemas that topics may take. No caller sees it.
const seenHolder = "w"

// newlySeen returns the built-in schemas that the writer sees under some ids, if the topic has yet to note that.
func (r *Registry) newlySeen(n *Notes, t topic.ID, tags []schema.Tag, key bool) (seen []*Text) {
	if mirror, _ := r.host.Mirrored(t); mirror || !r.mayCollide(t) {
		return nil
	}
	for _, tag := range tags {
		noted := func(w *controlpb.WantedSchema) bool { return w.GetSeenHere() && wants(tag, key)(w) }
		if text := r.texts[tag.ID]; n.seen[text] && !slices.Contains(seen, text) && !slices.ContainsFunc(r.Of(t).GetWanted(), noted) {
			seen = append(seen, text)
		}
	}
	return seen
}

// wantSeen makes a topic want the ids of built-in schemas that a writer sees. The registry is asked again about one that was missing.
func wantSeen(x *controlpb.TopicSchemas, seen []*Text, key bool, payer string) {
	for _, text := range seen {
		x.Wanted = slices.DeleteFunc(x.Wanted, wants(schema.Tag{ID: text.ID()}, key))
		x.Wanted = append(x.Wanted, &controlpb.WantedSchema{Id: text.ID(), Key: key, Likely: !key, SeenHere: true, Payer: payer})
	}
}

// unanswered reports whether a writer has seen a built-in schema with an id, and the outside registry has yet to say whether it has the id.
func unanswered(w *controlpb.WantedSchema) bool { return w.GetSeenHere() && !w.GetMissing() }

// takeSeen gives a topic the built-in schemas that writers have seen under the chosen ids, and reports whether there were any. At the
// topic's limit, an id stays wanted.
func takeSeen(x *controlpb.TopicSchemas, chosen func(*controlpb.WantedSchema) bool) (took bool) {
	x.Wanted = slices.DeleteFunc(x.Wanted, func(w *controlpb.WantedSchema) bool {
		if !w.GetSeenHere() || !chosen(w) || len(x.GetSchemas()) >= schema.MaxOfTopic {
			return false
		}
		addEntry(x, &controlpb.TopicSchema{Id: w.GetId(), Key: w.GetKey(), Payer: w.GetPayer()})
		edit(x.Schemas, func(e *controlpb.TopicSchema) bool {
			return e.GetId() == w.GetId() && e.GetOutsideId() == 0 && e.GetKey() == w.GetKey()
		}, func(e *controlpb.TopicSchema) { e.Used = true })
		took = true
		return true
	})
	return took
}

// linkSeen charges for a wanted id what the topic's entry for its built-in schema will cost (sign 1), or takes that back (sign -1).
func (r *Registry) linkSeen(w *controlpb.WantedSchema, sign int) {
	if t := r.texts[w.GetId()]; w.GetSeenHere() {
		r.charge(w.GetPayer(), int64(sign)*linkCost(t))
		r.pay(t, w.GetPayer(), sign)
		r.hold(t, seenHolder, sign)
	}
}
