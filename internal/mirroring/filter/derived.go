package filter

import (
	"slices"
	"sync"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema"
)

// Derivation asks for the schema that some values have after a filter. With one Filter, equal derivations have equal selections.
type Derivation struct {
	Tag   schema.Tag // of the source's schema
	Parts bool       // what Schema.IsPart says of the values
	kept  string     // the field.KeptHeader of their records, if it counts
}

// OfHeader reports whether the schema depends on a header, which any producer can write.
func (d Derivation) OfHeader() bool { return d.kept != "" }

// ErrHeaderSchemas refuses a Derivation that depends on a header. Its records are withheld, so that a producer can't stop the mirror.
const ErrHeaderSchemas field.Unreadable = "the mirror has no room for further schemas of records with the header " + field.KeptHeader

// Derived is the answer to a Derivation.
type Derived struct {
	// ID is the id by which the mirror has the schema. It is 0 if values keep their tag.
	ID     int32
	Layout *field.Layout
}

// maxKeptHeaders bounds the headers that one filter believes. Any producer can write them, and each may need a schema of the mirror.
const maxKeptHeaders = 64

const errKeptHeaders field.Unreadable = "the source's records have more than 64 different headers " + field.KeptHeader

// keptHeaders are the values of field.KeptHeader that a filter has believed.
type keptHeaders struct {
	mu     sync.Mutex
	values []string
}

func (k *keptHeaders) admit(value string) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	known := slices.Contains(k.values, value)
	if !known && len(k.values) < maxKeptHeaders {
		k.values, known = append(k.values, value), true
	}
	return known
}

// Selections returns all that the filter may apply to the values of a derivation.
func (f *Filter) Selections(d Derivation) (all []*field.Selection) {
	if f.rules.envelope == nil {
		all = append(all, &f.rules.value)
	} else {
		for c, s := range f.rules.envelope.selections {
			if c.form == withSchema {
				all = append(all, s)
			}
		}
	}
	if d.kept != "" {
		data := field.ParseKept([]byte(d.kept))
		for i := range all {
			all[i] = all[i].Within(data)
		}
	}
	return all
}

// readKept notes which fields of a value are data, if a filter of version 0.6 has written zeros for the others. Programs copy headers to
// the records that they derive, so the header counts only if those zeros are there.
func (r *Reader) readKept(v *value) {
	for _, h := range slices.Backward(r.record.Headers) {
		if string(h.Key) != field.KeptHeader {
			continue
		}
		if string(h.Value) != r.keptText {
			r.keptText, r.kept = string(h.Value), field.ParseKept(h.Value)
		}
		if r.kept != nil {
			if zeros, misfit := v.schema.DropsZeros(v.payload, r.kept); zeros && misfit == nil {
				v.keptText, v.kept = r.keptText, r.kept
			}
		}
		return
	}
}

// passValue writes what passes of a value in Avro or Protobuf, with the tag of its derived schema.
func (r *Reader) passValue(f *Filter, x *running, v *value, selection *field.Selection) error {
	if v.kept != nil {
		if x.within.of != selection || x.within.kept != v.kept {
			x.within = lastWithin{selection, v.kept, selection.Within(v.kept)}
		}
		selection = x.within.both
	}
	d, err := r.derived(f, x, v, selection)
	if err != nil {
		return err
	}
	out := append(r.written[:0], v.tagBytes...)
	if d.ID != 0 {
		out = schema.AppendID(out[:0], d.ID)
	}
	start := len(out)
	if out, err = v.schema.Select(out, v.payload, selection, x.hasher, d.Layout); err != nil {
		return err
	}
	if r.written, r.out.Value = out, out; !v.inHeader {
		return nil
	}
	if v.schema.Type() == schema.Protobuf {
		start += schema.IndexesLen(out[start:])
	}
	r.out.Value, r.out.Headers = out[start:], append(r.out.Headers, record.Header{Key: valueHeader, Value: out[:start]})
	return nil
}

var valueHeader = []byte(schema.ValueHeader)

// lastWithin is the last result of Selection.Within.
type lastWithin struct{ of, kept, both *field.Selection }

// derived returns the schema that a value gets.
func (r *Reader) derived(f *Filter, x *running, v *value, selection *field.Selection) (Derived, error) {
	asked := Derivation{v.tag, v.schema.IsPart(v.payload), v.keptText}
	if asked == x.asked && x.derived != nil { // most records have the schema of the record before
		return x.last, nil
	}
	d, known := x.derived[asked]
	if !known {
		// A schema would tell the mirror's readers of a kind of events, even if no such record passes.
		if _, err := v.schema.DropsZeros(v.payload, selection); err != nil {
			return d, err
		}
		if asked.kept != "" && !f.kept.admit(asked.kept) {
			return d, errKeptHeaders
		}
		var err error
		if d, err = r.lookup.Derive(f, v.schema, asked); err != nil {
			return d, err
		}
		if x.derived == nil || len(x.derived) == schema.MaxOfRow {
			x.derived = map[Derivation]Derived{}
		}
		x.derived[asked] = d
	}
	x.asked, x.last = asked, d
	return d, nil
}

// DropsFieldsOfSchemas reports whether values in Avro or Protobuf can lose fields.
func (r *Rules) DropsFieldsOfSchemas() bool {
	return r != nil && r.format == Registry && r.selects && (r.envelope != nil || !r.value.Rest)
}
