package run

import (
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/node"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func newControlAdminCert() *cobra.Command {
	var out, name string
	config := node.Default()
	life := 30 * 24 * time.Hour
	cmd := &cobra.Command{
		Use:   "admin-cert",
		Short: "Create an operator's certificate, on the control node's machine",
		Long: `admin-cert signs a certificate with the authority in the data directory. Anyone who has the key is an
operator until the certificate expires, with or without bindings, so protect it as you protect the data
directory. The control plane may be running. The command writes three files to --out: admin.crt, admin.key,
and ca.crt, which is for --control-ca.

A diskless cluster has its authority in the bucket: give --bucket and --secrets-key instead of --data-dir.`,
		Example: "  isthmus control admin-cert --data-dir ./control --out ./admin\n" +
			"  isthmus control admin-cert --bucket s3://my-bucket/streams --secrets-key ./key --out ./admin\n" +
			"  isthmus topic list --control control.example:7400 --control-ca ./admin/ca.crt --login-cert ./admin/admin.crt --login-key ./admin/admin.key",
	}
	cmd.Flags().StringVar(&config.Raft.Dir, "data-dir", "", "data directory of the control node")
	cmd.Flags().StringVar(&config.BucketURL, "bucket", "", "URL of the bucket of a cluster without --data-dir")
	cmd.Flags().StringVar(&config.Cluster, "cluster", config.Cluster, "name of that cluster")
	cmd.Flags().StringVar(&config.Admission.STSEndpoint, "sts-endpoint", "", "URL of STS, for closed networks; default: the URL of the region")
	addMetaRoleFlags(cmd.Flags(), &config.Meta)
	cmd.Flags().StringVar(&out, "out", "", "folder for the files; the command creates it")
	cmd.Flags().StringVar(&name, "name", "admin", "name of the operator in the audit log")
	cmd.Flags().StringVar(&config.SecretsKey, "secrets-key", "", "key of the node's --secrets-key, if the cluster has several nodes or no disk")
	units.DurationVar(cmd.Flags(), &life, "life", life, "how long the certificate is valid")
	units.MarkPeriods(cmd.Flags(), "life")
	output := cli.AddOutputFlag(cmd)
	cmd.RunE = cli.Configured(func(cmd *cobra.Command) error {
		if out == "" || (config.Raft.Dir == "" && (config.BucketURL == "" || config.SecretsKey == "")) {
			return usage.Error{Err: errors.New("--data-dir and --out: give both, or --bucket, --secrets-key and --out for a diskless cluster (try: isthmus control admin-cert --help)")}
		}
		var a *authority.Authority
		var err error
		if config.Raft.Dir != "" {
			a, err = cli.LoadAuthority(cmd.Context(), config.Raft.Dir, config.SecretsKey)
		} else {
			a, err = authorityInBucket(cmd, config)
		}
		if err != nil {
			return err
		}
		pin, err := cli.WriteAdminOf(a, out, name, life)
		if err != nil {
			return err
		}
		file := func(name string) string { return filepath.Join(out, name) }
		until := time.Now().Add(life).UTC().Truncate(time.Second)
		o := &cli.Operator{Out: cmd.OutOrStdout(), JSON: output.JSON()}
		return o.Print(map[string]any{"certificate": file("admin.crt"), "key": file("admin.key"), "ca": file("ca.crt"), "until": until, "pin": pin}, "", [][]any{
			{fmt.Sprintf("wrote %s, admin.key and ca.crt; the certificate is valid until %s", file("admin.crt"), until.Format(time.RFC3339))},
			{"the control plane's pin is " + pin},
		})
	})
	return cmd
}
