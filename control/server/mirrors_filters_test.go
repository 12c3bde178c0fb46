package server

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/registry"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

const aFingerprint, otherFingerprint = "0123456789abcdef", "fedcba9876543210"

// filterOf takes conditions that are joined by "and", and parts with spaces between them.
func filterOf(format, where, keep, hash string) *mirrorpb.Filter {
	f := &mirrorpb.Filter{Format: format, Keep: strings.Fields(keep), Hash: strings.Fields(hash)}
	if where != "" {
		f.Where = strings.Split(where, " and ")
	}
	if hash != "" {
		f.SecretFingerprint = aFingerprint
	}
	return f
}

func withFingerprint(f *mirrorpb.Filter, fingerprint string) *mirrorpb.Filter {
	f.SecretFingerprint = fingerprint
	return f
}

func filteredMirror(name, source string, f *mirrorpb.Filter) *controlpb.ChangeMirrorRequest {
	r := mirrorOf(name, source, "for-lab")
	r.GetCreate().GetSettings().Filter = f
	return r
}

// ofKafka creates a mirror of a topic at Kafka.
func ofKafka(name, policy string, f *mirrorpb.Filter) *controlpb.ChangeMirrorRequest {
	r := filteredMirror(name, "carts", f)
	r.GetCreate().Kafka, r.GetCreate().Seen = "prod", &mirrorpb.Answer{ClusterId: "kafka", Topics: []*mirrorpb.SourceTopic{{
		Name: "carts", Config: map[string]string{"cleanup.policy": policy}, Partitions: []*mirrorpb.SourcePartition{{}},
	}}}
	return r
}

func refiltered(name string, f *mirrorpb.Filter, trim bool) *controlpb.ChangeMirrorRequest {
	return &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Alter{Alter: &controlpb.AlterMirror{
		Topic: name, Trim: trim, Settings: &mirrorpb.Settings{Group: "hidden-export", FreshnessMs: 1000, Filter: f},
	}}}
}

// withGrantFor narrows the grant of lab to one mirror. With a filter, it may not read the unfiltered ones of the same source.
func (w *partners) withGrantFor(mirror string) *partners {
	must(w.t, w.op.PutGrant(w.t.Context(), client.AccessGrant{Name: "lab-copy", Group: "lab", Share: "for-lab", Access: "fetch", Topic: mirror}))
	return w
}

// wantRefusal wants no error if words is empty.
func wantRefusal(t *testing.T, about any, err error, words string) {
	t.Helper()
	if (err == nil) != (words == "") || (err != nil && !strings.Contains(err.Error(), words)) {
		t.Errorf("%v: got %v, want %q", about, err, words)
	}
}

func TestARefusedFilterNamesTheCause(t *testing.T) {
	t.Parallel()
	w, ctx := newPartners(t).withMirror().withGrantFor("copy"), t.Context()
	for i, c := range []struct {
		policy string
		filter *mirrorpb.Filter
		want   string
	}{
		{"delete", filterOf("json", "tenant=acme", "id", "@key"), ""},
		{"delete", filterOf("json", "", "", ""), "needs where, keep or hash"},
		{"delete", filterOf("", "", "id", ""), "say how the values are written"},
		{"delete", filterOf("json", "tenant", "", ""), "is not a comparison"},
		{"delete", filterOf("json", "", "@key[]", ""), "write the key as @key"},
		{"delete", withFingerprint(filterOf("json", "", "", "id"), ""), "needs the fingerprint"},
		{"delete", withFingerprint(filterOf("json", "", "", "id"), "0123456789ABCDEF"), "16 hex digits"},
		{"compact", filterOf("json", "", "id", ""), "need their keys"},
		{"compact,delete", filterOf("json", "tenant=acme", "@key", ""), ""},
		{"compact", filterOf("json", "tenant=acme", "id", "@key"), ""},
	} {
		wantRefusal(t, c.filter, w.op.ChangeMirror(ctx, ofKafka(fmt.Sprint("new-", i), c.policy, c.filter)), c.want)
		must(t, w.op.ChangeMirror(ctx, ofKafka(fmt.Sprint("old-", i), c.policy, nil)))
		wantRefusal(t, c.filter, w.op.ChangeMirror(ctx, refiltered(fmt.Sprint("old-", i), c.filter, true)), c.want)
	}
	inside := mirrorOf("inside", "new-9", "hidden")
	inside.GetCreate().GetSettings().Filter = filterOf("json", "", "id", "")
	must(t, w.op.PutGrant(ctx, client.AccessGrant{Name: "back-1", Group: "hidden-export", Share: "for-lab", Access: "fetch"}),
		w.op.PutGrant(ctx, client.AccessGrant{Name: "back-2", Group: "hidden-export", Share: "hidden", Access: "produce"}))
	wantRefusal(t, inside, w.op.ChangeMirror(ctx, inside), "need their keys")
}

func TestTheLeaderTellsWhichChangesHideOrWiden(t *testing.T) {
	t.Parallel()
	w, ctx := newPartners(t).withMirror().withGrantFor("copy"), t.Context()
	hashed := func(where string) *mirrorpb.Filter { return filterOf("json", where, "id", "@key") }
	for i, c := range []struct {
		was, next     *mirrorpb.Filter
		hides, widens bool
	}{
		{nil, filterOf("json", "", "@key id", ""), true, false},
		{hashed("tenant=a"), hashed("tenant in a,b"), false, true},
		{hashed("tenant in a,b"), hashed("tenant=a"), true, false},
		{hashed("tenant=a"), hashed("tenant=a and total>5"), true, true},
		{hashed(""), withFingerprint(hashed(""), otherFingerprint), true, false},
		{hashed(""), nil, true, true}, // no tombstone would delete the hashed keys
		{filterOf("json", "", "@key", "id"), filterOf("json", "", "@key id", ""), false, true},
	} {
		if hides, widens := filter.Compare(c.was, c.next); hides != c.hides || (widens != nil) != c.widens {
			t.Errorf("%v: got %t and %v", c, hides, widens)
		}
		name := fmt.Sprint("compacted-", i)
		must(t, w.op.ChangeMirror(ctx, ofKafka(name, "compact", c.was)), w.op.ChangeMirror(ctx, refiltered(name, c.next, false)))
		w.node.service.node.Peek(func(st *control.State) {
			x, _ := st.TopicByName(name)
			if m := st.MirrorOf(x.ID); (m.GetNarrowed() != 0) != c.hides {
				t.Errorf("%v: got %v", c, m)
			}
		})
	}
}

func TestRecordsAreNotErasedWhileTheirKafkaIsSilent(t *testing.T) {
	t.Parallel()
	w, ctx := newPartners(t).withMirror().withGrantFor("copy"), t.Context()
	must(t, w.op.ChangeMirror(ctx, ofKafka("part", "delete", filterOf("json", "", "id total", ""))))
	span := &mirrorpb.Span{Offsets: 1, Next: 1, FromEpoch: -1, Epoch: -1, Version: 1}
	w.node.service.node.Peek(func(st *control.State) {
		w.topics["part"], _ = st.TopicByName("part")
		span.Incarnation = st.Meta().Incarnation
	})
	if code := w.writeSpans("hidden-export", "part", []*mirrorpb.Span{span}); code != 0 {
		t.Fatal(code)
	}
	wantRefusal(t, "a narrower filter", w.op.ChangeMirror(ctx, refiltered("part", filterOf("json", "", "id", ""), false)), "doesn't answer")
	must(t, w.op.ChangeMirror(ctx, refiltered("part", filterOf("json", "", "id", ""), true)))
}

// withUnreadable gives the mirror part a hidden condition, three unreadable records, and five missed offsets.
func (w *partners) withUnreadable() *partners {
	t, ctx, agent := w.t, w.t.Context(), w.agents["hidden-export"]
	must(t, w.op.ChangeMirror(ctx, ofKafka("part", "delete", filterOf("json", "hidden=1", "id", "email"))))
	work, err := agent.PollMirrors(ctx, nil)
	must(t, err)
	gap := &mirrorpb.Span{
		Next: 10, FromEpoch: -1, Version: 1, Incarnation: work.GetIncarnation(), Misfits: &mirrorpb.Misfits{Count: 3, LastOffset: 7, LastReason: "hidden is\nodd"},
	}
	must(t, errOf(agent.PollMirrors(ctx, &mirrorpb.Report{SecretFingerprint: aFingerprint, Sources: []string{"prod"}, Mirrors: []*mirrorpb.Progress{{
		TopicId: work.GetAssignments()[0].GetMirror().GetTopicId(), Partitions: []*mirrorpb.PartitionProgress{{Gap: gap, SourceStart: 15}},
	}}})))
	return w
}

func TestOwnersSeeMisfits(t *testing.T) {
	t.Parallel()
	w := newPartners(t).withMirror().withUnreadable()
	const want = "the filter of mirror part has withheld records that it can't evaluate: 3 so far, the last in partition 0 at offset 7: hidden is"
	if got := warningsOf(t, w.op.Client); !strings.Contains(got, want) || strings.Contains(got, "is\nodd") {
		t.Error(got)
	}
	gauges := gaugesOf(t, leaderMetrics{w.node.service})
	if gauges["isthmus_control_mirror_misfit_records for-lab part"] != 3 || gauges["isthmus_control_mirror_missed_records for-lab part"] != 5 {
		t.Error(gauges)
	}
}

func TestStatusNamesTheEnvelopeForAConditionOnOneRow(t *testing.T) {
	t.Parallel()
	w := newPartners(t).withMirror()
	must(t, w.op.ChangeMirror(t.Context(), ofKafka("part", "delete", filterOf("json", "after.tenant=acme", "", ""))))
	if got := warningsOf(t, w.op.Client); !strings.Contains(got, "without --envelope, the condition on after.tenant lets before pass") {
		t.Error(got)
	}
}

func TestReadersSeeOnlyTheFieldsOfAFilter(t *testing.T) {
	t.Parallel()
	w, ctx := newPartners(t).withMirror().withUnreadable(), t.Context()
	second := mirrorOf("second", "part", "orders")
	must(t, w.op.PutGrant(ctx, client.AccessGrant{Name: "second-1", Group: "hidden-export", Share: "for-lab", Access: "fetch"}),
		w.op.PutGrant(ctx, client.AccessGrant{Name: "second-2", Group: "hidden-export", Share: "orders", Access: "produce"}),
		w.op.PutGrant(ctx, client.AccessGrant{Name: "second-3", Group: "lab", Share: "orders", Access: "fetch", Topic: "second"}),
		w.withGrantFor("part").op.ChangeMirror(ctx, second))
	for _, person := range []string{"member", "own"} { // own decides about the mirror of the filtered mirror
		sharing := controlpb.NewSharingServiceClient(w.connectAs(person))
		mirrors, err := w.person(person).ListMirrors(ctx, "")
		must(t, err)
		reviews, err := sharing.Reviews(ctx, &controlpb.ReviewsRequest{})
		must(t, err)
		found, err := sharing.Find(ctx, &controlpb.FindRequest{})
		must(t, err)
		var events []*controlpb.AuditEvent
		rights := map[string]access.Rights{"member": {Member: []string{"lab"}}, "own": {Own: []string{"orders"}}}[person]
		w.node.service.node.Peek(func(st *control.State) {
			all, _ := st.Audit(&controlpb.AuditRequest{})
			for _, e := range all {
				events = append(events, rights.AuditEvent(e))
			}
		})
		seen := fmt.Sprint(mirrors.GetMirrors(), reviews, found, events, warningsOf(t, w.person(person).Client))
		for _, secret := range []string{"hidden=1", "hidden is", "misfits", "withheld", aFingerprint} {
			if strings.Contains(seen, secret) {
				t.Errorf("%s sees %q: %s", person, secret, seen)
			}
		}
		if strings.Contains(seen, `"email"`) != (person == "member") {
			t.Errorf("%s sees %s", person, seen)
		}
	}
}

func TestOwnersLearnTheFingerprintsOfAGroupThatWorksForThem(t *testing.T) {
	t.Parallel()
	w, ctx := newPartners(t).withMirror(), t.Context()
	const group = "hidden-export"
	must(t, errOf(w.agents[group].PollMirrors(ctx, &mirrorpb.Report{SecretFingerprint: aFingerprint})),
		errOf(w.member("second", group, controlpb.RoleMirror).PollMirrors(ctx, nil)),
		w.person("own").PutGrant(ctx, client.AccessGrant{Name: "unasked", Group: group, Share: "orders", Access: "fetch"}))
	w.member("silent", group, controlpb.RoleMirror)
	both := []string{"", aFingerprint}
	for person, want := range map[string][]string{"ops": both, "consultant": both, "own": nil, "member": nil} {
		got, err := w.person(person).ListMirrors(ctx, "")
		var all []string
		for _, g := range got.GetGroups() {
			all = append(all, g.GetSecretFingerprints()...)
		}
		if err != nil || !slices.Equal(all, want) {
			t.Errorf("%s: %q %v", person, all, err)
		}
	}
	wantRefusal(t, "report", errOf(w.agents[group].PollMirrors(ctx, &mirrorpb.Report{SecretFingerprint: strings.Repeat("a", 99)})), "16 hex digits")
}

func TestTheListingsHaveOnlyTheFieldsThatPass(t *testing.T) {
	t.Parallel()
	w, ctx := newPartners(t).withMirror().withGrantFor("part"), t.Context()
	id := w.register("rival", "hidden-source-value", avro("Order", "total", "customer", "voucher"))
	must(t, w.op.ChangeMirror(ctx, filteredMirror("part", "hidden-source", filterOf("registry", "", "total", "customer"))))
	w.copyFirst("part", id)
	check := func(fields string, finds ...string) {
		t.Helper()
		got, err := w.person("member").ListTopicSchemas(ctx, &controlpb.ListTopicSchemasRequest{Topic: "part", Fields: true})
		must(t, err)
		if got := namesOfFields(got[0]); got != fields {
			t.Errorf("got %q, want %q", got, fields)
		}
		member := controlpb.NewSharingServiceClient(w.connectAs("member"))
		eventually.True(t, "the search finds just these fields", func() bool {
			return slices.Equal(finds, slices.DeleteFunc([]string{"total", "customer", "voucher"}, func(word string) bool {
				found, err := member.Find(ctx, &controlpb.FindRequest{Words: word})
				must(t, err)
				return len(found.GetEntries()) == 0
			}))
		})
	}
	check("total customer(hashed)", "total", "customer")
	wider := filterOf("registry", "", "total", "customer")
	wider.Keep = append(wider.Keep, "voucher")
	must(t, w.op.ChangeMirror(ctx, refiltered("part", wider, false)))
	check("total customer(hashed) voucher", "total", "customer", "voucher")
	must(t, w.op.ChangeMirror(ctx, refiltered("part", filterOf("registry", "", "voucher", ""), true)))
	check("") // until a record has passed again

	copier := w.agents["hidden-export"] // it has only the role mirror
	source, err := copier.ListTopicSchemas(ctx, &controlpb.ListTopicSchemasRequest{Topic: "hidden-source"})
	must(t, err)
	must(t, errOf(copier.FindSchema(ctx, &controlpb.FindSchemaRequest{TopicId: source[0].GetTopicId(), Id: id})))
}

// copyFirst writes a record with a schema to hidden-source, and copies it to a filtered mirror, which then has that schema.
func (w *partners) copyFirst(mirror string, id int32) {
	w.t.Helper()
	span := &mirrorpb.Span{Offsets: 1, Next: 1, FromEpoch: -1, Epoch: -1, Version: 1, Counts: &mirrorpb.Counts{Passed: 1}}
	w.node.service.node.Peek(func(st *control.State) {
		w.topics["hidden-source"], _ = st.TopicByName("hidden-source")
		w.topics[mirror], _ = st.TopicByName(mirror)
		span.Incarnation = st.Meta().Incarnation
	})
	if wrote, copied := w.write("rival", "hidden-source", id), w.writeSpans("hidden-export", mirror, []*mirrorpb.Span{span}, id); wrote != 0 || copied != 0 {
		w.t.Fatal(wrote, copied)
	}
}

func namesOfFields(x *controlpb.TopicSchemas) string {
	var names []string
	for _, f := range x.GetFields() {
		names = append(names, f.GetPath()+f.GetDoc())
	}
	return strings.Join(names, " ")
}

func (w *partners) wordsOf(name string) (words string) {
	w.node.service.node.Peek(func(st *control.State) {
		t, _ := st.TopicByName(name)
		words = st.Registry().Words(t.ID)
	})
	return words
}

func TestASchemaThatIsRegisteredForAFilteredMirrorHasOnlyTheWordsThatPass(t *testing.T) {
	t.Parallel()
	w := newPartners(t).withMirror()
	must(t, w.op.ChangeMirror(t.Context(), ofKafka("part", "delete", filterOf("registry", "", "total", ""))))
	must(t, errOf(w.op.SubmitSchema(t.Context(), registration("part-value", avro("Order", "total", "voucher")))))
	eventually.True(t, "the schema has words", func() bool { return w.wordsOf("part") != "" })
	if got := w.wordsOf("part"); strings.TrimSpace(got) != "total" {
		t.Errorf("got %q", got)
	}
}

// meddling calls a function whenever somebody is about to wait.
type meddling struct {
	context.Context
	meddle func()
}

func (c meddling) Done() <-chan struct{} { c.meddle(); return c.Context.Done() }

func TestI10AFilterThatKeepsChangingStopsNoComparisons(t *testing.T) {
	t.Parallel()
	for _, most := range []int32{30, 1} { // a single change leaves the old filter's words as the last that were sent
		w, ctx := newPartners(t).withMirror().withGrantFor("part"), t.Context()
		id := w.register("rival", "hidden-source-value", avro("Order", "total", "voucher"))
		must(t, w.op.ChangeMirror(ctx, filteredMirror("part", "hidden-source", filterOf("registry", "total<1", "total", ""))))
		w.copyFirst("part", id)
		var u registry.Unread
		w.node.service.node.Peek(func(st *control.State) {
			page, _, _ := st.SchemasFor(access.Caller{Admin: true}, "", func(int) {}).Topics(&controlpb.ListTopicSchemasRequest{Topic: "part"}, 0)
			part, _ := st.TopicByName("part")
			u = registry.Unread{Topic: &part, Text: page[0].LatestText}
		})
		var changes atomic.Int32
		must(t, w.node.service.compare(meddling{ctx, func() {
			if n := changes.Add(1); n <= most { // each is wider, so that the mirror keeps its record and schema
				must(t, w.op.ChangeMirror(ctx, refiltered("part", filterOf("registry", fmt.Sprint("total<", n+1), "total voucher", ""), false)))
			}
		}}, u))
		if changes.Load() >= 30 {
			t.Fatal("the comparison went on for as long as the filter changed")
		}
		eventually.True(t, "the words are those of the last filter", func() bool { return strings.Contains(w.wordsOf("part"), "voucher") })
	}
}
