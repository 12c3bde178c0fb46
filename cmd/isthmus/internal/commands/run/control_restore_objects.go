package run

import (
	"cmp"
	"context"
	"fmt"
	"hash/maphash"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// compare lists the buckets of all shares. It reports the objects that are missing and those that the state doesn't know. If asked, it
// removes the records of the former from the index.
func (r *restoring) compare(ctx context.Context, st *control.State, report *restoreReport) error {
	seed := maphash.MakeSeed()
	listed := map[uint64]bool{} // the objects that the state knows, and whether they are in the bucket
	know := func(o segment.Object) { listed[maphash.Comparable(seed, o)] = false }
	st.EachSegment(func(o segment.Object, _ uint32) bool { know(o); return true })
	st.EachDeadObject(func(o control.DeadObject) bool { know(o.Object); return true })

	stores := map[string]objstore.Store{}
	defer func() {
		for _, s := range stores {
			_ = s.Close() // read-only
		}
	}()
	var unknown []segment.Object
	for _, share := range st.DescribeAccessConfig().GetShares() {
		found, err := func() (found []segment.Object, err error) {
			if err := report.unlisted[share.GetName()]; err != nil {
				return nil, err // if a second list worked, --drop-missing could remove all the share's records
			}
			store, err := shares.OpenStore(ctx, client.Share{
				Name: share.GetName(), Bucket: share.GetBucket(), Region: share.GetRegion(), Account: share.GetAccount(), KMSKey: share.GetKmsKey(),
			})
			if err != nil {
				return nil, err
			}
			stores[share.GetName()] = store
			err = shares.EachObject(ctx, store, r.Cluster, share.GetName(), nil, func(info objstore.Info) {
				o, err := segment.ParseKey(r.Cluster, info.Key)
				if err != nil {
					return // not a segment
				}
				sum := maphash.Comparable(seed, o)
				if _, known := listed[sum]; known {
					listed[sum] = true
				} else {
					found = append(found, o)
				}
			})
			return found, err
		}()
		if err != nil {
			if ctx.Err() != nil {
				return err
			}
			report.NotCompared = append(report.NotCompared, fmt.Sprintf("share %s: %v", share.GetName(), err))
			delete(stores, share.GetName())
			continue
		}
		unknown = append(unknown, found...)
	}
	slices.SortFunc(unknown, func(a, b segment.Object) int {
		return cmp.Or(cmp.Compare(a.ID.Incarnation, b.ID.Incarnation), cmp.Compare(a.ID.Session, b.ID.Session), cmp.Compare(a.ID.Sequence, b.ID.Sequence))
	})
	for _, o := range unknown {
		report.Unindexed = append(report.Unindexed, segment.Key(r.Cluster, o))
	}
	missing := func(o segment.Object) bool { return stores[o.Share] != nil && !listed[maphash.Comparable(seed, o)] }
	lacks := map[string]int{}
	st.EachSegment(func(o segment.Object, _ uint32) bool {
		if missing(o) {
			report.Missing = append(report.Missing, segment.Key(r.Cluster, o))
			lacks[o.Share]++
		}
		return true
	})
	for i := range report.Shares {
		s := &report.Shares[i]
		if stores[s.Name] == nil {
			s.Notes = append(s.Notes, "NOT CHECKED whether its records are there")
		} else if n := lacks[s.Name]; n > 0 {
			s.Notes = append(s.Notes, fmt.Sprintf("that bucket LACKS %s with its records", words.Plural(int64(n), "object")))
		}
	}
	if len(lacks) > 0 {
		report.Holes = st.Holes(missing)
	}
	if r.drop {
		report.Dropped = st.DropObjects(missing)
	}
	return nil
}
