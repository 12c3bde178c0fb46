// Package iamapi has the calls of AWS IAM that isthmus makes.
//
// The program uses templates, which may call any method by its name. So once the SDK's client is stored in an interface, or in a struct
// that is, the linker keeps all of the client's methods: several megabytes. It keeps only those that are named here.
package iamapi

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
)

// Call is a method of the SDK's client.
type Call[In, Out any] func(context.Context, *In, ...func(*iam.Options)) (*Out, error)

// Client has the SDK's methods of the same names.
type Client struct {
	AddClientIDToOpenIDConnectProvider Call[iam.AddClientIDToOpenIDConnectProviderInput, iam.AddClientIDToOpenIDConnectProviderOutput]
	CreateOpenIDConnectProvider        Call[iam.CreateOpenIDConnectProviderInput, iam.CreateOpenIDConnectProviderOutput]
	CreateRole                         Call[iam.CreateRoleInput, iam.CreateRoleOutput]
	DeleteRolePolicy                   Call[iam.DeleteRolePolicyInput, iam.DeleteRolePolicyOutput]
	GetRole                            Call[iam.GetRoleInput, iam.GetRoleOutput]
	ListRoleTags                       Call[iam.ListRoleTagsInput, iam.ListRoleTagsOutput]
	PutRolePermissionsBoundary         Call[iam.PutRolePermissionsBoundaryInput, iam.PutRolePermissionsBoundaryOutput]
	PutRolePolicy                      Call[iam.PutRolePolicyInput, iam.PutRolePolicyOutput]
	TagRole                            Call[iam.TagRoleInput, iam.TagRoleOutput]
	UntagRole                          Call[iam.UntagRoleInput, iam.UntagRoleOutput]
	UpdateAssumeRolePolicy             Call[iam.UpdateAssumeRolePolicyInput, iam.UpdateAssumeRolePolicyOutput]
}

// New is like the SDK's NewFromConfig.
func New(config aws.Config, options func(*iam.Options)) *Client {
	c := iam.NewFromConfig(config, options)
	return &Client{
		AddClientIDToOpenIDConnectProvider: c.AddClientIDToOpenIDConnectProvider,
		CreateOpenIDConnectProvider:        c.CreateOpenIDConnectProvider,
		CreateRole:                         c.CreateRole,
		DeleteRolePolicy:                   c.DeleteRolePolicy,
		GetRole:                            c.GetRole,
		ListRoleTags:                       c.ListRoleTags,
		PutRolePermissionsBoundary:         c.PutRolePermissionsBoundary,
		PutRolePolicy:                      c.PutRolePolicy,
		TagRole:                            c.TagRole,
		UntagRole:                          c.UntagRole,
		UpdateAssumeRolePolicy:             c.UpdateAssumeRolePolicy,
	}
}

// RoleTags returns the pages of a role's tags.
func (c *Client) RoleTags(role *string) *iam.ListRoleTagsPaginator {
	return iam.NewListRoleTagsPaginator(tagLister{c}, &iam.ListRoleTagsInput{RoleName: role})
}

// tagLister has the method that the SDK's paginator needs.
type tagLister struct{ client *Client }

func (l tagLister) ListRoleTags(ctx context.Context, in *iam.ListRoleTagsInput, options ...func(*iam.Options)) (*iam.ListRoleTagsOutput, error) {
	return l.client.ListRoleTags(ctx, in, options...)
}
