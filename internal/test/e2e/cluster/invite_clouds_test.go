//go:build e2e

package cluster

import (
	"encoding/json"
	"errors"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/cloudpolicy"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/test/standin"
	"github.com/isthmusdata/isthmus/internal/test/standin/cloudtools"
	"github.com/isthmusdata/isthmus/internal/test/standin/federation"
)

const (
	ownerTenant  = "9d8c7b6a-0000-4000-8000-0000000000aa"
	subscription = "11111111-2222-3333-4444-555555555555"
)

// cloudTools puts stand-ins for gcloud and az on a desk. It returns a function that gives their calls so far.
func (d *desk) cloudTools(tenant string) (ran func() string) {
	tools := cloudtools.Start(d.t, tenant)
	d.env = append(d.env, "PATH="+tools.Path)
	return tools.Ran
}

// found returns the first group of a pattern in a text.
func found(t *testing.T, pattern, text string) string {
	t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if match == nil {
		t.Fatalf("no %s in:\n%s", pattern, text)
	}
	return match[1]
}

// googleAdministrator returns the desk of somebody who has no service account of agents, and may impersonate those that gcloud was told.
func (w *sharingAccount) googleAdministrator(admit func(token, identity string)) (*desk, *federation.Services) {
	d := newDesk(w.t, "AWS_ENDPOINT_URL="+w.url)
	ran := d.cloudTools("")
	services, err := federation.New(federation.Options{AWS: w.aws, Admit: admit})
	if err != nil {
		w.t.Fatal(err)
	}
	server, err := federation.Listen(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		email, wantsID := strings.CutSuffix(strings.TrimPrefix(r.URL.Path, "/v1/projects/-/serviceAccounts/"), ":generateIdToken")
		var asked struct{ Audience string }
		switch {
		case !wantsID:
			services.ServeHTTP(rw, r)
		case json.NewDecoder(r.Body).Decode(&asked) != nil, !regexp.MustCompile("add-iam-policy-binding " + email + " .*TokenCreator --member user:ada@").MatchString(ran()):
			http.Error(rw, `{"error":{"code":403}}`, http.StatusForbidden)
		default:
			token, err := w.aws.GoogleToken(googleID, email, asked.Audience), error(nil)
			if asked.Audience == policy.AzureAudience { // Azure accepts another algorithm
				token, err = services.Token(identity.GoogleIssuer, googleID, asked.Audience)
			}
			if err = errors.Join(err, json.NewEncoder(rw).Encode(map[string]string{"token": token})); err != nil {
				w.t.Error(err)
			}
		}
	}), w.t.TempDir())
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(server.Close)
	d.env = append(append(d.env, server.Environment()...), services.AtGoogle(server, federation.GoogleAccount{Email: "ada@acme.example"})...)
	return d, services
}

// TestInvitedAccountsOfGoogleAndAzure: a Google Cloud project and an Azure tenant join a control plane that was started without their issuers.
// The owner creates their roles at S3 afterwards. They read, renew, are reviewed and end.
func TestInvitedAccountsOfGoogleAndAzure(t *testing.T) {
	t.Parallel()
	w := startSharingAccount(t, nil)
	w.writes()
	goesOn := func(d *desk, group, line string) {
		d.runs("join --yes "+line, "its owner has yet to create a role")
		repair := "share role orders --group " + group + " --access read"
		w.admin.runs("status", "isthmus "+repair)
		w.owner.runs(repair + " --yes")
		w.stageIs(group, client.StageUnchecked)
		d.runs("join --verbose --yes "+line, "can read orders, and nothing else")
		w.stageIs(group, client.StageReady)
		_, reader := d.startAgent(startsAgent)
		reader.runs("consume checkouts --from beginning --until end", "first\nsecond\n")
		w.renewsAndEnds(d, reader, group)
	}

	google, _ := w.googleAdministrator(nil)
	goesOn(google, "lab", invitationLine.FindString(w.owner.runs("invite create lab --account acme-lab --share orders --yes", "When it has joined")))

	p := startPlatform(t, w.aws)
	machine := newDesk(t, "AWS_ENDPOINT_URL="+w.url, "IDENTITY_ENDPOINT="+p.url+"/azure/token", "IDENTITY_HEADER=secret")
	other := invitationLine.FindString(w.owner.runs("invite create other --share orders --yes --account " + ownerTenant))
	line := invitationLine.FindString(w.owner.runs("invite create field --share orders --yes --account " + strings.ToUpper(azureTenant)))
	machine.types("", "join --yes --out other.yaml "+other, 1, "must be for one of") // another tenant has found that line
	laptop := newDesk(t)
	ran := laptop.cloudTools(azureTenant)
	laptop.types("", "join --yes "+line, 2, "--resource-group")
	laptop.runs("join --yes --resource-group streams "+line, "run the same command there")
	w.admin.runs("binding issuer list", azureIssuer, found(t, `ad app create .* --identifier-uris (\S+) `, ran()))
	goesOn(machine, "field", line)
}

// TestInvitationsToBucketsOfGoogleAndAzure: an AWS account joins a share at Google, and a Google Cloud project one at Azure. The stand-ins
// trust exactly whom gcloud and az were told to.
func TestInvitationsToBucketsOfGoogleAndAzure(t *testing.T) {
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	w := startSharingAccount(t, nil)
	ran := w.admin.cloudTools(ownerTenant)
	spec := cloudpolicy.Spec{Role: iam.Fetch, Project: "acme-prod", Account: "acmestream", Subscription: subscription, ResourceGroup: "streams", Member: subscription}

	google := standin.NewGoogle()
	google.AddBucket("acme-clicks")
	google.AllowAll("owner")
	at := listenFor(t, google)
	key, err := google.Environment(at, "owner")
	must(err)
	w.admin.env = append(w.admin.env, key...)
	w.admin.runs("share create clicks --bucket gs://acme-clicks?" + at.Options())
	line := invitationLine.FindString(w.admin.runs("invite create analytics --share clicks --project acme-prod --yes --account " + analyticsAccount))
	services, err := federation.New(federation.Options{AWS: w.aws, Admit: google.Admit})
	must(err)
	server, err := federation.Listen(services, t.TempDir())
	must(err)
	t.Cleanup(server.Close)
	account := found(t, `add-iam-policy-binding (\S+) .*workloadIdentityUser`, ran())
	services.AddProvider("//iam.googleapis.com/"+cloudtools.Pools+found(t, `workload-identity-pools create (\S+)`, ran())+"/providers/agents", federation.Provider{AWSAccount: found(t, `create-aws agents .* --account-id (\S+)`, ran())})
	services.LetImpersonate(found(t, `workloadIdentityUser --member (\S+)`, ran()), account)
	atGoogle := spec
	atGoogle.Layout, atGoogle.Member = policy.Layout{Bucket: "acme-clicks", Cluster: "main", Share: "clicks"}, found(t, `buckets add-iam-policy-binding gs://acme-clicks --member=(\S+)`, ran())
	permissions, err := cloudpolicy.NewGoogle(atGoogle)
	must(err)
	must(google.Allow(strings.TrimPrefix(atGoogle.Member, "serviceAccount:"), permissions))
	analytics := w.administrator(analyticsAccount, "admin")
	analytics.env = append(analytics.env, server.Environment()...)
	analytics.runs("join --verbose --yes --settle 0s "+line, "can read clicks, and nothing else")
	analytics.startAgent(startsAgent)

	azure := standin.NewAzure()
	azure.AddContainer("acmestream", "views")
	azure.AllowAll("owner")
	at = listenFor(t, azure)
	key, err = azure.Environment(at, "owner")
	must(err)
	w.admin.env = append(w.admin.env, key...)
	w.admin.runs("share create views --bucket azblob://views?account=acmestream&" + at.Options())
	line = invitationLine.FindString(w.admin.runs("invite create lab --share views --account acme-lab --yes"))
	lab, services := w.googleAdministrator(azure.Admit)
	lab.runs("join --yes "+line, "its owner has yet to create a role")
	w.admin.types("", "share role views --group lab --yes", 1, "--subscription and --resource-group")
	w.admin.runs("share role views --group lab --yes --resource-group streams --subscription " + subscription)
	app := found(t, `federated-credential create --id (\S+)`, ran())
	services.AddCredential(ownerTenant, app, found(t, `"issuer":"([^"]+)"`, ran()), found(t, `"subject":"([^"]+)"`, ran()))
	spec.Layout, spec.Member = policy.Layout{Bucket: "views", Cluster: "main", Share: "views"}, found(t, `--assignee-object-id (\S+)`, ran())
	assignment, err := cloudpolicy.NewAzure(spec)
	must(err)
	must(azure.Allow(app, assignment))
	lab.runs("join --verbose --yes --settle 0s "+line, "can read views, and nothing else")
	lab.startAgent(startsAgent)
	w.admin.runs("invite create field --share views --yes --account "+azureTenant, "--issue-bucket-tokens")
}

// TestInvitationWithIssuedTokens: if the control plane issues tokens for the bucket, its owner creates nothing.
func TestInvitationWithIssuedTokens(t *testing.T) {
	t.Parallel()
	azure := standin.NewAzure()
	azure.AddContainer("acmestream", "views")
	azure.AllowAll("control")
	at := listenFor(t, azure)
	key, err := azure.Environment(at, "control")
	if err != nil {
		t.Fatal(err)
	}
	w := startSharingAccount(t, key, "--issue-bucket-tokens")
	w.admin.env = append(w.admin.env, key...)
	w.admin.runs("share create views --bucket azblob://views?account=acmestream&" + at.Options())
	w.admin.runs("topic create pages --share views")
	line := invitationLine.FindString(w.admin.runs("invite create partner --share views --access produce --yes --verbose --account "+analyticsAccount, "needs no role"))
	partner := w.administrator(analyticsAccount, "admin")
	partner.runs("join --yes "+line, "agents get their tokens from the control plane")
	_, writer := partner.startAgent(startsAgent)
	writer.types("first\n", "produce pages", 0)
	w.admin.runs("invite list", "ready")
}
