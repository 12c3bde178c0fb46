package access

import (
	"math"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/kafka/quota"
)

type aclsSnapshot struct {
	groups  *cow.Map[string, *ClientRules]
	version uint64
}

// Since, Snapshot and Read implement base.Part, by which this data is written to snapshots and read from them.
func (*aclTable) Since() uint64 { return 11 }

func (t *aclTable) Snapshot() func(*base.Encoder) {
	sn := aclsSnapshot{t.groups.Copy(), t.version}
	return sn.write
}

func (x *aclsSnapshot) write(e *base.Encoder) {
	e.Uint(x.version)
	e.Uint(uint64(x.groups.Len()))
	x.groups.Scan(func(group string, r *ClientRules) bool {
		e.String(group)
		r.write(e)
		return e.Err == nil
	})
}

func (r *ClientRules) write(e *base.Encoder) {
	e.Uint(r.Version)
	e.Uint(uint64(r.Policy.Mode))
	e.Strings(r.Policy.SuperUsers())
	e.Uint(uint64(len(r.Policy.ACLs())))
	for _, a := range r.Policy.ACLs() {
		e.Strings([]string{a.Principal, a.Name, a.Host})
		e.Raw([]byte{byte(a.Type), byte(a.Pattern), byte(a.Operation), byte(a.Permission)})
	}
	quotas := r.Quotas.Changes()
	e.Uint(uint64(len(quotas)))
	for _, q := range quotas {
		e.Strings([]string{q.User.Text, q.Client.Text})
		e.Bool(q.User.Default)
		e.Bool(q.Client.Default)
		e.Uint(uint64(q.Key))
		e.Uint(math.Float64bits(q.Rate))
	}
	e.Uint(uint64(len(r.denials)))
	for _, d := range r.denials {
		e.Strings([]string{d.Principal, d.Name, d.host})
		e.Raw([]byte{byte(d.Type), byte(d.Operation)})
		e.Int(d.first)
		e.Int(d.last)
	}
}

func (t *aclTable) Read(d *base.Decoder) {
	t.version = d.Uint()
	for range d.Count("groups with ACLs") {
		group, r := d.String("group"), readClientRules(d)
		if d.Err != nil {
			return
		}
		t.set(group, r)
	}
}

func readClientRules(d *base.Decoder) *ClientRules {
	r := &ClientRules{Version: d.Uint()}
	r.Policy.Mode = acl.Mode(d.UpTo(uint64(acl.On), "mode of an authorizer"))
	supers := d.Strings("super users")
	var acls []acl.ACL
	for range d.UpTo(maxACLs, "ACLs") {
		var a acl.ACL
		var kinds [4]byte
		d.Texts("ACL", &a.Principal, &a.Name, &a.Host)
		d.Raw(kinds[:])
		a.Type, a.Pattern, a.Operation, a.Permission = acl.ResourceType(kinds[0]), acl.Pattern(kinds[1]), acl.Operation(kinds[2]), acl.Permission(kinds[3])
		acls = append(acls, a)
	}
	var quotas []quota.Change
	for range d.UpTo(maxClientQuotas*uint64(quota.Keys), "client quotas") {
		var q quota.Change
		d.Texts("client quota", &q.User.Text, &q.Client.Text)
		q.User.Default, q.Client.Default = d.Bool(), d.Bool()
		q.Key, q.Rate = quota.Key(d.UpTo(uint64(quota.Keys), "kind of quota")), math.Float64frombits(d.Uint())
		quotas = append(quotas, q)
	}
	for range d.UpTo(acl.MaxDenials, "denials") {
		var x notedDenial
		var kinds [2]byte
		d.Texts("denial", &x.Principal, &x.Name, &x.host)
		d.Raw(kinds[:])
		x.Type, x.Operation, x.first, x.last = acl.ResourceType(kinds[0]), acl.Operation(kinds[1]), d.Int(), d.Int()
		r.denials = append(r.denials, x)
	}
	if err := checkRules(acls, supers, quotas, r.Policy.Mode); err != nil {
		d.Fail("%v", err)
		return r
	}
	r.Policy, r.Quotas = r.Policy.With(acls...).WithSuperUsers(supers...), r.Quotas.With(quotas...)
	return r
}
