package machine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go"

	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/awsconfig"
)

const (
	anyRegion    = "us-east-1" // every account can use it
	tokenSeconds = 300         // tokens are exchanged at once
)

// AWS proves this machine's identity at AWS. The zero value uses the credentials that the AWS SDK finds: those of the environment, a
// profile, ECS, EKS or EC2. It looks for them when it first needs them.
type AWS struct {
	Own aws.CredentialsProvider // nil: as the SDK finds them
	STS string                  // URL; empty: as the SDK finds it

	mu    sync.Mutex
	found *aws.Config
}

func (a *AWS) config(ctx context.Context) (aws.Config, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.found != nil {
		return *a.found, nil
	}
	var options []func(*config.LoadOptions) error
	if a.Own != nil {
		options = append(options, config.WithCredentialsProvider(a.Own))
	}
	found, err := awsconfig.Load(ctx, options...)
	if err != nil {
		return found, lasting(err)
	}
	found.Region = cmp.Or(found.Region, anyRegion)
	a.found = &found
	return found, nil
}

// Credentials returns an access key, and the region whose STS can check its signatures.
func (a *AWS) Credentials(ctx context.Context) (key aws.Credentials, region string, err error) {
	found, err := a.config(ctx)
	if err != nil {
		return key, "", err
	}
	key, err = found.Credentials.Retrieve(ctx)
	return key, found.Region, err
}

// Caller returns the ARN of the identity.
func (a *AWS) Caller(ctx context.Context) (string, error) {
	found, err := a.config(ctx)
	if err != nil {
		return "", err
	}
	out, err := a.client(found).GetCallerIdentity(ctx, &sts.GetCallerIdentityInput{})
	if err != nil {
		return "", fmt.Errorf("ask AWS STS for this process's identity: %w", err)
	}
	return aws.ToString(out.Arn), nil
}

func (a *AWS) client(found aws.Config) *sts.Client {
	return sts.NewFromConfig(found, func(o *sts.Options) {
		if a.STS != "" {
			o.BaseEndpoint = &a.STS
		}
	})
}

// Token returns a token for an audience outside of AWS. Google and Azure know its signature algorithm.
func (a *AWS) Token(ctx context.Context, audience string) (string, error) {
	found, err := a.config(ctx)
	if err != nil {
		return "", err
	}
	if _, err := found.Credentials.Retrieve(ctx); err != nil {
		return "", lasting(err)
	}
	out, err := a.client(found).GetWebIdentityToken(ctx, &sts.GetWebIdentityTokenInput{
		Audience: []string{audience}, SigningAlgorithm: aws.String("RS256"), DurationSeconds: aws.Int32(tokenSeconds),
	})
	if api, ok := errors.AsType[smithy.APIError](err); ok {
		switch api.ErrorCode() {
		case "AccessDenied":
			return "", &identity.Error{
				Class: identity.ErrRefused, Reason: api.ErrorMessage(),
				Try: fmt.Sprintf("allow this agent's own role sts:GetWebIdentityToken for the audience %s, RS256 and %d s", audience, tokenSeconds),
			}
		case "OutboundWebIdentityFederationDisabledException", "OutboundWebIdentityFederationDisabled":
			return "", &identity.Error{
				Class: identity.ErrRefused, Reason: "this AWS account does not issue tokens for other clouds",
				Try: "aws iam enable-outbound-web-identity-federation",
			}
		}
	}
	if err != nil {
		return "", fmt.Errorf("get a token from AWS STS: %w", err)
	}
	return aws.ToString(out.WebIdentityToken), nil
}
