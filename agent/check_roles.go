package agent

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/cloudcheck"
	"github.com/isthmusdata/isthmus/iam/creds"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/preflight"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/objstore/s3store"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

const (
	// checkTimeout bounds the checks before an agent serves. It is shorter than the lease of its session, which is not renewed yet.
	checkTimeout = 5 * time.Second
	// recheckDelay is the delay before a permission that should not exist is checked again.
	recheckDelay = 500 * time.Millisecond
	// refusalPause is the time between the checks of a role that allows too much.
	refusalPause = time.Minute
)

// roleCheck is an IAM role of the agent, and the results of its checks.
type roleCheck struct {
	share  client.Share
	role   client.ShareRole
	layout policy.Layout
	spec   open.Spec // of the share's bucket
	own    bool      // no role: the agent uses the credentials of its machine
	checks []preflight.Check
	err    error // nothing could be checked
}

// checkRoles checks what the agent's IAM roles allow at the buckets of its shares. It doesn't use a role that allows too much, and
// returns an error if that leaves no share to serve. Otherwise the owner of one share could stop the agent in all others. A check
// that can't be made only logs a warning, so that an agent starts while a bucket does not answer. Excess privilege of the
// machine's own credentials also only logs a warning, because they may belong to a bucket's owner who is trying out isthmus.
func (a *Agent) checkRoles(ctx, _ context.Context) error {
	if err := a.checkClouds(ctx); err != nil {
		return err
	}
	checks, without := a.rolesToCheck()
	if len(without) > 0 {
		a.log.Info("permissions at buckets not checked, because the agent uses no IAM role there", "shares", without)
	}
	if len(checks) == 0 {
		return nil
	}
	a.waitsFor("checking the permissions of its roles")
	bounded, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	var running sync.WaitGroup
	for _, c := range checks {
		running.Go(func() { c.checks, c.err = a.stores.check(bounded, c) })
	}
	running.Wait()
	if err := ctx.Err(); err != nil {
		return err
	}
	late := slices.DeleteFunc(slices.Clone(checks), func(c *roleCheck) bool {
		return bounded.Err() == nil || a.config.AllowExcess || c.own || c.excess() != nil || c.unconfirmed() == ""
	})
	var excess, own []error
	for _, c := range checks {
		if c.own {
			own = append(own, c.excess())
		} else {
			excess = append(excess, c.excess())
		}
		a.logUnconfirmed(ctx, c)
	}
	if err := errors.Join(own...); err != nil {
		a.log.Warn("the credentials of this machine can do more at buckets than the agent needs. Whoever takes over the agent can do the same",
			"excess", err.Error())
	}
	err := errors.Join(excess...)
	if err != nil && a.config.AllowExcess {
		a.log.Warn("serving with excess privilege, because of --allow-excess", "excess", err.Error())
		return nil
	}
	bad := slices.DeleteFunc(checks, func(c *roleCheck) bool { return c.own || c.excess() == nil })
	if noneServed(a.grant.Shares, func(share string) bool {
		return slices.ContainsFunc(bad, func(c *roleCheck) bool { return c.share.Name == share })
	}) {
		return a.refuseStart(ctx, fmt.Errorf("not serving with excess privilege: %w", err))
	}
	for _, c := range bad {
		a.stores.refuse(c)
	}
	a.stores.Spawn(func() { // the checks of hundreds of roles don't fit into checkTimeout, so the rest follow one by one
		for _, c := range late {
			if c.checks, c.err = a.stores.check(a.stores.Life, c); a.stores.Life.Err() != nil {
				return
			}
			if a.logUnconfirmed(a.stores.Life, c); c.excess() != nil {
				a.stores.refuse(c)
			}
		}
	})
	return nil
}

func (a *Agent) logUnconfirmed(ctx context.Context, c *roleCheck) {
	if why := c.unconfirmed(); why != "" {
		a.log.Log(ctx, c.level(), "cannot confirm that a role may do what it needs and nothing else; the agent serves anyway",
			"share", c.share.Name, "role", c.role.Role, "role_arn", c.role.ARN, "why", why)
	}
}

// noneServed reports whether a group has agreed to use some shares, and all of them fail.
func noneServed(shares []client.Share, fails func(share string) bool) bool {
	agreed := slices.DeleteFunc(slices.Clone(shares), func(s client.Share) bool { return s.Unasked })
	return len(agreed) > 0 && !slices.ContainsFunc(agreed, func(s client.Share) bool { return !fails(s.Name) })
}

// refusal keeps the agent from using a role that allows too much, for as long as the share names that role.
type refusal struct {
	settings settings
	why      error
}

// refuse fails all requests with a role until its share names another one, or a later check finds nothing wrong.
func (s *stores) refuse(c *roleCheck) {
	key, why := shareRole{c.share.Name, c.role.Role}, fmt.Errorf("not serving with excess privilege: %w", c.excess())
	s.mu.Lock()
	defer s.mu.Unlock()
	if share := s.shares[key.share]; settingsOf(share, s.roleOf(share, key.role)) != settingsOf(c.share, c.role) {
		return // since the agent started, the share has named another role or is no longer granted
	}
	s.Log.Error("not serving with excess privilege in one share; the agent serves its others", "share", key.share, "excess", c.excess().Error())
	if s.opened[key] != nil { // it would go on renewing and probing with the role, and its reports would replace this one
		s.retire(key)
	}
	s.refused[key] = refusal{settingsOf(c.share, c.role), why}
	s.Failing(key.share, key.role, why.Error())
	s.Spawn(func() {
		for s.isStillRefused(c) {
			select {
			case <-s.Life.Done():
				return
			case <-time.After(refusalPause):
			}
			c.checks, c.err = s.check(s.Life, c)
		}
	})
}

// isStillRefused ends a refusal if the last check of its role was complete, and found no excess.
func (s *stores) isStillRefused(c *roleCheck) bool {
	key := shareRole{c.share.Name, c.role.Role}
	s.mu.Lock()
	defer s.mu.Unlock()
	_, refused := s.refused[key]
	if refused && c.excess() == nil && c.unconfirmed() == "" {
		s.Log.Info("the role no longer has excess privilege", "share", key.share, "role", key.role)
		delete(s.refused, key)
		s.Failing(key.share, key.role, "")
		return false
	}
	return refused
}

// checkClouds refuses to start an agent that can't assume an identity for any of its shares because of conflicting settings. If it
// can for some, the agent serves those, and the log names the others.
func (a *Agent) checkClouds(ctx context.Context) error {
	var conflicts []error
	failed := map[string]bool{}
	for _, share := range a.grant.Shares {
		spec, err := open.Parse(share.Bucket)
		if err != nil {
			continue // the first request reports it
		}
		for _, name := range a.config.bucketRoles() {
			if _, err := a.stores.cloudIdentity(spec, share, a.stores.roleOf(share, name)); err != nil {
				conflicts, failed[share.Name] = append(conflicts, err), true
				break
			}
		}
	}
	if !noneServed(a.grant.Shares, func(share string) bool { return failed[share] }) {
		for _, err := range conflicts {
			a.log.Error("this agent can't reach a share", "error", err)
		}
		return nil
	}
	return a.refuseStart(ctx, errors.Join(conflicts...))
}

// rolesToCheck returns the IAM roles that the agent uses for its shares, and the shares for which it uses none.
func (a *Agent) rolesToCheck() (checks []*roleCheck, without []string) {
	for _, share := range a.grant.Shares {
		spec, err := open.Parse(share.Bucket)
		before := len(checks)
		for _, name := range a.config.bucketRoles() {
			if err != nil || !spec.Remote() {
				continue
			}
			c := &roleCheck{share: share, role: a.stores.roleOf(share, name), spec: spec}
			c.own = c.role.ARN == "" || creds.Mode(a.config.Credentials.Mode) == creds.Ambient
			if (spec.Scheme == "s3" && c.own) || isAnonymous(spec) || a.config.Credentials.areIssued(spec) {
				continue
			}
			c.layout = layoutOf(a.grant.Cluster, share, c.role, spec)
			checks = append(checks, c)
		}
		if len(checks) == before {
			without = append(without, share.Name)
		}
	}
	return checks, without
}

// check uses a session of its own, with the same options as the one that the agent serves with.
func (s *stores) check(ctx context.Context, c *roleCheck) ([]preflight.Check, error) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	if cloudcheck.Known(c.spec) {
		return s.checkCloud(ctx, c)
	}
	provider, err := s.provider(ctx, c.share, c.role, nil)
	if err != nil {
		return nil, err
	}
	spec, err := c.spec.By(open.Access{Region: c.share.Region, Owner: c.share.Account, Credentials: provider})
	if err != nil {
		return nil, err
	}
	bucket, closeClient, err := s3store.Client(ctx, spec.S3)
	if err != nil {
		return nil, err
	}
	defer closeClient()
	return preflight.Start(ctx, preflight.Options{Role: iam.Role(c.role.Role), Layout: c.layout, S3: bucket, Again: recheckDelay}), nil
}

// excess returns an error if the role may do more than it should.
func (c *roleCheck) excess() error {
	var names []string
	for _, k := range c.checks {
		if k.Result == preflight.Excess {
			names = append(names, k.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	who, otherwise := "role "+c.role.ARN, ", or start the agent with --allow-excess"
	if c.own {
		who, otherwise = "the credentials of this machine at the bucket", ""
	}
	return fmt.Errorf("%s of share %s can do more than %s should: %s (give it the policy that `%s` prints and no other%s)",
		who, c.share.Name, c.role.Role, strings.Join(names, "; "), c.policyCommand(), otherwise)
}

// level returns the log level for unconfirmed checks. Users who try out isthmus with their own credentials and without a canary need no
// warning.
func (c *roleCheck) level() slog.Level {
	failed := func(k preflight.Check) bool { return k.Result == preflight.Failed }
	if c.own && c.err == nil && !slices.ContainsFunc(c.checks, failed) {
		return slog.LevelInfo
	}
	return slog.LevelWarn
}

// unconfirmed lists the checks that failed or had no clear result.
func (c *roleCheck) unconfirmed() string {
	if c.err != nil {
		return c.err.Error()
	}
	var all []string
	for _, k := range c.checks {
		if k.Result == preflight.Failed || k.Result == preflight.Inconclusive {
			all = append(all, string(k.Result)+": "+k.Name+": "+k.Detail)
		}
	}
	return strings.Join(all, "; ")
}

// policyCommand is the command that prints the right policy for the role.
func (c *roleCheck) policyCommand() string {
	l := c.layout
	partition := l.Partition
	if l.Region != "" {
		partition = "" // the region implies it
	}
	options := append(c.cloudOptions(), [][2]string{
		{"bucket", l.Bucket}, {"prefix", l.Prefix}, {"cluster", l.Cluster}, {"share", l.Share}, {"group", l.Group}, {"region", l.Region},
		{"partition", partition}, {"kms-key", l.KMSKey},
	}...)
	line := "isthmus iam policy --role " + c.role.Role
	for _, o := range options {
		if o[1] != "" {
			line += " --" + o[0] + " " + shell.Quote(o[1])
		}
	}
	return line
}
