package access

import (
	"cmp"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Share is a named set of topics with its own bucket. PB is immutable; a change replaces it.
type Share struct {
	NameID uint16
	id     uint64 // differs from the id of every other share that has had this name; see ids.go
	PB     *controlpb.Share
	Marked bool  // the share's bucket prefix has this cluster's claim
	Swept  int64 // state time of the last sweep; a new share counts as just swept
}

// ID distinguishes the share from earlier and later shares with the same name.
func (sh Share) ID() uint64 { return sh.id }

// Limits of the fields of a share.
const (
	maxShareRoles = 1024
	maxRegion     = 64 // bytes
	maxTablesHash = 64
	maxExternalID = 1224 // the longest external id that AWS IAM accepts
)

// CreateShare creates a share. It succeeds if the share exists with the same bucket. The bucket of a share
// cannot change, because its objects are there.
func (s *State) CreateShare(c *controlpb.Share) int16 {
	name, bucket := c.GetName(), c.GetBucket()
	if have, ok := s.config.shares.Get(name); ok {
		if have.PB.GetBucket() == bucket {
			return 0
		}
		return kafka.InvalidRequest
	}
	if !base.ValidName(name) || len(bucket) > base.MaxAddress {
		return kafka.InvalidRequest
	}
	if why := s.checkPaired(c); why.Code != 0 {
		return why.Code
	}
	nameID, ok := s.names.Intern(name, s.limits.MaxNames)
	if !ok {
		return kafka.PolicyViolation
	}
	sh := s.newShare(nameID)
	sh.PB = &controlpb.Share{Name: name, Bucket: bucket}
	s.config.shares.Set(name, sh)
	s.fillShare(name)
	s.accessChanged()
	return 0
}

// newShare returns a share that counts as just swept, because it is still empty. Under log rules from before sweeps existed, the share
// counts as never swept, so its first sweep is due at once.
func (s *State) newShare(nameID uint16) Share {
	if s.rules() < base.JobRules {
		return Share{NameID: nameID}
	}
	return Share{NameID: nameID, id: s.nextID(), Swept: s.clock.StateTime}
}

// putShare creates a share or changes how agents access it. The bucket cannot change.
func (s *State) putShare(in *controlpb.Share) base.Status {
	name := in.GetName()
	if topic.CheckConfig(topic.ShareConfig, name) != nil {
		return base.Refuse(kafka.InvalidRequest, "share %.80q: a share's name has 1 to 63 lower-case letters, digits, '-', '_' and '.', and begins with a letter or digit", name)
	}
	about := fmt.Sprintf("share %q", name)
	if have, ok := s.config.shares.Get(name); ok && have.PB.GetBucket() != in.GetBucket() {
		return base.Refuse(kafka.PolicyViolation, "%s cannot leave bucket %s, because its objects are there: create another share in %.200s", about, have.PB.GetBucket(), in.GetBucket())
	}
	if why := checkShare(about, in, s.rules()); why.Code != 0 {
		return why
	}
	if why := cmp.Or(s.guardShare(in), s.checkPaired(in)); why.Code != 0 {
		return why
	}
	roles := make([]*controlpb.ShareRole, 0, len(in.GetRoles()))
	for _, r := range in.GetRoles() {
		role := &controlpb.ShareRole{Group: r.GetGroup(), Role: r.GetRole(), RoleArn: r.GetRoleArn(), ExternalId: r.GetExternalId()}
		if s.rules() >= base.GuardRules && r.GetRole() == controlpb.AccessTable {
			role.Tables = r.GetTables()
		}
		roles = append(roles, role)
	}
	slices.SortFunc(roles, func(a, b *controlpb.ShareRole) int {
		return strings.Compare(a.GetGroup()+" "+a.GetRole(), b.GetGroup()+" "+b.GetRole())
	})
	for i := 1; i < len(roles); i++ {
		if a, b := roles[i-1], roles[i]; a.GetGroup() == b.GetGroup() && a.GetRole() == b.GetRole() {
			return base.Refuse(kafka.InvalidRequest, "%s: it names two IAM roles for group %q and role %s", about, a.GetGroup(), a.GetRole())
		}
	}
	sh, known := s.config.shares.Get(name)
	if why := s.roomForGrants(s.copiesInNew(name)); why.Code != 0 && !known {
		return why
	}
	nameID, room := s.names.Intern(name, s.limits.MaxNames)
	if !room {
		return s.names.TooMany(s.limits.MaxNames)
	}
	if !known {
		sh = s.newShare(nameID)
		defer s.fillShare(name)
	}
	before := sh.PB
	sh.PB = &controlpb.Share{
		Name: name, Bucket: in.GetBucket(), Region: in.GetRegion(), KmsKey: in.GetKmsKey(), Account: in.GetAccount(), Roles: roles,
	}
	s.config.shares.Set(name, sh)
	s.forgetUnnamedRoles(before)
	return base.Status{}
}

func checkShare(about string, in *controlpb.Share, rules uint32) base.Status {
	keyIsARN := strings.HasPrefix(in.GetKmsKey(), "arn:") && len(in.GetKmsKey()) <= base.MaxIdentity
	switch {
	case !strings.Contains(in.GetBucket(), "://"):
		return base.Refuse(kafka.InvalidRequest, "%s: bucket %.200q is not a URL like s3://BUCKET/PREFIX?region=REGION", about, in.GetBucket())
	case len(in.GetBucket()) > base.MaxAddress:
		return base.Refuse(kafka.InvalidRequest, "%s: its bucket's URL has %d bytes, at most %d", about, len(in.GetBucket()), base.MaxAddress)
	case len(in.GetRegion()) > maxRegion || strings.Trim(in.GetRegion(), "abcdefghijklmnopqrstuvwxyz0123456789-") != "":
		return base.Refuse(kafka.InvalidRequest, "%s: %.80q is not a region", about, in.GetRegion())
	case in.GetKmsKey() != "" && !keyIsARN:
		return base.Refuse(kafka.InvalidRequest, "%s: key %.200q is not an ARN", about, in.GetKmsKey())
	case in.GetAccount() != "" && !digits(in.GetAccount(), 12):
		return base.Refuse(kafka.InvalidRequest, "%s: account %.80q does not have 12 digits", about, in.GetAccount())
	case len(in.GetRoles()) > maxShareRoles:
		return base.Refuse(kafka.InvalidRequest, "%s: %d IAM roles, at most %d", about, len(in.GetRoles()), maxShareRoles)
	}
	for _, r := range in.GetRoles() {
		switch {
		case !base.ValidName(r.GetGroup()):
			return base.InvalidName("group", r.GetGroup())
		case !isShareRoleName(r.GetRole(), rules):
			return base.Refuse(kafka.InvalidRequest, "%s: role %.32q of group %q is neither produce nor fetch nor jobs nor table", about, r.GetRole(), r.GetGroup())
		case rules < base.CloudRoleRules && isCloudIdentity(r.GetRoleArn()):
			return base.Refuse(kafka.UnsupportedVersion, "%s: Google and Azure roles need the new version on all control nodes: upgrade them first", about)
		case r.GetRoleArn() != "" && !isRole(r.GetRoleArn()):
			return base.Refuse(kafka.InvalidRequest, "%s: %.200q is not like arn:aws:iam::ACCOUNT:role/NAME, NAME@PROJECT.iam.gserviceaccount.com or a client id of Azure", about, r.GetRoleArn())
		case rules >= base.GuardRules && len(r.GetTables()) > maxTablesHash:
			return base.Refuse(kafka.InvalidRequest, "%s: a hash of tables of %d bytes, at most %d", about, len(r.GetTables()), maxTablesHash)
		case len(r.GetExternalId()) > maxExternalID:
			return base.Refuse(kafka.InvalidRequest, "%s: an external id of %d bytes, at most %d", about, len(r.GetExternalId()), maxExternalID)
		}
	}
	return base.Status{}
}

func isShareRoleName(role string, rules uint32) bool {
	if role == controlpb.AccessTable {
		return rules >= base.TableRules
	}
	return role == controlpb.RoleProduce || role == controlpb.RoleFetch || role == controlpb.RoleJobs
}

var clientID = regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)

// isCloudIdentity reports whether name looks like a Google service account or an Azure application.
func isCloudIdentity(name string) bool {
	ofGoogle := strings.HasSuffix(name, ".gserviceaccount.com") && strings.Contains(name, "@")
	return ofGoogle || clientID.MatchString(name)
}

// isRole reports whether name looks like an AWS role, or like an identity of Google or Azure.
func isRole(name string) bool {
	if len(name) > base.MaxIdentity {
		return false
	}
	ofAWS := strings.HasPrefix(name, "arn:") && strings.Contains(name, ":role/")
	return ofAWS || isCloudIdentity(name)
}

// removeShare removes a share. No topic, grant or binding may refer to it.
func (s *State) removeShare(name string) base.Status {
	sh, ok := s.config.shares.Get(name)
	if !ok {
		return s.config.noShare("remove share", name)
	}
	if why := s.guardShareRemoval(name); why.Code != 0 {
		return why
	}
	if name == topic.DefaultShare {
		return base.Refuse(kafka.PolicyViolation, "share %q cannot be removed: the control plane creates it at every start", name)
	}
	var used mentions
	for t := range s.rest.Topics() {
		if t.Share == name {
			used.add("topic", t.Name)
		}
	}
	s.config.grants.Scan(func(_ string, g *grant) bool {
		if g.pb.GetShare() == name && g.pb.GetCopyOf() == "" {
			used.add("grant", g.name())
		}
		return true
	})
	s.config.bindings.Scan(func(_ string, b *Binding) bool {
		listsShare := len(b.pb.GetShares()) > 0 && b.Covers(name)
		if listsShare || hasName(b.pb.GetOwn(), name) {
			used.add("binding", b.pb.GetName())
		}
		return true
	})
	if used.n > 0 {
		return base.Refuse(kafka.PolicyViolation, "share %q is still used by %s", name, &used)
	}
	s.emptyShare(name)
	s.config.shares.Delete(name)
	s.encryption.shares.Delete(name)
	s.pair.forgetShare(name)
	s.effects.DropTopicsOf(name)
	s.forgetShare(name)
	if s.rules() >= base.ConsentRules {
		s.endShare(name)
	}
	s.effects.DropTasksOf(sh.NameID)
	return base.Status{}
}

func (ac *accessConfig) noShare(about, name string) base.Status {
	some := mentions{}
	ac.shares.Scan(func(name string, _ Share) bool {
		some.add("", name)
		return some.n < few
	})
	some.n = ac.shares.Len()
	return base.Refuse(kafka.ResourceNotFound, "%s: there is no share %.80q (there are: %s)", about, name, &some)
}

// SharesFor returns the shares that an agent's group may use now. Each share lists only that group's IAM roles.
func (s *State) SharesFor(who Caller) []*controlpb.Share {
	var out []*controlpb.Share
	pr, d := s.resolveCaller(&who)
	if !d.Allowed {
		return nil
	}
	for _, name := range s.config.grantedShares(&pr) {
		sh, ok := s.config.shares.Get(name)
		if !ok {
			continue
		}
		mine := s.withRoles(sh.PB, nil)
		for _, r := range sh.PB.GetRoles() {
			if r.GetGroup() == who.Group && r.GetRole() != controlpb.AccessTable {
				mine.Roles = append(mine.Roles, r)
			}
		}
		out = append(out, mine)
	}
	return out
}

// withRoles returns a copy of a share for an answer, with its second bucket and only the given roles.
func (s *Reader) withRoles(sh *controlpb.Share, roles []*controlpb.ShareRole) *controlpb.Share {
	out := shareAt(sh, placeOf(sh))
	out.Roles, out.Standby = roles, standbyIn(s.pair.pb, sh)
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
	if granted(topic.DefaultShare) { // the default share may need no grant while the cluster has no bindings
		names = append(names, topic.DefaultShare)
	}
	slices.Sort(names)
	return names
}

// HasShare reports whether a share exists.
func (s *Reader) HasShare(name string) bool { _, ok := s.config.shares.Get(name); return ok }

// EachShare calls f for every share, sorted by name, until f returns false.
func (s *Reader) EachShare(f func(name, bucket string) bool) {
	s.config.shares.Scan(func(name string, sh Share) bool { return f(name, sh.PB.GetBucket()) })
}

// BucketOf returns the bucket of the named share, and the buckets of all other shares.
func (s *Reader) BucketOf(name string) (bucket string, others []string) {
	s.config.shares.Scan(func(other string, sh Share) bool {
		if other == name {
			bucket = sh.PB.GetBucket()
		} else {
			others = append(others, sh.PB.GetBucket())
		}
		return true
	})
	return bucket, others
}

// MoveShare points a share to a bucket into which its objects were copied. If Terraform manages the share, the stored copy of Terraform's
// definition changes too, because a mismatch would block every later change of the share. The share keeps its KMS key and account: without
// them, agents would write with less protection.
func (s *State) MoveShare(name, bucket string) bool {
	sh, ok := s.config.shares.Get(name)
	if !ok {
		return false
	}
	moved := func(x *controlpb.Share) *controlpb.Share {
		x = proto.CloneOf(x)
		if u, err := url.Parse(bucket); err == nil && x.GetRegion() != "" {
			x.Region = cmp.Or(u.Query().Get("region"), x.GetRegion())
		}
		x.Bucket = bucket
		return x
	}
	sh.PB = moved(sh.PB)
	s.config.shares.Set(name, sh)
	if entry, owned := s.file.shares.Get(name); owned {
		s.file.shares.Set(name, moved(entry))
	}
	return true
}

// NoteTask stores the results of a worker's task in an existing share: whether its prefix has the claim, and when it was last swept.
func (s *State) NoteTask(name string, marked bool, swept int64) {
	sh, _ := s.config.shares.Get(name)
	sh.Marked, sh.Swept = marked, swept
	s.config.shares.Set(name, sh)
}
