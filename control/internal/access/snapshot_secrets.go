package control

import (
	"errors"
	"slices"
)

// Secrets returns the bytes that WithoutSecrets replaces with zeros.
func (sn *Snapshot) Secrets() (secrets []byte) {
	sn.access.gossip.Scan(func(_ string, k *gossipKeys) bool {
		secrets = append(secrets, slices.Concat(k.keys...)...)
		return true
	})
	return secrets
}

// SetSecrets completes a state that was just read from a snapshot without secrets. secrets are those of the same snapshot.
func (s *State) SetSecrets(secrets []byte) error {
	size := 0
	s.access.gossip.Scan(func(_ string, k *gossipKeys) bool {
		for _, key := range k.keys {
			copy(key, secrets[min(size, len(secrets)):])
			size += len(key)
		}
		return true
	})
	if size != len(secrets) {
		return errors.New("the secrets belong to another snapshot")
	}
	return nil
}
