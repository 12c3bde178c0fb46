package reconcile

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
)

func TestStepsThatDependOnEachOtherKeepTheirOrder(t *testing.T) {
	plain := func(name string, partitions clusterfile.Count, configured bool) object {
		x := &topicObject{Name: name, Partitions: &partitions}
		if configured {
			x.Config = map[string]string{"retention.ms": "1d"}
		}
		return x
	}
	mirror := func(name, from string) object {
		return &topicObject{Name: name, Mirror: &clusterfile.Mirror{From: from}}
	}
	rule := func(name string, groups ...string) object {
		return &userRule{clusterfile.UserRule{Name: name, Groups: groups}}
	}
	person := func(name, group string) object { return &user{Name: name, Groups: []string{group}} }
	of := func(name string) object { return &subject{name: schemas.Subject{Group: "g", Name: name}} }
	base, target := world{}, world{}
	var changes []*Change
	for _, c := range []*Change{
		{wanted: of("")}, {wanted: of("s1")}, {wanted: of("s2")},
		{old: plain("grown", 1, false), wanted: plain("grown", 2, true)}, {wanted: plain("new1", 1, false)},
		{old: plain("kept", 1, false), wanted: plain("kept", 1, true)}, {wanted: plain("new2", 1, false)},
		{wanted: person("ann", "a")}, {wanted: person("ann", "b")}, {wanted: person("bob", "a")},
		{wanted: rule("r1", "a")}, {wanted: rule("r2", "a", "b")}, {wanted: rule("r3", "b")}, {wanted: rule("r4", "c")},
		{old: mirror("wider", "kept"), wanted: mirror("wider", "kept"), Widens: "yes"}, {Action: Create, wanted: mirror("first", "kept")},
		{old: mirror("narrower", "kept"), wanted: mirror("narrower", "kept")}, {Action: Create, wanted: mirror("second", "first")},
	} {
		if changes, target[c.wanted.id()] = append(changes, c), c.wanted; c.old != nil {
			base[c.old.id()] = c.old
		}
	}
	var got strings.Builder
	steps := newScript(base, target, changes).steps
	for i, x := range steps {
		if i > 0 && x.at != steps[i-1].at {
			got.WriteString("| ")
		}
		got.WriteString(strings.Fields(x.of[0].id().name)[0] + " ")
	}
	if want := "g/ | g/s1 g/s2 | new1 new2 | grown kept | grown | ann bob | ann | r1 r4 | r2 | r3 | narrower | wider first | second "; got.String() != want {
		t.Errorf("got  %s\nwant %s", &got, want)
	}
}
