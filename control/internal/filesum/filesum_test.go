package filesum

import (
	"errors"
	"math/rand/v2"
	"testing"
)

const line = "# checksum %08x\n"

func TestEveryChangedBitIsFoundWhereItIs(t *testing.T) {
	text := "a few lines\nof text\n"
	sealed := Add([]byte(text), line)
	if got, err := Check("f", sealed, line); err != nil || string(got) != text {
		t.Fatalf("%q, %v", got, err)
	}
	for i := range sealed {
		for bit := range 8 {
			sealed[i] ^= 1 << bit
			var damage *Damage
			if _, err := Check("f", sealed, line); !errors.As(err, &damage) || damage.Offset != int64(i) || damage.Path != "f" {
				t.Errorf("byte %d, bit %d: %v", i, bit, err)
			}
			sealed[i] ^= 1 << bit
		}
	}
}

func TestOtherDamageIsFound(t *testing.T) {
	sealed := Add([]byte("a few lines\nof text\n"), line)
	long := make([]byte, 3*searched)
	random := rand.NewChaCha8([32]byte{1})
	random.Read(long)
	for name, damaged := range map[string][]byte{
		"empty":      nil,
		"cut short":  sealed[:len(sealed)-1],
		"only a sum": sealed[len(sealed)-5:],
		"no line":    []byte("a few lines\nof text\n"),
		"zeros":      make([]byte, len(sealed)),
		"long":       long,
	} {
		var damage *Damage
		if text, err := Check("f", damaged, line); !errors.As(err, &damage) {
			t.Errorf("%s: %q, %v", name, text, err)
		}
	}
}
