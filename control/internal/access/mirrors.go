package access

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/base"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// isAgentRole reports whether agents can have a role under the given version of the log's rules.
func isAgentRole(role string, rules uint32) bool {
	if role == RoleMirror {
		return rules >= base.MirrorRules
	}
	return role == RoleProduce || role == RoleFetch || role == RoleJobs
}

// unknownRole returns the refusal of an unknown role. Older log rules keep the older message, so that replaying a log gives equal results.
func unknownRole(about, role string, rules uint32) base.Status {
	if rules < base.MirrorRules {
		return base.Refuse(kafka.InvalidRequest, "%s: role %.32q is neither produce nor fetch nor jobs", about, role)
	}
	return base.Refuse(kafka.InvalidRequest, "%s: role %.32q is neither produce nor fetch nor jobs nor mirror", about, role)
}

// mirrorAccess returns the kind of grant (fetch or produce) that an agent with the role mirror needs for a call. It returns "" if that role
// doesn't allow the call. The role may write only to the mirrors of the agent's own group.
func (s *Reader) mirrorAccess(pr *principal, what Call) string {
	switch {
	case !s.config.hasRole(pr, RoleMirror):
	case what.Kind == CallPlan, what.Kind == CallWatch:
		return RoleFetch
	case what.Kind == CallCommit && what.Topic == "":
		return RoleProduce
	case what.Kind == CallCommit && s.rest.Mirror(what.Topic).GetSettings().GetGroup() == pr.group:
		return RoleProduce
	case what.Kind == CallBucketToken && base.ValidName(what.Share) && (what.Role == RoleFetch || what.Role == RoleProduce):
		return what.Role
	}
	return ""
}

// usingGrants returns the agent roles that can use a grant with the given access.
func usingGrants(access string) []string {
	if access == RoleProduce || access == RoleFetch {
		return []string{access, RoleMirror}
	}
	return []string{access}
}

// Copier reports whether a caller may commit records to mirrors: it has the role mirror, and its binding and group still allow that role.
func (s *State) Copier(who *Caller) bool {
	pr, d := s.resolveCaller(who)
	return d.Allowed && s.rules() >= base.MirrorRules && s.config.hasRole(&pr, RoleMirror)
}

// MayFetch reports whether a group has a grant to fetch a topic.
func (s *State) MayFetch(group string, t *topic.Topic) bool {
	return s.clock.Now() < s.config.grantsOf[group].until(t.Share, t.Name, RoleFetch)
}

// Readers returns a function that lists the groups that can read a topic's records: through its table, by a grant to fetch any topic of
// its share, or by an open bucket role to fetch. The parameter most limits the names; a longer list ends with "and N more". The function
// scans all groups once per share.
func (s *Reader) Readers(most int, visited func(int)) func(*topic.Topic) []string {
	type reader struct {
		group   string
		fetches bool
	}
	now, ofShare := s.clock.Now(), map[string][]reader{}
	return func(t *topic.Topic) (groups []string) {
		all, known := ofShare[t.Share]
		if !known {
			for group, of := range s.config.grantsOf {
				if fetches := of.find(t.Share, "", RoleFetch, false, now) != nil; fetches || of.find(t.Share, "", AccessTable, false, now) != nil {
					all = append(all, reader{group, fetches})
				}
			}
			sh, _ := s.config.shares.Get(t.Share)
			for _, r := range s.openRoles(sh.PB) {
				if r.GetRole() == RoleFetch {
					all = slices.Insert(all, 0, reader{r.GetGroup(), true}) // first, so that it outlasts the group's other entry below
				}
			}
			slices.SortStableFunc(all, func(a, b reader) int { return cmp.Compare(a.group, b.group) })
			all = slices.CompactFunc(all, func(a, b reader) bool { return a.group == b.group })
			ofShare[t.Share] = all
			visited(len(s.config.grantsOf))
		}
		n, lookups := 0, 0
		for _, r := range all {
			if !r.fetches {
				if lookups++; s.config.grantsOf[r.group].find(t.Share, t.Name, AccessTable, false, now) == nil {
					continue
				}
			}
			if n++; n <= most {
				groups = append(groups, r.group)
			}
		}
		if visited(lookups); n > most {
			groups = append(groups, fmt.Sprintf("and %d more", n-most))
		}
		return groups
	}
}

// extraLines returns how much the mirrors and bucket roles of a review add to its size. A mirror with a long filter takes several lines.
func extraLines(r *controlpb.Review) (lines int) {
	const lineBytes = 256
	for _, x := range r.GetMirrors() {
		lines += 1 + proto.Size(x.GetMirror().GetSettings().GetFilter())/lineBytes
	}
	return lines + len(r.GetOpenRoles())
}

// AgreedTo reports whether one of a person's groups has agreed to a grant in a share.
func (s *Reader) AgreedTo(r Rights, share string) bool {
	return slices.ContainsFunc(r.Member, func(group string) bool { return s.config.hasGrantIn(group, share) && !s.IsUnasked(group, share) })
}

// RunsMirrors reports whether a binding gives a group the role mirror for a share.
func (s *State) RunsMirrors(group, share string) bool {
	return base.AnyWith(&s.config.bindings, "", func(b *Binding) bool {
		return b.pb.GetGroup() == group && b.Covers(share) && hasName(b.pb.GetRoles(), RoleMirror)
	})
}

// forMirror returns a copy of a request to read a topic, changed to ask for that topic's mirror. An approver may grant the mirror instead.
func (s *Reader) forMirror(r *controlpb.GrantRequest, c *controlpb.Approve) (*controlpb.GrantRequest, base.Status) {
	r = proto.CloneOf(r)
	a, m := r.GetAsk(), s.rest.Mirror(c.GetMirror())
	switch source := m.GetSource(); {
	case m == nil, s.rest.Topic(c.GetMirror()).Share != c.GetMirrorShare(),
		source.GetShare() != a.GetShare(), source.GetTopic() != a.GetTopic(), a.GetAccess() != RoleFetch, a.GetPrefix():
		return nil, base.Refuse(kafka.InvalidRequest, "share %.80q has no mirror %.250q of a topic that request %d asks to read", c.GetMirrorShare(), c.GetMirror(), c.GetNumber())
	case m.GetState() != mirrorpb.State_STATE_FOLLOWING:
		return nil, base.Refuse(kafka.PolicyViolation, "mirror %s has stopped, so the group would get no new records: isthmus mirror describe %[1]s", c.GetMirror())
	}
	a.Topic, a.Share, a.Renews = c.GetMirror(), c.GetMirrorShare(), ""
	return r, base.Status{}
}
