package access

import (
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/registry"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// SchemaCaller returns a caller's permissions for schemas, which derive from its permissions for topics (I6). For a person, the parameter
// group chooses the group whose own subjects to work with. It is ignored unless the person may see that group.
func (s *State) SchemaCaller(who Caller, group string) registry.Caller {
	c := &schemaCaller{s: &s.Reader, who: who, rights: s.Rights(who), group: who.Group}
	if who.Group == "" && base.ValidName(group) && c.rights.SeesGroup(group) {
		c.group = group
	}
	return c
}

type schemaCaller struct {
	s      *Reader
	who    Caller
	rights Rights
	group  string
}

func (c *schemaCaller) Group() string { return c.group }

func (c *schemaCaller) Sees(t *topic.Topic) bool {
	return c.s.Allow(c.who, Call{Kind: CallTopics, Share: t.Share, Topic: t.Name}).Allowed
}

func (c *schemaCaller) Until(t *topic.Topic) (until int64) {
	if c.who.Group == "" || c.rights.Admin || c.s.config.needsNoGrant(t.Share) {
		return 0
	}
	for _, access := range []string{controlpb.RoleProduce, controlpb.RoleFetch, controlpb.RoleJobs, controlpb.AccessOffsets} {
		until = max(until, c.s.config.grantsOf[c.group].until(t.Share, t.Name, access))
	}
	if until == base.Never {
		return 0
	}
	return until
}

func (c *schemaCaller) Unasked(t *topic.Topic) bool { return c.s.IsUnasked(c.group, t.Share) }

// Follows reports whether the caller is alerted to a topic's breaks. Unasked grants don't count, or any owner could alert any account.
func (c *schemaCaller) Follows(t *topic.Topic) bool {
	reads := func(group string) bool {
		has := func(access string) bool {
			return c.s.config.grantsOf[group].find(t.Share, t.Name, access, false, c.s.clock.Now()) != nil
		}
		if c.s.config.needsNoGrant(t.Share) {
			return true
		}
		mayRead := has(controlpb.RoleFetch) || has(controlpb.AccessTable)
		return mayRead && !c.s.IsUnasked(group, t.Share)
	}
	if c.who.Group != "" {
		return reads(c.who.Group)
	}
	return c.rights.SeesShare(t.Share) || slices.ContainsFunc(c.rights.Member, reads)
}

func (c *schemaCaller) Finds(t *topic.Topic) bool { return c.rights.Any() && c.s.isListed(t) }

func (c *schemaCaller) SeesUse(group string, t *topic.Topic) bool {
	agentOfGroup := group != "" && group == c.who.Group
	return c.rights.SeesUse(group, t.Share) || agentOfGroup
}

// Owners returns the groups with the best claim to a topic, unless the caller's group is one of them.
func (c *schemaCaller) Owners(t *topic.Topic) (owners []string) {
	if c.group == "" || c.s.config.needsNoGrant(t.Share) {
		return nil
	}
	own := c.claim(c.group, t)
	best := own
	for _, group := range c.s.config.index.writersOf[t.Share].Names() {
		if claim := c.claim(group, t); claim > best {
			owners, best = []string{group}, claim
		} else if claim == best && claim > own {
			owners = append(owners, group)
		}
	}
	return owners
}

// claim ranks the groups that may write a topic, and is 0 for others. Each reason outweighs all that follow it.
func (c *schemaCaller) claim(group string, t *topic.Topic) (rank int) {
	writes := func(name string, create bool) bool {
		return c.s.config.grantsOf[group].find(t.Share, name, controlpb.RoleProduce, create, c.s.clock.Now()) != nil
	}
	if !writes(t.Name, false) || c.s.IsUnasked(group, t.Share) {
		return 0
	}
	notInvited, creates, wholeShare := c.s.Sponsor(group) != t.Share, writes(t.Name, true), writes("*", false) // no topic has that name
	for _, reason := range []bool{notInvited, creates, wholeShare} {
		if rank *= 2; reason {
			rank++
		}
	}
	return 1 + rank
}

func (c *schemaCaller) May(a registry.Action, t *topic.Topic) error {
	var d Decision
	switch {
	case c.who.Group != "" && a == registry.Decide:
		d = deny(kafka.ClusterAuthorizationFailed, "only a person who owns the share may do this")
	case c.who.Group != "":
		d = c.allowAgent(a, t)
	case t == nil:
		d = needs(c.rights.ActsFor(c.group), kafka.ClusterAuthorizationFailed, "admin, or member of the group")
	default:
		d = c.s.Allow(c.who, Call{Kind: CallDecide, Share: t.Share})
	}
	if d.Allowed {
		return nil
	}
	return schema.Errorf(schema.Forbidden, "this change of schemas is not allowed: %s", d.Reason)
}

// allowAgent lets an agent change a topic's schemas if it may write records, and delete schemas if it may delete records. For the group's
// own subjects (t is nil), that permission in any share is enough.
func (c *schemaCaller) allowAgent(a registry.Action, t *topic.Topic) Decision {
	call, needed := Call{Kind: CallCommit}, "the produce role, and a grant to produce"
	if a == registry.Delete {
		call, needed = Call{Kind: CallTunnel, Key: kafka.KeyDeleteRecords}, "the roles and grants to produce, fetch and create topics"
	}
	if t != nil {
		call.Share, call.Topic = t.Share, t.Name
		return c.s.Allow(c.who, call)
	}
	in := func(share string) bool {
		call.Share = share
		return c.s.Allow(c.who, call).Allowed
	}
	if of := c.s.config.grantsOf[c.group]; of != nil {
		for share := range of.shares {
			if in(share) {
				return allow()
			}
		}
	}
	if in(topic.DefaultShare) {
		return allow()
	}
	return deny(kafka.TopicAuthorizationFailed, "it needs "+needed)
}

// fieldWords returns the names and docs of the fields in a topic's schema, or "" if the viewer may not search them.
func (s *Reader) fieldWords(v *Viewer, t *topic.Topic) string {
	if words, listed := s.rest.FieldWords(t.ID); words == "" || listed || s.SeesTopic(v.Rights, t.Share, t.Name) {
		return words
	}
	return ""
}
