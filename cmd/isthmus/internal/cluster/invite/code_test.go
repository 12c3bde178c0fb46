package invite

import (
	"reflect"
	"strings"
	"testing"
	"unicode/utf16"
)

var sample = Code{Addresses: []string{"control.example.com:7400"}, Pin: "sha256:" + strings.Repeat("ab", 32), Secret: []byte("0123456789\xfb\xef\xbe\xff\xff\xff")}

func wrapped(text, between string) string {
	return text[:9] + between + text[9:72] + between + text[72:len(text)-3] + between + text[len(text)-3:]
}

func TestLinesSurviveMailAndChat(t *testing.T) {
	line := sample.String()
	wide := []byte{0xff, 0xfe}
	for _, r := range utf16.Encode([]rune(line + "\r\n")) {
		wide = append(wide, byte(r), byte(r>>8))
	}
	for name, text := range map[string]string{
		"alone": line, "with words": "Hi. Please run `isthmus join " + line + "`. Thanks, Ada", "typographic quotes": "“" + line + "”",
		"wrapped": wrapped(line, "\r\n"), "quoted": "> > " + wrapped(line, "\n> > "), "quoted-printable": wrapped(line, "=\r\n"), "continued": wrapped(line, " \\\n  "),
		"invisible": "\uFEFF" + wrapped(line, "\u200b\u00ad"), "HTML": wrapped(line, "<br>&gt; "), "capital": "I" + line[1:], "UTF-16": string(wide),
	} {
		if got, err := Parse([]byte(text)); err != nil || !reflect.DeepEqual(got, sample) {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
}

func TestDamagedLinesAreNamed(t *testing.T) {
	line := sample.String()
	for n := len(prefix); n < len(line); n++ {
		for _, end := range []string{"", "...", "…"} {
			if _, err := Parse([]byte(line[:n] + end)); err == nil || !strings.Contains(err.Error(), "cut off") {
				t.Fatalf("cut at %d with %q: %v", n, end, err)
			}
		}
	}
	for says, text := range map[string]string{
		"is empty": " \r\n", "join < FILE": "invitation.txt",
		"damaged": line[:40] + line[44:], "beginning is missing": line[20:], "newer version": strings.Replace(line, "1.", "2.", 1), "control node": "isthmusnode1.x.y",
	} {
		if _, err := Parse([]byte(text)); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%v, want %q", err, says)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte("> " + wrapped(sample.String(), "\n> ")))
	f.Fuzz(func(t *testing.T, text []byte) {
		line, err := Parse(text)
		if err != nil {
			return
		}
		if again, err := Parse([]byte(line.String())); err != nil || !reflect.DeepEqual(again, line) {
			t.Errorf("%v becomes %v, %v", line, again, err)
		}
	})
}

func TestAccountsAsPeopleWriteThem(t *testing.T) {
	for text, want := range map[string]string{
		" 3333-3333-3333": "AWS 333333333333", "arn:aws:iam::033333333333:root": "AWS 033333333333", "Acme-Lab": "Google Cloud acme-lab",
		"{0B0F7A5C-3C1E-4D52-9A5E-6D3F0A1B2C3D}": "Azure 0b0f7a5c-3c1e-4d52-9a5e-6d3f0a1b2c3d", "33333333333": " ", "acme.example": " ",
	} {
		if got, err := ParseAccount(text); got.String() != want || (err != nil) != (want == " ") {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
}
