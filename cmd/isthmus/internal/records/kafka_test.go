package records

import (
	"bytes"
	"context"
	"encoding/binary"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// These tests use franz-go's simulation of Apache Kafka. Those of the command use isthmus.

type kafka struct {
	*kfake.Cluster
	t      *testing.T
	config brokers.Config
}

func startKafka(t *testing.T, options ...kfake.Opt) kafka {
	t.Helper()
	c, err := kfake.NewCluster(append([]kfake.Opt{kfake.NumBrokers(2), kfake.SeedTopics(3, "events"), kfake.SeedTopics(1, "one")}, options...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return kafka{c, t, brokers.Config{Addresses: c.ListenAddrs()}}
}

func (k kafka) context() context.Context {
	ctx, cancel := context.WithTimeout(k.t.Context(), time.Minute)
	k.t.Cleanup(cancel)
	return ctx
}

func (k kafka) produce(p Produce, lines string) error {
	k.t.Helper()
	if p.Input.Format == "" {
		p.Input.Format = "text"
	}
	if p.Notes == nil {
		p.Notes = k.t.Output()
	}
	p.Brokers, p.Compression = k.config, "snappy"
	return p.Run(k.context(), strings.NewReader(lines))
}

// whole is the part of the log that consume prints by default.
func whole(topics ...string) Consume {
	return Consume{Topics: topics, From: Position{Timed: true, Timestamp: Earliest}, Until: Position{Timed: true, Timestamp: Latest}, Layout: Layout{Format: "text", Delimiter: "\n"}}
}

func (k kafka) consume(c Consume) (string, error) {
	k.t.Helper()
	c.Brokers, c.Notes = k.config, k.t.Output()
	var out bytes.Buffer
	err := c.Run(k.context(), &out)
	return out.String(), err
}

func (k kafka) expect(c Consume, want string) {
	k.t.Helper()
	if got, err := k.consume(c); err != nil || got != want {
		k.t.Errorf("%+v: %q, %v; want %q", c, got, err, want)
	}
}

func (k kafka) must(err error) {
	k.t.Helper()
	if err != nil {
		k.t.Fatal(err)
	}
}

func TestPartsOfTheLog(t *testing.T) {
	t.Parallel()
	k := startKafka(t)
	k.must(k.produce(Produce{Topic: "one", Partition: AnyPartition, Input: Input{Format: "json"}},
		`{"value":"a","timestamp":1000} {"value":"b","timestamp":2000} {"value":"c","timestamp":3000} {"value":"d","timestamp":4000}`))
	at := func(ms int64) Position { return Position{Timed: true, Timestamp: ms} }
	for _, c := range []struct {
		from, until Position
		max         int64
		want        string
	}{
		{at(Earliest), at(Latest), 0, "a\nb\nc\nd\n"},
		{at(Earliest), at(Latest), 2, "a\nb\n"},
		{Position{Offset: 1}, Position{Offset: 3}, 0, "b\nc\n"},
		{Position{Offset: -3}, Position{Offset: -1}, 0, "b\nc\n"},
		{Position{Offset: -30}, at(Latest), 0, "a\nb\nc\nd\n"},
		{Position{Offset: 40}, at(Latest), 0, ""},
		{at(1500), at(3500), 0, "b\nc\n"},
		{at(5000), at(Latest), 0, ""},
	} {
		part := whole("one")
		part.From, part.Until, part.Max = c.from, c.until, c.max
		k.expect(part, c.want)
	}
}

func TestTopicsByPattern(t *testing.T) {
	t.Parallel()
	k := startKafka(t, kfake.SeedTopics(1, "two"))
	k.must(k.produce(Produce{Topic: "one", Partition: AnyPartition}, "a\n"))
	k.must(k.produce(Produce{Topic: "two", Partition: AnyPartition}, "b\n"))
	k.expect(whole("^t"), "b\n")
	k.expect(whole("one", "^(one|events)$"), "a\n")
	for pattern, want := range map[string]string{"^x": "no topic matches ^x", "^(": "missing closing )"} {
		if _, err := k.consume(whole(pattern)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, wanted %q", pattern, err, want)
		}
	}
}

// TestAGroupCommitsWhatWasPrinted: each run continues after the last record that the previous run printed.
func TestAGroupCommitsWhatWasPrinted(t *testing.T) {
	t.Parallel()
	k := startKafka(t)
	k.must(k.produce(Produce{Topic: "one", Partition: AnyPartition}, "a\nb\nc\n"))
	group := whole("one")
	group.Group, group.Max = "g", 2
	k.expect(group, "a\nb\n")
	k.expect(group, "c\n")
	k.expect(group, "")
	k.must(k.produce(Produce{Topic: "one", Partition: AnyPartition}, "d\n"))
	k.expect(group, "d\n")
}

// TestTransactions: aborted records and those of open transactions are printed only on request, and markers at the end of the log
// don't keep consume waiting.
func TestTransactions(t *testing.T) {
	t.Parallel()
	k := startKafka(t)
	for _, end := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort} {
		client, err := kgo.NewClient(kgo.SeedBrokers(k.ListenAddrs()...), kgo.TransactionalID("tx"), kgo.DefaultProduceTopic("one"))
		k.must(err)
		k.must(client.BeginTransaction())
		k.must(client.ProduceSync(k.context(), kgo.StringRecord(map[kgo.TransactionEndTry]string{kgo.TryCommit: "kept", kgo.TryAbort: "aborted"}[end])).FirstErr())
		k.must(client.EndTransaction(k.context(), end))
		client.Close()
	}
	k.expect(whole("one"), "kept\n")
	all := whole("one")
	all.Uncommitted = true
	k.expect(all, "kept\naborted\n")
	group := whole("one")
	group.Group = "g"
	k.expect(group, "kept\n")
}

// TestALogMayEndWithAGap: compaction can remove the last records of a partition. Clients then wait for a record that never comes.
func TestALogMayEndWithAGap(t *testing.T) {
	t.Parallel()
	k := startKafka(t)
	k.must(k.produce(Produce{Topic: "one", Partition: AnyPartition}, "a\n"))
	k.must(k.produce(Produce{Topic: "one", Partition: AnyPartition}, "b\nc\n"))
	k.ControlKey(int16(kmsg.Fetch), func(request kmsg.Request) (kmsg.Response, error, bool) {
		k.KeepControl()
		r := request.(*kmsg.FetchRequest)
		if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 || r.Topics[0].Partitions[0].FetchOffset != 1 {
			return nil, nil, false
		}
		answer := r.ResponseKind().(*kmsg.FetchResponse)
		topic, partition := kmsg.NewFetchResponseTopic(), kmsg.NewFetchResponseTopicPartition()
		topic.Topic, topic.TopicID = r.Topics[0].Topic, r.Topics[0].TopicID
		partition.HighWatermark, partition.LastStableOffset, partition.RecordBatches = 3, 3, emptyBatch(1, 2)
		topic.Partitions = append(topic.Partitions, partition)
		answer.Topics = append(answer.Topics, topic)
		return answer, nil, true
	})
	gap := whole("one")
	gap.From = Position{Offset: 1}
	k.expect(gap, "")
	gap.Group = "g"
	k.expect(gap, "")
}

// emptyBatch returns what compaction leaves of a batch without a live record.
func emptyBatch(first, last int64) []byte {
	b := kmsg.RecordBatch{FirstOffset: first, LastOffsetDelta: int32(last - first), Magic: 2, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1}
	raw := b.AppendTo(nil)
	binary.BigEndian.PutUint32(raw[8:], uint32(len(raw)-12))
	binary.BigEndian.PutUint32(raw[17:], crc32.Checksum(raw[21:], crc32.MakeTable(crc32.Castagnoli)))
	return raw
}

func TestProduceChoosesPartitions(t *testing.T) {
	t.Parallel()
	k := startKafka(t)
	k.must(k.produce(Produce{Topic: "events", Partition: AnyPartition}, "x\ny\nz\n")) // a short input stays in one partition, and so in order
	all, err := k.consume(whole("events"))
	if k.must(err); all != "x\ny\nz\n" {
		t.Errorf("lines without keys: %q", all)
	}
	k.must(k.produce(Produce{Topic: "events", Partition: 2}, "two\n"))
	copied := Produce{Topic: "events", Partition: AnyPartition, Input: Input{Format: "json"}}
	k.must(k.produce(copied, `{"value":"one","partition":1}`))
	for partition, want := range map[int32]string{1: "one", 2: "two"} {
		c := whole("events")
		c.Partitions = []int32{partition}
		if got, err := k.consume(c); err != nil || !strings.HasSuffix(got, want+"\n") {
			t.Errorf("partition %d: %q, %v", partition, got, err)
		}
	}
	if err := k.produce(copied, `{"value":"v","partition":9}`); err == nil || !strings.Contains(err.Error(), "line 1: it is for partition 9") {
		t.Errorf("partition 9 of 3: %v", err)
	}
	copied.Repartition = true
	k.must(k.produce(copied, `{"value":"v","partition":9}`))
}

func TestAJSONFileWithAFaultWritesNothing(t *testing.T) {
	t.Parallel()
	k := startKafka(t)
	id, err := ParseField("id")
	k.must(err)
	p := Produce{Topic: "one", Partition: AnyPartition, Input: Input{Format: "text", File: "a.json", KeyField: &id}}
	for file, want := range map[string]string{
		`[{"id":1},{"id":2},]`: "record 3, line 1: it is not JSON",
		"[{\"id\":1},\n{}]":    "record 2, line 2: its value has no field id",
	} {
		if err := k.produce(p, file); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", file, err, want)
		}
	}
	k.must(k.produce(p, "[{\n\"id\": 3\n}, {\"id\": 4}]"))
	k.expect(whole("one"), "{\"id\":3}\n{\"id\": 4}\n")
}

func TestARecordThatIsTooLargeOnlyInItsBatch(t *testing.T) {
	t.Parallel()
	k := startKafka(t)
	limit := "1000"
	_, err := kadm.NewClient(k.client()).AlterTopicConfigs(k.context(), []kadm.AlterConfig{{Name: "max.message.bytes", Value: &limit}}, "one")
	k.must(err)
	p := Produce{Topic: "one", Partition: AnyPartition, Input: Input{File: "a.json"}, Headers: []kgo.RecordHeader{{Key: "a", Value: []byte("b")}}}
	largest := strings.Repeat("7", 922)
	if err := k.produce(p, "[1,"+largest+"7,3]"); err == nil || !strings.Contains(err.Error(), "record 2, line 1: the record is too large") {
		t.Errorf("one byte too many: %v", err)
	}
	k.must(k.produce(p, largest))
	k.expect(whole("one"), largest+"\n")
}

func TestARefusalCreatesNoTopic(t *testing.T) {
	t.Parallel()
	k := startKafka(t, kfake.AllowAutoTopicCreation(), kfake.DefaultNumPartitions(2), kfake.BrokerConfigs(map[string]string{"num.partitions": "2"}))
	for _, c := range []struct {
		partition  int32
		file, want string
	}{
		{AnyPartition, "[1,]", "it is not JSON"},
		{AnyPartition, `[1,"` + strings.Repeat("b", 2<<20) + `"]`, "isthmus topic create fresh --config"},
		{2, "[1]", "no partition 2"},
	} {
		err := k.produce(Produce{Topic: "fresh", Partition: c.partition, Create: true, Input: Input{File: "a.json"}}, c.file)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v, want %s", err, c.want)
		}
		if names, err := kadm.NewClient(k.client()).ListTopics(k.context()); err != nil || names.Has("fresh") {
			t.Fatalf("after %s, the topics are %v: %v", c.want, names.Names(), err)
		}
	}
	k.must(k.produce(Produce{Topic: "fresh", Partition: 1, Create: true, Input: Input{File: "a.json"}}, "[1,2]"))
	k.expect(whole("fresh"), "1\n2\n")
}

func TestProduceFaults(t *testing.T) {
	t.Parallel()
	k := startKafka(t)
	limit := "1000"
	_, err := kadm.NewClient(k.client()).AlterTopicConfigs(k.context(), []kadm.AlterConfig{{Name: "max.message.bytes", Value: &limit}}, "one")
	k.must(err)
	for _, c := range []struct{ topic, lines, want string }{
		{"one", "a\n" + strings.Repeat("b", 1001) + "\n", "line 2: the record is too large: topic one takes 1000B"},
		{"one", strings.Repeat("b", 990) + "\n", "line 1: the record is too large"}, // with the batch overhead
		{"evens", "a\n", "no topic evens; did you mean events?"},
	} {
		if err := k.produce(Produce{Topic: c.topic, Partition: AnyPartition}, c.lines); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.topic, err, c.want)
		}
	}
	if err := k.produce(Produce{Topic: "evens", Partition: AnyPartition, Create: true}, "a\n"); err == nil || !strings.Contains(err.Error(), "does not create") {
		t.Errorf("a topic that the cluster does not create: %v", err)
	}
}

func (k kafka) client() *kgo.Client {
	client, err := kgo.NewClient(kgo.SeedBrokers(k.ListenAddrs()...))
	k.must(err)
	k.t.Cleanup(client.Close)
	return client
}

func TestCreateATopicByUse(t *testing.T) {
	t.Parallel()
	k := startKafka(t, kfake.AllowAutoTopicCreation())
	k.must(k.produce(Produce{Topic: "fresh", Partition: AnyPartition, Create: true}, "a\n"))
	k.expect(whole("fresh"), "a\n")
	if _, err := k.consume(whole("stale")); err == nil || !strings.Contains(err.Error(), "no topic stale") {
		t.Errorf("consume creates a topic: %v", err)
	}
	if names, err := kadm.NewClient(k.client()).ListTopics(k.context()); err != nil || slices.Contains(names.Names(), "stale") {
		t.Errorf("topics %v, %v", names.Names(), err)
	}
}

func TestUsers(t *testing.T) {
	t.Parallel()
	password := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(password, []byte("secret\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, mechanism := range brokers.Mechanisms {
		k := startKafka(t, kfake.EnableSASL(), kfake.Superuser(strings.ToUpper(mechanism), "me", "secret"))
		k.config.User, k.config.PasswordFile = "me", password
		k.config.Mechanism = mechanism
		k.must(k.produce(Produce{Topic: "one", Partition: AnyPartition}, "a\n"))
		k.expect(whole("one"), "a\n")
		k.config.User = "you"
		if _, err := k.consume(whole("one")); err == nil || !strings.Contains(err.Error(), "are the user you, the password") {
			t.Errorf("%s: a wrong user: %v", mechanism, err)
		}
		k.config.User = ""
		if _, err := k.consume(whole("one")); err == nil || !strings.Contains(err.Error(), "--sasl-user") {
			t.Errorf("%s: no user: %v", mechanism, err)
		}
	}
}

// failFetches answers every Fetch with an error for each partition, until end is called.
func (k kafka) failFetches(fault *kerr.Error) (end func()) {
	outage, end := context.WithCancel(k.t.Context())
	k.ControlKey(int16(kmsg.Fetch), func(request kmsg.Request) (kmsg.Response, error, bool) {
		select {
		case <-outage.Done():
			return nil, nil, false
		default:
			k.KeepControl()
		}
		answer := request.ResponseKind().(*kmsg.FetchResponse)
		for _, asked := range request.(*kmsg.FetchRequest).Topics {
			topic, partition := kmsg.NewFetchResponseTopic(), kmsg.NewFetchResponseTopicPartition()
			topic.Topic, topic.TopicID, partition.ErrorCode = asked.Topic, asked.TopicID, fault.Code
			topic.Partitions = append(topic.Partitions, partition)
			answer.Topics = append(answer.Topics, topic)
		}
		return answer, nil, true
	})
	return end
}

// firstNote keeps a note, and calls end.
type firstNote struct {
	strings.Builder
	end context.CancelFunc
}

func (n *firstNote) Write(p []byte) (int, error) {
	defer n.end()
	return n.Builder.Write(p)
}

// TestRecordsThatBrokersCannotRead: clients retry that error for ever, and don't report it.
func TestRecordsThatBrokersCannotRead(t *testing.T) {
	t.Parallel()
	k := startKafka(t)
	k.must(k.produce(Produce{Topic: "one", Partition: AnyPartition}, "a\n"))
	endOutage := k.failFetches(kerr.KafkaStorageError)
	const want = "role at the bucket may be missing or denied: isthmus why one --group GROUP"

	ctx, cancel := context.WithCancel(k.context())
	defer cancel()
	follower, note := whole("one"), &firstNote{end: cancel}
	follower.Brokers, follower.Follow, follower.Notes = k.config, true, note
	followed := make(chan error, 1)
	go func() { followed <- follower.Run(ctx, io.Discard) }()

	waits, told := context.WithCancel(k.context())
	defer told()
	script, scriptNote := whole("one"), &firstNote{end: told}
	script.Brokers, script.Notes = k.config, scriptNote
	var out bytes.Buffer
	ended := make(chan error, 1)
	go func() { ended <- script.Run(k.context(), &out) }()
	<-waits.Done()

	// The person begins after the script, so the script has waited longer when the person's command gives up.
	person := whole("one")
	person.NotesTerminal = true
	if _, err := k.consume(person); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("on a terminal: %v", err)
	}
	if err := <-followed; err != nil || !strings.Contains(note.String(), want) {
		t.Errorf("with --follow: %v, %q", err, note.String())
	}
	endOutage()
	if err := <-ended; err != nil || out.String() != "a\n" || strings.Count(scriptNote.String(), want) != 1 {
		t.Errorf("in a script: %v, %q, %q", err, out.String(), scriptNote.String())
	}
}

func TestProduceSaysWhyItWaits(t *testing.T) {
	t.Parallel()
	k := startKafka(t)
	ctx, cancel := context.WithCancel(k.context())
	defer cancel()
	k.ControlKey(int16(kmsg.Produce), func(request kmsg.Request) (kmsg.Response, error, bool) {
		select {
		case <-ctx.Done():
			return nil, nil, false
		default:
			k.KeepControl()
		}
		asked, answer := request.(*kmsg.ProduceRequest).Topics[0], request.ResponseKind().(*kmsg.ProduceResponse)
		answer.Topics = []kmsg.ProduceResponseTopic{{Topic: asked.Topic, TopicID: asked.TopicID, Partitions: []kmsg.ProduceResponseTopicPartition{
			{ErrorCode: kerr.NotEnoughReplicas.Code, ErrorMessage: new("the bucket denies")},
		}}}
		return answer, nil, true
	})
	note := &firstNote{end: cancel}
	k.must(k.produce(Produce{Topic: "one", Partition: AnyPartition, Notes: note}, "a\n"))
	if want := "the bucket denies. isthmus why one --group GROUP --access write"; !strings.Contains(note.String(), want) {
		t.Errorf("%q lacks %q", note.String(), want)
	}
}

// TestARefusedConsumeHasOneText: whichever request is refused first.
func TestARefusedConsumeHasOneText(t *testing.T) {
	t.Parallel()
	code := kerr.TopicAuthorizationFailed
	for _, key := range []kmsg.Key{kmsg.Metadata, kmsg.ListOffsets, kmsg.Fetch, kmsg.DescribeConfigs} {
		k, name := startKafka(t), "one"
		k.must(k.produce(Produce{Topic: name, Partition: AnyPartition}, "a\n"))
		want := refused(name, "", fetching, code)
		if key == kmsg.DescribeConfigs {
			name = "hidden"
			want = refused(name, "lab", fetching, kerr.UnknownTopicOrPartition)
		}
		if key == kmsg.Fetch {
			k.failFetches(code)
		} else {
			k.ControlKey(int16(key), func(request kmsg.Request) (kmsg.Response, error, bool) {
				k.KeepControl()
				answer := request.ResponseKind()
				switch a := answer.(type) {
				case *kmsg.MetadataResponse:
					if len(request.(*kmsg.MetadataRequest).Topics) == 0 {
						return nil, nil, false
					}
					a.Topics = []kmsg.MetadataResponseTopic{{Topic: &name, ErrorCode: code.Code}}
				case *kmsg.ListOffsetsResponse:
					a.Topics = []kmsg.ListOffsetsResponseTopic{{Topic: name, Partitions: []kmsg.ListOffsetsResponseTopicPartition{{ErrorCode: code.Code}}}}
				case *kmsg.DescribeConfigsResponse:
					a.Resources = []kmsg.DescribeConfigsResponseResource{
						{ResourceName: name, ErrorCode: kerr.UnknownTopicOrPartition.Code, ErrorMessage: new(topic.Hidden("lab", name))},
					}
				}
				return answer, nil, true
			})
		}
		if _, err := k.consume(whole(name)); err == nil || err.Error() != want.Error() {
			t.Errorf("%s: %v, want %v", key.Name(), err, want)
		}
	}
}

func TestGapsAreSkippedAtTheCurrentLeader(t *testing.T) {
	t.Parallel()
	k := startKafka(t)
	k.must(k.produce(Produce{Topic: "one", Partition: AnyPartition}, "a\n"))
	client, err := brokers.Connect(k.context(), k.config)
	k.must(err)
	defer client.Close()
	const gone = 99
	p := &partition{partitionID: partitionID{"one", 0}, topicID: k.TopicInfo("one").TopicID, leader: gone, until: 1, mine: true}
	l := log{partitions: map[partitionID]*partition{p.partitionID: p}}
	k.ControlKey(int16(kmsg.Fetch), func(request kmsg.Request) (kmsg.Response, error, bool) { // only once, as when agents were added
		answer := request.ResponseKind().(*kmsg.FetchResponse)
		answer.Topics = []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{{ErrorCode: kerr.NotLeaderForPartition.Code}}}}
		return answer, nil, true
	})
	k.must(l.skipGaps(k.context(), client, false, nil))
}
