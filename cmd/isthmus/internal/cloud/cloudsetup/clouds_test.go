package cloudsetup

import (
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/cloudpolicy"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/test/standin/cloudtools"
)

const (
	atGoogle, atAzure = "gs://orders", "azblob://orders?account=acme"
	spark, trino      = "arn:aws:iam::333333333333:role/spark", "arn:aws:iam::444444444444:role/trino"
	otherTenant       = "9d8c7b6a-1111-4000-8000-1111111111aa"
)

var (
	fromAWS    = client.Match{Method: "aws-sigv4", ARN: spark}
	fromGoogle = client.Match{Method: "google-oidc", Subject: "isthmus-agent-lab@acme-lab.iam.gserviceaccount.com", UniqueID: "112233"}
	fromAzure  = client.Match{Method: "azure-oidc", Issuer: tenant, Subject: "5e2d1c0b-9a88-4776-9655-443322110000"}
)

// terminal runs scripts against stand-ins for gcloud and az.
type terminal struct {
	*cloudtools.Tools
	t *testing.T
}

// allTools are the stand-ins of all tests so far, whose calls the real programs judge.
var allTools []*cloudtools.Tools

func newTerminal(t *testing.T) terminal {
	c := terminal{cloudtools.Start(t, tenant), t}
	c.OtherAllowed, allTools = true, append(allTools, c.Tools)
	return c
}

// run runs a script like somebody who pastes it. isthmus only prints its last argument, which is the role.
func (c terminal) run(script string) (said string, err error) {
	cmd := exec.Command("sh", "-c", "isthmus() { shift $(($# - 1)); echo \"role=$1\"; }\n"+script)
	cmd.Env = []string{"PATH=" + c.Path}
	c.HandOver()
	defer c.HandOver()
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (c terminal) must(script string) (said string) {
	c.t.Helper()
	said, err := c.run(script)
	if err != nil {
		c.t.Fatalf("%v: %s\n%s", err, said, script)
	}
	return said
}

func (c terminal) fails(script, says string) {
	c.t.Helper()
	if said, err := c.run(script); err == nil || !strings.Contains(said, says) {
		c.t.Errorf("%v: %s, want %q", err, said, says)
	}
}

// apply creates or repairs a role, and names it in the share.
func (c terminal) apply(f *client.BucketRoleFacts, principals ...string) {
	c.t.Helper()
	p := planOf(c.t, *f, principals...)
	role := p.Role
	role.Group, role.Role = f.Group, f.Access
	if _, named, ok := strings.Cut(c.must(p.Shell()), "role="); ok {
		role.ARN, role.ExternalID, _ = strings.Cut(strings.TrimSpace(named), ",")
	}
	f.Share.Roles = []client.ShareRole{role}
}

// has checks what the clouds have: texts that begin with a minus must be gone.
func (c terminal) has(texts ...string) {
	c.t.Helper()
	all := fmt.Sprintln(c.Policies)
	for _, a := range c.Assignments {
		all += fmt.Sprintln(*a)
	}
	for _, a := range c.Apps {
		all += fmt.Sprintln(*a)
	}
	for _, text := range texts {
		if text, gone := strings.CutPrefix(text, "-"); strings.Contains(all, text) == gone {
			c.t.Errorf("%s must be gone: %t\n%s", text, gone, all)
		}
	}
}

func planOf(t *testing.T, f client.BucketRoleFacts, principals ...string) *Plan {
	t.Helper()
	o := options
	o.Principals, o.Repair = principals, true
	p, err := BucketRole(f, o)
	if err != nil || p.Empty() {
		t.Fatalf("%+v, %v", p, err)
	}
	return p
}

func factsAt(bucket, access string, agent client.Match) client.BucketRoleFacts {
	return client.BucketRoleFacts{
		Cluster: "main", Share: client.Share{Name: "orders", Bucket: bucket}, Group: "lab", Access: access, Agents: []client.Match{agent},
		AzureAudience: "api://x", BucketAccount: "222222222222",
	}
}

// scripts returns every kind of script for some buckets, by name.
func scripts(t *testing.T, buckets ...string) map[string]string {
	all := map[string]string{}
	for _, bucket := range buckets {
		for access, agent := range map[string]client.Match{"fetch": fromAWS, "produce": fromGoogle, "jobs": fromAzure} {
			all[bucket+" "+access] = planOf(t, factsAt(bucket, access, agent)).Shell()
		}
		all[bucket+" table"] = planOf(t, tableFacts(bucket), spark).Shell()
	}
	for _, a := range []client.Account{{Cloud: client.CloudGoogle, ID: "acme-lab"}, {Cloud: client.CloudAzure, ID: tenant}} {
		offer := client.Offer{Cluster: "main", Agents: []client.Match{fromGoogle}, AzureAudience: "api://x", Invitation: client.Invitation{Account: a, Grant: client.AccessGrant{Group: "lab"}}}
		p, err := Agents(offer, options, "")
		checkForms(t, p, err, "isthmus-agent-lab")
		all["join at "+a.Cloud] = p.Shell()
	}
	for _, role := range []iam.Role{iam.Control, cloudpolicy.Issuer} { // of isthmus iam policy
		s := cloudpolicy.Spec{
			Role: role, Layout: policy.Layout{Bucket: "orders", Cluster: "main", Share: "orders"}, Member: tenant, Account: "acme", Subscription: tenant, ResourceGroup: "streams",
		}
		azure, err := cloudpolicy.NewAzure(s)
		s.Project, s.Member, s.ByFolder = "acme-prod", "serviceAccount:node@acme-prod.iam.gserviceaccount.com", role != iam.Control
		google, other := cloudpolicy.NewGoogle(s)
		if err != nil || other != nil {
			t.Fatal(err, other)
		}
		all["azure "+string(role)], all["gcp "+string(role)] = azure.Commands(), google.Commands()
	}
	return all
}

// TestScriptsStopAtEveryError: each script works in an empty account, and again. Whichever call is denied then, it fails and shows why.
func TestScriptsStopAtEveryError(t *testing.T) {
	for name, script := range scripts(t, atGoogle, atAzure) {
		c := newTerminal(t)
		c.must(script)
		first := len(c.Calls())
		c.must(script)
		for n := range len(c.Calls()) - first {
			c.FailAt = len(c.Calls()) + n + 1
			if said, err := c.run(script); err == nil || !strings.Contains(said, "denied") || len(c.Calls()) != c.FailAt {
				t.Errorf("%s goes on after %q: %v: %s", name, c.Calls()[c.FailAt-1].Args, err, said)
			}
		}
		c.FailAt = 0
		if c.must(script); len(c.Apps) > 1 {
			t.Errorf("%s has made a second app", name)
		}
	}
}

// TestNoScriptHidesAnError refuses what set -e doesn't see through.
func TestNoScriptHidesAnError(t *testing.T) {
	quoted := regexp.MustCompile(`'[^']*'|"[^"$]*"|\\\n`)
	hiding := regexp.MustCompile(`2> */dev/null|/dev/null +2>&1|\|\| *(true|:)|[^|]\| *(xargs|sh|grep|jq|cut|head|tr|sed|awk|aws|az|gcloud)\b|` +
		`(^|[^=])\$\((patiently )?(aws|az|gcloud) |(local|export) \w+=\$\(|(^|\n)\s*(if|while|until|!) +(aws|az|gcloud) |(aws|az|gcloud) [^\n]*&& `)
	for bad, hides := range map[string]bool{
		"az x 2>/dev/null": true, "az x >/dev/null 2>&1 || az y": true, "az x || true": true, "az x | xargs az y": true, `test -z "$(az x)"`: true,
		"az x && break": true, "X=$(az x --query 'a | b')": false,
	} {
		if hiding.MatchString(quoted.ReplaceAllString(bad, "")) != hides {
			t.Errorf("the pattern is wrong about %s", bad)
		}
	}
	all := scripts(t, "s3://orders?region=eu-west-1", atGoogle, atAzure)
	all["close"] = "(\nset -e\n" + strings.ReplaceAll(CloseCommand(atAzure, tenant), "'", "")
	for name, script := range all {
		if found := hiding.FindString(quoted.ReplaceAllString(script, "")); found != "" || !strings.HasPrefix(script, "(\nset -e\n") {
			t.Errorf("%s lacks set -e, or hides an error with %q:\n%s", name, found, script)
		}
	}
}

func TestANarrowerGrantTakesAccessAway(t *testing.T) {
	for _, bucket := range []string{atGoogle, atAzure} {
		c, f := newTerminal(t), tableFacts(bucket)
		c.apply(&f, spark)
		c.has("orders/web-", "2027-03-31")
		role := f.Role()
		f.Tables = []iam.TableScope{{Topic: "paid", Until: time.Date(2027, 1, 2, 0, 0, 0, 0, time.UTC)}}
		if c.apply(&f); f.Role() != role {
			t.Errorf("the role %v has become %v", role, f.Role())
		}
		c.has("-orders/web-", "-2027-03-31", "2027-01-02", "role/spark")
		if bucket == atAzure {
			c.HideAssignments = true
			f.Tables[0].Topic = "other"
			c.fails(planOf(t, f).Shell(), "another condition")
			c.fails(CloseCommand(bucket, role.ARN), "this subscription has none")
			c.HideAssignments = false
			c.must(CloseCommand(bucket, role.ARN))
			c.has("-orders/paid")
		} else if reopen, _ := ReopenCommand(role.ARN); c.must(CloseCommand(bucket, role.ARN)+"\n"+reopen) != "" {
			t.Error(c.Ran())
		}
		f.Tables = nil
		if p, err := BucketRole(f, options); err != nil || !strings.Contains(p.Note, CloseCommand(bucket, role.ARN)) {
			t.Errorf("without grants: %+v, %v", p, err)
		}
	}
}

func TestTrustIsReplaced(t *testing.T) {
	for _, bucket := range []string{atGoogle, atAzure} {
		c, f := newTerminal(t), tableFacts(bucket)
		f.Catalogs = []client.Match{fromGoogle}
		catalog := map[string]string{atGoogle: fromGoogle.Subject, atAzure: fromGoogle.UniqueID}[bucket]
		c.apply(&f, spark)
		c.apply(&f)
		c.has("role/spark", catalog)
		c.apply(&f, trino)
		c.has("-role/spark", "role/trino", catalog)

		c, f = newTerminal(t), factsAt(bucket, "fetch", fromAWS)
		c.apply(&f)
		f.Agents = []client.Match{fromGoogle}
		c.apply(&f)
		c.has("-role/spark", catalog)
	}
}

func TestOnlyOneAppHasAccess(t *testing.T) {
	c, f := newTerminal(t), tableFacts(atAzure)
	c.apply(&f, spark)
	// An earlier version has made a second one, which the share names.
	first := c.Apps[0]
	c.Apps = append(c.Apps, &cloudtools.App{ID: otherTenant, Name: first.Name, Trusts: map[string]string{}})
	f.Share.Roles[0].ARN = otherTenant
	c.apply(&f, spark)
	c.has("-"+first.Principal+" isthmus", c.Apps[1].Principal+" isthmus")

	// Anybody may register the name.
	c, f = newTerminal(t), tableFacts(atAzure)
	c.Apps = []*cloudtools.App{first}
	if c.fails(planOf(t, f, spark).Shell(), "anybody may have made it: "+first.ID); len(c.Apps) != 1 || len(c.Assignments) != 0 {
		t.Error(c.Ran())
	}
}

func TestATableRoleFromElsewhereIsNotLeftBehind(t *testing.T) {
	f := tableFacts(atGoogle)
	f.Share.Roles = []client.ShareRole{{ARN: "lake@acme-prod.iam.gserviceaccount.com"}}
	if p, err := BucketRole(f, options); err != nil || !strings.Contains(p.Note, "has not created") {
		t.Errorf("%+v, %v", p, err)
	}
	f.Share.Bucket, f.Share.Roles[0].ARN = atAzure, otherTenant
	newTerminal(t).fails(planOf(t, f).Shell(), "has not created")
}

func TestIdentitiesOfOtherOrganisations(t *testing.T) {
	c := newTerminal(t)
	p := planOf(t, factsAt(atAzure, "fetch", partner))
	if c.fails(p.Shell(), "--issue-bucket-tokens"); strings.Contains(c.Ran(), " create") || len(c.Apps) > 0 {
		t.Errorf("something was created:\n%s", c.Ran())
	}
	checkForms(t, p, nil, "--issue-bucket-tokens")
	f := tableFacts(atAzure)
	f.Agents, f.Catalogs = []client.Match{partner}, []client.Match{fromAWS}
	if said := c.must(planOf(t, f).Shell()); !strings.Contains(said, "isthmus catalog") {
		t.Error(said)
	}
	c.has("role/spark", "-"+partner.Subject)

	c.OtherAllowed = false
	p = planOf(t, factsAt(atGoogle, "fetch", fromGoogle))
	if c.fails(p.Shell(), "iam.allowedPolicyMemberDomains"); !strings.Contains(strings.Join(p.Creates, " "), "iam.allowedPolicyMemberDomains") {
		t.Errorf("the plan doesn't warn: %q", p.Creates)
	}
}
