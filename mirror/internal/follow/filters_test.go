package follow

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/source"
)

func (r *rig) filtered(share uint64, f *mirrorpb.Filter) *fakeMirror {
	m := r.mirror(share)
	m.Mirror.Settings = &mirrorpb.Settings{Filter: f}
	return m
}

func forTenant(n int) *mirrorpb.Filter {
	return &mirrorpb.Filter{Format: filter.JSON, Where: []string{fmt.Sprint("tenant=", n)}}
}

func (r *rig) order(tenant, size int) {
	r.kafka.logs[0].add(0, kmsg.Record{Key: []byte("k"), Value: fmt.Appendf(nil, `{"tenant":%d,"note":%q}`, tenant, strings.Repeat("x", size))})
}

func (r *rig) agentFile(text string) {
	r.Setenv("FILTERS", text)
	s, err := source.Read("env:FILTERS")
	r.expect(err == nil, "%v", err)
	r.f.deps.Filters = s.Filters
}

func TestTwentyFilteredMirrorsReadTheirSourceOnce(t *testing.T) {
	scenario(t, func(r *rig) {
		for tenant := range 20 {
			r.filtered(uint64(tenant%3), forTenant(tenant))
		}
		r.pass(2 * time.Second)
		for i := range 60 {
			if r.order(i%20, 10); i%7 == 0 {
				r.pass(time.Second / 2)
			}
		}
		r.pass(2 * time.Second)
		for i, m := range r.copies {
			at := int64(i)
			r.expect(slices.Equal(m.offsets[0], []int64{at, at + 20, at + 40}) && m.progress.Partitions[0].LagMs == 0, "mirror %d has %v: %v", i, m.offsets[0], m.progress)
		}
		r.expect(r.kafka.served == 60, "the source has sent %d batches", r.kafka.served)
	})
}

func TestWhileNothingPassesTheBucketAndTheLogRest(t *testing.T) {
	scenario(t, func(r *rig) {
		m, positions := r.filtered(0, forTenant(1)), map[int64]bool{}
		for range 100 {
			r.order(2, 10)
			r.pass(time.Second / 4)
			positions[m.positions[0].Next] = true
		}
		r.expect(len(positions) <= 4 && m.progress.Partitions[0].LagMs < 1000, "it has had the positions %v: %v", positions, m.progress)
		r.kafka.logs[0].append(1, 1)
		r.pass(2 * time.Second)
		r.expect(m.positions[0].Next == 101 && r.shares[0].puts == 0, "a misfit is not reported at once, or an object was stored")
	})
}

func TestFilteredMirrorsWithoutRoomLoseNothing(t *testing.T) {
	scenario(t, func(r *rig) {
		stuck, a, b := r.filtered(0, forTenant(1)), r.filtered(1, forTenant(1)), r.filtered(2, forTenant(1))
		r.shares[0].stuck = true
		for range 20 {
			r.order(1, 300_000)
			r.order(1, 300_000)
			r.pass(time.Second / 4)
			r.expect(r.f.held[tail]+r.f.held[history] < testMemory, "holds %v", r.f.held)
		}
		r.pass(20 * time.Second)
		r.same(a, b)
		r.shares[0].stuck = false
		r.pass(20 * time.Second)
		r.same(stuck)
	})
}

func TestNothingPassesWhatTheAgentsFileForbids(t *testing.T) {
	const secret = "0123456789abcdef0123456789abcdef"
	hashing := func(fingerprint string) *mirrorpb.Filter {
		return &mirrorpb.Filter{Format: filter.JSON, Where: []string{"tenant=1"}, Hash: []string{"@key"}, SecretFingerprint: fingerprint}
	}
	scenario(t, func(r *rig) {
		m := r.filtered(0, hashing("abc"))
		r.order(1, 1)
		r.pass(2 * time.Second)
		r.says(m, "has no secret", "")
		r.expect(r.shares[0].puts == 0, "records were stored")
	})
	scenario(t, func(r *rig) {
		r.agentFile("filters: {secret: " + secret + ", allow: [{from: prod/orders, share: '0', format: json, where: [tenant=1]}]}")
		other, whole, allowed := r.filtered(0, hashing("abc")), r.mirror(0), r.filtered(0, hashing(filter.Secret(secret).Fingerprint()))
		r.order(1, 1)
		r.pass(2 * time.Second)
		r.says(other, "the same one", "")
		r.says(whole, "doesn't allow", "")
		r.same(allowed)

		allowed.Mirror.Settings.Filter = forTenant(2) // a stolen control node needn't raise the version
		r.pass(time.Second)
		r.order(2, 1)
		r.pass(2 * time.Second)
		r.says(allowed, "lacks the condition", "")
		r.expect(len(other.offsets[0])+len(whole.offsets[0])+len(allowed.offsets[0]) == 1, "records were stored")
	})
}

func TestASlowAnswerThatThereIsNoSchemaCounts(t *testing.T) {
	scenario(t, func(r *rig) {
		r.f.deps.Schema = func(ctx context.Context, _ *mirrorpb.Source, _ schema.Tag, since time.Time) (filter.Schema, error) {
			if Sleep(ctx, time.Until(since.Add(time.Second)), nil); time.Since(since) < time.Second {
				return nil, ctx.Err()
			}
			return nil, nil
		}
		m := r.filtered(0, &mirrorpb.Filter{Format: filter.Registry, Keep: []string{"a"}})
		r.kafka.logs[0].add(0, kmsg.Record{Value: schema.AppendID(nil, 7)})
		r.pass(10 * time.Second)
		r.expect(m.positions[0].Next == 1, "%v", m.progress)
	})
}

func TestTheWaitsForWrongIDsDontAddUp(t *testing.T) {
	scenario(t, func(r *rig) {
		written := map[int32]time.Time{}
		r.f.deps.Schema = func(_ context.Context, _ *mirrorpb.Source, tag schema.Tag, since time.Time) (filter.Schema, error) {
			r.mu.Lock()
			defer r.mu.Unlock()
			if since.Before(written[tag.ID]) {
				r.Errorf("the wait for id %d began before its record was written", tag.ID)
			}
			if time.Since(since) < 10*time.Second {
				return nil, fmt.Errorf("the registry lacks %v so far", tag)
			}
			return nil, nil
		}
		m := r.filtered(0, &mirrorpb.Filter{Format: filter.Registry, Keep: []string{"a"}})
		for id := range int32(200) {
			written[1+id] = time.Now()
			r.kafka.logs[0].add(0, kmsg.Record{Value: schema.AppendID(nil, 1+id)})
			r.pass(time.Second)
		}
		r.expect(m.positions[0].Next > 140, "the mirror is only at offset %d", m.positions[0].Next)
	})
}

func TestAFilterWaitsForItsSchemaAndHoldsUpNobody(t *testing.T) {
	scenario(t, func(r *rig) {
		away := true
		r.f.deps.Schema = func(ctx context.Context, _ *mirrorpb.Source, _ schema.Tag, _ time.Time) (filter.Schema, error) {
			r.mu.Lock()
			defer r.mu.Unlock()
			if while(ctx, &r.mu, func() bool { return away }); away {
				return nil, ctx.Err()
			}
			return nil, nil
		}
		waiting, other := r.filtered(0, &mirrorpb.Filter{Format: filter.Registry, Keep: []string{"a"}}), r.mirror(1)
		r.kafka.logs[0].add(0, kmsg.Record{Value: schema.AppendID(nil, 7)})
		r.pass(2 * time.Second)
		r.stream(5, 10, other)
		r.says(waiting, "waits for the schema", "")
		r.expect(waiting.positions[0].Next == 0, "it has gone on")
		away = false
		r.pass(12 * time.Second)
		r.says(waiting, "", "")
		r.expect(waiting.positions[0].Next == 21, "it is at %d", waiting.positions[0].Next)
	})
}

// slowRegistry makes each lookup take longer than a job waits. All ids stand for versions of one Avro schema.
func (r *rig) slowRegistry() {
	s, err := formats.Parse(&schemapb.Bundle{Schema: &schemapb.Schema{
		Type: schema.Avro, Text: `{"type":"record","name":"R","fields":[{"name":"a","type":"string"}]}`,
	}})
	r.expect(err == nil, "%v", err)
	var arrivals sync.Map
	await := func(ctx context.Context, key any) error {
		at, _ := arrivals.LoadOrStore(key, time.Now().Add(schemaWait+time.Millisecond))
		if Sleep(ctx, time.Until(at.(time.Time)), nil); time.Now().Before(at.(time.Time)) {
			return ctx.Err()
		}
		return nil
	}
	r.f.deps.Schema = func(ctx context.Context, _ *mirrorpb.Source, tag schema.Tag, _ time.Time) (filter.Schema, error) {
		if err := await(ctx, tag); err != nil {
			return nil, err
		}
		return s, nil
	}
}

func TestAFilterThatIsStuckAfterAGapReportsItsFault(t *testing.T) {
	scenario(t, func(r *rig) {
		r.f.deps.Schema = func(context.Context, *mirrorpb.Source, schema.Tag, time.Time) (filter.Schema, error) {
			return nil, context.DeadlineExceeded
		}
		m := r.filtered(0, &mirrorpb.Filter{Format: filter.Registry, Keep: []string{"a"}})
		r.kafka.logs[0].end += 5
		r.kafka.logs[0].add(0, kmsg.Record{Value: append(schema.AppendID(nil, 1), 2, 'x')})
		r.pass(time.Minute)
		r.says(m, "waits for the schema", "")
	})
}

func TestPausesDontGrowWhileSchemasArrive(t *testing.T) {
	const versions = 30
	scenario(t, func(r *rig) {
		r.slowRegistry()
		m := r.filtered(0, &mirrorpb.Filter{Format: filter.Registry, Keep: []string{"a"}})
		for i := range int32(versions) {
			r.kafka.logs[0].add(0, kmsg.Record{Value: append(schema.AppendID(nil, versions-i), 2, 'x')})
		}
		r.pass(time.Minute)
		r.expect(len(m.offsets[0]) == versions, "the mirror has %d of %d records: %v", len(m.offsets[0]), versions, m.progress)
	})
}

func TestARefusalForSchemasNamesTheLimits(t *testing.T) {
	if said := refusal(kafka.PolicyViolation, "s").Error(); !strings.Contains(said, "--schema-bytes") || strings.Contains(said, "isthmus status") {
		t.Error(said)
	}
}
