package access

import (
	"slices"

	"github.com/tidwall/btree"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/base"
)

// accessFile says what Terraform owns: the entries of the file of isthmus control --access. The other files that begin with access_file
// apply a file, guard its objects, and remember what people have taken away from them.
//
// An object is what its entry says, less what is withheld. Everything here is empty until the first file.
type accessFile struct {
	hash   string
	issued int64
	faults []string // about entries of the file that were refused. Such an entry stays as it was, unless that allows more

	// By name; the values are immutable.
	shares   btree.Map[string, *controlpb.Share]
	groups   btree.Map[string, *controlpb.AgentGroup]
	grants   btree.Map[string, *controlpb.Grant]
	bindings btree.Map[string, *controlpb.Binding]

	// withheld has what people have taken away; see access_file_withheld.go. It outlives the entries, because a later file may name them
	// again. Only what a file has named gets a key, so nobody but Terraform can make it grow.
	withheld btree.Map[string, int64]
	// left has "share NAME" and "group NAME" for what a file has dropped while it was in use. Commands own these again.
	left btree.Set[string]
}

// AccessFile returns the hash and the time of the last access file that was applied, and why entries of it were refused. Without such a
// file, the hash is empty.
func (s *Reader) AccessFile() (hash string, issued int64, faults []string) {
	return s.file.hash, s.file.issued, s.file.faults
}

// names reports whether any entry refers to a group.
func (f *accessFile) names(group string) bool {
	if _, described := f.groups.Get(group); described {
		return true
	}
	if group == "" {
		return false
	}
	return base.AnyWith(&f.grants, "", func(g *controlpb.Grant) bool { return g.GetGroup() == group }) ||
		base.AnyWith(&f.bindings, "", func(b *controlpb.Binding) bool { return slices.Contains(groupsOfBinding(b), group) }) ||
		base.AnyWith(&f.shares, "", func(sh *controlpb.Share) bool { return slices.Contains(groupsOfShare(sh), group) })
}

func groupsOfBinding(b *controlpb.Binding) []string {
	if b.GetGroup() != "" {
		return []string{b.GetGroup()}
	}
	return b.GetMember()
}

func groupsOfShare(sh *controlpb.Share) (groups []string) {
	for _, r := range sh.GetRoles() {
		groups = append(groups, r.GetGroup())
	}
	return groups
}

// seenBy returns the entries that a person sees, or nil before the first file. It calls visited as paced.Read describes.
func (f *accessFile) seenBy(r Rights, visited func(int)) *controlpb.AccessFile {
	if f.hash == "" {
		return nil
	}
	seen := &controlpb.AccessFile{
		Shares: slices.DeleteFunc(f.shares.Values(), func(sh *controlpb.Share) bool { return !r.SeesShare(sh.GetName()) }),
		Grants: slices.DeleteFunc(f.grants.Values(), func(g *controlpb.Grant) bool { return !r.SeesShare(g.GetShare()) }),
	}
	if r.SeesAll() {
		seen.Hash, seen.Issued, seen.Groups, seen.Bindings = f.hash, f.issued, f.groups.Values(), f.bindings.Values()
	}
	visited(f.shares.Len() + f.grants.Len())
	return seen
}

// ForgetGroup keeps what is withheld. That gives a later group nothing, and a revocation must outlast a file that drops the group.
func (f *accessFile) ForgetGroup(name string) { f.left.Delete("group " + name) }

// Since, Snapshot and Read implement base.Part.
func (*accessFile) Since() uint64 { return 17 }

func (f *accessFile) Snapshot() func(*base.Encoder) {
	hash, issued, faults, left, withheld := f.hash, f.issued, f.faults, f.left.Keys(), f.withheld.Copy()
	shares, groups, grants, bindings := f.shares.Copy(), f.groups.Copy(), f.grants.Copy(), f.bindings.Copy()
	return func(e *base.Encoder) {
		e.String(hash)
		e.Int(issued)
		e.Strings(faults)
		e.Strings(left)
		base.WriteMessages(e, shares, e.String)
		base.WriteMessages(e, groups, e.String)
		base.WriteMessages(e, grants, e.String)
		base.WriteMessages(e, bindings, e.String)
		keys, ends := withheld.KeyValues()
		e.Strings(keys)
		for _, end := range ends {
			e.Int(end)
		}
	}
}

func (f *accessFile) Read(d *base.Decoder) {
	f.hash, f.issued, f.faults = d.String("hash of the access file"), d.Int(), d.Strings("faults of the access file")
	for _, object := range d.Strings("objects that the access file has left") {
		f.left.Insert(object)
	}
	name := func() string { return d.String("entry of the access file") }
	base.ReadMessages(d, &f.shares, name)
	base.ReadMessages(d, &f.groups, name)
	base.ReadMessages(d, &f.grants, name)
	base.ReadMessages(d, &f.bindings, name)
	for _, key := range d.Strings("withheld access") {
		f.withheld.Set(key, d.Int())
	}
}
