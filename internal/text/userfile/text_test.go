package userfile

import (
	"bytes"
	"encoding/binary"
	"strings"
	"testing"
	"unicode/utf16"
)

const sample = "# Größen für « prod »\r\ngroups:\r\n- name: prod\r\n  note: 5\u00a0km – “far” away\r\n"

func utf16Of(text string, order binary.AppendByteOrder) []byte {
	raw := order.AppendUint16(nil, 0xfeff)
	for _, u := range utf16.Encode([]rune(text)) {
		raw = order.AppendUint16(raw, u)
	}
	return raw
}

// TestTextAsItIsSaved: marks and encodings that a file declares make no difference.
func TestTextAsItIsSaved(t *testing.T) {
	for name, raw := range map[string][]byte{
		"UTF-8":                []byte(sample),
		"UTF-8 with a mark":    []byte("\ufeff" + sample),
		"UTF-16 little endian": utf16Of(sample, binary.LittleEndian),
		"UTF-16 big endian":    utf16Of(sample, binary.BigEndian),
	} {
		if text, err := Text(raw); err != nil || string(text) != sample {
			t.Errorf("%s: %q, %v", name, text, err)
		}
	}
}

// TestFaultsNameTheirCause: what an editor, a web page or a word processor has left, each with the line that it is in.
func TestFaultsNameTheirCause(t *testing.T) {
	for _, c := range []struct {
		name, text string
		want       []string
	}{
		{"another encoding", "a: 1\nnote: M\xfcller\n", []string{"line 2", "Windows-1252", "UTF-8"}},
		{"UTF-16 without a byte-order mark", string(utf16Of("a: 1", binary.LittleEndian)[2:]), []string{"UTF-16"}},
		{"half of UTF-16", "\xff\xfea", []string{"UTF-16"}},
		{"fence", "```yaml\na: 1\n```\n", []string{"line 1", "Markdown"}},
		{"space in the indentation", "b:\n\u00a0 c: 1", []string{"line 2", "non-breaking"}},
		{"space before a value", "a:\u00a01", []string{"line 1", "non-breaking"}},
		{"space at the end", "a: 1\nnote: x\u200b\r\n", []string{"line 2", "invisible"}},
		{"space in a list", "roles:\n-\u00a0fetch", []string{"line 2", "non-breaking"}},
		{"quotes", "a: 1\nnote: “x”\n", []string{"line 2", "typographic"}},
		{"tab", "b:\n\tc: 1\n", []string{"line 2 begins with a tab"}},
		{"comma in a number", "a: 1,5\n", []string{"line 1", "write a decimal point"}},
		{"unknown key", "aa: 1\n", []string{"line 1", "aa"}},
	} {
		var into struct {
			A     float64
			B     map[string]int
			Note  string
			Roles []string
		}
		err := Strictly([]byte(c.text), &into)
		if err == nil {
			t.Errorf("%s: accepted as %+v", c.name, into)
			continue
		}
		for _, part := range c.want {
			if !strings.Contains(err.Error(), part) {
				t.Errorf("%s: %q is not in: %v", c.name, part, err)
			}
		}
	}
}

// FuzzText: what Text returns is text that it returns again as it is.
func FuzzText(f *testing.F) {
	f.Add([]byte(sample))
	f.Add(utf16Of(sample, binary.BigEndian))
	f.Fuzz(func(t *testing.T, raw []byte) {
		text, err := Text(raw)
		if err != nil || bytes.HasPrefix(text, []byte("\ufeff")) || bytes.IndexByte(text, 0) >= 0 {
			return // a second mark, and zeros in UTF-16, are left to the caller
		}
		if again, err := Text(text); err != nil || !bytes.Equal(again, text) {
			t.Errorf("%q is read as %q, and that as %q: %v", raw, text, again, err)
		}
	})
}
