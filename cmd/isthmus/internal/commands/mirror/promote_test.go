package mirror

import (
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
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

func TestARefusalForMissingRecordsIsForetold(t *testing.T) {
	source := &mirrorpb.SourceTopic{Partitions: []*mirrorpb.SourcePartition{{Start: 4}}}
	for _, c := range []struct {
		start, trimmed, retention int64
		named, refused            bool
	}{{4, 0, 0, false, false}, {9, 0, 0, true, true}, {9, 8, 0, true, true}, {9, 9, 0, true, false}, {9, 0, 1000, true, false}} {
		got := describeStarts(&mirrorpb.Status{
			Mirror:     &mirrorpb.Mirror{Settings: &mirrorpb.Settings{RetentionMs: c.retention}},
			Partitions: []*mirrorpb.PartitionStatus{{Start: c.start, Position: &mirrorpb.Position{Trimmed: c.trimmed}}},
		}, source)
		if strings.Contains(got, "5 offsets") != c.named || strings.Contains(got, "can't be promoted") != c.refused {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
