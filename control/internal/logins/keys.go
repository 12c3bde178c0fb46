package logins

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base32"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/scram"
)

// keys are the same at all nodes of a cluster.
type keys struct {
	mac    []byte
	stored cipher.AEAD // encrypts the keys of passwords
}

func newKeys(derive func(purpose string) ([]byte, error)) (k keys, err error) {
	if k.mac, err = derive("client logins"); err != nil {
		return k, err
	}
	key, err := derive("client passwords")
	if err != nil {
		return k, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return k, err
	}
	k.stored, err = cipher.NewGCMWithRandomNonce(block)
	return k, err
}

// fields encodes values so that no two lists give the same bytes.
func fields(values ...string) (b []byte) {
	for _, v := range values {
		b = append(binary.AppendUvarint(b, uint64(len(v))), v...)
	}
	return b
}

// splitFields is the inverse of fields.
func splitFields(b []byte) (values []string, ok bool) {
	for len(b) > 0 {
		size, n := binary.Uvarint(b)
		if n <= 0 || size > uint64(len(b)-n) {
			return nil, false
		}
		values, b = append(values, string(b[n:n+int(size)])), b[n+int(size):]
	}
	return values, true
}

// readFields is splitFields for a known number of values.
func readFields(b []byte, into ...*string) bool {
	values, ok := splitFields(b)
	if !ok || len(values) != len(into) {
		return false
	}
	for i, v := range values {
		*into[i] = v
	}
	return true
}

func number(n uint64) string { return string(binary.BigEndian.AppendUint64(nil, n)) }

func (k keys) sum(values ...string) []byte {
	h := hmac.New(sha256.New, k.mac)
	h.Write(fields(values...))
	return h.Sum(nil)
}

// Origin is the connection that a sealed state or a ticket belongs to.
type Origin struct {
	Group, Agent string
	Connection   *controlpb.ClientConnection
}

// sign appends a MAC to a content. The kind includes the version of the content's format.
func (k keys) sign(kind string, o Origin, content []byte) []byte {
	return slices.Concat(content, k.sum(kind, o.Group, o.Agent, number(o.Connection.GetProcess()), number(o.Connection.GetId()), string(content)))
}

// verify returns the content of what sign has returned for the same kind and origin.
func (k keys) verify(kind string, o Origin, signed []byte) (content []byte, ok bool) {
	content = signed[:max(len(signed)-sha256.Size, 0)]
	return content, hmac.Equal(signed, k.sign(kind, o, content))
}

// falseSalt is the salt of a user that doesn't exist. It is constant, and looks like those of isthmus user and kafka-configs.
func (k keys) falseSalt(group, user string, m scram.Mechanism) []byte {
	return []byte(strings.ToLower(base32.StdEncoding.EncodeToString(k.sum("salt", group, user, m.String())))[:26])
}

// Seal encrypts the keys of a user's new password for the log.
func (c *Checker) Seal(user string, p *controlpb.NewPassword) (*controlpb.ScramCredential, error) {
	m, known := scram.Numbered(p.GetMechanism())
	if !known || len(p.GetStoredKey()) != m.Size() || len(p.GetServerKey()) != m.Size() {
		return nil, fmt.Errorf("the keys of a password don't have the length of SCRAM mechanism %d", p.GetMechanism())
	}
	x := &controlpb.ScramCredential{Mechanism: p.GetMechanism(), Iterations: p.GetIterations(), Salt: p.GetSalt()}
	x.Ciphertext = c.keys.stored.Seal(nil, nil, slices.Concat(p.GetStoredKey(), p.GetServerKey()), sealedFor(user, x))
	return x, nil
}

// Has reports whether a user has exactly this password, with the same salt. The user may be nil.
func (c *Checker) Has(u *controlpb.User, p *controlpb.NewPassword) bool {
	x := credentialOf(u, scram.Mechanism(p.GetMechanism()))
	if x == nil || x.GetMechanism() != p.GetMechanism() || x.GetIterations() != p.GetIterations() || !bytes.Equal(x.GetSalt(), p.GetSalt()) {
		return false
	}
	keys, readable := c.keys.unseal(u.GetName(), x)
	return readable && hmac.Equal(keys.Stored, p.GetStoredKey()) && hmac.Equal(keys.Server, p.GetServerKey())
}

func sealedFor(user string, x *controlpb.ScramCredential) []byte {
	return fields(user, number(uint64(x.GetMechanism())), string(x.GetSalt()))
}

func (k keys) unseal(user string, x *controlpb.ScramCredential) (scram.Keys, bool) {
	both, err := k.stored.Open(nil, nil, x.GetCiphertext(), sealedFor(user, x))
	return scram.Keys{Stored: both[:len(both)/2], Server: both[len(both)/2:]}, err == nil
}

// Lost reports whether a credential was encrypted by another authority, before a restore.
func (c *Checker) Lost(user string, x *controlpb.ScramCredential) bool {
	_, ok := c.keys.unseal(user, x)
	return !ok
}
