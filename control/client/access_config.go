package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// AccessConfig contains all shares, groups, grants and bindings, sorted by name.
type AccessConfig struct {
	Shares   []Share       `json:"shares"`
	Groups   []AgentGroup  `json:"groups"`
	Grants   []AccessGrant `json:"grants"`
	Bindings []Binding     `json:"bindings"`
	// Offers are grants of owners that wait for their groups. They give no access. A grant with the same name has what is in effect.
	Offers []AccessGrant `json:"offers,omitempty"`
	Guests []Guest       `json:"guests,omitempty"`
	// Open: there are no bindings, so every caller from loopback is admitted.
	Open bool `json:"open"`
	// Logins are the login methods of the control plane. Older versions do not report them.
	Logins []Login `json:"logins,omitempty"`
	// Unenforced: every group may use the share default without a grant, as version 0.6 allows.
	Unenforced  bool         `json:"-"`
	Revocations []Revocation `json:"-"`
	ClosedRoles []ClosedRole `json:"-"`
	// Suspension says who waits for an operator after a restore. It is nil if nobody does, or if the caller doesn't see everything.
	Suspension *controlpb.Suspension `json:"-"`
	// Pair is nil if the cluster has no standby, or if the caller doesn't see everything.
	Pair *controlpb.Pair `json:"-"`
	// Encryption has an entry for each share, by name, unless the control plane has version 0.6.
	Encryption map[string]ShareEncryption `json:"-"`
	// Encrypts: all control nodes have version 0.7, so shares can be encrypted.
	Encrypts bool `json:"-"`
	// Addresses and Pin say how other machines reach the control plane, as in Invited. They are empty unless the caller sees
	// everything, or is a member of a group.
	Addresses []string `json:"-"`
	Pin       string   `json:"-"`
}

// ShareEncryption says how far a share is encrypted.
type ShareEncryption struct {
	Encrypted    bool   `json:"encrypted"`               // its new objects are
	PlainObjects *int64 `json:"plain_objects,omitempty"` // nil: unknown to the caller
	// PlainReaders may know the names of plain objects, which open all topics. They are sorted.
	PlainReaders []string `json:"plain_readers,omitempty"`
	BesideMeta   bool     `json:"beside_meta,omitempty"` // it is in the bucket of meta/, which has the secrets of all objects
	IssuesTokens bool     `json:"-"`                     // agents without a role get a token from the control plane
	// Only AccessConfigWithOlderGroups sets these.
	OlderGroups []string  `json:"older_groups,omitempty"` // their agents can't decrypt: they hold the share back, or have lost it
	EncryptsAt  time.Time `json:"encrypts_at,omitzero"`   // zero: it has switched, or waits for a group
}

// Login is a login method.
type Login struct {
	Method string   `json:"method"`       // as in Match
	Of     []string `json:"of,omitempty"` // trust domains or issuers that it accepts
}

// Share is a named set of topics with its own bucket and the settings to access it.
type Share struct {
	Name    string      `json:"name"`
	Bucket  string      `json:"bucket"`            // URL
	Region  string      `json:"region,omitempty"`  // of the bucket; empty: from the URL
	KMSKey  string      `json:"kms_key,omitempty"` // ARN; empty: the bucket's default
	Account string      `json:"account,omitempty"` // the bucket's owner; empty: not checked
	Roles   []ShareRole `json:"roles,omitempty"`
	// Standby is the share's second bucket, or the zero value if the cluster has no standby. Changes ignore it.
	Standby BucketPlace `json:"standby,omitzero"`
	// Unasked is set for an agent whose group has not accepted its grants in the share. Faults there must not affect the agent.
	Unasked bool `json:"-"`
	// Encrypted is set for an agent that must encrypt its segments of the share.
	Encrypted bool `json:"-"`
}

// ShareRole is the IAM role with which agents of a group access a share, for one of their roles.
type ShareRole struct {
	Group      string `json:"group"`
	Role       string `json:"role"`
	ARN        string `json:"role_arn"` // empty: the agent's own credentials
	ExternalID string `json:"external_id,omitempty"`
	Tables     string `json:"-"` // a hash of the grants for which the policy of a table role was last written; empty: unknown
}

// AgentGroup describes a group of agents.
type AgentGroup struct {
	Name    string   `json:"name"`
	Roles   []string `json:"roles,omitempty"` // that its agents may have; empty: all
	Zones   []string `json:"zones,omitempty"`
	Note    string   `json:"note,omitempty"`
	Quota   Quota    `json:"quota,omitzero"`
	Budgets Budgets  `json:"budgets,omitzero"`
	// TopicPrefixes: the group creates only topics whose names begin with one of these, and no other group does.
	TopicPrefixes []string `json:"topic_prefixes,omitempty"`
}

// Quota limits a group. 0 means unlimited, or the default for Partitions and TransactionMs.
type Quota struct {
	BytesIn     int64 `json:"bytes_in,omitempty"`  // per second, from producers
	BytesOut    int64 `json:"bytes_out,omitempty"` // per second, to consumers
	Requests    int64 `json:"requests,omitempty"`  // per second
	Connections int64 `json:"connections,omitempty"`
	ProducerIDs int64 `json:"producer_ids,omitempty"`
	Partitions  int64 `json:"partitions,omitempty"` // of topics that the group created
	// TransactionMs is how long a transaction may stay open, in milliseconds.
	TransactionMs int64 `json:"transaction_ms,omitempty"`
}

// AccessGrant allows a group to produce to or fetch from a share, or topics in it.
type AccessGrant struct {
	Name   string    `json:"name"`
	Group  string    `json:"group"`
	Share  string    `json:"share"`
	Access string    `json:"access"`           // produce, fetch, jobs, or offsets
	Topic  string    `json:"topic,omitempty"`  // only this topic, or with Prefix all topics with this prefix; empty: the whole share
	Prefix bool      `json:"prefix,omitempty"` // Topic is a prefix
	Create bool      `json:"create,omitempty"` // metadata requests may create matching topics
	Until  time.Time `json:"until,omitzero"`   // zero: no end
	// ConsumerGroup applies if Access is offsets: transactions of the group may commit offsets of this consumer group. A trailing *
	// matches any suffix.
	ConsumerGroup string `json:"consumer_group,omitempty"`

	// The control plane sets these in an AccessConfig, and Put ignores them.
	Waits   bool `json:"waits,omitempty"`   // it is an offer
	Unasked bool `json:"unasked,omitempty"` // an owner lets the group read, and the group has not accepted that

	CopyOf string `json:"copy_of,omitempty"` // the grant for all shares that this one follows; also set by the control plane
}

// Binding maps an authenticated identity to a group, roles and shares.
type Binding struct {
	Name       string   `json:"name"`
	Match      Match    `json:"match"`
	Group      string   `json:"group,omitempty"` // of agents; empty: the binding is for people
	Roles      []string `json:"roles,omitempty"`
	Shares     []string `json:"shares,omitempty"`      // limits the group's shares; empty: all that the group has grants for
	IDPrefixes []string `json:"id_prefixes,omitempty"` // of consumer groups and transactional ids; "*" matches all
	Admin      bool     `json:"admin,omitempty"`
	MaxAgents  int32    `json:"max_agents,omitempty"` // 0: the default
	// The rights of people beside Admin. A binding that has one has no Group.
	View   bool     `json:"view,omitempty"`   // sees everything but secrets
	Own    []string `json:"own,omitempty"`    // shares about which the person decides
	Member []string `json:"member,omitempty"` // groups to which the person belongs

	Catalog bool `json:"catalog,omitempty"` // may run the catalog of tables, and do nothing else

	Host string `json:"host,omitempty"` // of a server that has joined with a code. Put ignores it
}

// Match describes identities. A trailing * in ARN, URI or the Subject of aws-oidc matches any suffix.
type Match struct {
	Method   string `json:"method"` // aws-sigv4, aws-oidc, google-oidc, azure-oidc, mtls or sso
	ARN      string `json:"arn,omitempty"`
	UniqueID string `json:"unique_id,omitempty"` // aws-sigv4, google-oidc
	Issuer   string `json:"issuer,omitempty"`    // aws-oidc: URL; azure-oidc: id of the tenant
	Subject  string `json:"subject,omitempty"`   // aws-oidc; google-oidc: email address of a service account; azure-oidc: object id
	URI      string `json:"uri,omitempty"`
	Claim    string `json:"claim,omitempty"` // sso: the claim of the Issuer's ID token, such as email or groups, whose value is Subject
}

// JoinToken allows one agent to join, once.
type JoinToken struct {
	Hash       []byte // SHA-256 of the token
	Until      time.Time
	Group      string
	Roles      []string
	IDPrefixes []string
	Host       string // for which the agent gets a certificate for Kafka clients; empty: none
}

// Refused is the control plane's reason for refusing a change.
type Refused struct {
	Code   int16 // Kafka's error code
	Reason string
}

func (r *Refused) Error() string {
	return cmp.Or(r.Reason, fmt.Sprint(kerr.ErrorForCode(r.Code)))
}

// verdict is an answer to a change.
type verdict interface {
	GetError() int32
	GetReason() string
}

// refusalOf returns a *Refused, or nil if the change was made.
func refusalOf(v verdict) error {
	if v.GetError() == 0 {
		return nil
	}
	return &Refused{int16(v.GetError()), v.GetReason()}
}

// changeError returns why the change that what describes has failed, or nil. got and err are the results of its call.
func changeError(what string, again retryPolicy, got verdict, err error) error {
	if err == nil {
		err = refusalOf(got)
	}
	switch {
	case err == nil:
		return nil
	case again == onlyIfRefused && errors.Is(err, ErrUnavailable):
		return fmt.Errorf("%s: %w (it may have been done: check before you try again)", what, err)
	}
	return fmt.Errorf("%s: %w", what, err)
}

// AccessConfig reads shares, groups, grants and bindings from the leader, as far as the caller may see them.
func (c *Client) AccessConfig(ctx context.Context) (AccessConfig, error) {
	return c.accessConfig(ctx, &controlpb.WallsRequest{})
}

// AccessConfigWithOlderGroups is AccessConfig with what the encryption of each share waits for.
func (c *Client) AccessConfigWithOlderGroups(ctx context.Context) (AccessConfig, error) {
	return c.accessConfig(ctx, &controlpb.WallsRequest{OlderGroups: true})
}

// SawUnenforced reports whether the last AccessConfig was Unenforced.
func (c *Client) SawUnenforced() bool { return c.unenforced.Load() }

func (c *Client) accessConfig(ctx context.Context, ask *controlpb.WallsRequest) (AccessConfig, error) {
	got, err := controlpb.NewWallsServiceClient(c.conn(always)).Walls(ctx, ask)
	if err != nil {
		return AccessConfig{}, err
	}
	c.unenforced.Store(got.GetUnenforced())
	w := AccessConfig{Shares: shares(got.GetShares()), Open: got.GetOpen(), Unenforced: got.GetUnenforced(), Suspension: got.GetSuspension(), Pair: got.GetPair()}
	for _, l := range got.GetLogins() {
		w.Logins = append(w.Logins, Login{l.GetMethod(), l.GetOf()})
	}
	for _, g := range got.GetGroups() {
		w.Groups = append(w.Groups, AgentGroup{
			Name: g.GetName(), Roles: g.GetRoles(), Zones: g.GetZones(), Note: g.GetNote(), Quota: quotaOf(g.GetQuota()),
			Budgets: budgetsOf(g.GetBudgets()), TopicPrefixes: g.GetTopicPrefixes(),
		})
	}
	for _, g := range got.GetGrants() {
		grant := accessGrantOf(g)
		_, grant.Unasked = slices.BinarySearch(got.GetUnasked(), grant.Name)
		w.Grants = append(w.Grants, grant)
	}
	for _, g := range got.GetOffers() {
		offer := accessGrantOf(g)
		offer.Waits = true
		w.Offers = append(w.Offers, offer)
	}
	for _, g := range got.GetGuests() {
		w.Guests = append(w.Guests, Guest{g.GetGroup(), g.GetShare(), g.GetAddress()})
	}
	w.Bindings, w.Encryption, w.Encrypts = bindingsOf(got.GetBindings()), encryptionOf(got.GetEncryption()), got.GetEncrypts()
	w.Addresses, w.Pin = got.GetAddresses(), got.GetPin()
	w.addRevocations(got)
	return w, nil
}

// After returns the bindings and grants as they are once a request has put and removed bindings, and removed grants. All else stays.
func (w AccessConfig) After(r *controlpb.ChangeRequest) AccessConfig {
	w.Bindings, w.Grants = slices.Clone(w.Bindings), slices.Clone(w.Grants)
	goneBindings, goneGrants := map[string]bool{}, map[string]bool{}
	var put []*controlpb.Binding
	for _, c := range append([]*controlpb.WallChange{r.GetChange()}, r.GetMore()...) {
		goneBindings[c.GetRemoveBinding()], goneGrants[c.GetRemoveGrant()] = true, true
		if b := c.GetPutBinding(); b != nil {
			goneBindings[b.GetName()], put = true, append(put, b)
		}
	}
	w.Grants = slices.DeleteFunc(w.Grants, func(g AccessGrant) bool { return goneGrants[g.Name] })
	w.Bindings = append(slices.DeleteFunc(w.Bindings, func(b Binding) bool { return goneBindings[b.Name] }), bindingsOf(put)...)
	slices.SortFunc(w.Bindings, func(a, b Binding) int { return cmp.Compare(a.Name, b.Name) })
	w.Open = w.Open && len(put) == 0
	return w
}

func encryptionOf(in []*controlpb.ShareEncryption) map[string]ShareEncryption {
	out := make(map[string]ShareEncryption, len(in))
	for _, e := range in {
		out[e.GetShare()] = shareEncryptionOf(e)
	}
	return out
}

func shareEncryptionOf(e *controlpb.ShareEncryption) ShareEncryption {
	return ShareEncryption{
		Encrypted: e.GetEncrypted(), PlainObjects: e.PlainObjects, PlainReaders: e.GetPlainReaders(), BesideMeta: e.GetBesideMeta(),
		IssuesTokens: e.GetIssuesTokens(), OlderGroups: e.GetOlderGroups(), EncryptsAt: timeOrZero(e.GetEncryptsAt()),
	}
}

func bindingsOf(in []*controlpb.Binding) (out []Binding) {
	for _, b := range in {
		out = append(out, Binding{
			Name: b.GetName(), Group: b.GetGroup(), Roles: b.GetRoles(), Shares: b.GetShares(), IDPrefixes: b.GetIdPrefixes(),
			Admin: b.GetAdmin(), MaxAgents: b.GetMaxAgents(), View: b.GetView(), Own: b.GetOwn(), Member: b.GetMember(), Catalog: b.GetCatalog(),
			Match: matchOf(b.GetMatch()), Host: b.GetHost(),
		})
	}
	return out
}

// agentShares is shares for an agent.
func agentShares(in []*controlpb.Share, unasked, encrypted []string) []Share {
	out := shares(in)
	for i := range out {
		out[i].Unasked, out[i].Encrypted = slices.Contains(unasked, out[i].Name), slices.Contains(encrypted, out[i].Name)
	}
	return out
}

func shares(in []*controlpb.Share) []Share {
	var out []Share
	for _, s := range in {
		out = append(out, shareOf(s))
	}
	return out
}

func shareOf(s *controlpb.Share) Share {
	share := Share{Name: s.GetName(), Bucket: s.GetBucket(), Region: s.GetRegion(), KMSKey: s.GetKmsKey(), Account: s.GetAccount()}
	share.Standby = bucketPlaceOf(s.GetStandby())
	for _, r := range s.GetRoles() {
		share.Roles = append(share.Roles, ShareRole{r.GetGroup(), r.GetRole(), r.GetRoleArn(), r.GetExternalId(), r.GetTables()})
	}
	return share
}

func (r ShareRole) proto() *controlpb.ShareRole {
	return &controlpb.ShareRole{Group: r.Group, Role: r.Role, RoleArn: r.ARN, ExternalId: r.ExternalID, Tables: r.Tables}
}

func accessGrantOf(g *controlpb.Grant) AccessGrant {
	return AccessGrant{
		Name: g.GetName(), Group: g.GetGroup(), Share: g.GetShare(), Access: g.GetAccess(), Topic: g.GetTopic(),
		Prefix: g.GetPrefix(), Create: g.GetCreate(), Until: timeOrZero(g.GetUntil()), ConsumerGroup: g.GetConsumerGroup(),
		CopyOf: g.GetCopyOf(),
	}
}

func (g AccessGrant) proto() *controlpb.Grant {
	return &controlpb.Grant{
		Name: g.Name, Group: g.Group, Share: g.Share, Access: g.Access, Topic: g.Topic, Prefix: g.Prefix, Create: g.Create,
		Until: millisOrZero(g.Until), ConsumerGroup: g.ConsumerGroup,
	}
}

func (m Match) proto() *controlpb.Match {
	return &controlpb.Match{Method: m.Method, Arn: m.ARN, UniqueId: m.UniqueID, Issuer: m.Issuer, Subject: m.Subject, Uri: m.URI, Claim: m.Claim}
}

func matchOf(m *controlpb.Match) Match {
	return Match{m.GetMethod(), m.GetArn(), m.GetUniqueId(), m.GetIssuer(), m.GetSubject(), m.GetUri(), m.GetClaim()}
}

func quotaOf(q *controlpb.Quota) Quota {
	return Quota{q.GetBytesIn(), q.GetBytesOut(), q.GetRequests(), q.GetConnections(), q.GetProducerIds(), q.GetPartitions(), q.GetTransactionMs()}
}

// change makes one change to the access config. It needs admin, or own for its share. An idempotent change may also be retried after an election.
func (c *Client) change(ctx context.Context, what string, again retryPolicy, change *controlpb.WallChange) error {
	got, err := controlpb.NewWallsServiceClient(c.conn(again)).Change(ctx, &controlpb.ChangeRequest{Change: change})
	return changeError(what, again, got, err)
}

// changeBytes is the maximum size of a request of PutAll, and changesAtOnce its maximum number of changes. The control plane answers
// such a request within a second.
const changeBytes, changesAtOnce = 8 << 20, 5000

// PutAll makes many changes in order, with few requests. errs has one entry for each answered
// change: nil, or why it was refused. err stops the work, and changes after the last answered one
// may have been made. If ctx has no deadline, each request has the limit Config.Patience.
func (c *Client) PutAll(ctx context.Context, changes []*controlpb.WallChange) (errs []error, err error) {
	for len(errs) < len(changes) {
		part := changes[len(errs):min(len(errs)+changesAtOnce, len(changes))]
		for i, size := 0, 0; i < len(part); i++ {
			if size += proto.Size(part[i]) + 8; i > 0 && size > changeBytes {
				part = part[:i]
			}
		}
		got, err := controlpb.NewWallsServiceClient(c.conn(onceATerm)).Change(ctx, &controlpb.ChangeRequest{Change: part[0], More: part[1:]})
		if err != nil {
			return errs, fmt.Errorf("change %d of %d: %w", len(errs)+1, len(changes), err)
		}
		for _, answer := range append([]*controlpb.ChangeResponse{got}, got.GetMore()...) {
			errs = append(errs, refusalOf(answer))
		}
	}
	return errs, nil
}

// PutShare creates or changes a share. Its bucket cannot change.
func (c *Client) PutShare(ctx context.Context, s Share) error {
	return c.change(ctx, "put share "+s.Name, onceATerm, s.Put())
}

// Put returns the change that creates or changes the share.
func (s Share) Put() *controlpb.WallChange {
	put := &controlpb.Share{Name: s.Name, Bucket: s.Bucket, Region: s.Region, KmsKey: s.KMSKey, Account: s.Account}
	for _, r := range s.Roles {
		put.Roles = append(put.Roles, r.proto())
	}
	return &controlpb.WallChange{Change: &controlpb.WallChange_PutShare{PutShare: put}}
}

// RemoveShare removes a share without topics and grants.
func (c *Client) RemoveShare(ctx context.Context, name string) error {
	return c.change(ctx, "remove share "+name, onlyIfRefused, &controlpb.WallChange{Change: &controlpb.WallChange_RemoveShare{RemoveShare: name}})
}

// EncryptShare switches a share to encrypted segments for good, although agents before version 0.7 lose it. It needs admin.
func (c *Client) EncryptShare(ctx context.Context, name string) error {
	change := &controlpb.WallChange{Change: &controlpb.WallChange_EncryptShare{EncryptShare: name}}
	return c.change(ctx, "encrypt share "+name, onceATerm, change)
}

// PutGroup creates or replaces the description of a group.
func (c *Client) PutGroup(ctx context.Context, g AgentGroup) error {
	return c.change(ctx, "put group "+g.Name, onceATerm, g.Put())
}

// Put returns the change that creates or replaces the description of the group.
func (g AgentGroup) Put() *controlpb.WallChange {
	put := &controlpb.AgentGroup{Name: g.Name, Roles: g.Roles, Zones: g.Zones, Note: g.Note, Budgets: g.Budgets.proto(), TopicPrefixes: g.TopicPrefixes}
	if g.Quota != (Quota{}) {
		put.Quota = &controlpb.Quota{
			BytesIn: g.Quota.BytesIn, BytesOut: g.Quota.BytesOut, Requests: g.Quota.Requests,
			Connections: g.Quota.Connections, ProducerIds: g.Quota.ProducerIDs, Partitions: g.Quota.Partitions,
			TransactionMs: g.Quota.TransactionMs,
		}
	}
	return &controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: put}}
}

// RemoveGroup removes the description of a group.
func (c *Client) RemoveGroup(ctx context.Context, name string) error {
	return c.change(ctx, "remove group "+name, onlyIfRefused, &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGroup{RemoveGroup: name}})
}

// RotateGroup starts a rotation of a group's gossip keys and certificates.
func (c *Client) RotateGroup(ctx context.Context, name string) error {
	return c.change(ctx, "rotate the keys of group "+name, onlyIfRefused, &controlpb.WallChange{Change: &controlpb.WallChange_RotateGroup{RotateGroup: name}})
}

// RevokeGroup removes all bindings and grants of a group and replaces its keys. Its agents can no longer log in.
func (c *Client) RevokeGroup(ctx context.Context, name string) error {
	return c.change(ctx, "revoke group "+name, onlyIfRefused, &controlpb.WallChange{Change: &controlpb.WallChange_RevokeGroup{RevokeGroup: name}})
}

// RevokeRole removes a group's grants for a role, and ends the sessions of the agents that have it.
func (c *Client) RevokeRole(ctx context.Context, group, role string) error {
	return c.change(ctx, "revoke role "+role+" of group "+group, onlyIfRefused, &controlpb.WallChange{Change: &controlpb.WallChange_RevokeRole{
		RevokeRole: &controlpb.RevokeRole{Group: group, Role: role},
	}})
}

// PutGrant creates or replaces a grant.
func (c *Client) PutGrant(ctx context.Context, g AccessGrant) error {
	return c.change(ctx, "put grant "+g.Name, onceATerm, g.Put())
}

// Put returns the change that creates or replaces the grant.
func (g AccessGrant) Put() *controlpb.WallChange {
	return &controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{PutGrant: g.proto()}}
}

// PutInPlaceOf is Put, and removes other grants or offers of the group in the same step. A filter can be given or ended only so.
func (g AccessGrant) PutInPlaceOf(names ...string) *controlpb.WallChange {
	change := g.Put()
	change.GetPutGrant().Replaces = names
	return change
}

// RemoveGrant removes a grant. Plans, watches and commits that need it end at once.
func (c *Client) RemoveGrant(ctx context.Context, name string) error {
	return c.change(ctx, "remove grant "+name, onlyIfRefused, &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: name}})
}

// PutBinding creates or replaces a binding.
func (c *Client) PutBinding(ctx context.Context, b Binding) error {
	return c.change(ctx, "put binding "+b.Name, onceATerm, b.Put())
}

// Put returns the change that creates or replaces the binding.
func (b Binding) Put() *controlpb.WallChange {
	return &controlpb.WallChange{Change: &controlpb.WallChange_PutBinding{PutBinding: &controlpb.Binding{
		Name: b.Name, Group: b.Group, Roles: b.Roles, Shares: b.Shares, IdPrefixes: b.IDPrefixes, Admin: b.Admin, MaxAgents: b.MaxAgents,
		View: b.View, Own: b.Own, Member: b.Member, Catalog: b.Catalog, Match: b.Match.proto(),
	}}}
}

// RemoveBinding removes a binding and ends its sessions.
func (c *Client) RemoveBinding(ctx context.Context, name string) error {
	return c.change(ctx, "remove binding "+name, onlyIfRefused, &controlpb.WallChange{Change: &controlpb.WallChange_RemoveBinding{RemoveBinding: name}})
}

// PutJoinToken allows an agent with this token to join.
func (c *Client) PutJoinToken(ctx context.Context, t JoinToken) error {
	return c.change(ctx, "put a join token of group "+t.Group, onceATerm, &controlpb.WallChange{Change: &controlpb.WallChange_PutJoinToken{PutJoinToken: &controlpb.JoinToken{
		Hash: t.Hash, Until: t.Until.UnixMilli(), Group: t.Group, Roles: t.Roles, IdPrefixes: t.IDPrefixes, Host: t.Host,
	}}})
}
