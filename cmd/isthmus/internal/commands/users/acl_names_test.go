package users

import (
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/kafka/quota"
)

func TestNamesThatWouldMatchNobodyAreRefused(t *testing.T) {
	for name, want := range map[string]string{
		"alice": "", "*": "", "User:aws:arn:aws:iam::222222222222:role/orders": "", "CN=orders,OU=Services,O=Müller": "", "CN=*.example.com,O=Acme": "",
		`CN=Acme\, Inc.,1.2.840.113549.1.9.1=#160161`: "", `CN=a\, b\=c`: "",
		"user-*": "wildcard", "User:user-*": "wildcard", "CN=*,O=Acme": "wildcard", "a,b": "not a list", "User:a,User:b": "not a list",
		"CN=orders, O=Acme": "user subject", "CN = orders": "user subject", "/O=Acme/CN=orders": "user subject",
		"emailAddress=a@example.com,CN=a": "user subject", `CN=a,O=M\C3\BCller`: "user subject",
	} {
		checkCreating(t, aclFlags{users: []string{name}, topics: []string{"orders-*"}}, want)
	}
	alice := []string{"alice"}
	checkCreating(t, aclFlags{users: alice, consumerGroups: []string{"a,b"}}, "not a list")
	checkCreating(t, aclFlags{users: alice, consumerGroups: []string{"*-test"}}, "trailing *")
	checkCreating(t, aclFlags{users: alice, transactionalIDs: []string{"a-*-b*"}}, "trailing *")
	checkCreating(t, aclFlags{users: alice, transactionalIDs: []string{"*", "a-*"}}, "")
	checkCreating(t, aclFlags{users: []string{"a,b"}, consumerGroups: []string{"*-test"}, literal: true}, "")
}

// checkCreating checks that ACLs which deny are accepted, or refused with a text.
func checkCreating(t *testing.T, f aclFlags, want string) {
	t.Helper()
	f.group, f.deny, f.operations = "prod", true, []string{"all"}
	s, err := f.read(true)
	if err == nil {
		_, err = f.creating(&s)
	}
	if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
		t.Errorf("%q %q %q: %v, want %q", f.users, f.consumerGroups, f.transactionalIDs, err, want)
	}
}

func TestUnknownUsers(t *testing.T) {
	got := unknownUsers(client.Users{Users: []client.User{{Name: "alice"}}}, []string{"User:a", "User:*", "User:alice", "User:alicf"})
	if want := []string{"no user a", "no user alicf; did you mean alice?"}; !slices.Equal(got, want) {
		t.Errorf("notes %q, want %q", got, want)
	}
}

func TestNamesOfQuotas(t *testing.T) {
	for id, refused := range map[string]bool{"app": false, "app,zone=eu-1a": false, "a,b": true, "a,b,zone=eu-1a": true, "app-*": true} {
		c := quota.Change{Rate: 1}
		c.Entity.Client.Text = id
		if err := checkQuotaNames([]quota.Change{c}); (err != nil) != refused {
			t.Errorf("%q: %v", id, err)
		}
		if c.Rate = 0; checkQuotaNames([]quota.Change{c}) != nil {
			t.Errorf("the quota of %q can't be removed", id)
		}
	}
}

func TestPrintedCommandsTakeOddNamesLiterally(t *testing.T) {
	for name, want := range map[string]int{"plain": 0, "a,b": 1, "a*b": 1, "a*": 1} {
		a := acl.ACL{Principal: "User:alice", Resource: acl.Resource{Type: acl.ConsumerGroup, Name: name}, Pattern: acl.Literal, Operation: acl.Read, Host: acl.Wildcard}
		if got := flagsFor(a); strings.Count(got, "--literal") != want {
			t.Errorf("%s", got)
		}
	}
}
