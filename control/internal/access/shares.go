package control

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// share is a named set of topics with its own bucket. pb is immutable; a change replaces it.
type share struct {
	nameID uint16
	id     uint64 // see access_ids.go
	pb     *controlpb.Share
	marked bool  // its prefix has the marker of this cluster
	swept  int64 // state time of the last sweep; see newShare
}

// Limits of the fields of a share.
const (
	maxShareRoles = 1024
	maxRegion     = 64   // bytes
	maxExternalID = 1224 // the limit of IAM
)

// createShare creates a share. It succeeds if the share exists with the same bucket. The bucket of a share
// cannot change, because its objects are there.
func (s *State) createShare(c *controlpb.Share) int16 {
	name, bucket := c.GetName(), c.GetBucket()
	if have, ok := s.access.shares.Get(name); ok {
		if have.pb.GetBucket() == bucket {
			return 0
		}
		return kafka.InvalidRequest
	}
	if !validName(name) || len(bucket) > maxAddress {
		return kafka.InvalidRequest
	}
	nameID, ok := s.names.intern(name, s.limits.MaxNames)
	if !ok {
		return kafka.PolicyViolation
	}
	sh := s.newShare(nameID)
	sh.pb = &controlpb.Share{Name: name, Bucket: bucket}
	s.access.shares.Set(name, sh)
	s.accessChanged()
	return 0
}

// newShare returns a share whose first sweep can wait, because it is still empty. Shares from before
// sweeps existed are swept at once.
func (s *State) newShare(nameID uint16) share {
	if s.rules < 3 {
		return share{nameID: nameID}
	}
	return share{nameID: nameID, id: s.nextID(), swept: s.clock.stateTime}
}

// putShare creates a share or changes how agents access it. The bucket cannot change.
func (s *State) putShare(in *controlpb.Share) status {
	name := in.GetName()
	if topic.CheckConfig(topic.ShareConfig, name) != nil {
		return refuse(kafka.InvalidRequest, "share %.80q: a share's name has 1 to 63 lower-case letters, digits, '-', '_' and '.', and begins with a letter or digit", name)
	}
	about := fmt.Sprintf("share %q", name)
	if have, ok := s.access.shares.Get(name); ok && have.pb.GetBucket() != in.GetBucket() {
		return refuse(kafka.PolicyViolation, "%s cannot leave bucket %s, because its objects are there: create another share in %.200s", about, have.pb.GetBucket(), in.GetBucket())
	}
	if why := checkShare(about, in, s.rules); why.code != 0 {
		return why
	}
	roles := make([]*controlpb.ShareRole, 0, len(in.GetRoles()))
	for _, r := range in.GetRoles() {
		roles = append(roles, &controlpb.ShareRole{Group: r.GetGroup(), Role: r.GetRole(), RoleArn: r.GetRoleArn(), ExternalId: r.GetExternalId()})
	}
	slices.SortFunc(roles, func(a, b *controlpb.ShareRole) int {
		return strings.Compare(a.GetGroup()+" "+a.GetRole(), b.GetGroup()+" "+b.GetRole())
	})
	for i := 1; i < len(roles); i++ {
		if a, b := roles[i-1], roles[i]; a.GetGroup() == b.GetGroup() && a.GetRole() == b.GetRole() {
			return refuse(kafka.InvalidRequest, "%s: it names two IAM roles for group %q and role %s", about, a.GetGroup(), a.GetRole())
		}
	}
	nameID, room := s.names.intern(name, s.limits.MaxNames)
	if !room {
		return s.names.tooMany(s.limits.MaxNames)
	}
	sh, known := s.access.shares.Get(name)
	if !known {
		sh = s.newShare(nameID)
	}
	sh.pb = &controlpb.Share{
		Name: name, Bucket: in.GetBucket(), Region: in.GetRegion(), KmsKey: in.GetKmsKey(), Account: in.GetAccount(), Roles: roles,
	}
	s.access.shares.Set(name, sh)
	return status{}
}

func checkShare(about string, in *controlpb.Share, rules uint32) status {
	switch {
	case !strings.Contains(in.GetBucket(), "://"):
		return refuse(kafka.InvalidRequest, "%s: bucket %.200q is not a URL like s3://BUCKET/PREFIX?region=REGION", about, in.GetBucket())
	case len(in.GetBucket()) > maxAddress:
		return refuse(kafka.InvalidRequest, "%s: its bucket's URL has %d bytes, at most %d", about, len(in.GetBucket()), maxAddress)
	case len(in.GetRegion()) > maxRegion || strings.Trim(in.GetRegion(), "abcdefghijklmnopqrstuvwxyz0123456789-") != "":
		return refuse(kafka.InvalidRequest, "%s: %.80q is not a region", about, in.GetRegion())
	case in.GetKmsKey() != "" && (!strings.HasPrefix(in.GetKmsKey(), "arn:") || len(in.GetKmsKey()) > maxIdentity):
		return refuse(kafka.InvalidRequest, "%s: key %.200q is not an ARN", about, in.GetKmsKey())
	case in.GetAccount() != "" && !digits(in.GetAccount(), 12):
		return refuse(kafka.InvalidRequest, "%s: account %.80q does not have 12 digits", about, in.GetAccount())
	case len(in.GetRoles()) > maxShareRoles:
		return refuse(kafka.InvalidRequest, "%s: %d IAM roles, at most %d", about, len(in.GetRoles()), maxShareRoles)
	}
	for _, r := range in.GetRoles() {
		switch {
		case !validName(r.GetGroup()):
			return invalidName("group", r.GetGroup())
		case r.GetRole() != RoleProduce && r.GetRole() != RoleFetch && r.GetRole() != RoleJobs && (r.GetRole() != AccessTable || rules < 9):
			return refuse(kafka.InvalidRequest, "%s: role %.32q of group %q is neither produce nor fetch nor jobs nor table", about, r.GetRole(), r.GetGroup())
		case rules < 5 && isCloudIdentity(r.GetRoleArn()):
			return refuse(kafka.UnsupportedVersion, "%s: Google and Azure roles need the new version on all control nodes: upgrade them first", about)
		case r.GetRoleArn() != "" && !isRole(r.GetRoleArn()):
			return refuse(kafka.InvalidRequest, "%s: %.200q is not like arn:aws:iam::ACCOUNT:role/NAME, NAME@PROJECT.iam.gserviceaccount.com or a client id of Azure", about, r.GetRoleArn())
		case len(r.GetExternalId()) > maxExternalID:
			return refuse(kafka.InvalidRequest, "%s: an external id of %d bytes, at most %d", about, len(r.GetExternalId()), maxExternalID)
		}
	}
	return status{}
}

var clientID = regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)

// isCloudIdentity reports whether name looks like a Google service account or an Azure application.
func isCloudIdentity(name string) bool {
	return strings.HasSuffix(name, ".gserviceaccount.com") && strings.Contains(name, "@") || clientID.MatchString(name)
}

// isRole reports whether name looks like an AWS role, or like an identity of Google or Azure.
func isRole(name string) bool {
	return len(name) <= maxIdentity && (isCloudIdentity(name) || strings.HasPrefix(name, "arn:") && strings.Contains(name, ":role/"))
}

// removeShare removes a share. No topic, grant or binding may refer to it.
func (s *State) removeShare(name string) status {
	sh, ok := s.access.shares.Get(name)
	if !ok {
		return s.access.noShare("remove share", name)
	}
	if name == topic.DefaultShare {
		return refuse(kafka.PolicyViolation, "share %q cannot be removed: the control plane creates it at every start", name)
	}
	var used mentions
	s.topics.byName.Scan(func(_ string, t *topicEntry) bool {
		if t.topic.Share == name {
			used.add("topic", t.topic.Name)
		}
		return true
	})
	s.access.grants.Scan(func(_ string, g *grant) bool {
		if g.pb.GetShare() == name {
			used.add("grant", g.name())
		}
		return true
	})
	s.access.bindings.Scan(func(_ string, b *binding) bool {
		if len(b.pb.GetShares()) > 0 && b.covers(name) || hasName(b.pb.GetOwn(), name) {
			used.add("binding", b.pb.GetName())
		}
		return true
	})
	if used.n > 0 {
		return refuse(kafka.PolicyViolation, "share %q is still used by %s", name, &used)
	}
	s.access.shares.Delete(name)
	s.dropDeletedOf(name)
	s.tables.forgetShare(name)
	s.forgetShare(name)
	if s.rules >= consentRules {
		s.endShare(name)
	}
	s.endLeases(func(l *lease) bool { return l.share == sh.nameID })
	s.garbage.dropShare(sh.nameID)
	return status{}
}

func (ac *accessConfig) noShare(about, name string) status {
	some := mentions{}
	ac.shares.Scan(func(name string, _ share) bool {
		some.add("", name)
		return some.n < few
	})
	some.n = ac.shares.Len()
	return refuse(kafka.ResourceNotFound, "%s: there is no share %.80q (there are: %s)", about, name, &some)
}

// SharesOf returns the shares that a session's group may use now, with the IAM roles of that group only.
func (s *State) SharesOf(x Session) []*controlpb.Share {
	var out []*controlpb.Share
	who := x.Caller()
	pr, d := s.resolveCaller(&who)
	if !d.Allowed {
		return nil
	}
	for _, name := range s.access.grantedShares(&pr) {
		sh, ok := s.access.shares.Get(name)
		if !ok {
			continue
		}
		mine := &controlpb.Share{Name: name, Bucket: sh.pb.GetBucket(), Region: sh.pb.GetRegion(), KmsKey: sh.pb.GetKmsKey(), Account: sh.pb.GetAccount()}
		for _, r := range sh.pb.GetRoles() {
			if r.GetGroup() == x.Group && r.GetRole() != AccessTable {
				mine.Roles = append(mine.Roles, r)
			}
		}
		out = append(out, mine)
	}
	return out
}

// grantedShares returns the names of the shares for which a caller has a valid grant, sorted.
func (ac *accessConfig) grantedShares(pr *principal) (names []string) {
	granted := func(name string) bool { _, ok := ac.granted(pr, name, "", "", false); return ok }
	if of := ac.grantsOf[pr.group]; of != nil {
		for name := range of.shares {
			if name != topic.DefaultShare && granted(name) {
				names = append(names, name)
			}
		}
	}
	if granted(topic.DefaultShare) { // which needs no grant in an open cluster
		names = append(names, topic.DefaultShare)
	}
	slices.Sort(names)
	return names
}

// HasShare reports whether a share exists.
func (s *State) HasShare(name string) bool { _, ok := s.access.shares.Get(name); return ok }

// EachShare calls f for every share, sorted by name, until f returns false.
func (s *State) EachShare(f func(name, bucket string) bool) {
	s.access.shares.Scan(func(name string, sh share) bool { return f(name, sh.pb.GetBucket()) })
}

// BucketOf returns the bucket of a share, and those of all other shares.
func (s *State) BucketOf(name string) (bucket string, others []string) {
	s.access.shares.Scan(func(other string, sh share) bool {
		if other == name {
			bucket = sh.pb.GetBucket()
		} else {
			others = append(others, sh.pb.GetBucket())
		}
		return true
	})
	return bucket, others
}
