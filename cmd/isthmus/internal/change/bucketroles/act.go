package bucketroles

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/revocation"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
)

// carryOut does all tasks, whichever of them fail. It takes away before it gives.
func (k *Keeper) carryOut(c *cluster, todo []task) error {
	k.Flags.KnowShares(c.Shares)
	defer k.Flags.KnowShares(nil)
	var faults []error
	var groups, notes []string
	fail := func(t task, state string, err error) {
		if len(faults) < cli.MaxNotes {
			faults = append(faults, fmt.Errorf("%s %s: %w", t.Use, state, err))
		}
		groups = append(groups, t.Group)
	}
	for _, t := range todo {
		if !t.shut {
			continue
		}
		if err := k.change(c, t.Use, false); err != nil && !t.optional {
			k.noteTables(c, t.Use, outdated)
			fail(t, "is still open", err)
		} else if err != nil && c.Outlasts(t.Group, t.Share, t.Access) {
			notes = append(notes, fmt.Sprintf("%s has no grant left, but is still open (%v). This closes it: %s", t.Use, err, reach.RolesCommand(t.Group)))
		}
	}
	var unmendable []error
	for _, t := range todo {
		if t.trustsOthers {
			notes = append(notes, fmt.Sprintf("the roles of %s at the bucket still trust its earlier identities. This changes that: %s", t.Group, reach.RolesCommand(t.Group)))
		}
		if unmendable = append(unmendable, t.fault); t.put {
			if err := k.put(c, t); err != nil && t.vouchedFor {
				notes = append(notes, fmt.Sprintf("cannot check that %s has the tables of its grants (%v). This checks it: %s", t.Use, err, reach.RolesCommand(t.Group)))
			} else if err != nil {
				state := "is missing"
				if arn, _ := c.Role(t.Group, t.Share, t.Access); arn != "" {
					state = "is not up to date"
				}
				k.noteTables(c, t.Use, outdated)
				fail(t, state, err)
				continue // opening it would give the old tables
			}
		}
		if !t.open {
			continue
		}
		if err := k.change(c, t.Use, true); err != nil && !t.optional {
			fail(t, "is still closed", err)
		} else if err != nil && k.Flags.Acts(k.o) {
			notes = append(notes, fmt.Sprintf("cannot check that %s is open: %v", t.Use, err))
		}
	}
	if k.o.NoteTexts(slices.Compact(notes)); len(faults) > 0 && k.repairs == nil {
		faults = append(faults, errors.New(advice(groups)))
	}
	return errors.Join(append(unmendable, faults...)...)
}

// advice names the commands that do what is left.
func advice(groups []string) string {
	text := "With credentials of the bucket's account, run:"
	for _, group := range slices.Compact(slices.Sorted(slices.Values(groups))) {
		text += "\n  " + reach.RolesCommand(group)
	}
	if len(groups) == 0 {
		text += " isthmus share role --group GROUP"
	}
	return text
}

// callersAccount returns a function that asks for the account of this machine's AWS credentials, once for all roles.
func (k *Keeper) callersAccount() func() (string, error) {
	return sync.OnceValues(func() (account string, err error) {
		options := k.Flags.Options
		options.STSEndpoint = cmp.Or(options.STSEndpoint, options.IAMEndpoint)
		ctx, cancel := context.WithTimeout(k.o.Life, cli.AWSTimeout)
		defer cancel()
		_, account, err = cloudsetup.Caller(ctx, options)
		return account, err
	})
}

// mayAct returns an error unless the command may change roles in an AWS account. An empty account stands for another cloud.
func (k *Keeper) mayAct(account string) error {
	switch {
	case cli.ConsoleClient(k.o.Life) != nil && play.Current() == nil:
		return errors.New("the console has no credentials of yours")
	case !k.Flags.Acts(k.o):
		return errors.New("the command only prints roles")
	case account == "":
		return nil
	}
	have, err := k.account()
	if err != nil {
		return fmt.Errorf("%w: %w", errUnknownCaller, err)
	}
	if have != account {
		return fmt.Errorf("it belongs in account %s, but your credentials are of %s (set AWS_PROFILE)", account, have)
	}
	return nil
}

var errUnknownCaller = errors.New("your AWS account is unknown")

// change closes or opens a role.
func (k *Keeper) change(c *cluster, u Use, open bool) error {
	arn, _ := c.Role(u.Group, u.Share, u.Access)
	for _, other := range c.users[arn] {
		if !open && (other.Group != u.Group || holdingsOf(c.groups, other.Group).isGranted(other)) {
			return fmt.Errorf("it is also %s: give each its own role, or change it yourself", other)
		}
	}
	account := cloudsetup.AccountOfRole(arn)
	if account == "" {
		return fmt.Errorf("isthmus changes only roles of AWS. Run this, and then isthmus share alter %s --remove-role %s/%s: %s",
			u.Share, u.Group, u.Access, cloudsetup.CloseCommand(c.shares[u.Share].Bucket, arn))
	}
	// Other servers than AWS, such as Ceph, don't say who calls.
	if err := k.mayAct(account); err != nil && !(k.Flags.IAMEndpoint != "" && errors.Is(err, errUnknownCaller)) {
		return err
	}
	var marks []client.ClosedRole
	for _, x := range c.users[arn] {
		marks = append(marks, client.ClosedRole{Share: x.Share, Group: x.Group, Role: x.Access, ARN: arn})
	}
	return revocation.ChangeRole(k.o, marks, k.Flags.IAMEndpoint, open, c.Obstacle(u.Group, u.Share, u.Access) == reach.Closed)
}

// noteTables notes in the share which tables a role names. Without that, only a command that changes the grants would rewrite the role.
func (k *Keeper) noteTables(c *cluster, u Use, hash string) {
	role := holdingsOf(c.groups, u.Group).roles[u]
	if u.Access != grants.Table || role.ARN == "" || role.Tables == hash || c.terraforms[u] != nil || len(c.groups[u.Group].grants[u]) == 0 {
		return
	}
	role.Tables = hash
	if err := k.o.Within(func(ctx context.Context) error { return k.o.Client.PutBucketRole(ctx, u.Share, role) }); err != nil {
		k.o.Note("cannot note the state of %s: %v", u, err)
	}
}

// flagsFor returns the flags for a role. Only isthmus share role for one share asks before it acts in a known account.
func (k *Keeper) flagsFor(c *cluster, t task) *setup.Flags {
	if t.flags != nil && t.flags.Repair {
		return t.flags
	}
	flags := cmp.Or(t.flags, k.Flags).AsStep()
	if t.flags == nil {
		flags.Role, flags.Principals, flags.ExternalID, flags.Unattended = "", nil, "", true
	}
	flags.Yes = flags.Yes || flags.Unattended || c.buckets[t.Share].account != ""
	flags.Repair = true // the keeper has decided that the role needs it
	return flags
}

// put creates, rewrites or prints a role, and names it in the share.
func (k *Keeper) put(c *cluster, t task) error {
	var facts client.BucketRoleFacts
	err := k.o.Within(func(ctx context.Context) (err error) {
		facts, err = k.o.Client.BucketRoleFacts(ctx, t.Share, t.Group, t.Access)
		return err
	})
	flags, have := k.flagsFor(c, t), facts.Role().ARN
	isGiven, isAlone := strings.TrimSpace(flags.Role) != "", !flags.Step
	if err != nil || (facts.Issued && have == "" && t.Access != grants.Table && !isGiven && !isAlone) {
		return err
	}
	facts.BucketAccount = cmp.Or(facts.BucketAccount, c.buckets[t.Share].account)
	plan, err := flags.PlanBucketRole(k.o, facts)
	switch {
	case err != nil:
		return err
	case plan.Waits:
		return k.wait(t, plan, facts, isAlone)
	case plan.Empty() && (isAlone || k.o.Verbose):
		fmt.Fprintf(flags.Talk(k.o), "\n  %s\n", plan.Note)
	}
	role, result := plan.Role, setup.BucketRoleResult{Role: have}
	if !plan.Empty() {
		if role, result, err = k.create(flags, plan, facts); errors.Is(err, cloudsetup.ErrInUse) && have != "" && !isAlone {
			if t.Access == grants.Table {
				k.o.Note("%s is not of isthmus: give it the policy and the tags that isthmus iam policy --role table prints", t.Use)
			}
			k.noteTables(c, t.Use, c.groups[t.Group].tables(t.Use))
			return nil
		} else if err != nil {
			return err
		}
		if t.Access == grants.Table && c.terraforms[t.Use] == nil {
			role.Tables = c.groups[t.Group].tables(t.Use)
		}
	}
	if result.Role = cmp.Or(role.ARN, have); role.Group != "" && role != facts.Role() {
		result.Role = role.ARN
		err = k.o.Within(func(ctx context.Context) error { return k.o.Client.PutBucketRole(ctx, t.Share, role) })
	}
	if k.results[t.Use] = result; err != nil && result.Created {
		return errors.Join(err, k.Orphan(t.Share, role))
	}
	if result.Created {
		// Each new share brings the roles of the grants for all shares, which the command isn't about.
		whole, _ := c.Longest(client.AccessGrant{Group: t.Group, Share: t.Share, Access: t.Access})
		k.announce(flags, t.Use, role, have == "" && whole.CopyOf == "")
	}
	return err
}

func (k *Keeper) create(flags *setup.Flags, plan *cloudsetup.Plan, facts client.BucketRoleFacts) (role client.ShareRole, result setup.BucketRoleResult, err error) {
	form, err := flags.Decide(k.o, plan, "")
	if errors.Is(err, setup.ErrDeclined) && flags.Step {
		err = errors.New("it got no yes (in a script, give --yes or --print)")
	}
	if err == nil && flags.Step && (form == "" || (flags.Unattended && flags.Print == "" && cli.ConsoleClient(k.o.Life) != nil)) {
		err = k.mayAct(facts.BucketAccount)
	}
	if err != nil {
		return role, result, err
	}
	role, result, err = flags.CarryOut(k.o, plan, form, facts)
	if err == nil && plan.Needs != "" && play.Current() == nil && (facts.Role().ARN == "" || !flags.Step) { // a playground's agents may assume their roles
		k.tellOnce(plan.Needs)
	}
	return role, result, err
}

// tellOnce says what a group's agents need. Their roles in several shares need the same.
func (k *Keeper) tellOnce(text string) {
	if !k.told[text] && len(k.told) < cli.MaxNotes {
		k.told[text] = true
		fmt.Fprintf(k.o.Err, "\n  %s\n", text)
	}
}

// wait handles a role that can't be planned. That is an error only if it has somebody to trust: agents that have yet to join need no role,
// and those that log in with a certificate use their own credentials.
func (k *Keeper) wait(t task, plan *cloudsetup.Plan, facts client.BucketRoleFacts, isAlone bool) error {
	k.results[t.Use] = setup.BucketRoleResult{Role: facts.Role().ARN, Missing: plan.Note}
	switch {
	case isAlone, plan.NeedsOption:
		return errors.New(plan.Note)
	case t.flags != nil || t.Access == grants.Table || (k.repairs != nil && facts.Role().ARN == ""):
		k.o.Note("%s Then run: %s", plan.Note, cloudsetup.RoleCommand(t.Share, t.Group, t.Access))
	}
	return nil
}

func (k *Keeper) announce(flags *setup.Flags, u Use, role client.ShareRole, isNew bool) {
	talk := k.o.Err
	if !flags.Step {
		talk = flags.Talk(k.o)
	}
	switch {
	case u.Access == grants.Table && (!flags.Step || k.o.Verbose || isNew):
		fmt.Fprintf(talk, "\n  The role is ready, and %s names it for %s. Its engines read with %s", u.Share, u.Group, role.ARN)
		if strings.HasPrefix(role.ARN, "arn:") && !strings.EqualFold(flags.ExternalID, "none") {
			fmt.Fprintf(talk, " and the external id %s", role.ExternalID)
		}
		fmt.Fprintln(talk, ".")
	case !flags.Step:
		fmt.Fprintf(talk, "\n  The role is ready, and %s names it for %s. Running agents start to use it by themselves.\n", u.Share, u.Group)
	case k.repairs != nil:
		fmt.Fprintf(talk, "✓ Put %s.\n", u)
	}
}

// Made tells the keeper of a role that an invitation has created or printed, and named.
func (k *Keeper) Made(u Use, result setup.BucketRoleResult) {
	k.named[u.Group], k.results[u] = true, result
}

// Orphan takes a role that was created, but that its share has refused to name. If its grant has gone meanwhile, the command that took the
// grant came too early to close the role. So Orphan names it, or nothing would know that it is closed, and has it closed.
func (k *Keeper) Orphan(share string, role client.ShareRole) error {
	u := Use{share, role.Group, role.Role}
	c, err := k.read(nil)
	if err != nil {
		return fmt.Errorf("%s may be open without a grant: %w", u, err)
	}
	if _, exists := c.shares[share]; !exists || role.ARN == "" || holdingsOf(c.groups, u.Group).isGranted(u) {
		return nil
	}
	all := c.WithRole(share, role).Shares
	if err := k.o.Within(func(ctx context.Context) error { return k.o.Client.PutShare(ctx, all[len(all)-1]) }); err != nil {
		return fmt.Errorf("%s may be open without a grant: %w", u, err)
	}
	k.Plan(u, k.Flags)
	return nil
}
