package clusterfile

import (
	"cmp"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/bindings"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// sortNames puts lists into the order in which the control plane stores them. An empty list doesn't become nil.
func sortNames(lists ...*[]string) {
	for _, list := range lists {
		slices.Sort(*list)
		*list = slices.Compact(*list)
	}
}

func parseRoles(roles []string) {
	for i, role := range roles {
		roles[i] = grants.ParseAccess(role)
	}
}

// Group is an entry of groups.
type Group struct {
	Place
	Name          string     `yaml:"name,required" doc:"The name of the group."`
	Roles         []string   `yaml:"roles" enum:"produce fetch jobs mirror write read" empty:"opens" doc:"The roles that its agents may have. Default: all."`
	Zones         []string   `yaml:"zones" doc:"The zones of its agents. Without this field, the group keeps its zones."`
	Note          string     `yaml:"note" empty:"allowed" doc:"A remark for operators. Without this field, the group keeps its note."`
	Account       *Account   `yaml:"account" doc:"The cloud account to which the group belongs. Without this field, the group keeps its account."`
	Quota         groupQuota `yaml:"quota" doc:"Limits for all of the group's clients together. Without this field, the group keeps its quota."`
	Budgets       *budgets   `yaml:"budgets" doc:"How much of the control plane the group may use; 0 is no limit. Without this field, the group keeps its budgets."`
	TopicPrefixes []string   `yaml:"topic_prefixes" doc:"The group creates only topics with these prefixes, and no other group does. Without this field, the group keeps its prefixes."`
}

// Account is the account of a group.
type Account struct {
	Cloud     string `yaml:"cloud,required" enum:"aws gcp azure" doc:"The account's cloud."`
	ID        string `yaml:"id,required" doc:"The id of the account, project or tenant."`
	Name      string `yaml:"name" doc:"A name for people."`
	Partition string `yaml:"partition" doc:"The partition of AWS. Default: aws."`
}

func (a *Account) tidy() error {
	if a.Partition == "aws" {
		a.Partition = ""
	}
	return nil
}

type groupQuota struct {
	BytesIn         size  `yaml:"bytes_in" doc:"Bytes per second from producers, such as 10MiB."`
	BytesOut        size  `yaml:"bytes_out" doc:"Bytes per second to consumers."`
	Requests        count `yaml:"requests" doc:"Requests per second."`
	Connections     count `yaml:"connections" doc:"Open connections."`
	ProducerIDs     count `yaml:"producer_ids" doc:"Producer ids."`
	Partitions      count `yaml:"partitions" doc:"Partitions of the topics that the group has created."`
	TransactionTime span  `yaml:"transaction_time" doc:"How long a transaction may stay open, such as 15m."`
	TransactionMs   count `yaml:"transaction_ms" doc:"The same in milliseconds, as isthmus group list -o json shows it."`
}

type budgets struct {
	IndexEntries     *count `yaml:"index_entries" doc:"Entries of the index."`
	Segments         *count `yaml:"segments" doc:"Objects with records, and as many that wait for deletion."`
	Producers        *count `yaml:"producers" doc:"Producer ids times partitions."`
	TransactionalIDs *count `yaml:"transactional_ids" doc:"Transactional ids."`
	ConsumerGroups   *count `yaml:"consumer_groups" doc:"Consumer groups."`
	Offsets          *count `yaml:"offsets" doc:"Committed offsets."`
	Topics           *count `yaml:"topics" doc:"Topics that the group has created."`
	Agents           *count `yaml:"agents" doc:"Agents."`
	Rows             *count `yaml:"rows" doc:"Rows of commits per second."`
	SchemaBytes      *size  `yaml:"schema_bytes" doc:"The size of the schemas that the group registers, such as 10MiB."`
}

func (g *Group) tidy() error {
	parseRoles(g.Roles)
	sortNames(&g.Roles, &g.Zones, &g.TopicPrefixes)
	q := &g.Quota
	if q.TransactionTime != 0 && q.TransactionMs != 0 {
		return g.Faultf("quota", "give transaction_time or transaction_ms, not both")
	}
	q.TransactionTime, q.TransactionMs = q.TransactionTime+span(q.TransactionMs), 0
	return nil
}

// Group converts the entry for the control plane's client.
func (g Group) Group() client.AgentGroup {
	q, b := g.Quota, cmp.Or(g.Budgets, &budgets{})
	return client.AgentGroup{
		Name: g.Name, Roles: g.Roles, Zones: g.Zones, Note: g.Note, TopicPrefixes: g.TopicPrefixes,
		Quota: client.Quota{
			BytesIn: int64(q.BytesIn), BytesOut: int64(q.BytesOut), Requests: int64(q.Requests), Connections: int64(q.Connections),
			ProducerIDs: int64(q.ProducerIDs), Partitions: int64(q.Partitions), TransactionMs: int64(q.TransactionTime),
		},
		Budgets: client.Budgets{
			IndexEntries: (*int64)(b.IndexEntries), Segments: (*int64)(b.Segments), Producers: (*int64)(b.Producers),
			TransactionalIDs: (*int64)(b.TransactionalIDs), ConsumerGroups: (*int64)(b.ConsumerGroups), Offsets: (*int64)(b.Offsets),
			Topics: (*int64)(b.Topics), Agents: (*int64)(b.Agents), Rows: (*int64)(b.Rows), SchemaBytes: (*int64)(b.SchemaBytes),
		},
	}
}

// GroupOf returns the entry of a group. Its account may be nil.
func GroupOf(g client.AgentGroup, a *controlpb.CloudAccount) Group {
	q, b := g.Quota, g.Budgets
	group := Group{Name: g.Name, Roles: g.Roles, Zones: g.Zones, Note: g.Note, TopicPrefixes: g.TopicPrefixes, Quota: groupQuota{
		size(q.BytesIn), size(q.BytesOut), count(q.Requests), count(q.Connections), count(q.ProducerIDs), count(q.Partitions), span(q.TransactionMs), 0,
	}}
	if b != (client.Budgets{}) {
		group.Budgets = &budgets{
			(*count)(b.IndexEntries), (*count)(b.Segments), (*count)(b.Producers), (*count)(b.TransactionalIDs), (*count)(b.ConsumerGroups),
			(*count)(b.Offsets), (*count)(b.Topics), (*count)(b.Agents), (*count)(b.Rows), (*size)(b.SchemaBytes),
		}
	}
	if a != nil {
		group.Account = &Account{a.GetCloud(), a.GetId(), a.GetName(), a.GetPartition()}
	}
	return group
}

// Grant is an entry of grants.
type Grant struct {
	Place
	Name          string   `yaml:"name,required" doc:"The name of the grant."`
	Group         string   `yaml:"group,required" doc:"The group that gets access."`
	Share         string   `yaml:"share" doc:"The share, or '*' for all present and later ones. Default: the topic's share."`
	Except        []string `yaml:"except" doc:"With the share '*': shares that the group doesn't get. A share stays an exception until the grant is deleted."`
	Access        string   `yaml:"access,required" enum:"read write fetch produce jobs offsets table" doc:"What the group may do. read is fetch, and write is produce."`
	Topic         string   `yaml:"topic" doc:"The only topic. Default: the whole share."`
	Prefix        bool     `yaml:"prefix" doc:"The field topic is a prefix of names."`
	Create        bool     `yaml:"create" doc:"The group may create the topics that it may write."`
	Until         End      `yaml:"until" doc:"The last day, such as 2027-12-31, a time, or a duration from the grant's creation, such as 30d, or never. Without this field, a grant keeps its expiry, and a new one has none."`
	ConsumerGroup string   `yaml:"consumer_group" doc:"For the access offsets: the consumer group. A trailing * matches any suffix."`
	BucketRole    bool     `yaml:"bucket_role" doc:"For the access jobs: apply creates the group's missing roles at the bucket. Your other groups there then get roles too, and don't use their own credentials."`
	Waits         bool     `yaml:"waits" doc:"An offer that waits for its group. apply leaves it alone, because an admin would put it into effect unseen."`
	CopyOf        string   `yaml:"copy_of" doc:"The grant for all shares that this one follows, as isthmus grant list -o json shows it. apply ignores such an entry."`
	Unasked       bool     `yaml:"unasked" doc:"Ignored. isthmus grant list -o json shows it."`
}

func (g *Grant) tidy() error {
	g.Access, g.Unasked = grants.ParseAccess(g.Access), false
	if g.BucketRole && g.Access != grants.Jobs {
		return g.Faultf("bucket_role", "only a grant with access: jobs has this field")
	}
	if len(g.Except) > 0 && g.Share != controlpb.AllShares {
		return g.Faultf("except", "only a grant with share: '*' has exceptions")
	}
	return g.Fault("access", grants.Check(g.Grant()))
}

// Grant converts the entry for the control plane's client.
func (g Grant) Grant() client.AccessGrant {
	return client.AccessGrant{
		Name: g.Name, Group: g.Group, Share: g.Share, Access: g.Access, Topic: g.Topic, Prefix: g.Prefix, Create: g.Create, Until: g.Until.Time,
		ConsumerGroup: g.ConsumerGroup,
	}
}

// GrantOf returns the entry of a grant or an offer.
func GrantOf(g client.AccessGrant) Grant {
	return Grant{
		Name: g.Name, Group: g.Group, Share: g.Share, Access: g.Access, Topic: g.Topic, Prefix: g.Prefix, Create: g.Create, Until: End{Time: g.Until},
		ConsumerGroup: g.ConsumerGroup, Waits: g.Waits,
	}
}

// Binding is an entry of bindings.
type Binding struct {
	Place
	Name  string `yaml:"name,required" doc:"The name of the binding."`
	Match match  `yaml:"match" doc:"The identity: arn, or issuer and sub, or issuer and claim, or uri."`
	Grant rights `yaml:"grant" doc:"What the identity may do."`
}

type match struct {
	Method   string `yaml:"method" enum:"aws-sigv4 aws-oidc google-oidc azure-oidc mtls sso" doc:"How the identity is proven. It follows from the other fields."`
	ARN      string `yaml:"arn" doc:"A role or user of AWS. A trailing * matches any suffix."`
	UniqueID string `yaml:"unique_id" doc:"The unique id of that role or user, or of a service account of Google."`
	Issuer   string `yaml:"issuer" doc:"The URL of the tokens' issuer, or the id of an Azure tenant."`
	Subject  string `yaml:"sub" doc:"The tokens' subject, the email address of a Google service account, or the id of an Azure object."`
	URI      string `yaml:"uri" doc:"The URI in a certificate."`
	Claim    string `yaml:"claim" doc:"For people: NAME=VALUE, such as groups=orders."`
}

type rights struct {
	Cluster    string   `yaml:"cluster" doc:"The name that the cluster must have."`
	Group      string   `yaml:"group" doc:"The group whose agents log in with the identity."`
	Roles      []string `yaml:"roles" enum:"produce fetch jobs mirror write read" doc:"The roles of these agents."`
	Shares     []string `yaml:"shares" empty:"opens" doc:"The only shares that these agents may use. Default: all for which the group has grants."`
	IDPrefixes []string `yaml:"id_prefixes" doc:"The prefixes of consumer groups and transactional ids. Default: GROUP-."`
	Admin      bool     `yaml:"admin" doc:"May change everything. The first binding of a cluster needs this."`
	MaxAgents  Count    `yaml:"max_agents" doc:"How many agents may be logged in."`
	View       bool     `yaml:"view" doc:"Sees everything but secrets."`
	Own        []string `yaml:"own" doc:"The shares about which the person decides."`
	Member     []string `yaml:"member" doc:"The groups to which the person belongs."`
	Catalog    bool     `yaml:"catalog" doc:"May run the catalog of tables, and do nothing else."`
}

func (f *Binding) tidy() error {
	parseRoles(f.Grant.Roles)
	sortNames(&f.Grant.Roles, &f.Grant.Shares, &f.Grant.IDPrefixes)
	m, b := f.Match, f.Binding()
	if m.Claim != "" {
		if m.Issuer == "" || m.Subject != "" {
			return f.Faultf("match", "a match with a claim needs an issuer, and no sub")
		}
		if err := bindings.SetClaim(&b.Match, m.Claim); err != nil {
			return f.Fault("match", err)
		}
	}
	switch err := bindings.SetMethod(&b.Match); {
	case err != nil:
		return f.Faultf("match", "match needs arn (and unique_id), or issuer and sub, or issuer and claim, or uri; "+
			"for Google, sub is the email address of a service account; for Azure, issuer and sub are the ids of the tenant and the object")
	case m.Method != "" && m.Method != b.Match.Method:
		return f.Faultf("match", "method is %q, but match has the fields of %s", m.Method, b.Match.Method)
	}
	bindings.SetDefaultPrefixes(&b)
	tidy := BindingOf(b)
	tidy.Place, tidy.Grant.Cluster = f.Place, f.Grant.Cluster
	*f = tidy
	if err := bindings.Check(b); err != nil { // its text names flags, and the fields have the same names
		return f.Faultf("grant", "%s", strings.ReplaceAll(err.Error(), "--", ""))
	}
	return nil
}

// CheckCluster returns an error if the binding is for another cluster.
func (f Binding) CheckCluster(name string) error {
	if f.Grant.Cluster != "" && f.Grant.Cluster != name {
		return f.Faultf("grant", "it is for cluster %q, but this is cluster %q", f.Grant.Cluster, name)
	}
	return nil
}

// Binding converts the entry for the control plane's client.
func (f Binding) Binding() client.Binding {
	m, g := f.Match, f.Grant
	b := client.Binding{
		Name: f.Name, Group: g.Group, Roles: g.Roles, Shares: g.Shares, IDPrefixes: g.IDPrefixes, Admin: g.Admin, MaxAgents: int32(g.MaxAgents),
		Match: client.Match(m), View: g.View, Own: bindings.SortedNames(g.Own), Member: bindings.SortedNames(g.Member), Catalog: g.Catalog,
	}
	if m.Claim != "" {
		b.Match.Claim, b.Match.Subject, _ = strings.Cut(m.Claim, "=")
	}
	return b
}

// BindingOf returns the entry of a binding.
func BindingOf(b client.Binding) Binding {
	f := Binding{Name: b.Name, Match: match(b.Match), Grant: rights{
		Group: b.Group, Roles: b.Roles, Shares: b.Shares, IDPrefixes: b.IDPrefixes, Admin: b.Admin, MaxAgents: Count(b.MaxAgents),
		View: b.View, Own: b.Own, Member: b.Member, Catalog: b.Catalog,
	}}
	if b.Match.Claim != "" {
		f.Match.Claim, f.Match.Subject = b.Match.Claim+"="+b.Match.Subject, ""
	}
	return f
}

// BindingIssuer is an entry of binding_issuers.
type BindingIssuer struct {
	Place
	URL       string   `yaml:"url,required" doc:"The issuer, exactly as in the claim iss of its tokens."`
	Audiences []string `yaml:"audiences" doc:"For a tenant of Azure: the audiences that tokens may have."`
	JWKS      string   `yaml:"jwks" doc:"The URL of its keys. Default: from its OpenID configuration."`
}

func (i *BindingIssuer) tidy() error {
	sortNames(&i.Audiences)
	return nil
}
