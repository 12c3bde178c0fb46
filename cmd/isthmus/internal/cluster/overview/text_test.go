package overview

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// TestLiveFitsEveryTerminal: whatever the size, no line is too long and there are not too many.
func TestLiveFitsEveryTerminal(t *testing.T) {
	reports := []*Report{healthy().report(t), huge().report(t), (&cluster{}).report(t)}
	rapid.Check(t, func(t *rapid.T) {
		width, height := rapid.IntRange(1, 200).Draw(t, "width"), rapid.IntRange(1, 70).Draw(t, "height")
		v := View{Sort: rapid.SampledFrom([]Sort{SortTotal, SortIn, SortOut, SortName}).Draw(t, "sort"), Only: rapid.SampledFrom([]byte{0, 'g', 'a', 't', 'c'}).Draw(t, "only")}
		fault := rapid.SampledFrom([]error{nil, errors.New("no\nanswer")}).Draw(t, "fault")
		lines := strings.Split(strings.TrimSuffix(rapid.SampledFrom(reports).Draw(t, "report").Live(v, fault, width, height), "\n"), "\n")
		if len(lines) > height {
			t.Fatalf("%d lines in a terminal of %dx%d", len(lines), width, height)
		}
		for _, line := range lines {
			if widthOf(line) > width {
				t.Fatalf("%d columns in a terminal of %dx%d: %q", widthOf(line), width, height, line)
			}
		}
	})
}

// TestTextsFit: shortened texts keep to the width, and printable ones have nothing that a terminal interprets.
func TestTextsFit(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s, most := printable.Line(rapid.String().Draw(t, "text")), rapid.IntRange(1, 30).Draw(t, "width")
		if printable.Line(s) != s {
			t.Fatalf("%q is not printable", s)
		}
		if widthOf(fit(s, most)) > most || widthOf(cut(s, most)) > most {
			t.Fatalf("%q in %d columns: %q, %q", s, most, fit(s, most), cut(s, most))
		}
		if lines := wrap(s, most, 3); len(lines) > 3 || !slices.Equal(strings.Fields(strings.Join(lines, " ")), strings.Fields(s)) {
			t.Fatalf("%q in %d columns: %q", s, most, lines)
		}
	})
}

func TestFormats(t *testing.T) {
	for got, want := range map[string]string{
		printable.Line("a\x1b[2J\xff\u202e"): `a\x1b[2J\xff\u202e`, printable.Line("日本 é"): "日本 é",
		fit("orders-eu-west-1", 9): "orde…st-1", fit("日本語日本語", 7): "日本…語", cut("日本語", 4): "日…",
		Size(1023): "1023 B", Size(1024): "1.0 KiB", Size(10<<20 - 1): "10 MiB", Size(1000 << 20): "1000 MiB", Size(1 << 30): "1.0 GiB",
		Size(1 << 40): "1.0 TiB", Size(1 << 62): "4.0 EiB", Size(-2048): "-2.0 KiB",
		argument("a b'c"): `'a b'\''c'`, argument(""): "''", argument("-x"): "-- -x",
	} {
		if got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestOptionsAcceptPrintedDurations(t *testing.T) {
	for _, text := range []string{"0s", "500ms", "1.5s", "59s", "1m", "1m05s", "59m59s", "25h", "1h30m", "2d12h", "7d", "100d"} {
		if d, err := units.ParseDuration(text); err != nil || Duration(d) != text {
			t.Errorf("%s is printed as %s: %v", text, Duration(d), err)
		}
	}
}

func TestObjectsThatAreHiddenAreNotCountedAsNone(t *testing.T) {
	r := Report{Topics: 1, Partitions: 1, StoredBytes: 516 << 10}
	if got, want := r.summary()[1], "records  1 topic with 1 partition, 516 KiB"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
