package field

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

// Kind is the type of a value in JSON.
type Kind uint8

// The kinds.
const (
	Missing Kind = iota
	Null
	Bool
	Number
	String
	Composite // an object or a list
	Binary    // a key or header that is not text
)

// Value is a field of a record.
type Value struct {
	Kind Kind
	Text []byte // as in JSON, but a string has neither quotes nor escapes
}

// Condition compares a field. It never holds if the field is missing.
type Condition struct {
	Field    string // as it was written
	Path     Path
	operator string // in is stored as =
	values   values // several only for in
	list     string // the name of the values, if they are from a file
}

type operand struct {
	text    string
	quoted  bool // matches only strings
	number  float64
	numeric bool // text is a number
}

var (
	comparison = lazyregexp.New(`(?s)^(.*?)\s*(!=|<=|>=|==|=|<|>)\s*(.*?)\s*$`)
	membership = lazyregexp.New(`(?s)^([^=<>]*?)\s+(?i:in)\s+((?:[^=<>"]|"(?:[^"\\]|\\.)*")*?)\s*$`)
	firstItem  = lazyregexp.New(`(?s)^\s*("(?:[^"\\]|\\.)*"|[^,]*?)\s*(,|$)`)
)

// ParseCondition reads FIELD=VALUE, the same with !=, <, <=, > or >=, or FIELD in VALUE,VALUE.
func ParseCondition(text string) (c Condition, err error) {
	if parts := membership.FindStringSubmatch(text); parts != nil {
		c.Field, c.operator, c.values = parts[1], "=", valuesOf(splitList(parts[2]))
	} else if parts := comparison.FindStringSubmatch(text); parts != nil {
		c.Field, c.operator, c.values = parts[1], strings.Replace(parts[2], "==", "=", 1), valuesOf(parts[3:])
	} else {
		return c, fmt.Errorf("%q is not a comparison: write it as in user.id=42, 'region in eu,uk' or 'amount>100', with quotes around < and >", text)
	}
	c.Field = strings.TrimSpace(c.Field)
	if c.Path, err = ParsePath(c.Field); err == nil && c.orders() && !c.values.first.numeric {
		err = fmt.Errorf("%q: %s compares numbers, such as 100 or 2.5", text, c.operator)
	}
	return c, err
}

func splitList(text string) (list []string) {
	if n := len(text); n > 1 && ((text[0] == '(' && text[n-1] == ')') || (text[0] == '[' && text[n-1] == ']')) {
		text = text[1 : n-1]
	}
	for more := true; more; {
		item := firstItem.FindStringSubmatch(text)
		list, text, more = append(list, item[1]), text[len(item[0]):], item[2] != ""
	}
	return list
}

func parseOperand(text string) operand {
	o := operand{text: text}
	if strings.HasPrefix(text, `"`) {
		o.quoted = json.Unmarshal([]byte(text), &o.text) == nil
	}
	if n, err := strconv.ParseFloat(o.text, 64); err == nil && !o.quoted && json.Valid([]byte(o.text)) {
		o.number, o.numeric = n, true
	}
	return o
}

// Operator returns =, !=, <, <=, > or >=. That of a list is =.
func (c Condition) Operator() string { return c.operator }

// Numeric reports whether the condition compares with a number.
func (c Condition) Numeric() bool {
	if c.list != "" { // reading all its values would be slow
		return c.values.first.numeric
	}
	return slices.ContainsFunc(c.values.sorted, func(text string) bool { return parseOperand(text).numeric })
}

func (c Condition) orders() bool { return c.operator[0] == '<' || c.operator[0] == '>' }

var ambiguous = lazyregexp.New(`(?i)^$|[\s,=<>'"‘’“”*]|&&|\|\|`)

// Unambiguous refuses what people write when they mean something else than a condition says, such as tenant!=a,b or tenant!='a'. Both
// would hold for nearly every record.
func (c Condition) Unambiguous() error {
	if strings.HasSuffix(strings.ToLower(c.Field), " not") {
		return errors.New(`there is no "not in": write one condition with != for each value`)
	}
	if slices.Contains(c.Path, "*") {
		return fmt.Errorf("%s names several fields, and a condition is about one", c.Field)
	}
	if c.list != "" { // ReadList has checked the values
		return nil
	}
	for _, text := range c.values.sorted {
		if o := parseOperand(text); !o.quoted && ambiguous.MatchString(o.text) {
			// The advice doesn't repeat the value. Pasted in double quotes, it would be the mistake that is refused here.
			return fmt.Errorf("the value %q is ambiguous: write one plain value in each condition, as in '%s%sA', or a list as in '%[2]s in A,B'. "+
				`A value that has spaces, commas or quotes needs double quotes, as in '%[2]s%[3]s"Acme, Inc."'`, o.text, c.Field, c.operator)
		}
	}
	return nil
}

// Holds reports whether a value meets the condition.
func (c Condition) Holds(v Value) bool {
	if v.Kind == Missing {
		return false
	}
	equal := c.values.set().has(v)
	if !c.orders() {
		return equal == (c.operator == "=")
	}
	o := c.values.first
	n, err := strconv.ParseFloat(string(v.Text), 64) // amounts are often strings
	switch {
	case err != nil:
		return false
	case equal || (n == o.number && math.Abs(n) < 1<<53):
		return strings.HasSuffix(c.operator, "=")
	case n == o.number: // too large for a float to distinguish
		got, want := exactly(string(v.Text)), exactly(o.text)
		return got != nil && want != nil && strings.IndexByte(c.operator, "<=>"[got.Cmp(want)+1]) >= 0
	}
	return (c.operator[0] == '<' && n < o.number) || (c.operator[0] == '>' && n > o.number)
}

// exactly returns a number that a float can come close to, or nil if it has so many digits that reading them would be slow.
func exactly(text string) (n *big.Rat) {
	if len(text) <= 400 {
		n, _ = new(big.Rat).SetString(text)
	}
	return n
}

// Judge is Holds for those who must not guess. A null counts as missing unless the condition asks for it. ok is false for a value of
// another type than the condition expects.
func (c *Condition) Judge(v Value) (holds, ok bool) {
	switch {
	case v.Kind == String && len(c.values.sorted) == 1 && c.operator == "=": // the most common case, for speed
		return string(v.Text) == c.values.first.text, true
	case v.Kind == Missing:
		return false, true
	case v.Kind == Null:
		return c.operator == "=" && c.Holds(Value{Null, []byte("null")}), true
	case v.Kind == Composite, v.Kind != String && !c.values.set().suits[v.Kind]:
		return false, false
	case c.orders() && v.Kind == String && !parseOperand(string(v.Text)).numeric:
		return false, false
	}
	return c.Holds(v), true
}

// Implies reports whether other, about the same field, holds whenever c does. It knows equal conditions, and shorter lists.
func (c Condition) Implies(other Condition) bool {
	if c.list != "" && c.list == other.list {
		return true
	}
	return c.operator == other.operator && c.Complete() && c.values.within(other.values)
}

// InRangeOf reports whether both conditions set a bound on the same side, and that of other admits all numbers that c does.
func (c Condition) InRangeOf(other Condition) bool {
	if !c.orders() || c.operator[0] != other.operator[0] {
		return false
	}
	bound, otherBound := exactly(c.values.first.text), exactly(other.values.first.text)
	if bound == nil || otherBound == nil {
		return false
	}
	side := "<=>"[bound.Cmp(otherBound)+1]
	return side == c.operator[0] || (side == '=' && len(c.operator) <= len(other.operator))
}
