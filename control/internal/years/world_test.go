package years

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/compact"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/archive"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	day            = 24 * time.Hour
	epoch          = 1_800_057_600_000 // a midnight, in Unix milliseconds
	cluster, share = "main", "orders"

	// One client stands for clientScale real ones, so the limits for clients are divided by it.
	clientScale = 100
)

// world is a control plane with its bucket, agents and clients.
type world struct {
	scenario
	t      *testing.T
	now    time.Duration
	random *rand.Rand
	serial uint64 // makes names and nonces unique

	limits  base.Limits
	state   *control.State
	planner *control.Compactions
	archive *archive.Archive
	journal *journalKeeper

	// The objects of records and tables have no content.
	records    map[segment.Object]uint32
	tableFiles []string

	producers, consumers []*agent
	worker               *agent
	clients
}

// agent is a process of an agent.
type agent struct {
	group, role       string
	session, sequence uint64
	steps             int64 // since its login
}

func newWorld(t *testing.T, s scenario) *world {
	t.Helper()
	l := base.DefaultLimits()
	l.Meta, l.DeletionDelay = base.Meta{Cluster: cluster, ClusterID: "years", Incarnation: 1}, s.deletionDelay
	for _, limit := range []*int{&l.MaxSegments, &l.MaxDeadObjects, &l.MaxIndexEntries, &l.MaxAuditEvents} {
		*limit /= *objectScale
	}
	for _, limit := range []*int{&l.MaxProducers, &l.MaxTransactionalIDs, &l.MaxGroups, &l.MaxOffsets} {
		*limit /= clientScale
	}
	w := &world{
		scenario: s, t: t, limits: l, journal: newJournalKeeper(), records: map[segment.Object]uint32{}, random: rand.New(rand.NewPCG(1, 1)),
		producers: []*agent{{group: "prod", role: controlpb.RoleProduce}, {group: "prod", role: controlpb.RoleProduce}},
		consumers: []*agent{{group: "analytics", role: controlpb.RoleFetch}, {group: "analytics", role: controlpb.RoleFetch}},
		worker:    &agent{group: "maintenance", role: controlpb.RoleJobs},
	}
	w.elect()
	w.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutShare{PutShare: &controlpb.Share{Name: share, Bucket: "s3://years"}}})
	w.bind(&controlpb.Binding{Name: "operator", Admin: true})
	for _, a := range []*agent{w.producers[0], w.consumers[0], w.worker} {
		w.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{PutGrant: &controlpb.Grant{Name: a.group, Group: a.group, Share: share, Access: a.role}}})
		w.bind(&controlpb.Binding{Name: a.group, Group: a.group, Roles: []string{a.role}})
	}
	if s.segments > 0 {
		w.setSegments("prod", s.segments/int64(*objectScale))
	}
	w.setSegments("maintenance", int64(l.MaxSegments)) // compactions come at intervals, so their number doesn't shrink with the scale
	w.replaceAgents()
	w.startClients()
	return w
}

func (w *world) setSegments(group string, budget int64) {
	w.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: &controlpb.AgentGroup{Name: group, Budgets: &controlpb.Budgets{Segments: &budget}}}})
}

// step lets the time pass in which each producing agent stores one object.
func (w *world) step() {
	w.now += w.stepTime()
	if w.every(day) {
		w.journal.listsYesterday = w.journal.bucket.lists.Swap(0)
		w.deploy()
	}
	w.runClients()
	w.tick()
	w.work()
	w.storeEntry()
}

func (w *world) stepTime() time.Duration { return w.flush * time.Duration(*objectScale) }

// every reports whether a period has ended during this step.
func (w *world) every(period time.Duration) bool { return w.now/period > (w.now-w.stepTime())/period }

func (w *world) time() int64 { return epoch + w.now.Milliseconds() }

// name returns a new name. All have the same length, so that counting up doesn't look like growth.
func (w *world) name(prefix string) string {
	w.serial++
	return fmt.Sprintf("%s%010d", prefix, w.serial)
}

func (w *world) nonce() (n segment.Nonce) {
	w.serial++
	binary.BigEndian.PutUint64(n[:], w.serial)
	return n
}

// secret returns the secret of a new object, which takes room in the journal and in snapshots.
func (w *world) secret(o segment.Object) []byte {
	if !w.state.Encrypted(o.Share) {
		return nil
	}
	secret := segment.Secret{1}
	copy(secret[1:], o.Nonce[:])
	return secret.Bytes()
}

func (w *world) check(err error) {
	if err != nil {
		w.t.Fatalf("day %d: %v", w.now/day, err)
	}
}

// apply executes a command. Nothing may be refused: that would hide growth, or be its result.
func (w *world) apply(c *controlpb.Command) control.Result {
	c.Time = w.time()
	w.journal.entry.Commands = append(w.journal.entry.Commands, c)
	r := w.state.Apply(c)
	refused := r.Code != 0 || r.LeaseOver
	for _, code := range r.Codes {
		refused = refused || code != 0
	}
	for _, a := range r.Reply.Answers {
		refused = refused || a.Verdict != segment.Placed
	}
	if refused || (c.GetCommit() != nil && r.Reply.Outcome != segment.Answered) {
		w.t.Fatalf("day %d: %T is refused: %+v", w.now/day, c.GetOp(), r)
	}
	return r
}

func (w *world) change(c *controlpb.WallChange) {
	w.apply(&controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{Change: c, Identity: "operator", GossipKey: make([]byte, 32)}}})
}

func (w *world) bind(b *controlpb.Binding) {
	b.Match = &controlpb.Match{Method: access.MethodSigV4, Arn: "arn:aws:iam::111111111111:role/" + b.GetName()}
	w.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutBinding{PutBinding: b}})
}

// elect lets a new process lead. It reads the state from the bucket.
func (w *world) elect() {
	w.takeOver()
	w.planner, w.archive = control.NewCompactions(compact.Default()), archive.New(w.journal.bucket, cluster)
	w.apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: w.journal.turn, Limits: w.limits.Proto(), Rules: w.rules, Node: "diskless"}}})
}

// deploy replaces all processes. One agent leaves an object that it never commits.
func (w *world) deploy() {
	if !w.oneTerm {
		w.elect()
	}
	a := w.producers[0]
	w.records[w.object(a, a.sequence+1)] = 1000
	w.replaceAgents()
	w.restartClients()
}

// replaceAgents starts agents with new names and addresses before it stops the old ones, as ECS does.
func (w *world) replaceAgents() {
	for _, a := range w.agents() {
		old, name := a.session, w.name("task-")
		r := w.apply(&controlpb.Command{Op: &controlpb.Command_Login{Login: &controlpb.LoginCommand{
			Binding: a.group, Identity: a.group, GossipKey: make([]byte, 32),
			Request: &controlpb.LoginRequest{
				Agent: name, Group: a.group, Roles: []string{a.role}, KafkaAddress: name + ":9092", GossipAddress: name + ":7946", FeatureLevel: control.FeatureLevel,
			},
		}}})
		a.session, a.sequence, a.steps = r.Login.GetSession(), 0, 0
		w.apply(&controlpb.Command{Op: &controlpb.Command_EndSession{EndSession: &controlpb.EndSessionRequest{Session: old}}})
	}
}

func (w *world) agents() []*agent {
	return []*agent{w.producers[0], w.producers[1], w.consumers[0], w.consumers[1], w.worker}
}

// object returns the name of a new object of an agent.
func (w *world) object(a *agent, sequence uint64) segment.Object {
	return segment.Object{Share: share, Group: a.group, ID: segment.ID{Incarnation: 1, Session: a.session, Sequence: sequence}, Nonce: w.nonce()}
}

// tick does the leader's periodic work: it runs timers, and logs and archives usage and the audit.
func (w *world) tick() {
	for at, ok := w.state.NextDue(); ok && at <= w.time(); at, ok = w.state.NextDue() {
		w.apply(&controlpb.Command{Op: &controlpb.Command_Tick{Tick: &controlpb.TickCommand{}}})
	}
	usage := &controlpb.MeterCommand{}
	for _, a := range w.agents() {
		a.steps++
		usage.Metered = append(usage.Metered, &controlpb.SessionMeter{Session: a.session, Shares: []*controlpb.ShareMeter{{Share: share, Totals: []int64{a.steps}}}})
	}
	w.apply(&controlpb.Command{Op: &controlpb.Command_Meter{Meter: usage}})
	if !w.every(time.Hour) {
		return
	}
	audit := &controlpb.AuditCommand{Events: []*controlpb.AuditEvent{{Kind: "produce", Group: "prod", Share: share}, {Kind: "fetch", Group: "analytics", Share: share}}}
	if n, events := w.state.Unarchived(2000); n > 0 {
		var err error
		audit.Archived, err = w.archive.Append(w.t.Context(), events)
		w.check(err)
	}
	w.apply(&controlpb.Command{Op: &controlpb.Command_Audit{Audit: audit}})
}

func partitionOf(p topic.Partition) *controlpb.Partition {
	return &controlpb.Partition{TopicId: p.Topic[:], Index: p.Index}
}
