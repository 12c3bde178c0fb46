package cloudpolicy

import (
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/zclconf/go-cty/cty"
)

// terraform is a file of resources.
type terraform struct{ file *hclwrite.File }

func newTerraform() terraform { return terraform{hclwrite.NewEmptyFile()} }

func (t terraform) String() string { return string(t.file.Bytes()) }

func (t terraform) resource(kind, name string) body {
	if len(t.file.Body().Blocks()) > 0 {
		t.file.Body().AppendNewline()
	}
	return body{t.file.Body().AppendNewBlock("resource", []string{kind, name}).Body()}
}

type body struct{ *hclwrite.Body }

func (b body) text(name, value string) { b.SetAttributeValue(name, cty.StringVal(value)) }

func (b body) texts(name string, values []string) {
	list := make([]cty.Value, len(values))
	for i, v := range values {
		list[i] = cty.StringVal(v)
	}
	b.SetAttributeValue(name, cty.TupleVal(list))
}

// refer sets an attribute to that of another resource, so Terraform creates the other one first.
func (b body) refer(name, kind, resource, attribute string) {
	b.SetAttributeTraversal(name, hcl.Traversal{hcl.TraverseRoot{Name: kind}, hcl.TraverseAttr{Name: resource}, hcl.TraverseAttr{Name: attribute}})
}

// HCL returns resources of the provider google.
func (g Google) HCL() string {
	t := newTerraform()
	for _, id := range slices.Sorted(maps.Keys(g.Roles)) {
		role, r := g.Roles[id], t.resource("google_project_iam_custom_role", id)
		r.text("project", g.project)
		r.text("role_id", id)
		r.text("title", role.Title)
		r.text("description", role.Description)
		r.texts("permissions", role.Permissions)
	}
	for _, binding := range g.Bucket.Bindings {
		r := t.resource("google_storage_bucket_iam_member", binding.id+"_"+g.place+binding.part)
		r.text("bucket", g.bucket)
		r.refer("role", "google_project_iam_custom_role", binding.id, "name")
		r.text("member", g.member)
		r.AppendNewline()
		c := body{r.AppendNewBlock("condition", nil).Body()}
		c.text("title", binding.Condition.Title)
		c.text("expression", binding.Condition.Expression)
	}
	for _, folder := range slices.Sorted(maps.Keys(g.Folders)) {
		name := "isthmus_" + label(strings.Split(strings.Trim(folder, "/"), "/")...)
		f := t.resource("google_storage_managed_folder", name)
		f.text("bucket", g.bucket)
		f.text("name", folder)
		for _, binding := range g.Folders[folder].Bindings {
			member := name
			if binding.id != "isthmus_list" { // whose resources are in users' states without the role's name
				member += strings.TrimPrefix(binding.id, "isthmus")
			}
			r := t.resource("google_storage_managed_folder_iam_member", member)
			r.text("bucket", g.bucket)
			r.refer("managed_folder", "google_storage_managed_folder", name, "name")
			r.refer("role", "google_project_iam_custom_role", binding.id, "name")
			r.text("member", g.member)
		}
	}
	return t.String()
}

// HCL returns resources of the provider azurerm.
func (a Azure) HCL() string {
	t := newTerraform()
	name := label(strings.Fields(a.Role.Name)...)
	r := t.resource("azurerm_role_definition", name)
	r.text("name", a.Role.Name)
	r.text("description", a.Role.Description)
	r.text("scope", a.Role.AssignableScopes[0])
	r.texts("assignable_scopes", a.Role.AssignableScopes)
	r.AppendNewline()
	body{r.AppendNewBlock("permissions", nil).Body()}.texts("data_actions", a.Role.DataActions)
	m := t.resource("azurerm_role_assignment", name)
	m.text("scope", a.Assignment.Scope)
	m.refer("role_definition_id", "azurerm_role_definition", name, "role_definition_resource_id")
	m.text("principal_id", a.Assignment.Assignee)
	m.text("condition_version", a.Assignment.ConditionVersion)
	m.text("condition", a.Assignment.Condition)
	if d := a.Delegation; d != nil {
		// It is the same for all containers of the account, and Azure refuses a second one. So its name includes what distinguishes it from others.
		account := d.Scope[strings.LastIndex(d.Scope, "/")+1:]
		r := t.resource("azurerm_role_assignment", label("isthmus", account, "delegator", strings.ToLower(d.Assignee)))
		r.text("scope", d.Scope)
		r.text("role_definition_name", d.Role)
		r.text("principal_id", d.Assignee)
	}
	return t.String()
}
