package raft

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// site is one bucket of a pair, with its diskless nodes.
type site struct {
	*disklessBed
	url   string
	other *site
}

// newPair returns a cluster that runs at eu, and has a copy at us.
func newPair(t *testing.T) (eu, us *site, leader *Diskless) {
	eu, us = &site{disklessBed: newDisklessBed(t), url: "mem://eu"}, &site{disklessBed: newDisklessBed(t), url: "mem://us"}
	eu.other, us.other = us, eu
	leader = eu.start("a")
	eu.do(leader, &controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: "default", Bucket: eu.url}}}})
	put := &controlpb.PairCommand_Put{Put: &controlpb.Pair{Standby: &controlpb.BucketPlace{Bucket: us.url}}}
	eu.do(leader, &controlpb.Command{Op: &controlpb.Command_Pair{Pair: &controlpb.PairCommand{Change: put}}})
	us.follow()
	return eu, us, leader
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) do(d *Diskless, c *controlpb.Command) {
	s.t.Helper()
	if r := s.propose(d, c)[0]; r.Code != 0 {
		s.t.Fatal(r.Reason)
	}
}

func (s *site) addShare(d *Diskless, name string) {
	s.t.Helper()
	c := createShare(name)
	c.GetCreateShare().Share.Bucket = s.url
	s.do(d, c)
}

// has checks a node's shares, and that all of them are in this bucket.
func (s *site) has(d *Diskless, want string) {
	s.t.Helper()
	var names []string
	d.Peek(func(st *control.State) {
		st.EachShare(func(name, bucket string) bool {
			names = append(names, name+strings.TrimPrefix(bucket, s.url))
			return true
		})
	})
	if fmt.Sprint(names) != want {
		s.t.Errorf("%s has the shares %v, want %s", s.url, names, want)
	}
}

func (s *site) bucket() Bucket {
	return Bucket{Store: s.store, Name: s.url, Cluster: "main", Sched: sched.Machine(), OpenTable: s.openTable}
}

func (s *site) claims() Claimed {
	s.t.Helper()
	have, err := s.bucket().Claims(s.t.Context())
	s.must(err)
	return have
}

// yield claims this bucket as a copy of the other, which must be the active one.
func (s *site) yield() Claimed {
	s.t.Helper()
	here, there := s.claims(), s.other.claims()
	if at, err := Active(here, there); at != 1 || err != nil {
		s.t.Fatalf("%s is not active: %v", s.other.url, err)
	}
	s.must(s.bucket().MakeCopy(s.t.Context(), here, there.ClusterID, there.Incarnation))
	return there
}

// follow stores the other bucket's newest state in this one.
func (s *site) follow() {
	s.t.Helper()
	ctx, there := s.t.Context(), s.yield()
	f := &Follower{Bucket: s.other.bucket(), ClusterID: there.ClusterID, Incarnation: there.Incarnation}
	s.must(f.Read(ctx))
	about, write, release := f.Snapshot()
	defer release()
	var err error
	about.Secrets, err = f.Bucket.Secrets(ctx, there.Incarnation)
	s.must(errors.Join(err, s.bucket().Journal(there.Incarnation).WriteState(ctx, about, write)))
}

func (s *site) options() RestoreOptions {
	return RestoreOptions{
		Diskless: true, NodeID: "1", Cluster: "main", Store: s.store, Bucket: s.url, Logger: slog.New(slog.DiscardHandler), OpenTable: s.other.openTable,
		OtherBucket: func(context.Context, *controlpb.Pair) (Bucket, error) { return s.other.bucket(), nil },
	}
}

func (s *site) save(r *Restored, err error) error {
	if err != nil {
		return err
	}
	r.JournalKey = testJournalKey
	return errors.Join(r.Save(s.t.Context()), r.Close())
}

func allow(context.Context, *Restored) error { return nil }

func (s *site) switchOptions() SwitchOptions {
	return SwitchOptions{RestoreOptions: s.options(), Old: s.other.bucket(), Copy: allow, Check: func(context.Context, *Restored, bool) error { return nil }}
}

func (s *site) switchHere() error   { return s.save(Switch(s.t.Context(), s.switchOptions())) }
func (s *site) failOverHere() error { return s.save(FailOver(s.t.Context(), s.options(), allow)) }
func (s *site) restoreHere() error  { return s.save(Restore(s.t.Context(), s.options(), nil)) }

func (s *site) refuses(err error, words string) {
	s.t.Helper()
	if err == nil || !strings.Contains(err.Error(), words) {
		s.t.Fatalf("at %s: %v, want a refusal with %q", s.url, err, words)
	}
}

// await opens a node, which may have to wait for that.
func (s *site) await(name string) func() *Diskless {
	opened := make(chan *Diskless, 1)
	go func() {
		d, err := s.open(s.t.Context(), name)
		if err != nil {
			s.t.Error(err)
		}
		opened <- d
	}()
	if time.Sleep(time.Minute); len(opened) > 0 {
		s.t.Fatalf("a node has started at %s", s.url)
	}
	return func() *Diskless {
		d := <-opened
		s.leads(d)
		return d
	}
}

func TestASwitchThereAndBackLosesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		eu, us, first := newPair(t)
		waiting := us.await("b")
		eu.addShare(first, "not-copied")
		o := us.switchOptions()
		o.Check = func(context.Context, *Restored, bool) error { eu.addShare(first, "last"); return nil }
		r, err := Switch(t.Context(), o)
		if us.must(err); !r.State.Complete(r.Origin) || r.State.Pair().GetFailover() != nil {
			t.Errorf("the switch is not complete: %+v", r.Origin)
		}
		us.must(us.save(r, nil))
		if <-first.Done(); !errors.Is(first.Err(), ErrMoved) {
			t.Errorf("the old leader ends with %v", first.Err())
		}
		second := waiting()
		us.has(second, "[default last not-copied]")
		if err := us.switchHere(); !errors.Is(err, ErrActive) {
			t.Errorf("a repeated switch: %v", err)
		}
		us.addShare(second, "us")
		eu.follow()
		waiting = eu.await("c")
		eu.must(eu.switchHere())
		eu.has(waiting(), "[default last not-copied us]")
		us.follow()
	})
}

func TestASwitchClosesTheLogsTable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		eu, us, first := newPair(t)
		eu.must(first.Close())
		eu.config.LogTable = "log"
		leader := eu.start("b")
		time.Sleep(time.Minute)
		eu.addShare(leader, "in-table")
		o := us.switchOptions()
		o.OpenTable, o.Pause = us.openTable, time.Millisecond // another table
		if _, err := Switch(t.Context(), o); !errors.Is(err, ErrOldBucket) {
			t.Fatalf("a switch without the table: %v", err)
		}
		eu.addShare(leader, "later")
		o.OpenTable = eu.openTable
		us.must(us.save(Switch(t.Context(), o)))
		us.has(us.start("c"), "[default in-table later]")
	})
}

// failsAt denies all writes from the nth on, of both buckets.
type failsAt struct {
	Claims
	left *atomic.Int64
}

func (f failsAt) PutNew(ctx context.Context, key string, body [][]byte, crc uint32) error {
	if f.left.Add(-1) < 0 {
		return objstore.ErrDenied
	}
	return f.Claims.PutNew(ctx, key, body, crc)
}

func TestASwitchOrAFailoverCanBeRepeatedAfterAnyWrite(t *testing.T) {
	for _, then := range []string{"switch, switch", "switch, back", "switch, failover", "failover, failover", "failover, switch"} {
		for writes, failed := int64(0), true; failed; writes++ {
			synctest.Test(t, func(t *testing.T) {
				eu, us, first := newPair(t)
				eu.addShare(first, "copied")
				us.follow()
				left := &atomic.Int64{}
				left.Store(writes)
				o, end := us.switchOptions(), us
				o.Store, o.Old.Store = failsAt{us.store, left}, failsAt{eu.store, left}
				if strings.HasPrefix(then, "switch") {
					failed = us.save(Switch(t.Context(), o)) != nil
				} else {
					failed = us.save(FailOver(t.Context(), o.RestoreOptions, allow)) != nil
				}
				var err error
				switch _, second, _ := strings.Cut(then, " "); second {
				case "switch":
					err = us.switchHere()
				case "failover":
					err = us.failOverHere()
				default:
					err, end = eu.switchHere(), eu
				}
				if err != nil && !errors.Is(err, ErrActive) {
					t.Fatalf("%s after %d writes: %v", then, writes, err)
				}
				end.other.follow()
				end.has(end.start("z"), "[copied default]")
				if end == us {
					<-first.Done()
				}
			})
		}
	}
}

func TestASwitchRefusesBeforeAnythingStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		eu, us, leader := newPair(t)
		o := us.switchOptions()
		o.Check = func(context.Context, *Restored, bool) error { return errors.New("wrong key") }
		us.refuses(us.save(Switch(t.Context(), o)), "wrong key")

		o = us.switchOptions()
		o.Store = failsAt{us.store, &atomic.Int64{}}
		us.refuses(us.save(Switch(t.Context(), o)), "denied")

		foreign := newDisklessBed(t)
		foreign.start("x")
		o.Store = foreign.store
		us.refuses(us.save(Switch(t.Context(), o)), "another cluster")

		eu.do(leader, &controlpb.Command{Op: &controlpb.Command_Pair{Pair: &controlpb.PairCommand{Change: &controlpb.PairCommand_Remove{Remove: true}}}})
		us.refuses(us.switchHere(), "has no standby")
		time.Sleep(time.Minute)
		eu.addShare(leader, "still")
	})
}

func TestI23AFailoverContinuesFromTheCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		eu, us, first := newPair(t)
		copied := first.Applied()
		eu.addShare(first, "late")
		us.must(us.failOverHere())
		second := us.start("b")
		us.has(second, "[default]")
		second.Peek(func(st *control.State) {
			if f := st.Pair().GetFailover(); f.GetIncarnation() != 1 || f.GetIndex() != copied {
				t.Errorf("the failover is from %v, want entry %d", f, copied)
			}
		})
		eu.refuses(eu.restoreHere(), "would split the cluster")
		eu.addShare(first, "later")

		id := eu.yield().ClusterID
		if _, err := first.Propose(t.Context(), createShare("refused")); err == nil {
			t.Error("the old leader still answers")
		}
		old := &Follower{Bucket: eu.bucket(), ClusterID: id, Incarnation: 1}
		if eu.must(old.Read(t.Context())); !old.Closed() || !old.State().HasShare("later") {
			t.Errorf("the old journal is open, or lacks its end")
		}
		eu.refuses(eu.failOverHere(), "no whole copy of incarnation 2")
	})
}

func TestNoRestoreSplitsAPair(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		eu, us, _ := newPair(t)
		us.refuses(us.restoreHere(), "is a standby")
		o := eu.options()
		o.OtherBucket = func(context.Context, *controlpb.Pair) (Bucket, error) { return Bucket{}, objstore.ErrDenied }
		eu.refuses(eu.save(Restore(t.Context(), o, nil)), ErrNoOtherBucket.Error())
		eu.must(eu.restoreHere())
		us.follow()

		us.must(us.switchHere())
		eu.refuses(eu.restoreHere(), "claimed incarnation 3 for the other bucket")
		o.OtherBucket = nil
		eu.refuses(eu.save(Restore(t.Context(), o, nil)), "--accept-gap")
		o.AcceptGap = true
		r, err := Restore(t.Context(), o, nil)
		if eu.must(err); r.State.Complete(r.Origin) {
			t.Error("a restore of the bucket that the cluster has left is complete")
		}
		eu.must(eu.save(r, nil))
		if _, err := Active(eu.claims(), us.claims()); !errors.Is(err, ErrSplit) {
			t.Errorf("with two clusters: %v", err)
		}
		us.refuses(us.switchHere(), ErrSplit.Error())
	})
}

func TestARestoreAcceptsNoGapThatTheStandbyMayFill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		eu, us, leader := newPair(t)
		eu.addShare(leader, "lost")
		lost := partOf(leader)
		eu.addShare(leader, "next")
		us.follow()
		eu.lose(lost)
		o := eu.options()
		o.AcceptGap = true
		eu.refuses(eu.save(Restore(t.Context(), o, nil)), "isthmus standby failover")
	})
}

func TestAnEmptiedBucketTakesNoSwitchBackInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		eu, us, _ := newPair(t)
		us.must(us.switchHere())
		eu.yield()
		us.lose("main/")
		if err := eu.switchHere(); !errors.Is(err, ErrOldBucket) {
			t.Errorf("a switch to incarnation 1, which another has continued: %v", err)
		}
	})
}

func TestACopyClaimLosesToARestore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		eu, us, _ := newPair(t)
		before := eu.claims()
		us.must(us.failOverHere())
		o := eu.options()
		o.OtherBucket = nil
		eu.must(eu.save(Restore(t.Context(), o, nil)))
		if err := eu.bucket().MakeCopy(t.Context(), before, before.ClusterID, 2); !errors.Is(err, ErrSwitching) {
			t.Errorf("claim a copy where a restore has begun: %v", err)
		}
	})
}

func TestAStandbyNodeFoundsNoCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		b, disk := newDisklessBed(t), newBed(t)
		b.config.Standby, b.store, disk.config.Standby, disk.deps.Registerer = true, disk.store, true, prometheus.NewRegistry()
		go func() {
			if _, err := Open(ctx, disk.config, disk.deps); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("a node with a disk: %v", err)
			}
		}()
		_, err := b.open(ctx, "a")
		synctest.Wait()
		if objects, _, _ := disk.store.List(t.Context(), "", "", 10); !errors.Is(err, context.DeadlineExceeded) || len(objects) > 0 {
			t.Errorf("the bucket has %v: %v", objects, err)
		}
	})
}

func TestANodeWithADiskStartsAfterASwitch(t *testing.T) {
	t.Parallel()
	eu, us, first := newPair(t)
	eu.must(first.Close())
	disk := newBed(t)
	disk.config.Dir, disk.config.TurnLook, disk.deps.Store = filepath.Join(t.TempDir(), "new"), 50*time.Millisecond, us.store
	var switching sync.WaitGroup
	defer switching.Wait()
	disk.deps.Waiting = func(what string) {
		if what == WaitsAtCopy {
			o := us.switchOptions()
			o.Diskless, o.Dir, o.Pause = false, disk.config.Dir, time.Millisecond
			switching.Go(func() {
				if err := us.save(Switch(t.Context(), o)); err != nil {
					t.Error(err)
				}
			})
		}
	}
	if n := disk.lead(); n.Identity().Incarnation != 2 || fmt.Sprint(shares(n)) != "[default]" {
		t.Errorf("%+v has the shares %v", n.Identity(), shares(n))
	}
}

func TestAFailedRestoreLeavesItsDirectoryEmpty(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.close(b.lead())
	r, err := b.tryRestore(nil)
	if err == nil {
		err = errors.Join(os.Mkdir(filepath.Join(r.options.Dir, "ca"), 0o700), r.Close())
	}
	if files, _ := os.ReadDir(r.options.Dir); err != nil || len(files) > 0 {
		t.Errorf("the directory has %v: %v", files, err)
	}
}

func TestAKilledSwitchCanBeRepeatedInItsDirectory(t *testing.T) {
	t.Parallel()
	eu, us, first := newPair(t)
	eu.must(first.Close())
	disk, o := newBed(t), us.switchOptions()
	disk.config.Dir, disk.deps.Store = filepath.Join(t.TempDir(), "new"), us.store
	o.Diskless, o.Dir, o.Pause = false, disk.config.Dir, time.Millisecond
	r, err := Switch(t.Context(), o)
	us.must(err)
	us.must(errors.Join(r.writeDir(r.Index, 1), r.dir.Close())) // the kernel only releases the lock
	_, err = (&dataDir{path: o.Dir}).identity("main", "1")
	us.refuses(err, "run that command again")

	us.must(us.save(Switch(t.Context(), o)))
	n := disk.lead()
	if fmt.Sprint(shares(n)) != "[default]" {
		t.Errorf("the node has the shares %v", shares(n))
	}
	disk.close(n)
	us.must(os.Remove(filepath.Join(o.Dir, "node.json")))
	_, err = newRestored(o.RestoreOptions)
	us.refuses(err, "is not empty")
}

func TestOnlyASwitchOrAFailoverCrosses(t *testing.T) {
	t.Parallel()
	eu, us, first := newPair(t)
	eu.must(first.Close())
	us.must(us.save(Switch(t.Context(), us.switchOptions())))
	switched, err := us.switchOptions().target().Claims(t.Context())
	us.must(err)
	for restored, want := range map[uint32]string{0: "1 true", 2: "1 false", 1: "0 false"} { // 1 is a backup of the other bucket
		c := switched
		if restored != 0 {
			c.Begun, c.claims = 3, append(slices.Clone(c.claims), clusterObject{Incarnation: 3, From: restored})
		}
		if got := fmt.Sprint(c.CrossedFrom()); got != want {
			t.Errorf("after a restore of incarnation %d: %s", restored, got)
		}
	}
}

func TestARestoreDeletesNothingThatItHasNotWritten(t *testing.T) {
	t.Parallel()
	for _, names := range [][]string{{"restoring/notes", "log.db"}, {"restoring", "log.db", "secrets.key"}} {
		d := &dataDir{path: t.TempDir()}
		for _, name := range names {
			path := filepath.Join(d.path, name)
			if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		if err := d.beginRestore(); err == nil || slices.ContainsFunc(names, func(name string) bool { return !d.has(name) }) {
			t.Errorf("a directory with %v is emptied: %v", names, err)
		}
	}
}
