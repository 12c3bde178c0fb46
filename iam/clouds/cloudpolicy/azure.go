package cloudpolicy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// Azure is what limits a role in a container of Azure Blob Storage.
type Azure struct {
	Role       AzureRole       `json:"role"` // for: az role definition create --role-definition
	Assignment AzureAssignment `json:"assignment"`
	// Delegation lets an Issuer sign tokens, and the catalog sign them as the role table. Azure checks that at the storage account.
	Delegation *AzureAssignment `json:"delegation,omitempty"`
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

// Commands returns a script that defines the role and assigns it. It can be repeated.
func (a Azure) Commands() string { return script(a.Define() + a.Assign()) }

// Define returns the commands of az that define the role, for a script with Functions.
func (a Azure) Define() string {
	subscription := a.Assignment.subscription()
	return fmt.Sprintf("DEFINED=$(az role definition list --subscription %s --scope %s --name %s --query '[].id' --output tsv)\n", subscription, shell.Quote(a.Role.AssignableScopes[0]), shell.Quote(a.Role.Name)) +
		fmt.Sprintf("test -n \"$DEFINED\" ||\n  az role definition create --subscription %s --role-definition %s\n", subscription, shell.Quote(JSON(a.Role, true)))
}

// Assign returns the commands that follow those of Define.
func (a Azure) Assign() string {
	if a.Delegation == nil {
		return a.Assignment.commands()
	}
	return a.Assignment.commands() + a.Delegation.commands()
}

func (a AzureAssignment) subscription() string { return strings.Split(a.Scope, "/")[2] }

// list returns the start of a command that selects the assignment of this role to a principal, which may be a variable of the shell.
func (a AzureAssignment) list(principal string) string {
	return fmt.Sprintf("az role assignment list --subscription %s --scope %s \\\n  --query \"[?principalId=='%s' && roleDefinitionName=='%s']\"",
		a.subscription(), shell.Quote(a.Scope), principal, a.Role)
}

// IDOf returns a command that prints the id of this role's assignment to a principal, or nothing.
func (a AzureAssignment) IDOf(principal string) string { return a.list(principal) + ".id --output tsv" }

// commands assign the role, or give the assignment that exists this condition. If Azure has one that it didn't list yet, az creates
// nothing and prints that one as a success. So they check the condition that it prints.
func (a AzureAssignment) commands() string {
	principal := strings.ToLower(a.Assignee)
	create := fmt.Sprintf("patiently az role assignment create --subscription %s --assignee-object-id %s --assignee-principal-type ServicePrincipal \\\n    --role %s \\\n    --scope %s",
		a.subscription(), a.Assignee, shell.Quote(a.Role), shell.Quote(a.Scope))
	if a.Condition == "" {
		return fmt.Sprintf("HELD=$(%s)\ntest -n \"$HELD\" ||\n  %s\n", a.IDOf(principal), create)
	}
	condition := JSON(map[string]string{"condition": a.Condition, "conditionVersion": a.ConditionVersion}, true)
	return fmt.Sprintf(`CHANGED=$(%s%s --output json)
if test -n "$CHANGED"; then
  az role assignment update --subscription %s --role-assignment "$CHANGED"
else
  WANTED=%s
  GOT=$(%s \
    --condition-version %s --condition "$WANTED" --query condition --output tsv)
  test "$GOT" = "$WANTED" || fail 'The role is assigned with another condition. Run this again in a minute.'
fi
`, a.list(principal), shell.Quote(".merge(@, `"+condition+"`) | [0]"), a.subscription(), shell.Quote(a.Condition), create, a.ConditionVersion)
}
