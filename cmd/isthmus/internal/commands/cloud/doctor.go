package cloud

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/doctor"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/preflight"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

func newDoctor() *cobra.Command {
	d, scope := doctor.Doctor{Settle: time.Minute}, tableScopeFlags{}
	cmd := &cobra.Command{
		Use: "doctor", Short: "Test what an IAM role may and may not do at the bucket",
		Long: `doctor assumes the role as an agent would, and checks in this order: the identity, this machine's clock, the endpoint of STS, that
another group's role can't be assumed, what the role must be able to do, and what the bucket must deny. It also checks that the store
refuses a second PUT of an object, and that exactly one of several concurrent PUTs succeeds. The control plane needs both.

At buckets of Google Cloud Storage (gs://) and Azure Blob Storage (azblob://), --role-arn names a service account or an application, as the
share does. At Google, doctor also reports what soft delete costs.

With --role table, it checks that the role reads the tables of --topic, and no others and no objects of topics. With --role jobs, it says
whether the role can write tables: one from before there were tables needs its policy again.

With --log-table, it checks that the role can neither read nor write the table of isthmus control --log-table. With --role control, it checks that
the table is fit, and that this machine's own credentials can use it, so run it where a control node runs. It stores nothing in the table.

doctor writes only new objects under CLUSTER/_preflight/, or with --role control under CLUSTER/meta/_preflight/, where that role can't
delete them. With --role jobs it also writes and deletes one under CLUSTER/tables/SHARE/.
It retries what must work for a minute, because changes in IAM take time. Google and Azure can take longer: --settle 10m waits for them.

Exit codes: 0 all checks passed; 1 something that must work does not; 2 the role may do more than it should; 3 something could not be
checked or reported, or the command line is wrong. If several apply, 2 comes before 1, and 1 before 3.`,
		Example: `  isthmus doctor --bucket s3://b?region=eu-west-1 --role produce --cluster c --share s --group g --role-arn arn:aws:iam::111111111111:role/isthmus-c-s-g-produce
  isthmus doctor --bucket s3://b?region=eu-west-1 --role fetch --cluster c --share s --group g -o json
  isthmus doctor --bucket s3://b?region=eu-west-1 --role fetch --cluster c --share s --group g --role-arn arn:aws:iam::111111111111:role/isthmus-c-s-g-fetch --report
  isthmus doctor --bucket s3://b?region=eu-west-1 --role table --cluster c --share s --group g --topic orders --role-arn arn:aws:iam::111111111111:role/isthmus-c-s-g-table
  isthmus doctor --bucket gs://b --role produce --cluster c --share s --group g
  isthmus doctor --bucket 's3://b?endpoint=https://storage.example.org:9000' --role control --cluster c`,
	}
	f := cmd.Flags()
	f.StringVar(&d.Bucket, "bucket", "", "URL of the bucket, such as s3://acme-stream?region=eu-west-1, gs://acme-stream or azblob://stream?account=acmestream")
	f.StringVar(&d.Role, "role", "", "produce, fetch, jobs, table or control")
	f.StringSliceVar(&scope.topics, "topic", nil, "role table: a topic whose table it may read, or PREFIX* for all that begin so; can be repeated (default: all of the share)")
	f.StringVar(&d.Layout.Cluster, "cluster", "", "cluster")
	f.StringVar(&d.Layout.Share, "share", "", "share")
	f.StringVar(&d.Layout.Group, "group", "", "group of agents")
	f.StringVar(&d.ARN, "role-arn", "", "role to assume, or at gs:// and azblob:// the identity to impersonate (default: this machine's own credentials)")
	f.StringVar(&d.External, "external-id", "", "external id; at gs:// the workload identity provider, at azblob:// the tenant (default CLUSTER/GROUP)")
	f.StringVar(&d.Other, "other-role-arn", "", "role of another group, which these credentials must not be able to assume")
	f.StringVar(&d.Endpoint, "sts-endpoint", "", "URL of STS, if it is not AWS's")
	f.StringVar(&d.Layout.KMSKey, "kms-key", "", "ARN of the share's KMS key, if it is not that of the bucket")
	f.StringVar(&d.LogTable, "log-table", "", "ARN of the DynamoDB table in which diskless control nodes keep the end of their log")
	f.BoolVar(&d.Outside, "outside-canary", false, "the bucket has an object "+policy.Outside+" at its root, which the role must not be able to read")
	f.BoolVar(&d.Layout.Multipart, "multipart", false, "the role produce may upload objects in parts (isthmus iam policy --multipart)")
	units.DurationVar(f, &d.Settle, "settle", d.Settle, "how long to retry what must work; half of it passes before doctor reports something that should be denied")
	out, report := cli.AddOutputFlag(cmd), addDoctorReport(cmd)
	cmd.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return cli.ExitError{Code: 3, Err: cli.FlagFault(cmd, err)} })
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if err := cobra.NoArgs(cmd, args); err != nil {
			return cli.ExitError{Code: 3, Err: err} // 2 means that the role may do too much
		}
		return nil
	}
	cmd.RunE = report.configured(&d, func(cmd *cobra.Command) error {
		defer cli.ShowProgress(cmd, "checking")()
		ctx, cancel := context.WithTimeout(cmd.Context(), doctor.Timeout+2*d.Settle)
		defer cancel()
		var err error
		if d.Tables, err = scope.scopes(d.Role); err != nil {
			return cli.ExitError{Code: 3, Err: err}
		}
		o, err := d.Options(ctx)
		if err != nil {
			return cli.ExitError{Code: 3, Err: err}
		}
		checks := d.Run(ctx, o, cmd.ErrOrStderr())
		if d.Settings != nil {
			checks = append(checks, d.Settings(ctx)...)
		}
		rows := make([][]any, len(checks))
		for i, c := range checks {
			rows[i] = []any{c.Result, c.Name, c.Detail}
		}
		if err := (&cli.Operator{Out: cmd.OutOrStdout(), JSON: out.JSON()}).Print(checks, "RESULT\tCHECK\tDETAIL", rows); err != nil {
			return cli.ExitError{Code: 3, Err: err}
		}
		if !out.JSON() {
			doctor.JudgeStore(cmd.OutOrStdout(), checks)
		}
		unsent := report.send(cmd, &d, checks)
		switch code := preflight.ExitCode(checks); {
		case code == 0 && unsent == nil:
			return nil
		case code == 0:
			return cli.ExitError{Code: 3, Err: unsent}
		case code == 1:
			return cli.ExitError{Code: code, Err: errors.Join(errors.New("something that must work does not"), unsent)}
		case code == 2:
			return cli.ExitError{Code: code, Err: errors.Join(errors.New("the role can do more than it should"), unsent)}
		default:
			return cli.ExitError{Code: code, Err: errors.Join(errors.New("something could not be checked"), unsent)}
		}
	})
	return cmd
}
