package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// BucketRoleResult is what became of a share's role for a group.
type BucketRoleResult struct {
	Role    string `json:"bucket_role,omitempty"` // that the share names
	Created bool   `json:"created"`
	Printed string `json:"printed,omitempty"` // commands or Terraform that somebody must still apply
	Missing string `json:"missing,omitempty"` // why the role can't be created yet
}

// PlanBucketRole plans the role of a share for a group, or takes the one of --bucket-role.
func (f *Flags) PlanBucketRole(o *cli.Operator, facts client.BucketRoleFacts) (*cloudsetup.Plan, error) {
	role, atS3 := client.ShareRole{Group: facts.Group, Role: facts.Access}, strings.HasPrefix(facts.Share.Bucket, "s3://")
	users := "The agents of "
	if facts.Access == grants.Table {
		users = "The engines of "
	}
	switch given := strings.TrimSpace(f.Role); {
	case len(f.Principals) > 0 && (facts.Access != grants.Table || given != ""):
		return nil, usage.Error{Err: errors.New("--principal is for a role that this command creates for the access table: roles of agents trust the group's bindings")}
	case f.ExternalID != "" && (len(f.Principals) == 0 || !atS3):
		return nil, usage.Error{Err: errors.New("--external-id is for a table role at S3, and needs --principal to say who uses it")}
	case strings.EqualFold(given, "none"):
		return &cloudsetup.Plan{Role: role, Note: users + facts.Group + " use the bucket with their own credentials."}, nil
	case given != "":
		role.ARN, role.ExternalID, _ = strings.Cut(given, ",")
		if atS3 && role.ExternalID == "" {
			role.ExternalID = facts.Cluster + "/" + facts.Group
		}
		facts.Share.Roles = []client.ShareRole{role}
		shares.TidyRoles(&facts.Share)
		return &cloudsetup.Plan{Role: facts.Role(), Note: users + facts.Group + " use the bucket as " + facts.Role().ARN + "."}, nil
	}
	var others []client.Share
	if atS3 {
		var err error
		if others, err = f.allShares(o); err != nil {
			return nil, err
		}
		// Otherwise the first role of a share would be made in any account whose credentials are at hand.
		facts.BucketAccount = cmp.Or(facts.BucketAccount, cloudsetup.AccountOfShare(facts.Share))
		if facts.BucketAccount == "" {
			facts.BucketAccount = shares.AccountOfBucket(facts.Share, others)
		}
	}
	if atS3 && facts.BucketAccount == "" && f.Unattended && f.Print == "" {
		return cloudsetup.InKnownAccount(facts, f.Options)
	}
	if atS3 && facts.BucketAccount == "" && (len(facts.Agents) > 0 || facts.Access == grants.Table) && f.Print == "" && cli.ConsoleClient(o.Life) == nil {
		ctx, cancel := context.WithTimeout(o.Life, cli.AWSTimeout)
		defer cancel()
		var err error
		if _, f.Account, err = cloudsetup.Caller(ctx, f.Options); err != nil {
			return nil, fmt.Errorf("find the account for the bucket's role: %w; --print and --bucket-role need no credentials", err)
		}
	}
	options := f.Options
	options.RolePath = cmp.Or(f.RolePath, cloudsetup.UsualPath(facts.Cluster, cmp.Or(facts.BucketAccount, f.Account), others))
	if facts.Role().ARN != "" && (f.RolePath+f.PermissionsBoundary != "" || len(f.RoleTags) > 0) {
		options.Repair = true // AWS may have refused what an earlier command has printed
	}
	return cloudsetup.BucketRole(facts, options)
}

// CarryOut applies or prints the plan for a bucket's role. It returns the role that the share must name, as far as it is known.
func (f *Flags) CarryOut(o *cli.Operator, plan *cloudsetup.Plan, form string, facts client.BucketRoleFacts) (role client.ShareRole, result BucketRoleResult, err error) {
	if err := f.warnOfKey(o, plan, facts.Share); err != nil {
		return role, result, err
	}
	if form == AsTerraform {
		if err := f.printed.LeaveOut(plan); err != nil {
			return role, result, err
		}
	}
	if form != "" || plan.Empty() {
		f.ShowPlan(o, plan, form)
		return plan.Role, BucketRoleResult{Printed: Printed(plan, form)}, nil
	}
	ctx, cancel := context.WithTimeout(o.Life, Timeout)
	defer cancel()
	if role, err = plan.Apply(ctx); err != nil {
		return role, result, err
	}
	if plan.Lacks != "" {
		fmt.Fprintf(o.Err, "note: %s\n", plan.Lacks)
	}
	if facts.Access == grants.Fetch && facts.Share.KMSKey == "" { // with a key, only a worker's object shows that the role can read
		ctx, cancel := context.WithTimeout(ctx, cli.AWSTimeout)
		defer cancel()
		if _, err := shares.WriteCanary(ctx, facts.Cluster, facts.Share); err != nil {
			fmt.Fprintf(o.Err, "Until an agent with the role jobs has run, the role's check reads the canary. If the bucket has none, run isthmus share canary %s: %v\n", facts.Share.Name, err)
		}
	}
	return role, BucketRoleResult{Created: true}, nil
}

// KnowShares saves reading the shares again for each of many roles. nil ends that.
func (f *Flags) KnowShares(all []client.Share) { f.shares = all }

func (f *Flags) allShares(o *cli.Operator) ([]client.Share, error) {
	if f.shares != nil {
		return f.shares, nil
	}
	ctx, cancel := context.WithTimeout(o.Life, cli.Timeout)
	defer cancel()
	w, err := o.Client.AccessConfig(ctx)
	return w.Shares, err
}

// warnOfKey warns if a new role may lack the bucket's KMS key, because its share names none.
func (f *Flags) warnOfKey(o *cli.Operator, plan *cloudsetup.Plan, share client.Share) error {
	if plan.Empty() || share.KMSKey != "" || !strings.HasPrefix(share.Bucket, "s3://") {
		return nil
	}
	all, err := f.allShares(o)
	if note := shares.MissingKey(share, all); note != "" && note != f.warned {
		f.warned = note
		o.Note("%s", note)
	}
	return err
}
