package control

import (
	"fmt"
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// collidingSchemas returns the schema n, after those that it refers to. All want the highest id.
func collidingSchemas(n int) (list []*controlpb.StoredSchema) {
	s := &schemapb.Schema{Type: schema.Avro, Text: fmt.Sprint(n), Guid: fmt.Appendf(nil, "\xff\xff\xff\xff%012d", n)}
	if n > 2 {
		list = collidingSchemas(n / 2)
		s.References = []*schemapb.Reference{{Name: "half", Id: int32(len(list) - 1)}}
	}
	return append(list, &controlpb.StoredSchema{Schema: s, Normal: s.GetGuid()})
}

func (c *generator) schemas(s *State) *controlpb.Command_Schemas {
	x := &controlpb.SchemasCommand{Group: c.one("prod", "prod", "analytics", ""), TopicId: c.topicID(s)}
	subject := c.one("t1-value", "t1-value", "t1-key", "t4-value", "common")
	facts, _ := s.SchemasFor(access.Caller{Admin: true}, x.GetGroup(), unpaced).Submission(&controlpb.SubmitSchemaRequest{Subject: subject})
	add := &controlpb.AddSchema{Subject: subject, Schemas: collidingSchemas(c.n(10)), Basis: facts.Basis, Break: &controlpb.SchemaBreak{Changes: []string{"x"}[:c.n(2)]}}
	change := &controlpb.ChangeSubjectRequest{Subject: subject, Permanent: c.n(2) == 0, Change: &controlpb.ChangeSubjectRequest_DeleteVersion{DeleteVersion: int32(c.n(4) - 1)}}
	copied := &controlpb.CopySchemaRequest{Registry: c.one("a", "b"), OutsideId: int32(c.n(4)), Key: c.n(3) == 0, Version: int32(c.n(4)), Missing: true, Imported: c.n(2) == 0}
	switch c.n(14) {
	case 0, 1, 2, 3:
		x.TopicId, x.Op = facts.TopicID, &controlpb.SchemasCommand_Add{Add: add}
	case 4, 5, 6:
		x.TopicId, x.Op = facts.TopicID, &controlpb.SchemasCommand_Change{Change: change}
	case 7:
		change.Change = &controlpb.ChangeSubjectRequest_Level{Level: c.one("", "full", "x")}
		switch c.n(4) {
		case 0:
			change.Change = &controlpb.ChangeSubjectRequest_Config{Config: &controlpb.SubjectConfig{Level: c.one("", "none"), Normalize: new(c.n(2) == 0)}}
		case 1:
			change.Change = &controlpb.ChangeSubjectRequest_ReadWrite{ReadWrite: true}
		}
		x.TopicId, x.Op = facts.TopicID, &controlpb.SchemasCommand_Change{Change: change}
	case 8:
		x.Op = &controlpb.SchemasCommand_Alter{Alter: &controlpb.AlterTopicSchemasRequest{
			Contract: new(c.n(6) == 0), Registry: new(c.one("", "a", "b")), RegistryGroup: c.one("prod", "prod", "analytics"), TakeOver: c.n(2) == 0, Promoted: new(c.n(2) == 0),
		}}
	case 9, 10:
		add.Copy, x.Op = copied, &controlpb.SchemasCommand_Add{Add: add}
	case 11:
		x.Op = &controlpb.SchemasCommand_Progress{Progress: copied}
	case 12:
		add.Break.Id, x.Op = schema.FirstID+int32(c.n(6)), &controlpb.SchemasCommand_Compared{Compared: add.GetBreak()}
	}
	return &controlpb.Command_Schemas{Schemas: x}
}

// Indexes and charges that commands keep up must equal those that a snapshot builds anew, and must end at nothing.
func TestI4SchemasLeaveNothingBehind(t *testing.T) {
	done := map[string]int{}
	const byCommit = "*controlpb.Command_Commit <nil> false" // few seeds have such a commit
	for seed := uint64(0); seed < 12 || (done[byCommit] == 0 && seed < 100); seed++ {
		s, c := NewState(testLimits()), newGenerator(seed)
		s.Apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: Rules}}})
		s.Apply(&controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: "default"}}}})
		for step := range 900 {
			command := c.command(s)
			if step%2 == 0 {
				command.Op = c.schemas(s)
			} else if commit := command.GetCommit(); commit != nil {
				commit.Schemas = []*schemapb.Noted{{Rows: []uint32{0}, Key: c.n(3) == 0, Ids: []uint32{uint32(c.n(4)), schema.FirstID + uint32(c.n(6))}}}
			}
			_, before := s.schemas.Size()
			s.Apply(command)
			if _, after := s.schemas.Size(); after != before {
				done[fmt.Sprintf("%T %T %t", command.GetOp(), command.GetSchemas().GetOp(), command.GetSchemas().GetAdd().GetCopy() != nil)]++
			}
			if step%100 == 99 {
				compareStates(t, fmt.Sprintf("seed %d step %d", seed, step), s, restored(t, snapshotOf(t, s), testLimits()))
			}
		}
		for _, group := range []string{"prod", "analytics"} {
			if s.schemas.ForgetGroup(group); s.budgets.used(group, schemaBudget) != 0 {
				t.Errorf("seed %d: the deleted group %s still pays", seed, group)
			}
		}
		for x := range s.Topics() {
			s.deleteTopic(&controlpb.DeleteTopicCommand{Id: x.ID[:]}, &Result{})
		}
		for s.purgeOldest("") {
		}
		if texts, bytes := s.schemas.Size(); s.schemas.InUse() || bytes != 0 {
			t.Errorf("seed %d: %d texts and %d bytes are left", seed, texts, bytes)
		}
	}
	if done[byCommit] == 0 || len(done) < 5 {
		t.Errorf("too few kinds of commands had an effect: %v", done)
	}
}
