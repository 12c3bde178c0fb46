//go:build e2e

package cluster

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
	"github.com/isthmusdata/isthmus/internal/test/testca"
)

// TestClientsSpeakTLSWhereTheListenerHasACertificate runs an agent that other machines can reach, which needs a certificate.
func TestClientsSpeakTLSWhereTheListenerHasACertificate(t *testing.T) {
	t.Parallel()
	cert, key, trust := certificate(t, "127.0.0.1")
	t.Cleanup(func() { memstore.Forget(t.Name()) }) // a second run begins with an empty bucket
	l := startControlOn(t, t.TempDir(), "mem://"+t.Name())
	l.addAgent("sealed-1", "sealed", rolesOf("produce", "fetch"), func(c *agent.Config) {
		c.Kafka, c.Advertise, c.TLSCert, c.TLSKey = "0.0.0.0:0", "", cert, key
		c.KafkaLogins = []string{agent.NoLogins}
	})
	address := net.JoinHostPort("127.0.0.1", port(t, l.running("sealed-1").KafkaAddress()))
	dialer := &tls.Dialer{Config: &tls.Config{RootCAs: trust, ServerName: "127.0.0.1"}}
	conn, err := dialer.DialContext(l.ctx, "tcp", address)
	l.must(err)
	defer conn.Close()
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.AllowAutoTopicCreation(), kgo.DialTLSConfig(&tls.Config{RootCAs: trust, ServerName: "127.0.0.1"}), kgo.ConsumeTopics("sealed"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	l.must(err)
	defer client.Close()
	l.produce(client, texts("sealed", "letter")...)
	if got := l.poll(client, 1); string(got[0].Value) != "letter" {
		t.Errorf("read %q", got[0].Value)
	}
	// isthmus consume also checks the name by which the agent is advertised, so this agent uses the address in the certificate.
	l.addAgent("local-1", "local", rolesOf("fetch"), func(c *agent.Config) { c.TLSCert, c.TLSKey = cert, key })
	local := l.address("local-1")
	if code, stdout, stderr := command(t, "consume", "sealed", "--brokers", local, "--tls-ca", cert); code != 0 || stdout != "letter\n" {
		t.Errorf("isthmus consume --tls-ca: exit code %d, %q\n%s", code, stdout, stderr)
	}
	refusal(t, 1, []string{"consume", "sealed", "--brokers", local, "--tls"}, "--tls-ca")
	refusal(t, 1, []string{"consume", "sealed", "--brokers", local}, "add --tls")
	plain := dialKafka(t, address)
	if _, err := plain.conn.Write(plain.format.AppendRequest(nil, allTopics(), 1)); err != nil {
		t.Fatal(err)
	}
	// A server that speaks TLS may send an alert before it ends the connection.
	if n, err := plain.conn.Read(make([]byte, 100)); err == nil && n > 10 {
		t.Errorf("a plain-text client was answered with %d bytes", n)
	}
}

func port(t *testing.T, address string) string {
	t.Helper()
	_, p, err := net.SplitHostPort(address)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// certificate writes a self-signed certificate for an IP address and its key.
func certificate(t *testing.T, ip string) (certFile, keyFile string, trust *x509.CertPool) {
	t.Helper()
	pair := testca.MustSign(t, nil, &x509.Certificate{
		NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{net.ParseIP(ip)},
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
	})
	certFile, keyFile = pair.MustWrite(t, t.TempDir(), "tls")
	return certFile, keyFile, pair.Pool()
}
