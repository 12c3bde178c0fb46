package records

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/tidwall/pretty"
	"github.com/twmb/franz-go/pkg/kgo"
)

// object is a record in JSON, as appendJSON prints it. Its parts point into the input.
type object struct {
	pair
	partition int32
	placed    bool // it has a partition
	timestamp jsontext.Value
	headers   []pair
}

// pair is the key and the value of a record or a header. What is missing is nil.
type pair struct{ key, keyBase64, value, valueBase64 jsontext.Value }

// The fields of a header, and those of a record.
var (
	pairFields   = []string{"key", "value", "key_base64", "value_base64"}
	objectFields = slices.Concat(pairFields, []string{"topic", "partition", "offset", "timestamp", "headers"}, decodedNames[:])
)

// errShape follows the reason why JSON is no record.
var errShape = errors.New(`a record looks like {"key": "k", "value": "v", "headers": [{"key": "h", "value": "w"}]}; ` +
	`if each line is itself the value of a record, leave out --format json, or name the field with its key: --key-field FIELD`)

func misshapen(format string, args ...any) error {
	return fmt.Errorf("%s: %w", fmt.Sprintf(format, args...), errShape)
}

// objectReader splits records into their fields, and uses its memory again for each.
type objectReader struct {
	input   bytes.Buffer
	decoder jsontext.Decoder
	name    []byte
	object
}

// read fills the object from valid JSON. Names may have any case, and the last of two fields counts. A value that isn't an object, has an
// unknown field, or a field of the wrong type, gets errShape.
func (o *objectReader) read(raw jsontext.Value) error {
	o.input, o.object = *bytes.NewBuffer(raw), object{headers: o.headers[:0]}
	o.decoder.Reset(&o.input, anyNamesAndBytes)
	return o.members("it", objectFields, &o.pair)
}

// members reads a record or a header.
func (o *objectReader) members(what string, known []string, p *pair) error {
	if first, err := o.decoder.ReadToken(); err != nil || first.Kind() == jsontext.KindNull {
		return err
	} else if first.Kind() != jsontext.KindBeginObject {
		return misshapen("%s is not an object", what)
	}
	for o.decoder.PeekKind() == jsontext.KindString {
		quoted, err := o.decoder.ReadValue()
		if err != nil {
			return err
		}
		at := slices.IndexFunc(known, func(name string) bool { return string(quoted[1:len(quoted)-1]) == name })
		if at < 0 {
			o.name = appendUnquoted(o.name[:0], quoted)
			at = slices.IndexFunc(known, func(name string) bool { return bytes.EqualFold(o.name, []byte(name)) })
		}
		if at < 0 {
			return misshapen("unknown field %q", o.name)
		}
		if err := o.member(known[at], p); err != nil {
			return err
		}
	}
	_, err := o.decoder.ReadToken()
	return err
}

func (o *objectReader) member(name string, p *pair) error {
	if name == "headers" {
		return o.readHeaders()
	}
	v, err := o.decoder.ReadValue()
	if err != nil {
		return err
	}
	switch name { // the topic and the offset say where the record was read, and takeDecoded takes the rest
	case "key":
		p.key = v
	case "value":
		p.value = v
	case "key_base64":
		p.keyBase64, err = stringOrNil(name, v)
	case "value_base64":
		p.valueBase64, err = stringOrNil(name, v)
	case "timestamp":
		o.timestamp = v
	case "partition":
		err = o.setPartition(v)
	}
	return err
}

func (o *object) setPartition(v jsontext.Value) error {
	if o.placed = v.Kind() != jsontext.KindNull; o.placed {
		n, err := strconv.ParseInt(string(v), 10, 32)
		if err != nil {
			return misshapen("partition is not a whole number of 32 bits")
		}
		o.partition = int32(n)
	}
	return nil
}

func stringOrNil(name string, v jsontext.Value) (jsontext.Value, error) {
	switch v.Kind() {
	case jsontext.KindString:
		return v, nil
	case jsontext.KindNull:
		return nil, nil
	default:
		return nil, misshapen("%s is not a string", name)
	}
}

func (o *objectReader) readHeaders() error {
	o.headers = o.headers[:0]
	if first, err := o.decoder.ReadToken(); err != nil || first.Kind() == jsontext.KindNull {
		return err
	} else if first.Kind() != jsontext.KindBeginArray {
		return misshapen("headers is not an array")
	}
	for o.decoder.PeekKind() != jsontext.KindEndArray {
		o.headers = append(o.headers, pair{})
		if err := o.members("a header", pairFields, &o.headers[len(o.headers)-1]); err != nil {
			return err
		}
	}
	_, err := o.decoder.ReadToken()
	return err
}

func (p pair) hasValue() bool { return p.value != nil || p.valueBase64 != nil }

// record returns a record that has its own memory. Without a partition in the object, the record's partition is anyPartition.
func (o *object) record() (*kgo.Record, error) {
	r := &kgo.Record{Partition: anyPartition}
	if o.placed {
		if r.Partition = o.partition; r.Partition < 0 {
			return nil, fmt.Errorf("partition %d is negative", r.Partition)
		}
	}
	var err error
	if r.Timestamp, err = timestamp(o.timestamp); err != nil {
		return nil, err
	}
	if r.Key, err = eitherForm("key", o.key, o.keyBase64); err != nil {
		return nil, err
	}
	if !o.hasValue() {
		return nil, errors.New(`it has no value: write "value": null if you mean a record that deletes its key`)
	}
	if r.Value, err = eitherForm("value", o.value, o.valueBase64); err != nil {
		return nil, err
	}
	for i, h := range o.headers {
		key, err := eitherForm("key", h.key, h.keyBase64)
		if err == nil && key == nil {
			err = errors.New("it has no key")
		}
		value, more := eitherForm("value", h.value, h.valueBase64)
		if err = errors.Join(err, more); err != nil {
			return nil, fmt.Errorf("header %d: %w", i+1, err)
		}
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: string(key), Value: value})
	}
	return r, nil
}

// eitherForm returns the bytes of a key or value, which are given as text or in base64.
func eitherForm(name string, plain, encoded jsontext.Value) ([]byte, error) {
	switch {
	case encoded == nil:
		return text(plain), nil
	case plain != nil:
		return nil, fmt.Errorf("it has both %s and %s_base64", name, name)
	}
	raw, err := base64.StdEncoding.AppendDecode([]byte{}, text(encoded))
	if err != nil {
		return nil, fmt.Errorf("%s_base64: %w", name, err)
	}
	return raw, nil
}

// text returns the bytes that valid JSON stands for. If it is not a string but an object, for example, its JSON is the text.
func text(v jsontext.Value) []byte {
	switch {
	case v == nil || v.Kind() == jsontext.KindNull:
		return nil
	case v.Kind() == jsontext.KindString:
		return appendUnquoted(make([]byte, 0, len(v)), v)
	}
	return pretty.Ugly([]byte(v)) // json.Compact would check the syntax again, which takes a third of the time
}

func appendUnquoted(dst []byte, valid jsontext.Value) []byte {
	dst, _ = jsontext.AppendUnquote(dst, valid) // its only error says that it has replaced what is not Unicode with U+FFFD
	return dst
}

// timestamp reads milliseconds since 1970, or a time in RFC 3339. Without a timestamp, the record gets the current time.
func timestamp(raw jsontext.Value) (time.Time, error) {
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
