package sim

import (
	"errors"
	"slices"

	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/rows"
)

// keyUse is what a filter does with the keys of records.
type keyUse int

const (
	keyShown keyUse = iota
	keyHashed
	keyDropped
)

// notePlaced remembers the records that readers may have got.
func (f *mirrorFilter) notePlaced(row rows.Row) {
	base, facts := row.Span.GetBase(), &f.m.facts
	for _, b := range row.Batches {
		for _, r := range appendRecords(f.m.w, nil, b) {
			r.offset += base - b.BaseOffset()
			facts.placed = append(slices.Clip(facts.placed), r)
		}
		base += int64(b.LastOffsetDelta()) + 1
	}
}

// withDeletes removes from the expected records the tombstones whose keys the mirror doesn't have. Once it has lost records, the agents
// may or may not know a key, so has decides. But a key that readers never got is never shown.
func (f *mirrorFilter) withDeletes(expected, has []mirrorRecord, start int64) (want []mirrorRecord) {
	placed, table := f.m.facts.placed, map[string]bool{}
	lost := slices.ContainsFunc(placed, func(r mirrorRecord) bool { return r.offset < start })
	for _, r := range expected {
		had := func(x mirrorRecord) bool { return x.key == r.key && x.value != "" && x.offset < r.offset }
		switch {
		case r.value != "":
		case table[r.key]:
			f.m.w.saw("delete passed by its key")
		case lost && slices.Contains(has, r) && (f.key == keyHashed || slices.ContainsFunc(placed, had)):
			f.m.w.saw("delete passed for a lost key")
		case f.lacked && slices.Contains(has, r) && slices.ContainsFunc(placed, had): // the agent couldn't read that the key was deleted already
		case f.m.position().GetMissed() > 0 && slices.Contains(has, r) && f.hasPassed(r.key): // in a row that a trim of the source has overtaken
		default:
			continue
		}
		want, table[r.key] = append(want, r), r.value != ""
	}
	return want
}

// hasPassed reports whether some version of the filter passes a value of a key.
func (f *mirrorFilter) hasPassed(key string) bool {
	for r := range f.allowed {
		if r.key == key && r.value != "" {
			return true
		}
	}
	return false
}

// checkTable applies the mirror's records to a table, as a partner does, and compares that with the latest record of each key in the source.
func (f *mirrorFilter) checkTable(has, source []mirrorRecord) {
	table, latest := map[string]string{}, map[string]mirrorRecord{}
	for _, r := range has {
		table[r.key] = r.value
	}
	for _, r := range source {
		latest[r.key] = r
	}
	for _, r := range source {
		if f.key == keyDropped || latest[r.key] != r {
			continue
		}
		// Without compaction, a record that doesn't pass is another event, and replaces none.
		if want, _ := f.expected([]mirrorRecord{r}); len(want) > 0 && table[want[0].key] != want[0].value {
			f.m.w.violated("I16: a partner's table has %q for the source's %v", table[want[0].key], r)
		}
	}
}

// agentKeys are the keys that an agent has for one version of the filter, in one incarnation.
type agentKeys struct {
	*rows.Keys
	version, incarnation uint32
}

// replayKeys brings the agent's keys up to its position. At times it can't read the mirror, if that mirror waits for its keys.
func (a *mirrorAgent) replayKeys(c *rows.Config) {
	m := a.m
	if a.keys.version != c.Version || a.keys.incarnation != c.Incarnation {
		a.keys = agentKeys{version: c.Version, incarnation: c.Incarnation}
	}
	asked := &mirrorpb.Progress{TopicId: mirrorPartition.Topic[:], Partitions: []*mirrorpb.PartitionProgress{{WantsPosition: true}}}
	bounds := m.state.MirrorPositions(a.session.id, asked).GetBounds()
	if a.keys.Keys == nil || len(bounds) == 0 {
		return
	}
	r := a.keys.Replay(c.From, bounds[0])
	if c.Keys = a.keys.Keys; c.Filter.NeedsAllKeys() && r.From < r.End && m.w.chance(0.5) {
		r.Finish(mirrorpb.KeyLack_KEY_LACK_BUCKET)
		m.filter.lacked = true
		return
	}
	for _, b := range m.read(mirrorPartition).batches {
		if err := r.Add(b, b.BaseOffset(), m.filter.checker); err != nil {
			m.w.violated("the keys of a sound mirror can't be read: %v", err)
		}
	}
	r.Finish(0)
}

// waitsForKeys reports whether the error of a sieve ends with the agent's next position.
func (a *mirrorAgent) waitsForKeys(err error) bool {
	if errors.Is(err, rows.ErrNeedsKeys) && a.keys.Keys == nil {
		a.keys.Keys = rows.NewKeys([16]byte{}, func(int64) bool { return true })
	}
	return errors.Is(err, rows.ErrNeedsKeys) || (a.keys.Keys != nil && a.keys.Lack() != 0)
}

// keysPlaced tells the agent's keys of a row that was placed, unless an earlier builder has made that.
func (a *mirrorAgent) keysPlaced(row rows.Row) {
	if a.keys.Keys != nil && a.built[row.Span] {
		a.keys.Placed(row.Span.GetNext())
	}
}
