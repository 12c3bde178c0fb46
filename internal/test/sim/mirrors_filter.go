package sim

import (
	"bytes"
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/rows"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// mirrorFilter is the part of the scenario for I17. Agents run the real filter. The model here parses nothing: it knows how each record
// was made.
type mirrorFilter struct {
	m       *mirrors
	keyed   bool // the filter takes the source for a compacted one
	lacked  bool // an agent has failed to read the mirror's keys
	key     keyUse
	events  map[string]mirrorEvent
	allowed map[allowedRecord]bool // what each version so far may make of each record so far
	newest  uint32                 // of those versions. A restore doesn't set it back
	checker *record.Checker
}

// mirrorEvent is a record of the source, which events has by its value, or a tombstone by its key.
type mirrorEvent struct {
	id      int
	key     string
	class   byte
	flaw    int
	deleted bool // it is a tombstone
}

type allowedRecord struct {
	version    uint32
	key, value string
}

// The flaws of a value.
const (
	cutOff     = iota + 1
	classTwice // so readers might not agree on it
	classIsObject
	idIsObject // which matters only if the conditions hold
)

const (
	planted    = "secret" // is in every part that no filter names
	foreignKey = planted + "-0"
	classes    = "abc"
)

var mirrorSecret = filter.Secret("thirty-two bytes that agents have")

func newMirrorFilter(m *mirrors) *mirrorFilter {
	f := &mirrorFilter{
		m: m, keyed: m.w.chance(0.4), events: map[string]mirrorEvent{}, allowed: map[allowedRecord]bool{}, newest: 1, checker: record.NewChecker(1<<20, 1),
	}
	if f.key = keyUse(m.w.rng.IntN(3)); f.keyed && f.key == keyDropped {
		f.key = keyShown
	}
	return f
}

// version returns a version of the filter. It differs from the one before in a class of records, and in a field.
func (f *mirrorFilter) version(v uint32) *mirrorpb.Filter {
	x := &mirrorpb.Filter{Format: filter.JSON, Where: []string{fmt.Sprintf("class!=%c", classes[v%3])}, Keep: []string{"id", fmt.Sprint("f", v%2)}}
	switch f.key {
	case keyShown:
		x.Where, x.Keep = append(x.Where, "@key!="+foreignKey), append(x.Keep, "@key")
	case keyHashed:
		x.Where, x.Hash, x.SecretFingerprint = append(x.Where, "@key!="+foreignKey), []string{"@key"}, mirrorSecret.Fingerprint()
	case keyDropped:
	}
	return x
}

// apply is the model of a version. passed has neither offset nor time. If it is a tombstone, the mirror must have its key too.
func (f *mirrorFilter) apply(v uint32, e mirrorEvent) (passed *mirrorRecord, misfit bool) {
	if (f.key != keyDropped && e.key == foreignKey) || (f.key == keyDropped && e.deleted) {
		return nil, false
	}
	holds := e.class != classes[v%3] && !e.deleted
	misfit = e.flaw != 0 && (e.flaw != idIsObject || holds)
	var out mirrorRecord
	if holds && !misfit {
		out.value = fmt.Sprintf(`{"id":%d,"f%d":%[2]d}`, e.id, v%2)
	} else if !f.keyed && !e.deleted {
		return nil, misfit
	}
	switch f.key {
	case keyShown:
		out.key = e.key
	case keyHashed:
		mac := hmac.New(sha256.New, mirrorSecret.Key(mirrorName, 1))
		mac.Write([]byte(e.key))
		out.key = fmt.Sprintf("%.16x", mac.Sum(nil))
	}
	return &out, misfit
}

func (f *mirrorFilter) allow(v uint32, e mirrorEvent) {
	if r, _ := f.apply(v, e); r != nil {
		f.allowed[allowedRecord{v, r.key, r.value}] = true
	}
}

// fill gives a batch new records.
func (f *mirrorFilter) fill(o *recordtest.Options, n int) {
	o.Pairs, o.Headers = nil, nil
	for rng := f.m.w.rng; len(o.Pairs) < n; {
		e := mirrorEvent{id: f.m.number(), key: fmt.Sprint(planted, "-", rng.IntN(7)), class: classes[rng.IntN(3)], deleted: rng.IntN(5) == 0}
		if f.key == keyShown && e.key != foreignKey {
			e.key = strings.TrimPrefix(e.key, planted)
		}
		id, class, end := fmt.Sprint(e.id), fmt.Sprintf(`"%c"`, e.class), "}"
		switch e.flaw = rng.IntN(20); e.flaw {
		case cutOff:
			end = ""
		case classTwice:
			class += `,"class":"a"`
		case classIsObject:
			class = `{"name":"` + planted + `"}`
		case idIsObject:
			id = `{"name":"` + planted + `"}`
		default:
			e.flaw = 0
		}
		value := fmt.Sprintf(`{"id":%s,"class":%s,"f0":0,"f1":1,"mail":"%s%d"%s`, id, class, planted, e.id, end)
		if e.deleted {
			value, e.flaw = "", 0
		}
		o.Pairs, o.Headers = append(o.Pairs, recordtest.Pair{Key: e.key, Value: value}), append(o.Headers, []recordtest.Pair{{Key: planted, Value: planted}})
		f.events[cmp.Or(value, e.key)] = e
		for v := range f.newest {
			f.allow(v+1, e)
		}
	}
}

// real returns the filter that an agent makes of the mirror's settings.
func (f *mirrorFilter) real(x *mirrorpb.Mirror) *filter.Filter {
	rules, err := filter.Parse(x.GetSettings().GetFilter())
	var made *filter.Filter
	if err == nil {
		made, err = filter.New(rules, mirrorSecret.Key(mirrorName, 1), f.keyed)
	}
	if err != nil {
		f.m.w.violated("a sound filter is refused: %v", err)
	}
	return made
}

// change gives the mirror the next version. Sometimes it deletes what the mirror has, or has it copied again.
func (f *mirrorFilter) change() {
	m, trim := f.m, f.m.w.chance(0.3)
	status := m.state.MirrorStatus(access.Rights{Admin: true}, mirrorName, m.w.unix())
	again := !trim && (m.w.chance(0.4) || status.GetRecopy().GetNothingPassed() || status.GetCopiesAgain())
	m.w.saw("filter changed")
	m.facts.changes = append(slices.Clip(m.facts.changes), m.position().GetNext())
	v := uint32(1 + len(m.facts.changes))
	if v > f.newest {
		f.newest = v
		for _, e := range f.events {
			f.allow(v, e)
		}
	}
	if trim {
		m.w.saw("filter changed with a trim")
		m.facts.emptied, m.facts.erased = max(m.facts.emptied, m.facts.last.shown), m.facts.last.committed(m.w)
		m.facts.withheld = m.position().GetNext()
	}
	q := &controlpb.AlterMirror{Topic: mirrorName, Settings: m.settings(v), Trim: trim, HidesNothing: true}
	if again {
		f.copyAgain(q)
		return
	}
	m.must(changeMirror(&controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Alter{Alter: q}}))
}

// expected returns what the mirror gets for some records of its source, each by the version that was current when it got there.
func (f *mirrorFilter) expected(source []mirrorRecord) (all []mirrorRecord, misfits int64) {
	for _, r := range source {
		changes, _ := slices.BinarySearch(f.m.facts.changes, r.offset+1)
		passed, misfit := f.apply(1+uint32(changes), f.events[cmp.Or(r.value, r.key)])
		if misfit {
			misfits++
		}
		if passed != nil {
			passed.offset, passed.time = r.offset, r.time
			all = append(all, *passed)
		}
	}
	return all, misfits
}

// checkRow checks what an agent uploads. Readers of the bucket get that even if the row is refused.
func (f *mirrorFilter) checkRow(row rows.Row) {
	for _, b := range row.Batches {
		for _, r := range appendRecords(f.m.w, nil, b) {
			if r.headers > 0 || !f.allowed[allowedRecord{row.Span.GetVersion(), r.key, r.value}] {
				f.m.w.violated("I17: an agent uploads %+v, which version %d of the filter doesn't let pass", r, row.Span.GetVersion())
			}
			if r.value == "" {
				f.m.w.saw("tombstone for a withheld record")
			}
		}
	}
}

// check checks the mirror's end, its objects and its count of misfits. source has the committed records of each history.
func (f *mirrorFilter) check(mirror *mirrorLog, at *mirrorpb.Position, source [][]mirrorRecord) {
	m, w := f.m, f.m.w
	if has := mirror.committed(w); mirror.start < mirror.end && mirror.end != m.facts.formerEnd && (len(has) == 0 || has[len(has)-1].offset != mirror.end-1) {
		w.violated("the filtered mirror ends at %d, after a gap", mirror.end)
	}
	erasing, _ := m.state.Erasing(mirrorPartition.Topic, func(int) {})
	for _, l := range mirror.entries {
		if l.Length == 0 {
			continue
		}
		object := w.decrypted(l.Object, m.objects[segment.Key(clusterName, l.Object)])
		if bytes.Contains(object, []byte(planted)) {
			w.violated("I17: the object at offset %d has a part that no filter names", l.Base)
		}
		kept := func(r mirrorRecord) bool { return r.value != "" && bytes.Contains(object, []byte(r.value)) }
		if erasing == 0 && slices.ContainsFunc(m.facts.erased, kept) {
			w.violated("I17: the object at offset %d keeps a record of a filter that was replaced", l.Base)
		}
	}
	examined := at.GetNext() - (at.GetMissed() - m.facts.missed) // no step misses offsets and then examines later ones
	counted := at.GetMisfits().GetCount() - m.facts.misfits
	skipped := m.facts.next < max(m.facts.formerEnd, m.start) && mirror.start > m.facts.next // such offsets don't count as missed
	if !skipped && !slices.ContainsFunc(source, func(all []mirrorRecord) bool {
		_, misfits := f.expected(recordsBetween(all, m.facts.next, examined))
		return misfits == counted
	}) {
		w.violated("from %d to %d the mirror counts %d misfits, and its source has another number", m.facts.next, examined, counted)
	}
	if counted > 0 {
		w.saw("misfit counted")
	}
	m.facts.next, m.facts.misfits = at.GetNext(), at.GetMisfits().GetCount()
}
