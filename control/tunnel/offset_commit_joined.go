package tunnel

import (
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/coordinator"
)

// maxJoinedBytes limits the work of judging joined commits, which holds the lock of all consumer groups. Agents join half as much.
const maxJoinedBytes = 256 << 10

// joinedCommits has the commit of each topic of an OffsetCommit. It is nil unless the agent has said where the commits end.
type joinedCommits []*joinedCommit

type joinedCommit struct{ refused int16 }

func newJoinedCommits(r *controlpb.CallRequest, topics int) (all joinedCommits, err error) {
	if len(r.GetJoined()) == 0 {
		return nil, nil
	}
	var sum int64
	for _, n := range r.GetJoined() {
		sum += int64(n)
	}
	if size := len(r.GetBody()); sum != int64(topics) || size+len(r.GetJoined()) > maxJoinedBytes {
		return nil, fmt.Errorf("%w: %d joined commits with %d topics, in a request of %d topics and %d B", ErrMalformed, len(r.GetJoined()), sum, topics, size)
	}
	for _, n := range r.GetJoined() {
		all = append(all, slices.Repeat(joinedCommits{{}}, int(n))...)
	}
	return all, nil
}

// judge notes which commits the coordinator would refuse if each came alone, and reports whether there are any.
func (all joinedCommits) judge(tm *term, who coordinator.Identity, notFound int16, valid offsetsToCommit) (found bool, err error) {
	if all == nil {
		return false, nil
	}
	offsets := map[*joinedCommit][]*controlpb.GroupOffset{}
	for _, p := range valid.places {
		offsets[all[p.topic]] = append(offsets[all[p.topic]], valid.offsets[p.offset])
	}
	err = tm.withMachine(func(m *coordinator.Machine, now int64) {
		for commit, own := range offsets {
			commit.refused = m.CheckOffsets(now, who, notFound, own)
			found = found || commit.refused != 0
		}
	})
	return found, err
}
