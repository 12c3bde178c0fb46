package record_test

import (
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/schema"
)

// compareVisit compares what a visitor gets with what the other reader of this package finds.
func compareVisit(t *testing.T, b record.Batch, most int) {
	t.Helper()
	const lowest = 3
	var got, want []string
	value := func(i int32, value, header []byte) string {
		return fmt.Sprintf("%d %x %q %t", i, crc32.ChecksumIEEE(value), header, header == nil)
	}
	if _, err := record.NewChecker(int64(most), 1).Visit(b, record.Visitor{
		LowestID: lowest,
		Tag: func(tag schema.Tag, key, inHeader bool) bool {
			got = append(got, fmt.Sprint(tag, key, inHeader))
			return false
		},
		Value: func(i int32, v, header []byte) { got = append(got, value(i, v, header)) },
	}); err != nil {
		t.Fatal(err)
	}
	note := func(field, header []byte, key bool) {
		tag, _, inHeader := schema.CutTag(header)
		ok := inHeader
		if !ok {
			tag, _, ok = schema.CutTag(field)
		}
		if ok && field != nil && (tag.ID == 0 || tag.ID >= lowest) {
			want = append(want, fmt.Sprint(tag, key, inHeader))
		}
	}
	for r, err := range record.Records(b, most) {
		if err != nil {
			t.Fatal(err)
		}
		note(r.Key, r.Header(schema.KeyHeader), true)
		note(r.Value, r.Header(schema.ValueHeader), false)
		if r.Value != nil {
			want = append(want, value(r.OffsetDelta, r.Value, r.Header(schema.ValueHeader)))
		}
	}
	if !slices.Equal(got, want) {
		t.Fatalf("the visitor got %d tags and values, which differ from the batch's %d", len(got), len(want))
	}
}

func TestVisitorGetsTagsAndValues(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	field := func() string {
		all := []string{"", "\x00", "text", string(schema.AppendID(nil, rng.Int32N(7)-1)), "\x01too short", fmt.Sprintf("\x01%016d", rng.IntN(3))}
		return all[rng.IntN(len(all))] + strings.Repeat("x", rng.IntN(3))
	}
	var o recordtest.Options
	for range 2000 {
		var headers []recordtest.Pair
		for range rng.IntN(4) {
			headers = append(headers, recordtest.Pair{Key: []string{schema.KeyHeader, schema.ValueHeader, "__value_schema_ix"}[rng.IntN(3)], Value: field()})
		}
		o.Pairs, o.Headers = append(o.Pairs, recordtest.Pair{Key: field(), Value: field()}), append(o.Headers, headers)
	}
	o.Pairs[1000].Value += strings.Repeat("longer than a window", 250_000)
	for o.Codec = range record.CodecZstd + 1 {
		compareVisit(t, recordtest.Batch(o), 8<<20)
	}
}

func TestVisitorGetsWhatTheWindowDivides(t *testing.T) {
	guid := "\x010123456789abcdef"
	for before := range 160 {
		compareVisit(t, recordtest.Batch(recordtest.Options{
			Codec: record.CodecSnappy, Xerial: true,
			Pairs:   []recordtest.Pair{{Value: strings.Repeat("x", 256<<10-before)}, {Key: guid, Value: guid}, {Key: "k", Value: "v"}},
			Headers: [][]recordtest.Pair{2: {{Key: schema.ValueHeader, Value: guid}, {Key: schema.KeyHeader, Value: guid}}},
		}), 1<<20)
	}
}

func TestVisitorGetsNoHugeCopy(t *testing.T) {
	b := recordtest.Batch(recordtest.Options{Codec: record.CodecLZ4, Values: []string{strings.Repeat("x", 16<<20+1)}})
	_, err := record.NewChecker(1<<30, 1).Visit(b, record.Visitor{Value: func(int32, []byte, []byte) { t.Error("got the value") }})
	if _, ok := errors.AsType[*record.Fault](err); !ok {
		t.Fatalf("got %v, want a fault of the record", err)
	}
}
