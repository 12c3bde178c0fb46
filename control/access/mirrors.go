package access

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// isAgentRole reports whether agents can have a role under the given version of the log's rules.
func isAgentRole(role string, rules uint32) bool {
	if role == controlpb.RoleMirror {
		return rules >= base.MirrorRules
	}
	return role == controlpb.RoleProduce || role == controlpb.RoleFetch || role == controlpb.RoleJobs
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
	case !s.config.hasRole(pr, controlpb.RoleMirror):
	case what.Kind == CallPlan, what.Kind == CallWatch:
		return controlpb.RoleFetch
	case what.Kind == CallCommit && what.Topic == "":
		return controlpb.RoleProduce
	case what.Kind == CallCommit && s.rest.Mirror(what.Topic).GetSettings().GetGroup() == pr.group:
		return controlpb.RoleProduce
	case what.Kind == CallBucketToken && what.Role == controlpb.RoleFetch && !s.reads(pr.group, what.Share) && s.filtersIn(pr.group, what.Share):
		return controlpb.RoleProduce // for the keys of its mirrors
	case what.Kind == CallBucketToken && base.ValidName(what.Share) && (what.Role == controlpb.RoleFetch || what.Role == controlpb.RoleProduce):
		return what.Role
	}
	return ""
}

// filtersIn reports whether a group copies a filtered mirror in a share.
func (s *Reader) filtersIn(group, share string) bool {
	for t := range s.rest.MirrorsIn(share) {
		if t.Copier == group && t.Filtered {
			return true
		}
	}
	return false
}

// usingGrants returns the agent roles that can use a grant with the given access.
func usingGrants(access string) []string {
	if access == controlpb.RoleProduce || access == controlpb.RoleFetch {
		return []string{access, controlpb.RoleMirror}
	}
	return []string{access}
}

// Copier reports whether a caller may commit records to mirrors: it has the role mirror, and its binding and group still allow that role.
func (s *State) Copier(who *Caller) bool {
	pr, d := s.resolveCaller(who)
	return d.Allowed && s.rules() >= base.MirrorRules && s.config.hasRole(&pr, controlpb.RoleMirror)
}

// MayFetch reports whether a group has a grant to fetch a topic.
func (s *State) MayFetch(group string, t *topic.Topic) bool {
	return s.clock.Now() < s.config.grantsOf[group].until(t.Share, t.Name, controlpb.RoleFetch)
}

// shareReader is a group that can read some topics of a share.
type shareReader struct {
	group  string
	bucket bool // it can read all topics at the bucket
	all    bool // it has a grant for all topics, or a role for tables that has outlasted its grants
}

// readersOf returns the groups with a grant or an open role to read in a share, sorted.
func (s *Reader) readersOf(share string, now int64) []shareReader {
	sh, _ := s.config.shares.Get(share)
	all := map[string]shareReader{}
	for group := range s.config.index.usersOf[share] {
		of := s.config.grantsOf[group]
		if g := of.find(share, "", controlpb.RoleFetch, false, now); g != nil {
			all[group] = shareReader{group: group, bucket: true, all: g.pb.GetTopic() == ""}
		} else if of.find(share, "", controlpb.AccessTable, false, now) != nil {
			all[group] = shareReader{group: group}
		}
	}
	for _, r := range sh.PB.GetRoles() {
		group, x := r.GetGroup(), all[r.GetGroup()]
		switch open := s.isOpen(share, r); {
		case r.GetRole() == controlpb.RoleFetch && r.GetRoleArn() != "" && s.rules() >= base.RevocationRules: // finished reviews are stored
			x.bucket = open
		case r.GetRole() == controlpb.AccessTable && open && !strings.HasPrefix(r.GetRoleArn(), "arn:"): // at AWS, workers take the tables from the role
			x.all = x.all || s.config.grantsOf[group].find(share, "", controlpb.AccessTable, false, now) == nil
		default:
			continue
		}
		x.group = group
		all[group] = x
	}
	opensAll := s.opensAll(share)
	for group, x := range all { // only the owner's agents have a guest's role
		x.bucket = x.bucket && s.Guest(group) == nil && opensAll(group)
		all[group] = x
	}
	return slices.SortedFunc(maps.Values(all), func(a, b shareReader) int { return cmp.Compare(a.group, b.group) })
}

// Readers returns a function that fills in the groups that can read a mirror's records: by a grant for the mirror or its table, or at the
// bucket. The parameter most limits the names; a longer list ends with "and N more". The function scans the groups of a share once.
func (s *Reader) Readers(most int, visited func(int)) func(*mirrorpb.Status) {
	now, ofShare := s.clock.Now(), map[string][]shareReader{}
	return func(x *mirrorpb.Status) {
		all, known := ofShare[x.GetShare()]
		if !known {
			all = s.readersOf(x.GetShare(), now)
			ofShare[x.GetShare()] = all
			visited(len(s.config.index.usersOf[x.GetShare()]))
		}
		n, lookups := 0, 0
		granted := func(r shareReader) bool {
			if r.all {
				return true
			}
			lookups++
			of := s.config.grantsOf[r.group]
			return of.find(x.GetShare(), x.GetTopic(), controlpb.RoleFetch, false, now) != nil || of.find(x.GetShare(), x.GetTopic(), controlpb.AccessTable, false, now) != nil
		}
		for _, r := range all {
			// The role with which a group reads the keys of its own mirror gives it nothing that it hasn't written.
			copies := s.rules() >= base.DeleteRules && r.group == s.rest.Mirror(x.GetTopic()).GetSettings().GetGroup()
			if (!r.bucket || copies) && !granted(r) {
				continue
			}
			if n++; n > most {
				continue
			}
			x.Readers = append(x.Readers, r.group)
			if r.bucket && s.rules() >= base.RevocationRules && !granted(r) {
				x.BucketReaders = append(x.BucketReaders, r.group)
			}
		}
		if visited(lookups); n > most {
			x.Readers = append(x.Readers, fmt.Sprintf("and %d more", n-most))
		}
	}
}

// AllowUnattended decides whether a mirror may be created in a share without a person. Only the allowed groups may be able to read it, and
// no partner. Its name may be reserved only by groups that write in the share.
func (s *Reader) AllowUnattended(share, name string, allowed []string) base.Status {
	x := &mirrorpb.Status{Share: share, Topic: name}
	s.Readers(math.MaxInt, func(int) {})(x)
	for _, group := range x.GetReaders() {
		if invited, _ := s.invitations.groups.Get(group); invited.founder != "" || s.IsInvited(group) || s.Guest(group) != nil {
			return base.Refuse(kafka.PolicyViolation, "the partner %s could read a new mirror in share %s: use a share that no partner reads", group, share)
		}
		if !slices.Contains(allowed, group) {
			return base.Refuse(kafka.PolicyViolation, "group %s could read a new mirror in share %s: to allow that, repeat the command that stored the pattern", group, share)
		}
	}
	writers := base.Those(slices.Collect(maps.Keys(s.config.index.usersOf[share])), func(group string) bool {
		return s.clock.Now() < s.config.grantsOf[group].until(share, name, controlpb.RoleProduce)
	})
	d := s.allowTopicName(Rights{Member: writers}, name)
	if d.Allowed || name == "" {
		return base.Status{}
	}
	return base.Refuse(d.Code, "a group that can't write in share %s has reserved the name %s", share, name)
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
		return b.pb.GetGroup() == group && b.Covers(share) && hasName(b.pb.GetRoles(), controlpb.RoleMirror)
	})
}

// forMirror returns a copy of a request to read a topic, changed to ask for that topic's mirror. An approver may grant the mirror instead.
func (s *Reader) forMirror(r *controlpb.GrantRequest, c *controlpb.Approve) (*controlpb.GrantRequest, base.Status) {
	r = proto.CloneOf(r)
	a, m := r.GetAsk(), s.rest.Mirror(c.GetMirror())
	switch source := m.GetSource(); {
	case m == nil, s.rest.Topic(c.GetMirror()).Share != c.GetMirrorShare(),
		source.GetShare() != a.GetShare(), source.GetTopic() != a.GetTopic(), a.GetAccess() != controlpb.RoleFetch, a.GetPrefix():
		return nil, base.Refuse(kafka.InvalidRequest, "share %.80q has no mirror %.250q of a topic that request %d asks to read", c.GetMirrorShare(), c.GetMirror(), c.GetNumber())
	case m.GetState() != mirrorpb.State_STATE_FOLLOWING:
		return nil, base.Refuse(kafka.PolicyViolation, "mirror %s has stopped, so the group would get no new records: isthmus mirror describe %[1]s", c.GetMirror())
	}
	a.Topic, a.Share, a.Renews = c.GetMirror(), c.GetMirrorShare(), ""
	return r, base.Status{}
}
