package record_test

import (
	"testing"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
)

// The batch takes a checker's only turn, and its memory for large batches. If a fork needed either, the test would hang.
func TestAForkWaitsForNoOtherChecker(t *testing.T) {
	b, first := recordtest.Batch(recordtest.Options{Records: 5, Size: 1 << 20, Codec: record.CodecZstd}), record.NewChecker(8<<20, 1)
	checked := false
	err := first.Fork(1).Stream(b, 2<<20, func(record.Record) bool {
		for _, c := range []*record.Checker{first, first.Fork(1)} {
			if _, err := c.Check(b); err != nil {
				t.Error(err)
			}
		}
		checked = true
		return false
	})
	if err != nil || !checked {
		t.Error(checked, err)
	}
}
