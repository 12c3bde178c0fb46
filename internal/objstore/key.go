package objstore

import (
	"errors"
	"fmt"
	"hash/crc32"
	"strings"
	"unicode/utf8"
)

const (
	maxKey     = 1024 // bytes, the limit of S3
	maxElement = 255  // bytes, the limit of file systems
)

// CheckKey reports why some store can't have an object under key. A key has names separated by single slashes, in
// printable UTF-8. No name is "." or "..". The first one doesn't begin with a dot, because file stores keep temporary
// files there. A valid key can't point outside of its folder or prefix.
func CheckKey(key string) error {
	switch {
	case key == "":
		return errors.New("key is empty")
	case len(key) > maxKey:
		return fmt.Errorf("key has %d bytes, more than %d", len(key), maxKey)
	case key[0] == '.':
		return errors.New("key begins with a dot")
	}
	if err := checkText(key); err != nil {
		return fmt.Errorf("key %w", err)
	}
	for element := range strings.SplitSeq(key, "/") {
		switch {
		case element == "":
			return errors.New("key has an empty name between slashes, or begins or ends with one")
		case element == "." || element == "..":
			return fmt.Errorf("key has a name %q", element)
		case len(element) > maxElement:
			return fmt.Errorf("key has a name of %d bytes, more than %d", len(element), maxElement)
		}
	}
	return nil
}

// checkText refuses characters that some store, or S3's XML, doesn't support.
func checkText(s string) error {
	if !utf8.ValidString(s) {
		return errors.New("is not UTF-8")
	}
	for _, r := range s {
		if r < ' ' || r == 0x7f || r == '\\' || r == 0xfffe || r == 0xffff {
			return fmt.Errorf("contains %q", r)
		}
	}
	return nil
}

// CheckRange reports why a range can't be valid for any object.
func CheckRange(position, length int64) error {
	switch {
	case position < 0:
		return fmt.Errorf("range begins at %d", position)
	case length == 0:
		return errors.New("range has no bytes")
	case length > MaxWhole:
		return fmt.Errorf("range has %d bytes, more than %d", length, MaxWhole)
	}
	return nil
}

// ClipRange returns the number of bytes to read from an object of size bytes, or an error if the range is invalid for
// it.
func ClipRange(position, length, size int64) (int64, error) {
	if length < 0 {
		switch {
		case position > size || (position == size && size > 0):
			return 0, fmt.Errorf("%w: the range begins at %d, but it has %d bytes", ErrShort, position, size)
		case size-position > MaxWhole:
			return 0, fmt.Errorf("rest of the object has %d bytes, more than %d", size-position, MaxWhole)
		}
		return size - position, nil
	}
	if position > size || length > size-position {
		return 0, fmt.Errorf("%w: range %d+%d reaches past its %d bytes", ErrShort, position, length, size)
	}
	return length, nil
}

// CheckList reports why the arguments of List are invalid.
func CheckList(prefix, after string, limit int) error {
	if limit <= 0 {
		return fmt.Errorf("page size %d is not above 0", limit)
	}
	for _, s := range []string{prefix, after} {
		if len(s) > maxKey {
			return fmt.Errorf("the prefix or start has %d bytes, the limit is %d", len(s), maxKey)
		}
		if err := checkText(s); err != nil {
			return fmt.Errorf("prefix or start %w", err)
		}
	}
	return nil
}

// Parts checks the rules of a multipart upload. The zero value is an upload without parts.
type Parts struct {
	Count int
	Size  int64 // bytes of all parts
	last  int64
}

// Add adds a part of size bytes, or reports why the rules forbid it.
func (p *Parts) Add(size int64) error {
	switch {
	case p.Count == MaxParts:
		return fmt.Errorf("upload has %d parts already", MaxParts)
	case p.Count > 0 && p.last < MinPart:
		return fmt.Errorf("part %d has %d bytes, and all but the last need %d", p.Count, p.last, MinPart)
	case size == 0:
		return errors.New("part has no bytes")
	}
	p.Count, p.Size, p.last = p.Count+1, p.Size+size, size
	return nil
}

// Castagnoli is the table for all checksums of this package.
var Castagnoli = crc32.MakeTable(crc32.Castagnoli)

// ErrUploadOver is the cause if a multipart upload is used after its end.
var ErrUploadOver = errors.New("the upload was already completed or aborted")

// CheckSum compares the checksum of a body with the given one.
func CheckSum(got, want uint32) error {
	if got != want {
		return fmt.Errorf("the body has checksum %08x, but %08x was given", got, want)
	}
	return nil
}

// Size is the total length of the buffers, in bytes.
func Size(body [][]byte) (n int64) {
	for _, b := range body {
		n += int64(len(b))
	}
	return n
}

// Sum is the CRC-32C of the buffers, one after another.
func Sum(body [][]byte) (crc uint32) {
	for _, b := range body {
		crc = crc32.Update(crc, Castagnoli, b)
	}
	return crc
}
