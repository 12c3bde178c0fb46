package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/mirroring/derived"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/formats/jsontree"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// Many binary records begin like those with a schema, such as all keys that are longs. So a decoder asks which ids a topic has, and
// limits the requests that find nothing.
const (
	freeMisses   = 5
	missPause    = 5 * time.Second // between further ones
	faultPause   = time.Minute     // after brokers didn't answer, and before a tag that failed is tried again
	copyingTime  = 5 * time.Second // for a schema to arrive from an outside registry
	copyingPause = 200 * time.Millisecond
)

// registry is what a decoder needs of brokers.Registry.
type registry interface {
	IDs(ctx context.Context, subject string) (brokers.TopicIDs, error)
	ByTag(ctx context.Context, outside string, tag schema.Tag) (*formats.Schema, error)
}

// decoder converts keys and values with known schemas to JSON.
type decoder struct {
	registry registry
	follows  bool // records may be newer than the first list of ids
	note     func(text string)
	now      func() time.Time

	sides     map[side]*known
	silent    time.Time // until then, the brokers are not asked
	fault     error     // why
	told      bool
	doubted   bool
	undecoded int64 // values that seem to have a schema
	kept      formats.Kept
	derived   derived.Trial // the schemas of what a filter would pass
}

// side is the keys or the values of a topic.
type side struct {
	topic string
	key   bool
}

// known is what a decoder has learned about a side.
type known struct {
	brokers.TopicIDs
	listed  bool
	schemas map[schema.Tag]*formats.Schema
	failed  map[schema.Tag]time.Time
	misses  int
	pause   time.Time // until then, only listed ids are asked for
}

// decode returns a record's key or value as JSON, or nil if it has no known schema.
func (d *decoder) decode(ctx context.Context, r *kgo.Record, key bool) (decoded []byte) {
	tag, payload, ok := tagOf(r, key)
	if !ok {
		return nil
	}
	defer func() {
		if d.told && !key && decoded == nil {
			d.undecoded++
		}
	}()
	s := d.schema(ctx, side{r.Topic, key}, tag)
	if s == nil {
		return nil
	}
	text, err := s.ToJSON(payload)
	if err != nil {
		d.tell(fmt.Errorf("the record at offset %d of %s/%d doesn't fit its schema: %w", r.Offset, r.Topic, r.Partition, err))
		return nil
	}
	if !d.doubted && s.Doubtful(payload) {
		d.doubted = true
		d.note(fmt.Sprintf("note: the record at offset %d of %s/%d may be another message, because clients count the messages beside a map in different ways. "+
			"Declare nested messages before maps", r.Offset, r.Topic, r.Partition))
	}
	for _, h := range slices.Backward(r.Headers) {
		if h.Key == field.KeptHeader && !key {
			return appendKept(nil, gjson.ParseBytes(text), d.kept.Of(h.Value, s, payload))
		}
	}
	return text
}

// appendKept appends a value without the fields that a filter of version 0.6 has dropped, whose zeros would look like data. A nil selection has all fields.
func appendKept(b []byte, v gjson.Result, kept *field.Selection) []byte {
	if kept == nil || kept.Rest || kept.Action != field.Open || v.Type != gjson.JSON {
		return append(b, v.Raw...)
	}
	b = append(b, v.Raw[0])
	for name, part := range v.ForEach {
		if v.IsArray() {
			b = appendKept(jsontree.Comma(b), part, kept)
		} else if inner := kept.Of(name.Str); inner != nil || name.Str == "@type" { // Protobuf's message
			b = appendKept(jsontree.AppendKey(b, name.Str), part, inner)
		}
	}
	return append(b, v.Raw[len(v.Raw)-1])
}

// sideOf returns a record's key or value, and the header that may name its schema.
func sideOf(r *kgo.Record, key bool) (_ *[]byte, header string) {
	if key {
		return &r.Key, schema.KeyHeader
	}
	return &r.Value, schema.ValueHeader
}

func tagOf(r *kgo.Record, key bool) (_ schema.Tag, payload []byte, ok bool) {
	data, header := sideOf(r, key)
	for _, h := range slices.Backward(r.Headers) {
		if h.Key == header && *data != nil {
			tag, indexes, ok := schema.CutTag(h.Value)
			return tag, slices.Concat(indexes, *data), ok
		}
	}
	return schema.CutTag(*data)
}

func (d *decoder) tell(why error) {
	if !d.told {
		d.told = true
		d.note(fmt.Sprintf("note: %s. Such records are printed as they are (--raw does that with all)", printable.Line(why.Error())))
	}
}

// schema returns nil for a schema that can't be had now.
func (d *decoder) schema(ctx context.Context, of side, tag schema.Tag) *formats.Schema {
	k := d.sides[of]
	if k == nil {
		k = &known{schemas: map[schema.Tag]*formats.Schema{}, failed: map[schema.Tag]time.Time{}}
		d.sides[of] = k
	}
	if s := cmp.Or(k.schemas[tag], d.derived.Schemas[tag]); s != nil {
		return s
	}
	now := d.now()
	if now.Before(k.failed[tag].Add(faultPause)) || (now.Before(k.pause) && !slices.Contains(k.IDs, tag.ID)) {
		return nil
	}
	s, err := d.ask(ctx, of, k, tag)
	if err == nil {
		k.schemas[tag] = s
		return s
	}
	now = d.now()
	maps.DeleteFunc(k.failed, func(_ schema.Tag, at time.Time) bool { return now.Sub(at) > faultPause })
	k.failed[tag], k.misses = now, k.misses+1
	if schema.CodeOf(err) == schema.NotYet { // each further try may take as long
		k.pause = now.Add(faultPause)
	} else if k.misses >= freeMisses {
		k.pause = now.Add(missPause)
	}
	if likely := (!of.key && (tag.ID != 0 || len(k.IDs) > 0)) || slices.Contains(k.IDs, tag.ID); likely && ctx.Err() == nil {
		d.tell(fmt.Errorf("a record of topic %s seems to have the schema %s, which can't be read: %w", of.topic, tag, err))
	}
	return nil
}

// ask leaves brokers alone that didn't answer, or have refused the login.
func (d *decoder) ask(ctx context.Context, of side, k *known, tag schema.Tag) (*formats.Schema, error) {
	if d.now().Before(d.silent) {
		return nil, d.fault
	}
	s, err := d.read(ctx, of, k, tag)
	if concernsAll(err) {
		d.silent, d.fault = d.now().Add(faultPause), err
	}
	return s, err
}

func concernsAll(err error) bool {
	return err != nil && slices.Contains([]int{0, http.StatusUnauthorized, http.StatusNotImplemented}, schema.CodeOf(err).Status())
}

func (d *decoder) read(ctx context.Context, of side, k *known, tag schema.Tag) (*formats.Schema, error) {
	outside := tag.Low()
	if !k.listed || (d.follows && !slices.Contains(k.IDs, tag.ID)) {
		if ids, err := d.registry.IDs(ctx, schema.SubjectOf(of.topic, of.key)); err == nil {
			k.TopicIDs, k.listed = ids, true
		} else if outside || concernsAll(err) { // without its control plane, an agent may still have a built-in id
			return nil, err
		}
	}
	switch {
	case (!outside && k.Registry == "") || slices.Contains(k.IDs, tag.ID):
		return d.registry.ByTag(ctx, k.Registry, tag)
	case k.Registry == "":
		return nil, schema.Errorf(schema.NoSchema, "the topic has no outside registry (isthmus topic alter --registry)")
	case tag.ID != 0 && !slices.Contains(k.Wanted, tag.ID):
		return nil, schema.Errorf(schema.NoSchema, "it was not copied from the registry %s (isthmus schema import)", k.Registry)
	}
	ctx, cancel := context.WithTimeout(ctx, copyingTime)
	defer cancel()
	s, err := d.await(ctx, of, k, tag)
	if errors.Is(err, context.DeadlineExceeded) {
		err = schema.Errorf(schema.NotYet, "it has not been copied from the registry %s yet (isthmus schema show %s)", k.Registry, of.topic)
	}
	return s, err
}

// await reads a schema that a topic wants. An id of another isthmus cluster may mean another schema here, so the topic must have it first.
func (d *decoder) await(ctx context.Context, of side, k *known, tag schema.Tag) (*formats.Schema, error) {
	for tag.ID >= schema.FirstID && !slices.Contains(k.IDs, tag.ID) {
		if !slices.Contains(k.Wanted, tag.ID) {
			return nil, schema.Errorf(schema.NoSchema, "it can't be copied from the registry %s (isthmus status)", k.Registry)
		} else if !sched.Pause(ctx, copyingPause) {
			return nil, ctx.Err()
		}
		ids, err := d.registry.IDs(ctx, schema.SubjectOf(of.topic, of.key))
		if err != nil {
			return nil, err
		}
		k.TopicIDs = ids
	}
	return d.registry.ByTag(ctx, k.Registry, tag)
}
