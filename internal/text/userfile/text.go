package userfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/isthmusdata/isthmus/internal/text/units"
)

// Text converts a text file that people edit to UTF-8 without a byte-order mark. Editors, web pages and word
// processors sometimes leave characters that no format allows. For these, the error names the line and the cause.
func Text(raw []byte) ([]byte, error) {
	text, err := decode(raw)
	if err != nil {
		return nil, err
	}
	for i, line := range bytes.Split(text, []byte("\n")) {
		if plain(line) {
			continue
		}
		if cause := stray(line); cause != "" {
			return nil, fmt.Errorf("line %d: %s", i+1, cause)
		}
	}
	return text, nil
}

func decode(raw []byte) ([]byte, error) {
	switch {
	case bytes.HasPrefix(raw, []byte("\xff\xfe")):
		return fromUTF16(raw[2:], binary.LittleEndian)
	case bytes.HasPrefix(raw, []byte("\xfe\xff")):
		return fromUTF16(raw[2:], binary.BigEndian)
	}
	text := bytes.TrimPrefix(raw, []byte("\xef\xbb\xbf"))
	if at := bytes.IndexByte(text, 0); at >= 0 {
		return nil, errors.New("it contains zero bytes, so it is not text, or it is UTF-16 without a byte-order mark: save it as UTF-8")
	}
	for i, line := range bytes.Split(text, []byte("\n")) {
		if !utf8.Valid(line) {
			return nil, fmt.Errorf("line %d is not in UTF-8: the file was saved in another encoding, such as Windows-1252 (ANSI): save it as UTF-8", i+1)
		}
	}
	return text, nil
}

func fromUTF16(raw []byte, order binary.ByteOrder) ([]byte, error) {
	if len(raw)%2 != 0 {
		return nil, errors.New("it begins like UTF-16, but ends in the middle of a character: save it as UTF-8")
	}
	units := make([]uint16, len(raw)/2)
	for i := range units {
		units[i] = order.Uint16(raw[2*i:])
	}
	return []byte(string(utf16.Decode(units))), nil
}

// Characters that no format allows outside a value. Inside a value, the user may have meant them.
var (
	oddSpace = regexp.MustCompile(`^[ \t]*` + odd + `|[:,{\[] *` + odd + `|^ *- *` + odd + `|` + odd + `\s*$`)
	oddQuote = regexp.MustCompile(`([:,{\[]|^ *-) *[“”„][^“”]*[“”] *([:,}\]#].*)?$`)
)

const odd = `[\x{a0}\x{2007}\x{202f}\x{200b}\x{2060}]`

// plain reports whether a line has nothing that stray looks for. Files of bindings are large, and most of their lines are plain.
func plain(line []byte) bool {
	return !bytes.ContainsFunc(line, func(r rune) bool { return r >= utf8.RuneSelf || r == '`' })
}

func stray(line []byte) string {
	switch {
	case bytes.HasPrefix(bytes.TrimSpace(line), []byte("```")):
		return "``` marks code in Markdown and doesn't belong in the file: delete such lines"
	case oddSpace.Match(line):
		return "it has a non-breaking or invisible space, which web pages and word processors insert: replace it with a normal space, or delete it"
	case oddQuote.Match(line):
		return `it has typographic quotes: write " or '`
	}
	return ""
}

// Strictly reads YAML into a struct, and refuses keys that the struct doesn't have. An empty file changes nothing.
func Strictly(raw []byte, into any) error {
	text, err := Text(raw)
	if err != nil {
		return err
	}
	d := yaml.NewDecoder(bytes.NewReader(text))
	d.KnownFields(true)
	if err := d.Decode(into); err != nil && !errors.Is(err, io.EOF) {
		return faultOf(text, err)
	}
	return nil
}

// YAML is like Text, but also checks that the result is YAML. It is for files that other code decodes.
func YAML(raw []byte) ([]byte, error) {
	text, err := Text(raw)
	if err != nil {
		return nil, err
	}
	if err := yaml.Unmarshal(text, new(yaml.Node)); err != nil {
		return nil, faultOf(text, err)
	}
	return text, nil
}

// faultOf adds the probable cause to an error of the YAML package, if that doesn't name it.
func faultOf(text []byte, err error) error {
	if !strings.Contains(err.Error(), "cannot unmarshal") {
		for i, line := range bytes.Split(text, []byte("\n")) {
			if bytes.HasPrefix(bytes.TrimLeft(line, " "), []byte("\t")) && len(bytes.TrimSpace(line)) > 0 {
				return fmt.Errorf("%w: line %d begins with a tab, but YAML needs spaces", err, i+1)
			}
		}
	}
	return PointedOut(err)
}

var decimalComma = regexp.MustCompile("[`\"]-?[0-9]+,[0-9]+[`\"]")

// PointedOut adds what to write instead, if an error quotes a number with a comma.
func PointedOut(err error) error {
	if err == nil || !decimalComma.MatchString(err.Error()) || strings.Contains(err.Error(), "write a decimal point") || errors.Is(err, units.ErrAmbiguous) {
		return err
	}
	return fmt.Errorf("%w: write a decimal point, not a comma, and no thousands separators", err)
}
