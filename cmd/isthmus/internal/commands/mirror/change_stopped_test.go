package mirror

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

func TestAStoppedMirrorHoldsUpNoOtherOfItsSource(t *testing.T) {
	of := func(name string, state mirrorpb.State, keep ...string) *mirrorpb.Status {
		settings := &mirrorpb.Settings{Group: "g", Filter: &mirrorpb.Filter{Format: "json", Keep: keep}}
		return &mirrorpb.Status{Topic: name, Mirror: &mirrorpb.Mirror{State: state, Settings: settings}}
	}
	all := []*mirrorpb.Status{
		of("a", mirrorpb.State_STATE_STOPPED, "id", "phone"), of("b", mirrorpb.State_STATE_STOPPED, "id"), of("c", mirrorpb.State_STATE_FOLLOWING, "id", "phone"),
	}
	for line, want := range map[string]string{
		"--drop phone":        "[c] mirror b needs no change\nstopped mirrors stay as they are, with their records: a (isthmus mirror alter a --trim",
		"--keep id":           "[c] stopped mirrors stay as they are, with their records: a, b (isthmus mirror alter a b --trim",
		"--freshness 5s":      "[c] stopped mirrors stay as they are, with their records: a, b ",
		"--history":           "[c] stopped mirrors stay as they are, with their records: a, b ",
		"--group h --trim":    "[c] stopped mirrors stay as they are, with their records: a, b ",
		"--drop phone --trim": "[a b c] <nil>",
	} {
		cmd, words := &cobra.Command{}, strings.Fields(line)
		s := addSettings(cmd)
		trim, history := cmd.Flags().Bool("trim", false, ""), cmd.Flags().Bool("history", false, "")
		if err := cmd.ParseFlags(words); err != nil {
			t.Fatal(err)
		}
		var talk strings.Builder
		altered, stopped := setStoppedAside(&talk, slices.Clone(all), mirrors.Refilter{Flags: s.filter}, s.over, *trim, *history)
		var names []string
		for _, m := range altered {
			names = append(names, m.GetTopic())
		}
		if got := fmt.Sprintf("%v %s%v", names, &talk, errStopped(stopped)); !strings.HasPrefix(got, want) {
			t.Errorf("%s: %q, want %q", line, got, want)
		}
	}
}
