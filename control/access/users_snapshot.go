package access

import (
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
)

type usersSnapshot struct {
	users    *cow.Map[string, *controlpb.User]
	sources  *cow.Map[string, *LoginSource]
	versions *cow.Map[string, uint32]
}

// Since, Snapshot and Read implement base.Part.
func (*userTable) Since() uint64 { return 11 }

func (t *userTable) Snapshot() func(*base.Encoder) {
	sn := usersSnapshot{t.users.Copy(), t.sources.Copy(), t.versions.Copy()}
	return sn.write
}

func (sn *usersSnapshot) write(e *base.Encoder) {
	e.Uint(uint64(sn.users.Len()))
	sn.users.Scan(func(_ string, u *controlpb.User) bool {
		e.Strings([]string{u.GetName(), u.GetCreatedBy()})
		e.Strings(u.GetGroups())
		e.Int(u.GetCreated())
		e.Uint(uint64(len(u.GetCredentials())))
		for _, c := range u.GetCredentials() {
			e.Int(int64(c.GetMechanism()))
			e.Int(int64(c.GetIterations()))
			e.Bytes(c.GetSalt())
			e.Bytes(c.GetCiphertext())
			e.Int(c.GetChanged())
		}
		return true
	})
	e.Uint(uint64(sn.sources.Len()))
	sn.sources.Scan(func(_ string, x *LoginSource) bool {
		writeLoginSource(e, x)
		return true
	})
	e.Uint(uint64(sn.versions.Len()))
	sn.versions.Scan(func(group string, v uint32) bool {
		e.String(group)
		e.Uint(uint64(v))
		return true
	})
}

func writeLoginSource(e *base.Encoder, x *LoginSource) {
	e.Strings(x.groups)
	e.Bool(x.shared)
	e.Bool(x.Rule != nil)
	if r := x.Rule; r != nil {
		e.Strings([]string{r.GetName(), r.GetPattern(), r.GetUser(), r.GetLetterCase()})
		e.Bool(r.GetUri())
		e.Bytes(r.GetAuthorities())
		return
	}
	i := x.Issuer
	e.Strings([]string{i.GetName(), i.GetUrl(), i.GetKeysUrl(), i.GetAudience(), i.GetNameClaim()})
	e.Uint(uint64(len(i.GetConditions())))
	for _, c := range i.GetConditions() {
		e.String(c.GetClaim())
		e.Strings(c.GetValues())
	}
}

func (t *userTable) Read(d *base.Decoder) {
	for range d.UpTo(maxUsers, "users") {
		u := &controlpb.User{}
		d.Texts("user", &u.Name, &u.CreatedBy)
		u.Groups, u.Created = readLoginGroups(d), d.Int()
		for range d.UpTo(2, "credentials") {
			u.Credentials = append(u.Credentials, &controlpb.ScramCredential{
				Mechanism: d.Int32("mechanism"), Iterations: d.Int32("iterations"), Salt: d.Bytes("salt"), Ciphertext: d.Bytes("keys"), Changed: d.Int(),
			})
		}
		if slices.ContainsFunc(u.GetGroups(), func(group string) bool { return t.in(group).users[u.GetName()] != nil }) {
			d.Fail("user %.80q twice in a group", u.GetName())
		}
		if d.Err != nil {
			return
		}
		t.addUser(u)
	}
	for range d.UpTo(maxSources, "certificate rules and issuers") {
		x := readLoginSource(d)
		if _, twice := t.sources.Get(x.Key); twice {
			d.Fail("%.100s twice", x.Key)
		}
		if d.Err != nil {
			return
		}
		t.addSource(x)
	}
	for n := d.Count("versions of logins"); n > 0 && d.Err == nil; n-- {
		t.versions.Set(d.String("group"), d.Uint32("version of logins"))
	}
}

func readLoginGroups(d *base.Decoder) []string {
	groups := d.Strings("groups")
	if len(groups) == 0 || len(groups) > maxLoginGroups || !slices.Equal(groups, base.Sorted(groups)) {
		d.Fail("a login's groups are missing, too many or not sorted")
	}
	return groups
}

func readLoginSource(d *base.Decoder) *LoginSource {
	groups, shared := readLoginGroups(d), d.Bool()
	if d.Bool() {
		r := &controlpb.CertificateRule{Groups: groups, SharedNames: shared}
		d.Texts("certificate rule", &r.Name, &r.Pattern, &r.User, &r.LetterCase)
		r.Uri, r.Authorities = d.Bool(), d.Bytes("authorities")
		return ruleSource(r)
	}
	i := &controlpb.TokenIssuer{Groups: groups, SharedNames: shared}
	d.Texts("issuer", &i.Name, &i.Url, &i.KeysUrl, &i.Audience, &i.NameClaim)
	for n := d.Count("conditions"); n > 0 && d.Err == nil; n-- {
		i.Conditions = append(i.Conditions, &controlpb.ClaimCondition{Claim: d.String("claim"), Values: d.Strings("values")})
	}
	return issuerSource(i)
}
