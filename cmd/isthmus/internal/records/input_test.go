package records

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/twmb/franz-go/pkg/kgo"
)

// readAll returns the records of an input, each as "LINE KEY=VALUE", and its error.
func readAll(i Input, text io.Reader, most int) (string, error) {
	next, err := i.open(text, most)
	var all []string
	for err == nil {
		var record *kgo.Record
		var line int64
		if record, line, err = next(); err == nil {
			all = append(all, fmt.Sprintf("%d %s=%s", line, show(record.Key), show(record.Value)))
		} else if !errors.Is(err, io.EOF) {
			err = fmt.Errorf("%d: %w", line, err)
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return strings.Join(all, "|"), err
}

func show(text []byte) string {
	if text == nil {
		return "null"
	}
	return fmt.Sprintf("%q", text)
}

func TestInput(t *testing.T) {
	text := Input{Format: "text"}
	keyed := Input{Format: "text", KeySeparator: ":"}
	file := Input{Format: "text", File: "a.JSON"}
	for _, c := range []struct {
		name  string
		input Input
		raw   string
		want  string
		fault string
	}{
		{"lines", text, "a\nb\n", `1 null="a"|2 null="b"`, ""},
		{"no newline at the end", text, "a\nb", `1 null="a"|2 null="b"`, ""},
		{"empty lines are records", text, "\n\na\n", `1 null=""|2 null=""|3 null="a"`, ""},
		{"nothing", text, "", "", ""},
		{"Windows", text, "\ufeffa\r\nb\r\n", `1 null="a"|2 null="b"`, ""},
		{"UTF-16", text, "\xff\xfea\x00\r\x00\n\x00\xfc\x00", `1 null="a"|2 null="ü"`, ""},
		{"keys", keyed, "k:v:w\n:\n", `1 "k"="v:w"|2 ""=""`, ""},
		{"a line without a key", keyed, "k:v\nv\n", `1 "k"="v"`, `2: it has no ":"`},
		{"blank lines between keys", keyed, "\nk:v\n \t\nk:w\n\n", `2 "k"="v"|4 "k"="w"`, ""},
		{"blank lines from Windows", keyed, "\ufeff\r\nk:v\r\n\r\nv\r\n", `2 "k"="v"`, `4: it has no ":"`},
		{"a blank line is no tombstone", Input{Format: "text", KeySeparator: ":", Tombstones: true}, "\n", "", ""},
		{"a separator alone is a record", Input{Format: "text", KeySeparator: "\t"}, "\t\n\n", `1 ""=""`, ""},
		{"a newline after the last delimiter", Input{Format: "text", KeySeparator: ":", Delimiter: ";"}, "k:v;\r\n", `1 "k"="v"`, ""},
		{"blank lines with a key field", Input{Format: "text", KeyField: &Field{}}, "\r\n{}\r\n \n", `2 null="{}"`, ""},
		{"blank lines with a key field and a template", Input{Format: `%v\n`, KeyField: &Field{}}, "{}\n\r\n", `1 null="{}"`, ""},
		{"empty lines with a template", Input{Format: `%k %v\n`}, "\nk v\n\r\n\n\rk w\n\n", `1 "k"="v"|2 "\rk"="w"`, ""},
		{"empty lines with a template for Windows", Input{Format: `%k\t%v\r\n`}, "k\tv\r\n\r\nk\tw\r\n\r\n", `1 "k"="v"|2 "k"="w"`, ""},
		{"empty lines that fit a template", Input{Format: `%k\n%v\n`}, "\nv\n", `1 null="v"`, ""},
		{"a size that looks like an empty line", Input{Format: `%V{byte}%v\n`}, "\n0123456789\n", `1 null="0123456789"`, ""},
		{"tombstones", Input{Format: "text", KeySeparator: ":", Tombstones: true}, "k:\nk:v\n", `1 "k"=null|2 "k"="v"`, ""},
		{"a delimiter keeps all other bytes", Input{Format: "text", Delimiter: "\x00"}, "\ufeffa\r\n\x00b", `1 null="\ufeffa\r\n"|2 null="b"`, ""},
		{"a long delimiter", Input{Format: "text", Delimiter: "--\n"}, "a-\n--\nb\n--\n", `1 null="a-\n"|2 null="b\n"`, ""},
		{"the largest line", text, "0123456789\r\nb", `1 null="0123456789"|2 null="b"`, ""},
		{"a line that is too large", text, "a\n01234567890\n", `1 null="a"`, "2: the record is larger than 10B"},
		{"JSON lines", Input{Format: "json"}, "{\"value\":\"a\"}\n\n{\"value\":\n\"b\"}\n", `1 null="a"|3 null="b"`, ""},
		{"JSON from Windows", Input{Format: "json"}, "\ufeff{\"value\":\"a\"}\r\n", `1 null="a"`, ""},
		{"JSON with a fault", Input{Format: "json"}, "{\"value\":\"a\"}\n{\"value\":\"b\"}\n{\"value\" \"c\"}\n", `1 null="a"|2 null="b"`, "3: it is not JSON"},
		{"JSON with a wrong field", Input{Format: "json"}, "\n\n{\"v\":1}", "", "3: unknown field"},
		{"JSON that ends early", Input{Format: "json"}, "{\"value\":\"a\"}\n{", `1 null="a"`, "2: the input ends inside"},
		{"JSON that is too large", Input{Format: "json"}, "{\"value\":\"a\"}\r\n" + `{"value":"01234567890"}`, `1 null="a"`, "2: the record is larger"},
		{"an indented array", file, "[\n {\n  \"b\": 1.0\n },\n \"x y\", null\n]\n", `2 null="{\"b\":1.0}"|5 null="\"x y\""|5 null="null"`, ""},
		{"an array from Windows", file, "\ufeff\r\n[[1,\r\n2],\r\n1e400]\r\n", `2 null="[1,2]"|4 null="1e400"`, ""},
		{"an array in UTF-16", file, "\xff\xfe[\x001\x00]\x00", `1 null="1"`, ""},
		{"spaces and escapes in indented strings", file, "[[\"\\\\\",\n\" \"], [\n\"\\\" \" ]]", `1 null="[\"\\\\\",\" \"]"|2 null="[\"\\\" \"]"`, ""},
		{"an empty array", file, " [ ] ", "", ""},
		{"an empty file", file, "\n", "", ""},
		{"indented values", file, "{\n \"b\": 1\n}{}\n", `1 null="{\"b\":1}"|3 null="{}"`, ""},
		{"JSON Lines keep their bytes", file, "{\"b\": 1}\r\n\n[1, 2]\n", `1 null="{\"b\": 1}"|3 null="[1, 2]"`, ""},
		{"several arrays", file, "[1]\n[2]\n", `1 null="1"`, "2: more follows the file's array"},
		{"an array that ends early", file, "[1,\n2\n", `1 null="1"|2 null="2"`, "the input ends inside"},
		{"an array that ends after a comma", file, "[1,", `1 null="1"`, "the input ends inside"},
		{"a comma too many", file, "[1,\n]", `1 null="1"`, "2: it is not JSON"},
		{"a missing comma", file, "[1\n\n{\n\nx}]", `1 null="1"`, "3: it is not JSON"},
		{"a fault inside an element", file, "[\n\n\n1,\n{\n\nx}]", `4 null="1"`, "7: it is not JSON"},
		{"a bracket too many", file, "[1]\n]", `1 null="1"`, "2: it is not JSON"},
		{"dates", file, "2026-12-31\n", `1 null="2026"`, "1: it is not JSON"},
		{"JSON in another encoding", file, "[\"\xfc\"]", "", "1: it is not UTF-8"},
		{"typographic quotes", file, "[\n“a”]", "", "2: it is not JSON: it has typographic quotes"},
		{"a non-breaking space", file, "[1,\u00a02]", `1 null="1"`, "a non-breaking"},
		{"an element that is too large", file, `["0123456789"]`, "", "1: the record is larger"},
		{"an array of records", Input{Format: "json", FormatGiven: true, File: "a.json"}, `[{"key":"k","value":"v"}]`, `1 "k"="v"`, ""},
		{"a JSON file as text", Input{Format: "text", FormatGiven: true, File: "a.json"}, "[1]\n[2]", `1 null="[1]"|2 null="[2]"`, ""},
		{"a JSON file with keys", Input{Format: "text", KeySeparator: ":", File: "a.json"}, "k:{}", `1 "k"="{}"`, ""},
		{"an array under another name", Input{Format: "text", File: "a.jsonl"}, "[1,2]", `1 null="[1,2]"`, ""},
		{"bytes after a mark", text, "\ufeff\xfc\x00\n", `1 null="\xfc\x00"`, ""},
		{"a template", Input{Format: `%k %v\n`}, "k v\nk w", `1 "k"="v"|2 "k"="w"`, ""},
		{"a template with sizes", Input{Format: `%V{big16}%v`}, "\x00\x02\r\n\x00\x00", `1 null="\r\n"|2 null=""`, ""},
		{"a template that ends early", Input{Format: `%k %v\n`}, "k v\nk", `1 "k"="v"`, "2: the input ends before"},
	} {
		for way, r := range map[string]io.Reader{"at once": strings.NewReader(c.raw), "bytes": iotest.OneByteReader(strings.NewReader(c.raw))} {
			got, err := readAll(c.input, r, 10)
			if got != c.want || (err == nil) != (c.fault == "") || (err != nil && !strings.Contains(err.Error(), c.fault)) {
				t.Errorf("%s, %s: %s, %v; want %s, %q", c.name, way, got, err, c.want, c.fault)
			}
		}
	}
}

// sevens is an endless input without a newline. It fails the test if more than a little is read.
type sevens struct{ read int }

func (e *sevens) Read(p []byte) (int, error) {
	if e.read += len(p); e.read > 4<<20 {
		return 0, errors.New("read too far")
	}
	for i := range p {
		p[i] = '7'
	}
	return len(p), nil
}

// TestHugeRecordsAreRefusedEarly: no format reads an endless record to its end.
func TestHugeRecordsAreRefusedEarly(t *testing.T) {
	for _, c := range []struct{ format, begin string }{{"text", ""}, {"json", `{"value":"`}, {`%v\n`, ""}, {`%V{big64}%v`, "\x00\x00\x01\x00\x00\x00\x00\x00"}} {
		_, err := readAll(Input{Format: c.format}, io.MultiReader(strings.NewReader(c.begin), &sevens{}), 100_000)
		if !errors.As(err, new(tooLarge)) {
			t.Errorf("%s: %v", c.format, err)
		}
	}
}

func TestInputOptionsThatDoNotFit(t *testing.T) {
	for want, i := range map[string]Input{
		"not an input format": {Format: "avro"}, "--key-separator is for text": {Format: "json", KeySeparator: ":"},
		"--delimiter is for text": {Format: "%v", Delimiter: ":"}, "%k key": {Format: "%s"},
		"a.CSV is CSV": {Format: "text", File: "a.CSV"},
	} {
		if err := i.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", i, err, want)
		}
	}
}
