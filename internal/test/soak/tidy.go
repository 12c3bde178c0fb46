package soak

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// deletionDelay is a little more than garbage waits before it is deleted.
const deletionDelay = 11 * time.Minute

// Tidy is what became of the objects in the bucket.
type Tidy struct {
	Deleted int      `json:"deleted"` // because nothing referred to them
	Live    int      `json:"live"`    // have records
	Garbage int      `json:"garbage"` // wait for deletion
	Missing []string `json:"missing"` // should have records, and are not there
	Unknown []string `json:"unknown"` // nobody knows them
	Marked  bool     `json:"marked"`
}

// deleteGarbage moves the clock of the control plane, so that the objects that wait for deletion are deleted at once.
func (c *cluster) deleteGarbage(ctx context.Context) (deleted int, err error) {
	c.killAll() // a leader looks at the clock when it is elected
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
	for deadline := time.Now().Add(patience); ; {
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
			return 0, fmt.Errorf("%d of %d objects still wait for deletion after %v", waiting, deleted, patience)
		}
		if !pause(ctx, 200*time.Millisecond) {
			return 0, ctx.Err()
		}
	}
}

// compareBucket stops the agents that serve clients, and waits until the sweep has found every upload that they gave up. Then
// the control plane must know all objects.
func (c *cluster) compareBucket(ctx context.Context) (t Tidy, err error) {
	for _, a := range c.agents {
		if a.group != tidying {
			err = errors.Join(err, a.stop())
		}
	}
	if err != nil {
		return t, err
	}
	for deadline := time.Now().Add(patience); ; {
		if err := c.ask(ctx, &t, "share", "check", "default"); err != nil {
			return t, err
		}
		if len(t.Unknown) == 0 || time.Now().After(deadline) {
			break
		}
		if !pause(ctx, time.Second) {
			return t, ctx.Err()
		}
	}
	strangers, err := c.strangers(ctx)
	t.Unknown = append(t.Unknown, strangers...)
	return t, err
}

// strangers lists what is in the bucket beside the records and what the control plane keeps there.
func (c *cluster) strangers(ctx context.Context) (keys []string, err error) {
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
			if !slices.ContainsFunc([]string{"isthmus/meta/", "isthmus/data/default/"}, func(known string) bool { return strings.HasPrefix(o.Key, known) }) {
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
