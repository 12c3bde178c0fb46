package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloudsetup"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// shareBucket is a share's bucket, accessed with the operator's own credentials.
type shareBucket struct {
	objstore.Store
	share  client.Share
	status client.Status
}

func (o *operator) openShare(ctx context.Context, name string) (*shareBucket, error) {
	w, err := o.client.AccessConfig(ctx)
	if err != nil {
		return nil, err
	}
	b := &shareBucket{}
	if b.share, err = shareObject.find(ctx, o, w, name); err != nil {
		return nil, err
	}
	if b.status, err = o.client.Status(ctx); err != nil {
		return nil, err
	}
	b.Store, err = openShareBucket(ctx, b.share)
	return b, err
}

// shareCheck is the result of comparing a bucket with the index.
type shareCheck struct {
	Share   string   `json:"share"`
	Live    int      `json:"live"`    // objects that the index refers to
	Garbage int      `json:"garbage"` // objects awaiting deletion, which may already be gone
	Missing []string `json:"missing"` // in the index, but not in the bucket
	Unknown []string `json:"unknown"` // unknown to the control plane
	Marked  bool     `json:"marked"`  // the bucket has a cluster's owner marker
}

func newShareCheck() *cobra.Command {
	cmd := &cobra.Command{
		Use: "check NAME", Short: "Compare the objects in a share's bucket with the index", Args: cobra.ExactArgs(1),
		Long: `check lists the objects of a share with your credentials, and compares them with the index of the control plane. It exits with 1 if an
object with records is missing. Objects that the control plane doesn't know are uploads that were not committed yet, abandoned
uploads (the daily sweep deletes them), or objects that something else wrote.`,
		Example: "  isthmus share check orders",
	}
	return asOperator(cmd, func(ctx context.Context, o *operator, args []string) (err error) {
		b, err := o.openShare(ctx, args[0])
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, b.Close()) }()
		found, err := o.compareShare(o.life, b, nil)
		if err != nil {
			return err
		}
		rows := [][]any{{"with records", found.Live}, {"waiting for deletion", found.Garbage}, {"missing", len(found.Missing)}, {"unknown", len(found.Unknown)}}
		for _, key := range found.Missing[:min(len(found.Missing), 20)] {
			rows = append(rows, []any{"missing", key})
		}
		for _, key := range found.Unknown[:min(len(found.Unknown), 20)] {
			rows = append(rows, []any{"unknown", key})
		}
		if err := o.print(found, "OBJECTS\t", rows); err != nil {
			return err
		}
		if err := o.noteTablesNeed(o.life, b.share); err != nil {
			return err
		}
		if n := len(found.Missing); n > 0 {
			return fmt.Errorf("share %s: %d objects with records are missing in the bucket, the first is %s: restore them if the bucket keeps versions", found.Share, n, found.Missing[0])
		}
		return nil
	})
}

// noteTablesNeed says what a share needs for its first table, unless a table shows that it has it. The operator's credentials can't tell.
func (o *operator) noteTablesNeed(ctx context.Context, s client.Share) error {
	at := slices.IndexFunc(s.Roles, func(r client.ShareRole) bool { return r.Role == accessJobs && r.ARN != "" })
	if !atCloud(s) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, operatorTimeout)
	defer cancel()
	tables, err := o.client.Tables(ctx)
	switch {
	case errors.Is(err, client.ErrOlder): // it has no tables
		return nil
	case err != nil:
		return err
	case slices.ContainsFunc(tables, func(t client.Table) bool { return t.Share == s.Name && t.Pointer != "" }):
		return nil
	}
	how := "give it what isthmus iam policy --role jobs prints"
	if at >= 0 {
		how = "run " + cloudsetup.RoleCommand(s.Name, s.Roles[at].Group, accessJobs)
	}
	o.note("share %s has no table yet. A role jobs from before there were tables can't write one: apply Terraform again, or %s. isthmus doctor --role jobs checks it", s.Name, how)
	return nil
}

// compareShare lists the bucket first. An object committed in the meantime is looked up individually. With folders, it compares only
// the objects there.
func (o *operator) compareShare(ctx context.Context, b *shareBucket, folders map[int]bool) (found shareCheck, err error) {
	ctx, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	found = shareCheck{Share: b.share.Name, Missing: []string{}, Unknown: []string{}}
	stored := map[string]bool{} // true: the control plane knows it
	if err = eachObject(ctx, b, b.status.Cluster, b.share.Name, folders, func(info objstore.Info) { stored[info.Key] = false }); err != nil {
		return found, err
	}
	var later []string
	garbage := map[string]bool{}
	live := map[string]bool{}
	err = o.client.Objects(ctx, b.share.Name, func(withRecords, dead []string) {
		for _, key := range withRecords {
			if !inFolders(folders, key) {
				continue
			}
			if _, there := stored[key]; !there {
				later = append(later, key)
			}
			stored[key], live[key] = true, true
		}
		for _, key := range dead {
			if !inFolders(folders, key) {
				continue
			}
			garbage[key] = true
			if _, there := stored[key]; there {
				stored[key] = true
			}
		}
	})
	if err != nil {
		return found, err
	}
	for _, key := range later {
		if _, err := b.Head(ctx, key); errors.Is(err, objstore.ErrNotFound) && !garbage[key] {
			found.Missing = append(found.Missing, key)
		} else if err != nil && !garbage[key] {
			return found, fmt.Errorf("look for an object of share %s: %w", b.share.Name, err)
		}
	}
	found.Live, found.Garbage = len(live), len(garbage)
	marker := segment.MarkerKey(b.status.Cluster, b.share.Name)
	for key, known := range stored {
		if key == marker {
			found.Marked = true
		} else if !known {
			found.Unknown = append(found.Unknown, key)
		}
	}
	slices.Sort(found.Missing)
	slices.Sort(found.Unknown)
	return found, nil
}
