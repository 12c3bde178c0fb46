package printable

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
)

func TestLine(t *testing.T) {
	for in, want := range map[string]string{
		"":                       "",
		`Zürich 東京 "a\b" �`:      `Zürich 東京 "a\b" �`,
		"\x1b[2Ja\rb\x07":        `\x1b[2Ja\rb\a`,
		"a\tb\nc":                `a\tb\nc`,
		"\u009b2J\x9b\x7f":       `\u009b2J\x9b\x7f`,
		"\u202eab\u2066c\u2028.": `\u202eab\u2066c\u2028.`,
	} {
		if got := Line(in); got != want {
			t.Errorf("%q: got %s, want %s", in, got, want)
		}
	}
}

func TestJSONKeepsItsValues(t *testing.T) {
	const value = "ü\x1b\n\x7f\u009b\u202e\U000e0041"
	var out strings.Builder
	if err := json.NewEncoder(Writer{To: &out, JSON: true}).Encode(value); err != nil {
		t.Fatal(err)
	}
	if want := `"ü\u001b\n\u007f\u009b\u202e\udb40\udc41"` + "\n"; out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}
	var back string
	if err := json.Unmarshal([]byte(out.String()), &back); err != nil || back != value {
		t.Errorf("read back: %q, %v", back, err)
	}
}

func TestErrorKeepsItsCauseAndLines(t *testing.T) {
	err := Error(errors.Join(fmt.Errorf("\x1b[2J: %w", io.EOF), io.ErrClosedPipe))
	if want := `\x1b[2J: EOF` + "\n" + io.ErrClosedPipe.Error(); err.Error() != want || !errors.Is(err, io.EOF) {
		t.Errorf("got %q, want %q", err, want)
	}
}
