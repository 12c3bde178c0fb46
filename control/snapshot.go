package control

import (
	"io"
	"maps"
	"slices"

	"github.com/tidwall/btree"

	"github.com/isthmusdata/isthmus/internal/cow"
)

// snapshotVersion is the first value of a snapshot. Each change of the format takes a new number, and
// ReadState must still read the old ones.
const snapshotVersion = 10

// Snapshot is a copy of the state at one moment. WriteTo may run while another goroutine calls Apply. Call
// Release afterwards.
type Snapshot struct {
	scalars           scalars
	names             []string
	shares            *btree.Map[string, share]
	topics            *btree.Map[string, *topicEntry]
	partitions        cow.ListView[partition, *partition]
	deletedPartitions []uint32
	deleted           *btree.Map[string, *deletedTopic]
	tasks             *btree.Map[uint64, *lease]
	nodeRules         *btree.Map[string, uint32]
	blocks            cow.PoolView[extent]
	segments          cow.View[segmentEntry]
	freeSlot          uint32
	dead              *btree.Map[uint64, DeadObject]
	producers         cow.ListView[producer, *producer]
	ids               cow.ListView[idEntry, *idEntry]
	issueMarks        []issueMark
	transactionals    *btree.Map[string, *transactional]
	sessions          *btree.Map[uint64, *session]
	nodes             *btree.Map[string, node]
	auth              accessSnapshot
	groups            *btree.Map[string, *group]
	meter             *btree.Map[string, []int64]
	reported          *btree.Map[string, []int64]
	meterSince        int64
	budgets           budgetsSnapshot
	findings          *btree.Map[uint32, finding]
	reports           *btree.Map[string, report]
}

type scalars struct {
	limits        Limits
	time          int64
	frozenAt      int64
	frozen        bool
	electedAt     int64
	term          uint64
	rules         uint32
	nextPartition uint64
	nextDead      uint64
	nextProducer  int64
	rangeStart    int64
	oldRangeEnd   int64
	nextSession   uint64
	nextNode      int32
	nextRecord    int64
	firstSession  uint64
	nextTask      uint64
	level         uint32

	nextTransaction uint64
	lastSent        int64
	firstRestored   int64
}

// Snapshot copies the state. It copies only one pointer for each page of memory, so it is fast enough to
// run between two commands.
func (s *State) Snapshot() *Snapshot {
	s.gen++
	return &Snapshot{
		scalars: scalars{
			limits: s.limits, time: s.time, frozenAt: s.frozenAt, frozen: s.frozen, electedAt: s.electedAt,
			term: s.term, rules: s.rules, nextPartition: s.nextPartition, nextDead: s.nextDead, nextProducer: s.nextProducer,
			nextSession: s.nextSession, nextNode: s.nextNode, nextRecord: s.nextRecord,
			rangeStart: s.rangeStart, oldRangeEnd: s.oldRangeEnd,
			firstSession: s.firstSession, nextTask: s.nextTask, level: s.level, nextTransaction: s.nextTransaction, lastSent: s.lastSent,
			firstRestored: s.firstRestored,
		},
		names:             s.names[:len(s.names):len(s.names)],
		shares:            s.shares.Copy(),
		topics:            s.topics.Copy(),
		partitions:        s.partitions.View(),
		deletedPartitions: slices.Clone(s.deletedPartitions),
		deleted:           s.deleted.Copy(),
		tasks:             s.tasks.Copy(),
		nodeRules:         s.nodeRules.Copy(),
		blocks:            s.blocks.View(),
		segments:          s.segments.slab.View(),
		freeSlot:          s.segments.free,
		dead:              s.dead.Copy(),
		producers:         s.producers.View(),
		ids:               s.producerIDs.View(),
		issueMarks:        slices.Clone(s.issueMarks),
		transactionals:    s.transactionals.Copy(),
		sessions:          s.sessions.Copy(),
		nodes:             s.nodes.Copy(),
		auth:              s.snapshotAccess(),
		groups:            s.groups.Copy(),
		meter:             s.meter.Copy(),
		reported:          s.reported.Copy(),
		meterSince:        s.meterSince,
		budgets:           s.budgets.snapshot(),
		findings:          s.segments.findings.Copy(),
		reports:           s.reports.Copy(),
	}
}

// Release lets the state reuse index blocks that were freed since the snapshot. It may be called more than
// once, but not during WriteTo.
func (sn *Snapshot) Release() { sn.blocks.Release() }

// WithoutSecrets makes WriteTo write zeros in place of secrets. It returns the snapshot.
func (sn *Snapshot) WithoutSecrets() *Snapshot {
	sn.auth.hidden = true
	return sn
}

// WriteTo writes the snapshot. Equal states write equal bytes (I4).
func (sn *Snapshot) WriteTo(w io.Writer) (int64, error) {
	e := &encoder{w: w}
	e.uint(snapshotVersion)
	sn.writeScalars(e)
	e.uint(uint64(len(sn.names)))
	for _, word := range sn.names {
		e.string(word)
	}
	e.uint(uint64(sn.shares.Len()))
	sn.shares.Scan(func(_ string, sh share) bool {
		e.uint(uint64(sh.nameID))
		writeShare(e, sh.pb)
		e.bool(sh.marked)
		e.int(sh.swept)
		return e.err == nil
	})
	sn.auth.write(e)
	sn.writeSegments(e)
	sn.writeTopics(e)
	sn.writeProducers(e)
	sn.writeSessions(e)
	sn.writeGroups(e)
	sn.writeMeter(e)
	sn.writeTasks(e)
	sn.writeTransactions(e)
	sn.budgets.write(e)
	sn.writeFindings(e)
	sn.writeReports(e)
	err := e.close()
	return e.n, err
}

func (sn *Snapshot) writeScalars(e *encoder) {
	c := &sn.scalars
	e.string(c.limits.Meta.Cluster)
	e.string(c.limits.Meta.ClusterID)
	e.uint(uint64(c.limits.Meta.Incarnation))
	fields := limitFields(c.limits.Proto())
	e.uint(uint64(len(fields)))
	for _, f := range fields {
		e.int(*f.value)
	}
	e.int(c.time)
	e.int(c.frozenAt)
	e.bool(c.frozen)
	e.int(c.electedAt)
	e.uint(c.term)
	e.uint(c.nextPartition)
	e.uint(c.nextDead)
	e.int(c.nextProducer)
	e.uint(c.nextSession)
	e.int(int64(c.nextNode))
	e.uint(uint64(c.rules))
	e.int(c.nextRecord)
	e.int(c.rangeStart)
	e.int(c.oldRangeEnd)
	e.uint(c.firstSession)
	e.uint(c.nextTask)
	e.uint(uint64(c.level))
	e.uint(uint64(sn.nodeRules.Len()))
	sn.nodeRules.Scan(func(node string, rules uint32) bool {
		e.string(node)
		e.uint(uint64(rules))
		return e.err == nil
	})
	e.uint(c.nextTransaction)
	e.int(c.lastSent)
	e.int(c.firstRestored)
}

// What a slot of the segment table has.
const (
	slotFree = iota
	slotUsed
	slotDamaged // a segment that was set aside
)

func (sn *Snapshot) writeSegments(e *encoder) {
	e.uint(uint64(sn.segments.Len()))
	e.uint(uint64(sn.freeSlot))
	for i := range sn.segments.Len() {
		g := sn.segments.At(uint32(i))
		if !g.used {
			e.uint(slotFree)
			e.uint(uint64(g.next))
			continue
		}
		if g.damaged {
			e.uint(slotDamaged)
		} else {
			e.uint(slotUsed)
		}
		e.raw(g.nonce[:])
		e.uint(uint64(g.share))
		e.uint(uint64(g.group))
		e.uint(uint64(g.incarnation))
		e.uint(uint64(g.size))
		e.uint(g.session)
		e.uint(g.sequence)
	}
	e.uint(uint64(sn.dead.Len()))
	sn.dead.Scan(func(key uint64, o DeadObject) bool {
		e.uint(key - garbageKey(uint16(key>>48), 0))
		e.string(o.Object.Share)
		e.string(o.Object.Group)
		e.uint(uint64(o.Object.ID.Incarnation))
		e.uint(o.Object.ID.Session)
		e.uint(o.Object.ID.Sequence)
		e.raw(o.Object.Nonce[:])
		e.uint(uint64(o.Size))
		e.int(o.Since)
		return e.err == nil
	})
}

func (sn *Snapshot) writeTopics(e *encoder) {
	e.uint(uint64(sn.topics.Len()))
	sn.topics.Scan(func(_ string, t *topicEntry) bool {
		sn.writeTopic(e, t)
		return e.err == nil
	})
	e.uint(uint64(sn.deleted.Len()))
	sn.deleted.Scan(func(_ string, d *deletedTopic) bool {
		sn.writeTopic(e, d.entry)
		e.int(d.at)
		e.uint(uint64(d.offsets.Len()))
		d.offsets.Scan(func(k keptOffset) bool {
			e.string(k.group)
			e.uint(uint64(k.partition))
			e.int(int64(k.offset.Offset))
			e.int(int64(k.offset.LeaderEpoch))
			e.string(k.offset.Metadata)
			e.int(k.offset.sent)
			return e.err == nil
		})
		return e.err == nil
	})
	e.uint(uint64(len(sn.deletedPartitions)))
	for _, slot := range sn.deletedPartitions {
		p := sn.partitions.At(slot)
		e.raw(p.topic[:])
		e.uint(uint64(p.index))
		sn.writePartition(e, p)
	}
}

func (sn *Snapshot) writeTopic(e *encoder, t *topicEntry) {
	e.string(t.topic.Name)
	e.raw(t.topic.ID[:])
	e.string(t.topic.Share)
	e.string(t.creator)
	e.uint(uint64(t.topic.ReplicationFactor))
	e.uint(uint64(len(t.topic.Overrides)))
	for _, k := range slices.Sorted(maps.Keys(t.topic.Overrides)) {
		e.string(k)
		e.string(t.topic.Overrides[k])
	}
	e.uint(uint64(len(t.slots)))
	for _, slot := range t.slots {
		sn.writePartition(e, sn.partitions.At(slot))
	}
}

// Bits of an entry's first number, below its number of records.
const (
	entryHasEmpty = 1 << iota // the number of offsets without a record follows
	entryNewEpoch             // the epoch differs from that of the entry before, and follows
	entryIsMarker             // it is the end of a transaction, and its other fields follow
	entryBits     = iota
)

// writePartition does not write the first offset of each entry. It follows from the entries before, because
// they cover all offsets.
func (sn *Snapshot) writePartition(e *encoder, p *partition) {
	e.uint(p.number)
	e.int(p.logStart)
	e.int(p.end)
	for _, v := range [...]int64{p.keys.clean, p.keys.last, p.keys.tombstones, p.keys.since} {
		e.int(v)
	}
	e.bool(p.keys.stale)
	writePartitionTransactions(e, p.transactions)
	writeAside(e, p.aside)
	e.uint(uint64(p.entries))
	if p.entries > 0 {
		e.int(p.logStart - p.first(&sn.blocks).base)
	}
	var before extent
	for _, x := range p.all(&sn.blocks) {
		bits := uint64(x.records) << entryBits
		if x.empty > 0 {
			bits |= entryHasEmpty
		}
		if x.epoch != before.epoch {
			bits |= entryNewEpoch
		}
		marker := x.segment == cow.None && x.position != 0
		if marker {
			bits |= entryIsMarker
		}
		e.uint(bits)
		if x.empty > 0 {
			e.uint(uint64(x.empty))
		}
		if x.epoch != before.epoch {
			e.uint(uint64(x.epoch))
		}
		e.int(x.committed - before.committed)
		before.epoch, before.committed = x.epoch, x.committed
		if marker {
			e.uint(uint64(x.position))
			e.int(x.maxTime)
		}
		if x.records == 0 {
			continue
		}
		e.uint(uint64(x.length))
		e.uint(uint64(x.position))
		e.int(int64(x.segment) - int64(before.segment))
		e.int(x.maxTime - before.maxTime)
		before.segment, before.maxTime = x.segment, x.maxTime
	}
}

func (sn *Snapshot) writeTasks(e *encoder) {
	e.uint(uint64(sn.tasks.Len()))
	sn.tasks.Scan(func(_ uint64, l *lease) bool {
		e.uint(l.number)
		e.uint(uint64(l.kind))
		e.uint(uint64(l.share))
		e.uint(l.session)
		e.int(l.since)
		e.uint(uint64(len(l.objects)))
		for _, key := range l.objects {
			e.uint(key)
		}
		return e.err == nil
	})
}

func (sn *Snapshot) writeProducers(e *encoder) {
	e.uint(uint64(len(sn.issueMarks)))
	for _, m := range sn.issueMarks {
		e.int(m.at)
		e.int(m.next)
	}
	e.uint(uint64(sn.ids.Len()))
	sn.ids.Each(func(id *idEntry) {
		e.int(id.id)
		e.int(id.alias - id.id)
		e.int(id.at)
		e.int(int64(id.epoch))
	})
	e.uint(uint64(sn.producers.Len()))
	sn.producers.Each(func(p *producer) {
		e.int(p.key.id)
		e.uint(p.key.partition)
		e.int(p.at)
		e.bool(p.gap)
		e.int(int64(p.gapEpoch))
		e.int(int64(p.gapFirst))
		e.int(p.gapSince)
		e.bool(p.lost)
		e.uint(p.transaction)
		e.bool(p.placed)
		e.int(int64(p.epoch))
		e.int(int64(p.firstPlaced))
		e.int(int64(p.last))
		e.uint(uint64(p.n))
		for _, b := range p.window[:p.n] {
			e.int(int64(b.first))
			e.int(int64(b.last))
			e.int(b.offset)
		}
	})
}

func (sn *Snapshot) writeSessions(e *encoder) {
	e.uint(uint64(sn.sessions.Len()))
	sn.sessions.Scan(func(_ uint64, x *session) bool {
		writeSession(e, x)
		return e.err == nil
	})
	e.uint(uint64(sn.nodes.Len()))
	sn.nodes.Scan(func(key string, n node) bool {
		e.string(key)
		e.int(int64(n.id))
		e.uint(n.session)
		e.int(n.endedAt)
		e.string(n.kafka)
		return e.err == nil
	})
}

func writeSession(e *encoder, x *session) {
	e.uint(x.id)
	e.string(x.agent)
	e.uint(uint64(x.group))
	e.uint(uint64(len(x.roles)))
	for _, role := range x.roles {
		e.string(role)
	}
	for _, v := range []string{x.zone, x.kafka, x.gossip, x.peer, x.version, x.identity, x.binding} {
		e.string(v)
	}
	e.int(int64(x.node))
	e.int(x.started)
	e.uint(uint64(x.level))
	e.bool(x.ended)
	e.int(x.endedAt)
	e.uint(uint64(len(x.commits)))
	for _, l := range x.commits {
		e.uint(uint64(l.share))
		e.uint(l.last)
		e.uint(l.acked)
		e.uint(uint64(len(l.answers)))
		for _, k := range l.answers {
			e.uint(k.sequence)
			e.uint(uint64(len(k.answers)))
			for _, a := range k.answers {
				e.uint(uint64(a.Verdict))
				e.int(int64(a.Code))
				e.int(int64(a.Offset))
				e.int(int64(a.LogStart))
			}
		}
	}
}

func (sn *Snapshot) writeGroups(e *encoder) {
	e.uint(uint64(sn.groups.Len()))
	sn.groups.Scan(func(_ string, g *group) bool {
		for _, v := range []string{g.name, g.protocolType, g.protocol, g.leader} {
			e.string(v)
		}
		e.string(g.owner)
		e.int(int64(g.generation))
		e.int(g.emptySince)
		e.int(g.due)
		e.int(g.synced)
		e.int(g.record)
		e.uint(uint64(len(g.members)))
		for i := range g.members {
			writeMember(e, &g.members[i])
		}
		e.bytes(g.packed)
		e.bool(g.subscription.known)
		e.uint(uint64(len(g.subscription.topics)))
		for _, hash := range g.subscription.topics {
			e.uint(hash)
		}
		e.uint(uint64(g.offsets.Len()))
		g.offsets.Scan(func(k string, o CommittedOffset) bool {
			e.raw([]byte(k))
			e.int(int64(o.Offset))
			e.int(int64(o.LeaderEpoch))
			e.string(o.Metadata)
			e.int(o.At)
			e.int(o.record)
			e.int(o.sent)
			return e.err == nil
		})
		return e.err == nil
	})
}

func writeMember(e *encoder, m *Member) {
	for _, v := range []string{m.ID, m.InstanceID, m.ClientID, m.ClientHost} {
		e.string(v)
	}
	e.int(int64(m.SessionTimeoutMs))
	e.int(int64(m.RebalanceTimeoutMs))
	e.bytes(m.Assignment)
	e.uint(uint64(len(m.Protocols)))
	for _, p := range m.Protocols {
		e.string(p.Name)
		e.bytes(p.Metadata)
	}
}
