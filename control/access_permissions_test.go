package control

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

var update = flag.Bool("update", false, "update the table in docs/reference/permissions.md")

const (
	securityPage = "../docs/reference/permissions.md"
	tableBegins  = "<!-- permissions: written by go test ./control -run TestI6PermissionsTable -update -->\n"
	tableEnds    = "<!-- permissions end -->\n"
)

// The cluster of the table has shares a and b. Group prod produces to a and may create topics there, group
// analytics fetches from a, and group streams has the grants of both. Group partner fetches from and produces to b.
// The caller whose grants have expired had those of prod and analytics.
const (
	ownShare, foreignShare = "a", "b"
	ownTopic, foreignTopic = "orders", "payroll"
	ownID, foreignID       = "prod-x", "partner-x"
)

func clusterOfTable(t testing.TB) *script {
	t.Helper()
	w := newScript(testLimits())
	must := func(c *controlpb.WallChange) {
		t.Helper()
		r := w.change(c)
		if r.Code != 0 {
			t.Fatalf("%v: %d, %s", c, r.Code, r.Reason)
		}
	}
	for _, share := range []string{ownShare, foreignShare} {
		must(&controlpb.WallChange{Change: &controlpb.WallChange_PutShare{PutShare: &controlpb.Share{Name: share, Bucket: "mem://" + share}}})
	}
	w.apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: Rules}}})
	for _, g := range []*controlpb.Grant{
		{Name: "prod", Group: "prod", Share: ownShare, Access: controlpb.RoleProduce, Create: true},
		{Name: "analytics", Group: "analytics", Share: ownShare, Access: controlpb.RoleFetch},
		{Name: "sweepers", Group: "sweepers", Share: ownShare, Access: controlpb.RoleFetch},
		{Name: "sweepers-jobs", Group: "sweepers", Share: ownShare, Access: controlpb.RoleJobs},
		{Name: "streams-in", Group: "streams", Share: ownShare, Access: controlpb.RoleProduce, Create: true},
		{Name: "streams-out", Group: "streams", Share: ownShare, Access: controlpb.RoleFetch},
		{Name: "partner-in", Group: "partner", Share: foreignShare, Access: controlpb.RoleProduce, Create: true},
		{Name: "partner-out", Group: "partner", Share: foreignShare, Access: controlpb.RoleFetch},
		{Name: "late-in", Group: "late", Share: ownShare, Access: controlpb.RoleProduce, Create: true, Until: w.now + 1000},
		{Name: "late-out", Group: "late", Share: ownShare, Access: controlpb.RoleFetch, Until: w.now + 1000},
	} {
		must(&controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{PutGrant: g}})
	}
	for i, b := range []*controlpb.Binding{
		{Name: "root", Admin: true},
		{Name: "viewer", View: true},
		{Name: "owner", Own: []string{ownShare}},
		{Name: "member", Member: []string{"streams"}},
		{Name: "prod", Group: "prod", Roles: []string{controlpb.RoleProduce}, IdPrefixes: []string{"prod-"}},
		{Name: "analytics", Group: "analytics", Roles: []string{controlpb.RoleFetch}, IdPrefixes: []string{"analytics-"}},
		{Name: "sweepers", Group: "sweepers", Roles: []string{controlpb.RoleJobs}},
		{Name: "late", Group: "late", Roles: []string{controlpb.RoleProduce, controlpb.RoleFetch}, IdPrefixes: []string{"late-"}},
		{Name: "partner", Group: "partner", Roles: []string{controlpb.RoleProduce, controlpb.RoleFetch}, IdPrefixes: []string{"partner-"}},
		{Name: "streams", Group: "streams", Roles: []string{controlpb.RoleProduce, controlpb.RoleFetch}, IdPrefixes: []string{"streams-"}},
		{Name: "copies", Group: "streams", Roles: []string{controlpb.RoleMirror}, IdPrefixes: []string{"streams-"}},
	} {
		b.Match = &controlpb.Match{Method: access.MethodMTLS, Uri: fmt.Sprintf("spiffe://test/%d", i)}
		must(&controlpb.WallChange{Change: &controlpb.WallChange_PutBinding{PutBinding: b}})
	}
	w.now += 2000
	w.apply(&controlpb.Command{Op: &controlpb.Command_Tick{Tick: &controlpb.TickCommand{}}})
	return w
}

// tableCaller is a column of the table.
type tableCaller struct {
	name string
	who  access.Caller
	own  string // prefix of the ids that it owns
}

func tableCallers() []tableCaller {
	return []tableCaller{
		{"produce", access.Caller{Agent: "1", Binding: "prod", Group: "prod", Roles: []string{controlpb.RoleProduce}}, "prod-"},
		{"fetch", access.Caller{Agent: "2", Binding: "analytics", Group: "analytics", Roles: []string{controlpb.RoleFetch}}, "analytics-"},
		{"jobs", access.Caller{Agent: "3", Binding: "sweepers", Group: "sweepers", Roles: []string{controlpb.RoleJobs}}, "sweepers-"},
		{"both", access.Caller{Agent: "7", Binding: "streams", Group: "streams", Roles: []string{controlpb.RoleProduce, controlpb.RoleFetch}}, "streams-"},
		{"mirror", access.Caller{Agent: "8", Binding: "copies", Group: "streams", Roles: []string{controlpb.RoleMirror}}, "streams-"},
		{"expired", access.Caller{Agent: "4", Binding: "late", Group: "late", Roles: []string{controlpb.RoleProduce, controlpb.RoleFetch}}, "late-"},
		{"admin", access.Caller{Binding: "root", Admin: true}, "admin-"},
		{"view", access.Caller{Binding: "viewer"}, "streams-"},
		{"own", access.Caller{Binding: "owner"}, "streams-"},
		{"member", access.Caller{Binding: "member"}, "streams-"},
		{"no binding", access.Caller{Agent: "5", Binding: "removed", Group: "prod", Roles: []string{controlpb.RoleProduce, controlpb.RoleFetch}}, "prod-"},
		{"open", access.Caller{Agent: "6", Group: "prod", Roles: []string{controlpb.RoleProduce, controlpb.RoleFetch}, Admin: true, Open: true}, "prod-"},
	}
}

// tableCall is a row of the table, or two: one for the caller's own objects and one for others'.
type tableCall struct {
	name  string
	call  access.Call
	about string // topic, share, group or transactional; empty: the cluster
}

func tableCalls() []tableCall {
	rpc := func(name string, kind access.CallKind, about string) tableCall {
		return tableCall{name, access.Call{Kind: kind}, about}
	}
	key := func(name string, key int16, about string) tableCall {
		return tableCall{name, access.Call{Kind: access.CallTunnel, Key: key}, about}
	}
	token := func(role string) tableCall {
		return tableCall{"BucketToken to " + role, access.Call{Kind: access.CallBucketToken, Role: role}, "share"}
	}
	return []tableCall{
		rpc("Commit", access.CallCommit, "topic"),
		rpc("Plan", access.CallPlan, "topic"), rpc("Watch", access.CallWatch, "topic"), rpc("ListOffsets", access.CallListOffsets, "topic"),
		rpc("Topics", access.CallTopics, "topic"), rpc("Topics, creating", access.CallCreateTopic, "topic"),
		rpc("Login", access.CallLogin, ""), rpc("Heartbeat, EndSession", access.CallMembership, ""), rpc("Status", access.CallStatus, ""),
		rpc("Lease, Report, Finish", access.CallJobs, "share"),
		token(controlpb.RoleProduce), token(controlpb.RoleFetch), token(controlpb.RoleJobs),
		rpc("Rights, Walls, Access, Budgets, Meter, Activity, ListDeleted", access.CallPerson, ""), rpc("Audit", access.CallAudit, ""), rpc("Objects, Entries", access.CallMeter, "share"),
		rpc("Change of grants and bucket roles, Restore, Purge", access.CallDecide, "share"), rpc("other Change, Skip", access.CallChange, ""),
		rpc("Backup", access.CallBackup, ""), rpc("ConfirmClock", access.CallConfirmClock, ""),
		rpc("Invite, RemoveNode, Transfer", access.CallNodes, ""),
		key("Fetch of __consumer_offsets", kafka.KeyFetch, "group"),
		key("OffsetCommit", kafka.KeyOffsetCommit, "group"), key("OffsetCommit", kafka.KeyOffsetCommit, "topic"),
		key("OffsetFetch", kafka.KeyOffsetFetch, "group"), key("OffsetFetch", kafka.KeyOffsetFetch, "topic"),
		key("OffsetDelete", kafka.KeyOffsetDelete, "group"), key("OffsetDelete", kafka.KeyOffsetDelete, "topic"),
		key("JoinGroup", kafka.KeyJoinGroup, "group"), key("SyncGroup", kafka.KeySyncGroup, "group"), key("Heartbeat", kafka.KeyHeartbeat, "group"),
		key("LeaveGroup", kafka.KeyLeaveGroup, "group"), key("DescribeGroups", kafka.KeyDescribeGroups, "group"),
		key("ListGroups", kafka.KeyListGroups, "group"), key("DeleteGroups", kafka.KeyDeleteGroups, "group"),
		key("InitProducerId", kafka.KeyInitProducerID, ""), key("InitProducerId", kafka.KeyInitProducerID, "transactional"),
		key("AddPartitionsToTxn", kafka.KeyAddPartitionsToTxn, "transactional"), key("AddPartitionsToTxn", kafka.KeyAddPartitionsToTxn, "topic"),
		key("AddOffsetsToTxn", kafka.KeyAddOffsetsToTxn, "transactional"), key("AddOffsetsToTxn", kafka.KeyAddOffsetsToTxn, "group"),
		key("TxnOffsetCommit", kafka.KeyTxnOffsetCommit, "group"), key("EndTxn", kafka.KeyEndTxn, "transactional"),
		key("DescribeTransactions", kafka.KeyDescribeTransactions, "transactional"), key("ListTransactions", kafka.KeyListTransactions, "transactional"),
		key("DescribeProducers", kafka.KeyDescribeProducers, "topic"), key("OffsetForLeaderEpoch", kafka.KeyOffsetForLeaderEpoch, "topic"),
		key("DescribeConfigs", kafka.KeyDescribeConfigs, "topic"), key("DescribeConfigs", kafka.KeyDescribeConfigs, ""),
		key("CreateTopics", kafka.KeyCreateTopics, "topic"), key("DeleteTopics", kafka.KeyDeleteTopics, "topic"),
		key("DeleteRecords", kafka.KeyDeleteRecords, "topic"), key("DescribeLogDirs", kafka.KeyDescribeLogDirs, "topic"), key("DescribeLogDirs", kafka.KeyDescribeLogDirs, ""),
		key("CreatePartitions", kafka.KeyCreatePartitions, "topic"), key("AlterConfigs", kafka.KeyAlterConfigs, "topic"),
		key("AlterConfigs", kafka.KeyAlterConfigs, ""), key("IncrementalAlterConfigs", kafka.KeyIncrementalAlterConfigs, "topic"),
		key("DescribeConfigs", kafka.KeyDescribeConfigs, "group"), key("IncrementalAlterConfigs", kafka.KeyIncrementalAlterConfigs, "group"),
		key("ListConfigResources", kafka.KeyListConfigResources, ""), key("DescribeQuorum", kafka.KeyDescribeQuorum, ""),
		key("ListPartitionReassignments", kafka.KeyListPartitionReassignments, ""),
		key("DescribeClientQuotas", kafka.KeyDescribeClientQuotas, ""), key("users, ACLs, changes of quotas and all others", kafka.KeyDescribeACLs, ""),
	}
}

// of returns a call about the caller's own object, or about another's.
func (c tableCall) of(caller tableCaller, own bool) access.Call {
	call := c.call
	id := caller.own + "x"
	topic, share := ownTopic, ownShare
	if !own {
		id, topic, share = foreignID, foreignTopic, foreignShare
	}
	switch c.about {
	case "topic":
		call.Topic, call.Share = topic, share
	case "share":
		call.Share = share
	case "group":
		call.Group = id
	case "transactional":
		call.Transactional = id
	}
	return call
}

// whose names the owner of a row's object.
func (c tableCall) whose(own bool) string {
	switch {
	case c.about == "":
		return "the cluster"
	case c.about == "topic" && own:
		return "a topic of the share of its grant"
	case c.about == "topic":
		return "a topic of another share"
	case c.about == "share" && own:
		return "the share of its grant"
	case c.about == "share":
		return "another share"
	case c.about == "group" && own:
		return "a consumer group under its prefix"
	case c.about == "group":
		return "another's consumer group"
	case own:
		return "a transactional id under its prefix"
	}
	return "another's transactional id"
}

func cell(d access.Decision) string {
	switch {
	case d.Allowed:
		return "yes"
	case d.Login:
		return "log in"
	}
	return fmt.Sprint(d.Code)
}

// TestI6PermissionsTable asks Allow about every call of every kind of caller, on its own objects and on others'.
// It compares the answers with the table in docs/reference/permissions.md. It also checks rules that hold whatever the
// table says: only admin and view get access to the objects of others, view and member change nothing, and a caller without a binding or a valid
// grant gets access to nothing.
func TestI6PermissionsTable(t *testing.T) {
	w := clusterOfTable(t)
	callers := tableCallers()
	var b strings.Builder
	b.WriteString("| call | about |")
	for _, c := range callers {
		fmt.Fprintf(&b, " %s |", c.name)
	}
	b.WriteString("\n| --- | --- |" + strings.Repeat(" --- |", len(callers)) + "\n")
	for _, row := range tableCalls() {
		for _, own := range []bool{true, false} {
			if !own && row.about == "" {
				continue
			}
			fmt.Fprintf(&b, "| %s | %s |", row.name, row.whose(own))
			for _, c := range callers {
				d := w.s.Allow(c.who, row.of(c, own))
				checkRow(t, row, c, own, d)
				fmt.Fprintf(&b, " %s |", cell(d))
			}
			b.WriteString("\n")
		}
	}
	comparePage(t, b.String())
}

// checkRow checks an answer against the rules that always hold.
func checkRow(t *testing.T, row tableCall, c tableCaller, own bool, d access.Decision) {
	t.Helper()
	about := fmt.Sprintf("%s of %s by %s", row.name, row.whose(own), c.name)
	switch {
	case d.Allowed != (d.Code == 0) || d.Allowed != (d.Reason == ""):
		t.Errorf("%s: %+v", about, d)
	case d.Allowed && (c.name == "no binding" || c.name == "open"):
		t.Errorf("%s is allowed while there are bindings", about)
	case d.Allowed && (c.name == "view" || c.name == "member") && !onlyReads(row.call):
		t.Errorf("%s is allowed, but changes something", about)
	case d.Allowed && !own && c.name != "admin" && c.name != "view":
		t.Errorf("%s is allowed", about)
	case d.Allowed && c.name == "expired" && (row.about == "topic" || row.about == "share"):
		t.Errorf("%s is allowed", about)
	}
}

// onlyReads reports whether a call changes nothing and reveals no secret.
func onlyReads(c access.Call) bool {
	if c.Kind != access.CallTunnel {
		return slices.Contains([]access.CallKind{access.CallPlan, access.CallListOffsets, access.CallTopics, access.CallStatus, access.CallPerson, access.CallAudit, access.CallMeter}, c.Kind)
	}
	name := kmsg.NameForKey(c.Key)
	return strings.HasPrefix(name, "Describe") || strings.HasPrefix(name, "List") || name == "OffsetFetch"
}

// comparePage compares the table with the page, or updates the page.
func comparePage(t *testing.T, table string) {
	t.Helper()
	page, err := os.ReadFile(securityPage)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, found := bytes.Cut(page, []byte(tableBegins))
	_, after, ends := bytes.Cut(rest, []byte(tableEnds))
	if !found || !ends {
		t.Fatalf("%s has no table: it stands between\n%s%s", securityPage, tableBegins, tableEnds)
	}
	want := bytes.Join([][]byte{before, []byte(tableBegins + table + tableEnds), after}, nil)
	if bytes.Equal(page, want) {
		return
	}
	if !*update {
		t.Fatalf("the table in %s is not what Allow says: go test ./control -run TestI6PermissionsTable -update\n%s", securityPage, table)
	}
	if err := os.WriteFile(securityPage, want, 0o644); err != nil {
		t.Fatal(err)
	}
}

// TestI6OpenCluster: without bindings, a caller from loopback is admin of share default and of no other.
func TestI6OpenCluster(t *testing.T) {
	w := newScript(testLimits())
	for _, share := range []string{"default", "other"} {
		w.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutShare{PutShare: &controlpb.Share{Name: share, Bucket: "mem://x"}}})
	}
	agent := access.Caller{Agent: "a", Group: "g", Roles: []string{controlpb.RoleProduce}, Open: true, Admin: true}
	tool := access.Caller{Open: true, Admin: true}
	for _, x := range []struct {
		who  access.Caller
		call access.Call
		want bool
	}{
		{agent, access.Call{Kind: access.CallCommit, Share: "default", Topic: "t"}, true},
		{agent, access.Call{Kind: access.CallCommit, Share: "other", Topic: "t"}, false},
		{agent, access.Call{Kind: access.CallPlan, Share: "default", Topic: "t"}, false},
		{agent, access.Call{Kind: access.CallChange}, true},
		{agent, access.Call{Kind: access.CallTunnel, Key: kafka.KeyCreateTopics, Share: "default", Topic: "t"}, true},
		{agent, access.Call{Kind: access.CallTunnel, Key: kafka.KeyInitProducerID, Transactional: "any"}, true},
		{tool, access.Call{Kind: access.CallPlan, Share: "default", Topic: "t"}, true},
		{tool, access.Call{Kind: access.CallCommit, Share: "default", Topic: "t"}, false},
		{tool, access.Call{Kind: access.CallLogin}, false},
		{access.Caller{}, access.Call{Kind: access.CallStatus}, false},
	} {
		if d := w.s.Allow(x.who, x.call); d.Allowed != x.want {
			t.Errorf("%+v, %+v: %+v", x.who, x.call, d)
		}
	}
}
