package coordinator

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// bed is a machine with the group g, its log, and topics. A topic's name is one letter, which is its id too.
type bed struct {
	t       *testing.T
	m       *Machine
	state   *control.State
	now     int64
	term    uint64
	topics  map[string]int32
	version uint64
	stores  []Store
	last    RequestID
	waiting map[RequestID]func(Reply)
}

func newBed(t *testing.T) *bed {
	b := &bed{t: t, m: New(Default()), state: control.NewState(base.DefaultLimits()), topics: map[string]int32{}, version: 1, waiting: map[RequestID]func(Reply){}}
	b.state.Apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Rules: control.Rules}}})
	return b
}

func (b *bed) find(q *TopicQuery) *FoundTopics {
	f := &FoundTopics{Query: q, Version: ViewVersion{State: b.version}, Others: map[string]Topic{}}
	for _, name := range slices.Sorted(maps.Keys(b.topics)) {
		t := Topic{ID: topic.ID{name[0]}, Name: name, Partitions: b.topics[name]}
		if f.Others[name] = t; slices.Contains(q.Names, name) {
			f.Topics = append(f.Topics, t)
		}
	}
	f.Owned = f.Others
	return f
}

func (b *bed) view(found *FoundTopics) View { return View{"all", ViewVersion{State: b.version}, found} }

// ask sends a request, and repeats it with the topics that the machine asks for.
func (b *bed) ask(found *FoundTopics, send func(RequestID, View), done func(Reply)) {
	b.last++
	b.waiting[b.last] = func(r Reply) {
		if r.Query != nil {
			b.ask(b.find(r.Query), send, done)
		} else {
			done(r)
		}
	}
	send(b.last, b.view(found))
	b.drain()
}

func (b *bed) drain() {
	out := b.m.Take()
	b.stores = append(b.stores, out.Stores...)
	for _, r := range out.Replies {
		done := b.waiting[r.Request]
		if done == nil {
			b.t.Fatalf("request %d is answered twice", r.Request)
		}
		delete(b.waiting, r.Request)
		done(r)
	}
}

// persist ends the oldest store. With a code, it may be applied anyway.
func (b *bed) persist(apply bool, code int16) {
	s := b.stores[0]
	b.stores = b.stores[1:]
	c := &controlpb.Command{Op: &controlpb.Command_ConsumerGroup{ConsumerGroup: s.Consumer}}
	if s.Command != nil {
		c.Op = &controlpb.Command_SyncGroup{SyncGroup: s.Command}
	}
	if apply {
		if r := b.state.Apply(c); r.Code != 0 {
			b.t.Fatalf("the state refuses %v: %s", c, r.Reason)
		}
	}
	b.m.Persisted(b.now, s.Token, code)
	b.drain()
}

func (b *bed) tick(ms int64) {
	b.now += ms
	b.m.Tick(b.now)
	b.drain()
}

func (b *bed) failover() {
	b.m.Resign()
	b.drain()
	b.term++
	b.m, b.stores = New(Default()), nil
	if g := b.state.ConsumerGroup("g"); g != nil {
		b.m.RestoreConsumers(b.now, b.term, g)
	} else if g, ok := b.state.Group("g"); ok {
		stored := &controlpb.SyncGroupCommand{Group: "g", ProtocolType: g.ProtocolType, Protocol: g.Protocol, Generation: g.Generation, Leader: g.Leader}
		for _, m := range g.Members {
			stored.Members = append(stored.Members, &controlpb.GroupMember{
				Id: m.ID, SessionTimeoutMs: m.SessionTimeoutMs, RebalanceTimeoutMs: m.RebalanceTimeoutMs, Assignment: m.Assignment,
				Protocols: []*controlpb.GroupProtocol{{Name: "range", Metadata: m.Protocols[0].Metadata}},
			})
		}
		b.m.Restore(b.now, b.term, stored)
	}
}

func (b *bed) beat(h ConsumerHeartbeat, done func(*ConsumerReply)) {
	h.Group, h.SessionTimeoutMs, h.AssignmentIntervalMs = "g", 45_000, 1000
	b.ask(nil, func(id RequestID, v View) { h.Request, h.View = id, v; b.m.ConsumerHeartbeat(b.now, h) }, func(r Reply) { done(r.Consumer) })
}

// join sends the JoinGroup of a cooperative member.
func (b *bed) join(member, name string, names []string, owned []topic.Partition, done func(*JoinReply)) {
	says := kmsg.ConsumerMemberMetadata{Version: 1, Topics: names}
	for _, t := range named(owned) {
		says.OwnedPartitions = append(says.OwnedPartitions, kmsg.ConsumerMemberMetadataOwnedPartition(t))
	}
	b.ask(nil, func(id RequestID, v View) {
		b.m.Join(b.now, Join{
			Request: id, View: v, Group: "g", Member: member, ClientID: name, Random: "1", SessionTimeoutMs: 45_000, RebalanceTimeoutMs: 30_000,
			ProtocolType: "consumer", Protocols: []Protocol{{"range", says.AppendTo(nil)}},
		})
	}, func(r Reply) { done(r.Join) })
}

func (b *bed) sync(member string, generation int32, assigns []topic.Partition, done func(int16, []topic.Partition)) {
	all := []Assignment{{member, (&kmsg.ConsumerMemberAssignment{Topics: named(assigns)}).AppendTo(nil)}}
	b.ask(nil, func(id RequestID, _ View) {
		b.m.Sync(b.now, Sync{Request: id, Group: "g", Member: member, Generation: generation, Assignments: all})
	}, func(r Reply) {
		a, _ := newMetadataReader().assignment(r.Sync.Assignment)
		done(r.Sync.Code, partitionsByName(a.Topics, func(name string) Topic { return Topic{ID: topic.ID{name[0]}, Partitions: 100} }))
	})
}

func (b *bed) classicBeat(member string, generation int32) int16 {
	who := Identity{Group: "g", Member: member, Generation: generation}
	if q := b.m.Refresh(b.now, who, b.view(nil), 0); q != nil {
		b.m.Refresh(b.now, who, b.view(b.find(q)), 0)
	}
	defer b.drain()
	return b.m.Heartbeat(b.now, who)
}

func (b *bed) has(member string) bool {
	g, classic := b.m.consumers["g"], b.m.groups["g"]
	return (g != nil && g.members[member] != nil) || (classic != nil && classic.byID[member] != nil)
}

func named(partitions []topic.Partition) (all []kmsg.ConsumerMemberAssignmentTopic) {
	for _, p := range partitions {
		all = append(all, kmsg.ConsumerMemberAssignmentTopic{Topic: string(p.Topic[:1]), Partitions: []int32{p.Index}})
	}
	return all
}

func show(partitions []topic.Partition) string {
	var all []string
	for _, p := range partitions {
		all = append(all, fmt.Sprintf("%c%d", p.Topic[0], p.Index))
	}
	return "(" + strings.Join(all, ",") + ")"
}

// TestConsumerScripts runs the scripts in testdata/consumers. Each has blocks of lines, and "-" is an empty list.
//
//	topic NAME PARTITIONS                  0 deletes it
//	beat ID EPOCH [topics=a,b] [owns=a0,a1] [instance=ID] [assignor=NAME]
//	join ID topics=a [owns=a0] | sync ID GENERATION [owns=a0, which a leader assigns to itself] | heartbeat ID GENERATION
//	commit ID EPOCH owns=a0
//	tick MS | failover | describe | hold (stores wait) | store [CODE] (they don't wait any longer)
func TestConsumerScripts(t *testing.T) {
	datadriven.Walk(t, "testdata/consumers", func(t *testing.T, path string) {
		b, hold := newBed(t), false
		var out strings.Builder
		datadriven.RunTest(t, path, func(_ *testing.T, d *datadriven.TestData) string {
			out.Reset()
			for line := range strings.Lines(d.Input) {
				words := strings.Fields(line)
				fmt.Fprintln(&out, ">", strings.Join(words, " "))
				hold = words[0] == "hold" || (hold && words[0] != "store")
				b.run(append(words, "", ""), func(format string, args ...any) { fmt.Fprintf(&out, format+"\n", args...) })
				for !hold && len(b.stores) > 0 {
					b.persist(true, 0)
				}
			}
			return out.String()
		})
	})
}

func (b *bed) run(words []string, say func(string, ...any)) {
	id, options := words[1], map[string]string{}
	n, _ := strconv.Atoi(words[2])
	for _, word := range words {
		key, value, _ := strings.Cut(word, "=")
		options[key] = value
	}
	var names []string
	var owned []topic.Partition
	if options["topics"] != "" {
		names = strings.Split(options["topics"], ",")
	}
	if options["owns"] != "" || (words[0] == "beat" && n == 0) {
		owned = []topic.Partition{}
	}
	for p := range strings.SplitSeq(options["owns"], ",") {
		if len(p) == 2 {
			owned = append(owned, topic.Partition{Topic: topic.ID{p[0]}, Index: int32(p[1] - '0')})
		}
	}
	switch words[0] {
	case "topic":
		if b.topics[id], b.version = int32(n), b.version+1; n == 0 {
			delete(b.topics, id)
		}
	case "beat":
		h := ConsumerHeartbeat{Member: id, Epoch: int32(n), Names: names, Owned: owned, Instance: options["instance"], Assignor: options["assignor"], RebalanceTimeoutMs: -1}
		if n == 0 {
			h.RebalanceTimeoutMs = 30_000
		}
		b.beat(h, func(r *ConsumerReply) {
			switch {
			case r.Code != 0:
				say("%s: code %d", id, r.Code)
			case r.Assignment == nil:
				say("%s: epoch %d", id, r.Epoch)
			default:
				say("%s: epoch %d %s", id, r.Epoch, show(r.Assignment))
			}
		})
	case "join":
		member, name := id, strings.TrimSuffix(id, "-1")
		if name == id {
			member = ""
		}
		b.join(member, name, names, owned, func(r *JoinReply) {
			say("%s: code %d, generation %d, leader %q", r.Member, r.Code, r.Generation, r.Leader)
		})
	case "sync":
		b.sync(id, int32(n), owned, func(code int16, got []topic.Partition) { say("%s: code %d %s", id, code, show(got)) })
	case "heartbeat":
		say("%s: code %d", id, b.classicBeat(id, int32(n)))
	case "commit":
		offset := &controlpb.GroupOffset{TopicId: owned[0].Topic[:], Partition: owned[0].Index}
		say("%s: code %d", id, b.m.CheckOffsets(b.now, Identity{Group: "g", Member: id, Generation: int32(n)}, kafka.GroupIDNotFound, []*controlpb.GroupOffset{offset}))
	case "tick":
		ms, _ := strconv.Atoi(id)
		b.tick(int64(ms))
	case "failover":
		b.failover()
	case "store":
		if code, _ := strconv.Atoi(id); code != 0 {
			b.persist(false, int16(code))
		}
	case "describe":
		say("%s %s", b.m.Groups()[0].Type, b.m.Groups()[0].State)
		d, _ := b.m.DescribeConsumers("g")
		for _, m := range d.Members {
			say("  %s: epoch %d has %s, target %s", m.ID, m.Epoch, show(m.Assigned), show(m.Target))
		}
	}
}

// modelMember is a member that follows its protocol.
type modelMember struct {
	id, instance string
	classic      bool
	names        []string
	epoch        int32
	reads        []topic.Partition
	target       []topic.Partition
	busy, gone   bool
	fenced       bool   // a classic member that was removed, and may join again with its id before it has learned that
	next         string // of a classic member: its next request
}

// step sends the client's next request. check is called when it has new partitions.
func (c *modelMember) step(b *bed, rng *rand.Rand, check func(*modelMember)) {
	if c.busy {
		return
	}
	if rng.IntN(2) == 0 || c.classic {
		c.reads = c.target
	}
	c.busy = true
	take := func(assigned []topic.Partition) {
		c.target = assigned
		c.reads = slices.Compact(slices.SortedFunc(slices.Values(slices.Concat(c.reads, assigned)), topic.Partition.Compare))
		check(c)
	}
	failed := func(code int16) {
		if c.next = "join"; code != kafka.CoordinatorNotAvailable && code != kafka.RebalanceInProgress {
			c.epoch, c.reads, c.target = 0, nil, nil
		}
	}
	switch {
	case !c.classic:
		h := ConsumerHeartbeat{Member: c.id, Instance: c.instance, Epoch: c.epoch, Names: c.names, Owned: append([]topic.Partition{}, c.reads...), RebalanceTimeoutMs: 30_000}
		b.beat(h, func(r *ConsumerReply) {
			if c.busy = false; r.Code != 0 {
				failed(r.Code)
			} else if !c.gone {
				c.epoch = r.Epoch
				take(r.Assignment)
			}
		})
	case c.next == "sync":
		b.sync(c.id, c.epoch, nil, func(code int16, got []topic.Partition) {
			if c.busy, c.next = false, "heartbeat"; code != 0 {
				failed(code)
			} else if !c.gone {
				take(got)
			}
		})
	case c.next == "heartbeat":
		c.busy, c.fenced = false, c.fenced && !b.has(c.id)
		if code := b.classicBeat(c.id, c.epoch); code != 0 {
			failed(code)
		}
	default:
		b.join(c.id, "classic", c.names, c.reads, func(r *JoinReply) {
			if c.busy, c.next = false, "sync"; r.Code != 0 {
				failed(r.Code)
			} else {
				c.epoch = r.Generation
			}
		})
	}
}

// TestI14OneOwner lets members of both protocols come, go and change their topics, while topics change, stores fail and leaders change.
// No two members of the log ever read a partition together. Once the faults end, each partition gets a reader. When all members are
// gone, so is their memory.
func TestI14OneOwner(t *testing.T) {
	for seed := range uint64(100) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			rng, b := rand.New(rand.NewPCG(seed, 0)), newBed(t)
			b.topics = map[string]int32{"a": 3, "b": 2}
			names := func() []string { return [][]string{{"a"}, {"a", "b"}, {"b", "c"}}[rng.IntN(3)] }
			clients := []*modelMember{{id: "stays", names: names()}, {}, {}, {}}
			start := func(i, step int) {
				clients[i].gone = true
				clients[i] = &modelMember{id: fmt.Sprint(i, "-", step), classic: i > 1 && rng.IntN(2) == 0, names: names()}
				if i == 1 {
					clients[i].instance = "static"
				}
			}
			for i := 1; i < len(clients); i++ {
				start(i, -1)
			}
			counts := func(c *modelMember) bool {
				return !c.fenced && slices.ContainsFunc(b.state.ConsumerGroup("g").GetMembers(), func(m *controlpb.ConsumerMember) bool { return m.GetId() == c.id })
			}
			check := func(c *modelMember) {
				for _, other := range clients {
					if other != c && counts(c) && counts(other) && slices.ContainsFunc(c.reads, func(p topic.Partition) bool { return slices.Contains(other.reads, p) }) {
						t.Fatalf("%s reads %s, and %s reads %s", c.id, show(c.reads), other.id, show(other.reads))
					}
				}
			}
			for step := range 400 {
				for _, c := range clients {
					c.fenced = c.fenced || (c.classic && len(c.reads) > 0 && !b.has(c.id))
				}
				i := rng.IntN(len(clients))
				switch c, k := clients[i], rng.IntN(100); {
				case k < 50:
					c.step(b, rng, check)
				case k < 80 && len(b.stores) > 0:
					b.persist(true, 0)
				case k < 83 && len(b.stores) > 0:
					b.persist(rng.IntN(2) == 0, kafka.CoordinatorNotAvailable)
				case k < 90:
					b.tick(rng.Int64N(3000))
				case k < 92:
					b.failover()
				case k < 94:
					b.topics["c"], b.version = b.topics["c"]+1, b.version+1
				case k < 96 && !c.classic:
					c.names = names()
				case i > 0:
					start(i, step)
					if !c.classic {
						b.beat(ConsumerHeartbeat{Member: c.id, Instance: c.instance, Epoch: EpochLeft - int32(min(len(c.instance), 1))}, func(*ConsumerReply) {})
					}
				}
			}
			settle := func(rounds int) {
				for range rounds {
					for _, c := range clients {
						c.step(b, rng, check)
						for len(b.stores) > 0 {
							b.persist(true, 0)
						}
					}
					b.tick(2000)
				}
			}
			settle(100)
			wanted, read := map[string]bool{}, 0
			for _, c := range clients {
				read += len(c.reads)
				for _, name := range c.names {
					wanted[name] = true
				}
			}
			for name := range wanted {
				read -= int(b.topics[name])
			}
			if d := b.m.Groups()[0]; read != 0 || d.State != Stable {
				t.Fatalf("the group is %s, and members read %d partitions too many", d.State, read)
			}
			b.tick(100_000)
			if b.m.Drop("g"); b.m.bytes != 0 || len(b.m.owners) != 0 || len(b.waiting) != 0 {
				t.Fatalf("%d bytes, %d owners and %d requests are left", b.m.bytes, len(b.m.owners), len(b.waiting))
			}
		})
	}
}

func TestLimitsOfTheConsumerProtocol(t *testing.T) {
	b := newBed(t)
	b.m.cfg.MaxMembers, b.m.cfg.MaxTotalBytes = 1, 100_000
	b.topics = map[string]int32{"a": 2, "b": 1000}
	expect := func(h ConsumerHeartbeat, code int16, reason string) {
		t.Helper()
		var got ConsumerReply
		b.beat(h, func(r *ConsumerReply) { got = *r })
		for len(b.stores) > 0 {
			b.persist(true, 0)
		}
		if got.Code != code || !strings.Contains(got.Reason, reason) {
			t.Fatalf("%+v, want code %d and %q", got, code, reason)
		}
	}
	expect(ConsumerHeartbeat{Member: "x", Names: []string{"b"}}, kafka.CoordinatorNotAvailable, "--group-memory")
	expect(ConsumerHeartbeat{Member: "x", Names: []string{"a"}}, 0, "")
	expect(ConsumerHeartbeat{Member: "y", Names: []string{"a"}}, kafka.GroupMaxSizeReached, "--max-group-members")
	b.topics["a"], b.version = 1000, b.version+1
	expect(ConsumerHeartbeat{Member: "x", Epoch: 2}, 0, "--group-memory") // it continues with the partitions that it has
}

func FuzzClassicMetadata(f *testing.F) {
	f.Add((&kmsg.ConsumerMemberMetadata{Version: 3, Topics: []string{"b", "a", "a"}, Rack: kmsg.StringPtr("r")}).AppendTo(nil))
	f.Fuzz(func(t *testing.T, data []byte) {
		r := newMetadataReader()
		r.assignment(data)
		first, ok := r.read(data)
		if again, _ := r.read(data); ok && (!slices.IsSorted(first.names) || !slices.Equal(first.names, again.names)) {
			t.Fatalf("names %q, then %q", first.names, again.names)
		}
	})
}
