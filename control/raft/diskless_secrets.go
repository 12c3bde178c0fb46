package raft

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/isthmusdata/isthmus/control"
)

// A journal has zeros in place of secrets. That suits a restore, which replaces them. A diskless node must continue with the same
// secrets, so its journal also has them encrypted, in places that a restore ignores.

// entryHidden is the field of an Entry with the encrypted original. The message doesn't declare it.
const entryHidden protowire.Number = 1000

func newSecretsCipher(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, fmt.Errorf("use the key of the journal: %w", err)
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// hideSecrets returns an entry as the journal stores it.
func hideSecrets(by cipher.AEAD, entry []byte) []byte {
	public := control.WithoutSecrets(entry)
	if bytes.Equal(public, entry) {
		return entry
	}
	hidden := protowire.AppendBytes(protowire.AppendTag(nil, entryHidden, protowire.BytesType), by.Seal(nil, nil, entry, nil))
	return append(hidden, public...)
}

// revealSecrets undoes hideSecrets.
func revealSecrets(by cipher.AEAD, stored []byte) ([]byte, error) {
	rest, found := bytes.CutPrefix(stored, protowire.AppendTag(nil, entryHidden, protowire.BytesType))
	if !found {
		return stored, nil
	}
	hidden, _ := protowire.ConsumeBytes(rest) // nil if it is cut off, which Open refuses
	return by.Open(nil, nil, hidden, nil)
}

// hiddenOf returns what journal.About.Hidden has for a snapshot.
func hiddenOf(by cipher.AEAD, s *control.Snapshot) []byte { return by.Seal(nil, nil, s.Secrets(), nil) }
