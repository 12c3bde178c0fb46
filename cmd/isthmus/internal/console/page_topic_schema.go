package console

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// maxBreaks is how many breaks a topic's page shows.
const maxBreaks = 3

// topicSchema is what a topic's page says about its schemas.
type topicSchema struct {
	Record, Type         string
	Granted              bool // otherwise the person sees only the fields
	Contract, ListFields bool
	Level, Registry      string
	Warnings             []string
	Fields               table[*schemapb.Field]
	Breaks               []breakRow // newest first
	Actions              []choice
	Show                 []string
}

type breakRow struct {
	*controlpb.SchemaBreak
	At time.Time
}

// schemasOf returns nil for a topic whose schemas the person may not see.
func (v *visit) schemasOf(topic string, fields bool) *controlpb.TopicSchemas {
	return read(v, fresh, "schemas", []any{topic, fields}, func() (*controlpb.TopicSchemas, error) { return schemas.OfTopic(v.ctx, v.source, topic, fields) })
}

func (v *visit) levelOf(topic string) string {
	return read(v, fresh, "level", topic, func() (level string, _ error) {
		got, err := v.source.ListSubjects(v.ctx, &controlpb.ListSubjectsRequest{Name: schema.SubjectOf(topic, false)})
		for _, s := range got.GetSubjects() {
			level = s.GetLevel()
		}
		return cmp.Or(level, schemas.DefaultLevel), err
	})
}

// topicSchema returns nil if there is nothing to say.
func (v *visit) topicSchema(e client.ListingEntry) *topicSchema {
	t := v.schemasOf(e.Topic, true)
	if len(t.GetSchemas())+len(t.GetFields()) == 0 && !t.GetContract() && t.GetRegistry() == "" {
		return nil
	}
	s := &topicSchema{
		Record: t.GetRecord(), Type: t.GetType(), Granted: len(t.GetTopicId()) > 0, Contract: t.GetContract(), ListFields: t.GetListFields(),
		Registry: schemas.Registry(t), Show: commandLine([]string{"schema", "show"}, []string{e.Topic}, nil),
		Fields: top(t.GetFields(), pageRows, ""),
	}
	if !s.Granted {
		return s
	}
	s.Level = v.levelOf(e.Topic)
	for _, b := range slices.Backward(t.GetBreaks()) {
		s.Breaks = first(append(s.Breaks, breakRow{b, time.UnixMilli(b.GetTime()).UTC()}), maxBreaks)
	}
	if t.GetRegistryFault() != "" && !t.GetPromoted() {
		s.Warnings = append(s.Warnings, "Schemas can't be copied: "+t.GetRegistryFault())
	}
	if t.GetContract() && t.GetLatest() == 0 {
		s.Warnings = append(s.Warnings, "The "+schemas.NoSchemaYet(e.Topic, t.GetRegistry()))
	}
	if v.rights.Decides(e.Share) {
		s.Actions = []choice{{Label: "Set the contract", Link: link("/do/contract", "topic", e.Topic)}}
		if t.GetRegistry() == "" || t.GetPromoted() {
			s.Actions = append(s.Actions, choice{Label: "Set the compatibility", Link: link("/do/compatibility", "topic", e.Topic)})
		}
	}
	return s
}

// schemaGlance is what the listings say about a topic's schemas.
type schemaGlance struct {
	Fields   string // those that match the search, or else the first
	Contract bool
	Broken   time.Time // by the last break; zero: never
}

// fieldsTimeout bounds the wait for the fields of a list. The leader parses a schema for each row, and other accounts choose how large
// those are. The page's next update goes on where this one has stopped.
const fieldsTimeout = time.Second

func (v *visit) addSchemas(rows []topicRow) {
	have := read(v, slow, "topics with schemas", nil, func() (map[string]schemaGlance, error) {
		all, err := schemas.OfAll(v.ctx, v.source)
		have := map[string]schemaGlance{}
		for _, t := range all {
			g := schemaGlance{Contract: t.GetContract()}
			for _, b := range t.GetBreaks() {
				g.Broken = time.UnixMilli(b.GetTime()).UTC()
			}
			have[t.GetTopic()] = g
		}
		return have, err
	})
	ctx, cancel := context.WithTimeout(v.ctx, fieldsTimeout)
	defer cancel()
	for i, row := range rows {
		g, has := have[row.Topic]
		if v.err != nil || row.Topic == "" || (row.Numbers != nil && !has) {
			continue
		}
		if row.Numbers == nil { // the grant may have ended since the reading
			g = schemaGlance{}
		}
		if g.Fields = v.fieldsOf(ctx, row); v.err != nil { // the topic's own page shows the error
			g.Fields, v.err = "(not read yet)", nil
		}
		rows[i].Schema = g
	}
}

func (v *visit) fieldsOf(ctx context.Context, row topicRow) string {
	search := v.param("q")
	return read(v, slow, "fields", []any{row.Topic, row.Numbers != nil, search}, func() (string, error) {
		t, err := schemas.OfTopic(ctx, v.source, row.Topic, true)
		paths := schemas.Matching(t.GetFields(), search)
		if len(paths) == 0 {
			for _, f := range t.GetFields() {
				paths = append(paths, f.GetPath())
			}
		}
		return short(schemas.Few(paths)), err
	})
}
