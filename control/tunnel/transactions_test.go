package tunnel

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/cockroachdb/datadriven"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// TestTransactions runs the scripts of testdata/transactions. Their topics are a and b with two partitions each. Every line is a
// request of a client, and its output is the answer's error codes and what else it says. The answers are those of Apache Kafka 4.3.1,
// except where a script says what Kafka does.
//
//	init ID [timeout=60000] [pid=ID]                InitProducerId. The script remembers the producer id and epoch.
//	                                                pid: of a process that continues with the id and epoch of an id
//	add ID T/P …                                    AddPartitionsToTxn
//	group ID GROUP                                  AddOffsetsToTxn
//	hold ID GROUP T/P@OFFSET … [member] [generation=N]   TxnOffsetCommit; member: of the one that joined
//	end ID commit|abort                             EndTxn. The script remembers the epoch that the answer has
//	produce ID T/P                                  a batch, as the agent commits it for newer clients
//	join GROUP                                      a consumer joins and becomes the only member
//	offsets GROUP T/P … [stable]                    OffsetFetch
//	move GROUP T/P@OFFSET …                         OffsetCommit of an operator's tool
//	forget GROUP T/P …                              OffsetDelete
//	drop GROUP                                      DeleteGroups
//	describe ID …                                   DescribeTransactions
//	list [states=A,B] [pid=ID] [longer=MS] [like=RE]     ListTransactions
//	producers T/P                                   DescribeProducers
//	markers ID abort|commit T/P                     WriteTxnMarkers, as kafka-transactions abort sends it
//	expire ID                                       the time of the open transaction is over
//
// Each takes v= for the version of the request, and less= for an epoch that is lower than the remembered one by so much. - is
// an empty name.
func TestTransactions(t *testing.T) {
	datadriven.Walk(t, "testdata/transactions", func(t *testing.T, path string) {
		w := newTransactions(t)
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			var out strings.Builder
			for line := range strings.Lines(d.Input) {
				fmt.Fprintln(&out, w.run(t, strings.TrimSpace(line)))
			}
			return out.String()
		})
	})
}

// transactions is a cluster with transactional producers.
type transactions struct {
	*stored
	send      func(context.Context, kmsg.Request) (kmsg.Response, error)
	topics    map[string]topic.ID
	producers map[string]segment.Producer // by transactional id
	members   map[string]string           // by consumer group
}

func newTransactions(t testing.TB) *transactions {
	s := newStored(t)
	w := &transactions{stored: s, send: s.ask, topics: map[string]topic.ID{}, producers: map[string]segment.Producer{}, members: map[string]string{}}
	for _, name := range []string{"a", "b"} {
		w.topics[name] = s.topic(t, name, 2)
	}
	return w
}

// words are the parts of a line: a command, its arguments, and options.
type words struct {
	command string
	args    []string
	options map[string]string
}

func split(line string) words {
	w := words{options: map[string]string{}}
	for i, word := range strings.Fields(line) {
		switch name, value, is := strings.Cut(word, "="); {
		case i == 0:
			w.command = word
		case is:
			w.options[name] = value
		case word == "-":
			w.args = append(w.args, "")
		default:
			w.args = append(w.args, word)
		}
	}
	return w
}

func (w words) number(t testing.TB, name string, otherwise int64) int64 {
	t.Helper()
	if _, given := w.options[name]; !given {
		return otherwise
	}
	return parse(t, w.options[name])
}

func (w words) has(word string) bool { return slices.Contains(w.args, word) }

func parse(t testing.TB, s string) int64 {
	t.Helper()
	n, err := strconv.ParseInt(s, 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// place is a partition, and an offset of it if there is one.
type place struct {
	topic     string
	partition int32
	offset    int64
}

func (w words) places(t testing.TB) (all []place) {
	for _, a := range w.args {
		name, rest, is := strings.Cut(a, "/")
		if !is {
			continue
		}
		partition, offset, _ := strings.Cut(rest, "@")
		p := place{topic: name, partition: int32(parse(t, partition))}
		if offset != "" {
			p.offset = parse(t, offset)
		}
		all = append(all, p)
	}
	return all
}

// byTopic groups places in the order in which their topics come first.
func byTopic(all []place) (names []string, of map[string][]place) {
	of = map[string][]place{}
	for _, p := range all {
		if of[p.topic] == nil {
			names = append(names, p.topic)
		}
		of[p.topic] = append(of[p.topic], p)
	}
	return names, of
}

func indexes(all []place) (is []int32) {
	for _, p := range all {
		is = append(is, p.partition)
	}
	return is
}

func (w *transactions) run(t *testing.T, line string) string {
	x := split(line)
	do, known := map[string]func(*testing.T, words) string{
		"init": w.initProducer, "add": w.add, "group": w.addGroup, "hold": w.hold, "end": w.end, "produce": w.produce, "join": w.joinGroup, "offsets": w.offsets,
		"move": w.move, "forget": w.forget, "drop": func(t *testing.T, x words) string { return fmt.Sprintf("code %d", w.deleteGroup(t, x.args[0])) },
		"describe": w.describe, "list": w.list, "producers": w.producersOf, "markers": w.markers, "expire": w.expire,
	}[x.command]
	if !known {
		t.Fatalf("no such command: %s", line)
	}
	return do(t, x)
}

// request sends req in the version of the line, or the latest one.
func (w *transactions) request(t *testing.T, x words, req kmsg.Request) kmsg.Response {
	t.Helper()
	highest := w.latest(req.Key())
	req.SetVersion(int16(x.number(t, "v", int64(highest))))
	resp, err := w.send(t.Context(), req)
	if err != nil {
		t.Fatalf("%s version %d: %v", kmsg.NameForKey(req.Key()), req.GetVersion(), err)
	}
	return resp
}

// who returns the producer of a line.
func (w *transactions) who(t *testing.T, x words) (id string, producer int64, epoch int16) {
	p, known := w.producers[x.args[0]]
	if !known {
		p = segment.Producer{ID: 1 << 40}
	}
	return x.args[0], p.ID, p.Epoch - int16(x.number(t, "less", 0))
}

func (w *transactions) initProducer(t *testing.T, x words) string {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.TransactionalID, req.TransactionTimeoutMillis = &x.args[0], int32(x.number(t, "timeout", 60_000))
	if of, given := x.options["pid"]; given {
		req.ProducerID, req.ProducerEpoch = w.producers[of].ID, w.producers[of].Epoch-int16(x.number(t, "less", 0))
	}
	resp := w.request(t, x, req).(*kmsg.InitProducerIDResponse)
	if resp.ErrorCode != 0 {
		return fmt.Sprintf("code %d", resp.ErrorCode)
	}
	w.producers[x.args[0]] = segment.Producer{ID: resp.ProducerID, Epoch: resp.ProducerEpoch}
	return fmt.Sprintf("epoch %d", resp.ProducerEpoch)
}

func (w *transactions) add(t *testing.T, x words) string {
	req := kmsg.NewPtrAddPartitionsToTxnRequest()
	req.TransactionalID, req.ProducerID, req.ProducerEpoch = w.who(t, x)
	names, of := byTopic(x.places(t))
	for _, name := range names {
		req.Topics = append(req.Topics, kmsg.AddPartitionsToTxnRequestTopic{Topic: name, Partitions: indexes(of[name])})
	}
	var out []string
	for _, at := range w.request(t, x, req).(*kmsg.AddPartitionsToTxnResponse).Topics {
		for _, p := range at.Partitions {
			out = append(out, fmt.Sprintf("%s/%d:%d", at.Topic, p.Partition, p.ErrorCode))
		}
	}
	return strings.Join(out, " ")
}

func (w *transactions) addGroup(t *testing.T, x words) string {
	req := kmsg.NewPtrAddOffsetsToTxnRequest()
	req.TransactionalID, req.ProducerID, req.ProducerEpoch = w.who(t, x)
	req.Group = x.args[1]
	return fmt.Sprintf("code %d", w.request(t, x, req).(*kmsg.AddOffsetsToTxnResponse).ErrorCode)
}

func (w *transactions) hold(t *testing.T, x words) string {
	req := kmsg.NewPtrTxnOffsetCommitRequest()
	req.TransactionalID, req.ProducerID, req.ProducerEpoch = w.who(t, x)
	req.Group, req.Generation = x.args[1], int32(x.number(t, "generation", -1))
	if x.has("member") {
		req.MemberID = w.members[req.Group]
	}
	names, of := byTopic(x.places(t))
	for _, name := range names {
		rt := kmsg.TxnOffsetCommitRequestTopic{Topic: name}
		for _, p := range of[name] {
			rt.Partitions = append(rt.Partitions, kmsg.TxnOffsetCommitRequestTopicPartition{Partition: p.partition, Offset: p.offset, LeaderEpoch: -1})
		}
		req.Topics = append(req.Topics, rt)
	}
	var out []string
	for _, at := range w.request(t, x, req).(*kmsg.TxnOffsetCommitResponse).Topics {
		for _, p := range at.Partitions {
			out = append(out, fmt.Sprintf("%s/%d:%d", at.Topic, p.Partition, p.ErrorCode))
		}
	}
	return strings.Join(out, " ")
}

func (w *transactions) end(t *testing.T, x words) string {
	req := kmsg.NewPtrEndTxnRequest()
	req.TransactionalID, req.ProducerID, req.ProducerEpoch = w.who(t, x)
	req.Commit = x.args[1] == "commit"
	resp := w.request(t, x, req).(*kmsg.EndTxnResponse)
	switch {
	case resp.ErrorCode != 0:
		return fmt.Sprintf("code %d", resp.ErrorCode)
	case resp.Version < 5:
		return "ok"
	}
	w.producers[x.args[0]] = segment.Producer{ID: resp.ProducerID, Epoch: resp.ProducerEpoch}
	return fmt.Sprintf("epoch %d", resp.ProducerEpoch)
}

func (w *transactions) produce(t *testing.T, x words) string {
	_, producer, epoch := w.who(t, x)
	p := x.places(t)[0]
	manifest := segment.Manifest{Size: 200, Rows: []segment.Row{{
		Partition: topic.Partition{Topic: w.topics[p.topic], Index: p.partition}, Position: 20, Length: 100, Records: 1, MaxTimestamp: 5,
		Producer: segment.Producer{ID: producer, Epoch: epoch, First: int32(x.number(t, "seq", 0)), Last: int32(x.number(t, "seq", 0))}, Transaction: segment.EpochTransaction,
	}}}
	w.sequence++
	results, err := w.m.Propose(t.Context(), &controlpb.Command{Op: &controlpb.Command_Commit{Commit: &controlpb.CommitRequest{
		Session: w.session, Share: "default", Sequence: w.sequence, After: w.sequence - 1, Nonce: make([]byte, 12), Manifest: segment.AppendManifest(nil, &manifest),
	}}})
	if err != nil || len(results[0].Reply.Answers) != 1 {
		t.Fatalf("commit a batch: %+v, %v", results, err)
	}
	return fmt.Sprintf("code %d", results[0].Reply.Answers[0].Code)
}

// joinGroup joins as older clients do, which need no round for a member id.
func (w *transactions) joinGroup(t *testing.T, x words) string {
	join := kmsg.NewPtrJoinGroupRequest()
	join.Group, join.SessionTimeoutMillis, join.RebalanceTimeoutMillis, join.ProtocolType = x.args[0], 30_000, 30_000, "consumer"
	join.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription("a")}}
	x.options["v"] = "3"
	joined := w.request(t, x, join).(*kmsg.JoinGroupResponse)
	sync := kmsg.NewPtrSyncGroupRequest()
	sync.Group, sync.MemberID, sync.Generation = x.args[0], joined.MemberID, joined.Generation
	sync.GroupAssignment = []kmsg.SyncGroupRequestGroupAssignment{{MemberID: joined.MemberID}}
	w.members[x.args[0]] = joined.MemberID
	return fmt.Sprintf("generation %d code %d", joined.Generation, w.request(t, x, sync).(*kmsg.SyncGroupResponse).ErrorCode)
}

func (w *transactions) offsets(t *testing.T, x words) string {
	req := kmsg.NewPtrOffsetFetchRequest()
	req.RequireStable = x.has("stable")
	names, of := byTopic(x.places(t))
	g := kmsg.OffsetFetchRequestGroup{Group: x.args[0], MemberEpoch: -1}
	for _, name := range names {
		req.Topics = append(req.Topics, kmsg.OffsetFetchRequestTopic{Topic: name, Partitions: indexes(of[name])})
		g.Topics = append(g.Topics, kmsg.OffsetFetchRequestGroupTopic{Topic: name, Partitions: indexes(of[name])})
	}
	req.Group, req.Groups = g.Group, []kmsg.OffsetFetchRequestGroup{g}
	resp := w.request(t, x, req).(*kmsg.OffsetFetchResponse)
	var out []string
	for _, at := range resp.Topics {
		for _, p := range at.Partitions {
			out = append(out, fmt.Sprintf("%s/%d@%d:%d", at.Topic, p.Partition, p.Offset, p.ErrorCode))
		}
	}
	for _, g := range resp.Groups {
		for _, at := range g.Topics {
			for _, p := range at.Partitions {
				out = append(out, fmt.Sprintf("%s/%d@%d:%d", at.Topic, p.Partition, p.Offset, p.ErrorCode))
			}
		}
	}
	return strings.Join(out, " ")
}

func (w *transactions) move(t *testing.T, x words) string {
	var codes []int16
	for _, p := range x.places(t) {
		req := kmsg.NewPtrOffsetCommitRequest()
		req.Group, req.Generation = x.args[0], -1
		req.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: p.topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Partition: p.partition, Offset: p.offset, LeaderEpoch: -1}}}}
		codes = append(codes, w.request(t, x, req).(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode)
	}
	return fmt.Sprintf("codes %v", codes)
}

func (w *transactions) forget(t *testing.T, x words) string {
	var codes []int16
	for _, p := range x.places(t) {
		req := kmsg.NewPtrOffsetDeleteRequest()
		req.Group = x.args[0]
		req.Topics = []kmsg.OffsetDeleteRequestTopic{{Topic: p.topic, Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{Partition: p.partition}}}}
		resp := w.request(t, x, req).(*kmsg.OffsetDeleteResponse)
		if resp.ErrorCode != 0 {
			return fmt.Sprintf("code %d", resp.ErrorCode)
		}
		codes = append(codes, resp.Topics[0].Partitions[0].ErrorCode)
	}
	return fmt.Sprintf("codes %v", codes)
}

func (w *transactions) describe(t *testing.T, x words) string {
	req := kmsg.NewPtrDescribeTransactionsRequest()
	req.TransactionalIDs = x.args
	var out []string
	for _, s := range w.request(t, x, req).(*kmsg.DescribeTransactionsResponse).TransactionStates {
		if s.ErrorCode != 0 {
			out = append(out, fmt.Sprintf("%s: code %d", s.TransactionalID, s.ErrorCode))
			continue
		}
		one := fmt.Sprintf("%s: %s epoch %d timeout %d", s.TransactionalID, s.State, s.ProducerEpoch, s.TimeoutMillis)
		if s.ProducerID != w.producers[s.TransactionalID].ID {
			one += " of another producer"
		}
		if s.StartTimestamp > 0 {
			one += " begun"
		}
		for _, at := range s.Topics {
			one += fmt.Sprintf(" %s%v", at.Topic, at.Partitions)
		}
		out = append(out, one)
	}
	return strings.Join(out, ", ")
}

func (w *transactions) list(t *testing.T, x words) string {
	req := kmsg.NewPtrListTransactionsRequest()
	if states, given := x.options["states"]; given {
		req.StateFilters = strings.Split(states, ",")
	}
	if id, given := x.options["pid"]; given {
		req.ProducerIDFilters = []int64{w.producers[id].ID}
	}
	req.DurationFilterMillis = x.number(t, "longer", -1)
	if like, given := x.options["like"]; given {
		req.TransactionalIDPattern = &like
	}
	resp := w.request(t, x, req).(*kmsg.ListTransactionsResponse)
	out := []string{fmt.Sprintf("code %d", resp.ErrorCode)}
	for _, s := range resp.TransactionStates {
		out = append(out, s.TransactionalID+"="+s.TransactionState)
	}
	if len(resp.UnknownStateFilters) > 0 {
		out = append(out, fmt.Sprintf("unknown %v", resp.UnknownStateFilters))
	}
	return strings.Join(out, " ")
}

func (w *transactions) producersOf(t *testing.T, x words) string {
	req := kmsg.NewPtrDescribeProducersRequest()
	names, of := byTopic(x.places(t))
	for _, name := range names {
		req.Topics = append(req.Topics, kmsg.DescribeProducersRequestTopic{Topic: name, Partitions: indexes(of[name])})
	}
	var out []string
	for _, at := range w.request(t, x, req).(*kmsg.DescribeProducersResponse).Topics {
		for _, p := range at.Partitions {
			one := fmt.Sprintf("%s/%d:%d", at.Topic, p.Partition, p.ErrorCode)
			for _, a := range p.ActiveProducers {
				one += fmt.Sprintf(" epoch %d last %d open %d", a.ProducerEpoch, a.LastSequence, a.CurrentTxnStartOffset)
			}
			out = append(out, one)
		}
	}
	return strings.Join(out, ", ")
}

func (w *transactions) markers(t *testing.T, x words) string {
	req := kmsg.NewPtrWriteTxnMarkersRequest()
	_, producer, epoch := w.who(t, x)
	m := kmsg.WriteTxnMarkersRequestMarker{ProducerID: producer, ProducerEpoch: epoch, Committed: x.args[1] == "commit"}
	names, of := byTopic(x.places(t))
	for _, name := range names {
		m.Topics = append(m.Topics, kmsg.WriteTxnMarkersRequestMarkerTopic{Topic: name, Partitions: indexes(of[name])})
	}
	req.Markers = append(req.Markers, m)
	var out []string
	for _, rm := range w.request(t, x, req).(*kmsg.WriteTxnMarkersResponse).Markers {
		for _, at := range rm.Topics {
			for _, p := range at.Partitions {
				out = append(out, fmt.Sprintf("%s/%d:%d", at.Topic, p.Partition, p.ErrorCode))
			}
		}
	}
	return strings.Join(out, " ")
}

func (w *transactions) expire(t *testing.T, x words) string {
	id, producer, epoch := w.who(t, x)
	w.m.must(t, &controlpb.Command{Op: &controlpb.Command_EndTransaction{EndTransaction: &controlpb.EndTransactionCommand{
		Id: id, ProducerId: producer, Epoch: int32(epoch), Expired: true,
	}}})
	return "ok"
}

// TestLateEndTxn: an agent gives up a request to end a transaction, and the client repeats it at another agent and begins the next
// transaction. Then the first request arrives. It must not end the next transaction, which has the same epoch.
func TestLateEndTxn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTransactions(t)
		say := func(want string, lines ...string) {
			t.Helper()
			for _, line := range lines[:len(lines)-1] {
				w.run(t, line)
			}
			if got := w.run(t, lines[len(lines)-1]); got != want {
				t.Errorf("%s: %s, want %s", lines[len(lines)-1], got, want)
			}
		}
		say("a/0:0", "init x v=4", "add x a/0 v=3")
		gate, late := make(chan struct{}), make(chan string)
		w.m.set(func() { w.m.gate = gate })
		go func() { late <- w.run(t, "end x commit v=4") }()
		synctest.Wait() // it has found the transaction, and is on its way to the log
		w.m.set(func() { w.m.gate = nil })
		say("ok", "end x commit v=4")
		say("a/1:0", "add x a/1 v=3")
		gate <- struct{}{}
		if got := <-late; got != "code 51" {
			t.Errorf("the late request: %s", got)
		}
		say("x: Ongoing epoch 0 timeout 60000 begun a[1]", "describe x")
	})
}

// TestLateCopyOfABeginFencesNobody delivers copies of a process's first request after the next process has begun.
func TestLateCopyOfABeginFencesNobody(t *testing.T) {
	w := newTransactions(t)
	begin := func(replaces *controlpb.ProducerEpoch) (next *controlpb.ProducerEpoch, p segment.Producer) {
		t.Helper()
		id := "x"
		req := kmsg.NewPtrInitProducerIDRequest()
		req.Version, req.TransactionalID, req.TransactionTimeoutMillis = 4, &id, 60_000
		got, err := w.Call(t.Context(), w.fixture.who, &controlpb.CallRequest{Key: int32(req.Key()), Version: 4, Body: req.AppendTo(nil), Checked: true, Replaces: replaces})
		if err != nil {
			t.Fatal(err)
		}
		if got.GetReplaces() != nil {
			return got.GetReplaces(), p
		}
		resp := kmsg.NewPtrInitProducerIDResponse()
		resp.Version = 4
		if err := resp.ReadFrom(got.GetBody()); err != nil || resp.ErrorCode != 0 {
			t.Fatalf("begin: code %d, %v", resp.ErrorCode, err)
		}
		return nil, segment.Producer{ID: resp.ProducerID, Epoch: resp.ProducerEpoch}
	}
	none, _ := begin(nil)
	first, _ := begin(none)
	if none == nil || none.GetProducerId() != -1 || first != nil {
		t.Fatalf("the first process replaces %v, and is then told to replace %v", none, first)
	}
	replaced, _ := begin(nil) // of a process whose client gives up before the second request arrives
	_, second := begin(replaced)
	for range 2 {
		again, late := begin(replaced)
		if again == nil || late != (segment.Producer{}) {
			t.Fatalf("a late copy has got %v", late)
		}
		if again.GetProducerId() != second.ID || again.GetEpoch() != int32(second.Epoch) {
			t.Errorf("the latest process has %v, and the late copy is told %v", second, again)
		}
	}
	begin(nil)
	if x, _ := w.m.state.Transaction("x"); x.Producer != second.ID || x.Epoch != second.Epoch {
		t.Errorf("the process has %v, and a late copy has changed that to %d/%d", second, x.Producer, x.Epoch)
	}
}
