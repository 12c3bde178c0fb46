package control

import (
	"fmt"
	"testing"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func TestAClientsTrimsAreSummed(t *testing.T) {
	w := newInviting(t)
	trim := func(by *controlpb.Author, offset int64) {
		e := topicEvent(by, &topic.Topic{Name: "t", Share: "orders"}, describeTrim("t", []*controlpb.LogStart{{Offset: offset}}))
		e.Records = 1
		w.s.audit.sumTrims(e, w.s.clock.stateTime)
		w.s.record(e)
	}
	streams, person := &controlpb.Author{Identity: "User:app", Binding: "prod", Group: "prod"}, &controlpb.Author{Identity: "ann", Binding: "ann"}
	trim(streams, 1)
	w.s.audit.noteArchived(w.s.audit.last)
	for offset := range int64(9) {
		trim(streams, offset+2)
	}
	w.s.clock.stateTime += 60 * minute
	trim(streams, 11)
	trim(person, 11)
	trim(person, 12)
	events, _ := w.s.Audit(&controlpb.AuditRequest{Contains: trimPrefix})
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
