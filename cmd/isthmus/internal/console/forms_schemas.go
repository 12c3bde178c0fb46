package console

import (
	"strconv"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/internal/schema"
)

func (v *visit) contractForm(f *form) {
	e, ok := v.ownedTopic(f)
	if !ok {
		return
	}
	t := v.schemasOf(e.Topic, false)
	f.Title, f.words = "The contract of "+short(e.Topic), []string{"topic", "alter"}
	f.Notes = []string{"A contract refuses schemas that would break running readers, and records that fit none of the topic's schemas."}
	if t.GetLatest() == 0 {
		f.Warnings = []string{"The topic has no schema yet, so a contract refuses every record with a value."}
	}
	for _, x := range []field{
		{Name: "contract", Label: "Contract", Default: strconv.FormatBool(t.GetContract()), Options: []option{{"true", "On"}, {"false", "Off"}}},
		{Name: "list-fields", Label: "Show the fields to", Default: strconv.FormatBool(t.GetListFields()), Options: []option{{"false", "Groups with a grant"}, {"true", "All who find it"}}},
	} {
		x.Kind, x.args = radioField, func(value string) []string { return []string{"--" + x.Name + "=" + value} }
		f.add(x)
	}
}

func (v *visit) compatibilityForm(f *form) {
	if e, ok := v.ownedTopic(f); ok {
		f.Title, f.words = "The compatibility of "+short(e.Topic), []string{"schema", "alter"}
		f.Notes = []string{"With BACKWARD, a new schema must read the records of the latest version. With FORWARD, that version must read the new records. FULL is both."}
		f.add(field{
			Name: "compatibility", Label: "Level", flag: "compatibility", Needed: "LEVEL", Default: v.levelOf(e.Topic), Suggest: append(schema.Levels(), schemas.DefaultLevel),
			Hint: "Add _TRANSITIVE to compare with all versions. NONE accepts any schema.",
		})
	}
}
