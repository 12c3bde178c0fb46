package access

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/kafka/quota"
)

func numberedACLs(n int, name string) []*controlpb.Acl {
	acls := make([]acl.ACL, n)
	for i := range acls {
		acls[i] = acl.ACL{Principal: "User:a", Resource: acl.OnTopic(fmt.Sprint(name, i)), Pattern: acl.Literal, Operation: acl.Read, Permission: acl.Allow, Host: "*"}
	}
	return controlpb.EncodeACLs(acls)
}

// TestI10ClientRulesHaveBudgets: a group that has used up a budget is refused, and another is not.
func TestI10ClientRulesHaveBudgets(t *testing.T) {
	supers, quotas := make([]string, maxSuperUsers+1), make([]quota.Change, maxClientQuotas+1)
	for i := range supers {
		supers[i] = fmt.Sprint("User:", i)
	}
	for i := range quotas {
		quotas[i] = quota.Change{Entity: quota.Entity{Client: quota.Name{Text: fmt.Sprint(i)}}, Rate: 1}
	}
	for what, change := range map[string]*controlpb.ClientRulesChange{
		"20001 ACLs": {Create: numberedACLs(maxACLs+1, "t")}, "bytes of names": {Create: numberedACLs(5000, strings.Repeat("t", 1000))},
		"super users": {AddSuperUsers: supers}, "with quotas": {Quotas: controlpb.EncodeQuotas(quotas)},
	} {
		s := newTestState()
		change.Group = "prod"
		if r := s.ChangeACLs(&controlpb.AclsCommand{Change: change}); r.Code != kafka.PolicyViolation || !strings.Contains(r.Reason, what) || s.ClientRules("prod").Version != 0 {
			t.Errorf("%s: %d %s", what, r.Code, r.Reason)
		}
	}
	s := newTestState()
	for _, group := range []string{"prod", "analytics"} {
		if r := s.ChangeACLs(&controlpb.AclsCommand{Change: &controlpb.ClientRulesChange{Group: group, AddSuperUsers: supers[1:], Mode: new(int32(acl.Shadow))}}); r.Code != 0 {
			t.Errorf("%s at its budget: %s", group, r.Reason)
		}
	}
	if near := slices.DeleteFunc(s.GroupUses("prod"), func(u base.LimitUse) bool { return !u.Near() }); len(near) != 1 || !strings.Contains(near[0].String(), `group "prod" has 100 super users`) {
		t.Errorf("near their limits: %q", near)
	}
	for _, user := range []string{"User:a", "User:b", "User:c"} {
		c := &controlpb.AclsCommand{Change: &controlpb.ClientRulesChange{Group: "prod"}}
		for i := range acl.MaxDenials {
			c.Denials = append(c.Denials, &controlpb.AclDenial{Principal: user, Operation: int32(acl.Read), ResourceType: int32(acl.Topic), Name: fmt.Sprint(i)})
		}
		s.ChangeACLs(c)
	}
	if all := s.ClientRules("prod").Denials(2); len(all) != acl.MaxDenials || all[acl.MaxDenialsOfOne].GetPrincipal() != "User:b" {
		t.Errorf("%d denials", len(all))
	}
}

// TestTheAuditHasEveryACL, although an event holds only some.
func TestTheAuditHasEveryACL(t *testing.T) {
	s := newTestState()
	s.ChangeACLs(&controlpb.AclsCommand{Change: &controlpb.ClientRulesChange{Group: "prod", Create: append(numberedACLs(100, "t"), numberedACLs(1, strings.Repeat("€", 340))...)}})
	events, _ := s.Audit(&controlpb.AuditRequest{Group: "prod"})
	text := ""
	for _, e := range events {
		text += e.GetDetail()
	}
	if n := strings.Count(text, "create ACL"); n != 101 || len(events) > 10 || !utf8.ValidString(text) {
		t.Errorf("%d ACLs in %d events: %s", n, len(events), text)
	}
}
