package clusterfile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// beyondAccess names what the file has beside the access config: shares, groups, grants and bindings.
func (f *File) beyondAccess() []string {
	others := slices.DeleteFunc(f.Sections(), func(name string) bool {
		return slices.Contains([]string{"shares", "groups", "grants", "bindings"}, name)
	})
	if slices.ContainsFunc(f.Shares, func(s Share) bool { return s.Listing != Listing{} }) {
		others = append(others, "descriptions")
	}
	if slices.ContainsFunc(f.Groups, func(g Group) bool { return g.Account != nil }) {
		others = append(others, "accounts")
	}
	return others
}

// ParseAccess reads the file of isthmus control --access. It leaves the hash empty.
func ParseAccess(text []byte, cluster string) (*controlpb.AccessFile, error) {
	f, faults := &File{}, &Faults{}
	(&decoder{source: &Source{Path: "access.yaml"}, faults: faults, left: len(text) + aliasedValues}).file(text, f)
	if err := faults.Err(); err != nil {
		return nil, err
	}
	faults.Add(cmp.Or(f.Warnings...)) // nobody reads a warning here
	issued, err := time.Parse(time.RFC3339, strings.ToUpper(strings.TrimSpace(f.Issued)))
	if err != nil {
		faults.Add(fmt.Errorf("issued is %.80q: write a time such as 2027-01-31T12:00:00Z", f.Issued))
	}
	if others := f.beyondAccess(); len(others) > 0 {
		faults.Add(fmt.Errorf("it also has %s: use isthmus apply for those", strings.Join(others, ", ")))
	}
	file, seen := &controlpb.AccessFile{Issued: issued.UnixMilli()}, map[string]bool{}
	once := func(at Place, object string) {
		if seen[object] {
			faults.Add(at.Faultf("name", "the file has the %s twice", object))
		}
		seen[object] = true
	}
	for _, s := range f.Shares {
		once(s.Place, "share "+s.Name)
		file.Shares = append(file.Shares, s.Share().Put().GetPutShare())
	}
	for _, g := range f.Groups {
		if once(g.Place, "group "+g.Name); g.Quota != (groupQuota{}) || g.Budgets != nil || len(g.Zones)+len(g.TopicPrefixes)+len(g.Note) > 0 {
			faults.Add(g.Faultf("", "here a group has only a name and roles: set the rest with isthmus group alter"))
		}
		file.Groups = append(file.Groups, &controlpb.AgentGroup{Name: g.Name, Roles: g.Roles})
	}
	for _, g := range f.Grants {
		if once(g.Place, "grant "+g.Name); g.Until.After > 0 {
			faults.Add(g.Faultf("until", "write a date, because each new file would start a duration again"))
		}
		if !g.Waits && g.CopyOf == "" {
			file.Grants = append(file.Grants, g.Grant().Put().GetPutGrant())
		}
	}
	for _, b := range f.Bindings {
		once(b.Place, "binding "+b.Name)
		faults.Add(b.CheckCluster(cluster))
		file.Bindings = append(file.Bindings, b.Binding().Put().GetPutBinding())
	}
	if err := faults.Err(); err != nil {
		return nil, err
	}
	return file, nil
}
