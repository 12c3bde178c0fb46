package remote

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/isthmusdata/isthmus/internal/test/testca"
)

func TestFaultsOfABrokersCertificate(t *testing.T) {
	t.Parallel()
	_, ca, trust := serverTLS(t)
	here := []net.IP{net.IPv4(127, 0, 0, 1)}
	for want, own := range map[string]*testca.Pair{
		"has expired":        testca.MustSign(t, ca, &x509.Certificate{IPAddresses: here, NotAfter: time.Now().Add(-time.Minute)}),
		"another name":       testca.MustSign(t, ca, &x509.Certificate{DNSNames: []string{"other"}}),
		"only a common name": testca.MustSign(t, ca, &x509.Certificate{Subject: pkix.Name{CommonName: "127.0.0.1"}}),
		"unknown authority":  testca.MustSign(t, nil, &x509.Certificate{IPAddresses: here}),
	} {
		_, address := startKafka(t, kfake.TLS(&tls.Config{Certificates: []tls.Certificate{own.TLS()}}))
		asks(t, open(t, address, trust), "orders", want)
	}
}

func TestASourceWithTheVersionsOfEventHubs(t *testing.T) {
	t.Parallel()
	_, address := startKafka(t, kfake.MaxVersions(kversion.V1_0_0()), kfake.EnableSASL(), kfake.Superuser("PLAIN", "u", "hunter2"))
	asks(t, open(t, address, "mechanism: plain, user: u, password: hunter2"), "orders", "Event Hubs")
}
