package coordinator

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// harness is a machine with random clients. Each client follows the protocol, or violates
// it.
type harness struct {
	m       *Machine
	cfg     Config
	now     int64
	next    RequestID
	random  int
	parked  map[RequestID]*client // without an answer yet
	stores  []Store
	stored  map[string]*controlpb.SyncGroupCommand
	clients []*client
	term    uint64
	// leaders has the leader of each generation of each group. Generations that were not
	// stored may repeat after a restart.
	leaders map[string]string
	reached map[string]int32 // the highest generation of each group
}

type client struct {
	n          int
	group      string
	instance   string
	member     string
	generation int32
	protocols  []Protocol
	old        bool
}

func newWorld() *harness {
	cfg := Default()
	cfg.InitialRebalanceDelay = 100 * time.Millisecond
	cfg.MaxMembers = 5
	return &harness{
		cfg: cfg, m: New(cfg), parked: map[RequestID]*client{}, stored: map[string]*controlpb.SyncGroupCommand{},
		leaders: map[string]string{}, reached: map[string]int32{},
	}
}

// TestMachine runs random events and checks the promises of doc.go after each.
func TestMachine(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld()
		for i := range 6 {
			c := &client{n: i, group: []string{"g", "h"}[i%2], generation: -1, old: i == 4}
			if i < 3 {
				c.instance = fmt.Sprintf("i%d", i/2) // two clients may use the same instance
			}
			c.protocols = []Protocol{{"range", []byte("t")}, {"sticky", []byte("t")}}
			w.clients = append(w.clients, c)
		}
		t.Repeat(map[string]func(*rapid.T){
			"join":      func(t *rapid.T) { w.join(w.pick(t), rapid.Bool().Draw(t, "changed")) },
			"sync":      func(t *rapid.T) { w.sync(w.pick(t)) },
			"heartbeat": func(t *rapid.T) { w.heartbeat(w.pick(t)) },
			"commit": func(t *rapid.T) {
				c := w.pick(t)
				w.m.CheckCommit(w.now, Identity{c.group, c.member, c.instance, c.generation}, 22)
			},
			"leave": func(t *rapid.T) {
				c := w.pick(t)
				w.m.Leave(w.now, c.group, []Leaver{{c.member, c.instance}})
			},
			"forget": func(t *rapid.T) {
				if len(w.parked) == 0 {
					t.Skip("nothing is parked")
				}
				id := rapid.SampledFrom(slices.Sorted(maps.Keys(w.parked))).Draw(t, "request")
				delete(w.parked, id)
				w.m.Forget(w.now, id)
			},
			"gather":  func(t *rapid.T) { w.gather(t, rapid.SampledFrom([]string{"g", "h"}).Draw(t, "group")) },
			"tick":    func(t *rapid.T) { w.tick(int64(rapid.IntRange(1, 20000).Draw(t, "ms"))) },
			"persist": func(t *rapid.T) { w.persist(rapid.Bool().Draw(t, "fails")) },
			"restart": func(t *rapid.T) {
				if rapid.IntRange(0, 9).Draw(t, "rarely") == 0 {
					w.restart(t)
				}
			},
			"": func(t *rapid.T) { w.settle(t); w.check(t) },
		})
		w.end(t)
	})
}

func (w *harness) pick(t *rapid.T) *client {
	return w.clients[rapid.IntRange(0, len(w.clients)-1).Draw(t, "client")]
}

func (w *harness) request(c *client) RequestID {
	w.next++
	w.parked[w.next] = c
	return w.next
}

func (w *harness) join(c *client, changed bool) {
	w.random++
	protocols := c.protocols
	if changed {
		protocols = []Protocol{{"range", fmt.Appendf(nil, "t%d", w.random)}}
	}
	w.m.Join(w.now, Join{
		Request: w.request(c), Group: c.group, Member: c.member, Instance: c.instance, ClientID: fmt.Sprintf("c%d", c.n),
		Random: fmt.Sprintf("u%d", w.random), RequireMember: !c.old, SkipAssignment: c.n%2 == 0,
		SessionTimeoutMs: 10000, RebalanceTimeoutMs: int32(4000 + 8000*(c.n%2)), ProtocolType: "consumer", Protocols: protocols,
	})
}

func (w *harness) sync(c *client) {
	s := Sync{Request: w.request(c), Group: c.group, Member: c.member, Instance: c.instance, Generation: c.generation}
	for _, o := range w.clients {
		s.Assignments = append(s.Assignments, Assignment{o.member, fmt.Appendf(nil, "%d for %s", c.generation, o.member)})
	}
	w.m.Sync(w.now, s)
}

// gather lets all clients of a group follow the protocol, so that the group probably
// becomes stable.
func (w *harness) gather(t *rapid.T, group string) {
	for _, c := range w.clients {
		if c.group != group {
			continue
		}
		w.join(c, false)
		w.settle(t)
		if c.member != "" && c.generation < 0 {
			w.join(c, false) // it has received its id
		}
	}
	for range 4 {
		w.tick(100)
		w.settle(t)
	}
	for _, c := range w.clients {
		if c.group == group && c.generation >= 0 {
			w.sync(c)
			w.settle(t)
		}
	}
	w.persist(false)
}

func (w *harness) heartbeat(c *client) {
	if w.m.Heartbeat(w.now, Identity{c.group, c.member, c.instance, c.generation}) == kafka.UnknownMemberID {
		c.member, c.generation = "", -1
	}
}

func (w *harness) tick(ms int64) {
	w.now += ms
	w.m.Tick(w.now)
}

func (w *harness) persist(fails bool) {
	stores := w.stores
	w.stores = nil
	for _, s := range stores {
		code := int16(0)
		if fails {
			code = kafka.CoordinatorNotAvailable
		} else {
			w.stored[s.Command.GetGroup()] = s.Command
		}
		w.m.Persisted(w.now, s.Token, code)
	}
}

// restart simulates an election: parked requests are answered, and a new machine restores
// the stored groups.
func (w *harness) restart(t *rapid.T) {
	w.m.Resign()
	w.settle(t)
	if len(w.parked) > 0 {
		t.Fatalf("%d requests are not answered at the end of a term", len(w.parked))
	}
	w.m, w.stores = New(w.cfg), nil
	w.term++
	maps.DeleteFunc(w.leaders, func(key, _ string) bool {
		group, _, _ := strings.Cut(key, "/")
		return w.stored[group] == nil
	})
	clear(w.reached)
	for _, name := range slices.Sorted(maps.Keys(w.stored)) {
		w.m.Restore(w.now, w.term, w.stored[name])
		d, _ := w.m.Describe(name)
		if len(d.Members) > 0 && d.State != Stable {
			t.Fatalf("restored group %s is %s", name, d.State)
		}
		w.reached[name] = d.Generation
	}
}

// settle delivers the machine's answers to the clients.
func (w *harness) settle(t *rapid.T) {
	out := w.m.Take()
	w.stores = append(w.stores, out.Stores...)
	for _, r := range out.Replies {
		c := w.parked[r.Request]
		if c == nil {
			t.Fatalf("request %d is answered twice, or after it was forgotten", r.Request)
		}
		delete(w.parked, r.Request)
		if r.Join != nil {
			w.joined(t, c, r.Join)
			continue
		}
		w.synced(t, c, r.Sync)
	}
}

func (w *harness) joined(t *rapid.T, c *client, r *JoinReply) {
	switch r.Code {
	case kafka.None:
		c.member, c.generation = r.Member, r.Generation
		if r.Generation < w.reached[c.group] && r.Leader == r.Member && len(r.Members) > 0 && !r.SkipAssignment {
			t.Fatalf("generation %d of %s begins after %d", r.Generation, c.group, w.reached[c.group])
		}
		w.reached[c.group] = max(w.reached[c.group], r.Generation)
		if len(r.Members) > 0 && !r.SkipAssignment {
			key := fmt.Sprintf("%s/%d", c.group, r.Generation)
			if had := w.leaders[key]; had != "" && had != r.Member {
				t.Fatalf("%s is led by %s and by %s", key, had, r.Member)
			}
			w.leaders[key] = r.Member
		}
	case kafka.MemberIDRequired:
		c.member = r.Member
	case kafka.UnknownMemberID, kafka.FencedInstanceID, kafka.GroupMaxSizeReached:
		c.member, c.generation = "", -1
	}
}

func (w *harness) synced(t *rapid.T, c *client, r *SyncReply) {
	if r.Code != kafka.None {
		return
	}
	if stored := w.stored[c.group]; stored == nil || stored.GetGeneration() < c.generation {
		t.Fatalf("an assignment of generation %d left before it was stored", c.generation)
	}
}

// check checks invariants of all groups.
func (w *harness) check(t *rapid.T) {
	total, uses := 0, map[*sharedMetadata]int{}
	for name, g := range w.m.groups {
		size, joined, moving, unsaid, instances, knowing := 0, 0, 0, 0, map[string]bool{}, map[string]int{}
		for _, mem := range g.members {
			total += mem.bytes
			size += mem.leaderBytes
			if mem.joining {
				joined++
				if mem.instance == "" {
					moving++
				}
			}
			if mem.pendingSync {
				unsaid++
			}
			for _, p := range mem.protocols {
				knowing[p.name]++
				uses[p.metadata]++
			}
			if mem.bytes != memberBytes(mem) {
				t.Fatalf("%s counts %d bytes of member %s, it has %d", name, mem.bytes, mem.id, memberBytes(mem))
			}
			if g.byID[mem.id] != mem {
				t.Fatalf("%s does not find member %s by id", name, mem.id)
			}
			if mem.instance != "" && instances[mem.instance] {
				t.Fatalf("%s has two members with instance %s", name, mem.instance)
			}
			instances[mem.instance] = true
			if mem.join != 0 && g.state != PreparingRebalance {
				t.Fatalf("%s is %s and member %s waits to join", name, g.state, mem.id)
			}
			if mem.sync != 0 && g.state != CompletingRebalance {
				t.Fatalf("%s is %s and member %s waits to sync", name, g.state, mem.id)
			}
			if !mem.session.armed && !mem.joining && !mem.syncing {
				t.Fatalf("%s waits for nothing of member %s, and has no timer for it", name, mem.id)
			}
		}
		if size != g.leaderBytes || len(g.byID) != len(g.members) {
			t.Fatalf("%s counts %d bytes and %d members, has %d and %d", name, g.leaderBytes, len(g.byID), size, len(g.members))
		}
		if joined != g.joined || moving != g.joinedDynamic || unsaid != g.notSynced || !maps.Equal(knowing, g.supportedBy) {
			t.Fatalf("%s counts %d joined, %d moving, %d without assignment, protocols %v; it has %d, %d, %d, %v",
				name, g.joined, g.joinedDynamic, g.notSynced, g.supportedBy, joined, moving, unsaid, knowing)
		}
		if n := g.staying() + len(g.pending); n > w.cfg.MaxMembers || len(g.members) > 2*w.cfg.MaxMembers {
			t.Fatalf("%s has %d members, %d of which stay or are pending", name, len(g.members), n)
		}
		if (g.state == Empty) != (len(g.members) == 0) && g.state != PreparingRebalance {
			t.Fatalf("%s is %s with %d members", name, g.state, len(g.members))
		}
		if (g.state == Stable || g.state == CompletingRebalance) && g.byID[g.leader] == nil {
			t.Fatalf("%s is %s without a leader", name, g.state)
		}
		if g.state == PreparingRebalance && !g.joinTimer.armed {
			t.Fatalf("%s waits for members without a timer", name)
		}
		for id := range g.pending {
			total += pendingBytes(id)
		}
	}
	for x, n := range uses {
		total += metadataBytes(x.data)
		if x.uses != n {
			t.Fatalf("%q counts %d uses, it has %d", x.data, x.uses, n)
		}
	}
	if total != w.m.bytes || total != w.m.ownerOf("").bytes || len(uses) != len(w.m.ownerOf("").metadata.known) {
		t.Fatalf("the machine counts %d bytes, there are %d", w.m.bytes, total)
	}
}

// end lets time pass without clients. Then all parked requests must be answered and all
// groups empty.
func (w *harness) end(t *rapid.T) {
	for range 200 {
		w.persist(false)
		at, ok := w.m.Next()
		if !ok {
			break
		}
		w.now = max(w.now, at)
		w.m.Tick(w.now)
		w.settle(t)
		w.check(t)
	}
	w.persist(false)
	w.settle(t)
	if len(w.parked) > 0 {
		t.Fatalf("%d requests are never answered", len(w.parked))
	}
	for _, d := range w.m.Groups() {
		if d.State != Empty {
			t.Fatalf("group %s is %s although all its members are gone", d.Group, d.State)
		}
	}
	if _, ok := w.m.Next(); ok {
		t.Fatal("timers are left")
	}
}
