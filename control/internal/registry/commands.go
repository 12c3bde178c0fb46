package registry

import (
	"bytes"
	"fmt"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// The messages that commands record in the audit are part of the replicated state, and must not change.

// change is the context in which one command is checked and executed.
type change struct {
	View
	by    *controlpb.Author
	topic *topic.Topic // nil if the command concerns one of the group's own subjects
	payer string
	// sessionless is set if the command was not sent within an agent's session. Such a command is applied with an admin's permissions, and so
	// sees all topics. If it names no topic, it means the group's own subject, even if a topic hidden from its author has a matching name.
	sessionless bool
}

// Prepare checks a command and changes nothing. It returns a function that executes the command, or nil if the command has no effect. The
// leader also calls Prepare before it logs a command, so that refused commands stay out of the log.
func (v View) Prepare(c *controlpb.SchemasCommand, by *controlpb.Author) (execute func(), err error) {
	x := change{View: v, by: by, topic: v.topicWithID(c.GetTopicId()), payer: v.who.Group(), sessionless: c.GetSession() == 0}
	ofSubject := c.GetChange() != nil || (c.GetAdd() != nil && c.GetAdd().GetCopy() == nil)
	if x.topic == nil && (len(c.GetTopicId()) > 0 || !ofSubject) {
		return nil, schema.Errorf(schema.NoSubject, "there is no topic with this id")
	}
	if x.topic != nil && ((x.sessionless && by.GetGroup() == "") || x.payer == "") {
		x.payer = sharePayer + x.topic.Share
	}
	if err := x.checkMirror(c); err != nil {
		return nil, err
	}
	switch op := c.GetOp().(type) {
	case *controlpb.SchemasCommand_Add:
		if op.Add.GetCopy() != nil {
			return x.copySchema(op.Add)
		}
		return x.register(op.Add, c.GetWords())
	case *controlpb.SchemasCommand_Derive:
		return x.derive(op.Derive, c.GetSession())
	case *controlpb.SchemasCommand_Change:
		return x.changeSubject(op.Change)
	case *controlpb.SchemasCommand_Alter:
		return x.alterTopic(op.Alter)
	case *controlpb.SchemasCommand_Progress:
		return x.noteProgress(op.Progress, c.GetSession())
	case *controlpb.SchemasCommand_Compared:
		return func() { x.noteCompared(op.Compared, c.GetWords()) }, nil
	case *controlpb.SchemasCommand_Notified:
		return func() { x.noteNotified(op.Notified) }, nil
	}
	return nil, errMalformed
}

// placeFor finds the subject of a command, and checks that the caller may change it.
func (c change) placeFor(name string, a Action) (place, error) {
	p := c.resolve(name)
	if c.sessionless && c.topic == nil {
		p = c.own(name)
	}
	if !bytes.Equal(p.topicID(), place{topic: c.topic}.topicID()) {
		return p, errChanged
	}
	return p, c.mayChange(p, a)
}

func (v View) mayChange(p place, a Action) error {
	if _, reserved := schema.IDOf(p.name); reserved {
		return schema.Errorf(schema.InvalidSubject, "subjects like %s stand for ids, and can only be read", p.name)
	}
	if name, _ := schema.TopicOf(p.name); p.topic == nil && v.who.Group() == "" {
		if name != "" {
			return errNoTopic(name)
		}
		return schema.Errorf(schema.InvalidSubject, "subject %q belongs to no topic: name its group", p.name)
	}
	if err := v.who.May(a, p.topic); err != nil {
		return err
	}
	if v.r.copied(p) {
		return schema.Errorf(schema.NotPermitted, "Subject %s is in read-only mode: its schemas are copied from the registry %s, so register them there", p.name, v.r.part(p).GetRegistry())
	}
	return nil
}

func (c change) record(format string, args ...any) {
	c.r.host.Record(c.by, c.topic, c.who.Group(), fmt.Sprintf(format, args...))
}
