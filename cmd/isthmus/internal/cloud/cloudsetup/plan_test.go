package cloudsetup

import (
	"fmt"
	"hash/crc32"
	"os"
	"os/exec"
	"path"
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
)

const tenant = "0b0f7a5c-3c1e-4d52-9a5e-6d3f0a1b2c3d"

var options = Options{Project: "acme-prod", Subscription: tenant, ResourceGroup: "streams", AWSIssuer: "https://id.tokens.sts.global.api.aws"}

// checkForms checks that a shell and Terraform can parse a plan, and that both name something.
func checkForms(t *testing.T, p *Plan, err error, names string) {
	t.Helper()
	if err != nil || p.Empty() {
		t.Fatalf("%+v, %v", p, err)
	}
	if said, err := exec.Command("sh", "-n", "-c", p.Shell()).CombinedOutput(); err != nil {
		t.Errorf("%s\n%s", said, p.Shell())
	}
	if _, faults := hclsyntax.ParseConfig([]byte(p.Terraform()), "plan.tf", hcl.InitialPos); faults.HasErrors() {
		t.Errorf("%v\n%s", faults, p.Terraform())
	}
	if dir := os.Getenv("ISTHMUS_PRINTED_TERRAFORM"); dir != "" { // scripts/terraform.sh has the real providers validate these
		name := fmt.Sprintf("%s-%x.tf", path.Base(t.Name()), crc32.ChecksumIEEE([]byte(p.Terraform())))
		if err := os.WriteFile(path.Join(dir, name), []byte(p.Terraform()), 0o600); err != nil {
			t.Error(err)
		}
	}
	for _, form := range []string{p.Shell(), p.Terraform()} {
		if !strings.Contains(form, names) || strings.Contains(form, "%!") || strings.Contains(form, "00000000-") {
			t.Errorf("want %s and no placeholder:\n%s", names, form)
		}
	}
}

func TestEveryCloudWithEveryBucket(t *testing.T) {
	for _, c := range []struct {
		account client.Account
		match   client.Match
		trusts  string
	}{
		{client.Account{Cloud: client.CloudAWS, ID: "333333333333"}, client.Match{Method: "aws-sigv4", ARN: "arn:aws:iam::333333333333:role/isthmus-agent-lab"}, "role/isthmus-agent-lab"},
		{client.Account{Cloud: client.CloudGoogle, ID: "acme-lab"}, client.Match{Method: "google-oidc", Subject: "isthmus-agent-lab@acme-lab.iam.gserviceaccount.com", UniqueID: "112233"}, "112233"},
		{client.Account{Cloud: client.CloudAzure, ID: tenant}, client.Match{Method: "azure-oidc", Issuer: tenant, Subject: "5e2d1c0b-9a88-4776-9655-443322110000"}, "5e2d1c0b"},
	} {
		for _, bucket := range []string{"s3://orders?region=eu-west-1", "gs://orders", "azblob://orders?account=acme"} {
			p, err := BucketRole(client.BucketRoleFacts{
				Cluster: "main", Share: client.Share{Name: "orders", Bucket: bucket}, Group: "lab", Access: "fetch", Agents: []client.Match{c.match},
				AzureAudience: "api://x", BucketAccount: "222222222222",
			}, options)
			if c.account.Cloud == client.CloudGoogle && bucket == "gs://orders" {
				checkForms(t, p, err, c.match.Subject)
			} else {
				checkForms(t, p, err, c.trusts)
			}
		}
		offer := client.Offer{Cluster: "it's ${main}", Agents: []client.Match{c.match}, AzureAudience: "api://x", BucketKind: "s3", Invitation: client.Invitation{
			Name: "lab-fetch-orders", Account: c.account, Grant: client.AccessGrant{Group: "lab"}, BucketRole: "arn:aws:iam::222222222222:role/r",
		}}
		p, err := Agents(offer, options, "arn:aws:sts::333333333333:assumed-role/admins/ada")
		checkForms(t, p, err, "isthmus-agent-lab")
	}
}

func TestARoleOfAPairedShareCoversBothBuckets(t *testing.T) {
	const key = "arn:aws:kms:us-east-1:222222222222:key/us"
	for _, access := range []string{"produce", "fetch", "jobs", "table"} {
		f := agentFacts()
		f.Access, f.Tables = access, []iam.TableScope{{Topic: "paid"}}
		f.Share.Standby = client.BucketPlace{Bucket: "s3://acme-us/copies", Region: "us-east-1", KMSKey: key}
		p, err := BucketRole(f, options)
		for _, names := range []string{"arn:aws:s3:::acme-us/copies/" + f.Cluster + "/", key, "s3.us-east-1.amazonaws.com"} {
			checkForms(t, p, err, names)
		}
	}
}

func TestLongNamesOfRolesStayApart(t *testing.T) {
	name := func(last string) string {
		return BucketRoleName(client.BucketRoleFacts{Cluster: "main", Share: client.Share{Name: strings.Repeat("s", 62) + last}, Group: "analytics", Access: "produce"})
	}
	if fits, _ := path.Match(policy.GroupRoles("main", "analytics", "produce"), name("a")); !fits || len(name("a")) > longestRole || name("a") == name("b") {
		t.Errorf("%s, %s", name("a"), name("b"))
	}
}

func TestAKeyAdmitsTheShortenedNameOfARole(t *testing.T) {
	f := client.BucketRoleFacts{Cluster: strings.Repeat("c", 63), Share: client.Share{Name: "orders"}, Group: "lab", Access: "fetch"}
	l := policy.Layout{Bucket: "orders", Cluster: f.Cluster, Region: "eu-west-1", Account: owner}
	key, err := policy.Key(policy.KeySpec{Layout: l, Decrypt: []string{"arn:aws:iam::" + owner + ":role/listed"}})
	if err != nil {
		t.Fatal(err)
	}
	pattern := key.Statement[len(key.Statement)-1].Condition["ArnLike"]["aws:PrincipalArn"][0]
	if name := BucketRoleName(f); !strings.HasPrefix(name, strings.TrimSuffix(RoleName(pattern), "*")) {
		t.Errorf("%s doesn't match %s", name, pattern)
	}
}

func TestOnlyADenialByTheRoleLooksRevoked(t *testing.T) {
	for refusal, want := range map[string]bool{
		"s3:GetObject with an explicit deny; request 1":                  true,
		"s3:GetObject with an explicit deny in an identity-based policy": true,
		"s3:GetObject with an explicit deny in a service control policy": false,
		"with an explicit deny: the key's policy must admit the role":    false,
		"s3:GetObject because no identity-based policy allows it":        false,
	} {
		if LooksRevoked(refusal) != want {
			t.Errorf("%s: want %t", refusal, want)
		}
	}
}
