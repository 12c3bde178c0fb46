package schemacheck

import (
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/formats/shape"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// hashedMark begins the doc of a field that is hashed. Its type stays, because programs read that.
const hashedMark = "(hashed)"

// Fields lists the fields of a schema that pass some filters.
func Fields(s *formats.Schema, filters []*mirrorpb.Filter) []*schemapb.Field {
	all := s.Fields()
	for _, f := range filters {
		rules, err := filter.Parse(f)
		if err != nil { // another version has accepted it
			return []*schemapb.Field{{Path: shape.More, Doc: "The fields can't be listed, because this version can't read the mirror's filter."}}
		}
		all = slices.DeleteFunc(all, func(x *schemapb.Field) bool {
			passes := rules.Written().At(strings.Split(x.GetPath(), "."))
			if passes != nil && passes.Action == field.Hash && !strings.HasPrefix(x.GetDoc(), hashedMark) {
				x.Doc = strings.TrimSpace(hashedMark + " " + x.GetDoc())
			}
			return passes == nil && x.GetPath() != shape.More
		})
	}
	return all
}
