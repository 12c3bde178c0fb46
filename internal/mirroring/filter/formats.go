package filter

import (
	"github.com/isthmusdata/isthmus/internal/mirroring/filter/strictjson"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema"
)

// CountFormat adds a record to counts. JSON that names its schema in a header has both formats, and a tombstone has none.
func CountFormat(counts *mirrorpb.Formats, c record.Content) {
	if c.Value == nil {
		return
	}
	var d strictjson.Document
	_, tagged := tagOf(c)
	if tagged {
		counts.Tagged++
	}
	if d.Parse(c.Value) == nil {
		counts.Json++
	} else if !tagged {
		counts.Other++
	}
}

// tagOf returns the schema that a record names for its value.
func tagOf(c record.Content) (schema.Tag, bool) {
	from := c.Value
	for _, h := range c.Headers {
		if string(h.Key) == schema.ValueHeader && h.Value != nil {
			from = h.Value
		}
	}
	tag, _, tagged := schema.CutTag(from)
	return tag, tagged
}
