package cli

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/seal"
	"github.com/isthmusdata/isthmus/control/server"
)

// WriteAdmin writes an operator's certificate, its key and both authorities to a folder, and returns the control plane's pin.
func WriteAdmin(ctx context.Context, dir, secretsKey, out, name string, life time.Duration) (pin string, err error) {
	a, err := LoadAuthority(ctx, dir, secretsKey)
	if err != nil {
		return "", err
	}
	return WriteAdminOf(a, out, name, life)
}

// WriteAdminOf does the same with an open authority.
func WriteAdminOf(a *authority.Authority, out, name string, life time.Duration) (pin string, err error) {
	certificate, key, err := a.Admin(name, life)
	if err != nil {
		return "", err
	}
	kafka, err := a.KafkaPEM()
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(out, 0o700); err != nil {
		return "", fmt.Errorf("create the folder of the certificate: %w", err)
	}
	for file, content := range map[string][]byte{"admin.crt": certificate, "admin.key": key, "ca.crt": a.PEM(), "kafka-ca.crt": kafka} {
		if err := os.WriteFile(filepath.Join(out, file), content, 0o600); err != nil {
			return "", fmt.Errorf("write the certificate: %w", err)
		}
	}
	return a.Pin(), nil
}

// LoadAuthority opens the authority in the data directory of a control node, which may run. key is the node's --secrets-key.
func LoadAuthority(ctx context.Context, dir, key string) (*authority.Authority, error) {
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
