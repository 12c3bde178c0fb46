package s3store

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go/logging"

	"github.com/isthmusdata/isthmus/internal/awsconfig"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/remote"
)

// Store is a bucket. Its methods are safe for concurrent use.
type Store struct {
	cfg          Config
	client       *s3.Client
	transport    *remote.Transport
	tls          bool        // payloads are not signed
	owner        *string     // nil: not checked
	readRetryer  aws.Retryer // for GET: retries all but throttled requests
	readEndpoint readEndpoint

	// bound limits the time of a request. Tests replace it.
	bound remote.Bound
}

// New returns a store. It reads the SDK's configuration, but sends no request to the bucket.
func New(ctx context.Context, c Config) (*Store, error) {
	invalid := func(err error, try string) error {
		return &objstore.Error{Op: "open", Name: c.name(), Class: objstore.ErrInvalid, Cause: err, Try: try}
	}
	if err := c.Validate(); err != nil {
		return nil, invalid(err, "")
	}
	transport, err := remote.NewTransport(c.Limits, c.CAFile, os.Getenv("AWS_CA_BUNDLE"))
	if err != nil {
		return nil, invalid(err, "set ca= or AWS_CA_BUNDLE to a readable PEM file")
	}
	options := []func(*config.LoadOptions) error{
		config.WithAppID("isthmus"),
		config.WithLogger(logging.Nop{}), // the default logger writes to standard error, and the errors are enough
	}
	if c.Region != "" {
		options = append(options, config.WithRegion(c.Region))
	}
	if c.Credentials != nil {
		options = append(options, config.WithCredentialsProvider(c.Credentials))
	}
	sdk, err := awsconfig.Load(ctx, options...)
	if err != nil {
		return nil, invalid(fmt.Errorf("load the AWS configuration: %w", err), "check ~/.aws/config and the AWS_ variables")
	}
	s := &Store{cfg: c, transport: transport}
	s.bound = c.Bound
	if c.BucketOwner != "" {
		s.owner = aws.String(c.BucketOwner)
	}
	s.client = s3.NewFromConfig(sdk, s.options)
	s.readEndpoint.rules = s.client.Options().EndpointResolverV2
	endpoint := aws.ToString(s.client.Options().BaseEndpoint) // the environment may set one too
	if s.client.Options().Region == "" {
		return nil, invalid(errors.New("no region is configured"), "add ?region=… to the bucket URL, or set AWS_REGION")
	}
	s.tls = !strings.HasPrefix(endpoint, "http://")
	return s, nil
}

func (s *Store) options(o *s3.Options) {
	o.HTTPClient = remote.NewClient(s.transport)
	if s.cfg.Credentials != nil {
		o.Credentials = s.cfg.Credentials // without the SDK's cache, which would keep the refused ones
	}
	if o.Credentials != nil {
		o.Credentials = namedCredentials{o.Credentials}
	}
	if s.cfg.Endpoint != "" {
		o.BaseEndpoint = aws.String(strings.TrimSuffix(s.cfg.Endpoint, "/"))
	}
	if o.Region == "" && aws.ToString(o.BaseEndpoint) != "" {
		o.Region = "us-east-1" // other servers need it only for the signature
	}
	o.UsePathStyle = s.cfg.PathStyle
	// Send a checksum only if the caller has one. Some servers don't support the trailers in which the SDK sends its own.
	o.RequestChecksumCalculation = aws.RequestChecksumCalculationWhenRequired
	o.ResponseChecksumValidation = aws.ResponseChecksumValidationWhenRequired
	o.DisableLogOutputChecksumValidationSkipped = true
	o.ContinueHeaderThresholdBytes = -1 // Expect: 100-continue would add a round trip to every put
	o.Retryer = s.retryer(retry.DefaultRetryables)
	s.readRetryer = s.retryer(append([]retry.IsErrorRetryable{retry.IsErrorRetryableFunc(notThrottled)}, retry.DefaultRetryables...))
}

func (s *Store) retryer(what []retry.IsErrorRetryable) aws.Retryer {
	return countingRetryer{retry.NewStandard(func(r *retry.StandardOptions) {
		r.MaxAttempts, r.MaxBackoff, r.Retryables = 4, s.cfg.retryWait, what
	})}
}

// countingRetryer counts repeated requests, see objstore.CountRepeats.
type countingRetryer struct{ *retry.Standard }

// GetRetryToken implements aws.Retryer. The SDK calls it before it repeats a request.
func (t countingRetryer) GetRetryToken(ctx context.Context, err error) (func(error) error, error) {
	release, refused := t.Standard.GetRetryToken(ctx, err)
	if refused == nil {
		objstore.Repeat(ctx)
	}
	return release, refused
}

// notThrottled tells a retryer not to repeat throttled requests. The caller knows all other requests to the bucket,
// and slows them down. Each request would be sent up to four times here.
func notThrottled(err error) aws.Ternary {
	response, api := parts(err)
	if response == nil && api == nil {
		return aws.UnknownTernary
	}
	if _, class := (&request{Request: &remote.Request{}}).answered(code(api), status(response)); errors.Is(class, objstore.ErrThrottled) {
		return aws.FalseTernary
	}
	return aws.UnknownTernary
}

// forReads has the options of a GET. Throttling is returned to the caller, instead of being retried.
func (s *Store) forReads(o *s3.Options) {
	o.Retryer, o.EndpointResolverV2 = s.readRetryer, &s.readEndpoint
}

// Client returns an SDK client for the bucket, without retries. It is for checks of what the bucket refuses. shut
// closes its idle connections.
func Client(ctx context.Context, c Config) (client *s3.Client, shut func(), err error) {
	s, err := New(ctx, c)
	if err != nil {
		return nil, nil, err
	}
	return s3.New(s.client.Options(), once), s.transport.CloseIdleConnections, nil
}

// once turns off the SDK's retries.
func once(o *s3.Options) { o.Retryer = aws.NopRetryer{} }

// namedCredentials marks errors from getting credentials, to distinguish them from the bucket's.
type namedCredentials struct{ aws.CredentialsProvider }

func (n namedCredentials) Retrieve(ctx context.Context) (aws.Credentials, error) {
	c, err := n.CredentialsProvider.Retrieve(ctx)
	if err != nil {
		return c, remote.CredentialsError{Err: err}
	}
	if used, ok := ctx.Value(usedKey{}).(*string); ok {
		*used = c.AccessKeyID
	}
	return c, nil
}

// name returns the bucket as a URL, for errors.
func (c Config) name() string { return "s3://" + c.Bucket }

// String describes the store in logs.
func (s *Store) String() string {
	if s.cfg.Endpoint == "" {
		return s.cfg.name()
	}
	return s.cfg.name() + " at " + s.cfg.Endpoint
}

// Close implements objstore.Store.
func (s *Store) Close() error {
	s.transport.CloseIdleConnections()
	return nil
}
