package iceberg

import (
	"math/big"
	"sync"
	"unsafe"

	"github.com/parquet-go/parquet-go"
)

// Value is the value of a column. The zero value is null. A primitive value comes from one of these functions:
//
//	Boolean                        parquet.BooleanValue
//	Int, Date                      parquet.Int32Value; a date is days since 1970
//	Long, Timestamp, Timestamptz   parquet.Int64Value; a time is microseconds since 1970
//	Float, Double                  parquet.FloatValue, parquet.DoubleValue
//	String, Binary                 Text, Bytes; a string must be valid UTF-8
//	decimals                       DecimalValue
type Value struct {
	parquet.Value
	// Parts is not nil in a nested value. A struct has its members by position, and missing members are null. A list has its elements,
	// and a map has keys and values in turn.
	Parts []Value
}

// IsNull reports whether the value is null.
func (v Value) IsNull() bool { return v.Parts == nil && v.Value.IsNull() }

// Text returns a value that shares memory with s. Values are only read, so s needs no copy.
func Text(s string) Value {
	return Value{Value: parquet.ByteArrayValue(unsafe.Slice(unsafe.StringData(s), len(s)))}
}

// Bytes returns a value that shares memory with b. It is null if b is nil.
func Bytes(b []byte) Value {
	if b == nil {
		return Value{}
	}
	return Value{Value: parquet.ByteArrayValue(b)}
}

// bytes is the inverse of Bytes: it keeps an empty value apart from null.
func (v Value) bytes() []byte {
	if b := v.ByteArray(); b != nil || v.IsNull() {
		return b
	}
	return []byte{}
}

// DecimalValue returns the value for a column of decimals, given without its point. ok is false if it has too many digits.
func DecimalValue(unscaled *big.Int, precision int) (v Value, ok bool) {
	if unscaled.CmpAbs(PowerOfTen(precision)) >= 0 {
		return v, false
	}
	return Value{Value: decimalValue(unscaled, precision)}, true
}

func decimalValue(unscaled *big.Int, precision int) parquet.Value {
	switch {
	case precision <= int32Digits:
		return parquet.Int32Value(int32(unscaled.Int64()))
	case precision <= int64Digits:
		return parquet.Int64Value(unscaled.Int64())
	}
	size := decimalBytes(precision)
	if unscaled.Sign() < 0 {
		unscaled = new(big.Int).Add(unscaled, new(big.Int).Lsh(big.NewInt(1), uint(8*size)))
	}
	return parquet.FixedLenByteArrayValue(unscaled.FillBytes(make([]byte, size)))
}

// Unscaled returns a whole number, or a decimal without its point.
func (v Value) Unscaled() *big.Int {
	switch v.Kind() {
	case parquet.Int32:
		return big.NewInt(int64(v.Int32()))
	case parquet.Int64:
		return big.NewInt(v.Int64())
	}
	return Signed(v.ByteArray())
}

// Signed returns a number that is given in two's complement, with its highest byte first.
func Signed(b []byte) *big.Int {
	n := new(big.Int).SetBytes(b)
	if len(b) > 0 && b[0] >= 0x80 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
	}
	return n
}

// Iceberg stores decimals of up to these many digits as integers.
const (
	int32Digits = 9
	int64Digits = 18
)

// decimalBytes returns the fewest bytes that hold a number of digits, and a sign.
func decimalBytes(precision int) int { return PowerOfTen(precision).BitLen()/8 + 1 }

// PowerOfTen returns a 1 with n zeros, for n up to the digits of a decimal column. The caller must not change it.
func PowerOfTen(n int) *big.Int { return powersOfTen()[n] }

var powersOfTen = sync.OnceValue(func() []*big.Int {
	all := make([]*big.Int, 39)
	for n := range all {
		all[n] = new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n)), nil)
	}
	return all
})
