//go:build e2e

package cluster

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/faultnet"
)

// TestNothingIsLostDuplicatedOrReorderedWhen causes faults while idempotent producers and a consumer run. No client gets an
// error, and the consumer reads every acknowledged record once and in order.
func TestNothingIsLostDuplicatedOrReorderedWhen(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]func(*testing.T){
		"agents of both groups are killed and return":      agentsKilled,
		"agents of both groups stop as they should":        agentsStopped,
		"the control plane is away and returns":            controlAway,
		"agents of both groups are cut off from it":        agentsCutOff,
		"answers of the bucket are lost or come late":      bucketLosesAnswers,
		"the bucket is slow and throttles":                 bucketSlow,
		"the disk of the bucket is full for a while":       diskFull,
		"the bucket denies agents what it allowed":         bucketDenied,
		"the folder of the bucket goes away and returns":   bucketGone,
		"a reader's bucket breaks off in the middle":       readsBreak,
		"everything happens at once":                       everythingAtOnce,
		"a producer without idempotence has one in flight": plainProducer,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t)
		})
	}
}

func agentsKilled(t *testing.T) {
	l := startTestCluster(t)
	f := l.flows("killed", 4)
	for i, victim := range []string{"prod-1", "analytics-1", "prod-2", "analytics-2"} {
		f.send(300)
		f.acked(int64(100 + 600*i)) // others are still in flight
		l.kill(victim)
		f.send(300)
		f.acked(int64(500 + 600*i))
		l.restart(victim)
	}
	f.verify()
}

func agentsStopped(t *testing.T) {
	l := startTestCluster(t)
	f := l.flows("stopped", 4)
	for i, name := range []string{"prod-1", "analytics-1"} {
		f.send(300)
		f.acked(int64(100 + 600*i))
		if err := l.running(name).Stop(l.ctx); err != nil {
			t.Errorf("stop %s: %v", name, err)
		}
		f.send(300)
	}
	f.verify()
}

// agentsCutOff interrupts the connection of one agent of each group to the control plane. The other agents take over.
func agentsCutOff(t *testing.T) {
	l := startTestCluster(t)
	links := map[string]*faultnet.Link{}
	for _, a := range l.agents { // restart all, so that each leads some partitions
		name := a.name
		l.kill(name)
		link, err := faultnet.Open("127.0.0.1:0", l.controlAddr())
		l.must(err)
		t.Cleanup(link.Close)
		links[name], a.config.Login.Addresses = link, []string{link.Address}
	}
	for name := range links {
		l.restart(name)
	}
	f := l.flows("cut-off", 8)
	f.send(400)
	f.acked(400)
	eventually.True(t, "all is read", func() bool { return f.ledger.Counts().Lost == 0 })
	links["prod-2"].Mute()
	links["analytics-2"].Mute()
	f.send(400)
	f.acked(800)
	eventually.True(t, "all is read while agents are cut off", func() bool { return f.ledger.Counts().Lost == 0 })
	l.must(links["prod-2"].Heal())
	l.must(links["analytics-2"].Heal())
	f.send(400)
	f.verify()
}

func controlAway(t *testing.T) {
	l := startTestCluster(t)
	f := l.flows("away", 4)
	f.send(500)
	f.acked(100)
	member := l.dial("analytics-1").joined("survivors", nil)
	l.restartControl(func() { f.send(500) })
	f.acked(700)
	// A consumer group survives a restart of the control plane without a rebalance.
	c := l.dial("analytics-1")
	eventually.True(t, "the coordinator is back", func() bool {
		code := c.heartbeat(member)
		if code != 0 && code != kerr.CoordinatorNotAvailable.Code && code != kerr.CoordinatorLoadInProgress.Code {
			t.Fatalf("heartbeat after the restart: code %d", code)
		}
		return code == 0
	})
	l.restartControl(func() {})
	f.send(500)
	f.verify()
}

func bucketLosesAnswers(t *testing.T) {
	dir := t.TempDir()
	l := startTestClusterOn(t, dir, bucketURL(dir, "faults=lost:0.1,late@put:0.1:300ms,error:0.1,503:0.1&seed=7"))
	f := l.flows("forgetful", 4)
	for i := range 20 {
		f.send(100)
		f.acked(int64(50 + 100*i))
	}
	f.verify()
}

func bucketSlow(t *testing.T) {
	dir := t.TempDir()
	l := startTestClusterOn(t, dir, bucketURL(dir, "latency=slow&faults=slow:0.1:500ms:400ms,503:0.05&seed=3"))
	f := l.flows("slow", 4)
	for i := range 10 {
		f.send(100)
		f.acked(int64(50 + 100*i))
	}
	f.verify()
}

// brokenStore is a bucket whose requests a test can make fail.
type brokenStore struct {
	objstore.Store
	put, get atomic.Pointer[error] // errors to return instead
}

func (s *brokenStore) PutNew(ctx context.Context, key string, body [][]byte, crc32c uint32) error {
	if err := s.put.Load(); err != nil {
		return *err
	}
	return s.Store.PutNew(ctx, key, body, crc32c)
}

func (s *brokenStore) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	if err := s.get.Load(); err != nil {
		return nil, *err
	}
	return s.Store.GetRange(ctx, key, position, length)
}

func (s *brokenStore) Clock(ctx context.Context) (time.Time, error) {
	return objstore.Clock(ctx, s.Store)
}

// startBreakable starts a cluster in which the test can make the bucket requests of one group fail.
func startBreakable(t *testing.T, group string) (*testCluster, *brokenStore) {
	t.Helper()
	l := startControl(t)
	inner, err := open.Open(l.ctx, l.bucket)
	l.must(err)
	broken := &brokenStore{Store: inner}
	l.useStore(group, broken)
	return l.withBothGroups(), broken
}

// useStore replaces the bucket of the agents whose names begin with prefix, before they start.
func (l *testCluster) useStore(prefix string, store objstore.Store) {
	l.changeDeps = func(name string, d *agent.Deps) {
		if strings.HasPrefix(name, prefix) {
			d.Open = func(context.Context, string, open.Access) (objstore.Store, error) { return store, nil }
		}
	}
}

func diskFull(t *testing.T) {
	l, disk := startBreakable(t, "prod")
	var full error = &objstore.Error{Op: "put", Name: "bucket", Class: objstore.ErrUnavailable, Cause: syscall.ENOSPC, Try: "make room on the disk"}
	f := l.flows("full", 2)
	for i := range 3 {
		f.send(200)
		f.acked(int64(50 + 400*i))
		disk.put.Store(&full)
		f.send(200)
		l.waitsForTheBucket()
		disk.put.Store(nil)
	}
	f.verify()
}

// waitsForTheBucket waits until a request of a producing agent to its bucket has failed.
func (l *testCluster) waitsForTheBucket() {
	l.t.Helper()
	failed := func() (n float64) {
		for _, name := range []string{"prod-1", "prod-2"} {
			n += metric(l.t, l.running(name), "isthmus_produce_puts_total", "result", "retry")
			n += metric(l.t, l.running(name), "isthmus_produce_puts_total", "result", "denied")
		}
		return n
	}
	before := failed()
	eventually.True(l.t, "an upload has failed", func() bool { return failed() > before })
}

func bucketDenied(t *testing.T) {
	l, bucket := startBreakable(t, "prod")
	var denied error = &objstore.Error{Op: "put", Name: "bucket", Class: objstore.ErrDenied, Try: "look at the role"}
	f := l.flows("denied", 2)
	f.send(200)
	f.acked(50)
	bucket.put.Store(&denied)
	f.send(200)
	l.waitsForTheBucket()
	bucket.put.Store(nil)
	f.verify()
}

func bucketGone(t *testing.T) {
	l := startTestCluster(t)
	f := l.flows("gone", 32) // so many that each agent leads some
	f.send(200)
	for _, name := range []string{"prod-1", "prod-2"} { // an agent that had not written yet would take the folder for a new one
		eventually.True(t, name+" has written", func() bool { return metric(t, l.running(name), "isthmus_produce_puts_total", "result", "stored") > 0 })
	}
	folder, elsewhere := filepath.Join(l.dir, "bucket"), filepath.Join(l.dir, "elsewhere")
	l.must(os.Rename(folder, elsewhere))
	f.send(200)
	l.waitsForTheBucket()
	l.must(os.Rename(elsewhere, folder))
	f.send(200)
	f.verify()
}

func readsBreak(t *testing.T) {
	l, bucket := startBreakable(t, "analytics")
	var torn error = &objstore.Error{Op: "get", Name: "object", Class: objstore.ErrUnavailable, Cause: errors.New("connection reset")}
	var gone error = &objstore.Error{Op: "get", Name: "object", Class: objstore.ErrNotFound}
	var denied error = &objstore.Error{Op: "get", Name: "object", Class: objstore.ErrDenied}
	f := l.flows("reads", 2)
	for i, fault := range []error{torn, gone, denied} {
		f.send(100)
		f.acked(int64(50 + 200*i))
		bucket.get.Store(&fault)
		f.send(100)
		f.acked(int64(200 + 200*i)) // acknowledged while nobody can read them
		eventually.True(t, "a reader has met the fault", func() bool {
			n := 0.0
			for _, name := range []string{"analytics-1", "analytics-2"} {
				n += metric(t, l.running(name), "isthmus_objstore_requests_total", "result", objstore.Class(fault))
			}
			return n > 0
		})
		bucket.get.Store(nil)
	}
	f.verify()
}

func everythingAtOnce(t *testing.T) {
	dir := t.TempDir()
	l := startTestClusterOn(t, dir, bucketURL(dir, "latency=s3-express&faults=lost:0.05,error:0.05,503:0.05,slow:0.02:200ms:200ms&seed=11"))
	f := l.flows("havoc", 4)
	for i, victim := range []string{"prod-1", "analytics-2"} {
		f.send(200)
		f.acked(int64(100 + 600*i))
		l.kill(victim)
		f.send(200)
		l.restartControl(func() { f.send(200) })
		l.restart(victim)
	}
	f.verify()
}

// plainProducer sends one request at a time. Without idempotence Kafka promises no order for more.
func plainProducer(t *testing.T) {
	dir := t.TempDir()
	l := startTestClusterOn(t, dir, bucketURL(dir, "faults=lost:0.1,error:0.1,503:0.1&seed=5"))
	f := l.flows("plain", 2, kgo.DisableIdempotentWrite(), kgo.MaxProduceRequestsInflightPerBroker(1))
	for i := range 5 {
		f.send(100)
		f.acked(int64(50 + 100*i))
	}
	f.verify()
}

// TestABatchAnsweredWithAnErrorIsNeverPlacedLater: if the bucket stores an object after the agent has given up, the object's
// records never appear in the log (I11).
func TestABatchAnsweredWithAnErrorIsNeverPlacedLater(t *testing.T) {
	t.Parallel()
	l := startControl(t)
	late, err := open.Open(l.ctx, bucketURL(l.dir, "faults=late@put:1:1500ms"))
	l.must(err)
	l.useStore("prod-1", late)
	l.addAgent("prod-1", "prod", rolesOf("produce"), func(c *agent.Config) {
		p := &c.Produce
		p.UploadDeadline, p.AttemptTimeout, p.RetryMin, p.RetryMax = time.Second, time.Second, time.Second, time.Second
		p.AnswerTimeout, p.StreamGrace = time.Second, time.Second
	})
	l.create("never", 1)
	c := l.dial("prod-1")
	p := c.produce(9, "never", recordtest.Batch(recordtest.Options{Values: []string{"given up"}}))[0]
	if p.ErrorCode != kerr.NotEnoughReplicas.Code || said(p.ErrorMessage) == "" {
		t.Fatalf("code %d, %q, want 19 and why", p.ErrorCode, said(p.ErrorMessage))
	}
	objects, err := open.Open(l.ctx, l.bucket)
	l.must(err)
	eventually.True(t, "the object has landed after all", func() bool {
		page, _, err := objects.List(l.ctx, "isthmus/data/", "", 10)
		return err == nil && len(page) > 0
	})
	if end := listOffset(c, 7, "never", atLatest).Offset; end != 0 {
		t.Errorf("the log ends at %d: the refused batch was placed", end)
	}
	l.must(objects.Close())
}

// TestWhileTheControlPlaneIsAwayNothingIsSaidToBeMissing: without a control plane, agents answer what they know. For everything
// else clients must retry; no answer says that something does not exist (I9).
func TestWhileTheControlPlaneIsAwayNothingIsSaidToBeMissing(t *testing.T) {
	t.Parallel()
	l := startTestCluster(t, func(c *agent.Config) {
		c.Broker.CallTimeout, c.Fetch.PlanTimeout = 500*time.Millisecond, 500*time.Millisecond
		c.Produce.UploadDeadline, c.Produce.AttemptTimeout, c.Produce.AnswerTimeout = time.Second, time.Second, time.Second
		c.Produce.RetryMax, c.Produce.StreamGrace = time.Second, time.Second
	})
	l.operate("topic", "create", "known", "--partitions", "1")
	l.operate("topic", "create", "never-asked-for", "--partitions", "1")
	prod, analytics := l.dial("prod-1"), l.dial("analytics-1")
	// The agents give up quickly, which on a busy machine they may also do while the control plane runs.
	eventually.True(t, "a batch is stored", func() bool {
		return prod.produce(9, "known", recordtest.Batch(recordtest.Options{Records: 3}))[0].ErrorCode == 0
	})
	eventually.True(t, "it is fetched", func() bool {
		p := analytics.fetch(11, fetchRequest("known", 0, 0))[0]
		return p.ErrorCode == 0 && len(p.RecordBatches) > 0
	})
	call[*kmsg.MetadataResponse](analytics, 12, allTopics())
	l.restartControl(func() {
		l.awayMetadata(analytics)
		if p := analytics.fetch(11, fetchRequest("known", 0, 0))[0]; p.ErrorCode != 0 || len(p.RecordBatches) == 0 {
			t.Errorf("fetch of what is known: code %d, %d bytes", p.ErrorCode, len(p.RecordBatches))
		}
		retriable := func(what string, code int16) {
			t.Helper()
			if err := kerr.ErrorForCode(code); code == 0 || !kerr.IsRetriable(err) || code == kerr.UnknownTopicOrPartition.Code || code == kerr.OffsetOutOfRange.Code {
				t.Errorf("%s: code %d (%v), want one that says try again", what, code, err)
			}
		}
		if p := analytics.fetch(11, fetchOf(1, "known", fetchPartition(0, 1000)))[0]; p.ErrorCode != 0 || len(p.RecordBatches) != 0 {
			t.Errorf("fetch beyond what is known: code %d, %d bytes, want nothing and no error", p.ErrorCode, len(p.RecordBatches))
		}
		retriable("fetch of a topic never asked for", analytics.fetch(11, fetchOf(1, "never-asked-for", fetchPartition(0, 0)))[0].ErrorCode)
		retriable("the latest offset", listOffset(analytics, 7, "known", atLatest).ErrorCode)
		retriable("commit", commitOffset(analytics, "waiters", "known", 1, ""))
		retriable("produce", prod.produce(9, "known", recordtest.Batch(recordtest.Options{}))[0].ErrorCode)
	})
	eventually.True(t, "everything is as before", func() bool {
		p := prod.produce(9, "known", recordtest.Batch(recordtest.Options{}))[0]
		return p.ErrorCode == 0
	})
	var end int64
	eventually.True(t, "the log's end is reported", func() bool { // within half a second, which a busy machine may not manage
		found := listOffset(analytics, 7, "known", atLatest)
		end = found.Offset
		return found.ErrorCode == 0
	})
	if end != 4 {
		t.Errorf("the log ends at %d, want 4: what was answered with an error must not be placed", end)
	}
}

func (l *testCluster) awayMetadata(c *caller) {
	l.t.Helper()
	for _, name := range []string{"known", "never-heard-of"} {
		shown := call[*kmsg.MetadataResponse](c, 12, metadataOf(name, true)).Topics[0]
		want := int16(0)
		if name != "known" {
			want = kerr.LeaderNotAvailable.Code
		}
		if shown.ErrorCode != want {
			l.t.Errorf("metadata of %s: code %d, want %d", name, shown.ErrorCode, want)
		}
	}
}
