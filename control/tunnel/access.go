package tunnel

import (
	"cmp"
	"fmt"
	"log/slog"
	"strings"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// decide asks Allow without logging a denial. It is for objects that are shown or left
// out.
func (t *Tunnel) decide(s *control.State, c *call, what access.Call) access.Decision {
	what.Kind, what.Key = access.CallTunnel, c.req.Key()
	return s.Allow(c.who, what)
}

// authorize asks Allow and returns nil if the call is allowed. It logs and counts
// denials. otherwise is the code if the decision has none.
func (t *Tunnel) authorize(s *control.State, c *call, what access.Call, otherwise int16) *fault {
	d := t.decide(s, c, what)
	if d.Allowed {
		return nil
	}
	t.metrics.denied.Inc()
	t.rate.Log(slog.LevelInfo, "denied "+c.who.Group+" "+d.Reason, "call denied", "api", c.req.Key(), "client", c.from.GetClientId(), "host", c.from.GetClientHost(),
		"agent_group", c.who.Group, "topic", what.Topic, "consumer_group", what.Group, "reason", d.Reason)
	if t.onDenied != nil {
		t.onDenied(c.who, c.req.Key(), what, d.Reason)
	}
	code := cmp.Or(d.Code, otherwise)
	return &fault{code, d.Reason}
}

// aboutGroup is a call about one consumer group. The group with the empty name is a
// group like others: a caller with certain id prefixes may not use it.
func aboutGroup(name string) access.Call { return access.Call{Group: name, Unnamed: name == ""} }

// groupFault checks access to a consumer group. Kafka has a separate code for groups, and no text if an ACL denies.
func (t *Tunnel) groupFault(s *control.State, c *call, group string) *fault {
	if t.checkACLs(s, c, onGroup(group)) != nil {
		return &fault{code: kafka.GroupAuthorizationFailed}
	}
	f := t.authorize(s, c, aboutGroup(group), kafka.GroupAuthorizationFailed)
	if f == nil {
		return nil
	}
	// If one of the caller's prefixes would do as a name, only the name is wrong.
	b, _ := s.Binding(c.who.Binding)
	if own := b.GetIdPrefixes(); len(own) > 0 && t.decide(s, c, aboutGroup(own[0])).Allowed {
		f.text = "names here begin with " + strings.Join(own, " or ")
	}
	return &fault{kafka.GroupAuthorizationFailed, safe(f.text)}
}

// authorizeGroupIn is groupFault for answers without a text.
func (t *Tunnel) authorizeGroupIn(s *control.State, c *call, group string) int16 {
	if f := t.groupFault(s, c, group); f != nil {
		return f.code
	}
	return 0
}

// authorizeGroup is authorizeGroupIn with the current state.
func (t *Tunnel) authorizeGroup(c *call, group string) (code int16) {
	t.backend.Peek(func(s *control.State) { code = t.authorizeGroupIn(s, c, group) })
	return code
}

// authorizeTopic checks the grants for a topic. The caller has checked the ACLs by its name.
func (t *Tunnel) authorizeTopic(s *control.State, c *call, tp topic.Topic) *fault {
	return t.authorize(s, c, access.Call{Topic: tp.Name, Share: tp.Share}, kafka.TopicAuthorizationFailed)
}

// authorizeCluster checks a call that concerns no topic and no group.
func (t *Tunnel) authorizeCluster(s *control.State, c *call) *fault {
	if f := t.checkACLs(s, c, acl.TheCluster); f != nil {
		return f
	}
	return t.authorize(s, c, access.Call{}, kafka.ClusterAuthorizationFailed)
}

// mayDescribe reports whether the topic exists for the caller.
func (t *Tunnel) mayDescribe(s *control.State, c *call, tp topic.Topic) bool {
	return s.Allow(c.who, access.Call{Kind: access.CallTopics, Topic: tp.Name, Share: tp.Share}).Allowed
}

// hasOffset reports whether a consumer group of the caller's own agent group has committed an offset of a partition.
// Such a group gets a denial where others get "unknown topic", so its consumers keep their position until they have
// access again. The offsets of other agent groups would reveal their topics.
func hasOffset(s *control.State, c *call, group string, tp topic.Topic, partition int32) bool {
	if g, ok := s.Group(group); !ok || (g.AgentGroup != "" && g.AgentGroup != c.who.Group) {
		return false
	}
	_, yes := s.Offset(group, topic.Partition{Topic: tp.ID, Index: partition})
	return yes
}

// findTopic finds a topic that the caller may describe, and checks the call.
func (t *Tunnel) findTopic(s *control.State, c *call, name string) (topic.Topic, *fault) {
	if f := t.checkACLs(s, c, acl.OnTopic(name)); f != nil {
		return topic.Topic{}, f
	}
	tp, known := s.TopicByName(name)
	if !known || !t.mayDescribe(s, c, tp) {
		return topic.Topic{}, &fault{kafka.UnknownTopicOrPartition, fmt.Sprintf("there is no topic %s", safe(name))}
	}
	return tp, t.authorizeTopic(s, c, tp)
}

// safe makes a client's text valid for answers and log lines.
func safe(s string) string {
	const most = 256
	if len(s) > most {
		s = s[:most]
	}
	return strings.ToValidUTF8(s, "?")
}
