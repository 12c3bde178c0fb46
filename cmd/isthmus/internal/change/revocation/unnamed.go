package revocation

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsiam "github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/iam/types"
	"github.com/aws/smithy-go"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/clouds/iamapi"
)

// UnnamedRoles returns the roles that a group may have at AWS although no share names them. A share can forget a role, and the role
// still opens the bucket.
func UnnamedRoles(w client.AccessConfig, cluster string, r Revocation) (all []cloudsetup.UsualRole) {
	named := map[string]bool{}
	for _, s := range w.Shares {
		for _, x := range s.Roles {
			named[strings.ToLower(cloudsetup.RoleName(x.ARN))] = true // IAM ignores the letter case of names
		}
	}
	for _, s := range w.Shares {
		for _, access := range []string{controlpb.RoleProduce, grants.Fetch, grants.Jobs, grants.Table} {
			role, atAWS := cloudsetup.UsualRoleOf(cluster, s, r.Group, access)
			if atAWS && !named[strings.ToLower(role.Name)] && (r.Role == "" || r.Role == access) {
				all = append(all, role)
			}
		}
	}
	return all
}

// partitionsOf returns ARNs from which iamConfig learns the partition. The roles that shares name come last, and so decide.
func partitionsOf(named []string, unnamed []cloudsetup.UsualRole) (arns []string) {
	for _, role := range unnamed {
		arns = append(arns, "arn:"+role.Partition+":")
	}
	return append(arns, named...)
}

// findRoles asks IAM for roles. It returns the ARNs of those that exist, and the names for which it got no answer, with the reason.
func findRoles(ctx context.Context, api *iamapi.Client, roles []cloudsetup.UsualRole) (found, unchecked []string, why error) {
	for _, role := range roles {
		if _, answered := errors.AsType[smithy.APIError](why); why != nil && !answered { // each further call would wait as long
			unchecked = append(unchecked, role.Name)
			continue
		}
		got, err := api.GetRole(ctx, &awsiam.GetRoleInput{RoleName: aws.String(role.Name)})
		switch _, missing := errors.AsType[*types.NoSuchEntityException](err); {
		case missing:
		case err != nil:
			unchecked, why = append(unchecked, role.Name), err
		case got.Role != nil && role.Is(aws.ToString(got.Role.Arn), aws.ToString(got.Role.Description)):
			found = append(found, aws.ToString(got.Role.Arn))
		}
	}
	return found, unchecked, why
}

// alsoUnnamed closes those of some roles that exist, and adds them to the revocation. A role that can't be looked up is no
// error, because revoking needs no right to read roles.
func (r *Revocation) alsoUnnamed(o *cli.Operator, api *iamapi.Client, roles []cloudsetup.UsualRole) error {
	more := *r
	var why error
	if more.Roles, r.Unchecked, why = findRoles(o.Life, api, roles); why != nil {
		o.Note("the group may have other roles at AWS, which stay as they are: run this again with iam:GetRole for the bucket's account (%v)", why)
	}
	r.Roles = slices.Concat(r.Roles, more.Roles)
	return denyRoles(o.Life, api, more)
}
