package mirrors

import (
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/mirrortext"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

func TestABackfillEndsAlthoughItsSourceIsBusy(t *testing.T) {
	goals := map[string]int64{}
	for _, step := range []struct {
		mirrortext.Mirror
		want string
	}{
		{mirrortext.Mirror{}, "copy: waits for an agent's report"},
		{mirrortext.Mirror{LagMs: new(int64(1)), Copied: 1000, Behind: 3000, TimeLeftMs: 89_500}, "copy: 25% copied, 3,000 offsets to go, about 1m30s left"},
		{mirrortext.Mirror{LagMs: new(int64(1)), Copied: 4000, Behind: 50}, ""},
	} {
		step.Topic, step.State = "copy", mirrortext.Following
		if got := backfilling([]mirrortext.Mirror{step.Mirror}, goals); got != step.want {
			t.Errorf("it waits for %q, want %q", got, step.want)
		}
	}
}

func TestTheGroupThatCopiesGetsNoOtherRecordsOfTheTarget(t *testing.T) {
	c := &cluster{shareOf: map[string]string{"salaries": "used"}, agents: []client.Agent{{Group: "export", Roles: []string{"mirror", "fetch", "jobs"}}}}
	for share, want := range map[string][]string{"empty": {"produce", "fetch", "jobs"}, "used": {"produce"}} {
		p := &Plan{order: Order{Share: client.Share{Name: share}}, share: client.Share{Name: share}}
		p.add("export", "", &controlpb.CreateMirror{Topic: "orders", Kafka: "prod", Source: "orders"})
		p.planAccess(c)
		var got []string
		for _, g := range p.grants {
			got = append(got, g.Access)
		}
		if !slices.Equal(got, want) {
			t.Errorf("in share %s it gets %v, want %v", share, got, want)
		}
	}
}

func FuzzParseSources(f *testing.F) {
	for _, text := range []string{"orders", " prod / eu.* ", "kafka:9092/orders", "/", "a/b/c", "[a"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		all, err := parseSources([]string{text})
		if (err == nil) != (len(all) == 1) {
			t.Fatalf("%q gives %v, %v", text, all, err)
		}
		for _, patterns := range all {
			if !matches(patterns[0], strings.ReplaceAll(patterns[0], "*", "a.b")) {
				t.Errorf("%q is accepted, and matches nothing", text)
			}
		}
	})
}
