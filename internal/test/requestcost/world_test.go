package requestcost

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"log/slog"
	"net"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/node"
	"github.com/isthmusdata/isthmus/control/tunnel"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// partitions is the size of the topic.
const partitions = 100

// world is a control node and an agent with a topic, a consumer group and a transaction "t", a group "c" of the consumer protocol, and a
// share group "s". Each has something large to tell.
type world struct {
	address string
	conn    net.Conn // nil: the agent has closed it

	topicID  [16]byte
	member   string // of the consumer group
	producer int64  // of the transaction
	batch    []byte

	snapshot []byte
	limits   base.Limits
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newWorld(t *testing.T) *world {
	ctx, dir, log := context.WithoutCancel(t.Context()), t.TempDir(), slog.New(slog.DiscardHandler)
	config := node.Default()
	config.TrustAgents = true
	config.Raft.Dir, config.Listen, config.HTTP = filepath.Join(dir, "control"), "127.0.0.1:0", ""
	config.BucketURL, config.Tunnel.Coordinator.InitialRebalanceDelay = "file://"+filepath.Join(dir, "bucket"), 0
	config.SecretsKey = filepath.Join(dir, "secrets.key") // without one, no request would create a user
	n, err := node.Start(ctx, config, node.Deps{Log: log, Registry: prometheus.NewRegistry()})
	must(t, err)
	t.Cleanup(func() { must(t, n.Stop(ctx)) })
	must(t, n.Server().WaitReady(ctx))

	a := agent.Default()
	a.Group, a.Roles, a.Login.Addresses = "all", []string{"produce", "fetch"}, []string{n.Server().Addr().String()}
	a.Kafka, a.Gossip, a.HTTP, a.Produce.FlushInterval = freeport.Of(t), "127.0.0.1:0", "", 25*time.Millisecond
	a.Broker.CallTimeout = 5 * time.Minute // a busy machine must not change the answers
	must(t, a.Validate())
	running, err := agent.Start(ctx, a, agent.Deps{Log: log, Registry: prometheus.NewRegistry()})
	must(t, err)
	t.Cleanup(running.Kill)

	w := &world{address: a.Kafka, batch: recordtest.Batch(recordtest.Options{Time: time.Now().UnixMilli()})}
	w.furnish(t)
	var snapshot *control.Snapshot
	n.Server().Peek(func(s *control.State) { snapshot, w.limits = s.Snapshot(), s.Limits() })
	defer snapshot.Release()
	var b bytes.Buffer
	_, err = snapshot.WriteTo(&b)
	must(t, err)
	w.snapshot = b.Bytes()
	return w
}

func (w *world) furnish(t *testing.T) {
	large := strings.Repeat("x", 4000)
	plain := func(key kmsg.Key, version int16) shape { return shape{key: key.Int16(), version: version} }
	send := func(req kmsg.Request) kmsg.Response {
		t.Helper()
		body, err := w.ask(req.Key(), req.GetVersion(), req.AppendTo(nil))
		must(t, err)
		resp := decode(t, req, body)
		if code := firstError(resp); code != 0 {
			t.Fatalf("%s: error %d", kmsg.NameForKey(req.Key()), code)
		}
		return resp
	}
	create := &kmsg.CreateTopicsRequest{Version: 7, Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "t", NumPartitions: partitions, ReplicationFactor: 1}}}
	w.topicID = send(create).(*kmsg.CreateTopicsResponse).Topics[0].TopicID

	produce := w.build(plain(kmsg.Produce, 9)).(*kmsg.ProduceRequest)
	for range 20 {
		id := send(&kmsg.InitProducerIDRequest{ProducerID: -1, ProducerEpoch: -1}).(*kmsg.InitProducerIDResponse).ProducerID
		produce.Topics[0].Partitions[0].Records = recordtest.Batch(recordtest.Options{Idempotent: true, ProducerID: id, Size: 200, Time: time.Now().UnixMilli()})
		send(produce)
	}

	join := w.build(shape{key: kmsg.JoinGroup.Int16(), version: 3, text: ".Protocols.Metadata", value: large})
	w.member = send(join).(*kmsg.JoinGroupResponse).MemberID
	send(w.build(shape{key: kmsg.SyncGroup.Int16(), version: 3, text: ".GroupAssignment.MemberAssignment", value: large}))
	send(w.build(shape{key: kmsg.OffsetCommit.Int16(), version: 8, text: ".Topics.Partitions.Metadata", value: large}))
	send(w.build(plain(kmsg.ConsumerGroupHeartbeat, 1)))
	send(w.build(plain(kmsg.ShareGroupHeartbeat, 1)))

	w.producer = send(w.build(plain(kmsg.InitProducerID, 2))).(*kmsg.InitProducerIDResponse).ProducerID
	send(w.build(shape{key: kmsg.AddPartitionsToTxn.Int16(), version: 3, list: ".Topics.Partitions", entries: partitions, different: true}))
}

// errClosed is the agent's answer to some requests.
var errClosed = errors.New("the agent has closed the connection")

// ask sends a request to the agent.
func (w *world) ask(key, version int16, body []byte) (_ []byte, err error) {
	if w.conn == nil {
		if w.conn, err = net.Dial("tcp", w.address); err != nil {
			return nil, err
		}
	}
	head := header(key, version)
	binary.BigEndian.PutUint32(head, uint32(len(head)-4+len(body)))
	var size uint32
	_, err = (&net.Buffers{head, body}).WriteTo(w.conn)
	if err != nil || binary.Read(w.conn, binary.BigEndian, &size) != nil {
		w.hangUp()
		return nil, errClosed
	}
	answer := make([]byte, size)
	if _, err := io.ReadFull(w.conn, answer); err != nil {
		return nil, err
	}
	if flexible(key, version) && key != kmsg.ApiVersions.Int16() {
		return answer[5:], nil
	}
	return answer[4:], nil
}

// header returns what precedes a request's body. The first four bytes are for the length.
func header(key, version int16) []byte {
	head := []byte{0, 0, 0, 0, byte(key >> 8), byte(key), 0, byte(version), 0, 0, 0, 1, 0, 1, 'c'}
	if flexible(key, version) {
		head = append(head, 0)
	}
	return head
}

func flexible(key, version int16) bool {
	req := kmsg.RequestForKey(key)
	req.SetVersion(version)
	return req.IsFlexible()
}

func (w *world) hangUp() {
	if w.conn != nil {
		w.conn.Close()
		w.conn = nil
	}
}

// openShareSession starts the session that ShareFetch and ShareAcknowledge continue, if the next request is one of these.
func (w *world) openShareSession(t *testing.T, next int16) {
	if next != kmsg.ShareFetch.Int16() && next != kmsg.ShareAcknowledge.Int16() {
		return
	}
	req := &kmsg.ShareFetchRequest{Version: 1, GroupID: new("s"), MemberID: new("m")}
	_, err := w.ask(req.Key(), req.Version, req.AppendTo(nil))
	must(t, err)
}

// work counts what a request does while others wait for the state, in objects that it allocates.
type work struct {
	read, longestRead uint64 // in all holds of the lock, and in one
	applied           uint64 // by all its commands
	proposals         int    // each waits for the disks of a quorum
}

// backend is a copy of the world's state for a tunnel, which shows what happens under its lock.
type backend struct {
	tunnel *tunnel.Tunnel

	mu      sync.Mutex
	state   *control.State
	objects func() uint64 // allocated so far
	work    work
}

const superUser = "User:root"

// newTunnel returns a tunnel to a copy of the state, in which ACLs deny everything to the agent's clients except superUser.
func (w *world) newTunnel(t *testing.T, objects func() uint64) *backend {
	state, err := control.ReadState(bytes.NewReader(w.snapshot), w.limits)
	must(t, err)
	b := &backend{state: state, objects: objects}
	change := &controlpb.ClientRulesChange{Group: "all", Mode: new(int32(acl.On)), AddSuperUsers: []string{superUser}, Force: true}
	if r := state.Apply(&controlpb.Command{Op: &controlpb.Command_Acls{Acls: &controlpb.AclsCommand{Change: change}}}); r.Code != 0 {
		t.Fatalf("turn the authorizer on: %s", r.Reason)
	}
	config := tunnel.Default()
	config.Coordinator.InitialRebalanceDelay = 0
	tn := tunnel.New(b, config, slog.New(slog.DiscardHandler))
	must(t, tn.Elected(t.Context()))
	t.Cleanup(tn.Resigned)
	b.tunnel = tn
	b.takeWork()
	return b
}

func (b *backend) call(who caller, key, version int16, body []byte) ([]byte, error) {
	answer, err := b.tunnel.Call(context.Background(), who.agent, &controlpb.CallRequest{Key: int32(key), Version: int32(version), Body: body, Principal: who.principal})
	return answer.GetBody(), err
}

func (b *backend) Peek(read func(*control.State)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	before := b.objects()
	read(b.state)
	n := b.objects() - before
	b.work.read, b.work.longestRead = b.work.read+n, max(b.work.longestRead, n)
}

func (b *backend) View(_ context.Context, read func(*control.State)) error {
	b.Peek(read)
	return nil
}

func (b *backend) Propose(_ context.Context, commands ...*controlpb.Command) (results []control.Result, _ error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	before := b.objects()
	for _, c := range commands {
		c.Time = b.state.Time()
		results = append(results, b.state.Apply(c))
	}
	b.work.applied += b.objects() - before
	b.work.proposals++
	return results, nil
}

// takeWork returns the work since its last call.
func (b *backend) takeWork() (w work) {
	b.mu.Lock()
	defer b.mu.Unlock()
	w, b.work = b.work, work{}
	return w
}
