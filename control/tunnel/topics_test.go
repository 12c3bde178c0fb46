package tunnel

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func TestCreateTopics(t *testing.T) {
	f := newFixture(t)
	f.brokers(t, "", "")
	f.topic(t, "taken.name", 1)
	s := kmsg.StringPtr
	manual := func(partitions ...int32) (out []kmsg.CreateTopicsRequestTopicReplicaAssignment) {
		for _, p := range partitions {
			out = append(out, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: p, Replicas: []int32{1, 2}})
		}
		return out
	}
	assigned := func(replicas ...[]int32) kmsg.CreateTopicsRequestTopic {
		rt := kmsg.CreateTopicsRequestTopic{Topic: "as", NumPartitions: -1, ReplicationFactor: -1}
		for i, r := range replicas {
			rt.ReplicaAssignment = append(rt.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(i), Replicas: r})
		}
		return rt
	}
	for _, tc := range []struct {
		name       string
		topic      kmsg.CreateTopicsRequestTopic
		code       int16
		text       string
		partitions int32
		replicas   int16
	}{
		{"plain", kmsg.CreateTopicsRequestTopic{Topic: "a.b_c-1", NumPartitions: 5, ReplicationFactor: 7}, 0, "", 5, 7},
		{"a broker of nobody", assigned([]int32{1, 9999}), kafka.InvalidReplicaAssignment, "no such broker", 0, 0},
		{"a broker twice", assigned([]int32{1, 1}), kafka.InvalidReplicaAssignment, "more than once", 0, 0},
		{"uneven", assigned([]int32{1, 2}, []int32{1}), kafka.InvalidReplicaAssignment, "not consistent", 0, 0},
		{"too many replicas", kmsg.CreateTopicsRequestTopic{Topic: "n", NumPartitions: 1, ReplicationFactor: 33}, kafka.InvalidReplicationFactor, "at most 32", 0, 0},
		{"collides", kmsg.CreateTopicsRequestTopic{Topic: "taken_name", NumPartitions: 1, ReplicationFactor: 1}, kafka.InvalidTopicException, "Topic 'taken_name' collides with existing topic: taken.name", 0, 0},
		{"config twice", kmsg.CreateTopicsRequestTopic{Topic: "ct", NumPartitions: 1, ReplicationFactor: 1, Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: "retention.ms", Value: s("5")}, {Name: "retention.ms", Value: s("6")}}}, 0, "", 1, 1},
		{"defaults", kmsg.CreateTopicsRequestTopic{Topic: "d", NumPartitions: -1, ReplicationFactor: -1}, 0, "", 1, 1},
		{"manual", kmsg.CreateTopicsRequestTopic{Topic: "m", NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: manual(1, 0, 2)}, 0, "", 3, 2},
		{"manual and counted", kmsg.CreateTopicsRequestTopic{Topic: "mc", NumPartitions: 3, ReplicationFactor: -1, ReplicaAssignment: manual(0)}, kafka.InvalidRequest, "must be -1", 0, 0},
		{"manual with a hole", kmsg.CreateTopicsRequestTopic{Topic: "mh", NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: manual(0, 2)}, kafka.InvalidReplicaAssignment, "consecutive", 0, 0},
		{"manual twice", kmsg.CreateTopicsRequestTopic{Topic: "mt", NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: manual(0, 0)}, kafka.InvalidReplicaAssignment, "consecutive", 0, 0},
		{"manual empty", kmsg.CreateTopicsRequestTopic{Topic: "me", NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{}}}, kafka.InvalidReplicaAssignment, "empty", 0, 0},
		{"exists", kmsg.CreateTopicsRequestTopic{Topic: "taken.name", NumPartitions: 1, ReplicationFactor: 1}, kafka.TopicAlreadyExists, "already exists", 0, 0},
		{"internal", kmsg.CreateTopicsRequestTopic{Topic: control.OffsetsTopic, NumPartitions: 1, ReplicationFactor: 1}, kafka.TopicAlreadyExists, "already exists", 0, 0},
		{"empty name", kmsg.CreateTopicsRequestTopic{NumPartitions: 1, ReplicationFactor: 1}, kafka.InvalidTopicException, "empty", 0, 0},
		{"dots", kmsg.CreateTopicsRequestTopic{Topic: "..", NumPartitions: 1, ReplicationFactor: 1}, kafka.InvalidTopicException, "'..'", 0, 0},
		{"bad name", kmsg.CreateTopicsRequestTopic{Topic: "a b\xff", NumPartitions: 1, ReplicationFactor: 1}, kafka.InvalidTopicException, "ASCII", 0, 0},
		{"long name", kmsg.CreateTopicsRequestTopic{Topic: strings.Repeat("x", 250), NumPartitions: 1, ReplicationFactor: 1}, kafka.InvalidTopicException, "249", 0, 0},
		{"no partitions", kmsg.CreateTopicsRequestTopic{Topic: "n", NumPartitions: 0, ReplicationFactor: 1}, kafka.InvalidPartitions, "larger than 0", 0, 0},
		{"too many", kmsg.CreateTopicsRequestTopic{Topic: "n", NumPartitions: 101, ReplicationFactor: 1}, kafka.InvalidPartitions, "the limit is 100, raise it with isthmus control --max-topic-partitions", 0, 0},
		{"no replicas", kmsg.CreateTopicsRequestTopic{Topic: "n", NumPartitions: 1}, kafka.InvalidReplicationFactor, "larger than 0", 0, 0},
		{"unknown config", kmsg.CreateTopicsRequestTopic{Topic: "n", NumPartitions: 1, ReplicationFactor: 1, Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: "retention.mx", Value: s("1")}}}, kafka.InvalidConfig, `did you mean "retention.ms"`, 0, 0},
		{"null config", kmsg.CreateTopicsRequestTopic{Topic: "n", NumPartitions: 1, ReplicationFactor: 1, Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: "retention.ms"}}}, kafka.InvalidConfig, "Null value", 0, 0},
		{"unknown policy", kmsg.CreateTopicsRequestTopic{Topic: "n", NumPartitions: 1, ReplicationFactor: 1, Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: "cleanup.policy", Value: s("shred")}}}, kafka.InvalidConfig, "unknown policy", 0, 0},
		{"no such share", kmsg.CreateTopicsRequestTopic{Topic: "n", NumPartitions: 1, ReplicationFactor: 1, Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: topic.ShareConfig, Value: s("other")}}}, kafka.InvalidConfig, `no share "other"`, 0, 0},
		{"its share", kmsg.CreateTopicsRequestTopic{Topic: "sh", NumPartitions: 1, ReplicationFactor: 1, Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: topic.ShareConfig, Value: s("default")}, {Name: "retention.ms", Value: s("5")}}}, 0, "", 1, 1},
	} {
		t.Run(tc.name, func(t *testing.T) {
			for _, validate := range []bool{true, false} {
				req := request(f, kmsg.NewPtrCreateTopicsRequest(), func(r *kmsg.CreateTopicsRequest) {
					r.Topics, r.ValidateOnly = []kmsg.CreateTopicsRequestTopic{tc.topic}, validate
				})
				got := get[*kmsg.CreateTopicsResponse](t, f, req).Topics[0]
				if got.ErrorCode != tc.code || !strings.Contains(text(got.ErrorMessage), tc.text) {
					t.Fatalf("validate=%v: code %d, %q", validate, got.ErrorCode, text(got.ErrorMessage))
				}
				if tc.code != 0 {
					continue
				}
				if got.NumPartitions != tc.partitions || got.ReplicationFactor != tc.replicas || got.TopicID == [16]byte{} || len(got.Configs) < 30 {
					t.Errorf("validate=%v: %d partitions, factor %d, %d configs", validate, got.NumPartitions, got.ReplicationFactor, len(got.Configs))
				}
				for _, cf := range got.Configs {
					// Java's admin client throws at a source below 1, which stops
					// MirrorMaker.
					if cf.Source < 1 || cf.Value == nil {
						t.Errorf("validate=%v: %s is %q from source %d", validate, cf.Name, text(cf.Value), cf.Source)
					}
				}
				known := false
				f.m.set(func() { _, known = f.m.state.TopicByName(tc.topic.Topic) })
				if known == validate {
					t.Errorf("validate=%v: the topic exists: %v", validate, known)
				}
			}
		})
	}
	twice := request(f, kmsg.NewPtrCreateTopicsRequest(), func(r *kmsg.CreateTopicsRequest) {
		one := kmsg.CreateTopicsRequestTopic{Topic: "twice", NumPartitions: 1, ReplicationFactor: 1}
		r.Topics = []kmsg.CreateTopicsRequestTopic{one, one}
	})
	if got := get[*kmsg.CreateTopicsResponse](t, f, twice).Topics; len(got) != 1 || got[0].ErrorCode != kafka.InvalidRequest {
		t.Errorf("named twice: %+v", got)
	}
	var overrides map[string]string
	f.m.set(func() {
		tp, _ := f.m.state.TopicByName("sh")
		overrides = tp.Overrides
	})
	if len(overrides) != 1 || overrides["retention.ms"] != "5" {
		t.Errorf("overrides of sh: %v", overrides)
	}
}

func TestDeleteTopics(t *testing.T) {
	f := newFixture(t)
	first, second := f.topic(t, "first", 1), f.topic(t, "second", 1)
	third := f.topic(t, "third", 1)
	s := kmsg.StringPtr
	req := request(f, kmsg.NewPtrDeleteTopicsRequest(), func(r *kmsg.DeleteTopicsRequest) {
		r.Topics = []kmsg.DeleteTopicsRequestTopic{
			{Topic: s("first")}, {TopicID: second}, {Topic: s("third")}, {Topic: s("nowhere")}, {TopicID: [16]byte{9}},
			{}, {Topic: s("first"), TopicID: [16]byte{8}}, {Topic: s(control.OffsetsTopic)}, {TopicID: third}, {Topic: s("third")},
		}
	})
	got := get[*kmsg.DeleteTopicsResponse](t, f, req)
	if len(got.Topics) != 8 {
		t.Fatalf("%d answers for 8 topics, one of which is named three times", len(got.Topics))
	}
	for i, want := range []int16{0, 0, kafka.InvalidRequest, kafka.UnknownTopicOrPartition, kafka.UnknownTopicID, kafka.InvalidRequest, kafka.InvalidRequest, kafka.InvalidTopicException} {
		if got.Topics[i].ErrorCode != want {
			t.Errorf("topic %d: code %d, want %d", i, got.Topics[i].ErrorCode, want)
		}
	}
	if text(got.Topics[1].Topic) != "second" || got.Topics[0].TopicID != first || got.Topics[4].Topic != nil {
		t.Errorf("answers: %+v", got.Topics)
	}
	f.m.set(func() {
		if _, stays := f.m.state.TopicByID(third); !stays {
			t.Error("a topic that was named twice is gone")
		}
	})
	if again := f.topic(t, "first", 1); again == first {
		t.Error("a topic that is created again has its former id")
	}
}

func TestCreatePartitions(t *testing.T) {
	f := newFixture(t)
	f.brokers(t, "", "", "")
	f.topic(t, "orders", 3) // with replication factor 3
	for _, tc := range []struct {
		topic    string
		count    int32
		assigned int
		code     int16
	}{
		{"orders", 3, 0, kafka.InvalidPartitions}, {"orders", 2, 0, kafka.InvalidPartitions}, {"orders", 101, 0, kafka.InvalidPartitions},
		{"nowhere", 3, 0, kafka.UnknownTopicOrPartition}, {control.OffsetsTopic, 3, 0, kafka.InvalidTopicException},
		{"orders", 5, 1, kafka.InvalidReplicaAssignment}, {"orders", 5, 2, 0}, {"orders", 5, 0, kafka.InvalidPartitions}, {"orders", 6, 0, 0},
	} {
		for _, validate := range []bool{true, false} {
			req := request(f, kmsg.NewPtrCreatePartitionsRequest(), func(r *kmsg.CreatePartitionsRequest) {
				rt := kmsg.CreatePartitionsRequestTopic{Topic: tc.topic, Count: tc.count}
				for range tc.assigned {
					rt.Assignment = append(rt.Assignment, kmsg.CreatePartitionsRequestTopicAssignment{Replicas: []int32{3, 1, 2}})
				}
				r.Topics, r.ValidateOnly = []kmsg.CreatePartitionsRequestTopic{rt}, validate
			})
			if got := get[*kmsg.CreatePartitionsResponse](t, f, req).Topics[0]; got.ErrorCode != tc.code || (tc.code != 0) != (got.ErrorMessage != nil) {
				t.Errorf("%s to %d, validate=%v: code %d %s", tc.topic, tc.count, validate, got.ErrorCode, text(got.ErrorMessage))
			}
		}
	}
}

// TestCreatePartitionsAssigned: an assignment must have the topic's replication factor
// and name existing brokers.
func TestCreatePartitionsAssigned(t *testing.T) {
	f := newFixture(t)
	f.brokers(t, "", "", "")
	f.topic(t, "orders", 3)
	grow := func(replicas ...int32) []kmsg.CreatePartitionsResponseTopic {
		return get[*kmsg.CreatePartitionsResponse](t, f, request(f, kmsg.NewPtrCreatePartitionsRequest(), func(r *kmsg.CreatePartitionsRequest) {
			r.Topics = []kmsg.CreatePartitionsRequestTopic{{Topic: "orders", Count: 4, Assignment: []kmsg.CreatePartitionsRequestTopicAssignment{{Replicas: replicas}}}}
			if len(replicas) == 0 {
				r.Topics = append(r.Topics, r.Topics[0])
			}
		})).Topics
	}
	for _, wrong := range [][]int32{{1}, {1, 2, 9999}, {1, 1, 2}} {
		if got := grow(wrong...); got[0].ErrorCode != kafka.InvalidReplicaAssignment {
			t.Errorf("%v: code %d", wrong, got[0].ErrorCode)
		}
	}
	if got := grow(); len(got) != 1 || got[0].ErrorCode != kafka.InvalidRequest {
		t.Errorf("a topic named twice: %+v", got)
	}
}

// TestQuotaOfPartitions: the error names the group's quota, not a limit of the cluster.
func TestQuotaOfPartitions(t *testing.T) {
	f := newFixture(t)
	f.m.must(t, &controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{Change: &controlpb.WallChange{
		Change: &controlpb.WallChange_PutGroup{PutGroup: &controlpb.AgentGroup{Name: f.who.Group, Quota: &controlpb.Quota{Partitions: 3}}},
	}}}})
	f.topic(t, "orders", 2)
	create := request(f, kmsg.NewPtrCreateTopicsRequest(), func(r *kmsg.CreateTopicsRequest) {
		rt := kmsg.NewCreateTopicsRequestTopic()
		rt.Topic, rt.NumPartitions, rt.ReplicationFactor = "more", 2, 1
		r.Topics = append(r.Topics, rt)
	})
	if got := get[*kmsg.CreateTopicsResponse](t, f, create).Topics[0]; got.ErrorCode != kafka.PolicyViolation || !strings.Contains(text(got.ErrorMessage), "by its quota") {
		t.Errorf("create: code %d %s", got.ErrorCode, text(got.ErrorMessage))
	}
	for count, code := range map[int32]int16{5: kafka.PolicyViolation, 3: 0} {
		grow := request(f, kmsg.NewPtrCreatePartitionsRequest(), func(r *kmsg.CreatePartitionsRequest) {
			r.Topics = []kmsg.CreatePartitionsRequestTopic{{Topic: "orders", Count: count}}
		})
		if got := get[*kmsg.CreatePartitionsResponse](t, f, grow).Topics[0]; got.ErrorCode != code || (code != 0 && !strings.Contains(text(got.ErrorMessage), "by its quota")) {
			t.Errorf("grow to %d: code %d %s", count, got.ErrorCode, text(got.ErrorMessage))
		}
	}
}

func TestInitProducerID(t *testing.T) {
	f := newFixture(t)
	ask := func(txn *string) *kmsg.InitProducerIDResponse {
		return get[*kmsg.InitProducerIDResponse](t, f, request(f, kmsg.NewPtrInitProducerIDRequest(), func(r *kmsg.InitProducerIDRequest) {
			r.TransactionalID, r.ProducerID, r.ProducerEpoch = txn, 77, 3
		}))
	}
	a, b := ask(nil), ask(nil)
	if a.ErrorCode != 0 || b.ErrorCode != 0 || a.ProducerID == b.ProducerID || a.ProducerEpoch != 0 || b.ProducerEpoch != 0 {
		t.Errorf("two producers: %+v, %+v", a, b)
	}
	for _, half := range [][2]int64{{77, -1}, {-1, 3}} {
		got := get[*kmsg.InitProducerIDResponse](t, f, request(f, kmsg.NewPtrInitProducerIDRequest(), func(r *kmsg.InitProducerIDRequest) {
			r.ProducerID, r.ProducerEpoch = half[0], int16(half[1])
		}))
		if got.ErrorCode != kafka.InvalidRequest || got.ProducerID != -1 {
			t.Errorf("id and epoch %v: %+v", half, got)
		}
	}
	// This cluster has a control node that doesn't know transactions. Clients ask again after this code.
	if got := ask(kmsg.StringPtr("tx")); got.ErrorCode != kafka.CoordinatorLoadInProgress || got.ProducerID != -1 {
		t.Errorf("transactional: %+v", got)
	}
	if got := ask(kmsg.StringPtr("")); got.ErrorCode != kafka.InvalidRequest {
		t.Errorf("empty transactional id: %+v", got)
	}
}

func TestOffsetForLeaderEpoch(t *testing.T) {
	w := newStored(t)
	f := w.fixture
	w.store(t, f.topic(t, "orders", 1), 0, 5, 100)
	for _, tc := range []struct {
		partition, current, asked int32
		code                      int16
		epoch                     int32
		end                       int64
	}{
		{0, -1, 3, 0, 3, 5}, {0, 3, 3, 0, 3, 5}, {0, -1, 0, 0, 0, 5}, {0, 2, 3, kafka.FencedLeaderEpoch, -1, -1}, {0, 4, 3, kafka.UnknownLeaderEpoch, -1, -1},
		{0, -1, 4, 0, -1, -1}, {0, -1, 2, 0, 2, 0}, {0, -1, -1, 0, -1, -1}, {1, -1, 3, kafka.UnknownTopicOrPartition, -1, -1},
	} {
		req := request(f, kmsg.NewPtrOffsetForLeaderEpochRequest(), func(r *kmsg.OffsetForLeaderEpochRequest) {
			r.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: "orders", Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{
				{Partition: tc.partition, CurrentLeaderEpoch: tc.current, LeaderEpoch: tc.asked},
			}}}
		})
		got := get[*kmsg.OffsetForLeaderEpochResponse](t, f, req).Topics[0].Partitions[0]
		if got.ErrorCode != tc.code || got.LeaderEpoch != tc.epoch || got.EndOffset != tc.end {
			t.Errorf("%+v: got %+v", tc, got)
		}
	}
}
