package agent

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// An engine that assumes a table role by itself never asks the control plane. The role may read some tables only while it has a tag for them,
// so workers remove the tags for which its group has no grant. They can't add any.

const (
	// tableRolesAsk is how often a worker asks for the grants, unless they change. It is also the pause after a failure at IAM.
	tableRolesAsk = time.Minute
	// tableRolesRecheck is how often it reads the tags of a role whose grants have not changed.
	tableRolesRecheck = 10 * time.Minute
	// tableRolesGrace is how long a tag may lack a grant. Commands tag a role just before they create the grant.
	tableRolesGrace = 3 * time.Second
	// tableRolesTimeout is how long a worker tries to reach a role that its share no longer names. It may have been deleted.
	tableRolesTimeout = time.Hour
)

// roleTags is the part of IAM that a worker needs.
type roleTags interface {
	Tags(ctx context.Context, arn string) (map[string]string, error)
	Untag(ctx context.Context, arn string, keys []string) error
}

// tableRoles ends the access of table roles whose grants are gone.
type tableRoles struct {
	cluster string
	ask     func(ctx context.Context, checks map[string]string) (map[string][]client.TableRole, error)
	open    func(ctx context.Context, share string) (roleTags, error)
	changed <-chan struct{} // grants or shares may have changed
	log     *slog.Logger

	shares map[string]map[string]*tableRole // by share and ARN
}

// tableRole is what a worker knows about a role.
type tableRole struct {
	group   string
	granted []iam.TableScope
	named   time.Time         // when its share last named it
	due     time.Time         // when to read its tags or, if tags is set, to remove some
	tags    map[string]string // as last read, if one of them lacked a grant
	fault   string
}

func (t *tableRoles) run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(t.step(ctx, time.Now())):
		case <-t.changed:
		}
	}
}

// step asks for the grants, and looks after the roles that are due. It returns the pause until the next step.
func (t *tableRoles) step(ctx context.Context, now time.Time) (pause time.Duration) {
	shares, err := t.ask(ctx, t.checks())
	if err != nil {
		t.log.Debug("cannot ask for the roles that read tables", "error", err) // the agent reports a control plane that is away
		return tableRolesGrace
	}
	t.update(shares, now)
	pause = tableRolesAsk
	for share, roles := range t.shares {
		var api roleTags
		for arn, r := range roles {
			if !now.Before(r.due) {
				err = nil
				if api == nil {
					api, err = t.open(ctx, share)
				}
				if err == nil {
					err = t.check(ctx, api, share, arn, r, now)
				}
				t.noteResult(share, arn, r, err, now)
			}
			if unnamed := now.Sub(r.named); unnamed > tableRolesTimeout || (unnamed > 0 && r.tags == nil && r.fault == "") {
				delete(roles, arn)
			}
			pause = min(pause, r.due.Sub(now))
		}
	}
	return pause
}

// update takes over the control plane's answer. A role that its share no longer names has no grants.
func (t *tableRoles) update(shares map[string][]client.TableRole, now time.Time) {
	next := map[string]map[string]*tableRole{}
	for share, named := range shares {
		roles, granted := map[string]*tableRole{}, map[string][]iam.TableScope{}
		maps.Copy(roles, t.shares[share])
		for _, x := range named {
			if roles[x.ARN] == nil {
				roles[x.ARN] = &tableRole{}
			}
			roles[x.ARN].group, roles[x.ARN].named = x.Group, now
			granted[x.ARN] = append(granted[x.ARN], x.Tables...) // an admin may give two groups one role
		}
		for arn, r := range roles {
			if r.tags == nil && (!slices.Equal(r.granted, granted[arn]) || (!r.named.Equal(now) && r.fault == "")) {
				r.due = now
			}
			r.granted = granted[arn]
		}
		next[share] = roles
	}
	t.shares = next
}

// check reads the tags of a role, or removes those that lacked a grant at the last check and still do. The grants are then newer than the tags,
// so a tag for a new grant stays.
func (t *tableRoles) check(ctx context.Context, api roleTags, share, arn string, r *tableRole, now time.Time) (err error) {
	tags, confirmed := r.tags, r.tags != nil
	if r.tags = nil; !confirmed {
		if tags, err = api.Tags(ctx, arn); err != nil {
			return err
		}
	}
	keys, err := policy.UngrantedTags(policy.Layout{Cluster: t.cluster, Share: share}, tags, r.granted)
	switch {
	case err != nil:
		return err
	case !confirmed && len(keys) == 0:
		r.due = now.Add(tableRolesRecheck)
		return nil
	case !confirmed:
		r.tags, r.due = tags, now.Add(tableRolesGrace)
		return nil
	case len(keys) > 0:
		if err := api.Untag(ctx, arn, keys); err != nil {
			return err
		}
		for _, key := range keys {
			t.log.Info("ended a role's access to tables, because its group has no grant for them", "share", share, "group", r.group, "role_arn", arn, "tables", tags[key])
		}
	}
	r.due = now.Add(tableRolesGrace) // its tags or its grants may have changed meanwhile
	return nil
}

func (t *tableRoles) noteResult(share, arn string, r *tableRole, err error, now time.Time) {
	if err == nil {
		r.fault = ""
		return
	}
	if r.fault == "" {
		t.log.Warn("cannot check a role that reads tables: deleting its grant may not end its access", "share", share, "group", r.group, "role_arn", arn, "error", err)
	}
	r.due = now.Add(tableRolesAsk)
	r.fault = fmt.Sprintf("a worker can't check or remove the tags of %s (it must reach IAM, with today's policy for the role jobs; isthmus share role %s --group %s --access table "+
		"repairs the table role): %v", arn, shell.Quote(share), shell.Quote(r.group), err)
}

// checks returns the first fault of each share with table roles, or "".
func (t *tableRoles) checks() map[string]string {
	checks := map[string]string{}
	for share, roles := range t.shares {
		for _, arn := range slices.Sorted(maps.Keys(roles)) {
			if checks[share] == "" {
				checks[share] = roles[arn].fault
			}
		}
	}
	return checks
}
