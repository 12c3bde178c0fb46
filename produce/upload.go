package produce

import (
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/internal/segment"
)

// attempt is the upload of a segment under one nonce. It may take several tries.
type attempt struct {
	seg   *sealedSegment
	nonce segment.Nonce
	hedge bool
	began time.Duration
	tries int
	// unknown means that an earlier try may have stored the object. If a later try finds an object under the key, the upload succeeded.
	unknown bool
	// retryAt is when to try again. It is 0 while a try runs and after the last try.
	retryAt time.Duration
	running bool
	over    bool
}

// startUpload starts an upload of a segment under a new nonce.
func (w *Writer) startUpload(g *sealedSegment, hedge bool) {
	w.try(w.newAttempt(g, hedge))
}

// newAttempt adds an attempt with a new nonce, and does not start it.
func (w *Writer) newAttempt(g *sealedSegment, hedge bool) *attempt {
	a := &attempt{seg: g, nonce: g.sealed.Manifest.WithAffinity(w.nonce()), hedge: hedge, began: w.now.At}
	g.attempts = append(g.attempts, a)
	return a
}

// try starts one upload of the attempt's segment, under the attempt's nonce.
func (w *Writer) try(a *attempt) {
	a.tries++
	a.retryAt, a.running = 0, true
	a.seg.running++
	a.seg.share.rate.Begin(w.now.At)
	w.uploads[a.nonce] = a
	w.emit(Effect{Kind: Upload, Session: a.seg.id.Session, Put: w.put(a)})
}

func (w *Writer) put(a *attempt) *Put {
	g := a.seg
	return &Put{Cluster: w.session.Cluster, Object: g.object(w.session.Group, a.nonce), Sealed: g.sealed, Hedge: a.hedge, secrecy: &g.secrecy}
}

// PutDone handles the result of an upload.
func (w *Writer) PutDone(now Now, nonce segment.Nonce, result PutResult) {
	w.now = now
	a := w.uploads[nonce]
	if a == nil {
		return
	}
	delete(w.uploads, nonce)
	a.running = false
	a.seg.running--
	switch result {
	case PutThrottled:
		a.seg.share.rate.Refused(now.At)
	case PutRetry, PutUnknown: // the request may not have reached the store, so it says nothing about the store's rate limit
	default:
		a.seg.share.rate.Passed(now.At)
	}
	if a.seg.state == uploading && w.phase == live && !a.over {
		w.uploadEnded(a, result)
	}
	w.release(a.seg)
	w.settle()
}

// uploadEnded acts on the result of an upload that its segment still needs.
func (w *Writer) uploadEnded(a *attempt, result PutResult) {
	g := a.seg
	switch result {
	case PutStored:
		w.stored(a)
	case PutExists:
		if a.unknown {
			w.stored(a) // an earlier try has stored the object
			return
		}
		// Somebody else has stored an object under the segment's key, which only this agent should know. No earlier try can have stored it.
		w.report(Report{Kind: ForeignObject, Share: g.share.name, Segment: g.id, Nonce: a.nonce})
		a.over = true
		if len(g.attempts) >= maxNonces {
			w.giveUpUpload(g, "other objects are stored under its keys")
			return
		}
		w.newAttempt(g, a.hedge).retryAt = w.now.At + w.backoff(len(g.attempts))
	case PutInvalid:
		w.giveUpUpload(g, "the store rejects the object as invalid")
	case PutUnknown:
		a.unknown = true
		a.retryAt = w.now.At + w.backoff(a.tries)
	case PutDenied:
		a.retryAt = w.now.At + w.cfg.RetryMax
	case PutThrottled:
		a.retryAt = w.now.At + w.cfg.RetryMin // the retry comes later if the share's rate of uploads requires that
	default:
		a.retryAt = w.now.At + w.backoff(a.tries)
	}
}

// maxNonces bounds the nonces of a segment. Its commit names all of them, and the control plane accepts no more.
const maxNonces = 8

// giveUpUpload abandons a segment before its deadline, because further tries to upload it would not help.
func (w *Writer) giveUpUpload(g *sealedSegment, why string) {
	w.abandon(g, why)
	w.commit(g.share)
	w.flush(g.share)
}

// backoff returns the wait before the next try. It doubles from RetryMin to RetryMax.
func (w *Writer) backoff(tries int) time.Duration {
	d := w.cfg.RetryMin << min(tries-1, 20)
	return min(d, w.cfg.RetryMax)
}

// stored records that the attempt a has stored its segment, which can now be committed.
func (w *Writer) stored(a *attempt) {
	g := a.seg
	if first := g.attempts[0]; first.tries == 1 {
		// Record the upload's duration, from which the delay before a hedge is computed. If a hedge won, the first upload would have taken at
		// least this long. Without such slow samples, the delay would fall until every upload counts as slow.
		w.hedges.Took(int64(g.size), w.now.At-first.began)
	}
	w.report(Report{Kind: SegmentStored, Share: g.share.name, Segment: g.id, Nonce: a.nonce, Bytes: g.size, Batches: g.left})
	if a.hedge {
		w.report(Report{Kind: HedgeWon, Share: g.share.name, Segment: g.id, Nonce: a.nonce})
	}
	g.winner = a.nonce
	w.setState(g, stored)
	g.storedAt = w.now.At
	w.cancel(g)
	w.commit(g.share)
	w.flush(g.share)
}

// cancel cancels all uploads of a segment, and their retries.
func (w *Writer) cancel(g *sealedSegment) {
	for _, a := range g.attempts {
		a.over, a.retryAt = true, 0
		if a.running {
			w.emit(Effect{Kind: CancelUpload, Session: g.id.Session, Put: w.put(a)})
		}
	}
}

// tickUpload abandons, retries or hedges an upload when that is due.
func (w *Writer) tickUpload(g *sealedSegment) {
	if w.now.At >= g.sealedAt+w.cfg.UploadDeadline {
		w.abandon(g, fmt.Sprintf("the upload took longer than %v", w.cfg.UploadDeadline))
		return
	}
	for _, a := range g.attempts {
		if !a.over && a.retryAt != 0 && w.now.At >= max(a.retryAt, g.share.rate.At()) {
			w.try(a)
		}
	}
	if at, ok := w.hedgeAt(g); ok && w.now.At >= at {
		g.hedged = true
		if w.hedges.Spend() {
			w.startUpload(g, true)
			w.report(Report{Kind: HedgeStarted, Share: g.share.name, Segment: g.id})
		} else {
			w.report(Report{Kind: HedgeRefused, Share: g.share.name, Segment: g.id})
		}
	}
}

// largeUpload is the size above which an upload is hedged later. Such an upload spends most of its time on the transfer, which a hedge must
// repeat, so an early hedge nearly always loses. Segments of the default size never count as large.
const largeUpload = 4 << 20

// hedgeAt returns when to hedge a segment's upload. An upload that waits for a retry isn't hedged: it is failing rather than slow, and a
// second upload would fail too. Nor is there a hedge while the store throttles, because it would take the place of another upload.
func (w *Writer) hedgeAt(g *sealedSegment) (time.Duration, bool) {
	a := g.attempts[len(g.attempts)-1]
	if g.hedged || !a.running || g.share.rate.Limited() || w.cfg.HedgeBudget == 0 || len(g.attempts) >= maxNonces {
		return 0, false
	}
	slow, ok := w.hedges.Slow(int64(g.size))
	if min(g.size, w.cfg.FlushBytes) > largeUpload {
		slow += slow / 2
	}
	return a.began + max(slow, w.cfg.HedgeMin), ok
}

// uploadWakeAt returns when tickUpload next has work to do.
func (w *Writer) uploadWakeAt(g *sealedSegment) time.Duration {
	at := g.sealedAt + w.cfg.UploadDeadline
	for _, a := range g.attempts {
		if !a.over && a.retryAt != 0 {
			at = min(at, max(a.retryAt, g.share.rate.At()))
		}
	}
	if h, ok := w.hedgeAt(g); ok {
		at = min(at, h)
	}
	return at
}
