package chunk

import (
	"bytes"
	"testing"

	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// readCompacted stores batches of a size as a compacted object, and reads ranges of it in one request, as for a peer. The ranges count
// batches.
func readCompacted(t *testing.T, batches, size int, wanted ...span) *Reader {
	t.Helper()
	const header = 100
	body := bytes.Repeat([]byte{0}, header)
	starts := []int64{header}
	for n := range uint64(batches) {
		body = append(body, recordtest.Batch(recordtest.Options{Records: 1, Size: size, Seed: n})...)
		starts = append(starts, int64(len(body)))
	}
	o := segment.Object{Share: testShare, Group: "prod", ID: segment.ID{Incarnation: 1, Session: 7, Sequence: segment.FirstTask + 1}}
	b := newBucket()
	b.objects[segment.Key(testCluster, o)] = body
	var reads []*Read
	for _, s := range wanted {
		reads = append(reads, &Read{Location: locationOf(o, uint32(len(body)), keyedSpan{span: span{starts[s.from], starts[s.to]}}), Class: Cold, forPeer: true})
	}
	r := b.reader(t)
	r.Acquire(t.Context(), reads)
	defer r.Release(reads...)
	r.loads.Wait() // so buffers that were released too early are poisoned
	for i, read := range reads {
		if data, err := r.Await(t.Context(), read); err != nil || !bytes.Equal(data, b.bytes(read.Location)) {
			t.Fatalf("batches %v: %d bytes, %v", wanted[i], len(data), err)
		}
	}
	return r
}

func TestAnEntryInsideTwoGetsIsFilledOnce(t *testing.T) {
	r := readCompacted(t, 6, PieceBytes/4, span{0, 1}, span{0, 5}, span{0, 6})
	if a := &r.cache.accounts[Cold]; a.used != a.unused {
		t.Errorf("%d bytes are still in use", a.used-a.unused)
	}
}

// A member of a group reads every eighth partition, and one GET reads them all.
func TestTheGapsOfAGetDoNotStayInMemory(t *testing.T) {
	r := readCompacted(t, 25, 4000, span{0, 1}, span{8, 9}, span{16, 17}, span{24, 25})
	seen, kept := map[*buffer]bool{}, int64(0)
	for _, entries := range r.cache.entries {
		for _, e := range entries {
			if !seen[e.buffer] {
				seen[e.buffer] = true
				kept += int64(len(e.buffer.bytes))
			}
		}
	}
	if counted := r.memory(Cold); kept != counted {
		t.Errorf("the cache keeps %d bytes, and counts %d", kept, counted)
	}
}
