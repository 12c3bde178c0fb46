package erasure

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/dustin/go-humanize"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/erasuretext"
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/offsets"
	"github.com/isthmusdata/isthmus/internal/search/searchpb"
)

// topicSearch is what the search has found in a topic and its copies.
type topicSearch struct {
	name       string
	plan       *controlpb.PlanSearchResponse
	partitions []partition
	searched   map[place]*controlpb.SearchedCopy
	unjudgedIn map[place]int64
	unanswered sync.Map // the positions of the mirrors whose workers haven't answered
	adopted    int64    // unjudged records that another erasure names
	withField  []int64  // by the condition's fields
	keys       map[keyIn]*key
	stopped    bool     // it is a mirror of Kafka that gets no more tombstones
	deleted    []string // mirrors, which the erasure purges
}

// partition has the offsets that were found. An offset may be in several sets, because copies differ: a filter turns a record into a
// tombstone, or drops the field that decides.
type partition struct {
	end                           int64
	records, tombstones, unjudged offsets.Set
	histories                     offsets.Set // the records of keys that don't stay
	count                         int64       // of the offsets in records or tombstones
}

func newTopicSearch(name string, plan *controlpb.PlanSearchResponse) *topicSearch {
	t := &topicSearch{name: name, plan: plan, stopped: plan.GetCopies()[0].GetStopped(), searched: map[place]*controlpb.SearchedCopy{}, unjudgedIn: map[place]int64{}, keys: map[keyIn]*key{}}
	for _, p := range plan.GetPartitions() {
		t.partitions = append(t.partitions, partition{end: p.GetEnd()})
	}
	t.searched[place{}] = &controlpb.SearchedCopy{TopicId: t.id()}
	return t
}

func (t *topicSearch) id() []byte { return t.plan.GetCopies()[0].GetTopicId() }

// title names a place, such as "mirror orders-for-acme".
func (t *topicSearch) title(at place) string {
	kind, name := t.kindAndName(at)
	return erasuretext.Copy{Kind: kind, Name: name}.Title()
}

func (t *topicSearch) kindAndName(at place) (kind, name string) {
	name = t.plan.GetCopies()[at.copy].GetTopic()
	switch {
	case at.table:
		return erasuretext.KindTable, name
	case at.copy == 0:
		return erasuretext.KindTopic, name
	}
	return erasuretext.KindMirror, name
}

func (t *topicSearch) records() (n int64) {
	for _, p := range t.partitions {
		n += p.count
	}
	return n
}

// findMatches searches a topic for the records that meet the condition, or that have the given offsets.
func (e *Erasure) findMatches(ctx context.Context, t *topicSearch) error {
	p := &pass{Erasure: e, topic: t, condition: e.Condition, doing: "searching"}
	wanted := make([]offsets.Set, len(t.partitions))
	if e.Condition == nil {
		if err := t.checkOffsets(e.Partition, e.Offsets); err != nil {
			return err
		}
		p.condition, wanted[e.Partition] = &searchpb.Condition{EveryRecord: true}, e.Offsets
	} else {
		for i, part := range t.partitions {
			wanted[i] = span(0, part.end)
		}
	}
	t.withField = make([]int64, len(e.Condition.GetFields()))
	p.see = func(at place, r *searchpb.Result) error {
		t.count(at, r)
		for _, got := range r.GetPartitions() {
			if err := e.add(t, got.GetIndex(), got.GetMatches(), got.GetUnjudged(), (*searchpb.Match).GetPosition); err != nil {
				return err
			}
			if err := e.noteKeys(t, at, got); err != nil {
				return err
			}
		}
		return nil
	}
	if err := p.run(ctx, wanted); err != nil {
		return err
	}
	if e.Condition == nil { // the user has judged them. Damaged records go only if all offsets of their entry are named, also its gaps
		named := &t.partitions[e.Partition]
		named.records = named.records.Union(e.Offsets.Without(named.tombstones))
		named.count = e.Offsets.Count()
	}
	return nil
}

func span(from, to int64) offsets.Set {
	if from >= to {
		return nil
	}
	return offsets.Set{from, to}
}

func (t *topicSearch) checkOffsets(partition int32, named offsets.Set) error {
	if partition < 0 || int(partition) >= len(t.partitions) {
		return fmt.Errorf("--partition %d: topic %s has partitions 0 to %d", partition, t.name, len(t.partitions)-1)
	}
	if end := t.partitions[partition].end; named.End() > end {
		return fmt.Errorf("--offset names records that don't exist yet: the next record of %s/%d will have offset %d", t.name, partition, end)
	}
	return nil
}

func (t *topicSearch) count(at place, r *searchpb.Result) {
	for _, got := range r.GetPartitions() {
		t.unjudgedIn[at] += offsets.Set(got.GetUnjudged()).Count()
	}
	if r.GetRecords() == 0 {
		return
	}
	if t.searched[at] == nil {
		t.searched[at] = &controlpb.SearchedCopy{TopicId: t.plan.GetCopies()[at.copy].GetTopicId(), Table: at.table}
	}
	t.searched[at].Records += r.GetRecords()
	for _, got := range r.GetPartitions() {
		t.searched[at].Matches += int64(len(got.GetMatches()))
	}
	for i, n := range r.GetWithField()[:min(len(r.GetWithField()), len(t.withField))] {
		t.withField[i] += n
	}
}

// add notes records to erase. valueOf tells which of the condition's values has led to a record.
func (e *Erasure) add(t *topicSearch, index int32, matches []*searchpb.Match, unjudged offsets.Set, valueOf func(*searchpb.Match) int32) error {
	p := &t.partitions[index]
	var records, tombstones []int64
	for _, m := range matches {
		if !p.records.Has(m.GetOffset()) && !p.tombstones.Has(m.GetOffset()) {
			p.count++
			e.ofValue[valueOf(m)]++
		}
		if t.deletes(m) {
			tombstones = append(tombstones, m.GetOffset())
		} else {
			records = append(records, m.GetOffset())
		}
	}
	if len(matches)+len(unjudged) == 0 {
		return nil
	}
	p.records, p.tombstones = p.records.Union(offsets.Of(records...)), p.tombstones.Union(offsets.Of(tombstones...))
	p.unjudged = p.unjudged.Union(unjudged)
	return e.checkSize()
}

// adopt adds the unjudged records that another erasure names.
func (t *topicSearch) adopt(named []*controlpb.ErasedPartition) {
	for i, other := range named[:min(len(named), len(t.partitions))] {
		p := &t.partitions[i]
		adopted := common(p.unjudged, other.GetOffsets()).Without(p.records).Without(p.tombstones)
		p.records, t.adopted = p.records.Union(adopted), t.adopted+adopted.Count()
	}
}

// deletes reports whether a record deletes its key. Other tombstones are ordinary records.
func (t *topicSearch) deletes(m *searchpb.Match) bool {
	return t.plan.GetCompacted() && m.GetTombstone() && !m.GetAborted()
}

// checkSize ends a search that the control plane would refuse anyway, which also bounds its memory.
func (e *Erasure) checkSize() error {
	ranges := 0
	for _, t := range e.searches {
		for _, p := range t.partitions {
			ranges += p.records.NumRanges() + p.tombstones.NumRanges() + p.unjudged.NumRanges()
		}
	}
	if ranges > control.MaxErasedOfShare {
		return fmt.Errorf("the records that match or can't be judged have more than %s ranges of offsets, which is the limit: name fewer values or topics",
			humanize.Comma(control.MaxErasedOfShare))
	}
	return nil
}

// checkFields refuses what looks like a typo, because a receipt would say that a person is gone who was never looked for. Each topic with
// records must have one of the fields, and each field must be in one of the topics.
func (e *Erasure) checkFields() error {
	fields := e.Condition.GetFields()
	var having, lacking []string
	var advice string
	unused := slices.Clone(fields)
	for _, t := range e.searches {
		switch {
		case len(fields) == 0 || t.isEmpty():
		case slices.Max(t.withField) > 0:
			having = append(having, t.name)
			unused = slices.DeleteFunc(unused, func(name string) bool { return t.withField[slices.Index(fields, name)] > 0 })
		case slices.Contains(e.Late, t.name): // it has few records, and nobody can leave it out
		default:
			lacking, advice = append(lacking, t.name), t.advice()
		}
	}
	if len(lacking) > 0 && slices.Equal(fields, []string{keyField}) {
		return fmt.Errorf("no record of topic %s has a key that can be compared with text: name a field of the value with --where", words.Some(lacking))
	}
	if len(lacking) > 0 {
		err := fmt.Errorf("no record of topic %s has the field %s", words.Some(lacking), strings.Join(fields, " or "))
		if len(having) > 0 {
			return fmt.Errorf("%w. Add their field to --field, or name only the other topics: --topic %s", err, strings.Join(having, ","))
		}
		return fmt.Errorf("%w: %s", err, advice)
	}
	if len(having) > 0 && len(unused) > 0 {
		return fmt.Errorf("no record of topic %s has the field %s: check its spelling, or leave it out", words.Some(having), strings.Join(unused, " or "))
	}
	return nil
}

func (t *topicSearch) isEmpty() bool {
	for _, s := range t.searched {
		if s.GetRecords() > 0 {
			return false
		}
	}
	return true
}

// advice says what to do if no record has the fields.
func (t *topicSearch) advice() string {
	advice := "check its spelling, unless an earlier erasure has removed the last such record"
	if slices.ContainsFunc(t.partitions, func(p partition) bool { return len(p.unjudged) > 0 }) {
		advice = "check its spelling. Some records can't be read, or have an object or binary data there"
	}
	return advice + ". This shows a record: isthmus consume " + t.name + " --last 1 --output json"
}

// erased returns the offsets for the control plane. A tombstone stays if an unjudged offset comes before it, because that may have an older
// value of its key, which would come back.
func (t *topicSearch) erased() *controlpb.ErasedTopic {
	erased := &controlpb.ErasedTopic{TopicId: t.id()}
	for _, p := range t.partitions {
		tombstones := p.tombstones.Without(p.records)
		unjudged := p.unjudged.Without(p.records).Without(tombstones)
		if len(unjudged) > 0 {
			kept := tombstones.Within(unjudged[0], p.end)
			tombstones, unjudged = tombstones.Without(kept), unjudged.Union(kept)
		}
		part := &controlpb.ErasedPartition{End: p.end, Offsets: p.records, Tombstones: tombstones, Unjudged: unjudged}
		if t.plan.GetCompacted() {
			part.Superseded = p.records.Without(p.histories)
		}
		erased.Partitions = append(erased.Partitions, part)
	}
	for _, at := range t.places() {
		if s, unjudged := t.searched[at], t.unjudgedIn[at]; s != nil || unjudged > 0 {
			erased.Searched = append(erased.Searched, &controlpb.SearchedCopy{
				TopicId: t.plan.GetCopies()[at.copy].GetTopicId(), Table: at.table, Records: s.GetRecords(), Matches: s.GetMatches(), Unjudged: unjudged,
			})
		}
	}
	return erased
}

// places returns the topic and its mirrors, each followed by its table.
func (t *topicSearch) places() (all []place) {
	for i, c := range t.plan.GetCopies() {
		if all = append(all, place{copy: i}); c.GetTable() {
			all = append(all, place{i, true})
		}
	}
	return all
}
