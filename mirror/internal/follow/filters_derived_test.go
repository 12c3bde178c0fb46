package follow

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
)

func TestI19RecordsWaitForTheirDerivedSchemaAlsoAfterARestore(t *testing.T) {
	scenario(t, func(r *rig) {
		r.slowRegistry()
		var upgraded atomic.Bool
		var registered atomic.Int32
		r.f.deps.RegisterSchema = func(context.Context, *mirrorpb.Mirror, filter.Derivation, *formats.Schema, *formats.Schema) (int32, error) {
			if !upgraded.Load() {
				return 0, errors.New("upgrade them first")
			}
			return schema.FirstID + registered.Add(1), nil
		}
		m := r.filtered(0, &mirrorpb.Filter{Format: filter.Registry, Keep: []string{"b"}})
		copies := func(records int64, schemas int32) {
			r.Helper()
			r.kafka.logs[0].add(0, kmsg.Record{Value: append(schema.AppendID(nil, 1), 2, 'x')})
			r.pass(time.Minute)
			r.expect(m.positions[0].Next == records && registered.Load() == schemas, "the mirror has %d records and %d schemas", m.positions[0].Next, registered.Load())
		}
		copies(0, 0)
		r.says(m, "upgrade them first", "")
		upgraded.Store(true)
		copies(2, 1)
		copies(3, 1)
		r.incarnation++
		copies(4, 2)
	})
}

func TestARecordWhoseHeaderGetsNoSchemaStopsNoMirror(t *testing.T) {
	scenario(t, func(r *rig) {
		r.slowRegistry()
		r.f.deps.RegisterSchema = func(_ context.Context, _ *mirrorpb.Mirror, d filter.Derivation, _, _ *formats.Schema) (int32, error) {
			if d.OfHeader() {
				return 0, filter.ErrHeaderSchemas
			}
			return 0, errors.New("upgrade them first")
		}
		m := r.filtered(0, &mirrorpb.Filter{Format: filter.Registry, Keep: []string{"b"}})
		headers := []kmsg.Header{{Key: field.KeptHeader, Value: []byte(`["*"]`)}}
		r.kafka.logs[0].add(0, kmsg.Record{Value: append(schema.AppendID(nil, 1), 2, 'x'), Headers: headers})
		r.pass(time.Minute)
		r.expect(m.positions[0].Next == 1, "the mirror is at offset %d", m.positions[0].Next)
	})
}
