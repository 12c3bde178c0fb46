package soak

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// deletionDelay is slightly longer than garbage waits before it is deleted.
const deletionDelay = 11 * time.Minute

// ObjectCounts counts the objects in the bucket by their state.
type ObjectCounts struct {
	Deleted int      `json:"deleted"` // because nothing referred to them
	Live    int      `json:"live"`    // with records
	Garbage int      `json:"garbage"` // awaiting deletion
	Missing []string `json:"missing"` // in the index, but not in the bucket
	Unknown []string `json:"unknown"` // unknown to the control plane
	Marked  bool     `json:"marked"`
}

// deleteGarbage advances the control plane's clock, so that the objects awaiting deletion are deleted at once.
func (c *cluster) deleteGarbage(ctx context.Context) (deleted int, err error) {
	c.killAll() // a leader checks the clock when it is elected
	for _, n := range c.controls {
		if err := n.setClock(deletionDelay); err != nil {
			return 0, err
		}
	}
	if err := c.startAll(ctx); err != nil {
		return 0, err
	}
	if _, err := c.operate(ctx, "control", "confirm-clock"); err != nil {
		return 0, err
	}
	from := time.Now().Add(deletionDelay)
	for deadline := time.Now().Add(timeout); ; {
		var status struct {
			Garbage []struct {
				Objects int
				Oldest  time.Time
			}
		}
		if err := c.ask(ctx, &status, "control", "status"); err != nil {
			return 0, err
		}
		var waiting int
		due := false
		for _, g := range status.Garbage {
			waiting += g.Objects
			due = due || g.Oldest.Before(from)
		}
		deleted = max(deleted, waiting)
		if !due {
			return deleted - waiting, nil
		}
		if time.Now().After(deadline) {
			return 0, fmt.Errorf("%d of %d objects still wait for deletion after %v", waiting, deleted, timeout)
		}
		if !pause(ctx, 200*time.Millisecond) {
			return 0, ctx.Err()
		}
	}
}

// compareBucket stops the agents that serve clients, and waits until the sweep has found every upload that they abandoned. Then the
// control plane must know all objects.
func (c *cluster) compareBucket(ctx context.Context) (t ObjectCounts, err error) {
	for _, a := range c.agents {
		if a.group != tidying {
			err = errors.Join(err, a.stop())
		}
	}
	if err != nil {
		return t, err
	}
	for deadline := time.Now().Add(timeout); ; {
		if err := c.ask(ctx, &t, "share", "check", "default"); err != nil {
			return t, err
		}
		if t.Unknown = slices.DeleteFunc(t.Unknown, c.beforeARestore); len(t.Unknown) == 0 || time.Now().After(deadline) {
			break
		}
		if !pause(ctx, time.Second) {
			return t, ctx.Err()
		}
	}
	foreignObjects, err := c.foreignObjects(ctx)
	t.Unknown = append(t.Unknown, foreignObjects...)
	return t, err
}

// knownFolders have the control plane's objects, records, and the probes of agents whose uploads failed.
var knownFolders = []string{"isthmus/meta/", "isthmus/data/default/", "isthmus/" + policy.Probes}

// foreignObjects lists the objects in the bucket that lie in other folders.
func (c *cluster) foreignObjects(ctx context.Context) (keys []string, err error) {
	store, err := open.Open(ctx, c.url)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	for after, more := "", true; more; {
		page, next, err := store.List(ctx, "", after, 1000)
		if err != nil {
			return nil, fmt.Errorf("list the bucket: %w", err)
		}
		for _, o := range page {
			after = o.Key
			if !slices.ContainsFunc(knownFolders, func(known string) bool { return strings.HasPrefix(o.Key, known) }) {
				keys = append(keys, o.Key)
			}
		}
		more = next && len(page) > 0
	}
	return keys, nil
}

// ask runs a command and reads its JSON.
func (c *cluster) ask(ctx context.Context, into any, args ...string) error {
	out, err := c.operate(ctx, append(args, "--output", "json")...)
	if err != nil {
		return err
	}
	if err := json.Unmarshal([]byte(out), into); err != nil {
		return fmt.Errorf("isthmus %s: %w", strings.Join(args, " "), err)
	}
	return nil
}
