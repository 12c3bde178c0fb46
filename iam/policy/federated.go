package policy

import (
	"cmp"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

// GoogleAudience is the audience of Google's tokens for STS, unless a TrustSpec names another. Other services refuse such a token, and
// STS refuses those for other services.
const GoogleAudience = "sts.amazonaws.com"

var (
	googleID      = lazyregexp.New(`^[0-9]{1,64}$`)
	azureIdentity = lazyregexp.New(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)
	audience      = lazyregexp.New(`^[\w+=,.@:/~-]{1,255}$`)
)

// federated reports whether identities of other clouds may assume the role.
func (s *TrustSpec) federated() bool { return len(s.GoogleIDs)+len(s.AzureIdentities) > 0 }

// wholeFederated sets the defaults, and writes ids as the tokens have them.
func (s *TrustSpec) wholeFederated() {
	s.GoogleAudience = cmp.Or(s.GoogleAudience, GoogleAudience)
	s.Partition = cmp.Or(s.Partition, "aws")
	s.AzureIdentities = slices.Clone(s.AzureIdentities)
	for i, id := range s.AzureIdentities {
		s.AzureIdentities[i] = strings.ToLower(id)
	}
}

func (s *TrustSpec) checkFederated(c *checks) {
	for _, id := range s.GoogleIDs {
		c.that(googleID.MatchString(id), "google-id",
			"%q: write the unique id of the service account, which gcloud iam service-accounts describe EMAIL --format 'value(uniqueId)' prints", id)
	}
	c.that(audience.MatchString(s.GoogleAudience), "google-audience", "%q: write one like %s", s.GoogleAudience, GoogleAudience)
	if len(s.AzureIdentities) == 0 {
		return
	}
	for _, id := range s.AzureIdentities {
		c.that(azureIdentity.MatchString(id), "azure-identity", "%q: write TENANT/OBJECT, the tenant's id and the object id (principal id) of the managed identity", id)
	}
	c.that(audience.MatchString(s.AzureAudience), "azure-audience", "%q: write the URI for AWS of the app whose tokens the agents use, such as api://APP-ID/aws", s.AzureAudience)
	c.name(accountID, "account", s.Account, "111111111111")
	c.that(slices.Contains(Partitions(), s.Partition), "partition", "%q: write %s", s.Partition, strings.Join(Partitions(), ", "))
}

// federatedStatements allow each identity to begin sessions, but only with a token for the right audience.
//
// The condition key accounts.google.com:aud isn't used: it has the authorized party of the token, which is the service account's unique
// id or its email address, depending on where the token comes from. The subject is always the unique id.
func (s *TrustSpec) federatedStatements() (all []Statement) {
	add := func(sid, provider, issuer, audienceKey, audience string, subjects []string) {
		exact := map[string]Strings{issuer + ":sub": subjects, issuer + ":" + audienceKey: {audience}}
		if len(s.SourceVPCEs) > 0 {
			exact["aws:SourceVpce"] = sorted(s.SourceVPCEs)
		}
		all = append(all, Statement{
			Sid: sid, Effect: "Allow", Principal: &Principal{Federated: Strings{provider}}, Action: Strings{"sts:AssumeRoleWithWebIdentity"},
			Condition: Conditions{"StringEquals": exact, "StringLike": {"sts:RoleSessionName": {s.Group + "-*"}}},
		})
	}
	if len(s.GoogleIDs) > 0 {
		const google = "accounts.google.com"
		add("GoogleAgents", google, google, "oaud", s.GoogleAudience, sorted(s.GoogleIDs))
	}
	objects := map[string][]string{}
	var tenants []string
	for _, id := range sorted(s.AzureIdentities) {
		tenant, object, _ := strings.Cut(id, "/")
		if objects[tenant] == nil {
			tenants = append(tenants, tenant)
		}
		objects[tenant] = append(objects[tenant], object)
	}
	for _, tenant := range tenants {
		issuer := "sts.windows.net/" + tenant + "/"
		provider := "arn:" + s.Partition + ":iam::" + s.Account + ":oidc-provider/" + issuer
		add("AzureAgents"+strings.ReplaceAll(tenant, "-", ""), provider, issuer, "aud", s.AzureAudience, objects[tenant])
	}
	return all
}
