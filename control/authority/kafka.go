package authority

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"math/big"
	"time"
)

// kafkaLife is how long an agent's certificate for Kafka clients is valid. Each login renews it, so it only has to outlast an outage of the
// control plane.
const kafkaLife = 7 * 24 * time.Hour

// kafkaAuthority signs the certificates that agents present to Kafka clients. The cluster's authority must not: callers accept every
// certificate of it with the right host name as the control plane, and an agent may run on the control node's host.
type kafkaAuthority struct {
	key *ecdsa.PrivateKey
	ca  *x509.Certificate
}

// kafka derives the second authority. It is the same at all nodes and after a restore, and needs no file.
func (a *Authority) kafka() (kafkaAuthority, error) {
	seed, err := a.DeriveKey("kafka authority")
	if err != nil {
		return kafkaAuthority{}, err
	}
	seed[0] &= 0x7f // below the order of the curve
	key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), seed)
	if err != nil {
		return kafkaAuthority{}, fmt.Errorf("derive the key of the authority for Kafka: %w", err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "isthmus Kafka", OrganizationalUnit: []string{a.clusterID}},
		NotBefore: a.ca.NotBefore, NotAfter: a.ca.NotAfter,
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(nil, template, template, key.Public(), key) // without random bytes, the signature is always the same
	if err != nil {
		return kafkaAuthority{}, fmt.Errorf("sign the certificate of the authority for Kafka: %w", err)
	}
	ca, err := x509.ParseCertificate(der)
	return kafkaAuthority{key, ca}, err
}

// KafkaPEM returns the certificate that Kafka clients trust, in PEM.
func (a *Authority) KafkaPEM() ([]byte, error) {
	k, err := a.kafka()
	if err != nil {
		return nil, err
	}
	return certificatePEM(k.ca.Raw), nil
}

// CertifyHost signs a certificate with which the key of a request serves Kafka clients at a host. It returns that certificate and its
// authority's, in DER.
func (a *Authority) CertifyHost(csr []byte, host string) (chain [][]byte, err error) {
	key, err := requested(csr)
	if err != nil {
		return nil, err
	}
	k, err := a.kafka()
	if err != nil {
		return nil, err
	}
	now := a.now()
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "isthmus agent"}, NotBefore: now.Add(-serverLife), NotAfter: now.Add(kafkaLife),
		BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	addHosts(template, host)
	der, err := x509.CreateCertificate(rand.Reader, template, k.ca, key, k.key)
	if err != nil {
		return nil, fmt.Errorf("sign the certificate of %s: %w", host, err)
	}
	return [][]byte{der, k.ca.Raw}, nil
}
