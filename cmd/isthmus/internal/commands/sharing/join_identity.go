package sharing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/clouds/machine"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// chooseLogins decides how the caller and the agents prove who they are.
func (j *joining) chooseLogins() {
	name := cloudsetup.WithPath(cloudsetup.AgentsIdentity(j.offer), j.RolePath)
	switch j.offer.Invitation.Account.Cloud {
	case client.CloudAWS:
		j.person.Method = identity.MethodSigV4
		if regions := j.offer.STSRegions; len(regions) > 0 {
			j.person.Region = regions[max(0, slices.Index(regions, os.Getenv("AWS_REGION")))]
		}
	case client.CloudGoogle:
		j.person.Method, j.person.As = identity.MethodGoogle, name
	default:
		j.person.Method, j.person.Audience = identity.MethodAzure, j.offer.AzureAudience
	}
	j.agents = j.person
	if !j.readsTables() || j.offer.Invitation.Account.Cloud != client.CloudAWS {
		j.agents.As, j.report.Agents = name, name
	}
}

// plan returns what the account has yet to create.
func (j *joining) plan(ctx context.Context) (*cloudsetup.Plan, error) {
	ctx, cancel := context.WithTimeout(ctx, cli.AWSTimeout)
	defer cancel()
	account, caller, exists := j.offer.Invitation.Account, "", j.noCreate
	switch {
	case account.Cloud == client.CloudAWS:
		arn, id, err := cloudsetup.Caller(ctx, j.Options)
		switch {
		case err != nil:
			return nil, err
		case id != account.ID:
			return nil, fmt.Errorf("the invitation is for the AWS account %s, but you are %s (%s, or ask for an invitation for %s)", account.ID, arn, j.otherAccount(), id)
		case strings.HasSuffix(arn, ":root"):
			return nil, errors.New("you are the account's root user, who can't assume roles: log in as an administrator")
		}
		j.step("you are", arn)
		if j.readsTables() && j.module == "" {
			return &cloudsetup.Plan{Note: "Nothing is created: query engines need no agents."}, nil
		}
		caller, exists = arn, exists || machine.IsSessionOf(arn, j.agents.As)
	case exists || j.Print != "":
	case account.Cloud == client.CloudGoogle || machine.HomeOf("") == machine.HomeAzure: // elsewhere, Azure's metadata service would not answer
		_, err := j.person.Source().Proof(ctx, identity.Challenge{Server: "probe", Nonce: make([]byte, 16)}) // which is not sent
		exists = err == nil
		j.log.Debug("tried the agents' identity", "error", err)
	}
	if j.module != "" {
		setting := cloudsetup.GroupSetting{Modules: j.modules, Login: j.agents, OwnCA: j.line.Authority != "", BucketRegion: j.line.Region}
		plan, err := cloudsetup.AgentGroup(j.offer, j.Options, setting)
		if err != nil {
			return nil, usage.Error{Err: fmt.Errorf("--module: %w", err)}
		}
		return plan, nil
	}
	if j.noCreate {
		return &cloudsetup.Plan{Note: "Nothing is created, because of --no-create."}, nil
	}
	if exists {
		return &cloudsetup.Plan{Note: "Nothing is created: the agents' identity exists."}, nil
	}
	return cloudsetup.Agents(j.offer, j.Options, caller)
}

// accept proves the account and creates the agents' identity. At AWS the caller's own credentials are the proof, so nothing is created for
// an invitation that would be refused. Elsewhere the proof is the new identity.
func (j *joining) accept(ctx context.Context, plan *cloudsetup.Plan) (accepted client.Accepted, err error) {
	cloud, group := j.offer.Invitation.Account.Cloud, j.offer.Invitation.Grant.Group
	join := func() error {
		accepted, err = j.o.Client.AcceptInvitation(ctx, j.line.Secret, j.offer, j.person.Source())
		if err != nil {
			return withoutCall(err)
		}
		j.report.Joined, j.report.Identity, j.report.Stage = true, accepted.Identity, accepted.Invitation.Stage
		return nil
	}
	if cloud == client.CloudAWS {
		if err := join(); err != nil || j.readsTables() {
			return accepted, err
		}
	}
	if err := j.create(ctx, plan); err != nil {
		return accepted, err
	}
	switch {
	case cloud == client.CloudAWS:
		return accepted, nil
	case cloud == client.CloudAzure && !plan.Empty():
		j.say("Azure gives its tokens only to its own machines. Give the identity %s to the machine of your agents, and run the same command there.\n"+
			"If that machine has several identities, set AZURE_CLIENT_ID.\n", cloudsetup.AzureIdentity(group))
		return accepted, nil
	case !plan.Empty():
		if err := j.await(ctx, func() error {
			_, err := j.person.Source().Proof(ctx, identity.Challenge{Server: "probe", Nonce: make([]byte, 16)})
			return err
		}); err != nil {
			return accepted, fmt.Errorf("%w (Google can take several minutes: run the same command again)", err)
		}
	}
	err = join()
	j.report.Agents = cmp.Or(j.report.Agents, accepted.Identity)
	return accepted, err
}

func (j *joining) create(ctx context.Context, plan *cloudsetup.Plan) error {
	what := "identity"
	if j.offer.Invitation.Account.Cloud == client.CloudAWS {
		what = "role"
	}
	if plan.Empty() {
		j.step(what, map[bool]string{true: "not created", false: "exists"}[j.noCreate])
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, setup.Timeout)
	defer cancel()
	role, err := plan.Apply(ctx)
	if err != nil {
		return err
	}
	if strings.HasPrefix(j.agents.As, "arn:") && role.ARN != "" { // a role that existed may have a path, without which it can't be assumed
		j.agents.As, j.report.Agents = role.ARN, role.ARN
	}
	j.report.Created = true
	j.step(what, "created")
	return nil
}
