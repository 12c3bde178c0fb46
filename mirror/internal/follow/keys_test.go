package follow

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func (r *rig) stored(_ context.Context, p topic.Partition, from, end int64, each func(record.Batch, int64) error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	m := r.copies[p.Topic[0]]
	for _, base := range m.offsets[p.Index] {
		b := m.batches[base]
		if m.unreadable != nil || base >= end {
			break
		}
		if base+int64(b.LastOffsetDelta()) >= from {
			m.reads++
			if err := each(b, base); err != nil {
				return err
			}
		}
	}
	return m.unreadable
}

// rows writes records such as a=1, which gives the key a to tenant 1, and -a, its tombstone.
func (r *rig) rows(text string) {
	for word := range strings.FieldsSeq(text) {
		key, tenant, isPut := strings.Cut(word, "=")
		x := kmsg.Record{Key: []byte(strings.TrimPrefix(key, "-"))}
		if isPut {
			x.Value = fmt.Appendf(nil, `{"tenant":%s}`, tenant)
		}
		r.kafka.logs[0].add(0, x)
	}
}

// has expects the records of a mirror, each as its key, with a - before a tombstone.
func (r *rig) has(m *fakeMirror, want string, lack mirrorpb.KeyLack) {
	r.Helper()
	var got []string
	for _, base := range m.offsets[0] {
		for x, err := range record.Records(m.batches[base], 1<<20) {
			r.expect(err == nil, "%v", err)
			got = append(got, map[bool]string{true: "-"}[x.Value == nil]+string(x.Key))
		}
	}
	r.expect(strings.Join(got, " ") == want && m.progress.GetKeyLack() == lack, "the mirror has %v, want %s: %v", got, want, m.progress)
}

func TestKeysAreReadOnceWhenADeleteNeedsThem(t *testing.T) {
	scenario(t, func(r *rig) {
		m := r.filtered(0, forTenant(1))
		r.rows("a=1 b=2 c=1")
		r.pass(3 * time.Second)
		r.expect(m.reads == 0 && len(r.f.keyMemory.held) == 0, "without a delete, the agent has read %d batches", m.reads)
		r.rows("d=1 -a -b -d")
		r.pass(5 * time.Second)
		reads := m.reads
		r.rows("e=1 -a -e -c")
		r.pass(3 * time.Second)
		r.has(m, "a c d -a -d e -e -c", 0)
		r.expect(m.reads == reads, "it has read the mirror again")
		r.says(m, "", "")
	})
}

func TestRefusedRowsLeaveNoTraceInTheKeys(t *testing.T) {
	scenario(t, func(r *rig) {
		m := r.filtered(0, forTenant(1))
		r.rows("a=1 -x")
		r.pass(5 * time.Second)
		m.refusal = kafka.NotEnoughReplicas
		r.rows("-b b=1 -a")
		r.pass(3 * time.Second)
		m.refusal = 0
		r.pass(15 * time.Second)
		r.has(m, "a b -a", 0)
	})
}

func TestAnOutageOfTheBucketLosesNoDelete(t *testing.T) {
	scenario(t, func(r *rig) {
		m := r.filtered(0, forTenant(1))
		m.unreadable = errors.New("no answer")
		r.rows("a=1 -a b=1")
		r.pass(time.Minute)
		r.has(m, "a", 0)
		r.says(m, "read the keys of partition 0", "")
		m.unreadable = nil
		r.pass(15 * time.Second)
		r.has(m, "a -a b", 0)
		r.says(m, "", "")
	})
}

func TestWithoutAccessOnlyACompactedMirrorWaits(t *testing.T) {
	scenario(t, func(r *rig) {
		plain, compacted := r.filtered(0, forTenant(1)), r.filtered(1, forTenant(1))
		compacted.Config = map[string]string{"cleanup.policy": "compact"}
		plain.unreadable, compacted.unreadable = objstore.ErrDenied, objstore.ErrDenied
		r.rows("a=1 b=1 -a c=1 -c")
		r.pass(2 * time.Minute)
		r.has(plain, "a b c -c", mirrorpb.KeyLack_KEY_LACK_BUCKET)
		r.says(plain, "", "")
		r.has(compacted, "a b", mirrorpb.KeyLack_KEY_LACK_BUCKET)
		r.says(compacted, "doesn't know all keys", "")

		plain.unreadable, compacted.unreadable = nil, nil
		r.pass(maxKeyPause + 15*time.Second)
		r.rows("-b")
		r.pass(3 * time.Second)
		r.has(plain, "a b c -c -b", 0)
		r.has(compacted, "a b -a c -c -b", 0)
		r.says(compacted, "", "")
	})
}

func TestOneOwnersKeysLeaveRoomForAnothers(t *testing.T) {
	scenario(t, func(r *rig) {
		greedy, modest := r.filtered(0, forTenant(1)), r.filtered(1, forTenant(2))
		r.rows("-x")
		for i := range testKeyMemory / 12 {
			r.rows(fmt.Sprintf("k%d=1", i))
		}
		r.pass(10 * time.Second)
		r.rows("a=2 b=2 -a -k0")
		r.pass(10 * time.Second)
		r.has(modest, "a b -a", 0)
		r.expect(greedy.progress.GetKeyLack() == mirrorpb.KeyLack_KEY_LACK_MEMORY && r.f.keyMemory.held["0"] <= testKeyMemory*3/4, "%v", greedy.progress)
	})
}
