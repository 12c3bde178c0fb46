package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	azpolicy "github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/assume"
	"github.com/isthmusdata/isthmus/iam/clouds/cloudcheck"
	"github.com/isthmusdata/isthmus/iam/preflight"
	"github.com/isthmusdata/isthmus/internal/cost"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// cloudOptions returns the options for a Google or Azure bucket, which stays open until ctx ends.
func (d *Doctor) cloudOptions(ctx context.Context, spec open.Spec, role iam.Role) (o preflight.Options, err error) {
	switch {
	case d.Endpoint != "":
		return o, fmt.Errorf("--sts-endpoint is only for s3:// buckets: leave it out with %s://", spec.Scheme)
	case d.External != "" && d.ARN == "" && d.Other == "":
		return o, errors.New("--external-id needs --role-arn")
	}
	by, err := d.cloudRole(ctx, spec, "--role-arn", d.ARN)
	if err != nil {
		return o, err
	}
	other, err := d.cloudRole(ctx, spec, "--other-role-arn", d.Other)
	if err != nil {
		return o, err
	}
	if spec, err = spec.By(by); err != nil {
		return o, fmt.Errorf("--bucket: %w", err)
	}
	bucket, err := cloudcheck.Open(spec)
	if err != nil {
		return o, fmt.Errorf("--bucket: %w", err)
	}
	context.AfterFunc(ctx, bucket.Close)
	prices, err := cost.DefaultPrices()
	if err != nil {
		return o, err
	}
	d.Settings = func(ctx context.Context) []preflight.Check { return bucket.Settings(ctx, prices) }
	o = bucket.Options(role, d.Layout)
	o.Outside, o.Settle, o.Again = d.Outside, d.Settle, d.Settle/2
	if d.ARN != "" {
		o.Identity = func(ctx context.Context) error { return takeOn(ctx, by) }
	}
	if d.Other != "" {
		o.Other = func(ctx context.Context) error { return takeOn(ctx, other) }
	}
	o.Clock = func() error {
		at, err := bucket.Clock(ctx)
		if err != nil {
			return err
		}
		return judgeClock(time.Since(at).Round(time.Second), "the bucket", "logins with a key or a certificate fail if it is off by a few minutes")
	}
	return o, nil
}

// cloudRole returns access as the service account or application that an option names. Without the option, it uses this machine's
// identity.
func (d *Doctor) cloudRole(ctx context.Context, spec open.Spec, option, role string) (by open.Access, err error) {
	if role == "" {
		return by, nil
	}
	name, with, _ := strings.Cut(role, ",")
	name, with = spec.TidyRole(name, cmp.Or(with, d.External))
	if err = spec.CheckRole(name, with); err == nil {
		by, err = d.access(ctx, spec.Scheme, name, with)
	}
	if err != nil {
		return by, fmt.Errorf("%s: %w", option, err)
	}
	return by, nil
}

func (d *Doctor) access(ctx context.Context, scheme, name, with string) (by open.Access, err error) {
	if d.As == nil {
		return assume.Access(ctx, scheme, name, with)
	}
	o := *d.As
	o.Scheme, o.Name, o.With = scheme, name, with
	c, err := assume.New(ctx, o)
	if err == nil {
		c.AddTo(&by)
	}
	return by, err
}

// takeOn gets a token for the identity of by. An error is marked as a refusal if the identity doesn't trust this machine.
func takeOn(ctx context.Context, by open.Access) (err error) {
	if by.Google != nil {
		_, err = by.Google.Token(ctx)
	} else {
		_, err = by.Azure.GetToken(ctx, azpolicy.TokenRequestOptions{Scopes: []string{"https://storage.azure.com/.default"}})
	}
	return trustDenied(err)
}
