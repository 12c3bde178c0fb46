package control

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// The audit texts in this file are part of the replicated state and must not change.

func (s *State) recordTopic(by *controlpb.Author, t *topic.Topic, format string, args ...any) {
	if s.rules >= base.TopicAuditRules {
		s.access.Record(access.TopicEvent(by, t, fmt.Sprintf(format, args...)))
	}
}

// auditPart is how many bytes of a long text one event gets. The rest of an event's 1,024 bytes is for the number of the part.
const auditPart = 990

// recordWhole records a text of any length, such as a filter. A long text takes several events, so each still counts against the limit of
// the audit. Parts end after a space if possible, so that a search finds every word.
func (s *State) recordWhole(by *controlpb.Author, t *topic.Topic, text string) {
	if len(text) <= auditPart || s.rules < base.FilterRules {
		s.recordTopic(by, t, "%s", text)
		return
	}
	var parts []string
	for len(text) > auditPart {
		part := access.WholeCharacters(text[:auditPart])
		if space := strings.LastIndexByte(part, ' '); space >= auditPart/2 {
			part = part[:space+1]
		}
		parts, text = append(parts, part), text[len(part):]
	}
	parts = append(parts, text)
	s.recordTopic(by, t, "%s(part 1 of %d)", parts[0], len(parts))
	for i, part := range parts[1:] {
		s.recordTopic(by, t, "part %d of %d: %s", i+2, len(parts), part)
	}
}

// changeTopic applies a command that creates, changes or deletes a topic, and records the change in the audit.
func (s *State) changeTopic(c *controlpb.Command, r *Result) {
	if r.setStatus(s.checkMirrored(c)); r.Code != 0 {
		return
	}
	switch op := c.GetOp().(type) {
	case *controlpb.Command_CreateTopic:
		if s.createTopic(op.CreateTopic, r); r.Code == 0 {
			t := s.topicWithID(r.TopicID[:])
			s.recordTopic(c.GetBy(), t, "create topic %s: partitions %d%s", t.Name, t.Partitions, describeOverrides(nil, t.Overrides))
		}
	case *controlpb.Command_CreatePartitions:
		t := s.topicWithID(op.CreatePartitions.GetId())
		if s.createPartitions(op.CreatePartitions, r); r.Code == 0 {
			s.recordTopic(c.GetBy(), t, "alter topic %s: partitions %d (was %d)", t.Name, op.CreatePartitions.GetPartitions(), t.Partitions)
			s.sourceChanged(t.ID, r)
		}
	case *controlpb.Command_AlterTopicConfig:
		t := s.topicWithID(op.AlterTopicConfig.GetId())
		if r.setStatus(s.alterTopicConfig(op.AlterTopicConfig)); r.Code == 0 && !maps.Equal(t.Overrides, op.AlterTopicConfig.GetConfig()) {
			s.recordTopic(c.GetBy(), t, "alter topic %s:%s", t.Name, describeOverrides(t.Overrides, op.AlterTopicConfig.GetConfig())[1:])
			s.sourceChanged(t.ID, r)
		}
	case *controlpb.Command_DeleteTopic:
		t := s.topicWithID(op.DeleteTopic.GetId())
		if s.deleteTopic(op.DeleteTopic, r); r.Code == 0 {
			s.recordTopic(c.GetBy(), t, "delete topic %s", t.Name)
			s.mirrorDeleted(t.ID, c.GetBy())
		}
	case *controlpb.Command_RestoreTopic:
		was := s.topicWithID(op.RestoreTopic.GetId())
		id, _ := topicID(op.RestoreTopic.GetId())
		d, _ := s.deleted.byID.Get(deletedKey(id))
		if r.setStatus(s.restoreTopic(op.RestoreTopic)); r.Code == 0 {
			t := s.topicWithID(op.RestoreTopic.GetId())
			s.recordTopic(c.GetBy(), t, "restore topic %s as %s", was.Name, t.Name)
			s.mirrorRestored(t.ID, d.at, r)
		}
	case *controlpb.Command_PurgeTopic:
		t := s.topicWithID(op.PurgeTopic.GetId())
		if r.setStatus(s.purgeTopic(op.PurgeTopic.GetId())); r.Code == 0 {
			s.recordTopic(c.GetBy(), t, "purge deleted topic %s", t.Name)
		}
	}
}

// topicWithID returns the topic with an id, even if it is deleted, or nil. Later changes of the topic don't affect the result.
func (s *State) topicWithID(raw []byte) *topic.Topic {
	id, _ := topicID(raw)
	if t := s.topics.byID[id]; t != nil {
		return &t.topic
	}
	if d, ok := s.deleted.byID.Get(deletedKey(id)); ok {
		return &d.entry.topic
	}
	return nil
}

// describeOverrides lists the configs that differ between before and after, each preceded by a comma. It shortens long values, and lists
// the configs that remove records first. So nobody can hide a shorter retention from the audit behind other configs.
func describeOverrides(before, after map[string]string) string {
	names := base.Sorted(slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after)))
	removes := func(name string) bool { return name == "cleanup.policy" || strings.HasPrefix(name, "retention.") }
	var text strings.Builder
	for _, name := range slices.Concat(base.Those(names, removes), slices.DeleteFunc(names, removes)) {
		was, had := before[name]
		now, has := after[name]
		if had == has && was == now {
			continue
		}
		if has {
			fmt.Fprintf(&text, ", %s=%s", name, shortValue(now))
		} else {
			fmt.Fprintf(&text, ", unset %s", name)
		}
		if had {
			fmt.Fprintf(&text, " (was %s)", shortValue(was))
		}
	}
	return text.String()
}

// shortValue shortens a config's value for an audit event. It removes spaces, which mean nothing in a value. A long value keeps its start
// and its end, because a number that is padded with leading zeros has its real digits at the end.
func shortValue(v string) string {
	const half = 24
	if v = strings.Join(strings.Fields(v), ""); len(v) > 2*half {
		v = access.WholeCharacters(v[:half]) + "…" + access.WholeCharacters(v[len(v)-half:])
	}
	return cmp.Or(v, `""`)
}

// recordAbort records in the audit that an operator has aborted a transaction. Consumers with read_committed never get its records.
func (s *State) recordAbort(by *controlpb.Author, id, group string) {
	if by != nil { // nil means that no operator was involved: the transaction's client or its timeout has ended it
		e := access.TopicEvent(by, &topic.Topic{}, fmt.Sprintf("abort the open transaction of %.250q", id))
		e.Group = group
		s.access.Record(e)
	}
}
