package root

import (
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/standin"
)

// TestIAMPolicyIsPrinted runs the command as it is documented, and holds it against the package.
func TestIAMPolicyIsPrinted(t *testing.T) {
	t.Parallel()
	line := strings.Fields("iam policy --role produce --bucket bkt --cluster c --share s --group g --region eu-west-1")
	want, err := policy.Permission(iam.Produce, policy.Layout{Bucket: "bkt", Cluster: "c", Share: "s", Group: "g", Region: "eu-west-1"})
	if err != nil {
		t.Fatal(err)
	}
	if code, stdout, stderr := command(t, line...); code != 0 || stdout != want.Indent()+"\n" {
		t.Errorf("code %d: %s%s", code, stdout, stderr)
	}
	if code, stdout, stderr := command(t, append(line, "--compact")...); code != 0 || stdout != want.JSON()+"\n" {
		t.Errorf("code %d: %s%s", code, stdout, stderr)
	}
	if code, stdout, stderr := command(t, append(line, "--output", "hcl")...); code != 0 || !strings.Contains(stdout, `data "aws_iam_policy_document" "policy" {`) {
		t.Errorf("code %d: %s%s", code, stdout, stderr)
	}
	const role = "arn:aws:iam::111111111111:role/x"
	for _, line := range []string{
		"iam session-policy --role fetch --bucket bkt --cluster c --share s", "iam trust --principal " + role + " --group g --cluster c",
		"iam trust --google-id " + googleID + " --group g --cluster c",
		"iam trust --azure-identity " + azureTenant + "/" + azureObject + " --azure-audience api://x/aws --account 111111111111 --group g",
		"iam bucket-policy --bucket bkt --cluster c", "iam source-policy --assume-role " + role, "iam endpoint-policy --bucket bkt --account 111111111111",
		"iam kms-policy --bucket bkt --cluster c --region eu-west-1 --account 111111111111 --encrypt-role " + role,
	} {
		code, stdout, stderr := command(t, strings.Fields(line)...)
		if _, err := policy.Parse([]byte(stdout)); code != 0 || err != nil {
			t.Errorf("isthmus %s: code %d, %v: %s", line, code, err, stderr)
		}
	}
}

func TestAWrongPolicyIsRefusedWithWhatToTry(t *testing.T) {
	t.Parallel()
	for line, words := range map[string][]string{
		"iam policy --bucket bkt":                                                  {"--role", "produce, fetch, jobs or control", "--cluster", "--share", "isthmus iam policy --help"},
		"iam policy --role produce --bucket B_ --cluster c --share s":              {"--bucket", "--group"},
		"iam policy --role fetch --bucket bkt --cluster c --share s --output yaml": {"--output", "hcl"},
		"iam policy --role fetch --bucket bkt --cluster c --share s --partition x": {"--partition", "aws-us-gov"},
		"iam trust --group g":                                 {"--principal", "--external-id"},
		"iam trust --group g --google-id " + googleAgent:      {"--google-id", "value(uniqueId)"},
		"iam trust --group g --azure-identity " + azureObject: {"--azure-identity", "TENANT/OBJECT", "--azure-audience", "--account"},
		"iam source-policy":                                   {"--assume-role"},
		"iam endpoint-policy --account 1":                     {"--account", "--bucket"},
		"iam kms-policy --bucket bkt --cluster c":             {"--region", "--account", "--encrypt-role"},
		"iam simulate --action GetObject":                     {"--action", "s3:GetObject"},
		"iam simulate --action s3:GetObject":                  {"--policy"},
		"iam simulate --action s3:GetObject --context x":      {"--context", "KEY=VALUE"},
		"iam simulate --action s3:GetObject --expect yes":     {"--expect", "allow or deny"},
	} {
		refusal(t, 2, strings.Fields(line), words...)
	}
}

func TestSimulate(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write := func(name string, line string) string {
		t.Helper()
		code, stdout, stderr := command(t, strings.Fields(line)...)
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(stdout), 0o600); err != nil || code != 0 {
			t.Fatalf("%v %s", err, stderr)
		}
		return path
	}
	produce := write("p", "iam policy --role produce --bucket bkt --cluster c --share s --group g")
	trust := write("t", "iam trust --principal arn:aws:iam::222222222222:role/a --group g --cluster c")
	put := "iam simulate --policy " + produce + " --action s3:PutObject --resource arn:aws:s3:::bkt/c/data/s/g/x"
	for line, want := range map[string]string{
		put + " --context s3:if-none-match=* --expect allow": "allow by identity PutOnceOnly\n",
		put + " --expect deny":                               "implicit deny by identity\n",
		put + " -o json":                                     `{"decision":"implicit deny","by":"identity"}` + "\n",
		"iam simulate --trust " + trust + " --action sts:AssumeRole --context sts:ExternalId=c/g --context aws:PrincipalAccount=222222222222 --context aws:PrincipalArn=arn:aws:iam::222222222222:role/a --context sts:RoleSessionName=g-1": "allow by trust AgentGroup\n",
	} {
		if code, stdout, stderr := command(t, strings.Fields(line)...); code != 0 || stdout != want {
			t.Errorf("isthmus %s: code %d: %s%s", line, code, stdout, stderr)
		}
	}
	if code, _, stderr := command(t, strings.Fields(put+" --expect allow")...); code != 1 || !strings.Contains(stderr, "implicit deny") {
		t.Errorf("code %d: %s", code, stderr)
	}
	if err := os.WriteFile(produce, []byte(`{"Version": “2012-10-17”}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if code, _, stderr := command(t, strings.Fields(put)...); code != 1 || !strings.Contains(stderr, "typographic quotes") {
		t.Errorf("a pasted policy: code %d: %s", code, stderr)
	}
}

func TestWhoami(t *testing.T) {
	w := standin.New(standin.Options{})
	server := httptest.NewServer(w)
	t.Cleanup(server.Close)
	id, secret := w.User("222222222222", "agent")
	t.Setenv("AWS_ACCESS_KEY_ID", id)
	t.Setenv("AWS_SECRET_ACCESS_KEY", secret)
	t.Setenv("AWS_SESSION_TOKEN", "")
	code, stdout, stderr := command(t, "iam", "whoami", "--region", "us-east-1", "--sts-endpoint", server.URL, "-o", "json")
	if code != 0 || !strings.Contains(stdout, `"arn":"arn:aws:iam::222222222222:user/agent"`) {
		t.Errorf("code %d: %s%s", code, stdout, stderr)
	}
}

func TestTrustSaysThatItHasNoRoomForPaths(t *testing.T) {
	t.Parallel()
	for _, role := range []string{"fetch", "table"} {
		line := strings.Fields("iam trust --group g --cluster c --role " + role)
		for n, letter := range "abcdefghijklmnopqrstuv" {
			line = append(line, "--principal", "arn:aws:iam::222222222222:role/isthmus-agent-"+string(letter))
			code, stdout, stderr := command(t, line...)
			if full := !strings.Contains(stdout, "role/*/"); code != 0 || strings.Contains(stderr, "no room") != full || (n == 21 && !full) {
				t.Errorf("%s, %d principals: code %d: %s%s", role, n+1, code, stdout, stderr)
			}
		}
	}
}

const (
	googleAgent = "isthmus-agent@acme.iam.gserviceaccount.com"
	googleID    = "112233445566778899001"
	azureTenant = "0b0f7a5c-3c1e-4d52-9a5e-6d3f0a1b2c3d"
	azureObject = "5e2d1c0b-9a88-4776-9655-443322110000"
)
