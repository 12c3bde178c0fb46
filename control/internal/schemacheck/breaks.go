package schemacheck

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/registry"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// What the state keeps of a break, and of a topic's fields. Together that is about as much as the topic's configs may take.
const (
	MaxReasonBytes = 250
	MaxWordsBytes  = 8 << 10
	breakBytes     = 1 << 10
)

// compare returns what a schema breaks, compared with the topic's last schema of that record name, or else with its last.
func compare(earlier []*registry.Text, record string, after *formats.Schema) *controlpb.SchemaBreak {
	if len(earlier) == 0 {
		return &controlpb.SchemaBreak{}
	}
	previous := earlier[len(earlier)-1]
	for _, t := range earlier {
		if t.Stored.GetRecord() == record {
			previous = t
		}
	}
	before, err := formats.Parse(previous.Bundle())
	if err != nil {
		return unparsed(previous, err)
	}
	b, size := &controlpb.SchemaBreak{Previous: previous.ID()}, 0
	for _, change := range formats.Breaks(before, after) {
		if size += len(line(change)); size > breakBytes {
			b.Changes = append(b.Changes, "and more")
			break
		}
		b.Changes = append(b.Changes, line(change))
	}
	return b
}

// unparsed is the break for a schema that another version of isthmus has accepted, and this one doesn't.
func unparsed(t *registry.Text, err error) *controlpb.SchemaBreak {
	return &controlpb.SchemaBreak{Changes: []string{line(fmt.Sprintf("the changes are unknown, because schema %d can't be parsed: %v", t.ID(), err))}}
}

// Read returns the command that notes the breaks and the words of a schema. Only fields that pass the filters have words.
func Read(u registry.Unread, filters []*mirrorpb.Filter) *controlpb.SchemasCommand {
	c := &controlpb.SchemasCommand{TopicId: u.Topic.ID[:], Words: &controlpb.FieldWords{Id: u.Text.ID()}}
	var b *controlpb.SchemaBreak
	if parsed, err := formats.Parse(u.Text.Bundle()); err != nil {
		b = unparsed(u.Text, err)
	} else {
		b, c.Words.Text = compare(u.Before, u.Text.Stored.GetRecord(), parsed), words(Fields(parsed, filters))
	}
	b.Id, b.Key = u.Text.ID(), u.Key
	c.Op = &controlpb.SchemasCommand_Compared{Compared: b}
	return c
}

// words lists the paths of the fields, and then the words of their docs, as far as there is room.
func words(fields []*schemapb.Field) string {
	var paths, docs []string
	for _, f := range fields {
		paths, docs = append(paths, f.GetPath()), append(docs, f.GetDoc())
	}
	var all strings.Builder
	seen := map[string]bool{}
	for _, text := range slices.Concat(paths, slices.Compact(docs)) {
		for word := range strings.FieldsSeq(strings.ToLower(clip(text, MaxWordsBytes))) {
			if all.Len()+len(word) >= MaxWordsBytes {
				return all.String()
			}
			if !seen[word] {
				seen[word] = true
				all.WriteString(word + " ")
			}
		}
	}
	return all.String()
}

// line makes one account's text safe for the terminals and logs of another.
func line(text string) string { return clip(printable.Line(text), MaxReasonBytes) }

func clip(text string, bytes int) string {
	return strings.ToValidUTF8(text[:min(len(text), bytes)], "")
}
