package userfile

import (
	"bytes"
	"io"
)

// Decode converts text to UTF-8 without a byte-order mark. Unlike Text it allows every character, as a password needs.
func Decode(raw []byte) ([]byte, error) {
	text, err := Stream(bytes.NewReader(raw))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(text)
}
