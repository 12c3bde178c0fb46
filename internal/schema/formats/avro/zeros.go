package avro

import "slices"

const zeroUUID = "00000000-0000-0000-0000-000000000000"

// zero returns the content of a string or bytes that stands for nothing. Readers fail at an empty one for some logical types.
func (s *Schema) zero() string {
	switch {
	case s.kind == kindString && (s.logical == "uuid" || s.logical == "io.debezium.data.Uuid"):
		return zeroUUID
	case s.kind == kindBytes && (s.logical == "decimal" || s.logical == "org.apache.kafka.connect.data.Decimal"):
		return "\x00"
	case s.kind == kindBytes && s.logical == "big-decimal":
		return "\x02\x00\x00"
	}
	return ""
}

// isZero reports whether the next value is what a filter of version 0.6 has written for a dropped field.
func (d *decoder) isZero(s *Schema) bool {
	switch s.kind {
	case kindRecord:
		return !slices.ContainsFunc(s.fields, func(f field) bool { return !d.isZero(f.schema) })
	case kindUnion:
		branch, _, err := d.branch(s)
		return err == nil && (branch.kind == kindNull || !s.nullable()) && d.isZero(branch)
	case kindEnum:
		n, err := d.long()
		return err == nil && n == int64(s.fallback)
	case kindString, kindBytes:
		text, err := d.sized()
		return err == nil && string(text) == s.zero()
	}
	start := d.at
	return d.skip(s) == nil && !slices.ContainsFunc(d.in[start:d.at], func(b byte) bool { return b != 0 })
}
