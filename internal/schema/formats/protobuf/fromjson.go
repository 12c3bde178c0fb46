package protobuf

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
	"github.com/isthmusdata/isthmus/internal/schema/formats/jsontree"
)

// encodings has what FromJSON needs of a schema beyond its plans.
type encodings struct {
	messages map[protoreflect.FullName]protoreflect.MessageDescriptor
	fields   []encoding // by the index of the slot
}

type encoding struct {
	rank             uint64 // fields are written by their numbers, and oneofs last, as Go's library does
	packed           bool
	precision, scale int // of a decimal; -1: it is not declared
}

func (s *Schema) newEncodings() *encodings {
	all := &encodings{messages: s.byName(), fields: make([]encoding, s.slots)}
	for _, p := range s.plans {
		for _, f := range p.declared {
			e := encoding{rank: uint64(f.number), packed: f.of.IsPacked()}
			if oneofOf(f.of) != "" {
				e.rank = uint64(protowire.MaxValidNumber) + 1 + uint64(f.of.ContainingOneof().Index())
			}
			if f.message != nil && f.message.notation == asDecimal {
				_, params := s.meta(f.of)
				e.precision, e.scale = declaredDigits(params["precision"]), declaredDigits(params["scale"])
			}
			all.fields[f.index] = e
		}
	}
	return all
}

func declaredDigits(text string) int {
	if n, err := strconv.Atoi(text); err == nil && 0 <= n && n <= jsontree.MaxDigits {
		return n
	}
	return -1
}

// encoder writes the members of JSON as it meets them, and sorts them afterwards if they were not in order.
type encoder struct {
	output
	*encodings
	parts []part  // of all open messages and maps
	given []*slot // for each open message, one for each place
	spare []byte
}

// part is where a field or an entry of a map is in the output. rank and then key give its place.
type part struct {
	rank       uint64
	key        string
	start, end int
}

func (p *part) before(other *part) bool {
	return p.rank < other.rank || (p.rank == other.rank && p.key < other.key)
}

var encoders = sync.Pool{New: func() any { return new(encoder) }}

// FromJSON encodes what ToJSON returns, and also Protobuf's own JSON with names in camel case and numbers in strings.
func (s *Schema) FromJSON(v jsontree.Value) ([]byte, error) {
	if s.first == nil {
		return nil, errors.New("the schema has no message")
	}
	e := encoders.Get().(*encoder)
	defer encoders.Put(e)
	e.encodings, e.parts, e.given = s.encodings(), e.parts[:0], e.given[:0]
	d := s.first.of
	if name := v.Get(typeKey); name != nil {
		if d = e.messages[protoreflect.FullName(name.Str())]; d == nil {
			return nil, bounded.At(typeKey, name.Want("the full name of a message of the schema"))
		}
	}
	if e.out = append(e.out[:0], 0); d != s.first.of {
		e.out = indexesOf(d)
	}
	if err := e.members(s.planOf(d), v); err != nil {
		return nil, err
	}
	return bytes.Clone(e.out), nil
}

func indexesOf(d protoreflect.Descriptor) []byte {
	var path []int
	for ; d.Parent() != nil; d = d.Parent() {
		path = append(path, d.Index())
	}
	if len(path) == 1 && path[0] == 0 {
		return []byte{0}
	}
	b := binary.AppendVarint(nil, int64(len(path)))
	for _, i := range slices.Backward(path) {
		b = binary.AppendVarint(b, int64(i))
	}
	return b
}

// members writes the content of a message that is given by its fields.
func (e *encoder) members(p *plan, v jsontree.Value) (err error) {
	if v.Kind() != jsontree.Object {
		return v.Want("an object")
	}
	parts, places := len(e.parts), len(e.given)
	e.given = append(e.given, make([]*slot, len(p.slots))...)
	for i, member := range v.All() {
		switch s := p.member(i, member.Key()); {
		case member.Key() == typeKey && member.Str() == string(p.of.FullName()):
		case s == nil:
			err = fmt.Errorf("%s has no such field", p.of.FullName())
		case member.Kind() == jsontree.Null && describe(s.of) != "google.protobuf.Value":
		case e.given[places+s.place] == s:
			err = errors.New("it is given twice")
		case e.given[places+s.place] != nil:
			err = fmt.Errorf("another field of the oneof %s is given too", oneofOf(s.of))
		default:
			start := len(e.out)
			e.given[places+s.place] = s
			err = e.field(s, member)
			e.parts = append(e.parts, part{rank: e.fields[s.index].rank, start: start, end: len(e.out)})
		}
		if err != nil {
			return bounded.At(member.Key(), err)
		}
	}
	e.given = e.given[:places]
	e.sort(parts)
	return nil
}

// member returns the field for the member of an object at a position, or nil. Most objects have their members in the schema's order.
func (p *plan) member(position int, name string) *slot {
	if position < len(p.declared) && p.declared[position].name == name {
		return p.declared[position]
	}
	if s := p.named(name); s != nil {
		return s
	}
	if f := p.of.Fields().ByJSONName(name); f != nil {
		return p.declared[f.Index()]
	}
	return nil
}

// sort puts the parts from a position on in order, and forgets them. Of those with one key, the last counts.
func (e *encoder) sort(from int) {
	parts, rising := e.parts[from:], 1
	for rising < len(parts) && parts[rising-1].before(&parts[rising]) {
		rising++
	}
	if e.parts = e.parts[:from]; rising >= len(parts) {
		return
	}
	start := parts[0].start
	e.out, e.spare = e.out[:start], append(e.spare[:0], e.out[start:]...)
	slices.SortFunc(parts, func(a, b part) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), strings.Compare(a.key, b.key), a.start-b.start)
	})
	for i, p := range parts {
		if i+1 == len(parts) || p.before(&parts[i+1]) {
			e.out = append(e.out, e.spare[p.start-start:p.end-start]...)
		}
	}
}

func (e *encoder) field(s *slot, v jsontree.Value) error {
	switch {
	case s.isMap && v.Kind() != jsontree.Object:
		return v.Want("an object")
	case s.list && v.Kind() != jsontree.Array:
		return v.Want("an array")
	case s.isMap:
		return e.entries(s, v)
	case s.list:
		return e.items(s, v)
	case s.message != nil:
		return e.value(s, v)
	}
	value, err := s.parse(v)
	if err == nil {
		e.single(s, value)
	}
	return err
}

// single writes a field that is no message, unless readers take its absence for this value.
func (e *encoder) single(s *slot, value protoreflect.Value) {
	start := len(e.out)
	if afterTag := e.scalar(s, value); !s.presence && !slices.ContainsFunc(afterTag, func(b byte) bool { return b != 0 }) {
		e.out = e.out[:start]
	}
}

// scalar writes a value that is no message, and returns what follows its tag.
func (e *encoder) scalar(s *slot, value protoreflect.Value) []byte {
	b := protowire.AppendTag(e.out, s.number, s.wire)
	tagEnd := len(b)
	switch s.kind {
	case protoreflect.StringKind:
		b = protowire.AppendVarint(b, uint64(len(value.String())))
	case protoreflect.BytesKind:
		b = protowire.AppendVarint(b, uint64(len(value.Bytes())))
	}
	e.out = s.appendScalar(b, value)
	return e.out[tagEnd:]
}

func (e *encoder) entries(s *slot, v jsontree.Value) error {
	parts, keys, values := len(e.parts), s.message.declared[0], s.message.declared[1]
	for _, entry := range v.All() {
		key, err := keys.parse(jsontree.Text(entry.Key()))
		if err != nil {
			return err
		}
		p := part{start: len(e.out)}
		switch keys.kind {
		case protoreflect.StringKind:
			p.key = key.String()
		case protoreflect.BoolKind:
			p.rank = protowire.EncodeBool(key.Bool())
		case protoreflect.Uint32Kind, protoreflect.Fixed32Kind, protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
			p.rank = key.Uint()
		default:
			p.rank = uint64(key.Int()) + 1<<63 // negative numbers first
		}
		content := e.begin(s)
		e.scalar(keys, key)
		if err := e.value(values, entry); err != nil {
			return bounded.At(entry.Key(), err)
		}
		e.end(s, content)
		p.end = len(e.out)
		e.parts = append(e.parts, p)
	}
	e.sort(parts)
	return nil
}

func (e *encoder) items(s *slot, v jsontree.Value) error {
	if !e.fields[s.index].packed {
		for i, one := range v.All() {
			if err := e.value(s, one); err != nil {
				return bounded.AtIndex(i, err)
			}
		}
		return nil
	}
	e.spare = e.spare[:0]
	for i, one := range v.All() {
		value, err := s.parse(one)
		if err != nil {
			return bounded.AtIndex(i, err)
		}
		e.spare = s.appendScalar(e.spare, value)
	}
	if v.Len() > 0 {
		e.write(item{s, protowire.BytesType, e.spare})
	}
	return nil
}

// value writes one value, even if it is zero.
func (e *encoder) value(s *slot, v jsontree.Value) error {
	if s.message != nil {
		defer e.end(s, e.begin(s))
		return e.message(s, v)
	}
	value, err := s.parse(v)
	if err == nil {
		e.scalar(s, value)
	}
	return err
}

// parse reads a value that is no message.
func (s *slot) parse(v jsontree.Value) (none protoreflect.Value, _ error) {
	switch s.kind {
	case protoreflect.BoolKind:
		if v.Text() != "true" && v.Text() != "false" {
			return none, v.Want("true or false")
		}
		return protoreflect.ValueOfBool(v.Text() == "true"), nil
	case protoreflect.StringKind:
		if v.Kind() != jsontree.String {
			return none, v.Want("a string")
		}
		return protoreflect.ValueOfString(v.Text()), nil
	case protoreflect.BytesKind:
		b, err := v.Bytes()
		return protoreflect.ValueOfBytes(b), err
	case protoreflect.Int32Kind, protoreflect.Sint32Kind, protoreflect.Sfixed32Kind:
		n, err := v.Int(32)
		return protoreflect.ValueOfInt64(n), err
	case protoreflect.Int64Kind, protoreflect.Sint64Kind, protoreflect.Sfixed64Kind:
		n, err := v.Int(64)
		return protoreflect.ValueOfInt64(n), err
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
		n, err := v.Uint(32)
		return protoreflect.ValueOfUint64(n), err
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		n, err := v.Uint(64)
		return protoreflect.ValueOfUint64(n), err
	case protoreflect.FloatKind:
		n, err := v.Float(32)
		return protoreflect.ValueOfFloat64(n), err
	case protoreflect.DoubleKind:
		n, err := v.Float(64)
		return protoreflect.ValueOfFloat64(n), err
	}
	if symbol := s.of.Enum().Values().ByName(protoreflect.Name(v.Str())); symbol != nil {
		return protoreflect.ValueOfEnum(symbol.Number()), nil
	} else if n, err := v.Int(32); err == nil {
		return protoreflect.ValueOfEnum(protoreflect.EnumNumber(n)), nil
	}
	return none, v.Want("a symbol of " + string(s.of.Enum().FullName()))
}

// message writes the content of a field's message.
func (e *encoder) message(s *slot, v jsontree.Value) error {
	p, signed := s.message, protoreflect.ValueOfInt64
	set := func(values ...protoreflect.Value) {
		for i, value := range values {
			e.single(p.declared[i], value)
		}
	}
	switch {
	case p.notation == asJSON:
		if !e.dynamic(p, v) {
			return v.Want("a " + string(p.of.FullName()))
		}
	case p.notation == asFields || v.Kind() == jsontree.Object:
		return e.members(p, v)
	case p.notation == asWrapped:
		return e.field(p.declared[0], v)
	case p.notation == asDecimal:
		if !v.Numeric() {
			return v.Want("a decimal number")
		}
		precision, scale := e.fields[s.index].digits(v.Text())
		unscaled, err := v.Decimal(cmp.Or(precision, jsontree.MaxDigits), scale)
		set(protoreflect.ValueOfBytes(unscaled), protoreflect.ValueOfUint64(uint64(precision)), signed(int64(scale)))
		return err
	case p.notation == asDate:
		t, err := time.Parse(time.DateOnly, v.Str())
		if err != nil {
			return v.Want(`a date such as "2026-03-01"`)
		}
		set(signed(int64(t.Year())), signed(int64(t.Month())), signed(int64(t.Day())))
	case p.notation == asTimestamp:
		t, err := v.Time()
		set(signed(t.Unix()), signed(int64(t.Nanosecond())))
		return err
	default:
		var d durationpb.Duration
		if protojson.Unmarshal(v.Append(nil, false), &d) != nil {
			return v.Want("a " + string(p.of.FullName()))
		}
		set(signed(d.GetSeconds()), signed(int64(d.GetNanos())))
	}
	return nil
}

// digits returns the precision and scale that a field declares, or else 0 and the scale that the number is written with.
func (e encoding) digits(number string) (precision, scale int) {
	if e.scale >= 0 {
		return max(0, e.precision), e.scale
	}
	_, exponent := jsontree.Split(number)
	if _, fraction, _ := strings.Cut(number, "."); !strings.ContainsAny(number, "eE") {
		exponent = -len(fraction)
	}
	return max(0, e.precision), max(0, -exponent)
}

// valueFields are the fields of a google.protobuf.Value for the kinds of JSON.
var valueFields = [...]protowire.Number{jsontree.Number: 2, jsontree.String: 3, jsontree.Bool: 4, jsontree.Object: 5, jsontree.Array: 6}

// dynamic writes the content of a Struct, ListValue or Value, and reports whether it can stand for the JSON.
func (e *encoder) dynamic(p *plan, v jsontree.Value) bool {
	switch s := p.declared[0]; {
	case s.isMap && v.Kind() == jsontree.Object:
		for _, member := range v.Members(true) { // an earlier member of the same name isn't even checked
			content := e.begin(s)
			e.scalar(s.message.declared[0], protoreflect.ValueOfString(member.Key()))
			if e.value(s.message.declared[1], member) != nil {
				return false
			}
			e.end(s, content)
		}
		return true
	case p.isCollection():
		return e.field(s, v) == nil
	case v.Kind() == jsontree.Null:
		e.write(s.zero())
		return true
	}
	return e.value(p.slot(valueFields[v.Kind()]), v) == nil
}
