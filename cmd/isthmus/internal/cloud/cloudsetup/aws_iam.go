package cloudsetup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/iam/types"
	"github.com/aws/smithy-go"

	"github.com/isthmusdata/isthmus/iam/clouds/iamapi"
	"github.com/isthmusdata/isthmus/iam/clouds/machine"
	"github.com/isthmusdata/isthmus/internal/awsconfig"
	"github.com/isthmusdata/isthmus/internal/awsregion"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

// Caller returns the ARN and the account of this machine's AWS credentials.
func Caller(ctx context.Context, o Options) (arn, account string, err error) {
	if arn, err = (&machine.AWS{STS: o.STSEndpoint}).Caller(ctx); err != nil {
		return "", "", fmt.Errorf("%w (log in to AWS, or set AWS_PROFILE)", err)
	}
	part := strings.SplitN(arn, ":", 6)
	if len(part) != 6 {
		return "", "", fmt.Errorf("STS calls this machine's credentials %.200q, which is not an ARN", arn)
	}
	return arn, part[4], nil
}

var boundaryARN = lazyregexp.New(`^arn:aws(?:-[a-z]+)*:iam::(?:[0-9]{12}|aws):policy/[\w+=,.@/-]{1,640}$`)

// CheckBoundary returns an error unless the text is empty or the ARN of a managed policy.
func CheckBoundary(arn string) error {
	if arn != "" && !boundaryARN.MatchString(arn) {
		return fmt.Errorf("%.200q: write the ARN of a policy, such as arn:aws:iam::111111111111:policy/boundary", arn)
	}
	return nil
}

// connect returns a client for IAM, if this machine's credentials are of the role's account.
func (r *awsRole) connect(ctx context.Context, o Options) (*iamapi.Client, error) {
	caller, account, err := Caller(ctx, o)
	if err != nil {
		return nil, err
	}
	if r.account != "" && r.account != account {
		return nil, fmt.Errorf("role %s belongs in account %s, but your credentials are %s (set AWS_PROFILE, or use --print)", r.name, r.account, caller)
	}
	r.account = account
	partition, _ := awsregion.PartitionByID(r.partition) // IAM has one endpoint for all regions of a partition
	c, err := awsconfig.Load(ctx, config.WithRegion(partition.Region))
	if err != nil {
		return nil, fmt.Errorf("read the AWS configuration: %w", err)
	}
	return iamapi.New(c, func(options *iam.Options) {
		if o.IAMEndpoint != "" {
			options.BaseEndpoint = &o.IAMEndpoint
		}
	}), nil
}

// create creates or updates the role. It returns its ARN, and a note if the role lacks something that it can do without.
func (r awsRole) create(ctx context.Context, o Options) (arn, lacks string, err error) {
	api, err := r.connect(ctx, o)
	if err != nil {
		return "", "", err
	}
	for _, p := range r.providers {
		if err := r.putProvider(ctx, api, p); err != nil {
			return "", "", fmt.Errorf("create the identity provider for %s: %w (--print shows commands for somebody who may)", p.url, err)
		}
	}
	arn, err = r.putRole(ctx, api)
	if err == nil && len(r.tags) > 0 {
		if _, err = api.TagRole(ctx, &iam.TagRoleInput{RoleName: &r.name, Tags: tagList(r.tags)}); isDenied(err) && r.untagged != "" {
			lacks, err = r.untagged, nil
		}
	}
	for _, p := range r.policies() {
		if err == nil {
			_, err = api.PutRolePolicy(ctx, &iam.PutRolePolicyInput{RoleName: &r.name, PolicyName: &p.name, PolicyDocument: &p.text})
		}
	}
	if err == nil && r.reopens && r.existed { // last, so that it never opens with an earlier trust or policy
		if _, err = api.DeleteRolePolicy(ctx, &iam.DeleteRolePolicyInput{RoleName: &r.name, PolicyName: aws.String(RevokedPolicy)}); isMissing(err) {
			err = nil
		}
	}
	if err != nil && !errors.Is(err, ErrInUse) && !errors.Is(err, errTrustFull) {
		advice := "--print shows commands for somebody who may"
		if isDenied(err) && strings.Contains(err.Error(), "CreateRole") {
			advice += "; if your account requires a permissions boundary, a path or tags, give --permissions-boundary, --role-path or --role-tag"
		}
		if errors.As(err, new(*types.LimitExceededException)) && strings.Contains(err.Error(), "RolesPerAccount") {
			advice = "each group, share and access needs a role: delete unused roles, or raise IAM's quota of roles in Service Quotas"
		}
		err = fmt.Errorf("create role %s: %w (%s)", r.name, err, advice)
	}
	return arn, strings.TrimSpace(PathsLeftOut(r.trust) + " " + lacks + " " + r.notInherited), err
}

func tagList(tags map[string]string) (list []types.Tag) {
	for _, key := range slices.Sorted(maps.Keys(tags)) {
		list = append(list, types.Tag{Key: &key, Value: aws.String(tags[key])})
	}
	return list
}

var (
	// ErrInUse means that somebody else has created a role with the usual name.
	ErrInUse     = errors.New("exists, and was not created for this")
	errTrustFull = errors.New("has no room for more in its trust policy")
)

func isDenied(err error) bool {
	var refused smithy.APIError
	return errors.As(err, &refused) && refused.ErrorCode() == "AccessDenied"
}

func isMissing(err error) bool {
	return errors.As(err, new(*types.NoSuchEntityException))
}

func (r awsRole) putProvider(ctx context.Context, api *iamapi.Client, p awsProvider) error {
	_, err := api.AddClientIDToOpenIDConnectProvider(ctx, &iam.AddClientIDToOpenIDConnectProviderInput{OpenIDConnectProviderArn: aws.String(r.providerARN(p)), ClientID: &p.audience})
	if isMissing(err) {
		_, err = api.CreateOpenIDConnectProvider(ctx, &iam.CreateOpenIDConnectProviderInput{Url: &p.url, ClientIDList: []string{p.audience}})
	}
	return err
}

// putRole creates the role, or updates its boundary and its trust. It returns the ARN, which has a path if somebody else gave the role one.
func (r *awsRole) putRole(ctx context.Context, api *iamapi.Client) (string, error) {
	if len(r.trust.Statement) == 0 && r.boundary == "" {
		return cmp.Or(r.named, r.arn()), nil
	}
	have, err := api.GetRole(ctx, &iam.GetRoleInput{RoleName: &r.name})
	switch {
	case isMissing(err) && len(r.trust.Statement) > 0:
		return r.arn(), r.createRole(ctx, api)
	case err != nil:
		return "", err
	}
	r.existed = true
	arn := aws.ToString(have.Role.Arn)
	ours := aws.ToString(have.Role.Description) == r.description // its name doesn't tell: people use the same ones
	if !r.shared && !ours {
		return "", fmt.Errorf("role %s %w: if it is right, name it with --bucket-role %s", r.name, ErrInUse, arn)
	}
	if b := have.Role.PermissionsBoundary; r.boundary != "" && (b == nil || aws.ToString(b.PermissionsBoundaryArn) != r.boundary) {
		if !ours {
			return "", r.keepsBoundary()
		}
		if _, err := api.PutRolePermissionsBoundary(ctx, &iam.PutRolePermissionsBoundaryInput{RoleName: &r.name, PermissionsBoundary: &r.boundary}); err != nil {
			return "", err
		}
	}
	return arn, r.putTrust(ctx, api, aws.ToString(have.Role.AssumeRolePolicyDocument))
}

// keepsBoundary is the error for a role that somebody else has created. Another boundary could end its other uses, or widen them.
func (r awsRole) keepsBoundary() error {
	return fmt.Errorf("role %s %w, so it keeps its boundary: set that yourself, or leave out --permissions-boundary", r.name, ErrInUse)
}

// putTrust updates the trust of a role that exists. have is its policy as IAM returns it.
func (r awsRole) putTrust(ctx context.Context, api *iamapi.Client, have string) (err error) {
	trust := r.trust.JSON()
	switch {
	case len(r.trust.Statement) == 0, r.keepsTrust && !r.gainsLast:
		return nil
	case r.shared || r.keepsTrust:
		if trust, err = addTrust(have, r.trust.Statement[len(r.trust.Statement)-1]); err != nil || trust == "" {
			return err
		}
	default:
		if err := r.checkKeepsPaths(have); err != nil {
			return err
		}
	}
	_, err = api.UpdateAssumeRolePolicy(ctx, &iam.UpdateAssumeRolePolicyInput{RoleName: &r.name, PolicyDocument: &trust})
	if full := new(types.LimitExceededException); errors.As(err, &full) {
		return fmt.Errorf("role %s %w: remove those who no longer use it, or raise the account's quota for the length of trust policies: %w", r.name, errTrustFull, err)
	}
	return err
}
