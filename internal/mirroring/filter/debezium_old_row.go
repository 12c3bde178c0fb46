package filter

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"strconv"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter/strictjson"
	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

// A database that logs only the key of a deleted row leaves Debezium to fill the other columns with null, a zero or their default.
// Nothing marks such a row, so this file must tell it from a real row by its values.

// proveOldRow fails with Unproven unless each condition that decides has a value that Debezium can't have made up. One real column says
// nothing of the others, since the database logs the columns of the key, or of an index. unmet is the condition that the row fails, or "".
func (r *Reader) proveOldRow(format string, before *row, unmet string) error {
	v, err := r.value(format)
	if err != nil {
		return err
	}
	defaults, err := v.defaults()
	for i := 0; err == nil && i < len(before.conditions); i++ {
		c := &before.conditions[i]
		if unmet != "" && unmet != c.text {
			continue
		}
		var found field.Value
		found, err = v.find(c)
		// A default can't be compared with a value, since a schema spells dates and decimals in another way. The parts of a made-up
		// column need not be zeros, as in the year 1970.
		path := c.about.Path[len(before.at.about.Path):]
		if fallback, listed := defaults[path[0]]; !listed || len(path) > 1 || !isZero(fallback) || isZero(string(found.Text)) {
			return cmp.Or(err, error(Unproven))
		}
	}
	return err
}

// checkOldRow fails with OnlyKey if a condition was judged by a column that may be made up.
func (r *Reader) checkOldRow(format string, before *row, deleted bool) error {
	v, err := r.value(format)
	if err != nil || len(before.conditions) == 0 {
		return err
	}
	defaults := map[string]bool{}
	if deleted {
		all, err := v.defaults()
		if err != nil {
			return err
		}
		for _, text := range all {
			defaults[text] = true
		}
	}
	hasZero, hasDefault := false, false
	for i := range before.conditions {
		c := &before.conditions[i]
		found, err := v.find(c)
		if err != nil {
			return err
		}
		holds, _ := c.Judge(found) // the caller has looked at the type
		empty := found.Kind == field.String && len(found.Text) == 0
		switch {
		case !isZero(string(found.Text)):
			hasDefault = hasDefault || defaults[string(found.Text)]
		case holds && (c.Operator() == "=" || found.Kind == field.Bool): // the zero is what the owner asks for, as in internal=false, so real rows have it too
			hasDefault = hasDefault || deleted
		case deleted && (empty || (holds && c.Operator() == "!=")):
			return OnlyKey
		default:
			hasZero = true
		}
	}
	if !hasZero && !hasDefault {
		return nil
	}
	columns, err := v.columns(before.at.about.Path)
	if len(columns)*len(r.record.Key) > field.MaxBytes { // the key is searched for each column
		return bounded.Costly
	}
	var fillers, others int
	for _, column := range columns {
		if isZero(string(column.Text)) || defaults[string(column.Text)] {
			fillers++
		} else if !inKey(r.record.Key, column) {
			others++
		}
	}
	// Without a schema, defaults look like data. So a zero among many fillers is enough.
	if err == nil && (others == 0 || (deleted && hasZero && fillers >= others)) {
		return OnlyKey
	}
	return err
}

// Where JSON with a schema lists the columns of before, and where a column has its name and its default.
var columnsPath, namePath, defaultPath = field.Path{"schema", "fields", "0", "fields"}, field.Path{"field"}, field.Path{"default"}

// defaults returns the old row's columns, each with its default or "". It is empty unless the value's schema tells the defaults.
func (v *value) defaults() (map[string]string, error) {
	if v.schema != nil {
		return v.schema.Defaults("before"), nil
	}
	all := map[string]string{}
	columns, err := v.json.Members(columnsPath)
	if err != nil {
		return nil, err
	}
	var column strictjson.Document
	for _, x := range columns {
		if err := column.Parse(x.Text); err != nil {
			return nil, errNoChange
		}
		name, nameErr := column.Find(namePath)
		found, err := column.Find(defaultPath)
		if err = cmp.Or(nameErr, err); err != nil {
			return nil, err
		}
		all[string(name.Text)] = string(found.Text)
	}
	return all, nil
}

// columns returns the values of a row.
func (v *value) columns(path field.Path) ([]field.Value, error) {
	if v.schema == nil {
		return v.json.Members(path)
	}
	text, err := v.schema.ToJSON(v.payload)
	if err != nil { // its text may quote the record
		return nil, errNoChange
	}
	var printed strictjson.Document
	if err := printed.Parse(text); err != nil {
		return nil, err
	}
	return printed.Members(path)
}

// zero matches what Debezium writes for a column that can't be null, in any type.
var zero = lazyregexp.New(`^(|null|false|\[\]|\{\}|AA==|P0Y0M0DT0H0M0S|1970-01-01Z?|(1970-01-01T)?0[0.:-]*Z?)$`)

func isZero(text string) bool { return zero.MatchString(text) }

// inKey reports whether a key has a column's value: as text, or as a number of Avro or Protobuf.
func inKey(key []byte, v field.Value) bool {
	n, notInteger := strconv.ParseInt(string(v.Text), 10, 64)
	if notInteger == nil && (bytes.Contains(key, binary.AppendVarint(nil, n)) || bytes.Contains(key, binary.AppendUvarint(nil, uint64(n)))) {
		return true
	}
	return bytes.Contains(key, v.Text)
}
