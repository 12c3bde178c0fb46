package records

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"
)

// appendJSON appends a record as one line of JSON. A text that is not UTF-8 gets a name that ends with _base64. Null is null.
func appendJSON(dst []byte, r *kgo.Record) []byte {
	dst = appendText(append(dst, '{'), "topic", []byte(r.Topic))
	dst = strconv.AppendInt(append(dst, `,"partition":`...), int64(r.Partition), 10)
	dst = strconv.AppendInt(append(dst, `,"offset":`...), r.Offset, 10)
	dst = strconv.AppendInt(append(dst, `,"timestamp":`...), r.Timestamp.UnixMilli(), 10)
	dst = appendText(append(dst, ','), "key", r.Key)
	dst = appendText(append(dst, ','), "value", r.Value)
	for i, h := range r.Headers {
		if i == 0 {
			dst = append(dst, `,"headers":[`...)
		} else {
			dst = append(dst, ',')
		}
		dst = appendText(append(dst, '{'), "key", []byte(h.Key))
		dst = append(appendText(append(dst, ','), "value", h.Value), '}')
	}
	if len(r.Headers) > 0 {
		dst = append(dst, ']')
	}
	return append(dst, "}\n"...)
}

// decodedNames are the fields for a key and a value that have a schema.
var decodedNames = [...]string{"key_json", "value_json"}

// appendDecoded adds those that are not nil to the object with which line ends.
func appendDecoded(line, key, value []byte) []byte {
	for i, text := range [][]byte{key, value} {
		if text != nil {
			line = fmt.Appendf(bytes.TrimSuffix(line, []byte("}\n")), ",%q:%s}\n", decodedNames[i], text)
		}
	}
	return line
}

func appendText(dst []byte, name string, text []byte) []byte {
	dst = append(append(dst, '"'), name...)
	switch {
	case text == nil:
		return append(dst, `":null`...)
	case utf8.Valid(text):
		return appendQuoted(append(dst, `":`...), string(text))
	}
	dst = append(dst, `_base64":"`...)
	return append(base64.StdEncoding.AppendEncode(dst, text), '"')
}

func appendQuoted(dst []byte, text string) []byte {
	var quoted bytes.Buffer
	e := json.NewEncoder(&quoted)
	e.SetEscapeHTML(false)
	_ = e.Encode(text) // neither a string nor a buffer fails
	return append(dst, bytes.TrimSuffix(quoted.Bytes(), []byte("\n"))...)
}

// object is a record in JSON. The topic and the offset describe where the record was read, so they are ignored.
type object struct {
	Topic       json.RawMessage `json:"topic"`
	Partition   *int32          `json:"partition"`
	Offset      json.RawMessage `json:"offset"`
	Timestamp   json.RawMessage `json:"timestamp"`
	Key         json.RawMessage `json:"key"`
	KeyBase64   *string         `json:"key_base64"`
	Value       json.RawMessage `json:"value"`
	ValueBase64 *string         `json:"value_base64"`
	Headers     []header        `json:"headers"`
	KeyJSON     json.RawMessage `json:"key_json"` // see takeDecoded
	ValueJSON   json.RawMessage `json:"value_json"`
}

type header struct {
	Key         json.RawMessage `json:"key"`
	KeyBase64   *string         `json:"key_base64"`
	Value       json.RawMessage `json:"value"`
	ValueBase64 *string         `json:"value_base64"`
}

// isRecord reports whether an object has a value, and no field that a record doesn't have.
func isRecord(raw []byte) bool {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.DisallowUnknownFields()
	var o object
	return d.Decode(&o) == nil && (o.Value != nil || o.ValueBase64 != nil)
}

// fromJSON returns the record of one JSON object. Without a partition in it, the record's partition is anyPartition.
func fromJSON(raw []byte) (*kgo.Record, error) {
	if !utf8.Valid(raw) {
		return nil, errors.New("it is not UTF-8: write bytes that are not text as value_base64 or key_base64")
	}
	d := json.NewDecoder(bytes.NewReader(raw))
	d.DisallowUnknownFields()
	var o object
	if err := d.Decode(&o); err != nil {
		return nil, objectFault(err)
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
	if r.Key, err = text("key", o.Key, o.KeyBase64); err != nil {
		return nil, err
	}
	if o.Value == nil && o.ValueBase64 == nil {
		return nil, errors.New(`it has no value: write "value": null if you mean a record that deletes its key`)
	}
	if r.Value, err = text("value", o.Value, o.ValueBase64); err != nil {
		return nil, err
	}
	for i, h := range o.Headers {
		key, err := text("key", h.Key, h.KeyBase64)
		if err == nil && key == nil {
			err = errors.New("it has no key")
		}
		value, more := text("value", h.Value, h.ValueBase64)
		if err = errors.Join(err, more); err != nil {
			return nil, fmt.Errorf("header %d: %w", i+1, err)
		}
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: string(key), Value: value})
	}
	return r, nil
}

// objectFault explains what a record looks like, if the input has another shape.
func objectFault(err error) error {
	if errors.As(err, new(*json.UnmarshalTypeError)) || strings.Contains(err.Error(), "unknown field") {
		return fmt.Errorf(`%s: a record looks like {"key": "k", "value": "v", "headers": [{"key": "h", "value": "w"}]}; if each line is itself the value of a record, leave out --format json, or name the field with its key: --key-field FIELD`,
			strings.TrimPrefix(err.Error(), "json: "))
	}
	return err
}

// text returns the bytes of a key or value. If it is not a string but an object, for example, its JSON is the text.
func text(name string, plain json.RawMessage, encoded *string) ([]byte, error) {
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

// timestamp reads milliseconds since 1970, or a time in RFC 3339. Without a timestamp, the record gets the current time.
func timestamp(raw json.RawMessage) (time.Time, error) {
	if raw == nil || string(raw) == "null" {
		return time.Time{}, nil
	}
	if ms, err := strconv.ParseInt(string(raw), 10, 64); err == nil {
		return time.UnixMilli(ms), nil
	}
	var at time.Time
	if err := json.Unmarshal(raw, &at); err != nil {
		return at, fmt.Errorf("timestamp %s is neither milliseconds since 1970 nor a time such as \"2026-12-31T18:00:00Z\"", raw)
	}
	return at, nil
}
