package run

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// restoredShare says where a share is after a restore.
type restoredShare struct {
	Name   string   `json:"name"`
	Bucket string   `json:"bucket"`
	From   string   `json:"from,omitempty"` // empty: it stays
	Notes  []string `json:"notes,omitempty"`
}

// checkShares refuses a misspelt --share-bucket.
func (r *restoring) checkShares(st *control.State) error {
	for _, pair := range r.shares {
		if name, _, _ := strings.Cut(pair, "="); !st.HasShare(name) {
			return fmt.Errorf("--share-bucket %s: the cluster has no share %s", pair, name)
		}
	}
	return nil
}

// moveShares points shares at the buckets that now hold their objects.
func (r *restoring) moveShares(ctx context.Context, st *control.State, report *restoreReport) {
	named := map[string]string{topic.DefaultShare: r.BucketURL}
	for _, pair := range r.shares {
		name, to, _ := strings.Cut(pair, "=")
		named[name] = to
	}
	old, _ := st.BucketOf(topic.DefaultShare)
	report.copied = old != "" && place.Of(old) != place.Of(r.BucketURL)
	report.unlisted = map[string]error{}
	stored := map[string]bool{}
	st.EachSegment(func(o segment.Object, _ uint32) bool { stored[o.Share] = true; return true })
	for _, sh := range st.DescribeAccessConfig().GetShares() {
		name, was := sh.GetName(), sh.GetBucket()
		to, s := cmp.Or(named[name], place.Follow(was, old, r.BucketURL), was), restoredShare{Name: name, Bucket: was}
		if named[name] == "" && to != was && stored[name] {
			if empty, err := r.isEmpty(ctx, client.Share{Name: name, Bucket: to, Region: sh.GetRegion()}); err != nil {
				report.unlisted[name] = err
			} else if empty {
				s.Notes = []string{fmt.Sprintf("that is the OLD bucket: %s has none of its objects. Copy them, and restore again with --share-bucket %s=URL", to, name)}
				to = was // or --drop-missing would remove all its records
			}
		}
		if to != was {
			st.MoveShare(name, to)
		}
		if place.Of(to) != place.Of(was) {
			s.Bucket, s.From, s.Notes = to, was, leftToDo(st, sh)
		}
		if s.From != "" || s.Notes != nil || !place.Of(r.BucketURL).Has(place.Of(to)) {
			report.Shares = append(report.Shares, s)
		}
	}
}

// isEmpty reports whether a share has no object in its bucket.
func (r *restoring) isEmpty(ctx context.Context, s client.Share) (bool, error) {
	store, err := shares.OpenStore(ctx, s)
	if err != nil {
		return false, err
	}
	defer func() { _ = store.Close() }() // read-only
	page, _, err := store.List(ctx, segment.SharePrefix(r.Cluster, s.Name), "", 1)
	return len(page) == 0, err
}

// leftToDo names what a moved share still has of its old bucket.
func leftToDo(st *control.State, sh *controlpb.Share) (notes []string) {
	name := sh.GetName()
	if st.CheckAgainstAccessFile(&controlpb.WallChange{Change: &controlpb.WallChange_RemoveShare{RemoveShare: name}}) != "" {
		notes = append(notes, "Terraform owns the share, its key and its roles: run terraform apply for the new bucket. An access file that names the old bucket is refused whole")
	}
	if kept := strings.Fields(sh.GetKmsKey() + " " + sh.GetAccount() + " " + sh.GetRegion()); len(kept) > 0 {
		notes = append(notes, fmt.Sprintf("check its key, account and region, which were %s: isthmus share alter %s", strings.Join(kept, ", "), name))
	}
	for _, role := range sh.GetRoles() {
		notes = append(notes, fmt.Sprintf("a role needs a policy for the new bucket: isthmus share role %s --group %s --access %s", name, role.GetGroup(), topic.AccessWord(role.GetRole())))
	}
	for _, t := range st.Tables() {
		if t.GetShare() == name {
			notes = append(notes, fmt.Sprintf("table %s has paths of the old bucket until an agent with the role jobs has run; its files were not checked", t.GetTopic()))
		}
	}
	return notes
}
