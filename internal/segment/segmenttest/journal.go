package segmenttest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/isthmusdata/isthmus/internal/segment"
)

// Secrets decrypts the objects of a real cluster, so that a search for bytes doesn't pass on any ciphertext. It takes the secrets from the
// journal, which also has those of objects that the index has dropped. The zero value is ready to use.
type Secrets struct{ all []segment.Secret }

// Collect notes whatever may be a secret in a part of the journal. A wrong guess decrypts nothing.
func (s *Secrets) Collect(part []byte) {
	for at := 0; at+2+segment.KeySize <= len(part); at++ {
		if (part[at] == commitTag || part[at] == compactedTag) && part[at+1] == segment.KeySize {
			s.all = append(s.all, segment.Secret(part[at+2:][:segment.KeySize]))
		}
	}
}

// The Protobuf tags of CommitRequest.secret and CompactedObject.secret.
const commitTag, compactedTag = 13<<3 | 2, 3<<3 | 2

// ErrUncommitted means that no collected secret decrypts a segment, as if its commit has not happened.
var ErrUncommitted = errors.New("the journal has no secret of the segment")

// Decrypt returns the plaintext of an encrypted segment, and any other object as it is.
func (s *Secrets) Decrypt(object []byte) ([]byte, error) {
	h, _, err := segment.ParseHeader(object)
	if encrypted := err == nil && h.Encrypted; !encrypted {
		return object, nil
	}
	for _, secret := range slices.Backward(s.all) { // tests mostly ask for new objects
		if plain, err := segment.Decrypt(object, secret); !errors.Is(err, segment.ErrNoKey) {
			return plain, err
		}
	}
	return nil, fmt.Errorf("%w %s", ErrUncommitted, h.ID)
}

// InFolder returns the secrets in the journal of a cluster whose bucket is a folder.
func InFolder(bucket, cluster string) (*Secrets, error) {
	parts, err := filepath.Glob(filepath.Join(bucket, cluster, "meta", "*", "journal", "log", "[0-9]*"))
	if err != nil {
		return nil, err
	}
	s := &Secrets{}
	for _, name := range parts {
		part, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		s.Collect(part)
	}
	return s, nil
}
