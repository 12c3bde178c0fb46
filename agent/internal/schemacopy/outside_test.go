package schemacopy

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/source"
	"github.com/isthmusdata/isthmus/internal/test/testca"
)

func TestFaultsOfTLSAtARegistry(t *testing.T) {
	ca := testca.MustSign(t, nil, testca.Authority("ca"))
	for want, template := range map[string]*x509.Certificate{
		"only a common name": {Subject: pkix.Name{CommonName: "127.0.0.1"}},
		"check tls-cert":     {IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}},
	} {
		server := httptest.NewUnstartedServer(http.NotFoundHandler())
		server.Config.ErrorLog = log.New(io.Discard, "", 0)
		server.TLS = &tls.Config{
			Certificates: []tls.Certificate{testca.MustSign(t, ca, template).TLS()}, ClientAuth: tls.RequireAnyClientCert, MaxVersion: tls.VersionTLS12,
		}
		server.StartTLS()
		t.Cleanup(server.Close)
		o := newOutside(&source.Registry{URL: server.URL})
		o.client.Transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: ca.Pool()}}
		err := o.get(t.Context(), "/subjects", nil)
		if f, ok := errors.AsType[*fault](err); !ok || !strings.Contains(f.public, want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
