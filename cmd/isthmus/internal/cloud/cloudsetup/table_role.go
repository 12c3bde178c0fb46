package cloudsetup

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// tableRole plans the role with which a group's engines read tables. It has the topics and ends of the group's grants, so it is planned
// again even if the share names it.
func tableRole(f client.BucketRoleFacts, o Options, spec open.Spec) (*Plan, error) {
	if have := f.Role().ARN; len(f.Tables) == 0 && have != "" && spec.Scheme != "s3" {
		return waiting("The grants of %s for tables have expired, but its role works until its own expiry. Renew one with isthmus grant alter NAME --until WHEN, "+
			"or close the role: %s", f.Group, CloseCommand(f.Share.Bucket, have)), nil
	}
	if len(f.Tables) == 0 {
		return waiting("The grants of %s for tables have expired: renew one with isthmus grant alter NAME --until WHEN.", f.Group), nil
	}
	var joined []agent
	var skipped []string
	for _, m := range f.Agents {
		switch known, unknown := agentsOf([]client.Match{m}); {
		case unknown == "":
			joined = append(joined, known...)
		case keepsTrust(f, o):
			skipped = append(skipped, noNewTrust("one of the group's bindings", unknown+"."))
		default:
			return waiting("%s: create the role with isthmus iam trust and isthmus iam policy, and name it with --bucket-role.", unknown), nil
		}
	}
	p, err := tableRoleFor(f, o, spec, joined)
	if err == nil && !p.Empty() {
		p.skipped = append(p.skipped, skipped...)
	}
	return p, err
}

// tableRoleFor plans a table role for the identities that have joined, the catalogs and Options.Principals.
func tableRoleFor(f client.BucketRoleFacts, o Options, spec open.Spec, joined []agent) (*Plan, error) {
	var catalogs []agent
	for _, m := range f.Catalogs {
		known, _ := agentsOf([]client.Match{m}) // one that logs in with a certificate has no identity that a cloud could trust
		catalogs = append(catalogs, known...)
	}
	if spec.Scheme == "s3" {
		return awsTableRole(f, o, layoutOf(f, o, spec), joined, catalogs)
	}
	for _, p := range o.Principals {
		named, unknown := agentsOf([]client.Match{{Method: identity.MethodSigV4, ARN: p}})
		if spec.Scheme == "gs" && strings.HasSuffix(p, ".gserviceaccount.com") {
			named = []agent{{cloud: client.CloudGoogle, name: p}}
		} else if unknown != "" {
			return nil, fmt.Errorf("--principal %q: for a bucket in %s://, name a role of AWS or, at Google, a service account", p, spec.Scheme)
		}
		joined = append(joined, named...)
	}
	if who := append(joined, catalogs...); len(who) > 0 || keepsTrust(f, o) {
		return otherCloudsRole(f, o, spec, who)
	}
	return nobodyReads(f), nil
}

func nobodyReads(f client.BucketRoleFacts) *Plan {
	return waiting("Nothing says yet who may use the role of %s: name its account or the identity of its engine with --principal, or give isthmus catalog a binding.", f.Group)
}

// awsTableRole trusts the catalogs and the readers: those of Options.Principals, or else the group's account.
func awsTableRole(f client.BucketRoleFacts, o Options, l policy.Layout, joined, catalogs []agent) (*Plan, error) {
	r := roleAtBucket(f, o, l)
	have := f.Role().ARN
	if have != "" && RoleName(have) != r.name {
		return waiting("The share names the role %s, which isthmus has not created: give it the policy and the tags that isthmus iam policy --role table prints.", have), nil
	}
	r.named = have
	trust := policy.TableTrustSpec{TrustSpec: policy.TrustSpec{Group: f.Group, Account: r.account, Partition: r.partition}}
	const itself = "the role itself"
	who := slices.Clone(o.Principals)
	for i, p := range o.Principals {
		if p = strings.TrimSpace(p); strings.EqualFold(p, "self") || p == r.arn() || (have != "" && p == have) {
			if r.account == "" {
				return needsAccount(f), nil
			}
			p, who[i] = cmp.Or(have, r.arn()), itself
			assume := policy.Statement{Sid: "AssumeItself", Effect: "Allow", Action: policy.Strings{"sts:AssumeRole"}, Resource: policy.Strings{p}}
			r.itself = policy.Document{Version: policy.Version, Statement: []policy.Statement{assume}}
		}
		trust.Principals = append(trust.Principals, Principal(p, r.partition))
	}
	if len(who) > 0 && !slices.ContainsFunc(who, func(name string) bool { return name != itself }) {
		return nil, errors.New("--principal replaces whom the role trusts, so name the engine's role beside self")
	}
	if len(who) == 0 && f.Account.Cloud == client.CloudAWS {
		trust.Principals, who = []string{Principal(f.Account.ID, r.partition)}, []string{"the account " + f.Account.ID}
	}
	for _, a := range slices.Concat(joined, catalogs) {
		if a.cloud == client.CloudAWS {
			trust.Catalogs = append(trust.Catalogs, a.name)
		} else if !r.trustElsewhere(&trust.TrustSpec, a, f) {
			return needsAccount(f), nil
		}
		who = append(who, a.String())
	}
	externalID := cmp.Or(f.Role().ExternalID, f.Cluster+"/"+f.Group)
	if trust.ForConsole = strings.EqualFold(o.ExternalID, "none"); !trust.ForConsole {
		externalID = cmp.Or(o.ExternalID, externalID)
	}
	if len(trust.Principals)+len(trust.Catalogs) > 0 {
		trust.ExternalID = externalID
	}
	var err error
	switch r.keepsTrust = have != "" && len(o.Principals) == 0; { // an earlier --principal must not be lost, or replaced by the whole account
	case len(who) > 0:
		if r.trust, err = policy.TableTrust(trust); err != nil {
			return nil, fmt.Errorf("write the trust policy of role %s: %w", r.name, err)
		}
	case !r.keepsTrust:
		return nobodyReads(f), nil
	}
	uses := "which only " + strings.Join(who, " and ") + " may use"
	if trust.ForConsole {
		uses += ". Those of --principal need no external id"
	} else if len(o.Principals) > 0 {
		uses += ". Those of --principal must name the external id " + externalID
	}
	if r.keepsTrust {
		uses = "whose trust stays as it is"
	}
	if r.gainsLast = len(trust.Catalogs) > 0; r.gainsLast {
		r.trust.Statement[len(r.trust.Statement)-1].Sid += digest(policy.AnyPath(trust.Catalogs...)...)
		if r.keepsTrust {
			uses += ", and gains the catalog if it lacks it"
		}
	}
	l.Partition, r.tags = r.partition, policy.TableTags(l, f.Tables)
	r.tags[policy.AccessTag] = l.AccessTagValue(iam.Table)
	if l.Standby, err = standbyOf(f.Share); err != nil {
		return nil, err
	}
	if r.policy, err = policy.TablePermission(l, f.Tables); err != nil {
		return nil, fmt.Errorf("write the policy of role %s: %w", r.name, err)
	}
	p := r.bucketPlan(f, o, externalID, uses)
	p.Creates = append(p.Creates, "its policy, to read "+describeTables(f.Tables))
	return p, nil
}

// Principal returns the ARN for the id of an AWS account. Other texts stay as they are.
func Principal(text, partition string) string {
	if id := strings.NewReplacer("-", "", " ", "").Replace(text); len(id) == 12 && strings.Trim(id, "0123456789") == "" {
		return "arn:" + partition + ":iam::" + id + ":root"
	}
	return strings.TrimSpace(text)
}

func describeTables(tables []iam.TableScope) string {
	var all []string
	for _, t := range policy.MergeTables(tables) {
		text := "the table of " + t.Topic
		switch {
		case t.Topic == "":
			text = "all tables of the share"
		case t.Prefix:
			text = "the tables of " + t.Topic + "*"
		}
		if !t.Until.IsZero() {
			text += " until " + words.End(t.Until)
		}
		all = append(all, text)
	}
	return strings.Join(all, "; ")
}
