package storetest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

// T is what the tests need of *testing.T.
type T interface {
	Helper()
	Context() context.Context
	Errorf(format string, a ...any)
	Fatalf(format string, a ...any)
	Fatal(a ...any)
	Failed() bool
}

// part is a separate test, which needs an empty store.
type part struct {
	name string
	run  func(*suite)
}

var parts = []part{
	{"put", (*suite).put},
	{"gathered", (*suite).gathered},
	{"once", (*suite).once},
	{"race", (*suite).race},
	{"together", (*suite).together},
	{"range", (*suite).ranges},
	{"head", (*suite).head},
	{"delete", (*suite).delete},
	{"keys", (*suite).keys},
	{"long names", (*suite).longNames},
	{"folders", (*suite).folders},
	{"list", (*suite).list},
	{"pages", (*suite).pages},
	{"folder pages", (*suite).folderPages},
	{"multipart", (*suite).multipart},
	{"multipart taken", (*suite).multipartTaken},
	{"multipart aborted", (*suite).multipartAborted},
	{"concurrent", (*suite).concurrent},
	{"cancelled", (*suite).cancelled},
	{"clock", (*suite).clock},
}

// Run runs the tests. open returns an empty store, and is called for each of them.
func Run(t *testing.T, open func(t *testing.T) objstore.Store) {
	for _, part := range parts {
		t.Run(part.name, func(t *testing.T) {
			store := open(t)
			t.Cleanup(func() {
				if err := store.Close(); err != nil {
					t.Errorf("close: %v", err)
				}
			})
			part.run(&suite{T: t, store: store})
		})
	}
}

type suite struct {
	T
	store objstore.Store
}

// mustPut stores an object, or fails the test.
func (s *suite) mustPut(key string, body ...[]byte) {
	s.Helper()
	if err := s.store.PutNew(s.Context(), key, body, objstore.Sum(body)); err != nil {
		s.Fatalf("put %s: %v", key, err)
	}
}

// putNew stores an object, concurrently with other requests. Some servers then refuse a put because of a conflict, and isthmus repeats it.
func (s *suite) putNew(key string, body [][]byte) error {
	for attempt := 1; ; attempt++ {
		err := s.store.PutNew(s.Context(), key, body, objstore.Sum(body))
		if !errors.Is(err, objstore.ErrConflict) || attempt == 100 {
			return err
		}
	}
}

// mustGet reads a whole object and compares it.
func (s *suite) mustGet(key string, want []byte) {
	s.Helper()
	got, err := s.store.GetRange(s.Context(), key, 0, -1)
	if err != nil {
		s.Fatalf("get %s: %v", key, err)
	}
	if !bytes.Equal(got, want) {
		s.Fatalf("get %s: %d bytes that are not the %d put", key, len(got), len(want))
	}
}

// mustBe checks the class of an error.
func (s *suite) mustBe(err, class error, what string, a ...any) {
	s.Helper()
	if !errors.Is(err, class) {
		s.Fatalf("%s: got error %v, want %v", fmt.Sprintf(what, a...), err, class)
	}
	if want := objstore.Class(class); objstore.Class(err) != want {
		s.Fatalf("%s: error %v is of class %s too, want only %s", fmt.Sprintf(what, a...), err, objstore.Class(err), want)
	}
	var detail *objstore.Error
	if !errors.As(err, &detail) || detail.Op == "" {
		s.Fatalf("%s: error %v does not say what was tried", fmt.Sprintf(what, a...), err)
	}
}

// pattern returns n bytes that depend on position and seed.
func pattern(n int, seed byte) []byte {
	b := make([]byte, n)
	x := uint32(seed)*2654435761 + 1
	for i := range b {
		x = x*1664525 + 1013904223
		b[i] = byte(x >> 24)
	}
	return b
}
