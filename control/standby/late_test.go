package standby

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/archive"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
)

func TestAnArchivedErasureIsUndoneUntilItIsRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newPair(t)
		c.produce()
		_, stop := c.start()
		c.wantWhole(c.us)
		stop()
		erase := func() {
			c.apply(&controlpb.Command{Op: &controlpb.Command_Erasure{Erasure: &controlpb.ErasureCommand{Start: &controlpb.StartErasureRequest{
				Token: make([]byte, 16), Incarnation: c.state.Meta().Incarnation,
				Topics: []*controlpb.ErasedTopic{{TopicId: orders.Topic[:], Partitions: []*controlpb.ErasedPartition{{End: 1, Offsets: []int64{0, 1}}}}},
			}}}})
		}
		erase()
		_, events := c.state.Unarchived(1000)
		last, err := archive.New(c.eu.Store, "c").Append(t.Context(), events)
		must(t, err)
		c.apply(&controlpb.Command{Op: &controlpb.Command_Audit{Audit: &controlpb.AuditCommand{Archived: last}}})
		c.failOver()
		c.eu.intercept(func(request, key string) error { // sweeps fail, and their pauses must not hold the settling up
			if request == "list" && strings.Contains(key, "tables") {
				return objstore.ErrDenied
			}
			return nil
		})
		c.start()
		time.Sleep(5 * time.Minute)
		r := c.report()
		if wantFault(t, r, "sweep"); !r.LateKept || len(r.LateChanges) != 1 || !strings.HasPrefix(r.LateChanges[0].Change, "erase records of topic orders") {
			t.Fatalf("the report is %+v", r)
		}
		erase()
		if r := c.report(); r.LateKept || len(r.LateChanges) > 0 {
			t.Errorf("the report is %+v", r)
		}
	})
}

func TestAnEmptyOldBucketIsNeitherClaimedNorSettled(t *testing.T) {
	for _, returns := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			c, _ := newFailover(t)
			away := c.eu.Store
			c.eu.Store = memstore.New(time.Now)
			c.start()
			r := c.report()
			if wantFault(t, r, "isthmus recover --discard"); !r.LateKept || len(c.eu.keys("")) > 0 {
				t.Fatalf("the report is %+v, and the bucket has %v", r, c.eu.keys(""))
			}
			if returns {
				back := &bucket{Store: away}
				for _, key := range back.keys("") {
					c.eu.set(t, key, string(back.get(key)))
				}
			} else {
				c.discardLate()
			}
			if r := c.wantWhole(c.eu); r.LateKept != returns || (len(r.LateTopics) == 1) != returns {
				t.Errorf("the report is %+v", r)
			}
		})
	}
}
