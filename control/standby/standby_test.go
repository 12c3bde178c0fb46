package standby

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/standby/report"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/canary"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func isSegment(key string) bool {
	_, err := segment.ParseKey("c", key)
	return err == nil
}

func TestTheCopyFollowsAdditionsAndDeletions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.pair(&controlpb.Pair{Standby: &controlpb.BucketPlace{Bucket: usURL, KmsKey: "arn:aws:kms:us-east-1:111111111111:key/us"}})
		first := c.produce()
		c.eu.set(t, "c/meta/audit/1", "early")
		p, _ := c.start()
		must(t, p.Register(prometheus.NewRegistry()))
		c.wantWhole(c.us)
		c.produce()
		c.eu.set(t, "c/meta/audit/2", "later")
		c.trim(1)
		if r := c.wantWhole(c.us); c.us.get(first) != nil || r.DeletedUntil != c.state.Time() || r.LateKept || r.Standby != usURL {
			t.Errorf("after a trim the copy has %v, and the report is %+v", c.us.keys("c/data/"), r)
		}
		for _, key := range []string{
			"c/meta/audit/1", "c/meta/audit/2", segment.MarkerKey("c", topic.DefaultShare),
			canary.WorkerKey("c", topic.DefaultShare, c.state.Pair().GetStandby().GetKmsKey()),
		} {
			if c.us.get(key) == nil {
				t.Errorf("the copy lacks %s", key)
			}
		}
		if err := p.Ready(); err != nil || p.lag() > 2*step {
			t.Errorf("ready: %v, lag %v", err, p.lag())
		}
		last, err := c.direct(c.us).Journal(1).Contents(t.Context())
		must(t, err)
		if part, err := c.direct(c.us).Journal(1).Part(t.Context(), slices.Max(last.Parts)); err != nil || part.Sync {
			t.Errorf("a restore could take the copy for complete: %+v, %v", part, err)
		}
	})
}

func TestBucketsThatAreNotThePairStayUntouched(t *testing.T) {
	for want, prepare := range map[string]func(*cluster){
		"has no standby: run": func(*cluster) {},
		"but in s3://other":   func(c *cluster) { c.pair(&controlpb.Pair{Standby: &controlpb.BucketPlace{Bucket: "s3://other"}}) },
		"belongs to another cluster": func(c *cluster) {
			c.pair(&controlpb.Pair{Standby: &controlpb.BucketPlace{Bucket: usURL}})
			c.us.set(c.t, "c/meta/cluster", `{"cluster_id":"other","cluster":"c","incarnation":1}`)
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t)
			prepare(c)
			c.produce()
			before := c.us.keys("")
			p, _ := c.start()
			if r, err := c.report(), p.Ready(); r != nil || err == nil || !strings.Contains(err.Error(), want) || !slices.Equal(c.us.keys(""), before) {
				t.Errorf("want %q, got %v, the report %+v and the objects %v", want, err, r, c.us.keys(""))
			}
		})
	}
}

func TestAProcessWaitsForThePairAndEndsWithIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		c.report()
		c.pair(&controlpb.Pair{Standby: &controlpb.BucketPlace{Bucket: usURL}})
		c.wantWhole(c.us)
		c.apply(&controlpb.Command{Op: &controlpb.Command_Pair{Pair: &controlpb.PairCommand{Change: &controlpb.PairCommand_Remove{Remove: true}}}})
		c.report()
		if key := c.produce(); c.report().Index == c.index || c.us.get(key) != nil {
			t.Error("the process copies a cluster without a standby")
		}
	})
}

func TestAShareIsNotCopiedOverForeignOrItsOwnObjects(t *testing.T) {
	for want, second := range map[string]func(*cluster) *bucket{
		"are the same bucket": func(c *cluster) *bucket { return c.eu },
		"belong to another cluster": func(c *cluster) *bucket {
			c.us.set(c.t, segment.MarkerKey("c", "far"), `{"cluster_id":"other"}`)
			return c.us
		},
		"no owner marker": func(c *cluster) *bucket { return c.us },
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t)
			c.pair(&controlpb.Pair{
				Standby: &controlpb.BucketPlace{Bucket: usURL}, Shares: []*controlpb.PairedShare{{Name: "far", Standby: &controlpb.BucketPlace{Bucket: "s3://b"}}},
			})
			c.buckets["s3://a"], c.buckets["s3://b"] = c.eu, second(c)
			c.createShare("far", "s3://a")
			if want != "no owner marker" {
				c.eu.set(t, segment.MarkerKey("c", "far"), ownMarker)
			}
			key := segment.Key("c", segment.Object{Share: "far", Group: "prod", ID: segment.ID{Incarnation: 1, Session: 1, Sequence: 1}})
			c.buckets["s3://b"].set(t, key, "records")
			c.start()
			r := c.report()
			if wantFault(t, r, want); c.buckets["s3://b"].get(key) == nil || r.DeletedUntil != 0 {
				t.Errorf("%s: the object is deleted, or the report says so: %+v", want, r)
			}
		})
	}
}

func TestADeniedBucketHoldsTheCopyBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newPair(t)
		c.config.Limits = DefaultLimits()
		c.config.Limits.Entries = 1000
		_, stop := c.start()
		before := c.wantWhole(c.us).Index
		c.us.intercept(func(request, key string) error {
			if request == "put" && isSegment(key) {
				return objstore.ErrDenied
			}
			return nil
		})
		stop() // the next process must know what the copy has, although it can add nothing
		c.produce()
		p, _ := c.start()
		c.report()
		for range 50 {
			c.produce()
		}
		r := c.report()
		if wantFault(t, r, "copy share default: access denied"); r.Index != before || c.restore(c.us).Index() != before || p.lag() < 30*time.Second {
			t.Errorf("the copy went on from entry %d: %+v, lag %v", before, r, p.lag())
		}
		p.session.locked(func() {
			if p.session.bytes > 2*c.config.Limits.Entries {
				t.Errorf("%d bytes of entries wait", p.session.bytes)
			}
		})
		c.us.intercept(nil)
		c.wantWhole(c.us)
	})
}

func TestACommitWithoutItsObjectStopsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newPair(t)
		c.config.Limits = DefaultLimits()
		c.config.Limits.Sweep = time.Minute
		c.start()
		c.report()
		missing, body := c.commit(100, true)
		short, whole := c.commit(100, true)
		c.eu.set(t, short, string(whole[:60]))
		c.produce()
		r := c.report()
		if wantFault(t, r, missing); r.Index != c.index || len(c.us.get(short)) != 60 {
			t.Fatalf("the log ends with entry %d, and the report is %+v", c.index, r)
		}
		c.eu.set(t, missing, string(body))
		time.Sleep(time.Minute)
		c.wantWhole(c.us)
	})
}

func TestTheCopyNeverEndsWhereADeletedObjectIsNeeded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newPair(t)
		c.start()
		before := c.wantWhole(c.us).Index
		c.eu.intercept(func(string, string) error { return objstore.ErrUnavailable })
		c.commit(100, true) // a worker has deleted it by the time that the process reads it
		slow := c.produce()
		c.trim(1)
		c.eu.intercept(func(request, key string) error {
			if request == "get" && key == slow {
				return objstore.ErrThrottled
			}
			return nil
		})
		if c.report(); c.restore(c.us).Index() != before {
			t.Errorf("the copy went on from entry %d to %d", before, c.restore(c.us).Index())
		}
		c.eu.intercept(nil)
		c.wantWhole(c.us)
	})
}

func TestOneUnreadableObjectStopsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newPair(t)
		c.start()
		before := c.wantWhole(c.us).Index
		archived := c.produce()
		deny := func(prefix string) {
			c.eu.intercept(func(request, key string) error {
				if request == "get" && strings.HasPrefix(key, prefix) {
					return objstore.ErrDenied
				}
				return nil
			})
		}
		deny("c/data/")
		if r := c.report(); r.Index != before {
			t.Fatalf("the process has lost its permission, and the copy goes on: %+v", r)
		}
		deny(archived)
		c.produce()
		r := c.report()
		if wantFault(t, r, archived); r.Index != c.index {
			t.Errorf("the log ends with entry %d, and the report is %+v", c.index, r)
		}
	})
}

func TestALostMergeKeepsWhatItHasReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newPair(t)
		c.config.Limits = DefaultLimits()
		c.config.Limits.Parts, c.config.Limits.Sweep = 2, 5*time.Minute
		replaced := c.produce()
		p, _ := c.start()
		c.wantWhole(c.us)
		snapshot := c.us.keys("c/meta/1/journal/state/")[0]
		s, merged := p.session, segment.Object{Share: topic.DefaultShare, Group: "jobs", ID: segment.ID{Sequence: segment.FirstTask + 1}}
		s.locked(func() { s.lose(&job{route: s.routes[topic.DefaultShare], segment: merged, err: objstore.ErrNotFound}) })
		c.trim(1)
		for range 6 {
			time.Sleep(2*step + time.Millisecond)
			c.produce()
		}
		if r := c.report(); c.us.get(replaced) == nil || c.us.get(snapshot) == nil || r.DeletedUntil == c.state.Time() {
			t.Fatalf("the report is %+v, and the copy has %v", r, c.us.keys(""))
		}
		time.Sleep(c.config.Limits.Sweep) // it finds that the state doesn't need the lost object
		if r := c.wantWhole(c.us); c.us.get(replaced) != nil || c.us.get(snapshot) != nil || r.DeletedUntil != c.state.Time() {
			t.Errorf("the report is %+v, and the copy has %v", r, c.us.keys(""))
		}
	})
}

func TestDamageIsCopiedOnlyIfTheBucketHasIt(t *testing.T) {
	for _, size := range []int{100, 2*chunkSize + chunkSize/2} {
		for _, encrypted := range []bool{true, false} {
			if size > chunkSize && !encrypted {
				continue // it has no checksum of all its bytes
			}
			synctest.Test(t, func(t *testing.T) {
				c := newPair(t)
				sound, body := c.commit(size, encrypted)
				c.eu.set(t, sound, string(body))
				damaged, body := c.commit(size, encrypted)
				body[len(body)/2]++
				c.eu.set(t, damaged, string(body))
				var spoiled atomic.Bool
				c.eu.read = func(key string, body []byte) {
					if key == sound && !spoiled.Swap(true) {
						body[len(body)/2]++
					}
				}
				c.start()
				c.wantWhole(c.us)
			})
		}
	}
}

func TestALargePlainSegmentIsReadOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newPair(t)
		key, body := c.commit(chunkSize, false)
		c.eu.set(t, key, string(body))
		var read atomic.Int64
		c.eu.read = func(k string, body []byte) {
			if k == key {
				read.Add(int64(len(body)))
			}
		}
		c.start()
		if c.wantWhole(c.us); read.Load() != int64(len(body)) {
			t.Errorf("%d bytes have crossed regions, for an object of %d", read.Load(), len(body))
		}
	})
}

func TestTheLastChunkHasTheWholeChecksum(t *testing.T) {
	c := newPair(t)
	copier := newCopier(&c.config, c.state.Meta(), side{}, side{}, newMetrics())
	whole := bytes.Repeat([]byte("0123456"), chunkSize/3)[:2*chunkSize+crcSize-1]
	c.eu.set(t, "large", string(whole))
	var got [][]byte
	must(t, copier.eachChunk(t.Context(), c.eu, &object{key: "large", size: int64(len(whole))}, 2, func(b []byte) error { got = append(got, b); return nil }))
	if len(got) != 2 || !bytes.Equal(bytes.Join(got, nil), whole) {
		t.Errorf("got %d chunks, or other bytes", len(got))
	}
}

func TestLargeObjectsWaitForMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newPair(t)
		const fit = 40
		c.config.Limits = DefaultLimits()
		for range 2 * fit {
			key, body := c.commit(2*smallObject, true)
			c.eu.set(t, key, string(body))
			c.config.Limits.Objects = int64(len(body))*fit + smallObject
		}
		var reads atomic.Int32
		c.eu.read = func(key string, _ []byte) {
			if isSegment(key) {
				reads.Add(1)
			}
		}
		stuck := make(chan struct{})
		c.us.intercept(func(request, key string) error {
			if request == "put" && isSegment(key) {
				<-stuck
			}
			return nil
		})
		c.start()
		if c.report(); reads.Load() != fit {
			t.Errorf("%d objects are in memory", reads.Load())
		}
		close(stuck)
		c.wantWhole(c.us)
	})
}

func TestWhatSomebodyDeletesFromTheCopyComesBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newPair(t)
		c.config.Limits = DefaultLimits()
		c.config.Limits.Sweep, c.config.Limits.Check = time.Minute, time.Minute
		key := c.produce()
		c.start()
		for _, prefix := range []string{key, "c/meta/1/journal/state/", "c/meta/1/journal/"} {
			c.wantWhole(c.us)
			for _, key := range c.us.keys(prefix) {
				must(t, c.us.Store.Delete(t.Context(), key))
			}
			c.produce()
			time.Sleep(2 * time.Minute)
		}
		c.wantWhole(c.us)
	})
}

func TestARestartReadsNoObjectAgainAndTheJournalStaysShort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newPair(t)
		c.config.Limits = DefaultLimits()
		c.config.Limits.Parts = 5
		_, stop := c.start()
		for range 30 {
			time.Sleep(2*step + time.Millisecond)
			c.produce()
		}
		c.wantWhole(c.us)
		if parts := c.us.keys("c/meta/1/journal/log/"); len(parts) > 2*c.config.Limits.Parts {
			t.Errorf("the copy's journal has %d parts", len(parts))
		}
		stop()
		added := c.produce()
		c.eu.intercept(func(_, key string) error {
			if isSegment(key) && key != added {
				t.Errorf("%s is read again", key)
			}
			return nil
		})
		c.start()
		c.wantWhole(c.us)
	})
}

func TestTheCopyHasTheClustersKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newPair(t)
		c.config.CheckSecrets = func(_ context.Context, id string, sealed []byte) error {
			if id != "id" || string(sealed) == "other key" {
				return errors.New("wrong key")
			}
			return nil
		}
		c.writeSnapshot("first key")
		c.start()
		for _, want := range []string{"first key", "second key"} {
			time.Sleep(time.Minute)
			c.wantWhole(c.us)
			if got, err := c.direct(c.us).Secrets(t.Context(), 1); string(got) != want {
				t.Fatalf("the copy has %q, %v; want %q", got, err, want)
			}
			c.produce()
			c.writeSnapshot(map[string]string{"first key": "second key", "second key": "other key"}[want])
		}
		time.Sleep(time.Minute)
		wantFault(t, c.report(), "wrong key")
	})
}

// newFailover returns a cluster that has failed over while no process ran, and the key of its late record.
func newFailover(t *testing.T) (c *cluster, late string) {
	c = newPair(t)
	c.produce()
	_, stop := c.start()
	c.wantWhole(c.us)
	stop()
	late = c.produce()
	c.failOver()
	return c, late
}

func (c *cluster) discardLate() {
	c.apply(&controlpb.Command{Op: &controlpb.Command_Late{Late: &controlpb.ChangeLateRequest{DiscardFork: 1}}})
}

func TestLateRecordsStayUntilTheyAreSettled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, late := newFailover(t)
		_, stop := c.start()
		r := c.wantWhole(c.eu)
		if len(r.LateTopics) != 1 || r.LateTopics[0].Name != "orders" || r.LateTopics[0].Records != 1 || !r.LateKept || r.DeletedUntil != 0 || c.eu.get(late) == nil {
			t.Fatalf("the report is %+v, and the old bucket has %v", r, c.eu.keys("c/data/"))
		}
		c.discardLate()
		for range 2 {
			r = c.wantWhole(c.eu)
			if old := c.eu.keys("c/meta/1/journal/"); r.LateKept || len(r.LateTopics) > 0 || r.DeletedUntil != c.state.Time() || c.eu.get(late) != nil || len(old) != 1 {
				t.Fatalf("the report is %+v, and the old bucket has %v", r, c.eu.keys(""))
			}
			stop()
			_, stop = c.start()
		}
	})
}

func TestAFailoverWithoutLateRecordsSettlesByItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newPair(t)
		c.produce()
		_, stop := c.start()
		c.wantWhole(c.us)
		c.failOver()
		for range 2 { // the second process finds no old journal
			c.report()
			if r := c.wantWhole(c.eu); r.LateKept || len(c.eu.keys("c/meta/1/journal/")) != 1 {
				t.Fatalf("the report is %+v, and the old bucket has %v", r, c.eu.keys(""))
			}
			stop()
			_, stop = c.start()
		}
	})
}

func TestAnOldJournalThatCantBeReadIsNotSettled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, late := newFailover(t)
		must(t, c.eu.Store.Delete(t.Context(), c.eu.keys("c/meta/1/journal/log/")[2]))
		c.start()
		r := c.report()
		if wantFault(t, r, "isthmus recover --discard"); !r.LateKept || r.Index != c.index || c.eu.get(late) == nil {
			t.Fatalf("the report is %+v, and the old bucket has %v", r, c.eu.keys("c/data/"))
		}
		c.discardLate()
		if r := c.wantWhole(c.eu); r.LateKept || c.eu.get(late) != nil {
			t.Errorf("the report is %+v, and the old bucket has %v", r, c.eu.keys("c/data/"))
		}
	})
}

func TestAnOldBucketThatIsAwayIsNotSettled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := newFailover(t)
		c.eu.intercept(func(string, string) error { return objstore.ErrUnavailable })
		c.start()
		r := c.report()
		if wantFault(t, r, "read the claims in s3://eu"); !r.LateKept || r.Index != 0 {
			t.Errorf("the report is %+v", r)
		}
	})
}

func (c *cluster) complete() error { return c.completeWith(&Completion{}) }

func (c *cluster) completeWith(x *Completion) error {
	return x.Run(c.t.Context(), c.config, Bucket{Store: c.eu, URL: euURL}, Bucket{Store: c.us, URL: usURL}, c.state)
}

func TestCompleteCopiesTheRestAndNothingElse(t *testing.T) {
	for _, begun := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			c := newPair(t)
			c.produce()
			c.produce()
			if begun {
				_, stop := c.start()
				c.wantWhole(c.us)
				stop()
			}
			c.trim(1)
			c.produce()
			c.eu.set(t, "c/meta/audit/1", "event")
			var failures atomic.Int32
			c.us.intercept(func(request, key string) error {
				if request == "delete" || (request == "put" && strings.Contains(key, "/journal/")) {
					t.Errorf("%s %s", request, key)
				}
				if request == "put" && isSegment(key) && failures.Add(1) < 3 {
					return objstore.ErrThrottled
				}
				return nil
			})
			must(t, c.complete())
			if c.wantObjects(c.us); c.us.get("c/meta/audit/1") == nil {
				t.Error("the audit's archive is missing")
			}
			c.commit(100, true)
			must(t, c.complete())
			c.produce()
			c.us.intercept(func(string, string) error { return objstore.ErrDenied })
			if err := c.complete(); !errors.Is(err, objstore.ErrDenied) {
				t.Errorf("with a denied bucket: %v", err)
			}
		})
	}
}

// BenchmarkCopy copies segments between two buckets in memory. Each request to the active one takes 80 ms, and each to the other 30 ms.
func BenchmarkCopy(b *testing.B) {
	const total = 256 << 20
	for _, one := range []struct {
		name string
		size int
	}{{"512KiB", 512 << 10}, {"4MiB", 4 << 20}, {"32MiB", 32 << 20}} {
		b.Run(one.name, func(b *testing.B) {
			c := newPair(b)
			for range total / one.size {
				key, body := c.commit(one.size, true)
				must(b, put(b.Context(), c.eu.Store, key, body))
			}
			c.eu.intercept(func(string, string) error { time.Sleep(80 * time.Millisecond); return nil })
			c.us.intercept(func(string, string) error { time.Sleep(30 * time.Millisecond); return nil })
			b.SetBytes(total)
			for b.Loop() {
				must(b, c.complete())
				for _, key := range c.us.keys("c/data/default/prod/") {
					must(b, c.us.Store.Delete(b.Context(), key))
				}
			}
		})
	}
}

func TestTheFirstCopyHasAllThatCommandsHaveNotWaitedFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newPair(t)
		c.produce()
		marker, goOn := string(report.FirstCopy("c", c.state.Pair().GetSince())), make(chan struct{})
		c.eu.intercept(func(request, key string) error {
			if request == "put" && key == marker {
				<-goOn
			}
			return nil
		})
		c.start()
		if r := c.report(); r.Index != 0 {
			t.Fatalf("there is a copy before its marker: %+v", r)
		}
		c.produce()
		close(goOn)
		c.wantWhole(c.us)
		have, err := c.direct(c.us).Journal(1).Contents(t.Context())
		if must(t, err); !slices.Equal(have.States, []uint64{c.index}) || c.eu.get(marker) == nil {
			t.Errorf("the first snapshot lacks an entry from before the marker: %+v", have)
		}
	})
}

func TestAReportSaysWhenAControlNodeHasLastWaited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newPair(t)
		c.start()
		if r := c.report(); !r.NodeWaited.IsZero() {
			t.Fatalf("without a node: %+v", r)
		}
		for range 3 {
			now := time.Now()
			must(t, report.NodeWaits("c").Put(t.Context(), c.us))
			if c.report(); !c.report().NodeWaited.Equal(now) {
				t.Fatalf("a node has waited at %v: %+v", now, c.report())
			}
		}
	})
}

func TestAKeyThatIsDisabledLaterIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newPair(t)
		var disabled atomic.Bool
		c.config.CheckSecrets = func(context.Context, string, []byte) error {
			if disabled.Load() {
				return errors.New("disabled")
			}
			return nil
		}
		c.writeSnapshot("key")
		c.start()
		c.wantWhole(c.us)
		disabled.Store(true)
		time.Sleep(time.Minute)
		if r := c.report(); !r.KeyFails {
			t.Errorf("the report is %+v", r)
		}
	})
}
