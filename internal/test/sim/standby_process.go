package sim

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/standby"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// longestFreeze is beyond the deletion delay.
const longestFreeze = 2 * time.Minute

// standbyProcess runs isthmus standby run.
type standbyProcess struct {
	p         *standbyPair
	name      string
	s         *scheduler // nil: it doesn't run
	thaws     time.Duration
	freezesAt string // the beginning of a request before which it freezes; empty: none
	holds     []*hold
}

// hold keeps some requests of a process, or their answers, on their way until it is released.
type hold struct {
	by      *standbyProcess
	at      *pairBucket
	request string // its beginning
	answer  bool
	reached bool
	over    chan struct{}
}

func (k *standbyProcess) holdRequest(at *pairBucket, request string) *hold {
	h := &hold{by: k, at: at, request: request, over: make(chan struct{})}
	k.holds = append(k.holds, h)
	return h
}

func (k *standbyProcess) holdAnswer(at *pairBucket, request string) *hold {
	h := k.holdRequest(at, request)
	h.answer = true
	return h
}

func (h *hold) release() {
	k := h.by
	k.p.w.logf("%s goes on with %s", k.name, h.request)
	k.holds = slices.DeleteFunc(k.holds, func(other *hold) bool { return other == h })
	k.s.do(func() { close(h.over) })
}

func (k *standbyProcess) start() {
	if k.s != nil {
		return
	}
	s, p := newScheduler(k.p.w), k.p
	k.s, k.thaws = s, 0
	p.w.logf("%s starts", k.name)
	var pair [2]standby.Bucket
	for i, b := range p.buckets {
		pair[i] = standby.Bucket{Store: pairStore{b, k, s}, URL: b.url}
	}
	config := standby.Config{
		Cluster: clusterName, Sched: s, Limits: p.limits, Logger: slog.New(slog.NewTextHandler(k, &slog.HandlerOptions{ReplaceAttr: withoutTime})),
		Open: func(_ context.Context, at *controlpb.BucketPlace) (objstore.Store, error) {
			return pair[slices.IndexFunc(pair[:], func(b standby.Bucket) bool { return b.URL == at.GetBucket() })].Store, nil
		},
	}
	s.do(func() { s.Go(func() { standby.New(config, pair[0], pair[1]).Run(s.ctx) }) })
}

func withoutTime(_ []string, a slog.Attr) slog.Attr {
	if a.Key == slog.TimeKey {
		return slog.Attr{}
	}
	return a
}

// Write adds the process's log to the trace.
func (k *standbyProcess) Write(line []byte) (int, error) {
	k.p.w.logf("%s: %s", k.name, strings.TrimSpace(string(line)))
	return len(line), nil
}

func (k *standbyProcess) kill() {
	if k.s != nil {
		k.s.kill()
		k.s = nil
	}
}

func (k *standbyProcess) crash() {
	if k.s != nil {
		k.p.w.logf("fault: %s is killed", k.name)
		k.kill()
		k.p.w.after(k.p.w.between(time.Second, []time.Duration{5 * time.Second, longestFreeze}[k.p.w.rng.IntN(2)]), "restart", k.start)
	}
}

func (k *standbyProcess) freeze(d time.Duration) {
	if k.s != nil && !k.s.frozen {
		k.p.w.logf("fault: %s freezes for %.0f s", k.name, d.Seconds())
		k.s.frozen, k.thaws = true, k.p.w.now+d
		k.thawLater()
	}
}

func (k *standbyProcess) thawLater() {
	s := k.s
	k.p.w.after(k.thaws-k.p.w.now, "thaw", func() {
		s.frozen = false
		s.runTasks()
	})
}

// survive schedules the process's events again after all were dropped. Its requests in flight are lost.
func (k *standbyProcess) survive() {
	if k.s == nil {
		k.start()
		return
	}
	k.s.armed = sched.Never
	k.thawLater()
}

// pairBucket is a bucket of the pair.
type pairBucket struct {
	url       string
	data      map[string][]byte // segments and the files of tables, which the cluster's processes use too
	meta      *memstore.Store
	condition bucketCondition
	cutOff    bool
}

func newPairBucket(url string, data map[string][]byte) *pairBucket {
	return &pairBucket{url: url, data: data, meta: memstore.New(func() time.Time { return time.Time{} })}
}

// direct is the bucket without delays and faults.
func (b *pairBucket) direct() raft.Bucket {
	return raft.Bucket{Store: b.meta, Name: b.url, Cluster: clusterName, Sched: immediate{}}
}

// immediate is a Sched for code whose requests take no time.
type immediate struct{}

func (immediate) Now() time.Duration { return 0 }
func (immediate) Rand() uint64       { return 0 }
func (immediate) Go(f func())        { f() }

func (immediate) Timeout(ctx context.Context, _ time.Duration) (context.Context, context.CancelFunc) {
	return context.WithCancel(ctx)
}

func (immediate) Wait(_ context.Context, _ time.Duration, from ...<-chan struct{}) int {
	for i, c := range from {
		select {
		case <-c:
			return i
		default:
		}
	}
	return sched.Late
}

// claim stores the claim of an incarnation that runs here, unless it is there.
func (b *pairBucket) claim(incarnation, from uint32, crossed bool) {
	key := segment.MetaKey(clusterName, fmt.Sprintf("%d/cluster", incarnation))
	if incarnation == 1 {
		key = segment.MetaKey(clusterName, "cluster")
	}
	raw, err := json.Marshal(map[string]any{"cluster_id": "sim-cluster", "cluster": clusterName, "incarnation": incarnation, "from": from, "crossed": crossed})
	if body := [][]byte{raw}; err == nil {
		err = b.meta.PutNew(context.Background(), key, body, objstore.Sum(body))
	}
	if err != nil && !errors.Is(err, objstore.ErrExists) {
		panic(fmt.Sprintf("claim an incarnation: %v", err))
	}
}

func isMeta(key string) bool { return strings.HasPrefix(key, segment.MetaKey(clusterName, "")) }

// pairStore is a bucket as one process sees it.
type pairStore struct {
	b *pairBucket
	k *standbyProcess
	s *scheduler
}

// waitIfHeld returns when no hold keeps a request, or its answer.
func (m pairStore) waitIfHeld(what string, answer bool) {
	if i := slices.IndexFunc(m.k.holds, func(h *hold) bool { return h.at == m.b && h.answer == answer && strings.HasPrefix(what, h.request) }); i >= 0 {
		m.k.p.w.logf("fault: %s of %s is held, answered: %t", what, m.k.name, answer)
		m.k.holds[i].reached = true
		m.s.Wait(m.s.ctx, sched.Never, m.k.holds[i].over)
	}
}

// request runs an operation after some time. Its answer may be lost.
func (m pairStore) request(ctx context.Context, what string, do func() error) error {
	m.waitIfHeld(what, false)
	w, condition := m.k.p.w, m.b.condition
	if at := m.k.freezesAt; at != "" && strings.HasPrefix(what, at) && !w.quiet {
		m.k.freezesAt = ""
		w.saw("standby frozen before a request")
		w.after(0, "freeze", func() { m.k.freeze(w.between(5*time.Second, longestFreeze)) })
		m.s.Wait(m.s.ctx, w.now+time.Millisecond)
		ctx = m.s.ctx // its timeouts have not begun either
	}
	took := w.between(5*time.Millisecond, 120*time.Millisecond)
	if (condition == slow && w.chance(0.5)) || (condition == stalled && w.chance(0.9)) || w.chance(0.01) {
		took = w.between(300*time.Millisecond, 5*time.Second)
	}
	var refusal error
	if m.b.cutOff || (condition == throttling && w.chance(0.7)) || w.chance(0.005) {
		refusal = objstore.ErrUnavailable
	} else if condition == denying && w.chance(0.9) {
		refusal = objstore.ErrDenied
	}
	lost := (condition == losing && w.chance(0.5)) || w.chance(0.005)
	came, err := make(chan struct{}, 1), objstore.ErrUnknownOutcome
	w.after(took, what, func() {
		m.s.do(func() { // the requests of a killed process don't arrive, or no report could say that all deletions are done
			if err = refusal; err == nil {
				if err = do(); lost {
					err = objstore.ErrUnknownOutcome
				}
			}
			came <- struct{}{}
		})
	})
	if m.s.Wait(context.WithoutCancel(m.s.ctx), w.now+6*time.Second, came) != 0 {
		return fmt.Errorf("%s: %w", what, objstore.ErrUnknownOutcome)
	}
	if m.waitIfHeld(what, true); err == nil {
		return ctx.Err()
	}
	return fmt.Errorf("%s: %w", what, err)
}

// PutNew implements objstore.Store.
func (m pairStore) PutNew(ctx context.Context, key string, body [][]byte, crc uint32) error {
	whole := slices.Concat(body...)
	return m.request(ctx, "put "+key, func() (err error) {
		if isMeta(key) {
			err = m.b.meta.PutNew(context.Background(), key, [][]byte{whole}, crc)
		} else if _, there := m.b.data[key]; there {
			err = objstore.ErrExists
		} else {
			m.b.data[key] = whole
		}
		if err == nil {
			m.k.p.checks.stored(m.k, m.b, key, whole)
		}
		return err
	})
}

func (b *pairBucket) get(key string) ([]byte, error) {
	if isMeta(key) {
		return b.meta.GetRange(context.Background(), key, 0, -1)
	}
	if body, there := b.data[key]; there {
		return body, nil
	}
	return nil, objstore.ErrNotFound
}

// GetRange implements objstore.Store.
func (m pairStore) GetRange(ctx context.Context, key string, position, length int64) (body []byte, err error) {
	err = m.request(ctx, "get "+key, func() error {
		whole, err := m.b.get(key)
		if err == nil {
			length, err = objstore.ClipRange(position, length, int64(len(whole)))
		}
		if err == nil {
			body = slices.Clone(whole[position : position+length])
		}
		return err
	})
	return body, err
}

// Head implements objstore.Store.
func (m pairStore) Head(ctx context.Context, key string) (info objstore.Info, err error) {
	err = m.request(ctx, "head "+key, func() error {
		whole, err := m.b.get(key)
		info = objstore.Info{Key: key, Size: int64(len(whole))}
		return err
	})
	return info, err
}

// List implements objstore.Store.
func (m pairStore) List(ctx context.Context, prefix, after string, limit int) (page []objstore.Info, more bool, err error) {
	err = m.request(ctx, "list "+prefix, func() (err error) {
		if isMeta(prefix) {
			page, more, err = m.b.meta.List(context.Background(), prefix, after, limit)
			return err
		}
		for _, key := range slices.Sorted(maps.Keys(m.b.data)) {
			if strings.HasPrefix(key, prefix) && key > after {
				page = append(page, objstore.Info{Key: key, Size: int64(len(m.b.data[key]))})
			}
		}
		page, more = page[:min(limit, len(page))], len(page) > limit
		return nil
	})
	return page, more, err
}

// Delete implements objstore.Store.
func (m pairStore) Delete(ctx context.Context, key string) error {
	return m.request(ctx, "delete "+key, func() error {
		if _, err := m.b.get(key); err != nil {
			return nil //nolint:nilerr // a missing object is no error
		}
		delete(m.b.data, key)
		err := m.b.meta.Delete(context.Background(), key)
		m.k.p.checks.deleted(m.k, m.b, key)
		return err
	})
}

// Multipart implements objstore.Store. No object of the simulation is that large.
func (pairStore) Multipart(context.Context, string) (objstore.Multipart, error) {
	return nil, errors.ErrUnsupported
}

// Close implements objstore.Store.
func (pairStore) Close() error { return nil }
