package records

import (
	"bytes"
	"regexp"
	"slices"

	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/field"
)

// Filter selects records. A record must meet all conditions, so the zero Filter selects every record.
type Filter struct {
	Key      *string
	Contains []string       // each is in the key, the value or the value of a header
	Pattern  *regexp.Regexp // matches one of these
	Where    []Condition
}

func (f *Filter) empty() bool {
	return f.Key == nil && f.Pattern == nil && len(f.Contains)+len(f.Where) == 0
}

func (f *Filter) matches(r *kgo.Record) bool {
	if f.Key != nil && (r.Key == nil || string(r.Key) != *f.Key) {
		return false
	}
	for _, text := range f.Contains {
		if !anywhere(r, func(b []byte) bool { return bytes.Contains(b, []byte(text)) }) {
			return false
		}
	}
	if f.Pattern != nil && !anywhere(r, f.Pattern.Match) {
		return false
	}
	return !slices.ContainsFunc(f.Where, func(c Condition) bool { return !c.holds(r.Value) })
}

func anywhere(r *kgo.Record, has func([]byte) bool) bool {
	return has(r.Value) || has(r.Key) || slices.ContainsFunc(r.Headers, func(h kgo.RecordHeader) bool { return has(h.Value) })
}

// Condition compares a field of a JSON value. It never holds for a value without that field.
type Condition struct {
	parsed field.Condition
	field  Field
}

// ParseCondition reads a condition, as field.ParseCondition does.
func ParseCondition(text string) (Condition, error) {
	c, err := field.ParseCondition(text)
	return Condition{c, fieldAt(c.Path)}, err
}

var kinds = [...]field.Kind{
	gjson.Null: field.Null, gjson.False: field.Bool, gjson.True: field.Bool, gjson.Number: field.Number, gjson.String: field.String, gjson.JSON: field.Composite,
}

func (c Condition) holds(value []byte) bool {
	found := c.field.in(value)
	return found.Exists() && c.parsed.Holds(field.Value{Kind: kinds[found.Type], Text: []byte(plain(found))})
}
