package console

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

func (v *visit) mirrorForm(f *form) {
	f.Title, f.Button, f.words, f.Back = "Create a mirror", "Create the mirror", []string{"mirror", "create"}, "/topics"
	f.Notes = []string{
		"A mirror is a read-only copy of a topic, in another share. Who reads it gets nothing of the source's share.",
		"This also creates what is missing: the share, and grants for the groups that copy and maintain it. The group that copies can read all of the source.",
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
	v.offerFilter(f, from.Value, true)
	f.printRole()
}

// copierField asks for the group that copies a mirror.
func (v *visit) copierField(flag string) field {
	x := field{Name: flag, Label: "Group that copies", flag: flag, Hint: "Leave it empty if only one group has agents with the role mirror, and it can read the source already."}
	for _, g := range v.cluster.sortedGroups() {
		if g.runs(controlpb.RoleMirror) {
			x.Suggest = append(x.Suggest, g.Name)
		}
	}
	x.Suggest = suggestions(x.Suggest)
	return x
}

// offerMirror adds the choice to open a mirror instead of the topic's share, and returns it. A filter implies a mirror.
func (v *visit) offerMirror(f *form, topic string, typed bool) bool {
	box := f.add(field{
		Kind: checkField, Name: "mirror", Label: "Open only this topic for reading, as a mirror", flag: "mirror",
		Hint: "The group reads a copy, TOPIC-for-GROUP, in the share for-GROUP. This creates both, with grants for the groups that copy and maintain them.",
	})
	if f.embedded { // Home has several forms, and no room for their schemas
		f.Full = "/do/" + f.Name + "?filter=on&" + f.values.Encode()
	} else if v.offerFilter(f, topic, typed) {
		box.Value = "on"
	}
	chosen := box.Value != ""
	if x := v.copierField("mirror-group"); len(x.Suggest) > 1 || chosen {
		f.add(x)
	}
	if chosen {
		f.add(field{Name: "mirror-share", Label: "Share of the mirror", flag: "mirror-share", Hint: "Leave it empty for the share for-GROUP."})
		f.add(field{Name: "mirror-start", Label: "Records from", flag: "mirror-start", Hint: "A date, end or beginning. Leave it empty for the latest start of its other topics."})
	}
	group := strings.TrimSpace(f.values.Get("group"))
	if slices.ContainsFunc(v.cluster.config.Revocations, func(r client.Revocation) bool { return r.Group == group }) {
		f.add(field{Kind: checkField, Name: "widen-filters", Label: "Allow more than its filters passed before the revocation", flag: "widen-filters"})
	}
	return chosen
}

// readMirror returns a mirror with its partitions, or nil.
func (v *visit) readMirror(name string) *mirrortext.Mirror {
	if self, _ := mirrortext.Around(v.cluster.Mirrors, name); self == nil {
		return nil
	}
	self, _ := mirrortext.Around(read(v, fresh, "mirror", name, func() ([]mirrortext.Mirror, error) {
		listed, err := v.source.ListMirrors(v.ctx, name)
		return mirrortext.OfAll(listed.GetMirrors()), err
	}), name)
	return self
}

func (v *visit) alterFilterForm(f *form) {
	e, ok := v.ownedTopic(f)
	if !ok {
		return
	}
	m := v.readMirror(e.Topic)
	if m == nil {
		f.refusal = v.missing("mirror", e.Topic)
		return
	}
	if !v.needsOwner(f, cmp.Or(m.SourceShare, m.Share)) {
		return
	}
	if group := v.onlyReader(*m); group != "" {
		f.Name, f.Fields = "partner-topic", nil
		f.values.Set("group", group)
		v.partnerTopicForm(f)
		f.Back = pathTo("topic", m.Topic)
		return
	}
	if !f.fits(m.Filter) {
		return
	}
	f.Title, f.Button, f.words = "The filter of "+short(m.Topic), "Change the filter", []string{"mirror", "alter"}
	f.Notes = []string{"What passes now: " + printable.Line(m.Filter.String()) + ".", filterChangeNote}
	// --remove-filter makes the other flags the whole filter. Otherwise a list without ticks would stay as it is.
	was := sumOf(fmt.Sprintf("%q", *cmp.Or(m.Filter, &mirrortext.Filter{})))
	f.term(field{Name: "was", args: func(string) []string { return []string{"--remove-filter", "--yes"} }}, was)
	v.editFilter(f, cmp.Or(classIf(m.SourceShare != "", m.Source), m.Topic), m.Filter)
	trim := f.add(field{
		Kind: checkField, Name: "trim", Label: "Delete the records that the mirror has so far", flag: "trim",
		Hint: "They are not copied again.",
	})
	f.add(field{Kind: checkField, Name: "history", Label: "Apply a wider filter to the old records too", flag: "history"})
	v.offerLosses(f, m.Topic)
	if trim.Value != "" {
		f.Filter.trims = v.records(m.Topic)
	}
}

const filterChangeNote = "With a filter that hides anything, the old records are copied again, and new ones wait until then. One that only shows more applies from now on."

// offerLosses asks for the consent that a narrower filter needs if some records can't be copied again.
func (v *visit) offerLosses(f *form, name string) {
	if self, _ := mirrortext.Around(v.cluster.Mirrors, name); self != nil && len(self.Losses) > 0 {
		f.add(field{
			Kind: checkField, Name: "delete-records", Label: "Delete records that can't be copied again", flag: "delete-records",
			Hint: "A filter that hides anything needs this, for " + short(strings.Join(self.Losses, ", ")) + ".",
		})
	}
}

// fits refuses a form for a filter that its fields can't show. The filter may be nil.
func (f *form) fits(x *mirrortext.Filter) bool {
	if x != nil && (strings.Contains(strings.Join(slices.Concat(x.Keep, x.Hash), ""), ",") || strings.Contains(strings.Join(x.Where, ""), "\n")) {
		f.refusal = &page{Template: "problem", Title: "This filter doesn't fit the form", Status: http.StatusUnprocessableEntity, Still: true, Data: problem{
			Text: "It has a comma in a name, or a condition of several lines. Change it with isthmus export and isthmus apply.",
		}}
	}
	return f.refusal == nil
}

// editFilter adds a filter that can't be switched off. A form that is new or outdated gets the present filter, which may be nil.
func (v *visit) editFilter(f *form, topic string, present *mirrortext.Filter) {
	if now := cmp.Or(present, &mirrortext.Filter{}); f.outdated {
		for _, name := range []string{"drop", "rest", "listed", "seen", "trim", "history", "delete-records"} {
			f.values.Del(name)
		}
		whole := present != nil && len(now.Keep)+len(now.Hash) == 0
		maps.Copy(f.values, url.Values{
			"keep": now.Keep, "hash": now.Hash, "where": now.Where, "format": {now.Format}, "envelope": {now.Envelope}, "whole": {classIf(whole, "on")},
		})
	}
	f.values.Set("filter", "on")
	v.offerFilter(f, topic, false)
	f.Filter.Optional = false
}
