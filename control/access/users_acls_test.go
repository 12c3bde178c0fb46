package access

import (
	"fmt"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
)

func readingACL(user string, permission acl.Permission) []*controlpb.Acl {
	return controlpb.EncodeACLs([]acl.ACL{{
		Principal: acl.UserPrefix + user, Resource: acl.OnTopic("t"), Pattern: acl.Literal, Operation: acl.Read, Permission: permission, Host: "*",
	}})
}

func TestADenialNeedsAMode(t *testing.T) {
	s := newTestStateWith(base.GuardRules)
	deny := &controlpb.AclsCommand{Change: &controlpb.ClientRulesChange{Group: "prod", Create: readingACL("ann", acl.Deny)}}
	if why := s.ChangeACLs(deny); !strings.Contains(why.Reason, "isthmus acl mode shadow --group prod") || s.ClientRules("prod").Version != 0 {
		t.Errorf("while the authorizer is off: %v", why)
	}
	for _, mode := range []acl.Mode{acl.Shadow, acl.Off} {
		if why := s.ChangeACLs(&controlpb.AclsCommand{Change: &controlpb.ClientRulesChange{Group: "prod", Mode: new(int32(mode))}}); why.Code != 0 {
			t.Fatal(why)
		}
		if why := s.ChangeACLs(deny); (why.Code != 0) != (mode == acl.Off) {
			t.Errorf("in the mode %s: %v", mode, why)
		}
	}
	if why := newTestStateWith(base.GuardRules - 1).ChangeACLs(deny); why.Code != 0 {
		t.Errorf("an older log doesn't replay: %v", why)
	}
}

func TestACLsGoWithTheOwnerOfTheirName(t *testing.T) {
	both := []string{"lab", "prod"}
	user := func(c *controlpb.UserChange) *controlpb.UsersChange {
		c.Name = "ann"
		return &controlpb.UsersChange{Change: &controlpb.UsersChange_User{User: c}}
	}
	issuer := func(name string, shared bool, groups ...string) *controlpb.UsersChange {
		put := &controlpb.TokenIssuer{Name: name, Groups: groups, SharedNames: shared}
		return &controlpb.UsersChange{Change: &controlpb.UsersChange_PutIssuer{PutIssuer: put}, Replace: name == "aws" && len(groups) == 1}
	}
	password := []*controlpb.ScramCredential{{Mechanism: 1, Iterations: 4096, Salt: []byte("salt")}}
	remove := user(&controlpb.UserChange{Delete: true})
	rule := &controlpb.UsersChange{Change: &controlpb.UsersChange_PutRule{PutRule: &controlpb.CertificateRule{Name: "corp", Groups: both, User: "$1"}}}
	const all = "allow deny super"
	type changes = []*controlpb.UsersChange
	for name, x := range map[string]struct {
		rules    uint32
		changes  changes
		ann, aws string // what they keep in prod
	}{
		"a deleted user":       {changes: changes{remove}, aws: all},
		"by older rules":       {rules: base.GuardRules - 1, changes: changes{remove}, ann: all, aws: all},
		"a new password":       {changes: changes{user(&controlpb.UserChange{Set: password})}, ann: all, aws: all},
		"leaves the group":     {changes: changes{user(&controlpb.UserChange{Groups: both[:1]})}, aws: all},
		"leaves another group": {changes: changes{user(&controlpb.UserChange{Groups: both[1:]})}, ann: all, aws: all},
		"by Kafka's tools": {
			changes: changes{user(&controlpb.UserChange{Groups: both[1:]}), user(&controlpb.UserChange{Group: "prod", ByAgent: true, Remove: []int32{1}})},
			aws:     all,
		},
		"moves to tokens":            {changes: changes{issuer("sso", true, both...), remove}, ann: all, aws: all},
		"a certificate may be named": {changes: changes{rule, remove}, ann: "deny", aws: all},
		"a deleted issuer":           {changes: changes{{Change: &controlpb.UsersChange_DeleteIssuer{DeleteIssuer: "aws"}}}, ann: all},
		"an issuer leaves the group": {changes: changes{issuer("aws", false, "lab")}, ann: all},
		"an issuer stays":            {changes: changes{issuer("aws", false, "prod")}, ann: all, aws: all},
	} {
		if x.rules == 0 {
			x.rules = base.GuardRules
		}
		s := newTestStateWith(x.rules)
		must := func(why base.Status) {
			if why.Code != 0 {
				t.Fatalf("%s: %v", name, why)
			}
		}
		for _, who := range []string{"ann", "aws:role", "bob"} {
			must(s.ChangeACLs(&controlpb.AclsCommand{Change: &controlpb.ClientRulesChange{
				Group: "prod", Mode: new(int32(acl.Shadow)), AddSuperUsers: []string{acl.UserPrefix + who},
				Create: append(readingACL(who, acl.Allow), readingACL(who, acl.Deny)...),
			}}))
		}
		for _, c := range append(changes{user(&controlpb.UserChange{Create: true, Groups: both, Set: password}), issuer("aws", false, both...)}, x.changes...) {
			must(s.ChangeUsers(&controlpb.UsersCommand{Change: c, By: "me"}))
		}
		policy := s.ClientRules("prod").Policy
		for who, want := range map[string]string{"ann": x.ann, "aws:role": x.aws, "bob": all} {
			var has []string
			for _, p := range []acl.Permission{acl.Allow, acl.Deny} {
				if policy.Has(controlpb.DecodeACLs(readingACL(who, p))[0]) {
					has = append(has, fmt.Sprint(p))
				}
			}
			if hasName(policy.SuperUsers(), acl.UserPrefix+who) {
				has = append(has, "super")
			}
			if got := strings.Join(has, " "); got != want {
				t.Errorf("%s: %s keeps %q, want %q", name, who, got, want)
			}
		}
	}
}
