package certs_test

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/certs"
	"github.com/isthmusdata/isthmus/internal/test/testca"
)

func TestDistrustTellsCausesApart(t *testing.T) {
	const host = "secret.example"
	names, past := []string{host}, time.Now().Add(-time.Minute)
	old := testca.Authority("old")
	old.NotAfter = past
	ca, expired := testca.MustSign(t, nil, testca.Authority("ca")), testca.MustSign(t, nil, old)
	roots := ca.Pool()
	roots.AddCert(expired.Certificate)
	for _, c := range []struct {
		by            *testca.Pair
		template      x509.Certificate
		cause, remedy string
	}{
		{ca, x509.Certificate{DNSNames: names, NotAfter: past}, "expired", "clock"},
		{ca, x509.Certificate{DNSNames: names, NotBefore: time.Now().Add(time.Hour)}, "valid yet", "clock"},
		{expired, x509.Certificate{DNSNames: names}, "expired", "authority's"},
		{ca, x509.Certificate{DNSNames: []string{"other"}, Subject: pkix.Name{CommonName: host}}, "another name", "NAME"},
		{ca, x509.Certificate{URIs: []*url.URL{{Scheme: "spiffe", Host: "c"}}}, "another name", "NAME"},
		{ca, x509.Certificate{Subject: pkix.Name{CommonName: host}}, "only a common name", "-ext SAN"},
		{ca, x509.Certificate{DNSNames: names, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}, "this use", "key usages"},
		{ca, x509.Certificate{DNSNames: names, SignatureAlgorithm: x509.ECDSAWithSHA1}, "SHA-1", "SHA-256"},
		{nil, x509.Certificate{DNSNames: names}, "unknown authority", "AUTHORITY"},
	} {
		_, err := testca.MustSign(t, c.by, &c.template).Certificate.Verify(x509.VerifyOptions{Roots: roots, DNSName: host})
		if err == nil {
			t.Fatalf("%s: trusted", c.cause)
		}
		cause, remedy := certs.Distrust(&tls.CertificateVerificationError{Err: err}, "NAME", "AUTHORITY")
		if !strings.Contains(cause, c.cause) || !strings.Contains(remedy, c.remedy) || strings.Contains(cause+remedy, host) {
			t.Errorf("%v: %q and %q, want %q and %q", err, cause, remedy, c.cause, c.remedy)
		}
	}
}
