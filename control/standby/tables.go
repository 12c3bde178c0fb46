package standby

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// filesAtOnce is how many files of one table are copied at the same time.
const filesAtOnce = 8

// errUnreadable means that the active bucket has the metadata of a table, but that it is of no use. A worker can commit any file.
var errUnreadable = errors.New("the table's metadata can't be read")

// lacksToo is logged for an error for which isGone is true.
const lacksToo = "the active bucket lacks something that the cluster needs, so the standby does too"

// isGone reports whether an error is about something that nobody can use in the active bucket, so that another attempt would not help.
func isGone(err error) bool {
	return errors.Is(err, objstore.ErrNotFound) || errors.Is(err, objstore.ErrArchived) || errors.Is(err, errUnreadable)
}

func pointerOf(t *controlpb.Table) string { return t.GetCommit().GetPointer() }

func (c *copier) prefixOf(t *controlpb.Table) string {
	return table.Prefix(c.Cluster, t.GetShare(), t.GetTopic(), [16]byte(t.GetUuid()))
}

// copyTable makes one attempt to copy the files of a table that an earlier pointer, which may be empty, doesn't need. It copies all that
// it can before it returns an error about a file that is denied, or else gone.
func (c *copier) copyTable(ctx context.Context, r *route, t *controlpb.Table, before string) error {
	prefix := c.prefixOf(t)
	names, all, gone := c.filesOf(ctx, r, t, before)
	if gone != nil && !isGone(gone) {
		return gone
	}
	var have []string
	if all {
		var err error
		if have, err = listKeys(ctx, r.to, prefix, ""); err != nil {
			return err
		}
	}
	var mu sync.Mutex
	err := each(c.Sched, names, filesAtOnce, func(name string) error {
		if _, there := slices.BinarySearch(have, prefix+name); there {
			return nil
		}
		o := &object{key: prefix + name, mayExist: !all}
		err := c.copyObject(ctx, r, o)
		if errors.Is(err, errChecksum) {
			err = c.copyObject(ctx, r, o)
		}
		if !isGone(err) && !errors.As(err, new(deniedRead)) {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		if gone == nil || isGone(gone) {
			gone = err
		}
		return nil
	})
	if err != nil {
		return err
	}
	return gone
}

// filesOf returns the sorted names of the files that a table has gained since an earlier pointer, or else all that it needs. Even with an
// error, they include the pointer.
func (c *copier) filesOf(ctx context.Context, r *route, t *controlpb.Table, before string) (names []string, all bool, err error) {
	source := &observed{Store: r.from}
	tab, err := iceberg.Open(ctx, &iceberg.Place{Store: source, Prefix: c.prefixOf(t), Transfers: c.readAhead}, pointerOf(t))
	known := false
	if err == nil && before != "" {
		names, known, err = tab.AddedSince(ctx, before)
	}
	if all = err == nil && !known; all {
		var needed map[string]bool
		needed, err = tab.Referenced(ctx)
		names = slices.Collect(maps.Keys(needed))
	}
	if err != nil && !source.caused(err) {
		err = fmt.Errorf("%w: %w", errUnreadable, err)
	}
	names = slices.DeleteFunc(append(names, pointerOf(t)), func(name string) bool { return !table.IsFile(name) })
	slices.Sort(names)
	return slices.Compact(names), all, err
}

// observed is a store that remembers its errors, to tell them from those about the content of a file.
type observed struct {
	objstore.Store
	mu     sync.Mutex
	failed []error
}

func (o *observed) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	body, err := o.Store.GetRange(ctx, key, position, length)
	if err != nil {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.failed = append(o.failed, err)
	}
	return body, err
}

func (o *observed) caused(err error) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.ContainsFunc(o.failed, func(failed error) bool { return errors.Is(err, failed) })
}

// newGarbage returns the files that a change has added to a table's queue for deletion. One change adds at most one group, at the end.
func newGarbage(before, after *controlpb.Table) []string {
	last := func(t *controlpb.Table) (g *controlpb.TableGarbage, name string) {
		if all := t.GetGarbage(); len(all) > 0 {
			g = all[len(all)-1]
		}
		if names := g.GetNames(); len(names) > 0 {
			name = names[len(names)-1]
		}
		return g, name
	}
	old, oldName := last(before)
	added, name := last(after)
	if name == oldName && added.GetSince() == old.GetSince() {
		return nil
	}
	return added.GetNames()
}
