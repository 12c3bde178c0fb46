package columns

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/twmb/avro"

	spec "github.com/isthmusdata/isthmus/internal/schema/formats/avro"
	"github.com/isthmusdata/isthmus/internal/table/arena"
)

// Each datum takes memory, and a record takes no byte of its own in Avro. So a short value could use up a worker's memory. A value may have
// baseData fields and items, dataPerByte more for each of its bytes, and at most maxItems.
const (
	baseData    = 1000
	dataPerByte = 16
	// textPerDatum is how many bytes of text count as one more datum.
	textPerDatum = 100
)

var errTooManyData = errors.New("the value has too many fields and items")

// allowance is how many data may still come.
type allowance int64

func allowanceFor(base int64, body []byte) allowance {
	return allowance(min(base+dataPerByte*int64(len(body)), maxItems))
}

func (a *allowance) take(n int64) bool {
	*a -= allowance(n)
	return *a >= 0
}

// A table takes the values that twmb/avro takes, which are more than filters do. These are its limits.
const (
	maxAvroLevels = 1000     // of records, arrays and maps
	maxUnscaled   = 32 << 10 // bytes of a decimal
	maxScale      = 1 << 14
)

// maxAvroDepth is where counting ends. It includes unions.
const maxAvroDepth = 5 * maxAvroLevels

// avroReader turns a value into nodes.
type avroReader struct {
	in     spec.Reader
	nodes  *arena.Arena[node]
	left   allowance
	levels int
	// damaged is set for a fault after which the value can still be counted.
	damaged bool
}

// read fills a node from a value without its header.
func (s *avroSchema) read(nodes *arena.Arena[node], body []byte, v *node) error {
	r := avroReader{in: spec.NewReader(body), nodes: nodes, left: allowanceFor(baseData, body)}
	switch whole := r.datum(s.root, v, 0); {
	case r.left < 0:
		return errTooManyData
	case !whole || r.damaged: // the library has the words for it, and by now it is known not to need much memory
		_, err := s.Decode(body, new(any), avro.AliasInput())
		return cmp.Or(err, errors.New("it is damaged"))
	case r.in.Left() > 0:
		return fmt.Errorf("%d bytes are left over", r.in.Left())
	}
	return nil
}

// datum returns false if it can't get past the datum, or if that is too large.
func (r *avroReader) datum(t *avroType, v *node, depth int) bool {
	// The type's name counts because each row has the name of its record.
	if depth > maxAvroDepth || !r.left.take(t.text/textPerDatum+int64(len(t.name)/textPerDatum)) {
		return false
	}
	switch t.kind {
	case "record", "array", "map":
		r.levels++
		r.damaged, v.kind = r.damaged || r.levels > maxAvroLevels, nestedNode
		ok := r.parts(t, v, depth+1)
		r.levels--
		return ok
	case "union":
		i, ok := r.int()
		v.branch = int32(i)
		return ok && 0 <= i && i < int64(len(t.byIndex)) && r.datum(t.byIndex[i].avroType, v, depth+1)
	case "int", "enum":
		n, ok := r.int()
		r.number(t, v, n)
		return ok
	case "long":
		n, err := r.in.Long()
		r.number(t, v, n)
		return err == nil
	case "string", "bytes":
		if t.scaled && !r.countScale() {
			return false
		}
		b, err := r.in.Sized()
		r.content(t, v, b)
		return err == nil
	}
	b, err := r.in.Fixed(t.size)
	if err == nil {
		r.content(t, v, b)
	}
	return err == nil
}

// int reads a number of 32 bits.
func (r *avroReader) int() (int64, bool) {
	before := r.in.Left()
	n, err := r.in.Long()
	r.damaged = r.damaged || n != int64(int32(n)) || before-r.in.Left() > binary.MaxVarintLen32
	return n, err == nil
}

func (r *avroReader) number(t *avroType, v *node, n int64) {
	switch v.kind, v.n = t.holds, n; t.holds {
	case stringNode:
		if r.damaged = r.damaged || n < 0 || n >= int64(len(t.symbols)); !r.damaged {
			v.text = t.symbols[n]
		}
	case timeNode:
		at := t.clock(n)
		v.n, v.nanos = at.Unix(), int32(at.Nanosecond())
	case timeOfDayNode:
		const most = math.MaxInt64 / int64(time.Microsecond)
		r.damaged, v.n = r.damaged || n < -most || n > most, t.clock(n).UnixNano()
	default:
	}
}

func (r *avroReader) content(t *avroType, v *node, b []byte) {
	switch v.kind = t.holds; t.holds {
	case boolNode:
		v.n = int64(b[0]) // only 1 is true, as in Java
	case floatNode:
		v.n = int64(math.Float64bits(float64(math.Float32frombits(binary.LittleEndian.Uint32(b)))))
	case doubleNode:
		v.n = int64(binary.LittleEndian.Uint64(b))
	case decimalNode:
		r.decimal(t, v, b)
	default:
		v.text = shared(b)
	}
}

// countScale counts the zeros that the next decimal has as text.
func (r *avroReader) countScale() bool {
	ahead := r.in
	_, _ = ahead.Long() // decimal finds the faults
	_, _ = ahead.Sized()
	scale, _ := ahead.Long()
	return r.left.take(max(scale/textPerDatum, -(scale / textPerDatum)))
}

func (r *avroReader) decimal(t *avroType, v *node, b []byte) {
	if v.n = t.scale; t.scaled {
		in := spec.NewReader(b)
		digits, first := in.Sized()
		scale, second := in.Long()
		r.damaged = r.damaged || first != nil || second != nil || in.Left() > 0 || scale < -maxScale || scale > maxScale
		b, v.n = digits, scale
	}
	for len(b) > maxUnscaled && int8(b[0]) == int8(b[1])>>7 { // it only repeats the sign
		b = b[1:]
	}
	r.damaged, v.text = r.damaged || len(b) > maxUnscaled, shared(b)
}

func (r *avroReader) parts(t *avroType, v *node, depth int) bool {
	if t.item != nil {
		return r.items(t, v, depth)
	}
	if !r.left.take(int64(len(t.fields))) {
		return false
	}
	v.parts = r.nodes.Take(len(t.fields))
	for i := range t.fields {
		if !r.datum(t.fields[i].avroType, &v.parts[i], depth) {
			return false
		}
	}
	return true
}

func (r *avroReader) items(t *avroType, v *node, depth int) bool {
	for isMap := t.kind == "map"; ; {
		n, err := r.in.Block()
		if err != nil || !r.left.take(n) {
			return false
		}
		if n == 0 {
			if isMap {
				v.parts = lastOfEachKey(v.parts)
			}
			return true
		}
		v.parts = r.nodes.Extend(v.parts, int(n))
		for i := len(v.parts) - int(n); i < len(v.parts); i++ {
			item := &v.parts[i]
			if isMap {
				key, err := r.in.Sized()
				if err != nil {
					return false
				}
				item = item.setEntry(r.nodes, shared(key))
			}
			if !r.datum(t.item, item, depth) {
				return false
			}
		}
	}
}

// lastOfEachKey sorts the entries of a map. Of those with one key, the last counts.
func lastOfEachKey(entries []node) []node {
	for i := range entries {
		entries[i].n = int64(i)
	}
	slices.SortFunc(entries, func(a, b node) int { return cmp.Or(strings.Compare(a.text, b.text), cmp.Compare(b.n, a.n)) })
	return slices.CompactFunc(entries, func(a, b node) bool { return a.text == b.text })
}
