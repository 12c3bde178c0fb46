package mirrorwatch

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func TestStatusOfAMirrorOfKafka(t *testing.T) {
	var w Watch
	w.Reset(0)
	id := make([]byte, 16)
	report := func(session uint64, now int64, fault string) {
		w.Poll("export", session, &mirrorpb.Report{Sources: []string{"prod"}}, now)
		w.Note(session, &mirrorpb.Progress{TopicId: id, Partitions: []*mirrorpb.PartitionProgress{{SourceEnd: new(int64(1000)), LagMs: 500}, {Index: 9, SourceEnd: new(int64(1))}}}, 1, fault, now)
	}
	check := func(now, next int64, want string) {
		t.Helper()
		x := &mirrorpb.Status{
			Mirror:     &mirrorpb.Mirror{TopicId: id, State: mirrorpb.State_STATE_FOLLOWING, Source: &mirrorpb.Source{Kafka: "prod"}, Settings: &mirrorpb.Settings{Group: "export"}},
			Partitions: []*mirrorpb.PartitionStatus{{Position: &mirrorpb.Position{Next: next}}},
		}
		w.Complete(x, now)
		if got := fmt.Sprintf("lag %t %d, %d behind, %d left: %s", x.LagMs != nil, x.GetLagMs(), x.GetOffsetsBehind(), x.GetTimeLeftMs(), x.GetFault()); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
	check(1000, 0, "lag false 0, 0 behind, 0 left: ")
	report(1, 3000, "wrong password")
	report(2, 3000, "")
	check(3000, 0, "lag true 500, 1000 behind, 0 left: wrong password")
	report(1, 5000, "")
	check(5000, 200, "lag true 500, 800 behind, 8000 left: ")
	check(35_000, 1000, "lag true 30500, 0 behind, 0 left: "+NoAgent("export", "prod"))
	w.Prune(35_000, func(topic.ID) bool { return false })
	if len(w.mirrors)+len(w.agents) > 0 {
		t.Errorf("%v and %v are left", w.mirrors, w.agents)
	}
}

func TestAQuestionReachesOnlyItsGroupAndSource(t *testing.T) {
	var w Watch
	w.Reset(0)
	q := &question{Question: &mirrorpb.Question{Number: 1, Kafka: "prod"}, answer: make(chan *mirrorpb.Answer, 1)}
	w.add("export", q)
	asking, answering := &mirrorpb.Report{Sources: []string{"prod"}}, &mirrorpb.Report{Sources: []string{"prod"}, Answers: []*mirrorpb.Answer{{Number: 1}}}
	got := []int{
		len(w.Poll("rival", 1, answering, askAgain)), len(w.Poll("export", 2, nil, askAgain)), len(w.Poll("export", 3, asking, askAgain)),
		len(w.Poll("export", 4, asking, askAgain+1)), len(w.Poll("export", 4, asking, 2*askAgain)),
		len(w.Poll("export", 3, answering, 3*askAgain)), len(w.Poll("export", 4, answering, 3*askAgain)),
	}
	if !slices.Equal(got, []int{0, 0, 1, 0, 1, 0, 0}) || len(q.answer) != 1 {
		t.Errorf("questions %v, %d answers", got, len(q.answer))
	}
	for w.add("export", q) {
	}
	if a := w.Ask(t.Context(), "export", q.Question); !strings.Contains(a.GetFault(), "16 questions") {
		t.Error(a)
	}
}

func TestAPartitionOfThisClusterThatNobodyCopiesIsAFault(t *testing.T) {
	var w Watch
	w.Reset(0)
	w.Poll("export", 1, &mirrorpb.Report{}, 60_000)
	for lag, want := range map[int64]bool{1000: false, 40_000: true} {
		x := &mirrorpb.Status{
			Mirror:     &mirrorpb.Mirror{TopicId: make([]byte, 16), State: mirrorpb.State_STATE_FOLLOWING, Settings: &mirrorpb.Settings{Group: "export"}},
			Partitions: []*mirrorpb.PartitionStatus{{SourceEnd: new(int64(5)), LagMs: lag}},
		}
		if w.Complete(x, 60_000); strings.Contains(x.GetFault(), "some of its partitions") != want {
			t.Errorf("%d ms behind: fault %q", lag, x.GetFault())
		}
	}
}

func TestAMirrorHasCaughtUpAlthoughItsLastRecordsWereWithheld(t *testing.T) {
	for _, c := range []struct {
		end, lag, now int64 // the report is from 1000, and the source ends at 100
		want          string
	}{
		{100, 0, 1400, "0 ms, 0 behind, 100 copied"},
		{90, 0, 1400, "400 ms, 10 behind, 90 copied"},
		{100, 5, 1400, "900 ms, 80 behind, 20 copied"},
		{100, 0, 20_000, "900 ms, 80 behind, 20 copied"},
	} {
		var w Watch
		w.Reset(0)
		id := make([]byte, 16)
		w.Note(1, &mirrorpb.Progress{TopicId: id, Partitions: []*mirrorpb.PartitionProgress{{SourceEnd: &c.end, LagMs: c.lag}}}, 1, "", 1000)
		x := &mirrorpb.Status{
			Mirror:     &mirrorpb.Mirror{TopicId: id, State: mirrorpb.State_STATE_FOLLOWING, Settings: &mirrorpb.Settings{Filter: &mirrorpb.Filter{}}},
			Partitions: []*mirrorpb.PartitionStatus{{Position: &mirrorpb.Position{Next: 20}, SourceEnd: new(int64(100)), LagMs: 900}},
		}
		w.Complete(x, c.now)
		if got := fmt.Sprintf("%d ms, %d behind, %d copied", x.GetLagMs(), x.GetOffsetsBehind(), x.GetOffsetsCopied()); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

// kafkaStatus returns the status of a mirror at offset 10, after a report.
func kafkaStatus(w *Watch, state mirrorpb.State, p *mirrorpb.Progress, fault string, now int64) *mirrorpb.Status {
	p.TopicId = make([]byte, 16)
	w.Poll("export", 1, &mirrorpb.Report{Sources: []string{"prod"}}, now)
	w.Note(1, p, 1, fault, now)
	x := &mirrorpb.Status{
		Mirror:     &mirrorpb.Mirror{TopicId: p.GetTopicId(), State: state, Source: &mirrorpb.Source{Kafka: "prod"}, Settings: &mirrorpb.Settings{Group: "export"}},
		Partitions: []*mirrorpb.PartitionStatus{{Position: &mirrorpb.Position{Next: 10}}},
	}
	w.Complete(x, now)
	return x
}

func TestAMirrorThatStandsStillIsNotAllRight(t *testing.T) {
	const now = 10_000_000
	for name, c := range map[string]struct {
		stable, end, lag, seenAgo int64
		fault                     string
		wantLag                   int64
		wantFault, wantDelay      string
	}{
		"caught up":           {10, 10, 0, 900, "", 0, "", ""},
		"source gone":         {10, 10, 0, 900, "silent", 900, "silent", ""},
		"source not seen":     {10, 10, 0, 9000, "", 9000, "", ""},
		"short transaction":   {10, 20, 9000, 0, "", 9000, "", ""},
		"long transaction":    {10, 20, 60_000, 0, "", 60_000, "", "open transaction at offset 10"},
		"hanging transaction": {10, 20, 1_000_000, 0, "", 1_000_000, "open transaction", ""},
		"no progress":         {20, 20, 200_000, 0, "", 200_000, "", "copied nothing"},
	} {
		var w Watch
		w.Reset(0)
		p := &mirrorpb.Progress{Partitions: []*mirrorpb.PartitionProgress{{SourceStable: &c.stable, SourceEnd: &c.end, LagMs: c.lag, SeenAt: now - c.seenAgo}}}
		kafkaStatus(&w, mirrorpb.State_STATE_FOLLOWING, p, c.fault, now-c.lag)
		x := kafkaStatus(&w, mirrorpb.State_STATE_FOLLOWING, p, c.fault, now)
		says := func(got, want string) bool { return strings.Contains(got, want) && (got == "") == (want == "") }
		if x.GetLagMs() != c.wantLag || x.GetSeenMsAgo() != c.seenAgo || !says(x.GetFault(), c.wantFault) || !says(x.GetDelay(), c.wantDelay) {
			t.Errorf("%s: %v", name, x)
		}
	}
}
