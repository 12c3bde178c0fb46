package run

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/contexts"
	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/control/node"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func newControlAdminCert() *cobra.Command {
	var out, name string
	var save adminContext
	config := node.Default()
	life := 30 * 24 * time.Hour
	cmd := &cobra.Command{
		Use:   "admin-cert",
		Short: "Create an operator's certificate, on the control node's machine",
		Long: `admin-cert signs a certificate with the authority in the data directory. Anyone who has the key is an
operator until the certificate expires, with or without bindings, so protect it as you protect the data
directory. The control plane may be running.

The command saves the certificate in a context, which later commands use. Run it again to renew the certificate. With --out, it only writes
the files: admin.crt, admin.key, ca.crt for --control-ca, and kafka-ca.crt for the Kafka clients of plain servers.

A diskless cluster has its authority in the bucket: give --bucket and --secrets-key instead of --data-dir.`,
		Example: "  isthmus control admin-cert --data-dir ./control\n" +
			"  isthmus control admin-cert --data-dir ./control --out ./admin\n" +
			"  isthmus control admin-cert --bucket s3://my-bucket/streams --secrets-key ./key --out ./admin\n" +
			"  isthmus topic list --control control.example:7400 --control-ca ./admin/ca.crt --login-cert ./admin/admin.crt --login-key ./admin/admin.key",
	}
	cmd.Flags().StringVar(&config.Raft.Dir, "data-dir", "", "data directory of the control node")
	cmd.Flags().StringVar(&config.BucketURL, "bucket", "", "URL of the bucket of a cluster without --data-dir")
	cmd.Flags().StringVar(&config.Cluster, "cluster", config.Cluster, "name of that cluster")
	cmd.Flags().StringVar(&config.Admission.STSEndpoint, "sts-endpoint", "", "URL of STS, for closed networks; default: the URL of the region")
	addMetaRoleFlags(cmd.Flags(), &config.Meta)
	cmd.Flags().StringVar(&out, "out", "", "folder for the files, in place of a context; the command creates it")
	cli.AddOnlyTyped(cmd.Flags(), func(f *pflag.FlagSet) {
		f.StringVar(&save.name, "save-as", "", "name of the context; default: that of the cluster")
		f.StringSliceVar(&save.addresses, "address", nil, "HOST:PORT of the control plane, for the context; default: 127.0.0.1:7400")
	})
	cmd.Flags().StringVar(&name, "name", "admin", "name of the operator in the audit log")
	cmd.Flags().StringVar(&config.SecretsKey, "secrets-key", "", "key of the node's --secrets-key, if the cluster has several nodes or no disk")
	units.DurationVar(cmd.Flags(), &life, "life", life, "how long the certificate is valid")
	units.MarkPeriods(cmd.Flags(), "life")
	output := cli.AddOutputFlag(cmd)
	cmd.RunE = cli.Configured(func(cmd *cobra.Command) error {
		flags := cmd.Flags()
		switch {
		case config.Raft.Dir == "" && (config.BucketURL == "" || config.SecretsKey == ""):
			return usage.Error{Err: errors.New("give --data-dir, or --bucket and --secrets-key for a diskless cluster (try: isthmus control admin-cert --help)")}
		case flags.Changed("out") && out == "":
			return usage.Error{Err: errors.New("--out is empty: name a folder, or leave it out to save a context")}
		case out != "" && (flags.Changed("save-as") || flags.Changed("address")):
			return usage.Error{Err: errors.New("--save-as and --address are for a context: leave out --out")}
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
		write := func(dir string) error {
			out = dir
			_, err := cli.WriteAdminOf(a, dir, name, life)
			return err
		}
		if out != "" {
			err = write(out)
		} else {
			err = save.put(a, write)
		}
		if err != nil {
			return err
		}
		file := func(name string) string { return filepath.Join(out, name) }
		until := time.Now().Add(life).UTC().Truncate(time.Second)
		result := map[string]any{
			"certificate": file("admin.crt"), "key": file("admin.key"), "ca": file("ca.crt"), "kafka_ca": file("kafka-ca.crt"), "until": until, "pin": a.Pin(),
		}
		did := fmt.Sprintf("wrote %s, admin.key, ca.crt and kafka-ca.crt", file("admin.crt"))
		if save.name != "" {
			result["context"] = save.name
			did = fmt.Sprintf("using context %s, with the control plane at %s", save.name, strings.Join(save.addresses, ","))
		}
		o := &cli.Operator{Out: cmd.OutOrStdout(), JSON: output.JSON()}
		return o.Print(result, "", [][]any{
			{did + "; the certificate is valid until " + until.Format(time.RFC3339)},
			{"the control plane's pin is " + a.Pin()},
		})
	})
	return cmd
}

// adminContext is the context that admin-cert saves.
type adminContext struct {
	name      string
	addresses []string
}

// put saves the context, and uses it from now on: the next command must not reach another cluster. write stores its files in a folder. A
// renewal keeps the options that the user has changed.
func (c *adminContext) put(a *authority.Authority, write func(dir string) error) error {
	for i := range c.addresses {
		c.addresses[i] = units.TidyAddress(c.addresses[i])
		if _, _, err := units.SplitAddress(c.addresses[i]); err != nil {
			return usage.Error{Err: fmt.Errorf("--address: %w", err)}
		}
	}
	path, err := contexts.Path()
	if err != nil {
		return err
	}
	c.name = cmp.Or(c.name, a.Cluster())
	dir := filepath.Join(filepath.Dir(path), "certificates", url.PathEscape(c.name)+".d")
	file := func(name string) contexts.Values { return contexts.Values{filepath.Join(dir, name)} }
	return contexts.Change(path, func(f *contexts.File) error {
		// The authorities stay apart. In one file, an agent on the control node's host would pass as the control plane.
		options := contexts.Options{
			"control": login.Default().Addresses, "control-ca": file("ca.crt"), "tls-ca": file("kafka-ca.crt"),
			"login": {identity.MethodMTLS}, "login-cert": file("admin.crt"), "login-key": file("admin.key"),
		}
		if have, err := f.Get(c.name); err == nil {
			if !slices.Equal(have["login-cert"], options["login-cert"]) {
				return fmt.Errorf("context %s exists, and logs in differently: choose another name with --save-as", c.name)
			}
			options = have
		}
		if len(c.addresses) > 0 {
			options["control"] = c.addresses
		}
		c.addresses = options["control"]
		if err := f.Put(c.name, options); err != nil {
			return usage.Error{Err: err}
		}
		return errors.Join(f.Use(c.name), write(dir))
	})
}
