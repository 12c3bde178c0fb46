package console

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/finding"
)

func TestHomeSaysWhatAFailoverWouldLose(t *testing.T) {
	s, line := newSite(t), regexp.MustCompile(`<p id="standby">.*?</p>`)
	for _, c := range []struct {
		standby *client.StandbyStatus
		found   []finding.Finding
		want    string
	}{
		{nil, nil, ""},
		{&client.StandbyStatus{Bucket: "s3://us", Ready: true, LagMs: new(int64(0))}, nil, "✓ A failover to s3://us would lose nothing."},
		{&client.StandbyStatus{Bucket: "s3://us"}, nil, "! A failover to s3://us is not known to work: no whole, usable copy is reported."},
		{
			&client.StandbyStatus{Bucket: "s3://us", LagMs: new(int64(3000))}, []finding.Finding{finding.StandbyReach.Problem("denied").Of(finding.Group, "acme")},
			"✗ A failover to s3://us would lose the last 3 s. The agents of acme may not follow.",
		},
	} {
		s.change(func(w *world) {
			w.status.Standby, w.status.Findings = c.standby, c.found
			for i := range w.config.Shares {
				w.config.Shares[i].Roles = nil // roles without a running agent would take the tick away
			}
		})
		status, body := s.get("admin", "/home")
		if got := strings.TrimSuffix(strings.TrimPrefix(line.FindString(body), `<p id="standby">`), "</p>"); status != http.StatusOK || got != c.want {
			t.Errorf("status %d, and the line %q, want %q", status, got, c.want)
		}
	}
}
