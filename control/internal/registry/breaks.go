package registry

import (
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	// MaxBreaks is how many breaks a topic remembers. Older breaks remain only in the audit.
	MaxBreaks = 10
	// RecentDays is for how many days a break is shown as recent.
	RecentDays = 14
)

// Unread is a topic's schema that the leader has yet to parse, to find breaks or field names. Such a schema was added because a record has
// its id, or was copied from an outside registry.
type Unread struct {
	Topic  *topic.Topic
	Key    bool
	Text   *Text
	Before []*Text // the topic's earlier schemas, to compare with Text; empty if the leader only needs Text's field names and docs
}

// firstUnread returns the index of the topic's schema that the leader must parse next, or -1.
func (r *Registry) firstUnread(x *controlpb.TopicSchemas) int {
	latest := r.latest(x)
	return slices.IndexFunc(x.GetSchemas(), func(e *controlpb.TopicSchema) bool {
		return !e.GetCompared() || (!e.GetKey() && e.GetId() == latest && latest != x.GetWords().GetId())
	})
}

// Unread returns at most one unparsed schema per share, so that a share with many such schemas can't delay the other shares.
func (r *Registry) Unread(visited func(entries int)) (all []Unread) {
	shares := map[string]bool{}
	for _, id := range base.Each(&r.unread, "") {
		if t, x := r.host.TopicWithID(id), r.Of(id); t != nil && !shares[t.Share] && r.firstUnread(x) >= 0 {
			at := r.firstUnread(x)
			e := x.GetSchemas()[at]
			u := Unread{Topic: t, Key: e.GetKey(), Text: r.texts[e.GetId()]}
			if !e.GetCompared() {
				u.Before = slices.DeleteFunc(r.side(x.GetSchemas()[:at], u.Key), func(t *Text) bool { return t == u.Text })
			}
			all, shares[t.Share] = append(all, u), true
		}
		visited(1)
	}
	return all
}

func (c change) noteCompared(b *controlpb.SchemaBreak, words *controlpb.FieldWords) {
	x := c.r.editTopic(c.topic.ID)
	waits := func(e *controlpb.TopicSchema) bool {
		return e.GetId() == b.GetId() && e.GetKey() == b.GetKey() && !e.GetCompared()
	}
	var payer string
	if edit(x.Schemas, waits, func(e *controlpb.TopicSchema) { e.Compared, payer = true, e.GetPayer() }) {
		// If the schema counts against a group's budget, the audit event about its break counts against that group's part of the audit.
		if _, ofShare := PayingShare(payer); !ofShare {
			c.by = &controlpb.Author{Group: payer}
		}
		c.announce(x, b, b.GetId(), b.GetKey())
	}
	// words are the searchable field names of the topic's latest schema. Setting nil makes the leader parse that schema again.
	if words == nil || words.GetId() == c.r.latest(x) {
		x.Words = words
	}
	c.r.setTopic(x)
}

// announce adds a break to a topic and to the audit. It ignores a break that lists no changes.
func (c change) announce(x *controlpb.TopicSchemas, b *controlpb.SchemaBreak, id int32, key bool) {
	if len(b.GetChanges()) == 0 {
		return
	}
	x.Breaks = append(x.Breaks[max(0, len(x.Breaks)-MaxBreaks+1):], &controlpb.SchemaBreak{
		Id: id, Previous: b.GetPrevious(), Key: key, Time: c.r.host.Time(), Changes: b.GetChanges(), Reason: b.GetReason(),
	})
	c.record("announce that schema %d breaks readers of topic %s, reason %q: %s", id, c.topic.Name, b.GetReason(), strings.Join(b.GetChanges(), "; "))
}

func (c change) noteNotified(sent *controlpb.SchemaBreak) {
	x := c.r.editTopic(c.topic.ID)
	same := func(b *controlpb.SchemaBreak) bool {
		return b.GetId() == sent.GetId() && b.GetKey() == sent.GetKey() && b.GetTime() == sent.GetTime()
	}
	edit(x.Breaks, same, func(b *controlpb.SchemaBreak) { b.Notified = true })
	c.r.setTopic(x)
}

func recent(breaks []*controlpb.SchemaBreak, now int64) []*controlpb.SchemaBreak {
	return base.Those(breaks, func(b *controlpb.SchemaBreak) bool { return now-b.GetTime() < RecentDays*24*60*base.Minute })
}

// broken returns the topics with recent breaks that concern the caller.
func (v View) broken(now int64) (topics []*topic.Topic) {
	for _, id := range base.Each(&v.r.broken, "") {
		if t := v.topicWithID(id[:]); t != nil && v.who.Follows(t) && len(recent(v.r.Of(id).GetBreaks(), now)) > 0 {
			topics = append(topics, t)
		}
		v.visited(1)
	}
	return topics
}

// Break is a recent break of a topic.
type Break struct {
	*controlpb.SchemaBreak
	Topic *topic.Topic
}

// Breaks returns the recent breaks that concern the caller, grouped by topic. Each topic's oldest break comes first.
func (v View) Breaks(now int64) (all []Break) {
	for _, t := range v.broken(now) {
		for _, b := range recent(v.r.Of(t.ID).GetBreaks(), now) {
			all = append(all, Break{b, t})
		}
		v.visited(1)
	}
	return all
}
