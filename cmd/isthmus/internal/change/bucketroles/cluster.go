package bucketroles

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// holdings are what decides the roles of one group.
type holdings struct {
	grants map[Use][]client.AccessGrant // with offers and expired ones
	roles  map[Use]client.ShareRole
	agents []client.Match
	at     time.Time

	onServers bool // some of its agents have joined with codes
}

// index returns the holdings of each group, or nil without facts.
func index(f *reach.Map) map[string]*holdings {
	if f == nil {
		return nil
	}
	all := map[string]*holdings{}
	of := func(group string) *holdings {
		if all[group] == nil {
			all[group] = &holdings{grants: map[Use][]client.AccessGrant{}, roles: map[Use]client.ShareRole{}, at: f.Now}
		}
		return all[group]
	}
	for _, g := range slices.Concat(f.Grants, f.Offers) {
		if u, h := (Use{g.Share, g.Group, g.Access}), of(g.Group); g.Share != controlpb.AllShares && slices.Contains(grants.NamedRoles, g.Access) {
			h.grants[u] = append(h.grants[u], client.AccessGrant{Topic: g.Topic, Prefix: g.Prefix, Until: g.Until.UTC()})
		}
	}
	for _, g := range f.ForKeys() {
		u, h := Use{g.Share, g.Group, g.Access}, of(g.Group)
		h.grants[u] = append(h.grants[u], client.AccessGrant{Topic: g.Topic, Until: g.Until.UTC()})
	}
	for _, s := range f.Shares {
		for _, r := range s.Roles {
			of(r.Group).roles[Use{s.Name, r.Group, r.Role}] = r
		}
	}
	for _, b := range f.Bindings {
		if b.Group != "" {
			of(b.Group).agents = append(of(b.Group).agents, b.Match)
			of(b.Group).onServers = of(b.Group).onServers || b.Host != ""
		}
	}
	return all
}

func holdingsOf(all map[string]*holdings, group string) *holdings {
	return cmp.Or(all[group], &holdings{})
}

// equal leaves out the roles, which a match changes itself.
func (h *holdings) equal(other *holdings) bool {
	return maps.EqualFunc(h.grants, other.grants, slices.Equal) && slices.Equal(h.agents, other.agents)
}

func changedGroups(before, now map[string]*holdings) (groups []string) {
	for group, h := range now {
		if before != nil && !h.equal(holdingsOf(before, group)) {
			groups = append(groups, group)
		}
	}
	return groups
}

// uses returns the sorted uses for which the group has a grant or a role.
func (h *holdings) uses() []Use {
	all := slices.AppendSeq(slices.Collect(maps.Keys(h.grants)), maps.Keys(h.roles))
	slices.SortFunc(all, func(a, b Use) int { return cmp.Or(cmp.Compare(a.Share, b.Share), cmp.Compare(a.Access, b.Access)) })
	return slices.Compact(all)
}

func (h *holdings) isGranted(u Use) bool {
	return slices.ContainsFunc(h.grants[u], func(g client.AccessGrant) bool { return !reach.Ended(g, h.at) })
}

// tables returns the hash of the tables and ends that a table role must name. It includes expired grants, so that time doesn't change it.
func (h *holdings) tables(u Use) string {
	var all []string
	for _, g := range h.grants[u] {
		all = append(all, fmt.Sprintf("%q %t %d", g.Topic, g.Prefix, g.Until.UnixMilli()))
	}
	slices.Sort(all)
	return fmt.Sprintf("%.12x", sha256.Sum256([]byte(strings.Join(slices.Compact(all), "\n"))))
}

// outdated takes the place of the hash of a table role that could not be rewritten. Workers may take tables from it meanwhile.
const outdated = "outdated"

// cluster is what the caller sees of the grants and roles.
type cluster struct {
	*reach.Map
	groups     map[string]*holdings
	shares     map[string]client.Share
	rights     client.Rights
	accounts   map[string]client.Account // by group
	terraforms map[Use]*holdings         // the roles of the access file, with its grants
	buckets    map[string]*bucket        // by share; the shares of a bucket have the same
	workers    map[string]bool           // the shares that name a role for jobs
	mirrors    map[string]bool           // the shares that have mirrors
	users      map[string][]Use          // by ARN
}

// bucket is what the shares of one bucket tell about it.
type bucket struct {
	account string // of AWS; empty: unknown
	workers bool   // they use roles there, and not only for mirrors, where version 0.6 gave them one in any case
}

// read reads the cluster. With a request, it returns the cluster as that will leave it.
func (k *Keeper) read(after *controlpb.ChangeRequest) (c *cluster, err error) {
	err = k.o.Within(func(ctx context.Context) error {
		r, err := reading.Of(ctx, k.o.Client, reading.Reach)
		if err != nil {
			return err
		}
		if after != nil {
			next := r.Reach.Facts
			next.AccessConfig = next.After(after)
			r.Reach = next.Map()
		}
		if c = newCluster(r.Reach); len(k.planned) == 0 && !slices.ContainsFunc(r.Shares, shares.AtCloud) {
			return nil
		}
		if err := r.Need(ctx, reading.Rights); err != nil {
			return err
		}
		c.rights = r.Rights
		if c.rights.Admin = c.rights.Admin || r.Open; !c.rights.Admin && len(c.rights.Own) == 0 {
			return nil
		}
		err = r.Need(ctx, reading.Accounts, reading.Terraform)
		c.accounts = r.Accounts
		c.addTerraforms(r.Files.GetAccessFile())
		return err
	})
	return c, err
}

func newCluster(f *reach.Map) *cluster {
	c := &cluster{
		Map: f, groups: index(f), shares: map[string]client.Share{}, terraforms: map[Use]*holdings{}, buckets: map[string]*bucket{},
		workers: map[string]bool{}, mirrors: map[string]bool{}, users: map[string][]Use{},
	}
	for _, m := range f.Mirrors {
		c.mirrors[m.Share] = true
	}
	byName := map[string]*bucket{}
	for _, s := range f.Shares {
		name := shares.BucketOf(s)
		b := cmp.Or(byName[name], &bucket{})
		byName[name], c.buckets[s.Name], c.shares[s.Name] = b, b, s
		b.account = cmp.Or(b.account, cloudsetup.AccountOfShare(s))
		for _, r := range s.Roles {
			c.users[r.ARN] = append(c.users[r.ARN], Use{s.Name, r.Group, r.Role})
			if r.ARN != "" && r.Role == grants.Jobs {
				c.workers[s.Name] = true
				b.workers = b.workers || s.Name == topic.DefaultShare || !c.mirrors[s.Name]
			}
		}
	}
	return c
}

func (c *cluster) addTerraforms(file *controlpb.AccessFile) {
	owned := &holdings{grants: map[Use][]client.AccessGrant{}}
	for _, g := range file.GetGrants() {
		u, scope := Use{g.GetShare(), g.GetGroup(), g.GetAccess()}, client.AccessGrant{Topic: g.GetTopic(), Prefix: g.GetPrefix()}
		if g.GetUntil() != 0 {
			scope.Until = time.UnixMilli(g.GetUntil())
		}
		owned.grants[u] = append(owned.grants[u], scope)
	}
	for _, s := range file.GetShares() {
		for _, r := range s.GetRoles() {
			c.terraforms[Use{s.GetName(), r.GetGroup(), r.GetRole()}] = owned
		}
	}
}

// task is what one role needs.
type task struct {
	Use
	flags *setup.Flags // nil: it is no part of the command's plan

	wasRevoked      bool
	put, open, shut bool
	trustsOthers    bool  // the group's identities have changed. People may have chosen whom the role trusts, so it isn't rewritten unasked
	optional        bool  // a failure to open or close it is only a note
	vouchedFor      bool  // the caller has made the role elsewhere, so a failure to rewrite it is only a note
	fault           error // that no credentials can mend
}

// decide fills in a task, and reports whether there is anything to do.
func (c *cluster) decide(t *task, was, now *holdings, repairs bool) bool {
	if t.flags != nil && t.flags.Repair && now.isGranted(t.Use) && !(shares.AtCloud(c.shares[t.Share]) && c.rights.Decides(t.Share)) {
		t.put = true // the user learns why nothing is created, or may print it
		return true
	}
	isGiven := t.flags != nil && strings.TrimSpace(t.flags.Role) != ""
	if (!shares.AtCloud(c.shares[t.Share]) && !isGiven) || !c.rights.Decides(t.Share) {
		return false
	}
	role, named := now.roles[t.Use]
	isTable, planned := t.Access == grants.Table, t.flags != nil
	closed := c.Obstacle(t.Group, t.Share, t.Access) == reach.Closed
	if !now.isGranted(t.Use) {
		// An expiry closes nothing, so that renewing needs no credentials. Nor is a role closed that was named ahead of its first grant.
		removed := len(now.grants[t.Use]) == 0 && (planned || len(was.grants[t.Use]) > 0)
		t.shut = role.ARN != "" && !closed && (removed || was.isGranted(t.Use) || repairs || role.Tables == outdated)
		_, readsRecords := c.AtBucket(t.Group, t.Share)
		t.put = planned && (isGiven || t.flags.Repair) && len(now.grants[t.Use]) > 0 // naming a role needs only an expired grant
		t.shut = t.shut && !t.put
		t.optional = !repairs && !isTable && !(planned && readsRecords)
		return t.shut || t.put
	}
	mayBeClosed := (repairs || t.wasRevoked) && strings.HasPrefix(role.ARN, "arn:")
	t.open, t.optional = closed || mayBeClosed, !closed && !t.wasRevoked
	switch owned := c.terraforms[t.Use]; {
	case planned && (isGiven || len(t.flags.Principals) > 0 || t.flags.Repair):
		t.put = true
	case owned != nil && isTable && !slices.Equal(was.grants[t.Use], now.grants[t.Use]):
		t.fault = lacksTables(t.Use, owned, now)
	case owned != nil:
	case !named && now.onServers && !isTable: // no role can trust an agent without a cloud identity
	case !named:
		t.put = !c.Open && (planned || isTable || !c.usesOwnCredentials(t.Use, was, now, repairs))
	case role.ARN == "":
	case isTable:
		hash := now.tables(t.Use)
		t.put = repairs || closed || was.tables(t.Use) != hash || cmp.Or(role.Tables, hash) != hash // the roles of version 0.6 have no hash
		// A file that names the role together with its grants, as Terraform's does, needs no credentials.
		t.vouchedFor = !repairs && !planned && !closed && role.Tables == "" && was.roles[t.Use].ARN == ""
	default:
		t.put = repairs && strings.HasPrefix(role.ARN, "arn:")
		t.trustsOthers = !repairs && len(was.agents) > 0 && len(now.agents) > 0 && !slices.Equal(was.agents, now.agents) && !now.onServers
	}
	return t.put || t.open || t.trustsOthers || t.fault != nil
}

// lacksTables returns an error if a group has a grant that Terraform has not written into its table role.
func lacksTables(u Use, owned, now *holdings) error {
	for _, g := range now.grants[u] {
		covers := func(x client.AccessGrant) bool {
			wider := x.Topic == "" || (x.Prefix && strings.HasPrefix(g.Topic, x.Topic)) || (!g.Prefix && x.Topic == g.Topic)
			return wider && !reach.EndsBefore(x.Until, g.Until)
		}
		if !reach.Ended(g, now.at) && !slices.ContainsFunc(owned.grants[u], covers) {
			return fmt.Errorf("%s belongs to Terraform, and lacks the tables of a grant: add them to table_readers, and run terraform apply", u)
		}
	}
	return nil
}

// usesOwnCredentials reports whether a group that has no role for a use is meant to have none. Naming one could cut its agents off, because
// their own identity may not be allowed to assume it.
func (c *cluster) usesOwnCredentials(u Use, was, now *holdings, repairs bool) bool {
	b := c.buckets[u.Share]
	var inShare, inBucket, anywhere, none bool
	for other, r := range now.roles {
		anywhere = anywhere || (other.Access != grants.Table && r.ARN != "")
		if other.Access != grants.Table && c.buckets[other.Share] == b {
			inShare = inShare || (r.ARN != "" && other.Share == u.Share)
			inBucket, none = inBucket || r.ARN != "", none || r.ARN == ""
		}
	}
	account := c.accounts[u.Group]
	isForeign := account.ID != "" && b.account != "" && account.ID != b.account
	switch {
	case inShare:
		return false
	case !inBucket:
		begins := anywhere && b.account != "" && (repairs || !c.wasInBucket(was, b)) // it uses roles, and comes to a further bucket
		return none || (!isForeign && !b.workers && !c.workers[u.Share] && !begins)
	}
	// Earlier versions gave the owner's groups roles only in the shares of mirrors, and left their first shares to their own credentials.
	wasInUse := was.isGranted(u) && len(was.agents) > 0
	return wasInUse && !repairs && !isForeign && !c.workers[u.Share] && !c.mirrors[u.Share]
}

func (c *cluster) wasInBucket(was *holdings, b *bucket) bool {
	return slices.ContainsFunc(was.uses(), func(u Use) bool { return u.Access != grants.Table && c.buckets[u.Share] == b })
}
