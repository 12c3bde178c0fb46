package agent

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/preflight"
	"github.com/isthmusdata/isthmus/internal/meter"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/failing"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/obs"
)

// agentWith returns an agent that has only buckets, and runs nothing in the background.
func agentWith(t *testing.T, shares ...client.Share) *Agent {
	a := &Agent{log: slog.New(slog.DiscardHandler)}
	a.grant.Cluster, a.grant.Shares = "isthmus", shares
	a.outage.parts, a.outage.denied, a.outage.faults = map[string]bool{}, map[shareRole]error{}, map[client.ShareFault]string{}
	var err error
	a.stores, err = newStores(storesDeps{
		Deps: Deps{Log: a.log, Registry: obs.NewRegistry(), Open: open.With}, Cluster: a.grant.Cluster, Group: "prod", Agent: "a1", Meter: meter.New("prod"),
		Life: t.Context(), Failing: a.outage.setFailing, Spawn: func(func()) {},
	}, shares)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(a.stores.close)
	return a
}

func TestARefusedRoleFailsOnlyItsShare(t *testing.T) {
	inbox := client.Share{Name: "inbox", Bucket: "file://" + t.TempDir()}
	a := agentWith(t, inbox, client.Share{Name: "own", Bucket: "file://" + t.TempDir()})
	c := &roleCheck{share: inbox, role: a.stores.roleOf(inbox, "produce"), checks: []preflight.Check{{Name: "list", Result: preflight.Excess}}}
	a.stores.refuse(c)
	_, refused := a.stores.putter(t.Context(), "inbox")
	if _, err := a.stores.putter(t.Context(), "own"); err != nil || !errors.Is(refused, objstore.ErrDenied) || len(a.outage.reported()) != 1 {
		t.Fatalf("its own share: %v; the other: %v; reported: %v", err, refused, a.outage.reported())
	}
	if c.checks[0].Result = preflight.Inconclusive; !a.stores.isStillRefused(c) {
		t.Error("a check without a result has ended the refusal")
	}
	if c.checks = nil; a.stores.isStillRefused(c) {
		t.Error("the refusal outlasts a good check")
	}
	if _, err := a.stores.putter(t.Context(), "inbox"); err != nil || len(a.outage.reported()) != 0 {
		t.Errorf("after a good check: %v; reported: %v", err, a.outage.reported())
	}
}

func TestAnUnaskedShareSendsNoClientsAway(t *testing.T) {
	a := agentWith(t, client.Share{Name: "ads", Unasked: true})
	a.setSilent(t.Context(), "ads", true)
	a.setDenied(t.Context(), "ads", "fetch", objstore.ErrDenied)
	if err := a.outage.denials(a.stores.granted()); err != nil || len(a.outage.parts) > 0 {
		t.Errorf("the agent is not ready for %v, and lacks %v", err, a.outage.parts)
	}
	if a.outage.denials([]client.Share{{Name: "ads"}}) == nil {
		t.Error("the agent is ready without access to its only accepted share")
	}
}

// TestTheFolderOfAnUnaskedShareIsNotChecked: its owner could otherwise stop the agent with an unsuitable file system.
func TestTheFolderOfAnUnaskedShareIsNotChecked(t *testing.T) {
	own := client.Share{Name: "own", Bucket: "file://" + t.TempDir()}
	a := agentWith(t, own, client.Share{Name: "ads", Bucket: "file://" + t.TempDir(), Unasked: true})
	a.config.Roles = []string{"produce", "fetch"}
	var opened []string
	a.stores.Open = func(ctx context.Context, url string, by open.Access) (objstore.Store, error) {
		opened = append(opened, url) // under the lock of stores
		return open.With(ctx, url, by)
	}
	if err := a.checkFolders(t.Context(), t.Context()); err != nil || len(opened) != 1 || opened[0] != own.Bucket {
		t.Errorf("opened %v, want only %s: %v", opened, own.Bucket, err)
	}
}

func TestAConflictInOneShareOfTwoIsOnlyLogged(t *testing.T) {
	a := agentWith(t, client.Share{Name: "nameless", Bucket: "gs://inbox"}, client.Share{Name: "own", Bucket: "file://" + t.TempDir()})
	var logged strings.Builder
	a.log, a.config.Roles, a.stores.Credentials.Mode = slog.New(slog.NewTextHandler(&logged, nil)), []string{"produce"}, "assume"
	err := a.checkClouds(t.Context())
	if got := logged.String(); err != nil || strings.Count(got, "can't reach a share") != 1 || !strings.Contains(got, "share nameless in gs:// names no identity") {
		t.Errorf("%v, and the log has: %s", err, got)
	}
}

// agentWithBadRole returns an agent whose role in the unasked share ads fetches, but may only write. Each request to AWS first calls before.
func agentWithBadRole(t *testing.T, before func()) *Agent {
	allowsPut := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if before(); r.Method == http.MethodPost && r.URL.Path == "/" {
			fmt.Fprint(w, `<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>a</AccessKeyId><SecretAccessKey>b</SecretAccessKey>
<SessionToken>c</SessionToken><Expiration>2200-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>`)
		} else if r.Method == http.MethodGet {
			w.WriteHeader(http.StatusForbidden)
		}
	}))
	t.Cleanup(allowsPut.Close)
	a := agentWith(t, client.Share{
		Name: "ads", Bucket: "s3://ads?region=us-east-1&endpoint=" + allowsPut.URL, Unasked: true,
		Roles: []client.ShareRole{{Group: "prod", Role: "fetch", ARN: "arn:aws:iam::111111111111:role/ads"}},
	})
	a.config.Roles, a.stores.Credentials = []string{"fetch"}, Default().Credentials
	c := &a.stores.Credentials
	c.Mode, c.STSEndpoint, c.Own = "assume", allowsPut.URL, credentials.NewStaticCredentialsProvider("key", "secret", "")
	return a
}

// TestABadRoleInTheOnlyShareStopsNoStartIfUnasked: the agent starts, and doesn't use the role.
func TestABadRoleInTheOnlyShareStopsNoStartIfUnasked(t *testing.T) {
	a := agentWithBadRole(t, func() {})
	if err := a.checkRoles(t.Context(), t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := a.stores.getter("ads"); !errors.Is(err, objstore.ErrDenied) || !strings.Contains(err.Error(), "excess privilege") {
		t.Errorf("the use of the role: %v", err)
	}
}

// TestACheckThatHadNoTimeIsRepeated: with hundreds of roles, many checks are still waiting when the agent must begin to serve.
func TestACheckThatHadNoTimeIsRepeated(t *testing.T) {
	t.Parallel()
	started := make(chan struct{})
	a := agentWithBadRole(t, func() { <-started })
	var spawned []func()
	a.stores.Spawn = func(f func()) { spawned = append(spawned, f) }
	err := a.checkRoles(t.Context(), t.Context())
	if close(started); err != nil || len(a.outage.reported()) > 0 || len(spawned) != 1 {
		t.Fatalf("the start: %v; reported: %v; %d tasks in the background", err, a.outage.reported(), len(spawned))
	}
	var log strings.Builder
	a.log = slog.New(slog.NewTextHandler(&log, nil))
	if spawned[0](); !strings.Contains(log.String(), "canary") {
		t.Errorf("the canary is denied, but the log has %q", log.String())
	}
	if _, err := a.stores.getter("ads"); !errors.Is(err, objstore.ErrDenied) || len(a.outage.reported()) != 1 {
		t.Errorf("the use of the role: %v; reported: %v", err, a.outage.reported())
	}
}

func TestALateCheckDoesNotRefuseTheNextRole(t *testing.T) {
	inbox := client.Share{Name: "inbox", Bucket: "file://" + t.TempDir()}
	a, earlier := agentWith(t, inbox), client.ShareRole{Group: "prod", Role: "produce", ARN: "arn:aws:iam::111111111111:role/earlier"}
	a.stores.refuse(&roleCheck{share: inbox, role: earlier, checks: []preflight.Check{{Name: "list", Result: preflight.Excess}}})
	if _, err := a.stores.putter(t.Context(), "inbox"); err != nil || len(a.outage.reported()) > 0 {
		t.Errorf("the use of the share: %v; reported: %v", err, a.outage.reported())
	}
}

// brokenReads is a bucket whose reads fail with err, or succeed if it is nil.
type brokenReads struct {
	objstore.Store
	err error
}

func (b *brokenReads) GetRange(context.Context, string, int64, int64) ([]byte, error) {
	return nil, b.err
}

func (*brokenReads) Close() error { return nil }

// TestALateRefusalOutlastsAFaultOfTheBucket: the agent has used the role before its check, and a read that began then succeeds afterwards.
func TestALateRefusalOutlastsAFaultOfTheBucket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		inbox, bucket := client.Share{Name: "inbox", Bucket: "file:///unused"}, &brokenReads{err: errors.New("broken")}
		a := agentWith(t, inbox)
		a.stores.Unreachable = func(string, bool) {}
		a.stores.Open = func(context.Context, string, open.Access) (objstore.Store, error) { return bucket, nil }
		getter, err := a.stores.getter("inbox")
		if err != nil {
			t.Fatal(err)
		}
		read := func() {
			if _, err := getter.GetRange(t.Context(), "key", 0, 1); !errors.Is(err, bucket.err) {
				t.Fatal(err)
			}
		}
		read()
		time.Sleep(failing.Timeout)
		read()
		a.stores.refuse(&roleCheck{share: inbox, role: a.stores.roleOf(inbox, "fetch"), checks: []preflight.Check{{Name: "list", Result: preflight.Excess}}})
		bucket.err = nil
		read()
		if got := fmt.Sprint(a.outage.reported()); !strings.Contains(got, "excess privilege") || a.stores.isOpen("inbox", "fetch") {
			t.Errorf("reported: %s; still open: %t", got, a.stores.isOpen("inbox", "fetch"))
		}
	})
}
