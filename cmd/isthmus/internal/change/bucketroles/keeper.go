// Package bucketroles makes the roles of groups at the buckets match their grants. It creates, opens, rewrites and closes them, after every
// command that has changed or named a group. For that it watches each command, and it also tells the user how access has changed.
//
// It acts only in shares about which the caller decides, and only with credentials of the bucket's known account. It leaves alone the
// groups that use their own credentials, and rewrites no role that Terraform or a person has created.
package bucketroles

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Use is one access of a group to a share, for which it has one role at the bucket.
type Use struct{ Share, Group, Access string }

func (u Use) String() string {
	return fmt.Sprintf("the role of %s to %s at the bucket of %s", u.Group, verbOf(u.Access), u.Share)
}

func verbOf(access string) string {
	if verb, special := map[string]string{"jobs": "do jobs", "table": "read tables"}[access]; special {
		return verb
	}
	return topic.AccessWord(access)
}

// Keeper looks after the roles during one command.
type Keeper struct {
	// Flags say how to create roles. A command that has such flags sets them.
	Flags *setup.Flags

	o       *cli.Operator
	named   map[string]bool      // groups to match, whether or not they have changed
	planned map[Use]*setup.Flags // that have yet to be matched
	matched map[string]*holdings // as the last match of each group has seen them
	results map[Use]setup.BucketRoleResult
	repairs func(Use) bool // the only roles to look at, without trusting what the cluster says about them; nil: an ordinary command
	account func() (string, error)
	told    map[string]bool
	reopens string // the group whose roles a revocation has closed, even if the cluster has no note of that
	servers string // the group that the command admits servers to
}

func newKeeper(o *cli.Operator) *Keeper {
	k := &Keeper{
		Flags: setup.NewFlags(), o: o, named: map[string]bool{}, planned: map[Use]*setup.Flags{}, matched: map[string]*holdings{},
		results: map[Use]setup.BucketRoleResult{}, told: map[string]bool{},
	}
	k.account = k.callersAccount()
	return k
}

// Of returns the keeper of a command.
func Of(o *cli.Operator) *Keeper {
	w := watchOf(o)
	if w.keeper == nil {
		w.keeper = newKeeper(w.o) // o may be that of one item of a job
	}
	return w.keeper
}

// Name has the roles of groups matched after the command, even if it changes nothing.
func (k *Keeper) Name(groups ...string) {
	for _, group := range groups {
		k.named[group] = true
	}
}

// Plan says that a role is a part of what the user has asked for. It is then created with these flags even if the group could use its own
// credentials, or closed even if its grants went earlier.
func (k *Keeper) Plan(u Use, flags *setup.Flags) { k.named[u.Group], k.planned[u] = true, flags }

// OnServers says that a group's agents run on plain servers, which its bindings show only once one has joined.
func (k *Keeper) OnServers(group string) { k.servers = group }

// Result returns what has become of a role so far.
func (k *Keeper) Result(u Use) setup.BucketRoleResult { return k.results[u] }

// Results returns what has become of the roles so far, by SHARE/GROUP/ACCESS.
func (k *Keeper) Results() map[string]setup.BucketRoleResult {
	all := map[string]setup.BucketRoleResult{}
	for u, result := range k.results {
		all[u.Share+"/"+u.Group+"/"+u.Access] = result
	}
	return all
}

// Repair puts and opens all of a group's roles that its grants need, and closes the others. With a share, it does only that use.
func (k *Keeper) Repair(only Use) error {
	k.repairs = func(u Use) bool { return only.Share == "" || u == only }
	if only.Share != "" {
		k.Plan(only, k.Flags)
	}
	return k.Match(only.Group)
}

// finish matches the groups that the command has named or changed.
func (k *Keeper) finish() error {
	if k.repairs != nil {
		return nil
	}
	return k.match(slices.Collect(maps.Keys(k.named)), true)
}

// unfinished returns the groups whose roles finish would change in a cluster.
func (k *Keeper) unfinished(c *cluster, before map[string]*holdings) (groups []string) {
	trial := *k
	trial.planned, trial.matched = maps.Clone(k.planned), maps.Clone(k.matched)
	for _, t := range trial.decide(c, before, slices.AppendSeq(changedGroups(before, c.groups), maps.Keys(k.named))) {
		groups = append(groups, t.Group)
	}
	return groups
}

// Match makes the roles of some groups match their grants now, for a command that needs them before it ends. Its errors are not repeated then.
func (k *Keeper) Match(groups ...string) error { return k.match(groups, false) }

// Reopen is Match for a group that gets its access back. It also opens the roles that the cluster doesn't know to be closed.
func (k *Keeper) Reopen(group string) error {
	k.reopens = group
	return k.Match(group)
}

// Again has some groups matched once more after the command, because it has taken roles from them since their last match.
func (k *Keeper) Again(groups ...string) {
	for _, group := range groups {
		delete(k.matched, group)
	}
}

// maxRounds ends a command whose groups somebody else keeps changing.
const maxRounds = 5

func (k *Keeper) match(groups []string, alsoChanged bool) error {
	before := index(watchOf(k.o).before)
	var faults []error
	for round := 0; ; round++ {
		c, err := k.read(nil)
		if err != nil {
			faults = append(faults, fmt.Errorf("cannot tell whether the roles at the bucket match the grants: %w\n%s", err, advice(groups)))
			break
		}
		if round == 0 && alsoChanged {
			groups = append(groups, changedGroups(before, c.groups)...)
		}
		slices.Sort(groups)
		groups = slices.Compact(groups)
		todo := k.decide(c, before, groups)
		if len(todo) == 0 {
			break
		}
		if round == maxRounds {
			faults = append(faults, fmt.Errorf("the grants keep changing, so the roles at the bucket may not match them\n%s", advice(groups)))
			break
		}
		faults = append(faults, k.carryOut(c, todo))
	}
	return errors.Join(faults...)
}

// decide returns what to do for the groups that have changed since their last match.
func (k *Keeper) decide(c *cluster, before map[string]*holdings, groups []string) (todo []task) {
	waiting := map[string]bool{}
	for u := range k.planned {
		waiting[u.Group] = true
	}
	for _, group := range groups {
		now := holdingsOf(c.groups, group)
		now.onServers = now.onServers || group == k.servers
		was, again := k.matched[group]
		switch {
		case again && was.equal(now) && !waiting[group]:
			continue
		case again:
		case before == nil: // the command has changed nothing
			was = now
		default:
			was = holdingsOf(before, group)
		}
		for _, u := range now.uses() {
			t := task{Use: u, flags: k.planned[u], wasRevoked: group == k.reopens}
			delete(k.planned, u)
			untouched := again && t.flags == nil && slices.Equal(was.grants[u], now.grants[u]) && slices.Equal(was.agents, now.agents)
			if untouched || (k.repairs != nil && !k.repairs(u)) || !c.decide(&t, was, now, k.repairs != nil) {
				continue
			}
			if k.results[u].Printed != "" { // once is enough
				t.put = false
			}
			if t.put || t.open || t.shut || t.trustsOthers || t.fault != nil {
				todo = append(todo, t)
			}
		}
		k.matched[group] = now
	}
	return todo
}
