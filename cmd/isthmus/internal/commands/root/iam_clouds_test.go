package root

import (
	"encoding/json"
	"strings"
	"testing"
)

const (
	gcpPolicy = "iam policy --cloud gcp --bucket acme-stream --cluster main --share orders --group prod --project acme-prod --member agent@acme-prod.iam.gserviceaccount.com"
	someID    = "11111111-2222-3333-4444-555555555555"
	azPolicy  = "iam policy --cloud Azure --bucket stream --cluster main --share orders --group prod --account acmestream --subscription " + someID + " --resource-group streaming --member " + someID
)

// TestPoliciesOfOtherClouds prints each role in each format. What the policies allow is tested beside them.
func TestPoliciesOfOtherClouds(t *testing.T) {
	t.Parallel()
	for cloud, line := range map[string]string{"gcp": gcpPolicy, "azure": azPolicy} {
		for _, role := range []string{"produce", "fetch", "jobs", "control", "issuer"} {
			for _, format := range []string{"json", "json --compact", "hcl", "sh"} {
				code, stdout, stderr := command(t, strings.Fields(line+" --role "+role+" -o "+format)...)
				want := map[string]string{
					"gcp hcl": `resource "google_project_iam_custom_role" "isthmus_` + role + `" {`, "azure hcl": `condition_version  = "2.0"`,
					"gcp sh":   "--role=projects/acme-prod/roles/isthmus_" + role + " \\\n  --condition='title=isthmus " + role + ",expression=resource.type == \"storage.googleapis.com/Object\" && ",
					"azure sh": `WANTED='((!(ActionMatches{'\''Microsoft.Storage/`,
				}[cloud+" "+format]
				if code != 0 || !strings.Contains(stdout, want) {
					t.Errorf("%s %s %s: code %d: %s%s", cloud, role, format, code, stdout, stderr)
				}
				if strings.HasPrefix(format, "json") && (!json.Valid([]byte(stdout)) || strings.Contains(stdout, `\u0026`)) {
					t.Errorf("%s %s: %s", cloud, role, stdout)
				}
			}
		}
	}
}

func TestAWrongPolicyOfAnotherCloudIsRefused(t *testing.T) {
	t.Parallel()
	for line, words := range map[string][]string{
		"iam policy --cloud oracle":                  {"--cloud", "aws, gcp or azure"},
		"iam policy --cloud gcp":                     {"--role", "--bucket", "--cluster", "--share", "--project", "--member", "serviceAccount:"},
		"iam policy --cloud azure":                   {"--account", "--subscription", "--resource-group", "--member", "object id"},
		gcpPolicy + " --role fetch --kms-key k":      {"--kms-key", "--cloud aws"},
		gcpPolicy + " --role fetch --account a":      {"--account", "--cloud azure"},
		gcpPolicy + " --role fetch -o yaml":          {"--output", "sh"},
		azPolicy + " --role fetch -o sh --compact":   {"--output", "--compact"},
		azPolicy + " --role fetch --bucket a_b":      {"--bucket", "container"},
		gcpPolicy + " --role fetch --cluster a'b":    {"--cluster"},
		"iam policy --by-folder":                     {"--by-folder", "--cloud gcp"},
		"iam policy --role issuer":                   {"--role issuer", "--cloud gcp"},
		"iam policy --role fetch --member a":         {"--member", "isthmus iam trust"},
		"iam policy --role fetch --project a":        {"--project", "--cloud gcp"},
		"iam policy --role fetch --bucket b -o sh":   {"--cluster"},
		"iam session-policy --cloud gcp --role jobs": {"--cloud"},
	} {
		refusal(t, 2, strings.Fields(line), words...)
	}
}
