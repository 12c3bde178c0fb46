package segment

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func TestOnlyMirroredBatchesCoverGaps(t *testing.T) {
	withGap := func(batch record.Batch) *bytes.Reader {
		record.SetLastOffsetDelta(batch, 9)
		b := NewBuilder("main", "default")
		b.Add(topic.Partition{}, batch, recordtest.Batch(recordtest.Options{Idempotent: true, ProducerID: 7}))
		sealed, err := b.Finish(ID{1, 1, 1})
		if err != nil {
			t.Fatal(err)
		}
		return bytes.NewReader(bytes.Join(sealed.Body, nil))
	}
	batch := recordtest.Batch(recordtest.Options{Records: 2})
	r := withGap(record.Detach(batch))
	var dump strings.Builder
	if err := Dump(&dump, r, r.Size()); err != nil || !strings.Contains(dump.String(), "mirrored, 2 present") || !strings.Contains(dump.String(), "+10 to +10") {
		t.Errorf("%v:\n%s", err, &dump)
	}
	if r = withGap(batch); !errors.Is(Verify(r, r.Size()), ErrFormat) {
		t.Error("a client's batch may have a gap")
	}
}
