package control

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/table"
)

// topicAudit describes the events of the kind topic that contain a text.
func topicAudit(s *State, text string) (lines []string) {
	events, _ := s.Audit(&controlpb.AuditRequest{Contains: text})
	for _, e := range events {
		if e.GetKind() == access.AuditTopic {
			lines = append(lines, fmt.Sprintf("by=%s binding=%s group=%s share=%s topic=%s: %s",
				e.GetIdentity(), e.GetBinding(), e.GetGroup(), e.GetShare(), e.GetTopic(), e.GetDetail()))
		}
	}
	return lines
}

// TestTheAuditSaysWhoAbortedATransaction: the event has the transaction's group, so that its members see it.
func TestTheAuditSaysWhoAbortedATransaction(t *testing.T) {
	operator := &controlpb.Author{Identity: "ann", Binding: "ops"}
	for _, c := range []struct {
		name    string
		by      *controlpb.Author
		expired bool
		number  uint64
		stays   bool
		want    []string
	}{
		{name: "an operator", by: operator, expired: true, want: []string{`by=ann binding=ops group=prod share= topic=: abort the open transaction of "t"`}},
		{name: "an operator who means another transaction", by: operator, expired: true, number: 99, stays: true},
		{name: "the timeout", expired: true},
		{name: "the client"},
	} {
		t.Run(c.name, func(t *testing.T) {
			a := newAccounts(t, Rules, "rival", "prod")
			producer := a.must(a.initTransactions("prod", "t", 1000)).ProducerID
			if code := a.commit("prod", 1, segment.Producer{ID: producer}, segment.EpochTransaction); code != 0 {
				t.Fatalf("the row is refused with %d", code)
			}
			for range 2 { // a repetition ends nothing
				a.apply(&controlpb.Command{By: c.by, Op: &controlpb.Command_EndTransaction{EndTransaction: &controlpb.EndTransactionCommand{
					Id: "t", ProducerId: producer, Expired: c.expired, Number: c.number,
				}}})
			}
			if stays := a.s.transactions.open.Len() > 0; stays != c.stays {
				t.Errorf("the transaction is open: %t", stays)
			}
			if got := topicAudit(a.s, "abort"); !slices.Equal(got, c.want) {
				t.Errorf("the audit has %q, want %q", got, c.want)
			}
		})
	}
}

// TestTheAuditSaysThatATopicWasPurgedEarly: the owners of the purged topic see the event, so it must not name who needed the room.
func TestTheAuditSaysThatATopicWasPurgedEarly(t *testing.T) {
	w := newInviting(t)
	w.s.limits.MaxPartitions = 8
	for _, name := range []string{"older", "newer"} {
		w.now++
		id := w.mustCreateTopic(name, "payroll", "", 3)
		w.apply("", &controlpb.Command{Op: &controlpb.Command_DeleteTopic{DeleteTopic: &controlpb.DeleteTopicCommand{Id: id[:]}}})
	}
	early := []string{"by= binding= group= share=payroll topic=older: purge deleted topic older early, to make room for new partitions"}
	for i, c := range []struct {
		name       string
		partitions int32
		refused    bool
		want       []string
	}{
		{name: "fits", partitions: 2},
		{name: "fits", partitions: 2, refused: true},
		{name: "crowds", partitions: 2, want: early},
	} {
		r := w.s.Apply(&controlpb.Command{Time: w.now, By: &controlpb.Author{Identity: "olga", Binding: "olga"}, Op: &controlpb.Command_CreateTopic{
			CreateTopic: &controlpb.CreateTopicCommand{Name: c.name, Id: fmt.Appendf(nil, "%16d", i), Partitions: c.partitions, Share: "orders"},
		}})
		if (r.Code != 0) != c.refused {
			t.Fatalf("create %s: code %d, %s", c.name, r.Code, r.Reason)
		}
		if got := topicAudit(w.s, "purge"); !slices.Equal(got, c.want) || w.s.deleted.byID.Len() != 2-len(c.want) {
			t.Errorf("after create %s, %d topics can be restored, and the audit has %q, want %q", c.name, w.s.deleted.byID.Len(), got, c.want)
		}
	}
	w.now += w.s.limits.UndeleteWindow.Milliseconds() + 1
	w.apply("", &controlpb.Command{Op: &controlpb.Command_Tick{Tick: &controlpb.TickCommand{}}})
	if got := topicAudit(w.s, "purge"); !slices.Equal(got, early) || w.s.deleted.byID.Len() != 0 {
		t.Errorf("after the time for restoring, %d topics can be restored, and the audit has %q", w.s.deleted.byID.Len(), got)
	}
}

func TestTheAuditSaysWhoRemovedRowsOfATable(t *testing.T) {
	w := newInviting(t)
	id := w.mustCreateTopic("pay", "payroll", "", 1)
	settings := func(retention int64) *controlpb.TableSettings {
		return &controlpb.TableSettings{Format: table.Raw, FreshnessMs: 60_000, RetentionMs: retention}
	}
	for _, c := range []struct {
		change *controlpb.ChangeTableRequest
		want   string
	}{
		{&controlpb.ChangeTableRequest{Change: &controlpb.ChangeTableRequest_Create{Create: settings(-1)}}, "create table pay"},
		{&controlpb.ChangeTableRequest{Change: &controlpb.ChangeTableRequest_Alter{Alter: settings(5)}}, "alter table pay: format raw, freshness 60000 ms, retention 5 ms"},
		{&controlpb.ChangeTableRequest{Change: &controlpb.ChangeTableRequest_Delete{Delete: true}}, "delete table pay"},
	} {
		c.change.Topic = "pay"
		w.apply("", &controlpb.Command{By: &controlpb.Author{Identity: "olga"}, Op: &controlpb.Command_Tables{
			Tables: &controlpb.TablesCommand{Op: &controlpb.TablesCommand_Change{Change: c.change}, Uuid: id[:]},
		}})
		if events, _ := w.s.Audit(&controlpb.AuditRequest{Contains: c.want}); len(events) != 1 || events[0].GetIdentity() != "olga" || events[0].GetShare() != "payroll" {
			t.Errorf("%s: the audit has %v", c.want, events)
		}
	}
}

// TestTheAuditGivesOutWholeCharacters, although the limit of a stored text has cut one in two.
func TestTheAuditGivesOutWholeCharacters(t *testing.T) {
	w := newInviting(t)
	w.apply("", &controlpb.Command{Op: &controlpb.Command_Audit{Audit: &controlpb.AuditCommand{
		Events: []*controlpb.AuditEvent{{Kind: access.AuditChange, Detail: "x" + strings.Repeat("é", 600)}},
	}}})
	found, _ := w.s.Audit(&controlpb.AuditRequest{})
	_, unarchived := w.s.Unarchived(1000)
	for reader, events := range map[string][]*controlpb.AuditEvent{
		"Audit": found, "Unarchived": unarchived, "AuditEvents": w.s.AuditEvents(0, 1000, true, 1),
	} {
		if got := events[len(events)-1].GetDetail(); got != "x"+strings.Repeat("é", 511) {
			t.Errorf("%s gives %d bytes: %q", reader, len(got), got)
		}
	}
}
