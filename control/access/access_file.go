package access

import (
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
)

// accessFile holds the shares, groups, grants and bindings that Terraform owns. They are the entries of the access file, which isthmus
// control --access reads. The other files named access_file*.go apply the access file, guard its objects, and record what people have taken
// away from those objects.
//
// Each object equals its entry, minus the access that people have taken away. All fields are empty until the first file is applied.
type accessFile struct {
	hash   string
	issued int64
	// faults says why entries of the access file were refused. A refused entry's old version stays, unless it allows more than the new one.
	faults []string

	// The entries of the access file, by name. The values are immutable.
	shares   cow.Map[string, *controlpb.Share]
	groups   cow.Map[string, *controlpb.AgentGroup]
	grants   cow.Map[string, *controlpb.Grant]
	bindings cow.Map[string, *controlpb.Binding]

	// withheld records the access that people have taken away from entries of the access file; see access_file_withheld.go. A key stays when
	// its entry is dropped, because a later file may have the entry again. Only access that a file has named gets a key, so only Terraform can
	// make the map grow.
	withheld cow.Map[string, int64]
	// left has "share NAME" or "group NAME" for each share or group that a file dropped while it was in use. Terraform no longer owns them.
	left cow.Map[string, struct{}]
}

// AccessFile returns the hash and the time of the last access file that was applied, and why entries of it were refused. Without such a
// file, the hash is empty.
func (s *Reader) AccessFile() (hash string, issued int64, faults []string) {
	return s.file.hash, s.file.issued, s.file.faults
}

// names reports whether any entry of the access file refers to a group.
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

// seenBy returns the access file's entries that a person may see, or nil if no file was applied. It calls visited with counts of the items
// that it reads. visited may pause it, so that the state can change (see paced.Read).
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

// ForgetGroup keeps the record of access that people have taken away from the group. That record gives a later group with the same name
// nothing, and a revocation must outlast an access file that drops the group.
func (f *accessFile) ForgetGroup(name string) { f.left.Delete("group " + name) }

// Since, Snapshot and Read implement base.Part, by which this data is written to snapshots and read from them.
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
		keys, ends := withheld.Keys(), withheld.Values()
		e.Strings(keys)
		for _, end := range ends {
			e.Int(end)
		}
	}
}

func (f *accessFile) Read(d *base.Decoder) {
	f.hash, f.issued, f.faults = d.String("hash of the access file"), d.Int(), d.Strings("faults of the access file")
	for _, object := range d.Strings("objects that the access file has left") {
		f.left.Set(object, struct{}{})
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
