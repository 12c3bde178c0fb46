package records

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/kgo"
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
	field    Field
	operator string
	text     string
	quoted   bool // matches only strings
	number   float64
	numeric  bool // text is a number
}

var comparison = regexp.MustCompile(`(?s)^(.*?)\s*(!=|<=|>=|==|=|<|>)\s*(.*?)\s*$`)

// ParseCondition reads FIELD=VALUE, or the same with !=, <, <=, > or >=.
func ParseCondition(text string) (c Condition, err error) {
	parts := comparison.FindStringSubmatch(text)
	if parts == nil {
		return c, fmt.Errorf("%q is not a comparison: write it as in user.id=42 or 'amount>100', with quotes around < and >", text)
	}
	if c.field, err = ParseField(parts[1]); err != nil {
		return c, err
	}
	c.operator, c.text = strings.Replace(parts[2], "==", "=", 1), parts[3]
	if strings.HasPrefix(c.text, `"`) {
		c.quoted = json.Unmarshal([]byte(c.text), &c.text) == nil
	}
	if n, err := strconv.ParseFloat(c.text, 64); err == nil && !c.quoted && json.Valid([]byte(c.text)) {
		c.number, c.numeric = n, true
	}
	if !c.numeric && strings.ContainsAny(c.operator, "<>") {
		return c, fmt.Errorf("%q: %s compares numbers, such as 100 or 2.5", text, c.operator)
	}
	return c, nil
}

func (c Condition) holds(value []byte) bool {
	found := c.field.in(value)
	switch {
	case !found.Exists():
		return false
	case c.operator == "=":
		return c.equals(found)
	case c.operator == "!=":
		return !c.equals(found)
	}
	n, err := strconv.ParseFloat(plain(found), 64) // amounts are often strings
	if err != nil {
		return false
	}
	if c.equals(found) || found.Type == gjson.String && n == c.number {
		return strings.HasSuffix(c.operator, "=")
	}
	if n == c.number { // too large for a float to distinguish
		exact, err := strconv.ParseInt(c.text, 10, 64)
		return err == nil && (found.Int() < exact) == (c.operator[0] == '<')
	}
	return c.operator[0] == '<' && n < c.number || c.operator[0] == '>' && n > c.number
}

func (c Condition) equals(found gjson.Result) bool {
	if c.quoted && found.Type != gjson.String {
		return false
	}
	// 2.50 equals 2.5. From 2^53 on, different ids map to the same float, so their digits are compared.
	return plain(found) == c.text || c.numeric && found.Type == gjson.Number && found.Num == c.number && math.Abs(c.number) < 1<<53
}
