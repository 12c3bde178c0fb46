package isolation

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// padding makes a schema as large as it may be.
var padding = strings.Repeat(" ", schema.MaxBytes-100)

func guidOf(text string) []byte {
	sum := sha256.Sum256([]byte(text))
	return sum[:len(schema.GUID{})]
}

func (c *cluster) changeSchemas(who access.Caller, command *controlpb.SchemasCommand) answer {
	by := c.Author(who, "")
	if _, err := c.SchemasFor(who, "", unpaced).Prepare(command, by); err != nil {
		return answer(err.Error())
	}
	command.Group = who.Group
	return c.apply(&controlpb.Command{By: by, Op: &controlpb.Command_Schemas{Schemas: command}})
}

// register adds a large schema that breaks readers.
func (c *cluster) register(who access.Caller, subject, text string) answer {
	facts, err := c.SchemasFor(who, "", unpaced).Submission(&controlpb.SubmitSchemaRequest{Subject: subject})
	if err != nil {
		return answer(err.Error())
	}
	return c.changeSchemas(who, &controlpb.SchemasCommand{TopicId: facts.TopicID, Op: &controlpb.SchemasCommand_Add{Add: &controlpb.AddSchema{
		Subject: subject, Basis: facts.Basis, Break: &controlpb.SchemaBreak{Changes: []string{text}},
		Schemas: []*controlpb.StoredSchema{{Schema: &schemapb.Schema{Type: schema.Avro, Text: text, Metadata: padding, Guid: guidOf(text)}}},
	}}})
}

// schemas lets an agent add or delete a version. Both accounts use the same subjects, and one text.
func (g *game) schemas(x *account) command {
	group, subject, text := g.group(x), pick(g, "common", "common", x.private), pick(g, "same", x.private)
	if g.IntN(3) == 0 {
		subject, text = "public-value", "same"
	}
	deletion := &controlpb.ChangeSubjectRequest{Subject: subject, Permanent: g.IntN(2) == 0, Change: &controlpb.ChangeSubjectRequest_DeleteVersion{}}
	deletes := g.IntN(3) == 0
	return command{text: fmt.Sprint(group, " ", subject, " ", text, " ", deletes), do: func(c *cluster) answer {
		who, ok := c.agent(x, group)
		switch {
		case !ok:
			return noRight
		case !deletes:
			return c.register(who, subject, text)
		}
		command, _, err := c.SchemasFor(who, "", unpaced).SubjectCommand(deletion)
		if err != nil {
			return answer(err.Error())
		}
		return c.changeSchemas(who, command)
	}}
}

// schemasOf adds the subjects and breaks that an agent sees, and the texts that it can get by guessing their hashes.
func (v *view) schemasOf(who access.Caller) {
	seen := v.c.SchemasFor(who, "", unpaced)
	page, err := seen.Subjects(&controlpb.ListSubjectsRequest{})
	v.add("subjects", err)
	for _, s := range page.GetSubjects() {
		t, _ := v.c.TopicByName(s.GetSight().GetTopic())
		v.except(v.ofB(t.Share), "subject", s)
	}
	for _, b := range seen.Breaks(v.now) {
		v.except(v.ofB(b.Topic.Share) && who.Group == "shop", "break", b.SchemaBreak)
	}
	for _, x := range seen.Shared(&controlpb.SubmitSchemaRequest{Subject: "guess", Shared: true, Deleted: true}, nil) { // no text here has a normal form
		if text := x.Text.Stored.GetSchema().GetText(); text == v.a.private || text == v.b.private {
			v.add("lookup", text)
		}
	}
	for _, text := range []string{"same", v.a.private, v.b.private} {
		found, err := seen.Find(&controlpb.FindSchemaRequest{Guid: guidOf(text), Uses: true})
		v.add("schema", found.GetBundle().GetSchema().GetId(), found.GetBundle().GetSchema().GetText(), found.GetSubjects(), err)
	}
}
