package cloudsetup

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/clouds/cloudpolicy"
)

// azureIssuer returns the issuer of a tenant's tokens for policy.AzureAudience.
func azureIssuer(tenant string) string {
	return "https://login.microsoftonline.com/" + tenant + "/v2.0"
}

// AzureIdentity returns the name of the managed identity of a group's agents.
func AzureIdentity(group string) string {
	return "isthmus-agent-" + strings.ReplaceAll(group, ".", "-")
}

// azureAgents plans the managed identity of an invited tenant's agents, and the app that stands for the control plane.
func azureAgents(offer client.Offer, o Options) *Plan {
	if o.ResourceGroup == "" {
		return waiting("The agents need a managed identity: name a resource group for it with --resource-group. If they have one, run this command on their machine.")
	}
	tenant, name, app := offer.Invitation.Account.ID, AzureIdentity(offer.Invitation.Grant.Group), "isthmus-"+offer.Cluster
	login, forAWS := offer.AzureAudience, offer.AzureAudience+"/aws"
	p := &Plan{Where: "your tenant " + tenant, Creates: []string{
		"managed identity " + name + " in the resource group " + o.ResourceGroup + ", which has no permissions",
		"app " + app + ", for which it gets tokens. The app has no secret and no permissions",
	}}
	var s script
	s.line(`test "$(az account show --query tenantId --output tsv)" = %s || { echo %s >&2; exit 1; }`, tenant, "These commands are for tenant "+tenant)
	s.line("APP=$(az ad app list --identifier-uri %s --query '[].appId' --output tsv)", login)
	// az ad app create changes an app that has the same display name.
	s.line(`test -n "$APP" || APP=$(az ad app create --display-name %s --sign-in-audience AzureADMyOrg --identifier-uris %s %s --query appId --output tsv)`,
		app+"-"+digest(login), login, forAWS)
	s.line(`az ad sp show --id "$APP" >/dev/null 2>&1 || az ad sp create --id "$APP"`)
	if o.Subscription == "" {
		s.line("az identity create --resource-group %s --name %s", o.ResourceGroup, name)
	} else {
		s.line("az identity create --subscription %s --resource-group %s --name %s", o.Subscription, o.ResourceGroup, name)
	}
	var t resources
	t.add(label(app), "resource \"azuread_application\" \"LABEL\" {\ndisplay_name = %s\nidentifier_uris = [%s, %s]\n}", app+"-"+digest(login), login, forAWS)
	t.add(label(app), "resource \"azuread_service_principal\" \"LABEL\" {\nclient_id = azuread_application.LABEL.client_id\n}")
	t.managedIdentity(name, o.ResourceGroup)
	p.script, p.terraform = s.String(), t.String()
	p.byScript("az", client.ShareRole{})
	return p
}

func (r *resources) managedIdentity(name, resourceGroup string) {
	r.add(label(name), "data \"azurerm_resource_group\" \"LABEL\" {\nname = %s\n}", resourceGroup)
	r.add(label(name), "resource \"azurerm_user_assigned_identity\" \"LABEL\" {\nname = %s\nresource_group_name = data.azurerm_resource_group.LABEL.name\n"+
		"location = data.azurerm_resource_group.LABEL.location\n}", name)
}

// azureBucketRole plans an application in the storage account's tenant, which trusts the agents' tokens.
func azureBucketRole(f client.BucketRoleFacts, o Options, l policy.Layout, storageAccount string, who []agent) (*Plan, error) {
	if o.Subscription == "" || o.ResourceGroup == "" {
		return waiting("The role at the bucket is an application: name the storage account's --subscription and --resource-group."), nil
	}
	const member = "00000000-0000-0000-0000-000000000000" // stands for the object id, which only Azure knows
	permissions, err := cloudpolicy.NewAzure(cloudpolicy.Spec{
		Role: iam.Role(f.Access), Layout: l, Tables: f.Tables, Member: member, Account: storageAccount, Subscription: o.Subscription, ResourceGroup: o.ResourceGroup,
	})
	if err != nil {
		return nil, fmt.Errorf("write the permissions for share %s: %w", f.Share.Name, err)
	}
	name := bucketRoleName(f) + "-" + digest(purpose(f), storageAccount)
	p := &Plan{Where: "your subscription " + o.Subscription, Creates: []string{fmt.Sprintf("application %s, which only %s may use", name, describe(who))}}
	var s script
	var t resources
	// Anybody in a tenant may register an app with this name, so only the caller's own ones count.
	s.line(`APP=$(az ad app list --show-mine --query %s --output tsv)`, "[?displayName=='"+name+"'].appId | [0]")
	s.line(`test -n "$APP" || APP=$(az rest --method post --url https://graph.microsoft.com/v1.0/applications --body %s --query appId --output tsv)`,
		`{"displayName":"`+name+`","signInAudience":"AzureADMyOrg"}`)
	s.line(`MEMBER=$(az ad sp show --id "$APP" --query id --output tsv 2>/dev/null || az ad sp create --id "$APP" --query id --output tsv)`)
	s.WriteString(strings.NewReplacer("principalId=='"+member, "principalId=='$MEMBER", "--assignee-object-id "+member, `--assignee-object-id "$MEMBER"`).Replace(permissions.Commands()))
	t.add(label(name), "resource \"azuread_application\" \"LABEL\" {\ndisplay_name = %s\n}", name)
	t.add(label(name), "resource \"azuread_service_principal\" \"LABEL\" {\nclient_id = azuread_application.LABEL.client_id\n}")
	t.WriteString("\n" + strings.NewReplacer(`"`+member+`"`, "azuread_service_principal."+label(name)+".object_id", "_"+member, "_"+label(name)).Replace(permissions.HCL()))
	for _, a := range who {
		issuer, subject := azureIssuer(a.account), a.name
		switch {
		case a.cloud == client.CloudGoogle:
			issuer, subject = identity.GoogleIssuer, a.id
		case a.cloud == client.CloudAWS && o.AWSIssuer == "":
			return waiting("Azure must know the issuer of account %s: its administrator gets it from aws iam enable-outbound-web-identity-federation, and you name it with --aws-issuer.", a.account), nil
		case a.cloud == client.CloudAWS:
			issuer = o.AWSIssuer
		}
		credential := "agents-" + digest(issuer, subject)
		parameters, err := json.Marshal(map[string]any{"name": credential, "issuer": issuer, "subject": subject, "audiences": []string{policy.AzureAudience}})
		if err != nil {
			return nil, fmt.Errorf("write the federated credential for %s: %w", a, err)
		}
		s.line(`az ad app federated-credential show --id "$APP" --federated-credential-id %s >/dev/null 2>&1 ||`, credential)
		s.line(`  az ad app federated-credential create --id "$APP" --parameters %s`, string(parameters))
		t.add(label(name), "resource \"azuread_application_federated_identity_credential\" \"LABEL_"+label(credential)+"\" {\napplication_id = azuread_application.LABEL.id\n"+
			"display_name = %s\nissuer = %s\nsubject = %s\naudiences = [%s]\n}", credential, issuer, subject, policy.AzureAudience)
	}
	s.line(`ROLE=$APP,$(az account show --subscription %s --query tenantId --output tsv)`, o.Subscription)
	p.script, p.terraform = s.String(), t.String()
	p.registers(f, label(name), `"${azuread_application.`+label(name)+`.client_id},${azuread_service_principal.`+label(name)+`.application_tenant_id}"`)
	p.byScript("az", client.ShareRole{Group: f.Group, Role: f.Access})
	return p, nil
}
