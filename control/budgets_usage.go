package control

import (
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// budgets tracks the usage of agent groups, and the data from which their default budgets are computed.
type budgets struct {
	defaults [budgetKinds]budgetDefault
	floors   cow.Map[string, int64] // lower bounds of default budgets; the keys come from floorKey, bindingFloorKey and timeoutFloorKey

	usage map[string]*usage // by group name; not in snapshots, but counted again from what each group owns
	pools map[string]*usage // by share name; not in snapshots, but summed from the usage of the groups in the share's pool
	byID  []*usage          // a fast cache of the map usage, indexed by the group's number in base.Names; nil: not looked up yet

	// names gives each name of a group or share a number. The whole state shares this table.
	names *base.Names
}

type budgetDefault struct {
	apply bool
	taken int64 // the whole cluster's usage of a resource at the time when default budgets began to apply to it
}

// usage counts the resources that a group uses.
type usage struct {
	of      [budgetKinds]int64
	pools   [budgetKinds]*usage // for each budget, the usage of the group's pool; nil: no pool
	answers int64               // rows whose results the state keeps, in case an agent of the group repeats a commit
	joined  int64               // partitions in the group's open transactions
	nodes   int64               // the group's agents that have a Kafka node id

	unqueued int64 // see State.Unqueued; no decision depends on it

	// What a group uses in each share, for the reserves of mirrors. entriesIn leaves out gaps and markers, which are in no object.
	entriesIn, segmentsIn map[uint16]int64 // by the share's number in base.Names
	partitionsIn          base.Counts      // by the share's name
}

func floorKey(b budget, group string) string { return string([]byte{byte(b)}) + group }

// bindingFloorKey returns the key in budgets.floors for a binding's minimum limit of agents. Its keys, and those of timeoutFloorKey,
// contain a slash. A group's name never does, so they can't collide with the keys for groups.
func bindingFloorKey(binding string) string { return floorKey(agentsBudget, "binding/"+binding) }

func timeoutFloorKey(group string) string { return "timeout/" + group }

func (bs *budgets) raiseFloor(key string, to int64) {
	if floor, _ := bs.floors.Get(key); to > floor {
		bs.floors.Set(key, to)
	}
}

func (bs *budgets) dropFloors(b budget) {
	prefix := floorKey(b, "")
	var keys []string
	bs.floors.Ascend(prefix, func(key string, _ int64) bool {
		if !strings.HasPrefix(key, prefix) {
			return false
		}
		keys = append(keys, key)
		return true
	})
	for _, key := range keys {
		bs.floors.Delete(key)
	}
}

// used returns a group's usage of a budget. Unlike budgets.of, it changes nothing, so concurrent readers may call it.
func (bs *budgets) used(group string, b budget) int64 {
	if u := bs.usage[group]; u != nil {
		return u.of[b]
	}
	return 0
}

// of returns the usage of a group, so that the caller can change it. Usage without a group is charged to the empty name.
func (bs *budgets) of(group string) *usage {
	u := bs.usage[group]
	if u == nil {
		u = &usage{entriesIn: map[uint16]int64{}, segmentsIn: map[uint16]int64{}, partitionsIn: base.Counts{}}
		bs.usage[group] = u
	}
	return u
}

// usageOf returns a group's usage, so that the caller can change it. group is the group's number in base.Names.
func (bs *budgets) usageOf(group uint16) *usage {
	for int(group) >= len(bs.byID) {
		bs.byID = append(bs.byID, nil)
	}
	if bs.byID[group] == nil {
		bs.byID[group] = bs.of(bs.names.ByID[group])
	}
	return bs.byID[group]
}

// chargeProducer adds n to the usage of budget b by the group that owns a producer id.
func (bs *budgets) chargeProducer(id int64, b budget, n int64) {
	if group, owned := ownerOf(id); owned && int(group) < len(bs.names.ByID) {
		bs.usageOf(group).add(b, n)
	}
}

// chargeEntry adds an index entry to its group's usage (sign 1), or subtracts it (sign -1). Entries made by compaction belong to no group:
// they only replace several entries with one, and the worker's group didn't cause them.
func (ix *recordIndex) chargeEntry(e *extent, sign int64) {
	if e.segment == cow.None {
		if m := e.marker(); m.Kind != segment.NoMarker {
			ix.budgets.chargeProducer(m.Producer, entriesBudget, sign)
		} else if group, ok := e.gapPayer(); ok && int(group) < len(ix.names.ByID) {
			ix.budgets.usageOf(group).add(entriesBudget, sign)
		}
	} else if g := ix.segments.at(e.segment); !g.compacted() {
		u := ix.budgets.usageOf(g.group)
		u.add(entriesBudget, sign)
		u.entriesIn[g.share] += sign
	}
}

// chargeSegment adds a segment to its group's usage (sign 1), or subtracts it (sign -1). Compacted segments belong to no group.
func (bs *budgets) chargeSegment(g *segmentEntry, sign int64) {
	if !g.compacted() {
		u := bs.usageOf(g.group)
		u.add(segmentsBudget, sign)
		u.segmentsIn[g.share] += sign
	}
}

// budgetsSnapshot is the part of a snapshot with budgets.
type budgetsSnapshot struct {
	defaults [budgetKinds]budgetDefault
	floors   *cow.Map[string, int64]
}

func (bs *budgets) snapshot() budgetsSnapshot { return budgetsSnapshot{bs.defaults, bs.floors.Copy()} }

func (x *budgetsSnapshot) write(e *base.Encoder) {
	defaults := x.defaults[:]
	if e.Version < base.SchemaSnapshot {
		defaults = defaults[:schemaBudget]
	}
	e.Uint(uint64(len(defaults)))
	for _, d := range defaults {
		e.Bool(d.apply)
		e.Int(d.taken)
	}
	e.Uint(uint64(x.floors.Len()))
	x.floors.Scan(func(key string, floor int64) bool {
		e.String(key)
		e.Int(floor)
		return e.Err == nil
	})
}

// read reads the default budgets and their lower bounds from a snapshot. Snapshots before version 10 have neither.
func (bs *budgets) read(d *base.Decoder) {
	if d.Version < 10 {
		return
	}
	for b := range d.UpTo(uint64(budgetKinds), "budgets") {
		bs.defaults[b] = budgetDefault{apply: d.Bool(), taken: d.Int()}
	}
	for range d.Count("floors of budgets") {
		key, floor := d.String("floor"), d.Int()
		if d.Err != nil {
			return
		}
		bs.floors.Set(key, floor)
	}
}
