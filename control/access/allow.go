package access

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Caller identifies the sender of a call by its token and session. For each call, Allow looks up what the caller's binding allows now.
type Caller struct {
	Session  uint64 // 0: an operator's tool, or an agent before its login
	Agent    string
	Identity string   // the identity that the caller has proven
	Binding  string   // used at login; empty: the cluster had no bindings, or an operator has a certificate of the control plane's own CA
	Group    string   // the agent group; empty: an operator
	Roles    []string // as the caller claims them; Allow ignores roles that the binding or the group no longer has
	Admin    bool
	Open     bool // admitted from loopback, because the cluster had no bindings
	// MoreBindings are further bindings that a person matches. The person also gets their rights "view", "own" and "member".
	MoreBindings []string
}

// CallKind is the kind of a call.
type CallKind uint8

const (
	// CallCommit places records in a share or topic.
	CallCommit CallKind = iota + 1
	// CallPlan asks for the locations of records of a topic.
	CallPlan
	// CallWatch subscribes to the locations of new records of a topic.
	CallWatch
	// CallListOffsets asks for offsets of a topic.
	CallListOffsets
	// CallTopics asks for the description of a topic. If it is denied, the topic does not exist for the
	// caller: the error is UNKNOWN_TOPIC_OR_PARTITION, or UNKNOWN_TOPIC_ID if the caller named the topic by id.
	CallTopics
	// CallCreateTopic creates a topic because a client asked for its description.
	CallCreateTopic
	// CallLogin opens a session.
	CallLogin
	// CallMembership renews or ends a session.
	CallMembership
	// CallTunnel forwards a Kafka request to a coordinator or the controller.
	CallTunnel
	// CallStatus asks for the status of the control plane.
	CallStatus
	// CallConfirmClock says that an operator has checked the leader's clock. After a jump of that clock, nothing expires until this call.
	CallConfirmClock
	// CallAccessConfig reads all shares, groups, grants and bindings.
	CallAccessConfig
	// CallChange changes shares, groups, grants, bindings and keys.
	CallChange
	// CallAudit reads the audit.
	CallAudit
	// CallMeter reads the usage, objects and index entries of one share, or of all shares.
	CallMeter
	// CallJobs leases and finishes tasks on the objects of a share.
	CallJobs
	// CallDeletedTopics lists, restores and purges the deleted topics of all shares.
	CallDeletedTopics
	// CallNodes lets control nodes join, removes them, and moves leadership.
	CallNodes
	// CallBucketToken gets a token for the bucket of a share, for one role.
	CallBucketToken
	// CallPerson is a call that any person with a right may make. Its handler limits what it does to the caller's rights (State.Rights).
	CallPerson
	// CallDecide changes the grants, bucket roles or deleted topics of a share. If it names no share, it asks if the caller owns any.
	CallDecide
	// CallBackup copies the whole state, which contains secrets.
	CallBackup
	// CallCatalog checks the logins of query engines, and asks for the tables of any group.
	CallCatalog
)

// Call describes a call. Share and Topic are empty if the call names no share or topic. If a call names several topics or consumer groups,
// the server asks Allow for each.
type Call struct {
	Kind          CallKind
	Share         string
	Topic         string
	Key           int16  // the Kafka API key of a CallTunnel
	Group         string // the consumer group, if any
	Unnamed       bool   // the call names a consumer group, and that group's name is empty
	Transactional string // the transactional id, if any
	Role          string // for CallBucketToken: the role that the token is for
}

func (c Call) namesNoTopicOrShare() bool { return c.Topic == "" && c.Share == "" }

func (c Call) namesConsumerGroup() bool { return c.Group != "" || c.Unnamed }

// Decision is the result of Allow. Reason is for logs and people.
type Decision struct {
	Allowed bool
	Code    int16 // a Kafka error code; 0 when allowed
	Reason  string
	// Login is true if the caller must log in again, because its binding no longer allows its session.
	Login bool
	// Suspended is true if the caller should try again later: it waits for an operator after a restore.
	Suspended bool
	// Grant is the name of the grant that allows access to a topic's data. The audit log records it.
	Grant string
}

// principal is a caller with what its bindings allow at this moment.
type principal struct {
	now     int64 // when the caller was looked up; the ends of grants are compared with this time
	group   string
	roles   []string // as the caller claims them; check a role with accessConfig.hasRole
	binding *Binding // nil: the cluster has no bindings, or an operator has a certificate
	admin   bool
	open    bool

	groupAdmin bool // the caller administers only its own group, and admin is false; see aclTable.confine

	// A person's rights other than admin, as in Rights.
	view        bool
	own, member []string

	catalog bool // the caller may run the catalog of tables
}

// resolveCaller checks the caller's binding and session against the current state.
func (s *Reader) resolveCaller(who *Caller) (pr principal, d Decision) {
	pr = principal{now: s.clock.Now(), group: who.Group, roles: who.Roles, admin: who.Admin, open: who.Open}
	switch {
	case who.Open && !s.config.open():
		return pr, relogin("this cluster has bindings now: log in")
	case who.Open:
	case who.Binding == "" && who.Admin:
	case who.Binding == "":
		return pr, relogin("unknown caller: it has neither a binding nor an operator's certificate")
	default:
		b, ok := s.config.bindings.Get(who.Binding)
		switch {
		case !ok:
			return pr, relogin(fmt.Sprintf("binding %q no longer exists", who.Binding))
		case who.Group != "" && who.Group != b.pb.GetGroup():
			return pr, relogin(fmt.Sprintf("binding %q no longer belongs to group %q", who.Binding, who.Group))
		}
		pr.binding, pr.admin = b, who.Admin && b.pb.GetAdmin()
		if d := s.acls.confine(&pr); !d.Allowed {
			return pr, d
		}
		pr.addRights(b.pb)
		for _, name := range who.MoreBindings {
			if b, ok := s.config.bindings.Get(name); ok {
				pr.addRights(b.pb)
			}
		}
	}
	if who.Session != 0 && s.rest.IsOthersSession(who.Session, who.Group, who.Agent) {
		return pr, deny(kafka.ClusterAuthorizationFailed, fmt.Sprintf("session %d belongs to another agent", who.Session))
	}
	d = s.checkSuspension(&pr) // it may change pr
	return pr, d
}

// hasRole reports whether the caller claims a role that its binding and its group allow.
func (ac *accessConfig) hasRole(pr *principal, role string) bool {
	if !slices.Contains(pr.roles, role) {
		return false
	}
	if pr.binding != nil && !slices.Contains(pr.binding.pb.GetRoles(), role) {
		return false
	}
	g, ok := ac.groups.Get(pr.group)
	return !ok || len(g.GetRoles()) == 0 || slices.Contains(g.GetRoles(), role)
}

func deny(code int16, reason string) Decision { return Decision{Code: code, Reason: reason} }

func relogin(reason string) Decision {
	return Decision{Code: kafka.ClusterAuthorizationFailed, Reason: reason, Login: true}
}

func allow() Decision { return Decision{Allowed: true} }

// Allow makes every decision of access control (I6). It is pure. Servers call it for every call, and for streams again
// with each message and when AccessVersion has risen. Grants expire by the state's clock.
//
// A test writes all decisions to a table in docs/reference/permissions.md.
func (s *Reader) Allow(who Caller, what Call) Decision {
	pr, d := s.resolveCaller(&who)
	if !d.Allowed {
		return d
	}
	switch {
	case what.Kind == CallCatalog:
		return needs(pr.catalog || pr.admin, kafka.ClusterAuthorizationFailed, "catalog: isthmus binding create --help")
	case pr.limited():
		return s.allowLimited(pr.rights(), what)
	case pr.catalog && !pr.admin:
		return deny(kafka.ClusterAuthorizationFailed, fmt.Sprintf("binding %q is only for isthmus catalog", who.Binding))
	}
	if access := s.mirrorAccess(&pr, what); access != "" {
		return s.config.allowData(&pr, what, access, controlpb.RoleMirror)
	}
	switch what.Kind {
	case CallCommit:
		return s.config.allowData(&pr, what, controlpb.RoleProduce, controlpb.RoleProduce)
	case CallPlan, CallWatch:
		// An admin without a group is an operator's tool, which asks for locations to compute the lag of a consumer group. It can't read records,
		// because it has no bucket credentials.
		if pr.admin && pr.group == "" {
			return allow()
		}
		return s.config.allowRead(&pr, what)
	case CallListOffsets:
		return s.config.allowOffsets(&pr, what)
	case CallTopics:
		return s.config.allowDescribe(&pr, what)
	case CallCreateTopic:
		return s.config.allowCreate(&pr, what)
	case CallLogin:
		return s.config.allowLogin(&pr)
	case CallMembership, CallStatus:
		return allow()
	case CallTunnel:
		return s.config.allowTunnel(&pr, what)
	case CallJobs:
		return s.config.allowData(&pr, what, controlpb.RoleJobs, controlpb.RoleJobs)
	case CallBucketToken:
		return s.config.allowBucketToken(&pr, what)
	case CallPerson, CallAudit:
		return allowPerson(&pr)
	case CallConfirmClock, CallAccessConfig, CallChange, CallMeter, CallDeletedTopics, CallNodes, CallDecide, CallBackup:
		return allowAdmin(&pr, kafka.ClusterAuthorizationFailed)
	}
	return deny(kafka.InvalidRequest, "no such call")
}

func allowAdmin(pr *principal, code int16) Decision {
	if pr.admin {
		return allow()
	}
	return deny(code, "it needs a binding with admin")
}

// allowData checks access to the records of a topic. The caller needs one of the given roles, and its group needs a grant. If the call
// names no topic, a grant anywhere in the share is enough.
func (ac *accessConfig) allowData(pr *principal, what Call, access string, roles ...string) Decision {
	if !slices.ContainsFunc(roles, func(role string) bool { return ac.hasRole(pr, role) }) {
		return deny(kafka.TopicAuthorizationFailed, "it needs the "+strings.Join(roles, " or ")+" role")
	}
	if what.Topic == base.OffsetsTopic || what.namesNoTopicOrShare() {
		// A fetch of __consumer_offsets returns only records about what the caller may describe. An unknown topic has no data.
		return allow()
	}
	g, ok := ac.granted(pr, what.Share, what.Topic, access, false)
	if !ok {
		return deny(kafka.TopicAuthorizationFailed, notGranted(pr, what, access))
	}
	return Decision{Allowed: true, Grant: g}
}

func (ac *accessConfig) allowRead(pr *principal, what Call) Decision {
	return ac.allowData(pr, what, controlpb.RoleFetch, controlpb.RoleFetch, controlpb.RoleJobs)
}

// allowOffsets allows offset queries for all topics that the caller may describe. Offsets reveal no
// records.
func (ac *accessConfig) allowOffsets(pr *principal, what Call) Decision {
	if d := ac.allowDescribe(pr, what); !d.Allowed {
		return deny(kafka.TopicAuthorizationFailed, d.Reason)
	}
	return allow()
}

// allowDescribe checks whether the caller may see that a topic exists. Any grant of its group for the topic is enough.
func (ac *accessConfig) allowDescribe(pr *principal, what Call) Decision {
	if pr.admin || what.Topic == base.OffsetsTopic || what.namesNoTopicOrShare() {
		return allow()
	}
	if _, ok := ac.granted(pr, what.Share, what.Topic, "", false); !ok {
		return deny(kafka.UnknownTopicOrPartition, notGranted(pr, what, "see"))
	}
	return allow()
}

// allowCreate checks whether the caller may create a topic, as when a client asks for the metadata of an unknown topic.
func (ac *accessConfig) allowCreate(pr *principal, what Call) Decision {
	if pr.admin {
		return allow()
	}
	if !ac.hasRole(pr, controlpb.RoleProduce) {
		return deny(kafka.TopicAuthorizationFailed, "it needs the produce role to create topics by asking for them")
	}
	g, ok := ac.granted(pr, what.Share, what.Topic, controlpb.RoleProduce, true)
	if !ok {
		return deny(kafka.TopicAuthorizationFailed, notGranted(pr, what, "create topics in"))
	}
	if d := ac.allowName(pr.group, what.Topic); !d.Allowed && what.Topic != "" {
		return d
	}
	return Decision{Allowed: true, Grant: g}
}

// allowLogin checks the group and roles of a new session. checkLogin checks the rest.
func (ac *accessConfig) allowLogin(pr *principal) Decision {
	if pr.group == "" {
		return deny(kafka.ClusterAuthorizationFailed, "only an agent of a group has a session")
	}
	for _, role := range pr.roles {
		if !ac.hasRole(pr, role) {
			return deny(kafka.ClusterAuthorizationFailed, fmt.Sprintf("group %q does not have the role %q in its binding", pr.group, role))
		}
	}
	return allow()
}

func notGranted(pr *principal, what Call, access string) string {
	if b := pr.binding; b != nil && !b.Covers(what.Share) && what.Share != "" {
		return fmt.Sprintf("binding %q of group %q is not for share %q (isthmus binding alter --shares changes that)", b.pb.GetName(), pr.group, what.Share)
	}
	if access == controlpb.RoleProduce || access == controlpb.RoleFetch || access == controlpb.RoleJobs {
		return topic.MissingGrant(pr.group, access, what.Share, what.Topic)
	}
	if what.Topic == "" {
		return fmt.Sprintf("group %q has no grant to %s share %q", pr.group, access, what.Share)
	}
	return fmt.Sprintf("group %q has no grant to %s topic %q of share %q", pr.group, access, what.Topic, what.Share)
}

// granted returns the name of a valid grant that covers the named topic or, if name is empty, any topic of the share. If access is empty,
// any access of agents matches. Until grants are enforced, every group may use the default share.
func (ac *accessConfig) granted(pr *principal, share, name, access string, create bool) (string, bool) {
	if ac.needsNoGrant(share) && pr.group != "" {
		return "", true
	}
	if !pr.mayUse(share) {
		return "", false
	}
	if g := ac.grantsOf[pr.group].find(share, name, access, create, pr.now); g != nil {
		return g.name(), true
	}
	return "", false
}

// mayUse reports whether the caller's binding lets it use its group's grants for a share.
func (pr *principal) mayUse(share string) bool {
	return pr.group != "" && pr.bindingCoversShare(share)
}

func (pr *principal) bindingCoversShare(share string) bool {
	return pr.binding == nil || pr.binding.Covers(share)
}

// allowBucketToken checks whether the caller may have a token for the bucket of a share. The caller needs the token's role, and its group
// needs a grant for that role for at least one topic of the share. An operator has no role.
func (ac *accessConfig) allowBucketToken(pr *principal, what Call) Decision {
	switch {
	case what.Role != controlpb.RoleProduce && what.Role != controlpb.RoleFetch && what.Role != controlpb.RoleJobs:
		return deny(kafka.InvalidRequest, fmt.Sprintf("a token for a bucket is for produce, fetch or jobs, not for %.32q", what.Role))
	case what.Share == "":
		return deny(kafka.InvalidRequest, "a token for a bucket is for one share, which the call doesn't name")
	case !base.ValidName(what.Share): // this check keeps a caller's long text out of answers and log lines
		return deny(kafka.InvalidRequest, fmt.Sprintf("a token for a bucket is for one share, and %.80q is not the name of one", what.Share))
	}
	return ac.allowData(pr, what, what.Role, what.Role)
}
