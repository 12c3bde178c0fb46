package control

import (
	"bytes"
	"os"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// TestI6CommitAsksAsAllowDoes checks after random commands that mayPlace, which caches grants, agrees with
// Allow for every active session and topic.
func TestI6CommitAsksAsAllowDoes(t *testing.T) {
	said := map[bool]int{}
	for seed := range uint64(30) {
		s, c := NewState(testLimits()), newGenerator(seed+300)
		for step := range 500 {
			s.Apply(c.command(s))
			s.sessions.byID.Scan(func(_ uint64, x *session) bool {
				if x.ended {
					return true
				}
				b, writes := s.writer(x)
				out := s.sessions.export(x)
				s.topics.byName.Scan(func(name string, e *topicEntry) bool {
					d := s.Allow(out.Caller(), access.Call{Kind: access.CallCommit, Share: e.topic.Share, Topic: name})
					if got := writes && s.mayPlace(x, b, e, s.clock.Now()); got != d.Allowed {
						t.Fatalf("seed %d step %d: session %d (binding %q, group %q, roles %v) and topic %q of %q: a commit says %t, Allow %+v",
							seed, step, x.id, x.binding, out.Group, x.roles, name, e.topic.Share, got, d)
					}
					said[d.Allowed]++
					return true
				})
				return true
			})
		}
	}
	if said[true] < 1000 || said[false] < 1000 {
		t.Errorf("too little was asked: %v", said)
	}
}

// TestI6NothingPlacedWithoutAGrant checks everything that commits place against the grants of that moment.
func TestI6NothingPlacedWithoutAGrant(t *testing.T) {
	placed, refused := 0, 0
	for seed := range uint64(60) {
		s, c := NewState(testLimits()), newGenerator(seed+400)
		for step := range 500 {
			cmd := c.command(s)
			r := s.Apply(cmd)
			m, err := segment.ParseManifest(cmd.GetCommit().GetManifest())
			if err != nil || len(r.Reply.Answers) != len(m.Rows) || len(r.Events) == 0 {
				continue
			}
			x, _ := s.Session(cmd.GetCommit().GetSession())
			if x.Binding == "" && !s.Open() {
				t.Fatalf("seed %d step %d: a session without a binding commits while there are bindings", seed, step)
			}
			for i, a := range r.Reply.Answers {
				e, known := s.TopicByID(m.Rows[i].Partition.Topic)
				switch {
				case a.Verdict == segment.Placed && !grantedAtThisMoment(s, x, e):
					t.Fatalf("seed %d step %d: group %q placed in %q of share %q without a grant", seed, step, x.Group, e.Name, e.Share)
				case a.Verdict == segment.Placed:
					placed++
				case known && a.Code == kafka.TopicAuthorizationFailed:
					refused++
				}
			}
		}
	}
	if placed < 100 || refused < 20 {
		t.Errorf("%d rows placed, %d denied: too few to tell", placed, refused)
	}
}

// grantedAtThisMoment evaluates the grants by itself, without the code under test.
func grantedAtThisMoment(s *State, x Session, e topic.Topic) bool {
	all := s.DescribeAccessConfig()
	if all.GetOpen() && e.Share == topic.DefaultShare {
		return true
	}
	for _, b := range all.GetBindings() {
		if b.GetName() != x.Binding {
			continue
		}
		within := len(b.GetShares()) == 0
		for _, share := range b.GetShares() {
			within = within || share == e.Share
		}
		if !within {
			return false
		}
	}
	for _, g := range all.GetGrants() {
		if g.GetGroup() == x.Group && g.GetShare() == e.Share && g.GetAccess() == controlpb.RoleProduce && (g.GetUntil() == 0 || s.clock.Now() < g.GetUntil()) {
			if n := len(g.GetTopic()); g.GetTopic() == e.Name || (g.GetPrefix() && len(e.Name) >= n && e.Name[:n] == g.GetTopic()) || n == 0 {
				return true
			}
		}
	}
	return false
}

// TestI6AdminStays checks that after any change one of the operators' bindings has admin, and that the
// index of bindings and sessions is right.
func TestI6AdminStays(t *testing.T) {
	closed := 0
	for seed := range uint64(30) {
		s, c := NewState(testLimits()), newGenerator(seed+500)
		for step := range 600 {
			version := s.AccessVersion()
			cmd := c.command(s)
			before, r := proto.Clone(s.DescribeAccessConfig()), s.Apply(cmd)
			if !s.Open() {
				closed++
				if inside(s, "config.index.admins").Int() == 0 {
					t.Fatalf("seed %d step %d: nobody has admin after %v", seed, step, cmd)
				}
			}
			if !proto.Equal(before, s.DescribeAccessConfig()) && s.AccessVersion() == version {
				t.Fatalf("seed %d step %d: the access config changed, but its version did not rise after %v", seed, step, cmd)
			}
			if cmd.GetChangeWalls() != nil && (r.Code == 0) != (r.Reason == "") {
				t.Fatalf("seed %d step %d: code %d, reason %q", seed, step, r.Code, r.Reason)
			}
			s.sessions.byID.Scan(func(id uint64, x *session) bool {
				if _, ok := s.Binding(x.binding); !x.ended && !ok && (x.binding != "" || !s.Open()) {
					t.Fatalf("seed %d step %d: session %d restorable without its binding %q after %v", seed, step, id, x.binding, cmd)
				}
				return true
			})
		}
	}
	if closed < 1000 {
		t.Errorf("bindings stood in %d steps only", closed)
	}
}

// TestSnapshotOfVersion1 reads a snapshot from before access control existed. Its agents must be able to
// continue.
func TestSnapshotOfVersion1(t *testing.T) {
	b, err := os.ReadFile("testdata/snapshot-1")
	if err != nil {
		t.Fatal(err)
	}
	l := base.DefaultLimits()
	l.Meta = base.Meta{}
	s, err := ReadState(bytes.NewReader(b), l)
	if err != nil {
		t.Fatal(err)
	}
	x := s.Stats()
	if x.Topics == 0 || x.Sessions == 0 || x.Producers == 0 || sizeOf(inside(s, "config.gossip")) == 0 || sizeOf(inside(s, "config.shares")) == 0 || !s.Open() {
		t.Errorf("%+v, %d gossip keys, %d shares, open %t", x, sizeOf(inside(s, "config.gossip")), sizeOf(inside(s, "config.shares")), s.Open())
	}
	if now := s.Limits(); now.MaxGrants != l.MaxGrants || now.MaxAuditEvents != l.MaxAuditEvents {
		t.Errorf("limits that are younger than the snapshot: %+v", now)
	}
	again := snapshotOf(t, s)
	if !bytes.Equal(again, snapshotOf(t, restored(t, again, l))) {
		t.Error("I4: read and written anew, it is another state")
	}
	s.EachSession(func(x Session) bool {
		if d := s.Allow(x.Caller(), access.Call{Kind: access.CallMembership}); !d.Allowed {
			t.Errorf("session %d: %+v", x.ID, d)
		}
		return true
	})
}

// FuzzAccessChange applies a random change of the access config and asks Allow about the names in it. Nothing may
// panic, and a snapshot must restore the state.
func FuzzAccessChange(f *testing.F) {
	c, s := newGenerator(9), NewState(testLimits())
	for n := 0; n < 40; {
		cmd := &controlpb.Command{}
		if c.access(s, cmd); cmd.GetChangeWalls().GetChange() != nil {
			b, err := proto.Marshal(cmd.GetChangeWalls())
			if err != nil {
				f.Fatal(err)
			}
			f.Add(b, "orders", int16(n))
			n++
		}
	}
	f.Fuzz(func(t *testing.T, b []byte, name string, key int16) {
		var ch controlpb.ChangeWallsCommand
		if proto.Unmarshal(b, &ch) != nil {
			return
		}
		w := clusterOfTable(t)
		version, before := w.s.AccessVersion(), proto.Clone(w.s.DescribeAccessConfig())
		r := w.apply(&controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &ch}})
		if r.Code != 0 && (r.Reason == "" || w.s.AccessVersion() != version || !proto.Equal(before, w.s.DescribeAccessConfig())) {
			t.Fatalf("refused with %d, %q, and the access version went from %d to %d", r.Code, r.Reason, version, w.s.AccessVersion())
		}
		for _, caller := range tableCallers() {
			for kind := access.CallCommit; kind <= access.CallBucketToken; kind++ {
				d := w.s.Allow(caller.who, access.Call{Kind: kind, Share: name, Topic: name, Key: key, Group: name, Transactional: name, Role: controlpb.RoleFetch})
				if d.Allowed != (d.Code == 0) {
					t.Fatalf("%+v", d)
				}
			}
		}
		w.check(t)
	})
}

// TestGrantsCostNoAllocation: a commit checks grants for every partition that it names, so the check must
// be cheap.
func TestGrantsCostNoAllocation(t *testing.T) {
	w := clusterOfTable(t)
	id := topic.ID{1}
	w.apply(&controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{Name: ownTopic, Id: id[:], Partitions: 1, Share: ownShare}}})
	r := w.apply(&controlpb.Command{Op: &controlpb.Command_Login{Login: &controlpb.LoginCommand{
		Binding: "prod", GossipKey: []byte("k"), Request: &controlpb.LoginRequest{Agent: "1", Group: "prod", Roles: []string{controlpb.RoleProduce}},
	}}})
	x, _ := w.s.sessions.byID.Get(r.Login.GetSession())
	b, writes := w.s.writer(x)
	granted := writes
	if n := testing.AllocsPerRun(100, func() { granted = granted && w.s.mayPlace(x, b, w.s.topics.byID[id], w.s.clock.Now()) }); n != 0 || !granted {
		t.Errorf("%v allocations; granted %t", n, granted)
	}
}
