package console

import (
	"github.com/isthmusdata/isthmus/control"
)

func (v *visit) mirrorForm(f *form) {
	f.Title, f.Button, f.words, f.Back = "Create a mirror", "Create the mirror", []string{"mirror", "create"}, "/topics"
	f.Notes = []string{
		"A mirror is a read-only copy of a topic, in another share. Who reads it gets nothing of the source's share.",
		"This also creates what is missing: the share, and grants for the groups that copy and maintain it. The group that copies can read the source's whole share.",
	}
	from := f.add(field{Name: "from", Label: "Source", flag: "from", Needed: "TOPIC", Hint: "A topic of this cluster, or one at Kafka, such as prod/orders. A * matches anything."})
	if source, _ := v.cluster.topic(from.Value); !v.needsOwner(f, source.Share) {
		return
	}
	target := v.ownedShare()
	target.Default, target.Hint = "", "Where the mirror is stored. An admin can name a new share, such as for-acme."
	f.add(target)
	f.add(field{Name: "name", Label: "Name", Hint: "Leave it empty for TOPIC-SHARE, or for the name that it has at Kafka."})
	if v.rights.Admin {
		f.add(field{Name: "bucket", Label: "Bucket of a new share", flag: "bucket", Hint: "A URL, for another region or cloud. Leave it empty for the source's bucket."})
	}
	f.add(v.copierField("group"))
	f.printRole()
}

// copierField asks for the group that copies a mirror.
func (v *visit) copierField(flag string) field {
	x := field{Name: flag, Label: "Group that copies", flag: flag, Hint: "Leave it empty if only one group has agents with the role mirror, and it can read the source already."}
	for _, g := range v.cluster.sortedGroups() {
		if g.runs(control.RoleMirror) {
			x.Suggest = append(x.Suggest, g.Name)
		}
	}
	x.Suggest = suggestions(x.Suggest)
	return x
}

// offerMirror adds the choice to open a mirror instead of the topic's share, and returns it.
func (v *visit) offerMirror(f *form) bool {
	chosen := f.add(field{
		Kind: checkField, Name: "mirror", Label: "Open only this topic for reading, as a mirror", flag: "mirror",
		Hint: "The group reads a copy, TOPIC-for-GROUP, in the share for-GROUP. This creates both, with grants for the groups that copy and maintain them.",
	}).Value != ""
	if x := v.copierField("mirror-group"); len(x.Suggest) > 1 || chosen {
		f.add(x)
	}
	if chosen {
		f.add(field{Name: "mirror-share", Label: "Share of the mirror", flag: "mirror-share", Hint: "Leave it empty for the share for-GROUP."})
	}
	return chosen
}
