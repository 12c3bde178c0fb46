package produce

import (
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema/tagset"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// flush seals a share's segments as long as one is due and may be sealed. If the share is being relayed, flush relays its batches instead.
func (w *Writer) flush(s *share) {
	for w.maySeal(s) && w.due(s) {
		if w.holdBack(s); w.due(s) {
			w.seal(s)
		}
	}
	w.relay(s)
}

func (w *Writer) due(s *share) bool {
	if len(s.open.batches) == 0 {
		return false
	}
	return w.draining || w.now.At >= s.flushAt(&w.cfg)
}

// maySeal reports whether a share may seal a segment now. Sealing needs a session. A segment that cannot be committed soon stays open: if
// its batches time out in the open segment, they have cost no upload.
func (w *Writer) maySeal(s *share) bool {
	return w.now.At >= s.rate.At() && w.maySealThen(s)
}

// maySealThen reports whether a share may seal a segment as soon as the store's rate limit allows an upload. Retries of throttled uploads
// go first, because the commits of all later segments are waiting for them.
func (w *Writer) maySealThen(s *share) bool {
	hasRoom := s.uploading < w.cfg.MaxUploads && len(s.segs) < w.cfg.MaxSegments
	mayCommitSoon := w.streamUp || w.now.At < w.streamDown+w.cfg.StreamGrace
	return w.phase == live && s.relayed == 0 && !w.relays(s) && hasRoom && mayCommitSoon && !(s.rate.Limited() && s.retrying(w.now.At))
}

// limitedBytes is the size of segments while their store throttles. It is below 16 MiB, because readers read an object of up to that size
// with one GET.
const limitedBytes = 12 << 20

// seal makes a segment of the oldest batches in the open segment, gives it a sequence, and starts its upload.
func (w *Writer) seal(s *share) {
	s.noteFlush(w.now.At, &w.cfg)
	var tags tagset.Rows
	batches, b := w.gather(s, &tags)
	id := segment.ID{Incarnation: w.session.Incarnation, Session: w.session.ID, Sequence: s.next}
	sealed, err := b.Finish(id)
	if err != nil {
		// Building the segment cannot fail: its batches are verified, and were checked to fit. If it does fail, the segment's sequence stays
		// unused, and the batches get an error.
		w.report(Report{Kind: Protocol, Share: s.name, Segment: id, Text: err.Error()})
		w.refuse(batches, refused(kafka.UnknownServerError, err.Error()))
		return
	}
	g := &sealedSegment{id: id, share: s, state: uploading, batches: batches, sealed: &sealed, tags: tags, size: sealed.Size, left: len(batches), sealedAt: w.now.At}
	g.giveUp = w.giveUpAt(batches)
	for i, b := range batches {
		b.in = g
		if b.idempotent() {
			sealed.Manifest.Rows[sealed.Placement[i].Row].Producer.Order = b.order()
		}
	}
	s.next++
	s.segs = append(s.segs, g)
	s.uploading++
	w.hedges.Began()
	w.startUpload(g, false)
}

// giveUpAt returns the deadline for sending the commit of batches. The time counts from when the agent received the oldest batch, not from
// sealing. The control plane relies on this limit when it decides that a producer's missing batch will never arrive.
func (w *Writer) giveUpAt(batches []*Batch) time.Duration {
	first := w.now.At
	for _, b := range batches {
		first = min(first, b.receivedAt())
	}
	return max(first+w.cfg.AnswerTimeout, w.now.At+minWait)
}

// gather removes the oldest batches from the open segment, as many as fit into one sealed segment, and adds them to a builder.
func (w *Writer) gather(s *share, tags *tagset.Rows) ([]*Batch, *segment.Builder) {
	b := segment.NewBuilder(w.session.Cluster, s.name)
	open := s.open.batches
	n, bytes, spans, most := 0, 0, 0, w.cfg.FlushBytes
	if s.rate.Limited() {
		most = max(most, limitedBytes) // fewer uploads, each with more batches
	}
	for _, one := range open {
		size, span := one.needs()
		spans += span
		mayEndHere := n > 0 && size > 0
		full := bytes >= most || bytes+size > most+w.cfg.FlushBytes || spans > maxSpanBytes
		if mayEndHere && (full || !b.Fits(one.Bytes) || tags.Full()) {
			break
		}
		if one.AppendTime {
			one.stamp = w.now.Unix
			record.StampAppendTime(one.Bytes, one.stamp)
		}
		if m := one.mirrored; m != nil && m.first == one {
			b.EndRow(one.Partition)
		}
		addNoted(b, tags, one)
		if m := one.mirrored; m != nil && m.last == one {
			b.EndRow(one.Partition)
		}
		bytes += size
		n++
	}
	if n == len(open) {
		s.open.replace(make([]*Batch, 0, n))
	} else {
		s.open.replace(append(make([]*Batch, 0, len(open)), open[n:]...))
	}
	return open[:n:n], b
}
