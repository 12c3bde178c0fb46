package records

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// Input says how records are read.
type Input struct {
	File         string // the name of the input; empty: it has none
	Format       string // text, json, or a template
	FormatGiven  bool   // the user has chosen Format, so the file's name doesn't
	KeySeparator string // text: what separates the key from the value; empty: there are no keys
	// Delimiter terminates a text record. If it is set, all other bytes are preserved. Empty means lines as editors save them: with or
	// without a byte-order mark, in UTF-8 or UTF-16, ending in LF or CRLF.
	Delimiter  string
	Tombstones bool // an empty value becomes null
	// KeyField is the field of each JSON value that becomes the key. It may be nil. If it is set, an object in the json format that is
	// not a record is itself the value.
	KeyField *Field
	// Schema and KeySchema are the versions of the topic's subjects with which JSON is encoded. 0 is none.
	Schema, KeySchema int32
}

// hasJSON reports whether every value must be JSON.
func (i Input) hasJSON() bool { return i.KeyField != nil || i.Schema != 0 }

// isJSONFile reports whether the input is read as a JSON file: its name says so, and no option says how to split it.
func (i Input) isJSONFile() bool {
	split := i.FormatGiven || i.KeySeparator != "" || i.Delimiter != ""
	return i.fileEndsIn(".json") && (i.Format == "json" || !split)
}

func (i Input) fileEndsIn(extension string) bool {
	return strings.EqualFold(filepath.Ext(i.File), extension)
}

// anyPartition is the partition of a record for which the partitioner chooses one.
const anyPartition = -1

// Validate returns an error for unknown or conflicting options.
func (i Input) Validate() error {
	text := i.Format == "text"
	switch {
	case i.fileEndsIn(".csv") && !i.FormatGiven:
		return fmt.Errorf("%s is CSV, whose header and line breaks in fields would become records: add --format text to write each line, "+
			"or convert the rows to JSON: mlr --icsv --ojsonl cat FILE | isthmus produce TOPIC", i.File)
	case i.KeyField != nil && i.KeySeparator != "":
		return errors.New("--key-field with --key-separator: both define the key, so leave one of them out")
	case !text && i.KeySeparator != "":
		return errors.New("--key-separator is for text: --format json and templates have their own keys")
	case !text && i.Delimiter != "":
		return errors.New("--delimiter is for text: leave it out with --format json, and write it into a template")
	case text || i.Format == "json":
		return nil
	case !strings.Contains(i.Format, "%"):
		return fmt.Errorf("%q is not an input format: use text, json, or a template such as '%%k %%v\\n'", i.Format)
	}
	_, err := i.template(nil)
	return err
}

func (i Input) template(r io.Reader) (*kgo.RecordReader, error) {
	reader, err := kgo.NewRecordReader(r, i.Format)
	if err != nil {
		return nil, fmt.Errorf("the template %q: %w (fields are %%k key, %%v value, %%h{%%k=%%v } headers, %%p partition, %%d timestamp in milliseconds)", i.Format, err)
	}
	return reader, nil
}

// source returns the next record and the number of its line, or io.EOF after the last one.
type source func() (*kgo.Record, int64, error)

// open returns the records of r. A record of more than most bytes is an error, and is not read to its end.
func (i Input) open(r io.Reader, most int) (source, error) {
	var next source
	var err error
	switch {
	case i.Format == "json" || i.isJSONFile():
		next, err = i.jsonRecords(r, most)
	case i.Format == "text":
		next, err = i.lines(r, most)
	default:
		next, err = i.templates(r, most)
	}
	if err != nil {
		return nil, err
	}
	return func() (*kgo.Record, int64, error) {
		record, line, err := next()
		for err == nil && (i.KeyField != nil || (i.hasJSON() && !i.Tombstones)) && i.Format != "json" && len(record.Key) == 0 && blank(record.Value) {
			record, line, err = next()
		}
		if err != nil {
			return nil, line, err
		}
		if i.Tombstones && len(record.Value) == 0 {
			record.Value = nil
		}
		if size := len(record.Key) + len(record.Value); size > most {
			return nil, line, tooLarge{most}
		}
		return record, line, nil
	}, nil
}

// blank reports whether a line looks empty. Where each line needs a key, such a line is not a record.
func blank(line []byte) bool { return len(bytes.TrimSpace(line)) == 0 }

// tooLarge is the error for a record that the topic would refuse.
type tooLarge struct{ most int }

func (t tooLarge) Error() string {
	return fmt.Sprintf("the record is larger than %s", units.Bytes(t.most))
}

func (i Input) lines(r io.Reader, most int) (source, error) {
	delimiter, asSaved := i.Delimiter, i.Delimiter == ""
	if asSaved {
		var err error
		if r, err = userfile.Stream(r); err != nil {
			return nil, err
		}
		delimiter = "\n"
	}
	buffered := bufio.NewReaderSize(r, 64<<10)
	line := int64(0)
	return func() (*kgo.Record, int64, error) {
		for {
			line++
			value, err := until(buffered, []byte(delimiter), most+len(i.KeySeparator))
			if err != nil {
				return nil, line, err
			}
			if asSaved {
				value = bytes.TrimSuffix(value, []byte("\r"))
			}
			if i.KeySeparator == "" {
				return &kgo.Record{Partition: anyPartition, Value: value}, line, nil
			}
			if key, rest, found := bytes.Cut(value, []byte(i.KeySeparator)); found {
				return &kgo.Record{Partition: anyPartition, Key: key[:len(key):len(key)], Value: rest}, line, nil
			}
			if !blank(value) {
				return nil, line, fmt.Errorf("it has no %q between a key and a value", i.KeySeparator)
			}
		}
	}, nil
}

// until reads to the next delimiter, and returns what is before it. The last record needs no delimiter.
func until(r *bufio.Reader, delimiter []byte, most int) ([]byte, error) {
	text := []byte{} // not nil, which would be a tombstone
	for {
		part, err := r.ReadSlice(delimiter[len(delimiter)-1])
		text = append(text, part...)
		rest, found := bytes.CutSuffix(text, delimiter)
		switch {
		case len(rest) > most+1: // a CR does not count
			return nil, tooLarge{most}
		case found:
			return rest, nil
		case err == io.EOF && len(text) > 0:
			return text, nil
		case err != nil && !errors.Is(err, bufio.ErrBufferFull):
			return nil, err
		}
	}
}

// counted counts the lines of what a decoder reads ahead, and stops it at a limit.
type counted struct {
	r         io.Reader
	read      int64
	most      int64   // read no further
	passed    int64   // lines that end before the position last passed to line
	remaining []int64 // positions of the ends of later lines
}

func (c *counted) Read(p []byte) (int, error) {
	if c.read >= c.most {
		return 0, tooLarge{}
	}
	n, err := c.r.Read(p[:min(int64(len(p)), c.most-c.read)])
	for line := range bytes.Lines(p[:n]) {
		if c.read += int64(len(line)); line[len(line)-1] == '\n' {
			c.remaining = append(c.remaining, c.read-1)
		}
	}
	return n, err
}

// line returns the number of the line at a position. Positions never decrease.
func (c *counted) line(position int64) int64 {
	n := 0
	for n < len(c.remaining) && c.remaining[n] < position {
		n++
	}
	c.remaining, c.passed = c.remaining[n:], c.passed+int64(n)
	return c.passed + 1
}

// fieldsOnALine matches templates such as '%k %v\n', which an empty line can't fit. It would become part of the next record's first field.
var fieldsOnALine = lazyregexp.New(`^%[a-z][^%{\n]+%.*\n$`)

// templates reads records with a template, and preserves their bytes.
func (i Input) templates(r io.Reader, most int) (source, error) {
	bounded := &counted{r: &finalNewline{r: r, wanted: strings.HasSuffix(i.Format, `\n`) || strings.HasSuffix(i.Format, "\n")}}
	buffered := bufio.NewReader(bounded) // the template's reader uses this buffer, and adds none
	reader, err := i.template(buffered)
	if err != nil {
		return nil, err
	}
	count, skips := int64(0), fieldsOnALine.MatchString(strings.ReplaceAll(i.Format, `\n`, "\n"))
	return func() (*kgo.Record, int64, error) {
		count++
		bounded.remaining, bounded.most = nil, bounded.read+int64(most)+64<<10
		if skips {
			if err := skipEmptyLines(buffered); err != nil {
				return nil, count, err
			}
		}
		record := &kgo.Record{Partition: anyPartition}
		switch err := reader.ReadRecordInto(record); {
		case errors.As(err, new(tooLarge)):
			return nil, count, tooLarge{most}
		case errors.Is(err, io.ErrUnexpectedEOF):
			return nil, count, fmt.Errorf("the input ends before the template %q does", i.Format)
		case err != nil:
			return nil, count, err
		}
		if record.Value == nil {
			record.Value = []byte{}
		}
		return record, count, nil
	}, nil
}

// skipEmptyLines reads up to the next line that has something. It returns io.EOF if there is none.
func skipEmptyLines(r *bufio.Reader) error {
	for {
		begin, err := r.Peek(1)
		if err == nil && begin[0] == '\r' {
			begin, err = r.Peek(2)
		}
		if err != nil || begin[len(begin)-1] != '\n' {
			return err
		}
		if _, err := r.Discard(len(begin)); err != nil {
			return err
		}
	}
}

// finalNewline adds the newline that the last line lacks.
type finalNewline struct {
	r      io.Reader
	wanted bool // the template ends with a newline
	open   bool // the last line is not terminated yet
}

func (f *finalNewline) Read(p []byte) (int, error) {
	n, err := f.r.Read(p)
	if n > 0 {
		f.open = p[n-1] != '\n'
	}
	if n == 0 && err == io.EOF && f.wanted && f.open && len(p) > 0 {
		f.open, p[0] = false, '\n'
		return 1, nil
	}
	return n, err
}
