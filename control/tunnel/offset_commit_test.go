package tunnel

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestJoinedCommits: an agent joins commits by listing their topics one after another. Each entry gets its own code, the last valid one
// counts, and a leader that fails can't leave only the earlier ones in the log.
func TestJoinedCommits(t *testing.T) {
	f := newFixture(t)
	f.topic(t, "orders", 1)
	const commits = 250 // more than fit into one command
	req := commitRequest(f, "g", "", -1, 0, 0).(*kmsg.OffsetCommitRequest)
	for offset := int64(1); offset < commits; offset++ {
		partition := int32(offset % 2) // 1 doesn't exist
		req.Topics = append(req.Topics, commitRequest(f, "g", "", -1, partition, offset).(*kmsg.OffsetCommitRequest).Topics...)
	}
	proposals := 0
	f.m.set(func() { f.m.proposed = func(int) { proposals++ } })
	resp := get[*kmsg.OffsetCommitResponse](t, f, req)
	if len(resp.Topics) != commits || proposals != 1 {
		t.Fatalf("%d answers after %d proposals", len(resp.Topics), proposals)
	}
	for i, rt := range resp.Topics {
		if code := rt.Partitions[0].ErrorCode; code != int16(i%2*3) {
			t.Errorf("commit %d: code %d", i, code)
		}
	}
	if got := f.committed(t, "g", 0).Offset; got != commits-2 {
		t.Errorf("the offset is %d", got)
	}
}
