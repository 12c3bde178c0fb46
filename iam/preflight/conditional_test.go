package preflight

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/standin"
)

// TestStoreThatIgnoresConditions: every role that puts objects finds out how the store treats If-None-Match, whether it may read
// or not.
func TestStoreThatIgnoresConditions(t *testing.T) {
	for _, role := range []iam.Role{iam.Produce, iam.Jobs, iam.Control} {
		for how, want := range map[standin.Conditional][2]Result{
			standin.Honoured: {OK, OK}, standin.Ignored: {Excess, Excess}, standin.Racy: {OK, Excess},
		} {
			w, o := newFixture(t, role, unchanged)
			w.SetConditional(layout.Bucket, how)
			checks := Run(t.Context(), o)
			if got := [2]Result{result(checks, putAgain), result(checks, putRace)}; got != want {
				t.Errorf("%s, mode %d: got %v, want %v: %+v", role, how, got, want, checks)
			}
			if got := KeepsWritersApart(checks); got != want[1] {
				t.Errorf("%s, mode %d: the verdict is %q: %+v", role, how, got, checks)
			}
			for _, c := range checks {
				if c.Result == Excess && (!strings.Contains(c.Detail, "If-None-Match") || !strings.Contains(c.Detail, "docs/operate/buckets.md")) {
					t.Errorf("%s: %q names no feature and no way out", role, c.Detail)
				}
			}
		}
	}
}

// TestStoreWithoutConditionalPuts: a server that answers 501, or 400 with the same meaning, fails, and is not called inconclusive.
func TestStoreWithoutConditionalPuts(t *testing.T) {
	for status, body := range map[int]string{http.StatusNotImplemented: "", http.StatusBadRequest: "<Error><Code>NotImplemented</Code></Error>"} {
		_, o := newFixture(t, iam.Control, unchanged)
		o.S3 = s3.New(o.S3.Options(), func(so *s3.Options) { so.HTTPClient = notImplemented{so.HTTPClient, status, body} })
		checks := Run(t.Context(), o)
		if result(checks, putNew) != Failed || result(checks, putRace) != Excess || KeepsWritersApart(checks) != Excess {
			t.Errorf("status %d: %+v", status, checks)
		}
	}
}

// notImplemented knows no conditional PUT.
type notImplemented struct {
	s3.HTTPClient
	status int
	body   string
}

func (n notImplemented) Do(r *http.Request) (*http.Response, error) {
	if r.Header.Get("If-None-Match") == "" {
		return n.HTTPClient.Do(r)
	}
	return &http.Response{StatusCode: n.status, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(n.body)), Request: r}, nil
}
