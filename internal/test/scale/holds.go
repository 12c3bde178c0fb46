package scale

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"runtime"
	"runtime/debug"
	"text/tabwriter"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/compact"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/paced"
	"github.com/isthmusdata/isthmus/control/tunnel"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Sizes holds the size of the cluster in which the control plane's reads and commands are measured.
type Sizes struct {
	Topics, Wide int // topics, and the partitions of one extra topic
	Producers    int // ids, each of which writes to Spread partitions
	Spread       int
	Transactions int // open ones in one partition
	Groups       int // consumer groups
	Offsets      int // of one extra consumer group
	Grants       int // of one agent group
	Bindings     int
	Sessions     int
	Entries      int // index entries of one partition
}

// Most is at the limits of docs/reference/limits.md, except for index entries, which would take too long to create.
func Most() Sizes {
	return Sizes{
		Topics: 99_999, Wide: 100_000, Producers: 1000, Spread: 1000, Transactions: 100_000, Groups: 99_999, Offsets: 900_000,
		Grants: 100_000, Bindings: 100_000, Sessions: 10_000, Entries: 5_000_000,
	}
}

// Hold is how long a read or a command holds the state, blocking all others.
type Hold struct {
	What    string
	Entries int           // number of entries involved
	Turns   int           // number of times it took the state. Others could use the state in between
	Most    int           // entries that one turn should visit; 0: it needs only one turn
	Longest time.Duration // of the turns, in processor time
}

// holder owns a control plane's state, and measures how long each use holds it.
type holder struct {
	sizes   Sizes
	state   *control.State
	tunnel  *tunnel.Tunnel
	now     int64
	turns   int
	longest time.Duration
	holds   []Hold
	err     error // the first one

	session  uint64
	sequence uint64
}

// Holds measures reads and commands of the control plane in large clusters.
func Holds(sizes Sizes) ([]Hold, error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var all []Hold
	for _, measure := range []func(*holder){(*holder).access, (*holder).topics, (*holder).index, (*holder).producers, (*holder).transactions, (*holder).groups} {
		h := &holder{sizes: sizes, now: epoch}
		h.start()
		measure(h)
		if h.err != nil {
			return nil, h.err
		}
		all = append(all, h.holds...)
		debug.FreeOSMemory()
	}
	return all, nil
}

// PrintHolds writes a table.
func PrintHolds(out io.Writer, holds []Hold) error {
	t := tabwriter.NewWriter(out, 0, 0, 1, ' ', 0)
	fmt.Fprintln(t, "| read or command\t| about\t| turns\t| longest turn, ms\t|\n| ---\t| ---\t| ---\t| ---\t|")
	for _, h := range holds {
		fmt.Fprintf(t, "| %s\t| %d\t| %d\t| %.1f\t|\n", h.What, h.Entries, h.Turns, float64(h.Longest)/1e6)
	}
	return t.Flush()
}

func (h *holder) start() {
	limits := base.DefaultLimits()
	limits.Meta = base.Meta{Cluster: "main", ClusterID: "holds", Incarnation: 1}
	h.state = control.NewState(limits)
	h.tunnel = tunnel.New(h, tunnel.Default(), slog.New(slog.DiscardHandler))
	h.do(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: control.Rules, Node: "1"}}})
	h.do(&controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: topic.DefaultShare, Bucket: "mem://"}}}})
	h.fail(h.tunnel.Elected(context.Background()))
}

func (h *holder) fail(err error) {
	if h.err == nil {
		h.err = err
	}
}

// use runs f with exclusive access to the state.
func (h *holder) use(f func()) {
	began := processorTime()
	f()
	h.longest = max(h.longest, processorTime()-began)
	h.turns++
}

// Propose implements tunnel.Backend.
func (h *holder) Propose(_ context.Context, commands ...*controlpb.Command) (results []control.Result, err error) {
	runtime.LockOSThread() // the tunnel proposes from its own goroutine
	defer runtime.UnlockOSThread()
	for _, c := range commands {
		c.Time = h.now
		h.use(func() { results = append(results, h.state.Apply(c)) })
	}
	return results, nil
}

// View implements tunnel.Backend.
func (h *holder) View(_ context.Context, read func(*control.State)) error {
	h.Peek(read)
	return nil
}

// Peek implements tunnel.Backend.
func (h *holder) Peek(read func(*control.State)) { h.use(func() { read(h.state) }) }

// do applies a command that must succeed.
func (h *holder) do(c *controlpb.Command) control.Result {
	r, _ := h.Propose(context.Background(), c)
	if r[0].Code != 0 {
		h.fail(fmt.Errorf("%T: code %d: %s", c.GetOp(), r[0].Code, r[0].Reason))
	}
	return r[0]
}

// measure records how long f uses the state.
func (h *holder) measure(what string, entries, most int, f func()) {
	if h.err != nil {
		return
	}
	h.turns, h.longest = 0, 0
	f()
	h.holds = append(h.holds, Hold{What: what, Entries: entries, Most: most, Turns: h.turns, Longest: h.longest})
}

func (h *holder) command(what string, entries int, c *controlpb.Command) {
	h.measure(what, entries, 0, func() { h.do(c) })
}

// read measures a read the way the control plane performs it.
func (h *holder) read(what string, entries int, f func(s *control.State, visited func(int))) {
	h.measure(what, entries, paced.AtOnce, func() { paced.ReadAll(h.Peek, f) })
}

// look measures a read that is done in one turn.
func (h *holder) look(what string, entries int, f func(s *control.State)) {
	h.measure(what, entries, 0, func() { h.Peek(f) })
}

// ask measures an operator's request.
func (h *holder) ask(what string, entries int, r kmsg.Request, version int16) {
	r.SetVersion(version)
	h.measure(what, entries, paced.AtOnce, func() {
		_, err := h.tunnel.Call(context.Background(), access.Caller{Open: true, Admin: true}, &controlpb.CallRequest{Key: int32(r.Key()), Version: int32(version), Body: r.AppendTo(nil)})
		h.fail(err)
	})
}

// askToChange is ask for a request that visits each entry twice: it reads it, and then changes it.
func (h *holder) askToChange(what string, entries int, r kmsg.Request, version int16) {
	if h.ask(what, entries, r, version); h.err == nil {
		h.holds[len(h.holds)-1].Most /= 2
	}
}

// ticks measures the ticks until nothing is due.
func (h *holder) ticks(what string, entries int) {
	h.measure(what, entries, base.DefaultLimits().TickWork, func() {
		for at, ok := h.state.NextDue(); ok && at <= h.now && h.err == nil; at, ok = h.state.NextDue() {
			h.do(&controlpb.Command{Op: &controlpb.Command_Tick{Tick: &controlpb.TickCommand{}}})
		}
	})
}

func (h *holder) change(c *controlpb.WallChange) *controlpb.Command {
	return &controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{Change: c, GossipKey: make([]byte, 32)}}}
}

func topicNumber(n int) topic.ID {
	id := topic.ID{0: 1}
	binary.BigEndian.PutUint64(id[8:], uint64(n+1))
	return id
}

func creation(n, partitions int) *controlpb.Command {
	id := topicNumber(n)
	return &controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{
		Name: fmt.Sprintf("topic-%06d", n), Id: id[:], Partitions: int32(partitions), Share: topic.DefaultShare}}}
}

func (h *holder) login(n int) *controlpb.Command {
	return &controlpb.Command{Op: &controlpb.Command_Login{Login: &controlpb.LoginCommand{GossipKey: make([]byte, 32), Request: &controlpb.LoginRequest{
		Agent: fmt.Sprint("agent-", n), Group: "prod", Roles: []string{controlpb.RoleProduce, controlpb.RoleFetch, controlpb.RoleJobs}, FeatureLevel: control.FeatureLevel, GossipAddress: "a:1",
	}}}}
}

// commit places a batch in each of some partitions.
func (h *holder) commit(partitions int, row func(i int) segment.Row) {
	if h.session == 0 {
		h.session = h.do(h.login(0)).Login.GetSession()
	}
	const rows = segment.MaxRows / 2 // a manifest also has a limit in bytes
	for at := 0; at < partitions; at += rows {
		m := segment.Manifest{Size: math.MaxInt32}
		for i := at; i < min(at+rows, partitions); i++ {
			r := row(i)
			r.Position, r.Length, r.Records = uint32(100+1000*(i-at)), 100, max(r.Records, 1)
			m.Rows = append(m.Rows, r)
		}
		h.sequence++
		h.now++
		reply := h.do(&controlpb.Command{Op: &controlpb.Command_Commit{Commit: &controlpb.CommitRequest{
			Session: h.session, Share: topic.DefaultShare, Sequence: h.sequence, After: h.sequence - 1, Acked: h.sequence - 1, Nonce: make([]byte, 12), Manifest: segment.AppendManifest(nil, &m),
		}}}).Reply
		for _, a := range reply.Answers {
			if a.Verdict != segment.Placed {
				h.fail(fmt.Errorf("a batch is answered with code %d", a.Code))
			}
		}
		if len(reply.Answers) != len(m.Rows) {
			h.fail(fmt.Errorf("commit %d has outcome %d", h.sequence, reply.Outcome))
		}
	}
}

func plain(n, partition int) segment.Row {
	return segment.Row{Partition: topic.Partition{Topic: topicNumber(n), Index: int32(partition)}, Producer: segment.Producer{ID: segment.NoProducer}}
}

// access measures a cluster with many grants, bindings and sessions.
func (h *holder) access() {
	grant := func(i int) *controlpb.Command {
		return h.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{PutGrant: &controlpb.Grant{
			Name: fmt.Sprint("grant-", i), Group: "prod", Share: topic.DefaultShare, Access: controlpb.RoleProduce, Topic: fmt.Sprintf("topic-%06d", i)}}})
	}
	binding := func(i int) *controlpb.Command {
		b := &controlpb.Binding{Name: fmt.Sprint("binding-", i), Group: "prod", Roles: []string{controlpb.RoleProduce, controlpb.RoleFetch, controlpb.RoleJobs},
			IdPrefixes: []string{access.AnyID}, Match: &controlpb.Match{Method: access.MethodMTLS, Uri: fmt.Sprint("spiffe://x/", i)}, Admin: i == 0}
		return h.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutBinding{PutBinding: b}})
	}
	for i := range h.sizes.Sessions - 1 {
		h.do(h.login(i))
	}
	h.command("log in", h.sizes.Sessions, h.login(h.sizes.Sessions))
	h.read("gossip addresses of agents (every 500 ms)", h.sizes.Sessions, func(s *control.State, visited func(int)) {
		for range s.ActiveSessions() {
			visited(1)
		}
	})
	for i := range h.sizes.Grants - 1 {
		h.do(grant(i))
	}
	h.command("put a grant", h.sizes.Grants, grant(h.sizes.Grants))
	h.command("put the first binding: all agents must log in", h.sizes.Sessions, binding(0))
	for i := range h.sizes.Bindings - 2 {
		h.do(binding(i + 1))
	}
	h.command("put a binding", h.sizes.Bindings, binding(h.sizes.Bindings))
	who := access.Caller{Agent: "a", Binding: "binding-0", Group: "prod", Roles: []string{controlpb.RoleProduce}}
	h.look("one decision about a topic", h.sizes.Grants, func(s *control.State) {
		call := access.Call{Kind: access.CallCommit, Share: topic.DefaultShare, Topic: "topic-000007"}
		if d := s.Allow(who, call); !d.Allowed {
			h.fail(fmt.Errorf("a grant is not found: %s", d.Reason))
		}
	})
	h.read("log in: find the binding of an identity", h.sizes.Bindings, func(s *control.State, visited func(int)) {
		for range s.Bindings() {
			visited(1)
		}
	})
	h.look("all grants and bindings", h.sizes.Grants+h.sizes.Bindings, func(s *control.State) { s.DescribeAccessConfig() })
	h.command("revoke a role of a group", h.sizes.Grants+h.sizes.Bindings, h.change(&controlpb.WallChange{Change: &controlpb.WallChange_RevokeRole{RevokeRole: &controlpb.RevokeRole{Group: "prod", Role: controlpb.RoleProduce}}}))
}

// topics measures a cluster with many topics, one of which has many partitions.
func (h *holder) topics() {
	h.command("create a topic", h.sizes.Wide, creation(0, h.sizes.Wide))
	h.measure("commit the largest segments", h.sizes.Wide, segment.MaxRows, func() {
		h.commit(h.sizes.Wide, func(i int) segment.Row { return plain(0, i) })
	})
	for i := range h.sizes.Topics {
		h.do(creation(i+1, 9))
	}
	h.read("Metadata of everything", h.sizes.Topics, func(s *control.State, visited func(int)) {
		for t := range s.Topics() {
			s.Allow(access.Caller{Open: true, Group: "prod"}, access.Call{Kind: access.CallTopics, Topic: t.Name, Share: t.Share})
			visited(1)
		}
	})
	h.ask("DescribeLogDirs of everything", 9*h.sizes.Topics+h.sizes.Wide, kmsg.NewPtrDescribeLogDirsRequest(), 4)
	id := topicNumber(0)
	h.command("change the configs of a topic", h.sizes.Wide, &controlpb.Command{Op: &controlpb.Command_AlterTopicConfig{AlterTopicConfig: &controlpb.AlterTopicConfigCommand{
		Id: id[:], Config: map[string]string{"retention.ms": "86400000"}}}})
	limits := base.DefaultLimits()
	limits.AnswersKept += time.Second
	h.command("elect a leader with other limits", 9*h.sizes.Topics+h.sizes.Wide, &controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 2, Rules: control.Rules, Node: "1", Limits: limits.Proto()}}})
	h.look("begin a snapshot", 9*h.sizes.Topics+h.sizes.Wide, func(s *control.State) { s.Snapshot().Release() })
	h.command("delete a topic", h.sizes.Wide, &controlpb.Command{Op: &controlpb.Command_DeleteTopic{DeleteTopic: &controlpb.DeleteTopicCommand{Id: id[:]}}})
	h.look("the size of a deleted topic", h.sizes.Wide, func(s *control.State) {
		for range s.DeletedTopics() {
		}
	})
	h.command("restore a topic", h.sizes.Wide, &controlpb.Command{Op: &controlpb.Command_RestoreTopic{RestoreTopic: &controlpb.RestoreTopicCommand{Id: id[:]}}})
	h.do(&controlpb.Command{Op: &controlpb.Command_DeleteTopic{DeleteTopic: &controlpb.DeleteTopicCommand{Id: id[:]}}})
	h.command("purge a deleted topic", h.sizes.Wide, &controlpb.Command{Op: &controlpb.Command_PurgeTopic{PurgeTopic: &controlpb.PurgeTopicCommand{Id: id[:]}}})
	h.ticks("free its partitions", h.sizes.Wide)
}

// index measures a partition with many index entries.
func (h *holder) index() {
	h.do(creation(0, 2))
	p := topic.Partition{Topic: topicNumber(0)}
	first := h.now
	h.commit(h.sizes.Entries, func(i int) segment.Row {
		r := plain(0, 0)
		r.MaxTimestamp = first + int64(i)
		return r
	})
	for what, ts := range map[string]int64{"ListOffsets by time": first + int64(h.sizes.Entries) - 1, "ListOffsets for the greatest timestamp": segment.TimestampMax} {
		h.look(what, h.sizes.Entries, func(s *control.State) {
			if f := s.FindOffset(segment.OffsetQuery{Partition: p, Timestamp: ts}); f.Offset == topic.NoOffset {
				h.fail(fmt.Errorf("%s finds nothing", what))
			}
		})
	}
	h.look("the locations of history", control.MaxPlanLocations, func(s *control.State) { s.Plan(p, 0, math.MaxInt64) })
	chooser := control.NewCompactions(compact.Default())
	h.measure("choose a compaction", h.sizes.Entries, paced.AtOnce, func() {
		chooser.Next(h.Peek, control.Worker{Session: h.session, Memory: 1 << 30, Logs: true}, h.now+time.Hour.Milliseconds())
	})
	id := topicNumber(0)
	h.command("DeleteRecords", h.sizes.Entries, &controlpb.Command{Op: &controlpb.Command_DeleteRecords{DeleteRecords: &controlpb.DeleteRecordsCommand{
		Partition: &controlpb.Partition{TopicId: id[:]}, Offset: segment.TimestampLatest}}})
	h.ticks("free the index entries", h.sizes.Entries)
}

// producers measures idempotent producers that write to many partitions.
func (h *holder) producers() {
	h.do(creation(0, h.sizes.Spread))
	for range h.sizes.Producers {
		id := h.do(&controlpb.Command{Op: &controlpb.Command_InitProducer{InitProducer: &controlpb.InitProducerCommand{ProducerId: -1, Epoch: -1, Group: "prod"}}}).ProducerID
		h.commit(h.sizes.Spread, func(i int) segment.Row {
			r := plain(0, i)
			r.Producer = segment.Producer{ID: id}
			return r
		})
	}
	r := kmsg.NewPtrDescribeProducersRequest()
	rt := kmsg.NewDescribeProducersRequestTopic()
	rt.Topic = "topic-000000"
	for i := range h.sizes.Spread {
		rt.Partitions = append(rt.Partitions, int32(i))
	}
	r.Topics = append(r.Topics, rt)
	h.ask("DescribeProducers", h.sizes.Producers*h.sizes.Spread, r, 0)
	h.now += 25 * time.Hour.Milliseconds()
	h.ticks("forget idle producers", h.sizes.Producers*h.sizes.Spread)
}

// transactions measures transactional ids with open transactions in one partition, and one with many partitions.
func (h *holder) transactions() {
	h.do(creation(0, 1))
	h.do(creation(1, h.sizes.Wide))
	h.do(h.login(0)) // transactions need agents that support them
	begin := func(name string) control.Result {
		return h.do(&controlpb.Command{Op: &controlpb.Command_InitTransactions{InitTransactions: &controlpb.InitTransactionsCommand{Id: name, Group: "prod", TimeoutMs: 60_000, ProducerId: -1, Epoch: -1}}})
	}
	end := func(name string, p control.Result, commit bool) *controlpb.Command {
		return &controlpb.Command{Op: &controlpb.Command_EndTransaction{EndTransaction: &controlpb.EndTransactionCommand{Id: name, ProducerId: p.ProducerID, Epoch: int32(p.ProducerEpoch), Commit: commit, Renew: true}}}
	}
	writers := make([]control.Result, h.sizes.Transactions)
	for i := range writers {
		writers[i] = begin(fmt.Sprint("id-", i))
	}
	h.commit(len(writers), func(i int) segment.Row {
		r := plain(0, 0)
		r.Producer, r.Transaction = segment.Producer{ID: writers[i].ProducerID, Epoch: writers[i].ProducerEpoch}, segment.EpochTransaction
		return r
	})
	h.ask("ListTransactions", h.sizes.Transactions, kmsg.NewPtrListTransactionsRequest(), 2)
	timeouts := control.NewTransactionTimeouts()
	h.read("timeouts of open transactions (every second)", h.sizes.Transactions, func(s *control.State, visited func(int)) { timeouts.Late(s, 0, visited) })
	h.command("abort a transaction beside others in the partition", h.sizes.Transactions, end("id-7", writers[7], false))
	wide := begin("wide")
	h.commit(h.sizes.Wide, func(i int) segment.Row {
		r := plain(1, i)
		r.Producer, r.Transaction = segment.Producer{ID: wide.ProducerID, Epoch: wide.ProducerEpoch}, segment.EpochTransaction
		return r
	})
	h.command("commit a transaction with many partitions", h.sizes.Wide, end("wide", wide, true))
}

// groups measures consumer groups with offsets.
func (h *holder) groups() {
	parts := h.sizes.Wide
	topics := max(1, h.sizes.Offsets/parts)
	for i := range topics {
		h.do(creation(i, parts))
	}
	commit := func(group string, n, from, to int) {
		id := topicNumber(n)
		c := &controlpb.CommitOffsetsCommand{}
		for i := from; i < to; i++ {
			c.Offsets = append(c.Offsets, &controlpb.GroupOffset{Group: group, TopicId: id[:], Partition: int32(i), Offset: 0})
		}
		for _, code := range h.do(&controlpb.Command{Op: &controlpb.Command_CommitOffsets{CommitOffsets: c}}).Codes {
			if code != 0 {
				h.fail(fmt.Errorf("an offset is refused with code %d", code))
			}
		}
	}
	for n := range topics {
		for at := 0; at < parts; at += 100 {
			commit("wide", n, at, min(at+100, parts))
		}
	}
	for i := range h.sizes.Groups {
		commit(fmt.Sprint("group-", i), 0, 0, min(30, parts))
	}
	h.ask("ListGroups", h.sizes.Groups, kmsg.NewPtrListGroupsRequest(), 5)
	r := kmsg.NewPtrOffsetFetchRequest()
	g := kmsg.NewOffsetFetchRequestGroup()
	g.Group = "wide"
	r.Groups = append(r.Groups, g)
	h.ask("OffsetFetch of a whole group", topics*parts, r, 9)
	h.measure("the lag of all groups", h.sizes.Groups, paced.AtOnce, func() {
		var lags control.GroupLags
		for done := false; !done; {
			h.Peek(func(s *control.State) { done = lags.Next(s, func(control.GroupLag) {}) })
		}
	})
	id := topicNumber(topics - 1)
	h.command("delete a topic with committed offsets", parts, &controlpb.Command{Op: &controlpb.Command_DeleteTopic{DeleteTopic: &controlpb.DeleteTopicCommand{Id: id[:]}}})
	some := kmsg.NewPtrOffsetDeleteRequest()
	some.Group, some.Topics = "wide", []kmsg.OffsetDeleteRequestTopic{{Topic: "topic-000000"}}
	for i := range parts {
		some.Topics[0].Partitions = append(some.Topics[0].Partitions, kmsg.OffsetDeleteRequestTopicPartition{Partition: int32(i)})
	}
	h.askToChange("OffsetDelete", parts, some, 0)
	if g, _ := h.state.Group("wide"); g.Offsets != (topics-2)*parts {
		h.fail(fmt.Errorf("OffsetDelete has left %d offsets", g.Offsets))
	}
	h.askToChange("DeleteGroups", (topics-2)*parts, &kmsg.DeleteGroupsRequest{Groups: []string{"wide"}}, 2)
	if _, exists := h.state.Group("wide"); exists {
		h.fail(errors.New("DeleteGroups has left the group"))
	}
	h.now += 2 * base.DefaultLimits().OffsetsRetention.Milliseconds()
	h.ticks("expire offsets", h.sizes.Groups*min(30, parts))
}
