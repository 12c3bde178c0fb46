package access

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// LoginSource is a certificate rule or a token issuer. It gives user names to clients that the state doesn't list. It is immutable.
type LoginSource struct {
	Rule   *controlpb.CertificateRule // exactly one of Rule and Issuer is set
	Issuer *controlpb.TokenIssuer

	// Key is the kind and name of the certificate rule or token issuer, such as "issuer aws".
	Key string
	// Prefix begins every user name that this certificate rule or token issuer gives to a client.
	Prefix string
	// Stamp is a hash of the settings that authenticate a client and form its user name. When it changes, logins are checked again.
	Stamp [8]byte

	groups []string
	shared bool
}

const ruleKind, issuerKind = "certificate rule ", "issuer "

func ruleSource(r *controlpb.CertificateRule) *LoginSource {
	prefix, _, _ := strings.Cut(r.GetUser(), "$")
	return &LoginSource{
		Rule: r, Key: ruleKind + r.GetName(), Prefix: InCase(r.GetLetterCase(), prefix), groups: r.GetGroups(), shared: r.GetSharedNames(),
		Stamp: stamp(r.GetPattern(), r.GetUser(), fmt.Sprint(r.GetUri()), string(r.GetAuthorities()), r.GetLetterCase()),
	}
}

func issuerSource(i *controlpb.TokenIssuer) *LoginSource {
	x := &LoginSource{Issuer: i, Key: issuerKind + i.GetName(), groups: i.GetGroups(), shared: i.GetSharedNames()}
	if !x.shared {
		x.Prefix = i.GetName() + ":"
	}
	texts := []string{i.GetUrl(), i.GetKeysUrl(), i.GetAudience(), i.GetNameClaim(), x.Prefix}
	for _, c := range i.GetConditions() {
		texts = append(append(texts, c.GetClaim(), fmt.Sprint(len(c.GetValues()))), c.GetValues()...)
	}
	x.Stamp = stamp(texts...)
	return x
}

func stamp(texts ...string) [8]byte {
	var all []byte
	for _, text := range texts {
		all = fmt.Appendf(all, "%d:%s", len(text), text)
	}
	sum := sha256.Sum256(all)
	return [8]byte(sum[:8])
}

// InCase converts a user name to the letter case that a certificate rule asks for.
func InCase(letterCase, name string) string {
	switch letterCase {
	case "lower":
		return strings.ToLower(name)
	case "upper":
		return strings.ToUpper(name)
	}
	return name
}

func (t *userTable) addSource(x *LoginSource) {
	t.sources.Set(x.Key, x)
	t.edit(x.groups, func(g *groupLogins) {
		g.sources = append(slices.Clone(g.sources), x)
		slices.SortFunc(g.sources, func(a, b *LoginSource) int { return strings.Compare(a.Key, b.Key) })
	})
}

func (t *userTable) dropSource(x *LoginSource) {
	t.sources.Delete(x.Key)
	t.edit(x.groups, func(g *groupLogins) {
		g.sources = slices.DeleteFunc(slices.Clone(g.sources), func(other *LoginSource) bool { return other == x })
	})
}

// LoginSources returns a group's certificate rules and then its issuers, sorted by name. The caller may keep the slice, but not change it.
func (s *Reader) LoginSources(group string) []*LoginSource { return s.users.in(group).sources }

// AllLoginSources returns the certificate rules and issuers of all groups.
func (s *Reader) AllLoginSources() []*LoginSource { return s.users.sources.Values() }

// CheckLoginName returns an error if a certificate rule or issuer may not give a client this user name in a group.
//
// ACLs know only names, so each name has one owner: the password user with that name, or else the rule or issuer with the longest matching
// prefix. Only a rule or issuer with --shared-names may give a name that has another owner.
func (s *Reader) CheckLoginName(group string, x *LoginSource, name string) error {
	if err := CheckUserName(name); err != nil {
		return err
	}
	if !strings.HasPrefix(name, x.Prefix) {
		return fmt.Errorf("the names of %s begin with %q", x.Key, x.Prefix)
	}
	g, owner := s.users.in(group), ""
	if other := g.reserves(name); other != nil && len(other.Prefix) > len(x.Prefix) {
		owner = other.Key
	}
	if g.users[name] != nil {
		owner = "a user with a password"
	}
	if owner != "" && !x.shared {
		return fmt.Errorf("%s gives the name %q, which belongs to %s (--shared-names allows that)", x.Key, name, owner)
	}
	return nil
}

// reserves returns the rule or issuer with the longest prefix of a user name, or nil. Empty prefixes and --shared-names reserve nothing.
func (g groupLogins) reserves(name string) (owner *LoginSource) {
	longest := 0
	for _, x := range g.sources {
		if !x.shared && len(x.Prefix) > longest && strings.HasPrefix(name, x.Prefix) {
			owner, longest = x, len(x.Prefix)
		}
	}
	return owner
}

// maxUserName is the longest name of a user, in bytes. It has room for a certificate's subject.
const maxUserName = 512

// CheckUserName returns an error for a name that no user may have.
func CheckUserName(name string) error {
	switch {
	case name == "":
		return fmt.Errorf("a user's name must have 1 to %d bytes", maxUserName)
	case len(name) > maxUserName:
		return fmt.Errorf("the user name %.40q has %d bytes, at most %d are allowed", name, len(name), maxUserName)
	case name == "ANONYMOUS" || name == "*":
		return fmt.Errorf("no user may be called %s, because that has a meaning of its own in ACLs", name)
	case !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) || strings.TrimSpace(name) != name:
		return fmt.Errorf("the user name %q has a control character, or begins or ends with a space", name)
	}
	return nil
}
