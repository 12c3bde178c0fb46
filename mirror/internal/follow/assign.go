package follow

import (
	"bytes"
	"cmp"
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/mirror/internal/remote"
)

// mirror is an assignment of the group. It has no cursors if other agents copy all of it.
type mirror struct {
	*mirrorpb.Assignment
	id, sourceID topic.ID
	source       *mirrorpb.Source
	created      time.Time
	freshness    time.Duration
	stored       topic.Config   // of its topic. Kafka may have others by now
	filter       *filter.Filter // nil: everything passes
	forbidden    error          // why this agent must not copy it

	cursors map[int32]*cursor
	outbox  *outbox
	served  uint64
	stop    string // why it can't be right any more
	logged  string // the last fault in the log

	// Of a source at Kafka.
	watcher            *watcher
	leaders            []remote.Partition
	config             map[string]string
	configAt           time.Time // when Kafka last had it
	lookalike          bool      // see remote.Topic
	recreated          int64     // see mirrorpb.Status
	looking, surveying trouble
	missing            time.Time // since when all brokers lack the topic
	schemaDoubt        error
	waiting            time.Time // since when it has had one
}

func (m *mirror) follows() bool {
	return m.GetMirror().GetState() == mirrorpb.State_STATE_FOLLOWING && m.stop == ""
}

func idOf(b []byte) (id topic.ID) {
	copy(id[:], b)
	return id
}

// Apply takes the answer to the last report. What it starts runs until ctx ends.
func (f *Follower) Apply(ctx context.Context, work *mirrorpb.Work) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.leaderAhead = time.Until(time.UnixMilli(work.GetTime()))
	if f.incarnation != work.GetIncarnation() { // a restore may have taken back positions, and records of sources in this cluster
		f.incarnation = work.GetIncarnation()
		for _, m := range f.mirrors {
			f.forget(m)
		}
	}
	if !bytes.Equal(f.digest, work.GetDigest()) {
		f.digest = work.GetDigest()
		f.assign(ctx, work)
	}
	f.divide(ctx)
	f.position(work)
	for _, m := range f.mirrors {
		f.awaitSchemas(m)
	}
	f.reroute(ctx)
}

// awaitSchemas keeps a mirror from copying records that its readers might decode with the wrong schema.
func (f *Follower) awaitSchemas(m *mirror) {
	doubt := f.deps.SchemaDoubts[m.GetRegistry()]
	if doubt == nil || m.watcher == nil || !m.follows() {
		return
	}
	if m.schemaDoubt == nil {
		m.waiting = time.Now()
	}
	if m.schemaDoubt = doubt(); m.schemaDoubt != nil {
		for _, c := range m.cursors {
			f.drop(c)
		}
	}
}

func (f *Follower) assign(ctx context.Context, work *mirrorpb.Work) {
	before := f.mirrors
	f.mirrors = map[topic.ID]*mirror{}
	for _, a := range work.GetAssignments() {
		id, from := idOf(a.GetMirror().GetTopicId()), a.GetMirror().GetSource()
		m := before[id]
		fresh := m == nil || !sameRows(m.Assignment, a)
		if fresh {
			m = &mirror{id: id, sourceID: idOf(from.GetTopicId()), source: from, cursors: map[int32]*cursor{}}
			m.created = time.Now().Add(-time.Duration(work.GetTime()-a.GetMirror().GetCreated()) * time.Millisecond)
		}
		if from.GetKafka() != "" {
			if m.watcher = f.watcherOf(ctx, from.GetKafka()); m.watcher == nil {
				continue // other agents have its file
			}
		}
		m.Assignment, f.mirrors[id] = a, m
		m.freshness = cmp.Or(time.Duration(a.GetMirror().GetSettings().GetFreshnessMs())*time.Millisecond, mirroring.DefaultFreshness)
		config, err := topic.ParseConfig(a.GetConfig())
		if err != nil {
			f.deps.Log.Error("cannot copy a mirror with configs of a newer version", "mirror", a.GetTopic(), "error", err)
			delete(f.mirrors, id)
		}
		if fresh && m.follows() {
			m.filter, m.forbidden = f.filterOf(m, config.Cleanup.Keyed())
		}
		m.stored = config
	}
	for id, m := range before {
		if f.mirrors[id] != m {
			f.forget(m)
		}
	}
}

// sameRows reports whether rows that were built for one assignment suit the other.
func sameRows(a, b *mirrorpb.Assignment) bool {
	return a.GetShareId() == b.GetShareId() && a.GetShare() == b.GetShare() && a.GetRegistry() == b.GetRegistry() &&
		proto.Equal(a.GetMirror().GetSettings().GetFilter(), b.GetMirror().GetSettings().GetFilter()) &&
		a.GetConfig()["cleanup.policy"] == b.GetConfig()["cleanup.policy"] &&
		a.GetMirror().GetVersion() == b.GetMirror().GetVersion() && a.GetMirror().GetState() == b.GetMirror().GetState()
}

func (f *Follower) forget(m *mirror) {
	for _, c := range m.cursors {
		f.drop(c)
	}
	clear(m.cursors)
	m.stop = ""
}

// stop ends the copying of a mirror, and asks the control plane to make that final.
func (f *Follower) stop(m *mirror, reason string) {
	m.stop = reason
	for _, c := range m.cursors {
		f.drop(c)
	}
	f.deps.Log.Error("a mirror stops, and keeps its records", "mirror", m.GetTopic(), "reason", reason)
	f.deps.Hurry()
}

// divide gives this agent a cursor for each partition that gossip leaves to it, and an outbox for each of their shares.
func (f *Follower) divide(ctx context.Context) {
	used, cursors := map[*outbox]bool{}, 0
	for _, m := range f.mirrors {
		for i := range m.GetPartitions() {
			switch c, owns := m.cursors[i], f.deps.Owns(m.source.GetKafka(), topic.Partition{Topic: m.sourceID, Index: i}); {
			case owns && c == nil:
				m.cursors[i] = &cursor{mirror: m, index: i, placed: -1, doubted: -1}
				f.deps.Hurry()
				if m.watcher != nil {
					m.watcher.look.ring()
					m.watcher.survey.ring()
				}
			case !owns && c != nil:
				f.drop(c)
				delete(m.cursors, i)
			}
		}
		if cursors += len(m.cursors); len(m.cursors) == 0 {
			m.config, m.configAt, m.missing = nil, time.Time{}, time.Time{} // nobody keeps them up to date
		} else if m.follows() {
			m.outbox = f.outboxOf(ctx, m)
			used[m.outbox] = true
		}
	}
	for id, o := range f.outboxes {
		if !used[o] {
			o.close()
			delete(f.outboxes, id)
		}
	}
	f.assigned.Set(float64(cursors))
}

// position gives cursors the positions that they have asked for.
func (f *Follower) position(work *mirrorpb.Work) {
	got := map[*cursor]*mirrorpb.Position{}
	for _, list := range work.GetPositions() {
		if m := f.mirrors[idOf(list.GetTopicId())]; m != nil && m.follows() && m.forbidden == nil && m.GetMirror().GetVersion() == list.GetVersion() {
			for _, at := range list.GetPartitions() {
				got[m.cursors[at.GetIndex()]] = at
			}
		}
	}
	for _, c := range f.asked {
		switch at, p := got[c], c.pass; {
		case at == nil: // the next report asks again
		case p != nil && p.gap.GetNext() == at.GetNext() && p.gap.GetEpoch() == at.GetEpoch() && cmp.Or(at.GetChecksum(), p.gap.GetChecksum()) == p.gap.GetChecksum():
			c.placed, p.gap = at.GetNext(), nil
			c.mirror.outbox.schedule(c)
		default:
			f.begin(c, at, work.GetTime())
		}
	}
	f.asked = nil
}
