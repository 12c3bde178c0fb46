package authority

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"testing"
	"time"
)

func TestKafkaCertificatesHaveTheirOwnAuthority(t *testing.T) {
	exported, err := Generate("c", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	var pems [2][]byte
	var a *Authority
	for i := range pems { // as at two nodes, or before and after a restore
		if a, err = Parse(Options{Cluster: "c", ClusterID: "id"}, exported, uint32(i)); err != nil {
			t.Fatal(err)
		}
		if pems[i], err = a.KafkaPEM(); err != nil {
			t.Fatal(err)
		}
	}
	clients := x509.NewCertPool()
	if !bytes.Equal(pems[0], pems[1]) || !clients.AppendCertsFromPEM(pems[0]) {
		t.Fatalf("the authority differs:\n%s%s", pems[0], pems[1])
	}
	key, err := newECDSA()
	if err != nil {
		t.Fatal(err)
	}
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{DNSNames: []string{"asked.example"}}, key)
	if err != nil {
		t.Fatal(err)
	}
	for _, host := range []string{"kafka1.example", "10.0.0.1"} {
		chain, err := a.CertifyHost(csr, host)
		if err != nil {
			t.Fatal(err)
		}
		leaf, err := x509.ParseCertificate(chain[0])
		if err != nil {
			t.Fatal(err)
		}
		if _, err := leaf.Verify(x509.VerifyOptions{Roots: clients, DNSName: host}); err != nil {
			t.Errorf("%s: %v", host, err)
		}
		for what, options := range map[string]x509.VerifyOptions{
			"the control plane":     {Roots: a.Roots(), DNSName: host},
			"the name it asked for": {Roots: clients, DNSName: "asked.example"},
			"a client":              {Roots: clients, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}},
		} {
			if _, err := leaf.Verify(options); err == nil {
				t.Errorf("%s passes as %s", host, what)
			}
		}
	}
}
