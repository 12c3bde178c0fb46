package control

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/offsets"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// changesAfter returns the changes after an audit event that may have taken access or records away, oldest first. Of a topic's trims it
// returns only the last, because some clients trim all the time.
func (s *State) changesAfter(number uint64, archived []*controlpb.AuditEvent) (changes []*controlpb.AuditEvent) {
	all := slices.Concat(archived, s.AuditEvents(number, math.MaxUint64, false, math.MaxInt))
	slices.SortFunc(all, func(a, b *controlpb.AuditEvent) int { return cmp.Compare(a.GetNumber(), b.GetNumber()) })
	all = slices.CompactFunc(all, func(a, b *controlpb.AuditEvent) bool { return a.GetNumber() == b.GetNumber() })
	trimmed := map[string]bool{}
	for _, e := range slices.Backward(all) {
		trim := strings.HasPrefix(e.GetDetail(), access.TrimPrefix)
		if e.GetNumber() > number && MayTakeAway(e) && (!trim || !trimmed[e.GetTopic()]) {
			changes, trimmed[e.GetTopic()] = append(changes, e), trimmed[e.GetTopic()] || trim
		}
	}
	slices.Reverse(changes)
	return changes
}

func isOfAccess(e *controlpb.AuditEvent) bool {
	return e.GetKind() != access.AuditTopic && e.GetTopic() == ""
}

func undoneBy(e *controlpb.AuditEvent) *controlpb.UndoneChange {
	u := &controlpb.UndoneChange{Kind: "removal", Time: e.GetTime(), Change: e.GetDetail(), Share: e.GetShare()}
	if isOfAccess(e) {
		u.Kind, u.Group = "access", e.GetGroup()
	}
	return u
}

// exactVerbs begin the changes of access whose text says all that they do. Others may have the same text for different changes.
var exactVerbs = []string{"revoke ", "remove ", "close the role ", "rotate the keys ", "put grant "}

// CanBeRepeated reports whether today's audit would show that a change of access, which may have taken something away, is made again.
func CanBeRepeated(text string) bool {
	return slices.ContainsFunc(exactVerbs, func(verb string) bool { return strings.HasPrefix(text, verb) })
}

// repeats decides whether today's state has what an old incarnation has changed after a fork. In doubt it hasn't. It must get the changes in their order.
type repeats struct {
	old, today *State
	fork       *controlpb.Fork
	made       map[string][]string      // by group, today's changes of access after the last one that was a repetition; nil until one is needed
	config     *controlpb.WallsResponse // today's; nil until it is needed
}

func (r *repeats) has(e *controlpb.AuditEvent) bool {
	text := e.GetDetail()
	switch {
	case isOfAccess(e):
		return (CanBeRepeated(text) || OnlyGives(text)) && (r.madeToday(e) || r.isRemoved(text))
	case strings.HasPrefix(text, ErasePrefix):
		return r.hasErasure(e)
	}
	name := e.GetTopic()
	forked := func(t *topicEntry) bool { return t.topic.Name == name && topicAt(r.fork, t.topic.ID) != nil }
	here, live := r.today.topics.byName.Get(name)
	live = live && forked(here)
	switch {
	case strings.HasPrefix(text, "delete topic "):
		return !live
	case strings.HasPrefix(text, "purge deleted topic "), !live:
		return name != "" && !live && !slices.ContainsFunc(r.today.deleted.byID.Values(), func(d *deletedTopic) bool { return forked(d.entry) })
	}
	there := r.old.topics.byID[here.topic.ID]
	switch {
	case there == nil || !r.hasStarts(there, here):
		return false
	case strings.HasPrefix(text, "alter topic "): // the starts count too, because a short retention may have been raised again
		return e.GetKind() == access.AuditTopic && maps.Equal(there.topic.Overrides, here.topic.Overrides)
	}
	return strings.HasPrefix(text, access.TrimPrefix)
}

// madeToday counts each of today's changes once, and in their order: a grant that is put after its removal is not removed.
func (r *repeats) madeToday(e *controlpb.AuditEvent) bool {
	if r.made == nil {
		r.made = map[string][]string{}
		for _, x := range r.today.AuditEvents(r.fork.GetLastAudit(), math.MaxUint64, false, math.MaxInt) {
			if x.GetKind() == access.AuditChange {
				r.made[x.GetGroup()] = append(r.made[x.GetGroup()], x.GetDetail())
			}
		}
	}
	at := slices.Index(r.made[e.GetGroup()], e.GetDetail())
	r.made[e.GetGroup()] = r.made[e.GetGroup()][at+1:]
	return at >= 0
}

// isRemoved reports whether a change has removed a grant or a binding that today's state lacks. Nobody could remove it again in order.
func (r *repeats) isRemoved(text string) bool {
	words := strings.Fields(text)
	if len(words) != 3 || words[0] != "remove" {
		return false
	}
	if r.config == nil {
		r.config = r.today.DescribeAccessConfig()
	}
	switch name := words[2]; words[1] {
	case "grant":
		return !slices.ContainsFunc(slices.Concat(r.config.GetGrants(), r.config.GetOffers()), func(g *controlpb.Grant) bool { return g.GetName() == name })
	case "binding":
		return !slices.ContainsFunc(r.config.GetBindings(), func(b *controlpb.Binding) bool { return b.GetName() == name })
	}
	return false
}

// hasStarts reports whether a topic and its table lack all records from before the fork that the old incarnation has deleted.
func (r *repeats) hasStarts(there, here *topicEntry) bool {
	id := here.topic.ID
	deletedIn := func(s *State, index int) int64 {
		if all := s.tables.of(id).GetPartitions(); index < len(all) {
			return all[index].GetDeleted()
		}
		return 0
	}
	for i, at := range topicAt(r.fork, id).GetPartitions() {
		start := r.today.index.partitions.At(here.slots[i]).logStart
		if start < min(r.old.index.partitions.At(there.slots[i]).logStart, at.GetEnd()) {
			return false
		}
		if r.today.tables.of(id) != nil && deletedIn(r.today, i) < min(deletedIn(r.old, i), at.GetEnd()) {
			return false
		}
	}
	return true
}

// hasErasure reports whether today's erasures name all records from before the fork that an old one has named in a topic. Those have the
// same offsets in both. The later ones are never recovered, but a mirror of Kafka copies them again.
func (r *repeats) hasErasure(e *controlpb.AuditEvent) bool {
	var number uint64
	if _, err := fmt.Sscanf(strings.TrimPrefix(e.GetDetail(), ErasePrefix+e.GetTopic()), ": erasure %d,", &number); err != nil {
		return false
	}
	undone := r.old.erasures.erasure(number)
	topics := undone.GetRequest().GetTopics()
	at := slices.IndexFunc(topics, func(t *controlpb.ErasedTopic) bool { return t.GetName() == e.GetTopic() })
	if at < 0 || undone.GetOffsetsForgotten() {
		return false
	}
	id := topic.ID(topics[at].GetTopicId())
	copiesAgain := fromKafka(r.old.mirrors.readOnly(id)) || fromKafka(r.today.mirrors.readOnly(id))
	if r.today.topicWithID(id[:]) == nil && (!copiesAgain || topicAt(r.fork, id) != nil) { // a mirror that the fork lacks may be created again
		return true
	}
	named := func(p *controlpb.ErasedPartition) offsets.Set {
		return offsets.Set(p.GetOffsets()).Union(p.GetTombstones())
	}
	for i, p := range topics[at].GetPartitions() {
		left := named(p)
		if !copiesAgain {
			end := partitionAt(topicAt(r.fork, id), int32(i)).GetEnd()
			if fromKafka(r.today.mirrors.of(id)) { // it may have copied more before its promotion
				end = max(end, r.today.mirrors.position(id, int32(i)).GetNext())
			}
			left = left.Within(0, end)
		}
		for c, again := range r.today.erasuresOf(id) {
			if all := erasedPartitions(again, c); i < len(all) {
				left = left.Without(named(all[i]))
			}
		}
		if left.Count() > 0 {
			return false
		}
	}
	return true
}
