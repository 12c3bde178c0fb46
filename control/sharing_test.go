package control

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// sharing generates a change of the listings, a request or a review, or what a leader adds: a use or a notice.
func (c *generator) sharing(s *State, cmd *controlpb.Command) {
	group, share, name := c.one("prod", "analytics"), c.one("default", "default", "other"), c.one("", "", "t1", "t4", "t5")
	number, until := inside(s, "sharing.lastRequest").Uint()+1-uint64(c.n(4)), int64(c.n(2))*(c.now+int64(c.n(4_000_000))-1000)
	grant := c.one(append(namesIn(s, "config.grants"), "none")...)
	c.ids++
	id, change := topic.ID{c.ids, 8}, &controlpb.ChangeSharingRequest{}
	sharing := &controlpb.SharingCommand{Change: change, Identity: "ann", TopicId: id[:]}
	cmd.Op = &controlpb.Command_Sharing{Sharing: sharing}
	switch k := c.n(20); {
	case k < 2:
		change.Change = &controlpb.ChangeSharingRequest_SetListing{SetListing: &controlpb.SetListing{Share: share, Topic: name, Owner: new(c.one("", "o")), Listed: new(c.n(2) == 0)}}
	case k < 7:
		change.Change = &controlpb.ChangeSharingRequest_Ask{Ask: &controlpb.Ask{
			Group: group, Share: share, Access: c.one("fetch", "produce"), Topic: name, Prefix: c.n(5) == 0, Until: until, Renews: c.one("", "", grant), Partitions: int32(c.n(9) / 8),
		}}
	case k < 11:
		change.Change = &controlpb.ChangeSharingRequest_Approve{Approve: &controlpb.Approve{Number: number, Until: until, BucketReady: c.n(2) == 0}}
	case k < 12:
		change.Change = &controlpb.ChangeSharingRequest_Refuse{Refuse: &controlpb.CloseRequest{Number: number, Answer: c.one("", "no")}}
	case k < 13:
		change.Change = &controlpb.ChangeSharingRequest_Withdraw{Withdraw: &controlpb.CloseRequest{Number: number}}
	case k < 14:
		change.Change = &controlpb.ChangeSharingRequest_Proof{Proof: &controlpb.Proof{Group: group, Share: share, Role: c.one("fetch", "produce"), Detail: strings.Repeat("ä", c.n(900))}}
	case k < 18:
		d := &controlpb.ReviewDecision{Grant: grant, Action: c.one(access.ReviewKeep, access.ReviewShorten, access.ReviewEnd), Until: until}
		change.Change = &controlpb.ChangeSharingRequest_Decide{Decide: &controlpb.Decide{Share: share, Decisions: []*controlpb.ReviewDecision{d}[:c.n(2)], Finish: c.n(2) == 0}}
	case k < 19:
		if g := firstNamed(s.DescribeAccessConfig().GetGrants(), grant); g != nil {
			until = g.GetUntil()
		}
		sharing.NoticeSent = &controlpb.NoticeSent{Grant: grant, Until: until, Days: int32(c.n(15))}
	default:
		cmd.Op = &controlpb.Command_Audit{Audit: &controlpb.AuditCommand{Events: []*controlpb.AuditEvent{{Kind: c.one("fetch", "produce"), Group: group, Share: share, Topic: "t1"}}}}
	}
}

// TestSharingKeepsNothingOfWhatIsGone mixes changes of sharing with all other commands, under rules 8 from the start.
func TestSharingKeepsNothingOfWhatIsGone(t *testing.T) {
	var approved, reviews int
	for seed := range uint64(10) {
		w, c := newScript(testLimits()), newGenerator(seed+900)
		w.apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: Rules}}})
		w.apply(&controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: "default"}}}})
		for step := range 500 {
			cmd := c.command(w.s)
			if step%2 == 0 {
				c.sharing(w.s, cmd)
			}
			w.now = cmd.GetTime()
			w.apply(cmd)
			if fault := sharingFault(w.s); fault != "" {
				t.Fatalf("seed %d, step %d: %s after %v", seed, step, fault, cmd)
			}
		}
		compareStates(t, fmt.Sprint("seed ", seed), w.s, restored(t, snapshotOf(t, w.s), w.limits))
		w.replay(t)
		all := &access.Viewer{Rights: access.Rights{View: true}}
		for _, p := range w.s.ListRequests(all, &controlpb.ListRequestsRequest{Limit: 1000}, func(int) {}).GetRequests() {
			if p.GetRequest().GetState() == access.RequestApproved {
				approved++
			}
		}
		reviews += len(w.s.Reviews(all, &controlpb.ReviewsRequest{Finished: true}, func(int) {}).GetReviews())
	}
	if approved < 20 || reviews < 10 {
		t.Errorf("the generator reached only %d approvals and %d reviews", approved, reviews)
	}
}

// sharingFault describes something in the sharing table that disagrees with the rest of the state.
func sharingFault(s *State) string {
	indexed := map[uintptr]bool{}
	for _, g := range valuesOf(inside(s, "sharing.ends")).Seq2() {
		indexed[g.Pointer()] = true
	}
	ends := 0
	for _, g := range valuesOf(inside(s, "config.grants")).Seq2() {
		pb := fieldOf(g, "pb").Interface().(*controlpb.Grant)
		if pb.GetUntil() == 0 || fieldOf(g, "expired").Bool() {
			continue
		}
		if ends++; !indexed[g.Pointer()] {
			return "the end of grant " + pb.GetName() + " is not indexed"
		}
	}
	if n := sizeOf(inside(s, "sharing.ends")); ends != n {
		return fmt.Sprintf("%d ends are indexed as %d", ends, n)
	}
	grants := namesIn(s, "config.grants")
	for _, name := range namesIn(s, "sharing.records") {
		if !slices.Contains(grants, name) {
			return "a record of the removed grant " + name
		}
	}
	for _, p := range valuesOf(inside(s, "sharing.proofs")).Interface().([]*controlpb.Proof) {
		if !s.HasGrantIn(p.GetGroup(), []string{p.GetShare()}) || !utf8.ValidString(p.GetDetail()) {
			return fmt.Sprintf("the proof %v has no grant or a broken text", p)
		}
	}
	for _, id := range namesIn(s, "sharing.topicListings") {
		if _, deleted := s.deleted.byID.Get(id); !deleted && s.topics.byID[topic.ID([]byte(id))] == nil {
			return "a listing of a purged topic"
		}
	}
	for share, numbers := range inside(s, "sharing.reviewsOf").Interface().(map[string][]uint64) {
		if len(numbers) > maxKeptReviews {
			return "too many reviews of " + share
		}
	}
	return ""
}

// TestRequestsHaveBudgets: a group that asks too much is refused, and others still can ask.
func TestRequestsHaveBudgets(t *testing.T) {
	w := newScript(testLimits())
	w.apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: Rules}}})
	change := func(c *controlpb.ChangeSharingRequest) Result {
		return w.apply(&controlpb.Command{Op: &controlpb.Command_Sharing{Sharing: &controlpb.SharingCommand{Change: c}}})
	}
	ask := func(group string, share int, reason string) Result {
		a := &controlpb.Ask{Group: group, Share: fmt.Sprint("s", share), Access: controlpb.RoleProduce, Reason: reason}
		return change(&controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Ask{Ask: a}})
	}
	for i := range maxWaitingRequests {
		if r := ask("lab", i, ""); r.Code != 0 {
			t.Fatal(r.Reason)
		}
	}
	if r := ask("lab", 99, ""); !strings.Contains(r.Reason, "20 requests that wait") {
		t.Errorf("one more: %+v", r)
	}
	made := maxWaitingRequests
	for ask("lab", 1, fmt.Sprint(made)).Code == 0 {
		made++
	}
	if r := ask("lab", 1, "again"); made != maxRequestsADay || !strings.Contains(r.Reason, "within a day") {
		t.Errorf("after %d requests: %+v", made, r)
	}
	if r := ask("ads", 1, strings.Repeat("x", maxLongText+1)); !strings.Contains(r.Reason, "at most 1024") {
		t.Errorf("a long reason: %+v", r)
	}
	if r := ask("ads", 1, ""); r.Code != 0 {
		t.Errorf("another group: %s", r.Reason)
	}
	for i := range maxKeptRequests {
		w.now += oneDay
		if r := ask("lab", 1, fmt.Sprint("day ", i)); r.Code != 0 {
			t.Fatal(r.Reason)
		}
	}
	q := &controlpb.ListRequestsRequest{Group: "lab", Waiting: true, Limit: maxKeptRequests}
	waiting := len(w.s.ListRequests(&access.Viewer{Rights: access.Rights{View: true}}, q, func(int) {}).GetRequests())
	if kept := len(inside(w.s, "sharing.requestsOf").Interface().(map[string][]uint64)["lab"]); kept != maxKeptRequests || waiting != maxWaitingRequests {
		t.Errorf("%d requests are kept, and %d of them wait", kept, waiting)
	}
	w.check(t)
}

func listingsOf(topics int) *State {
	w := newScript(testLimits())
	w.apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: Rules}}})
	w.apply(&controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: "shop"}}}})
	for i := range topics {
		id, name := topic.ID{1, byte(i), byte(i >> 8)}, fmt.Sprintf("orders-%05d", i)
		w.apply(&controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{Name: name, Id: id[:], Partitions: 1, Share: "shop"}}})
		l := &controlpb.SetListing{Share: "shop", Topic: name, Description: new(fmt.Sprintf("Orders of Branch %d, one record for each line of a receipt", i%7)), Listed: new(i%2 == 0)}
		w.apply(&controlpb.Command{Op: &controlpb.Command_Sharing{Sharing: &controlpb.SharingCommand{
			Change: &controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_SetListing{SetListing: l}},
		}}})
	}
	return w.s
}

func TestPagesOfListingsHaveEachEntryOnce(t *testing.T) {
	s, v := listingsOf(300), &access.Viewer{Rights: access.Rights{Member: []string{"lab"}}}
	for _, limit := range []int32{1, 7, 150, 151} {
		var names []string
		for q := (&controlpb.FindRequest{Words: "BRANCH receipt", Limit: limit}); ; {
			page := s.Find(v, q, func(int) {})
			if n := len(page.GetEntries()); page.GetTotal() != 150 || n == 0 || n > int(limit) {
				t.Fatalf("limit %d: a page has %d entries of %d", limit, n, page.GetTotal())
			}
			for _, e := range page.GetEntries() {
				names = append(names, e.GetTopic())
			}
			if q.After = page.GetNext(); q.GetAfter() == "" {
				break
			}
		}
		if len(names) != 150 || len(base.Sorted(names)) != 150 {
			t.Errorf("limit %d: %d entries, %d different ones", limit, len(names), len(base.Sorted(names)))
		}
	}
}

// BenchmarkFind searches 10,000 described topics as a member.
func BenchmarkFind(b *testing.B) {
	s, v := listingsOf(10_000), &access.Viewer{Rights: access.Rights{Member: []string{"lab"}}}
	for b.Loop() {
		s.Find(v, &controlpb.FindRequest{Words: "branch receipt"}, func(int) {})
	}
}
