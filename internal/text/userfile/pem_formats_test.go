package userfile

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/testca"
)

func save(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "my FILE")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestOtherFormatsAreRefused(t *testing.T) {
	ca := testca.MustSign(t, nil, testca.Authority("ca"))
	cert, key := ca.MustWrite(t, t.TempDir(), "ca")
	for name, content := range map[string]string{
		"JKS": "\xfe\xed\xfe\xed\x00\x00\x00\x02", "DER": string(ca.Certificate.Raw), "PKCS7 as text": "-----BEGIN PKCS7-----\n",
	} {
		path := save(t, content)
		_, asAuthority := ReadAuthorities(nil, path)
		_, asCertificate := KeyPair(path, key)
		_, asKey := KeyPair(cert, path)
		for _, err := range []error{asAuthority, asCertificate, asKey} {
			if !errors.Is(err, ErrNoCertificate) || !strings.Contains(err.Error(), path+" holds no certificate or key in PEM. Convert") {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
	for _, before := range []string{"0", "0: a note\n", "0\xff a note\n", "-----BEGIN PKCS7-----\n-----END PKCS7-----\n"} {
		if _, err := ReadAuthorities(nil, save(t, before+"\n"+string(ca.PEM()))); err != nil {
			t.Errorf("a certificate after %q: %v", before, err)
		}
	}
}

func TestEncryptedKeys(t *testing.T) {
	ca := testca.MustSign(t, nil, testca.Authority("ca"))
	cert, key := ca.MustWrite(t, t.TempDir(), "ca")
	for _, block := range []*pem.Block{
		{Type: "ENCRYPTED PRIVATE KEY", Bytes: []byte("secret")},
		{Type: "RSA PRIVATE KEY", Headers: map[string]string{"Proc-Type": "4,ENCRYPTED"}, Bytes: []byte("secret")},
	} {
		text := string(pem.EncodeToMemory(block))
		both := save(t, string(ca.PEM())+text)
		for _, given := range []string{text, save(t, text), both} {
			if _, err := KeyPair(cert, given); err == nil || !strings.Contains(err.Error(), "openssl pkey") || strings.Contains(err.Error(), "c2VjcmV0") {
				t.Errorf("%s: %v", block.Type, err)
			}
		}
		if _, err := KeyPair(both, key); err != nil {
			t.Errorf("an encrypted key that isn't needed: %v", err)
		}
	}
}

func TestAKeyStoreThatBeginsWithItsAuthority(t *testing.T) {
	ca := testca.MustSign(t, nil, testca.Authority("ca"))
	own := testca.MustSign(t, ca, &x509.Certificate{})
	_, key := own.MustWrite(t, t.TempDir(), "own")
	for _, text := range []string{"Bag Attributes\n" + string(ca.PEM()) + "Bag Attributes\n" + string(own.PEM()), string(ca.PEM()) + strings.TrimSpace(string(own.PEM()))} {
		if pair, err := KeyPair(save(t, text), key); err != nil || !pair.Leaf.Equal(own.Certificate) || len(pair.Certificate) != 2 {
			t.Errorf("a chain of %d: %v", len(pair.Certificate), err)
		}
	}
	if _, err := KeyPair(save(t, string(ca.PEM())+string(ca.PEM())), key); !strings.Contains(fmt.Sprint(err), "does not match") {
		t.Errorf("no certificate is the key's: %v", err)
	}
}
