package records

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"
)

// fromJSON reads one record as produce --format json does.
func fromJSON(raw []byte) (*kgo.Record, error) {
	next, err := Input{Format: "json"}.open(bytes.NewReader(raw), 1<<30)
	if err != nil {
		return nil, err
	}
	record, _, err := next()
	return record, err
}

// agreesWithLibrary compares a reader with the structs of package json, for each kind of input. It reports whether raw is a record.
func agreesWithLibrary(t *testing.T, objects *objectReader, raw []byte) bool {
	if raw = bytes.TrimSpace(raw); !json.Valid(raw) || strings.Count(strings.ToLower(string(raw)), "header") > 1 { // the library would mix two lists
		return false
	}
	compare := func(i Input, want *kgo.Record, refusal error) {
		given := bytes.Clone(raw)
		got, err := i.recordOf(objects, given)
		clear(given) // as the decoder uses its buffer again
		same := fmt.Sprint(err) == fmt.Sprint(refusal) || (errors.Is(err, errShape) && errors.Is(refusal, errShape))
		if !same || !reflect.DeepEqual(got, want) {
			t.Fatalf("%s is read as %+v, %v, and by the library as %+v, %v", raw, got, err, want, refusal)
		}
	}
	want, refusal := libraryRecord(raw)
	compare(Input{Format: "json"}, want, refusal)
	if libraryIsRecord(raw) {
		compare(Input{Format: "json", KeyField: &Field{}}, want, refusal)
	} else {
		value, err := libraryText("value", raw, nil)
		compare(Input{Format: "json", KeyField: &Field{}}, &kgo.Record{Partition: anyPartition, Value: value}, err)
	}
	return refusal == nil
}

func TestRandomObjectsAreReadAsByTheLibrary(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	pick := func(choices ...string) string { return choices[r.IntN(len(choices))] }
	value := func() string {
		return pick(`null`, `""`, `"dg=="`, `"d\u0067==\n"`, `"a\"\\\/ é"`, `"\ud83d\ude00"`, `"\ud83d\u0041\ude00"`, `"2026-12-31T18:00:00+01:00"`, `0`, `-0`, `3`, `-2`,
			`1.0`, `1e2`, `2147483648`, `true`, `[]`, `[ null ]`, `[1]`, `{}`, "{ \"a b\\\\\" :\n[1, \"< >\"] }", pick(`"v"`, `"w"`, "\"\xff\""))
	}
	var object func(names string, depth int) string
	object = func(names string, depth int) string {
		members := []string{`"value":` + value(), `"key":` + value()}[:min(2, r.IntN(8))]
		for range r.IntN(3) {
			name, given := pick(strings.Fields(names)...), value()
			if name == "headers" && depth == 0 && r.IntN(4) > 0 {
				given = "[" + object(names, 1) + pick("", "", ", "+object("key value", 1), ","+value()) + "]"
			}
			members = append(members, `"`+name+pick(`":`, `" : `)+given)
		}
		r.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
		return "{" + strings.Join(members, ",") + "}"
	}
	const rounds = 20_000
	objects, records := new(objectReader), 0
	for range rounds {
		raw := object(`topic partition offset timestamp key key_base64 value value_base64 headers headers headers key_json value_json Value \u212aey keybase64 id`, 0)
		if agreesWithLibrary(t, objects, []byte(pick(raw, raw, raw, raw, value()))) {
			records++
		}
	}
	if records < rounds/5 || records > rounds*4/5 {
		t.Errorf("%d of %d are records", records, rounds)
	}
}

func FuzzObject(f *testing.F) {
	f.Add([]byte(`{"topic":"t","partition":0,"offset":1,"timestamp":5,"key":null,"value":"v\n","headers":[{"key":"h","value_base64":"/w=="}]}`))
	f.Fuzz(func(t *testing.T, raw []byte) {
		if json.Valid(raw) {
			agreesWithLibrary(t, new(objectReader), raw)
		}
	})
}

func BenchmarkSavedRecords(b *testing.B) {
	value := `{"id":7,"tenant":"t7","total":12.5,"customer":{"id":123456,"email":"user123456@example.com"},"region":"eu","ref":"0123456789abcdef",` +
		`"note":"note about order 7 which was placed","paid":true}`
	input := bytes.Repeat(appendJSON(nil, &kgo.Record{Topic: "orders", Offset: 123456, Value: []byte(value)}), 1000)
	b.SetBytes(int64(len(input)))
	for b.Loop() {
		next, err := Input{Format: "json"}.open(bytes.NewReader(input), usualBatch)
		for err == nil {
			_, _, err = next()
		}
		if !errors.Is(err, io.EOF) {
			b.Fatal(err)
		}
	}
}

// The rest reads records with the structs of package json, which is simple and slow.

// libraryObject is a record in JSON. The topic and the offset describe where the record was read, so they are ignored.
type libraryObject struct {
	Topic       json.RawMessage `json:"topic"`
	Partition   *int32          `json:"partition"`
	Offset      json.RawMessage `json:"offset"`
	Timestamp   json.RawMessage `json:"timestamp"`
	Key         json.RawMessage `json:"key"`
	KeyBase64   *string         `json:"key_base64"`
	Value       json.RawMessage `json:"value"`
	ValueBase64 *string         `json:"value_base64"`
	Headers     []libraryHeader `json:"headers"`
	KeyJSON     json.RawMessage `json:"key_json"` // see takeDecoded
	ValueJSON   json.RawMessage `json:"value_json"`
}

type libraryHeader struct {
	Key         json.RawMessage `json:"key"`
	KeyBase64   *string         `json:"key_base64"`
	Value       json.RawMessage `json:"value"`
	ValueBase64 *string         `json:"value_base64"`
}

// libraryIsRecord reports whether an object has a value, and no field that a record doesn't have.
func libraryIsRecord(raw []byte) bool {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.DisallowUnknownFields()
	var o libraryObject
	return d.Decode(&o) == nil && (o.Value != nil || o.ValueBase64 != nil)
}

// libraryRecord returns the record of one JSON object. Without a partition in it, the record's partition is anyPartition.
func libraryRecord(raw []byte) (*kgo.Record, error) {
	if !utf8.Valid(raw) {
		return nil, errors.New("it is not UTF-8: write bytes that are not text as value_base64 or key_base64")
	}
	d := json.NewDecoder(bytes.NewReader(raw))
	d.DisallowUnknownFields()
	var o libraryObject
	if err := d.Decode(&o); err != nil {
		return nil, fmt.Errorf("%w: %w", errShape, err)
	}
	r := &kgo.Record{Partition: anyPartition}
	if o.Partition != nil {
		if r.Partition = *o.Partition; r.Partition < 0 {
			return nil, fmt.Errorf("partition %d is negative", r.Partition)
		}
	}
	var err error
	if r.Timestamp, err = timestamp(o.Timestamp); err != nil {
		return nil, err
	}
	if r.Key, err = libraryText("key", o.Key, o.KeyBase64); err != nil {
		return nil, err
	}
	if o.Value == nil && o.ValueBase64 == nil {
		return nil, errors.New(`it has no value: write "value": null if you mean a record that deletes its key`)
	}
	if r.Value, err = libraryText("value", o.Value, o.ValueBase64); err != nil {
		return nil, err
	}
	for i, h := range o.Headers {
		key, err := libraryText("key", h.Key, h.KeyBase64)
		if err == nil && key == nil {
			err = errors.New("it has no key")
		}
		value, more := libraryText("value", h.Value, h.ValueBase64)
		if err = errors.Join(err, more); err != nil {
			return nil, fmt.Errorf("header %d: %w", i+1, err)
		}
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: string(key), Value: value})
	}
	return r, nil
}

// libraryText returns the bytes of a key or value. If it is not a string but an object, for example, its JSON is the text.
func libraryText(name string, plain json.RawMessage, encoded *string) ([]byte, error) {
	switch {
	case encoded != nil && plain != nil:
		return nil, fmt.Errorf("it has both %s and %s_base64", name, name)
	case encoded != nil:
		raw, err := base64.StdEncoding.DecodeString(*encoded)
		if err != nil {
			return nil, fmt.Errorf("%s_base64: %w", name, err)
		}
		return raw, nil
	case plain == nil || string(plain) == "null":
		return nil, nil
	case plain[0] != '"':
		var compact bytes.Buffer
		if err := json.Compact(&compact, plain); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		return compact.Bytes(), nil
	}
	var s string
	if err := json.Unmarshal(plain, &s); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return []byte(s), nil
}
