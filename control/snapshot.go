package control

import (
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/tidwall/btree"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
)

// snapshotVersion is the first value of a snapshot. Each change of the format takes a new number, and
// ReadState must still read the old ones.
const snapshotVersion = 13

// version returns the format to write. While older rules are in effect, nodes of that version may have to read the snapshot. So what
// a format adds is written only if encoder.version has it, and the state must not need it under the older rules.
func (sn *Snapshot) version() uint64 {
	if sn.scalars.rules < 10 {
		return 12
	}
	return snapshotVersion
}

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
	erasure           erasureSnapshot
	dead              *btree.Map[uint64, DeadObject]
	producers         cow.ListView[producer, *producer]
	ids               cow.ListView[idEntry, *idEntry]
	issueMarks        []issueMark
	transactionals    *btree.Map[string, *transactional]
	sessions          *btree.Map[uint64, *session]
	nodes             *btree.Map[string, node]
	access            accessSnapshot
	groups            *btree.Map[string, *group]
	shareGroups       *btree.Map[string, *shareGroup]
	meter             *btree.Map[string, []int64]
	reported          *btree.Map[string, []int64]
	meterSince        int64
	budgets           budgetsSnapshot
	findings          *btree.Map[uint32, finding]
	reports           *btree.Map[string, report]
	tables            tablesSnapshot
	tableLogins       *btree.Map[string, *controlpb.TableLogin]
	configs           resourceConfigsSnapshot
	users             usersSnapshot
	acls              aclsSnapshot
	sharing           sharingSnapshot
	invitations       invitationsSnapshot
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
	archived        uint64
}

// Snapshot copies the state. It copies only one pointer for each page of memory, so it is fast enough to
// run between two commands.
func (s *State) Snapshot() *Snapshot {
	s.gen++
	return &Snapshot{
		scalars: scalars{
			limits: s.limits, time: s.clock.stateTime, frozenAt: s.clock.frozenAt, frozen: s.clock.frozen, electedAt: s.clock.electedAt,
			term: s.clock.term, rules: s.rules, nextPartition: s.index.lastPartition, nextDead: s.garbage.last, nextProducer: s.issuer.next,
			nextSession: s.sessions.next, nextNode: s.sessions.nextNode, nextRecord: s.groups.nextRecord,
			rangeStart: s.issuer.rangeStart, oldRangeEnd: s.issuer.oldRangeEnd,
			firstSession: s.sessions.first, nextTask: s.tasks.last, level: s.versions.level, nextTransaction: s.transactions.last, lastSent: s.groups.lastSent,
			firstRestored: s.issuer.firstRestored, archived: s.audit.archived,
		},
		names:             s.names.byID[:len(s.names.byID):len(s.names.byID)],
		shares:            s.access.shares.Copy(),
		topics:            s.topics.byName.Copy(),
		partitions:        s.index.partitions.View(),
		deletedPartitions: slices.Clone(s.index.purged),
		deleted:           s.deleted.byID.Copy(),
		tasks:             s.tasks.leases.Copy(),
		nodeRules:         s.versions.nodeRules.Copy(),
		blocks:            s.index.blocks.View(),
		segments:          s.index.segments.slab.View(),
		freeSlot:          s.index.segments.free,
		erasure:           s.erasure.snapshot(),
		dead:              s.garbage.objects.Copy(),
		producers:         s.producers.list.View(),
		ids:               s.producers.ids.View(),
		issueMarks:        slices.Clone(s.issuer.marks),
		transactionals:    s.transactions.byID.Copy(),
		sessions:          s.sessions.byID.Copy(),
		nodes:             s.sessions.nodes.Copy(),
		access:            s.snapshotAccess(),
		groups:            s.groups.byName.Copy(),
		shareGroups:       s.shareGroups.byName.Copy(),
		meter:             s.meter.rows.Copy(),
		reported:          s.meter.reported.Copy(),
		meterSince:        s.meter.since,
		budgets:           s.budgets.snapshot(),
		findings:          s.index.segments.findings.Copy(),
		reports:           s.index.reports.Copy(),
		tables:            s.tables.snapshot(),
		tableLogins:       s.tableLogins.byID.Copy(),
		configs:           s.configs.snapshot(),
		users:             s.users.snapshot(),
		acls:              s.acls.snapshot(),
		sharing:           s.sharing.snapshot(),
		invitations:       s.invitations.snapshot(),
	}
}

// Release lets the state reuse index blocks that were freed since the snapshot. It may be called more than
// once, but not during WriteTo.
func (sn *Snapshot) Release() { sn.blocks.Release() }

// WithoutSecrets makes WriteTo write zeros in place of secrets. It returns the snapshot.
func (sn *Snapshot) WithoutSecrets() *Snapshot {
	sn.access.hidden = true
	return sn
}

// WriteTo writes the snapshot. Equal states write equal bytes (I4).
func (sn *Snapshot) WriteTo(w io.Writer) (int64, error) {
	e := &encoder{w: w, version: sn.version()}
	e.uint(e.version)
	sn.writeScalars(e)
	e.uint(uint64(len(sn.names)))
	for _, name := range sn.names {
		e.string(name)
	}
	e.uint(uint64(sn.shares.Len()))
	sn.shares.Scan(func(_ string, sh share) bool {
		e.uint(uint64(sh.nameID))
		writeShare(e, sh.pb)
		e.bool(sh.marked)
		e.int(sh.swept)
		if e.version >= 13 {
			e.uint(sh.id)
		}
		return e.err == nil
	})
	sn.access.write(e)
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
	sn.erasure.write(e)
	sn.users.write(e)
	sn.acls.write(e)
	sn.sharing.write(e)
	sn.invitations.write(e)
	sn.tables.write(e)
	writeSharingMessages(e, sn.tableLogins, e.string)
	sn.configs.write(e)
	sn.writeShareGroups(e)
	err := e.close()
	return e.n, err
}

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
	s.groups.read(d)
	s.meter.read(d)
	s.readTasks(d)
	s.transactions.read(d, slots)
	s.budgets.read(d)
	s.index.readFindings(d)
	s.index.readReports(d)
	s.readErasure(d)
	if d.version >= 11 {
		s.readUsers(d)
		s.readACLs(d)
		s.readSharing(d)
		s.readInvitations(d)
	}
	if d.version >= 12 {
		s.tables.read(d)
		s.tableLogins.read(d)
		s.configs.read(d)
		s.readShareGroups(d)
	}
	if err := d.finish(); err != nil {
		return nil, err
	}
	for i := range s.index.segments.slab.Len() {
		if g := s.index.segments.at(uint32(i)); g.used != (g.live > 0) {
			return nil, fmt.Errorf("%w: segment %d: used %t, %d bytes live", ErrSnapshot, i, g.used, g.live)
		}
	}
	s.indexEnds()
	s.assignPools()
	s.rebuildSchedule(false)
	return s, nil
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
	e.uint(c.archived)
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
	s.clock.stateTime, s.clock.frozenAt, s.clock.frozen, s.clock.electedAt = d.int(), d.int(), d.bool(), d.int()
	s.clock.term, s.index.lastPartition, s.garbage.last = d.uint(), d.uint(), d.uint()
	s.issuer.next, s.sessions.next, s.sessions.nextNode = d.int(), d.uint(), d.int32("node id")
	if d.version >= 4 {
		s.rules, s.groups.nextRecord = uint32(d.upTo(Rules, "rules")), d.int()
		s.issuer.rangeStart, s.issuer.oldRangeEnd = d.int(), d.int()
	}
	if d.version >= 5 {
		s.sessions.first, s.tasks.last, s.versions.level = d.uint(), d.uint(), d.uint32("feature level")
		for range d.count("control nodes") {
			node, rules := d.string("control node"), d.uint32("rules")
			if d.err != nil {
				return
			}
			s.versions.nodeRules.Set(node, rules)
		}
	}
	if d.version >= 8 {
		s.transactions.last = d.uint()
	}
	if d.version >= 9 {
		s.groups.lastSent = d.int()
		s.issuer.firstRestored = d.int()
	}
	if d.version >= 11 {
		s.audit.archived = d.uint()
	}
	s.audit.queues.rules = s.rules
}

func (s *State) readShares(d *decoder) {
	for range d.count("names") {
		name := d.string("name")
		if d.err != nil {
			return
		}
		if _, twice := s.names.ids[name]; twice || len(s.names.byID) > math.MaxUint16 {
			d.fail("name %q", name)
			return
		}
		s.names.ids[name] = uint16(len(s.names.byID))
		s.names.byID = append(s.names.byID, name)
	}
	for range d.count("shares") {
		nameID := s.names.readID(d)
		sh := share{nameID: nameID, pb: readShare(d)}
		if d.version >= 5 {
			sh.marked, sh.swept = d.bool(), d.int()
		}
		if d.version >= 13 {
			sh.id = d.uint()
		}
		if d.err != nil {
			return
		}
		sh.pb.Name = s.names.byID[nameID]
		s.access.shares.Set(s.names.byID[nameID], sh)
	}
	s.readAccess(d)
}
