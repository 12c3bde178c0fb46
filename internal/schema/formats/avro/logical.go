package avro

import (
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/isthmusdata/isthmus/internal/schema/formats/jsontree"
)

// clock is a logical type for dates or times.
type clock struct {
	name   string
	kind   kind
	unit   time.Duration
	layout string
}

const (
	day       = 24 * time.Hour
	timeOfDay = "15:04:05.999999"
	localTime = "2006-01-02T15:04:05.999999999"
)

var clocks = []clock{
	{"date", kindInt, day, time.DateOnly},
	{"time-millis", kindInt, time.Millisecond, timeOfDay},
	{"time-micros", kindLong, time.Microsecond, timeOfDay},
	{"timestamp-millis", kindLong, time.Millisecond, time.RFC3339Nano},
	{"timestamp-micros", kindLong, time.Microsecond, time.RFC3339Nano},
	{"timestamp-nanos", kindLong, time.Nanosecond, time.RFC3339Nano},
	{"local-timestamp-millis", kindLong, time.Millisecond, localTime},
	{"local-timestamp-micros", kindLong, time.Microsecond, localTime},
	{"local-timestamp-nanos", kindLong, time.Nanosecond, localTime},
}

func (c *clock) time(n int64) time.Time {
	if c.unit == day {
		return time.Unix(n*86400, 0).UTC()
	}
	perSecond := int64(time.Second / c.unit)
	return time.Unix(n/perSecond, n%perSecond*int64(c.unit)).UTC()
}

// format appends n as a string. It stays a number if c is nil, or if the layout can't express it.
func (c *clock) format(b []byte, n int64) []byte {
	if c != nil {
		if t := c.time(n); 0 <= t.Year() && t.Year() <= 9999 && (c.layout != timeOfDay || (0 <= n && n < int64(day/c.unit))) {
			return append(t.AppendFormat(append(b, '"'), c.layout), '"')
		}
	}
	return strconv.AppendInt(b, n, 10)
}

func (c *clock) parse(v jsontree.Value) (int64, error) {
	t, err := v.Time()
	if c.layout == timeOfDay {
		if t, err = time.Parse(time.DateTime, "1970-01-01 "+v.Text()); err != nil {
			err = v.Want(`a time such as "12:00:00"`)
		}
	}
	if err != nil {
		return 0, err
	}
	n := t.Unix() / 86400
	if c.unit != day {
		n = t.Unix()*int64(time.Second/c.unit) + int64(t.Nanosecond())/int64(c.unit)
	}
	if !c.time(n).Equal(t) {
		return 0, v.Want("what a " + c.name + " can hold exactly")
	}
	return n, nil
}

// Logical is a logical type as a schema states it.
type Logical struct {
	Name, Base             string // such as date and int
	Size, Precision, Scale int
}

// Valid reports whether Avro's specification gives the values a meaning. Otherwise they keep their plain form. All readers of Avro ask
// here, and docs/use/schemas.md lists where a reader differs because existing filters or tables depend on that.
func (l Logical) Valid() bool {
	switch l.Name {
	case "decimal":
		holds := l.Base == "bytes" || (l.Base == "fixed" && float64(l.Precision) <= (8*float64(l.Size)-1)*math.Log10(2))
		return holds && l.Precision >= 1 && 0 <= l.Scale && l.Scale <= l.Precision
	case "big-decimal":
		return l.Base == "bytes"
	case "uuid":
		return l.Base == "string" || (l.Base == "fixed" && l.Size == 16)
	case "duration":
		return l.Base == "fixed" && l.Size == 12
	}
	return l.clock() != nil
}

// Clock returns what the numbers of a type for dates or times mean, or nil for another type. A time of day is one of the first day of 1970.
func (l Logical) Clock() func(int64) time.Time {
	if c := l.clock(); c != nil {
		return c.time
	}
	return nil
}

func (l Logical) clock() *clock {
	if i := slices.IndexFunc(clocks, func(c clock) bool { return c.name == l.Name && kindNames[c.kind] == l.Base }); i >= 0 {
		return &clocks[i]
	}
	return nil
}
