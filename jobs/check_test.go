package jobs

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/canary"
)

// checking is a control plane that has one check.
type checking struct {
	*fixture
	waiting []segment.Check
	found   map[segment.Fault]int
	missing []segment.Location
	err     error
}

// newChecking stores objects with two bytes. The first of them are to be checked, and some more that are missing.
func newChecking(t *testing.T, stored, wanted, missing int) *checking {
	c := &checking{fixture: newFixture(t), found: map[segment.Fault]int{}}
	c.worker.checker, c.worker.cfg.PageKeys = c, Default().PageKeys
	c.store("default", owner, "{}")
	for i := range stored + missing {
		o := segment.Object{Share: "default", Group: "prod", ID: segment.ID{Incarnation: 1, Session: 1, Sequence: uint64(i + 1)}}
		if i < stored {
			c.store("default", segment.Key("main", o), "xx")
		}
		if i < wanted || i >= stored {
			c.waiting = append(c.waiting, segment.Check{Object: o, Size: 2})
		}
	}
	return c
}

func (c *checking) Unchecked(context.Context, []string) (checks []segment.Check, err error) {
	checks, c.waiting = c.waiting, nil
	return checks, c.err
}

func (c *checking) Checked(_ context.Context, _ string, checks []segment.Check) error {
	for i := range checks {
		c.found[checks[i].Fault]++
	}
	return nil
}

func (c *checking) ReportMissing(_ context.Context, _ string, missing []segment.Location) error {
	c.missing = append(c.missing, missing...)
	return nil
}

func (c *checking) requests(op string) int {
	return strings.Count("\n"+strings.Join(c.stores["default"].asked, "\n"), "\n"+op+" ")
}

// denyMissing makes the bucket answer as S3 does to a role that may list only some prefixes.
func (c *checking) denyMissing() {
	b := c.stores["default"]
	b.faults = func(op, key string) error {
		if _, err := b.Head(c.t.Context(), key); op == "get" && err != nil {
			return objstore.ErrDenied
		}
		return nil
	}
}

// TestChecksTakeTheCheaperWay: a list costs as much as twelve reads.
func TestChecksTakeTheCheaperWay(t *testing.T) {
	for _, x := range []struct{ stored, wanted, missing, lists, gets int }{
		{stored: 4800, wanted: 150, lists: 5},              // half a minute of an agent, among 16 minutes
		{stored: 4800, wanted: 5, gets: 5},                 // few
		{stored: 4800, wanted: 24, lists: 1, gets: 19},     // too few for a page
		{stored: 100, wanted: 10, missing: 5000, lists: 2}, // and one whether the share has any object
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newChecking(t, x.stored, x.wanted, x.missing)
			c.run(time.Minute)
			if c.requests("list") != x.lists || c.requests("get") != x.gets || c.found[segment.NoFault] != x.wanted || c.found[segment.Missing] != x.missing {
				t.Errorf("%+v: %d lists and %d reads have found %v", x, c.requests("list"), c.requests("get"), c.found)
			}
		})
	}
}

func TestChecksFindMissingAndShortObjects(t *testing.T) {
	for _, n := range []int{3, 30} { // one by one, and by a list
		synctest.Test(t, func(t *testing.T) {
			c := newChecking(t, n, n, 2)
			c.denyMissing()
			c.waiting[0].Size, c.waiting[1].Size = 3, 1
			c.run(time.Minute)
			if got, want := fmt.Sprint(c.found), fmt.Sprintf("map[sound:%d missing:2 too short:1]", n-1); got != want {
				t.Errorf("found %s, want %s", got, want)
			}
		})
	}
}

// TestChecksReportNothingUnlessTheBucketIsSure: denied access, an outage and a wrong bucket don't count as missing objects.
func TestChecksReportNothingUnlessTheBucketIsSure(t *testing.T) {
	for _, fault := range []error{objstore.ErrDenied, objstore.ErrUnavailable, objstore.ErrNoBucket, nil} {
		for _, n := range []int{3, 30} {
			synctest.Test(t, func(t *testing.T) {
				c := newChecking(t, 0, 0, n)
				if err := c.stores["default"].Delete(t.Context(), owner); err != nil {
					t.Fatal(err)
				}
				c.store("default", canary.ProducerKey("main", "default", "prod"), "a writer's check")
				if fault != nil {
					c.store("default", owner, "{}")
					c.stores["default"].faults = func(_, key string) error { return map[bool]error{true: fault}[key != "main/data/default/"] }
				}
				c.run(time.Minute)
				if len(c.found) > 0 || !strings.Contains(c.log.String(), "task failed") {
					t.Errorf("%d objects with %v: found %v\n%s", n, fault, c.found, c.log)
				}
			})
		}
	}
}

// TestCompactionGoesAroundADeniedMissingObject: otherwise the task would fail forever at S3.
func TestCompactionGoesAroundADeniedMissingObject(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newChecking(t, 0, 0, 0)
		task := c.written(3, 1, 100)
		gone := task.Runs[0].Locations[1]
		if err := c.stores["default"].Delete(t.Context(), segment.Key("main", gone.Object)); err != nil {
			t.Fatal(err)
		}
		c.denyMissing()
		c.tasks = []Task{task}
		c.run(time.Minute)
		if len(c.results) != 1 || c.results[0].Failed || len(c.results[0].Ranges) != 2 || len(c.missing) != 1 || c.missing[0] != gone {
			t.Errorf("results %+v, missing %+v", c.results, c.missing)
		}
	})
}
