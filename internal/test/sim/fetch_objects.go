package sim

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/isthmusdata/isthmus/fetch"
	"github.com/isthmusdata/isthmus/internal/objstore"
)

// shareReader reads the objects of one share for one agent.
type shareReader struct {
	f     *fetcher
	share string
}

func (f *fetcher) store(share string) (fetch.Getter, error) { return shareReader{f, share}, nil }

// GetRange implements fetch.Getter.
func (s shareReader) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	f, w := s.f, s.f.w
	w.saw("GET")
	f.checks.reads(key)
	condition := w.bucket.condition[s.share]
	latency := w.between(5*time.Millisecond, 50*time.Millisecond)
	switch {
	case condition == slow && w.chance(0.5):
		latency = w.between(time.Second, 20*time.Second)
	case condition == stalled && w.chance(0.9):
		latency = w.between(10*time.Second, time.Minute)
	}
	throttled := condition == throttling && w.chance(0.7)
	refused := !throttled && w.chance(0.03)
	lost := (condition == losing && w.chance(0.6)) || w.chance(0.02)
	spoilt := w.chance(0.01)
	came := make(chan struct{}, 1)
	var data []byte
	var err error
	f.later(latency, "GET answered", func() {
		if ctx.Err() != nil {
			return // the caller is no longer waiting
		}
		switch body, there := w.bucket.objects[key]; {
		case throttled:
			err = fmt.Errorf("get %s: 503: %w", key, objstore.ErrThrottled)
		case refused:
			err = fmt.Errorf("get %s: refused: %w", key, objstore.ErrUnavailable)
		case lost && w.rng.IntN(2) == 0:
			return // the response never arrives
		case lost:
			err = fmt.Errorf("get %s: reset: %w", key, objstore.ErrUnavailable)
		case !there:
			f.checks.gone(key)
			err = fmt.Errorf("get %s: %w", key, objstore.ErrNotFound)
		case position < 0 || position+length > int64(len(body)):
			err = fmt.Errorf("get %s: %w", key, objstore.ErrInvalid)
		default:
			data = objstore.Room(ctx, length)
			copy(data, body[position:])
			data = corrupt(w, data, spoilt)
			f.checks.spoilt[key] = f.checks.spoilt[key] || spoilt
		}
		came <- struct{}{}
	})
	if f.scheduler.Wait(ctx, never, came) != 0 {
		return nil, fmt.Errorf("get %s: %w", key, objstore.ErrUnavailable)
	}
	return data, err
}

// corrupt damages a byte, or drops some.
func corrupt(w *World, data []byte, damaged bool) []byte {
	if !damaged {
		return data
	}
	w.saw("damaged")
	if w.rng.IntN(3) == 0 {
		return data[:w.rng.IntN(len(data))]
	}
	data[w.rng.IntN(len(data))] ^= byte(1 + w.rng.IntN(255))
	return data
}

var errPeer = errors.New("the agent does not answer")

// Ask implements fetch.PeerTransport.
func (f *fetcher) Ask(ctx context.Context, addr string, frame []byte, want int64) ([]byte, error) {
	w := f.w
	var owner *fetcher
	for _, m := range f.r.fetchers {
		if m.name == addr {
			owner = m
		}
	}
	came := make(chan struct{}, 1)
	var answer []byte
	var err error
	w.after(f.network(), "peer is asked", func() {
		if !owner.up {
			f.later(f.network(), "peer refuses", func() { err = errPeer; came <- struct{}{} })
			return
		}
		if w.chance(0.05) {
			return // the request is lost, or the agent is frozen
		}
		owner.checks.asked(f.checks)
		handler, scheduler := owner.handler, owner.scheduler
		scheduler.do(func() {
			scheduler.Go(func() {
				c := peerConn{Reader: bytes.NewReader(frame), answer: &bytes.Buffer{}}
				if e := handler.AnswerPeer(scheduler.ctx, c); e != nil {
					w.violated("%s cannot answer %s: %v", owner.name, f.name, e)
				}
				f.later(f.network(), "peer answers", func() {
					answer = c.answer.Bytes()
					if w.chance(0.02) && len(answer) > peerHead {
						corrupt(w, answer[peerHead:], true)
					}
					came <- struct{}{}
				})
			})
		})
	})
	if f.scheduler.Wait(ctx, w.now+f.r.config.PeerTimeout, came) != 0 {
		return nil, errPeer
	}
	if err != nil {
		return nil, err
	}
	w.saw("peer answered")
	return fetch.ReadPeerAnswer(bytes.NewReader(answer), want, func() {})
}

// peerHead is the size of the part of a peer's response that is not object data.
const peerHead = 6

// peerConn is a connection that carries one request to a peer.
type peerConn struct {
	io.Reader
	answer *bytes.Buffer
}

func (c peerConn) Write(b []byte) (int, error) { return c.answer.Write(b) }
