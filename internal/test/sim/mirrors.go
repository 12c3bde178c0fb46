package sim

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// mirrors is the scenario for I16 and I17. Two agents without a lease copy one partition, from this cluster or from a model of Kafka.
// Meanwhile the source is trimmed, truncated, compacted or put back, a worker merges, the filter changes, the control plane is restored, and clients move over.
type mirrors struct {
	*loneState
	objects  map[string][]byte
	source   mirrorSource
	kafka    *kafkaSource    // nil: the source is in this cluster
	move     *mirrorMove     // nil: nobody moves over
	failover *mirrorFailover // nil: the source is never lost
	agents   [2]*mirrorAgent
	client   mirrorSession
	worker   *mirrorWorker

	older     bool          // the agents are of 04c68b18, and send no checksums
	late      bool          // the mirror is created with a start
	start     int64         // that start, or 0
	filter    *mirrorFilter // nil: everything passes
	retention time.Duration // in the source's configs. Kafka's log start moves only by trims
	own       time.Duration // the mirror's own retention; 0: none

	facts, backupFacts mirrorFacts
}

const (
	mirrorFaults = 30 * time.Second
	mirrorGroup  = "export"
	// Each of these topics has a share of the same name.
	sourceName, mirrorName = "orders", "copy"
)

var sourcePartition, mirrorPartition = topic.Partition{Topic: topic.ID{1, 1}}, topic.Partition{Topic: topic.ID{1, 2}}

func runMirrors(seed uint64) Outcome {
	w := &World{rng: rand.New(rand.NewPCG(seed, 0x316606)), seen: map[string]int{}}
	m := &mirrors{loneState: newLoneState(w), objects: map[string][]byte{}, retention: time.Hour}
	if m.source = (&insideSource{m: m}); seed%3 > 0 {
		m.kafka = newKafkaSource(m)
		m.source = m.kafka
	}
	if seed%3 == 2 {
		m.move = newMirrorMove(m)
	} else {
		if w.chance(0.5) {
			m.filter = newMirrorFilter(m)
		}
		if w.chance(0.3) {
			m.retention = 8 * time.Second
		}
		if w.chance(0.2) {
			m.own = 8 * time.Second
		}
		m.older, m.late = w.chance(0.5), seed%5 == 4
	}
	m.agents = [2]*mirrorAgent{{m: m}, {m: m}}
	m.worker = newMirrorWorker(m)
	defer m.worker.sched.kill()
	m.create()
	m.act()
	w.runUntil(mirrorFaults)
	w.quiet = true
	m.settle()
	return m.outcome()
}

func (m *mirrors) create() {
	m.must(putBinding("keeper", ""))
	m.must(putBinding(mirrorGroup, mirrorGroup, controlpb.RoleMirror))
	m.must(putBinding(groupName, groupName, controlpb.RoleProduce, controlpb.RoleJobs))
	for i, share := range []string{sourceName, mirrorName} {
		m.must(&controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: share, Bucket: "mem://" + share}}}})
		m.must(putGrant(&controlpb.Grant{Name: share, Group: mirrorGroup, Share: share, Access: []string{controlpb.RoleFetch, controlpb.RoleProduce}[i]}))
		for _, access := range []string{controlpb.RoleProduce, controlpb.RoleJobs} {
			m.must(putGrant(&controlpb.Grant{Name: share + "-" + access, Group: groupName, Share: share, Access: access}))
		}
	}
	m.login()
	q := &controlpb.CreateMirror{Topic: mirrorName, Share: mirrorName, Source: sourceName, Settings: m.settings(1)}
	if m.kafka != nil {
		q.Kafka, q.Seen = "prod", m.kafka.describe()
	} else {
		m.must(&controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{
			Name: sourceName, Id: sourcePartition.Topic[:], Partitions: 1, Share: sourceName, Config: m.config(),
		}}})
	}
	if m.late {
		m.chooseStart(q)
	}
	m.must(changeMirror(&controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Create{Create: q}}))
	m.facts.last, m.facts.next = m.read(mirrorPartition), m.position().GetNext()
}

// chooseStart gives the source a history, and lets the mirror begin anywhere in it: also inside a batch or an open transaction.
func (m *mirrors) chooseStart(q *controlpb.CreateMirror) {
	for range 4 {
		m.source.write()
	}
	l := m.source.log()
	b := l.batches[m.w.rng.IntN(len(l.batches))]
	m.start = min(b.BaseOffset()+m.w.rng.Int64N(4), l.end)
	if q.Starts = []int64{m.start}; m.kafka != nil {
		q.Seen = m.kafka.describe()
	}
	if m.start > b.BaseOffset() && m.start < endOfBatch(b) {
		m.w.saw("mirror starts inside a batch")
	}
	if m.w.chance(0.5) {
		m.seekStart(q)
	}
}

func (m *mirrors) config() map[string]string {
	return map[string]string{"retention.ms": fmt.Sprint(m.retention.Milliseconds())}
}

func changeMirror(q *controlpb.ChangeMirrorRequest) *controlpb.Command {
	return &controlpb.Command{Op: &controlpb.Command_Mirrors{Mirrors: &controlpb.MirrorsCommand{Change: q, NewId: mirrorPartition.Topic[:]}}}
}

// settings returns settings with a version of the filter, if the mirror has one.
func (m *mirrors) settings(version uint32) *mirrorpb.Settings {
	x := &mirrorpb.Settings{Group: mirrorGroup, FreshnessMs: 1000, RetentionMs: m.own.Milliseconds()}
	if m.filter != nil {
		x.Filter = m.filter.version(version)
	}
	return x
}

// newBatch returns a batch with values that no other batch has.
func (m *mirrors) newBatch(o recordtest.Options, n int) record.Batch {
	if o.Time = m.w.unix(); m.filter != nil {
		m.filter.fill(&o, n)
		return recordtest.Batch(o)
	}
	for class := 'a' + m.w.rng.Int32N(3); len(o.Values) < n; {
		o.Values = append(o.Values, fmt.Sprintf("%c%d", class, m.number()))
	}
	return recordtest.Batch(o)
}

func (m *mirrors) position() *mirrorpb.Position {
	return m.state.MirrorStatus(access.Rights{Admin: true}, mirrorName, m.w.unix()).GetPartitions()[0].GetPosition()
}

func (m *mirrors) is(s mirrorpb.State) bool {
	return m.state.MirrorOf(mirrorPartition.Topic).GetState() == s
}

// act takes one random step, and checks the mirror.
func (m *mirrors) act() {
	w := m.w
	if w.quiet || w.violation != "" {
		return
	}
	w.after(w.between(0, 200*time.Millisecond), "step", m.act)
	switch n := w.rng.IntN(100); {
	case n < 60:
		m.agents[n%2].step()
	case n < 72:
		m.source.write()
	case n < 77:
		m.source.endTransaction()
	case n < 80:
		if l := m.source.log(); len(l.batches) > 0 { // near a batch, because gaps may be far longer than all batches
			b := l.batches[w.rng.IntN(1+w.rng.IntN(len(l.batches)))]
			m.source.trim(min(max(b.BaseOffset()+w.rng.Int64N(3), l.start), l.stable))
		}
	case n < 85:
		m.apply(&controlpb.Command{Op: &controlpb.Command_Tick{Tick: &controlpb.TickCommand{}}})
	case m.failover != nil:
		m.failover.step()
	case m.move != nil:
		m.move.step()
	default:
		m.disturb()
	}
	m.check()
}

func (m *mirrors) disturb() {
	switch n := m.w.rng.IntN(12); {
	case n < 2:
		m.backup, m.backupFacts = snapshot(m.state), m.facts
		m.readBackup()
	case n < 4 && m.backup != nil: // the agents keep what they have read
		m.w.saw("mirror restored")
		m.source.write()
		m.agents[0].readAhead()
		m.restoreBackup()
		m.facts = m.backupFacts
		m.login()
		m.source.write() // at offsets that were read before
		m.source.write()
	case n == 4 && m.filter != nil && m.is(mirrorpb.State_STATE_FOLLOWING):
		m.filter.change()
	case n > 4 && m.filter != nil && m.kafka == nil:
		m.changePartner()
	case n > 9 && m.kafka != nil:
		m.agents[0].readAhead()
		if n == 10 || m.older {
			m.kafka.truncate()
		} else {
			m.kafka.rewind()
		}
		m.agents[1].readAhead()
	}
}

// catchUp lets one agent copy. It copies everything once the faults are over.
func (m *mirrors) catchUp() {
	m.source.endTransaction()
	a := m.agents[0]
	a.report(nil)
	m.check()
	hadKeys := a.keys.Keys != nil
	if a.read(); !hadKeys && a.keys.Keys != nil {
		a.report(nil)
		a.read()
	}
	for len(a.rows) > 0 {
		a.commit()
	}
	a.report(a.builder.TakeGap())
	m.check()
}

// settle checks that the mirror catches up without faults.
func (m *mirrors) settle() {
	if m.w.violation != "" {
		return
	}
	m.catchUp()
	switch at, source := m.position(), m.source.log(); {
	case m.is(mirrorpb.State_STATE_FOLLOWING) && at.GetNext() != source.stable:
		m.w.violated("liveness: the mirror stays at %d, and its source is at %d", at.GetNext(), source.stable)
	case m.is(mirrorpb.State_STATE_PROMOTED) && at.GetNext()+at.GetLate() != source.end:
		m.w.violated("promotion: Kafka has got the offsets %d to %d afterwards, and %d are reported", at.GetNext(), source.end, at.GetLate())
	case at.GetLate() > 0:
		m.w.saw("late records")
	}
}

// mirrorSession is the session of an agent that writes to one share.
type mirrorSession struct {
	group    string
	id, last uint64
}

// login gives all agents new sessions.
func (m *mirrors) login() {
	login := func(name, group, role string) mirrorSession {
		q := &controlpb.LoginRequest{Agent: name, Group: group, Roles: []string{role}, FeatureLevel: state.FeatureLevel}
		c := &controlpb.LoginCommand{Request: q, GossipKey: make([]byte, 32), Identity: "spiffe://sim/" + group, Binding: group}
		return mirrorSession{group: group, id: m.must(&controlpb.Command{Op: &controlpb.Command_Login{Login: c}}).Login.GetSession()}
	}
	for i, a := range m.agents {
		a.session = login(fmt.Sprintf("agent-%c", 'A'+i), mirrorGroup, controlpb.RoleMirror)
	}
	m.client = login("client", groupName, controlpb.RoleProduce)
	m.worker.session, m.worker.planned = login("worker", groupName, controlpb.RoleJobs).id, nil
}

// commit stores and commits a segment with one row.
func (m *mirrors) commit(x *mirrorSession, p topic.Partition, batches []record.Batch, spans ...*mirrorpb.Span) segment.Answer {
	o := segment.Object{Share: sourceName, Group: x.group, ID: segment.ID{Incarnation: m.limits.Meta.Incarnation, Session: x.id, Sequence: x.last + 1}}
	if p == mirrorPartition {
		o.Share = mirrorName
	}
	b := segment.NewBuilder(clusterName, o.Share)
	if batches[0].IsTransactional() {
		b.AddIn(segment.EpochTransaction, p, batches[0])
	} else {
		b.Add(p, batches...)
	}
	sealed, err := b.Finish(o.ID)
	secret := m.w.secretFor(m.state, o.Share)
	binary.BigEndian.PutUint64(o.Nonce[:], m.w.secrets.drawn) // the checks find an object's secret by its nonce
	m.objects[segment.Key(clusterName, o)] = m.w.objectOf(&sealed, o.Nonce, secret)
	reply := m.apply(commitCommand(&segment.Commit{
		Session: x.id, Share: o.Share, Sequence: o.ID.Sequence, After: x.last, Acked: x.last, Manifest: sealed.Manifest, Spans: spans,
		Nonce: o.Nonce, Secret: secret,
	})).Reply
	if x.last++; err != nil || len(reply.Answers) != 1 {
		m.w.violated("a row with the spans %v gets %+v (%v)", spans, reply, err)
		return segment.Answer{}
	}
	m.w.logf("session %d commits to %s %v: %+v", x.id, o.Share, spans, reply.Answers[0])
	return reply.Answers[0]
}
