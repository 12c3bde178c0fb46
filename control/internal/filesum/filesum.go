// Package filesum finds damage in stored files.
//
// A small text file ends with a line that holds the CRC-32C of everything before it. Add appends the line, and Check
// verifies it. The line's wording is the caller's, so that the file stays valid JSON or PEM.
package filesum

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"math/bits"
)

// Damage reports that a file doesn't hold what was stored in it.
type Damage struct {
	Path   string
	Offset int64 // of the first byte that can't be trusted
	What   string
}

func (d *Damage) Error() string {
	return fmt.Sprintf("%s is damaged at byte %d: %s", d.Path, d.Offset, d.What)
}

// Add appends a line to a text. line is a format with one verb, for the checksum: %08x.
func Add(text []byte, line string) []byte {
	return fmt.Appendf(bytes.Clone(text), line, crc32.Checksum(text, table))
}

// Check returns the text without its line, or a *Damage.
func Check(path string, sealed []byte, line string) ([]byte, error) {
	size := len(fmt.Sprintf(line, 0))
	if len(sealed) < size {
		return nil, &Damage{path, int64(len(sealed)), "the file is truncated there"}
	}
	text, last := sealed[:len(sealed)-size], sealed[len(sealed)-size:]
	want := fmt.Appendf(nil, line, crc32.Checksum(text, table))
	if bytes.Equal(last, want) {
		return text, nil
	}
	if at, ok := changedBit(last, want); ok {
		return nil, &Damage{path, int64(len(text) + at), "a bit of the checksum has changed"}
	}
	if at, ok := search(text, last, line); ok {
		return nil, &Damage{path, int64(at), "a bit has changed there"}
	}
	return nil, &Damage{path, 0, fmt.Sprintf("its %d bytes don't match the checksum at their end", len(sealed))}
}

var table = crc32.MakeTable(crc32.Castagnoli)

// changedBit returns where two texts of equal length differ, if they differ in exactly one bit.
func changedBit(a, b []byte) (at int, found bool) {
	changed := 0
	for i := range a {
		if n := bits.OnesCount8(a[i] ^ b[i]); n > 0 {
			at = i
			changed += n
		}
	}
	return at, changed == 1
}

// searched is the longest text in which search looks for a changed bit: the time grows with the square of the length.
const searched = 4 << 10

// search finds the one bit of a text whose change explains why the text doesn't match its last line.
func search(text, last []byte, line string) (at int, found bool) {
	var stored uint32
	if _, err := fmt.Sscanf(string(last), line, &stored); err != nil || len(text) > searched {
		return 0, false
	}
	try := bytes.Clone(text)
	for i := range try {
		for bit := range 8 {
			try[i] ^= 1 << bit
			if crc32.Checksum(try, table) == stored {
				return i, true
			}
			try[i] ^= 1 << bit
		}
	}
	return 0, false
}
