package control

import (
	"fmt"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// TestTopicsInALoopPushOutOnlyTheirOwnEvents: the archive is down, and a group and an owner change topics and tables without end.
func TestTopicsInALoopPushOutOnlyTheirOwnEvents(t *testing.T) {
	limits := base.DefaultLimits()
	limits.MaxAuditEvents = 30
	s := NewState(limits)
	apply := func(by *controlpb.Author, c *controlpb.Command) {
		t.Helper()
		c.By = by
		if r := s.Apply(c); r.Code != 0 {
			t.Fatalf("%v: %d %s", c, r.Code, r.Reason)
		}
	}
	create := func(by *controlpb.Author, name string) []byte {
		id := fmt.Appendf(nil, "%16s", name)
		apply(by, &controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{Name: name, Id: id, Partitions: 1, Share: "orders"}}})
		return id
	}
	apply(nil, &controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Rules: Rules}}})
	apply(nil, &controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{Identity: "kept", Change: &controlpb.WallChange{
		Change: &controlpb.WallChange_PutShare{PutShare: &controlpb.Share{Name: "orders", Bucket: "s3://orders"}},
	}}}})
	create(&controlpb.Author{Identity: "kept", Group: "shop", Binding: "shop"}, "a")
	create(&controlpb.Author{Identity: "kept", Binding: "ops"}, "b")
	group, owner := &controlpb.Author{Group: "rival", Binding: "rival"}, &controlpb.Author{Binding: "own"}
	settings := &controlpb.TableSettings{Format: "raw", FreshnessMs: 60_000}
	table := &controlpb.ChangeTableRequest{Topic: "a", Change: &controlpb.ChangeTableRequest_Create{Create: settings}}
	for i := range 100 {
		apply(group, &controlpb.Command{Op: &controlpb.Command_DeleteTopic{DeleteTopic: &controlpb.DeleteTopicCommand{Id: create(group, fmt.Sprint("t", i))}}})
		apply(owner, &controlpb.Command{Op: &controlpb.Command_Tables{Tables: &controlpb.TablesCommand{Uuid: make([]byte, 16), Op: &controlpb.TablesCommand_Change{Change: table}}}})
		table.Change = &controlpb.ChangeTableRequest_Alter{Alter: settings}
	}
	if kept, _ := s.Audit(&controlpb.AuditRequest{Contains: "kept"}); len(kept) != 3 {
		t.Errorf("of the others' three events, these are left: %v", kept)
	}
	count, waiting := s.Unarchived(100)
	if count != 31 || len(waiting) != 31 {
		t.Fatalf("%d events wait for the archive, and it gets %d", count, len(waiting))
	}
	apply(nil, &controlpb.Command{Op: &controlpb.Command_Audit{Audit: &controlpb.AuditCommand{Archived: waiting[30].GetNumber()}}})
	if left, _ := s.Audit(&controlpb.AuditRequest{}); len(left) != 1 {
		t.Errorf("only the change of access should stay in memory: %v", left)
	}
}

func TestAShorterRetentionCantBeHidden(t *testing.T) {
	after := map[string]string{
		"retention.ms": strings.Repeat(" ", 2000) + strings.Repeat("0", 2000) + "1", "cleanup.policy": "compact", "compression.type": strings.Repeat(" ", 2000),
	}
	got := describeOverrides(map[string]string{"retention.ms": "-1", "flush.ms": "5"}, after)
	zeros := strings.Repeat("0", 23)
	if want := ", cleanup.policy=compact, retention.ms=0" + zeros + "…" + zeros + `1 (was -1), compression.type="", unset flush.ms (was 5)`; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
