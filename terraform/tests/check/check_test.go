package check

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// module is a folder of configuration.
type module struct {
	dir    string
	blocks []*hclsyntax.Block
	text   map[string]string // by file
}

// modules are all folders with a versions.tf.
func modules(t *testing.T) []module {
	t.Helper()
	var all []module
	for _, pattern := range []string{"../../modules/*", "../../../examples/*"} {
		dirs, err := filepath.Glob(pattern + "/versions.tf")
		if err != nil {
			t.Fatal(err)
		}
		for _, versions := range dirs {
			m := module{dir: filepath.Dir(versions), text: map[string]string{}}
			files, err := filepath.Glob(m.dir + "/*.tf")
			if err != nil {
				t.Fatal(err)
			}
			for _, file := range files {
				raw, err := os.ReadFile(file)
				if err != nil {
					t.Fatal(err)
				}
				parsed, faults := hclsyntax.ParseConfig(raw, file, hcl.InitialPos)
				if faults.HasErrors() {
					t.Fatal(faults)
				}
				m.text[filepath.Base(file)] = string(raw)
				m.blocks = append(m.blocks, parsed.Body.(*hclsyntax.Body).Blocks...)
			}
			all = append(all, m)
		}
	}
	if len(all) < 8 {
		t.Fatalf("found %d modules and examples", len(all))
	}
	return all
}

func (m module) source(n hclsyntax.Node) string {
	r := n.Range()
	return m.text[filepath.Base(r.Filename)][r.Start.Byte:r.End.Byte]
}

// value is an argument's text, below nested blocks named by dots.
func (m module) value(b *hclsyntax.Block, path string) (string, bool) {
	first, rest, deeper := strings.Cut(path, ".")
	if !deeper {
		a, ok := b.Body.Attributes[path]
		if !ok {
			return "", false
		}
		return m.source(a.Expr), true
	}
	for _, inner := range b.Body.Blocks {
		if inner.Type == "dynamic" && inner.Labels[0] == first {
			return m.value(inner, "content."+rest)
		}
		if inner.Type == first {
			if v, ok := m.value(inner, rest); ok {
				return v, true
			}
		}
	}
	return "", false
}

func (m module) text1(b *hclsyntax.Block, name string) string {
	v, _ := m.value(b, name)
	return strings.Trim(v, `"`)
}

// TestStructure checks that modules have the standard structure.
func TestStructure(t *testing.T) {
	for _, m := range modules(t) {
		for _, file := range []string{"main.tf", "variables.tf", "outputs.tf", "versions.tf"} {
			if m.text[file] == "" {
				t.Errorf("%s has no %s", m.dir, file)
			}
		}
		for _, b := range m.blocks {
			switch b.Type {
			case "variable":
				if m.text1(b, "description") == "" || m.text1(b, "type") == "" {
					t.Errorf("%s: variable %s wants a description and a type", m.dir, b.Labels[0])
				}
				validated := slices.ContainsFunc(b.Body.Blocks, func(b *hclsyntax.Block) bool { return b.Type == "validation" })
				if !validated && m.text1(b, "type") != "bool" {
					t.Errorf("%s: variable %s is not validated", m.dir, b.Labels[0])
				}
				for _, other := range regexp.MustCompile(`\bvar\.(\w+)`).FindAllStringSubmatch(m.source(b), -1) {
					if other[1] != b.Labels[0] {
						t.Errorf("%s: the validation of variable %s names %s, which needs Terraform 1.9: write a precondition", m.dir, b.Labels[0], other[0])
					}
				}
				used := regexp.MustCompile(`\bvar\.` + b.Labels[0] + `\b`)
				outside := 0
				for file, text := range m.text {
					if file != "variables.tf" {
						outside += len(used.FindAllString(text, -1))
					}
				}
				if deprecated := strings.HasPrefix(m.text1(b, "description"), "Deprecated"); (outside == 0) != deprecated {
					t.Errorf("%s: variable %s is not used, or it is and is called deprecated", m.dir, b.Labels[0])
				}
			case "output":
				if m.text1(b, "description") == "" {
					t.Errorf("%s: output %s is not described", m.dir, b.Labels[0])
				}
			}
		}
	}
}

// TestProvidersArePinned: a new major version of a provider may remove arguments, so no module takes one that it wasn't checked with.
func TestProvidersArePinned(t *testing.T) {
	want := map[string]string{"aws": ">= 6.0, < 7.0", "google": ">= 6.0, < 8.0", "azurerm": ">= 4.9, < 5.0"}
	newer := map[string]string{"two-accounts": ">= 6.46, < 7.0", "two-regions": ">= 6.46, < 7.0"} // they rely on how the provider waits for a deployment
	for _, m := range modules(t) {
		for _, b := range m.blocks {
			if b.Type != "resource" && b.Type != "data" && b.Type != "provider" {
				continue
			}
			provider, _, _ := strings.Cut(b.Labels[0], "_")
			pin := regexp.MustCompile(`"hashicorp/` + provider + `"\s+version = "(.*)"`).FindStringSubmatch(m.text["versions.tf"])
			if provider != "terraform" && (pin == nil || (pin[1] != want[provider] && pin[1] != newer[filepath.Base(m.dir)])) {
				t.Errorf("%s: versions.tf does not limit %s to %q", m.dir, provider, want[provider])
				break
			}
		}
	}
}

// TestProtectionGoesFirst: terraform destroy would remove a resource that the protection doesn't depend on before it stops.
func TestProtectionGoesFirst(t *testing.T) {
	protected := 0
	for _, m := range modules(t) {
		text, ok := m.text["protection.tf"]
		if !ok {
			continue
		}
		protected++
		for _, b := range m.blocks {
			name := strings.Join(b.Labels, ".")
			if b.Type == "resource" && name != "terraform_data.protection" && !strings.Contains(text, "    "+name+",\n") {
				t.Errorf("%s: add %s to depends_on in protection.tf", m.dir, name)
			}
		}
	}
	if protected != 3 {
		t.Errorf("%d modules have a protection.tf, want one for each cloud", protected)
	}
}

// TestRolesFitCompanyAccounts: an organization may refuse any role that lacks its boundary, its path or its tags.
func TestRolesFitCompanyAccounts(t *testing.T) {
	wants := map[string]string{"permissions_boundary": "var.permissions_boundary", "path": "var.role_path", "tags": ".tags"}
	roles := 0
	for _, m := range modules(t) {
		for _, b := range m.blocks {
			if b.Type != "resource" || b.Labels[0] != "aws_iam_role" {
				continue
			}
			roles++
			for argument, want := range wants {
				if v, _ := m.value(b, argument); !strings.Contains(v, want) {
					t.Errorf("%s: role %s: %s is %q, and should come from %s", m.dir, b.Labels[1], argument, v, want)
				}
			}
		}
	}
	if roles == 0 {
		t.Error("no role was found")
	}
}

// rule is what every resource of a type must say. Its names are those of the scanners' rules.
type rule struct {
	names, resource, argument, want string
}

var rules = []rule{
	{"CKV_AWS_53 AWS-0086", "aws_s3_bucket_public_access_block", "block_public_acls", "true"},
	{"CKV_AWS_54 AWS-0087", "aws_s3_bucket_public_access_block", "block_public_policy", "true"},
	{"CKV_AWS_55 AWS-0091", "aws_s3_bucket_public_access_block", "ignore_public_acls", "true"},
	{"CKV_AWS_56 AWS-0093", "aws_s3_bucket_public_access_block", "restrict_public_buckets", "true"},
	{"CKV2_AWS_65", "aws_s3_bucket_ownership_controls", "rule.object_ownership", `"BucketOwnerEnforced"`},
	{"CKV_AWS_21 AWS-0090", "aws_s3_bucket_versioning", "versioning_configuration.status", `"Enabled"`},
	{"CKV_AWS_19 CKV_AWS_145 AWS-0132", "aws_s3_bucket_server_side_encryption_configuration", "rule.bucket_key_enabled", "true"},
	{"CKV2_AWS_61", "aws_s3_bucket_lifecycle_configuration", "rule.status", `"Enabled"`},
	{"CKV_AWS_7 AWS-0065", "aws_kms_key", "enable_key_rotation", "true"},
	{"CKV2_AWS_64", "aws_kms_key", "policy", ""},
	{"CKV_AWS_123", "aws_vpc_endpoint_service", "acceptance_required", "true"},
	{"CKV_AWS_150", "aws_lb", "enable_deletion_protection", "var.deletion_protection"},
	{"CKV_AWS_152", "aws_lb", "enable_cross_zone_load_balancing", "true"},
	{"CKV_AWS_79 AWS-0028", "aws_instance", "metadata_options.http_tokens", `"required"`},
	{"CKV_AWS_341", "aws_instance", "metadata_options.http_put_response_hop_limit", "1"},
	{"CKV_AWS_8 AWS-0131", "aws_instance", "root_block_device.encrypted", "true"},
	{"CKV_AWS_3", "aws_ebs_volume", "encrypted", "true"},
	{"CKV_AWS_65 AWS-0034", "aws_ecs_cluster", "setting.value", `"enabled"`},
	{"CKV_AWS_333", "aws_ecs_service", "network_configuration.assign_public_ip", "false"},
	{"CKV_AWS_66 CKV_AWS_338", "aws_cloudwatch_log_group", "retention_in_days", ""},
	{"CKV_AWS_158 AWS-0017", "aws_cloudwatch_log_group", "kms_key_id", ""},
	{"CKV_AWS_249", "aws_ecs_task_definition", "execution_role_arn", ""},
	{"CKV_AWS_23 AWS-0124", "aws_security_group", "description", ""},
	{"CKV_AWS_23 AWS-0124", "aws_vpc_security_group_ingress_rule", "description", ""},
	{"CKV_AWS_23 AWS-0124", "aws_vpc_security_group_egress_rule", "description", ""},
	{"CKV_GCP_29 GCP-0002", "google_storage_bucket", "uniform_bucket_level_access", "true"},
	{"CKV_GCP_114 GCP-0001", "google_storage_bucket", "public_access_prevention", `"enforced"`},
	{"CKV_AZURE_3 AZU-0008", "azurerm_storage_account", "https_traffic_only_enabled", "true"},
	{"CKV_AZURE_44 AZU-0011", "azurerm_storage_account", "min_tls_version", `"TLS1_2"`},
	{"CKV_AZURE_190", "azurerm_storage_account", "allow_nested_items_to_be_public", "false"},
	{"CKV2_AZURE_40", "azurerm_storage_account", "shared_access_key_enabled", "false"},
	{"CKV2_AZURE_38", "azurerm_storage_account", "blob_properties.delete_retention_policy.days", ""},
	{"CKV_AZURE_34 AZU-0007", "azurerm_storage_container", "container_access_type", `"private"`},
}

// TestScanners asserts what checkov's and trivy's rules of these names ask for, in make terraform. make terraform-all runs checkov itself.
func TestScanners(t *testing.T) {
	met := map[rule]int{}
	for _, m := range modules(t) {
		for _, b := range m.blocks {
			if b.Type != "resource" {
				continue
			}
			for _, r := range rules {
				if b.Labels[0] != r.resource {
					continue
				}
				if v, ok := m.value(b, r.argument); !ok || (r.want != "" && v != r.want) {
					t.Errorf("%s: %s.%s: %s is %q and should be %q (%s)", m.dir, b.Labels[0], b.Labels[1], r.argument, v, r.want, r.names)
				}
				met[r]++
			}
			text := m.source(b)
			if strings.HasPrefix(b.Labels[0], "aws_vpc_security_group") && (strings.Contains(text, `"-1"`) || strings.Contains(text, "0.0.0.0/0")) {
				t.Errorf("%s: %s.%s lets everything through (CKV_AWS_24 CKV_AWS_25 CKV_AWS_260 CKV_AWS_277 CKV_AWS_382 AWS-0104 AWS-0107)", m.dir, b.Labels[0], b.Labels[1])
			}
			if b.Labels[0] == "aws_security_group" && (strings.Contains(text, "ingress {") || strings.Contains(text, "egress {")) {
				t.Errorf("%s: %s has rules of its own: write them as resources", m.dir, b.Labels[1])
			}
			if b.Labels[0] == "aws_ecs_task_definition" {
				readOnly := strings.Contains(text, "readonlyRootFilesystem = true") || strings.Contains(text, "checkov:skip=CKV_AWS_336:")
				if !readOnly || !regexp.MustCompile(`privileged\s+= false`).MatchString(text) {
					t.Errorf("%s: the container may write or is privileged (CKV_AWS_334 CKV_AWS_335 CKV_AWS_336)", m.dir)
				}
				starts, _ := m.value(b, "execution_role_arn")
				if runs, _ := m.value(b, "task_role_arn"); runs == starts {
					t.Errorf("%s: the container has the role that starts it (CKV_AWS_249)", m.dir)
				}
			}
			if strings.HasPrefix(b.Labels[0], "aws_iam_") && regexp.MustCompile(`(Action|Resource)\s*=\s*"\*"`).MatchString(text) {
				t.Errorf("%s: %s has a wildcard (CKV_AWS_62 CKV_AWS_63 CKV_AWS_286 CKV_AWS_355 AWS-0057)", m.dir, b.Labels[1])
			}
		}
	}
	for _, r := range rules {
		if met[r] == 0 {
			t.Errorf("no resource %s: the rule checks nothing", r.resource)
		}
	}
}

// TestSkipsSayWhy requires a reason for every skipped rule. checkov reads a skip only inside a block, and trivy above one.
func TestSkipsSayWhy(t *testing.T) {
	skip := regexp.MustCompile(`(?m)^ *#(checkov:skip=|trivy:ignore:)(\S*)(.*)$`)
	found := 0
	for _, m := range modules(t) {
		for file, text := range m.text {
			for _, s := range skip.FindAllStringSubmatch(text, -1) {
				found++
				if strings.HasPrefix(s[0], "#checkov") {
					t.Errorf("%s/%s: move the skip of %s into its block", m.dir, file, s[2])
				}
				reason := s[3]
				if _, after, ok := strings.Cut(s[2], ":"); ok {
					reason = after + reason
				}
				if len(strings.TrimSpace(reason)) < 20 {
					t.Errorf("%s/%s: %s without a reason", m.dir, file, s[2])
				}
			}
		}
	}
	if found == 0 {
		t.Error("no skip was found")
	}
}

const begin, end = "<!-- inputs and outputs -->\n", "<!-- end -->\n"

// index lists a module's inputs and outputs for its README. Their descriptions stay in the files that it links to.
func (m module) index() string {
	names := map[string][]string{}
	for _, b := range m.blocks {
		kind := b.Type
		if _, optional := b.Body.Attributes["default"]; kind == "variable" && !optional {
			kind = "required"
		}
		if len(b.Labels) > 0 {
			names[kind] = append(names[kind], "`"+b.Labels[0]+"`")
		}
	}
	var text strings.Builder
	for _, list := range []struct{ kind, title string }{
		{"required", "[Required inputs](variables.tf)"}, {"variable", "[Optional inputs](variables.tf)"}, {"output", "[Outputs](outputs.tf)"},
	} {
		if len(names[list.kind]) > 0 {
			fmt.Fprintf(&text, "- %s: %s\n", list.title, strings.Join(names[list.kind], ", "))
		}
	}
	return text.String()
}

func TestReadmesListInputsAndOutputs(t *testing.T) {
	for _, m := range modules(t) {
		path := m.dir + "/README.md"
		raw, err := os.ReadFile(path)
		if err != nil {
			t.Error(err)
			continue
		}
		before, rest, ok := strings.Cut(string(raw), begin)
		_, after, closed := strings.Cut(rest, end)
		want := before + begin + m.index() + end + after
		switch {
		case !ok || !closed:
			t.Errorf("%s has no place for its inputs and outputs", path)
		case os.Getenv("CHECK_WRITE") != "":
			if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		case string(raw) != want:
			t.Errorf("%s is not current: CHECK_WRITE=1 go test ./check", path)
		}
	}
}
