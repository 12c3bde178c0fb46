package console

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// ListMirrors has 100 mirrors of the first topic. The first has the longest lag, and the last has stopped.
func (w *world) ListMirrors(context.Context, string) (*controlpb.ListMirrorsResponse, error) {
	if w.noMirrors != nil {
		return nil, w.noMirrors
	}
	listed := &controlpb.ListMirrorsResponse{}
	for n := 1; n <= 100; n++ {
		m := &mirrorpb.Mirror{Source: &mirrorpb.Source{Topic: topicName(0), Share: shareName(0)}, State: mirrorpb.State_STATE_FOLLOWING}
		if n == 100 {
			m.State, m.Reason = mirrorpb.State_STATE_STOPPED, w.text
		}
		listed.Mirrors = append(listed.Mirrors, &mirrorpb.Status{Mirror: m, Topic: topicName(n), Share: shareName(1 + n/100), LagMs: new(int64(2500 / n)), Readers: []string{"acme"}})
	}
	return listed, nil
}

func TestMirrorsAreShownWhereTheyCanBeListed(t *testing.T) {
	s := newSite(t)
	for _, fault := range []error{nil, client.ErrOlder, client.ErrDenied} {
		s.change(func(w *world) { w.noMirrors = fault })
		for address, want := range map[string]string{
			"/map?share=" + shareName(1): ">mirror 2.5 s →<",
			"/map?share=" + shareName(2): `class="mirror blocked"`,
			"/topics/" + topicName(0):    `data-l="Read by">acme<`,
			"/topics/" + topicName(1):    "<dt>Lag<dd>2.5 s",
		} {
			if status, body := s.get("admin", address); status != http.StatusOK || strings.Contains(body, want) != (fault == nil) {
				t.Errorf("%.40s with the fault %v: status %d, or wrong about %s", address, fault, status, want)
			}
		}
	}
}

func TestOneClickChoosesAMirror(t *testing.T) {
	s := newSite(t)
	for _, name := range []string{"invite", "grant"} {
		s.ran = nil
		s.post("admin", link("/do/"+name, "group", groupName(1), "account", "555555555555", "topic", topicName(1), "mirror", "on"))
		if len(s.ran) != 1 || !slices.Contains(s.ran[0], "--mirror") || !slices.Contains(s.ran[0], "--print") {
			t.Errorf("%s ran %q", name, s.ran)
		}
		// The command refuses defaults that would open more, and asks for these.
		s.ran = nil
		s.post("admin", link("/do/"+name, "group", groupName(1), "account", "555555555555", "topic", topicName(1), "mirror", "on", "mirror-share", "apart", "mirror-group", "copier"))
		if ran := strings.Join(slices.Concat(s.ran...), " "); !strings.Contains(ran, "apart") || !strings.Contains(ran, "copier") {
			t.Errorf("%s ran %q", name, s.ran)
		}
	}
}
