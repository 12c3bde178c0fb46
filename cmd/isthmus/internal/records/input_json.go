package records

import (
	"bufio"
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// escaping is how much larger a value can be in JSON: a control character takes six bytes.
const escaping = 6

// anyNamesAndBytes lets a decoder pass names that occur twice, and strings that aren't UTF-8, for which there are better messages.
var anyNamesAndBytes = json.JoinOptions(jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))

// jsonRecords reads a record from each JSON value. Values may take one line or several, as jq prints them.
func (i Input) jsonRecords(r io.Reader, most int) (source, error) {
	r, err := userfile.Stream(r)
	if err != nil {
		return nil, err
	}
	v := &jsonValues{seen: &counted{r: bufio.NewReaderSize(r, 64<<10)}, most: most, mayBeArray: i.isJSONFile(), instead: "for plain text, leave out --format json"}
	v.decoder = jsontext.NewDecoder(v.seen, anyNamesAndBytes)
	if i.isJSONFile() {
		v.instead = "--format text writes each line as it is"
	}
	objects := new(objectReader)
	return func() (*kgo.Record, int64, error) {
		raw, line, err := v.next()
		if err != nil {
			return nil, line, err
		}
		record, err := i.recordOf(objects, raw)
		return record, line, err
	}, nil
}

// recordOf returns the record that a JSON value is, or that it describes. It keeps no part of raw.
func (i Input) recordOf(o *objectReader, raw jsontext.Value) (*kgo.Record, error) {
	if i.Format == "text" {
		value, err := oneLine(raw)
		return &kgo.Record{Partition: anyPartition, Value: value}, err
	}
	switch err := o.read(raw); {
	case i.hasJSON() && (errors.Is(err, errShape) || !o.hasValue()):
		return &kgo.Record{Partition: anyPartition, Value: text(raw)}, nil
	case !utf8.Valid(raw):
		return nil, errors.New("it is not UTF-8: write bytes that are not text as value_base64 or key_base64")
	case err != nil:
		return nil, err
	}
	record, err := o.record()
	if err == nil {
		i.takeDecoded(raw, record)
	}
	return record, err
}

// oneLine compacts an indented value. A value on one line keeps its bytes, so JSON Lines give the same records under any file name.
func oneLine(raw jsontext.Value) ([]byte, error) {
	if !utf8.Valid(raw) {
		return nil, errors.New("it is not UTF-8: save the file as UTF-8 (--format text writes each line as it is)")
	}
	if bytes.IndexByte(raw, '\n') < 0 && bytes.IndexByte(raw, '\r') < 0 {
		return raw.Clone(), nil
	}
	return text(raw), nil // only objects and arrays can have line breaks
}

// jsonValues reads the values of an input one by one.
type jsonValues struct {
	decoder *jsontext.Decoder
	seen    *counted
	most    int
	instead string // advice for input that is not JSON

	mayBeArray bool // an array that comes next is a list of the values
	inArray    bool
	lastLine   int64 // on which the previous value ends
}

// next returns a value and the line on which it begins, or io.EOF after the last one. The value is valid until the next call.
func (v *jsonValues) next() (jsontext.Value, int64, error) {
	v.seen.most = v.decoder.InputOffset() + escaping*int64(v.most) + 64<<10
	if err := v.passBrackets(); err != nil {
		return v.fault(err)
	}
	raw, err := v.decoder.ReadValue()
	if err != nil {
		return v.fault(err)
	}
	end := v.decoder.InputOffset()
	line := v.seen.line(end - int64(len(raw)))
	if !v.inArray && line == v.lastLine && raw[0] != '{' { // the decoder would read 2026-01-31 as four numbers
		return nil, line, fmt.Errorf("it is not JSON: more text follows a value (%s)", v.instead)
	}
	v.lastLine = v.seen.line(end)
	return raw, line, nil
}

// errAfterArray refuses to guess whether several arrays are records or lists of records.
var errAfterArray = errors.New("more follows the file's array: --format text writes a record for each line. " +
	"For a record for each element of several arrays, run: jq -c '.[]' FILE | isthmus produce TOPIC")

// passBrackets reads the beginning and the end of the array that holds the values.
func (v *jsonValues) passBrackets() error {
	if v.mayBeArray && v.decoder.PeekKind() == jsontext.KindBeginArray {
		if _, err := v.decoder.ReadToken(); err != nil {
			return err
		}
		v.inArray = true
	}
	v.mayBeArray = false
	if !v.inArray || v.decoder.PeekKind() != jsontext.KindEndArray {
		return nil
	}
	if _, err := v.decoder.ReadToken(); err != nil {
		return err
	}
	v.inArray = false
	if _, err := v.decoder.ReadToken(); err != nil {
		return err // io.EOF, if all is well
	}
	return errAfterArray
}

// fault explains an error of the decoder, and finds its line.
func (v *jsonValues) fault(err error) (jsontext.Value, int64, error) {
	unread := v.decoder.UnreadBuffer()
	at := v.decoder.InputOffset() + int64(len(unread)-len(bytes.TrimLeft(unread, ", \t\r\n")))
	switch wrong, syntax := errors.AsType[*jsontext.SyntacticError](err); {
	case errors.Is(err, io.ErrUnexpectedEOF):
		err = errors.New("the input ends inside a JSON value")
	case syntax:
		at = max(at, wrong.ByteOffset)
		err = fmt.Errorf("it is not JSON: %w (%s)", userfile.ExplainJSON(wrong.Err), v.instead)
	case errors.As(err, new(tooLarge)):
		err = tooLarge{v.most}
	}
	return nil, v.seen.line(at), err
}
