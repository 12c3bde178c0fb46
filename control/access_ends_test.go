package control

import (
	"fmt"
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func (w *inviting) ask(group, share string) {
	w.t.Helper()
	w.apply("", sharingCommand(&controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Ask{
		Ask: &controlpb.Ask{Group: group, Share: share, Access: controlpb.RoleFetch, Reason: "secret"},
	}}))
}

func (w *inviting) remove(group string) {
	w.t.Helper()
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RevokeGroup{RevokeGroup: group}})
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGroup{RemoveGroup: group}})
}

// history counts the requests and finished reviews that a person sees, and the events about them.
func (w *inviting) history(r access.Rights) (n int) {
	v, sees := &access.Viewer{Rights: r}, w.s.AuditSight(r)
	events, _ := w.s.Audit(&controlpb.AuditRequest{Contains: "secret"})
	events = slices.DeleteFunc(events, func(e *controlpb.AuditEvent) bool { return !sees(e) })
	return len(events) + len(w.s.ListRequests(v, &controlpb.ListRequestsRequest{}, func(int) {}).GetRequests()) +
		len(w.s.Reviews(v, &controlpb.ReviewsRequest{Finished: true}, func(int) {}).GetReviews())
}

// TestANameBringsNoHistory also uses the names again before the upgrade to rules 10.
func TestANameBringsNoHistory(t *testing.T) {
	for _, rules := range []uint32{9, Rules} {
		w := newInviting(t)
		w.s.rules = rules
		member, owner := access.Rights{Member: []string{"lab"}}, access.Rights{Own: []string{"orders"}}
		create := func() {
			w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: &controlpb.AgentGroup{Name: "lab"}}})
			w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_PutShare{PutShare: &controlpb.Share{Name: "orders", Bucket: "s3://orders"}}})
		}
		create()
		w.ask("lab", "payroll")
		w.ask("prod", "orders")
		w.apply("", sharingCommand(&controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Decide{Decide: &controlpb.Decide{Share: "orders", Finish: true}}}))
		if m, o := w.history(member), w.history(owner); m != 2 || o != 3 {
			t.Fatalf("rules %d: the first member sees %d things, and the first owner %d", rules, m, o)
		}
		w.now++
		w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGroup{RemoveGroup: "lab"}})
		w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RemoveShare{RemoveShare: "orders"}})
		create()
		w.s.raiseRules(Rules)
		if m, o, all := w.history(member), w.history(owner), w.history(access.Rights{View: true}); m != 0 || o != 0 || all != 5 {
			t.Errorf("rules %d: the second member sees %d things, the second owner %d, and an auditor %d", rules, m, o, all)
		}
		if events, _ := w.s.Audit(&controlpb.AuditRequest{Contains: "request"}); slices.ContainsFunc(events, w.s.AuditSight(member)) {
			t.Errorf("rules %d: the second member sees one of %v", rules, events)
		}
		w.mustCreateTopic("later", "orders", "", 1)
		asker := &access.Viewer{Rights: access.Rights{Member: []string{"prod"}}}
		if r := w.s.ListRequests(asker, &controlpb.ListRequestsRequest{}, func(int) {}).GetRequests(); len(r) != 1 || r[0].GetShareTopics() != 0 {
			t.Errorf("rules %d: a request to the first share tells of the second: %v", rules, r)
		}
		w.apply("was withdrawn", sharingCommand(&controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Approve{Approve: &controlpb.Approve{Number: 1}}}))
	}
}

// An invitation is for its group, so a new grant makes it work again. It doesn't after a revocation, or if it had ended under earlier rules.
func TestI6ALineThatHasEndedNeverWorksAgain(t *testing.T) {
	g := &controlpb.Grant{Name: "lab-fetch-orders", Group: "lab", Share: "orders", Access: controlpb.RoleFetch}
	for how, end := range map[string]func(*inviting){
		"deleted": func(w *inviting) {
			w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: g.GetName()}})
		},
		"ended in a review": func(w *inviting) {
			w.apply("", sharingCommand(&controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Decide{Decide: &controlpb.Decide{
				Share: "orders", Decisions: []*controlpb.ReviewDecision{{Grant: g.GetName(), Action: access.ReviewEnd}},
			}}}))
		},
		"revoked": func(w *inviting) {
			w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RevokeGroup{RevokeGroup: "lab"}})
			if w.s.rules == Rules {
				w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RestoreGroup{RestoreGroup: &controlpb.RevokeRole{Group: "lab"}}})
			}
		},
	} {
		for _, rules := range []uint32{9, Rules} {
			t.Run(fmt.Sprint(how, " under rules ", rules), func(t *testing.T) {
				const ended = "ask for a new one"
				w := newInviting(t)
				w.s.rules = rules
				w.do("", invitationOf("line", "lab", "orders", awsAccount(3)))
				end(w)
				want := ended
				if rules == Rules {
					w.do(ended, acceptanceOf("line", awsUser(3, "early")))
				}
				if rules == Rules && how != "revoked" {
					want = ""
				}
				w.change("", putOf(&controlpb.Grant{Name: g.GetName(), Group: "lab", Share: "orders", Access: controlpb.RoleFetch, Until: w.now + oneDay}))
				w.s.raiseRules(Rules)
				late := acceptanceOf("line", awsUser(3, "late"))
				late.GetAccept().Terms = []byte("read") // only terms that need consent are compared
				w.do(want, late)
			})
		}
	}
}

func TestADeletedGroupLeavesNothing(t *testing.T) {
	w := newInviting(t)
	w.grant("lake", "orders")
	w.apply("", &controlpb.Command{Op: &controlpb.Command_TableLogin{TableLogin: &controlpb.TableLoginCommand{Change: &controlpb.ChangeTableLoginRequest{
		Id: "lake", Change: &controlpb.ChangeTableLoginRequest_Create{Create: hashOfSecret("login")},
	}}}})
	for _, name := range []string{"app", "prod-app"} { // the second has moved to the agents of prod
		w.apply("", &controlpb.Command{Op: &controlpb.Command_SyncGroup{SyncGroup: &controlpb.SyncGroupCommand{Group: name, AgentGroup: "lake"}}})
	}
	w.mustCreateTopic("made", "orders", "lake", 1)
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: "lake-orders"}})
	w.do("exists", invitationOf("line", "lake", "payroll", awsAccount(6)))

	w.offer(false, &controlpb.Grant{Name: "unasked", Group: "lake", Share: "orders", Access: controlpb.RoleFetch})
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGroup{RemoveGroup: "lake"}})
	if !isFree(w.s, "lake") || w.s.isGroup("lake") || !slices.Equal(w.s.groups.byName.Keys(), []string{"prod-app"}) {
		t.Errorf("it leaves %v and the consumer groups %v", w.s.DescribeAccessConfig(), w.s.groups.byName.Keys())
	}
	w.change("there is no group", &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGroup{RemoveGroup: "lake"}})
	w.do("", invitationOf("line", "lake", "payroll", awsAccount(6)))
}

func (w *inviting) createTopic(name, share, group string, partitions int32) (topic.ID, int16) {
	id := topic.ID(hashOfSecret(name))
	return id, w.s.Apply(&controlpb.Command{Time: w.now, Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{
		Name: name, Id: id[:], Share: share, Group: group, Partitions: partitions,
	}}}).Code
}

func (w *inviting) mustCreateTopic(name, share, group string, partitions int32) topic.ID {
	w.t.Helper()
	id, code := w.createTopic(name, share, group, partitions)
	if code != 0 {
		w.t.Fatalf("create %s: code %d", name, code)
	}
	return id
}

func TestInvitedGroupsShareAPool(t *testing.T) {
	w := newInviting(t)
	w.s.limits.MaxTopics, w.s.limits.MaxPartitions, w.s.limits.MaxNames = 80, 1000, 100
	fill := func(group string) (n int) {
		for ; ; n++ {
			if _, code := w.createTopic(fmt.Sprint(group, "-", w.s.topics.byName.Len()), "orders", group, 1); code != 0 {
				return n
			}
		}
	}
	var got []int
	for _, group := range []string{"g1", "g2", "g3"} {
		c := invitationOf(group, group, "orders", awsAccount(5))
		c.GetInvite().Request.Grant.Access, c.GetInvite().Request.Grant.Create = controlpb.RoleProduce, true
		w.do("", c)
		w.do("", acceptanceOf(group, awsUser(5, "admin")))
		got = append(got, fill(group))
	}
	if reached, _ := w.s.BudgetWarningsOf([]string{"g3"}); len(reached) != 1 || w.s.GroupBudgets("g3")[0].GetPool() != "orders" {
		t.Errorf("the group without room is told %q, and has %v", reached, w.s.GroupBudgets("g3"))
	}
	if !w.s.access.AllowName("prod", "g1-x").Allowed || w.s.access.AllowName("g1", "x").Allowed {
		t.Error("the prefix of an owner's invitation must limit its group, and no other")
	}
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: &controlpb.AgentGroup{Name: "g1", Budgets: &controlpb.Budgets{Topics: new(int64(15))}}}})
	if got = append(got, fill("g1"), fill("g3")); !slices.Equal(got, []int{10, 10, 0, 5, 10}) {
		t.Errorf("the groups created %v topics", got)
	}
	w.remove("g2")
	compareStates(t, "pools", w.s, restored(t, snapshotOf(t, w.s), testLimits()))
}

func TestALoopPurgesOnlyItsOwnTopics(t *testing.T) {
	w := newInviting(t)
	w.s.limits.MaxPartitions = 40
	cycle := func(name, share string, partitions int32) topic.ID {
		id, code := w.createTopic(name, share, "", partitions)
		if code != 0 {
			t.Fatalf("create %s: code %d", name, code)
		}
		w.apply("", &controlpb.Command{Op: &controlpb.Command_DeleteTopic{DeleteTopic: &controlpb.DeleteTopicCommand{Id: id[:]}}})
		return id
	}
	kept := cycle("kept", "payroll", 4)
	for i := range 100 {
		w.now++
		cycle(fmt.Sprint("loop-", i), "orders", 4)
	}
	for i := range 15 { // nearly fills the cluster, so that the loop has less than payroll
		w.mustCreateTopic(fmt.Sprint("live-", i), "payroll", "", 1)
		w.mustCreateTopic(fmt.Sprint("more-", i), "orders", "", 1)
	}
	for i := range 10 {
		cycle(fmt.Sprint("small-", i), "orders", 1)
	}
	if _, ok := w.s.deleted.byID.Get(deletedKey(kept)); !ok {
		t.Error("another share's loop has purged the topic")
	}
}

// TestADeletedTopicKeepsCounting: its offsets and their consumer groups count against their group until it is purged, or the group is deleted.
func TestADeletedTopicKeepsCounting(t *testing.T) {
	w := newInviting(t)
	w.grant("lab", "orders")
	id := w.mustCreateTopic("t", "orders", "lab", 1)
	w.mustCreateTopic("stays", "orders", "lab", 1)
	remove := &controlpb.Command{Op: &controlpb.Command_DeleteTopic{DeleteTopic: &controlpb.DeleteTopicCommand{Id: id[:]}}}
	restore := &controlpb.Command{Op: &controlpb.Command_RestoreTopic{RestoreTopic: &controlpb.RestoreTopicCommand{Id: id[:]}}}
	uses := func(offsets, topics int64) {
		t.Helper()
		for _, s := range []*State{w.s, restored(t, snapshotOf(t, w.s), testLimits())} {
			if o, n := s.budgets.used("lab", offsetsBudget), s.budgets.used("lab", topicsBudget); o != offsets || n != topics || s.allOffsets() != int(offsets) {
				t.Fatalf("the group has %d of %d offsets and %d topics, want %d and %d", o, s.allOffsets(), n, offsets, topics)
			}
		}
	}
	w.apply("", &controlpb.Command{Op: &controlpb.Command_CommitOffsets{CommitOffsets: &controlpb.CommitOffsetsCommand{
		Offsets: []*controlpb.GroupOffset{{Group: "app", TopicId: id[:], AgentGroup: "lab"}},
	}}})
	w.apply("", remove)
	uses(1, 1)
	w.s.limits.MaxOffsets = 1
	if near := w.s.NearlyFull(); len(near) != 1 {
		t.Errorf("the deleted topic's offset fills the limit, and the warnings are %q", near)
	}
	w.s.limits.MaxOffsets = testLimits().MaxOffsets
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: &controlpb.AgentGroup{Name: "lab", Budgets: &controlpb.Budgets{ConsumerGroups: new(int64(1))}}}})
	w.s.expireOffsets("app", 1)
	w.apply("consumer groups", &controlpb.Command{Op: &controlpb.Command_SyncGroup{SyncGroup: &controlpb.SyncGroupCommand{Group: "next", AgentGroup: "lab"}}})
	w.s.limits.MaxOffsets = 0 // a lower limit loses nothing
	w.apply("", restore)
	w.s.limits = testLimits()
	uses(1, 2)
	w.apply("", remove)
	w.remove("lab")
	w.apply("", restore)
	uses(0, 0)
}

// TestInvitedGroupsShareWhatBudgetsLeaveOut checks the configs of consumer groups, and the records of share groups that are in flight.
func TestInvitedGroupsShareWhatBudgetsLeaveOut(t *testing.T) {
	w := newInviting(t)
	w.s.limits.MaxOffsets = 800
	for _, group := range []string{"g1", "g2", "g3"} {
		w.do("", invitationOf(group, group, "orders", awsAccount(5)))
	}
	for _, group := range []string{"g1", "g2"} {
		w.s.configs.groupsOf.Add(group, maxConfiguredGroups)
		w.s.shareGroups.inFlight.Add(group, 100)
	}
	for group, full := range map[string]bool{"g3": true, "prod": false} {
		r := w.s.CheckResourceConfig(&controlpb.ResourceConfig{Type: GroupResource, Name: "app", AgentGroup: group, Values: map[string]string{"share.delivery.count.limit": "3"}})
		if room := w.s.roomInFlight(group); (r.Code != 0) != full || (room == 0) != full {
			t.Errorf("group %s gets %q for a config, and has room for %d records", group, r.Reason, room)
		}
	}
}

func TestAnInvitationNamesAnothersAccountOnceItJoins(t *testing.T) {
	w := newInviting(t)
	w.do("", invitationOf("first", "lab", "orders", awsAccount(3)))
	w.do("", acceptanceOf("first", awsUser(3, "ann")))
	named := awsAccount(3)
	named.Name = "Acme"
	w.do("", invitationOf("second", "lab", "payroll", named))
	before := w.s.GroupAccounts()["lab"].GetName()
	w.do("", acceptanceOf("second", awsUser(3, "ann")))
	if after := w.s.GroupAccounts()["lab"].GetName(); before != "" || after != "Acme" {
		t.Errorf("the account is called %q before it joins, and %q afterwards", before, after)
	}
}

// isFree reports whether nothing names a group. Only then an operator who wants to name its account learns that there is no such group.
func isFree(s *State, group string) bool {
	change := &controlpb.InvitationsChange{Change: &controlpb.InvitationsChange_PutAccount{PutAccount: &controlpb.GroupAccount{Group: group}}}
	return s.access.ChangeInvitations(&controlpb.InvitationsCommand{Op: &controlpb.InvitationsCommand_Change{Change: change}}).Code == kafka.ResourceNotFound
}
