package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/node"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/server"
	"github.com/isthmusdata/isthmus/internal/controlplane/seal"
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
	output := addOutputFlag(cmd)
	cmd.RunE = configured(func(cmd *cobra.Command) error {
		if out == "" || config.Raft.Dir == "" && (config.BucketURL == "" || config.SecretsKey == "") {
			return usage.Error{Err: errors.New("--data-dir and --out: give both, or --bucket, --secrets-key and --out for a diskless cluster (try: isthmus control admin-cert --help)")}
		}
		var a *authority.Authority
		var err error
		if config.Raft.Dir != "" {
			a, err = loadAuthority(cmd.Context(), config.Raft.Dir, config.SecretsKey)
		} else {
			a, err = authorityInBucket(cmd, config)
		}
		if err != nil {
			return err
		}
		pin, err := writeAdminOf(a, out, name, life)
		if err != nil {
			return err
		}
		file := func(name string) string { return filepath.Join(out, name) }
		until := time.Now().Add(life).UTC().Truncate(time.Second)
		o := &operator{out: cmd.OutOrStdout(), json: output.json()}
		return o.print(map[string]any{"certificate": file("admin.crt"), "key": file("admin.key"), "ca": file("ca.crt"), "until": until, "pin": pin}, "", [][]any{
			{fmt.Sprintf("wrote %s, admin.key and ca.crt; the certificate is valid until %s", file("admin.crt"), until.Format(time.RFC3339))},
			{"the control plane's pin is " + pin},
		})
	})
	return cmd
}

// writeAdmin writes an operator's certificate, its key and the authority to a folder, and returns the control plane's pin.
func writeAdmin(ctx context.Context, dir, secretsKey, out, name string, life time.Duration) (pin string, err error) {
	a, err := loadAuthority(ctx, dir, secretsKey)
	if err != nil {
		return "", err
	}
	return writeAdminOf(a, out, name, life)
}

// writeAdminOf does the same with an open authority.
func writeAdminOf(a *authority.Authority, out, name string, life time.Duration) (pin string, err error) {
	certificate, key, err := a.Admin(name, life)
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(out, 0o700); err != nil {
		return "", fmt.Errorf("create the folder of --out: %w", err)
	}
	for file, content := range map[string][]byte{"admin.crt": certificate, "admin.key": key, "ca.crt": a.PEM()} {
		if err := os.WriteFile(filepath.Join(out, file), content, 0o600); err != nil {
			return "", fmt.Errorf("write the certificate: %w", err)
		}
	}
	return a.Pin(), nil
}

// loadAuthority opens the authority in the data directory of a control node, which may run. key is the node's --secrets-key.
func loadAuthority(ctx context.Context, dir, key string) (*authority.Authority, error) {
	id, err := raft.ReadIdentity(dir)
	if err != nil {
		return nil, fmt.Errorf("%w (use the data directory of a control plane that was started once)", err)
	}
	o := authority.Options{Dir: server.AuthorityDir(dir), Cluster: id.Cluster, ClusterID: id.ClusterID}
	if key != "" {
		k, err := seal.Open(key)
		if err != nil {
			return nil, err
		}
		o.Cipher.Unseal = func(sealed []byte) ([]byte, error) { return k.Unseal(ctx, id.ClusterID, sealed) }
	}
	a, err := authority.Load(o)
	if err != nil {
		return nil, fmt.Errorf("%w (the control plane creates it at its first start)", err)
	}
	return a, nil
}
