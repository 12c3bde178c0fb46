package filestore

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

// A body is stored whole wherever its buffers end. With one wrong bit in any of them, nothing stays.
func TestEveryPieceIsWrittenAndChecked(t *testing.T) {
	root := filepath.Join(t.TempDir(), "bucket")
	s, err := Open(root)
	if err != nil {
		t.Fatal(err)
	}
	random := rand.NewChaCha8([32]byte{})
	var body [][]byte
	for _, size := range []int{0, 1, pieceSize - 1, 0, pieceSize, 7, 2*pieceSize + 1, 0, 5} {
		b := make([]byte, size)
		_, _ = random.Read(b) // never fails
		body = append(body, b)
	}
	want, sum := bytes.Join(body, nil), objstore.Sum(body)
	for i, b := range body {
		if len(b) == 0 {
			continue
		}
		b[len(b)-1] ^= 1
		if err := s.PutNew(t.Context(), "k", body, sum); !errors.Is(err, objstore.ErrInvalid) {
			t.Fatalf("a wrong bit in buffer %d: %v", i, err)
		}
		b[len(b)-1] ^= 1
	}
	if err := s.PutNew(t.Context(), "k", body, sum); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(s.path("k")); err != nil || !bytes.Equal(got, want) {
		t.Errorf("the object has %d bytes that differ from the %d written: %v", len(got), len(want), err)
	}
	if left, err := os.ReadDir(filepath.Join(root, tempFolder)); err != nil || len(left) > 0 {
		t.Errorf("temporary files are left: %v, %v", left, err)
	}
}
