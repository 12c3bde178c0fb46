package access

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	awsiam "github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/iam/types"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/reach"
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/awsconfig"
	"github.com/isthmusdata/isthmus/internal/awsregion"
	"github.com/isthmusdata/isthmus/internal/clouds/iamapi"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// revokedPolicy is the name of the inline policy that denies a role everything.
const revokedPolicy = "IsthmusRevoked"

// revocation describes what revoking changes at IAM and at the control plane, and how to undo it.
type revocation struct {
	Group    string          `json:"group"`
	Role     string          `json:"role,omitempty"` // empty: all
	Roles    []string        `json:"role_arns"`      // roles that are denied everything
	Name     string          `json:"policy_name"`
	Deny     policy.Document `json:"policy"`
	Bindings []string        `json:"bindings"` // bindings that are deleted or lose the role
	Grants   []string        `json:"grants"`
	Undo     string          `json:"undo"` // YAML for isthmus binding apply
	Applied  bool            `json:"applied"`

	// Manual has the commands that close the group's roles at Google and Azure. The user must run them.
	Manual []string `json:"manual_commands,omitempty"`
	// Retag has the commands that open those roles and its table roles again, after the grants are restored.
	Retag []string `json:"undo_commands,omitempty"`
	// Unchecked has the names of roles that no share names, and of which it is unknown whether they exist.
	Unchecked []string `json:"unchecked_roles,omitempty"`
	// Members are the bindings of people who stop being members of the group.
	Members []string `json:"members,omitempty"`

	share  string // the only share whose roles change; empty: all, and the control plane's half too
	byHand bool   // Manual has a role of agents
	// mark tells the control plane that a role is closed, or about to be opened. nil: nothing is noted.
	mark func(arn string, closed bool) error
}

// IAMRevoke returns isthmus iam revoke. It belongs to this family because it removes grants and bindings, and writes an access file
// that restores them.
func IAMRevoke() *cobra.Command {
	var group, role, share, endpoint string
	var apply, restore bool
	cmd := &cobra.Command{
		Use: "revoke", Short: "Revoke a group's access at the bucket and at the control plane",
		Long: `isthmus revoke GROUP is the short way. This command also shows the changes first, and can be limited to a role or a share.

revoke ends a group's access in two places. The control plane deletes its bindings and grants, which ends streams and sessions at
once. Its IAM roles get a policy that denies everything, so that stolen credentials are useless, too. Without --apply the command only
prints these changes. It also prints a file for isthmus binding apply that restores the bindings and grants: save it.
With --share, it only closes the roles in that share, which must have no valid grant of the group left.
It covers the roles that shares name. With --apply it also looks at AWS for the other roles that isthmus or Terraform would have created.

--restore removes the policy from the roles, and gives back the bindings and grants that Terraform owns. The credentials of this machine
need iam:GetRole, iam:PutRolePolicy and iam:DeleteRolePolicy on the roles.`,
		Example: "  isthmus iam revoke --group analytics\n  isthmus iam revoke --group analytics --role fetch --apply\n  isthmus iam revoke --group analytics --restore --apply",
	}
	f := cmd.Flags()
	f.StringVar(&group, "group", "", "group of agents")
	f.StringVar(&role, "role", "", "produce, fetch, jobs, mirror or table (default: all of the group's)")
	f.StringVar(&endpoint, "iam-endpoint", "", "URL of IAM, if it is not AWS's")
	f.BoolVar(&apply, "apply", false, "make the changes instead of only printing them")
	f.BoolVar(&restore, "restore", false, "remove the policy that denies everything from the roles")
	cli.AddOnlyTyped(f, func(f *pflag.FlagSet) {
		f.StringVar(&share, "share", "", "only the bucket roles of this share (default: those of all shares)")
	})
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		if group == "" {
			return usage.Error{Err: errors.New("--group is missing: name the group whose access to revoke (isthmus group list shows all groups)")}
		}
		if role == control.RoleMirror {
			defer o.Note("the role mirror uses the group's grants and bucket roles of fetch and produce, which stay as they are: leave out --role to include them")
		} else if role != "" {
			if err := cli.CheckOneOf(grants.NamedRoles, role); err != nil {
				return usage.Error{Err: fmt.Errorf("--role %w", err)}
			}
		}
		w, err := o.Client.AccessConfig(ctx)
		if err != nil {
			return err
		}
		if w.Open {
			defer grants.NoteUnenforced(o)
		}
		if f.Changed("share") { // an empty name must not open all shares
			if _, err := shareObject.find(ctx, o, w, share); err != nil {
				return err
			}
		}
		r, incomplete := planRevocation(w, group, role, share)
		if share != "" && !restore && len(r.Grants) > 0 {
			return fmt.Errorf("--share closes only roles that have no valid grant: first run isthmus grant delete %s", strings.Join(r.Grants, " "))
		}
		if incomplete == nil && len(r.Roles)+len(r.Manual)+len(r.Bindings)+len(r.Grants) == 0 {
			known, err := o.Groups(ctx, w)
			if err != nil {
				return err
			}
			if hasTableLogins(ctx, o, group) {
				known = append(known, group)
			}
			if !slices.Contains(known, group) && units.Nearest(group, known) != "" {
				did := "revoked"
				if restore {
					did = "restored"
				}
				return fmt.Errorf("nothing was %s: %s", did, o.Sight(ctx).Missing("group", group, known))
			}
			o.NoteMissing(ctx, "group", group, known)
		}
		status, err := o.Client.Status(ctx)
		if err != nil {
			return err
		}
		unnamed := unnamedRoles(w, status.Cluster, r, share)
		if !apply {
			for _, x := range unnamed {
				r.Unchecked = append(r.Unchecked, x.Name)
			}
			return errors.Join(incomplete, printRevocation(o, r, restore, "to do (--apply does it)"))
		}
		if restore {
			if err := confirmRestoring(ctx, o, cmd, r); err != nil {
				return err
			}
		}
		r.mark = marker(o, w)
		err = errors.Join(incomplete, r.apply(o.Life, o, o.Client, unnamed, endpoint, restore))
		if restore {
			err = errors.Join(err, endRevocation(o, r))
		} else if r.byHand {
			err = errors.Join(err, r.leftByHand())
		}
		r.Applied = err == nil
		return errors.Join(err, printRevocation(o, r, restore, "tried (the error says what is left)")) // even after an error, because the user may need to undo part of it
	})
}

// leftByHand returns an error that says how to close the roles at Google and Azure, or nil if there are none.
func (r *revocation) leftByHand() error {
	if len(r.Manual) == 0 {
		return nil
	}
	return fmt.Errorf("roles at Google and Azure stay open until you run the following. Then take them from their shares, with isthmus share alter --remove-role:\n  %s", strings.Join(r.Manual, "\n  "))
}

// confirmRestoring asks if the roles that --restore opens, or the grants that Terraform gets back, undo a filter.
func confirmRestoring(ctx context.Context, o *cli.Operator, cmd *cobra.Command, r revocation) error {
	back, err := terraformsGrants(ctx, o, func(g client.AccessGrant) bool {
		return r.share == "" && g.Group == r.Group && (r.Role == "" || g.Access == r.Role)
	})
	if err != nil {
		return err
	}
	return o.ConfirmAccess(cmd, cmd.Flags().Changed("yes"), func(f reach.Facts) reach.Facts { return f.WithOpened(r.Roles).WithGrants(back...) })
}

// marker returns the function for revocation.mark. A role that is closed without a mark only looks open, so that failure is just a note.
func marker(o *cli.Operator, w client.AccessConfig) func(string, bool) error {
	return func(arn string, closed bool) error {
		ctx, cancel := context.WithTimeout(o.Life, cli.Timeout) // the next role must not wait for the control plane
		defer cancel()
		if !closed {
			var faults []error
			for _, c := range w.ClosedRoles {
				if c.ARN == arn {
					faults = append(faults, o.Client.MarkRole(ctx, c, false))
				}
			}
			return errors.Join(faults...)
		}
		for _, s := range w.Shares {
			for _, x := range s.Roles {
				if x.ARN != arn {
					continue
				}
				if err := o.Client.MarkRole(ctx, client.ClosedRole{Share: s.Name, Group: x.Group, Role: x.Role, ARN: arn}, true); err != nil {
					o.Note("the role is closed, but commands will still list it as open: %v", err)
				}
			}
		}
		return nil
	}
}

// apply revokes or restores, and adds the unnamed roles to the revocation.
func (r *revocation) apply(ctx context.Context, o *cli.Operator, plane revoker, unnamed []cloudsetup.UsualRole, endpoint string, restore bool) error {
	var atPlane error
	if !restore && r.share == "" { // first, because it is faster, and must not depend on AWS
		atPlane = revokeAtPlane(ctx, plane, *r)
	}
	c, err := iamConfig(ctx, partitionsOf(r.Roles, unnamed))
	if err != nil {
		return errors.Join(atPlane, err)
	}
	o.Answered()
	var account string
	var unknown error
	if len(r.Roles)+len(unnamed) > 0 {
		account, unknown = callersAccount(ctx, c, endpoint)
	}
	if unknown != nil && !restore { // a role of the same name in another account may be the one that gets closed
		r.mark = nil
	}
	own, foreign := r.within(account)
	unnamed, elsewhere := unnamedWithin(account, unnamed, r.Roles)
	api, change := newIAM(c, endpoint), denyRoles
	if restore {
		change = removeDenial
	}
	err = errors.Join(atPlane, foreign, change(ctx, api, own), r.alsoUnnamed(o, api, unnamed, change))
	if r.Unchecked = append(r.Unchecked, elsewhere...); len(elsewhere) > 0 {
		o.Note("the group may have roles in another account than %s, which stay as they are: run this again with AWS_PROFILE for that account", account)
	}
	if unknown != nil && err == nil && len(r.Roles) > 0 {
		o.Note("not checked: whether your credentials are of the roles' account (%v)", unknown)
	}
	return err
}

// hasTableLogins reports whether a group has logins for tables. An older control plane has none, and fails to say so.
func hasTableLogins(ctx context.Context, o *cli.Operator, group string) bool {
	logins, _, err := o.Client.TableLogins(ctx, group)
	return err == nil && len(logins) > 0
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

// revokeAtPlane does the control plane's half. It gives up in time, so that the half at IAM still follows.
func revokeAtPlane(ctx context.Context, c revoker, r revocation) error {
	ctx, cancel := context.WithTimeout(ctx, cli.Timeout)
	defer cancel()
	// Also without bindings and grants: the group may have logins for tables, and Terraform may give it more later.
	var err error
	if r.Role == "" {
		err = c.RevokeGroup(ctx, r.Group)
	} else if err = c.RevokeRole(ctx, r.Group, r.Role); errors.Is(err, client.ErrDenied) && len(r.Bindings)+len(r.Grants) == 0 {
		err = nil // closing only bucket roles needs no admin
	}
	return unlessNotFound(err)
}

// unlessNotFound drops the refusal that says that there was nothing to change.
func unlessNotFound(err error) error {
	if nothing, refused := errors.AsType[*client.Refused](err); refused && nothing.Code == kafka.ResourceNotFound {
		return nil
	}
	return err
}

// endRevocation gives a group the bindings and grants that Terraform owns. A revocation holds for all shares, so --share doesn't end it.
func endRevocation(o *cli.Operator, r revocation) error {
	ctx, cancel := context.WithTimeout(o.Life, cli.Timeout)
	defer cancel()
	owned, err := terraformsObjects(ctx, o)
	if err != nil || owned == nil || r.share != "" {
		return err
	}
	if err = o.Client.RestoreGroup(ctx, r.Group, r.Role); err == nil {
		o.Note("this revocation no longer limits what Terraform gives group %s; isthmus status lists what else was taken away", r.Group)
	}
	return unlessNotFound(err)
}

func denyRoles(ctx context.Context, api *iamapi.Client, r revocation) error {
	var faults []error
	for _, arn := range r.Roles {
		_, err := api.PutRolePolicy(ctx, &awsiam.PutRolePolicyInput{RoleName: aws.String(cloudsetup.RoleName(arn)), PolicyName: aws.String(r.Name), PolicyDocument: aws.String(r.Deny.JSON())})
		if err != nil {
			faults = append(faults, fmt.Errorf("deny %s everything: %w (its sessions keep their access until they expire: try again, or detach its policies)", arn, err))
		} else if r.mark != nil {
			faults = append(faults, r.mark(arn, true))
		}
	}
	return errors.Join(faults...)
}

func removeDenial(ctx context.Context, api *iamapi.Client, r revocation) error {
	var faults []error
	for _, arn := range r.Roles {
		if r.mark != nil { // first, so that no open role is ever listed as closed
			if err := r.mark(arn, false); err != nil {
				faults = append(faults, err)
				continue
			}
		}
		_, err := api.DeleteRolePolicy(ctx, &awsiam.DeleteRolePolicyInput{RoleName: aws.String(cloudsetup.RoleName(arn)), PolicyName: aws.String(r.Name)})
		if err != nil && !errors.As(err, new(*types.NoSuchEntityException)) {
			faults = append(faults, fmt.Errorf("remove %s from %s: %w", r.Name, arn, err))
		}
	}
	return errors.Join(faults...)
}
