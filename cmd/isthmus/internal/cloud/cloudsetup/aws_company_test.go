package cloudsetup

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/standin"
)

// company logs in to an account that refuses a role without its boundary, its path or its tag. It returns the boundary.
func (c *cloud) company(account, path string) (boundary string) {
	boundary = c.ManagedPolicy(account, "boundary", c.document(everything))
	const deny = `,{"Effect":"Deny","Action":"iam:CreateRole",`
	c.logIn(account, everything+
		deny+`"Resource":"*","Condition":{"StringNotEquals":{"iam:PermissionsBoundary":"`+boundary+`"}}}`+
		deny+`"Resource":"*","Condition":{"Null":{"aws:RequestTag/team":"true"}}}`+
		deny+`"NotResource":"arn:aws:iam::*:role`+path+`*"}`)
	return boundary
}

func (c *cloud) controlRole(boundary string) {
	c.t.Helper()
	_, err := c.PutRole(standin.RoleSpec{
		Account: owner, Name: "isthmus-main-control", Path: "/platform/", Boundary: boundary, Tags: map[string]string{"team": "data", "isthmus:cluster": "main"},
		Trust: c.document(`{"Effect":"Allow","Principal":{"AWS":"` + owner + `"},"Action":"sts:AssumeRole"}`),
	})
	if err != nil {
		c.t.Fatal(err)
	}
}

func TestRolesInCompanyAccounts(t *testing.T) {
	c := newCloud(t)
	boundary := c.company(owner, "/platform/")
	o := c.o
	o.RolePath = "/platform/"
	p, err := BucketRole(agentFacts(), o)
	checkForms(t, p, err, "isthmus-main-control")
	if _, err := p.Apply(t.Context()); err == nil || !strings.Contains(err.Error(), "--role-tag") {
		t.Errorf("with nothing to inherit: %v", err)
	}
	if !strings.HasSuffix(p.Creates[0], "any boundary and tags of isthmus-main-control") {
		t.Errorf("the plan hides what the role inherits: %q", p.Creates)
	}
	c.controlRole(boundary)
	role := c.apply(p, nil)
	if want := map[string]string{"team": "data", policy.AccessTag: "main/orders/fetch"}; role != p.Role || !maps.Equal(c.Tags(role.ARN), want) {
		t.Errorf("the plan names %v, and has created %v with the tags %v", p.Role, role, c.Tags(role.ARN))
	}
	f, moved := agentFacts(), o
	f.Share.Roles, moved.RolePath = []client.ShareRole{role}, "/other/"
	if _, err := BucketRole(f, moved); err == nil || !strings.Contains(err.Error(), "--remove-role") {
		t.Errorf("another path for the same role: %v", err)
	}
	f = agentFacts()
	f.Share.Name = "later"
	later := c.apply(BucketRole(f, o))

	o.PermissionsBoundary, o.RolePath, o.RoleTags = c.company(guest, "/apps/"), "/apps/", map[string]string{"team": "the lab"}
	p, err = Agents(offerOf(role.ARN), o, c.UserARN(guest, "admin"))
	checkForms(t, p, err, "/apps/")
	own := c.apply(p, nil)
	agents, err := c.assume(c.logIn(guest, everything), own.ARN, "")
	if err != nil {
		t.Fatal(err)
	}
	c.expect("the invitation's role", true, agents, role.ARN, role.ExternalID)
	c.expect("that of a later share", true, agents, later.ARN, later.ExternalID)
}

func TestOwnerWhoCanInheritNothingIsTold(t *testing.T) {
	for denied, note := range map[string]string{
		`"iam:GetRole","Resource":"arn:aws:iam::*:role/*-control"`: "inherited no boundary",
		`"iam:TagRole","Resource":"*"`:                             "lacks the tags of the role isthmus-main-control",
	} {
		c := newCloud(t)
		c.controlRole("")
		c.logIn(owner, everything+`,{"Effect":"Deny","Action":`+denied+`}`)
		p, err := BucketRole(agentFacts(), c.o)
		if c.apply(p, err); !strings.Contains(p.Lacks, note) {
			t.Errorf("without %s, the note is %q", denied, p.Lacks)
		}
	}
}

// companyAWS has only the control plane's role, until it has created another.
const companyAWS = `#!/bin/sh
case "$*" in
  *create-role*) printf '<%s>' "$@" >&2 ;;
  *"--query Account"*) echo 222222222222 ;;
  *control*PermissionsBoundary*) echo the-boundary ;;
  *control*Role.Tags*) echo '[{"Key": "team", "Value": "the data"}]' ;;
  *Role.Description*) echo "isthmus: cluster main, share orders, group lab, fetch" ;;
  *get-role*-fetch) echo "An error occurred (NoSuchEntity)" >&2; exit 254 ;;
esac
`

func TestScriptInherits(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "aws"), []byte(companyAWS), 0o700); err != nil {
		t.Fatal(err)
	}
	p, err := BucketRole(agentFacts(), Options{RolePath: "/platform/"})
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("sh", "-c", p.Shell())
	cmd.Env = []string{"PATH=" + dir}
	const want = `<--path></platform/><--permissions-boundary><the-boundary><--tags><[{"Key": "team", "Value": "the data"}]>`
	if said, err := cmd.CombinedOutput(); err != nil || !strings.HasSuffix(string(said), want) {
		t.Errorf("%v: %s", err, said)
	}
}

func TestUsualPath(t *testing.T) {
	for want, names := range map[string][]string{
		"/platform/": {"platform/isthmus-main-a", "by-hand", "other/isthmus-test-a", "platform/isthmus-main-b"},
		"/":          {"isthmus-main-a"},
		"":           {"platform/isthmus-main-a", "isthmus-main-b"},
	} {
		share := client.Share{Roles: []client.ShareRole{{ARN: "arn:aws:iam::" + guest + ":role/theirs/isthmus-main-a"}}}
		for _, name := range names {
			share.Roles = append(share.Roles, client.ShareRole{ARN: "arn:aws:iam::" + owner + ":role/" + name})
		}
		if got := UsualPath("main", owner, []client.Share{share}); got != want {
			t.Errorf("%v have the path %q", names, got)
		}
	}
}

func TestPathsAndTagsAsPeopleTypeThem(t *testing.T) {
	for text, want := range map[string]string{"platform": "/platform/", " /a/b\r": "/a/b/", "/": "/", "": "", "a//b": "", "/${x}/": "", "/*/": ""} {
		if got, err := ParsePath(text); got != want || (err == nil) != (want != "" || text == "") {
			t.Errorf("the path %q is %q, %v", text, got, err)
		}
	}
	if tags, err := ParseTags([]string{"Cost Center = 12", "a=b=c\r", "empty="}); err != nil || !maps.Equal(tags, map[string]string{"Cost Center": "12", "a": "b=c", "empty": ""}) {
		t.Errorf("%v, %v", tags, err)
	}
	for _, text := range []string{"team", " =x", "ISTHMUS:access=main/orders/jobs", " aws:x=y", "a=${b}", "a=b,c=d"} {
		if _, err := ParseTags([]string{text}); err == nil {
			t.Errorf("%q is taken for a tag", text)
		}
	}
}
