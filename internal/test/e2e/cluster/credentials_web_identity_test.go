//go:build e2e

package cluster

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/iam/policy"
)

// trustOf returns the trust policy that isthmus prints for the agents of a group.
func trustOf(t *testing.T, group string, flags ...string) policy.Document {
	t.Helper()
	code, stdout, stderr := command(t, append([]string{"iam", "trust", "--group", group}, flags...)...)
	if code != 0 {
		t.Fatal(stderr)
	}
	doc, err := policy.Parse([]byte(stdout))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

// TestAgentsElsewhereUseBucketsAtAWS: an agent in Google Cloud writes to and reads from a share at S3, and one in Azure reads from it. They
// have no AWS credentials, and no option says how to get any.
func TestAgentsElsewhereUseBucketsAtAWS(t *testing.T) {
	if !isolated(t) {
		return
	}
	w := newTwoAccounts(t)
	for _, name := range []string{"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_REGION", "AWS_WEB_IDENTITY_TOKEN_FILE"} {
		t.Setenv(name, "")
	}
	p := startPlatform(t, w.aws)
	dir, keys := t.TempDir(), w.url+"/.well-known/jwks.json"
	w.testCluster = startControlOn(t, dir, bucketURL(dir, ""), func(c *controlConfig) {
		c.Admission.Issuers, c.Admission.Audiences = []string{identity.GoogleIssuer, azureIssuer}, []string{azureAudience}
		c.Admission.JWKS = []string{identity.GoogleIssuer + "=" + keys, azureIssuer + "=" + keys}
	})
	admin := filepath.Join(dir, "admin")
	if code, _, stderr := command(t, "control", "admin-cert", "--data-dir", filepath.Join(dir, "control"), "--out", admin); code != 0 {
		t.Fatal(stderr)
	}
	a := &awsLogins{testCluster: w.testCluster, aws: w.aws, url: w.url, admin: asAdmin(w.controlAddr(), admin)}

	google, azure := trustOf(t, "prod", "--google-id", googleID), trustOf(t, "analytics", "--account", labData,
		"--azure-identity", strings.ToUpper(azureTenant)+"/"+azureObject, "--azure-audience", azureAudience+"/aws")
	w.aws.IdentityProvider(labData, azureIssuer, azureAudience+"/aws")
	w.aws.SetTrust(w.produceRole, google)
	reads := w.aws.Role(labData, "isthmus-lab-private-prod-fetch", google, permission(t, iam.Fetch))
	w.aws.SetTrust(w.fetchRole, azure)

	a.operator("binding", "create", "me", "--uri", "spiffe://isthmus/me", "--admin")
	a.operator("share", "create", "private", "--bucket", "s3://lab?region=us-east-1&path-style=true&endpoint="+w.url, "--account", labData,
		"--role", "prod/produce="+w.produceRole, "--role", "prod/fetch="+reads, "--role", "analytics/fetch="+w.fetchRole)
	a.operator("binding", "create", "google", "--google-account", googleAgent, "--group", "prod", "--roles", "produce,fetch")
	a.operator("binding", "create", "azure", "--azure-identity", azureTenant+"/"+azureObject, "--group", "analytics", "--roles", "fetch")
	a.operator("grant", "create", "--group", "prod", "--access", "produce", "--share", "private")
	a.operator("grant", "create", "--group", "prod", "--access", "fetch", "--share", "private")
	a.operator("grant", "create", "--group", "analytics", "--access", "fetch", "--share", "private")
	a.operator("topic", "create", "orders", "--share", "private")

	sts := func(c *agent.Config) { c.Credentials.STSEndpoint = w.url }
	p.useGoogle()
	for name, method := range map[string]string{"prod-1": identity.MethodGoogle, "prod-2": "auto"} {
		a.addAgent(name, "prod", rolesOf("produce", "fetch"), a.by(method), sts)
	}
	p.useAzure()
	a.addAgent("analytics-1", "analytics", rolesOf("fetch"), a.by(identity.MethodAzure), sts, func(c *agent.Config) { c.Login.Audience = azureAudience })

	for _, name := range []string{"prod-1", "prod-2", "analytics-1"} {
		bucket, err := w.running(name).Bucket(w.ctx, "private", "fetch")
		w.must(err)
		if _, err := bucket.GetRange(w.ctx, agent.CanaryKey("isthmus"), 0, -1); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	w.send("a", "b")
	for _, group := range []string{"prod", "analytics"} {
		reader := a.client(group, kgo.ConsumeTopics("orders"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
		if got := values(a.poll(reader, 2)); got[0] != "a" || got[1] != "b" {
			t.Errorf("group %s reads %q", group, got)
		}
	}
	for action, roles := range map[string][]string{"s3:PutObject": {"prod-produce/prod-"}, "s3:GetObject": {"prod-fetch/prod-", "analytics-fetch/analytics-"}} {
		for _, role := range roles {
			found := false
			for who := range w.by(action) {
				found = found || strings.Contains(who, ":assumed-role/isthmus-lab-private-"+role)
			}
			if !found {
				t.Errorf("%s by %v, and none by %s", action, w.by(action), role)
			}
		}
	}
}
