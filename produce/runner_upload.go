package produce

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// upload tries once to store a segment, and passes the result to the writer.
func (r *Runner) upload(p *Put) {
	ctx, cancel := context.WithTimeout(r.ctx, r.cfg.AttemptTimeout)
	if p.Hedge {
		ctx = objstore.Hedging(ctx)
	}
	nonce := p.Object.Nonce
	r.uploads[nonce] = cancel
	r.tasks.Go(func() {
		defer cancel()
		began := time.Now()
		err := r.putOnce(ctx, p)
		result := classify(err)
		r.m.putSeconds.Observe(time.Since(began).Seconds())
		r.m.puts.WithLabelValues(result.String()).Inc()
		denied := result == PutDenied && errors.Is(err, objstore.ErrDenied) // the agent, which provides the store, logs denied access itself
		if err != nil && !errors.Is(ctx.Err(), context.Canceled) && !denied {
			r.logFailure(result, err)
		}
		r.post(func(w *Writer, now Now) {
			delete(r.uploads, nonce)
			w.PutDone(now, nonce, result)
		})
	})
}

// logFailure logs a failed try, at a limited rate. If an operator must act, the message says what to do.
func (r *Runner) logFailure(result PutResult, err error) {
	msg := "upload failed, retrying until its deadline"
	switch result {
	case PutThrottled:
		msg = "the bucket throttles uploads, sending fewer and larger segments"
	case PutDenied:
		msg = "the bucket refuses uploads: check that it exists and that this group's role may write to it"
	case PutInvalid:
		msg = "the store rejected the upload as invalid, not retrying"
	}
	r.rateLog.Warn("put "+result.String(), msg, "result", result.String(), "error", err)
}

func (r *Runner) putOnce(ctx context.Context, p *Put) error {
	u, err := r.deps.Uploader(ctx, p.Object.Share)
	if err != nil {
		return fmt.Errorf("open the store of share %s: %w: %w", p.Object.Share, objstore.ErrUnavailable, err)
	}
	key := segment.Key(p.Cluster, p.Object)
	send := func(body [][]byte, crc uint32) error { return u.PutNew(ctx, key, body, crc) }
	secret := p.Secret(func() segment.Secret {
		if u.Encrypted() {
			return segment.NewSecret()
		}
		return segment.Secret{}
	})
	if secret.IsZero() {
		err = send(p.Sealed.Body, p.Sealed.CRC)
	} else {
		err = r.encrypted(p, send)
	}
	if err != nil {
		return fmt.Errorf("upload segment %s of share %s (%d bytes): %w", p.Object.ID, p.Object.Share, p.Sealed.Size, err)
	}
	return nil
}

// classify maps an error to a PutResult. After an unknown error, the object may be stored.
func classify(err error) PutResult {
	switch {
	case err == nil:
		return PutStored
	case errors.Is(err, objstore.ErrUnknownOutcome):
		return PutUnknown
	case errors.Is(err, objstore.ErrExists):
		return PutExists
	case errors.Is(err, objstore.ErrThrottled):
		return PutThrottled
	case errors.Is(err, objstore.ErrUnavailable):
		return PutRetry
	case errors.Is(err, objstore.ErrDenied), errors.Is(err, objstore.ErrNoBucket):
		return PutDenied
	case errors.Is(err, objstore.ErrInvalid), errors.Is(err, segment.ErrChanged):
		return PutInvalid
	default:
		return PutUnknown
	}
}
