package records

import (
	"reflect"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"
	"pgregory.net/rapid"
)

// TestJSONKeepsRecords: a record that is printed as JSON and read again is the same record, whatever bytes it contains.
func TestJSONKeepsRecords(t *testing.T) {
	bytes := rapid.OneOf(rapid.Just([]byte(nil)), rapid.SliceOf(rapid.Byte()), rapid.Map(rapid.String(), func(s string) []byte { return []byte(s) }))
	headers := rapid.SliceOf(rapid.Custom(func(t *rapid.T) kgo.RecordHeader {
		return kgo.RecordHeader{Key: string(bytes.Draw(t, "header")), Value: bytes.Draw(t, "header value")}
	}))
	rapid.Check(t, func(t *rapid.T) {
		want := kgo.Record{
			Topic: "events", Partition: rapid.Int32Min(0).Draw(t, "partition"), Offset: rapid.Int64Min(0).Draw(t, "offset"),
			Timestamp: time.UnixMilli(rapid.Int64Range(-1<<52, 1<<52).Draw(t, "timestamp")),
			Key:       bytes.Draw(t, "key"), Value: bytes.Draw(t, "value"), Headers: headers.Draw(t, "headers"),
		}
		line := appendJSON(nil, &want)
		if strings.Count(string(line), "\n") != 1 || !utf8.Valid(line) {
			t.Fatalf("not a line of text: %q", line)
		}
		got, err := fromJSON(line)
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		if len(want.Headers) == 0 {
			want.Headers = nil
		}
		want.Topic, want.Offset = "", 0 // the copy has its own
		if !reflect.DeepEqual(*got, want) {
			t.Fatalf("%s is read as %+v, want %+v", line, *got, want)
		}
	})
}

// TestJSONThatPeopleWrite: shapes that consume doesn't print.
func TestJSONThatPeopleWrite(t *testing.T) {
	for text, want := range map[string]kgo.Record{
		`{"value": "v"}`:                                     {Partition: anyPartition, Value: []byte("v")},
		`{"value": {"a": [1, 2.50]}, "key": 7}`:              {Partition: anyPartition, Key: []byte("7"), Value: []byte(`{"a":[1,2.50]}`)},
		`{"value": null, "key": "k", "partition": 3}`:        {Partition: 3, Key: []byte("k")},
		`{"value": "", "timestamp": "1970-01-01T00:00:01Z"}`: {Partition: anyPartition, Value: []byte{}, Timestamp: time.Unix(1, 0).UTC()},
	} {
		if got, err := fromJSON([]byte(text)); err != nil || !reflect.DeepEqual(*got, want) {
			t.Errorf("%s: %+v, %v; want %+v", text, got, err, want)
		}
	}
	for text, want := range map[string]string{
		`{"key": "k"}`:                        `"value": null`,
		`{"payload": "v"}`:                    "leave out --format json",
		`["v"]`:                               "leave out --format json",
		`{"value": "v", "headers": {"a": 1}}`: `"headers": [{`,
		`{"value": "v", "headers": [{"value": "w"}]}`: "header 1: it has no key",
		`{"value": "v", "value_base64": "dg=="}`:      "both value and value_base64",
		`{"value_base64": "v"}`:                       "value_base64",
		`{"value": "v", "timestamp": "yesterday"}`:    "neither milliseconds",
		`{"value": "v", "partition": -2}`:             "negative",
		"{\"value\": \"\xff\"}":                       "value_base64",
	} {
		if got, err := fromJSON([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %+v, %v; want an error with %q", text, got, err, want)
		}
	}
}

// FuzzJSON: what is read as a record is printed so that it is read as the same record.
func FuzzJSON(f *testing.F) {
	f.Add([]byte(`{"topic":"t","partition":0,"offset":1,"timestamp":5,"key":null,"value":"v","headers":[{"key":"h","value_base64":"/w=="}]}`))
	f.Add([]byte(`{"value": {"a": 1e3}, "timestamp": "2026-12-31T18:00:00.5+01:00"}`))
	f.Fuzz(func(t *testing.T, raw []byte) {
		first, err := fromJSON(raw)
		if err != nil || first.Timestamp.IsZero() {
			return // a missing timestamp is printed as the time of writing
		}
		first.Timestamp = time.UnixMilli(first.Timestamp.UnixMilli())
		first.Partition = max(first.Partition, 0)
		if again, err := fromJSON(appendJSON(nil, first)); err != nil || !reflect.DeepEqual(again, first) {
			t.Errorf("%q is read as %+v, and that as %+v: %v", raw, first, again, err)
		}
	})
}
