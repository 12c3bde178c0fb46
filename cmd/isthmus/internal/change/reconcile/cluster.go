package reconcile

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/bulk"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/progress"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/bindings"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Cluster is what the caller sees of a cluster's objects. For an owner, those are the objects of the owned shares.
type Cluster struct {
	reading.Cluster

	listeners  []client.GroupListener
	rules      map[string]client.ClientRules // by group
	offers     map[string]*grant
	belongings map[string]string // by group: something that no file can name, and that would go with the group
	terraforms map[id]bool       // see ownedBy
	granted    map[id]bool       // the roles that grants need; see isDerived
	registry   registry
	mirrors    knownMirrors
	topics     map[string]topic.Topic

	file      clusterfile.File
	objects   world
	instances map[id]string // see instanceOf

	LeftOut []string // what the exports have left out, in ASCII
}

// Read reads a cluster.
func Read(ctx context.Context, c *client.Client) (*Cluster, error) {
	return read(ctx, c, (*Cluster).readTables, (*Cluster).readGroups,
		(*Cluster).readBelongings, (*Cluster).readSchemas, (*Cluster).readUsers, (*Cluster).readRules)
}

func read(ctx context.Context, c *client.Client, parts ...func(*Cluster, context.Context, *client.Client) error) (_ *Cluster, err error) {
	defer progress.Begin(ctx, "reading the cluster").End()
	x := &Cluster{rules: map[string]client.ClientRules{}, offers: map[string]*grant{}, objects: world{}, instances: map[id]string{}}
	x.Cluster, err = reading.Of(ctx, c, reading.Files, reading.Rights, reading.Status, reading.AccessConfig, reading.Topics, reading.Mirrors, reading.Reach)
	if err != nil {
		return nil, fmt.Errorf("read the cluster: %w", err)
	}
	err = bulk.Each(ctx, "", x.Mirrors.GetMirrors(), func(ctx context.Context, s *mirrorpb.Status) error {
		return mirrors.ReadLists(ctx, c, s.GetTopic(), s.GetMirror().GetSettings().GetFilter())
	})
	if err != nil {
		return nil, fmt.Errorf("read the cluster: %w", err)
	}
	x.terraforms = ownedBy(x.Files.GetAccessFile())
	x.addShares()
	x.addTopics()
	x.addMirrors()
	for _, part := range parts {
		if err := part(x, ctx, c); err != nil {
			return nil, fmt.Errorf("read the cluster: %w", err)
		}
	}
	for _, o := range objectsOf(&x.file) {
		x.objects[o.id()] = o
	}
	for _, s := range x.Shares {
		for _, r := range s.Roles {
			if known, is := x.objects[roleID(s.Name, r.Group, r.Role)].(*role); is {
				known.tables = r.Tables
			}
		}
	}
	return x, nil
}

// agentGroups returns the group of each running agent.
func (x *Cluster) agentGroups() (all []string) {
	for _, a := range x.Status.Agents {
		all = append(all, a.Group)
	}
	return all
}

func (x *Cluster) sees(share string) bool { return x.Rights.SeesAll() || x.Rights.Decides(share) }

func (x *Cluster) addShares() {
	for _, s := range x.Shares {
		if x.sees(s.Name) {
			x.file.Shares = append(x.file.Shares, clusterfile.ShareOf(s, clusterfile.ListingOf(x.Files.GetShareListings()[s.Name])))
			x.instances[id{shareKind, s.Name}] = fmt.Sprint(x.Files.GetShareIds()[s.Name])
		}
	}
	for _, g := range slices.Concat(x.Grants, x.Offers) {
		if !x.sees(g.Share) || g.CopyOf != "" { // a copy changes and ends with its original
			continue
		}
		if i := (id{grantKind, g.Name}); x.instances[i] == "" { // an offer has an entry only if no part of it is in effect
			entry := clusterfile.GrantOf(g)
			entry.Except = x.exceptionsOf(g)
			x.file.Grants, x.instances[i] = append(x.file.Grants, entry), fmt.Sprint(x.Files.GetGrantIds()[g.Name])
		}
		if g.Waits {
			g.Waits = false
			x.offers[g.Name] = &grant{clusterfile.GrantOf(g)}
		}
	}
}

// exceptionsOf returns the shares in which a grant for all shares has no effect, or has been shortened.
func (x *Cluster) exceptionsOf(all client.AccessGrant) (except []string) {
	if all.Share != controlpb.AllShares {
		return nil
	}
	covered := map[string]bool{}
	for _, g := range x.Grants {
		isWhole := g.Group == all.Group && g.Access == all.Access && g.Topic == ""
		covered[g.Share] = covered[g.Share] || (isWhole && !reach.EndsBefore(g.Until, all.Until))
	}
	for _, s := range x.Shares {
		if !covered[s.Name] {
			except = append(except, s.Name)
		}
	}
	return bindings.SortedNames(except)
}

func (x *Cluster) addTopics() {
	x.topics = map[string]topic.Topic{}
	for _, t := range x.Topics {
		if x.sees(t.Share) {
			x.file.Topics = append(x.file.Topics, clusterfile.TopicOf(t, clusterfile.ListingOf(x.Files.GetTopicListings()[t.Name])))
			x.instances[id{topicKind, t.Name}], x.topics[t.Name] = t.ID.String(), t
		}
	}
}

func (x *Cluster) readTables(ctx context.Context, c *client.Client) error {
	tables, err := c.Tables(ctx)
	if err != nil {
		return err
	}
	tables = those(tables, func(t client.Table) bool { return x.instances[id{topicKind, t.Topic}] != "" })
	exists := make([]bool, len(tables))
	_, err = bulk.Job{Items: len(tables)}.Run(ctx, func(ctx context.Context, i int) (err error) {
		tables[i], exists[i], err = c.Table(ctx, tables[i].Topic) // the list has no columns
		return err
	})
	for i, t := range tables {
		if exists[i] {
			x.file.Tables = append(x.file.Tables, clusterfile.TableOf(t.Topic, &t.Settings))
			x.instances[id{tableKind, t.Topic}] = fmt.Sprintf("%x", t.UUID)
		}
	}
	return err
}

func (x *Cluster) readGroups(ctx context.Context, c *client.Client) error {
	if !x.Rights.SeesAll() {
		return nil
	}
	for _, g := range x.Groups {
		x.file.Groups = append(x.file.Groups, clusterfile.GroupOf(g, x.Files.GetAccounts()[g.Name]))
		x.instances[id{groupKind, g.Name}] = fmt.Sprint(x.Files.GetGroupIds()[g.Name])
	}
	for _, b := range x.Bindings {
		x.file.Bindings = append(x.file.Bindings, clusterfile.BindingOf(b))
	}
	issuers, err := c.AgentIssuers(ctx)
	for _, i := range issuers {
		x.file.BindingIssuers = append(x.file.BindingIssuers, clusterfile.BindingIssuer{URL: i.URL, Audiences: i.Audiences, JWKS: i.JWKS})
	}
	return err
}

func (x *Cluster) readBelongings(ctx context.Context, c *client.Client) error {
	if !x.Rights.SeesAll() {
		return nil
	}
	x.belongings, x.registry.bytes = map[string]string{}, map[string]int64{}
	budgets, err := c.Budgets(ctx, "")
	if err != nil {
		return err
	}
	for _, b := range budgets {
		if b.Name == "schema-bytes" {
			x.registry.bytes[b.Group] = b.Used
		}
		if b.Used > 0 && (b.Name == "consumer-groups" || b.Name == "transactional-ids") {
			x.belongings[b.Group] = strings.ReplaceAll(b.Name, "-", " ")
		}
	}
	for q, more := (client.RequestQuery{Waiting: true, Limit: 1000}), true; more; {
		var page []client.Request
		if page, more, err = c.Requests(ctx, q); err != nil {
			return err
		}
		for _, r := range page {
			x.belongings[r.Group], q.Before = "waiting requests", r.Number
		}
	}
	logins, _, err := c.TableLogins(ctx, "")
	for _, l := range logins {
		x.belongings[table.GroupOfLogin(l.ID)] = "logins for tables"
	}
	return err
}

func (x *Cluster) readUsers(ctx context.Context, c *client.Client) error {
	if !x.Rights.SeesAll() {
		return nil
	}
	all, err := c.Users(ctx, "")
	for _, u := range all.Users {
		entry := clusterfile.User{Name: u.Name, Groups: u.Groups}
		x.file.Users, x.instances[(&user{User: entry}).id()] = append(x.file.Users, entry), fmt.Sprint(u.Created.UnixMilli())
	}
	for _, i := range all.Issuers {
		x.file.UserIssuers = append(x.file.UserIssuers, clusterfile.UserIssuerOf(i))
	}
	for _, r := range all.Rules {
		x.file.UserRules = append(x.file.UserRules, clusterfile.UserRule{CertificateRule: clusterfile.CertificateRule(r)})
	}
	x.listeners = all.Listeners
	return err
}

func (x *Cluster) readRules(ctx context.Context, c *client.Client) error {
	if !x.Rights.SeesAll() {
		return nil
	}
	all, err := c.ACLs(ctx, "")
	for _, r := range all {
		x.rules[r.Group] = r
		a := clusterfile.Authorizer{Group: r.Group, Mode: r.Policy.Mode.String()}
		for _, principal := range r.Policy.SuperUsers() {
			a.SuperUsers = append(a.SuperUsers, clusterfile.UserOf(principal))
		}
		denies := slices.ContainsFunc(r.Policy.ACLs(), func(a acl.ACL) bool { return a.Permission == acl.Deny }) // these need a stated mode
		if r.Policy.Mode != acl.Off || len(a.SuperUsers) > 0 || denies {
			x.file.Authorizers = append(x.file.Authorizers, a)
		}
		for _, a := range r.Policy.ACLs() {
			x.file.ACLs = append(x.file.ACLs, clusterfile.ACLOf(r.Group, a))
		}
		for _, q := range r.Quotas {
			x.file.Quotas = append(x.file.Quotas, clusterfile.ClientQuotaOf(r.Group, q))
		}
	}
	return err
}

// Export returns the file of the whole cluster, or of some shares. It leaves out what only this cluster can have: grants that have
// ended, and the bindings of join tokens.
func (x *Cluster) Export(only []string) (*clusterfile.File, error) {
	f := x.file
	if len(only) > 0 {
		f = clusterfile.File{}
	}
	for _, name := range only {
		if x.objects[id{shareKind, name}] == nil {
			return nil, x.missing(x.objects, id{shareKind, name})
		}
	}
	wanted := func(share string) bool { return len(only) == 0 || slices.Contains(only, share) }
	f.Shares = those(x.file.Shares, func(s clusterfile.Share) bool { return wanted(s.Name) })
	f.Topics = those(x.file.Topics, func(t clusterfile.Topic) bool { return wanted(t.Share) })
	for i, t := range f.Topics {
		if t.Mirror.Inside() {
			f.Topics[i].SchemaSettings = clusterfile.SchemaSettings{ListFields: t.ListFields}
		}
	}
	f.Tables = those(x.file.Tables, func(t clusterfile.Table) bool { return wanted(x.objects.shareOf(t.Topic)) })
	f.Grants = those(x.file.Grants, func(g clusterfile.Grant) bool {
		return wanted(g.Share) && !x.leaveOut(grants.HasEnded(g.Grant()), "grant", g.Name, "it has expired")
	})
	hosts := map[string]string{}
	for _, b := range x.Bindings {
		hosts[b.Name] = b.Host
	}
	f.Bindings = those(f.Bindings, func(b clusterfile.Binding) bool {
		_, joined := slices.BinarySearch(x.Files.GetJoinedBindings(), b.Name)
		x.leaveOut(!joined && b.Grant.Group != "" && len(b.Grant.IDPrefixes) == 0, "the empty id_prefixes of binding", b.Name, "a file can't say so: apply sets GROUP-")
		if host := hosts[b.Name]; host != "" {
			return !x.leaveOut(true, "binding", b.Name, "its server joins with a code: "+invite.ServersCommand(b.Grant.Group, host))
		}
		return !x.leaveOut(joined, "binding", b.Name, "a join token has made it")
	})
	for _, s := range x.Mirrors.GetFollowed() {
		source := s.GetSource()
		x.leaveOut(len(only) == 0 && source.GetOffsets(), "the followed offsets of", source.GetKafka(), "only isthmus consumer-group follow sets that")
		for _, p := range source.GetPatterns() {
			x.leaveOut(wanted(p.GetShare()), "the pattern", source.GetKafka()+"/"+p.GetTopics(), "only isthmus mirror create stores it")
		}
	}
	return &f, nil
}

// leaveOut notes an object in LeftOut if out is true, and returns out.
func (x *Cluster) leaveOut(out bool, kind, name, why string) bool {
	if out {
		x.LeftOut = append(x.LeftOut, fmt.Sprintf("%s %+q, because %s", kind, name, why))
	}
	return out
}

func those[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(x T) bool { return !keep(x) })
}

// missing says that there is no such object, and suggests a similar name. That search is slow, so it waits until the text is shown.
func (x *Cluster) missing(w world, i id) error {
	return missingError{w, i, cli.Sight(x.Rights.SeesAll())}
}

type missingError struct {
	in    world
	id    id
	sight cli.Sight
}

func (m missingError) Error() string {
	var known []string
	for other := range m.in {
		if other.kind == m.id.kind {
			known = append(known, other.name)
		}
	}
	slices.Sort(known)
	return "there is " + m.sight.Missing(kindNames[m.id.kind], m.id.name, known)
}
