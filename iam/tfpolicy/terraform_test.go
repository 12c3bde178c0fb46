//go:build e2e

package tfpolicy

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/awsregion"
)

// pathFrom returns a path that scripts/terraform.sh passes in a variable.
func pathFrom(t *testing.T, variable string) string {
	t.Helper()
	path := os.Getenv(variable)
	if path == "" {
		t.Fatalf("%s is not set: run make terraform", variable)
	}
	return path
}

func run(t *testing.T, env []string, name string, args ...string) []byte {
	t.Helper()
	var out, errs bytes.Buffer
	cmd := exec.Command(name, args...)
	cmd.Env = append(os.Environ(), env...)
	cmd.Stdout, cmd.Stderr = &out, &errs
	if err := cmd.Run(); err != nil {
		t.Fatalf("%s %s: %v\n%s%s", filepath.Base(name), strings.Join(args, " "), err, out.Bytes(), errs.Bytes())
	}
	return out.Bytes()
}

// inputs are those of the module policy.
type inputs struct {
	Partition           string   `json:"partition"`
	Bucket              string   `json:"bucket_name"`
	Prefix              string   `json:"prefix"`
	Cluster             string   `json:"cluster_id"`
	Share               string   `json:"share"`
	Group               string   `json:"group"`
	Role                string   `json:"role"`
	Region              string   `json:"region"`
	Account             string   `json:"account_id"`
	KMSKey              string   `json:"kms_key_arn,omitempty"`
	ShareKeys           []string `json:"share_key_arns,omitempty"`
	Multipart           bool     `json:"multipart"`
	Trusted             []string `json:"trusted_role_arns"`
	Mode                string   `json:"trust_mode"`
	ExternalID          string   `json:"external_id"`
	Org                 string   `json:"org_id,omitempty"`
	VPCEs               []string `json:"source_vpce_ids"`
	Tags                bool     `json:"allow_session_tags"`
	GoogleIDs           []string `json:"google_ids"`
	GoogleAudience      string   `json:"google_audience"`
	Azure               []string `json:"azure_identities"`
	AzureAudience       string   `json:"azure_audience"`
	Network             []string `json:"network_accounts"`
	Data                []string `json:"data_role_arns"`
	BreakGlass          []string `json:"break_glass_role_arns"`
	Recovery            []string `json:"recovery_role_arns,omitempty"`
	RolePath            string   `json:"role_path,omitempty"`
	PinWriters          []string `json:"pin_writer_arns,omitempty"`
	Encrypt             []string `json:"encrypt_role_arns"`
	Decrypt             []string `json:"decrypt_role_arns"`
	KeyShare            string   `json:"key_share,omitempty"`
	Deletable           bool     `json:"key_deletable"`
	Listed              bool     `json:"listed_roles_only"`
	Assumed             []string `json:"assume_role_arns"`
	Login               bool     `json:"login_tokens"`
	Buckets             []string `json:"endpoint_buckets"`
	ECR                 bool     `json:"endpoint_ecr"`
	RevokeSessionBefore string   `json:"revoke_sessions_before,omitempty"`
}

// arns are roles in no order, one of them twice.
func arns(partition, name string) []string {
	role := func(account, name string) string { return "arn:" + partition + ":iam::" + account + ":role/" + name }
	return []string{role("333333333333", name), role("222222222222", name+"-b"), role("222222222222", name), role("333333333333", name)}
}

// elsewhere adds agents in Google Cloud and Azure, in no order and one of them twice. alone leaves out those in AWS, which makes room for
// a second tenant.
func elsewhere(in *inputs, google, azure, alone bool) {
	const tenant, other, object = "0b0f7a5c-3c1e-4d52-9a5e-6d3f0a1b2c3d", "0A0F7A5C-3c1e-4d52-9a5e-6d3f0a1b2c3d", "5e2d1c0b-9a88-4776-9655-44332211000"
	in.GoogleIDs, in.GoogleAudience, in.Azure, in.AzureAudience = []string{}, policy.GoogleAudience, []string{}, "api://isthmus/aws"
	if google {
		in.GoogleIDs, in.GoogleAudience = []string{"31", "200", "31"}, "aws"
	}
	if azure {
		in.Azure = []string{tenant + "/" + object + "2", strings.ToUpper(tenant + "/" + object + "1"), tenant + "/" + object + "2"}
	}
	if alone {
		in.Trusted = []string{}
	}
	if alone && azure {
		in.Azure = append(in.Azure, other+"/"+object+"3")
	}
}

// cases cover every option of every document, and some in every partition. Each bit affects only some documents.
func cases() map[string]inputs {
	all := map[string]inputs{}
	for _, partition := range policy.Partitions() {
		p, _ := awsregion.PartitionByID(partition)
		for i, role := range append(iam.Roles(), iam.Standby) {
			for bits := range 32 {
				if (partition != "aws" || role == iam.Standby) && bits%5 != 0 {
					continue // a partition changes only names, and standby only one document
				}
				on := func(bit int) bool { return bits&(1<<bit) != 0 }
				in := inputs{
					Partition: partition, Bucket: "acme-stream", Cluster: "main", Share: "orders", Group: "prod", Role: string(role),
					Region: p.Region, Account: "111111111111", Mode: "condition", ExternalID: "main/prod",
					Listed: on(3), Multipart: on(1), Trusted: arns(partition, "isthmus-agent-prod"), Tags: on(3), Login: on(4), ECR: on(0),
					Assumed: arns(partition, "isthmus-main-orders-prod-produce"), VPCEs: []string{}, Network: []string{}, Data: []string{},
					BreakGlass: []string{}, Encrypt: arns(partition, "writer"), Decrypt: arns(partition, "reader"), Buckets: []string{"b-two", "a-one"},
				}
				elsewhere(&in, on(2), on(0), on(2) && on(4))
				if on(0) {
					in.KMSKey = "arn:" + partition + ":kms:" + in.Region + ":111111111111:key/1234abcd-12ab-34cd-56ef-1234567890ab"
				}
				if on(2) {
					in.Network = []string{"333333333333", "222222222222"}
					in.Encrypt, in.KeyShare = []string{}, "bills"
				}
				if on(3) {
					in.Org, in.Prefix = "o-a1b2c3d4e5", "streams/eu"
					key := "arn:" + partition + ":kms:" + in.Region + ":111111111111:key/"
					in.ShareKeys = []string{key + "ffff", key + "0000", key + "ffff"}
				}
				if on(4) {
					in.PinWriters = arns(partition, "control")
					in.Assumed = append(in.Assumed, "arn:"+partition+":iam::111111111111:role/"+policy.GroupRoles("main", "prod", iam.Jobs))
					in.VPCEs = []string{"vpce-0223456789abcdef0", "vpce-0123456789abcdef0"}
					in.RevokeSessionBefore = "2026-01-31T12:00:00Z"
				}
				if on(1) {
					in.BreakGlass = arns(partition, "break-glass")
				}
				if on(1) && on(4) {
					in.Data = arns(partition, "zz-data")
				}
				if i%2 == 1 {
					in.Recovery, in.RolePath = arns(partition, "recovery"), "/platform/streams/"
				}
				if in.Deletable = on(0); i%2 == 1 && on(2) && on(1) {
					in.Decrypt = []string{} // the key of a replica has only recovery roles
				}
				if (bits+i)%2 == 1 {
					in.Mode = "arn"
				}
				all[fmt.Sprintf("%s-%s-%02d", partition, role, bits)] = in
			}
		}
	}
	return all
}

// documents returns the policies of package policy.
func (in inputs) documents(t *testing.T) map[string]string {
	t.Helper()
	l := policy.Layout{
		Partition: in.Partition, Bucket: in.Bucket, Prefix: in.Prefix, Cluster: in.Cluster, Share: in.Share, Group: in.Group, Region: in.Region,
		KMSKey: in.KMSKey, Account: in.Account, RolePath: in.RolePath, Multipart: in.Multipart,
	}
	out := map[string]string{}
	add := func(name string, d policy.Document, err error) {
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		out[name] = d.JSON()
	}
	d, err := policy.Permission(iam.Role(in.Role), l)
	add("permission_json", d, err)
	if iam.Role(in.Role) != iam.Standby {
		d, err = policy.Session(iam.Role(in.Role), l)
		add("session_json", d, err)
	}
	trust := policy.TrustSpec{
		Mode: policy.Mode(in.Mode), Principals: in.Trusted, ExternalID: in.ExternalID, Group: in.Group, OrgID: in.Org, SourceVPCEs: in.VPCEs,
		AllowSessionTags: in.Tags, GoogleIDs: in.GoogleIDs, GoogleAudience: in.GoogleAudience, AzureIdentities: in.Azure, AzureAudience: in.AzureAudience,
		Account: in.Account, Partition: in.Partition,
	}
	if len(in.Trusted) == 0 { // the module ignores what is only for roles of AWS
		trust.ExternalID, trust.OrgID = "", ""
	}
	d, err = policy.Trust(trust)
	add("trust_json", d, err)
	d, err = policy.Bucket(policy.BucketSpec{
		Layout: l, NetworkAccounts: in.Network, Roles: in.Data, BreakGlass: in.BreakGlass, Recovery: in.Recovery, ShareKeys: in.ShareKeys,
		PinWriters: in.PinWriters, ListedRolesOnly: in.Listed,
	})
	add("bucket_policy_json", d, err)
	l.Share = in.KeyShare
	d, err = policy.Key(policy.KeySpec{
		Layout: l, Encrypt: in.Encrypt, Decrypt: in.Decrypt, Recovery: in.Recovery, ListedRolesOnly: in.Listed, Deletable: in.Deletable,
	})
	add("kms_policy_json", d, err)
	source := policy.SourceSpec{Roles: in.Assumed}
	if in.Login {
		source.Cluster = in.Cluster
	}
	d, err = policy.Source(source)
	add("source_json", d, err)
	d, err = policy.Endpoint(policy.EndpointSpec{Partition: in.Partition, Region: in.Region, Buckets: in.Buckets, Account: in.Account, ECR: in.ECR})
	add("endpoint_policy_json", d, err)
	d = policy.DenyAll()
	if in.RevokeSessionBefore != "" {
		at, err := time.Parse(time.RFC3339, in.RevokeSessionBefore)
		if err != nil {
			t.Fatal(err)
		}
		d = policy.RevokeBefore(at)
	}
	add("revoke_json", d, nil)
	return out
}

// TestModuleEqualsPackage compares every document of the module policy with package policy's, byte for byte.
func TestModuleEqualsPackage(t *testing.T) {
	t.Parallel()
	terraform, dir := pathFrom(t, "ISTHMUS_TERRAFORM"), t.TempDir()
	wanted := map[string]map[string]string{}
	for name, in := range cases() {
		wanted[name] = in.documents(t)
	}
	variables, err := json.Marshal(map[string]any{"cases": cases()})
	if err != nil {
		t.Fatal(err)
	}
	file, state := filepath.Join(dir, "cases.tfvars.json"), filepath.Join(dir, "state")
	if err := os.WriteFile(file, variables, 0o600); err != nil {
		t.Fatal(err)
	}
	env := []string{"TF_DATA_DIR=" + filepath.Join(dir, "data"), "CHECKPOINT_DISABLE=1"}
	chdir := "-chdir=../../terraform/tests/policy"
	run(t, env, terraform, chdir, "init", "-input=false")
	run(t, env, terraform, chdir, "apply", "-input=false", "-auto-approve", "-state="+state, "-var-file="+file)
	var have map[string]map[string]any
	if err := json.Unmarshal(run(t, env, terraform, chdir, "output", "-json", "-state="+state, "documents"), &have); err != nil {
		t.Fatal(err)
	}
	compared := 0
	for name, documents := range wanted {
		for document, want := range documents {
			compared++
			if got := have[name][document]; got != want {
				t.Errorf("%s of %s\nmodule  %s\npackage %s", document, name, got, want)
			}
		}
	}
	t.Logf("%d documents of %d cases are the same in Terraform and Go", compared, len(have))
}

// TestExamplesAreAccepted has isthmus read what the examples render.
func TestExamplesAreAccepted(t *testing.T) {
	t.Parallel()
	isthmus := pathFrom(t, "ISTHMUS_BIN")
	t.Run("two-accounts", func(t *testing.T) {
		tasksAreAccepted(t, isthmus, "two-accounts", "one_apply")
		tasksAreAccepted(t, isthmus, "two-accounts", "a_guest")
	})
	t.Run("two-regions", func(t *testing.T) { tasksAreAccepted(t, isthmus, "two-regions", "a_second_region") })
	for example, block := range map[string]string{
		"cross-account": "with_a_table", "cross-region": "access_config", "single-account-two-vpcs": "access_config", "two-clouds": "access_config",
	} {
		t.Run(example, func(t *testing.T) {
			outputs := tested(t, "examples/"+example, block)
			dir := t.TempDir()
			agents := 0
			for output, text := range outputs {
				if !strings.HasSuffix(output, "_yaml") || output == "bindings_yaml" || output == "control_yaml" {
					continue
				}
				agents++
				path := filepath.Join(dir, output)
				if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
				login, credentials := "login: aws-sigv4", "credentials: assume"
				if example == "two-clouds" && (output == "analytics_yaml" || output == "cleaners_yaml") {
					login, credentials = "login: google-oidc", `credentials: ""` // which follows from the login
				}
				printed := string(run(t, nil, isthmus, "agent", "--config", path, "--print-config"))
				for _, line := range []string{login, credentials, "# file "} {
					if !strings.Contains(printed, line) {
						t.Errorf("%s is read without %q as\n%s", output, line, printed)
					}
				}
			}
			if agents < 3 {
				t.Errorf("there are files for %d groups of agents, want at least 3", agents)
			}
			applied(t, isthmus, outputs["bindings_yaml"])
			if example != "cross-account" {
				tasksAreAccepted(t, isthmus, example, "on_fargate")
			}
			if issuers := map[string]string{"cross-account": "[]", "two-clouds": "[https://accounts.google.com]"}[example]; issuers != "" { // makes a control plane, if asked
				path := filepath.Join(dir, "control_yaml")
				if err := os.WriteFile(path, []byte(tested(t, "examples/"+example, "with_a_control_plane")["control_yaml"]), 0o600); err != nil {
					t.Fatal(err)
				}
				printed := string(run(t, nil, isthmus, "control", "--config", path, "--print-config"))
				for _, line := range []string{"cluster: main", "sts-regions: [eu-west-1]", "oidc-issuer: " + issuers, "# file "} {
					if !strings.Contains(printed, line) {
						t.Errorf("control_yaml is read without %q as\n%s", line, printed)
					}
				}
			}
		})
	}
}

// TestGroupWithoutSharesAtS3IsAccepted has isthmus read what the module agent-group writes for such a group.
func TestGroupWithoutSharesAtS3IsAccepted(t *testing.T) {
	isthmus := pathFrom(t, "ISTHMUS_BIN")
	path := filepath.Join(t.TempDir(), "agent.yaml")
	if err := os.WriteFile(path, []byte(tested(t, "terraform/modules/agent-group", "no_shares_at_s3")["agent_yaml"]), 0o600); err != nil {
		t.Fatal(err)
	}
	printed := string(run(t, nil, isthmus, "agent", "--config", path, "--print-config"))
	for _, line := range []string{"group: prod", "login: aws-sigv4", "credentials: issued", "# file "} {
		if !strings.Contains(printed, line) {
			t.Errorf("the file is read without %q as\n%s", line, printed)
		}
	}
}

// TestModulesWriteBindings has a control plane apply what the modules for other clouds write in their own tests.
func TestModulesWriteBindings(t *testing.T) {
	t.Parallel()
	isthmus := pathFrom(t, "ISTHMUS_BIN")
	for _, c := range []struct{ module, block string }{
		{"google-bucket", "tokens_of_the_control_plane"},
		{"azure-container", "agents_of_all_clouds"},
		{"azure-container", "tokens_of_the_control_plane"},
		{"azure-container", "metadata_in_an_account_that_is_there"},
		{"azure-container", "a_reader"},
	} {
		t.Run(c.module+"/"+c.block, func(t *testing.T) {
			applied(t, isthmus, tested(t, "terraform/modules/"+c.module, c.block)["bindings_yaml"])
		})
	}
}

// tested returns the applied or planned outputs of one run block in a folder's tests, which scripts/terraform.sh has run.
func tested(t *testing.T, folder, block string) map[string]string {
	t.Helper()
	events, err := os.ReadFile(filepath.Join(pathFrom(t, "ISTHMUS_TERRAFORM_RESULTS"), folder, "test.json"))
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]string{}
	lines := bufio.NewScanner(bytes.NewReader(events))
	lines.Buffer(nil, 16<<20)
	for lines.Scan() {
		var event struct {
			Block string `json:"@testrun"`
			State struct {
				Outputs map[string]struct{ Value any }
			} `json:"test_state"`
			Plan struct {
				Outputs map[string]struct{ After any } `json:"output_changes"`
			} `json:"test_plan"`
		}
		if err := json.Unmarshal(lines.Bytes(), &event); err != nil {
			t.Fatalf("%s: %v", lines.Text(), err)
		}
		if event.Block != block {
			continue
		}
		for name, output := range event.State.Outputs {
			if text, ok := output.Value.(string); ok {
				out[name] = text
			}
		}
		for name, output := range event.Plan.Outputs {
			if text, ok := output.After.(string); ok {
				out[name] = text
			}
		}
	}
	if err := lines.Err(); err != nil {
		t.Fatal(err)
	}
	if len(out) == 0 {
		t.Fatalf("terraform test reported no outputs for run %q of %s", block, folder)
	}
	return out
}
