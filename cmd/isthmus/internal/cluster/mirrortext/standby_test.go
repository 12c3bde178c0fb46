package mirrortext

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

func TestAStandbySaysWhatAFailoverWouldLose(t *testing.T) {
	const begins = "A failover from eu would lose "
	for want, change := range map[string]func(*Standby){
		"the last 0.4 s of records (2 mirrors); the offsets of 1 consumer group are 3.0 s old":           nil,
		"an unknown number of records (2 mirrors); the offsets of 1 consumer group are 3.0 s old":        func(s *Standby) { s.LagMs = nil },
		"the last 0.4 s of records (2 mirrors); the offsets of 1 consumer group are of unknown age":      func(s *Standby) { s.OffsetsMsAgo = nil },
		"the last 0.4 s of records (2 mirrors), and all of carts; no consumer group is copied":           func(s *Standby) { s.Unmirrored, s.ConsumerGroups = []string{"carts"}, nil },
		"the last 0.4 s of records (2 mirrors); stopped, and further behind: a; no offsets are followed": func(s *Standby) { s.Stopped, s.Follows = []string{"a"}, false },

		"the last 0.4 s of records (2 mirrors), and any new topics; the offsets of 1 consumer group are 3.0 s old": func(s *Standby) { s.TopicsUnknown = true },
		"the records in flight (2 mirrors); the offsets of 1 consumer group are 3.0 s old; not copied, because they have run here: audit": func(s *Standby) {
			s.LagMs, s.LocalGroups = new(int64(0)), []string{"audit"}
		},
	} {
		s := Standby{Source: "eu", Mirrors: 2, LagMs: new(int64(400)), Follows: true, ConsumerGroups: []string{"billing"}, OffsetsMsAgo: new(int64(3000))}
		if change != nil {
			change(&s)
		}
		if s.String() != begins+want+". Users and ACLs aren't copied" || s.Whole() != (change == nil) {
			t.Errorf("got  %s (whole: %t)\nwant %s", s, s.Whole(), begins+want)
		}
	}
}

func TestMirrorsAreNoWholeStandbyOfIsthmus(t *testing.T) {
	s := Standby{Source: "eu", Isthmus: true, LagMs: new(int64(0)), Follows: true, OffsetsMsAgo: new(int64(0))}
	if s.Whole() || !strings.Contains(s.String(), "isthmus standby create at eu") {
		t.Errorf("%s (whole: %t)", s, s.Whole())
	}
}

func TestAFailoverIsNotCalledAPromotion(t *testing.T) {
	m := Of(&mirrorpb.Status{Mirror: &mirrorpb.Mirror{State: mirrorpb.State_STATE_PROMOTED, FailedOver: true}, Late: 12, BeyondGap: 2, SourceMoves: true})
	if got := m.Progress(); got != "its source is back, with 12 offsets that the topic lacks, and still gets records; the gap was too small" {
		t.Error(got)
	}
	if got := Summary([]Mirror{m}); got != "1 failed over" || m.State != Promoted {
		t.Errorf("%q, in the state %s", got, m.State)
	}
}
