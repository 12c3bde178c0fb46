// Package seal encrypts a cluster's keys before they leave the control node, for the journal in the bucket and for
// backups. The key for that comes from a file or from AWS KMS.
//
// Sealed data is JSON: the name of the key, a nonce, and the data, encrypted with AES-256-GCM. With KMS it also has the
// AES key, encrypted by KMS. Both encryptions are bound to the id of the cluster.
package seal

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// Key encrypts and decrypts.
type Key struct {
	id   string // of a file's content, or the ARN
	wrap wrapper
}

// wrapper provides AES keys.
type wrapper interface {
	// create returns an AES key for new data, and what open needs to return it again.
	create(ctx context.Context, cluster string) (key, wrapped []byte, err error)
	open(ctx context.Context, cluster string, wrapped []byte) (key []byte, err error)
}

// ErrKey means that the data was sealed with another key, or is damaged.
var ErrKey = errors.New("the secrets can't be decrypted")

const (
	minSecret = 32 // characters of a key file
	maxFile   = 64 * units.KiB
	info      = "isthmus secrets"
)

// Open returns the key that an option names: a file, or the ARN of a KMS key.
func Open(name string) (*Key, error) {
	if name != "" && !IsFile(name) {
		return openKMS(name)
	}
	raw, err := userfile.Read(name, maxFile)
	if err != nil {
		return nil, fmt.Errorf("%w (create a key with: openssl rand -base64 32 > FILE)", err)
	}
	text, err := userfile.Secret(raw)
	if err != nil {
		return nil, fmt.Errorf("read the key in %s: %w", name, err)
	}
	secret := strings.Join(strings.Fields(string(text)), "\n")
	if len(secret) < minSecret {
		return nil, fmt.Errorf("the key in %s has %d characters, at least %d are needed (create one with: openssl rand -base64 32 > %s)", name, len(secret), minSecret, name)
	}
	key, err := hkdf.Key(sha256.New, []byte(secret), nil, info, 32)
	if err != nil {
		return nil, fmt.Errorf("derive a key from %s: %w", name, err)
	}
	sum := sha256.Sum256(append([]byte("id "), key...))
	return &Key{id: "file " + hex.EncodeToString(sum[:6]), wrap: fileKey(key)}, nil
}

type fileKey []byte

func (k fileKey) create(context.Context, string) (key, wrapped []byte, err error) { return k, nil, nil }

func (k fileKey) open(context.Context, string, []byte) ([]byte, error) { return k, nil }

// sealed is the JSON of sealed data.
type sealed struct {
	By      string `json:"by"`
	Wrapped []byte `json:"key,omitempty"`
	Nonce   []byte `json:"nonce"`
	Data    []byte `json:"data"`
}

// Seal encrypts data of a cluster.
func (k *Key) Seal(ctx context.Context, cluster string, data []byte) ([]byte, error) {
	key, wrapped, err := k.wrap.create(ctx, cluster)
	if err != nil {
		return nil, err
	}
	c, err := newCipher(key)
	if err != nil {
		return nil, err
	}
	s := sealed{By: k.id, Wrapped: wrapped, Nonce: make([]byte, c.NonceSize())}
	_, _ = rand.Read(s.Nonce) // never fails: crypto/rand ends the process instead
	s.Data = c.Seal(nil, s.Nonce, data, []byte(cluster))
	return json.Marshal(s)
}

// Unseal decrypts data of a cluster.
func (k *Key) Unseal(ctx context.Context, cluster string, data []byte) ([]byte, error) {
	var s sealed
	if err := json.Unmarshal(data, &s); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrKey, err)
	}
	if s.By != k.id && !areReplicas(s.By, k.id) {
		return nil, fmt.Errorf("%w: they were encrypted with another key (%s, this one is %s)", ErrKey, s.By, k.id)
	}
	key, err := k.wrap.open(ctx, cluster, s.Wrapped)
	if err != nil {
		return nil, err
	}
	c, err := newCipher(key)
	if err != nil {
		return nil, err
	}
	if len(s.Nonce) != c.NonceSize() {
		return nil, fmt.Errorf("%w: a nonce of %d bytes", ErrKey, len(s.Nonce))
	}
	plain, err := c.Open(nil, s.Nonce, s.Data, []byte(cluster))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrKey, err)
	}
	return plain, nil
}

func newCipher(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrKey, err)
	}
	return cipher.NewGCM(block)
}
