package agent

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strings"

	"github.com/isthmusdata/isthmus/internal/durable"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// An agent that has joined with a server's code has a host. Each login gives it a certificate for that host, which the default listener
// presents to Kafka clients.

// kafkaAuthorityFile is the name of the file in --state that Kafka clients trust.
const kafkaAuthorityFile = "kafka-ca.crt"

// certified reports whether a listener presents the certificate from the control plane.
func (c *Config) certified(l Listener) bool {
	return c.Host != "" && l.Name == wire.DefaultListener && l.TLSCert == ""
}

// checkHost refuses options with which clients couldn't verify the agent, or with which it would lose its identity.
func (c *Config) checkHost() error {
	if c.Host == "" {
		return nil
	}
	if c.State == "" {
		return errors.New("--join: the code works once, so add --state DIR, where the agent keeps what it gets for it")
	}
	advertised, _, err := net.SplitHostPort(c.Advertise)
	if err == nil && c.TLSCert == "" && !strings.EqualFold(advertised, c.Host) {
		return fmt.Errorf("--advertise %s: the agent's certificate is only for %s: get a code for the other host, or add --tls-cert and --tls-key",
			c.Advertise, c.Host)
	}
	return nil
}

// hostTLS returns the configuration of a listener with the certificate from the control plane. No client is served before the first login.
func (a *Agent) hostTLS() *tls.Config {
	return &tls.Config{
		MinVersion:     tls.VersionTLS12,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return a.hostCertificate.Load(), nil },
	}
}

// storeKafkaAuthority checks that the first login has brought a certificate for the host, and stores its authority for clients.
func (a *Agent) storeKafkaAuthority(_, _ context.Context) error {
	c := &a.config
	if c.Host == "" {
		return nil
	}
	foreign := fmt.Errorf("the identity in --state %s is not for %s: to join with this code, name an empty folder", c.State, c.Host)
	pair := a.hostCertificate.Load()
	if pair == nil {
		return foreign
	}
	leaf, err := x509.ParseCertificate(pair.Certificate[0])
	if err != nil {
		return fmt.Errorf("read the certificate for %s: %w", c.Host, err)
	}
	if leaf.VerifyHostname(c.Host) != nil {
		return foreign
	}
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: pair.Certificate[len(pair.Certificate)-1]})
	if err := durable.Replace(filepath.Join(c.State, kafkaAuthorityFile), authority); err != nil {
		return fmt.Errorf("write the agent's --state: %w", err)
	}
	return nil
}

// gossipIP returns the address at which other agents reach one that gossips on all addresses of its host. It is empty if the gossip
// chooses: many machines resolve their own name only to loopback.
func (c *Config) gossipIP(ctx context.Context) (string, error) {
	bind, _, _ := net.SplitHostPort(c.Gossip) // listening fails with a better error
	if c.Host == "" || !net.ParseIP(bind).IsUnspecified() {
		return "", nil
	}
	found, err := net.DefaultResolver.LookupIP(ctx, "ip", c.Host)
	if err != nil {
		return "", fmt.Errorf("find the address of this server: %w (add the name to DNS, or set --gossip IP:PORT)", err)
	}
	best := ""
	for _, ip := range found {
		if !ip.IsLoopback() && (best == "" || (ip.To4() != nil && strings.Contains(best, ":"))) {
			best = ip.String()
		}
	}
	return best, nil
}
