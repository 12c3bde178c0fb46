package userfile

import (
	"bufio"
	"errors"
	"io"

	"golang.org/x/text/encoding/unicode"
)

// Stream is like Text for input of any length, which is read as it arrives. It removes a byte-order mark and converts
// UTF-16, which it recognises by that mark. It leaves everything else as it is. It returns once there is a first byte.
func Stream(r io.Reader) (io.Reader, error) {
	buffered := bufio.NewReader(r)
	// Only the first byte of a mark justifies waiting for the second: a short line at a terminal must not wait for more.
	first, err := buffered.Peek(1)
	if err != nil {
		return buffered, ignoreEOF(err)
	}
	mark := map[byte]string{0xff: "\xff\xfe", 0xfe: "\xfe\xff", 0xef: "\xef\xbb\xbf"}[first[0]]
	if mark == "" {
		return buffered, nil
	}
	begin, err := buffered.Peek(len(mark))
	if err != nil || string(begin) != mark {
		return buffered, ignoreEOF(err)
	}
	if _, err := buffered.Discard(len(mark)); err != nil {
		return nil, err
	}
	switch first[0] {
	case 0xff:
		return unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewDecoder().Reader(buffered), nil
	case 0xfe:
		return unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM).NewDecoder().Reader(buffered), nil
	}
	return buffered, nil
}

func ignoreEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}
