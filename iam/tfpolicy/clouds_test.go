//go:build e2e

package tfpolicy

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/cloudpolicy"
	"github.com/isthmusdata/isthmus/iam/policy"
)

// agentGroup is a group of the modules google-bucket and azure-container.
type agentGroup struct {
	Roles  []iam.Role `json:"roles"`
	Shares []string   `json:"shares"`
	Issued bool       `json:"issued_tokens"`
}

// cloudCase has the names of both modules.
type cloudCase struct {
	Cluster       string                `json:"cluster"`
	Bucket        string                `json:"bucket"`
	Project       string                `json:"project"`
	Container     string                `json:"container"`
	Account       string                `json:"account"`
	ResourceGroup string                `json:"resource_group"`
	Groups        map[string]agentGroup `json:"groups"`
	Issuer        bool                  `json:"issuer"` // instead of control nodes, in Azure
}

// cloudCases have all characters that names may have, and names that begin with others.
func cloudCases() map[string]cloudCase {
	all := []iam.Role{iam.Produce, iam.Fetch, iam.Jobs}
	cases := map[string]cloudCase{
		"plain": {"main", "acme-main", "acme-prod", "stream", "acmestream", "streaming", map[string]agentGroup{
			"prod": {all[:1], []string{"orders"}, false}, "analytics": {all[1:2], []string{"orders"}, false}, "maintenance": {all[2:], []string{"orders"}, false},
		}, false},
		"similar": {"data", "data", "data-meta", "data", "data", "data", map[string]agentGroup{
			"data": {all, []string{"data", "meta"}, false}, "data-eu": {all, []string{"data", "data-eu"}, false}, "control": {all, []string{"control"}, false},
		}, false},
		"punctuation": {"eu.prod-1_a", "a_b-c", "a1-b2-c3", "a-b-c", "0a1", "(a).B_c-(1)", map[string]agentGroup{
			"team.a-b_c": {all, []string{"orders.eu", "orders-eu", "orders_eu"}, false}, "1": {all, []string{"0"}, false},
		}, false},
	}
	long := strings.Repeat("long-", 12)
	cases["long"] = cloudCase{
		long + "a", long + "b", long[:29] + "c", long + "d", strings.Repeat("long", 6), long + "e",
		map[string]agentGroup{long + "f": {all, []string{long + "g", long + "h"}, false}, long + "i": {all, []string{long + "g"}, false}}, false,
	}
	many, shares := cases["plain"], make([]string, cloudpolicy.GoogleConditions+1)
	for i := range shares {
		shares[i] = fmt.Sprint("share-", i)
	}
	many.Groups = map[string]agentGroup{"prod": {all, shares[:1], false}, "analytics": {all[1:2], shares[1:], false}}
	cases["many shares"] = many
	// A container of Azure with an issuer has one share.
	for name, share := range map[string]string{"plain": "orders", "similar": "data", "punctuation": "orders.eu", "long": long + "g"} {
		c := cases[name]
		c.Issuer, c.Groups = true, map[string]agentGroup{"issuer": {all, []string{share}, false}, "issued": {all, []string{share}, true}}
		cases["issuer "+name] = c
	}
	return cases
}

// resource is a resource in the state of a Terraform test.
type resource struct {
	Type, Address string
	Index         any
	Values        map[string]any
}

func (r resource) text(name string) string {
	s, _ := r.Values[name].(string)
	return s
}

// block returns a nested block that is there once.
func (r resource) block(name string) resource {
	list, _ := r.Values[name].([]any)
	if len(list) != 1 {
		return resource{}
	}
	values, _ := list[0].(map[string]any)
	return resource{Values: values}
}

func (r resource) list(name string) string {
	values, _ := r.Values[name].([]any)
	texts := make([]string, len(values))
	for i, v := range values {
		texts[i] = fmt.Sprint(v)
	}
	return sorted(texts)
}

func sorted(texts []string) string {
	texts = slices.Clone(texts)
	slices.Sort(texts)
	return strings.Join(texts, " ")
}

// appliedClouds runs both modules with mocked providers, and returns their resources by case.
func appliedClouds(t *testing.T, cases map[string]cloudCase) (google, azure map[string][]resource) {
	t.Helper()
	terraform, dir := pathFrom(t, "ISTHMUS_TERRAFORM"), t.TempDir()
	variables, err := json.Marshal(map[string]any{"cases": cases})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "cases.tfvars.json")
	if err := os.WriteFile(file, variables, 0o600); err != nil {
		t.Fatal(err)
	}
	env := []string{"TF_DATA_DIR=" + filepath.Join(dir, "data"), "CHECKPOINT_DISABLE=1"}
	const folder = "../../terraform/tests/clouds"
	t.Cleanup(func() { os.Remove(folder + "/.terraform.lock.hcl") })
	run(t, env, terraform, "-chdir="+folder, "init", "-input=false")
	google, azure = map[string][]resource{}, map[string][]resource{}
	lines := bufio.NewScanner(bytes.NewReader(run(t, env, terraform, "-chdir="+folder, "test", "-json", "-verbose", "-var-file="+file)))
	lines.Buffer(nil, 64<<20)
	for lines.Scan() {
		var event struct {
			State struct {
				Root struct {
					Modules []struct {
						Address   string
						Resources []resource
					} `json:"child_modules"`
				} `json:"root_module"`
			} `json:"test_state"`
		}
		if err := json.Unmarshal(lines.Bytes(), &event); err != nil {
			t.Fatalf("%.2000s: %v", lines.Text(), err)
		}
		for _, m := range event.State.Root.Modules {
			cloud, name, _ := strings.Cut(strings.TrimSuffix(strings.TrimPrefix(m.Address, "module."), `"]`), `["`)
			map[string]map[string][]resource{"google": google, "azure": azure}[cloud][name] = m.Resources
		}
	}
	if err := lines.Err(); err != nil {
		t.Fatal(err)
	}
	return google, azure
}

// specs calls f for each role of the case, with the name that the modules give its member.
func (c cloudCase) specs(control, issuer bool, f func(key string, s cloudpolicy.Spec)) {
	if control {
		f("control/1", cloudpolicy.Spec{Role: iam.Control, Layout: policy.Layout{Cluster: c.Cluster, Share: "control", Group: "control"}})
	}
	for name, g := range c.Groups {
		for _, share := range g.Shares {
			if issuer {
				f("issuer/1", cloudpolicy.Spec{Role: cloudpolicy.Issuer, Layout: policy.Layout{Cluster: c.Cluster, Share: share, Group: "any"}})
			}
			for _, role := range g.Roles {
				if !g.Issued {
					f(name+"/"+string(role)+"/"+share, cloudpolicy.Spec{Role: role, Layout: policy.Layout{Cluster: c.Cluster, Share: share, Group: name}})
				}
			}
		}
	}
}

// lines are what a module creates or the package prints.
type lines map[string]bool

// once adds a line that must not be there yet: the clouds refuse or merge what is created twice.
func (l lines) once(t *testing.T, parts ...any) {
	t.Helper()
	line := fmt.Sprintln(parts...)
	if l[line] {
		t.Errorf("the module creates this twice:\n%s", line)
	}
	l[line] = true
}

// compare reports the lines that only one side has.
func compare(t *testing.T, module, printed lines) {
	t.Helper()
	for line := range module {
		if !printed[line] {
			t.Errorf("only the module has\n%s", line)
		}
	}
	for line := range printed {
		if !module[line] {
			t.Errorf("the module lacks\n%s", line)
		}
	}
	if !t.Failed() {
		t.Logf("%d roles and bindings are the same in Terraform and Go", len(printed))
	}
}

// TestCloudModulesEqualPackage compares the roles, conditions and folders of the modules for Google and Azure with those of package
// cloudpolicy, which isthmus iam policy prints.
func TestCloudModulesEqualPackage(t *testing.T) {
	t.Parallel()
	cases := cloudCases()
	google, azure := appliedClouds(t, cases)
	for name, c := range cases {
		t.Run("google/"+name, func(t *testing.T) { compare(t, googleModule(t, google[name]), c.google(t)) })
		t.Run("azure/"+name, func(t *testing.T) { compare(t, azureModule(t, azure[name]), c.azure(t)) })
	}
}

func googleModule(t *testing.T, resources []resource) lines {
	all, members := lines{}, map[string]string{
		"serviceAccount:control@acme.iam.gserviceaccount.com": "control/1", "serviceAccount:issuer@acme.iam.gserviceaccount.com": "issuer/1",
	}
	for _, r := range resources {
		if r.Type == "google_service_account" {
			members[fmt.Sprintf("serviceAccount:%s@%s.iam.gserviceaccount.com", r.text("account_id"), r.text("project"))] = r.Index.(string)
		}
	}
	for _, r := range resources {
		switch who := members[r.text("member")]; r.Type {
		case "google_project_iam_custom_role":
			all.once(t, "role", r.text("project"), r.text("role_id"), r.text("title"), r.text("description"), r.text("stage"), r.list("permissions"))
		case "google_storage_bucket_iam_member":
			c := r.block("condition")
			all.once(t, "bucket", r.text("bucket"), r.text("role"), who, c.text("title"), c.text("expression"))
		case "google_storage_managed_folder_iam_member":
			all.once(t, "folder", r.text("bucket"), r.text("managed_folder"), r.text("role"), who)
		}
	}
	return all
}

func (c cloudCase) google(t *testing.T) lines {
	all, shares := lines{}, map[string]bool{}
	for _, g := range c.Groups {
		for _, share := range g.Shares {
			shares[share] = true
		}
	}
	c.specs(true, true, func(key string, s cloudpolicy.Spec) {
		s.ByFolder = s.Role == cloudpolicy.Issuer && len(shares) > cloudpolicy.GoogleConditions
		s.Layout.Bucket, s.Project, s.Member = c.Bucket, c.Project, "serviceAccount:any@acme.iam.gserviceaccount.com"
		g, err := cloudpolicy.NewGoogle(s)
		if err != nil {
			t.Fatalf("%s: %v", key, err)
		}
		for id, r := range g.Roles {
			all[fmt.Sprintln("role", c.Project, id, r.Title, r.Description, r.Stage, sorted(r.Permissions))] = true
		}
		for _, b := range g.Bucket.Bindings {
			all[fmt.Sprintln("bucket", c.Bucket, b.Role, key, b.Condition.Title, b.Condition.Expression)] = true
		}
		for folder, p := range g.Folders {
			for _, b := range p.Bindings {
				all[fmt.Sprintln("folder", c.Bucket, folder, b.Role, key)] = true
			}
		}
	})
	// The module creates every custom role, also if no group has it.
	tables, err := cloudpolicy.NewGoogle(cloudpolicy.Spec{
		Role: iam.Table, Layout: policy.Layout{Bucket: c.Bucket, Cluster: c.Cluster, Share: "any", Group: "any"}, Tables: []iam.TableScope{{}},
		Project: c.Project, Member: "serviceAccount:any@acme.iam.gserviceaccount.com",
	})
	if err != nil {
		t.Fatal(err)
	}
	for id, r := range tables.Roles {
		all[fmt.Sprintln("role", c.Project, id, r.Title, r.Description, r.Stage, sorted(r.Permissions))] = true
	}
	return all
}

func azureModule(t *testing.T, resources []resource) lines {
	all, roles := lines{}, map[string]string{}
	members := map[string]string{"eeeeeeee-2222-3333-4444-555555555555": "control/1", "ffffffff-2222-3333-4444-555555555555": "issuer/1"}
	for _, r := range resources {
		switch r.Type {
		case "azurerm_user_assigned_identity":
			members[r.text("principal_id")] = r.Index.(string)
		case "azurerm_role_definition":
			p := r.block("permissions")
			roles[r.text("role_definition_resource_id")] = r.text("name")
			all.once(t, "role", r.text("name"), r.text("description"), p.list("actions"), p.list("not_actions"), p.list("data_actions"), p.list("not_data_actions"), r.list("assignable_scopes"))
		}
	}
	for _, r := range resources {
		if r.Type != "azurerm_role_assignment" {
			continue
		}
		if name := r.text("role_definition_name"); strings.HasPrefix(name, "Storage Blob") { // the mock makes up other names
			all.once(t, "assignment", members[r.text("principal_id")], name, r.text("scope"))
		} else {
			all.once(t, "assignment", members[r.text("principal_id")], roles[r.text("role_definition_id")], r.text("scope"), r.text("condition_version"), r.text("condition"))
		}
	}
	return all
}

func (c cloudCase) azure(t *testing.T) lines {
	all := lines{}
	c.specs(!c.Issuer, c.Issuer, func(key string, s cloudpolicy.Spec) {
		s.Layout.Bucket, s.Account, s.ResourceGroup = c.Container, c.Account, c.ResourceGroup
		s.Subscription, s.Member = "11111111-2222-3333-4444-555555555555", "66666666-7777-8888-9999-000000000000"
		a, err := cloudpolicy.NewAzure(s)
		if err != nil {
			t.Fatalf("%s: %v", key, err)
		}
		r, as := a.Role, a.Assignment
		all[fmt.Sprintln("role", r.Name, r.Description, sorted(r.Actions), sorted(r.NotActions), sorted(r.DataActions), sorted(r.NotDataActions), sorted(r.AssignableScopes))] = true
		all[fmt.Sprintln("assignment", key, as.Role, as.Scope, as.ConditionVersion, as.Condition)] = true
		if d := a.Delegation; d != nil {
			all[fmt.Sprintln("assignment", key, d.Role, d.Scope)] = true
		}
	})
	return all
}
