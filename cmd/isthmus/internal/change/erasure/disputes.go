package erasure

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/internal/offsets"
	"github.com/isthmusdata/isthmus/internal/search/searchpb"
)

// All copies lose an offset that one mirror reports, and its workers may be a partner's. So its matches are held until the other mirrors
// have been asked. If one of them has another person's record there, nobody knows which is right, and the offset counts as unjudged.

// Bounds on the memory of held results.
const (
	maxHeldBytes  = 64 << 20
	matchOverhead = 100
)

// heldResult is a result of a mirror or its table that has matches.
type heldResult struct {
	place
	result *searchpb.Result
}

// hold keeps a result for settle, if other mirrors may dispute it. The caller holds the erasure's mutex.
func (p *pass) hold(at place, r *searchpb.Result) bool {
	matches := 0
	for _, got := range r.GetPartitions() {
		matches += len(got.GetMatches())
	}
	if matches == 0 || !at.inMirror() || len(p.topic.plan.GetCopies()) <= 2 || p.condition.GetEveryRecord() || p.rechecks {
		return false
	}
	size := proto.Size(r) + matches*matchOverhead
	p.held, p.ownBytes, p.heldBytes = append(p.held, heldResult{at, r}), p.ownBytes+size, p.heldBytes+size
	return true
}

// settle passes the held results on, without the disputed matches. It does nothing unless those of all topics take at least some bytes.
func (p *pass) settle(ctx context.Context, least int) error {
	p.mu.Lock()
	var held []heldResult
	if p.heldBytes >= least {
		held, p.held, p.ownBytes, p.heldBytes = p.held, nil, 0, p.heldBytes-p.ownBytes
	}
	p.mu.Unlock()
	if len(held) == 0 {
		return nil
	}
	claimed := make([]offsets.Set, len(p.topic.partitions))
	for _, h := range held {
		for _, got := range h.result.GetPartitions() {
			claimed[got.GetIndex()] = claimed[got.GetIndex()].Union(offsetsOf(got.GetMatches()))
		}
	}
	disputed, err := p.disputed(ctx, claimed)
	if err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, h := range held {
		for _, got := range h.result.GetPartitions() {
			doubted := common(offsetsOf(got.GetMatches()), disputed[got.GetIndex()])
			got.Matches = slices.DeleteFunc(got.GetMatches(), func(m *searchpb.Match) bool { return doubted.Has(m.GetOffset()) })
			got.Unjudged = doubted.Union(got.GetUnjudged())
		}
		if err := p.see(h.place, h.result); err != nil {
			return err
		}
	}
	return nil
}

// disputed returns those of some offsets at which a mirror or its table has a record that doesn't match.
func (p *pass) disputed(ctx context.Context, claimed []offsets.Set) ([]offsets.Set, error) {
	// A place must have a record in the first search, and none that may match in the second. Retention may take it in between.
	others := map[place][]offsets.Set{}
	err := p.recheck(&searchpb.Condition{EveryRecord: true}, func(at place, got *searchpb.PartitionResult) {
		if others[at] == nil {
			others[at] = make([]offsets.Set, len(claimed))
		}
		// A filter turns a record that fails it into a tombstone, which has only the key.
		judged := slices.DeleteFunc(got.GetMatches(), func(m *searchpb.Match) bool { return m.GetTombstone() && len(p.condition.GetKeys()) == 0 })
		others[at][got.GetIndex()] = others[at][got.GetIndex()].Union(offsetsOf(judged))
	}).inMirrorsOf(ctx, 0, claimed)
	if err != nil {
		return nil, err
	}
	disputed := make([]offsets.Set, len(claimed))
	for _, at := range p.topic.places() {
		rest := others[at]
		if rest == nil {
			continue
		}
		err := p.recheck(p.condition, func(_ place, got *searchpb.PartitionResult) {
			rest[got.GetIndex()] = rest[got.GetIndex()].Without(offsetsOf(got.GetMatches()).Union(got.GetUnjudged()).Union(got.GetAbsent()))
		}).inPlace(ctx, at, slices.Clone(rest), func([]offsets.Set) error { return nil })
		if err != nil {
			return nil, err
		}
		for i := range rest {
			disputed[i] = disputed[i].Union(rest[i])
		}
	}
	return disputed, nil
}

func (p *pass) recheck(c *searchpb.Condition, see func(place, *searchpb.PartitionResult)) *pass {
	return &pass{Erasure: p.Erasure, topic: p.topic, condition: c, doing: "comparing", rechecks: true, see: func(at place, r *searchpb.Result) error {
		for _, got := range r.GetPartitions() {
			see(at, got)
		}
		return nil
	}}
}

func offsetsOf(matches []*searchpb.Match) offsets.Set {
	all := make([]int64, len(matches))
	for i, m := range matches {
		all[i] = m.GetOffset()
	}
	return offsets.Of(all...)
}
