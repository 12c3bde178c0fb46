package fetch

import (
	"context"
	"errors"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// lookupResult is the topic of a name or id, or why there is none.
type lookupResult struct {
	topic topic.Topic
	err   error
}

// lookupTimeout is how long resolve looks topics up one by one, which is fast if they are cached. It looks up the others
// with one query, because a request may name thousands that do not exist.
const lookupTimeout = 5 * time.Millisecond

// resolve finds the topics that the client names. It checks the ACLs for all of them, also for those that a session has from earlier
// requests. A name that they deny is not looked up.
func (f *fetch) resolve(ctx context.Context) {
	ctx, cancel := f.h.sched.Timeout(ctx, f.h.cfg.PlanTimeout)
	defer cancel()
	at := map[ref]int{}
	var refs []ref
	denied := map[ref]string{}
	mayRead := func(r ref, name string) bool {
		a := f.client.Check(acl.Read, acl.OnTopic(name))
		if a != nil {
			denied[r] = a.Refusal()
		}
		return a == nil
	}
	for i := range f.parts {
		r := f.parts[i].topicRef()
		if _, ok := at[r]; ok {
			continue
		}
		if at[r] = len(refs); f.version >= 13 || mayRead(r, r.name) {
			refs = append(refs, r)
		}
	}
	found := make([]lookupResult, len(refs))
	start, n := f.h.now(), 0
	for ; n < len(refs) && f.h.now()-start < lookupTimeout; n++ {
		found[n].topic, found[n].err = f.lookup(ctx, refs[n])
	}
	f.lookupAll(ctx, refs[n:], found[n:])
	for i, r := range refs {
		if f.version >= 13 && found[i].err == nil {
			mayRead(r, found[i].topic.Name)
		}
	}
	for i := range f.parts {
		p := &f.parts[i]
		if p.denied = denied[p.topicRef()]; p.denied != "" {
			p.code = kafka.TopicAuthorizationFailed
			continue
		}
		n := &found[at[p.topicRef()]]
		f.settle(p, n.topic, n.err)
	}
}

// lookupAll looks up several topics with one query.
func (f *fetch) lookupAll(ctx context.Context, refs []ref, found []lookupResult) {
	if len(refs) == 0 {
		return
	}
	var names []string
	var ids []topic.ID
	for _, r := range refs {
		if f.version >= 13 {
			ids = append(ids, r.id)
		} else {
			names = append(names, r.name)
		}
	}
	topics, errs := f.h.deps.Topics.LookupAll(ctx, names, ids)
	for i := range refs {
		found[i] = lookupResult{topics[i], errs[i]}
	}
}

// topicRef is the part of the name that identifies the topic.
func (p *part) topicRef() ref { return ref{name: p.name, id: p.id} }

func (f *fetch) lookup(ctx context.Context, r ref) (topic.Topic, error) {
	if f.version >= 13 {
		return f.h.deps.Topics.LookupID(ctx, r.id)
	}
	return f.h.deps.Topics.Lookup(ctx, r.name)
}

// settle notes the topic of a partition, or the error of its lookup.
func (f *fetch) settle(p *part, t topic.Topic, err error) {
	var coded interface{ KafkaCode() int16 }
	switch {
	case errors.Is(err, topic.ErrUnknown):
		p.code = f.unknown()
	case errors.Is(err, topic.ErrDenied):
		p.code = kafka.TopicAuthorizationFailed
	case errors.As(err, &coded):
		if p.code = coded.KafkaCode(); p.code != kafka.TopicAuthorizationFailed {
			p.code = f.unknown() // for example an invalid name
		}
	case err != nil:
		p.code = kafka.KafkaStorageError // the lookup failed; clients ask again
		f.h.rate.Warn("topic", "topic could not be looked up", "topic", p.name, "id", p.id.String(), "error", err)
	case f.version >= 13 && t.ID != p.id:
		p.code = kafka.InconsistentTopicID
	default:
		p.partition, p.share, p.topicName = topic.Partition{Topic: t.ID, Index: p.index}, t.Share, t.Name
		p.internal, p.code = t.Internal, f.epochFault(p)
	}
}

// unknown is the code for a topic that does not exist. It depends on whether the request names topics by id.
func (f *fetch) unknown() int16 {
	if f.version >= 13 {
		return kafka.UnknownTopicID
	}
	return kafka.UnknownTopicOrPartition
}

// epochFault compares the leader epoch that the client knows with the incarnation (KIP-320).
func (f *fetch) epochFault(p *part) int16 {
	switch {
	case p.epoch < 0 || p.epoch == f.epoch:
		return 0
	case p.epoch < f.epoch:
		return kafka.FencedLeaderEpoch
	default:
		return kafka.UnknownLeaderEpoch
	}
}

// renamed looks up again the topics whose id no longer exists, according to a confirmed read. They may have been deleted and
// created again. It reports whether any name now refers to another topic.
func (f *fetch) renamed(ctx context.Context, refused []int) bool {
	if f.version >= 13 {
		return false
	}
	changed, found := false, map[string]lookupResult{} // a request may name thousands of partitions that a topic lacks
	for _, i := range refused {
		p := &f.parts[i]
		if p.lookedUpAgain || p.view.code == kafka.TopicAuthorizationFailed {
			continue
		}
		p.lookedUpAgain = true
		before := p.partition
		n, asked := found[p.name]
		if !asked {
			f.h.deps.Topics.Forget(p.name)
			ctx, cancel := f.h.sched.Timeout(ctx, f.h.cfg.PlanTimeout)
			n.topic, n.err = f.h.deps.Topics.Lookup(ctx, p.name)
			cancel()
			found[p.name] = n
		}
		f.settle(p, n.topic, n.err)
		changed = changed || p.partition != before
	}
	return changed
}
