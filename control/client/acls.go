package client

import (
	"context"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/kafka/quota"
)

// ClientRules are the ACLs and client quotas of a group.
type ClientRules struct {
	Group  string
	Policy acl.Policy
	Quotas quota.Rules
	// Denials are what clients have tried in the last days, and the ACLs still don't allow. Agents get none.
	Denials []ACLDenial
}

// ACLDenial is something that a client tried, and that the ACLs don't allow.
type ACLDenial struct {
	acl.Attempt
	Host  string    `json:"host"`
	First time.Time `json:"first"`
	Last  time.Time `json:"last"` // up to 10 minutes before the last attempt
}

func clientRulesOf(x *controlpb.ClientRules) (ClientRules, error) {
	r := ClientRules{Group: x.GetGroup()}
	acls, quotas := controlpb.DecodeACLs(x.GetAcls()), controlpb.DecodeQuotas(x.GetQuotas())
	if r.Policy.Mode = controlpb.DecodeMode(x.GetMode()); !r.Policy.Mode.Valid() {
		return r, fmt.Errorf("%w: the authorizer of group %s has the mode %d", ErrInternal, r.Group, x.GetMode())
	}
	for _, q := range quotas {
		if err := q.Check(); err != nil {
			return r, fmt.Errorf("%w: a client quota of group %s: %w", ErrInternal, r.Group, err)
		}
	}
	r.Policy, r.Quotas = r.Policy.With(acls...).WithSuperUsers(x.GetSuperUsers()...), r.Quotas.With(quotas...)
	for _, d := range x.GetDenials() {
		r.Denials = append(r.Denials, ACLDenial{d.Decode().Attempt, d.GetHost(), timeOrZero(d.GetFirst()), timeOrZero(d.GetLast())})
	}
	return r, nil
}

// ACLs reads the rules of a group, even if it has none. Without a name it reads those of all groups that have some, and that the caller
// may see. An agent may read those of its own group.
func (c *Client) ACLs(ctx context.Context, group string) ([]ClientRules, error) {
	got, err := controlpb.NewAclsServiceClient(c.conn(always)).ListClientRules(ctx, &controlpb.ListClientRulesRequest{Group: group})
	if err != nil {
		return nil, err
	}
	if n := len(got.GetGroups()); group != "" && n != 1 {
		return nil, fmt.Errorf("read the ACLs of group %s: %w: %d answers", group, ErrInternal, n)
	}
	all := make([]ClientRules, len(got.GetGroups()))
	for i, x := range got.GetGroups() {
		if all[i], err = clientRulesOf(x); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// RulesChange changes the rules of a group. What is already as it should be is no error.
type RulesChange struct {
	Group                           string
	Create, Delete                  []acl.ACL
	AddSuperUsers, RemoveSuperUsers []string
	Quotas                          []quota.Change
	Mode                            *acl.Mode // nil: it stays
	Force                           bool      // turn the authorizer on despite denials and old agents
	ForgetDenials                   bool
}

// ChangeACLs makes a change completely or not at all. It needs admin. The error of a refused change is a *Refused.
func (c *Client) ChangeACLs(ctx context.Context, x RulesChange) error {
	change := &controlpb.ClientRulesChange{
		Group: x.Group, Create: controlpb.EncodeACLs(x.Create), Delete: controlpb.EncodeACLs(x.Delete), AddSuperUsers: x.AddSuperUsers,
		RemoveSuperUsers: x.RemoveSuperUsers, Quotas: controlpb.EncodeQuotas(x.Quotas), Force: x.Force, ForgetDenials: x.ForgetDenials,
	}
	if x.Mode != nil {
		change.Mode = new(int32(*x.Mode))
	}
	got, err := controlpb.NewAclsServiceClient(c.conn(onceATerm)).ChangeClientRules(ctx, &controlpb.ChangeClientRulesRequest{Change: change})
	if err != nil {
		return err
	}
	return refusalOf(got)
}

// ClientCheck is one of the checks that a client must pass.
type ClientCheck struct {
	Name   string `json:"check"` // login, acls or grants
	Passed bool   `json:"passed"`
	Reason string `json:"reason"`
}

// CheckClient asks why a client of a group may or may not do something. An empty host is one that no ACL names. It needs admin or view.
func (c *Client) CheckClient(ctx context.Context, group, host string, a acl.Attempt) (checks []ClientCheck, err error) {
	got, err := controlpb.NewAclsServiceClient(c.conn(always)).CheckClient(ctx, &controlpb.CheckClientRequest{
		Group: group, Principal: a.Principal, Host: host, Operation: int32(a.Operation), ResourceType: int32(a.Type), Name: a.Name,
	})
	for _, x := range got.GetChecks() {
		checks = append(checks, ClientCheck{x.GetName(), x.GetPassed(), x.GetReason()})
	}
	return checks, err
}

// TopicUser is a principal that can produce to a topic or fetch it at the agents of a group.
type TopicUser struct {
	Group     string   `json:"group"`
	Principal string   `json:"principal"` // User:* is every client for which no ACL denies it
	Access    string   `json:"access"`    // produce or fetch
	Reason    string   `json:"reason"`
	OnlyFrom  []string `json:"only_from,omitempty"` // hosts
	NotFrom   []string `json:"not_from,omitempty"`
}

// TopicUsers asks which users can write or read a topic, in one group or in all that the caller may see.
func (c *Client) TopicUsers(ctx context.Context, topic, group string) (users []TopicUser, err error) {
	got, err := controlpb.NewAclsServiceClient(c.conn(always)).TopicUsers(ctx, &controlpb.TopicUsersRequest{Topic: topic, Group: group})
	for _, u := range got.GetUsers() {
		users = append(users, TopicUser{u.GetGroup(), u.GetPrincipal(), u.GetAccess(), u.GetReason(), u.GetOnlyFrom(), u.GetNotFrom()})
	}
	return users, err
}

// rulesFollower keeps an agent's rules current, by its heartbeats.
type rulesFollower struct {
	session    uint64 // in which version came. A restored cluster may give a version again, but not a session
	version    uint64
	unreported []*controlpb.AclDenial
}

// report returns the part of a heartbeat about rules.
func (f *rulesFollower) report(session uint64, h *Hooks) *controlpb.AclsReport {
	if h.Rules == nil {
		return nil
	}
	if len(f.unreported) == 0 && h.Denials != nil { // otherwise the agent keeps the newer ones, within its limits
		f.unreported = controlpb.EncodeDenials(h.Denials())
	}
	r := &controlpb.AclsReport{Denials: f.unreported}
	if f.session == session {
		r.Version = new(f.version)
	}
	return r
}

// answered takes the answer to a heartbeat. rules is nil if they have not changed.
func (f *rulesFollower) answered(session uint64, rules *controlpb.ClientRules, h *Hooks) error {
	f.unreported = nil
	if rules == nil || h.Rules == nil {
		return nil
	}
	r, err := clientRulesOf(rules)
	if err != nil {
		return err
	}
	h.Rules(r)
	f.session, f.version = session, rules.GetVersion()
	return nil
}
