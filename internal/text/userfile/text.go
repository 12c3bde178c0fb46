package userfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

// decoder removes a byte-order mark, and converts UTF-16 that has one. All other input keeps its bytes, even if they are not UTF-8.
func decoder() transform.Transformer { return unicode.BOMOverride(transform.Nop) }

// Stream is like Decode for input of any length, which is read as it arrives. It returns once there is a first byte.
func Stream(r io.Reader) (io.Reader, error) {
	buffered := bufio.NewReader(r)
	first, err := buffered.Peek(1)
	switch {
	case errors.Is(err, io.EOF): // a terminal reports the end only once
		return strings.NewReader(""), nil
	case err != nil:
		return nil, err
	case first[0] < 0xef: // no mark begins so, and the decoder would hold back a short line until it has three bytes
		return buffered, nil
	}
	return transform.NewReader(buffered, decoder()), nil
}

// Decode converts text to UTF-8 without a byte-order mark. Unlike Text it allows every byte, as a password needs.
func Decode(raw []byte) ([]byte, error) {
	text, _, err := transform.Bytes(decoder(), raw)
	if replaced := []byte("\ufffd"); bytes.HasSuffix(text, replaced) && !bytes.HasSuffix(raw, replaced) {
		return nil, errors.New("it begins like UTF-16, but ends in the middle of a character: save it as UTF-8")
	}
	return text, err
}

// Text is like Decode, but the result must be text in UTF-8.
func Text(raw []byte) ([]byte, error) {
	text, err := Decode(raw)
	if err != nil {
		return nil, err
	}
	if bytes.IndexByte(text, 0) >= 0 {
		return nil, errors.New("it contains zero bytes, so it is not text, or it is UTF-16 without a byte-order mark: save it as UTF-8")
	}
	for i, line := range bytes.Split(text, []byte("\n")) {
		if !utf8.Valid(line) {
			return nil, fmt.Errorf("line %d is not in UTF-8: the file was saved in another encoding, such as Windows-1252 (ANSI): save it as UTF-8", i+1)
		}
	}
	return text, nil
}

// beyondASCII matches how package json reports such a character: as it is, as an escape, or only its first byte.
var beyondASCII = lazyregexp.New(`invalid character '(\\u|\\x[89a-f]|[^[:ascii:]])`)

// ExplainJSON rewords a syntax error about a character beyond ASCII, which people can't tell from the one that they meant.
func ExplainJSON(err error) error {
	if !beyondASCII.MatchString(err.Error()) {
		return err
	}
	return errors.New(`it has typographic quotes, a non-breaking or invisible space, or other text that is not between straight quotes (")`)
}

// zeroWidth are spaces that nobody sees, and that TrimSpace leaves.
const zeroWidth = "\u200b\u2060"

// Secret is like Text for a token or a key, and removes the spaces around it. No parser would notice what was pasted with it.
func Secret(raw []byte) ([]byte, error) {
	text, err := Text(raw)
	text = bytes.TrimSpace(text)
	if bytes.HasPrefix(text, []byte("```")) {
		return nil, errors.New("``` marks code in Markdown and doesn't belong in the file: delete it")
	}
	if len(bytes.Trim(text, zeroWidth)) < len(text) {
		return nil, errors.New("it begins or ends with an invisible space, which web pages insert: delete that")
	}
	return text, err
}
