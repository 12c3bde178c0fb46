package console

import (
	"context"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// ListMirrors has 100 mirrors of the first topic. The first has the longest lag, and the last has stopped. Those of odd number
// have a filter.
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
		s := &mirrorpb.Status{Mirror: m, Topic: topicName(n), Share: shareName(1 + n/100), LagMs: new(int64(2500 / n)), Readers: []string{"acme"}}
		if n%2 == 1 {
			m.Settings = &mirrorpb.Settings{Filter: &mirrorpb.Filter{Format: "json", Where: []string{"tenant=acme"}, Keep: []string{"id", hostile}, Hash: []string{"@key"}}}
			misfits := &mirrorpb.Misfits{Count: 3, LastOffset: 4711, LastReason: w.text, LastAt: today.UnixMilli()}
			s.Misfits, s.Partitions = 3, []*mirrorpb.PartitionStatus{{}, {Position: &mirrorpb.Position{Index: 1, Misfits: misfits}}}
		}
		listed.Mirrors = append(listed.Mirrors, s)
	}
	listed.Followed = []*mirrorpb.SourceStatus{{Source: &mirrorpb.FollowedSource{Kafka: "eu", Offsets: true}, Mirrors: 2, LagMs: new(int64(600_000)), Problem: "too late"}}
	return listed, nil
}

func TestMirrorsAreShownWhereTheyCanBeListed(t *testing.T) {
	s := newSite(t)
	for _, fault := range []error{nil, client.ErrDenied} {
		s.change(func(w *world) { w.noMirrors = fault })
		for address, want := range map[string]string{
			"/map?share=" + shareName(1): ">mirror 2.5 s →<",
			"/map?share=" + shareName(2): `class="mirror blocked"`,
			"/topics/" + topicName(0):    `data-l="Read by">acme, group-`,
			"/map?view=mirrors":          `<p class="problem">A failover from eu would lose the last 10 min of records`,
			"/topics/" + topicName(1):    "<dt>Lag<dd>2.5 s",
		} {
			if status, body := s.get("admin", address); status != http.StatusOK || strings.Contains(body, want) != (fault == nil) {
				t.Errorf("%.40s with the fault %v: status %d, or wrong about %s", address, fault, status, want)
			}
		}
	}
}

func TestFiltersAreShownBesideTheReaders(t *testing.T) {
	s := newSite(t)
	for _, address := range []string{"/topics/" + topicName(0), "/map?view=mirrors", "/access/grants?q=" + shareName(1), "/groups/" + groupName(34), link("/do/review", "share", shareName(1))} {
		s.has("admin", address, "records where tenant=acme; keeps id, "+hostile+"; hashes @key")
	}
	s.has("admin", "/topics/"+topicName(0), "3 records withheld")
	s.has("admin", "/topics/"+topicName(1), "Where<dd>tenant=acme", "3 records withheld", `"Last offset">4,711<td>`+hostile, "Change the filter")
	s.has("admin", "/topics/"+topicName(2), "Add a filter", "!withheld")
	s.has("owner", "/topics/"+topicName(1), "!/do/filter") // the source is another owner's
}

func TestAnAlteredFilterHasOnlyWhatTheFormShows(t *testing.T) {
	s, form := siteWith(t, orders), link("/do/filter", "topic", topicName(1))
	s.has("admin", form, `"Keep id" checked`, `"Hash @key" checked`, ">tenant=acme</textarea>", `value="json" checked`)
	_, body := s.get("admin", form)
	was := "&was=" + regexp.MustCompile(`name="was" value="(\w+)"`).FindStringSubmatch(body)[1]
	for choice, want := range map[string]string{"&hash=@key&format=json&trim=on": " --format json --hash @key --trim", "&whole=on": ""} {
		answered, body := s.confirmed(form + was + choice)
		s.post("admin", answered)
		ran := strings.Join(slices.Concat(s.ran...), " ")
		if ran != "mirror alter "+topicName(1)+" --remove-filter --yes"+want || strings.Contains(body, "are deleted") != (want != "") {
			t.Errorf("%s ran %s, or is wrong about the records so far", choice, ran)
		}
	}
	for _, person := range []string{"view", "owner", "member"} {
		if status, _ := s.post(person, form+was+"&whole=on"); status != http.StatusForbidden {
			t.Errorf("%s: status %d", person, status)
		}
	}
	s.ran = nil
	for address, want := range map[string]string{form + was: "tick or name the fields", form + "&was=other&keep=tenant": "no longer those that you saw"} {
		if _, body := s.post("admin", address); !strings.Contains(body, want) || len(s.ran) > 0 {
			t.Errorf("%s ran %q, want a page with %q", address, s.ran, want)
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
