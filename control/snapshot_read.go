package control

import (
	"fmt"
	"io"
	"math"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/cow"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// ReadState reads a state that Snapshot.WriteTo wrote. The limits in the snapshot win, because they decided
// earlier commands. The given limits supply values that the snapshot lacks. If their Meta is set, the
// snapshot must have the same.
func ReadState(r io.Reader, limits Limits) (*State, error) {
	d := &decoder{r: r}
	if d.version = d.uint(); d.err == nil && (d.version < 1 || d.version > snapshotVersion) {
		d.fail("version %d, this program reads 1 to %d", d.version, snapshotVersion)
	}
	s := NewState(limits)
	s.readScalars(d)
	if want := limits.Meta; d.err == nil && want != (Meta{}) && want != s.limits.Meta {
		d.fail("of cluster %q (%s) in incarnation %d, not of %q (%s) in %d", s.limits.Meta.Cluster,
			s.limits.Meta.ClusterID, s.limits.Meta.Incarnation, want.Cluster, want.ClusterID, want.Incarnation)
	}
	s.readShares(d)
	slots := s.readTopics(d, s.readSegments(d))
	s.readProducers(d)
	s.readSessions(d)
	s.readGroups(d)
	s.readMeter(d)
	s.readTasks(d)
	s.readTransactions(d, slots)
	s.budgets.read(d)
	s.readFindings(d)
	s.readReports(d)
	if err := d.finish(); err != nil {
		return nil, err
	}
	for i := range s.segments.slab.Len() {
		if g := s.segments.at(uint32(i)); g.used != (g.live > 0) {
			return nil, fmt.Errorf("%w: segment %d: used %t, %d bytes live", ErrSnapshot, i, g.used, g.live)
		}
	}
	s.rebuildSchedule(false)
	return s, nil
}

func (s *State) readScalars(d *decoder) {
	s.limits.Meta = Meta{Cluster: d.string("cluster"), ClusterID: d.string("cluster id"), Incarnation: d.uint32("incarnation")}
	p := s.limits.Proto()
	fields := limitFields(p)
	n := d.count("limits")
	for i := range n {
		v := d.int()
		if i >= len(fields) {
			d.fail("%d limits, this program knows %d", n, len(fields))
			return
		}
		*fields[i].value = v
	}
	s.limits.merge(p)
	s.time, s.frozenAt, s.frozen, s.electedAt = d.int(), d.int(), d.bool(), d.int()
	s.term, s.nextPartition, s.nextDead = d.uint(), d.uint(), d.uint()
	s.nextProducer, s.nextSession, s.nextNode = d.int(), d.uint(), d.int32("node id")
	if d.version >= 4 {
		s.rules, s.nextRecord = uint32(d.upTo(Rules, "rules")), d.int()
		s.rangeStart, s.oldRangeEnd = d.int(), d.int()
	}
	if d.version >= 5 {
		s.firstSession, s.nextTask, s.level = d.uint(), d.uint(), d.uint32("feature level")
		for range d.count("control nodes") {
			node, rules := d.string("control node"), d.uint32("rules")
			if d.err != nil {
				return
			}
			s.nodeRules.Set(node, rules)
		}
	}
	if d.version >= 8 {
		s.nextTransaction = d.uint()
	}
	if d.version >= 9 {
		s.lastSent = d.int()
		s.firstRestored = d.int()
	}
}

func (s *State) readShares(d *decoder) {
	for range d.count("names") {
		name := d.string("name")
		if d.err != nil {
			return
		}
		if _, twice := s.nameIDs[name]; twice || len(s.names) > math.MaxUint16 {
			d.fail("name %q", name)
			return
		}
		s.nameIDs[name] = uint16(len(s.names))
		s.names = append(s.names, name)
	}
	for range d.count("shares") {
		w := s.readNameID(d)
		sh := share{nameID: w, pb: readShare(d)}
		if d.version >= 5 {
			sh.marked, sh.swept = d.bool(), d.int()
		}
		if d.err != nil {
			return
		}
		sh.pb.Name = s.names[w]
		s.shares.Set(s.names[w], sh)
	}
	s.readAccess(d)
}

func (s *State) readNameID(d *decoder) uint16 {
	v := d.upTo(math.MaxUint16, "name")
	if int(v) >= len(s.names) {
		d.fail("name %d of %d", v, len(s.names))
		return 0
	}
	return uint16(v)
}

// readSegments returns when each segment was committed, if the snapshot is of a version before 5. Later ones
// have this time in the index entries.
func (s *State) readSegments(d *decoder) (committed []int64) {
	n := d.count("segments")
	s.segments.free = s.readSlot(d, n)
	for range n {
		var g segmentEntry
		kind := d.upTo(slotDamaged, "segment")
		if g.used, g.damaged = kind != slotFree, kind == slotDamaged; !g.used {
			g.next = s.readSlot(d, n)
		} else {
			s.segments.used++
			d.raw(g.nonce[:])
			g.share, g.group = s.readNameID(d), s.readNameID(d)
			g.incarnation, g.size = d.uint32("incarnation"), d.uint32("size")
			g.session, g.sequence = d.uint(), d.uint()
			g.next = cow.None
		}
		if d.version < 5 {
			at := int64(0)
			if g.used {
				at = d.int()
			}
			committed = append(committed, at)
		}
		if d.err != nil {
			return nil
		}
		s.segments.slab.Append(g)
		if g.used {
			s.segments.count(&g, 1)
			s.chargeSegment(&g, 1)
		}
	}
	for range d.count("dead objects") {
		number := d.uint()
		o := DeadObject{Object: segment.Object{Share: d.string("share"), Group: d.string("group")}}
		o.Object.ID = segment.ID{Incarnation: d.uint32("incarnation"), Session: d.uint(), Sequence: d.uint()}
		d.raw(o.Object.Nonce[:])
		o.Size, o.Since = d.uint32("size"), d.int()
		share, known := s.nameIDs[o.Object.Share]
		if !known || number >= 1<<48 {
			d.fail("dead object %d of share %q", number, o.Object.Share)
		}
		if d.err != nil {
			return nil
		}
		s.dead.Set(garbageKey(share, number), o)
		s.countGarbage(share, &o, 1)
	}
	s.checkFree(d)
	return committed
}

// checkFree checks that the list of free slots contains only free ones, each once.
func (s *State) checkFree(d *decoder) {
	steps := 0
	for slot := s.segments.free; d.err == nil && slot != cow.None; slot = s.segments.at(slot).next {
		if steps++; s.segments.at(slot).used || steps > s.segments.slab.Len() {
			d.fail("free segment %d", slot)
		}
	}
	if d.err == nil && steps+s.segments.used != s.segments.slab.Len() {
		d.fail("%d segments used, %d free, of %d", s.segments.used, steps, s.segments.slab.Len())
	}
}

// readSlot reads the slot of one of n segments, or cow.None.
func (s *State) readSlot(d *decoder, n int) uint32 {
	v := d.uint32("segment")
	if v != cow.None && int64(v) >= int64(n) {
		d.fail("segment %d of %d", v, n)
		return cow.None
	}
	return v
}

// topicReader reads topics and their partitions. It refuses duplicate ids and numbers: a timer would run for the
// wrong partition and never be done.
type topicReader struct {
	s         *State
	d         *decoder
	committed []int64           // see readSegments
	numbers   map[uint64]uint32 // slots of partitions
	ids       map[topic.ID]struct{}
}

func (s *State) readTopics(d *decoder, committed []int64) (slots map[uint64]uint32) {
	r := topicReader{s: s, d: d, committed: committed, numbers: map[uint64]uint32{}, ids: map[topic.ID]struct{}{}}
	r.read()
	return r.numbers
}

func (r *topicReader) read() {
	s, d := r.s, r.d
	for range d.count("topics") {
		t := r.topic()
		if d.err == nil {
			if _, twice := s.topics.Get(t.topic.Name); twice {
				d.fail("topic %q comes twice", t.topic.Name)
			}
		}
		if d.err != nil {
			return
		}
		s.putTopic(t)
		s.countTopic(t, 1)
	}
	if d.version >= 5 {
		for range d.count("deleted topics") {
			x := &deletedTopic{entry: r.topic(), at: d.int(), offsets: readKeptOffsets(d)}
			if d.err != nil {
				return
			}
			s.setDeleted(x)
		}
	}
	for range d.count("purged partitions") {
		var id topic.ID
		d.raw(id[:])
		index := int32(d.upTo(math.MaxInt32, "partition"))
		slot := r.partition(id, index)
		if d.err != nil {
			return
		}
		s.deletedPartitions = append(s.deletedPartitions, slot)
	}
}

func (r *topicReader) topic() *topicEntry {
	d := r.d
	t := &topicEntry{topic: topic.Topic{Name: d.string("topic")}}
	d.raw(t.topic.ID[:])
	t.topic.Share = d.string("share")
	if d.version >= 2 {
		t.creator = d.string("group")
	}
	if t.topic.ReplicationFactor = 1; d.version >= 4 {
		t.topic.ReplicationFactor = int32(d.upTo(topic.MaxReplicationFactor, "replication factor"))
	}
	for range d.count("configs") {
		if t.topic.Overrides == nil {
			t.topic.Overrides = map[string]string{}
		}
		name := d.string("config")
		t.topic.Overrides[name] = d.string("config")
		if d.err != nil {
			return t
		}
	}
	config, err := topic.ParseConfig(t.topic.Overrides)
	if err != nil {
		d.fail("topic %q: %v", t.topic.Name, err)
	}
	t.topic.Config = config
	for i := range d.count("partitions") {
		slot := r.partition(t.topic.ID, int32(i))
		if d.err != nil {
			return t
		}
		t.slots = append(t.slots, slot)
	}
	if _, twice := r.ids[t.topic.ID]; twice {
		d.fail("topic %q has the id of another", t.topic.Name)
	}
	r.ids[t.topic.ID] = struct{}{}
	t.topic.Partitions = int32(len(t.slots))
	return t
}

func (r *topicReader) partition(id topic.ID, index int32) uint32 {
	s, d := r.s, r.d
	p := partition{topic: id, index: index, tail: cow.None}
	p.number, p.logStart = d.uint(), d.int()
	if _, twice := r.numbers[p.number]; twice || p.number > s.nextPartition {
		d.fail("partition number %d", p.number)
	}
	end := d.int()
	if d.version >= 6 {
		p.keys = latestKeys{clean: d.int(), last: d.int(), tombstones: d.int(), since: d.int()}
	}
	if d.version >= 10 {
		p.keys.stale = d.bool()
	}
	p.transactions = s.readPartitionTransactions(d)
	aside := readAside(d)
	n := d.count("entries")
	p.end = p.logStart
	if n > 0 {
		p.end -= d.int()
	}
	var before extent
	for range n {
		e := r.entry(&before)
		if d.err != nil {
			return 0
		}
		e.base = p.end
		s.append(&p, e)
	}
	if p.end != end || p.logStart > end || p.logStart < 0 {
		d.fail("partition %s/%d: entries end at %d, not %d", id, index, p.end, end)
	}
	s.restoreAside(d, &p, aside)
	slot := s.partitions.Push(p)
	r.numbers[p.number] = slot
	return slot
}

// entry reads an index entry. before has the fields of the one before it.
func (r *topicReader) entry(before *extent) (e extent) {
	d := r.d
	if d.version < 5 {
		e.records, e.length, e.position = d.uint32("records"), d.uint32("length"), d.uint32("position")
		r.place(&e, before)
		if d.err == nil {
			e.committed, e.epoch = r.committed[e.segment], r.s.segments.at(e.segment).incarnation
		}
		return e
	}
	width := entryBits
	if d.version < 8 {
		width-- // there were no markers
	}
	bits := d.upTo(math.MaxUint32<<width|1<<width-1, "records")
	e.records = uint32(bits >> width)
	if bits&entryHasEmpty != 0 {
		e.empty = d.uint32("offsets without a record")
	}
	if bits&entryNewEpoch != 0 {
		before.epoch = d.uint32("epoch")
	}
	before.committed += d.int()
	e.epoch, e.committed = before.epoch, before.committed
	if e.records == 0 {
		if e.segment, e.maxTime = cow.None, noTime; e.empty == 0 {
			d.fail("an entry without offsets")
		}
		if width == entryBits && bits&entryIsMarker != 0 {
			e.position, e.maxTime = d.uint32("marker"), d.int()
		}
		return e
	}
	e.length, e.position = d.uint32("length"), d.uint32("position")
	r.place(&e, before)
	return e
}

// place reads in which segment an entry is, and its greatest timestamp.
func (r *topicReader) place(e, before *extent) {
	d := r.d
	slot, at := int64(before.segment)+d.int(), before.maxTime+d.int()
	if d.err == nil && (slot < 0 || slot >= int64(r.s.segments.slab.Len()) || !r.s.segments.at(uint32(slot)).used) {
		d.fail("entry in segment %d", slot)
	}
	if d.err == nil && (e.length == 0 || e.records == 0) {
		d.fail("empty entry")
	}
	if d.err != nil {
		return
	}
	e.segment, e.maxTime = uint32(slot), at
	before.segment, before.maxTime = e.segment, e.maxTime
}

// readTasks reads the leases of tasks. Snapshots before version 5 have none.
func (s *State) readTasks(d *decoder) {
	if d.version < 5 {
		return
	}
	for range d.count("tasks") {
		l := &lease{number: d.uint(), kind: controlpb.TaskKind(d.upTo(math.MaxUint8, "kind")), share: s.readNameID(d), session: d.uint(), since: d.int()}
		for range d.upTo(maxDeletions, "objects") {
			key := d.uint()
			o, ok := s.dead.Get(key)
			if d.err == nil && !ok {
				d.fail("task %d has an unknown object", l.number)
			}
			if d.err != nil {
				return
			}
			o.task = l.number
			s.dead.Set(key, o)
			l.objects = append(l.objects, key)
		}
		s.tasks.Set(l.number, l)
	}
}

func (s *State) readProducers(d *decoder) {
	for range d.count("marks") {
		s.issueMarks = append(s.issueMarks, issueMark{at: d.int(), next: d.int()})
		if d.err != nil {
			return
		}
	}
	for range d.count("producer ids") {
		id := idEntry{id: d.int(), first: cow.None}
		id.alias = id.id
		if d.version >= 4 {
			id.alias += d.int()
		}
		id.at, id.epoch = d.int(), d.int16("epoch")
		if d.err != nil {
			return
		}
		if _, twice := s.idAt[id.id]; twice || !s.issued(id.id) {
			d.fail("producer id %d", id.id)
			return
		}
		s.idAt[id.id] = s.producerIDs.Push(id)
		s.idsByGroup.push(s.idAt[id.id], id.id)
		if g := foreignProducerOf(id.id, id.alias); id.alias != id.id {
			if _, twice := s.foreignIDs[g]; twice {
				d.fail("producer id %d of another cluster", id.alias)
				return
			}
			s.foreignIDs[g] = id.id
		}
	}
	for range d.count("producers") {
		p := s.readProducer(d)
		i, ok := s.idAt[p.key.id]
		if _, twice := s.producerAt[p.key]; d.err == nil && (!ok || twice) {
			d.fail("producer %d", p.key.id)
		}
		if d.err != nil {
			return
		}
		id := s.producerIDs.Mut(i)
		p.nextSame = id.first
		slot := s.producers.Push(p)
		if id.first != cow.None {
			s.producers.Mut(id.first).prevSame = slot
		}
		id.first = slot
		id.n++
		if p.placed {
			id.placed++
		}
		s.producerAt[p.key] = slot
		s.producersOf.add(slot, p.key.partition)
		s.chargeProducer(p.key.id, producersBudget, 1)
	}
}

func (s *State) readProducer(d *decoder) producer {
	p := producer{key: producerKey{id: d.int(), partition: d.uint()}, prevSame: cow.None, at: d.int()}
	p.gap, p.gapEpoch = d.bool(), d.int16("epoch")
	if d.version >= 7 {
		p.gapFirst = d.int32("sequence")
	}
	p.gapSince = d.int()
	if d.version >= 7 {
		p.lost = d.bool()
	}
	if d.version >= 8 {
		p.transaction = d.uint()
	}
	p.placed = d.bool()
	p.epoch = d.int16("epoch")
	if d.version >= 4 {
		p.firstPlaced = d.int32("sequence")
	}
	p.last = d.int32("sequence")
	p.n = uint8(d.upTo(windowLen, "window"))
	for i := range p.window[:p.n] {
		p.window[i] = batch{first: d.int32("sequence"), last: d.int32("sequence"), offset: d.int()}
	}
	return p
}

func (s *State) readSessions(d *decoder) {
	if d.version < 2 {
		for range d.count("gossip keys") {
			group := d.string("group")
			s.firstKey(group, d.bytes("gossip key"))
			if d.err != nil {
				return
			}
		}
	}
	for range d.count("sessions") {
		x := s.readSession(d)
		if d.err != nil {
			return
		}
		if !x.ended {
			s.live++
			s.usageOf(x.group).of[agentsBudget]++
			s.index.addSession(x)
		}
		s.usageOf(x.group).answers += x.storedRows()
		s.sessions.Set(x.id, x)
	}
	for range d.count("nodes") {
		key := d.string("node")
		n := node{id: d.int32("node id"), session: d.uint(), endedAt: d.int()}
		if d.version >= 9 {
			n.kafka = d.string("address")
		}
		if d.err != nil {
			return
		}
		s.setNode(key, n)
	}
}

func (s *State) readSession(d *decoder) *session {
	x := &session{id: d.uint(), agent: d.string("agent"), group: s.readNameID(d)}
	for range d.upTo(maxRoles, "roles") {
		x.roles = append(x.roles, d.string("role"))
	}
	for _, v := range []*string{&x.zone, &x.kafka, &x.gossip, &x.peer, &x.version} {
		*v = d.string("session")
	}
	if d.version >= 2 {
		x.identity, x.binding = d.string("identity"), d.string("binding")
	}
	x.node, x.started = d.int32("node id"), d.int()
	if d.version >= 5 {
		x.level = d.uint32("feature level")
	}
	x.ended, x.endedAt = d.bool(), d.int()
	for range d.upTo(math.MaxUint16, "shares") {
		x.commits = append(x.commits, s.readCommits(d))
		if d.err != nil {
			break
		}
	}
	return x
}

func (s *State) readCommits(d *decoder) shareCommits {
	l := shareCommits{share: s.readNameID(d), last: d.uint(), acked: d.uint()}
	for range d.count("answers") {
		k := storedAnswer{sequence: d.uint()}
		for range d.upTo(segment.MaxRows, "rows") {
			k.answers = append(k.answers, segment.Answer{
				Verdict: segment.Verdict(d.upTo(uint64(segment.Refused), "verdict")), Code: d.int16("code"),
				Offset: topic.Offset(d.int()), LogStart: topic.Offset(d.int()),
			})
			if d.err != nil {
				return l
			}
		}
		l.rows += len(k.answers)
		l.answers = append(l.answers, k)
		if d.err != nil {
			return l
		}
	}
	return l
}

func (s *State) readGroups(d *decoder) {
	for range d.count("groups") {
		g := &group{record: noRecord}
		for _, v := range []*string{&g.name, &g.protocolType, &g.protocol, &g.leader} {
			*v = d.string("group")
		}
		if d.version >= 10 {
			g.owner = d.string("agent group")
		}
		g.generation, g.emptySince, g.due = d.int32("generation"), d.int(), d.int()
		if d.version >= 4 {
			g.synced, g.record = d.int(), d.int()
		}
		for range d.count("members") {
			g.members = append(g.members, readMember(d))
			if d.err != nil {
				return
			}
		}
		if d.version >= 4 {
			g.packed = d.bytes("packed members")
		}
		if d.version >= 9 {
			g.subscription.known = d.bool()
			for range d.count("subscribed topics") {
				g.subscription.topics = append(g.subscription.topics, d.uint())
				if d.err != nil {
					return
				}
			}
		}
		for range d.count("offsets") {
			var k [partitionBytes]byte
			d.raw(k[:])
			o := CommittedOffset{Offset: topic.Offset(d.int()), LeaderEpoch: d.int32("epoch"), Metadata: d.string("metadata"), At: d.int()}
			if o.record = noRecord; d.version >= 4 {
				o.record = d.int()
			}
			if d.version >= 9 {
				o.sent = d.int()
			}
			if d.err != nil {
				return
			}
			g.offsets.Set(string(k[:]), o)
			s.groupsByTopic.Set(string(k[:idBytes])+g.name, struct{}{})
		}
		if d.err != nil {
			return
		}
		s.offsets += g.offsets.Len()
		s.subscribed += len(g.subscription.topics)
		s.groups.Set(g.name, g)
		s.chargeGroup(g, 1)
	}
	if d.version >= 4 {
		s.readRecords(d)
	} else {
		s.makeRecords()
	}
}

func readMember(d *decoder) Member {
	var m Member
	for _, v := range []*string{&m.ID, &m.InstanceID, &m.ClientID, &m.ClientHost} {
		*v = d.string("member")
	}
	m.SessionTimeoutMs, m.RebalanceTimeoutMs = d.int32("timeout"), d.int32("timeout")
	m.Assignment = d.bytes("assignment")
	for range d.count("protocols") {
		m.Protocols = append(m.Protocols, Protocol{Name: d.string("protocol"), Metadata: d.bytes("protocol")})
		if d.err != nil {
			break
		}
	}
	return m
}
