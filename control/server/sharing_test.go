package server

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// sharingCallers adds people to a secured cluster, and returns them and an agent of the group analytics by name.
func sharingCallers(t *testing.T, w *secured) map[string]*client.Client {
	all := map[string]*client.Client{"admin": w.op, "agent": w.reading.Client}
	for _, b := range []client.Binding{
		{Name: "view", View: true}, {Name: "owner", Own: []string{"secret"}}, {Name: "other-owner", Own: []string{"default"}},
		{Name: "member", Member: []string{"analytics"}}, {Name: "stranger", Member: []string{"lab"}},
	} {
		b.Match = client.Match{Method: "mtls", URI: "spiffe://test/" + b.Name}
		must(t, w.op.PutBinding(t.Context(), b))
		all[b.Name] = w.dialAs(authority.Claims{Method: "mtls", Identity: b.Name, Binding: b.Name})
	}
	return all
}

// TestSharingFollowsRights tries each call as each caller. It is about the share secret and the group analytics.
func TestSharingFollowsRights(t *testing.T) {
	w, ctx := newSecured(t), t.Context()
	callers := sharingCallers(t, w)
	must(t, w.op.PutGrant(ctx, client.AccessGrant{Name: "soon", Group: "analytics", Share: "secret", Access: "fetch", Until: time.Now().Add(48 * time.Hour)}))
	asked := 0
	ask := func(c *client.Client) (uint64, error) {
		asked++
		return c.CreateRequest(ctx, client.Ask{Group: "analytics", Share: "secret", Access: "fetch", Topic: fmt.Sprint("t", asked), Prefix: true})
	}
	waiting := func() uint64 {
		number, err := ask(w.op)
		must(t, err)
		return number
	}
	errHidden := errors.New("the answer is empty")
	shows := func(n int, err error) error {
		if err == nil && n == 0 {
			return errHidden
		}
		return err
	}
	for _, c := range []struct {
		what, may string
		call      func(*client.Client) error
	}{
		{"describe a share", "admin owner", func(c *client.Client) error {
			return c.SetListing(ctx, client.ListingChange{Share: "secret", Owner: new("us")})
		}},
		{"describe a topic, naming an own share", "admin owner", func(c *client.Client) error {
			return c.SetListing(ctx, client.ListingChange{Share: "default", Topic: "hidden", Owner: new("us")})
		}},
		{"find what is not listed", "admin member owner view", func(c *client.Client) error {
			page, err := c.Find(ctx, client.FindQuery{Words: "hidden"})
			return shows(int(page.Total), err)
		}},
		{"see a group's access", "admin member owner view", func(c *client.Client) error {
			page, err := c.Find(ctx, client.FindQuery{Share: "secret", Group: "analytics"})
			return shows(len(slices.DeleteFunc(page.Entries, func(e client.ListingEntry) bool { return e.Readers == nil })), err)
		}},
		{"ask", "admin member", func(c *client.Client) error { _, err := ask(c); return err }},
		{"renew", "admin member", func(c *client.Client) error { _, err := c.CreateRequest(ctx, client.Ask{Renews: "soon"}); return err }},
		{"list requests", "admin member owner view", func(c *client.Client) error {
			all, _, err := c.Requests(ctx, client.RequestQuery{})
			return shows(len(all), err)
		}},
		{"see the details of a request", "admin owner", func(c *client.Client) error {
			r, err := c.Request(ctx, 1)
			if err == nil && r.Details == nil {
				return errHidden
			}
			return err
		}},
		{"approve", "admin owner", func(c *client.Client) error { return c.ApproveRequest(ctx, client.Approval{Number: waiting()}) }},
		{"refuse", "admin owner", func(c *client.Client) error { return c.RefuseRequest(ctx, waiting(), "no") }},
		{"withdraw", "admin member", func(c *client.Client) error { return c.WithdrawRequest(ctx, waiting()) }},
		{"see an end", "admin agent member owner view", func(c *client.Client) error {
			r, err := c.Reminders(ctx)
			return shows(int(r.TotalEnds), err)
		}},
		{"report a proof", "admin agent member", func(c *client.Client) error {
			return c.ReportProof(ctx, client.Proof{Group: "analytics", Share: "secret", Role: "fetch", OK: true})
		}},
		{"report another group's proof", "admin", func(c *client.Client) error {
			return c.ReportProof(ctx, client.Proof{Group: "prod", Share: "secret", Role: "produce", OK: true})
		}},
		{"read a review", "admin owner view", func(c *client.Client) error {
			all, err := c.Reviews(ctx, client.ReviewQuery{Share: "secret"})
			return shows(len(all), err)
		}},
		{"decide", "admin owner", func(c *client.Client) error {
			_, err := c.Decide(ctx, "secret", []client.ReviewDecision{{Grant: "soon", Action: "keep"}}, false)
			return err
		}},
	} {
		var may []string
		for name, caller := range callers {
			var refused *client.Refused
			switch err := c.call(caller); {
			case err == nil:
				may = append(may, name)
			case errors.Is(err, client.ErrDenied), errors.Is(err, errHidden), errors.As(err, &refused) && strings.Contains(refused.Reason, "that you may see"):
			default:
				t.Errorf("%s as %s: %v", c.what, name, err)
			}
		}
		if slices.Sort(may); strings.Join(may, " ") != c.may {
			t.Errorf("%s: %v may, want %s", c.what, may, c.may)
		}
	}
}

// TestApprovalsKeepToAnOwnersLimits: a request is no way around the part of the cluster that one owner may fill.
func TestApprovalsKeepToAnOwnersLimits(t *testing.T) {
	w, ctx := newSecured(t), t.Context()
	callers := sharingCallers(t, w)
	most := int32(w.config.Raft.Limits.MaxPartitions / 10)
	number, err := callers["member"].CreateRequest(ctx, client.Ask{Group: "analytics", Share: "secret", Access: "produce", Topic: "large", Partitions: most})
	must(t, err)
	if err := callers["owner"].ApproveRequest(ctx, client.Approval{Number: number}); err == nil || !strings.Contains(err.Error(), "an owner can add them up to") {
		t.Errorf("approve a topic with %d partitions: %v", most, err)
	}
}

// TestReviewHasTheLatestUse: a use shows before the audit has it, and it stays when the grant is ended at once.
func TestReviewHasTheLatestUse(t *testing.T) {
	w, ctx := newSecured(t), t.Context()
	lastUse := func(q client.ReviewQuery) time.Time {
		all, err := w.op.Reviews(ctx, q)
		must(t, err)
		return all[0].Lines[0].LastUsed
	}
	if at := lastUse(client.ReviewQuery{Share: "secret"}); !at.IsZero() {
		t.Errorf("used at %v, before any record", at)
	}
	send(t, w.prod.commits(t), w.in("secret", 1, "hidden"))
	if lastUse(client.ReviewQuery{Share: "secret"}).IsZero() {
		t.Error("the review in progress has no use")
	}
	_, err := w.op.Decide(ctx, "secret", []client.ReviewDecision{{Grant: "p2", Action: "end"}}, false)
	must(t, err)
	number, err := w.op.Decide(ctx, "secret", nil, true)
	if must(t, err); lastUse(client.ReviewQuery{Number: number}).IsZero() {
		t.Error("the finished review has no use")
	}
}

// noticeReceiver is a webhook that records which notices it has accepted.
type noticeReceiver struct {
	*httptest.Server
	mu       sync.Mutex
	status   func(noticeMessage) int
	accepted []string
}

func newNoticeReceiver(t *testing.T) *noticeReceiver {
	h := &noticeReceiver{}
	h.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var m noticeMessage
		if err := json.NewDecoder(r.Body).Decode(&m); err != nil || r.URL.Path != "/s3cret" || r.Header.Get("Idempotency-Key") != m.ID {
			t.Errorf("%s %s: %+v, %v", r.Method, r.URL, m, err)
		}
		h.mu.Lock()
		defer h.mu.Unlock()
		if h.status != nil && h.status(m) != http.StatusOK {
			w.WriteHeader(h.status(m))
			return
		}
		h.accepted = append(h.accepted, fmt.Sprint(m.Grant, "/", m.Days))
	}))
	t.Cleanup(h.Close)
	return h
}

func (h *noticeReceiver) answerWith(status func(noticeMessage) int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.status = status
}

// await waits until the state has recorded as many notices as wanted, and checks that the receiver has exactly those.
func (h *noticeReceiver) await(t *testing.T, c *client.Client, want ...string) {
	t.Helper()
	eventually.True(t, fmt.Sprint("the notices ", want), func() bool {
		events, _, err := c.Audit(t.Context(), client.AuditQuery{Group: "lab"})
		return err == nil && len(slices.DeleteFunc(events, func(e client.AuditEvent) bool { return e.Kind != "notice" })) >= len(want)
	})
	h.mu.Lock()
	defer h.mu.Unlock()
	if !slices.Equal(h.accepted, want) {
		t.Fatalf("the webhook has %v, want %v", h.accepted, want)
	}
}

func endingGrant(name string, hours int) client.AccessGrant {
	return client.AccessGrant{Name: name, Group: "lab", Share: "default", Access: "fetch", Until: time.Now().Add(time.Duration(hours) * time.Hour)}
}

func TestNoticesAreRetriedAndSentOnce(t *testing.T) {
	b, h, ctx := newBed(t), newNoticeReceiver(t), t.Context()
	b.config.NoticeWebhook = h.URL + "/s3cret"
	b.start()
	c := b.dial()
	warning := func() string {
		s, err := c.Status(ctx)
		must(t, err)
		return strings.Join(s.Warnings, "\n")
	}
	h.answerWith(func(noticeMessage) int { return http.StatusServiceUnavailable })
	must(t, c.PutGrant(ctx, endingGrant("far", 24*20)), c.PutGrant(ctx, endingGrant("a", 48)), c.PutGrant(ctx, endingGrant("b", 24*10)))
	eventually.True(t, "status names the failure", func() bool { return strings.Contains(warning(), "HTTP 503") })
	if strings.Contains(warning(), "s3cret") {
		t.Errorf("status shows the URL: %s", warning())
	}
	h.answerWith(func(m noticeMessage) int {
		if m.Grant == "a" {
			return http.StatusBadRequest
		}
		return http.StatusOK
	})
	h.await(t, c, "b/14")
	h.answerWith(nil)
	h.await(t, c, "b/14", "a/3")
	eventually.True(t, "the warning ends", func() bool { return !strings.Contains(warning(), "webhook") })

	b.stop()
	b.start()
	must(t, c.PutGrant(ctx, endingGrant("last", 24*13))) // notices go out by their end, so a repeated one would come first
	h.await(t, c, "b/14", "a/3", "last/14")
}

func TestAnotherLeaderRepeatsNoNotice(t *testing.T) {
	v, h := newVoters(t, 3), newNoticeReceiver(t)
	for id, config := range v.configs {
		config.NoticeWebhook = h.URL + "/s3cret"
		v.configs[id] = config
	}
	v.electAfter(stableLeader)
	v.start("1", "2", "3")
	v.ready("1", "2", "3")
	c := v.dial()
	must(t, c.PutGrant(t.Context(), endingGrant("a", 12)))
	h.await(t, c, "a/1")
	first := v.leader()
	_, err := c.TransferLeadership(t.Context(), v.others()[0])
	must(t, err)
	eventually.True(t, "another node leads", func() bool { return v.leader() != first })
	must(t, c.PutGrant(t.Context(), endingGrant("b", 48)))
	h.await(t, c, "a/1", "b/3")
}
