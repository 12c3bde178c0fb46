package follow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/rows"
	"github.com/isthmusdata/isthmus/internal/schema"
)

const (
	// quietGap is the pause between gaps while nothing passes a filter. Readers don't wait for those.
	quietGap = 10 * time.Second
	// schemaWait is how long the schemas for one answer may hold up the other mirrors of a lane.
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
	case !rules.Hashes():
	case has == "":
		return nil, errors.New("the filter hashes, and the agent has no secret: add the section filters to a file of its --source")
	case has != settings.GetSecretFingerprint():
		return nil, fmt.Errorf("the agent has the secret %s, and the mirror's hashes need %.16s: give all agents the same one", has, settings.GetSecretFingerprint())
	}
	return filter.New(rules, own.Secret().Key(m.GetShare(), m.GetShareId()), compacted)
}

// awaitedSchema remembers when a pass first met a tag. If each try wanted an answer since its own fetch, a slow "there is none" would never count.
type awaitedSchema struct {
	tag   schema.Tag
	since time.Time
}

// sift examines the answer for a partition once for all of its readers with a filter. It holds no lock meanwhile.
func (f *Follower) sift(ctx context.Context, p *plan, readers []reader, got *kmsg.FetchResponseTopicPartition) {
	var sieves []*rows.Sieve
	var awaited awaitedSchema
	asked := map[schema.Tag]time.Time{}
	f.mu.Lock()
	for i, one := range readers {
		if one.cursor.mirror.filter != nil && one.valid() {
			readers[i].sieve = one.pass.builder.Sieve(f.room(one.outbox, p.lane))
			sieves, asked[one.pass.awaited.tag] = append(sieves, readers[i].sieve), one.pass.awaited.since
		}
	}
	f.mu.Unlock()
	if len(sieves) == 0 {
		return
	}
	rows.Sift(got, sieves, f.checker, func(tag schema.Tag) (filter.Schema, error) {
		began := time.Now()
		defer func() { p.waited += time.Since(began) }()
		ctx, cancel := context.WithTimeout(ctx, schemaWait-p.waited)
		defer cancel()
		since := cmp.Or(asked[tag], p.answered)
		s, err := f.deps.Schema(ctx, readers[0].cursor.mirror.source, tag, since)
		if err != nil {
			awaited, err = awaitedSchema{tag, since}, fmt.Errorf("the filter waits for the schema of this record: %w", err)
		}
		return s, err
	})
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, one := range readers {
		one.pass.awaited = awaited
	}
}
