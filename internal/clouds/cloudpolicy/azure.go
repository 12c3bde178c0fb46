package cloudpolicy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/iam"
)

// Azure is what limits a role in a container of Azure Blob Storage.
type Azure struct {
	Role       AzureRole       `json:"role"` // for: az role definition create --role-definition
	Assignment AzureAssignment `json:"assignment"`
	// Delegation lets an Issuer sign tokens, and the catalog sign them as the role table. Azure checks that at the storage account.
	Delegation *AzureAssignment `json:"delegation,omitempty"`

	changes bool // an assignment that exists may have an earlier condition
}

// AzureRole is the definition of a custom role.
type AzureRole struct {
	Name             string   `json:"Name"`
	IsCustom         bool     `json:"IsCustom"`
	Description      string   `json:"Description"`
	Actions          []string `json:"Actions"`
	NotActions       []string `json:"NotActions"`
	DataActions      []string `json:"DataActions"`
	NotDataActions   []string `json:"NotDataActions"`
	AssignableScopes []string `json:"AssignableScopes"`
}

// AzureAssignment gives the role to a principal. Its fields are the options of az role assignment create.
type AzureAssignment struct {
	Assignee         string `json:"assignee-object-id"`
	Role             string `json:"role"`
	Scope            string `json:"scope"`
	Condition        string `json:"condition,omitempty"`
	ConditionVersion string `json:"condition-version,omitempty"`
}

const (
	blobs      = "Microsoft.Storage/storageAccounts/blobServices/containers/blobs"
	blobsRead  = blobs + "/read"
	blobsAdd   = blobs + "/add/action"
	blobsWrite = blobs + "/write"
	blobsDel   = blobs + "/delete"
	listing    = "SubOperationMatches{'Blob.List'}"
)

// azureActions are the actions for operations on blobs. add/action creates blobs, but not from blocks. write also replaces
// them.
var azureActions = []struct {
	operation
	action string
}{{read, blobsRead}, {create, blobsAdd}, {parts, blobsWrite}, {remove, blobsDel}}

// NewAzure returns the definition and the assignment of a role. Azure allows only one assignment for a role, principal and
// container, whatever its condition, so the role's name shows its purpose.
func NewAzure(s Spec) (Azure, error) {
	err := s.validate(
		check{"bucket", s.Layout.Bucket, azureContainer, "stream, the name of the container"},
		check{"account", s.Account, azureAccount, "acmestream"},
		check{"subscription", s.Subscription, uuid, "11111111-2222-3333-4444-555555555555"},
		check{"resource-group", s.ResourceGroup, azureGroup, "streaming"},
		check{"member", s.Member, uuid, "11111111-2222-3333-4444-555555555555, the object id of the managed identity"},
	)
	if err != nil {
		return Azure{}, err
	}
	group := "/subscriptions/" + s.Subscription + "/resourceGroups/" + s.ResourceGroup
	role := AzureRole{
		Name: strings.Join(append([]string{"isthmus", s.Account, s.Layout.Bucket}, s.place()...), " ") + " " + string(s.Role), IsCustom: true, Description: "Blobs of isthmus, limited by the conditions of its assignments",
		Actions: []string{}, NotActions: []string{}, NotDataActions: []string{}, AssignableScopes: []string{group},
	}
	if s.Role == iam.Produce && s.Layout.Multipart {
		role.Name += " in parts"
	}
	var conditions []string
	all := s.grants()
	lists := slices.ContainsFunc(all, func(g grant) bool { return g.allows(list) })
	for _, g := range all {
		actions, condition := azureGrant(g, lists)
		role.DataActions = append(role.DataActions, actions...)
		conditions = append(conditions, condition)
	}
	account := group + "/providers/Microsoft.Storage/storageAccounts/" + s.Account
	a := Azure{Role: role, Assignment: AzureAssignment{
		Assignee: s.Member, Role: role.Name, Condition: strings.Join(conditions, " AND "), ConditionVersion: "2.0",
		Scope: account + "/blobServices/default/containers/" + s.Layout.Bucket,
	}}
	a.changes = s.Role == iam.Table || s.Role == iam.Jobs || s.Role == Issuer
	if s.Role == Issuer || s.Role == iam.Table {
		a.Delegation = &AzureAssignment{Assignee: s.Member, Role: "Storage Blob Delegator", Scope: account}
	}
	return a, nil
}

// azureGrant returns the actions of a grant, and the condition that limits them to its areas. A list has no path, so a
// condition on the path denies it, unless the role lists.
func azureGrant(g grant, lists bool) (actions []string, condition string) {
	var others []string
	for _, a := range azureActions {
		if !g.allows(a.operation) {
			continue
		}
		actions = append(actions, a.action)
		match := "ActionMatches{'" + a.action + "'}"
		if a.operation == read && lists {
			match += " AND NOT " + listing
		}
		others = append(others, "!("+match+")")
	}
	var paths, prefixes []string
	for _, a := range g.in {
		path := "@Resource[" + blobs + ":path] "
		switch {
		case a.key != "":
			path += "StringEquals '" + a.key + "'"
		case a.folder != "":
			path += "StringLike '" + a.prefix + "*/" + a.folder + "/*'"
		default:
			path += "StringStartsWith '" + a.prefix + "'"
		}
		prefix := "@Request[" + blobs + ":prefix] StringStartsWith '" + a.prefix + "'"
		if !a.until.IsZero() {
			before := " AND @Environment[UtcNow] DateTimeLessThan '" + a.until.UTC().Format("2006-01-02T15:04:05.0Z") + "')"
			path, prefix = "("+path+before, "("+prefix+before
		}
		paths, prefixes = append(paths, path), append(prefixes, prefix)
	}
	condition = "((" + strings.Join(others, " AND ") + ") OR (" + strings.Join(paths, " OR ") + "))"
	if g.allows(list) {
		condition += " AND ((!(ActionMatches{'" + blobsRead + "'} AND " + listing + ")) OR (" + strings.Join(prefixes, " OR ") + "))"
	}
	return actions, condition
}

// Commands returns shell commands of az. They can be repeated.
func (a Azure) Commands() string {
	group := a.Role.AssignableScopes[0]
	subscription := strings.Split(group, "/")[2]
	var b strings.Builder
	fmt.Fprintf(&b, "test -n \"$(az role definition list --subscription %s --scope %s --name %s --query '[].id' --output tsv)\" ||\n", subscription, quote(group), quote(a.Role.Name))
	fmt.Fprintf(&b, "  az role definition create --subscription %s --role-definition %s\n", subscription, quote(JSON(a.Role, true)))
	b.WriteString(a.Assignment.command(subscription))
	if a.changes {
		b.WriteString(a.Assignment.update(subscription))
	}
	if a.Delegation != nil {
		b.WriteString(a.Delegation.command(subscription))
	}
	return b.String()
}

// command assigns the role, unless it is assigned already. Azure refuses to do that twice, and not every version of az handles that error.
func (a AzureAssignment) command(subscription string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "test -n \"$(az role assignment list --subscription %s --scope %s \\\n  --query %s --output tsv)\" ||\n",
		subscription, quote(a.Scope), `"[?principalId=='`+strings.ToLower(a.Assignee)+`' && roleDefinitionName=='`+a.Role+`'].id"`)
	fmt.Fprintf(&b, "  az role assignment create --subscription %s --assignee-object-id %s --assignee-principal-type ServicePrincipal \\\n    --role %s \\\n    --scope %s",
		subscription, a.Assignee, quote(a.Role), quote(a.Scope))
	if a.Condition != "" {
		fmt.Fprintf(&b, " \\\n    --condition-version %s --condition %s", a.ConditionVersion, quote(a.Condition))
	}
	return b.String() + "\n"
}

// update gives an assignment that exists this condition. A new one may not be listed yet, and has the condition.
func (a AzureAssignment) update(subscription string) string {
	condition := JSON(map[string]string{"condition": a.Condition, "conditionVersion": a.ConditionVersion}, true)
	return fmt.Sprintf("CHANGED=$(az role assignment list --subscription %s --scope %s \\\n  --query %s%s --output json)\n",
		subscription, quote(a.Scope), `"[?principalId=='`+strings.ToLower(a.Assignee)+`' && roleDefinitionName=='`+a.Role+`']"`, quote(".merge(@, `"+condition+"`) | [0]")) +
		"test -z \"$CHANGED\" || az role assignment update --subscription " + subscription + " --role-assignment \"$CHANGED\"\n"
}
