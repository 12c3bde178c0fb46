package erasure

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/progress"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/erasuretext"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/offsets"
	"github.com/isthmusdata/isthmus/internal/search"
	"github.com/isthmusdata/isthmus/internal/search/searchpb"
)

// fake is a compacted topic with one partition, a table and two mirrors. Each of them is a list of words, one for each offset:
// KEY=ID is a value, !KEY=ID an aborted one, -KEY a tombstone, ? a damaged record, and . a gap.
type fake struct {
	records, table, mirror []string
	sibling                []string
	unattended             bool // the mirror's share has no worker
	ofKafka                bool
	stopped                bool
	undecided              int             // plans that have an open transaction
	failEvery              int             // parts
	beforePass             func(keys bool) // runs before each part
	beforeWrite            []string        // arrive just before the tombstones
	running                offsets.Set     // of an earlier erasure
	refuseStart            error
	later                  []*controlpb.SearchCopy // are in the plans once the search has begun

	mu      sync.Mutex
	parts   int
	started *controlpb.StartErasureRequest
}

func (f *fake) PlanSearch(context.Context, string, int64) (*controlpb.PlanSearchResponse, error) {
	p := &controlpb.SearchPartition{End: int64(len(f.records)), Stable: int64(len(f.records))}
	if f.undecided > 0 {
		f.undecided, p.Stable = f.undecided-1, 0
	}
	plan := &controlpb.PlanSearchResponse{
		Time: 1, Compacted: true, OfKafka: f.ofKafka, Partitions: []*controlpb.SearchPartition{p},
		Copies: []*controlpb.SearchCopy{
			{TopicId: []byte{0}, Topic: "players", Source: -1, Table: true, Stopped: f.stopped}, {TopicId: []byte{1}, Topic: "copy"}, {TopicId: []byte{2}, Topic: "sibling"},
		},
	}
	if f.parts > 0 {
		plan.Copies = append(plan.Copies, f.later...)
	}
	return plan, nil
}

// SearchPart searches at most two offsets.
func (f *fake) SearchPart(_ context.Context, r *controlpb.SearchPartRequest) (*searchpb.Result, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.parts++; f.undecided > 0 {
		return nil, errors.New("a transaction is open")
	} else if f.failEvery > 0 && f.parts%f.failEvery == 0 {
		return nil, []error{&client.SearchLater{Reason: "the worker is gone"}, client.ErrUnavailable}[f.parts/f.failEvery%2]
	}
	if f.unattended && r.GetTopicId()[0] == 1 {
		return nil, &client.SearchLater{Reason: "share acme has no worker"}
	}
	c := r.GetCondition()
	if f.beforePass != nil {
		f.beforePass(len(c.GetKeys()) > 0)
	}
	words := [][]string{f.records, f.mirror, f.sibling}[r.GetTopicId()[0]]
	if r.GetTable() {
		words = f.table
	}
	asked := offsets.Set(r.GetPartitions()[0].GetOffsets())
	got := &searchpb.PartitionResult{Next: min(asked[0]+2, asked[1])}
	result := &searchpb.Result{Partitions: []*searchpb.PartitionResult{got}, WithField: []int64{0}}
	for offset := asked[0]; offset < got.GetNext(); offset++ {
		if int(offset) >= len(words) || words[offset] == "." || words[offset] == "?" {
			(*offsets.Set)(&got.Absent).Add(offset, offset+1)
			if int(offset) < len(words) && words[offset] == "?" {
				(*offsets.Set)(&got.Unjudged).Add(offset, offset+1)
			}
			continue
		}
		result.Records++
		result.WithField[0]++
		if m := match(c, words[offset]); m != nil {
			m.Offset, got.Matches = offset, append(got.Matches, m)
		}
	}
	return result, search.Check(c)
}

func match(c *searchpb.Condition, word string) *searchpb.Match {
	key, id, _ := strings.Cut(strings.TrimLeft(word, "!-"), "=")
	m := &searchpb.Match{Key: []byte(key), Tombstone: word[0] == '-', Aborted: word[0] == '!'}
	switch values := strings.Split(c.GetValues(), "\n"); {
	case len(c.GetKeys()) > 0:
		m.Key, m.Position = nil, int32(slices.IndexFunc(c.GetKeys(), func(k []byte) bool { return string(k) == key }))
	case slices.Contains(c.GetFields(), keyField):
		m.Position = int32(slices.Index(values, strconv.Quote(key)))
	case !c.GetEveryRecord():
		m.Position = int32(slices.Index(values, id))
	}
	if m.GetPosition() < 0 {
		return nil
	}
	return m
}

func (f *fake) DeletedTopics(context.Context) ([]client.DeletedTopic, error) { return nil, nil }

func (f *fake) Erasures(ctx context.Context) ([]*controlpb.Receipt, error) {
	r, err := f.Erasure(ctx, 1)
	return []*controlpb.Receipt{r}, err
}

func (f *fake) Erasure(context.Context, uint64) (*controlpb.Receipt, error) {
	named := &controlpb.ErasedTopic{TopicId: []byte{0}, Partitions: []*controlpb.ErasedPartition{{Offsets: f.running}}}
	return &controlpb.Receipt{Erasure: &controlpb.Erasure{Request: &controlpb.StartErasureRequest{Topics: []*controlpb.ErasedTopic{named}}}}, nil
}

func (f *fake) StartErasure(_ context.Context, r *controlpb.StartErasureRequest) (uint64, error) {
	f.started = r
	return 1, f.refuseStart
}

func (f *fake) Check(context.Context, string, []byte) error { return nil }

func (f *fake) Write(_ context.Context, _ string, all []Tombstone) error {
	f.records = append(f.records, f.beforeWrite...)
	for i, t := range all {
		all[i].Offset, f.records = int64(len(f.records)), append(f.records, "-"+string(t.Key))
		f.records = append(f.records, string(t.Key)+"=later")
	}
	return nil
}

// erase takes FIELD=VALUE, a key after a -, or offsets. It returns what the erasure names.
func (f *fake) erase(t *testing.T, choice string) (named string, err error) {
	e := &Erasure{Cluster: f, Brokers: f, Waiting: &progress.Waiting{To: io.Discard}, Topics: []string{"players"}}
	if key, is := strings.CutPrefix(choice, "-"); is {
		e.Condition, err = Keys([]string{key})
	} else if strings.HasPrefix(choice, "id") {
		e.Condition, err = Where(choice)
	} else {
		e.Offsets, err = erasuretext.ParseOffsets(choice)
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := e.Search(t.Context()); err != nil {
		return "", err
	}
	if err := e.Check(t.Context()); err != nil {
		return "", err
	}
	if _, err := e.Start(t.Context()); err != nil {
		return "", err
	}
	p := f.started.GetTopics()[0].GetPartitions()[0]
	for i, set := range []offsets.Set{p.GetOffsets(), p.GetSuperseded(), p.GetTombstones(), p.GetUnjudged()} {
		if len(set) > 0 {
			named += fmt.Sprint([]string{"records", "superseded", "tombstones", "unjudged"}[i], erasuretext.RangesOf(set), " ")
		}
	}
	return named + fmt.Sprint("end ", p.GetEnd()), nil
}

func TestWhatACompactedTopicLoses(t *testing.T) {
	for name, c := range map[string]struct{ records, table, mirror, choice, want string }{
		"the newest value matches":      {"a=1 b=2 a=7 b=3", "", "", "id=7", "records[0 2] tombstones[4] end 5"},
		"only an older value matches":   {"a=7 b=2 a=1", "", "", "id=7", "records[0] superseded[0] end 3"},
		"a newer value is aborted":      {"a=1 a=7 !a=2", "", "", "id=7", "records[0-2] tombstones[3] end 4"},
		"the match is aborted":          {"a=1 !a=7", "", "", "id=7", "records[1] superseded[1] end 2"},
		"a tombstone is there":          {"a=1 a=7 -a b=1", "", "", "id=7", "records[0-1] tombstones[2] end 4"},
		"the tombstone is too old":      {"a=1 -a a=7", "", "", "id=7", "records[0 2] tombstones[1 3] end 4"},
		"a key":                         {"a=1 b=2 a=3", "", "", "-a", "records[0 2] tombstones[3] end 4"},
		"only its tombstone is left":    {". . -a", "a=1 b=1 -a", "", "-a", "records[0] tombstones[2] end 3"},
		"the newest offset":             {"a=1 b=2 a=3", "", "", "2", "records[0 2] tombstones[3] end 4"},
		"an older offset":               {"a=1 b=2 a=3", "", "", "0", "records[0] superseded[0] end 3"},
		"the offset of a tombstone":     {"a=1 -a a=3", "", "", "1", "records[0] tombstones[1] end 3"},
		"damage before a tombstone":     {"? a=7 b=1", "", "", "id=7", "records[1] unjudged[0 3] end 4"},
		"damage after a tombstone":      {"a=7 -a ?", "", "", "id=7", "records[0] tombstones[1] unjudged[2] end 3"},
		"the receipt's offsets":         {"? . b=1 -a", "", "", "0,3", "records[0] superseded[0] tombstones[3] end 4"},
		"the table has the history":     {". . a=7", "a=1 b=1 a=7", "", "id=7", "records[0 2] tombstones[3] end 4"},
		"only the table has the key":    {". . . b=1", "a=1 a=7 -a", "", "id=7", "records[0-1] tombstones[2] end 4"},
		"only a mirror has its values":  {". . -a", "", "a=1 a=7", "id=7", "records[0-1] tombstones[2] end 3"},
		"a mirror names a key in use":   {"a=1 . b=1", "", ". a=7", "id=7", "records[1] superseded[1] end 3"},
		"a mirror names an unknown key": {". b=1", "", "a=7", "id=7", "records[0] end 2"},
		"a mirror invents a tombstone":  {"a=7 . b=1", "", ". -a", "id=7", "records[0] tombstones[1 3] end 4"},
		"nothing matches":               {"a=1", "", "", "id=7", "end 1"},
	} {
		for _, failEvery := range []int{0, 2, 3} {
			synctest.Test(t, func(t *testing.T) {
				f := &fake{records: strings.Fields(c.records), table: strings.Fields(c.table), mirror: strings.Fields(c.mirror), failEvery: failEvery, undecided: failEvery}
				if got, err := f.erase(t, c.choice); got != c.want || err != nil {
					t.Errorf("%s, if one of %d parts fails: %s, %v, want %s", name, failEvery, got, err, c.want)
				}
			})
		}
	}
}

func TestAMirrorAloneErasesNothingThatAnotherCopyHasJudged(t *testing.T) {
	for name, c := range map[string]struct{ records, table, mirror, sibling, want string }{
		"the table has somebody else":     {". . c=1", "b=1 b=2", "a=7 a=7", "", "end 3"},
		"the table has judged the doubt":  {". . c=1", "b=1 a=7", "? ?", "", "records[1] tombstones[3] end 4"},
		"the table lacks the row":         {". . c=1", ". b=2", "a=7 a=7", "", "records[0] end 3"},
		"a sibling has somebody else":     {". . c=1", "", "a=7", "b=1", "unjudged[0] end 3"},
		"whichever is searched first":     {". . c=1", "", "b=1", "a=7", "unjudged[0] end 3"},
		"a history with somebody else":    {". a=7 -a", "", "a=1", "b=1", "records[1] unjudged[0 2] end 3"},
		"the sibling agrees":              {". . c=1", "", "a=7", "a=7 b=1", "records[0] end 3"},
		"the sibling can't judge":         {". . c=1", "", "a=7", "?", "records[0] end 3"},
		"its filter has made a tombstone": {". . c=1", "", "a=7", "-a", "records[0] end 3"},
		"the sibling has other offsets":   {". . c=1", "", "a=7", ". b=1", "records[0] end 3"},
	} {
		f := &fake{records: strings.Fields(c.records), table: strings.Fields(c.table), mirror: strings.Fields(c.mirror), sibling: strings.Fields(c.sibling)}
		if got, err := f.erase(t, "id=7"); got != c.want || err != nil {
			t.Errorf("%s: %s, %v, want %s", name, got, err, c.want)
		}
	}
}

func TestAKeyGoesUpToItsOwnTombstone(t *testing.T) {
	f := &fake{records: strings.Fields("a=7 b=7"), beforeWrite: strings.Fields("c=7 a=1")}
	if got, err := f.erase(t, "id=7"); got != "records[0-1 3] tombstones[4 6] end 7" || err != nil {
		t.Errorf("%s, %v in %s", got, err, f.records)
	}
}

func TestWhatAnEarlierErasureRemovesNeedsNoJudgement(t *testing.T) {
	f := &fake{records: strings.Fields(". . a=7 -a ."), mirror: strings.Fields("? . . . ?"), running: offsets.Of(0, 1)}
	if got, err := f.erase(t, "id=7"); got != "records[0 2] superseded[0] tombstones[3] unjudged[4] end 5" || err != nil {
		t.Errorf("%s, %v", got, err)
	}
}

func TestCompactionDuringTheSearchDeletesNoKey(t *testing.T) {
	f := &fake{records: strings.Fields("a=7 a=1")}
	f.beforePass = func(keys bool) {
		if keys {
			f.records = strings.Fields(". . a=2")
		}
	}
	if got, err := f.erase(t, "id=7"); got != "records[0] superseded[0] end 2" || err != nil {
		t.Errorf("%s, %v", got, err)
	}
}

func TestARepeatedCommandUsesItsTombstones(t *testing.T) {
	f := &fake{records: strings.Fields("a=1 a=7"), refuseStart: &client.Refused{Reason: "no room"}}
	if _, err := f.erase(t, "id=7"); !errors.Is(err, ErrAfterTombstones) || errors.Is(err, ErrUncertain) {
		t.Fatal(err)
	}
	f.records, f.refuseStart = f.records[:3], io.ErrUnexpectedEOF
	if _, err := f.erase(t, "id=7"); errors.Is(err, ErrAfterTombstones) || !errors.Is(err, ErrUncertain) {
		t.Fatal(err)
	}
	f.refuseStart = nil
	if got, err := f.erase(t, "id=7"); got != "records[0-1] tombstones[2] end 3" || err != nil {
		t.Errorf("%s, %v", got, err)
	}
}

func TestAMirrorOfKafkaNeedsItsSourcesTombstones(t *testing.T) {
	f := &fake{records: strings.Fields("b=1 ada=7"), ofKafka: true}
	if _, err := f.erase(t, "id=7"); err == nil || !strings.Contains(err.Error(), "--partition 0 --from 1 ") || strings.Contains(err.Error(), "ada") {
		t.Error(err)
	}
	f.stopped = true
	if got, err := f.erase(t, "id=7"); got != "records[1] end 2" || err != nil {
		t.Errorf("once it has stopped: %s, %v", got, err)
	}
}

func TestAMirrorThatIsRestoredDuringTheSearchNeedsAnother(t *testing.T) {
	for _, restored := range []bool{false, true} {
		f := &fake{records: []string{"a=7"}, later: []*controlpb.SearchCopy{{TopicId: []byte{3}, Stopped: restored}}}
		if _, err := f.erase(t, "id=7"); (err != nil) != restored || (len(f.records) == 1) != restored {
			t.Errorf("restored %t: %v, with the records %q", restored, err, f.records)
		}
	}
}

func TestASearchEndsIfNoWorkerComes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fake{records: []string{"a=7"}, failEvery: 1}
		if _, err := f.erase(t, "id=7"); err == nil || !strings.Contains(err.Error(), "stopped waiting") || f.started != nil {
			t.Error(err)
		}
	})
}

func TestAPartnerWithoutWorkersStopsNoErasure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, began := &fake{records: strings.Fields(". a=7 . b=1"), sibling: strings.Fields("c=7"), unattended: true}, time.Now()
		if got, err := f.erase(t, "id=7"); got != "records[0-1] unjudged[2 4] end 5" || err != nil || time.Since(began) >= 2*patience {
			t.Errorf("%s, %v after %v", got, err, time.Since(began))
		}
	})
}

func TestPiecesCoverAllOffsetsOnce(t *testing.T) {
	plan := &controlpb.PlanSearchResponse{Partitions: []*controlpb.SearchPartition{{Start: 1 << 40}, {}}}
	wanted := []offsets.Set{{0, 1<<40 + 5_000_000}, {3, 4, 900_000, 900_009}}
	pieces := (&pass{topic: &topicSearch{plan: plan}}).split(wanted)
	got, count := make([]offsets.Set, 2), int64(0)
	for _, p := range pieces {
		got[p.GetIndex()], count = got[p.GetIndex()].Union(p.GetOffsets()), count+offsets.Set(p.GetOffsets()).Count()
	}
	if !slices.EqualFunc(got, wanted, slices.Equal) || count != wanted[0].Count()+wanted[1].Count() || len(pieces) < partsAtOnce || len(pieces) > 3*partsAtOnce {
		t.Errorf("%d pieces cover %v", len(pieces), got)
	}
}

func TestKeysAreSearchedInBatches(t *testing.T) {
	var keys []*key
	for i := range search.MaxValues + 1 {
		keys = append(keys, &key{keyIn: keyIn{0, strconv.Itoa(i)}}, &key{keyIn: keyIn{1, strconv.Itoa(i)}})
	}
	if c, n := firstKeys(keys); search.Check(c) != nil || n != 2*search.MaxValues {
		t.Errorf("%d keys in the first batch: %v", n, search.Check(c))
	}
}
