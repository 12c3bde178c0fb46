package standby

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
	"github.com/isthmusdata/isthmus/internal/topic"
)

var errArchived = fmt.Errorf("%w: %w", objstore.ErrDenied, objstore.ErrArchived)

// refuse lets the requests of a kind, or all, fail below a prefix.
func (b *bucket) refuse(kind, prefix string, err error) {
	b.intercept(func(request, key string) error {
		if (kind == "" || request == kind) && strings.HasPrefix(key, prefix) {
			return err
		}
		return nil
	})
}

// partner is a share with a topic in two buckets of its own.
type partner struct {
	writer
	first, second *bucket
}

func newPartner(t *testing.T) (*cluster, *partner) {
	c, p := newCluster(t), &partner{first: &bucket{Store: memstore.New(time.Now)}, second: &bucket{Store: memstore.New(time.Now)}}
	c.pair(&controlpb.Pair{
		Standby: &controlpb.BucketPlace{Bucket: usURL}, Shares: []*controlpb.PairedShare{{Name: "acme", Standby: &controlpb.BucketPlace{Bucket: "s3://b"}}},
	})
	c.buckets["s3://a"], c.buckets["s3://b"] = p.first, p.second
	c.createShare("acme", "s3://a")
	p.first.set(t, segment.MarkerKey("c", "acme"), ownMarker)
	p.writer = writer{share: "acme", group: "acme", partition: topic.Partition{Topic: topic.ID{2}}}
	c.apply(&controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{
		Name: "theirs", Id: p.partition.Topic[:], Partitions: 1, Share: "acme",
	}}})
	p.id = segment.ID{Incarnation: 1, Session: c.logIn("acme", "acme", controlpb.RoleProduce)}
	return c, p
}

func (p *partner) produce(c *cluster) (key string) {
	key, body := c.commitAs(&p.writer, 100, true)
	p.first.set(c.t, key, string(body))
	return key
}

func TestAShareThatDeniesEverythingHoldsNoOtherUp(t *testing.T) {
	for _, side := range []string{"s3://a", "s3://b"} {
		for _, atStart := range []bool{true, false} {
			synctest.Test(t, func(t *testing.T) {
				c, p := newPartner(t)
				trimmed, own := p.produce(c), c.produce()
				if !atStart {
					c.start()
					c.report()
				}
				c.buckets[side].refuse("", "", objstore.ErrDenied)
				if atStart {
					c.start()
				}
				p.produce(c)
				c.report()
				c.trimOf(p.partition, 1)
				c.trim(1)
				var last string
				for range 4 * maxWorkers {
					last = p.produce(c)
				}
				ours := c.produce()
				r := c.report()
				if wantFault(t, r, "share acme"); !r.Refused || r.Index != c.index || c.us.get(ours) == nil || c.us.get(own) != nil {
					t.Fatalf("%s, %t: the log ends with entry %d, the report is %+v, and the copy has %v", side, atStart, c.index, r, c.us.keys("c/data/"))
				}
				if p.second.get(trimmed) != nil && r.DeletedUntil == c.state.Time() {
					t.Errorf("%s, %t: the report hides what is not deleted: %+v", side, atStart, r)
				}
				c.buckets[side].intercept(nil)
				time.Sleep(2 * time.Minute)
				if r := c.report(); len(r.Faults) > 0 || r.Refused || r.DeletedUntil != c.state.Time() || p.second.get(last) == nil || p.second.get(trimmed) != nil {
					t.Errorf("%s, %t: after the repair, the report is %+v", side, atStart, r)
				}
			})
		}
	}
}

func TestNoShareIsGivenUpForAFaultThatPassesOrIsGeneral(t *testing.T) {
	for name, spoil := range map[string]func(*cluster, *partner){
		"an outage": func(_ *cluster, p *partner) { p.first.refuse("", "", objstore.ErrUnavailable) },
		"expired credentials": func(c *cluster, p *partner) {
			c.us.refuse("", "", objstore.ErrDenied)
			p.second.refuse("", "", objstore.ErrDenied)
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			c, p := newPartner(t)
			c.start()
			before := c.wantWhole(c.us).Index
			spoil(c, p)
			p.produce(c)
			c.report()
			c.us.intercept(nil)
			p.first.refuse("", "", objstore.ErrUnavailable)
			if r := c.report(); r.Index != before {
				t.Errorf("after %s, the copy has a hole: %+v", name, r)
			}
		})
	}
}

// addTable gives the topic a table, and returns the keys of its pointer and of its other files.
func (c *cluster) addTable() (pointer string, others []string) {
	uuid := [16]byte{7}
	settings := &controlpb.TableSettings{Format: "raw", FreshnessMs: 1000, RetentionMs: -1}
	change := &controlpb.ChangeTableRequest{Topic: "orders", Change: &controlpb.ChangeTableRequest_Create{Create: settings}}
	c.apply(&controlpb.Command{Op: &controlpb.Command_Tables{Tables: &controlpb.TablesCommand{
		Op: &controlpb.TablesCommand_Change{Change: change}, Uuid: uuid[:],
	}}})
	task := c.work(controlpb.TaskKind_TASK_KIND_TABLES)
	prefix, ids := table.Prefix("c", topic.DefaultShare, "orders", uuid), 0
	at := &iceberg.Place{Store: c.eu.Store, Prefix: prefix, URL: euURL + "/" + strings.TrimSuffix(prefix, "/")}
	at.NewID = func() string { ids++; return fmt.Sprint(ids) }
	empty := iceberg.New(at, uuid)
	next, _, err := empty.Commit(c.t.Context(), iceberg.Change{Schema: empty.Schema(), Time: time.Now().UnixMilli()})
	must(c.t, err)
	result := table.Result{
		Number: c.state.AllTables()[0].GetNumber(), FromNext: []topic.Offset{0}, Partitions: []table.Partition{{}}, Commit: &table.Commit{Pointer: next.Pointer()},
	}
	c.apply(&controlpb.Command{Op: &controlpb.Command_Tables{Tables: &controlpb.TablesCommand{
		Op: &controlpb.TablesCommand_Finish{Finish: controlpb.EncodeTableResults(task.GetSession(), task.GetTask(), []table.Result{result})},
	}}})
	for _, key := range c.eu.keys(prefix) {
		if key != prefix+next.Pointer() {
			others = append(others, key)
		}
	}
	if len(c.state.TablesWithFiles()) != 1 || len(others) == 0 {
		c.t.Fatalf("the table is %v, with the files %v", c.state.AllTables(), others)
	}
	return prefix + next.Pointer(), others
}

func TestADeniedFileOfATableStopsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newPair(t)
		c.start()
		c.wantWhole(c.us)
		_, files := c.addTable()
		c.eu.refuse("get", files[0], objstore.ErrDenied)
		c.produce()
		r := c.report()
		if wantFault(t, r, "c/tables/default/orders/"); r.Index != c.index {
			t.Fatalf("the log ends with entry %d, and the report is %+v", c.index, r)
		}
		c.eu.intercept(nil)
		time.Sleep(time.Minute)
		if c.wantWhole(c.us); c.us.get(files[0]) == nil {
			t.Error("the file is not copied after the repair")
		}
	})
}

func TestAnArchivedSegmentStopsNeitherTheCopyNorASwitch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newPair(t)
		archived, other := c.produce(), c.produce()
		c.eu.refuse("get", archived, errArchived)
		if must(t, c.complete()); c.us.get(other) == nil {
			t.Error("a switch lacks the other segment")
		}
		c.start()
		r := c.report()
		if wantFault(t, r, archived); r.Index != c.index {
			t.Errorf("the log ends with entry %d, and the report is %+v", c.index, r)
		}
	})
}

func TestASwitchLeavesNothingReadableBehindUnlessItIsTold(t *testing.T) {
	for _, prefix := range []string{"", "c/data/acme/acme/"} {
		synctest.Test(t, func(t *testing.T) {
			c, p := newPartner(t)
			theirs, ours := p.produce(c), c.produce()
			p.first.refuse("get", prefix, objstore.ErrDenied)
			c.start()
			if c.report().Index != c.index {
				t.Fatal("the copy's journal doesn't name the segment")
			}
			for _, left := range [][]string{nil, {"default"}} {
				if failed, is := errors.AsType[*ShareError](c.completeWith(&Completion{LeaveBehind: left})); !is || failed.Share != "acme" {
					t.Errorf("leaving %v behind: %v", left, failed)
				}
			}
			must(t, c.us.Store.Delete(t.Context(), ours))
			x := &Completion{LeaveBehind: []string{"acme"}}
			if must(t, c.completeWith(x)); c.us.get(ours) == nil {
				t.Error("the other share lacks its segment")
			}
			p.first.intercept(nil)
			if must(t, c.completeWith(x)); p.second.get(theirs) == nil {
				t.Error("what can be read by now is left behind")
			}
		})
	}
}

func TestASwitchListsTheStandbyOnceAndTrustsNoJournal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newPair(t)
		key := c.produce()
		_, files := c.addTable()
		_, stop := c.start()
		c.wantWhole(c.us)
		stop()
		must(t, errors.Join(c.us.Store.Delete(t.Context(), key), c.us.Store.Delete(t.Context(), files[0])))
		x := &Completion{}
		if must(t, c.completeWith(x)); c.us.get(key) == nil || c.us.get(files[0]) == nil {
			t.Fatalf("the standby has only %v", c.us.keys(""))
		}
		c.produce()
		var lists atomic.Int32
		c.us.intercept(func(request, key string) error {
			if request == "list" && (key == segment.SharePrefix("c", topic.DefaultShare) || strings.HasPrefix(key, "c/tables/")) {
				lists.Add(1)
			}
			return nil
		})
		must(t, c.completeWith(x))
		if c.wantObjects(c.us); lists.Load() > 0 {
			t.Errorf("clients wait for %d lists", lists.Load())
		}
	})
}
