package sharing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/doctor"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/assume"
	"github.com/isthmusdata/isthmus/iam/clouds/machine"
	"github.com/isthmusdata/isthmus/iam/creds"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/preflight"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// checkBucket runs doctor for each of the group's roles, and reports the results to the control plane. It sets the report's Stage and
// Bucket, from the role with the worst result.
func (j *joining) checkBucket(ctx context.Context, accepted client.Accepted) error {
	first, r, users := accepted.Bucket, &j.report, "agents"
	if j.readsTables() {
		users = "engines"
	}
	switch {
	case r.Stage == client.StageNeedsRole:
		r.Bucket = "not ready: its owner has yet to create a role for " + first.Group
		return nil
	case first.Role().ARN == "" && first.Issued && !j.readsTables():
		r.Bucket = "needs no role: agents get their tokens from the control plane"
		return nil
	case first.Role().ARN == "":
		r.Bucket = "has no role for " + first.Group + ": " + users + " use it with their own credentials"
		return nil
	}
	own, mayAct := j.agentsCredentials(ctx)
	if !mayAct {
		return nil
	}
	others, err := j.otherRoles(ctx, accepted)
	if err != nil {
		return fmt.Errorf("find the group's other roles at the bucket: %w", err)
	}
	var ofFirst client.Stage
	found := map[client.Stage][]string{}
	for _, facts := range append([]client.BucketRoleFacts{first}, others...) {
		stage, text, err := j.checkRole(ctx, facts, own)
		if err != nil {
			return err
		}
		ofFirst, found[stage] = cmp.Or(ofFirst, stage), append(found[stage], text)
	}
	for _, stage := range []client.Stage{client.StageReady, client.StageUnchecked, client.StageNeedsRole, client.StageRefused} {
		if len(found[stage]) > 0 {
			r.Stage, r.Bucket = stage, strings.Join(found[stage], "; ")
		}
	}
	j.admitted, j.ownerUnaware = r.Stage == client.StageReady, r.Stage != ofFirst
	return nil
}

// agentsCredentials returns those of the agents' role, if they run at AWS. If the caller can't act as the agents, the report says so.
func (j *joining) agentsCredentials(ctx context.Context) (own aws.CredentialsProvider, mayAct bool) {
	if j.readsTables() {
		return nil, true
	}
	if own = j.agents.AWSCredentials(); j.offer.Invitation.Account.Cloud != client.CloudAWS {
		return own, true
	}
	ctx, cancel := context.WithTimeout(ctx, doctor.Timeout+j.settle)
	defer cancel()
	err := errors.New("the group's bindings name no single role")
	if own != nil {
		err = j.await(ctx, func() error { _, err := own.Retrieve(ctx); return err })
	}
	if j.noCreate && errors.Is(err, identity.ErrRefused) {
		j.step("role", err.Error())
		j.notAgents = true
		j.report.Bucket = fmt.Sprintf("not checked: the role %s doesn't exist yet, or only agents may use it.", cloudsetup.RoleName(j.agents.As))
	} else if err != nil {
		j.report.Bucket = fmt.Sprintf("not checked, because you can't act as the agents: %v", err)
	}
	return own, err == nil
}

// otherRoles returns the facts of the roles that the terms need beside the invitation's own. One that its share doesn't name has no ARN.
func (j *joining) otherRoles(ctx context.Context, accepted client.Accepted) (all []client.BucketRoleFacts, err error) {
	first := accepted.Bucket
	tables := map[string][]iam.TableScope{}
	seen := map[[2]string]bool{{first.Share.Name, first.Access}: true}
	var uses []client.AccessGrant
	for _, g := range j.offer.Terms {
		if g.Access == grants.Table {
			tables[g.Share] = append(tables[g.Share], iam.TableScope{Topic: g.Topic, Prefix: g.Prefix, Until: g.Until})
		}
		isUsable := g.Access == grants.Table || (!j.readsTables() && slices.Contains(accepted.Roles, g.Access))
		if use := [2]string{g.Share, g.Access}; isUsable && !seen[use] {
			seen[use], uses = true, append(uses, g)
		}
	}
	if len(uses) == 0 {
		return nil, nil
	}
	known, err := j.readAsMember(ctx)
	for _, g := range uses {
		at := slices.IndexFunc(known.Shares, func(s client.Share) bool { return s.Name == g.Share && shares.AtCloud(s) })
		if at < 0 {
			continue
		}
		facts := client.BucketRoleFacts{Cluster: first.Cluster, Share: known.Shares[at], Group: first.Group, Access: g.Access}
		facts.Share.Roles = slices.DeleteFunc(slices.Clone(facts.Share.Roles), func(r client.ShareRole) bool {
			return r.Group != first.Group || r.Role != g.Access
		})
		if g.Access == grants.Table {
			facts.Tables = tables[g.Share]
		}
		// In another bucket, the group may be meant to use its own credentials, or tokens from the control plane.
		isMissing := len(facts.Share.Roles) == 0 && shares.SameBucket(facts.Share, first.Share)
		if isMissing || facts.Role().ARN != "" {
			all = append(all, facts)
		}
	}
	return all, err
}

// checkRole runs doctor for one role, and reports the result as an agent would. For tables it acts as the identity that has joined.
func (j *joining) checkRole(ctx context.Context, facts client.BucketRoleFacts, own aws.CredentialsProvider) (_ client.Stage, text string, _ error) {
	if facts.Role().ARN == "" {
		const missing = "not ready: its owner has yet to create a role for %s to %s %s"
		return client.StageNeedsRole, fmt.Sprintf(missing, facts.Group, words.ShortVerb(facts.Access), facts.Share.Name), nil
	}
	ctx, cancel := context.WithTimeout(ctx, doctor.Timeout+2*j.settle)
	defer cancel()
	who, logIn := j.agents.As, func() (*client.Client, error) { return j.dial(j.agents, []string{facts.Access}) }
	if facts.Access == grants.Table {
		own, who, logIn = nil, j.report.Identity, func() (*client.Client, error) { return j.dialAs(j.person, "", "", []string{}) }
	}
	checks, err := j.doctor(ctx, facts, own)
	if err != nil {
		return "", "", fmt.Errorf("check the bucket: %w", err)
	}
	stage, text := judgeBucket(checks, facts, who)
	if stage == client.StageUnchecked {
		return stage, text, nil
	}
	c, err := logIn()
	if err != nil {
		return "", "", err
	}
	err = c.ReportProof(ctx, client.Proof{Group: facts.Group, Share: facts.Share.Name, Role: facts.Access, OK: stage == client.StageReady, Detail: text})
	if err = errors.Join(err, c.Close()); err != nil {
		return "", "", fmt.Errorf("log in for group %s, and report that the bucket %s: %w", facts.Group, text, err)
	}
	return stage, text, nil
}

// doctor runs the checks of isthmus doctor. own has the agents' credentials if they are at AWS.
func (j *joining) doctor(ctx context.Context, facts client.BucketRoleFacts, own aws.CredentialsProvider) ([]preflight.Check, error) {
	role := facts.Role()
	d := doctor.Doctor{
		Bucket: facts.Share.Bucket, Role: facts.Access, ARN: role.ARN, External: role.ExternalID, Settle: j.settle, Tables: facts.Tables,
		Layout: policy.Layout{Cluster: facts.Cluster, Share: facts.Share.Name, Group: facts.Group, KMSKey: facts.Share.KMSKey},
		As:     &assume.Options{Home: machine.HomeOf(j.agents.Method), AWS: &machine.AWS{Own: own, STS: j.STSEndpoint}, Google: j.agents.GoogleAccount()},
	}
	spec, err := open.Parse(d.Bucket)
	if err != nil {
		return nil, err
	}
	if spec.Scheme == "s3" {
		d.Endpoint, d.Token = j.STSEndpoint, j.tokenForAWS()
		if spec.S3.Region == "" && facts.Share.Region != "" {
			d.Bucket += map[bool]string{true: "&", false: "?"}[strings.Contains(d.Bucket, "?")] + "region=" + url.QueryEscape(facts.Share.Region)
		}
	}
	o, err := d.Options(ctx)
	if err != nil {
		return nil, err
	}
	// Nothing else can work without the role, and each request would wait for it again.
	if err := j.await(ctx, func() error { return o.Identity(ctx) }); err != nil {
		return []preflight.Check{preflight.Look(roleCheck, func() error { return err })}, nil //nolint:nilerr // the check reports it
	}
	o.Clock, o.Endpoint = nil, nil // they are about this machine, and the agents may run elsewhere
	return d.Run(ctx, o, j.o.Err), nil
}

// tokenForAWS returns how agents at Google or Azure prove their identity to STS, or nil for those at AWS.
func (j *joining) tokenForAWS() creds.TokenFunc {
	switch j.offer.Invitation.Account.Cloud {
	case client.CloudGoogle:
		return func(ctx context.Context) (string, error) {
			return machine.GoogleAccount(j.agents.GoogleAccount()).Token(ctx, policy.GoogleAudience)
		}
	case client.CloudAzure:
		return func(ctx context.Context) (string, error) {
			return new(machine.Azure).Token(ctx, j.agents.Audience+"/aws")
		}
	}
	return nil
}

// roleCheck is the name of the check that the agents can use the bucket's role.
const roleCheck = "use the role"

// judgeBucket sums up doctor's checks. Some of them need objects that only the owner can store, so they may be inconclusive.
func judgeBucket(checks []preflight.Check, facts client.BucketRoleFacts, agents string) (client.Stage, string) {
	first := map[preflight.Result]string{}
	for _, c := range checks {
		first[c.Result] = cmp.Or(first[c.Result], c.Name+": "+c.Detail)
	}
	does := map[string]string{grants.Fetch: "read", "produce": "write to", grants.Table: "read its tables in"}[facts.Access]
	switch {
	case first[preflight.Excess] != "":
		return client.StageRefused, "allows too much: " + first[preflight.Excess]
	case strings.HasPrefix(first[preflight.Failed], roleCheck) && strings.HasPrefix(facts.Role().ARN, "arn:") && facts.Access == grants.Table:
		return client.StageUnchecked, fmt.Sprintf("not checked, because %s can't assume %s: the role may trust only your engine, or you may lack sts:AssumeRole", agents, facts.Role().ARN)
	case strings.HasPrefix(first[preflight.Failed], roleCheck) && strings.HasPrefix(facts.Role().ARN, "arn:"): // Google and Azure say more than STS
		return client.StageRefused, fmt.Sprintf("refused: role %s doesn't exist, or doesn't trust %s", cloudsetup.RoleName(facts.Role().ARN), cmp.Or(cloudsetup.RoleName(agents), "the agents' identity"))
	case cloudsetup.LooksRevoked(first[preflight.Failed]): // the cause comes first, because the owner sees only the beginning
		return client.StageRefused, "refused with an explicit deny, as after isthmus revoke: " + first[preflight.Failed]
	case first[preflight.Failed] != "":
		return client.StageRefused, "refused: " + first[preflight.Failed]
	case !preflight.Works(checks):
		return client.StageUnchecked, "not checked: " + first[preflight.Inconclusive]
	}
	return client.StageReady, fmt.Sprintf("can %s %s, and nothing else", does, facts.Share.Name)
}
