package avro

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strconv"
	"unicode/utf8"

	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
	"github.com/isthmusdata/isthmus/internal/schema/formats/jsontree"
)

var (
	errShort = errors.New("the record ends too early")
	errEmpty = errors.New("the record has too many values that take no bytes")
)

// Check says why the payload is not exactly one value of the type. It allocates only for an error.
func (s *Schema) Check(payload []byte) error {
	d := decoder{in: payload}
	return d.whole(s)
}

// ToJSON converts a payload to plain JSON.
func (s *Schema) ToJSON(payload []byte) ([]byte, error) {
	d := decoder{in: payload, prints: true}
	if err := d.whole(s); err != nil {
		return nil, err
	}
	return d.out, nil
}

type decoder struct {
	in, out []byte
	at      int
	steps   int // left. Nulls and empty records take no bytes, so the payload's length alone bounds nothing
	prints  bool

	vets  bool  // refuses a map with a key twice
	keys  int   // of all maps so far, if it vets
	doubt error // why only vetting has failed
}

func stepsFor(payload []byte) int { return 1024 + 16*len(payload) }

func (d *decoder) whole(s *Schema) error {
	d.steps = stepsFor(d.in)
	if err := d.value(s, 0); err != nil {
		return err
	}
	if d.at < len(d.in) {
		return fmt.Errorf("the record ends after %d of the %d bytes", d.at, len(d.in))
	}
	return nil
}

func (d *decoder) long() (int64, error) {
	if d.at < len(d.in) && d.in[d.at] < 0x80 { // most lengths and branches have one byte
		b := int64(d.in[d.at])
		d.at++
		return (b >> 1) ^ -(b & 1), nil
	}
	n, size := binary.Varint(d.in[d.at:])
	if size == 0 {
		return 0, errShort
	} else if size < 0 {
		return 0, errors.New("a number has more than 64 bits")
	}
	d.at += size
	return n, nil
}

func (d *decoder) take(n int64) ([]byte, error) {
	if n < 0 {
		return nil, errors.New("a length is negative")
	} else if n > int64(len(d.in)-d.at) {
		return nil, errShort
	}
	d.at += int(n)
	return d.in[d.at-int(n) : d.at], nil
}

func (d *decoder) emit(text string) {
	if d.prints {
		d.out = append(d.out, text...)
	}
}

func (d *decoder) value(s *Schema, depth int) error {
	if d.steps--; d.steps < 0 {
		return errEmpty
	} else if len(d.out) > bounded.MaxOutput {
		return bounded.ErrLarge
	}
	switch s.kind {
	case kindNull:
		d.emit("null")
		return nil
	case kindString:
		_, err := d.text()
		return err
	case kindBoolean:
		return d.bytes(s, 1)
	case kindFloat:
		return d.bytes(s, 4)
	case kindDouble:
		return d.bytes(s, 8)
	case kindFixed:
		return d.bytes(s, int64(s.size))
	case kindRecord, kindArray, kindMap:
		if depth == bounded.MaxDepth {
			return bounded.ErrDeep
		} else if s.kind == kindRecord {
			return d.record(s, depth+1)
		}
		return d.blocks(s, depth+1)
	}
	switch n, err := d.long(); {
	case err != nil:
		return err
	case s.kind == kindBytes:
		return d.bytes(s, n)
	case s.kind == kindInt && n != int64(int32(n)):
		return errors.New("an int has more than 32 bits")
	case s.kind >= kindEnum && uint64(n) >= uint64(len(s.branches)+len(s.symbols)):
		return fmt.Errorf("%s has no choice with the number %d", s.name, n)
	case s.kind == kindUnion:
		return d.value(s.branches[n], depth)
	case d.prints && s.kind == kindEnum:
		d.out = jsontree.AppendString(d.out, s.symbols[n])
	case d.prints:
		d.out = s.clock.format(d.out, n)
	}
	return nil
}

func (d *decoder) sized() ([]byte, error) {
	n, err := d.long()
	if err != nil {
		return nil, err
	}
	return d.take(n)
}

func (d *decoder) text() ([]byte, error) {
	b, err := d.sized()
	if !utf8.Valid(b) {
		return nil, errors.New("a string is not UTF-8")
	}
	if d.prints {
		d.out = jsontree.AppendString(d.out, string(b))
	}
	return b, err
}

func (d *decoder) bytes(s *Schema, n int64) error {
	b, err := d.take(n)
	switch {
	case err != nil:
	case s.kind == kindBoolean && b[0] > 1:
		err = errors.New("a boolean is neither 0 nor 1")
	case s.precision > 0 && n == 0:
		err = errors.New("a decimal has no bytes")
	case !d.prints:
	case s.kind == kindBoolean:
		d.out = strconv.AppendBool(d.out, b[0] == 1)
	case s.kind == kindFloat:
		d.out = jsontree.AppendFloat(d.out, float64(math.Float32frombits(binary.LittleEndian.Uint32(b))), 32)
	case s.kind == kindDouble:
		d.out = jsontree.AppendFloat(d.out, math.Float64frombits(binary.LittleEndian.Uint64(b)), 64)
	case s.precision > 0:
		d.out, err = jsontree.AppendDecimal(d.out, b, s.scale)
	default:
		d.out = jsontree.AppendBytes(d.out, b)
	}
	return err
}

func (d *decoder) record(s *Schema, depth int) error {
	d.emit("{")
	for i := range s.fields {
		f := &s.fields[i]
		if d.prints {
			d.out = jsontree.AppendKey(d.out, f.name)
		}
		if err := d.value(f.schema, depth); err != nil {
			return bounded.At(f.name, err)
		}
	}
	d.emit("}")
	return nil
}

func (d *decoder) blocks(s *Schema, depth int) error {
	brackets := "[]"
	if s.kind == kindMap {
		brackets = "{}"
	}
	d.emit(brackets[:1])
	var keys map[string]bool
	if d.vets && s.kind == kindMap {
		keys = map[string]bool{}
	}
	for i := 0; ; {
		count, err := d.long()
		sized, size := count < 0, int64(0)
		if sized {
			count = -count
			size, err = d.long()
		}
		if err != nil || count == 0 {
			d.emit(brackets[1:])
			return err
		}
		from := d.at
		for range uint64(count) {
			if err := d.item(s, keys, depth); err != nil {
				return bounded.AtIndex(i, err)
			}
			i++
		}
		if sized && int64(d.at-from) != size { // a reader that skips the block would go astray
			return fmt.Errorf("a block of %d bytes states %d", d.at-from, size)
		}
	}
}

func (d *decoder) item(s *Schema, keys map[string]bool, depth int) error {
	if d.prints {
		d.out = jsontree.Comma(d.out)
	}
	if s.kind == kindMap {
		key, err := d.text()
		if err != nil {
			return err
		}
		if d.vets {
			if d.doubt = bounded.NoteKey(keys, string(key), &d.keys); d.doubt != nil {
				return d.doubt
			}
		}
		d.emit(":")
	}
	return d.value(s.item, depth)
}
