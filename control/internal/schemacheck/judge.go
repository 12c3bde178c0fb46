package schemacheck

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/registry"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// MaxComparedBytes bounds the versions that one request is compared with, including what they refer to.
const MaxComparedBytes = 32 << 20

// Verdict says what becomes of a request.
type Verdict struct {
	GUID      schema.GUID               // of the version that answers it; zero: none
	Command   *controlpb.SchemasCommand // that adds this version; nil: nothing changes
	Conflicts []string
	Breaks    []string
}

// Step runs a piece of work when it is the caller's turn, and returns its error.
type Step func(work func() error) error

// Judge decides a request. A person's Protobuf schema with other comments is a new version. A serializer's isn't: descriptors have none.
func Judge(q *controlpb.SubmitSchemaRequest, s *registry.Submission, person bool, step Step, cached Outlines) (v Verdict, err error) {
	looksUp := q.GetAction() == controlpb.SchemaAction_SCHEMA_ACTION_LOOK_UP
	versions := base.Those(s.Versions, func(v registry.Version) bool { return !v.Deleted || (looksUp && q.GetDeleted()) })
	normalize := q.GetNormalize() || (s.Normalize && !person) // isthmus apply must find the text of its file again
	var c *Candidate
	err = step(func() (err error) { c, err = Parse(q.GetBundle(), s.Named, normalize); return err })
	missing := schema.NotFound()
	if looksUp && len(versions) == 0 {
		if missing = schema.SubjectNotFound(q.GetSubject()); schema.CodeOf(err) == schema.InvalidSchema {
			err = missing
		}
	}
	if err != nil {
		return v, err
	}
	checks := q.GetAction() == controlpb.SchemaAction_SCHEMA_ACTION_CHECK
	loosely := normalize || (!person && c.parsed.Type() == schema.Protobuf)
	if s.Shared != nil && c.In(versions, loosely) == nil {
		if versions, err = s.Shared(c.root().GetNormal()); err != nil {
			return v, err
		}
	}
	found := c.In(versions, loosely)
	if found != nil && found.GUID() != c.GUID() && c.parsed.Type() == schema.Protobuf && s.Only == nil {
		switch alike, err := c.countedAlike(versions, loosely, step); {
		case err != nil:
			return v, err
		case alike != nil:
			found = alike
		// The writer needs a spelling of its own. If that can't be added, or would bring back an old version, the writer keeps its id.
		case !looksUp && !checks && s.Denied == nil && found == versions[len(versions)-1].Text:
			return Verdict{GUID: c.GUID(), Command: c.command(q, s, &controlpb.SchemaBreak{})}, nil
		}
	}
	switch {
	case found != nil && s.Only == nil:
		return Verdict{GUID: found.GUID()}, nil
	case looksUp:
		return v, missing
	case (person || !checks) && s.Denied != nil: // a person's check is a dry run
		return v, s.Denied
	}
	if v.Conflicts, err = c.conflicts(s, versions, step, cached); err != nil {
		return v, err
	}
	broken := &controlpb.SchemaBreak{}
	if !slices.ContainsFunc(s.Had, func(t *registry.Text) bool { return t.GUID() == c.GUID() }) {
		if err := step(func() error { broken = compare(s.Had, c.root().GetRecord(), c.parsed); return nil }); err != nil {
			return v, err
		}
	}
	if v.Breaks, broken.Reason = broken.GetChanges(), line(q.GetBreaking()); s.Contract && len(v.Breaks) > 0 {
		name, _ := schema.TopicOf(q.GetSubject())
		v.Conflicts = append(v.Conflicts, fmt.Sprintf("the contract of topic %s refuses what would break its readers: %s. Its owner can allow that with isthmus schema add --breaking",
			name, strings.Join(v.Breaks, "; ")))
	}
	switch {
	case checks:
		return v, nil
	case len(v.Conflicts) > 0 && q.GetBreaking() == "":
		return v, c.refusal(q.GetSubject(), v.Conflicts)
	}
	return Verdict{GUID: c.GUID(), Breaks: v.Breaks, Command: c.command(q, s, broken)}, nil
}

// countedAlike is In for the versions in which the candidate's Protobuf messages have the same positions. It parses at most 8.
func (c *Candidate) countedAlike(versions []registry.Version, loosely bool, step Step) (*registry.Text, error) {
	for tries := 8; tries > 0 && c.In(versions, loosely) != nil; tries-- {
		found, alike := c.In(versions, loosely), false
		if err := step(func() (err error) { alike, err = c.parsed.CountsLike(found.Bundle()); return err }); err != nil || alike {
			return found, err
		}
		versions = base.Those(versions, func(v registry.Version) bool { return v.Text != found })
	}
	return nil, nil
}

func (c *Candidate) command(q *controlpb.SubmitSchemaRequest, s *registry.Submission, broken *controlpb.SchemaBreak) *controlpb.SchemasCommand {
	add := &controlpb.AddSchema{Subject: q.GetSubject(), Schemas: c.Schemas, Basis: s.Basis, Break: broken}
	for i, ref := range q.GetBundle().GetSchema().GetReferences() {
		if s.Named[i].Text != nil {
			add.References = append(add.References, &schemapb.Reference{Subject: ref.GetSubject(), Version: s.Named[i].Number})
		}
	}
	command := &controlpb.SchemasCommand{TopicId: s.TopicID, Op: &controlpb.SchemasCommand_Add{Add: add}}
	if s.TopicID != nil && !s.Key {
		command.Words = &controlpb.FieldWords{Text: words(c.parsed.Fields())}
	}
	return command
}

// flinkRecord is the name that Flink gives a schema that it derives from a table.
const flinkRecord = "org.apache.flink.avro.generated.record"

func (c *Candidate) refusal(subject string, conflicts []string) error {
	advice := ""
	if c.root().GetRecord() == flinkRecord {
		advice = ". Flink has made this schema up: give it the subject's with the option avro-confluent.schema"
	}
	return schema.Errorf(schema.Conflict, "The schema is incompatible with an earlier schema of subject %q: %s%s", subject, strings.Join(conflicts, "; "), advice)
}

// conflicts says why the subject's level refuses the candidate. It stops at the newest version that has a reason.
func (c *Candidate) conflicts(s *registry.Submission, versions []registry.Version, step Step, outlines Outlines) (all []string, err error) {
	switch {
	case !s.Level.Backward() && !s.Level.Forward():
		return nil, nil
	case s.Only != nil:
		versions = []registry.Version{*s.Only}
	case !s.Level.Transitive():
		versions = versions[max(0, len(versions)-1):]
	}
	size := 0
	for _, v := range versions {
		if size += proto.Size(v.Text.Bundle()); size > MaxComparedBytes {
			return nil, schema.Errorf(schema.NotPermitted, "the level %s would compare the schema with more than %d MiB of versions: delete old ones", s.Level, MaxComparedBytes>>20)
		}
	}
	if len(versions) == 1 { // the next request compares with another
		outlines = parseOutline
	}
	own := sync.OnceValue(c.parsed.Outline)
	for i := len(versions) - 1; i >= 0 && err == nil && len(all) == 0; i-- {
		err = step(func() error { all = conflictsWith(own(), versions[i], s.Level, outlines); return nil })
	}
	return all, err
}

func conflictsWith(next *formats.Outline, v registry.Version, level schema.Level, outlines Outlines) (all []string) {
	old, err := outlines(v.Text)
	if err != nil {
		return []string{fmt.Sprintf("version %d can't be compared with it: %v", v.Number, err)}
	}
	add := func(applies bool, reader, writer *formats.Outline, format string) {
		if !applies {
			return
		}
		if reasons := formats.Conflicts(reader, writer); len(reasons) > 0 {
			all = append(all, fmt.Sprintf(format+", which the level %s requires: %s", v.Number, level, strings.Join(reasons, "; ")))
		}
	}
	add(level.Backward(), next, old, "it can't read the records of version %d")
	add(level.Forward(), old, next, "version %d can't read its records")
	return all
}

// CopyCommand returns the command for a request of an agent that copies from an outside registry. It has only the fields that all
// nodes know under these rules of the log (I4).
func CopyCommand(q *controlpb.CopySchemaRequest, rules uint32, step Step) (*controlpb.SchemasCommand, error) {
	logged := &controlpb.CopySchemaRequest{
		Registry: q.GetRegistry(), OutsideId: q.GetOutsideId(), Key: q.GetKey(), Version: q.GetVersion(), Missing: q.GetMissing(), Imported: q.GetImported(),
		Guid: schema.NewTag(0, q.GetGuid()).GUIDBytes(), Taken: q.GetTaken() && rules >= base.DerivedSchemaRules,
	}
	command := &controlpb.SchemasCommand{TopicId: q.GetTopicId(), Op: &controlpb.SchemasCommand_Progress{Progress: logged}}
	if rules >= base.LostSourceRules {
		logged.Level = q.GetLevel()
	}
	if q.GetMissing() || q.GetImported() || q.GetLevel() != "" {
		return command, nil
	}
	if err := cmp.Or(schema.CheckRegistry(q.GetRegistry()), CheckSize(q.GetBundle())); err != nil {
		return nil, err
	}
	return command, step(func() error {
		c, err := Parse(q.GetBundle(), nil, false)
		if err == nil {
			command.Op = &controlpb.SchemasCommand_Add{Add: &controlpb.AddSchema{Schemas: c.Schemas, Copy: logged}}
		}
		return err
	})
}
