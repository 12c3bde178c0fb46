package produce

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/relay"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/tagset"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// tagged returns a value with the n-th built-in id.
func tagged(n int, payload string) string {
	return string(schema.AppendID(nil, int32(schema.FirstID+n))) + payload
}

func batchWith(values ...string) []byte { return recordtest.Batch(recordtest.Options{Values: values}) }

// notedIDs returns the ids in all commits.
func (r *rig) notedIDs() (ids []uint32) {
	r.seq.mu.Lock()
	defer r.seq.mu.Unlock()
	for _, c := range r.seq.commits {
		total := 0
		for _, l := range c.Schemas {
			if total += len(l.GetIds()); len(l.GetIds()) > schema.MaxOfRow || total > 16384 {
				r.t.Errorf("a list with %d ids, and %d in its commit", len(l.GetIds()), total)
			}
			ids = append(ids, l.GetIds()...)
		}
	}
	return ids
}

func TestI19CommitsNameSchemas(t *testing.T) {
	var many []part
	for i := range 200 {
		var values []string
		for k := range 100 {
			values = append(values, tagged(100*i+k, ""))
		}
		many = append(many, part{"events", 0, batchWith(values...)})
	}
	same := []part{{"events", 0, batchWith(tagged(1, ""))}, {"events", 1, batchWith(tagged(1, ""))}}
	for _, c := range []struct {
		name, validation, registry string
		parts                      []part
		ids                        int
	}{
		{"rows share a list", ValidateRecords, "", same, 1},
		{"more than a row and a commit take", ValidateRecords, "", many, 20_000},
		{"only headers are checked", ValidateHeaders, "", same, 0},
		{"the same with a registry", ValidateHeaders, "corp", same, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, func(cfg *Config) { cfg.Validation = c.validation })
			defer r.stop()
			events := aTopic("events", 1)
			events.Registry = c.registry
			r.topics.known["events"] = events
			<-r.serve(request(-1, c.parts...))
			if got := len(r.notedIDs()); got != c.ids {
				t.Errorf("%s: %d ids, want %d", c.name, got, c.ids)
			}
		})
	}
}

func TestI19RelayedBatchesKeepTheirTags(t *testing.T) {
	r := newRig(t, nil)
	defer r.stop()
	answers := make(chan relay.Answer, 1)
	r.handler.AcceptRelayed(t.Context(), relay.Batch{
		Topic: "events", Partition: topic.Partition{Topic: topic.ID{1}}, Patience: time.Minute, Bytes: batchWith(tagged(0, "")),
		Tags: tagset.Tags{Values: tagset.List(tagged(0, ""))},
	}, func(a relay.Answer) { answers <- a })
	if a := <-answers; !slices.Equal(r.notedIDs(), []uint32{schema.FirstID}) {
		t.Errorf("%+v, with the ids %v", a, r.notedIDs())
	}
}
