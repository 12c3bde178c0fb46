package columns

import (
	"errors"
	"fmt"
	"math/big"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"github.com/twmb/avro"

	"github.com/isthmusdata/isthmus/internal/table/arena"
)

// FuzzAvroAsTheLibraryReadsIt compares which values are taken, and what they mean.
func FuzzAvroAsTheLibraryReadsIt(f *testing.F) {
	for seed := range uint64(100) {
		g := &generator{Rand: rand.New(rand.NewPCG(seed, 3))}
		o := g.avroOrigin()
		f.Add(o.schema.GetText(), g.damaged(o.next()))
	}
	f.Fuzz(func(t *testing.T, text string, body []byte) {
		s, err := compileAvro([]document{{text: text}})
		if err != nil {
			return
		}
		var v node
		if err = s.read(new(arena.Arena[node]), body, &v); errors.Is(err, errTooManyData) {
			return
		}
		var want any
		rest, refusal := s.Decode(body, &want)
		if (err == nil) != (refusal == nil && len(rest) == 0) {
			t.Fatalf("%s, %q: %v, but the library says %v and leaves %d bytes", text, body, err, refusal, len(rest))
		}
		if err != nil {
			return
		}
		if got := asTheLibrary(avroValueOf(s.root, &v, nil).bare()); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Fatalf("%s, %q: got %v, want %v", text, body, got, want)
		} else if reflect.TypeOf(got) != reflect.TypeOf(want) {
			t.Fatalf("%s, %q: got a %T, want a %T", text, body, got, want)
		}
	})
}

func asTheLibrary(a avroValue) any {
	if a.v.kind == nestedNode {
		elements, members := []any{}, map[string]any{}
		for key, part, _, at := a.next(0); at > 0; key, part, _, at = a.next(at) {
			elements = append(elements, asTheLibrary(part.bare()))
			members[key] = elements[len(elements)-1]
		}
		return either[any](a.kind == "array", elements, members)
	}
	v, uuid, decimal := a.v, [16]byte{}, (*big.Rat)(nil)
	if copy(uuid[:], v.text); v.kind == decimalNode {
		decimal = v.fraction()
	}
	return map[nodeKind]any{
		boolNode: v.n == 1, wholeNode: either[any](a.kind == "int", int32(v.n), v.n), floatNode: float32(v.float()), doubleNode: v.float(),
		stringNode: v.text, bytesNode: []byte(v.text), decimalNode: decimal, timeNode: v.time(), timeOfDayNode: time.Duration(v.n),
		uuidNode: uuid, durationNode: avro.DurationFromBytes([]byte(v.text)),
	}[v.kind]
}
