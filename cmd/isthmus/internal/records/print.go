package records

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Layout says how records are printed.
type Layout struct {
	Format       string // text, json, table, or a template
	KeySeparator string // text: print the key and this before the value; empty: no key
	Delimiter    string // text: what ends a record
	Topics       bool   // table: show the topic
}

// printer appends a record as it is printed.
type printer func(dst []byte, p *kgo.FetchPartition, r *kgo.Record) []byte

// fields explains templates in errors.
const fields = `%t topic, %p partition, %o offset, %d timestamp, %k key, %v value, %h{%k=%v } headers`

// printer returns the heading and the function that prints records.
func (l Layout) printer() (heading string, _ printer, _ error) {
	switch {
	case l.Format == "json":
		return "", func(dst []byte, _ *kgo.FetchPartition, r *kgo.Record) []byte { return appendJSON(dst, r) }, nil
	case l.Format == "table":
		columns := []string{"PARTITION", "OFFSET", "TIMESTAMP", "KEY", "VALUE"}
		if l.Topics {
			columns = slices.Insert(columns, 0, "TOPIC")
		}
		return string(row(nil, columns)), l.tableRow, nil
	case strings.Contains(l.Format, "%"):
		template, err := kgo.NewRecordFormatter(l.Format)
		if err != nil {
			return "", nil, fmt.Errorf("the template %q: %w (fields are %s)", l.Format, err, fields)
		}
		return "", template.AppendPartitionRecord, nil
	case l.Format != "text":
		return "", nil, fmt.Errorf("%q is not an output format: use text, json, table, or a template such as '%%k %%v\\n'", l.Format)
	}
	return "", func(dst []byte, _ *kgo.FetchPartition, r *kgo.Record) []byte {
		if l.KeySeparator != "" {
			dst = append(append(dst, r.Key...), l.KeySeparator...)
		}
		return append(append(dst, r.Value...), l.Delimiter...)
	}, nil
}

// Validate returns an error for a format that does not exist.
func (l Layout) Validate() error {
	_, _, err := l.printer()
	return err
}

func (l Layout) tableRow(dst []byte, _ *kgo.FetchPartition, r *kgo.Record) []byte {
	cell := func(text []byte) string {
		if text == nil {
			return "-"
		}
		return string(appendVisible(nil, text, ""))
	}
	cells := []string{
		strconv.Itoa(int(r.Partition)), strconv.FormatInt(r.Offset, 10), r.Timestamp.UTC().Format("2006-01-02T15:04:05.000Z"), cell(r.Key), cell(r.Value),
	}
	if l.Topics {
		cells = slices.Insert(cells, 0, r.Topic)
	}
	return row(dst, cells)
}

// row aligns columns without knowing the rows that follow.
func row(dst []byte, cells []string) []byte {
	widths := []int{9, 10, 24, 12}
	if len(cells) > len(widths)+1 {
		widths = slices.Insert(widths, 0, 16)
	}
	for i, width := range widths {
		dst = fmt.Appendf(dst, "%-*s   ", width, cells[i])
	}
	return append(append(dst, cells[len(widths)]...), '\n')
}

// appendVisible appends text for a terminal, which must not interpret the content of records. Control characters, and those that
// change the direction of text, are escaped as in JSON, except those in allowed. Bytes that are not text are escaped as \xNN.
func appendVisible(dst, text []byte, allowed string) []byte {
	for len(text) > 0 {
		r, size := utf8.DecodeRune(text)
		switch {
		case r == utf8.RuneError && size == 1:
			dst = fmt.Appendf(dst, `\x%02x`, text[0])
		case (unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r)) && !strings.ContainsRune(allowed, r):
			dst = fmt.Appendf(dst, `\u%04x`, r)
		default:
			dst = append(dst, text[:size]...)
		}
		text = text[size:]
	}
	return dst
}

// Unescape parses the escapes that users write in a separator: \n, \t, \r, \0, \\ and \xNN.
func Unescape(s string) (string, error) {
	var b bytes.Buffer
	for s != "" {
		at := strings.IndexByte(s, '\\')
		if at < 0 || at == len(s)-1 {
			b.WriteString(s)
			break
		}
		b.WriteString(s[:at])
		code := s[at+1]
		s = s[at+2:]
		switch plain, known := map[byte]byte{'n': '\n', 't': '\t', 'r': '\r', '0': 0, '\\': '\\'}[code]; {
		case known:
			b.WriteByte(plain)
		case code == 'x' && len(s) >= 2:
			n, err := strconv.ParseUint(s[:2], 16, 8)
			if err != nil {
				return "", errors.New(`\x must be followed by two hexadecimal digits`)
			}
			b.WriteByte(byte(n))
			s = s[2:]
		default:
			return "", fmt.Errorf(`\%c is unknown: use \n, \t, \r, \0, \\ or \xNN`, code)
		}
	}
	return b.String(), nil
}
