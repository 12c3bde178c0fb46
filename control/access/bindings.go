package access

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// Binding maps an authenticated identity to a group, roles and shares. Bindings are immutable; a change
// replaces the binding.
type Binding struct {
	pb     *controlpb.Binding
	joined bool // made for a join token, not by an operator
	use    certificateUse
}

// Covers reports whether the binding allows a share. The group's grants must allow it too.
func (b *Binding) Covers(share string) bool {
	_, listed := slices.BinarySearch(b.pb.GetShares(), share) // normalBinding has sorted the shares
	return listed || len(b.pb.GetShares()) == 0
}

// Limits of the fields of a binding. They apply in addition to the cluster's Limits.
const (
	maxPrefixes = 64
	maxPrefix   = 256 // bytes
)

// Authentication methods.
const (
	MethodSigV4  = "aws-sigv4"
	MethodOIDC   = "aws-oidc"
	MethodGoogle = "google-oidc"
	MethodAzure  = "azure-oidc"
	MethodMTLS   = "mtls"
	MethodSSO    = "sso" // people who sign on to the console of a control node
)

// putBinding creates or replaces a binding. It ends the sessions that the new binding would not allow, so
// their agents have to log in again. Other changes take effect with the next call.
func (s *State) putBinding(in *controlpb.Binding, key []byte) base.Status {
	b := normalBinding(in)
	if why := s.config.checkBinding(b, s.rules(), s.limits.MaxNames); why.Code != 0 {
		return why
	}
	if why := cmp.Or(s.guardBinding(b), s.checkBindsNobodyRevoked(b), s.onlyReads(b.GetGroup(), !b.GetAdmin())); why.Code != 0 {
		return why
	}
	if why := s.checkAccountOf(b); why.Code != 0 { // a group's cloud account is known only from version 8 of the log's rules on
		return why
	}
	have, known := s.config.bindings.Get(b.GetName())
	b.Host = s.hostOf(b)
	joined := b.GetHost() != "" && !b.GetAdmin() // so that the server's next code replaces it
	switch {
	case s.config.open() && !b.GetAdmin() && !joined:
		return base.Refuse(kafka.PolicyViolation, "binding %q: the first binding must have admin, because only admins can change anything afterwards", b.GetName())
	case known && have.pb.GetAdmin() && !b.GetAdmin() && s.config.index.admins == 1:
		return base.Refuse(kafka.PolicyViolation, "binding %q is the last one with admin: give admin to another binding first", b.GetName())
	case !known && s.config.bindings.Len() >= s.limits.MaxBindings:
		return base.OverLimit(kafka.PolicyViolation, limittext.Bindings, s.limits.MaxBindings, "there are %d bindings", s.config.bindings.Len())
	}
	if b.GetGroup() != "" {
		if _, room := s.names.Intern(b.GetGroup(), s.limits.MaxNames); !room {
			return s.names.TooMany(s.limits.MaxNames)
		}
	}
	if known {
		if why := s.config.checkNewKey(have.pb.GetGroup(), key); why.Code != 0 {
			return why
		}
	}
	s.config.setBinding(&Binding{pb: b, joined: joined})
	s.file.noteRoles(b)
	lost := false
	s.effects.EndSessionsBy("", always) // end the sessions without a binding, which only a cluster without bindings allows
	s.effects.EndSessionsBy(b.GetName(), func(x Agent) bool {
		gone := !known || x.Group != b.GetGroup() || !proto.Equal(have.pb.GetMatch(), b.GetMatch()) ||
			slices.ContainsFunc(x.Roles, func(role string) bool { return !slices.Contains(b.GetRoles(), role) })
		lost = lost || gone
		return gone
	})
	if lost && known {
		s.config.beginRotation(have.pb.GetGroup(), key)
	}
	return base.Status{}
}

// hostOf returns the host of the server whose binding b replaces or restores, or "". No request can set a host, except by a join token.
func (s *Reader) hostOf(b *controlpb.Binding) string {
	have, _ := s.Binding(b.GetName())
	revoked, _ := s.revocations.byGroup.Get(b.GetGroup())
	for _, was := range append([]*controlpb.Binding{have}, revoked.GetBindings()...) {
		if was.GetName() == b.GetName() && proto.Equal(was.GetMatch(), b.GetMatch()) {
			return was.GetHost()
		}
	}
	return ""
}

// setBinding and deleteBinding keep accessIndex and the count of operators' bindings up to date. If a binding is replaced by one for the
// same identity, the agent's certificates stay valid. So setBinding then keeps its host, and the record of the last certificate.
func (ac *accessConfig) setBinding(b *Binding) {
	if have, ok := ac.bindings.Get(b.pb.GetName()); ok && proto.Equal(have.pb.GetMatch(), b.pb.GetMatch()) {
		b.use, b.pb.Host = have.use, cmp.Or(b.pb.GetHost(), have.pb.GetHost())
	}
	ac.deleteBinding(b.pb.GetName())
	ac.bindings.Set(b.pb.GetName(), b)
	ac.index.addBinding(b)
	if !b.joined {
		ac.operatorBindings++
	}
}

func (ac *accessConfig) deleteBinding(name string) {
	b, ok := ac.bindings.Delete(name)
	if !ok {
		return
	}
	ac.index.removeBinding(b)
	if !b.joined {
		ac.operatorBindings--
	}
}

// normalBinding returns a copy of a binding whose lists are sorted and have no duplicates.
func normalBinding(in *controlpb.Binding) *controlpb.Binding {
	m := in.GetMatch()
	return &controlpb.Binding{
		Name: in.GetName(), Group: in.GetGroup(), Admin: in.GetAdmin(), MaxAgents: in.GetMaxAgents(),
		Roles: base.Sorted(in.GetRoles()), Shares: base.Sorted(in.GetShares()), IdPrefixes: base.Sorted(in.GetIdPrefixes()),
		View: in.GetView(), Own: base.Sorted(in.GetOwn()), Member: base.Sorted(in.GetMember()), Catalog: in.GetCatalog(),
		Match: &controlpb.Match{
			Method: m.GetMethod(), Arn: m.GetArn(), UniqueId: m.GetUniqueId(), Issuer: m.GetIssuer(), Subject: m.GetSubject(), Uri: m.GetUri(),
			Claim: m.GetClaim(),
		},
	}
}

func (ac *accessConfig) checkBinding(b *controlpb.Binding, rules uint32, maxNames int) base.Status {
	name := b.GetName()
	if !base.ValidName(name) {
		return base.InvalidName("binding", name)
	}
	about := fmt.Sprintf("binding %q", name)
	if why := checkMatch(about, b.GetMatch(), rules); why.Code != 0 {
		return why
	}
	if why := ac.checkRights(about, b, rules); why.Code != 0 {
		return why
	}
	switch {
	case b.GetGroup() == "" && !b.GetAdmin() && !ForPeople(b):
		return base.Refuse(kafka.InvalidRequest, "%s: it has neither a group nor admin: name the group of its agents", about)
	case b.GetGroup() == "" && len(b.GetRoles())+len(b.GetShares())+len(b.GetIdPrefixes()) > 0:
		return base.Refuse(kafka.InvalidRequest, "%s: roles, shares and id prefixes need a group: name it", about)
	case b.GetGroup() == "":
	case !base.ValidName(b.GetGroup()):
		return base.InvalidName("group", b.GetGroup())
	case len(b.GetRoles()) == 0:
		return base.Refuse(kafka.InvalidRequest, "%s: name the roles of its agents: produce, fetch or jobs", about)
	}
	switch {
	case b.GetMaxAgents() < 0:
		return base.Refuse(kafka.InvalidRequest, "%s: at most %d agents", about, b.GetMaxAgents())
	case len(b.GetShares()) > maxNames:
		return base.Refuse(kafka.InvalidRequest, "%s: %d shares exceed the limit", about, len(b.GetShares()))
	}
	if why := ac.checkRoles(about, b.GetGroup(), b.GetRoles(), rules); why.Code != 0 {
		return why
	}
	for _, share := range b.GetShares() {
		if _, ok := ac.shares.Get(share); !ok {
			return ac.noShare(about, share)
		}
	}
	return ac.checkPrefixes(about, b.GetGroup(), b.GetIdPrefixes())
}

// checkRoles checks that the roles exist and that the group may have them.
func (ac *accessConfig) checkRoles(about, group string, roles []string, rules uint32) base.Status {
	for _, role := range roles {
		if !isAgentRole(role, rules) {
			return unknownRole(about, role, rules)
		}
		if g, ok := ac.groups.Get(group); ok && len(g.GetRoles()) > 0 && !slices.Contains(g.GetRoles(), role) {
			return base.Refuse(kafka.PolicyViolation, "%s: group %q may only have the roles %s: change the group first", about, group, strings.Join(g.GetRoles(), ", "))
		}
	}
	return base.Status{}
}

// checkPrefixes checks id prefixes. Prefixes of different groups must not overlap, except AnyID.
func (ac *accessConfig) checkPrefixes(about, group string, prefixes []string) base.Status {
	if len(prefixes) > maxPrefixes {
		return base.Refuse(kafka.InvalidRequest, "%s: %d id prefixes, at most %d", about, len(prefixes), maxPrefixes)
	}
	for _, prefix := range prefixes {
		switch {
		case prefix == "":
			return base.Refuse(kafka.InvalidRequest, "%s: an id prefix is empty: write %q for every id", about, AnyID)
		case len(prefix) > maxPrefix:
			return base.Refuse(kafka.InvalidRequest, "%s: an id prefix has %d bytes, at most %d", about, len(prefix), maxPrefix)
		case prefix != AnyID && strings.Contains(prefix, "*"):
			return base.Refuse(kafka.InvalidRequest, "%s: id prefix %q: write it without *, because it is always a prefix; %q alone matches every id", about, prefix, AnyID)
		}
		if prefix == AnyID {
			continue
		}
		if theirs, holder, found := ac.index.idPrefixes.overlap(group, prefix); found {
			return base.Refuse(kafka.PolicyViolation, "%s: id prefix %q overlaps %q of %s, which belongs to group %q", about, prefix, theirs, ac.holderOf(theirs, holder), holder)
		}
	}
	return base.Status{}
}

// holderOf names the binding or join token that lets a group use a prefix of consumer group ids and transactional ids.
func (ac *accessConfig) holderOf(prefix, group string) string {
	about := "a join token"
	ac.bindings.Scan(func(name string, b *Binding) bool {
		if b.pb.GetGroup() == group && slices.Contains(b.pb.GetIdPrefixes(), prefix) {
			about = fmt.Sprintf("binding %q", name)
			return false
		}
		return true
	})
	return about
}

// checkMatch checks that a binding's match has the fields that its authentication method proves. A * is allowed only at the end of a value.
func checkMatch(about string, m *controlpb.Match, rules uint32) base.Status {
	switch {
	case m.GetMethod() == MethodSSO && rules >= base.PeopleRules:
		return checkSignOn(about, m)
	case m.GetClaim() != "":
		return base.Refuse(kafka.InvalidRequest, "%s: only method %s has a claim", about, MethodSSO)
	}
	set := map[string]string{"arn": m.GetArn(), "unique id": m.GetUniqueId(), "issuer": m.GetIssuer(), "subject": m.GetSubject(), "uri": m.GetUri()}
	var needs, may []string
	switch m.GetMethod() {
	case MethodSigV4:
		needs, may = []string{"arn"}, []string{"unique id"}
	case MethodOIDC:
		needs = []string{"issuer", "subject"}
	case MethodGoogle:
		needs, may = []string{"subject"}, []string{"unique id"}
	case MethodAzure:
		needs = []string{"issuer", "subject"}
	case MethodMTLS:
		needs = []string{"uri"}
	default:
		return base.Refuse(kafka.InvalidRequest, "%s: method %.32q is none of %s, %s, %s, %s, %s", about, m.GetMethod(), MethodSigV4, MethodOIDC, MethodGoogle, MethodAzure, MethodMTLS)
	}
	if rules < base.CloudIdentityRules && (m.GetMethod() == MethodGoogle || m.GetMethod() == MethodAzure) {
		return base.Refuse(kafka.UnsupportedVersion, "%s: method %s %s", about, m.GetMethod(), base.NeedsUpgrade)
	}
	for _, field := range []string{"arn", "unique id", "issuer", "subject", "uri"} {
		value := set[field]
		switch needed := slices.Contains(needs, field); {
		case needed && value == "":
			return base.Refuse(kafka.InvalidRequest, "%s: method %s needs the %s of the identity", about, m.GetMethod(), field)
		case !needed && value != "" && !slices.Contains(may, field):
			return base.Refuse(kafka.InvalidRequest, "%s: method %s has no %s", about, m.GetMethod(), field)
		case len(value) > base.MaxIdentity:
			return base.Refuse(kafka.InvalidRequest, "%s: its %s has %d bytes, at most %d", about, field, len(value), base.MaxIdentity)
		}
		patterned := field == "arn" || field == "subject" || field == "uri"
		star := strings.IndexByte(value, '*')
		endsPattern := patterned && star == len(value)-1
		if star >= 0 && !endsPattern {
			return base.Refuse(kafka.InvalidRequest, "%s: %s %.200q: a * is allowed only at the end of an arn, a subject or a uri", about, field, value)
		}
	}
	return checkForm(about, m)
}

// checkForm refuses patterns that match no identity, and patterns that match every identity.
func checkForm(about string, m *controlpb.Match) base.Status {
	switch m.GetMethod() {
	case MethodSigV4:
		part := strings.SplitN(m.GetArn(), ":", 6)
		isIAM := len(part) == 6 && part[0] == "arn" && strings.HasPrefix(part[1], "aws") && part[2] == "iam" && part[3] == "" && digits(part[4], 12)
		isRoleOrUser := isIAM && (strings.HasPrefix(part[5], "role/") || strings.HasPrefix(part[5], "user/"))
		if !isRoleOrUser {
			return base.Refuse(kafka.InvalidRequest, "%s: arn %.200q is not like arn:aws:iam::ACCOUNT:role/NAME or arn:aws:iam::ACCOUNT:user/NAME", about, m.GetArn())
		}
	case MethodOIDC:
		if !strings.HasPrefix(m.GetIssuer(), "https://") {
			return base.Refuse(kafka.InvalidRequest, "%s: issuer %.200q does not begin with https://", about, m.GetIssuer())
		}
		if m.GetSubject() == "*" {
			return base.Refuse(kafka.InvalidRequest, "%s: subject * matches every identity of that issuer: make it more specific", about)
		}
	case MethodGoogle:
		email := m.GetSubject()
		if name, domain, _ := strings.Cut(email, "@"); name == "" || !strings.HasSuffix(domain, ".gserviceaccount.com") || email != strings.ToLower(email) {
			return base.Refuse(kafka.InvalidRequest, "%s: subject %.200q is not like name@project.iam.gserviceaccount.com, in lower case", about, email)
		}
	case MethodAzure:
		if !isUUID(m.GetIssuer()) || !isUUID(m.GetSubject()) {
			return base.Refuse(kafka.InvalidRequest, "%s: issuer %.200q and subject %.200q are not the ids of a tenant and an object, in lower case", about, m.GetIssuer(), m.GetSubject())
		}
	case MethodMTLS:
		if rest, ok := strings.CutPrefix(m.GetUri(), "spiffe://"); !ok || len(rest) < 2 || rest[0] == '*' {
			return base.Refuse(kafka.InvalidRequest, "%s: uri %.200q is not like spiffe://TRUST-DOMAIN/PATH", about, m.GetUri())
		}
	}
	return base.Status{}
}

// isUUID reports whether s is a UUID in the form in which Azure writes ids.
func isUUID(s string) bool {
	part := strings.Split(s, "-")
	return len(s) == 36 && len(part) == 5 && len(part[0]) == 8 && len(part[1]) == 4 && len(part[2]) == 4 && len(part[3]) == 4 &&
		strings.Trim(s, "0123456789abcdef-") == ""
}

func digits(s string, n int) bool {
	return len(s) == n && strings.Trim(s, "0123456789") == ""
}

// removeBinding removes a binding and ends its sessions. It also rotates the keys that the agents of those
// sessions know.
func (s *State) removeBinding(name string, key []byte) base.Status {
	b, ok := s.config.bindings.Get(name)
	switch {
	case !ok:
		return base.Refuse(kafka.ResourceNotFound, "there is no binding %.80q", name)
	case b.pb.GetAdmin() && s.config.index.admins == 1 && s.config.operatorBindings > 1:
		return base.Refuse(kafka.PolicyViolation, "binding %q is the last one with admin, and there are others: give admin to another binding first", name)
	}
	if why := s.config.checkNewKey(b.pb.GetGroup(), key); why.Code != 0 {
		return why
	}
	s.dropBinding(b)
	s.config.beginRotation(b.pb.GetGroup(), key)
	return base.Status{}
}

func (s *State) dropBinding(b *Binding) {
	s.file.noteDeleted(b.pb.GetName())
	s.config.deleteBinding(b.pb.GetName())
	s.effects.EndSessionsBy(b.pb.GetName(), always)
}

func (s *Reader) Binding(name string) (*controlpb.Binding, bool) {
	b, ok := s.config.bindings.Get(name)
	if !ok {
		return nil, false
	}
	return b.pb, true
}

// Bindings yields all bindings, sorted by name. They are immutable.
func (s *Reader) Bindings() iter.Seq[*controlpb.Binding] {
	return func(yield func(*controlpb.Binding) bool) {
		for _, b := range base.Each(&s.config.bindings, "") {
			if !yield(b.pb) {
				return
			}
		}
	}
}

func always(Agent) bool { return true }
