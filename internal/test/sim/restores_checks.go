package sim

import (
	"slices"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// answerTakes is the longest time that a response takes from the state to the client.
const answerTakes = 20 * time.Millisecond

// checkRestored compares a restored state with the acknowledgements that clients got. All lost batches must have been acknowledged
// within one second, unless the journal is a copy that is behind. None may be lost if the state counts as complete (I22).
func (r *restores) checkRestored(st *state.State, complete, behind bool) {
	var kept, lost []acked
	for _, a := range r.acked {
		logStart, end, _ := st.Ends(a.partition)
		object, there := objectAt(st, a.partition, a.offset)
		if a.offset < logStart || (there && object == a.object) {
			kept = append(kept, a)
		} else {
			lost = append(lost, a)
			r.w.logf("lost: %v at %s/%d %d, acknowledged at %s; the log has %d to %d, there %v", a.object.ID, "p", a.partition.Index, a.offset, a.at, logStart, end, object.ID)
		}
	}
	r.acked, lost = kept, append(lost, r.lostCommits(st)...)
	switch n := len(lost); {
	case n == 0:
	case complete:
		r.w.violated("I22: the restore says that nothing is missing, and lacks batch %v", lost[0].object.ID)
	case behind:
		r.w.saw("restored from a copy that is behind")
	case r.longest(lost) > r.policy.Lag+answerTakes:
		r.w.violated("I3: the restore lacks what was acknowledged in %s, one second is allowed", r.longest(lost))
	default:
		r.w.saw("last second lost")
	}
	if bucket, _ := st.BucketOf(shareTopics[0].share); bucket != "" && bucket != "mem://"+r.copied {
		r.w.violated("I8: the share names bucket %s, which was given up for the copy mem://%s", bucket, r.copied)
	}
	st.EachSegment(func(o segment.Object, _ uint32) bool {
		if _, there := r.data[o]; !there {
			r.w.violated("I8: the restored index refers to segment %v, which was deleted or never stored", o.ID)
		}
		return true
	})
	r.checkOnce(st)
}

// checkHoles supposes that a copy of the bucket lacks every third segment. The restore must name all acknowledged batches in those.
func (r *restores) checkHoles(st *state.State) {
	gone := func(o segment.Object) bool { return r.data[o]%3 == 0 }
	holes := st.Holes(gone)
	for _, a := range r.acked {
		if logStart, _, _ := st.Ends(a.partition); a.offset < logStart || !gone(a.object) {
			continue
		}
		r.w.saw("hole in a copy")
		if !slices.ContainsFunc(holes, func(h state.Hole) bool {
			return h.Topic == shareTopics[0].name && h.Partition == int(a.partition.Index) && h.First <= int64(a.offset) && int64(a.offset) <= h.Last
		}) {
			r.w.violated("I3: the copy lacks offset %d of partition %d, and the restore names only %+v", a.offset, a.partition.Index, holes)
			return
		}
	}
}

// longest returns the time span in which the lost batches were acknowledged, for the process with the longest span. A leader may
// respond for a second before it has read its predecessor's journal.
func (r *restores) longest(lost []acked) (most time.Duration) {
	first := map[int]time.Duration{}
	for _, a := range lost {
		if _, there := first[a.by]; !there {
			first[a.by] = a.at
		}
		most = max(most, a.at-first[a.by])
	}
	return most
}

// checkOnce checks that no batch is in the log twice, and that the index has the secret of each.
func (r *restores) checkOnce(st *state.State) {
	placed := map[int]bool{}
	for i := range int32(2) {
		p := topic.Partition{Topic: shareTopics[0].id, Index: i}
		at, end, _ := st.Ends(p)
		for at < end {
			l := st.Plan(p, at, 1).Locations[0]
			if l.Encryption != r.w.secrets.of[l.Object.Nonce].Encryption() {
				r.w.violated("I20: the index lacks the secret of %s", l.Object.ID)
			} else if l.Encryption.Encrypted() {
				r.w.saw("secret restored")
			}
			if batch, there := r.data[l.Object]; there && placed[batch] {
				r.w.violated("I5: batch %d is in the log twice", batch)
				return
			} else if there {
				placed[batch] = true
			}
			at = l.End()
		}
	}
}

// checkProgress checks that clients produce again after the last restore.
func (r *restores) checkProgress() {
	for _, c := range r.clients {
		if r.w.now-c.lastAck > restoreQuiet/2 {
			r.w.violated("liveness: %s has had no acknowledgement since %s", c.name, c.lastAck)
		}
	}
	r.checkOnce(r.leader.state)
	r.checkCommits()
}
