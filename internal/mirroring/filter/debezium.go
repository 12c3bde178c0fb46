package filter

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/isthmusdata/isthmus/internal/field"
)

// The values of a filter's envelope, as people type them. NoEnvelope is stored as the empty text.
const (
	Debezium     = "debezium"
	DebeziumFull = "debezium-full" // the owner says that the database logs whole old rows
	NoEnvelope   = "none"
)

// OnlyKey is the reason for an update or a delete that doesn't say what the row was, unless the mirror's keys decide.
const OnlyKey field.Unreadable = "before is missing or looks made up, so the filter can't tell whose row it was, and readers may keep that row. " +
	"In PostgreSQL, run ALTER TABLE with REPLICA IDENTITY FULL. In MySQL, set binlog_row_image=FULL"

// Unproven is the reason for an old row that may be made up without looking so, likewise.
const Unproven field.Unreadable = "a delete was withheld" + whyUnproven

const whyUnproven = ", because Debezium may have made up its old row, and readers may keep that row. " +
	"If the table has REPLICA IDENTITY FULL, or binlog_row_image=FULL in MySQL, say so with --envelope debezium-full"

const errNoChange field.Unreadable = "the value is not a change from Debezium, with op, before and after"

// metadata are the fields of an envelope that pass. Others may have a row's values, such as source.query.
var metadata = []string{
	"op", "ts_ms", "ts_us", "ts_ns", "source.version", "source.connector", "source.name", "source.ts_ms", "source.ts_us", "source.ts_ns",
	"source.snapshot", "source.db", "source.schema", "source.table", "source.lsn",
}

// change says how an envelope is written.
type change struct {
	before, after bool   // these rows pass
	op            string // empty: it stays
	form          form
}

// form is how an envelope is encoded.
type form uint8

const (
	withSchema form = iota // Avro or Protobuf
	plain                  // JSON
	wrapped                // JSON below payload, as Kafka Connect writes it with schemas.enable=true
	forms
)

// envelope is the rules for one row, prepared for the envelopes around it.
type envelope struct {
	full       bool
	outer      []condition // on the key and the headers
	layouts    [forms]layout
	selections map[change]*field.Selection
}

type layout struct {
	op            condition
	before, after row
}

// row is where an envelope has a row, and the conditions on the columns there.
type row struct {
	at         condition
	conditions []condition
}

func (r *Rules) addEnvelope(full bool) error {
	split := len(r.conditions)
	if i := slices.IndexFunc(r.conditions, condition.onValue); i >= 0 {
		split = i
	}
	e := &envelope{full: full, outer: r.conditions[:split], selections: map[change]*field.Selection{}}
	for f := range forms {
		at := func(path ...string) condition {
			if f == wrapped {
				path = slices.Insert(path, 0, "payload")
			}
			return condition{about: Part{Path: path}, id: field.Path(path).String()}
		}
		rowAt := func(name string) row {
			x := row{at(name), slices.Clone(r.conditions[split:])}
			for i, c := range x.conditions {
				column := at(slices.Insert(slices.Clone(c.about.Path), 0, name)...)
				x.conditions[i].about, x.conditions[i].id = column.about, column.id
			}
			return x
		}
		e.layouts[f] = layout{at("op"), rowAt("before"), rowAt("after")}
		for _, c := range []change{{}, {before: true}, {after: true}, {before: true, after: true}, {after: true, op: "c"}, {before: true, op: "d"}} {
			c.form = f
			var err error
			if e.selections[c], err = c.selection(&r.value); err != nil {
				return fmt.Errorf("envelope: %w", err)
			}
		}
	}
	r.envelope = e
	return nil
}

var null = &field.Selection{Action: field.Replace, With: "null"}

// selection returns what passes of an envelope, given what passes of a row.
func (c change) selection(columns *field.Selection) (*field.Selection, error) {
	s := &field.Selection{}
	for _, text := range metadata {
		path, err := field.ParsePath(text)
		if err == nil {
			err = s.Add(path, field.Keep)
		}
		if err != nil {
			return nil, err
		}
	}
	for name, passes := range map[string]bool{"before": c.before, "after": c.after} {
		if passes {
			s.Fields[name] = columns
		} else if c.form != withSchema { // in Avro and Protobuf, a row that is dropped is null
			s.Fields[name] = null
		}
	}
	if op := c.op; op != "" {
		if c.form != withSchema {
			op = strconv.Quote(op)
		}
		s.Fields["op"] = &field.Selection{Action: field.Replace, Path: "op", With: op}
	}
	if c.form == wrapped {
		s = &field.Selection{Fields: map[string]*field.Selection{"payload": s, "schema": null}} // the schema would require dropped columns
	}
	return s, nil
}

// judgeChange sets the outcome for a change of a row, and returns what passes. As in a publication of PostgreSQL, a row that begins to
// meet the conditions is inserted, and a row that stops meeting them is deleted.
func (r *Reader) judgeChange(rules *Rules) (_ *field.Selection, err error) {
	e, v := rules.envelope, &r.verdict
	if v.outcome, err = r.meets(rules.format, e.outer); v.outcome != passed || err != nil {
		return nil, err
	}
	op, f, err := r.operation(rules)
	if err != nil {
		return nil, err
	}
	at, c := &e.layouts[f], change{form: f}
	if op == 'c' || op == 'r' || op == 'u' {
		if v.outcome, err = r.meetsRow(rules.format, &at.after, errNoChange); err != nil {
			return nil, err
		}
		c.after = v.outcome == passed
	}
	if op == 'u' || op == 'd' {
		if c, err = r.judgeBefore(rules, &at.before, op, c); err != nil {
			return nil, err
		}
	}
	switch r.row = nil; {
	case c.after:
		r.row = at.after.at.about.Path
	case c.before:
		r.row = at.before.at.about.Path
	}
	return e.selections[c], nil
}

// operation returns an envelope's op: create, read in a snapshot, update, delete or truncate.
func (r *Reader) operation(rules *Rules) (op byte, f form, _ error) {
	v, err := r.value(rules.format)
	if err != nil {
		return 0, f, err
	}
	if v.schema == nil {
		f = plain
	}
	found, err := v.find(&rules.envelope.layouts[f].op)
	if err == nil && found.Kind == field.Missing && f == plain {
		f = wrapped
		found, err = v.find(&rules.envelope.layouts[f].op)
	}
	if err != nil {
		return 0, f, err
	}
	if found.Kind != field.String || len(found.Text) != 1 || !bytes.ContainsAny(found.Text, "crudt") {
		return 0, f, errNoChange
	}
	return found.Text[0], f, nil
}

// meetsRow is meets for a row. It fails with absent if the envelope has no such row.
func (r *Reader) meetsRow(format string, x *row, absent error) (outcome, error) {
	switch found, err := r.find(format, &x.at); {
	case err != nil:
		return uncounted, err
	case found.Kind != field.Composite:
		return uncounted, absent
	}
	return r.meets(format, x.conditions)
}

// judgeBefore completes an update or a delete with its old row.
func (r *Reader) judgeBefore(rules *Rules, before *row, op byte, c change) (change, error) {
	was, err := r.meetsRow(rules.format, before, OnlyKey)
	if errors.Is(err, OnlyKey) && (c.after || len(before.conditions) == 0) { // whatever the row was, it is the reader's now
		return c, nil
	}
	if err == nil && !c.after {
		err = r.checkOldRow(rules.format, before, op == 'd')
	}
	if err == nil && was == passed && rules.NeedsProof() {
		err = r.proveOldRow(rules.format, before, "")
	} else if err == nil && op == 'd' && rules.NeedsProof() { // a default that fails a condition would lose the reader's delete in silence
		err = r.proveOldRow(rules.format, before, r.verdict.Unmet)
	}
	if c.after && errors.Is(err, Unproven) { // the row may have been another's, so only the new row passes
		return c, nil
	}
	switch c.before = was == passed; {
	case err != nil:
		return c, err
	case op == 'd':
		r.verdict.outcome = was
	case c.before && !c.after:
		r.verdict.outcome, c.op = passed, "d"
	case c.after && !c.before:
		c.op = "c"
	}
	return c, nil
}
