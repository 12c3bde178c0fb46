package tunnel

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// newSecuredTransactions is newSecured with transactions.
func newSecuredTransactions(t *testing.T) *secured {
	w := newSecured(t)
	w.m.must(t, &controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Rules: control.Rules}}})
	return w
}

// begin begins a process of a transactional id.
func (w *secured) begin(id string) segment.Producer {
	w.t.Helper()
	req := kmsg.NewPtrInitProducerIDRequest()
	req.TransactionalID, req.TransactionTimeoutMillis = &id, 60_000
	resp := w.get(req).(*kmsg.InitProducerIDResponse)
	if resp.ErrorCode != 0 {
		w.t.Fatalf("begin %s: code %d", id, resp.ErrorCode)
	}
	return segment.Producer{ID: resp.ProducerID, Epoch: resp.ProducerEpoch}
}

// TestI6TransactionalIDsBelongToTheirGroup: another group can't fence a producer, join or end its transaction, or see it.
func TestI6TransactionalIDsBelongToTheirGroup(t *testing.T) {
	w := newSecuredTransactions(t)
	p := w.as(production).begin("prod-t")
	id := "prod-t"
	begin := kmsg.NewPtrInitProducerIDRequest()
	begin.TransactionalID, begin.TransactionTimeoutMillis = &id, 60_000
	add := kmsg.NewPtrAddPartitionsToTxnRequest()
	add.TransactionalID, add.ProducerID, add.ProducerEpoch = id, p.ID, p.Epoch
	add.Topics = []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "events", Partitions: []int32{0}}}
	group := kmsg.NewPtrAddOffsetsToTxnRequest()
	group.TransactionalID, group.ProducerID, group.ProducerEpoch, group.Group = id, p.ID, p.Epoch, "analytics-g"
	end := kmsg.NewPtrEndTxnRequest()
	end.TransactionalID, end.ProducerID, end.ProducerEpoch = id, p.ID, p.Epoch
	describe := kmsg.NewPtrDescribeTransactionsRequest()
	describe.TransactionalIDs = []string{id, "prod-unknown"}
	markers := kmsg.NewPtrWriteTxnMarkersRequest()
	markers.Markers = []kmsg.WriteTxnMarkersRequestMarker{{ProducerID: p.ID, ProducerEpoch: p.Epoch, Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: "events", Partitions: []int32{0}}}}}
	rival := access.Caller{Identity: "r", Binding: "rival", Group: "rival", Agent: "r1", Roles: []string{controlpb.RoleProduce}}
	w.bind("rival", "rival", []string{controlpb.RoleProduce}, false)
	w.grant(&controlpb.Grant{Name: "r1", Group: "rival", Share: "default", Access: "produce"})
	for _, row := range []struct {
		what string
		req  kmsg.Request
		want string // code for everybody else
	}{
		{"begin", begin, "53"}, {"add partitions", add, "53"}, {"add offsets", group, "53"}, {"commit offsets", w.holding(p, id, "rival-g", "events"), "53"},
		{"end", end, "53"}, {"describe", describe, "53 53"}, {"list", kmsg.NewPtrListTransactionsRequest(), "0"}, {"abort as an operator", markers, "31"},
	} {
		for name, who := range map[string]access.Caller{"rival": rival, "analytics": analytics, "stranger": stranger} {
			if got := codesOf(w.as(who).get(row.req)); got != row.want {
				t.Errorf("%s, %s: %s, want %s", row.what, name, got, row.want)
			}
		}
	}
	w.as(production)
	for _, row := range []struct {
		what string
		req  kmsg.Request
		want string
	}{
		{"add partitions", add, "0"}, {"describe", describe, "0 105"}, {"list", kmsg.NewPtrListTransactionsRequest(), "0 prod-t"}, {"abort as an operator", markers, "31"}, {"end", end, "0"},
	} {
		if got := codesOf(w.get(row.req)); got != row.want {
			t.Errorf("%s, its owner: %s, want %s", row.what, got, row.want)
		}
	}
	w.as(operator)
	if got := codesOf(w.get(describe)) + " " + codesOf(w.get(kmsg.NewPtrListTransactionsRequest())); got != "0 105 0 prod-t" {
		t.Errorf("an operator sees %s", got)
	}
}

// holding is a TxnOffsetCommit of offset 7 in partition 0 of topics.
func (w *secured) holding(p segment.Producer, id, group string, topics ...string) *kmsg.TxnOffsetCommitRequest {
	req := kmsg.NewPtrTxnOffsetCommitRequest()
	req.TransactionalID, req.ProducerID, req.ProducerEpoch, req.Group, req.Generation = id, p.ID, p.Epoch, group, -1
	for _, name := range topics {
		req.Topics = append(req.Topics, kmsg.TxnOffsetCommitRequestTopic{Topic: name, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 7, LeaderEpoch: -1}}})
	}
	return req
}

// TestI6OffsetsInTransactionsNeedAGrant: a producer commits offsets of another group's consumers only with a grant for them.
func TestI6OffsetsInTransactionsNeedAGrant(t *testing.T) {
	w := newSecuredTransactions(t)
	p := w.as(production).begin("prod-t")
	addGroup := func(group string) string {
		req := kmsg.NewPtrAddOffsetsToTxnRequest()
		req.TransactionalID, req.ProducerID, req.ProducerEpoch, req.Group = "prod-t", p.ID, p.Epoch, group
		return codesOf(w.get(req))
	}
	look := func(when string, want map[string]string) {
		t.Helper()
		for group, codes := range want {
			if got := addGroup(group) + ": " + codesOf(w.get(w.holding(p, "prod-t", group, names...))); got != codes {
				t.Errorf("%s, %s: %s, want %s", when, group, got, codes)
			}
		}
	}
	look("without a grant", map[string]string{"analytics-g": "30: 30 30 30 30 30", "prod-g": "0: 29 29 29 29 3"})
	w.grant(&controlpb.Grant{Name: "o1", Group: "prod", Share: "default", Access: controlpb.AccessOffsets, ConsumerGroup: "analytics-g", Topic: "events"})
	look("for one group and topic", map[string]string{"analytics-g": "0: 0 29 29 29 3", "analytics-h": "30: 30 30 30 30 30", "prod-g": "0: 29 29 29 29 3"})
	w.grant(&controlpb.Grant{Name: "o1", Group: "prod", Share: "default", Access: controlpb.AccessOffsets, ConsumerGroup: "analytics-*"})
	look("for all groups of a prefix", map[string]string{"analytics-g": "0: 0 0 0 29 3", "analytics-h": "0: 0 0 0 29 3", "other-g": "30: 30 30 30 30 30"})
	w.grant(&controlpb.Grant{Name: "f1", Group: "prod", Share: "secret", Access: controlpb.RoleFetch})
	look("to fetch", map[string]string{"prod-g": "0: 29 29 29 0 3", "analytics-g": "0: 0 0 0 29 3"})

	// The offsets are the consumers', who see them when the transaction is committed.
	end := kmsg.NewPtrEndTxnRequest()
	end.TransactionalID, end.ProducerID, end.ProducerEpoch, end.Commit = "prod-t", p.ID, p.Epoch, true
	if got := codesOf(w.get(end)); got != "0" {
		t.Fatalf("end: %s", got)
	}
	fetch := kmsg.NewPtrOffsetFetchRequest()
	fetch.Groups = []kmsg.OffsetFetchRequestGroup{{Group: "analytics-g", Topics: []kmsg.OffsetFetchRequestGroupTopic{{Topic: "events", Partitions: []int32{0}}}}}
	if got := codesOf(w.as(analytics).get(fetch)); got != "0 events/0=7:0" {
		t.Errorf("analytics reads %s", got)
	}
	if got := codesOf(w.as(production).get(fetch)); got != "30" {
		t.Errorf("prod reads %s", got)
	}
}

// TestI6TransactionsRevealNoHiddenTopics: a topic that the caller may not describe doesn't exist for it.
func TestI6TransactionsRevealNoHiddenTopics(t *testing.T) {
	w := newSecuredTransactions(t)
	w.bind("rival", "rival", []string{controlpb.RoleProduce}, false)
	w.grant(&controlpb.Grant{Name: "r1", Group: "rival", Share: "default", Access: controlpb.RoleProduce, Topic: "events"})
	w.grant(&controlpb.Grant{Name: "r2", Group: "rival", Share: "default", Access: controlpb.RoleFetch, Topic: "paid-eu"})
	w.as(access.Caller{Identity: "r", Binding: "rival", Group: "rival", Agent: "r1", Roles: []string{controlpb.RoleProduce}})
	p := w.begin("rival-t")
	add := kmsg.NewPtrAddPartitionsToTxnRequest()
	add.TransactionalID, add.ProducerID, add.ProducerEpoch = "rival-t", p.ID, p.Epoch
	add.Topics = about(func(name string) kmsg.AddPartitionsToTxnRequestTopic {
		return kmsg.AddPartitionsToTxnRequestTopic{Topic: name, Partitions: []int32{0}}
	})
	if got := codesOf(w.get(add)); got != "55 29 3 3 3" {
		t.Errorf("add partitions: %s", got)
	}
	if got := codesOf(w.get(w.holding(p, "rival-t", "rival-g", names...))); got != "29 0 3 3 3" {
		t.Errorf("commit offsets: %s", got)
	}
	describe := kmsg.NewPtrDescribeProducersRequest()
	describe.Topics = about(func(name string) kmsg.DescribeProducersRequestTopic {
		return kmsg.DescribeProducersRequestTopic{Topic: name, Partitions: []int32{0}}
	})
	if got := codesOf(w.get(describe)); got != "29 0 3 3 3" { // as in Apache Kafka, the right to write is not enough
		t.Errorf("describe producers: %s", got)
	}

	// A transaction that has begun keeps the topic when the grant ends, but no answer shows it.
	add.Topics = add.Topics[:1]
	if got := codesOf(w.get(add)); got != "0" {
		t.Fatalf("add events: %s", got)
	}
	topicsOf := func() (all []string) {
		req := kmsg.NewPtrDescribeTransactionsRequest()
		req.TransactionalIDs = []string{"rival-t"}
		x := w.get(req).(*kmsg.DescribeTransactionsResponse).TransactionStates[0]
		if x.ErrorCode != kafka.None {
			t.Fatalf("describe: %+v", x)
		}
		for _, at := range x.Topics {
			all = append(all, at.Topic)
		}
		return all
	}
	if got := topicsOf(); !slices.Equal(got, []string{"events", control.OffsetsTopic}) {
		t.Errorf("topics of the transaction: %s", strings.Join(got, " "))
	}
	w.change(&controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: "r1"}})
	if got := topicsOf(); !slices.Equal(got, []string{control.OffsetsTopic}) {
		t.Errorf("topics of the transaction without the grant: %s", strings.Join(got, " "))
	}
}
