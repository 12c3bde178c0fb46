package access

import (
	"errors"
	"slices"
)

// HideSecrets makes the written snapshot have zeros in place of the keys that encrypt the agents' gossip.
func (sn *ConfigSnapshot) HideSecrets() { sn.hidden = true }

// Secrets returns the bytes that HideSecrets replaces with zeros.
func (sn *ConfigSnapshot) Secrets() (secrets []byte) {
	sn.gossip.Scan(func(_ string, k *gossipKeys) bool {
		secrets = append(secrets, slices.Concat(k.keys...)...)
		return true
	})
	return secrets
}

// SetSecrets restores the gossip keys after a snapshot without secrets was read. secrets must come from Secrets of the same snapshot.
func (s *State) SetSecrets(secrets []byte) error {
	size := 0
	s.config.gossip.Scan(func(_ string, k *gossipKeys) bool {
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
