package control

import (
	"fmt"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func firstOffsetOf(id topic.ID, agentGroup, consumers string) []*controlpb.GroupOffset {
	return []*controlpb.GroupOffset{{Group: consumers, TopicId: id[:], AgentGroup: agentGroup}}
}

// offsetUses has each way in which an agent group gets one more offset. Each returns the reason of a refusal.
var offsetUses = map[string]func(w *inviting, id topic.ID, agentGroup, consumers string) string{
	"a consumer group": func(w *inviting, id topic.ID, agentGroup, consumers string) string {
		return w.s.Apply(&controlpb.Command{Time: w.now, Op: &controlpb.Command_CommitOffsets{CommitOffsets: &controlpb.CommitOffsetsCommand{
			Offsets: firstOffsetOf(id, agentGroup, consumers),
		}}}).Reason
	},
	"a share group": func(w *inviting, id topic.ID, agentGroup, consumers string) string {
		return w.s.Apply(&controlpb.Command{Time: w.now, Op: &controlpb.Command_ShareGroup{ShareGroup: &controlpb.ShareGroupCommand{
			Group: consumers, AgentGroup: agentGroup, Op: &controlpb.ShareGroupCommand_ResetStarts{ResetStarts: &controlpb.ShareGroupStarts{
				Starts: []*controlpb.ShareGroupStart{{TopicId: id[:]}},
			}},
		}}}).Reason
	},
	"a transaction": func(w *inviting, id topic.ID, agentGroup, consumers string) string {
		r := w.s.Apply(&controlpb.Command{Time: w.now, Op: &controlpb.Command_InitTransactions{InitTransactions: &controlpb.InitTransactionsCommand{
			Id: agentGroup + "-t", Group: agentGroup, TimeoutMs: 1000, ProducerId: -1, Epoch: -1,
		}}})
		if r.Code != 0 {
			w.t.Fatalf("no transactional id: %s", r.Reason)
		}
		return w.s.Apply(&controlpb.Command{Time: w.now, Op: &controlpb.Command_JoinTransaction{JoinTransaction: &controlpb.JoinTransactionCommand{
			Id: agentGroup + "-t", ProducerId: r.ProducerID, Epoch: int32(r.ProducerEpoch), Offsets: firstOffsetOf(id, agentGroup, consumers),
		}}}).Reason
	},
}

// keepOffsetIn gives an agent group an offset in a deleted topic of a share.
func (w *inviting) keepOffsetIn(share, agentGroup string) topic.ID {
	w.t.Helper()
	id := w.mustCreateTopic(fmt.Sprint("gone", w.s.deleted.offsets), share, "", 1)
	if refusal := offsetUses["a consumer group"](w, id, agentGroup, agentGroup+"-app"); refusal != "" {
		w.t.Fatal(refusal)
	}
	w.apply("", &controlpb.Command{Op: &controlpb.Command_DeleteTopic{DeleteTopic: &controlpb.DeleteTopicCommand{Id: id[:]}}})
	return id
}

func TestOffsetsOfDeletedTopicsMakeRoomUnlessTheGroupHasAgreed(t *testing.T) {
	for name, use := range offsetUses {
		for share, refusal := range map[string]string{"orders": "", "payroll": "committed offsets"} {
			t.Run(name+" after "+share, func(t *testing.T) {
				w := newInviting(t)
				w.offer(false, &controlpb.Grant{Name: "r", Group: "prod", Share: "orders", Access: controlpb.RoleFetch})
				w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: &controlpb.AgentGroup{Name: "prod", Budgets: &controlpb.Budgets{Offsets: new(int64(2))}}}})
				live := w.mustCreateTopic("live", "payroll", "", 1)
				w.keepOffsetIn(share, "prod")
				own := w.keepOffsetIn("payroll", "prod")
				w.s = restored(t, snapshotOf(t, w.s), testLimits())
				if use(w, live, "prod", strings.Repeat("x", base.MaxGroupName+1)) == "" || w.s.deleted.offsets != 2 {
					t.Error("a name that is too long was accepted, or has cost an offset")
				}
				if got := use(w, live, "prod", "prod-new"); (got == "") != (refusal == "") || !strings.Contains(got, refusal) {
					t.Errorf("the refusal is %q, want %q", got, refusal)
				}
				if d, _ := w.s.deleted.byID.Get(deletedKey(own)); d.offsets.Len() != 1 || w.s.budgets.used("prod", offsetsBudget) != 2 {
					t.Errorf("the group has %d offsets, and %d in its own deleted topic", w.s.budgets.used("prod", offsetsBudget), d.offsets.Len())
				}
			})
		}
	}
}

func TestKeptOffsetsMakeRoomOnlyIfThePoolThenFits(t *testing.T) {
	for name, use := range offsetUses {
		for pool, fits := range map[int]bool{3: true, 2: false} {
			t.Run(fmt.Sprint(name, " in a pool of ", pool), func(t *testing.T) {
				w := newInviting(t)
				live := w.mustCreateTopic("live", "orders", "", 1)
				for i, group := range []string{"lab", "b", "c"} {
					w.do("", invitationOf(group, group, "orders", awsAccount(3+i)))
					w.do("", acceptanceOf(group, awsUser(3+i, "ann")))
				}
				w.keepOffsetIn("payroll", "lab")
				w.keepOffsetIn("orders", "b")
				w.keepOffsetIn("orders", "c")
				w.s.limits.MaxOffsets = pool * poolsPart
				want := 3
				if fits {
					want = 2
				}
				if refusal := use(w, live, "lab", "lab-new"); (refusal == "") != fits || w.s.deleted.offsets != want {
					t.Errorf("the refusal is %q, and %d offsets are kept, want %d", refusal, w.s.deleted.offsets, want)
				}
			})
		}
	}
}
