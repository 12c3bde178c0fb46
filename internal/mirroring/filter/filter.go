package filter

import (
	"cmp"
	"encoding/hex"
	"errors"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema"
)

// Filter is the rules of one mirror, ready to run. It doesn't change.
type Filter struct {
	rules     *Rules
	key       []byte
	compacted bool
}

// New returns a Filter. key is from Secret.Key, and may be nil unless the rules hash. compacted is about the source.
func New(rules *Rules, key []byte, compacted bool) (*Filter, error) {
	if rules.Hashes() && len(key) == 0 {
		return nil, errors.New("a hash needs a secret")
	}
	if err := rules.SuitCompaction(); compacted && err != nil {
		return nil, err
	}
	return &Filter{rules, key, compacted}, nil
}

// Verdict is what becomes of a record.
type Verdict struct {
	// Passed is what the mirror gets, or nil. It is valid until the Reader's next call.
	Passed *record.Content
	// Misfit says why the record could not be judged. Passed is then nil, or a tombstone.
	Misfit field.Misfit

	outcome         outcome
	present, absent uint64 // the watched paths that the record has and lacks, as bits. Those that weren't looked for are in neither
}

// Apply judges the current record. It fails only if Schemas does.
func (r *Reader) Apply(f *Filter) (Verdict, error) {
	var passed *record.Content
	holds, err := r.meets(f.rules)
	if holds {
		passed, err = r.pass(f)
	}
	if err == nil && (holds || !f.compacted) {
		return Verdict{Passed: passed}, nil
	}
	misfit, isMisfit := errors.AsType[field.Misfit](err)
	if err != nil && !isMisfit {
		return Verdict{}, err
	}
	return Verdict{Passed: r.tombstone(f), Misfit: misfit}, nil
}

// meets reports whether all conditions hold. A record that clearly fails one is no misfit, whatever else is wrong with it.
func (r *Reader) meets(rules *Rules) (holds bool, doubt error) {
	for i := range rules.conditions {
		holds, err := r.judge(rules, &rules.conditions[i])
		if err == nil && !holds {
			return false, nil
		}
		if _, misfit := errors.AsType[field.Misfit](err); err != nil && !misfit {
			return false, err
		}
		doubt = cmp.Or(doubt, err)
	}
	return doubt == nil, doubt
}

func (r *Reader) judge(rules *Rules, c *condition) (holds bool, err error) {
	var found field.Value
	switch {
	case c.about.Key:
		found = textOf(r.record.Key)
	case c.about.Header != "":
		found, err = r.header(c.about.Header)
	case r.record.Value != nil:
		var v *value
		if v, err = r.value(rules.format); err == nil {
			found, err = v.find(c)
		}
	}
	if err != nil {
		return false, err
	}
	holds, ok := c.Judge(found)
	if !ok {
		return false, c.misfit
	}
	return holds, nil
}

// tombstone returns what a compacted mirror gets for a record that doesn't pass. Without it, the key's last value would stay for good.
func (r *Reader) tombstone(f *Filter) *record.Content {
	if !f.compacted || r.record.Key == nil {
		return nil
	}
	for _, c := range f.rules.conditions {
		if !c.about.Key {
			continue
		}
		if holds, _ := c.Judge(textOf(r.record.Key)); !holds { // the mirror never had this key
			return nil
		}
	}
	r.hashes = r.hashes[:0]
	r.out = record.Content{Key: r.part(f, f.rules.Of(Part{Key: true}), r.record.Key), Headers: r.out.Headers[:0]}
	_ = r.addKeyHeader(f) // without that header, the key's bytes still delete it
	return &r.out
}

// pass returns the parts that pass of a record that meets the conditions.
func (r *Reader) pass(f *Filter) (_ *record.Content, err error) {
	rules, in := f.rules, &r.record
	if len(in.Headers) > MaxHeaders {
		return nil, errHeaders
	}
	if rules.Whole() {
		return in, nil
	}
	r.hashes = r.hashes[:0]
	r.out = record.Content{Key: r.part(f, rules.key, in.Key), Headers: r.out.Headers[:0]}
	for _, h := range in.Headers {
		name := string(h.Key)
		if s := rules.headers.Of(name); s != nil && name != schema.KeyHeader && name != schema.ValueHeader {
			r.out.Headers = append(r.out.Headers, record.Header{Key: h.Key, Value: r.part(f, s, h.Value)})
		}
	}
	if err := r.addKeyHeader(f); err != nil || in.Value == nil {
		return &r.out, err
	}
	v, err := r.value(rules.format)
	if err != nil {
		return nil, err
	}
	if r.out.Value, err = v.selected(r.written, &rules.value, r.hasher(f)); err != nil {
		return nil, err
	}
	if r.written = r.out.Value; len(r.written)+len(r.hashes) > field.MaxBytes {
		return nil, field.TooLarge
	}
	if v.schema != nil && v.prefix == nil {
		err = r.addSchemaHeader(schema.ValueHeader)
	}
	return &r.out, err
}

// addKeyHeader lets readers decode a key that is kept.
func (r *Reader) addKeyHeader(f *Filter) error {
	mayHaveSchema := f.rules.format == Registry || f.rules.Whole()
	if !mayHaveSchema || !f.rules.Shows(Part{Key: true}) {
		return nil
	}
	return r.addSchemaHeader(schema.KeyHeader)
}

func (r *Reader) addSchemaHeader(name string) error {
	tag, err := r.schemaHeader(name)
	if tag != nil {
		r.out.Headers = append(r.out.Headers, record.Header{Key: []byte(name), Value: tag})
	}
	return err
}

// part returns what passes of a key, or of a header's value.
func (r *Reader) part(f *Filter, s *field.Selection, b []byte) []byte {
	switch {
	case s == nil || b == nil:
		return nil
	case s.Action != field.Hash:
		return b
	}
	digest, start := r.hasher(f)(b), len(r.hashes)
	r.hashes = hex.AppendEncode(r.hashes, digest[:])
	return r.hashes[start:]
}

func (r *Reader) hasher(f *Filter) field.Hasher {
	if f.rules.hashes && r.hashers[f] == nil {
		r.hashers[f] = newHasher(f.key)
	}
	return r.hashers[f]
}
