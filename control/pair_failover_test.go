package control

import (
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func TestAFailoverSuspendsOnlyPartners(t *testing.T) {
	w := newInviting(t)
	for _, group := range []string{"workers", "apps", "revoked"} {
		w.bind("", &controlpb.Binding{Name: group, Group: group, Roles: []string{controlpb.RoleFetch}, IdPrefixes: []string{group + "-"}, Match: awsUser(1, group)})
		w.grant(group, "orders")
	}
	w.change("", inOneof(&controlpb.WallChange{}, &controlpb.Grant{Name: "jobs", Group: "workers", Share: "orders", Access: controlpb.RoleJobs}))
	w.do("", invitationOf("line", "lab", "orders", awsAccount(1)))
	later := []*controlpb.AuditEvent{{Number: 1 << 30, Kind: access.AuditChange, Group: "revoked", Detail: "revoke group revoked"}}
	w.restoreFrom(Origin{Copied: true, Later: later, FailoverAt: w.now})
	w.waits("[lab prod revoked] false") // lab was invited, and prod is of another account
}

func TestAFailoverEndsEachPartitionWithAGap(t *testing.T) {
	b := newKafkaBed(t, nil)
	b.ok(&controlpb.CreateTopicCommand{Name: "busy", Id: b.newID(), Partitions: 2, Share: "default"})
	for _, share := range []string{"default", "acme", "more"} {
		b.MoveShare(share, "mem://eu")
	}
	b.ok(&controlpb.PairCommand{Change: &controlpb.PairCommand_Put{Put: &controlpb.Pair{Standby: &controlpb.BucketPlace{Bucket: "mem://us"}}}})
	for range 11 {
		b.pass(1000)
		b.equal(b.write("busy", 1000), 0)
	}
	commit := func(group string, offset int64) {
		b.ok(&controlpb.CommitOffsetsCommand{Offsets: []*controlpb.GroupOffset{{Group: group, TopicId: b.id("busy"), Offset: offset}}})
	}
	committed := func(group string) topic.Offset {
		g, _ := b.groups.byName.Get(group)
		o, _ := g.offsets.Get(partitionKey(b.at("busy")))
		return o.Offset
	}
	commit("done", 11_000)
	commit("behind", 10_999)
	b.SwapBuckets(&controlpb.Failover{Incarnation: b.Meta().Incarnation})
	b.BeginIncarnation(b.Meta().Incarnation+1, Origin{Copied: true, FailoverAt: b.now + 60_000}, func() []byte { return []byte("new key") })
	b.State = restored(t, snapshotOf(t, b.State), b.Limits())

	end := func(name string, index int32) int64 {
		p, _ := b.partition(topic.Partition{Topic: b.topic(name).ID, Index: index})
		return p.end
	}
	// 1,000 records a second, twice, for a minute. The idle partition gets the least gap, and the mirror none.
	b.equal([]int64{end("busy", 0), end("busy", 1), end("carts", 0)}, "[131000 10000 10]")
	commit("late", 11_500)
	commit("early", 5)
	b.equal([]topic.Offset{committed("done"), committed("behind"), committed("late"), committed("early")}, "[131000 10999 131000 5]")
}
