//go:build e2e && linux

package e2e

import (
	"fmt"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/isthmusdata/isthmus/internal/test/e2e/security"
)

const (
	revokedWithin = 5 * time.Second      // for the last successful read and the first denials after access was withdrawn
	revokedFor    = 12 * time.Second     // how long nothing may be read
	askedEvery    = 5 * time.Millisecond // until the first denial
)

// revokes withdraws the access of analytics while records flow, checks until when they can read, and gives the access
// back. It returns how long after the command the bucket and the control plane first denied something that they had
// allowed before.
func (w *twoAccounts) revokes(f *flow) security.Revocation {
	w.t.Helper()
	f.advances("before access is withdrawn", 100)
	h, c := w.letIn("fetch, revoked")
	own, err := c.topicNamed(ownTopic)
	c.may("be told of a topic before access is withdrawn", own.GetError(), err)
	h.works(h.actor, "GET a segment before access is withdrawn", h.get(ownKey))
	c.denial = codes.Unauthenticated // its binding is gone

	before := f.so()
	began := time.Now()
	atBucket := denialSince(began, func() (string, bool) { return security.DeniedByBucket(h.get(ownKey)) })
	atControl := denialSince(began, func() (string, bool) {
		code, err := c.plan(own)
		return c.answered(err, code, security.TopicDenied)
	})
	revocation := []string{"revoke", "analytics", "--iam-endpoint", w.gateway()}
	w.operator(revocation...)
	told := time.Since(began)
	bucket, control := <-atBucket, <-atControl
	h.attempt(h.actor, "GET a segment by a session from before", security.S3, bucket.evidence, bucket.denied)
	c.attempt(c.actor, "Plan a topic by a session from before", security.Control, control.evidence, control.denied)

	f.produces("while analytics are revoked", 200)
	time.Sleep(time.Until(began.Add(revokedFor))) // nothing may be read in this time
	after := f.so()
	w.t.Logf("revoked: the command took %.2f s; the first denial came after %.2f s at the bucket and %.2f s at the control plane, and the last record %.2f s after the command began; %d records were produced meanwhile, %d read",
		told.Seconds(), bucket.after.Seconds(), control.after.Seconds(), max(after.lastRead.Sub(began), 0).Seconds(), after.acked-before.acked, after.read-before.read)
	for what, took := range map[string]time.Duration{"the bucket denied": bucket.after, "the control plane denied": control.after, "the last record was read": after.lastRead.Sub(began)} {
		if took > revokedWithin {
			w.t.Errorf("%s %s after access was withdrawn, want %s at most", what, took, revokedWithin)
		}
	}
	if after.read == after.acked {
		w.t.Errorf("analytics have read all %d records, though revoked", after.read)
	}
	w.revokedTries(h.actor)

	w.operator(append(revocation, "--undo")...)
	f.reads("after access was restored", after.acked-after.read)
	return security.Revocation{Bucket: bucket.after, Control: control.after}
}

// letIn gives a member of analytics a session at the bucket and one at the control plane.
func (w *twoAccounts) letIn(actor string) (*thief, *caller) {
	w.t.Helper()
	return w.thiefWith(actor, "analytics", ownShare+"/analytics/fetch", w.net.B), w.agentOf(actor, "analytics", "fetch", w.net.B)
}

// denial is the first denial of something that was allowed before.
type denial struct {
	denied   bool
	after    time.Duration
	evidence string // the last response
}

// denialSince repeats a request until it is denied.
func denialSince(began time.Time, try func() (evidence string, denied bool)) <-chan denial {
	found := make(chan denial, 1)
	go func() {
		var d denial
		for !d.denied && d.after < timeout {
			d.evidence, d.denied = try()
			d.after = time.Since(began)
			time.Sleep(askedEvery)
		}
		found <- d
	}()
	return found
}

// revokedTries tries everything as somebody whose access was withdrawn.
func (w *twoAccounts) revokedTries(actor string) {
	w.t.Helper()
	h := w.thiefWith(actor, "analytics", ownShare+"/analytics/fetch", w.net.B)
	h.denied("GET a segment by a new session", h.get(ownKey))
	c := w.callAs(actor, "analytics", w.net.B)
	_, err := c.logIn("analytics", "analytics-thief", "fetch")
	c.denied("log in again", err)
}

func roleName(share, group, role string) string {
	return fmt.Sprintf("isthmus-%s-%s-%s-%s", meshCluster, share, group, role)
}
