package cloudsetup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/iam/types"

	"github.com/isthmusdata/isthmus/internal/awsregion"
	"github.com/isthmusdata/isthmus/internal/clouds/machine"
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

// create creates or updates the role, and returns its ARN.
func (r awsRole) create(ctx context.Context, o Options) (string, error) {
	caller, account, err := Caller(ctx, o)
	if err != nil {
		return "", err
	}
	if r.account != "" && r.account != account {
		return "", fmt.Errorf("role %s belongs in account %s, but your credentials are %s (set AWS_PROFILE, or use --print)", r.name, r.account, caller)
	}
	r.account = account
	partition, _ := awsregion.PartitionByID(r.partition) // IAM has one endpoint for all regions of a partition
	c, err := config.LoadDefaultConfig(ctx, config.WithRegion(partition.Region))
	if err != nil {
		return "", fmt.Errorf("read the AWS configuration: %w", err)
	}
	api := iam.NewFromConfig(c, func(options *iam.Options) {
		if o.IAMEndpoint != "" {
			options.BaseEndpoint = &o.IAMEndpoint
		}
	})
	for _, p := range r.providers {
		if err := r.putProvider(ctx, api, p); err != nil {
			return "", fmt.Errorf("create the identity provider for %s: %w (--print shows commands for somebody who may)", p.url, err)
		}
	}
	err = r.putRole(ctx, api)
	if err == nil && len(r.tags) > 0 {
		_, err = api.TagRole(ctx, &iam.TagRoleInput{RoleName: &r.name, Tags: r.tagList()})
	}
	if err == nil && len(r.policy.Statement) > 0 {
		_, err = api.PutRolePolicy(ctx, &iam.PutRolePolicyInput{RoleName: &r.name, PolicyName: &r.policyName, PolicyDocument: aws.String(r.policy.JSON())})
	}
	if err != nil && !errors.Is(err, errInUse) {
		err = fmt.Errorf("create role %s: %w (--print shows commands for somebody who may)", r.name, err)
	}
	return r.arn(), err
}

func (r awsRole) tagList() (list []types.Tag) {
	for _, key := range slices.Sorted(maps.Keys(r.tags)) {
		list = append(list, types.Tag{Key: &key, Value: aws.String(r.tags[key])})
	}
	return list
}

var errInUse = errors.New("exists, and was not created for this")

func isMissing(err error) bool {
	var none *types.NoSuchEntityException
	return errors.As(err, &none)
}

func (r awsRole) putProvider(ctx context.Context, api *iam.Client, p awsProvider) error {
	_, err := api.AddClientIDToOpenIDConnectProvider(ctx, &iam.AddClientIDToOpenIDConnectProviderInput{OpenIDConnectProviderArn: aws.String(r.providerARN(p)), ClientID: &p.audience})
	if isMissing(err) {
		_, err = api.CreateOpenIDConnectProvider(ctx, &iam.CreateOpenIDConnectProviderInput{Url: &p.url, ClientIDList: []string{p.audience}})
	}
	return err
}

func (r awsRole) putRole(ctx context.Context, api *iam.Client) error {
	if len(r.trust.Statement) == 0 {
		return nil
	}
	trust := r.trust.JSON()
	have, err := api.GetRole(ctx, &iam.GetRoleInput{RoleName: &r.name})
	switch {
	case isMissing(err):
		_, err = api.CreateRole(ctx, &iam.CreateRoleInput{RoleName: &r.name, Description: &r.description, AssumeRolePolicyDocument: &trust})
		return err
	case err != nil:
		return err
	case !r.shared && aws.ToString(have.Role.Description) != r.description:
		return fmt.Errorf("role %s %w: if it is right, name it with --bucket-role %s", r.name, errInUse, r.arn())
	case r.keepsTrust && !r.gainsLast:
		return nil
	case r.shared || r.keepsTrust:
		if trust, err = r.addTrust(aws.ToString(have.Role.AssumeRolePolicyDocument)); err != nil || trust == "" {
			return err
		}
	}
	_, err = api.UpdateAssumeRolePolicy(ctx, &iam.UpdateAssumeRolePolicyInput{RoleName: &r.name, PolicyDocument: &trust})
	return err
}

// addTrust adds the last statement of the role's trust to a policy as IAM returns it. It returns "" if the policy has it. Other statements
// stay as they are, even with elements that package policy doesn't know.
func (r awsRole) addTrust(escaped string) (string, error) {
	text, err := url.PathUnescape(escaped)
	if err != nil {
		return "", fmt.Errorf("read its trust policy: %w", err)
	}
	add := r.trust.Statement[len(r.trust.Statement)-1]
	if strings.Contains(text, `"`+add.Sid+`"`) {
		return "", nil
	}
	var doc map[string]any
	if err := json.Unmarshal([]byte(text), &doc); err != nil || doc["Statement"] == nil {
		return "", fmt.Errorf("its trust policy has no statements: %.200q", text)
	}
	statements, isList := doc["Statement"].([]any)
	if !isList {
		statements = []any{doc["Statement"]}
	}
	doc["Statement"] = append(statements, add)
	merged, err := json.Marshal(doc)
	return string(merged), err
}
