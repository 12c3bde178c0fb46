package sharing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/doctor"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/clouds/assume"
	"github.com/isthmusdata/isthmus/iam/clouds/machine"
	"github.com/isthmusdata/isthmus/iam/creds"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/preflight"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// checkBucket logs in as an agent would, runs doctor with the agents' identity, and reports the result to the control plane. It sets the
// report's Stage and Bucket.
func (j *joining) checkBucket(ctx context.Context, accepted client.Accepted) (err error) {
	ctx, cancel := context.WithTimeout(ctx, doctor.Timeout+3*j.settle)
	defer cancel()
	facts, r := accepted.Bucket, &j.report
	switch {
	case r.Stage == client.StageNeedsRole:
		r.Bucket = "not ready: its owner has yet to create a role for " + facts.Group
		return nil
	case facts.Role().ARN == "" && facts.Issued:
		r.Bucket = "needs no role: agents get their tokens from the control plane"
		return nil
	case facts.Role().ARN == "":
		r.Bucket = "has no role for " + facts.Group + ": agents use it with their own credentials"
		return nil
	}
	own := j.agents.AWSCredentials()
	if j.offer.Invitation.Account.Cloud == client.CloudAWS {
		err = errors.New("the group's bindings name no single role")
		if own != nil {
			err = j.await(ctx, func() error { _, err := own.Retrieve(ctx); return err })
		}
		if j.noCreate && errors.Is(err, identity.ErrRefused) {
			j.step("role", err.Error())
			j.notAgents, r.Bucket = true, fmt.Sprintf("not checked: the role %s doesn't exist yet, or only agents may use it.", cloudsetup.RoleName(j.agents.As))
			return nil
		}
		if err != nil {
			r.Bucket = fmt.Sprintf("not checked, because you can't act as the agents: %v", err)
			return nil
		}
	}
	checks, err := j.doctor(ctx, facts, own)
	if err != nil {
		return fmt.Errorf("check the bucket: %w", err)
	}
	if r.Stage, r.Bucket = judgeBucket(checks, facts, j.agents.As); r.Stage == client.StageUnchecked {
		return nil
	}
	j.admitted = r.Stage == client.StageReady
	agent, err := j.dial(j.agents, []string{facts.Access})
	if err != nil {
		return err
	}
	err = agent.ReportProof(ctx, client.Proof{Group: facts.Group, Share: facts.Share.Name, Role: facts.Access, OK: r.Stage == client.StageReady, Detail: r.Bucket})
	if err = errors.Join(err, agent.Close()); err != nil {
		return fmt.Errorf("log in as an agent of %s, and report that the bucket %s: %w", facts.Group, r.Bucket, err)
	}
	return nil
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
