// Package testca signs the certificates of tests and benchmarks. Each has a new P-256 key, and says only what its template says.
package testca

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// Pair is a certificate and its key.
type Pair struct {
	Certificate *x509.Certificate
	key         *ecdsa.PrivateKey
}

// Authority returns the template of a certificate that may sign others.
func Authority(name string) *x509.Certificate {
	return &x509.Certificate{Subject: pkix.Name{CommonName: name}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}
}

// Sign signs a template. If by is nil, the certificate signs itself. Unless the template says otherwise, the serial number
// is random, and the certificate is valid from an hour ago until a day from now.
func Sign(by *Pair, template *x509.Certificate) (*Pair, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("make a key: %w", err)
	}
	filled := *template
	if filled.NotBefore.IsZero() {
		filled.NotBefore = time.Now().Add(-time.Hour)
	}
	if filled.NotAfter.IsZero() {
		filled.NotAfter = time.Now().Add(24 * time.Hour)
	}
	if by == nil {
		by = &Pair{&filled, key}
	}
	der, err := x509.CreateCertificate(rand.Reader, &filled, by.Certificate, key.Public(), by.key)
	if err != nil {
		return nil, fmt.Errorf("sign a certificate: %w", err)
	}
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("parse a new certificate: %w", err)
	}
	return &Pair{certificate, key}, nil
}

// MustSign is Sign for a test.
func MustSign(t testing.TB, by *Pair, template *x509.Certificate) *Pair {
	t.Helper()
	p, err := Sign(by, template)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// PEM returns the certificate without its key.
func (p *Pair) PEM() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: p.Certificate.Raw})
}

// TLS returns the pair for a tls.Config.
func (p *Pair) TLS() tls.Certificate {
	return tls.Certificate{Certificate: [][]byte{p.Certificate.Raw}, PrivateKey: p.key}
}

// Pool returns a pool that trusts only this certificate.
func (p *Pair) Pool() *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AddCert(p.Certificate)
	return pool
}

// Write writes the certificate and its key as PEM. The key is in PKCS #8.
func (p *Pair) Write(certFile, keyFile string) error {
	der, err := x509.MarshalPKCS8PrivateKey(p.key)
	if err != nil {
		return err
	}
	key := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
	return errors.Join(os.WriteFile(certFile, p.PEM(), 0o600), os.WriteFile(keyFile, key, 0o600))
}

// MustWrite writes NAME.crt and NAME.key into a folder.
func (p *Pair) MustWrite(t testing.TB, dir, name string) (certFile, keyFile string) {
	t.Helper()
	certFile, keyFile = filepath.Join(dir, name+".crt"), filepath.Join(dir, name+".key")
	if err := p.Write(certFile, keyFile); err != nil {
		t.Fatal(err)
	}
	return certFile, keyFile
}
