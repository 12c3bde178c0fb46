package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	smithyhttp "github.com/aws/smithy-go/transport/http"
	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/creds"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/preflight"
	"github.com/isthmusdata/isthmus/internal/clouds/assume"
	"github.com/isthmusdata/isthmus/internal/clouds/cloudcheck"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

const (
	doctorTimeout = 5 * time.Minute // not counting --settle
	maxSettle     = time.Hour
)

// doctor holds the options of isthmus doctor.
type doctor struct {
	bucket, role, arn, external, other, endpoint string
	layout                                       policy.Layout
	outside                                      bool
	settle                                       time.Duration
	tables                                       []iam.TableScope // of the role table

	// How isthmus join acts as the agents. Without them, doctor uses this machine's identity.
	as    *assume.Options // with Home, AWS and Google
	token creds.TokenFunc // for STS, if the agents are at Google or Azure

	settings func(context.Context) []preflight.Check // of the bucket; nil: none are checked
}

func newDoctor() *cobra.Command {
	d, scope := doctor{settle: time.Minute}, tableScopeFlags{}
	cmd := &cobra.Command{
		Use: "doctor", Short: "Test what an IAM role may and may not do at the bucket",
		Long: `doctor assumes the role as an agent would, and checks in this order: the identity, this machine's clock, the endpoint of STS, that
another group's role can't be assumed, what the role must be able to do, and what the bucket must deny. It also checks that the store
refuses a second PUT of an object, and that exactly one of several concurrent PUTs succeeds. The control plane needs both.

At buckets of Google Cloud Storage (gs://) and Azure Blob Storage (azblob://), --role-arn names a service account or an application, as the
share does. At Google, doctor also reports what soft delete costs.

With --role table, it checks that the role reads the tables of --topic, and no others and no objects of topics. With --role jobs, it says
whether the role can write tables: one from before there were tables needs its policy again.

doctor writes only new objects under CLUSTER/_preflight/, or with --role control under CLUSTER/meta/_preflight/, where that role can't
delete them. With --role jobs it also writes and deletes one under CLUSTER/tables/SHARE/.
It retries what must work for a minute, because changes in IAM take time. Google and Azure can take longer: --settle 10m waits for them.

Exit codes: 0 all checks passed; 1 something that must work does not; 2 the role may do more than it should; 3 something could not be
checked or reported, or the command line is wrong. If several apply, 2 comes before 1, and 1 before 3.`,
		Example: `  isthmus doctor --bucket s3://b?region=eu-west-1 --role produce --cluster c --share s --group g --role-arn arn:aws:iam::111111111111:role/isthmus-c-s-g-produce
  isthmus doctor --bucket s3://b?region=eu-west-1 --role fetch --cluster c --share s --group g -o json
  isthmus doctor --bucket s3://b?region=eu-west-1 --role fetch --cluster c --share s --group g --report
  isthmus doctor --bucket s3://b?region=eu-west-1 --role table --cluster c --share s --group g --topic orders --role-arn arn:aws:iam::111111111111:role/isthmus-c-s-g-table
  isthmus doctor --bucket gs://b --role produce --cluster c --share s --group g
  isthmus doctor --bucket 's3://b?endpoint=https://storage.example.org:9000' --role control --cluster c`,
	}
	f := cmd.Flags()
	f.StringVar(&d.bucket, "bucket", "", "URL of the bucket, such as s3://acme-stream?region=eu-west-1, gs://acme-stream or azblob://stream?account=acmestream")
	f.StringVar(&d.role, "role", "", "produce, fetch, jobs, table or control")
	f.StringSliceVar(&scope.topics, "topic", nil, "role table: a topic whose table it may read, or PREFIX* for all that begin so; can be repeated (default: all of the share)")
	f.StringVar(&d.layout.Cluster, "cluster", "", "cluster")
	f.StringVar(&d.layout.Share, "share", "", "share")
	f.StringVar(&d.layout.Group, "group", "", "group of agents")
	f.StringVar(&d.arn, "role-arn", "", "role to assume, or at gs:// and azblob:// the identity to impersonate (default: this machine's own credentials)")
	f.StringVar(&d.external, "external-id", "", "external id; at gs:// the workload identity provider, at azblob:// the tenant (default CLUSTER/GROUP)")
	f.StringVar(&d.other, "other-role-arn", "", "role of another group, which these credentials must not be able to assume")
	f.StringVar(&d.endpoint, "sts-endpoint", "", "URL of STS, if it is not AWS's")
	f.StringVar(&d.layout.KMSKey, "kms-key", "", "ARN of the share's KMS key, if it is not that of the bucket")
	f.BoolVar(&d.outside, "outside-canary", false, "the bucket has an object "+policy.Outside+" at its root, which the role must not be able to read")
	f.BoolVar(&d.layout.Multipart, "multipart", false, "the role produce may upload objects in parts (isthmus iam policy --multipart)")
	units.DurationVar(f, &d.settle, "settle", d.settle, "how long to retry what must work; half of it passes before doctor reports something that should be denied")
	out, report := addOutputFlag(cmd), addDoctorReport(cmd)
	cmd.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return exitError{3, flagFault(cmd, err)} })
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if err := cobra.NoArgs(cmd, args); err != nil {
			return exitError{3, err} // 2 means that the role may do too much
		}
		return nil
	}
	cmd.RunE = report.configured(&d, func(cmd *cobra.Command) error {
		ctx, cancel := context.WithTimeout(cmd.Context(), doctorTimeout+2*d.settle)
		defer cancel()
		var err error
		if d.tables, err = scope.scopes(d.role); err != nil {
			return exitError{3, err}
		}
		o, err := d.options(ctx)
		if err != nil {
			return exitError{3, err}
		}
		checks := d.run(ctx, o, cmd.ErrOrStderr())
		if d.settings != nil {
			checks = append(checks, d.settings(ctx)...)
		}
		rows := make([][]any, len(checks))
		for i, c := range checks {
			rows[i] = []any{c.Result, c.Name, c.Detail}
		}
		if err := (&operator{out: cmd.OutOrStdout(), json: out.json()}).print(checks, "RESULT\tCHECK\tDETAIL", rows); err != nil {
			return exitError{3, err}
		}
		if !out.json() {
			judgeStore(cmd.OutOrStdout(), checks)
		}
		unsent := report.send(cmd, &d, checks)
		switch code := preflight.ExitCode(checks); {
		case code == 0 && unsent == nil:
			return nil
		case code == 0:
			return exitError{3, unsent}
		case code == 1:
			return exitError{code, errors.Join(errors.New("something that must work does not"), unsent)}
		case code == 2:
			return exitError{code, errors.Join(errors.New("the role can do more than it should"), unsent)}
		default:
			return exitError{code, errors.Join(errors.New("something could not be checked"), unsent)}
		}
	})
	return cmd
}

func (d *doctor) run(ctx context.Context, o preflight.Options, notes io.Writer) []preflight.Check {
	say := sync.OnceFunc(func() { fmt.Fprintln(notes, waitingNote(o.Settle+o.Again)) })
	o.Wait = func(ctx context.Context, pause time.Duration) error {
		if pause > 0 {
			say()
		}
		select {
		case <-time.After(pause):
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if o.Role == iam.Table {
		return preflight.RunTables(ctx, o, d.tables)
	}
	return preflight.Run(ctx, o)
}

func waitingNote(most time.Duration) string {
	return fmt.Sprintf("note: a permission is not as it should be yet; waiting up to %v, because changes take time (--settle)", most)
}

// judgeStore reports whether a control plane can use the store, regardless of what the credentials allow. An administrator's
// credentials allow too much, so the results alone would make the store look worse than it is.
func judgeStore(w io.Writer, checks []preflight.Check) {
	switch preflight.KeepsWritersApart(checks) {
	case preflight.OK:
		fmt.Fprintln(w, "\nThe store refuses to replace objects, even if several PUTs arrive at once, so control planes and agents can use it.")
	case preflight.Excess:
		fmt.Fprintln(w, "\nThe store replaces objects even when the request forbids it, so no control plane can use it.")
	case preflight.Inconclusive:
		fmt.Fprintln(w, "\nThe checks didn't show whether the store refuses to replace objects, which control planes need.")
	}
}

func (d *doctor) options(ctx context.Context) (o preflight.Options, err error) {
	spec, err := open.Parse(d.bucket)
	if err != nil {
		return o, fmt.Errorf("--bucket: %w", err)
	}
	if !spec.Remote() {
		return o, fmt.Errorf("--bucket %s: not checked, because only s3://, gs:// and azblob:// buckets have roles", d.bucket)
	}
	if spec.S3.CAFile != "" {
		return o, errors.New("--bucket: doctor does not support ca: set AWS_CA_BUNDLE")
	}
	if d.settle < 0 || d.settle > maxSettle {
		return o, fmt.Errorf("--settle %v: write a time up to %v, such as 10m", d.settle, maxSettle)
	}
	role := iam.Role(d.role)
	if !slices.Contains(iam.Roles(), role) && role != iam.Table {
		return o, fmt.Errorf("--role %q: write produce, fetch, jobs or control, or table for query engines", d.role)
	}
	if err := policy.CheckTables(d.tables); err != nil && role == iam.Table {
		return o, fmt.Errorf("--%w", err)
	}
	d.layout.Bucket, d.layout.Prefix, d.layout.Region = spec.S3.Bucket, spec.Prefix, spec.S3.Region
	if cloudcheck.Known(spec) {
		if d.layout.KMSKey != "" {
			return o, fmt.Errorf("--kms-key is only for s3:// buckets: leave it out with %s://", spec.Scheme)
		}
		d.layout.Bucket = "bucket" // the real name may not be valid in S3
	}
	if _, err := policy.Permission(role, d.layout); err != nil {
		return o, fmt.Errorf("%w (try: isthmus doctor --help)", err)
	}
	if cloudcheck.Known(spec) {
		return d.cloudOptions(ctx, spec, role)
	}
	if d.layout.Group == "" && role == iam.Control {
		d.layout.Group = "control" // control nodes use this name for their sessions, too
	}
	if d.layout.Group == "" {
		return o, errors.New("--group is missing: name the group of agents whose role it is")
	}
	sdk, err := config.LoadDefaultConfig(ctx, config.WithRegion(spec.S3.Region))
	if err != nil {
		return o, fmt.Errorf("read the AWS configuration: %w", err)
	}
	if sdk.Region == "" {
		sdk.Region = "us-east-1" // only servers other than AWS work without a region
	}
	own := sdk.Credentials
	if d.as != nil && d.as.AWS.Own != nil {
		own = d.as.AWS.Own
	}
	o = preflight.Options{Role: role, Layout: d.layout, Outside: d.outside, Settle: d.settle, Again: d.settle / 2}
	if d.arn != "" {
		provider, err := d.assume(ctx, d.arn, sdk.Region, own)
		if err != nil {
			return o, err
		}
		sdk.Credentials = provider
		asked := &stsAnswer{region: sdk.Region, custom: d.endpoint != ""}
		o.Identity, o.Clock, o.Endpoint = d.identity(sdk, asked), asked.clock, asked.endpoint
	}
	if d.other != "" {
		o.Other = func(ctx context.Context) error {
			provider, err := d.assume(ctx, d.other, sdk.Region, own)
			if err == nil {
				_, err = provider.Retrieve(ctx)
			}
			return trustDenied(err)
		}
	}
	o.S3 = s3.NewFromConfig(sdk, func(so *s3.Options) {
		if spec.S3.Endpoint != "" {
			so.BaseEndpoint = &spec.S3.Endpoint
		}
		so.UsePathStyle = spec.S3.PathStyle
		so.Retryer = aws.NopRetryer{}
		so.RequestChecksumCalculation = aws.RequestChecksumCalculationWhenRequired
		so.ResponseChecksumValidation = aws.ResponseChecksumValidationWhenRequired // otherwise the SDK logs every answer that has no checksum
	})
	return o, nil
}

func (d *doctor) assume(ctx context.Context, arn, region string, own aws.CredentialsProvider) (*creds.Provider, error) {
	o := creds.Default()
	o.RoleARN, o.ExternalID, o.Group, o.Agent, o.Region, o.STSEndpoint, o.Source = arn, d.external, d.layout.Group, "doctor", region, d.endpoint, own
	if o.ExternalID == "" {
		o.ExternalID = d.layout.Cluster + "/" + d.layout.Group
	}
	if d.token != nil {
		o.Mode, o.Token, o.ExternalID = creds.WebIdentity, d.token, ""
	}
	return creds.New(ctx, o)
}

func trustDenied(err error) error {
	if errors.Is(err, creds.ErrTrustDenied) {
		return preflight.Denied(err)
	}
	return err
}

// stsAnswer holds what an STS response reveals about this machine's clock and the endpoint.
type stsAnswer struct {
	region string
	custom bool // --sts-endpoint is set
	host   string
	ahead  time.Duration // how far this machine's clock is ahead of STS's
	dated  bool          // the answer had a date
}

func (a *stsAnswer) note(out *sts.GetCallerIdentityOutput, now time.Time) {
	raw, ok := awsmiddleware.GetRawResponse(out.ResultMetadata).(*smithyhttp.Response)
	if !ok {
		return
	}
	if raw.Request != nil {
		a.host = raw.Request.URL.Host
	}
	if date, err := http.ParseTime(raw.Header.Get("Date")); err == nil {
		a.ahead, a.dated = now.Sub(date).Round(time.Second), true
	}
}

// AWS refuses requests if the clock is off by 5 minutes. farClock leaves a minute to spare. An offset of lateClock or more deserves a
// warning.
const (
	lateClock = time.Minute
	farClock  = 4 * time.Minute
)

func (a *stsAnswer) clock() error {
	if !a.dated {
		return errors.New("the response from STS had no date")
	}
	return judgeClock(a.ahead, "STS", "AWS refuses requests if it is off by 5 minutes or more")
}

// judgeClock evaluates the offset between this machine's clock and another, such as STS's. effect describes what a large offset
// causes.
func judgeClock(ahead time.Duration, other, effect string) error {
	switch {
	case ahead.Abs() > farClock:
		return preflight.Denied(fmt.Errorf("this machine's clock is %v ahead of the clock of %s, and %s (set the clock, and use NTP)", ahead, other, effect))
	case ahead.Abs() > lateClock:
		return fmt.Errorf("this machine's clock is %v ahead of the clock of %s: that is accepted, but NTP would keep it more accurate", ahead, other)
	}
	return nil
}

// endpoint returns an error for any endpoint but that of the region. Sessions from the global endpoint are not valid in opt-in regions,
// and it depends on a single region.
func (a *stsAnswer) endpoint() error {
	switch {
	case a.custom:
		return nil // the user chose it
	case a.host == "":
		return errors.New("STS did not answer")
	case !strings.Contains(a.host, a.region):
		return preflight.Denied(fmt.Errorf("the endpoint was %s, not that of %s (set AWS_REGION, and unset AWS_ENDPOINT_URL_STS and AWS_STS_REGIONAL_ENDPOINTS)", a.host, a.region))
	}
	return nil
}

// identity checks that the credentials are a session of the role.
func (d *doctor) identity(sdk aws.Config, asked *stsAnswer) func(context.Context) error {
	client := sts.NewFromConfig(sdk, func(o *sts.Options) {
		if d.endpoint != "" {
			o.BaseEndpoint = &d.endpoint
		}
	})
	return func(ctx context.Context) error {
		answer, err := client.GetCallerIdentity(ctx, nil)
		if err != nil {
			return trustDenied(err)
		}
		asked.note(answer, time.Now())
		parts := strings.SplitN(d.arn, ":", 6)
		want := ":" + parts[4] + ":assumed-role/" + *roleName(d.arn) + "/"
		if got := aws.ToString(answer.Arn); !strings.Contains(got, want) {
			return preflight.Denied(fmt.Errorf("the credentials are %s, not a session of %s", got, d.arn))
		}
		return nil
	}
}
