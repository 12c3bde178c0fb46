package records

import (
	"bytes"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/field"
)

// Filter selects records. A record must meet all conditions, so the zero Filter selects every record.
type Filter struct {
	Key      *string
	Contains []string // each is in the key, the value or the value of a header
	Pattern  *Pattern // matches one of these
	Where    []Condition
}

func (f *Filter) empty() bool {
	return f.Key == nil && f.Pattern == nil && len(f.Contains)+len(f.Where) == 0
}

// matchesText applies all but the conditions on fields.
func (f *Filter) matchesText(r *kgo.Record) bool {
	if f.Key != nil && (r.Key == nil || string(r.Key) != *f.Key) {
		return false
	}
	for _, text := range f.Contains {
		if !anywhere(r, func(b []byte) bool { return bytes.Contains(b, []byte(text)) }) {
			return false
		}
	}
	return f.Pattern == nil || anywhere(r, f.Pattern.Match)
}

func anywhere(r *kgo.Record, has func([]byte) bool) bool {
	return has(r.Value) || has(r.Key) || slices.ContainsFunc(r.Headers, func(h kgo.RecordHeader) bool { return has(h.Value) })
}

// Condition compares a field of a JSON value, which it reads as a mirror's filter does. It never holds for a value without that field.
type Condition struct{ parsed field.Condition }

// ParseCondition reads a condition, as field.ParseCondition does.
func ParseCondition(text string) (Condition, error) {
	c, err := field.ParseCondition(text)
	return Condition{c}, err
}
