//go:build e2e

package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
)

// TestAnOwnersGrantWaitsForItsGroup also deletes the group, and uses its name again.
func TestAnOwnersGrantWaitsForItsGroup(t *testing.T) {
	t.Parallel()
	ca := newLabCA(t)
	l := startControl(t, func(c *controlConfig) { c.Admission.ClientCAs = []string{"lab=" + ca.file} })
	as := func(name string) sharingPerson {
		cert, key := ca.identity(name)
		return sharingPerson{t, []string{"--control=" + l.controlAddr(), "--login-cert=" + cert, "--login-key=" + key, "--control-pin=" + l.pin()}}
	}
	l.operate("share", "create", "ads", "--bucket", bucketURL(filepath.Join(l.dir, "ads"), ""))
	l.must(l.dialControl().PutBinding(t.Context(), client.Binding{Name: "admin", Match: client.Match{Method: "mtls", URI: "spiffe://lab/admin"}, Admin: true}))
	admin, owner, member := as("admin"), as("owner"), as("member")
	admin.says("binding create owner --uri spiffe://lab/owner --own ads")
	admin.says("binding create member --uri spiffe://lab/member --member prod")

	const accept = "grant accept w --group prod --access write --share ads --prefix=ads- --create-topics"
	file := filepath.Join(t.TempDir(), "grants.yaml")
	l.must(os.WriteFile(file, []byte("grants:\n- {name: w, group: prod, share: ads, access: produce, topic: ads-, prefix: true, create: true}\n"), 0o600))
	owner.says("apply -f "+file, "+ create grant w", accept)
	owner.says("apply -f "+file, "nothing to change")
	member.says("grant list", "no: it waits")
	member.fails(1, "access ads-1", accept)
	owner.says("access review", accept)
	listed := filepath.Join(t.TempDir(), "listed.json")
	l.must(os.WriteFile(listed, []byte(`{"groups": [{"name": "x"}], "grants": `+owner.says("grant list -o json")+"}"), 0o600))
	admin.says("apply -f " + listed)
	member.says("grant list", "no: it waits")
	member.fails(2, "grant accept w --access prodcue", "did you mean")
	owner.fails(1, accept, "member prod")
	member.fails(1, "grant accept w", "whose owners decide who reads them", accept)
	owner.says("grant alter w --prefix ad", "waits")
	member.fails(1, accept, "wider than what you accept")
	member.fails(1, "grant accept w --create-topics", "the access produce")
	admin.fails(1, "grant alter w --until 9d", "only an offer")
	member.says("grant accept w --access Produce --create-topics", "accepted grant w")
	owner.says("grant alter w --prefix a", "waits")
	admin.says("grant alter w --until 90d", "removed that offer")
	if g := decode[client.AccessGrant](t, member.says("grant describe w -o json")); g.Waits || !g.Create || g.Topic != "ad" {
		t.Errorf("the accepted grant: %+v", g)
	}

	owner.says("grant create r --group prod --access fetch --share ads --until 2d")
	warns := func() bool {
		_, stdout, _ := command(t, member.args("status -o json")...)
		return strings.Contains(stdout, `"kind":"grant_ends"`)
	}
	if warns() {
		t.Error("status warns of a grant that nobody has asked for")
	}
	if member.says("grant accept r"); !warns() {
		t.Error("status doesn't warn of the end of an accepted grant")
	}

	owner.fails(1, "revoke prdo", "needs a binding with admin")
	admin.fails(1, "revoke prdo", "nothing was revoked: no group prdo; did you mean prod?")
	admin.says("group create hidden")
	owner.says("grant create h --group hidden --access produce --share ads", "no group hidden that you may see")
	owner.says("grant delete h")
	admin.fails(1, "grant describe nothing", `there is no grant "nothing" (`)

	admin.says("table login hidden2")
	admin.says("revoke hidden2")
	if logins := admin.says("table logins"); strings.Contains(logins, "hidden2") {
		t.Errorf("a group with a similar name keeps its table login:\n%s", logins)
	}

	followWhy(admin, owner, member)

	admin.says("table login prod")
	owner.says("grant alter w --topic other", "loses at once")
	owner.says("grant delete w")
	owner.says("grant delete r")
	admin.says("group delete prod", "deleted group prod")
	admin.fails(1, "group delete prod", "there is no group")
	admin.says("binding create member --uri spiffe://lab/member --member prod")
	if seen := member.says("audit") + admin.says("table logins"); strings.Contains(seen, "prod") {
		t.Errorf("the new group inherits:\n%s", seen)
	}
}
