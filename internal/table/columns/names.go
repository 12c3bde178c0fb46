package columns

import (
	"slices"
	"strconv"
	"strings"

	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// maxName is the longest name of a column before its number, in bytes.
const maxName = 120

// Name returns the name for the column of a field, which differs from all in a schema. Every engine accepts it: Athena lowers letters,
// and Iceberg and BigQuery reserve names that begin with an underscore.
func Name(source string, schema iceberg.Schema) string {
	base := strings.TrimLeft(strings.Map(func(r rune) rune {
		switch {
		case 'a' <= r && r <= 'z', '0' <= r && r <= '9':
			return r
		case 'A' <= r && r <= 'Z':
			return r - 'A' + 'a'
		}
		return '_'
	}, source), "_")
	switch {
	case base == "":
		base = "field"
	case base[0] <= '9':
		base = "field_" + base
	}
	base = base[:min(len(base), maxName)]
	name := base
	for n := 2; iceberg.Reserved(name) || slices.ContainsFunc(schema, func(c iceberg.Column) bool { return c.Name == name }); n++ {
		name = base + "_" + strconv.Itoa(n)
	}
	return name
}
