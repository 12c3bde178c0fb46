package tunnel

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/fair"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// stored is a cluster with an agent that has stored records.
type stored struct {
	*fixture
	session, sequence uint64
}

func newStored(t testing.TB, limits ...func(*base.Limits)) *stored {
	s := &stored{fixture: newFixture(t, limits...)}
	s.m.must(t, &controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Rules: control.Rules}}})
	results, err := s.m.Propose(t.Context(), &controlpb.Command{Op: &controlpb.Command_Login{Login: &controlpb.LoginCommand{
		GossipKey: []byte("k"), Request: &controlpb.LoginRequest{Agent: "a", Group: s.who.Group, Roles: s.who.Roles, FeatureLevel: control.FeatureLevel},
	}}})
	if err != nil || results[0].Code != 0 {
		t.Fatalf("log in: %+v, %v", results, err)
	}
	s.session = results[0].Login.GetSession()
	return s
}

// store adds records to a partition. They take size bytes.
func (s *stored) store(t testing.TB, id topic.ID, partition int32, records, size uint32) {
	t.Helper()
	manifest := segment.Manifest{Size: size + 100, Rows: []segment.Row{{
		Partition: topic.Partition{Topic: id, Index: partition}, Position: 20, Length: size, Records: records,
		MaxTimestamp: 5, Producer: segment.Producer{ID: segment.NoProducer},
	}}}
	s.sequence++
	results, err := s.m.Propose(t.Context(), &controlpb.Command{Op: &controlpb.Command_Commit{Commit: &controlpb.CommitRequest{
		Session: s.session, Share: "default", Sequence: s.sequence, After: s.sequence - 1, Nonce: make([]byte, 12), Manifest: segment.AppendManifest(nil, &manifest),
	}}})
	if err != nil || len(results[0].Reply.Answers) != 1 || results[0].Reply.Answers[0].Verdict != segment.Placed {
		t.Fatalf("store records: %+v, %v", results, err)
	}
}

// deletion is a partition of a DeleteRecords request.
type deletion struct {
	topic     string
	partition int32
	offset    int64
}

// purge sends DeleteRecords and returns each answer as topic/partition=low watermark:code.
func (f *fixture) purge(t testing.TB, version int16, deletions ...deletion) string {
	t.Helper()
	req := kmsg.NewPtrDeleteRecordsRequest()
	req.Version = version
	for _, d := range deletions {
		req.Topics = append(req.Topics, kmsg.DeleteRecordsRequestTopic{
			Topic: d.topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: d.partition, Offset: d.offset}},
		})
	}
	var said []string
	for _, at := range get[*kmsg.DeleteRecordsResponse](t, f, req).Topics {
		for _, ap := range at.Partitions {
			said = append(said, fmt.Sprintf("%s/%d=%d:%d", at.Topic, ap.Partition, ap.LowWatermark, ap.ErrorCode))
		}
	}
	return strings.Join(said, " ")
}

// TestDeleteRecords compares answers with those of Apache Kafka 4.3.1.
func TestDeleteRecords(t *testing.T) {
	s := newStored(t)
	orders := s.topic(t, "orders", 3)
	table := s.topic(t, "table", 1, "cleanup.policy", "compact")
	both := s.topic(t, "both", 1, "cleanup.policy", "compact,delete")
	for _, id := range []topic.ID{orders, table, both} {
		s.store(t, id, 0, 10, 100)
	}
	for _, tc := range []struct {
		name string
		ask  []deletion
		want string
	}{
		{"before an offset", []deletion{{"orders", 0, 3}}, "orders/0=3:0"},
		{"the log start never goes back", []deletion{{"orders", 0, 0}}, "orders/0=3:0"},
		{"beyond the end", []deletion{{"orders", 0, 11}}, "orders/0=-1:1"},
		{"-2", []deletion{{"orders", 0, -2}}, "orders/0=-1:1"},
		{"an empty partition", []deletion{{"orders", 1, 0}, {"orders", 2, -1}}, "orders/1=0:0 orders/2=0:0"},
		{"beyond the end of an empty partition", []deletion{{"orders", 1, 1}}, "orders/1=-1:1"},
		{"unknown partitions", []deletion{{"orders", 7, 0}, {"orders", -1, 0}, {"none", 0, 0}, {"a b", 0, 0}, {"", 0, 0}},
			"orders/7=-1:3 orders/-1=-1:3 none/0=-1:3 a b/0=-1:3 /0=-1:3"},
		{"a compacted topic", []deletion{{"table", 0, 1}}, "table/0=-1:44"},
		{"a compacted topic, beyond the end", []deletion{{"table", 0, 11}}, "table/0=-1:44"},
		{"a topic with compact,delete", []deletion{{"both", 0, 1}}, "both/0=1:0"},
		{"the internal topic", []deletion{{control.OffsetsTopic, 0, 0}, {control.OffsetsTopic, 1000, 0}},
			"__consumer_offsets/0=-1:17 __consumer_offsets/1000=-1:3"},
		{"a partition twice", []deletion{{"orders", 0, 6}, {"both", 0, 2}, {"orders", 0, 5}}, "orders/0=5:0 both/0=2:0"},
		{"a partition twice, the first time beyond the end", []deletion{{"orders", 0, 11}, {"orders", 0, 6}}, "orders/0=6:0"},
		{"a partition twice, the last time beyond the end", []deletion{{"orders", 0, 7}, {"orders", 0, 11}}, "orders/0=-1:1"},
		{"all records", []deletion{{"orders", 0, -1}}, "orders/0=10:0"},
		{"nothing", nil, ""},
	} {
		if got := s.purge(t, 2, tc.ask...); got != tc.want {
			t.Errorf("%s: %s, want %s", tc.name, got, tc.want)
		}
	}
	for version := range int16(3) {
		if got := s.purge(t, version, deletion{"both", 0, 3 + int64(version)}); got != fmt.Sprintf("both/0=%d:0", 3+version) {
			t.Errorf("version %d: %s", version, got)
		}
	}
}

// TestDeleteRecordsOfManyPartitions: a request needs few proposals, however many partitions it names.
func TestDeleteRecordsOfManyPartitions(t *testing.T) {
	s := newStored(t)
	var all []deletion
	var want []string
	for i := range 25 {
		name := fmt.Sprintf("t%02d", i)
		s.topic(t, name, 100)
		for p := range int32(100) {
			all, want = append(all, deletion{name, p, 0}), append(want, fmt.Sprintf("%s/%d=0:0", name, p))
		}
	}
	proposals := 0
	s.m.set(func() { s.m.proposed = func(int) { proposals++ } })
	if got := s.purge(t, 2, all...); got != strings.Join(want, " ") {
		t.Errorf("answers: %s", got)
	}
	if proposals != 3 {
		t.Errorf("%d proposals for 2500 partitions", proposals)
	}
}

// TestI6DeleteRecords: only an admin, or an agent that can read, write and create a topic, deletes its records.
func TestI6DeleteRecords(t *testing.T) {
	w := newSecured(t)
	both := []string{controlpb.RoleProduce, controlpb.RoleFetch}
	w.bind("streams", "streams", both, false)
	w.grant(&controlpb.Grant{Name: "s1", Group: "streams", Share: "default", Access: "produce", Topic: "paid-", Prefix: true, Create: true})
	w.grant(&controlpb.Grant{Name: "s2", Group: "streams", Share: "default", Access: "fetch"})
	var ask []deletion
	for _, name := range names {
		ask = append(ask, deletion{name, 0, 0})
	}
	for _, tc := range []struct {
		name string
		who  access.Caller
		want string
	}{
		{"a producer", production, "events/0=-1:29 paid-eu/0=-1:29 other/0=-1:29 hidden/0=-1:29 nowhere/0=-1:3"},
		{"a consumer", analytics, "events/0=-1:29 paid-eu/0=-1:29 other/0=-1:3 hidden/0=-1:3 nowhere/0=-1:3"},
		{"an agent without a binding", stranger, "events/0=-1:3 paid-eu/0=-1:3 other/0=-1:3 hidden/0=-1:3 nowhere/0=-1:3"},
		{"an agent with both roles", access.Caller{Identity: "s", Binding: "streams", Group: "streams", Agent: "s1", Roles: both},
			"events/0=-1:29 paid-eu/0=0:0 other/0=-1:29 hidden/0=-1:3 nowhere/0=-1:3"},
		{"an operator", operator, "events/0=0:0 paid-eu/0=0:0 other/0=0:0 hidden/0=0:0 nowhere/0=-1:3"},
	} {
		if got := w.as(tc.who).purge(t, 2, ask...); got != tc.want {
			t.Errorf("%s: %s, want %s", tc.name, got, tc.want)
		}
	}
}

// TestATrimIsOneCommandWithItsAuthor: a command for each partition would copy the topic's table each time. Control nodes with earlier
// rules understand neither the author nor the list.
func TestATrimIsOneCommandWithItsAuthor(t *testing.T) {
	s := &stored{fixture: newFixture(t)}
	s.topic(t, "wide", 100)
	s.who.Session, s.who.Agent = 7, "a1"
	var all []deletion
	for p := range int32(100) {
		all = append(all, deletion{"wide", p, 0})
	}
	var commands, authors int
	s.m.set(func() {
		s.m.seen = func(c *controlpb.Command) {
			if c.GetDeleteRecords() != nil {
				commands++
			}
			if by := c.GetBy(); by.GetGroup() == "lab" && by.GetIdentity() == "User:ANONYMOUS at agent a1" {
				authors++
			}
		}
	})
	before := s.purge(t, 2, all...)
	if commands != 100 || authors != 0 {
		t.Errorf("under earlier rules: %d commands, %d with an author", commands, authors)
	}
	s.m.must(t, &controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Rules: control.Rules}}})
	if after := s.purge(t, 2, all...); after != before || commands != 101 || authors != 1 {
		t.Errorf("%d more commands, %d with an author, and the answer %s", commands-100, authors, after)
	}
}

// TestATrimWithATableIsLinear: a copy of the table for each partition would make ten times the partitions cost a hundred times as much.
func TestATrimWithATableIsLinear(t *testing.T) {
	allocated := func(partitions int32) uint64 {
		s := newStored(t, func(l *base.Limits) { l.MaxTopicPartitions = 1000 })
		id := s.topic(t, "wide", partitions, tableFormat, "raw")
		var all []deletion
		for p := range partitions {
			s.store(t, id, p, 1, 100)
			all = append(all, deletion{"wide", p, 1})
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		s.purge(t, 2, all...)
		runtime.ReadMemStats(&after)
		var inTable []*controlpb.TablePartition
		if err := s.m.View(t.Context(), func(st *control.State) { inTable = st.TableOf(id).GetPartitions() }); err != nil {
			t.Fatal(err)
		}
		if len(inTable) != len(all) || slices.ContainsFunc(inTable, func(p *controlpb.TablePartition) bool { return p.GetDeleted() != 1 }) {
			t.Fatalf("the table has not followed the trim of %d partitions: %v", partitions, inTable)
		}
		return after.TotalAlloc - before.TotalAlloc
	}
	few, many := allocated(100), allocated(1000)
	if t.Logf("%d bytes for 100 partitions, %d for 1,000", few, many); many > 30*few {
		t.Error("ten times the partitions take more than 30 times the bytes")
	}
}

func TestAGroupThatChangesTopicsInALoopWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tn := &Tunnel{}
		wait := func(queue string, n int) time.Duration {
			start := time.Now()
			if err := tn.awaitTopicChanges(fair.With(t.Context(), queue), n); err != nil {
				t.Fatal(err)
			}
			return time.Since(start)
		}
		got := []time.Duration{wait("a", topicChangesAtOnce), wait("b", 1), wait("a", topicChangesASecond), wait("", 2*topicChangesAtOnce)}
		if !slices.Equal(got, []time.Duration{0, 0, time.Second, 0}) {
			t.Errorf("waited %v of simulated time", got)
		}
	})
}
