package segment

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/isthmusdata/isthmus/internal/topic"
)

// A segment of version 2 is encrypted with AES-256-CTR, so every byte keeps its position. Its keys are derived from a secret that only
// its writer and the control plane know. docs/architecture/keys.md says what that promises.

// KeySize is the length of a secret and of a key, in bytes.
const KeySize = 32

// ErrNoKey means that bytes are encrypted and their key is missing, or is not theirs. It says nothing about the object.
var ErrNoKey = errors.New("no key for the encrypted records")

// Secret is what the keys of one object are derived from. It must encrypt only one sequence of bytes. The zero value means that the
// object is not encrypted.
type Secret [KeySize]byte

// NewSecret returns a random secret.
func NewSecret() (s Secret) {
	rand.Read(s[:]) // never fails: crypto/rand would end the process
	return s
}

// ParseSecret decodes what Secret.Bytes returns.
func ParseSecret(b []byte) (s Secret, ok bool) {
	if len(b) == 0 {
		return s, true
	}
	copy(s[:], b)
	return s, len(b) == KeySize && !s.IsZero()
}

// IsZero reports whether there is no secret.
func (s Secret) IsZero() bool { return s == Secret{} }

// Bytes returns the secret for a message to the control plane, or nil if there is none.
func (s Secret) Bytes() []byte {
	if s.IsZero() {
		return nil
	}
	return s[:]
}

// Format keeps the secret out of logs and errors.
func (Secret) Format(f fmt.State, _ rune) { printHidden(f) }

// MarshalText keeps the secret out of JSON.
func (Secret) MarshalText() ([]byte, error) { return []byte(hidden), nil }

const hidden = "(hidden)"

func printHidden(w io.Writer) {
	_, _ = io.WriteString(w, hidden) // fmt's own buffer never fails
}

// What a key is for.
const (
	forTopic  = 1 // all extents of a topic in a new segment
	forExtent = 2 // one extent of a compacted segment, and its marks
	forFooter = 3
)

type key [KeySize]byte

func (s Secret) key(purpose byte, id topic.ID, start uint32) key {
	var info [1 + len(id) + 4]byte
	info[0] = purpose
	copy(info[1:], id[:])
	binary.BigEndian.PutUint32(info[1+len(id):], start)
	k, err := hkdf.Expand(sha256.New, s[:], string(info[:]), KeySize)
	if err != nil {
		panic(err) // only for lengths that these constants rule out
	}
	return key(k)
}

// streamAt returns the key stream from a position of the object on.
func (k key) streamAt(position int64) cipher.Stream {
	block, err := aes.NewCipher(k[:])
	if err != nil {
		panic(err) // only for a length that KeySize rules out
	}
	var counter [aes.BlockSize]byte
	binary.BigEndian.PutUint64(counter[8:], uint64(position/aes.BlockSize))
	stream := cipher.NewCTR(block, counter[:])
	if skipped := counter[:position%aes.BlockSize]; len(skipped) > 0 {
		stream.XORKeyStream(skipped, skipped)
	}
	return stream
}

// Encryption says whether the bytes of a location are encrypted, and has what its holder knows about them: the object's secret in the
// control plane, and the location's read key or nothing in an agent. The zero value means plain bytes. Values can be compared.
type Encryption struct {
	holds uint8
	bytes [KeySize]byte
}

const (
	holdsNothing = iota + 1
	holdsReadKey
	holdsSecret
)

// Encryption returns the encryption of the object's locations, as the control plane has them.
func (s Secret) Encryption() Encryption {
	if s.IsZero() {
		return Encryption{}
	}
	return Encryption{holdsSecret, s}
}

// EncryptedWith returns the encryption of a location that a reader has got. Without a whole key, the bytes can't be read.
func EncryptedWith(readKey []byte) Encryption {
	if len(readKey) != KeySize {
		return Encryption{holds: holdsNothing}
	}
	return Encryption{holdsReadKey, key(readKey)}
}

// Encrypted reports whether the bytes are encrypted.
func (e Encryption) Encrypted() bool { return e.holds != 0 }

// Key returns the read key, or nil if there is none. It never returns a secret.
func (e Encryption) Key() []byte {
	if e.holds != holdsReadKey {
		return nil
	}
	return e.bytes[:]
}

// Check returns ErrNoKey if Apply would.
func (e Encryption) Check() error {
	if e.Encrypted() && e.holds != holdsReadKey {
		return ErrNoKey
	}
	return nil
}

// Apply decrypts b in place, which begins at a position of the object. A second call encrypts it again. Plain bytes stay as they are.
func (e Encryption) Apply(b []byte, position int64) error {
	if e.holds == holdsReadKey {
		key(e.bytes).streamAt(position).XORKeyStream(b, b)
	}
	return e.Check()
}

// Format keeps the key out of logs and errors.
func (Encryption) Format(f fmt.State, _ rune) { printHidden(f) }

// MarshalText keeps the key out of JSON.
func (Encryption) MarshalText() ([]byte, error) { return []byte(hidden), nil }

// ForReader returns the encryption with which a reader gets an entry of the index: its read key in place of the secret. The key opens
// the entry's topic in a new segment, and only the entry in a compacted one.
func (l *Location) ForReader() Encryption {
	if l.Encryption.holds != holdsSecret {
		return l.Encryption
	}
	secret := Secret(l.Encryption.bytes)
	if l.Object.ID.Compacted() {
		return Encryption{holdsReadKey, secret.key(forExtent, l.Partition.Topic, l.Position)}
	}
	return Encryption{holdsReadKey, secret.key(forTopic, l.Partition.Topic, 0)}
}
