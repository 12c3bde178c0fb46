package creds

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/aws-sdk-go-v2/service/sts/types"
	"github.com/aws/smithy-go/middleware"
)

// source provides the credentials of the agent's own account.
type source struct{ inner aws.CredentialsProvider }

func (s *source) Retrieve(ctx context.Context) (aws.Credentials, error) {
	c, err := s.inner.Retrieve(ctx)
	if err != nil {
		return c, sourceError{err}
	}
	return c, nil
}

// renew clears the SDK's cache, so that the next call gets new credentials.
func (s *source) renew() {
	if cache, ok := s.inner.(*aws.CredentialsCache); ok {
		cache.Invalidate()
	}
}

// fetch gets new credentials, with one attempt.
func (p *Provider) fetch(ctx context.Context) (aws.Credentials, error) {
	switch p.o.Mode {
	case Assume:
		return p.assume(ctx)
	case WebIdentity:
		return p.webIdentity(ctx)
	}
	p.source.renew() // the platform may have newer ones than the SDK's cache
	return p.source.Retrieve(ctx)
}

// assume starts a session of the role. If STS refuses the agent's own credentials, it gets new ones and tries once
// more.
func (p *Provider) assume(ctx context.Context) (aws.Credentials, error) {
	own, err := p.source.Retrieve(ctx)
	if err != nil {
		return own, err
	}
	if own.SessionToken != "" && p.o.Duration > chainedDuration {
		return aws.Credentials{}, &Error{
			Class: ErrChainedDuration, Role: p.o.RoleARN,
			Cause: fmt.Errorf("%v is requested, but the agent's own credentials are already a session: a role assumed from a session lasts at most 1h, whatever the role allows", p.o.Duration),
			Try:   "--session-duration 1h; it has no drawback, because sessions are renewed after half of their lifetime",
		}
	}
	in := &sts.AssumeRoleInput{
		RoleArn: aws.String(p.o.RoleARN), RoleSessionName: aws.String(p.session), DurationSeconds: p.seconds(),
		ExternalId: optional(p.o.ExternalID), Policy: optional(p.o.Policy),
	}
	out, err := p.sts.AssumeRole(ctx, in)
	if refused(err) {
		p.checkClock(nil, err)
		p.source.renew()
		out, err = p.sts.AssumeRole(ctx, in)
	}
	if err != nil {
		p.checkClock(nil, err)
		return aws.Credentials{}, err
	}
	p.checkClock(&out.ResultMetadata, nil)
	return sessionOf(out.Credentials, "AssumeRole")
}

// webIdentity starts a session with a token. The platform renews it.
func (p *Provider) webIdentity(ctx context.Context) (aws.Credentials, error) {
	token, err := p.token(ctx)
	if err != nil {
		return aws.Credentials{}, err
	}
	out, err := p.sts.AssumeRoleWithWebIdentity(ctx, &sts.AssumeRoleWithWebIdentityInput{
		RoleArn: aws.String(p.o.RoleARN), RoleSessionName: aws.String(p.session), DurationSeconds: p.seconds(),
		WebIdentityToken: aws.String(token), Policy: optional(p.o.Policy),
	})
	if err != nil {
		p.checkClock(nil, err)
		return aws.Credentials{}, tokenError{err, ClaimsOf(token)}
	}
	p.checkClock(&out.ResultMetadata, nil)
	return sessionOf(out.Credentials, "AssumeRoleWithWebIdentity")
}

func (p *Provider) seconds() *int32 { return aws.Int32(int32(p.o.Duration / time.Second)) }

func optional(s string) *string {
	if s == "" {
		return nil
	}
	return aws.String(s)
}

// sessionOf converts the credentials from STS.
func sessionOf(c *types.Credentials, from string) (aws.Credentials, error) {
	if c == nil || c.Expiration == nil || slices.Contains([]string{aws.ToString(c.AccessKeyId), aws.ToString(c.SecretAccessKey), aws.ToString(c.SessionToken)}, "") {
		return aws.Credentials{}, fmt.Errorf("%s returned no credentials", from)
	}
	return aws.Credentials{
		AccessKeyID: *c.AccessKeyId, SecretAccessKey: *c.SecretAccessKey, SessionToken: *c.SessionToken,
		Source: from, CanExpire: true, Expires: *c.Expiration,
	}, nil
}

// checkClock compares the clock with the time of a response, which may be in an error.
func (p *Provider) checkClock(answer *middleware.Metadata, err error) {
	if answer != nil {
		if at, ok := awsmiddleware.GetServerTime(*answer); ok {
			p.measure(at)
		}
		return
	}
	if at, parse := http.ParseTime(answeredAt(err)); parse == nil {
		p.measure(at)
	}
}
