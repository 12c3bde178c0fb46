package cloudsetup

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/cloudpolicy"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/iam/policy"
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
	p.Summary = "the managed identity " + name + " and the app " + app + " in " + tenant
	s := newCloudScript()
	s.line("TENANT=$(az account show --query tenantId --output tsv)")
	s.line(`test "$TENANT" = %s || fail %s`, tenant, "These commands are for tenant "+tenant)
	s.line("APP=$(az ad app list --identifier-uri %s --query '[].appId' --output tsv)", login)
	// az ad app create changes an app that has the same display name.
	s.line(`test -n "$APP" || APP=$(az ad app create --display-name %s --sign-in-audience AzureADMyOrg --identifier-uris %s %s --query appId --output tsv)`,
		app+"-"+digest(login), login, forAWS)
	s.servicePrincipal()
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
		return lacking("The role at the bucket is an application: name the storage account's --subscription and --resource-group."), nil
	}
	const member = "00000000-0000-0000-0000-000000000000" // stands for the object id, which only Azure knows
	permissions, err := cloudpolicy.NewAzure(cloudpolicy.Spec{
		Role: iam.Role(f.Access), Layout: l, Tables: f.Tables, Member: member, Account: storageAccount, Subscription: o.Subscription, ResourceGroup: o.ResourceGroup,
	})
	if err != nil {
		return nil, fmt.Errorf("write the permissions for share %s: %w", f.Share.Name, err)
	}
	// Clusters of one name may share a storage account. The name of earlier versions stays the label, or Terraform would replace the app.
	name := BucketRoleName(f) + "-" + digest(purpose(f), storageAccount, l.Bucket, l.Prefix)
	former := BucketRoleName(f) + "-" + digest(purpose(f), storageAccount)
	var skipped []string
	if keepsTrust(f, o) && o.AWSIssuer == "" {
		who = slices.DeleteFunc(slices.Clone(who), func(a agent) bool {
			if a.cloud == client.CloudAWS {
				skipped = append(skipped, noNewTrust(a.String(), "That needs --aws-issuer."))
			}
			return a.cloud == client.CloudAWS
		})
	}
	p := &Plan{Where: "your subscription " + o.Subscription, Creates: []string{"application " + name + ", " + usedBy(f, o, who)}, skipped: skipped}
	s, t := newCloudScript(), resourcesFor(f, o)
	t.add(label(former), "resource \"azuread_application\" \"LABEL\" {\ndisplay_name = %s\n}", name)
	t.add(label(former), "resource \"azuread_service_principal\" \"LABEL\" {\nclient_id = azuread_application.LABEL.client_id\n}")
	t.WriteString("\n" + strings.NewReplacer(`"`+member+`"`, "azuread_service_principal."+label(former)+".object_id", "_"+member, "_"+label(former)).Replace(permissions.HCL()))
	s.line("TENANT=$(az account show --subscription %s --query tenantId --output tsv)", o.Subscription)
	s.line("CURRENT=$(az account show --query tenantId --output tsv)") // az ad takes no subscription
	s.line(`test "$CURRENT" = "$TENANT" || fail %s`, "The application belongs in the storage account's tenant. First run: az account set --subscription "+o.Subscription)
	var names []string
	var trust script
	for _, a := range who {
		issuer, subject := azureIssuer(a.account), a.name
		switch {
		case a.cloud == client.CloudGoogle:
			issuer, subject = identity.GoogleIssuer, a.id
		case a.cloud == client.CloudAWS && o.AWSIssuer == "":
			return lacking("Azure must know the issuer of account %s: its administrator gets it from aws iam enable-outbound-web-identity-federation, and you name it with --aws-issuer.", a.account), nil
		case a.cloud == client.CloudAWS:
			issuer = o.AWSIssuer
		}
		credential := "agents-" + digest(issuer, subject)
		parameters, err := json.Marshal(map[string]any{"name": credential, "issuer": issuer, "subject": subject, "audiences": []string{policy.AzureAudience}})
		if err != nil {
			return nil, fmt.Errorf("write the federated credential for %s: %w", a, err)
		}
		names = append(names, credential)
		remark, precondition := "", ""
		if a.cloud == client.CloudAzure { // Azure accepts such a credential, and refuses only its tokens
			why := OtherTenant(a.account, f.Access)
			if tenants := neededTenants(f, o, who, a); len(tenants) > 0 {
				s.line(`has %s "$TENANT" || fail %s`, strings.Join(tenants, " "), why)
				precondition = fmt.Sprintf("\nlifecycle {\nprecondition {\ncondition = contains(split(\" \", %q), azuread_service_principal.LABEL.application_tenant_id)\n"+
					"error_message = %q\n}\n}\n", strings.Join(tenants, " "), why)
			} else {
				remark = "# " + why + "\n"
			}
			if f.Access == string(iam.Table) {
				trust.line(`test "$TENANT" = %s ||`, a.account)
				trust.note("The role doesn't trust " + a.String() + ". " + why)
				trust.line(`test "$TENANT" != %s ||`, a.account)
			}
		}
		trust.line(`has "$TRUSTED" %s ||`, credential)
		trust.line(`  patiently az ad app federated-credential create --id "$APP" --parameters %s`, string(parameters))
		t.add(label(former), remark+"resource \"azuread_application_federated_identity_credential\" \"LABEL_"+label(credential)+"\" {\napplication_id = azuread_application.LABEL.id\n"+
			"display_name = %s\nissuer = %s\nsubject = %s\naudiences = [%s]\n"+precondition+"}", credential, issuer, subject, policy.AzureAudience)
	}
	s.WriteString(permissions.Define()) // first, because it is what most people may not do
	s.application(f, name, former, permissions.Assignment)
	s.servicePrincipal()
	// Who loses trust never gets the new permissions, and who gains it never gets the old ones.
	s.line(`TRUSTED=$(patiently az ad app federated-credential list --id "$APP" --query '[].name' --output tsv)`)
	if !keepsTrust(f, o) {
		s.line(`for NAME in $(echo "$TRUSTED"); do`)
		s.line(`  has %s "$NAME" || az ad app federated-credential delete --id "$APP" --federated-credential-id "$NAME"`, strings.Join(names, " "))
		s.line("done")
	}
	s.WriteString(strings.NewReplacer("principalId=='"+member, "principalId=='$MEMBER", "--assignee-object-id "+member, `--assignee-object-id "$MEMBER"`).Replace(permissions.Assign()))
	s.WriteString(trust.String())
	s.line("ROLE=$APP,$TENANT")
	p.script, p.terraform = s.String(), t.String()
	p.registers(f, label(former), `"${azuread_application.`+label(former)+`.client_id},${azuread_service_principal.`+label(former)+`.application_tenant_id}"`)
	p.byScript("az", client.ShareRole{Group: f.Group, Role: f.Access})
	return p, nil
}

// neededTenants returns the tenants of which the storage account's must be one, if the role is for an identity of Azure. Agents need their
// own. A table role needs only somebody to trust, because the catalog can serve the others. None: any tenant will do.
func neededTenants(f client.BucketRoleFacts, o Options, who []agent, a agent) (tenants []string) {
	if f.Access != string(iam.Table) {
		return []string{a.account}
	}
	for _, other := range who {
		if other.cloud != client.CloudAzure || keepsTrust(f, o) {
			return nil
		}
		tenants = append(tenants, other.account)
	}
	return slices.Compact(slices.Sorted(slices.Values(tenants)))
}

// OtherTenant says what a tenant needs to use a storage account in another one.
func OtherTenant(tenant, access string) string {
	way := "the control plane needs --issue-bucket-tokens, and the share no role for this group"
	if access == string(iam.Table) {
		way = "its engines can read only with the credentials of isthmus catalog"
	}
	return "An application can't trust managed identities of another tenant. Unless the storage account is in the tenant " + tenant + ", " + way + "."
}

// application sets APP to the one application with a name that has a role's assignment, and creates it if the name is free. Anybody in a
// tenant may register an app with any name and any owner. So one counts only if the share names it, or if it has the assignment.
// It may also have the former name, which other clusters may use too.
func (s *script) application(f client.BucketRoleFacts, name, former string, role cloudpolicy.AzureAssignment) {
	s.line("APPS=$(az ad app list --filter %s --query '[].appId' --output tsv)", "displayName eq '"+name+"'")
	s.line("FORMER=$(az ad app list --filter %s --query '[].appId' --output tsv)", "displayName eq '"+former+"'")
	s.line("APP=")
	if have := f.Role().ARN; have != "" {
		s.line(`if has "$APPS $FORMER" %s; then APP=%[1]s; fi`, have)
		if f.Access == string(iam.Table) { // it would keep its access beside a new one
			s.line(`test -n "$APP" || fail %s`, "The share names "+have+", which isthmus has not created. Give it the permissions that isthmus iam policy --cloud azure "+
				"--role table prints. If it is gone, first run: "+RoleCommand(f.Share.Name, f.Group, f.Access)+" --bucket-role none")
		}
	}
	s.line(`for OTHER in $(echo "$APPS $FORMER"); do`)
	s.line(`  test "$OTHER" != "$APP" || continue`)
	s.line(`  MEMBER=$(az ad sp list --filter "appId eq '$OTHER'" --query '[].id' --output tsv)`)
	s.WriteString("  HELD=$(" + role.IDOf("$MEMBER") + ")\n")
	s.line(`  test -n "$HELD" || continue`)
	s.line(`  if test -z "$APP"; then APP=$OTHER; else az role assignment delete --ids "$HELD"; fi`)
	s.line("done")
	s.line(`test -n "$APP" || test -z "$APPS" || fail %s "$APPS." %s`, "An application has the name "+name+" and no access, so anybody may have made it:",
		"Delete it with az ad app delete --id ID, and run this again.")
	// az ad app create would change an app that has got the name since.
	s.line(`test -n "$APP" || APP=$(az rest --method post --url https://graph.microsoft.com/v1.0/applications --body %s --query appId --output tsv)`,
		`{"displayName":"`+name+`","signInAudience":"AzureADMyOrg"}`)
}

// servicePrincipal sets MEMBER to the object id of the service principal of APP, and creates it if necessary.
func (s *script) servicePrincipal() {
	s.line(`MEMBER=$(az ad sp list --filter "appId eq '$APP'" --query '[].id' --output tsv)`)
	s.line(`test -n "$MEMBER" || MEMBER=$(patiently az ad sp create --id "$APP" --query id --output tsv)`)
}
