package userfile

import (
	"encoding/binary"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

// TestStream: marks and encodings that the input declares make no difference, and other bytes stay as they are.
func TestStream(t *testing.T) {
	for name, c := range map[string]struct{ raw, want string }{
		"UTF-8":                {sample, sample},
		"UTF-8 with a mark":    {"\ufeff" + sample, sample},
		"UTF-16 little endian": {string(utf16Of(sample, binary.LittleEndian)), sample},
		"UTF-16 big endian":    {string(utf16Of(sample, binary.BigEndian)), sample},
		"another encoding":     {"M\xfcller\n", "M\xfcller\n"},
		"bytes after a mark":   {"\ufeff\x00\xfc\xff", "\x00\xfc\xff"},
		"almost a mark":        {"\xef\xbbx", "\xef\xbbx"},
		"half of a mark":       {"\xff", "\xff"},
		"nothing":              {"", ""},
	} {
		for way, r := range map[string]io.Reader{"at once": strings.NewReader(c.raw), "bytes": iotest.OneByteReader(strings.NewReader(c.raw))} {
			stream, err := Stream(r)
			if err != nil {
				t.Fatalf("%s, %s: %v", name, way, err)
			}
			if got, err := io.ReadAll(stream); err != nil || string(got) != c.want {
				t.Errorf("%s, %s: %q, %v; want %q", name, way, got, err, c.want)
			}
		}
	}
}

// terminal is a terminal at which the user types Ctrl-D, and then more.
type terminal struct{ ended bool }

func (t *terminal) Read(p []byte) (int, error) {
	if t.ended {
		return copy(p, "more"), nil
	}
	t.ended = true
	return 0, io.EOF
}

func TestStreamEndsAtOnce(t *testing.T) {
	stream, err := Stream(&terminal{})
	if err != nil {
		t.Fatal(err)
	}
	if n, err := stream.Read(make([]byte, 8)); n != 0 || !errors.Is(err, io.EOF) {
		t.Errorf("%d bytes, %v", n, err)
	}
}

// TestStreamDoesNotWait: a short first line arrives before there is more.
func TestStreamDoesNotWait(t *testing.T) {
	r, w := io.Pipe()
	go func() { _, _ = w.Write([]byte("\n")) }()
	stream, err := Stream(r)
	if err != nil {
		t.Fatal(err)
	}
	if n, err := stream.Read(make([]byte, 8)); n != 1 || err != nil {
		t.Errorf("%d bytes, %v", n, err)
	}
}
