package formats

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/avro"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema"
)

const secret = "SECRET"

// filterJudge compares filters with a second decoder.
type filterJudge struct {
	*Schema
	example string
	paths   []string                            // no two of them conflict, and all can be hashed unless they end with !
	decode  func(s *Schema, payload []byte) any // to maps, lists and scalars
}

func avroJudge(t testing.TB) filterJudge {
	paths := "id n! mail at! total! state! items.sku items.note items.kg! tags.a tags.b next.sku next.mail next.tags.*! next.items.sku next.next.*!"
	return filterJudge{parsed(t, schema.Avro, filteredAvro), avroOrder, strings.Fields(paths), func(s *Schema, payload []byte) (v any) {
		theirs := must(avro.Parse(s.Bundle().GetSchema().GetText()))
		if rest, err := theirs.Decode(payload, &v); err != nil || len(rest) > 0 {
			return nil
		}
		return v
	}}
}

func protobufJudge(t testing.TB) filterJudge {
	paths := "id n! mail state! items.sku items.note items.kg! tags.a tags.b by.-1.sku card gift.*! ids at! total! day! ok! any.a.c any.e! next.mail next.tags.*!"
	return filterJudge{parsed(t, schema.Protobuf, filteredProtobuf), protobufOrder, strings.Fields(paths), func(s *Schema, payload []byte) any {
		d, body, err := s.Message(payload)
		m := dynamicpb.NewMessage(must(d, err))
		must(0, proto.Unmarshal(body, m))
		return plain(m)
	}}
}

func plain(value any) any {
	switch v := value.(type) {
	case protoreflect.Message:
		all, name := map[string]any{}, v.Descriptor().FullName()
		for f, inner := range v.Range {
			all[string(f.Name())] = plain(inner.Interface())
		}
		for i, fields := 0, v.Descriptor().Fields(); name.Parent() == "" && i < fields.Len(); i++ {
			if f := fields.Get(i); !f.HasPresence() && !f.IsList() && !f.IsMap() { // readers see its zero
				all[string(f.Name())] = v.Get(f).Interface()
			}
		}
		switch {
		case v.Descriptor().ParentFile().Path() == "google/protobuf/struct.proto":
			for _, only := range all {
				return only
			}
		case name.Parent() != "": // a leaf
			return fmt.Sprint(all)
		}
		return all
	case protoreflect.Map:
		all := map[string]any{}
		for key, inner := range v.Range {
			all[key.String()] = plain(inner.Interface())
		}
		return all
	case protoreflect.List:
		var all []any
		for i := range v.Len() {
			all = append(all, plain(v.Get(i).Interface()))
		}
		return all
	}
	return value
}

func (j filterJudge) selection(d dice) *field.Selection {
	return selection(d.some(strings.Join(j.paths, " "), " ", func(d dice, path string) string {
		if path, only := strings.CutSuffix(path, "!"); only {
			return path
		}
		return d.pick("", "#") + path
	}))
}

func tree(line []byte) (v any) {
	d := json.NewDecoder(bytes.NewReader(line))
	d.UseNumber()
	must(0, d.Decode(&v))
	return v
}

// plant varies a record, and puts the secret into each string, bytes and map that is not kept.
func (d dice) plant(name string, value any, s *field.Selection) any {
	switch v := value.(type) {
	case map[string]any:
		if name == "next" && v["sku"] != nil && d.roll(2) == 0 {
			v = tree([]byte(avroOrder)).(map[string]any)
		}
		if (name == "tags" && (s == nil || !s.Rest)) || name == "any" {
			v[secret] = ""
		}
		for _, key := range slices.Sorted(maps.Keys(v)) {
			var inner *field.Selection
			if s != nil {
				inner = s.Of(key)
			}
			v[key] = d.plant(key, v[key], inner)
		}
		return v
	case []any:
		for i := range v {
			v[i] = d.plant(name, v[i], s)
		}
		return v[:d.roll(len(v)+1)]
	case string:
		text := d.pick("", "é", "\"\n", strings.Repeat("long", 40))
		if s == nil || s.Action == field.Hash {
			text += secret
		}
		switch name {
		case "at", "day", "state", "uuid":
			return v
		case "note":
			return base64.StdEncoding.EncodeToString([]byte(text))
		}
		return text
	case json.Number:
		if name == "id" || name == "n" || name == "ids" {
			return d.roll(2000) - 1000
		}
	}
	return value
}

// agree reports whether what has passed has the named fields of a decoded record, and no others.
func agree(before, after any, s *field.Selection) bool {
	if s.Whole() {
		return reflect.DeepEqual(before, after) || fmt.Sprint(before) == fmt.Sprint(after) // NaN
	}
	switch v := before.(type) {
	case map[string]any:
		got, _ := after.(map[string]any)
		for key := range got {
			if got[key] != nil && (s.Of(key) == nil || v[key] == nil) {
				return false
			}
		}
		for key := range v {
			if inner := s.Of(key); inner != nil && !agree(v[key], got[key], inner) {
				return false
			}
		}
		return true
	case []any:
		got, _ := after.([]any)
		return slices.EqualFunc(v, got, func(a, b any) bool { return agree(a, b, s) })
	}
	switch n, long := before.(int64); {
	case s.Action != field.Hash || before == nil || before == protoreflect.EnumNumber(0):
		return fmt.Sprint(before) == fmt.Sprint(after)
	case long:
		return after == hashedLong(strconv.FormatInt(n, 10)) || (n == 0 && after == n) // Protobuf leaves a zero as it is
	}
	text, got := fmt.Sprintf("%s", before), fmt.Sprintf("%s", after)
	return got == hashedText(text) || (text == "" && got == "")
}

// finds compares Find with the printed record at each of its paths, and just beyond them.
func (j filterJudge) finds(t *testing.T, payload []byte, path field.Path, value any) {
	want, beyond := field.Value{Kind: field.Composite}, field.Missing
	switch v := value.(type) {
	case map[string]any:
		for key := range v {
			if !strings.Contains(key, "\ufffd") {
				j.finds(t, payload, append(path, key), v[key])
			}
		}
	case []any:
		beyond = field.Composite
		for i := range v {
			j.finds(t, payload, append(path, strconv.Itoa(i)), v[i])
		}
		if got := must(j.Find(payload, append(path, strconv.Itoa(len(v))))); got.Kind != field.Missing {
			t.Fatalf("%x has %v behind the end of %s", payload, got, path)
		}
	case string:
		want = field.Value{Kind: field.String, Text: []byte(v)}
	case json.Number:
		want = field.Value{Kind: field.Number, Text: []byte(v)}
	case bool:
		want = field.Value{Kind: field.Bool, Text: strconv.AppendBool(nil, v)}
	default:
		want = field.Value{Kind: field.Null, Text: []byte("null")}
	}
	if got := must(j.Find(payload, path)); got.Kind != want.Kind || !bytes.Equal(got.Text, want.Text) {
		t.Fatalf("%x has %d %q at %s, want %d %q", payload, got.Kind, got.Text, path, want.Kind, want.Text)
	}
	if got := must(j.Find(payload, append(path, "no such field"))); got.Kind != beyond {
		t.Fatalf("%x has %v below %s", payload, got, path)
	}
}

// check returns what passes of any bytes, or nil.
func (j filterJudge) check(t *testing.T, payload []byte, s *field.Selection) []byte {
	if isUnreadable(t, j.Vet(payload)) {
		return nil
	}
	if line, err := j.ToJSON(payload); err == nil {
		j.finds(t, payload, nil, tree(line))
	}
	d := must(j.Derive([]*field.Selection{s}, j.IsPart(payload)))
	out, err := j.Select(nil, payload, s, testHash, d.Layout)
	if isUnreadable(t, err) {
		return nil
	}
	must(0, d.Schema.Vet(out))
	if before, after := j.decode(j.Schema, payload), j.decode(d.Schema, out); before != nil && (after == nil || !agree(before, after, s)) {
		t.Fatalf("%x\n%v\nbecomes %x\n%v\nin %s", payload, before, out, after, d.Schema.Bundle().GetSchema().GetText())
	}
	return out
}

func (j filterJudge) planted(t *testing.T, seed uint64) {
	d, _ := twins(seed)
	s := j.selection(d)
	payload := must(j.FromJSON(must(json.Marshal(d.plant("", tree([]byte(j.example)), s)))))
	if out := j.check(t, payload, s); out == nil || j.decode(j.Schema, payload) == nil || bytes.Contains(out, []byte(secret)) {
		t.Fatalf("seed %d: %q becomes %q", seed, payload, out)
	}
	payload[d.roll(len(payload))] = byte(d.roll(256))
	j.check(t, payload, s)
}

func TestI17OnlyNamedFieldsPass(t *testing.T) {
	for _, j := range []filterJudge{avroJudge(t), protobufJudge(t)} {
		for seed := range uint64(300) {
			j.planted(t, seed)
		}
	}
}

func (j filterJudge) fuzz(f *testing.F) {
	f.Add(uint64(1), must(j.FromJSON([]byte(j.example))))
	f.Fuzz(func(t *testing.T, seed uint64, payload []byte) {
		if seed%8 == 0 { // it takes far longer than the rest
			j.planted(t, seed)
		}
		d, _ := twins(seed)
		j.check(t, payload, j.selection(d))
	})
}

func FuzzFilterAvro(f *testing.F)     { avroJudge(f).fuzz(f) }
func FuzzFilterProtobuf(f *testing.F) { protobufJudge(f).fuzz(f) }
