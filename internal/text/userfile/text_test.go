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
		{"fence", "```yaml\na: 1\n```\n", []string{"no ```"}},
		{"space in the indentation", "b:\n\u00a0 c: 1", []string{"line 2", "non-breaking"}},
		{"space before a value", "a:\u00a01", []string{"line 1", "non-breaking"}},
		{"space at the end", "a: 1\nnote: x\u200b\r\n", []string{"line 2", "invisible"}},
		{"space in a list", "roles:\n  -\u00a0fetch", []string{"line 2", "non-breaking"}},
		{"quotes", "a: 1\nnote: “x”\n", []string{"line 2", "typographic"}},
		{"single quotes in a list", "roles: [a, ‘b’]", []string{"line 1", "typographic"}},
		{"quotes that protect nothing", "note: “a #b”", []string{"line 1", "typographic"}},
		{"two documents", "a: 1\n---\nnote: x\n", []string{"line 3", "second document"}},
		{"tab", "b:\n\tc: 1\n", []string{"line 2", "no tabs"}},
		{"comma in a number", "a: 1,5\n", []string{"line 1", "1,5"}},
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

func TestValuesThatOnlyLookPasted(t *testing.T) {
	for text, want := range map[string]string{
		"note: 5\u00a0km – “far”": "5\u00a0km – “far”",
		`note: "“x”"`:             "“x”", "note: x # see: “y”": "x", "---\nnote: x\n---\n": "x", "note: |\n  ```\n": "```\n",
	} {
		var into struct{ Note string }
		if err := Strictly([]byte(text), &into); err != nil || into.Note != want {
			t.Errorf("%q: %q, %v; want %q", text, into.Note, err, want)
		}
	}
}

func TestPastedValuesWithPunctuation(t *testing.T) {
	for _, value := range []string{"“it’s”", "‘it’s’", "a,\u00a0b"} {
		var into struct{ Note string }
		if err := Strictly([]byte("note: "+value), &into); err == nil || !strings.Contains(err.Error(), "line 1: it has typographic quotes") {
			t.Errorf("%q is read as %q: %v", value, into.Note, err)
		}
	}
}

// TestSecretsAreNeverChanged: "" means that the file is refused.
func TestSecretsAreNeverChanged(t *testing.T) {
	wide := string(utf16Of("pä\r\n", binary.LittleEndian))
	for _, c := range []struct{ raw, password, secret string }{
		{"\ufeff pä\r\n", " pä\r\n", "pä"},
		{wide, "pä\r\n", "pä"},
		{wide + "\n", "", ""},
		{"p\xe4", "p\xe4", ""},
		{"\ufeffp\xe4", "p\xe4", ""},
		{"p\ufffd", "p\ufffd", "p\ufffd"},
		{"p\u200b\n", "p\u200b\n", ""},
		{"```\np\n```", "```\np\n```", ""},
		{"p", "p", "p"},
	} {
		if got, err := Decode([]byte(c.raw)); string(got) != c.password || (err != nil) != (c.password == "") {
			t.Errorf("the password %q is read as %q: %v", c.raw, got, err)
		}
		if got, err := Secret([]byte(c.raw)); string(got) != c.secret || (err != nil) != (c.secret == "") {
			t.Errorf("the secret %q is read as %q: %v", c.raw, got, err)
		}
	}
}

// FuzzText: what Text returns is text that it returns again as it is.
func FuzzText(f *testing.F) {
	f.Add([]byte(sample))
	f.Add(utf16Of(sample, binary.BigEndian))
	f.Fuzz(func(t *testing.T, raw []byte) {
		text, err := Text(raw)
		if err != nil || bytes.HasPrefix(text, []byte("\ufeff")) {
			return // a second mark is left to the caller
		}
		if again, err := Text(text); err != nil || !bytes.Equal(again, text) {
			t.Errorf("%q is read as %q, and that as %q: %v", raw, text, again, err)
		}
	})
}
