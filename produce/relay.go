package produce

import (
	"time"

	"github.com/isthmusdata/isthmus/internal/relay"
)

// An upload costs the same whatever its size. So an agent that would write many small segments relays its batches to another agent of its
// zone, the target. This file decides when to relay. runner_relay.go sends the batches, and handler_relay.go accepts them.
//
// The batches of a share keep their order, because a share never has unanswered relayed batches and unanswered sealed batches at the same
// time. While a share switches between relaying and uploading, new batches wait in its open segment.

// link is the state of the connection to the agent that stores relayed batches.
type link uint8

const (
	linkClosed link = iota
	linkOpening
	linkUp
)

const (
	// loadIntervals is how many flush intervals one measurement of a share's load lasts.
	loadIntervals = 10
	// linkPause is how long the agent waits before it connects to a target again, after a connection has ended or failed to open.
	linkPause = 10 * time.Second
)

// load measures the batches that a share gets, to find out whether relaying them is worth it.
type load struct {
	light bool // the share gets few bytes, but gets them often, so relaying is worth it

	window   int64 // the number of the current period of measurement, which lasts loadIntervals flush intervals
	interval int64 // the number of the last flush interval with a batch
	busy     int   // how many flush intervals of the current measurement had a batch
	bytes    int
	own      bool // the current measurement has seen a batch that can't be relayed
}

// relayable reports whether another agent may store b. A batch without a producer id stays here if its client waits for the answer.
// If the link broke, the client would send it again and continue, and the target could commit the old copy behind newer records.
func (b *Batch) relayable(cfg *Config) bool {
	keepsOrder := b.idempotent() || b.NoAcks
	return keepsOrder && len(b.Bytes) <= min(cfg.FlushBytes/4, relay.MaxBatch)
}

// add counts a batch of a share. Relaying becomes worth it if half of the flush intervals have a batch, and segments are at most an eighth
// full. It stays so until hardly any interval has a batch, or segments would be a quarter full. Rare batches aren't relayed, because they
// cost few uploads, and wait less in an idle agent. If one batch can't be relayed, no batch is, because the others can share its upload.
func (l *load) add(now time.Duration, b *Batch, cfg *Config) {
	interval := int64(now / cfg.FlushInterval)
	if window := interval / loadIntervals; window != l.window {
		often, little := l.busy >= loadIntervals/2, l.bytes <= loadIntervals*cfg.FlushBytes/8
		becomes, stays := often && little, l.light && l.busy > 1
		*l = load{light: window == l.window+1 && !l.own && (becomes || stays), window: window}
	}
	if l.busy == 0 || interval != l.interval {
		l.busy++
	}
	l.interval, l.bytes, l.own = interval, l.bytes+len(b.Bytes), l.own || b.own
	if l.bytes > loadIntervals*cfg.FlushBytes/4 || l.own {
		l.light = false
	}
}

// relays reports whether a share's next batches go to another agent. An agent that has lost the control plane doesn't relay, because it
// would not learn that a client has lost its rights.
func (w *Writer) relays(s *share) bool {
	return s.load.light && s.open.own == 0 && w.link == linkUp && w.phase == live && w.streamUp
}

// relay passes the batches of a share's open segment to the target, if the share is being relayed and all its sealed segments are answered.
func (w *Writer) relay(s *share) {
	if !w.relays(s) || len(s.segs) > 0 || len(s.open.batches) == 0 {
		return
	}
	w.holdBack(s)
	for _, b := range s.open.batches {
		b.Waited, b.arrived = w.now.At-b.receivedAt(), w.now.At
		b.relayed = true
		w.emit(Effect{Kind: Relay, Batch: b})
	}
	s.relayed += len(s.open.batches)
	w.relayed += len(s.open.batches)
	s.open.replace(nil)
}

// openLink asks for a connection to a target, if a share's batches are worth relaying. All batches of the previous connection must have
// their answers first, or new batches could overtake them.
func (w *Writer) openLink(s *share) {
	if w.cfg.Relay && s.load.light && w.link == linkClosed && w.relayed == 0 && w.now.At >= w.linkAt && !w.draining {
		w.link = linkOpening
		w.emit(Effect{Kind: OpenLink})
	}
}

// LinkUp notes that batches can be relayed.
func (w *Writer) LinkUp(now Now) {
	w.now, w.link = now, linkUp
	for _, s := range w.order {
		w.flush(s)
	}
}

// LinkDown notes that the connection to the target could not be opened, or that no more batches should use it.
func (w *Writer) LinkDown(now Now) {
	w.now, w.link, w.linkAt = now, linkClosed, now.At+linkPause
	w.emit(Effect{Kind: CloseLink})
	for _, s := range w.order {
		w.flush(s)
	}
}

// Relayed handles the answer to a relayed batch. With a nil answer, the batch may or may not be placed.
func (w *Writer) Relayed(now Now, b *Batch, a *Answer) {
	w.now = now
	if a != nil {
		w.respond(b, *a)
	} else {
		w.disconnect(b)
	}
	w.emit(Effect{Kind: Release, Batch: b})
	s := w.shares[b.Share]
	s.relayed--
	w.relayed--
	w.flush(s)
	w.settle()
}
