package access

import (
	"fmt"
	"testing"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func TestAClientsTrimsAreSummed(t *testing.T) {
	s := newTestState()
	trim := func(by *controlpb.Author, offset int64) {
		e := TopicEvent(by, &topic.Topic{Name: "t", Share: "orders"}, fmt.Sprint(TrimPrefix, "t: partition 0 to offset ", offset))
		e.Records = 1
		s.RecordTrim(e)
	}
	streams, person := &controlpb.Author{Identity: "User:app", Binding: "prod", Group: "prod"}, &controlpb.Author{Identity: "ann", Binding: "ann"}
	trim(streams, 1)
	s.audit.noteArchived(s.audit.last)
	for offset := range int64(9) {
		trim(streams, offset+2)
	}
	s.clock.StateTime += 60 * base.Minute
	trim(streams, 11)
	trim(person, 11)
	trim(person, 12)
	events, _ := s.Audit(&controlpb.AuditRequest{Contains: TrimPrefix})
	got := ""
	for _, e := range events {
		got += fmt.Sprintln(e.GetIdentity(), e.GetRecords(), e.GetDetail())
	}
	want := `User:app 9 trim topic t: partition 0 to offset 10; with earlier trims of this hour
User:app 1 trim topic t: partition 0 to offset 11
ann 1 trim topic t: partition 0 to offset 11
ann 1 trim topic t: partition 0 to offset 12
`
	if got != want {
		t.Errorf("the audit has:\n%s", got)
	}
}
