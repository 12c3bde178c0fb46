package cloudsetup

import (
	"cmp"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/internal/test/standin/cloudtools"
)

var (
	partner       = client.Match{Method: "azure-oidc", Issuer: otherTenant, Subject: "5e2d1c0b-9a88-4776-9655-443322110001"}
	secondPartner = client.Match{Method: "azure-oidc", Issuer: otherTenant, Subject: "5e2d1c0b-9a88-4776-9655-443322110002"}
)

// carryOut applies a plan as the command does.
func (c terminal) carryOut(p *Plan) (client.ShareRole, error) {
	c.t.Setenv("PATH", c.Path)
	c.HandOver()
	defer c.HandOver()
	return p.Apply(c.t.Context())
}

func TestClosingTakesOnlyTheContainer(t *testing.T) {
	c, f := newTerminal(t), tableFacts(atAzure)
	c.apply(&f, spark)
	own := c.Assignments[0]
	for _, scope := range []string{"/subscriptions/" + tenant, own.Scope + "-old", strings.Replace(own.Scope, "/acme/", "/notacme/", 1)} {
		c.Assignments = append(c.Assignments, &cloudtools.Assignment{ID: "foreign" + scope, Principal: own.Principal, Role: "Reader", Scope: scope})
	}
	before := len(c.Assignments)
	c.must(CloseCommand(atAzure, f.Role().ARN))
	c.has("-orders/paid", "orders-old", "notacme")
	// What is left is like another subscription, where the app has other work.
	if c.fails(CloseCommand(atAzure, f.Role().ARN), "this subscription has none"); len(c.Assignments) != before-1 {
		t.Errorf("%d of %d assignments are left", len(c.Assignments), before)
	}
	c.fails(CloseCommand("s3://orders", "lake"), "lake")
}

func TestClustersOfOneNameKeepTheirRoles(t *testing.T) {
	for _, buckets := range [][2]string{
		{atGoogle, "gs://staging"}, {"gs://orders/a", "gs://orders/b"}, {atAzure, "azblob://staging?account=acme"},
		{"azblob://orders/a?account=acme", "azblob://orders/b?account=acme"},
	} {
		c, first, second := newTerminal(t), factsAt(buckets[0], "fetch", fromAWS), factsAt(buckets[1], "fetch", fromGoogle)
		c.apply(&first)
		if c.apply(&second); first.Role().ARN == second.Role().ARN {
			t.Errorf("%s have one role", buckets)
		}
		c.has("role/spark")
	}
}

func TestRolesKeepTheirFormerNames(t *testing.T) {
	c, f := newTerminal(t), tableFacts(atGoogle)
	former := "isthmus-table-" + digest(purpose(f)) + "@acme-prod.iam.gserviceaccount.com"
	f.Share.Roles = []client.ShareRole{{ARN: former}}
	if c.apply(&f, spark); f.Role().ARN != former {
		t.Errorf("%s has become %s", former, f.Role().ARN)
	}

	f = tableFacts(atAzure)
	c.apply(&f, spark)
	c.Apps[0].Name = BucketRoleName(f) + "-" + digest(purpose(f), "acme")
	c.apply(&f, spark)
	f.Share.Roles = nil // it has the access, so no second one may get it
	if c.apply(&f, spark); len(c.Apps) != 1 {
		t.Error(c.Ran())
	}
}

func TestApplyReportsIdentitiesOfOtherTenants(t *testing.T) {
	c, f := newTerminal(t), tableFacts(atAzure)
	f.Agents = []client.Match{partner, secondPartner}
	p := planOf(t, f)
	if _, err := c.carryOut(p); err == nil || !strings.Contains(err.Error(), "another tenant") || len(c.Apps) > 0 {
		t.Errorf("with nobody to trust: %v, %d apps", err, len(c.Apps))
	}
	checkForms(t, p, nil, "another tenant")
	for agent, lacks := range map[*client.Match]bool{&partner: true, {Method: "azure-oidc", Issuer: tenant, Subject: "own"}: false} {
		f.Agents = []client.Match{*agent, fromAzure}
		p = planOf(t, f)
		if _, err := c.carryOut(p); err != nil || strings.Contains(p.Lacks, partner.Subject) != lacks || (p.Lacks != "") != lacks {
			t.Errorf("%s: %v, lacks %q", agent.Subject, err, p.Lacks)
		}
		c.has(fromAzure.Subject, "-"+partner.Subject)
	}
}

func TestNoIdentityPreventsNarrowing(t *testing.T) {
	pattern, second := client.Match{Method: "aws-sigv4", ARN: trino + "-*"}, client.Match{Method: "aws-sigv4", ARN: trino}
	for _, x := range []struct {
		bucket string
		agents []client.Match
		lacks  string
	}{
		{atGoogle, []client.Match{fromAWS, second}, ""}, {atGoogle, []client.Match{pattern}, ""},
		{atAzure, []client.Match{pattern}, ""}, {atAzure, []client.Match{partner}, "another tenant"}, {atAzure, []client.Match{second}, "--aws-issuer"},
	} {
		c, f, o := newTerminal(t), tableFacts(x.bucket), options
		c.apply(&f, spark)
		f.Agents, f.Tables, o.AWSIssuer = x.agents, []iam.TableScope{{Topic: "paid"}}, ""
		p, err := BucketRole(f, o)
		if err != nil || p.Waits {
			t.Errorf("%v: %+v, %v", x, p, err)
			continue
		}
		if role, err := c.carryOut(p); err != nil || role != f.Role() || !strings.Contains(p.Lacks, cmp.Or(x.lacks, "trino")) {
			t.Errorf("%v: %v, %v, lacks %q", x, role, err, p.Lacks)
		}
		c.has("-orders/web-", "-2027-03-31", "orders/paid", "role/spark", "-trino", "-"+partner.Subject)
		checkForms(t, p, nil, cmp.Or(x.lacks, "trino"))
	}

	f := tableFacts("s3://orders")
	f.Share.Roles, f.Agents = []client.ShareRole{planOf(t, f).Role}, []client.Match{pattern}
	checkForms(t, planOf(t, f), nil, "trino-*")
}

func TestADisabledAccountIsNotReady(t *testing.T) {
	c, f := newTerminal(t), tableFacts(atGoogle)
	c.apply(&f, spark)
	c.must(CloseCommand(atGoogle, f.Role().ARN))
	f.Tables = []iam.TableScope{{Topic: "paid"}}
	reopen, _ := ReopenCommand(f.Role().ARN)
	c.fails(planOf(t, f).Shell(), reopen)
	c.has("-orders/web-") // or enabling it would bring back the old access
	c.must(reopen)
	c.apply(&f)
}
