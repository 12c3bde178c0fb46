package follow

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/rows"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	testMemory    = 4 << 20
	testKeyMemory = 16 << 10
	uploadTime    = 400 * time.Millisecond
)

// rig is a Follower between a scripted Kafka and a scripted control plane, on a fake clock. A test holds mu except in pass.
type rig struct {
	*testing.T
	mu    sync.Mutex
	f     *Follower
	kafka *fakeKafka

	copies      []*fakeMirror
	shares      [7]fakeShare
	incarnation uint32
	disowned    bool
	lostReplies bool
}

type fakeShare struct {
	puts, flying, maxFlying int
	stuck                   bool
	last                    chan struct{} // closed when the last call has its answer
}

type fakeMirror struct {
	*mirrorpb.Assignment
	positions        [2]mirrorpb.Position
	offsets          [2][]int64             // of its records
	records, misfits int64                  // in its rows and gaps
	batches          map[int64]record.Batch // of the first partition, by offset
	reads            int                    // of those, for their keys
	unreadable       error
	refusal          int16
	progress         *mirrorpb.Progress
}

func scenario(t *testing.T, play func(*rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{T: t, incarnation: 1}
		r.kafka = &fakeKafka{mu: &r.mu, cluster: "one", id: topic.ID{99}, logs: []*fakeLog{{}}}
		var err error
		if r.f, err = New(Config{Memory: testMemory, KeyMemory: testKeyMemory, FlushBytes: 128 << 10, MaxInflated: 1 << 20}, Deps{
			Kafka: func(string) (Kafka, bool) { return r.kafka, true }, Owns: func(string, topic.Partition) bool { return !r.disowned },
			Write: r.write, Stored: r.stored, Hurry: func() {}, ForgetLocations: func() {}, Log: slog.New(slog.DiscardHandler), Registry: prometheus.NewRegistry(),
		}); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			r.f.Wait()
			for _, m := range r.f.mirrors {
				r.f.forget(m)
			}
			r.expect(r.f.held == [lanes]int64{} && len(r.f.keyMemory.held) == 0, "bytes are still held: %v, %v", r.f.held, r.f.keyMemory.held)
		})
		r.mu.Lock()
		defer r.mu.Unlock()
		play(r)
	})
}

// pass lets time pass, and polls meanwhile.
func (r *rig) pass(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		if work := r.answer(r.f.Report()); !r.lostReplies {
			r.f.Apply(r.Context(), work)
		}
		r.mu.Unlock()
		time.Sleep(250 * time.Millisecond)
		synctest.Wait()
		r.mu.Lock()
	}
}

func (r *rig) mirror(share uint64) *fakeMirror {
	m := &fakeMirror{batches: map[int64]record.Batch{}, Assignment: &mirrorpb.Assignment{Share: fmt.Sprint(share), ShareId: share, Partitions: 1, Mirror: &mirrorpb.Mirror{
		TopicId: []byte{0: byte(len(r.copies)), 15: 1}, State: mirrorpb.State_STATE_FOLLOWING, Version: 1, Created: time.Now().UnixMilli(),
		Source: &mirrorpb.Source{Kafka: "prod", Topic: "orders", TopicId: bytes.Clone(r.kafka.id[:]), ClusterId: r.kafka.cluster},
	}}}
	m.positions[0].Epoch, m.positions[1].Epoch, m.positions[1].Index = -1, -1, 1
	r.copies = append(r.copies, m)
	return m
}

// caughtUp returns a mirror with the source's ten records.
func (r *rig) caughtUp() *fakeMirror {
	m := r.mirror(0)
	r.kafka.logs[0].append(10, 10)
	r.pass(2 * time.Second)
	r.same(m)
	return m
}

func (r *rig) answer(report *mirrorpb.Report) *mirrorpb.Work {
	work := &mirrorpb.Work{Incarnation: r.incarnation, Time: time.Now().UnixMilli()}
	for _, p := range report.GetMirrors() {
		m, list := r.copies[p.GetTopicId()[0]], &mirrorpb.Positions{TopicId: p.GetTopicId(), Version: 1}
		m.progress, m.Partitions, work.Positions = p, max(m.Partitions, p.GetSourcePartitions()), append(work.Positions, list)
		for _, x := range p.GetPartitions() {
			at := &m.positions[x.GetIndex()]
			if x.GetGap() != nil && r.place(at, x.GetGap()) == 0 {
				m.misfits += x.GetGap().GetMisfits().GetCount()
			}
			if at.Next = max(at.Next, x.GetSourceStart()); x.CompleteMsAgo != nil {
				at.CompleteAt = max(at.CompleteAt, work.Time-x.GetCompleteMsAgo())
			}
			m.offsets[at.Index] = slices.DeleteFunc(m.offsets[at.Index], func(offset int64) bool { return offset < x.GetSourceStart() })
			if x.GetWantsPosition() {
				list.Partitions = append(list.Partitions, proto.CloneOf(at))
				list.Bounds = append(list.Bounds, m.bounds(at.Index))
			}
		}
	}
	for _, m := range r.copies {
		work.Assignments = append(work.Assignments, proto.CloneOf(m.Assignment))
	}
	if work.Digest = fmt.Append(nil, work.Assignments); bytes.Equal(work.Digest, report.GetDigest()) {
		work.Assignments = nil
	}
	return work
}

func (m *fakeMirror) bounds(index int32) *mirrorpb.Bounds {
	all := m.offsets[index]
	if m.GetMirror().GetSettings().GetFilter() == nil || index > 0 || len(all) == 0 {
		return &mirrorpb.Bounds{}
	}
	last := all[len(all)-1]
	return &mirrorpb.Bounds{Start: all[0], End: last + int64(m.batches[last].LastOffsetDelta()) + 1}
}

func (r *rig) place(at *mirrorpb.Position, s *mirrorpb.Span) int16 {
	if s.GetFrom() != at.Next || s.GetFromEpoch() != at.Epoch || s.GetIncarnation() != r.incarnation {
		return mirroring.Stale
	}
	if s.GetCompacted() && at.Whole {
		return mirroring.Stale
	}
	at.Next, at.Epoch, at.Checksum = s.GetNext(), s.GetEpoch(), s.GetChecksum()
	return 0
}

func (r *rig) write(_ context.Context, share string, all []rows.Row) (func(context.Context) ([]int16, error), error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s, done := &r.shares[share[0]-'0'], make(chan struct{})
	before := s.last
	s.last, s.puts, s.flying, s.maxFlying = done, s.puts+1, s.flying+1, max(s.maxFlying, s.flying+1)
	return func(ctx context.Context) (codes []int16, _ error) {
		defer close(done)
		if Sleep(ctx, uploadTime, nil); before != nil {
			<-before
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		while(ctx, &r.mu, func() bool { return s.stuck })
		s.flying--
		for _, row := range all {
			m, i := r.copies[row.Partition.Topic[0]], row.Partition.Index
			code := m.refusal
			if code == 0 {
				code = r.place(&m.positions[i], row.Span)
			}
			if code == 0 {
				m.misfits += row.Span.GetMisfits().GetCount()
			}
			for k, at := 0, row.Span.GetBase(); code == 0 && k < len(row.Batches); k++ {
				if i == 0 {
					m.batches[at] = row.Batches[k]
				}
				m.records += int64(row.Batches[k].NumRecords())
				m.offsets[i], at = append(m.offsets[i], at), at+int64(row.Batches[k].LastOffsetDelta())+1
			}
			codes = append(codes, code)
		}
		return codes, nil
	}, nil
}

func while(ctx context.Context, mu *sync.Mutex, holds func() bool) {
	for holds() && ctx.Err() == nil {
		mu.Unlock()
		Sleep(ctx, 20*time.Millisecond, nil)
		mu.Lock()
	}
}

func (r *rig) expect(ok bool, format string, args ...any) {
	r.Helper()
	if !ok {
		r.Fatalf(format, args...)
	}
}

// same expects that mirrors have all records of the source, and no trouble.
func (r *rig) same(mirrors ...*fakeMirror) {
	r.Helper()
	for _, m := range mirrors {
		r.says(m, "", "")
		for i, l := range r.kafka.logs {
			var want []int64
			for _, b := range l.from(l.start) {
				if !b.IsControl() {
					want = append(want, b.BaseOffset())
				}
			}
			r.expect(slices.Equal(m.offsets[i], want) && m.positions[i].Next == l.end,
				"partition %d has %d records until %d, want %d until %d", i, len(m.offsets[i]), m.positions[i].Next, len(want), l.end)
		}
	}
}

func (r *rig) says(m *fakeMirror, fault, stop string) {
	r.Helper()
	has := func(got, want string) bool { return strings.Contains(got, want) && (got == "") == (want == "") }
	r.expect(has(m.progress.GetStop(), stop) && (stop != "" || has(m.progress.GetFault(), fault)), "reported %v, want fault %q and stop %q", m.progress, fault, stop)
}
