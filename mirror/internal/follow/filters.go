package follow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/derived"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/rows"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
)

const (
	// quietGap is how often a mirror tells the control plane about skipped offsets while its filter removes all records. It can be long,
	// because consumers have no records to wait for.
	quietGap = 10 * time.Second
	// schemaWait is how long a filter may wait for schemas in one job. The job's other mirrors wait meanwhile.
	schemaWait = 250 * time.Millisecond
)

// filterOf returns a mirror's filter, or nil if everything passes. After an error, the mirror must not be copied.
func (f *Follower) filterOf(m *mirror, compacted bool) (*filter.Filter, error) {
	settings, own := m.GetMirror().GetSettings().GetFilter(), f.deps.Filters
	rules, err := filter.Parse(settings)
	if err != nil {
		return nil, fmt.Errorf("the agent can't apply the filter: %w", err)
	}
	if err := own.Check(mirroring.Name(m.source), m.GetShare(), rules); err != nil || rules == nil {
		return nil, err
	}
	switch has := own.Secret().Fingerprint(); {
	case filter.CoversHash(settings):
		return nil, errStar
	case !rules.Hashes():
	case has == "":
		return nil, errors.New("the filter hashes, and the agent has no secret: add the section filters to a file of its --source")
	case has != settings.GetSecretFingerprint():
		return nil, fmt.Errorf("the agent has the secret %s, and the mirror's hashes need %.16s: give all agents the same one", has, settings.GetSecretFingerprint())
	}
	made, err := filter.New(rules, own.Secret().Key(m.GetShare(), m.GetShareId()), compacted)
	if err == nil && !m.GetNumbersByValue() {
		made.HashNumbersAsWritten()
	}
	return made, err
}

// derivedOf returns the schemas that a mirror's filter has derived.
func (f *Follower) derivedOf(m *mirror) *derived.Cache {
	if m.derived == nil {
		settings := m.GetMirror()
		m.derived = derived.NewCache(func(ctx context.Context, d filter.Derivation, from, to *formats.Schema) (int32, error) {
			return f.deps.RegisterSchema(ctx, settings, d, from, to)
		}, m.source.GetKafka() != "")
	}
	return m.derived
}

// awaitedSchema says that the source had all records before the offset end when a filter began to wait for a schema. The filter believes
// "no such schema" only from a lookup that is newer than that time. The time is kept between fetches, or a slow lookup would always be too
// old. It counts for all those records, so the waits for many wrong ids don't add up.
type awaitedSchema struct {
	end   int64
	since time.Time
	tag   schema.Tag // of the last lookup that the filter waited for
}

// sift applies a job's filters for a source's partition to its fetched records, in one scan. It holds no lock during the scan.
func (f *Follower) sift(ctx context.Context, j *job, readers []reader, got *kmsg.FetchResponseTopicPartition) {
	var sieves []*rows.Sieve
	var awaited awaitedSchema
	var earlier []awaitedSchema
	caches := map[*filter.Filter]*derived.Cache{}
	f.mu.Lock()
	for i, one := range readers {
		if one.valid() {
			readers[i].sieve = one.pass.builder.Sieve(f.room(one.outbox, j.plan.lane))
			sieves, earlier = append(sieves, readers[i].sieve), append(earlier, one.pass.awaited)
			caches[one.cursor.mirror.filter] = f.derivedOf(one.cursor.mirror)
		}
	}
	f.mu.Unlock()
	if len(sieves) == 0 {
		return
	}
	source := readers[0].cursor.mirror.source
	wait := func(tag schema.Tag, look func(ctx context.Context, since time.Time) error) error {
		began := time.Now()
		defer func() { j.waited += time.Since(began) }()
		ctx, cancel := context.WithTimeout(ctx, schemaWait-j.waited)
		defer cancel()
		offset := slices.MaxFunc(sieves, func(a, b *rows.Sieve) int { return cmp.Compare(a.Judging, b.Judging) }).Judging
		known := awaitedSchema{end: max(got.HighWatermark, offset+1), since: j.plan.answered}
		for _, x := range earlier {
			if offset < x.end && x.since.Before(known.since) {
				known = x
			}
		}
		err := look(ctx, known.since)
		if err != nil && !errors.Is(err, filter.ErrHeaderSchemas) {
			known.tag = tag
			awaited, err = known, fmt.Errorf("the filter waits for the schema of this record: %w", err)
		}
		return err
	}
	var arrived bool // an awaited schema was found
	schemas := filter.Schemas{
		Find: func(tag schema.Tag) (s filter.Schema, _ error) {
			err := wait(tag, func(ctx context.Context, since time.Time) (err error) {
				s, err = f.deps.Schema(ctx, source, tag, since)
				return err
			})
			arrived = arrived || (s != nil && slices.ContainsFunc(earlier, func(x awaitedSchema) bool { return x.tag == tag }))
			return s, err
		},
		Derive: func(of *filter.Filter, s filter.Schema, d filter.Derivation) (got filter.Derived, _ error) {
			err := wait(d.Tag, func(ctx context.Context, _ time.Time) (err error) {
				got, err = caches[of].Get(ctx, of, s, d)
				return err
			})
			return got, err
		},
	}
	rows.Sift(got, sieves, j.checker, schemas, func() {
		if j.due.Load() || j.first.IsZero() {
			f.nextTurn(ctx, j, readers)
		}
	})
	// A lookup that comes too late goes on in the background. With one for each partition, an owner could use up the agent's lookups.
	j.over = j.over || (j.waited >= schemaWait && awaited != awaitedSchema{})
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, one := range readers {
		one.pass.awaited = cmp.Or(awaited, one.pass.awaited)
		// A filter may need a fetch for each of many schemas, so its pauses must not grow while it gets further. An id that the registry
		// doesn't know is no progress.
		if one.sieve != nil && one.valid() && arrived && one.sieve.Advanced() {
			one.cursor.reading = trouble{}
		}
	}
}
