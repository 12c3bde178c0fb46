package agent

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/certs"
	"github.com/isthmusdata/isthmus/internal/durable"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// joinToken logs in with a join token, which works once.
type joinToken string

// Method implements identity.Source.
func (joinToken) Method() string { return "token" }

// Proof implements identity.Source.
func (t joinToken) Proof(context.Context, identity.Challenge) ([]byte, error) { return []byte(t), nil }

// savedIdentity is the file in which an agent that joined by a token keeps its certificate and key. One file holds both, so that
// they always match.
type savedIdentity struct {
	path  string
	saved atomic.Pointer[tls.Certificate] // what the file holds; nil: nothing yet
}

// identityFile is the name of the file in --state that holds the agent's identity.
const identityFile = "identity.pem"

// read reads the identity. If there is none yet, missing is true.
func (c *savedIdentity) read() (certified client.Certified, name certs.Name, missing bool, err error) {
	raw, err := userfile.ReadPEM(c.path)
	if errors.Is(err, fs.ErrNotExist) {
		return certified, name, true, nil
	}
	if err != nil {
		return certified, name, false, fmt.Errorf("read the agent's --state: %w", err)
	}
	pair, err := tls.X509KeyPair(raw, raw)
	if err == nil && len(pair.Certificate) != 2 {
		err = fmt.Errorf("it has %d certificates and needs two, the agent's and its authority's", len(pair.Certificate))
	}
	if err == nil {
		name, err = certs.Of(pair.Leaf)
	}
	if err != nil {
		return certified, name, false, fmt.Errorf("read %s: %w (remove it and join with a new token)", c.path, err)
	}
	c.saved.Store(&pair)
	return client.Certified{Certificate: pair, Authority: pair.Certificate[1], Epoch: certs.Epoch(pair.Leaf)}, name, false, nil
}

// write replaces the file atomically. It must survive a power failure, because the control plane treats an older certificate as a copy.
func (c *savedIdentity) write(certified client.Certified) error {
	key, err := x509.MarshalPKCS8PrivateKey(certified.Certificate.PrivateKey)
	if err != nil {
		return fmt.Errorf("encode the agent's key: %w", err)
	}
	raw := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})
	for _, der := range certified.Certificate.Certificate {
		raw = append(raw, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	if err := durable.Replace(c.path, raw); err != nil {
		return fmt.Errorf("write the agent's --state: %w", err)
	}
	saved, err := tls.X509KeyPair(raw, raw)
	if err != nil {
		return fmt.Errorf("read the agent's certificate: %w", err)
	}
	c.saved.Store(&saved)
	return nil
}

// forLogin returns the certificate to log in with. It is the saved one while that is valid. If the agent used one that it could not save,
// it would come back from a restart with a replaced one.
func (c *savedIdentity) forLogin(held *certs.Holder, now time.Time) *tls.Certificate {
	if saved := c.saved.Load(); saved != nil && now.Before(saved.Leaf.NotAfter) && certs.Epoch(saved.Leaf) >= held.Least() {
		return saved
	}
	return held.Current()
}

// readIdentity reads the agent's name and certificate from --state, if it has joined before.
func (a *Agent) readIdentity() error {
	if a.config.State == "" {
		return nil
	}
	if err := os.MkdirAll(a.config.State, 0o700); err != nil {
		return fmt.Errorf("create the folder of --state: %w", err)
	}
	a.identity = &savedIdentity{path: filepath.Join(a.config.State, identityFile)}
	certified, name, missing, err := a.identity.read()
	switch {
	case err != nil:
		return err
	case missing && a.config.Join == "":
		return usage.Error{Err: fmt.Errorf("--state %s holds no identity yet: join once with --join CODE", a.config.State)}
	case missing:
		return nil
	case name.Group != a.config.Group:
		return usage.Error{Err: fmt.Errorf("--state %s belongs to an agent of group %s, not of --group %s", a.config.State, name.Group, a.config.Group)}
	}
	if err := a.certificate.Set(certified.Certificate, certified.Authority); err != nil {
		return fmt.Errorf("use the identity in --state %s: %w", a.config.State, err)
	}
	a.name = name.ID
	a.keys.certified.Store(certified.Epoch)
	return nil
}
