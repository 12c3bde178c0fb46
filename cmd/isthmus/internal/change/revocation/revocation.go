// Package revocation ends a group's access at the control plane and at the bucket, and opens its roles at the bucket again.
package revocation

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	awsiam "github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/iam/types"
	"github.com/aws/smithy-go"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/clouds/iamapi"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/awsconfig"
	"github.com/isthmusdata/isthmus/internal/awsregion"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// Revocation describes what revoking changes at IAM and at the control plane.
type Revocation struct {
	Group    string          `json:"group"`
	Role     string          `json:"role,omitempty"` // empty: all
	Roles    []string        `json:"role_arns"`      // roles that are denied everything
	Name     string          `json:"policy_name"`
	Deny     policy.Document `json:"policy"`
	Bindings []string        `json:"bindings"` // bindings that are deleted, or whose agents lose the access
	Grants   []string        `json:"grants"`
	Applied  bool            `json:"applied"`

	// Manual has the commands that close the group's roles at Google and Azure. The user must run them.
	Manual []string `json:"manual_commands,omitempty"`
	// Unchecked has the names of roles that no share names, and of which it is unknown whether they exist.
	Unchecked []string `json:"unchecked_roles,omitempty"`
	// Members are the bindings of people who stop being members of the group.
	Members []string `json:"members,omitempty"`

	// Mark tells the control plane that a role is closed. nil: nothing is noted.
	Mark func(arn string) `json:"-"`
}

// LeftByHand returns an error that says how to close the roles at Google and Azure, or nil if there are none.
func (r *Revocation) LeftByHand() error {
	if len(r.Manual) == 0 {
		return nil
	}
	return fmt.Errorf("roles at Google and Azure stay open until you run the following. Then take them from their shares, with isthmus share alter --remove-role:\n  %s", strings.Join(r.Manual, "\n  "))
}

// markClosed tells the control plane that roles are closed. A role that is closed without a mark only looks open, so a failure is just a note.
func markClosed(o *cli.Operator, roles []client.ClosedRole) {
	ctx, cancel := context.WithTimeout(o.Life, cli.Timeout) // the next role must not wait for the control plane
	defer cancel()
	for _, role := range roles {
		if err := o.Client.MarkRole(ctx, role, true); err != nil {
			o.Note("the role is closed, but commands will still list it as open: %v", err)
		}
	}
}

// Marker returns the function for Revocation.Mark.
func Marker(o *cli.Operator, w client.AccessConfig) func(string) {
	return func(arn string) {
		for _, s := range w.Shares {
			for _, x := range s.Roles {
				if x.ARN == arn {
					markClosed(o, []client.ClosedRole{{Share: s.Name, Group: x.Group, Role: x.Role, ARN: arn}})
				}
			}
		}
	}
}

// Apply revokes, and adds the unnamed roles to the revocation.
func (r *Revocation) Apply(ctx context.Context, o *cli.Operator, plane revoker, unnamed []cloudsetup.UsualRole, endpoint string) error {
	atPlane := r.AtPlane(ctx, plane) // first, because it is faster, and must not depend on AWS
	c, err := iamConfig(ctx, partitionsOf(r.Roles, unnamed))
	if err != nil {
		return errors.Join(atPlane, err)
	}
	var account string
	var unknown error
	if len(r.Roles)+len(unnamed) > 0 {
		account, unknown = callersAccount(ctx, c, endpoint)
	}
	if unknown != nil { // a role of the same name in another account may be the one that gets closed
		r.Mark = nil
	}
	own, foreign := r.within(account)
	unnamed, elsewhere := unnamedWithin(account, unnamed, r.Roles)
	api := newIAM(c, endpoint)
	err = errors.Join(atPlane, foreign, denyRoles(ctx, api, own), r.alsoUnnamed(o, api, unnamed))
	if r.Unchecked = append(r.Unchecked, elsewhere...); len(elsewhere) > 0 {
		o.Note("the group may have roles in another account than %s, which stay as they are: run this again with AWS_PROFILE for that account", account)
	}
	if unknown != nil && err == nil && len(r.Roles) > 0 {
		o.Note("not checked: whether your credentials are of the roles' account (%v)", unknown)
	}
	return err
}

// iamConfig returns the configuration for calls to IAM, which has one endpoint for all regions of a partition.
func iamConfig(ctx context.Context, arns []string) (aws.Config, error) {
	region := "us-east-1"
	for _, arn := range arns {
		id, _, _ := strings.Cut(strings.TrimPrefix(arn, "arn:"), ":")
		if p, ok := awsregion.PartitionByID(id); ok {
			region = p.Region
		}
	}
	c, err := awsconfig.Load(ctx, config.WithRegion(region))
	if err != nil {
		return c, fmt.Errorf("read the AWS configuration: %w", err)
	}
	return c, nil
}

func newIAM(c aws.Config, endpoint string) *iamapi.Client {
	return iamapi.New(c, func(o *awsiam.Options) {
		if endpoint != "" {
			o.BaseEndpoint = &endpoint
		}
		o.HTTPClient = &http.Client{Timeout: cli.AWSTimeout}
	})
}

// revoker is the part of the control plane that revoking needs.
type revoker interface {
	RevokeGroup(ctx context.Context, name string) error
	RevokeRole(ctx context.Context, group, role string) error
}

// AtPlane does the control plane's half. It gives up in time, so that the half at IAM still follows.
func (r Revocation) AtPlane(ctx context.Context, c revoker) error {
	ctx, cancel := context.WithTimeout(ctx, cli.Timeout)
	defer cancel()
	// Also without bindings and grants: the group may have logins for tables, and Terraform may give it more later.
	if r.Role == "" {
		return UnlessNotFound(c.RevokeGroup(ctx, r.Group))
	}
	return UnlessNotFound(c.RevokeRole(ctx, r.Group, r.Role))
}

// UnlessNotFound drops the refusal that says that there was nothing to change.
func UnlessNotFound(err error) error {
	if nothing, refused := errors.AsType[*client.Refused](err); refused && nothing.Code == kafka.ResourceNotFound {
		return nil
	}
	return err
}

func denyRoles(ctx context.Context, api *iamapi.Client, r Revocation) error {
	var faults []error
	for _, arn := range r.Roles {
		_, err := api.PutRolePolicy(ctx, &awsiam.PutRolePolicyInput{RoleName: aws.String(cloudsetup.RoleName(arn)), PolicyName: aws.String(r.Name), PolicyDocument: aws.String(r.Deny.JSON())})
		if err != nil {
			faults = append(faults, fmt.Errorf("deny %s everything: %w (its sessions keep their access until they expire: try again, or detach its policies)", arn, err))
		} else if r.Mark != nil {
			r.Mark(arn)
		}
	}
	return errors.Join(faults...)
}

// ChangeRole closes a role of AWS, or opens it again. marks are the places where shares name it. The caller has checked the account.
func ChangeRole(o *cli.Operator, marks []client.ClosedRole, endpoint string, open, wasClosed bool) error {
	r := Revocation{Roles: []string{marks[0].ARN}, Name: cloudsetup.RevokedPolicy, Deny: policy.DenyAll()}
	c, err := iamConfig(o.Life, r.Roles)
	if err != nil {
		return err
	}
	if !open {
		r.Mark = func(string) { markClosed(o, marks) }
		err := denyRoles(o.Life, newIAM(c, endpoint), r)
		if errors.As(err, new(*types.NoSuchEntityException)) { // it was only printed. Somebody may still create it, so it gets no mark
			return nil
		}
		return err
	}
	ctx, cancel := context.WithTimeout(o.Life, cli.Timeout+cli.AWSTimeout)
	defer cancel()
	if err := o.Client.MarkRole(ctx, marks[0], false); err != nil { // first, so that no open role is ever listed as closed
		return err
	}
	name := cloudsetup.RoleName(marks[0].ARN)
	_, err = newIAM(c, endpoint).DeleteRolePolicy(ctx, &awsiam.DeleteRolePolicyInput{RoleName: &name, PolicyName: &r.Name})
	if err == nil || errors.As(err, new(*types.NoSuchEntityException)) {
		return nil
	}
	if _, refused := errors.AsType[smithy.APIError](err); refused && wasClosed { // the next command must try again
		markClosed(o, marks)
	}
	return fmt.Errorf("remove %s from %s: %w", r.Name, marks[0].ARN, err)
}
