package server

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

func TestNoStarThatCoversAHashIsStored(t *testing.T) {
	t.Parallel()
	w, ctx := newPartners(t).withMirror().withGrantFor("copy"), t.Context()
	must(t, w.op.ChangeMirror(ctx, filteredMirror("part", "hidden-source", filterOf("json", "", "tags.*", "email"))))
	for keep, hash := range map[string]string{"*": "email", "id c.*": "c.d.email", "@header.*": "@header.who"} {
		f := filterOf("json", "", keep, hash)
		wantRefusal(t, f, w.op.ChangeMirror(ctx, filteredMirror("new", "hidden-source", f)), "a * covers")
		wantRefusal(t, f, w.op.ChangeMirror(ctx, refiltered("part", f, true)), "a * covers")
	}
}

func TestTheValuesOfAListTravelOnlyToThoseWhoNeedThem(t *testing.T) {
	t.Parallel()
	w, ctx := newPartners(t).withMirror().withGrantFor("part"), t.Context()
	where, lists, err := filter.ReadFiles([]string{"id in file ids.txt"}, func(string) ([]byte, error) { return []byte("8\n7"), nil })
	must(t, err)
	with := func(keep string, lists ...*mirrorpb.List) *mirrorpb.Filter {
		return &mirrorpb.Filter{Format: "json", Where: where, Keep: []string{keep}, Lists: lists}
	}
	create := func(f *mirrorpb.Filter) error {
		return w.op.ChangeMirror(ctx, filteredMirror("part", "hidden-source", f))
	}
	wantRefusal(t, "no values", create(with("id")), "doesn't have the list")
	wantRefusal(t, "other values", create(with("id", &mirrorpb.List{Name: lists[0].GetName(), Values: "7\n9"})), "have changed")
	wantRefusal(t, "a file", create(filterOf("json", "id in file /etc/passwd", "id", "")), "only the command line")
	must(t, create(with("id", lists...)))

	agent := w.agents["hidden-export"]
	first, err := agent.PollMirrors(ctx, nil)
	must(t, err, w.op.ChangeMirror(ctx, refiltered("part", with("total"), false)))
	second, err := agent.PollMirrors(ctx, &mirrorpb.Report{Digest: first.GetDigest(), Lists: []string{lists[0].GetName()}})
	must(t, err)
	assigned := second.GetAssignments()[0].GetMirror().GetSettings().GetFilter()
	if first.GetLists()[0].GetValues() != "7\n8" || len(second.GetLists()) > 0 || assigned.GetLists()[0].GetValues() != "" {
		t.Errorf("the agent gets %v, and then %v", first, second)
	}
	for person, want := range map[string]string{"ops": "7\n8", "member": ""} {
		got, err := w.person(person).MirrorLists(ctx, "part")
		if must(t, err); filter.ValuesOf(lists[0].GetName(), got) != want {
			t.Errorf("%s gets %v", person, got)
		}
	}
	listed, err := w.op.ListMirrors(ctx, "part")
	must(t, err)
	reviews, err := controlpb.NewSharingServiceClient(w.connectAs("consultant")).Reviews(ctx, &controlpb.ReviewsRequest{Share: "hidden"})
	must(t, err)
	for _, x := range append(listed.GetMirrors(), reviews.GetReviews()[0].GetMirrors()...) {
		if got := filter.ValuesOf(lists[0].GetName(), x.GetMirror().GetSettings().GetFilter().GetLists()); got != "" {
			t.Errorf("an answer has the values: %v", x)
		}
	}
}

func TestAStarThatNothingHasReplacedIsAProblem(t *testing.T) {
	m := &mirrorpb.Mirror{Listed: 1000}
	if problems, warnings := starProblems(m, 2000), starWarnings(m, 2000); len(problems) > 0 || !strings.Contains(fmt.Sprint(warnings), "is now a list") {
		t.Errorf("with a list: %q, %q", problems, warnings)
	}
	m.ListedNothing = true
	if problems, warnings := starProblems(m, 2000), starWarnings(m, 2000); len(warnings) > 0 || !strings.Contains(fmt.Sprint(problems), "--keep") {
		t.Errorf("without one: %q, %q", problems, warnings)
	}
}

func TestAnOwnerReplacesOneFullListByAnother(t *testing.T) {
	t.Parallel()
	w, ctx := newPartners(t).withMirror().withGrantFor("part"), t.Context()
	full := func(letter string) *mirrorpb.Filter {
		list, err := filter.NewList([]byte(strings.Repeat(letter, mirroring.MaxListBytes)))
		must(t, err)
		return &mirrorpb.Filter{Format: "json", Where: []string{"id in list " + list.GetName()}, Lists: []*mirrorpb.List{list}}
	}
	must(t, w.op.PutBinding(ctx, client.Binding{Name: "both", Match: arnOf("both"), Own: []string{"hidden", "for-lab"}}))
	create, alter := filteredMirror("part", "hidden-source", full("a")), refiltered("part", full("b"), true)
	alter.GetAlter().Was = create.GetCreate().GetSettings()
	must(t, w.op.ChangeMirror(ctx, create), w.person("both").ChangeMirror(ctx, alter))
	if alter.GetAlter().GetWas().GetFilter().GetLists()[0].GetValues() == "" {
		t.Error("the client has changed its caller's request")
	}
}

// The state would say that there is no such mirror.
func TestAHugeFilterIsRefusedBeforeTheStateIsRead(t *testing.T) {
	t.Parallel()
	w := newPartners(t)
	for i, f := range []*mirrorpb.Filter{
		{Where: slices.Repeat([]string{"a=1"}, 33)},
		{Where: []string{"a=1"}, Lists: slices.Repeat([]*mirrorpb.List{{Name: "x"}}, 33)},
		{Where: []string{"a=" + strings.Repeat("1", mirroring.MaxFilterBytes)}},
	} {
		wantRefusal(t, i, w.person("own").ChangeMirror(t.Context(), refiltered("none", f, false)), "where: ")
	}
}
