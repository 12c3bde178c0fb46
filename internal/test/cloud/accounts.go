package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	iamtypes "github.com/aws/aws-sdk-go-v2/service/iam/types"
	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	s3types "github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go"

	isthmusiam "github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
)

// account is one of the two AWS accounts.
type account struct {
	profile    string
	config     aws.Config
	id, caller string
	partition  string
}

func (a *account) connect(ctx context.Context, region string) (err error) {
	if a.config, err = config.LoadDefaultConfig(ctx, config.WithSharedConfigProfile(a.profile), config.WithRegion(region)); err != nil {
		return fmt.Errorf("read the profile %s: %w", a.profile, err)
	}
	who, err := sts.NewFromConfig(a.config).GetCallerIdentity(ctx, nil)
	if err != nil {
		return fmt.Errorf("log in with the profile %s: %w", a.profile, err)
	}
	a.id, a.caller = aws.ToString(who.Account), aws.ToString(who.Arn)
	a.partition, _, _ = strings.Cut(strings.TrimPrefix(a.caller, "arn:"), ":")
	return nil
}

// in returns the account with another region for its calls.
func (a *account) in(region string) *account {
	there := *a
	there.config.Region = region
	return &there
}

func (a *account) arn(resource string) string {
	return "arn:" + a.partition + ":iam::" + a.id + ":" + resource
}

// createRole creates a role that the account's administrators may assume.
func (a *account) createRole(ctx context.Context, name string, permission policy.Document) error {
	trust := policy.Document{Version: policy.Version, Statement: []policy.Statement{
		{Effect: "Allow", Action: policy.Strings{"sts:AssumeRole"}, Principal: &policy.Principal{AWS: policy.Strings{a.arn("root")}}},
	}}
	api := iam.NewFromConfig(a.config)
	if _, err := api.CreateRole(ctx, &iam.CreateRoleInput{RoleName: &name, AssumeRolePolicyDocument: aws.String(trust.JSON())}); err != nil {
		return err
	}
	_, err := api.PutRolePolicy(ctx, &iam.PutRolePolicyInput{RoleName: &name, PolicyName: aws.String("isthmus"), PolicyDocument: aws.String(permission.JSON())})
	return err
}

// deleteRole deletes a role with its policies, if it exists.
func (a *account) deleteRole(ctx context.Context, name string) error {
	api := iam.NewFromConfig(a.config)
	listed, err := api.ListRolePolicies(ctx, &iam.ListRolePoliciesInput{RoleName: &name})
	if _, missing := errors.AsType[*iamtypes.NoSuchEntityException](err); missing {
		return nil
	} else if err != nil {
		return err
	}
	for _, inline := range listed.PolicyNames {
		if _, err := api.DeleteRolePolicy(ctx, &iam.DeleteRolePolicyInput{RoleName: &name, PolicyName: &inline}); err != nil {
			return err
		}
	}
	_, err = api.DeleteRole(ctx, &iam.DeleteRoleInput{RoleName: &name})
	return err
}

func (p *proof) layout() policy.Layout {
	return policy.Layout{Bucket: p.bucket(), Cluster: p.name, Region: p.region, Account: p.production.id, KMSKey: p.key}
}

// createBucket creates what the Terraform module bucket would: a key, a bucket, their policies, and the roles of the control plane and the worker.
func (p *proof) createBucket(ctx context.Context) error {
	a, control := &p.production, []string{p.production.arn("role/" + p.controlRole())}
	keyPolicy, err := policy.Key(policy.KeySpec{Layout: p.layout(), Encrypt: control, Decrypt: control, Deletable: true})
	if err != nil {
		return err
	}
	// An interrupt must not lose the answer, because only the answer names the key.
	key, err := kms.NewFromConfig(a.config).CreateKey(context.WithoutCancel(ctx), &kms.CreateKeyInput{Policy: aws.String(keyPolicy.JSON()), Description: aws.String("isthmus: " + p.name)})
	if err != nil {
		return err
	}
	p.key = aws.ToString(key.KeyMetadata.Arn)
	guard, errGuard := policy.Bucket(policy.BucketSpec{Layout: p.layout()})
	meta, errMeta := policy.Permission(isthmusiam.Control, p.layout())
	worker, errWorker := policy.Source(policy.SourceSpec{Roles: []string{a.arn("role/" + p.bucketRole("jobs", "jobs"))}})
	if err := errors.Join(errGuard, errMeta, errWorker); err != nil {
		return err
	}
	api, name := s3.NewFromConfig(a.config), aws.String(p.bucket())
	create := &s3.CreateBucketInput{Bucket: name}
	if p.region != "us-east-1" { // which S3 refuses to be told
		create.CreateBucketConfiguration = &s3types.CreateBucketConfiguration{LocationConstraint: s3types.BucketLocationConstraint(p.region)}
	}
	if _, err := api.CreateBucket(ctx, create); err != nil {
		return err
	}
	encryption := &s3types.ServerSideEncryptionConfiguration{Rules: []s3types.ServerSideEncryptionRule{{
		BucketKeyEnabled:                   aws.Bool(true),
		ApplyServerSideEncryptionByDefault: &s3types.ServerSideEncryptionByDefault{SSEAlgorithm: s3types.ServerSideEncryptionAwsKms, KMSMasterKeyID: &p.key},
	}}}
	err = p.await(ctx, func() error {
		if _, err := api.PutBucketEncryption(ctx, &s3.PutBucketEncryptionInput{Bucket: name, ServerSideEncryptionConfiguration: encryption}); err != nil {
			return err
		}
		_, err := api.PutBucketPolicy(ctx, &s3.PutBucketPolicyInput{Bucket: name, Policy: aws.String(guard.JSON())})
		return err
	})
	if err != nil {
		return err
	}
	return errors.Join(a.createRole(ctx, p.controlRole(), meta), a.createRole(ctx, p.agentRole("jobs"), worker))
}

// deleteBucket deletes the bucket with its objects, if it exists.
func (p *proof) deleteBucket(ctx context.Context) error {
	api, name, owner := s3.NewFromConfig(p.production.config), aws.String(p.bucket()), &p.production.id
	for pages := s3.NewListObjectsV2Paginator(api, &s3.ListObjectsV2Input{Bucket: name, ExpectedBucketOwner: owner}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if refused, ok := errors.AsType[smithy.APIError](err); ok && refused.ErrorCode() == "NoSuchBucket" {
			return nil
		} else if err != nil {
			return err
		}
		for _, o := range page.Contents {
			if _, err := api.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: name, Key: o.Key, ExpectedBucketOwner: owner}); err != nil {
				return err
			}
		}
	}
	_, err := api.DeleteBucket(ctx, &s3.DeleteBucketInput{Bucket: name, ExpectedBucketOwner: owner})
	return err
}

// remove stops all processes, and deletes everything that a step may have created. It goes on after a failure, and names what is left.
func (p *proof) remove(ctx context.Context) error {
	p.stop()
	var left []error
	try := func(what string, err error) {
		if err != nil {
			left = append(left, fmt.Errorf("delete the %s yourself: %w", what, err))
		}
	}
	try("role "+p.agentRole("read")+" of the invited account", p.analytics.deleteRole(ctx, p.agentRole("read")))
	for _, name := range []string{
		p.controlRole(), p.agentRole("jobs"), p.agentRole("write"),
		p.bucketRole("jobs", "jobs"), p.bucketRole("write", "produce"), p.bucketRole("read", "fetch"), p.bucketRole("lake", "table"),
	} {
		try("role "+name, p.production.deleteRole(ctx, name))
	}
	try("bucket "+p.bucket(), p.deleteBucket(ctx))
	if p.key != "" {
		_, err := kms.NewFromConfig(p.production.config).ScheduleKeyDeletion(ctx, &kms.ScheduleKeyDeletionInput{KeyId: &p.key, PendingWindowInDays: aws.Int32(7)})
		try("key "+p.key, err)
	}
	return errors.Join(left...)
}
