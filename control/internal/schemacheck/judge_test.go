package schemacheck

import (
	"errors"
	"testing"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/registry"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

func TestI4ATakenIDEntersTheLogOnlyUnderItsRules(t *testing.T) {
	for rules, want := range map[uint32]bool{base.DerivedSchemaRules - 1: false, base.DerivedSchemaRules: true} {
		command, err := CopyCommand(&controlpb.CopySchemaRequest{Missing: true, Taken: true}, rules, nil)
		if err != nil || !command.GetProgress().GetMissing() || command.GetProgress().GetTaken() != want {
			t.Errorf("rules %d: %v, %v", rules, command, err)
		}
	}
}

func TestAWriterGetsAnIDThatCountsAsItDoes(t *testing.T) {
	const (
		hidden  = "map<string, int32> m = 1; "
		spelled = "repeated MEntry m = 1; message MEntry { option map_entry = true; string key = 1; int32 value = 2; } "
		nested  = "message Public { string city = 1; } message Private { string email = 1; } "
		added   = -1
	)
	bundle := func(members string) *schemapb.Bundle {
		return &schemapb.Bundle{Schema: &schemapb.Schema{Type: schema.Protobuf, Text: `syntax = "proto3"; message M { ` + members + "}"}}
	}
	for name, c := range map[string]struct {
		versions                   []string
		sent                       string
		normalize, looksUp, denied bool
		want                       int // among the versions
	}{
		"the text hides the entry":     {versions: []string{hidden + nested}, sent: spelled + nested, want: added},
		"the writer skips the entry":   {versions: []string{spelled + nested}, sent: spelled + nested, normalize: true, want: added},
		"the map has another place":    {versions: []string{nested + hidden}, sent: hidden + nested, want: added},
		"the entry is last":            {versions: []string{nested + hidden}, sent: nested + spelled},
		"Go counts the entry":          {versions: []string{spelled + nested}, sent: hidden + nested},
		"no nested messages":           {versions: []string{hidden}, sent: spelled},
		"an earlier spelling is alike": {versions: []string{nested + hidden, spelled + nested}, sent: nested + spelled},
		"a look-up":                    {versions: []string{hidden + nested}, sent: spelled + nested, looksUp: true},
		"the writer may not register":  {versions: []string{hidden + nested}, sent: spelled + nested, denied: true},
		"the subject has moved on":     {versions: []string{hidden + nested, hidden + nested + "message New {}"}, sent: spelled + nested},
	} {
		s := &registry.Submission{Contract: true}
		for _, members := range c.versions {
			stored, err := Parse(bundle(members), nil, false)
			if err != nil {
				t.Fatal(err)
			}
			s.Had = append(s.Had, &registry.Text{Stored: stored.root()})
			s.Versions = append(s.Versions, registry.Version{Text: s.Had[len(s.Had)-1]})
		}
		q := &controlpb.SubmitSchemaRequest{Bundle: bundle(c.sent), Normalize: c.normalize}
		if c.looksUp {
			q.Action = controlpb.SchemaAction_SCHEMA_ACTION_LOOK_UP
		}
		if c.denied {
			s.Denied = errors.New("read only")
		}
		v, err := Judge(q, s, false, func(work func() error) error { return work() }, parseOutline)
		if err != nil || (v.Command != nil) != (c.want == added) || (c.want != added && v.GUID != s.Had[c.want].GUID()) {
			t.Errorf("%s: %v, %v", name, v, err)
		}
	}
}
