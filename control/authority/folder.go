package authority

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/big"
	"os"
	"path/filepath"
	"time"

	"github.com/isthmusdata/isthmus/control/internal/filesum"
	"github.com/isthmusdata/isthmus/internal/durable"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// maxFile is the maximum size that is read of a file, in bytes.
const maxFile = 64 << 10

// authorityLife is how long the authority's certificate is valid. After that, every agent needs a new pin.
const authorityLife = 10 * 365 * 24 * time.Hour

// checksumLine is the last line of each file. PEM allows text around its blocks.
const checksumLine = "CRC-32C of the lines above: %08x\n"

// sealedBlock is the PEM type of an encrypted key.
const sealedBlock = "ISTHMUS SEALED KEY"

// folder is the folder of the keys.
type folder struct {
	path string
	Cipher
}

// Cipher encrypts the keys in the folder. Without Seal they are stored as they are, readable only by their owner.
type Cipher struct {
	Seal, Unseal func(key []byte) ([]byte, error)
}

// authorityBefore is how long the certificate is valid before its creation, because clocks may be wrong on
// that day.
const authorityBefore = 30 * 24 * time.Hour

// openFolder creates the folder if it is missing. A crash between its files does no harm: each is written
// as a whole, and the certificate can be created again from the key.
func openFolder(path string, c Cipher) (folder, error) {
	f := folder{path, c}
	if err := os.MkdirAll(path, 0o700); err != nil {
		return f, fmt.Errorf("create the folder of the cluster's authority: %w", err)
	}
	return f, nil
}

// addChecksums adds checksums to files of an earlier version. They have been read before and are valid.
func (f folder) addChecksums() error {
	for _, name := range []string{"ca.key", "ca.crt", "token.key"} {
		raw, err := os.ReadFile(filepath.Join(f.path, name))
		if err == nil && lacksChecksum(raw) {
			err = f.write(name, raw)
		}
		if err != nil {
			return fmt.Errorf("add a checksum to a file of the cluster's authority: %w", err)
		}
	}
	return nil
}

// lacksChecksum reports whether a file ends with its PEM block, as in earlier versions.
func lacksChecksum(raw []byte) bool { return bytes.HasSuffix(bytes.TrimSpace(raw), []byte("-----")) }

// key reads a private key. If the file is missing, it creates one with draw.
func (f folder) key(name string, generate func() (crypto.Signer, error)) (crypto.Signer, error) {
	raw, err := f.read(name, true)
	if errors.Is(err, fs.ErrNotExist) && generate != nil {
		return f.newKey(name, generate)
	}
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(raw)
	if block == nil {
		return nil, f.damaged(name, errors.New("it holds no PEM"))
	}
	if block.Type == sealedBlock {
		if f.Unseal == nil {
			return nil, fmt.Errorf("%s is encrypted: name its key with --secrets-key", filepath.Join(f.path, name))
		}
		if block.Bytes, err = f.Unseal(block.Bytes); err != nil {
			return nil, fmt.Errorf("decrypt %s: %w", filepath.Join(f.path, name), err)
		}
	} else if f.Seal != nil {
		if err := f.writeKey(name, block.Bytes); err != nil {
			return nil, err
		}
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, f.damaged(name, err)
	}
	signer, ok := key.(crypto.Signer)
	if !ok {
		return nil, f.damaged(name, fmt.Errorf("a %T cannot sign", key))
	}
	return signer, nil
}

func (f folder) newKey(name string, generate func() (crypto.Signer, error)) (crypto.Signer, error) {
	key, err := generate()
	if err != nil {
		return nil, fmt.Errorf("create %s: %w", name, err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("encode %s: %w", name, err)
	}
	return key, f.writeKey(name, der)
}

// writeKey stores a key, encrypted if the folder has a cipher.
func (f folder) writeKey(name string, der []byte) error {
	block := &pem.Block{Type: "PRIVATE KEY", Bytes: der}
	if f.Seal != nil {
		sealed, err := f.Seal(der)
		if err != nil {
			return fmt.Errorf("encrypt %s: %w", filepath.Join(f.path, name), err)
		}
		block = &pem.Block{Type: sealedBlock, Bytes: sealed}
	}
	return f.write(name, pem.EncodeToMemory(block))
}

// certificate reads the authority's certificate. If the file is missing, it creates one.
func (f folder) certificate(cluster string, key crypto.Signer, now time.Time, create bool) (*x509.Certificate, error) {
	const name = "ca.crt"
	raw, err := f.read(name, false)
	if errors.Is(err, fs.ErrNotExist) && create {
		return f.newCertificate(cluster, key, now)
	}
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(raw)
	if block == nil || block.Type != "CERTIFICATE" {
		return nil, f.damaged(name, errors.New("it holds no certificate"))
	}
	c, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return nil, f.damaged(name, err)
	}
	if public, ok := c.PublicKey.(interface{ Equal(crypto.PublicKey) bool }); !ok || !public.Equal(key.Public()) {
		return nil, f.damaged(name, errors.New("ca.key is not its key"))
	}
	if err := c.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature); err != nil {
		return nil, f.damaged(name, err)
	}
	if !c.IsCA {
		return nil, f.damaged(name, errors.New("it is not the certificate of an authority"))
	}
	return c, nil
}

func (f folder) newCertificate(cluster string, key crypto.Signer, now time.Time) (*x509.Certificate, error) {
	c, err := signOwn(cluster, key, now)
	if err != nil {
		return nil, err
	}
	return c, f.write("ca.crt", certificatePEM(c.Raw))
}

// signOwn creates the authority's certificate.
func signOwn(cluster string, key crypto.Signer, now time.Time) (*x509.Certificate, error) {
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127))
	if err != nil {
		return nil, fmt.Errorf("create a serial number: %w", err)
	}
	template := &x509.Certificate{
		SerialNumber: serial.Add(serial, big.NewInt(1)), Subject: pkix.Name{CommonName: "isthmus cluster " + cluster},
		NotBefore: now.Add(-authorityBefore), NotAfter: now.Add(authorityLife),
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("sign the authority's certificate: %w", err)
	}
	return x509.ParseCertificate(der)
}

func (f folder) damaged(name string, err error) error {
	return restore(fmt.Errorf("%s: %w", filepath.Join(f.path, name), err))
}

// restore adds advice to the error of a damaged file.
func restore(err error) error {
	return fmt.Errorf("%w (restore the folder from a copy; a new authority means a new pin for every agent)", err)
}

func (f folder) read(name string, secret bool) ([]byte, error) {
	path := filepath.Join(f.path, name)
	file, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("open a file of the cluster's authority: %w", err)
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, fmt.Errorf("stat %s: %w", path, err)
	}
	if mode := info.Mode().Perm(); secret && mode&0o077 != 0 {
		return nil, fmt.Errorf("%s can be read by others (mode %04o): it is a key of the whole cluster; chmod 600 %s", path, mode, shell.Quote(path))
	}
	raw, err := io.ReadAll(io.LimitReader(file, maxFile))
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	if lacksChecksum(raw) {
		return raw, nil
	}
	text, err := filesum.Check(path, raw, checksumLine)
	if err != nil {
		return nil, restore(err)
	}
	return text, nil
}

// write writes a file atomically and syncs it.
func (f folder) write(name string, content []byte) error {
	path := filepath.Join(f.path, name)
	if err := durable.Replace(path, filesum.Add(content, checksumLine)); err != nil {
		return fmt.Errorf("write %s, a file of the cluster's authority: %w", path, err)
	}
	return nil
}

func newECDSA() (crypto.Signer, error) { return ecdsa.GenerateKey(elliptic.P256(), rand.Reader) }

func newEd25519() (crypto.Signer, error) {
	_, key, err := ed25519.GenerateKey(rand.Reader)
	return key, err
}

func certificatePEM(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}
