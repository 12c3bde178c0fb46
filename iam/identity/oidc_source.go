package identity

import (
	"context"
	"errors"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/aws-sdk-go-v2/service/sts/types"
	"github.com/aws/smithy-go"
)

const (
	audiencePrefix = "isthmus:" // followed by the cluster's id
	tagNonce       = "isthmus-nonce"
	tagClaim       = "isthmus-claim"
	tokenSeconds   = 120 // the maximum is 300; the token is used at once
)

// Audience returns the audience of a cluster's tokens. IAM policies name it.
func Audience(clusterID string) string { return audiencePrefix + clusterID }

// WebIdentity is the STS call that issues tokens. *sts.Client of a regional endpoint implements it.
type WebIdentity interface {
	GetWebIdentityToken(ctx context.Context, in *sts.GetWebIdentityTokenInput, o ...func(*sts.Options)) (*sts.GetWebIdentityTokenOutput, error)
}

// OIDCSource requests a token for one cluster from STS.
type OIDCSource struct{ sts WebIdentity }

// NewOIDCSource needs a client with the credentials of the agent's own account.
func NewOIDCSource(client WebIdentity) *OIDCSource { return &OIDCSource{sts: client} }

func (s *OIDCSource) Method() string { return MethodOIDC }

// Proof requests a token with nonce and claim as tags. If the role may not tag tokens, it requests one
// without. The control plane's configuration decides whether it accepts that.
func (s *OIDCSource) Proof(ctx context.Context, c Challenge) ([]byte, error) {
	if err := c.check(); err != nil {
		return nil, err
	}
	in := &sts.GetWebIdentityTokenInput{
		Audience: []string{Audience(c.Server)}, SigningAlgorithm: aws.String("ES384"), DurationSeconds: aws.Int32(tokenSeconds),
		Tags: []types.Tag{
			{Key: aws.String(tagNonce), Value: aws.String(c.nonce())},
			{Key: aws.String(tagClaim), Value: aws.String(c.claim())},
		},
	}
	out, err := s.sts.GetWebIdentityToken(ctx, in)
	if errorCode(err) == "AccessDenied" {
		in.Tags = nil
		out, err = s.sts.GetWebIdentityToken(ctx, in)
	}
	if err != nil {
		return nil, sourceError(err, in.Audience[0])
	}
	token := aws.ToString(out.WebIdentityToken)
	if token == "" || len(token) > maxToken {
		return nil, failf(ErrUnavailable, "", "STS returned a token of %d bytes, but the limits are 1 and %d", len(token), maxToken)
	}
	return []byte(token), nil
}

func sourceError(err error, audience string) error {
	try := "the agent must reach STS of its region by HTTPS, with credentials of its own account"
	class := ErrUnavailable
	switch code := errorCode(err); code {
	case "AccessDenied":
		class = ErrRefused
		try = fmt.Sprintf("allow sts:GetWebIdentityToken for the audience %s, ES384 and 300 s to the agent's role, and sts:TagGetWebIdentityToken", audience)
	case "OutboundWebIdentityFederationDisabledException", "OutboundWebIdentityFederationDisabled":
		class = ErrRefused
		try = "the agent's account must turn outbound web identity federation on, or log in by aws-sigv4"
	}
	return causef(class, err, try, "get a token from STS")
}

func errorCode(err error) string {
	if e, ok := errors.AsType[smithy.APIError](err); ok {
		return e.ErrorCode()
	}
	return ""
}
