package security

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"

	"github.com/isthmusdata/isthmus/internal/test/testca"
)

// CA issues the certificates of one run. Its files are in a folder.
type CA struct {
	folder string
	pair   *testca.Pair
}

// File is the PEM file with the CA's certificate.
func (c *CA) File() string { return filepath.Join(c.folder, "ca.pem") }

// Folder has the files of all certificates.
func (c *CA) Folder() string { return c.folder }

// NewCA creates a CA.
func NewCA(folder, name string) (*CA, error) {
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return nil, err
	}
	pair, err := testca.Sign(nil, testca.Authority(name))
	if err != nil {
		return nil, err
	}
	c := &CA{folder, pair}
	return c, pair.Write(c.File(), filepath.Join(folder, "ca.key"))
}

// Server issues a certificate for an address and returns its files.
func (c *CA) Server(name string, address string) (certFile, keyFile string, err error) {
	return c.issue(name, &x509.Certificate{
		IPAddresses: []net.IP{net.ParseIP(address)}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	})
}

// Client issues a certificate for the URI of an agent or operator, and returns its files.
func (c *CA) Client(name, uri string) (certFile, keyFile string, err error) {
	parsed, err := url.Parse(uri)
	if err != nil {
		return "", "", err
	}
	return c.issue(name, &x509.Certificate{
		URIs: []*url.URL{parsed}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
}

// issue signs a certificate for a name, and writes its files.
func (c *CA) issue(name string, template *x509.Certificate) (certFile, keyFile string, err error) {
	template.Subject = pkix.Name{CommonName: name}
	pair, err := testca.Sign(c.pair, template)
	if err != nil {
		return "", "", fmt.Errorf("issue a certificate for %s: %w", name, err)
	}
	certFile, keyFile = filepath.Join(c.folder, name+".pem"), filepath.Join(c.folder, name+".key")
	return certFile, keyFile, pair.Write(certFile, keyFile)
}
