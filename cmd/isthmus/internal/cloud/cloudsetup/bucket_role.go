package cloudsetup

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// BucketRole plans the role with which a group's agents use a share's bucket. It allows only that share and access, and trusts only them.
func BucketRole(f client.BucketRoleFacts, o Options) (*Plan, error) {
	spec, err := open.Parse(f.Share.Bucket)
	if err != nil {
		return nil, fmt.Errorf("the bucket of share %s: %w", f.Share.Name, err)
	}
	named := len(f.Share.Roles) > 0
	switch {
	case !spec.Remote():
		return nothing("The share is not at a cloud, so it has no roles."), nil
	case RoleName(f.Role().ARN) == BucketRoleName(f) && WithPath(f.Role().ARN, o.RolePath) != f.Role().ARN:
		const text = "the share names the role %s, whose path can't change: delete it at AWS if it exists, run isthmus share alter %s --remove-role %s/%s, and try again"
		return nil, fmt.Errorf(text, f.Role().ARN, f.Share.Name, f.Group, f.Access)
	case f.Access == string(iam.Table):
		return tableRole(f, o, spec)
	case named && !o.Repair:
		return nothing("The share has its role for %s already: %s.", f.Group, cmp.Or(f.Role().ARN, "none")), nil
	case f.Issued && !o.Repair:
		return nothing("The control plane issues tokens for the bucket, so %s needs no role there.", f.Group), nil
	case len(f.Agents) == 0:
		return waiting("The role at the bucket needs the id of the agents' identity, which is known when %s has joined.", f.Group), nil
	}
	who, unknown := agentsOf(f.Agents)
	if unknown != "" {
		return waiting("%s: create the role with isthmus iam trust and isthmus iam policy, and name it with --bucket-role.", unknown), nil
	}
	if spec.Scheme == "s3" {
		return awsBucketRole(f, o, layoutOf(f, o, spec), who)
	}
	return otherCloudsRole(f, o, spec, who)
}

// InKnownAccount is BucketRole for a bucket at S3 whose account is unknown. It creates nothing, because any credentials would do.
func InKnownAccount(f client.BucketRoleFacts, o Options) (*Plan, error) {
	p, err := BucketRole(f, o)
	if err == nil && !p.Empty() {
		p = needsAccount(f)
	}
	return p, err
}

func otherCloudsRole(f client.BucketRoleFacts, o Options, spec open.Spec, who []agent) (*Plan, error) {
	if spec.Scheme == "gs" {
		return googleBucketRole(f, o, layoutOf(f, o, spec), who)
	}
	return azureBucketRole(f, o, layoutOf(f, o, spec), spec.Azure.Account, who)
}

// layoutOf returns where the objects of a share are.
func layoutOf(f client.BucketRoleFacts, o Options, spec open.Spec) policy.Layout {
	l := policy.Layout{Bucket: spec.S3.Bucket, Prefix: spec.Prefix, Cluster: f.Cluster, Share: f.Share.Name, Group: f.Group}
	switch spec.Scheme {
	case "gs":
		l.Bucket = spec.GCS.Bucket
	case "azblob":
		l.Bucket = spec.Azure.Container
	default:
		l.Region, l.KMSKey = cmp.Or(spec.S3.Region, f.Share.Region), f.Share.KMSKey
		l.Account = cmp.Or(f.BucketAccount, spec.S3.BucketOwner, o.Account)
	}
	return l
}

// standbyOf returns the second bucket of a share at S3, or the zero value.
func standbyOf(share client.Share) (policy.Place, error) {
	share, paired := share.AtStandby()
	if !paired {
		return policy.Place{}, nil
	}
	spec, err := open.Parse(share.Bucket)
	if err != nil {
		return policy.Place{}, fmt.Errorf("the standby's bucket of share %s: %w", share.Name, err)
	}
	return policy.Place{Bucket: spec.S3.Bucket, Prefix: spec.Prefix, Region: cmp.Or(spec.S3.Region, share.Region), KMSKey: share.KMSKey}, nil
}

// agent is one identity of a group's agents.
type agent struct {
	cloud   string
	account string // at Azure the tenant
	name    string // ARN of a role, email address of a service account, or object id
	id      string // at Google the unique id
}

func (a agent) String() string {
	switch a.cloud {
	case client.CloudAWS:
		return "the role " + RoleName(a.name) + " of " + a.account
	case client.CloudGoogle:
		return "the service account " + a.name
	}
	return "the identity " + a.name + " of the tenant " + a.account
}

func describe(all []agent) string {
	names := make([]string, len(all))
	for i, a := range all {
		names[i] = a.String()
	}
	return strings.Join(names, " and ")
}

// agentsOf returns the identities that a cloud can be told to trust, or why the bindings don't name them.
func agentsOf(matches []client.Match) (all []agent, unknown string) {
	for _, m := range matches {
		arn := cmp.Or(m.ARN, m.Subject)
		part := strings.SplitN(arn, ":", 6)
		switch {
		case m.Method == identity.MethodAzure:
			all = append(all, agent{cloud: client.CloudAzure, account: m.Issuer, name: m.Subject})
		case m.Method == identity.MethodGoogle && m.UniqueID != "":
			all = append(all, agent{cloud: client.CloudGoogle, name: m.Subject, id: m.UniqueID})
		case m.Method == identity.MethodGoogle:
			return nil, "The binding of " + m.Subject + " has no unique id"
		case len(part) == 6 && strings.HasPrefix(part[5], "role/") && !strings.HasSuffix(arn, "*"):
			all = append(all, agent{cloud: client.CloudAWS, account: part[4], name: arn})
		default:
			return nil, "The agents log in as " + cmp.Or(arn, m.URI) + ", which is not one role of a cloud"
		}
	}
	return all, ""
}

// RoleName returns the name of an AWS role from its ARN, which can have a path before the name.
func RoleName(arn string) string { return arn[strings.LastIndex(arn, "/")+1:] }

// purpose says what a bucket's role is for. Names can be ambiguous, because their parts may contain hyphens.
func purpose(f client.BucketRoleFacts) string {
	return fmt.Sprintf("isthmus: cluster %s, share %s, group %s, %s", f.Cluster, f.Share.Name, f.Group, f.Access)
}

// longestRole is the longest name of a role at AWS.
const longestRole = 64

// BucketRoleName returns isthmus-CLUSTER-SHARE-GROUP-ACCESS. If that is too long, it shortens the share first, so that the name still fits
// policy.GroupRoles.
func BucketRoleName(f client.BucketRoleFacts) string {
	before, after := "isthmus-"+f.Cluster+"-", "-"+f.Group+"-"+f.Access
	return shorten(before+shorten(f.Share.Name, max(longestRole-len(before)-len(after), 10))+after, longestRole)
}
