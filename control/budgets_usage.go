package control

import (
	"strings"

	"github.com/tidwall/btree"

	"github.com/isthmusdata/isthmus/control/internal/base"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// budgets tracks the usage of agent groups, and the data from which their default budgets are computed.
type budgets struct {
	defaults [budgetKinds]budgetDefault
	floors   btree.Map[string, int64] // lower bounds of the defaults, by floorKey, bindingFloorKey and timeoutFloorKey

	usage map[string]*usage // by group; derived
	pools map[string]*usage // by share; derived
	byID  []*usage          // the same by name id, which is faster; nil: not looked up yet

	// Shared with the other parts of the state.
	names *base.Names
}

type budgetDefault struct {
	apply bool
	taken int64 // the cluster's usage when the default took effect
}

// usage counts the resources that a group uses.
type usage struct {
	of      [budgetKinds]int64
	pools   [budgetKinds]*usage // that it counts against too; nil: none
	answers int64               // rows in the stored answers of its sessions
	joined  int64               // partitions in its open transactions
	nodes   int64               // agents with a node id
}

func floorKey(b budget, group string) string { return string([]byte{byte(b)}) + group }

// bindingFloorKey and timeoutFloorKey equal no floorKey, because the name of a group has no /.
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

// used returns a group's usage of a budget. Unlike of, it changes nothing, so readers may call it.
func (bs *budgets) used(group string, b budget) int64 {
	if u := bs.usage[group]; u != nil {
		return u.of[b]
	}
	return 0
}

// of returns the usage of a group, for writing. Usage without a group is charged to the empty name.
func (bs *budgets) of(group string) *usage {
	u := bs.usage[group]
	if u == nil {
		u = &usage{}
		bs.usage[group] = u
	}
	return u
}

// usageOf is budgets.of for a name id.
func (bs *budgets) usageOf(group uint16) *usage {
	for int(group) >= len(bs.byID) {
		bs.byID = append(bs.byID, nil)
	}
	if bs.byID[group] == nil {
		bs.byID[group] = bs.of(bs.names.ByID[group])
	}
	return bs.byID[group]
}

// chargeProducer charges the group that owns a producer id.
func (bs *budgets) chargeProducer(id int64, b budget, n int64) {
	if group, owned := ownerOf(id); owned && int(group) < len(bs.names.ByID) {
		bs.usageOf(group).add(b, n)
	}
}

// chargeEntry adds (sign 1) or subtracts (sign -1) an index entry. Entries made by compaction belong to no group: they only
// replace several entries with one, and the worker's group didn't cause them.
func (ix *recordIndex) chargeEntry(e *extent, sign int64) {
	if e.segment == cow.None {
		if m := e.marker(); m.Kind != segment.NoMarker {
			ix.budgets.chargeProducer(m.Producer, entriesBudget, sign)
		} else if group, ok := e.gapPayer(); ok && int(group) < len(ix.names.ByID) {
			ix.budgets.usageOf(group).add(entriesBudget, sign)
		}
	} else if g := ix.segments.at(e.segment); !g.compacted() {
		ix.budgets.usageOf(g.group).add(entriesBudget, sign)
	}
}

// chargeSegment is chargeEntry for a segment.
func (bs *budgets) chargeSegment(g *segmentEntry, sign int64) {
	if !g.compacted() {
		bs.usageOf(g.group).add(segmentsBudget, sign)
	}
}

// budgetsSnapshot is the part of a snapshot with budgets.
type budgetsSnapshot struct {
	defaults [budgetKinds]budgetDefault
	floors   *btree.Map[string, int64]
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

// read reads the defaults. Snapshots before version 10 have none.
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
