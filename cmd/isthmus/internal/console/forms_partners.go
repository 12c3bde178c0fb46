package console

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// chosenPartner adds the group that the address names, for a command whose plan the person confirms.
func (v *visit) chosenPartner(f *form, command ...string) (partnerRow, bool) {
	f.group = f.add(field{Kind: fixedField, Name: "group", Needed: "GROUP"}).Value
	f.Planned, f.Button, f.words, f.Back = true, "Preview the change", command, "/access"
	if !v.needsOwner(f, "") {
		return partnerRow{}, false
	}
	r, found := v.termsOf(f.group)
	if f.guest = r.Guest != ""; !found {
		f.refusal = v.missing("partner", f.group)
	}
	return r, found
}

// partnerTopicForm adds a topic, or sets its whole filter.
func (v *visit) partnerTopicForm(f *form) {
	r, ok := v.chosenPartner(f, "invite", "create")
	if !ok {
		return
	}
	name := strings.TrimSpace(f.values.Get("topic"))
	m, copied := v.copyFor(r, name, strings.TrimSpace(f.values.Get("mirror-share")))
	if copied && grants.ParseAccess(cmp.Or(f.values.Get("access"), fetch)) == fetch {
		v.refilterFields(f, m)
	} else {
		v.newTopicFields(f, r, name)
	}
	f.printRole()
}

// copyFor returns the partner's mirror that the command would change. name is that of the mirror or of its source. share may be empty.
func (v *visit) copyFor(r partnerRow, name, share string) (best mirrortext.Mirror, found bool) {
	rank := func(m mirrortext.Mirror) int {
		return slices.Index([]bool{m.Topic == name, m.Share == share, m.Share == mirrortext.ShareFor(r.Group), true}, true)
	}
	for _, m := range v.cluster.Mirrors {
		if m.SourceShare == "" || m.State == mirrortext.Promoted || (m.Source != name && m.Topic != name) || (found && rank(m) >= rank(best)) {
			continue
		}
		if slices.ContainsFunc(r.terms, func(x termRow) bool {
			return x.Grant.Access == fetch && x.Grant.Share == m.Share && reach.Covers(x.Grant, m.Topic)
		}) {
			best, found = m, true
		}
	}
	return best, found
}

// startsFrom notes which mirror and filter a page has shown. A request that comes from no page says the whole filter, as a command does.
func (v *visit) startsFrom(f *form, present string, args func(string) []string) {
	if v.r.Method == http.MethodPost && !f.values.Has("was") {
		f.values.Set("was", present)
	}
	f.term(field{Name: "was", args: args}, present)
}

func (v *visit) newTopicFields(f *form, r partnerRow, name string) {
	t, _ := v.cluster.topic(name)
	if !v.needsOwner(f, t.Share) {
		return
	}
	f.Title, f.Notes = "Add a topic for "+short(r.Group), []string{"Its other topics stay as they are."}
	has := map[string]bool{}
	for _, x := range r.terms {
		has[x.Name] = has[x.Name] || (x.Grant.Access == fetch && !x.Ended)
	}
	if name != "" && has[name] && f.values.Get("filter") != "" {
		f.Title = fmt.Sprintf("Filter %s for %s", short(name), short(r.Group))
		f.Notes = []string{"It then reads a filtered copy, and loses its access to the topic itself."}
	}
	var others []string
	for _, t := range v.cluster.TopicList {
		if _, isMirror := v.cluster.Reach().Mirror(t.Name); v.rights.Decides(t.Share) && !has[t.Name] && !isMirror {
			others = append(others, t.Name)
		}
	}
	f.add(field{Name: "topic", Label: "Topic", flag: "topic", Needed: "TOPIC", Suggest: suggestions(others)})
	v.startsFrom(f, "none", func(string) []string { return nil })
	f.access()
	v.offerMirror(f, name, true)
	f.until("", "", untilHint+" Leave it empty for the earliest expiry of its other topics.")
}

// refilterFields starts from the present filter. Only a tick at “Keep whole records” without a condition removes it, and the partner
// keeps its copy even then, so that its clients need no other topic name.
func (v *visit) refilterFields(f *form, m mirrortext.Mirror) {
	if !v.needsOwner(f, m.SourceShare) || !v.needsOwner(f, m.Share) || !f.fits(m.Filter) {
		return
	}
	f.Title = fmt.Sprintf("The filter of %s for %s", short(m.Source), short(f.group))
	f.Notes = []string{
		"What passes now: " + printable.Line(m.Filter.String()) + ".",
		filterChangeNote,
	}
	if m.Filter != nil && m.Filter.Older == mirrortext.OlderPresent {
		f.Notes = append(f.Notes, "To copy the older records again with this filter, send the form as it is.")
	}
	f.values.Set("topic", m.Source)
	f.add(field{Kind: fixedField, Name: "topic", flag: "topic"})
	v.startsFrom(f, sumOf(fmt.Sprintf("%q %q", m.Topic, *cmp.Or(m.Filter, &mirrortext.Filter{}))), func(string) []string {
		switch was := cmp.Or(m.Filter, &mirrortext.Filter{}); {
		case f.Filter.passesAll():
			return []string{"--mirror", "--widen-filters"}
		case len(was.Where) > 0 && len(f.Filter.where) == 0, len(was.Keep)+len(was.Hash) > 0 && f.Filter.Whole:
			return []string{"--widen-filters"} // the form has started from the present filter, so nothing was forgotten
		}
		return nil
	})
	if f.values.Get("was") == "none" { // the person has sent the form for a new topic
		f.whyOutdated = fmt.Sprintf("nothing was changed: %s gets %s already, as the copy %s. You can change its filter below", short(f.group), short(m.Source), short(m.Topic))
	}
	if f.outdated { // also at first
		f.values.Del("mirror-share")
	}
	v.editFilter(f, m.Source, m.Filter)
	v.offerLosses(f, m.Topic)
	f.add(field{
		Name: "mirror-share", Label: "Share of the mirror", flag: "mirror-share", Default: classIf(m.Share != mirrortext.ShareFor(f.group), m.Share),
		Hint: "Name another share only if other groups read " + short(m.Topic) + " too.",
	})
	f.until("", "", untilHint+" Leave it empty to keep the expiry.")
}

// onlyReader returns the partner for which a mirror exists, or "" if others depend on it too.
func (v *visit) onlyReader(m mirrortext.Mirror) string {
	readers := v.cluster.Reach().Dependents(m.Share, m.Topic)
	if _, copies := mirrortext.Around(v.cluster.Mirrors, m.Topic); m.SourceShare == "" || len(readers) != 1 || len(copies) > 0 {
		return ""
	}
	r, _ := v.termsOf(readers[0])
	reads := func(x termRow) bool {
		return x.IsCopy() && x.Mirror.Topic == m.Topic && x.Grant.Access == fetch && !x.Ended
	}
	return classIf(slices.ContainsFunc(r.terms, reads), r.Group)
}

func (v *visit) partnerRenewForm(f *form) {
	r, ok := v.chosenPartner(f, "invite", "create")
	if ok && len(r.terms) == 0 { // as after a revocation
		f.refusal = &page{Template: "problem", Title: "There is nothing to renew for " + short(r.Group), Status: http.StatusUnprocessableEntity, Still: true, Data: problem{
			Text: "Nothing was changed: it " + classIf(!r.Revoked.IsZero(), "was ") + r.State + classIf(r.Revoked.IsZero() && !v.rights.SeesAll(), " that you can see") + ".",
		}}
		return
	}
	if !ok || !v.needs(f, v.decidesSome(r), "admin, or own for a share in which the partner has a grant") {
		return
	}
	f.Title, f.Notes = "Renew "+short(r.Group), []string{"This sets the expiry of its topics. If one has expired before the others, renew or remove that first."}
	if name := f.add(field{Kind: fixedField, Name: "topic", flag: "topic"}).Value; name != "" {
		access := grants.ParseAccess(cmp.Or(f.add(field{Kind: fixedField, Name: "access", args: accessArgs}).Value, fetch))
		if !r.has(name, access) { // the command would add it
			f.refusal = v.missing("topic", name)
		}
		f.Title, f.Notes = fmt.Sprintf("Renew %s for %s", short(name), short(r.Group)), []string{"Its filter and the other topics stay as they are."}
	}
	f.Partner = new(r.showing(partRows))
	f.until("90d", "WHEN", "A duration from now such as 30d, a day such as 2027-03-20, or never.")
	f.printRole()
}

// has reports whether a grant names a topic. Only for reading does a source's name stand for the partner's mirror.
func (r partnerRow) has(name, access string) bool {
	return slices.ContainsFunc(r.terms, func(x termRow) bool {
		named := x.Grant.Topic == name || (x.Name == name && access == fetch)
		return named && namesTopic(x.Grant) && x.Grant.Access == access
	})
}

func (v *visit) partnerRemoveForm(f *form) {
	r, ok := v.chosenPartner(f, "revoke")
	if !ok {
		return
	}
	what, share := "topic", f.values.Get("share")
	if share != "" && f.values.Get("topic") == "" {
		what = "share"
	}
	name := f.add(field{Kind: fixedField, Name: what, flag: what, Needed: strings.ToUpper(what)}).Value
	if what == "topic" {
		t, _ := v.cluster.topic(name)
		share = t.Share
	}
	access := grants.ParseAccess(f.add(field{Kind: fixedField, Name: "access", args: accessArgs}).Value)
	if i := slices.IndexFunc(r.terms, func(x termRow) bool { return what == "topic" && x.Name == name }); i >= 0 {
		share = r.terms[i].Grant.Share
	}
	if v.needsOwner(f, share) {
		f.Title, f.Danger = fmt.Sprintf("Remove the %s %s from %s", what, short(name), short(r.Group)), true
		f.Notes = []string{"The partner loses this access at once, and its own copy of the records is deleted for good. Its other topics stay."}
		if access != "" {
			f.Notes = []string{fmt.Sprintf("The partner can no longer %s it. Its other access stays, and a copy that it no longer needs is deleted for good.",
				words.ShortVerb(access))}
		}
		f.warnOfRoles()
		f.confirm(what, name)
	}
}

// revokeForm has no plan, because a revocation must work when planning fails.
func (v *visit) revokeForm(f *form) {
	if !v.needs(f, v.rights.Admin, "admin") {
		return
	}
	if r, ok := v.chosenPartner(f, "revoke"); ok {
		f.Title, f.Button, f.Danger, f.Planned = "Revoke "+short(r.Group), "Revoke", true, false
		f.Notes = []string{"The cluster refuses its agents and its members at once. Its copies stay, and an admin can undo this on the command line."}
		if f.guest {
			f.Notes = []string{"Its passwords stop working at once. An admin can undo this on the command line, and then they work again.", guestsCost}
		}
		f.Partner = new(r.showing(partRows))
		f.warnOfRoles()
		f.confirm("group", r.Group)
	}
}

func (f *form) warnOfRoles() {
	if play.Current() == nil {
		f.Warnings = append(f.Warnings, "The console has no cloud credentials, so it closes no role at the bucket. If one stays open, the result shows the command that closes it.")
	}
}

// partnerFormFor returns the link to the form that runs an advised command, if that command changes a partner's terms.
func (v *visit) partnerFormFor(group, command, back string) (choice, bool) {
	values, pairs := map[string]string{}, []string{"group", group, "back", back}
	if share, found := strings.CutPrefix(command, "isthmus revoke "+group+" --share "); found && !strings.ContainsAny(share, " '") {
		return choice{Label: "Remove the share " + short(share), Link: link("/do/partner-remove", append(pairs, "share", share)...)}, true
	}
	command, widens := strings.CutSuffix(command, " --widen-filters")
	_, flags, found := strings.Cut(command, "isthmus invite create "+group+" --")
	if !found {
		return choice{}, false
	}
	for flag := range strings.SplitSeq(flags, " --") {
		name, value, _ := strings.Cut(flag, " ")
		if !slices.Contains([]string{"topic", "access", "until", "mirror"}, name) || values[name] != "" || strings.ContainsAny(value, " '") {
			return choice{}, false
		}
		values[name] = cmp.Or(value, "on")
		pairs = append(pairs, name, values[name])
	}
	r, _ := v.termsOf(group)
	switch {
	case widens:
		return choice{Label: "Change the filter", Link: link("/do/partner-topic", pairs...)}, true
	case values["mirror"] != "":
		return choice{Label: "Give " + group + " a copy", Link: link("/do/partner-topic", pairs...)}, true
	case values["topic"] == "" || r.has(values["topic"], grants.ParseAccess(cmp.Or(values["access"], fetch))):
		return choice{Label: "Renew its access", Link: link("/do/partner-renew", pairs...)}, true
	}
	return choice{Label: "Let " + group + " in", Link: link("/do/partner-topic", pairs...)}, true
}
