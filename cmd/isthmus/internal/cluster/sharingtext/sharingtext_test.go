package sharingtext

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/preflight"
)

var now = time.Date(2026, 12, 20, 12, 0, 0, 0, time.UTC)

func contains(t *testing.T, text string, words ...string) {
	t.Helper()
	for _, word := range words {
		if !strings.Contains(text, word) {
			t.Errorf("%q is missing in:\n%s", word, text)
		}
	}
}

func TestARequestForOneTopicSaysThatItOpensTheShare(t *testing.T) {
	r := client.Request{Ask: client.Ask{Group: "lab", Share: "orders", Access: "fetch", Topic: "paid"}, State: "asked", Stage: "asked", Ends: now, ShareTopics: 38}
	contains(t, strings.Join(Summary(r), "\n"), "lab asks to read the topic paid of orders until 20 Dec 2026.", "could read paid with all its records")
	r.Access, r.Details = "produce", &client.RequestDetails{CreatesTopic: true, OtherWriters: []string{"shop"}}
	contains(t, strings.Join(ForOwner(r), "\n"), "There is no share orders yet", "creates the topic paid with 1 partition.", "other writers: shop")
	r.Stage = "bucket ready"
	contains(t, Progress(r), "asked > approved > [bucket ready] > writing")
}

func TestManyRemindersAreSummedUp(t *testing.T) {
	r := client.Reminders{TotalEnds: 300, WaitingRequests: 1}
	for i := range 8 {
		name := string(rune('a' + i))
		r.Ends = append(r.Ends, client.GrantEnd{Grant: client.AccessGrant{Name: name, Group: "lab", Share: "orders", Access: "fetch", Until: now.Add(time.Duration(i+1) * 23 * time.Hour)}, Renewal: uint64(i)})
		r.Reviews = append(r.Reviews, client.DueReview{Share: name, Due: now.AddDate(0, 0, i-1)})
	}
	var lines []string
	for _, x := range Reminders(r, now) {
		lines = append(lines, x.Kind+": "+x.Text+" | "+x.Command)
	}
	if len(lines) != 13 {
		t.Errorf("%d reminders", len(lines))
	}
	contains(t, strings.Join(lines, "\n"),
		"grant a expires in 23 hours, on 21 Dec 2026: lab can then no longer read all topics of orders | isthmus request renew a", "grant c expires in 3 days",
		"isthmus request approve 2", "295 more grants", "review_missed: the access review of share a was due on 19 Dec 2026; no access was revoked",
		"review_due: the access review of share c is due", "3 more shares", "request_waiting: 1 request ")
}

// TestUnusedOnlyIfUseWouldBeRecorded: an owner must not end a grant because the review can't know that it is used.
func TestUnusedOnlyIfUseWouldBeRecorded(t *testing.T) {
	var got []string
	for _, row := range Rows(client.Review{Lines: []client.ReviewLine{
		{Grant: client.AccessGrant{Access: "fetch"}, ApprovedAt: now}, {Grant: client.AccessGrant{Access: "fetch"}},
		{Grant: client.AccessGrant{Access: "jobs"}, ApprovedAt: now}, {Grant: client.AccessGrant{Access: "produce"}, LastUsed: now},
	}}) {
		got = append(got, row.LastUsed)
	}
	if want := []string{"never", "not recorded", "not recorded", "2026-12-20"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestTextStaysTextOnThePage(t *testing.T) {
	const typed = "<img src=x onerror=alert(1)>\u202e"
	r := client.Review{
		Share: "orders", Listing: client.Listing{Owner: typed, Description: typed, Contact: typed}, Bucket: typed, Previous: now,
		Changes: []client.ReviewChange{{Kind: "new", Detail: typed}},
		Lines: []client.ReviewLine{{
			Grant: client.AccessGrant{Name: "g", Access: "fetch", Topic: "paid", ConsumerGroup: typed}, Identities: []string{typed}, BucketRole: typed, ApprovedBy: typed,
			Proof: &client.Proof{Detail: typed, By: typed}, Decision: &client.ReviewDecision{Action: "keep", Note: typed, By: typed},
		}},
	}
	var b strings.Builder
	if err := WritePage(&b, "main", []client.Review{r}, now); err != nil {
		t.Fatal(err)
	}
	contains(t, b.String(), "&lt;img", "Draft", "could read the whole share", "Signature")
	for _, word := range []string{"<img", "<script", "\u202e", "SHA-256"} {
		if strings.Contains(b.String(), word) {
			t.Errorf("the page has %q", word)
		}
	}
}

func TestProofNamesWhatFailed(t *testing.T) {
	checks := []preflight.Check{{Name: "read", Result: preflight.OK}, {Name: "no delete", Result: preflight.Excess, Detail: "it worked"}}
	if p := Proof("lab", "orders", "fetch", "r", checks); p.OK || p.Detail != "as r: no delete excess: it worked" {
		t.Errorf("%+v", p)
	}
}
