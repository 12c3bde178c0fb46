package agent

import (
	"context"
	"errors"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/issue"
	"github.com/isthmusdata/isthmus/iam/clouds/tokencache"
	"github.com/isthmusdata/isthmus/iam/creds"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// issued is the mode in which the control plane issues tokens for buckets at Google and Azure. At S3, where roles can express every
// restriction, it is the same as no mode.
const issued creds.Mode = "issued"

// areIssued reports whether the control plane issues the credentials for a bucket. It limits them as far as the cloud can.
func (c *Credentials) areIssued(spec open.Spec) bool {
	return creds.Mode(c.Mode) == issued && (spec.Scheme == "gs" || spec.Scheme == "azblob")
}

// issuedCredentials sets credentials that the control plane issues.
func (s *stores) issuedCredentials(life context.Context, spec open.Spec, share, role string, metrics *creds.Metrics, by *open.Access) error {
	if spec.Scheme == "gs" && !spec.GCS.SendsTokens() {
		return nil
	}
	tokens, err := s.keepTokens(life, tokencache.Options{Of: "the control plane", Share: share, Role: role, Metrics: metrics}, func(ctx context.Context) (tokencache.Token, error) {
		asked := s.now()
		t, err := s.Issue(ctx, share, role)
		if err != nil {
			return tokencache.Token{}, notIssued(err)
		}
		return tokencache.Token{Value: t.Token, Expires: asked.Add(t.Life)}, nil
	})
	if spec.Scheme == "gs" {
		by.Google = tokens
	} else {
		by.SAS = tokens
	}
	return err
}

// narrowed limits the agent's own credentials for a share at Google to what a role needs, as a session policy does at S3.
func (s *stores) narrowed(life context.Context, spec open.Spec, share, role string, metrics *creds.Metrics, by *open.Access) error {
	if !s.Credentials.Narrow || s.Credentials.areIssued(spec) || spec.Scheme != "gs" || !spec.GCS.SendsTokens() {
		return nil
	}
	const of = "the agent's own identity"
	o := tokencache.Options{Of: of, Share: share, Role: role, Metrics: metrics}
	if by.Google != nil {
		o.Metrics = nil // the identity's tokens are counted
	}
	google := issue.Google{Own: by.Google, Client: s.Credentials.Google}
	layout := policy.Layout{Bucket: spec.GCS.Bucket, Prefix: spec.Prefix, Cluster: s.Cluster, Share: share, Group: s.Group}
	tokens, err := s.keepTokens(life, o, func(ctx context.Context) (tokencache.Token, error) {
		t, err := google.Narrow(ctx, iam.Role(role), layout)
		if err != nil {
			return tokencache.Token{}, &creds.Error{Class: tokencache.Because(creds.ErrUnavailable, "Google issued no token that is limited to the share"), Role: of, Cause: err}
		}
		return tokencache.Token{Value: t.Value, Expires: t.Expiry}, nil
	})
	by.Google = tokens
	return err
}

// keepTokens renews tokens until life ends.
func (s *stores) keepTokens(life context.Context, o tokencache.Options, get func(context.Context) (tokencache.Token, error)) (tokencache.Tokens, error) {
	o.Log = s.Log
	if s.Wall != nil {
		o.Clock = creds.WallClock(s.Wall)
	}
	tokens, err := tokencache.New(life, o, get)
	if err == nil {
		s.Spawn(func() { tokens.Run(life) })
	}
	return tokens, err
}

// notIssued converts an error of the control plane.
func notIssued(err error) error {
	class := creds.ErrUnavailable
	switch {
	case errors.Is(err, client.ErrDenied):
		class = creds.ErrTrustDenied
	case errors.Is(err, client.ErrInvalid):
		class = creds.ErrRequest
	}
	return &creds.Error{Class: tokencache.Because(class, "it issued no token"), Role: "the control plane", Cause: err}
}
