package standby

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/standby/report"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/segmenttest"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	euURL, usURL = "s3://eu", "s3://us"
	ownMarker    = `{"cluster_id":"id"}`
)

var orders = topic.Partition{Topic: topic.ID{1}}

// bucket is a store whose requests a test can watch and spoil.
type bucket struct {
	*memstore.Store
	mu     sync.Mutex
	before func(request, key string) error
	read   func(key string, body []byte) // may change what a read returns
}

func (b *bucket) intercept(f func(request, key string) error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.before = f
}

func (b *bucket) check(request, key string) error {
	b.mu.Lock()
	f := b.before
	b.mu.Unlock()
	if f == nil {
		return nil
	}
	return f(request, key)
}

func (b *bucket) PutNew(ctx context.Context, key string, body [][]byte, crc uint32) error {
	if err := b.check("put", key); err != nil {
		return err
	}
	return b.Store.PutNew(ctx, key, body, crc)
}

func (b *bucket) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	if err := b.check("get", key); err != nil {
		return nil, err
	}
	body, err := b.Store.GetRange(ctx, key, position, length)
	if err == nil && b.read != nil {
		b.read(key, body)
	}
	return body, hide(err)
}

func (b *bucket) Head(ctx context.Context, key string) (objstore.Info, error) {
	if err := b.check("head", key); err != nil {
		return objstore.Info{}, err
	}
	info, err := b.Store.Head(ctx, key)
	return info, hide(err)
}

func (b *bucket) Multipart(ctx context.Context, key string) (objstore.Multipart, error) {
	if err := b.check("put", key); err != nil {
		return nil, err
	}
	u, err := b.Store.Multipart(ctx, key)
	return upload{u, b, key}, err
}

type upload struct {
	objstore.Multipart
	bucket *bucket
	key    string
}

func (u upload) Part(ctx context.Context, body [][]byte) error {
	if err := u.bucket.check("put", u.key); err != nil {
		return err
	}
	return u.Multipart.Part(ctx, body)
}

func (u upload) Complete(ctx context.Context) error {
	if err := u.bucket.check("put", u.key); err != nil {
		return err
	}
	return u.Multipart.Complete(ctx)
}

// hide answers as S3 does to a role that may list only a prefix.
func hide(err error) error {
	if errors.Is(err, objstore.ErrNotFound) {
		return objstore.ErrDenied
	}
	return err
}

func (b *bucket) List(ctx context.Context, prefix, after string, limit int) ([]objstore.Info, bool, error) {
	if err := b.check("list", prefix); err != nil {
		return nil, false, err
	}
	return b.Store.List(ctx, prefix, after, limit)
}

func (b *bucket) Delete(ctx context.Context, key string) error {
	if err := b.check("delete", key); err != nil {
		return err
	}
	return b.Store.Delete(ctx, key)
}

func (b *bucket) set(t testing.TB, key, text string) {
	t.Helper()
	must(t, put(t.Context(), b.Store, key, []byte(text)))
}

// get returns nil for a missing object.
func (b *bucket) get(key string) []byte {
	body, _ := b.Store.GetRange(context.Background(), key, 0, -1)
	return body
}

func (b *bucket) keys(prefix string) []string {
	keys, _ := listKeys(context.Background(), b.Store, prefix, "")
	return keys
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// cluster is a control plane with one topic and one agent, which writes its journal at once.
type cluster struct {
	t       testing.TB
	buckets map[string]*bucket
	eu, us  *bucket
	active  *bucket
	config  Config
	state   *control.State
	journal journal.Copy
	index   uint64
	own     writer
}

// writer is an agent that produces to one partition.
type writer struct {
	share, group string
	partition    topic.Partition
	id           segment.ID // of the last segment
}

func newCluster(t testing.TB) *cluster {
	c := &cluster{t: t, eu: &bucket{Store: memstore.New(time.Now)}, us: &bucket{Store: memstore.New(time.Now)}}
	c.buckets = map[string]*bucket{euURL: c.eu, usURL: c.us}
	c.config = Config{
		Cluster: "c", Sched: sched.Machine(), Logger: slog.New(slog.DiscardHandler),
		Open: func(_ context.Context, at *controlpb.BucketPlace) (objstore.Store, error) {
			return c.buckets[at.GetBucket()], nil
		},
	}
	limits := base.DefaultLimits()
	limits.Meta = base.Meta{Cluster: "c", ClusterID: "id", Incarnation: 1}
	c.state, c.active, c.journal.Place = control.NewState(limits), c.eu, c.direct(c.eu).Journal(1)
	c.eu.set(t, "c/meta/cluster", `{"cluster_id":"id","cluster":"c","incarnation":1}`)
	c.eu.set(t, segment.MarkerKey("c", topic.DefaultShare), ownMarker)
	c.apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Limits: limits.Proto(), Rules: control.Rules}}})
	c.createShare(topic.DefaultShare, euURL)
	c.apply(&controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{
		Name: "orders", Id: orders.Topic[:], Partitions: 1, Share: topic.DefaultShare,
	}}})
	c.own = writer{topic.DefaultShare, "prod", orders, segment.ID{Incarnation: 1, Session: c.logIn("prod", topic.DefaultShare, controlpb.RoleProduce)}}
	return c
}

func newPair(t testing.TB) *cluster {
	c := newCluster(t)
	c.pair(&controlpb.Pair{Standby: &controlpb.BucketPlace{Bucket: usURL}})
	return c
}

func (c *cluster) direct(b *bucket) raft.Bucket {
	return raft.Bucket{Store: b.Store, Cluster: "c", Sched: c.config.Sched}
}

func (c *cluster) apply(command *controlpb.Command) control.Result {
	c.t.Helper()
	command.Time = time.Now().UnixMilli()
	data, err := proto.Marshal(&controlpb.Entry{Commands: []*controlpb.Command{command}, Term: 1})
	must(c.t, err)
	r := c.state.Apply(command)
	if r.Code != 0 {
		c.t.Fatalf("%v: code %d: %s", command, r.Code, r.Reason)
	}
	c.index++
	must(c.t, c.journal.Append(c.t.Context(), c.index-1, []journal.Entry{{Index: c.index, Term: 1, Data: data}}))
	return r
}

func (c *cluster) logIn(group, share, role string) (session uint64) {
	c.apply(&controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{GossipKey: make([]byte, 32), Change: &controlpb.WallChange{
		Change: &controlpb.WallChange_PutGrant{PutGrant: &controlpb.Grant{Name: group, Group: group, Share: share, Access: role}},
	}}}})
	return c.apply(&controlpb.Command{Op: &controlpb.Command_Login{Login: &controlpb.LoginCommand{
		Request: &controlpb.LoginRequest{Agent: group, Group: group, Roles: []string{role}, FeatureLevel: control.FeatureLevel}, GossipKey: make([]byte, 32),
	}}}).Login.GetSession()
}

func (c *cluster) createShare(name, url string) {
	c.apply(&controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{
		Share: &controlpb.Share{Name: name, Bucket: url},
	}}})
}

func (c *cluster) pair(p *controlpb.Pair) {
	c.apply(&controlpb.Command{Op: &controlpb.Command_Pair{Pair: &controlpb.PairCommand{Change: &controlpb.PairCommand_Put{Put: p}}}})
}

// commit commits a segment with about so many bytes, and returns it without storing it.
func (c *cluster) commit(size int, encrypted bool) (key string, body []byte) {
	return c.commitAs(&c.own, size, encrypted)
}

func (c *cluster) commitAs(w *writer, size int, encrypted bool) (key string, body []byte) {
	c.t.Helper()
	const most = 512 << 10
	b := segment.NewBuilder("c", w.share)
	if full := recordtest.Batch(recordtest.Options{Size: min(size, most)}); size > 0 {
		for range max(size/most, 1) {
			b.Add(w.partition, full)
		}
	}
	w.id.Sequence++
	sealed, err := b.Finish(w.id)
	must(c.t, err)
	var secret segment.Secret
	if encrypted {
		secret = segmenttest.Secret(w.id)
	}
	o := segment.Object{Share: w.share, Group: w.group, ID: w.id, Nonce: segment.Nonce{1}}
	reply := c.apply(&controlpb.Command{Op: &controlpb.Command_Commit{Commit: &controlpb.CommitRequest{
		Session: w.id.Session, Share: o.Share, Sequence: w.id.Sequence, After: w.id.Sequence - 1, Acked: w.id.Sequence - 1, Nonce: o.Nonce[:],
		Manifest: segment.AppendManifest(nil, &sealed.Manifest), Secret: segmenttest.Secret(w.id).Bytes(),
	}}}).Reply
	if reply.Outcome != segment.Answered || reply.Answers[0].Verdict != segment.Placed {
		c.t.Fatalf("the commit gets %+v", reply)
	}
	return segment.Key("c", o), segmenttest.Object(&sealed, secret)
}

// produce stores and commits a small segment. Within a bubble, no other goroutine notices that the commit comes first.
func (c *cluster) produce() (key string) {
	key, body := c.commit(100, true)
	must(c.t, put(c.t.Context(), c.active.Store, key, body))
	return key
}

func (c *cluster) trim(offset int64) { c.trimOf(orders, offset) }

func (c *cluster) trimOf(p topic.Partition, offset int64) {
	c.apply(&controlpb.Command{Op: &controlpb.Command_DeleteRecords{DeleteRecords: &controlpb.DeleteRecordsCommand{
		Partition: &controlpb.Partition{TopicId: p.Topic[:]}, Offset: offset,
	}}})
	time.Sleep(time.Second)
	c.apply(&controlpb.Command{Op: &controlpb.Command_Tick{Tick: &controlpb.TickCommand{}}})
}

func (c *cluster) writeSnapshot(secrets string) {
	s := c.state.Snapshot()
	defer s.Release()
	must(c.t, c.journal.Place.WriteState(c.t.Context(), journal.About{Index: c.index, Term: 1, Secrets: []byte(secrets)}, func(to io.Writer) error {
		_, err := s.WriteTo(to)
		return err
	}))
}

// failOver continues at the second bucket, from the state of its copy.
func (c *cluster) failOver() { c.failOverTo(c.us) }

func (c *cluster) failOverTo(b *bucket) {
	f := c.restore(b)
	c.index = f.Index()
	f.State().SwapBuckets(&controlpb.Failover{Incarnation: f.Incarnation, Index: c.index, Time: f.State().Time()})
	c.continueAt(b, f.State())
}

// continueAt begins the next incarnation.
func (c *cluster) continueAt(b *bucket, st *control.State) {
	from := st.Meta().Incarnation
	claim := fmt.Sprintf(`{"cluster_id":"id","cluster":"c","incarnation":%d,"from":%d,"crossed":%t}`, from+1, from, b != c.active)
	b.set(c.t, fmt.Sprintf("c/meta/%d/cluster", from+1), claim)
	_, err := c.direct(b).Journal(from).Close(c.t.Context(), c.index+1, "a restore")
	must(c.t, err)
	c.state, c.active, c.journal = st, b, journal.Copy{Place: c.direct(b).Journal(from + 1)}
	c.state.BeginIncarnation(from+1, control.Origin{Copied: true}, func() []byte { return make([]byte, 32) })
	c.writeSnapshot("")
}

func (c *cluster) restore(b *bucket) *raft.Follower {
	c.t.Helper()
	f := &raft.Follower{Bucket: c.direct(b), ClusterID: "id", Incarnation: c.state.Meta().Incarnation}
	must(c.t, f.Read(c.t.Context()))
	return f
}

// start runs a process until stop is called, or the test ends.
func (c *cluster) start() (p *Process, stop func()) {
	p = New(c.config, Bucket{Store: c.us, URL: usURL}, Bucket{Store: c.eu, URL: euURL})
	ctx, cancel := context.WithCancel(c.t.Context())
	var running sync.WaitGroup
	running.Go(func() { p.Run(ctx) })
	stop = func() { cancel(); running.Wait() }
	c.t.Cleanup(stop)
	return p, stop
}

// report lets half a minute pass in a bubble, and returns the newest report.
func (c *cluster) report() *report.Report {
	c.t.Helper()
	time.Sleep(30*time.Second + 7*time.Millisecond) // the test never acts at the same moment as a loop
	r, err := report.Read(c.t.Context(), c.active.Store, "c", c.state.Meta().Incarnation)
	must(c.t, err)
	return r
}

// wantWhole checks that a second bucket has the whole cluster, and that the report says so.
func (c *cluster) wantWhole(second *bucket) *report.Report {
	c.t.Helper()
	r := c.report()
	if r == nil || r.Index != c.index || r.Time != c.state.Time() || len(r.Faults) > 0 || c.restore(second).Index() != c.index {
		c.t.Fatalf("the log ends with entry %d, and the report is %+v", c.index, r)
	}
	c.wantObjects(second)
	return r
}

func (c *cluster) wantObjects(second *bucket) {
	c.t.Helper()
	c.state.EachSegment(func(o segment.Object, _ uint32) bool {
		if key := segment.Key("c", o); second.get(key) == nil || !bytes.Equal(second.get(key), c.active.get(key)) {
			c.t.Errorf("the second bucket lacks %s, or has other bytes", key)
		}
		return true
	})
}

func wantFault(t *testing.T, r *report.Report, text string) {
	t.Helper()
	if r == nil || !strings.Contains(fmt.Sprint(r.Faults), text) {
		t.Fatalf("want the fault %q, got %+v", text, r)
	}
}
