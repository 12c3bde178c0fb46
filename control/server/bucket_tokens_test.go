package server

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
)

// tokenMaker issues a token for each request, and keeps the requests.
type tokenMaker struct {
	asked []BucketToken
	fails error
	while func() // is called before the answer; may be nil
}

func (m *tokenMaker) Token(_ context.Context, r BucketToken) (string, time.Duration, error) {
	m.asked = append(m.asked, r)
	if m.while != nil {
		m.while()
	}
	return fmt.Sprintf("t0ken-%d", len(m.asked)), time.Hour, m.fails
}

// TestI6BucketTokens: an agent gets a token only for shares that are granted to its group, and for its own role. Nobody gets one after a
// revocation.
func TestI6BucketTokens(t *testing.T) {
	t.Parallel()
	w := newSecured(t)
	ctx := t.Context()
	if _, err := w.prod.BucketToken(ctx, "secret", "produce"); !errors.Is(err, client.ErrInvalid) || !strings.Contains(err.Error(), "--issue-bucket-tokens") {
		t.Errorf("a control plane that issues no tokens: %v", err)
	}
	maker := &tokenMaker{}
	w.node.service.bucketTokens = maker

	got, err := w.prod.BucketToken(ctx, "secret", "produce")
	if err != nil || got.Token != "t0ken-1" || got.Life != time.Hour {
		t.Errorf("a token to produce: %+v, %v", got, err)
	}
	want := BucketToken{Bucket: "mem://secret", Others: []string{"mem://", "mem://"}, Cluster: "main", Share: "secret", Group: "prod", Role: "produce"}
	if !reflect.DeepEqual(maker.asked, []BucketToken{want}) {
		t.Errorf("the cloud is asked for %+v, want %+v", maker.asked, want)
	}
	if _, err := w.reading.BucketToken(ctx, "default", "fetch"); err != nil {
		t.Errorf("a token to fetch: %v", err)
	}

	given := len(maker.asked)
	for _, c := range []struct {
		name, share, role string
		who               *client.Client
	}{
		{"another role", "secret", "fetch", w.prod.Client},
		{"jobs", "secret", "jobs", w.prod.Client},
		{"another share", "secret", "fetch", w.reading.Client},
		{"no such share", "nowhere", "produce", w.prod.Client},
		{"no share", "", "produce", w.prod.Client},
		{"no role", "secret", "", w.prod.Client},
		{"the control plane's role", "secret", "control", w.prod.Client},
		{"an operator", "secret", "produce", w.op},
		{"nobody", "secret", "produce", w.dial()},
	} {
		if got, err := c.who.BucketToken(ctx, c.share, c.role); !errors.Is(err, client.ErrDenied) || got.Token != "" {
			t.Errorf("%s: %+v, %v", c.name, got, err)
		}
	}
	if len(maker.asked) != given {
		t.Errorf("the cloud is asked for refused callers: %+v", maker.asked[given:])
	}

	must(t, w.op.RemoveGrant(ctx, "p2"))
	if _, err := w.prod.BucketToken(ctx, "secret", "produce"); !errors.Is(err, client.ErrDenied) {
		t.Errorf("without a grant: %v", err)
	}
	maker.while = func() { must(t, w.op.RemoveBinding(ctx, "analytics")) }
	if got, err := w.reading.BucketToken(ctx, "default", "fetch"); err == nil || got.Token != "" {
		t.Errorf("a binding that is deleted while the cloud is asked: %+v, %v", got, err)
	}
	maker.while = nil
	if _, err := w.reading.BucketToken(ctx, "default", "fetch"); err == nil {
		t.Error("a token without a binding")
	}
	must(t, w.op.RevokeGroup(ctx, "prod"))
	if _, err := w.prod.BucketToken(ctx, "default", "produce"); err == nil {
		t.Error("a token for a revoked group")
	}

	must(t, w.node.service.writeAudit(ctx))
	events, _, err := w.op.Audit(ctx, client.AuditQuery{})
	must(t, err)
	notes := map[string]int{}
	for _, e := range events {
		if strings.Contains(fmt.Sprintf("%+v", e), "t0ken") {
			t.Errorf("the audit has a token: %+v", e)
		}
		if e.Kind == "token" {
			notes[e.Group+" "+e.Share+" "+e.Detail]++
		}
	}
	if !reflect.DeepEqual(notes, map[string]int{"prod secret for the bucket, to produce": 1, "analytics default for the bucket, to fetch": 1}) {
		t.Errorf("the audit says %v", notes)
	}
}

// TestBucketTokenFailures: an agent learns whether a later attempt can succeed, and asks the cloud once for each call.
func TestBucketTokenFailures(t *testing.T) {
	t.Parallel()
	w := newSecured(t)
	for about, c := range map[string]struct{ fails, want error }{
		"the cloud's answer is late": {fmt.Errorf("sts: %w", context.DeadlineExceeded), client.ErrInternal},
		"the bucket can't have one":  {fmt.Errorf("container x: %w", ErrNoBucketToken), client.ErrInvalid},
	} {
		maker := &tokenMaker{fails: c.fails}
		w.node.service.bucketTokens = maker
		_, err := w.prod.BucketToken(t.Context(), "default", "produce")
		if !errors.Is(err, c.want) || !strings.Contains(err.Error(), c.fails.Error()) || len(maker.asked) != 1 {
			t.Errorf("%s: %v after %d requests", about, err, len(maker.asked))
		}
	}
}
