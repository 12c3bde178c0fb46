package mirror

import (
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/mirrors"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

func TestAPromotionWaitsUntilTheEndsStandStill(t *testing.T) {
	s := mirrors.Stillness{}
	for i, step := range []struct {
		asked, answered, end int64
		want                 string
	}{
		{0, 3, 5, "must stand still"},
		{12, 20, 5, "must stand still"}, // the agent may have looked at 3 and at 12
		{21, 21, 6, "stop its producers"},
		{30, 30, 6, "stop its producers"},
		{31, 31, 6, ""},
	} {
		seen := &mirrorpb.Answer{Topics: []*mirrorpb.SourceTopic{{Name: "busy", Partitions: []*mirrorpb.SourcePartition{{}, {End: step.end}}}, {Name: "idle"}}}
		got, err := awaitStillEnds(s, seen, time.Unix(step.asked, 0), time.Unix(step.answered, 0))
		if err != nil || !strings.Contains(got, step.want) || (got == "") != (step.want == "") {
			t.Errorf("step %d: it waits for %q, %v; want %q", i, got, err, step.want)
		}
	}
}
