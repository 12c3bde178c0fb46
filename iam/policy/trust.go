package policy

import (
	"cmp"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

// Mode is how a trust policy names the roles that may assume its role.
type Mode string

// ByCondition names the accounts as principals, and the roles in a condition. The roles need not exist yet, and a role
// that is created again under the same name is trusted again. ByARN names the roles as principals. AWS stores their
// unique ids, so the roles must exist, and a role that is created again is not trusted.
const (
	ByCondition Mode = "condition"
	ByARN       Mode = "arn"
)

// TrustSpec describes who may assume a role, and under which conditions.
type TrustSpec struct {
	Mode             Mode     // empty: ByCondition
	Principals       []string // ARNs of the agents' roles in their own accounts
	ExternalID       string   // CLUSTER/GROUP; only for Principals, as are OrgID and AllowSessionTags
	Group            string   // session names must begin with it
	OrgID            string   // organization to which the principals must belong; empty: any
	SourceVPCEs      []string // VPC endpoints for STS that requests must use; none: no restriction. STS doesn't support aws:VpceAccount
	AllowSessionTags bool     // sessions may have any tags but those of isthmus
	AllowPodTags     bool     // sessions may have the tags that EKS Pod Identity passes on

	// Agents in other clouds assume the role with a token of their own identity, and need no AWS role.

	GoogleIDs       []string // unique ids of Google service accounts
	GoogleAudience  string   // of their tokens; empty: the constant of the same name
	AzureIdentities []string // TENANT/OBJECT of managed identities and other service principals
	AzureAudience   string   // of their tokens
	Account         string   // of the role; Azure's tokens need an identity provider for the tenant there
	Partition       string   // of the role; empty: aws

	// WithoutExternalID trusts the principals for every cluster and group. Use it only for servers that don't support
	// sts:ExternalId.
	WithoutExternalID bool
}

var (
	externalID = lazyregexp.New(`^[\w+=,.@:/-]{2,}$`)
	orgID      = lazyregexp.New(`^o-[a-z0-9]{10,32}$`)
	endpointID = lazyregexp.New(`^vpce-[0-9a-f]{8,17}$`)
)

func (s *TrustSpec) check() error {
	var c checks
	c.that(s.Mode == ByCondition || s.Mode == ByARN, "trust-mode", "%q: write condition or arn", s.Mode)
	c.that(len(s.Principals) > 0 || s.federated(), "principal", "is missing: name the agents' role, such as arn:aws:iam::222222222222:role/isthmus-agent-prod, "+
		"or their identity at another cloud (google-id or azure-identity)")
	for _, p := range s.Principals {
		c.name(roleARN, "principal", p, "arn:aws:iam::222222222222:role/isthmus-agent-prod")
	}
	s.checkFederated(&c)
	switch {
	case len(s.Principals) == 0 && s.federated():
		c.that(s.ExternalID == "", "external-id", "%q: only roles of AWS can name one, not identities of other clouds", s.ExternalID)
		c.that(s.OrgID == "", "org-id", "%q: identities of other clouds belong to no organization of AWS", s.OrgID)
	case s.WithoutExternalID:
		c.that(s.ExternalID == "", "external-id", "%q: it cannot be both required and left out", s.ExternalID)
	default:
		c.name(externalID, "external-id", s.ExternalID, "main/prod")
		c.that(len(s.ExternalID) <= 1224, "external-id", "has %d characters, but AWS allows 1224", len(s.ExternalID))
	}
	c.name(layoutName, "group", s.Group, "prod")
	if s.OrgID != "" {
		c.name(orgID, "org-id", s.OrgID, "o-a1b2c3d4e5")
	}
	for _, id := range s.SourceVPCEs {
		c.name(endpointID, "source-vpce", id, "vpce-0123456789abcdef0")
	}
	return c.err()
}

// Trust returns the trust policy of a role.
func Trust(s TrustSpec) (Document, error) {
	s.Mode = cmp.Or(s.Mode, ByCondition)
	s.wholeFederated()
	if err := s.check(); err != nil {
		return Document{}, err
	}
	var all []Statement
	if len(s.Principals) > 0 {
		all = s.roleStatements()
	}
	return fitsTrust(append(all, s.federatedStatements()...))
}

// ownTags matches the keys that begin with isthmus:. A session's tag replaces that of its role, on which access depends. IAM ignores letter
// case when it looks a tag up, but not when it compares keys, so the pattern has no letters.
const ownTags = "???????:*"

// podTags are the keys of the tags that EKS Pod Identity gives to a session, and to every session that begins from it.
var podTags = Strings{"eks-cluster-arn", "eks-cluster-name", "kubernetes-namespace", "kubernetes-pod-name", "kubernetes-pod-uid", "kubernetes-service-account"}

// roleStatements allow AWS roles to assume the role.
func (s *TrustSpec) roleStatements() []Statement {
	who := Conditions{}
	principals := sorted(s.Principals)
	accounts := principals
	if s.Mode == ByCondition {
		who["ArnEquals"] = map[string]Strings{"aws:PrincipalArn": AnyPath(principals...)} // it takes patterns, as ArnLike does
		accounts = nil
		for _, p := range principals {
			accounts = append(accounts, accountRoot(p))
		}
		accounts = sorted(accounts)
	}
	add := func(operator, key string, values ...string) {
		if who[operator] == nil {
			who[operator] = map[string]Strings{}
		}
		who[operator][key] = values
	}
	if s.OrgID != "" {
		add("StringEquals", "aws:PrincipalOrgID", s.OrgID)
	}
	if len(s.SourceVPCEs) > 0 {
		add("StringEquals", "aws:SourceVpce", sorted(s.SourceVPCEs)...)
	}
	tags := Statement{Sid: "SessionTags", Effect: "Allow", Principal: &Principal{AWS: accounts}, Action: Strings{"sts:TagSession"}, Condition: clone(who)}
	delete(tags.Condition, "ArnEquals") // it would take half of the room, and tags are of no use to those who can't assume the role
	if s.AllowSessionTags {
		tags.Condition["ForAllValues:StringNotLike"] = map[string]Strings{"aws:TagKeys": {ownTags}}
	} else {
		tags.Condition["ForAllValues:StringEquals"] = map[string]Strings{"aws:TagKeys": podTags}
	}
	if !s.WithoutExternalID {
		add("StringEquals", "sts:ExternalId", s.ExternalID)
	}
	add("StringLike", "sts:RoleSessionName", s.Group+"-*")
	all := []Statement{{Sid: "AgentGroup", Effect: "Allow", Principal: &Principal{AWS: accounts}, Action: Strings{"sts:AssumeRole"}, Condition: who}}
	if s.AllowSessionTags || s.AllowPodTags {
		all = append(all, tags)
	}
	return all
}

func clone(c Conditions) Conditions {
	out := Conditions{}
	for operator, keys := range c {
		out[operator] = map[string]Strings{}
		for key, values := range keys {
			out[operator][key] = values
		}
	}
	return out
}

// accountRoot returns the account of an ARN as a principal.
func accountRoot(arn string) string {
	parts := strings.SplitN(arn, ":", 6)
	return strings.Join(parts[:5], ":") + ":root"
}

// sorted returns the list in a fixed order, without duplicates.
func sorted(list []string) []string {
	out := slices.Clone(list)
	slices.Sort(out)
	return slices.Compact(out)
}
