package authority

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
)

var errDamagedCopy = errors.New("the copy of the cluster's authority is damaged")

// Export returns the authority's certificate and key in PEM. They give full operator access to the cluster, so encrypt them. The key that
// signs tokens isn't included: a new one makes all callers log in again.
func (a *Authority) Export() ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(a.key)
	if err != nil {
		return nil, fmt.Errorf("encode the authority's key: %w", err)
	}
	return append(a.PEM(), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})...), nil
}

// Keys returns everything that another control node of the cluster needs: what Export returns, and the key that signs tokens.
func (a *Authority) Keys() ([]byte, error) {
	exported, err := a.Export()
	if err != nil {
		return nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(a.tokens)
	if err != nil {
		return nil, fmt.Errorf("encode the key of tokens: %w", err)
	}
	return append(exported, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})...), nil
}

// Import writes the result of Export or Keys to a folder, which Open then opens.
func Import(dir string, exported []byte) error { return ImportSealed(dir, exported, Cipher{}) }

// ImportSealed is Import, and encrypts the keys.
func ImportSealed(dir string, exported []byte, by Cipher) error {
	f, err := openFolder(dir, by)
	if err != nil {
		return err
	}
	certificate, rest := pem.Decode(exported)
	key, rest := pem.Decode(rest)
	if certificate == nil || key == nil || certificate.Type != "CERTIFICATE" || key.Type != "PRIVATE KEY" {
		return errDamagedCopy
	}
	if tokens, _ := pem.Decode(rest); tokens != nil {
		if err := f.writeKey("token.key", tokens.Bytes); err != nil {
			return err
		}
	}
	return errors.Join(f.writeKey("ca.key", key.Bytes), f.write("ca.crt", pem.EncodeToMemory(certificate)))
}
