package sim

import (
	"fmt"
	"math/rand/v2"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/standby"
	"github.com/isthmusdata/isthmus/control/standby/report"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/segmenttest"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// standbyRace is a scenario for I23 in which a script holds single requests back. Random faults almost never reach these orders. The
// processes and the checks are those of standbyPair, and the cluster is only a journal with one partition.
type standbyRace struct {
	*standbyPair
	eu, us *pairBucket
	a, b   *standbyProcess
	id     segment.ID // of the last segment
	stored []string   // the keys of the segments that aren't trimmed
}

var racedPartition = topic.Partition{Topic: topic.ID{23}}

// runStandbyRaces runs each script in a world of its own.
func runStandbyRaces(seed uint64) Outcome {
	all := Outcome{Seen: map[string]int{}}
	for i, script := range []func(*standbyRace){
		(*standbyRace).sweepBesideACopy, (*standbyRace).objectDeletedFirst, (*standbyRace).partBesideASkip, (*standbyRace).objectsStoredLate,
		(*standbyRace).changeBeforeTheFirstCopy,
	} {
		r := newStandbyRace(rand.New(rand.NewPCG(seed, 0x57a9db7ace+uint64(i))))
		script(r)
		r.await(r.checks.differs)
		r.end()
		for what, n := range r.w.seen {
			all.Seen[what] += n
		}
		all.Steps, all.Digest = all.Steps+r.w.steps, fmt.Sprintf("%s%d.", all.Digest, r.w.steps)
		if all.Violation, all.trace = r.w.violation, r.w.trace; all.Violation != "" {
			break
		}
	}
	return all
}

func newStandbyRace(rng *rand.Rand) *standbyRace {
	w, limits := &World{rng: rng, seen: map[string]int{}}, base.DefaultLimits()
	limits.Meta = base.Meta{Cluster: clusterName, ClusterID: "sim-cluster", Incarnation: 1}
	w.control = &controlPlane{w: w, limits: limits}
	eu := newPairBucket("s3://lake", map[string][]byte{segment.MarkerKey(clusterName, topic.DefaultShare): []byte(`{"cluster_id":"sim-cluster"}`)})
	us := newPairBucket("s3://lake-us", map[string][]byte{})
	p := &standbyPair{w: w, buckets: [2]*pairBucket{eu, us}, limits: standby.DefaultLimits()}
	p.checks, p.processes = newStandbyChecks(p), []*standbyProcess{{p: p, name: "standby-1"}, {p: p, name: "standby-2"}}
	p.beginLog(0, 1, nil, 0)
	r := &standbyRace{standbyPair: p, eu: eu, us: us, a: p.processes[0], b: p.processes[1]}
	r.must(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Limits: limits.Proto(), Rules: state.Rules}}})
	for _, c := range p.pairing() {
		r.must(c)
	}
	r.must(createErased(&erasedCopy{name: "orders", share: topic.DefaultShare, id: racedPartition.Topic}, nil))
	r.must(putGrant(&controlpb.Grant{Name: groupName, Group: groupName, Share: topic.DefaultShare, Access: controlpb.RoleProduce}))
	login := r.must(&controlpb.Command{Op: &controlpb.Command_Login{Login: &controlpb.LoginCommand{
		Request:   &controlpb.LoginRequest{Agent: "a", Group: groupName, Roles: []string{controlpb.RoleProduce}, FeatureLevel: state.FeatureLevel},
		GossipKey: make([]byte, 32),
	}}}).Login
	r.id = segment.ID{Incarnation: 1, Session: login.GetSession()}
	r.produce()
	return r
}

// sweepBesideACopy lets a sweep list an object that the other process has copied, while its own process reads an end of the journal
// that is older than that object.
func (r *standbyRace) sweepBesideACopy() {
	r.limits.Sweep = 10 * time.Second
	r.catchUp(r.a, r.b)
	list := r.reach(r.a.holdRequest(r.us, "list "+segment.SharePrefix(clusterName, topic.DefaultShare)))
	read := r.reach(r.a.holdAnswer(r.eu, "list "+journalOf(1)))
	r.produce()
	r.awaitCopy()
	lastList := r.a.holdAnswer(r.us, "list "+table.SharePrefix(clusterName, topic.DefaultShare))
	list.release()
	r.reach(lastList).release()
	read.release()
	r.pass(10 * time.Second)
}

// objectDeletedFirst lets a worker delete an object before it is copied. A slower object follows, so the copy could end between the
// first one's commit and its trim.
func (r *standbyRace) objectDeletedFirst() {
	r.catchUp(r.a)
	deleted := r.a.holdRequest(r.eu, "get "+r.produce())
	slow := r.a.holdRequest(r.eu, "get "+r.produce())
	r.reach(deleted)
	r.trimAllBut(1)
	deleted.release()
	r.pass(10 * time.Second)
	slow.release()
}

// partBesideASkip lets one process store a long part at the old end of the chain, after the other has skipped from there to a snapshot.
// Then the other stores a part that ends earlier.
func (r *standbyRace) partBesideASkip() {
	r.catchUp(r.a)
	slow := r.reach(r.a.holdRequest(r.eu, "get "+r.produce()))
	r.b.start()
	r.awaitCopy()
	r.pass(10 * time.Second)
	short := r.b.holdRequest(r.us, "put "+journalOf(1))
	r.produce()
	r.reach(short)
	r.produce()
	r.pass(10 * time.Second)
	slow.release()
	r.awaitCopy()
	short.release()
	r.pass(10 * time.Second)
}

// objectsStoredLate lets a process store objects that the other has copied and deleted. It learns of the deletion while its request
// waits, or only when it thaws, or never, because the active bucket no longer has that entry. No daily sweep comes to its help.
func (r *standbyRace) objectsStoredLate() {
	r.catchUp(r.a, r.b)
	for _, how := range []struct{ frozen, skips bool }{{}, {frozen: true}, {frozen: true, skips: true}} {
		key := r.produce()
		request, answer := r.reach(r.a.holdRequest(r.us, "put "+key)), r.a.holdAnswer(r.us, "put "+key)
		if how.frozen {
			r.a.freeze(time.Minute)
		}
		r.awaitCopy()
		r.trimAllBut(0)
		r.until("the other process deletes "+key, func() bool { return r.us.data[key] == nil })
		if how.skips {
			r.produce()
			r.awaitCopy()
			r.log.writeSnapshot()
		}
		request.release()
		if r.reach(answer); r.us.data[key] != nil {
			r.w.saw("object stored after its deletion")
		}
		answer.release()
		r.await(r.checks.differs)
		r.pass(20 * time.Second) // for a sweep that a skip has caused
	}
}

// changeBeforeTheFirstCopy logs a command when the first snapshot is ready, and its marker isn't there yet. Such a command doesn't wait.
func (r *standbyRace) changeBeforeTheFirstCopy() {
	marker := r.a.holdRequest(r.eu, "put "+string(report.FirstCopy(clusterName, r.log.state.Pair().GetSince())))
	r.a.start()
	r.reach(marker)
	r.trimAllBut(0)
	marker.release()
}

func (r *standbyRace) must(c *controlpb.Command) state.Result {
	result := r.log.propose(c)
	if result.Code != 0 {
		r.w.violated("the script's command %v is refused: %s", c, result.Reason)
	}
	return result
}

// produce stores and commits a segment, and returns its key.
func (r *standbyRace) produce() string {
	b := segment.NewBuilder(clusterName, topic.DefaultShare)
	b.Add(racedPartition, recordtest.Batch(recordtest.Options{Records: 1}))
	r.id.Sequence++
	sealed, err := b.Finish(r.id)
	if err != nil {
		panic(fmt.Sprintf("build a segment: %v", err))
	}
	o, secret := segment.Object{Share: topic.DefaultShare, Group: groupName, ID: r.id, Nonce: segment.Nonce{1}}, segmenttest.Secret(r.id)
	key := segment.Key(clusterName, o)
	r.eu.data[key], r.stored = segmenttest.Object(&sealed, secret), append(r.stored, key)
	reply := r.must(&controlpb.Command{Op: &controlpb.Command_Commit{Commit: &controlpb.CommitRequest{
		Session: r.id.Session, Share: o.Share, Sequence: r.id.Sequence, After: r.id.Sequence - 1, Acked: r.id.Sequence - 1, Nonce: o.Nonce[:],
		Manifest: segment.AppendManifest(nil, &sealed.Manifest), Secret: secret.Bytes(),
	}}}).Reply
	if reply.Outcome != segment.Answered || reply.Answers[0].Verdict != segment.Placed {
		r.w.violated("the script's commit gets %+v", reply)
	}
	return key
}

// trimAllBut deletes all segments but the last n, in the state and in the active bucket.
func (r *standbyRace) trimAllBut(n int) {
	_, end, _ := r.log.state.Ends(racedPartition)
	r.must(r.trim(racedPartition, end-topic.Offset(n)))
	r.pass(time.Second)
	r.must(&controlpb.Command{Op: &controlpb.Command_Tick{Tick: &controlpb.TickCommand{}}})
	for ; len(r.stored) > n; r.stored = r.stored[1:] {
		if _, unused := r.checks.died[r.stored[0]]; !unused {
			r.w.violated("the script's trim leaves %s", r.stored[0])
		}
		delete(r.eu.data, r.stored[0])
	}
}

// catchUp starts processes, and lets them finish their first copy and their first sweep.
func (r *standbyRace) catchUp(processes ...*standbyProcess) {
	for _, k := range processes {
		k.start()
	}
	r.await(r.checks.differs)
	r.pass(20 * time.Second)
}

func (r *standbyRace) awaitCopy() {
	r.until("the copy reaches the last entry", func() bool { return r.checks.copies[1].index == r.log.last })
}

// reach runs until a request is held.
func (r *standbyRace) reach(h *hold) *hold {
	r.until(h.by.name+" sends "+h.request, func() bool { return h.reached })
	return h
}

func (r *standbyRace) until(what string, done func() bool) {
	r.await(func() string {
		if done() {
			return ""
		}
		return "the script waits in vain until " + what
	})
}

func (r *standbyRace) pass(d time.Duration) {
	r.w.after(d, "the script goes on", func() {})
	r.w.runUntil(r.w.now + d)
}
