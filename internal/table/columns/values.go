package columns

import (
	"math"
	"math/big"
	"strconv"
	"strings"
	"unicode/utf8"
	"unsafe"

	"github.com/parquet-go/parquet-go"

	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// Each of these functions sets the value of a column, if it fits. None rounds a whole number, because it may be an id.

// exactFloat and exactDouble are the largest whole numbers below which these types have all.
const (
	exactFloat  = 1 << 24
	exactDouble = 1 << 53
)

func (to target) exactly(v parquet.Value) fitness {
	to.into.Value = v
	return exact
}

// nearly sets a value that is exact only on a condition.
func (to target) nearly(v parquet.Value, isExact bool) fitness {
	if to.into.Value = v; isExact {
		return exact
	}
	return near
}

// content sets text or bytes.
func (to target) content(s string) fitness { return to.exactly(parquet.ByteArrayValue(bytesOf(s))) }

// bytesOf is the inverse of shared.
func bytesOf(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }

// shared returns bytes as a string without copying them. Nothing changes the value of a record.
func shared(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

func fitText(s string, to target) fitness {
	if !utf8.ValidString(s) {
		return unfit
	}
	return to.content(s)
}

func fitInteger(n int64, to target) fitness {
	switch {
	case to.Type == iceberg.Long:
		return to.exactly(parquet.Int64Value(n))
	case to.Type == iceberg.Int && n == int64(int32(n)):
		return to.exactly(parquet.Int32Value(int32(n)))
	case to.Type == iceberg.Double && -exactDouble <= n && n <= exactDouble:
		return to.exactly(parquet.DoubleValue(float64(n)))
	case to.Type == iceberg.Float && -exactFloat <= n && n <= exactFloat:
		return to.exactly(parquet.FloatValue(float32(n)))
	}
	return fitDecimal(big.NewRat(n, 1), to)
}

func fitFloat(n float64, to target) fitness {
	switch {
	case to.Type == iceberg.Double:
		return to.exactly(parquet.DoubleValue(n))
	case to.Type == iceberg.Float && math.IsInf(float64(float32(n)), 0) == math.IsInf(n, 0):
		return to.nearly(parquet.FloatValue(float32(n)), float64(float32(n)) == n || math.IsNaN(n))
	case (to.Type == iceberg.Int || to.Type == iceberg.Long) && n == math.Trunc(n) && math.Abs(n) < exactDouble:
		return fitInteger(int64(n), to)
	}
	return unfit
}

func fitDecimal(n *big.Rat, to target) fitness {
	if precision, scale, ok := to.Digits(); ok {
		unscaled := new(big.Rat).Mul(n, new(big.Rat).SetInt(iceberg.PowerOfTen(scale)))
		if unscaled.IsInt() {
			return fitUnscaled(unscaled.Num(), precision, to)
		}
	}
	return unfit
}

func fitUnscaled(n *big.Int, precision int, to target) fitness {
	if v, fits := iceberg.DecimalValue(n, precision); fits {
		return to.exactly(v.Value)
	}
	return unfit
}

// fitDecimalText refuses long texts and exponents before it parses them, because 1e999999 would take megabytes.
func fitDecimalText(s string, to target) fitness {
	_, _, decimal := to.Digits()
	e := strings.IndexAny(s, "eE")
	if decimal && len(s) <= 100 && strings.Trim(s, "0123456789+-.eE") == "" && (e < 0 || len(s)-e <= 4) {
		if n, ok := new(big.Rat).SetString(s); ok {
			return fitDecimal(n, to)
		}
	}
	return unfit
}

// hasDigits reports whether a floating-point number of some bits is right in every digit of the text that it was parsed from.
// That includes 0.10000000000000001, which is how some programs print the double 0.1.
func hasDigits(n float64, bits int, written string) bool {
	if bits == 64 && len(written) <= 15 && strings.IndexByte(written, 'e') < 0 && strings.IndexByte(written, 'E') < 0 { // a double has at least 15 digits
		return true
	}
	want := significant(written)
	if want == "" || len(want) > 100 {
		return want == ""
	}
	return significant(strconv.FormatFloat(n, 'e', -1, bits)) == want || significant(strconv.FormatFloat(n, 'e', len(want)-1, bits)) == want
}

// significant returns the digits of a number, without its exponent and the zeros around them.
func significant(number string) string {
	if e := strings.IndexAny(number, "eE"); e >= 0 {
		number = number[:e]
	}
	return strings.Trim(strings.Replace(number, ".", "", 1), "-0")
}
