package scram

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"fmt"
	"hash"
)

// Mechanism is a kind of SCRAM, with Kafka's number for it.
type Mechanism int8

// The mechanisms.
const (
	SHA256 Mechanism = 1
	SHA512 Mechanism = 2
)

// Kafka's limits of iterations.
const (
	MinIterations = 4096
	MaxIterations = 16384
)

// MaxSalt is the longest salt that a server stores, in bytes.
const MaxSalt = 256

// Named returns the mechanism with a SASL name.
func Named(name string) (Mechanism, bool) {
	for _, m := range []Mechanism{SHA256, SHA512} {
		if m.String() == name {
			return m, true
		}
	}
	return 0, false
}

// Numbered returns the mechanism with one of Kafka's numbers.
func Numbered(n int32) (Mechanism, bool) {
	return Mechanism(n), n == int32(SHA256) || n == int32(SHA512)
}

func (m Mechanism) String() string {
	if m == SHA512 {
		return "SCRAM-SHA-512"
	}
	return "SCRAM-SHA-256"
}

// Size is the length of the mechanism's keys and proofs.
func (m Mechanism) Size() int { return m.hash().Size() }

func (m Mechanism) hash() hash.Hash {
	if m == SHA512 {
		return sha512.New()
	}
	return sha256.New()
}

func (m Mechanism) sum(b []byte) []byte {
	h := m.hash()
	h.Write(b)
	return h.Sum(nil)
}

func (m Mechanism) mac(key []byte, text string) []byte {
	h := hmac.New(m.hash, key)
	h.Write([]byte(text))
	return h.Sum(nil)
}

// Salted hashes a password. This is the only expensive step: it takes milliseconds.
func (m Mechanism) Salted(password string, salt []byte, iterations int) ([]byte, error) {
	if iterations < MinIterations || iterations > MaxIterations {
		return nil, fmt.Errorf("%d iterations: %s needs %d to %d", iterations, m, MinIterations, MaxIterations)
	}
	return pbkdf2.Key(m.hash, password, salt, iterations, m.Size())
}

// Keys are what a server keeps of a password.
type Keys struct{ Stored, Server []byte }

// Keys returns the keys of a salted password.
func (m Mechanism) Keys(salted []byte) Keys {
	return Keys{Stored: m.sum(m.mac(salted, "Client Key")), Server: m.mac(salted, "Server Key")}
}

// proves reports whether the sender of a proof for an exchange knows the password.
func (m Mechanism) proves(k Keys, exchange string, proof []byte) bool {
	if len(proof) != m.Size() {
		return false
	}
	client := m.mac(k.Stored, exchange)
	subtle.XORBytes(client, client, proof)
	return hmac.Equal(m.sum(client), k.Stored)
}
