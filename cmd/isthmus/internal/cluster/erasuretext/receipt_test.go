package erasuretext

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/offsets"
)

func TestParseOffsets(t *testing.T) {
	for text, want := range map[string]offsets.Set{
		"41": {41, 42}, "50-60,41": {41, 42, 50, 61}, "1, 2,3 ,": {1, 4}, "0-9,3-4,010": {0, 11},
		"": nil, ",": nil, "-1": nil, "3-2": nil, "1-": nil, "1-2-3": nil, "ada": nil, "1e3": nil, "9223372036854775807": nil,
	} {
		got, err := ParseOffsets(text)
		if !slices.Equal(got, want) || (err == nil) != (want != nil) || strings.Contains(fmt.Sprint(err), "ada") {
			t.Errorf("%q: %v, %v, want %v", text, got, err, want)
		}
	}
}

func FuzzParseOffsets(f *testing.F) {
	f.Add("50-60,41,55-70")
	f.Fuzz(func(t *testing.T, text string) {
		set, err := ParseOffsets(text)
		if err != nil {
			return
		}
		if again, err := ParseOffsets(join(RangesOf(set))); !set.Valid() || err != nil || !slices.Equal(again, set) {
			t.Fatalf("%q gives %v, and printed %v, %v", text, set, again, err)
		}
	})
}

func TestCommandsNameAllOffsetsInShortLines(t *testing.T) {
	var set, named offsets.Set
	for i := range int64(250) {
		set.Add(1<<50+4*i, 1<<50+4*i+2)
	}
	for _, command := range Commands(strings.Repeat("t", 249), 3, RangesOf(set)) {
		_, list, _ := strings.Cut(command, " --partition 3 --offset ")
		some, err := ParseOffsets(list)
		if err != nil || len(command) >= 4096 {
			t.Fatalf("%s: %v", command, err)
		}
		named = named.Union(some)
	}
	if !slices.Equal(named, set) {
		t.Errorf("the commands name %v", named)
	}
}

func TestReceipt(t *testing.T) {
	orders, mirror := []byte{1}, []byte{2}
	left := []*controlpb.PartitionOffsets{{Index: 1, Offsets: []int64{70, 80}}}
	r := Of(&controlpb.Receipt{
		State: controlpb.ErasureState_ERASURE_STATE_INCOMPLETE, Records: 3, Beyond: []string{"what readers have copied"},
		Erasure: &controlpb.Erasure{Number: 12, Created: 1000, Request: &controlpb.StartErasureRequest{Fields: []string{"id"}, Values: 1, Topics: []*controlpb.ErasedTopic{{
			TopicId: orders, Name: "orders", Searched: []*controlpb.SearchedCopy{{TopicId: orders, Records: 2000, Unjudged: 3}},
			Partitions: []*controlpb.ErasedPartition{{End: 9}, {End: 90, Offsets: []int64{1, 3, 75, 76}, Unjudged: []int64{5, 6, 8, 10}}},
		}}}},
		Copies: []*controlpb.CopyReceipt{
			{Copy: &controlpb.ErasedCopy{TopicId: orders, Topic: "orders", Records: 2, Removed: 1000, Cleared: 60_000, Left: left, Table: &controlpb.ErasedTable{Rows: 3}}, TableWaitsFor: "a worker"},
			{Copy: &controlpb.ErasedCopy{TopicId: mirror, Topic: "orders-for-acme", Share: "acme", Removed: 1000, Left: left}},
		},
	})
	want := []string{"isthmus erase --topic orders --partition 1 --offset 5,8-9", "isthmus erase --topic orders --partition 1 --offset 70-79", "isthmus segment skip acme"}
	if !slices.Equal(r.Steps, want) {
		t.Errorf("steps %q", r.Steps)
	}
	asJSON, err := json.Marshal(r)
	if err != nil {
		t.Fatal(err)
	}
	all := fmt.Sprint(r.Facts(), r.Copies[0].Row(), r.Copies[1].Row(), r.Copies[2].Row(), r.Sections(), string(asJSON))
	for _, part := range []string{
		"incomplete: 3 offsets could not be judged", "[topic orders 2,000 records 2 1 Jan 1970 00:01 UTC not yet]", "[table orders same offsets 3 not yet not yet]",
		"mirror orders-for-acme, partition 1: offsets 70-79", "table orders: a worker", "all but tombstones", "topic orders: records that are damaged", "what readers have copied",
		`{"partition":1,"end":90,"offsets":[{"first":1,"last":2},{"first":75,"last":75}]`,
	} {
		if !strings.Contains(all, part) {
			t.Errorf("%q is missing in %s", part, all)
		}
	}
	if state := Of(&controlpb.Receipt{State: 99}).State; state != Unknown {
		t.Errorf("a new state counts as %s", state)
	}
}

func TestAReceiptThatWaitsForLateRecordsSaysSo(t *testing.T) {
	for ended, want := range []bool{true, false} {
		r := Of(&controlpb.Receipt{State: controlpb.ErasureState_ERASURE_STATE_INCOMPLETE, Erasure: &controlpb.Erasure{Ended: int64(ended)}})
		if strings.Contains(r.Meaning(), "isthmus recover") != want {
			t.Errorf("ended at %d: %s", ended, r.Meaning())
		}
	}
}
