package columns

import (
	"math"
	"math/big"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/parquet-go/parquet-go"

	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// Each of these functions returns a value for a column of a type. None rounds a whole number, because it may be an id.

// exactFloat and exactDouble are the largest whole numbers below which these types have all.
const (
	exactFloat  = 1 << 24
	exactDouble = 1 << 53
)

func exactly(v parquet.Value) (iceberg.Value, fitness) { return iceberg.Value{Value: v}, exact }

// nearly returns a value that is exact only on a condition.
func nearly(v parquet.Value, isExact bool) (iceberg.Value, fitness) {
	if isExact {
		return exactly(v)
	}
	return iceberg.Value{Value: v}, near
}

func text(s string) (iceberg.Value, fitness) {
	if !utf8.ValidString(s) {
		return iceberg.Value{}, unfit
	}
	return iceberg.Text(s), exact
}

func fitInteger(n int64, t iceberg.Type) (iceberg.Value, fitness) {
	switch {
	case t == iceberg.Long:
		return exactly(parquet.Int64Value(n))
	case t == iceberg.Int && n == int64(int32(n)):
		return exactly(parquet.Int32Value(int32(n)))
	case t == iceberg.Double && -exactDouble <= n && n <= exactDouble:
		return exactly(parquet.DoubleValue(float64(n)))
	case t == iceberg.Float && -exactFloat <= n && n <= exactFloat:
		return exactly(parquet.FloatValue(float32(n)))
	}
	return fitDecimal(big.NewRat(n, 1), t)
}

func fitFloat(n float64, t iceberg.Type) (iceberg.Value, fitness) {
	switch {
	case t == iceberg.Double:
		return exactly(parquet.DoubleValue(n))
	case t == iceberg.Float && math.IsInf(float64(float32(n)), 0) == math.IsInf(n, 0):
		return nearly(parquet.FloatValue(float32(n)), float64(float32(n)) == n || math.IsNaN(n))
	case (t == iceberg.Int || t == iceberg.Long) && n == math.Trunc(n) && math.Abs(n) < exactDouble:
		return fitInteger(int64(n), t)
	}
	return iceberg.Value{}, unfit
}

func fitDecimal(n *big.Rat, t iceberg.Type) (iceberg.Value, fitness) {
	if precision, scale, ok := t.Digits(); ok {
		unscaled := new(big.Rat).Mul(n, new(big.Rat).SetInt(iceberg.PowerOfTen(scale)))
		if v, fits := iceberg.DecimalValue(unscaled.Num(), precision); fits && unscaled.IsInt() {
			return v, exact
		}
	}
	return iceberg.Value{}, unfit
}

// fitDecimalText refuses long texts and exponents before it parses them, because 1e999999 would take megabytes.
func fitDecimalText(s string, t iceberg.Type) (iceberg.Value, fitness) {
	_, _, decimal := t.Digits()
	e := strings.IndexAny(s, "eE")
	if decimal && len(s) <= 100 && strings.Trim(s, "0123456789+-.eE") == "" && (e < 0 || len(s)-e <= 4) {
		if n, ok := new(big.Rat).SetString(s); ok {
			return fitDecimal(n, t)
		}
	}
	return iceberg.Value{}, unfit
}

// hasDigits reports whether a floating-point number of some bits is right in every digit of the text that it was parsed from.
// That includes 0.10000000000000001, which is how some programs print the double 0.1.
func hasDigits(n float64, bits int, written string) bool {
	if bits == 64 && len(written) <= 15 && !strings.ContainsAny(written, "eE") { // a double has at least 15 digits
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
