package produce

import (
	"time"

	"github.com/isthmusdata/isthmus/internal/schema/tagset"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// segState is the state of a sealed segment. It only moves down this list:
//
//	uploading → stored → sent → done        without errors
//	uploading, stored → abandoned           before its commit is sent, never after
//	abandoned → named → done                a later commit names the segment as abandoned, and is answered
//	abandoned → sent → done                 the segment is the last of those that an empty commit names
//	any → done                              the control plane has confirmed the end of its session
type segState uint8

const (
	uploading segState = iota + 1
	stored
	abandoned
	named
	sent
	done
)

// sealedSegment is a segment that has its sequence, with the state of its upload and its commit.
type sealedSegment struct {
	id       segment.ID
	share    *share
	state    segState
	batches  []*Batch
	sealed   *segment.Sealed
	secrecy  secrecy
	tags     tagset.Rows
	size     int // bytes
	left     int // the batches that are still part of the segment, and have no answer yet
	sealedAt time.Duration
	storedAt time.Duration // when the upload succeeded; 0 until then
	giveUp   time.Duration // the deadline for sending the segment's commit

	attempts []*attempt // in the order in which they were made
	hedged   bool       // a hedge was started, or the budget did not allow it
	running  int        // uploads that have started and have no result yet
	winner   segment.Nonce

	commit    *segment.Commit  // nil until the commit is sent
	placement []segment.RowRef // once sent: the position of each batch in commit.Manifest
	firstSent time.Duration
	early     int  // how often the commit was sent before all earlier commits were acknowledged
	refused   bool // the control plane has answered Unauthorized
	released  bool
}

// object returns the object that stores the segment under the given nonce.
func (g *sealedSegment) object(group string, n segment.Nonce) segment.Object {
	return segment.Object{Share: g.share.name, Group: group, ID: g.id, Nonce: n}
}

// unsent reports whether the segment is uploading or stored. Its commit has not been sent then, so it may still be abandoned.
func (g *sealedSegment) unsent() bool { return g.state == uploading || g.state == stored }

// losers returns the nonces of the segment's uploads, except for the one that is committed. Objects may exist under these nonces too.
func (g *sealedSegment) losers() []segment.Nonce {
	var out []segment.Nonce
	for _, a := range g.attempts {
		if a.nonce != g.winner {
			out = append(out, a.nonce)
		}
	}
	return out
}

// manifest returns the sealed manifest without the batches that were left out, and the position of each batch in it. The bytes of
// those batches stay in the object unused.
func (g *sealedSegment) manifest() (m segment.Manifest, placement []segment.RowRef, fits bool) {
	if g.left == len(g.batches) {
		return g.sealed.Manifest, g.sealed.Placement, true
	}
	return g.sealed.Without(func(i int) bool { return g.batches[i].leftOut })
}

// answer builds the answer for the segment's i-th batch from the control plane's answer for the batch's row.
func (g *sealedSegment) answer(i int, a segment.Answer) Answer {
	b := g.batches[i]
	switch a.Verdict {
	case segment.Placed:
		return Answer{Offset: a.Offset + topic.Offset(g.placement[i].Records), LogStart: a.LogStart, AppendTime: b.stamp}
	case segment.Duplicate:
		// The batch is a duplicate. The copy that was placed earlier has another append time, which is unknown here.
		return Answer{Code: a.Code, Offset: a.Offset, LogStart: a.LogStart, AppendTime: NoTimestamp, Text: text(a.Code)}
	default:
		return Answer{Code: a.Code, Offset: topic.NoOffset, LogStart: a.LogStart, AppendTime: NoTimestamp, Text: text(a.Code)}
	}
}
