package filter

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strconv"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter/strictjson"
	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
)

// A database that logs only the key of a deleted row leaves Debezium to fill the other columns with null, a zero or their default.
// Nothing marks such a row, so this file must tell it from a real row by its values.

// checkOldRow fails with OnlyKey if a condition was judged by a column that may be made up.
func (r *Reader) checkOldRow(format string, before *row, deleted bool) error {
	v, err := r.value(format)
	if err != nil || len(before.conditions) == 0 {
		return err
	}
	var defaults map[string]bool
	if deleted {
		if defaults, err = v.defaults(); err != nil {
			return err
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
		case !isZero(found):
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
		if isZero(column) || defaults[string(column.Text)] {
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

// Where JSON with a schema lists the columns of before, and where a column has its default.
var columnsPath, defaultPath = field.Path{"schema", "fields", "0", "fields"}, field.Path{"default"}

// defaults returns the defaults of the old row's columns, as far as the value's schema has them.
func (v *value) defaults() (map[string]bool, error) {
	all := map[string]bool{}
	if v.schema != nil {
		for _, text := range v.schema.Defaults("before") {
			all[text] = true
		}
		return all, nil
	}
	columns, err := v.json.Members(columnsPath)
	if err != nil {
		return nil, err
	}
	var column strictjson.Document
	for _, x := range columns {
		if err := column.Parse(x.Text); err != nil {
			return nil, errNoChange
		}
		found, err := column.Find(defaultPath)
		if err != nil {
			return nil, err
		}
		all[string(found.Text)] = true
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

var zeroTexts = []string{"", "null", "false", "0", "0.0", "[]", "{}", "AA==", "1970-01-01", "1970-01-01T00:00:00Z", "1970-01-01T00:00:00.000000Z"}

func isZero(v field.Value) bool { return slices.Contains(zeroTexts, string(v.Text)) }

// inKey reports whether a key has a column's value: as text, or as a number of Avro or Protobuf.
func inKey(key []byte, v field.Value) bool {
	n, notInteger := strconv.ParseInt(string(v.Text), 10, 64)
	if notInteger == nil && (bytes.Contains(key, binary.AppendVarint(nil, n)) || bytes.Contains(key, binary.AppendUvarint(nil, uint64(n)))) {
		return true
	}
	return bytes.Contains(key, v.Text)
}
