package testca

import (
	"crypto/tls"
	"crypto/x509"
	"testing"
	"time"
)

func TestCertificatesVerifyOnlyByTheirAuthority(t *testing.T) {
	ours, other := MustSign(t, nil, Authority("ca")), MustSign(t, nil, Authority("ca"))
	read, err := tls.LoadX509KeyPair(MustSign(t, ours, &x509.Certificate{DNSNames: []string{"kafka"}}).MustWrite(t, t.TempDir(), "server"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := read.Leaf.Verify(x509.VerifyOptions{DNSName: "kafka", Roots: ours.Pool()}); err != nil {
		t.Error(err)
	}
	if _, err := read.Leaf.Verify(x509.VerifyOptions{Roots: other.Pool()}); err == nil {
		t.Error("another authority of the same name verifies the certificate")
	}
	expired := MustSign(t, ours, &x509.Certificate{NotAfter: time.Now().Add(-time.Minute)})
	if _, err := expired.Certificate.Verify(x509.VerifyOptions{Roots: ours.Pool()}); err == nil {
		t.Error("the template's end of validity was ignored")
	}
}
