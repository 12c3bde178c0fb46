package cloudsetup

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// awsRole is a role with its inline policies.
type awsRole struct {
	partition, account string // account: empty if the credentials decide
	name, description  string
	path               string          // of a new role; empty: /
	named              string          // its ARN, if a share or a binding names it already
	trust              policy.Document // without statements: the role must exist, and its trust stays
	// shared: the role may have other uses. If it exists, its trust only gains the last statement. Otherwise the role must have this
	// description, and its trust is replaced.
	shared       bool
	policyName   string
	policy       policy.Document // without statements: none
	providers    []awsProvider
	tags         map[string]string
	untagged     string            // what to say if the caller may not tag the role; empty: the role is useless without its tags
	boundary     string            // ARN of its permissions boundary; empty: as it is
	ownTags      map[string]string // those of tags that the user has named
	model        string            // name of the role from which a new one inherits; empty: none
	notInherited string            // after createRole: why the role may lack what its model has

	reopens bool // no share names it, so nothing would tell that a revocation has closed it
	existed bool // after putRole

	// Of a table role.
	keepsTrust bool            // if it exists
	gainsLast  bool            // a trust that it keeps gains the last statement
	itself     policy.Document // lets it assume itself. It is a policy of its own, so that it stays for as long as the trust does
}

// RevokedPolicy is the name of the inline policy that denies a role everything.
const RevokedPolicy = "IsthmusRevoked"

type inlinePolicy struct{ name, text string }

func (r awsRole) policies() (all []inlinePolicy) {
	if len(r.policy.Statement) > 0 {
		all = append(all, inlinePolicy{r.policyName, r.policy.JSON()})
	}
	if len(r.itself.Statement) > 0 {
		all = append(all, inlinePolicy{"isthmus-self", r.itself.JSON()})
	}
	return all
}

// awsProvider lets roles trust the tokens of an issuer.
type awsProvider struct{ url, audience string }

func (r awsRole) arn() string {
	return "arn:" + r.partition + ":iam::" + r.account + ":role" + cmp.Or(r.path, "/") + r.name
}

// roleAtBucket returns a share's role for a group, without its trust and its policy.
func roleAtBucket(f client.BucketRoleFacts, o Options, l policy.Layout) awsRole {
	return awsRole{
		partition: cmp.Or(policy.PartitionOf(l.Region), "aws"), account: l.Account, name: BucketRoleName(f), description: purpose(f), policyName: "isthmus",
		path: cmp.Or(pathOf(f.Role().ARN), o.RolePath), model: "isthmus-" + f.Cluster + "-control", reopens: f.Role().ARN == "",
	}
}

func (r awsRole) providerARN(p awsProvider) string {
	return "arn:" + r.partition + ":iam::" + r.account + ":oidc-provider/" + strings.TrimPrefix(p.url, "https://")
}

func awsBucketRole(f client.BucketRoleFacts, o Options, l policy.Layout, who []agent) (*Plan, error) {
	r := roleAtBucket(f, o, l)
	if have := f.Role().ARN; have != "" && RoleName(have) != r.name {
		return nothing("The share names the role %s, which isthmus has not created: compare it with isthmus iam trust and isthmus iam policy.", have), nil
	}
	trust := policy.TrustSpec{Group: f.Group, Account: r.account, Partition: r.partition, AllowPodTags: true} // the agents may run anywhere
	for _, a := range who {
		if a.cloud == client.CloudAWS {
			trust.Principals, trust.ExternalID = append(trust.Principals, a.name), f.Cluster+"/"+f.Group
		} else if !r.trustElsewhere(&trust, a, f) {
			return needsAccount(f), nil
		}
	}
	var err error
	if r.trust, err = policy.Trust(trust); err != nil {
		return nil, fmt.Errorf("write the trust policy of role %s: %w", r.name, err)
	}
	l.Partition = r.partition
	if l.Standby, err = standbyOf(f.Share); err != nil {
		return nil, err
	}
	if r.policy, err = policy.Permission(iam.Role(f.Access), l); err != nil {
		return nil, fmt.Errorf("write the policy of role %s: %w", r.name, err)
	}
	r.tags = map[string]string{policy.AccessTag: l.AccessTagValue(iam.Role(f.Access))}
	if l.KMSKey == "" {
		r.untagged = fmt.Sprintf("The role %s lacks the tag %s, because you lack iam:TagRole. A bucket with a KMS key or a list of data roles refuses it. "+
			"Somebody who may tag roles can add it with: %s", r.name, policy.AccessTag, RoleCommand(f.Share.Name, f.Group, f.Access))
	}
	p := r.bucketPlan(f, o, trust.ExternalID, "which only "+describe(who)+" may use")
	if len(trust.Principals) > 0 {
		p.Needs = r.agentsNeed(f)
	}
	return p, nil
}

// agentsNeed says that the trust of a bucket's role is not enough.
func (r awsRole) agentsNeed(f client.BucketRoleFacts) string {
	if r.account = cmp.Or(r.account, "ACCOUNT"); strings.HasSuffix(r.name, "-"+f.Group+"-"+f.Access) { // a very long name ends with a digest
		r.name = policy.GroupRoles(f.Cluster, f.Group, iam.Role(f.Access))
	}
	return "The agents' own role needs sts:AssumeRole for it. If neither joining nor later_shares_of in Terraform has allowed that, add:\n" +
		"    isthmus iam source-policy --assume-role " + shell.Quote(r.arn())
}

// trustElsewhere adds an identity of Google or Azure to a trust. It returns false if that needs the role's account, which is not known.
func (r *awsRole) trustElsewhere(trust *policy.TrustSpec, a agent, f client.BucketRoleFacts) bool {
	if a.cloud == client.CloudGoogle {
		trust.GoogleIDs = append(trust.GoogleIDs, a.id)
		return true
	}
	trust.AzureIdentities, trust.AzureAudience = append(trust.AzureIdentities, a.account+"/"+a.name), f.AzureAudience+"/aws"
	if p := (awsProvider{"https://sts.windows.net/" + a.account + "/", trust.AzureAudience}); !slices.Contains(r.providers, p) {
		r.providers = append(r.providers, p)
	}
	return r.account != ""
}

func needsAccount(f client.BucketRoleFacts) *Plan {
	return lacking("The role needs the id of the bucket's account: name it with isthmus share alter %s --account ID.", f.Share.Name)
}

// bucketPlan returns the plan for a role that a share names. uses says who may use it.
func (r awsRole) bucketPlan(f client.BucketRoleFacts, o Options, externalID, uses string) *Plan {
	p := r.plan(o, client.ShareRole{Group: f.Group, Role: f.Access, ExternalID: externalID})
	for _, provider := range r.providers {
		p.Creates = append(p.Creates, "identity provider for "+provider.url)
	}
	p.Creates = append(p.Creates, "role "+r.name+", "+uses+r.inheritance())
	if r.account == "" {
		p.script += "ROLE=$(aws iam get-role --role-name " + shell.Quote(r.name) + " --query Role.Arn --output text)\n"
		p.registers(f, label(r.name), "aws_iam_role."+label(r.name)+".arn")
	} else {
		p.Role = client.ShareRole{Group: f.Group, Role: f.Access, ARN: r.arn(), ExternalID: externalID}
	}
	return p
}

// awsAgents plans the role of an invited account's agents. caller is the ARN of the person who joins, as STS reports it.
func awsAgents(offer client.Offer, o Options, arn, caller string) (*Plan, error) {
	account, group := offer.Invitation.Account, offer.Invitation.Grant.Group
	r := awsRole{
		partition: cmp.Or(account.Partition, "aws"), account: account.ID, name: RoleName(arn), named: arn, description: "isthmus: agents of group " + group, shared: true,
		policyName: shorten("isthmus-"+offer.Cluster+"-"+offer.Invitation.Name, 128), path: o.RolePath,
	}
	uses := "which has no permissions"
	source := policy.SourceSpec{Azure: offer.BucketKind == "azblob" && (offer.Invitation.BucketRole != "" || !offer.Issued)}
	if source.Azure {
		uses = "which may only get tokens for Azure"
	}
	if bucketRole := offer.Invitation.BucketRole; offer.BucketKind == "s3" && bucketRole != "" {
		source.Roles = []string{bucketRole}
		uses = "which may only use the role " + RoleName(bucketRole)
	}
	if source.Azure || len(source.Roles) > 0 {
		var err error
		if r.policy, err = policy.Source(source); err != nil {
			return nil, fmt.Errorf("write the policy of role %s: %w", r.name, err)
		}
	}
	// Roles that the other account creates for later requests then work at once. Their trust decides who may assume them.
	if owner, _, _ := strings.Cut(offer.Invitation.BucketRole, ":role/"); len(source.Roles) > 0 && !strings.HasSuffix(owner, ":"+account.ID) {
		assume := &r.policy.Statement[0]
		for _, access := range []iam.Role{iam.Produce, iam.Fetch, iam.Jobs} {
			assume.Resource = append(assume.Resource, owner+":role"+pathOf(offer.Invitation.BucketRole)+policy.GroupRoles(offer.Cluster, group, access))
		}
		uses += ", and those that its account gives " + group + " later"
	}
	creates, summary := fmt.Sprintf("role %s, %s", r.name, uses), "the IAM role "+r.name
	var ignored string
	if strings.HasPrefix(r.name, "isthmus-agent-") {
		r.trust = agentsTrust(r, caller)
		creates += ". You, EC2, ECS and EKS may assume it"
	} else { // an operator has bound it, and its trust is not ours to change
		summary = "a policy for the role " + r.name
		creates = summary + ", " + strings.Replace(uses, "which may only", "which lets it", 1)
		if o.PermissionsBoundary != "" || len(o.RoleTags) > 0 {
			ignored = ". --permissions-boundary and --role-tag are not applied, because isthmus has not created the role"
		}
	}
	if len(r.trust.Statement)+len(r.policy.Statement) == 0 {
		return nothing("The agents have their role already: %s%s.", r.name, ignored), nil
	}
	p := r.plan(o, client.ShareRole{})
	p.Creates, p.Summary = []string{creates + ignored}, summary+" in "+account.ID+ignored
	return p, nil
}

// agentsTrust lets the account's machines and the caller assume the agents' role.
func agentsTrust(r awsRole, caller string) policy.Document {
	root := "arn:" + r.partition + ":iam::" + r.account + ":"
	callers := policy.Strings{caller}
	if _, session, ok := strings.Cut(caller, ":assumed-role/"); ok {
		name, _, _ := strings.Cut(session, "/")
		callers = slices.DeleteFunc(policy.AnyPath(root+"role/"+name), isSignOnRoleWithoutPath)
	}
	return policy.Document{Version: "2012-10-17", Statement: []policy.Statement{
		{ // one statement for all services, because people need the rest of the policy's 2,048 characters
			Sid: "Machines", Effect: "Allow", Action: policy.Strings{"sts:AssumeRole", "sts:TagSession"}, // EKS tags its sessions
			Principal: &policy.Principal{Service: policy.Strings{"ec2.amazonaws.com", "ecs-tasks.amazonaws.com", "pods.eks.amazonaws.com"}},
			Condition: policy.Conditions{"StringEqualsIfExists": {"aws:SourceAccount": {r.account}}}, // AWS documents the key for ECS and EKS, but not for EC2
		},
		{
			Sid: "Joined" + digest(callers...), Effect: "Allow", Action: policy.Strings{"sts:AssumeRole"}, Principal: &policy.Principal{AWS: policy.Strings{root + "root"}},
			Condition: policy.Conditions{"ArnLike": {"aws:PrincipalArn": callers}},
		},
	}}
}

// plan returns a plan without Creates. role is what Apply returns, with the ARN.
func (r awsRole) plan(o Options, role client.ShareRole) *Plan {
	if !r.shared || len(r.trust.Statement) > 0 { // a role that an operator has bound may have uses that a boundary would end
		r.boundary, r.ownTags = o.PermissionsBoundary, o.RoleTags
		tags := map[string]string{}
		maps.Copy(tags, r.ownTags)
		maps.Copy(tags, r.tags)
		r.tags = tags
	}
	p := &Plan{Where: strings.TrimSpace("your account " + r.account), script: r.script(), terraform: r.terraform()}
	p.apply = func(ctx context.Context) (_ client.ShareRole, err error) {
		role.ARN, p.Lacks, err = r.create(ctx, o)
		return role, err
	}
	return p
}

func (r awsRole) terraform() string {
	var t resources
	if note := PathsLeftOut(r.trust); note != "" {
		t.WriteString("# " + note + "\n")
	}
	for _, p := range r.providers {
		t.add("isthmus_"+digest(p.url), "resource \"aws_iam_openid_connect_provider\" \"LABEL\" {\nurl = %s\nclient_id_list = [%s]\n}", p.url, p.audience)
	}
	role := "aws_iam_role." + label(r.name)
	settings := r.terraformSettings(&t)
	if len(r.trust.Statement) > 0 {
		t.add(label(r.name), "resource \"aws_iam_role\" \"LABEL\" {\nname = %s\ndescription = %s\nassume_role_policy = %s", r.name, r.description, r.trust.JSON())
		t.WriteString(settings + "}\n")
	} else {
		if settings != "" {
			t.WriteString("# Give the role these, or name its readers with --principal to get its whole resource:\n# " + strings.ReplaceAll(strings.TrimSpace(settings), "\n", "\n# ") + "\n")
		}
		t.add(label(r.name), "data \"aws_iam_role\" \"LABEL\" {\nname = %s\n}", r.name)
		role = "data." + role
	}
	for _, p := range r.policies() {
		t.add(label(r.name+"_"+p.name), "resource \"aws_iam_role_policy\" \"LABEL\" {\nname = %s\nrole = "+role+".name\npolicy = %s\n}", p.name, p.text)
	}
	return t.String()
}
