package columns

import (
	"math"
	"math/big"
	"time"

	"github.com/twmb/avro"

	"github.com/isthmusdata/isthmus/internal/table/arena"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// node is a datum of Avro or Protobuf. It points into the record, and its parts are in the converter's arena. So reading allocates nothing,
// and yet a record is read to its end before it fills any column. The zero node is null.
type node struct {
	parts  []node // the fields of a record, the elements of a list, or the entries of a map by their keys
	text   string
	n      int64
	nanos  int32
	branch int32 // of its union, with null
	kind   nodeKind
}

// nodeKind says what the fields of a node mean.
type nodeKind int8

const (
	nullNode      nodeKind = iota
	boolNode               // n is 1 for true
	wholeNode              // n
	unsignedNode           // n has the bits
	floatNode              // n has the bits of the same number as a double
	doubleNode             // n has the bits
	stringNode             // text, which may not be UTF-8
	bytesNode              // text
	decimalNode            // text has the digits in two's complement, and n is the scale
	timeNode               // n Unix seconds, and nanos
	timeOfDayNode          // n nanoseconds
	uuidNode               // text has its 16 bytes
	durationNode           // text has Avro's 12 bytes
	nestedNode             // parts
	entryNode              // text is the key, and the only part is the value
)

// setEntry makes a node the entry of a map, and returns the node for its value.
func (v *node) setEntry(nodes *arena.Arena[node], key string) *node {
	v.kind, v.text, v.parts = entryNode, key, nodes.Take(1)
	return &v.parts[0]
}

func (v *node) float() float64  { return math.Float64frombits(uint64(v.n)) }
func (v *node) time() time.Time { return time.Unix(v.n, int64(v.nanos)).UTC() }

// fraction returns a decimal or an unsigned number.
func (v *node) fraction() *big.Rat {
	if v.kind == unsignedNode {
		return new(big.Rat).SetUint64(uint64(v.n))
	}
	return avro.RatFromBytes(bytesOf(v.text), int(v.n))
}

// fitDecimal is for a decimal or an unsigned number. Most have the scale of their column, and need no fraction, which is slow.
func (v *node) fitDecimal(to target) fitness {
	switch precision, scale, decimal := to.Digits(); {
	case !decimal:
		return unfit
	case v.kind == unsignedNode && scale == 0:
		return fitUnscaled(new(big.Int).SetUint64(uint64(v.n)), precision, to)
	case v.kind == decimalNode && v.n == int64(scale):
		return fitUnscaled(iceberg.Signed(bytesOf(v.text)), precision, to)
	}
	return fitDecimal(v.fraction(), to)
}
