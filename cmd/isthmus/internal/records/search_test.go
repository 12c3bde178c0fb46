package records

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/record"
)

func where(t *testing.T, texts ...string) (all []Condition) {
	t.Helper()
	for _, text := range texts {
		c, err := ParseCondition(text)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, c)
	}
	return all
}

func TestConditions(t *testing.T) {
	value := []byte(`{"id":9007199254740993,"price":2.50,"amount":"100","zip":"01234","user":{"name":"Zo\u00eb","admin":false},"items":[{"sku":"a=b"}],
		"@timestamp":7,"a.b":1,"a*":2,"gone":null,"empty":""}`)
	for text, want := range map[string]bool{
		"id=9007199254740993": true, "id=9007199254740992": false, "id>9007199254740992": true, "id<=9007199254740992": false,
		"price=2.5": true, "price>2.5": false, "price>=2.5": true, "price<3": true, "price<=2": false, `price="2.50"`: false,
		"amount=100": true, "amount>99.5": true, "amount>=100.0": true, `amount="100"`: true, "zip=01234": true, "zip=1234": false,
		"user.name=Zoë": true, ` .user.name == "Zoë" `: true, "$.user.name!=Zoë": false, "user.name!=Ada": true, "user.name>1": false,
		"user.admin=false": true, "items.0.sku=a=b": true, "items[0].sku=a=b": true, "@timestamp=7": true, `a\.b=1`: true, "a*=2": true, "i*!=0": false,
		"gone=null": true, "empty=": true, "absent=": false, "absent!=1": false,
	} {
		if got := searchFor(where(t, text)).meetsConditions(value); got != want {
			t.Errorf("%s: %v", text, got)
		}
	}
	for text, want := range map[string]string{"id": "not a comparison", "=1": "does not name a field", "a..b=1": "does not name a field", "id>ten": "compares numbers"} {
		if _, err := ParseCondition(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

func searchFor(conditions []Condition) *search {
	return &search{filter: &Filter{Where: conditions}, hasField: make([]bool, len(conditions))}
}

func TestASearchChoosesTheRecordsThatAFilterDoes(t *testing.T) {
	rules, err := filter.Parse(&mirrorpb.Filter{Format: filter.JSON, Where: []string{"tenant=acme"}})
	if err != nil {
		t.Fatal(err)
	}
	f, err := filter.New(rules, nil, false)
	if err != nil {
		t.Fatal(err)
	}
	s, reader := searchFor(where(t, "tenant=acme")), filter.NewReader(filter.Schemas{})
	for value, want := range map[string]bool{
		`{"tenant":"acme","pr\u00e9nom":"Zoe"}`: true, `{"t\u0065nant":"acme"}`: true, "\ufeff" + `{"tenant":"acme"}`: true, "tenant=acme": false,
		`{"tenant":"acme","x":`: false, `{"tenant":"acme","tenant":"globex"}`: false, `{"tenant":"acme","t\u0065nant":"globex"}`: false,
	} {
		reader.Reset(record.Content{Value: []byte(value)})
		v, err := reader.Apply(f)
		if found := s.meetsConditions([]byte(value)); err != nil || found != want || (v.Passed != nil) != want {
			t.Errorf("%s: found %v, passed %v, %v", value, found, v.Passed, err)
		}
	}
	var notes strings.Builder
	s.notes = &notes
	if s.conclude(0); !strings.Contains(notes.String(), "has skipped 3 values") {
		t.Error(notes.String())
	}
}

func FuzzCondition(f *testing.F) {
	f.Add("a.b[0]>=1", []byte(`{"a":{"b":[1]}}`))
	f.Fuzz(func(t *testing.T, text string, value []byte) {
		c, err := ParseCondition(text)
		if s := searchFor([]Condition{c}); err == nil && s.meetsConditions(value) && !s.hasField[0] {
			t.Errorf("%q holds for %q, which lacks the field", text, value)
		}
	})
}

// notes returns what consume prints, and its notes to the user.
func (k kafka) notes(c Consume) (out, notes string) {
	k.t.Helper()
	var printed, told bytes.Buffer
	c.Brokers, c.Notes = k.config, &told
	k.must(c.Run(k.context(), &printed))
	return printed.String(), told.String()
}

func TestSearch(t *testing.T) {
	t.Parallel()
	k := startKafka(t)
	k.must(k.produce(Produce{Topic: "one", Partition: AnyPartition, Input: Input{Format: "json"}},
		`{"key":"ada","value":{"n":1}} {"key":"adam","value":"Plain","headers":[{"key":"h","value":"trace-7"}]} {"value":{"n":3}} {"key":"ada","value":{"n":4}} {"key":"","value":"e"}`))
	ada, none := "ada", ""
	plainInAnyCase, err := ParsePattern("(?i)^plain$")
	k.must(err)
	for _, c := range []struct {
		filter      Filter
		max         int64
		want, notes string
	}{
		{Filter{Key: &ada}, 0, "0 3 ", "searched 5 records, found 2\n"},
		{Filter{Key: &none}, 0, "4 ", "searched 5 records, found 1\n"},
		{Filter{Contains: []string{"ada"}}, 2, "0 1 ", "searched 2 records, found 2\n"},
		{Filter{Contains: []string{"ada", "trace-7"}}, 0, "1 ", "searched 5 records, found 1\n"},
		{Filter{Pattern: plainInAnyCase}, 0, "1 ", "searched 5 records, found 1\n"},
		{Filter{Key: &ada, Where: where(t, "n>1")}, 0, "3 ", "searched 5 records, found 1\n"},
		{Filter{Where: where(t, "n=1", "m=1")}, 0, "", "searched 5 records, found 0\nnote: none of their values is JSON with the field m\n"},
	} {
		search := whole("one")
		search.Layout.Format, search.Filter, search.Max = "%o ", c.filter, c.max
		if got, notes := k.notes(search); got != c.want || !strings.HasSuffix(notes, c.notes) {
			t.Errorf("%+v: %q and %q, want %q and %q", c.filter, got, notes, c.want, c.notes)
		}
	}
}

func TestProgress(t *testing.T) {
	for want, filter := range map[string]Filter{
		"searched 50 of about 200 records (25%), found 2": {Contains: []string{"x"}},
		"read 50 of about 200 records (25%)":              {},
	} {
		if got := (&search{filter: &filter, total: 200, read: 50, found: 2}).progress(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestNothingToPrintHasAReason(t *testing.T) {
	t.Parallel()
	k := startKafka(t)
	expect := func(c Consume, want string) {
		t.Helper()
		if got, notes := k.notes(c); got != "" || !strings.Contains(notes, want) {
			t.Errorf("%q and %q, want only %q", got, notes, want)
		}
	}
	expect(whole("one"), "no records in topic one yet")
	k.must(k.produce(Produce{Topic: "one", Partition: AnyPartition}, "a\nb\n"))
	late, group := whole("one"), whole("one")
	late.From, group.Group = Position{Offset: 40}, "g"
	expect(late, "the offsets are 0 to 1")
	if got, notes := k.notes(group); got != "a\nb\n" || notes != "" {
		t.Errorf("%q and %q", got, notes)
	}
	expect(group, "no new records in topic one for consumer group g")
	_, err := kadm.NewClient(k.client()).DeleteRecords(k.context(), kadm.Offsets{"one": {0: {Topic: "one", At: 2}}})
	k.must(err)
	expect(whole("one"), "all were deleted")
}

func TestATimeInPlaceOfAnOffset(t *testing.T) {
	for _, c := range []struct{ offset, end, want int64 }{
		{1767607200, 10, 1767607200_000}, {1767607200_123, 10, 1767607200_123}, {1767607200, 1767607200, 0}, {1_000_000_000, 10, 0},
		{9_999_999_999, 10, 0}, {math.MaxInt64, 10, 0}, {-1767607200, 10, 0},
	} {
		var told strings.Builder
		got := Position{Offset: c.offset}.Meant(c.end, "from", &told)
		if timed := c.want != 0; got.Timed != timed || got.Timestamp != c.want || strings.Contains(told.String(), "2026-01-05T10:00:00") != timed {
			t.Errorf("%+v: %+v, %q", c, got, told.String())
		}
	}
}

// TestLast: the newest records are the end of all records in the order of time, however they are spread over partitions.
func TestLast(t *testing.T) {
	t.Parallel()
	k := startKafka(t)
	rng := rand.New(rand.NewPCG(1, 2))
	var input strings.Builder
	var all, rare []string
	for i := range 600 {
		partition, key := rng.IntN(3), "common"
		if i > 400 { // the newest are in one partition
			partition = 1
		}
		if all = append(all, fmt.Sprintln(i)); i%97 == 0 {
			key, rare = "rare", append(rare, fmt.Sprintln(i))
		}
		fmt.Fprintf(&input, `{"partition":%d,"timestamp":%d,"key":%q,"value":%d}`, partition, 1000+i, key, i)
	}
	k.must(k.produce(Produce{Topic: "events", Partition: AnyPartition, Input: Input{Format: "json"}}, input.String()))
	key := "rare"
	for _, n := range []int64{1, 3, 100, 250, 600, math.MaxInt64} {
		last := whole("events", "one")
		last.Last = n
		k.expect(last, strings.Join(all[max(0, 600-n):], ""))
		last.Filter.Key = &key
		k.expect(last, strings.Join(rare[max(0, int64(len(rare))-n):], ""))
	}
	before := whole("events")
	before.Last, before.Until = 2, Position{Timed: true, Timestamp: 1300}
	k.expect(before, "298\n299\n")

	before.Last, before.Until, before.Filter.Key = 1, whole().Until, &key
	if _, notes := k.notes(before); strings.Contains(notes, "searched 600") {
		t.Errorf("a search from the end reads everything: %s", notes)
	}
}

// TestLastCountsRecordsNotOffsets: markers of transactions and aborted records don't count, and a partition keeps its order.
func TestLastCountsRecordsNotOffsets(t *testing.T) {
	t.Parallel()
	k := startKafka(t)
	k.must(k.produce(Produce{Topic: "one", Partition: AnyPartition, Input: Input{Format: "json"}},
		`{"value":"a","timestamp":9000} {"value":"b","timestamp":2000} {"value":"c","timestamp":1000}`))
	client, err := kgo.NewClient(kgo.SeedBrokers(k.ListenAddrs()...), kgo.TransactionalID("tx"), kgo.DefaultProduceTopic("one"))
	k.must(err)
	defer client.Close()
	k.must(client.BeginTransaction())
	var aborted []*kgo.Record
	for range 3 * leastWindow {
		aborted = append(aborted, kgo.StringRecord("aborted"))
	}
	k.must(client.ProduceSync(k.context(), aborted...).FirstErr())
	k.must(client.EndTransaction(k.context(), kgo.TryAbort))
	last := whole("one")
	last.Last = 2
	k.expect(last, "b\nc\n")
}

func TestLastAndThenNewRecords(t *testing.T) {
	t.Parallel()
	k := startKafka(t)
	k.must(k.produce(Produce{Topic: "one", Partition: AnyPartition}, "a\nb\n"))
	c := whole("one")
	c.Brokers, c.Notes, c.Last, c.Follow = k.config, t.Output(), 1, true
	ctx, interrupt := context.WithCancel(k.context())
	defer interrupt()
	printed, out := io.Pipe()
	go func() { out.CloseWithError(c.Run(ctx, out)) }()
	got := make([]byte, 4)
	_, err := io.ReadFull(printed, got[:2])
	k.must(err)
	k.must(k.produce(Produce{Topic: "one", Partition: AnyPartition}, "c\n"))
	_, err = io.ReadFull(printed, got[2:])
	k.must(err)
	interrupt()
	if rest, err := io.ReadAll(printed); err != nil || string(slices.Concat(got, rest)) != "b\nc\n" {
		t.Errorf("%q%q, %v", got, rest, err)
	}
}

func TestKeyFromAField(t *testing.T) {
	t.Parallel()
	k := startKafka(t)
	field, err := ParseField("user.id")
	k.must(err)
	fallback := "none"
	from := int64(0)
	for _, c := range []struct {
		format, input string
		key           *string
		want, fault   string
	}{
		{"text", `{"user": {"id": 12345678901234567890}}`, nil, `12345678901234567890 {"user": {"id": 12345678901234567890}}`, ""},
		{"text", `{"user":{"id":[1, 2]}}`, nil, `[1,2] {"user":{"id":[1, 2]}}`, ""},
		{"json", "{\n \"user\": {\"id\": \"\\u00e9\"}, \"value\": 5\n}", nil, `é {"user":{"id":"\u00e9"},"value":5}`, ""},
		{"json", `{"key":"old","partition":7,"value":{"user":{"id":1}}}`, nil, `1 {"user":{"id":1}}`, ""},
		{"json", `{"value":"{\"user\":{\"id\":2}}"}`, nil, `2 {"user":{"id":2}}`, ""},
		{"text", `{}`, &fallback, `none {}`, ""},
		{"text", `{}`, nil, "", "line 1: its value has no field user.id"},
		{"text", `{"user":{"id":null}}`, nil, "", "is null"},
		{"text", `{"user":{"id":1}`, nil, "", "is not JSON"},
	} {
		err := k.produce(Produce{Topic: "one", Partition: AnyPartition, Key: c.key, Input: Input{Format: c.format, KeyField: &field}}, c.input)
		if (err == nil) != (c.fault == "") || (err != nil && !strings.Contains(err.Error(), c.fault)) {
			t.Fatalf("%s: %v, want %q", c.input, err, c.fault)
		}
		written := whole("one")
		written.From, written.Layout.Format = Position{Offset: from}, "%k %v"
		if k.expect(written, c.want); err == nil {
			from++
		}
	}
}
