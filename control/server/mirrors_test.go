package server

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema"
)

func mirrorOf(name, source, share string) *controlpb.ChangeMirrorRequest {
	return &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Create{Create: &controlpb.CreateMirror{
		Topic: name, Source: source, Share: share, Settings: &mirrorpb.Settings{Group: "hidden-export", FreshnessMs: 1000},
	}}}
}

// withMirror lets the group lab read a mirror of a topic that it must not know of. The mirror's agent stops it.
func (w *partners) withMirror() *partners {
	const group = "hidden-export"
	t, ctx := w.t, w.t.Context()
	must(t,
		w.op.PutShare(ctx, client.Share{Name: "for-lab", Bucket: "mem://for-lab"}),
		w.op.PutBinding(ctx, client.Binding{Name: group, Match: arnOf(group), Group: group, Roles: []string{controlpb.RoleMirror}}),
		w.op.PutGrant(ctx, client.AccessGrant{Name: "hidden-1", Group: group, Share: "hidden", Access: "fetch"}),
		w.op.PutGrant(ctx, client.AccessGrant{Name: "hidden-2", Group: group, Share: "for-lab", Access: "produce"}),
		w.op.PutGrant(ctx, client.AccessGrant{Name: "lab-copy", Group: "lab", Share: "for-lab", Access: "fetch"}),
		w.op.ChangeMirror(ctx, mirrorOf("copy", w.agents["rival"].topic(t, "hidden-source").Name, "for-lab")),
	)
	w.agents[group] = w.member(group, group, controlpb.RoleMirror)
	work, err := w.agents[group].PollMirrors(ctx, nil)
	must(t, err)
	work, err = w.agents[group].PollMirrors(ctx, &mirrorpb.Report{Digest: work.GetDigest(), Sources: []string{"hidden-kafka"}, Mirrors: []*mirrorpb.Progress{{
		TopicId: work.GetAssignments()[0].GetMirror().GetTopicId(), Stop: "a hidden cause", Partitions: []*mirrorpb.PartitionProgress{{WantsPosition: true}},
	}}})
	if err != nil || len(work.GetAssignments())+len(work.GetPositions()) > 0 {
		t.Fatal(work, err)
	}
	return w
}

func TestReadersAndOwnersLearnThatAMirrorHasStopped(t *testing.T) {
	t.Parallel()
	w, ctx := newPartners(t).withMirror(), t.Context()
	for person, why := range map[string]string{"ops": "a hidden cause", "consultant": "a hidden cause", "member": "the owner of the share can see why"} {
		if got := warningsOf(t, w.person(person).Client); !strings.Contains(got, "mirror copy has stopped, and keeps its records: "+why) {
			t.Errorf("%s: %s", person, got)
		}
	}
	for person, want := range map[string]string{"consultant": "[[lab]]", "member": "[[]]", "own": "[]"} {
		got, err := w.person(person).ListMirrors(ctx, "copy")
		var readers [][]string
		for _, x := range got.GetMirrors() {
			readers = append(readers, x.GetReaders())
		}
		if err != nil || fmt.Sprint(readers) != want {
			t.Errorf("%s: %v %v", person, got, err)
		}
	}
	reviews, err := controlpb.NewSharingServiceClient(w.connectAs("consultant")).Reviews(ctx, &controlpb.ReviewsRequest{Share: "hidden"})
	if err != nil || !slices.Equal(reviews.GetReviews()[0].GetMirrors()[0].GetReaders(), []string{"lab"}) {
		t.Errorf("%v %v", reviews, err)
	}
	if _, err := w.agents["shop"].PollMirrors(ctx, nil); err == nil || !strings.Contains(err.Error(), "mirror role") {
		t.Error(err)
	}
	if _, err := w.op.AskSource(ctx, "hidden-export", &mirrorpb.Question{Kafka: "prod"}); err == nil || !strings.Contains(err.Error(), "--source prod=FILE") {
		t.Error(err)
	}
}

func TestAMirrorsSubjectHasTheVersionsOfItsSource(t *testing.T) {
	t.Parallel()
	w, ctx := newPartners(t).withMirror(), t.Context()
	must(t, w.op.ChangeMirror(ctx, mirrorOf("second", "hidden-source", "for-lab")))
	w.register("rival", "hidden-common", avro("Money", "cents"))
	id := w.register("rival", "hidden-source-value", around("Money", "hidden-common"))
	got, err := w.agents["lab"].ListSubjects(ctx, &controlpb.ListSubjectsRequest{Name: "second-value", Version: 1})
	if s := got.GetBundle().GetSchema(); err != nil || s.GetId() != id || s.GetReferences()[0].GetSubject() == "" || strings.Contains(got.String(), "hidden") {
		t.Errorf("%v %v", got, err)
	}
	wantCode(t, errOf(w.agents["lab"].ListSubjects(ctx, &controlpb.ListSubjectsRequest{Name: "copy-value", Version: 1})), schema.NoSubject) // it has stopped
	wantCode(t, errOf(w.op.ChangeSubject(ctx, deletion("second-value", 1, false))), schema.NotPermitted, "is a mirror")
}

func TestTheLeaderTakesALaterStartAndAnEnvelope(t *testing.T) {
	t.Parallel()
	w := newPartners(t).withMirror()
	q := mirrorOf("later", "hidden-topic", "for-lab").GetCreate()
	q.Starts = []int64{3}
	must(t, w.op.ChangeMirror(t.Context(), &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Create{Create: q}}))
	q.Settings.Filter = &mirrorpb.Filter{Format: "json", Keep: []string{"id"}, Envelope: "debezium"}
	alter := &controlpb.AlterMirror{Topic: "later", Settings: q.GetSettings()}
	must(t, w.op.ChangeMirror(t.Context(), &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Alter{Alter: alter}}))
	got, err := w.op.ListMirrors(t.Context(), "later")
	must(t, err)
	if x := got.GetMirrors()[0]; x.GetPartitions()[0].GetStart() != 3 || x.GetMissed() != 0 || x.GetOffsetsCopied() != 0 ||
		x.GetMirror().GetSettings().GetFilter().GetEnvelope() == "" {
		t.Error(x)
	}
}
