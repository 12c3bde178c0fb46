package follow

import (
	"bytes"
	"cmp"
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/derived"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/mirror/internal/remote"
)

// mirror is a mirror that is assigned to the agent's group. It has no cursors if other agents copy all its partitions.
type mirror struct {
	*mirrorpb.Assignment
	id, sourceID topic.ID
	source       *mirrorpb.Source
	created      time.Time
	freshness    time.Duration
	stored       topic.Config   // the configs of the mirror's topic. The source's configs at Kafka may have changed since
	filter       *filter.Filter // nil if the mirror copies all records unchanged
	derived      *derived.Cache // see derivedOf
	forbidden    error          // why this agent must not copy the mirror, or nil
	owner        string         // the share whose budget its filter uses: the source's share, or for a source at Kafka its own
	apart        time.Time      // until then its filter shares no job with other owners

	cursors map[int32]*cursor
	outbox  *outbox
	served  uint64
	stop    string // why the mirror must stop permanently, or "" while it may go on
	logged  string // the last fault that was logged
	seeks   bool   // a goroutine is searching the source for the mirror's start
	seeking trouble

	// These fields are used only if the source is at Kafka.
	watcher   *watcher
	leaders   []remote.Partition
	config    map[string]string
	configAt  time.Time // when config was last read from Kafka
	lookalike bool      // the source's log may differ from Apache Kafka's; see remote.Topic

	looking, surveying trouble
	missing            time.Time // since when all brokers lack the source topic
	schemaDoubt        error
	waiting            time.Time // since when schemaDoubt has kept the mirror from copying; see awaitSchemas
}

func (m *mirror) follows() bool {
	return m.GetMirror().GetState() == mirrorpb.State_STATE_FOLLOWING && m.stop == ""
}

func idOf(b []byte) (id topic.ID) {
	copy(id[:], b)
	return id
}

// Apply acts on the control plane's answer to the agent's last report on its mirrors. The goroutines that it starts run until ctx ends.
func (f *Follower) Apply(ctx context.Context, work *mirrorpb.Work) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.leaderAhead = time.Until(time.UnixMilli(work.GetTime()))
	// A restore may have moved the positions of mirrors back, and may have removed records from sources in this cluster.
	if f.incarnation != work.GetIncarnation() {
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
	f.position(ctx, work)
	for _, m := range f.mirrors {
		f.awaitSchemas(m)
		for _, c := range m.cursors {
			f.tendKeys(c)
		}
	}
	f.reroute(ctx)
}

// awaitSchemas pauses a mirror while an id at its outside registry may stand for another schema than the one that this cluster has copied.
// The mirror's readers might otherwise decode new records with the wrong schema.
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
	before, stale := f.mirrors, false
	f.mirrors = map[topic.ID]*mirror{}
	for _, a := range work.GetAssignments() {
		id, from := idOf(a.GetMirror().GetTopicId()), a.GetMirror().GetSource()
		m := before[id]
		fresh := m == nil || !sameRows(m.Assignment, a)
		if fresh {
			m = &mirror{id: id, sourceID: idOf(from.GetTopicId()), source: from, cursors: map[int32]*cursor{}}
			m.owner = cmp.Or(from.GetShare(), a.GetShare())
			m.created = time.Now().Add(-time.Duration(work.GetTime()-max(a.GetMirror().GetCreated(), a.GetMirror().GetCopiedAgain())) * time.Millisecond)
			stale = stale || a.GetMirror().GetCopiedAgain() != 0
		}
		if from.GetKafka() != "" {
			if m.watcher = f.watcherOf(ctx, from.GetKafka()); m.watcher == nil {
				continue // this agent has no config file for that Kafka cluster, but other agents do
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
	// The source may be a mirror that copies again too. The watch says so as well, but may be late, and then its old records would be copied.
	if stale {
		f.deps.ForgetLocations()
	}
	for id, m := range before {
		if f.mirrors[id] != m {
			f.forget(m)
		}
	}
}

// sameRows reports whether the rows that were built for a mirror are still valid after its assignment has changed from a to b.
func sameRows(a, b *mirrorpb.Assignment) bool {
	return a.GetShareId() == b.GetShareId() && a.GetShare() == b.GetShare() && a.GetRegistry() == b.GetRegistry() &&
		a.GetNumbersByValue() == b.GetNumbersByValue() &&
		proto.Equal(a.GetMirror().GetSettings().GetFilter(), b.GetMirror().GetSettings().GetFilter()) &&
		a.GetConfig()["cleanup.policy"] == b.GetConfig()["cleanup.policy"] &&
		a.GetMirror().GetStart() == b.GetMirror().GetStart() &&
		a.GetMirror().GetVersion() == b.GetMirror().GetVersion() && a.GetMirror().GetState() == b.GetMirror().GetState()
}

func (f *Follower) forget(m *mirror) {
	m.derived = nil // a restore may have lost those schemas
	for _, c := range m.cursors {
		f.remove(c)
	}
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

// divide creates a cursor for each partition that this agent must copy, and an outbox, which collects rows to store, for each share. It
// removes the cursors and outboxes that are no longer needed.
func (f *Follower) divide(ctx context.Context) {
	used, owners, cursors := map[*outbox]bool{}, map[string]bool{}, 0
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
				f.remove(c)
			}
		}
		if cursors += len(m.cursors); len(m.cursors) == 0 {
			m.config, m.configAt, m.missing = nil, time.Time{}, time.Time{} // the agent no longer watches the source, so these fields would go stale
		} else if m.follows() {
			m.outbox = f.outboxOf(ctx, m)
			used[m.outbox] = true
			if m.filter != nil {
				owners[m.owner] = true
			}
		}
	}
	for id, o := range f.outboxes {
		if !used[o] {
			o.close()
			delete(f.outboxes, id)
		}
	}
	f.keyMemory.setOwners(len(owners))
	f.assigned.Set(float64(cursors))
}

// position gives each cursor that has asked for its position the offset at which it goes on copying, from the control plane's answer.
func (f *Follower) position(ctx context.Context, work *mirrorpb.Work) {
	got, bounds := map[*cursor]*mirrorpb.Position{}, map[*cursor]*mirrorpb.Bounds{}
	for _, list := range work.GetPositions() {
		if m := f.mirrors[idOf(list.GetTopicId())]; m != nil && m.follows() && m.forbidden == nil && m.GetMirror().GetVersion() == list.GetVersion() {
			for i, at := range list.GetPartitions() {
				c := m.cursors[at.GetIndex()]
				if got[c] = at; i < len(list.GetBounds()) {
					bounds[c] = list.GetBounds()[i]
				}
			}
		}
	}
	seekers := map[*mirror][]*cursor{}
	for _, c := range f.asked {
		switch at, p := got[c], c.pass; {
		case at == nil: // the control plane has sent no position for this cursor, so the agent's next report asks again
		case at.GetSeeksStart():
			f.drop(c)
			c.found, seekers[c.mirror] = nil, append(seekers[c.mirror], c) // if it has reported an offset, that was refused
		case p != nil && p.gap.GetNext() == at.GetNext() && p.gap.GetEpoch() == at.GetEpoch() && cmp.Or(at.GetChecksum(), p.gap.GetChecksum()) == p.gap.GetChecksum() &&
			(c.keys == nil || bounds[c].GetEnd() <= p.gap.GetFrom()): // or else another agent has placed records there, with their keys
			c.placed, p.gap = at.GetNext(), nil
			c.mirror.outbox.schedule(c)
		default:
			if f.begin(c, at, work.GetTime()); c.keys != nil {
				f.replayKeys(ctx, c, bounds[c])
			}
		}
	}
	for m, cursors := range seekers {
		f.seekStarts(ctx, m, cursors)
	}
	f.asked = nil
}
