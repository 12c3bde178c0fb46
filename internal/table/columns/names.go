package columns

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// Every engine accepts a name of lower-case letters, digits and _ that begins with a letter. Athena lowers letters, and Iceberg and
// BigQuery reserve names that begin with an underscore.

// The columns that describe the record, beside those that every table has.
const (
	tombstoneName = "kafka_tombstone"
	schemaIDName  = "kafka_schema_id"
	recordName    = "kafka_record_name"
)

// maxName is the longest name of a column before its suffix, in bytes.
const maxName = 120

// plainName returns the name of a field's first column, which follows from the field's name alone. A valid name stays as it is.
func plainName(source string) string {
	var b strings.Builder
	for _, r := range norm.NFC.String(source) {
		switch base := unicode.ToLower([]rune(norm.NFD.String(string(r)))[0]); {
		case ('a' <= base && base <= 'z') || ('0' <= base && base <= '9'): // without its accents
			b.WriteRune(base)
		case r <= unicode.MaxASCII:
			b.WriteByte('_')
		default:
			fmt.Fprintf(&b, "u%04x", r)
		}
	}
	name := strings.TrimLeft(b.String(), "_")
	name += strings.Repeat("_", b.Len()-len(name)) // so _id and id differ
	if name == "" || name[0] < 'a' || iceberg.Reserved(name) || name == tombstoneName || name == schemaIDName || name == recordName {
		name = "field_" + name
	}
	if len(name) > maxName {
		return hashed(name[:maxName], source)
	}
	return name
}

func hashed(name, source string) string {
	return fmt.Sprintf("%s_%04x", name, crc32.ChecksumIEEE([]byte(source))>>16)
}

// contestedNames returns the plain names that several fields have, as userId and userid do.
func contestedNames(members []member) map[string]bool {
	contested, sources := map[string]bool{}, map[string]string{}
	for _, m := range members {
		if len(m.source) > table.MaxSource { // it gets no column, and may have megabytes
			continue
		}
		name := plainName(m.source)
		if other, seen := sources[name]; seen && other != m.source {
			contested[name] = true
		}
		sources[name] = m.source
	}
	return contested
}

// firstName returns the name for the first column of a field. Of new fields with the same plain name, only a field that is spelled
// like that name gets it. So their order doesn't matter.
func firstName(source string, contested bool, taken iceberg.Schema) string {
	name := plainName(source)
	if (contested && name != source) || has(taken, name) {
		name = hashed(name, source)
	}
	return numbered(name, taken)
}

// formerName returns the name for a column that another has replaced, such as price__long.
func formerName(first string, c *iceberg.Column, taken iceberg.Schema) string {
	kind, _, _ := strings.Cut(string(c.Type), "(")
	if c.Type == iceberg.List || c.Type == iceberg.Map {
		item, _, _ := strings.Cut(string(c.Item().Type), "(")
		kind += "_" + item
	}
	return numbered(first+"__"+kind, taken)
}

// classicName returns the name of a field's column in the classic layout.
func classicName(source string) string {
	name := strings.TrimLeft(strings.Map(func(r rune) rune {
		switch {
		case 'a' <= r && r <= 'z', '0' <= r && r <= '9':
			return r
		case 'A' <= r && r <= 'Z':
			return r - 'A' + 'a'
		}
		return '_'
	}, source), "_")
	if name != "" && name[0] <= '9' {
		name = "field_" + name
	}
	return cmp.Or(name[:min(len(name), maxName)], "field")
}

// numbered returns a name with _2, _3 and so on at its end if the name is taken.
func numbered(name string, taken iceberg.Schema) string {
	free := name
	for n := 2; iceberg.Reserved(free) || has(taken, free); n++ {
		free = name + "_" + strconv.Itoa(n)
	}
	return free
}

func has(columns iceberg.Schema, name string) bool {
	return slices.ContainsFunc(columns, func(c iceberg.Column) bool { return c.Name == name })
}
