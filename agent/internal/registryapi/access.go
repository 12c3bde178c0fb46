package registryapi

import (
	"slices"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/schema"
)

// The ACLs of topic T decide about T-key and T-value even while there is no T. Otherwise a client could tell whether a hidden topic
// exists, and could prepare the subjects of somebody else's next topic. For other subjects, the topic is empty and any topic counts.

func topicOf(subject string) string {
	topic, _ := schema.TopicOf(subject)
	return topic
}

// sees reports whether answers may show what belongs to a topic.
func (r *request) sees(topic string) bool {
	if topic == "" {
		return r.client.MayOnAnyTopic(acl.Describe)
	}
	return r.client.Sees(topic)
}

func (r *request) seesAny(sights []*controlpb.SchemaSight) bool {
	return slices.ContainsFunc(sights, func(s *controlpb.SchemaSight) bool { return r.sees(s.GetTopic()) })
}

// passes reports whether require would have nothing to report.
func (r *request) passes(op acl.Operation, topic string) bool {
	if topic == "" {
		return r.client.MayOnAnyTopic(op)
	}
	return r.client.Passes(op, acl.OnTopic(topic))
}

// require returns a refusal unless the ACLs allow an operation.
func (r *request) require(op acl.Operation, topic string) error {
	if topic != "" {
		if denied := r.client.Check(op, acl.OnTopic(topic)); denied != nil {
			return schema.Errorf(schema.Forbidden, "%s", denied.Refusal())
		}
		return nil
	}
	if r.passes(op, "") || (r.client.CatchUp() && r.passes(op, "")) {
		return nil
	}
	return schema.Errorf(schema.Forbidden, "the ACLs don't allow %.256s the operation %s on any topic", r.in.Principal, op)
}

// mayFind reports whether the client may have a schema that it has asked for. One without sights is missing, which takes as long.
func (r *request) mayFind(sights []*controlpb.SchemaSight) bool {
	passes := func(s *controlpb.SchemaSight) bool { return r.passes(acl.Describe, s.GetTopic()) }
	return slices.ContainsFunc(sights, passes) || (r.client.CatchUp() && slices.ContainsFunc(sights, passes)) ||
		(len(sights) > 0 && r.require(acl.Describe, sights[0].GetTopic()) == nil)
}

// mayRead returns the refusal for a missing subject if the ACLs hide this one.
func (r *request) mayRead(subject string) error {
	if id, ok := schema.IDOf(subject); ok {
		if _, err := r.find(&controlpb.FindSchemaRequest{Id: id}, fresh); schema.CodeOf(err) != schema.NoSchema {
			return err
		}
	} else if r.require(acl.Describe, topicOf(subject)) == nil {
		return nil
	}
	return schema.SubjectNotFound(subject)
}

// mayChange returns a refusal unless the client may change the request's subject, or without one the group's defaults.
func (r *request) mayChange(op acl.Operation) error {
	if _, ok := schema.IDOf(r.subject); ok {
		return schema.Errorf(schema.InvalidSubject, "the subject %s stands for the schema with that id, and can't be changed", r.subject)
	}
	return r.require(op, topicOf(r.subject))
}
