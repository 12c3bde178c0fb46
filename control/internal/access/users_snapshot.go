package control

import (
	"slices"

	"github.com/tidwall/btree"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

type usersSnapshot struct {
	users    *btree.Map[string, *controlpb.User]
	sources  *btree.Map[string, *LoginSource]
	versions *btree.Map[string, uint32]
}

func (t *userTable) snapshot() usersSnapshot {
	return usersSnapshot{t.users.Copy(), t.sources.Copy(), t.versions.Copy()}
}

func (sn *usersSnapshot) write(e *encoder) {
	e.uint(uint64(sn.users.Len()))
	sn.users.Scan(func(_ string, u *controlpb.User) bool {
		e.strings([]string{u.GetName(), u.GetCreatedBy()})
		e.strings(u.GetGroups())
		e.int(u.GetCreated())
		e.uint(uint64(len(u.GetCredentials())))
		for _, c := range u.GetCredentials() {
			e.int(int64(c.GetMechanism()))
			e.int(int64(c.GetIterations()))
			e.bytes(c.GetSalt())
			e.bytes(c.GetCiphertext())
			e.int(c.GetChanged())
		}
		return true
	})
	e.uint(uint64(sn.sources.Len()))
	sn.sources.Scan(func(_ string, x *LoginSource) bool {
		writeLoginSource(e, x)
		return true
	})
	e.uint(uint64(sn.versions.Len()))
	sn.versions.Scan(func(group string, v uint32) bool {
		e.string(group)
		e.uint(uint64(v))
		return true
	})
}

func writeLoginSource(e *encoder, x *LoginSource) {
	e.strings(x.groups)
	e.bool(x.shared)
	e.bool(x.Rule != nil)
	if r := x.Rule; r != nil {
		e.strings([]string{r.GetName(), r.GetPattern(), r.GetUser(), r.GetLetterCase()})
		e.bool(r.GetUri())
		e.bytes(r.GetAuthorities())
		return
	}
	i := x.Issuer
	e.strings([]string{i.GetName(), i.GetUrl(), i.GetKeysUrl(), i.GetAudience(), i.GetNameClaim()})
	e.uint(uint64(len(i.GetConditions())))
	for _, c := range i.GetConditions() {
		e.string(c.GetClaim())
		e.strings(c.GetValues())
	}
}

func (s *State) readUsers(d *decoder) {
	t := &s.users
	for range d.upTo(maxUsers, "users") {
		u := &controlpb.User{}
		d.texts("user", &u.Name, &u.CreatedBy)
		u.Groups, u.Created = readLoginGroups(d), d.int()
		for range d.upTo(2, "credentials") {
			u.Credentials = append(u.Credentials, &controlpb.ScramCredential{
				Mechanism: d.int32("mechanism"), Iterations: d.int32("iterations"), Salt: d.bytes("salt"), Ciphertext: d.bytes("keys"), Changed: d.int(),
			})
		}
		if slices.ContainsFunc(u.GetGroups(), func(group string) bool { return s.UserIn(group, u.GetName()) != nil }) {
			d.fail("user %.80q twice in a group", u.GetName())
		}
		if d.err != nil {
			return
		}
		t.addUser(u)
	}
	for range d.upTo(maxSources, "certificate rules and issuers") {
		x := readLoginSource(d)
		if _, twice := t.sources.Get(x.Key); twice {
			d.fail("%.100s twice", x.Key)
		}
		if d.err != nil {
			return
		}
		t.addSource(x)
	}
	for n := d.count("versions of logins"); n > 0 && d.err == nil; n-- {
		t.versions.Set(d.string("group"), d.uint32("version of logins"))
	}
}

func readLoginGroups(d *decoder) []string {
	groups := d.strings("groups")
	if len(groups) == 0 || len(groups) > maxLoginGroups || !slices.Equal(groups, sorted(groups)) {
		d.fail("a login's groups are missing, too many or not sorted")
	}
	return groups
}

func readLoginSource(d *decoder) *LoginSource {
	groups, shared := readLoginGroups(d), d.bool()
	if d.bool() {
		r := &controlpb.CertificateRule{Groups: groups, SharedNames: shared}
		d.texts("certificate rule", &r.Name, &r.Pattern, &r.User, &r.LetterCase)
		r.Uri, r.Authorities = d.bool(), d.bytes("authorities")
		return ruleSource(r)
	}
	i := &controlpb.TokenIssuer{Groups: groups, SharedNames: shared}
	d.texts("issuer", &i.Name, &i.Url, &i.KeysUrl, &i.Audience, &i.NameClaim)
	for n := d.count("conditions"); n > 0 && d.err == nil; n-- {
		i.Conditions = append(i.Conditions, &controlpb.ClaimCondition{Claim: d.string("claim"), Values: d.strings("values")})
	}
	return issuerSource(i)
}
