//go:build e2e

package cluster

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/standin"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/canary"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// stores puts a share into the cluster without the checks of commands, as an earlier version may have.
func (w *sharingAccount) stores(s client.Share) {
	route, admin := strings.Fields(w.route), filepath.Join(w.admin.dir, "admin", "admin")
	l := login.Default()
	l.Addresses, l.CA, l.Cert, l.Key = route[1:2], route[3], admin+".crt", admin+".key"
	config, err := l.Client("", "", nil)
	if err != nil {
		w.t.Fatal(err)
	}
	c, err := client.Dial(config, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	if err != nil {
		w.t.Fatal(err)
	}
	defer c.Close()
	if err := c.PutShare(w.t.Context(), s); err != nil {
		w.t.Fatal(err)
	}
}

// terraformModule is a module in a state of Terraform.
type terraformModule struct {
	Resources []struct {
		Type   string
		Values json.RawMessage
	}
	Modules []terraformModule `json:"child_modules"`
	Address string
}

// exampleBucket returns the module bucket as examples/cross-account creates it with the real provider, and its file for isthmus apply.
func exampleBucket(t *testing.T) (bucket terraformModule, bindings string) {
	work, check := t.TempDir(), exec.Command(repository+"/scripts/terraform.sh", "check", "examples/cross-account")
	check.Env = append(os.Environ(), "ISTHMUS_TERRAFORM_WORK="+work)
	if said, err := check.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, said)
	}
	events, err := os.ReadFile(work + "/data/examples/cross-account/test.json")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(events)) {
		state := decode[struct {
			State struct {
				Root    terraformModule `json:"root_module"`
				Outputs struct {
					Bindings struct{ Value string } `json:"bindings_yaml"`
				}
			} `json:"test_state"`
		}](t, line).State
		if i := slices.IndexFunc(state.Root.Modules, func(m terraformModule) bool { return m.Address == "module.bucket" }); i >= 0 {
			return state.Root.Modules[i], state.Outputs.Bindings.Value
		}
	}
	t.Fatal("terraform test has reported no state")
	return bucket, ""
}

func parsedPolicy(t *testing.T, text string) policy.Document {
	t.Helper()
	d, err := policy.Parse([]byte(text))
	if err != nil {
		t.Fatalf("%v in %s", err, text)
	}
	return d
}

// provision gives the stand-in the bucket, key, roles and objects of a module. It returns the key's ARN and policy.
func provision(t *testing.T, aws *standin.World, name string, m terraformModule) (key string, keyPolicy policy.Document) {
	aws.Bucket(prodAccount, name)
	for _, r := range m.Resources { // sorted by type, so a role comes before its policy
		v := decode[struct {
			Name, ARN, Role, Policy, Key, Content string
			Trust                                 string `json:"assume_role_policy"`
			Encryption                            string `json:"server_side_encryption"`
		}](t, string(r.Values))
		switch r.Type {
		case "aws_iam_role":
			aws.Role(prodAccount, v.Name, parsedPolicy(t, v.Trust), policy.DenyAll())
		case "aws_iam_role_policy":
			aws.SetPermission(aws.RoleARN(prodAccount, v.Role), parsedPolicy(t, v.Policy))
		case "aws_kms_key":
			key, keyPolicy = v.ARN, parsedPolicy(t, v.Policy)
			aws.SetKeyPolicy(key, keyPolicy)
			aws.SetBucketKey(name, key)
		case "aws_s3_bucket_policy":
			aws.SetBucketPolicy(name, parsedPolicy(t, v.Policy))
		case "aws_s3_object":
			if v.Encryption != "AES256" {
				t.Fatalf("%s is encrypted with %q, which PutObject can't do", v.Key, v.Encryption)
			}
			aws.PutObject(name, v.Key, []byte(v.Content))
		}
	}
	if key == "" {
		t.Fatal("the example has no KMS key")
	}
	return key, keyPolicy
}

// TestInvitationsToTheBucketOfTheExample: invited accounts write and read under the policies and the key of examples/cross-account. If a
// policy keeps one out, nothing says that it can read, or that objects are missing.
func TestInvitationsToTheBucketOfTheExample(t *testing.T) {
	t.Parallel()
	const name, region, lab, partner = "acme-main", "eu-west-1", "555555555555", "666666666666"
	module, bindings := exampleBucket(t)
	w := startAccount(t, region, nil)
	key, keyPolicy := provision(t, w.aws, name, module)
	s3 := httptest.NewTLSServer(w.aws) // the bucket's policy requires TLS
	t.Cleanup(s3.Close)
	trusted := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(trusted, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s3.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	trusting := func(d *desk) *desk { d.env = append(d.env, "AWS_CA_BUNDLE="+trusted); return d }
	w.admin.types(strings.Replace(bindings, "region="+region, "region="+region+"&path-style=true&endpoint="+s3.URL, 1), "apply -f -", 0)
	w.admin.runs("topic create checkouts --share orders")
	for _, line := range []string{"create other --bucket s3://other", "alter orders"} {
		pasted := []string{"--kms-key", key + "\r", "--region", region + "\r", "--account", prodAccount + "\r", "-o", "json"} // as from a file of Windows
		p := w.admin.begin(nil, "", append(strings.Fields("share "+line), pasted...)...)
		if p.wait() != 0 || strings.Contains(p.stdout.String(), `\r`) {
			t.Fatalf("share %s: %s%s", line, p.stdout.String(), p.stderr.String())
		}
	}
	w.admin.types("", "share alter other --region us-east-1", 2, "the key is in "+region)
	elsewhere := "shares:\n- {name: other, bucket: 's3://other', region: us-east-1, kms_key: '" + key + "', account: '" + partner + "'}\n"
	w.admin.types(elsewhere, "apply -f -", 1, "the key is in "+region)
	w.stores(client.Share{Name: "other", Bucket: "s3://other", Region: "us-east-1", KMSKey: key})
	w.admin.runs("share alter other --account " + lab) // a key that is stored already stops no other change
	w.admin.types(elsewhere, "apply -f -", 0)
	w.admin.runs("share delete other")
	w.connectOwner()
	trusting(w.owner)
	invite := func(group, account, access string) (join string, _ *desk) {
		line := invitationLine.FindString(w.owner.runs("invite create " + group + " --share orders --yes --account " + account + " --access " + access))
		return "join --verbose --yes --settle 0s " + line, trusting(w.administrator(account, group))
	}

	join, writer := invite("partner", partner, "produce")
	writer.runs(join, "can write to orders, and nothing else")
	_, at := writer.startAgent(startsAgent)
	at.types("first\nsecond\n", "produce checkouts", 0)

	join, reader := invite("lab", lab, "fetch")
	reader.runs(join, "not checked", "role jobs")
	w.owner.runs("invite describe lab", "not checked yet", "role jobs")
	worker := w.aws.Role(prodAccount, "isthmus-agent-maintenance", policyOf(t, `{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":"`+prodAccount+`"}}`),
		policyOf(t, `{"Effect":"Allow","Action":"sts:AssumeRole","Resource":"*"}`))
	trusting(w.administrator(prodAccount, "machine")).startAgent("agent --roles jobs --group maintenance --login aws-sigv4 --login-region us-east-1 --login-as " + worker + " " + w.route)
	for _, object := range []string{segment.MarkerKey("main", "orders"), canary.WorkerKey("main", "orders", key)} {
		eventually.True(t, "the worker writes "+object, func() bool { _, ok := w.aws.Object(name, object); return ok })
	}

	roles := " --bucket " + name + " --cluster main --region " + region + " --account " + prodAccount
	listed := w.aws.RoleARN(prodAccount, "isthmus-main-orders-maintenance-jobs")
	w.aws.SetKeyPolicy(key, parsedPolicy(t, w.admin.runs("iam kms-policy --listed-roles-only --decrypt-role "+listed+roles)))
	reader.types("", join, 1, "kms:Decrypt", "the key's policy must admit the role")
	w.stageIs("lab", client.StageRefused)
	if said := w.owner.runs("invite list"); strings.Contains(said, "share role") {
		t.Errorf("the advice can't change the key:\n%s", said)
	}
	_, at = reader.startAgent(startsAgent)
	waiting := at.begin(nil, "", "consume", "checkouts", "--from", "beginning", "--count", "2")
	eventually.Succeeds(t, "the status shows the denial", func() error {
		p := w.admin.begin(nil, "", "status")
		p.wait()
		said := strings.Join(strings.Fields(p.stdout.String()), " ")
		if strings.Contains(said, "segment skip") {
			t.Fatalf("the status is: %s", said)
		}
		if !strings.Contains(said, "perform: kms:Decrypt") {
			return fmt.Errorf("the status is: %s", said)
		}
		return nil
	})

	const table = "share role orders --group lake --access table --yes --principal "
	w.owner.runs("grant create --group lake --share orders --access table")
	w.owner.types("", table+"self --principal Self", 1, "name the engine's role")
	pasted := w.owner.begin(nil, "", append(strings.Fields(table), w.aws.RoleARN(prodAccount, lakeRole)+"\r")...)
	if pasted.wait() != 1 || !strings.Contains(pasted.stderr.String(), "name the engine's role") {
		t.Errorf("the role's own ARN with a CR: %s%s", pasted.stdout.String(), pasted.stderr.String())
	}
	if said := w.owner.runs(table+w.aws.RoleARN(lab, "analysts")+" --external-id none", "need no external id"); strings.Contains(said, "main/lake") {
		t.Errorf("it names an external id:\n%s", said)
	}
	w.owner.runs(table+w.aws.RoleARN(lab, "analysts"), "must name the external id main/lake")

	w.aws.SetKeyPolicy(key, keyPolicy)
	w.aws.SetBucketPolicy(name, parsedPolicy(t, w.admin.runs("iam bucket-policy --data-role "+listed+" --break-glass "+w.aws.RoleARN(prodAccount, "repair")+roles)))
	reader.runs(join, "can read orders, and nothing else")
	w.stageIs("lab", client.StageReady)
	if waiting.wait() != 0 || waiting.stdout.String() != "first\nsecond\n" {
		t.Errorf("the invited account reads %q\n%s", waiting.stdout.String(), waiting.stderr.String())
	}
}
