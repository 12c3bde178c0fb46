package agent

import (
	"bytes"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/certs"
)

// TestAgentLogsInWithWhatItHasSaved: otherwise it would look like a copy of itself after a full disk and a restart.
func TestAgentLogsInWithWhatItHasSaved(t *testing.T) {
	ca, err := authority.Open(authority.Options{Dir: filepath.Join(t.TempDir(), "ca"), Cluster: "test", ClusterID: "id"})
	if err != nil {
		t.Fatal(err)
	}
	a := &Agent{config: Config{Group: "guests", State: t.TempDir(), Join: "token"}, log: slog.New(slog.DiscardHandler), certificate: certs.NewHolder(certs.Agent, time.Now)}
	if err := a.readIdentity(); err != nil {
		t.Fatal(err)
	}
	auth := &client.Auth{}
	a.useCertificates(auth)
	renew := func(epoch uint64) []byte {
		_, key, err := ed25519.GenerateKey(nil)
		if err != nil {
			t.Fatal(err)
		}
		csr, err := x509.CreateCertificateRequest(nil, &x509.CertificateRequest{}, key)
		if err != nil {
			t.Fatal(err)
		}
		der, err := ca.CertifyAgent(csr, certs.Name{Kind: certs.Agent, Cluster: "test", Group: "guests", ID: "g1"}, certs.AgentFacts{}, epoch, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		auth.Certified(client.Certified{Certificate: tls.Certificate{Certificate: [][]byte{der, ca.Certificate()}, PrivateKey: key}, Authority: ca.Certificate(), Epoch: epoch})
		return der
	}
	uses := func(what string, want []byte) {
		t.Helper()
		if !bytes.Equal(auth.Certificate().Certificate[0], want) {
			t.Errorf("the agent does not log in with %s", what)
		}
	}
	renew(1)
	saved := renew(1)
	uses("its latest certificate", saved)
	if err := os.RemoveAll(filepath.Dir(a.identity.path)); err != nil { // so writing fails
		t.Fatal(err)
	}
	unsaved := renew(2)
	uses("the saved certificate", saved)
	a.certificate.Refuse(2)
	uses("the only certificate that a rotation has left", unsaved)
}
