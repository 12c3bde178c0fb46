package control

import (
	"math"

	"github.com/tidwall/btree"

	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/kafka/quota"
)

type aclsSnapshot struct {
	groups  *btree.Map[string, *ClientRules]
	version uint64
}

func (t *aclTable) snapshot() aclsSnapshot { return aclsSnapshot{t.groups.Copy(), t.version} }

func (x *aclsSnapshot) write(e *encoder) {
	e.uint(x.version)
	e.uint(uint64(x.groups.Len()))
	x.groups.Scan(func(group string, r *ClientRules) bool {
		e.string(group)
		r.write(e)
		return e.err == nil
	})
}

func (r *ClientRules) write(e *encoder) {
	e.uint(r.Version)
	e.uint(uint64(r.Policy.Mode))
	e.strings(r.Policy.SuperUsers())
	e.uint(uint64(len(r.Policy.ACLs())))
	for _, a := range r.Policy.ACLs() {
		e.strings([]string{a.Principal, a.Name, a.Host})
		e.raw([]byte{byte(a.Type), byte(a.Pattern), byte(a.Operation), byte(a.Permission)})
	}
	quotas := r.Quotas.Changes()
	e.uint(uint64(len(quotas)))
	for _, q := range quotas {
		e.strings([]string{q.User.Text, q.Client.Text})
		e.bool(q.User.Default)
		e.bool(q.Client.Default)
		e.uint(uint64(q.Key))
		e.uint(math.Float64bits(q.Rate))
	}
	e.uint(uint64(len(r.denials)))
	for _, d := range r.denials {
		e.strings([]string{d.Principal, d.Name, d.host})
		e.raw([]byte{byte(d.Type), byte(d.Operation)})
		e.int(d.first)
		e.int(d.last)
	}
}

func (s *State) readACLs(d *decoder) {
	s.acls.version = d.uint()
	for range d.count("groups with ACLs") {
		group, r := d.string("group"), readClientRules(d)
		if d.err != nil {
			return
		}
		s.acls.set(group, r)
	}
}

func readClientRules(d *decoder) *ClientRules {
	r := &ClientRules{Version: d.uint()}
	r.Policy.Mode = acl.Mode(d.upTo(uint64(acl.On), "mode of an authorizer"))
	supers := d.strings("super users")
	var acls []acl.ACL
	for range d.upTo(maxACLs, "ACLs") {
		var a acl.ACL
		var kinds [4]byte
		d.texts("ACL", &a.Principal, &a.Name, &a.Host)
		d.raw(kinds[:])
		a.Type, a.Pattern, a.Operation, a.Permission = acl.ResourceType(kinds[0]), acl.Pattern(kinds[1]), acl.Operation(kinds[2]), acl.Permission(kinds[3])
		acls = append(acls, a)
	}
	var quotas []quota.Change
	for range d.upTo(maxClientQuotas*uint64(quota.Keys), "client quotas") {
		var q quota.Change
		d.texts("client quota", &q.User.Text, &q.Client.Text)
		q.User.Default, q.Client.Default = d.bool(), d.bool()
		q.Key, q.Rate = quota.Key(d.upTo(uint64(quota.Keys), "kind of quota")), math.Float64frombits(d.uint())
		quotas = append(quotas, q)
	}
	for range d.upTo(acl.MaxDenials, "denials") {
		var x notedDenial
		var kinds [2]byte
		d.texts("denial", &x.Principal, &x.Name, &x.host)
		d.raw(kinds[:])
		x.Type, x.Operation, x.first, x.last = acl.ResourceType(kinds[0]), acl.Operation(kinds[1]), d.int(), d.int()
		r.denials = append(r.denials, x)
	}
	if err := checkRules(acls, supers, quotas, r.Policy.Mode); err != nil {
		d.fail("%v", err)
		return r
	}
	r.Policy, r.Quotas = r.Policy.With(acls...).WithSuperUsers(supers...), r.Quotas.With(quotas...)
	return r
}
