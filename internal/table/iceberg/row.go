package iceberg

import (
	"math/big"

	"github.com/parquet-go/parquet-go"
)

// Row is a record of a topic, and the columns that were taken from its value. A nil slice is null.
type Row struct {
	Partition int32
	Offset    int64
	// Timestamp is in Unix milliseconds. It becomes null if it is NoTimestamp, or outside the years 1 to 9999, which engines can't show.
	Timestamp  int64
	Key, Value []byte
	Headers    []Header
	Error      string  // why the value doesn't fit the columns; empty: null
	Fields     []Value // by column of the schema; missing ones are null
}

// Header is a header of a record. Its key must be valid UTF-8.
type Header struct {
	Key   string
	Value []byte
}

// NoTimestamp is the timestamp of a record that has none, as in Kafka.
const NoTimestamp = -1

// MinTime and MaxTime are the first and last Unix millisecond that engines can show.
const (
	MinTime = -62_135_596_800_000
	MaxTime = 253_402_300_799_999
)

const dayMillis = 24 * 60 * 60 * 1000

// day returns the days from 1970 to the row's timestamp. ok is false if that is null.
func (r *Row) day() (day int32, ok bool) {
	if r.Timestamp == NoTimestamp || r.Timestamp < MinTime || r.Timestamp > MaxTime {
		return 0, false
	}
	return int32((r.Timestamp-MinTime)/dayMillis + MinTime/dayMillis), true
}

// Value is the value of a column. The zero value is null. Make others with package parquet's functions:
//
//	Boolean                        BooleanValue
//	Int, Date                      Int32Value; a date is days since 1970
//	Long, Timestamp, Timestamptz   Int64Value; a time is microseconds since 1970
//	Float, Double                  FloatValue, DoubleValue
//	String, Binary                 ByteArrayValue; a string must be valid UTF-8
//
// A value of the narrower type fits a column that was widened. Decimals come from DecimalValue.
type Value = parquet.Value

// DecimalValue returns the value for a column of decimals, given without its point. ok is false if it has too many digits.
func DecimalValue(unscaled *big.Int, precision int) (v Value, ok bool) {
	if unscaled.CmpAbs(new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(precision)), nil)) >= 0 {
		return v, false
	}
	switch {
	case precision <= int32Digits:
		return parquet.Int32Value(int32(unscaled.Int64())), true
	case precision <= int64Digits:
		return parquet.Int64Value(unscaled.Int64()), true
	}
	size := decimalBytes(precision)
	complement := new(big.Int).Mod(unscaled, new(big.Int).Lsh(big.NewInt(1), uint(8*size)))
	return parquet.FixedLenByteArrayValue(complement.FillBytes(make([]byte, size))), true
}

// Iceberg stores decimals of up to these many digits as integers.
const (
	int32Digits = 9
	int64Digits = 18
)

// decimalBytes returns the fewest bytes that hold a number of digits, and a sign.
func decimalBytes(precision int) int {
	return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(precision)), nil).BitLen()/8 + 1
}
