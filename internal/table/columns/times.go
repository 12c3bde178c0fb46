package columns

import (
	"cmp"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/isthmusdata/isthmus/internal/table/iceberg"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

func isTime(t iceberg.Type) bool { return t == iceberg.Timestamp || t == iceberg.Timestamptz }

func fitTime(at time.Time, to target) fitness {
	const day = 24 * 60 * 60
	_, offset := at.Zone()
	switch seconds := at.Unix(); {
	case seconds < iceberg.MinTime/1000 || seconds > iceberg.MaxTime/1000:
	case isTime(to.Type):
		return to.nearly(parquet.Int64Value(at.UnixMicro()), at.Nanosecond()%1000 == 0 && (to.Type == iceberg.Timestamptz || offset == 0))
	case to.Type == iceberg.Date && seconds%day == 0 && at.Nanosecond() == 0:
		return to.nearly(parquet.Int32Value(int32(seconds/day)), offset == 0) // in its own zone, the time is not midnight
	}
	return unfit
}

// fitUnixTime takes a number for Unix milliseconds, like Kafka. If that gives no likely date and another unit does, it takes the other
// unit. The row keeps the value wherever the unit is in doubt.
func fitUnixTime(n int64, to target) fitness {
	at, sure := time.UnixMilli(n), false
	switch {
	case 1e8 <= n && n < 1e10: // 1973 to 2286, and not the first months of 1970
		at = time.Unix(n, 0)
	case 1e15 <= n && n < 5e15: // 2001 to 2128
		at = time.UnixMicro(n)
	case 1e18 <= n && n < 5e18:
		at = time.Unix(0, n)
	default:
		sure = n == 0 || n >= 1e11 || n <= -1e11
	}
	how := fitTime(at, to)
	if !sure {
		how = min(how, near)
	}
	return how
}

// fitUnixSeconds is for a number with a point or an exponent, as Python's time.time gives it.
func fitUnixSeconds(n float64, to target) fitness {
	if n < 1e8 || n >= 1e10 {
		return unfit
	}
	how := fitTime(time.UnixMicro(int64(math.Round(n*1e6))), to)
	return min(how, near)
}

// timePattern finds the date, the hour and minute, the second, its fraction, and the hours and minutes of the offset. After an offset,
// Go and Java print the name of the zone.
var timePattern = lazyregexp.New(`^(?i)(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(?:(:\d\d)([.,]\d+)?)? ?(?:(?:Z|UTC|GMT)(?:\[\w+\])?|(?:UTC|GMT)?([+-]\d\d)(?::?(\d\d))?(?: [A-Z]{3,5}| [+-]\d{2,4}|\[[\w/+-]+\])?)?)?$`)

// fitTimeText takes a time without a zone for UTC.
func fitTimeText(s string, to target) fitness {
	if at, err := time.Parse(time.RFC3339, s); err == nil && len(s) <= len("2006-01-02T15:04:05.999999999Z") {
		return fitTime(at, to)
	}
	m := timePattern.FindStringSubmatch(s)
	if m == nil {
		return unfit
	}
	at, err := time.Parse(time.RFC3339, m[1]+"T"+cmp.Or(m[2], "00:00")+cmp.Or(m[3], ":00")+m[4]+cmp.Or(m[5], "+00")+":"+cmp.Or(m[6], "00"))
	if err != nil {
		return unfit
	}
	how := fitTime(at, to)
	if len(strings.TrimRight(m[4], "0")) > len(".999999") { // the parser drops what is finer than a nanosecond
		how = min(how, near)
	}
	return how
}

// timeOfDay returns an Avro time as text. A time outside of a day stays a number.
func timeOfDay(d time.Duration) string {
	if d < 0 || d >= 24*time.Hour {
		return strconv.FormatInt(d.Microseconds(), 10) + "us"
	}
	return time.Time{}.Add(d).Format("15:04:05.999999")
}
