package columns

import (
	"math"
	"math/big"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/parquet-go/parquet-go"

	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// Each of these functions returns a value for a column of a type, or null if it doesn't fit. None changes a whole number.

// exactFloat and exactDouble are the largest whole numbers below which these types have all.
const (
	exactFloat  = 1 << 24
	exactDouble = 1 << 53
)

func text(s string) iceberg.Value {
	if !utf8.ValidString(s) {
		return iceberg.Value{}
	}
	return parquet.ByteArrayValue([]byte(s))
}

// digits is Type.Digits, but quick for other types.
func digits(t iceberg.Type) (precision, scale int, ok bool) {
	if !strings.HasPrefix(string(t), "decimal") {
		return 0, 0, false
	}
	return t.Digits()
}

// fitInteger takes a number for a time as Unix milliseconds, like Kafka.
func fitInteger(n int64, t iceberg.Type) iceberg.Value {
	switch {
	case t == iceberg.Long:
		return parquet.Int64Value(n)
	case t == iceberg.Int && n == int64(int32(n)):
		return parquet.Int32Value(int32(n))
	case t == iceberg.Double && -exactDouble <= n && n <= exactDouble:
		return parquet.DoubleValue(float64(n))
	case t == iceberg.Float && -exactFloat <= n && n <= exactFloat:
		return parquet.FloatValue(float32(n))
	case t == iceberg.Timestamp || t == iceberg.Timestamptz:
		return fitTime(time.UnixMilli(n), t)
	}
	return fitDecimal(big.NewRat(n, 1), t)
}

func fitFloat(n float64, t iceberg.Type) iceberg.Value {
	switch {
	case t == iceberg.Double:
		return parquet.DoubleValue(n)
	case t == iceberg.Float && math.IsInf(float64(float32(n)), 0) == math.IsInf(n, 0):
		return parquet.FloatValue(float32(n))
	case (t == iceberg.Int || t == iceberg.Long) && n == math.Trunc(n) && math.Abs(n) < exactDouble:
		return fitInteger(int64(n), t)
	}
	return iceberg.Value{}
}

func fitDecimal(n *big.Rat, t iceberg.Type) iceberg.Value {
	precision, scale, ok := digits(t)
	if !ok {
		return iceberg.Value{}
	}
	unscaled := new(big.Rat).Mul(n, new(big.Rat).SetInt(new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(scale)), nil)))
	if v, fits := iceberg.DecimalValue(unscaled.Num(), precision); fits && unscaled.IsInt() {
		return v
	}
	return iceberg.Value{}
}

func fitTime(at time.Time, t iceberg.Type) iceberg.Value {
	const day = 24 * 60 * 60
	switch seconds := at.Unix(); {
	case seconds < iceberg.MinTime/1000 || seconds > iceberg.MaxTime/1000:
	case t == iceberg.Timestamp || t == iceberg.Timestamptz:
		return parquet.Int64Value(at.UnixMicro())
	case t == iceberg.Date && seconds%day == 0:
		return parquet.Int32Value(int32(seconds / day))
	case t == iceberg.String:
		return text(at.Format(time.RFC3339Nano))
	}
	return iceberg.Value{}
}
