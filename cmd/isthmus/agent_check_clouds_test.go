package main

import (
	"context"
	"log/slog"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/internal/obs"
)

// TestStartChecksOtherClouds: an agent with the credentials of its machine always serves, and its log says if they allow too much or too
// little.
func TestStartChecksOtherClouds(t *testing.T) {
	for name, start := range cloudBuckets {
		t.Run(name, func(t *testing.T) {
			b := start(t)
			dir := t.TempDir()
			l := startControlAlone(t, dir, bucketURL(dir, ""))
			l.operate("group", "create", "prod")
			l.operate("share", "create", "orders", "--bucket", b.url)
			l.operate("grant", "create", "--group", "prod", "--access", "produce", "--share", "orders")
			b.grant("agent", iam.Produce)
			b.own("owner")
			serves := func(member string) (logged string) {
				t.Helper()
				b.be(member)
				c := loopbackAgent("prod", rolesOf("produce"))
				c.Login.Addresses = []string{l.controlAddr()}
				l.must(c.Validate())
				var log lockedBuffer
				a, err := agent.Start(l.ctx, c, agent.Deps{Log: slog.New(slog.NewTextHandler(&log, nil)), Registry: obs.NewRegistry(), Open: openBucket})
				l.must(err)
				l.must(a.Stop(context.WithoutCancel(l.ctx)))
				return log.String()
			}
			// The share default is in a folder, which has no permissions.
			if logged := serves("agent"); strings.Contains(logged, "level=WARN") || strings.Contains(logged, "default orders") || strings.Contains(logged, "cannot confirm") {
				t.Errorf("with the right permissions:\n%s", logged)
			}
			logged := serves("owner")
			for _, want := range []string{
				"level=WARN", "get the object just put; replace the object just put; list the cluster's prefix",
				"isthmus iam policy --role produce --cloud " + name + " --bucket acme-stream", "--cluster isthmus --share orders --group prod",
			} {
				if !strings.Contains(logged, want) {
					t.Errorf("the bucket's owner: the log does not say %q:\n%s", want, logged)
				}
			}
			if logged := serves("nobody"); !strings.Contains(logged, "level=WARN") || !strings.Contains(logged, "failed: put a new object") {
				t.Errorf("without permissions:\n%s", logged)
			}
			b.server.CloseBuckets()
			if logged := serves("agent"); !strings.Contains(logged, "inconclusive: put a new object") {
				t.Errorf("without the server:\n%s", logged)
			}
		})
	}
}
