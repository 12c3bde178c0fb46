package records

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strconv"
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
