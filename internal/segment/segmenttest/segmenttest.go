// Package segmenttest stores segments in tests as agents do.
package segmenttest

import (
	"bytes"
	"encoding/binary"

	"github.com/isthmusdata/isthmus/internal/segment"
)

// Secret returns a secret that follows from an id. Every third sequence gets none, so that tests also meet plain objects.
func Secret(id segment.ID) (s segment.Secret) {
	if id.Sequence%3 != 0 {
		binary.BigEndian.PutUint64(s[:], id.Session)
		binary.BigEndian.PutUint64(s[8:], id.Sequence)
	}
	return s
}

// Object returns the stored bytes of a segment.
func Object(s *segment.Sealed, secret segment.Secret) []byte {
	if secret.IsZero() {
		return bytes.Join(s.Body, nil)
	}
	object := make([]byte, s.Size)
	if _, err := s.Encrypt(object, &secret); err != nil {
		panic(err) // the test has changed a batch
	}
	return object
}

// GiveKey gives a location the read key that its object's secret yields.
func GiveKey(l *segment.Location, secret segment.Secret) {
	l.Encryption = secret.Encryption()
	l.Encryption = l.ForReader()
}
