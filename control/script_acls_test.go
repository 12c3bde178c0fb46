package control

import (
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/kafka/quota"
)

// Script commands for ACLs and client quotas. Each takes [group=prod], and changes take [by=BINDING].
//
//	acl       USER OPERATION [topic=NAME | consumers=NAME] [prefix] [deny] [host=] [delete]   without a resource: the cluster
//	super     USER [delete]
//	quota     [user=] [client=] KEY=RATE    * is the default
//	mode      off|shadow|on [force]
//	denied    USER OPERATION RESOURCE [host=]   notes a denial; denied forget forgets them
//	rules                                   prints the group's rules and denials
//	check     USER OPERATION RESOURCE [host=]
//	users-of  TOPIC
func (w *script) aclSteps() map[string]func(*args) string {
	return map[string]func(*args) string{
		"acl": w.acl, "super": w.super, "quota": w.clientQuota, "mode": w.mode, "denied": w.denied, "rules": w.showClientRules,
		"check": w.checkClient, "users-of": w.topicUsers,
	}
}

func (w *script) changeRules(a *args, c *controlpb.ClientRulesChange, denials ...acl.Denial) string {
	c.Group = a.text("group", "prod")
	return answerText(w.apply(&controlpb.Command{Op: &controlpb.Command_Acls{Acls: &controlpb.AclsCommand{
		Change: c, Identity: "test", Binding: a.text("by", ""), Denials: controlpb.EncodeDenials(denials),
	}}}))
}

// attempt returns what a command names.
func (a *args) attempt() acl.Attempt {
	x := acl.Attempt{Principal: acl.UserPrefix + a.words[0], Resource: acl.TheCluster}
	x.Operation, _ = acl.ParseOperation(a.words[1])
	if name := a.text("topic", ""); name != "" {
		x.Resource = acl.OnTopic(name)
	} else if name := a.text("consumers", ""); name != "" {
		x.Resource = acl.Resource{Type: acl.ConsumerGroup, Name: name}
	}
	return x
}

func (w *script) acl(a *args) string {
	x := a.attempt()
	one := acl.ACL{Principal: x.Principal, Resource: x.Resource, Pattern: acl.Literal, Operation: x.Operation, Permission: acl.Allow, Host: a.text("host", "*")}
	if a.is("prefix") {
		one.Pattern = acl.Prefixed
	}
	if a.is("deny") {
		one.Permission = acl.Deny
	}
	acls := controlpb.EncodeACLs([]acl.ACL{one})
	if a.is("delete") {
		return w.changeRules(a, &controlpb.ClientRulesChange{Delete: acls})
	}
	return w.changeRules(a, &controlpb.ClientRulesChange{Create: acls})
}

func (w *script) super(a *args) string {
	names := []string{acl.UserPrefix + a.words[0]}
	if a.is("delete") {
		return w.changeRules(a, &controlpb.ClientRulesChange{RemoveSuperUsers: names})
	}
	return w.changeRules(a, &controlpb.ClientRulesChange{AddSuperUsers: names})
}

func (w *script) clientQuota(a *args) string {
	name := func(text string) quota.Name {
		return quota.Name{Default: text == "*", Text: strings.TrimPrefix(text, "*")}
	}
	var changes []quota.Change
	for k := range quota.Keys {
		if a.text(k.String(), "") != "" {
			e := quota.Entity{User: name(a.text("user", "")), Client: name(a.text("client", ""))}
			changes = append(changes, quota.Change{Entity: e, Key: k, Rate: float64(a.num(k.String(), 0))})
		}
	}
	return w.changeRules(a, &controlpb.ClientRulesChange{Quotas: controlpb.EncodeQuotas(changes)})
}

func (w *script) mode(a *args) string {
	mode, _ := acl.ParseMode(a.words[0])
	return w.changeRules(a, &controlpb.ClientRulesChange{Mode: new(int32(mode)), Force: a.is("force")})
}

func (w *script) denied(a *args) string {
	if a.is("forget") {
		return w.changeRules(a, &controlpb.ClientRulesChange{ForgetDenials: true})
	}
	denials := []acl.Denial{{Attempt: a.attempt(), Host: a.text("host", "10.0.0.1")}}
	news := len(w.s.ClientRules(a.text("group", "prod")).NewDenials(denials, w.now))
	return fmt.Sprintf("%d new, %s", news, w.changeRules(a, &controlpb.ClientRulesChange{}, denials...))
}

func (w *script) showClientRules(a *args) string {
	r := w.s.ClientRules(a.text("group", "prod"))
	lines := []string{fmt.Sprintf("version %d, mode %s, super users %v", r.Version, r.Policy.Mode, r.Policy.SuperUsers())}
	for _, x := range r.Policy.ACLs() {
		lines = append(lines, x.String())
	}
	for _, q := range r.Quotas.Changes() {
		lines = append(lines, fmt.Sprintf("%s of %s: %v", q.Key, q.Entity, q.Rate))
	}
	for _, d := range r.Denials(w.now) {
		x := d.Decode()
		lines = append(lines, fmt.Sprintf("denied: %s %s %s from %s, for %d ms", x.Principal, x.Operation, x.Resource, x.Host, d.GetLast()-d.GetFirst()))
	}
	return strings.Join(lines, "\n") + "\n"
}

func (w *script) checkClient(a *args) (out string) {
	for _, c := range w.s.CheckClient(a.text("group", "prod"), a.text("host", ""), a.attempt(), func(int) {}) {
		out += fmt.Sprintf("%s %t: %s\n", c.GetName(), c.GetPassed(), c.GetReason())
	}
	return out
}

func (w *script) topicUsers(a *args) (out string) {
	for _, u := range w.s.TopicUsers(a.text("group", "prod"), a.words[0], func(int) {}) {
		out += fmt.Sprintf("%s %s, only from %v, not from %v: %s\n", u.GetPrincipal(), u.GetAccess(), u.GetOnlyFrom(), u.GetNotFrom(), u.GetReason())
	}
	return out
}

// clientRules generates a change of ACLs, quotas or the mode, or denials.
func (c *generator) clientRules() *controlpb.Command_Acls {
	some := func() []*controlpb.Acl {
		return []*controlpb.Acl{{
			Principal: c.one("User:a", "User:a", "User:*", "a"), ResourceType: int32(2 + c.n(2)), Name: c.one("t", "t1", "*"),
			Pattern: int32(3 + c.n(2)), Operation: int32(1 + c.n(4)), Permission: int32(2 + c.n(2)), Host: "*",
		}}
	}
	change := &controlpb.ClientRulesChange{Group: c.one("prod", "prod", "analytics", "!")}
	cmd := &controlpb.AclsCommand{Change: change, Identity: "test"}
	switch c.n(8) {
	case 0, 1:
		change.Create = some()
	case 2:
		change.Delete, change.ForgetDenials = some(), c.n(2) == 0
	case 3:
		change.AddSuperUsers, change.RemoveSuperUsers = []string{c.one("User:a", "User:b", "User:*")}, []string{"User:a"}
	case 4:
		change.Quotas = []*controlpb.ClientQuota{{User: new(c.one("", "a")), Key: uint32(c.n(5)), Rate: float64(c.n(5)-1) / 2}}
	case 5:
		change.Mode, change.Force = new(int32(c.n(4))), c.n(2) == 0
	default:
		cmd.Denials = []*controlpb.AclDenial{{Principal: "User:a", Operation: int32(2 + c.n(3)), ResourceType: 2, Name: c.one("t1", "u"), Host: "h"}}
	}
	return &controlpb.Command_Acls{Acls: cmd}
}
