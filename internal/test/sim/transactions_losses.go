package sim

import (
	"bytes"
	"slices"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// losses adds unreadable objects to the transactions scenario. Agents commit objects that they stored only in part, or not at all.
// Stored objects vanish or change, and some come back. An operator who sees a problem in the status skips what the bucket lacks.
// Consumers must then reach the end, and miss only the records that the operator skipped.
type losses struct {
	t        *transactions
	w        *World
	reported bool // fetching agents report where consumers stop. Older ones don't
	late     bool // the operator waits until the workers' findings have been checked

	damaged map[string]bool         // keys of objects that were damaged at some point
	forged  map[string]bool         // those that were missing or truncated from the start, and stay that way
	looked  map[segment.Object]bool // objects that a worker has checked
	stops   map[stop]int            // errors that a consumer got without faults; -1 once its agent has reported the partition
	gone    [txnPartitions]map[topic.Offset]bool
}

// stop is a partition of a consumer.
type stop struct {
	reader    string
	partition int
}

const (
	// lossyEvery is the interval between seeds that also run this scenario.
	lossyEvery = 5
	// findingsSettle is how long workers need without faults for their findings to become accurate.
	findingsSettle = 14 * time.Second
)

// runLosses runs this scenario.
func runLosses(seed uint64) Outcome { return newTransactions(seed, true).run() }

func newLosses(t *transactions) *losses {
	w := t.w
	l := &losses{t: t, w: w, reported: w.rng.IntN(4) > 0, late: w.rng.IntN(3) == 0, damaged: map[string]bool{}, forged: map[string]bool{}, stops: map[stop]int{}}
	l.looked = map[segment.Object]bool{}
	for p := range l.gone {
		l.gone[p] = map[topic.Offset]bool{}
	}
	marker := segment.MarkerKey(clusterName, shareTopics[0].share)
	t.objects[marker] = []byte("{}")
	if l.reported { // an object lost after its check is otherwise found only when a compaction reads it
		l.lose()
	}
	l.operate()
	w.after(txnFaults, "memory of the worker is repaired", func() { clear(t.worker.flipped) })
	w.after(txnFaults+findingsSettle, "judge the findings", l.judgeFindings)
	return l
}

// forge decides whether an agent really stores an object.
func (l *losses) forge(key string) {
	if l.w.chance(0.04) {
		l.forged[key] = l.damage(key, l.w.rng.IntN(2))
	}
}

// lose damages an indexed object now and then.
func (l *losses) lose() {
	l.w.after(l.w.between(time.Second, 6*time.Second), "lose an object", func() {
		if l.w.quiet {
			return
		}
		l.lose()
		if all := l.entries(); len(all) > 0 {
			e := &all[l.w.rng.IntN(len(all))]
			if key := segment.Key(clusterName, e.Object); !l.damaged[key] {
				l.damage(key, l.w.rng.IntN(3))
			}
		}
	})
}

// damage removes, truncates or corrupts an object, and reports whether the damage is permanent.
func (l *losses) damage(key string, how int) (lasting bool) {
	sound, objects := l.t.objects[key], l.t.objects
	l.damaged[key] = true
	l.w.logf("fault: %s is %s", key, segment.Fault(1+how))
	switch how {
	case 0:
		delete(objects, key)
	case 1:
		objects[key] = sound[:1+l.w.rng.IntN(len(sound)-1)]
	default:
		objects[key] = bytes.Clone(sound)
		header := segment.HeaderSize(clusterName, shareTopics[0].share)
		objects[key][header+21] ^= 1 // the first byte that the checksum of the first batch covers
	}
	if l.w.rng.IntN(2) == 0 {
		return true
	}
	l.w.after(min(l.w.between(time.Second, 12*time.Second), txnFaults-l.w.now), "object comes back", func() { objects[key] = sound })
	return false
}

func (l *losses) entries() (all []state.Entry) {
	s := l.t.control.state
	for list := s.ListEntries(shareTopics[0].share, func(int) {}); !list.Done(); {
		all = slices.AppendSeq(all, list.Next(s))
	}
	return all
}

// faultOf returns what is wrong with an entry's bytes in the bucket.
func (l *losses) faultOf(e *segment.Location) segment.Fault {
	body, there := l.t.objects[segment.Key(clusterName, e.Object)]
	switch {
	case !there:
		return segment.Missing
	case len(body) < int(e.Size):
		return segment.Short
	case segment.VerifyRange(l.w.bytesAt(body, e), e) != nil:
		return segment.Damaged
	}
	return segment.NoFault
}

// judgeFindings checks that the workers have looked for every object, found those that were never stored, and cleared those that are
// back.
func (l *losses) judgeFindings() {
	old := map[segment.Object]bool{}
	l.w.after(findingsSettle, "judge the checks", func() {
		for _, e := range l.entries() {
			if old[e.Object] && !l.looked[e.Object] {
				l.w.violated("no worker has looked for %s", segment.Key(clusterName, e.Object))
			}
		}
	})
	for _, e := range l.entries() {
		old[e.Object] = true
		key, fault := segment.Key(clusterName, e.Object), l.faultOf(&e.Location)
		switch {
		case l.forged[key] && e.Fault != fault:
			l.w.violated("%s is %s since its commit, and the workers say %s", key, fault, e.Fault)
		case e.Finder != "" && e.Fault != fault:
			l.w.violated("%s is %s for a long time, and the workers still say %s", key, fault, e.Fault)
		}
	}
}

// operate checks the status now and then, and does what isthmus segment skip --read-all does. The operator may take a while to
// confirm.
func (l *losses) operate() {
	l.w.after(l.w.between(time.Second, 3*time.Second), "look at the status", func() {
		l.operate()
		if (l.late && l.w.now <= txnFaults+findingsSettle) || len(l.t.control.state.DamageWarnings()) == 0 {
			return
		}
		c := &controlpb.SkipCommand{Share: shareTopics[0].share, Verified: true}
		for _, e := range l.entries() {
			if l.faultOf(&e.Location) != segment.NoFault {
				c.Entries = append(c.Entries, indexEntry(&e.Location))
			} else if e.Fault != segment.NoFault || e.Reporter != "" {
				c.Readable = append(c.Readable, indexEntry(&e.Location))
				delete(l.t.worker.flipped, segment.Key(clusterName, e.Object))
				l.w.saw("fault forgotten")
			}
		}
		thinks := time.Duration(0)
		if l.w.chance(0.7) {
			c.Readable, thinks = nil, l.w.between(0, 15*time.Second) // later, it could hide a new fault from judgeFindings
		}
		l.w.after(thinks, "skip", func() {
			l.t.control.propose(&controlpb.Command{Op: &controlpb.Command_Skip{Skip: c}}, func(state.Result) {})
		})
	})
}

func indexEntry(l *segment.Location) *controlpb.IndexEntry {
	return &controlpb.IndexEntry{
		Partition: &controlpb.Partition{TopicId: l.Partition.Topic[:], Index: l.Partition.Index}, Offset: int64(l.Base), Nonce: l.Object.Nonce[:],
	}
}

// applySkip applies the operator's command. It must remove the entries that it names, if they are unchanged, and no others.
func (l *losses) applySkip(s *state.State, command *controlpb.Command) state.Result {
	before := l.entries()
	r := s.Apply(command)
	named, after := command.GetSkip().GetEntries()[:r.Skipped.Entries], l.entries()
	records := map[topic.ID]int64{}
	for i := range before {
		e := &before[i].Location
		chosen := slices.ContainsFunc(named, func(n *controlpb.IndexEntry) bool {
			return n.GetOffset() == int64(e.Base) && n.GetPartition().GetIndex() == e.Partition.Index &&
				topic.ID(n.GetPartition().GetTopicId()) == e.Partition.Topic && segment.Nonce(n.GetNonce()) == e.Object.Nonce
		})
		stays := len(after) > 0 && after[0].Location == *e
		if stays == chosen {
			l.w.violated("the entry at %d of %s: the operator has named it: %t, and it stays: %t", e.Base, e.Partition, chosen, stays)
		}
		if stays {
			after = after[1:]
			continue
		}
		l.w.saw("unreadable records skipped")
		records[e.Partition.Topic] += int64(e.Records)
		for at := e.Base; at < e.End(); at++ {
			l.gone[txnIndex(e.Partition)][at] = true
		}
	}
	for _, id := range []topic.ID{shareTopics[0].id, compactedID} {
		if records[id] != r.Skipped.Records[id] {
			l.w.violated("%d records of %s are skipped, and the operator is told of %d", records[id], id, r.Skipped.Records[id])
		}
	}
	return r
}

// skipped reports whether the operator has removed the record at an offset.
func (l *losses) skipped(p int, at topic.Offset) bool { return l != nil && l.gone[p][at] }

// stopped is called when a consumer gets an error. Its agent must report that to the control plane, unless it is an older version.
func (l *losses) stopped(at stop) {
	if l == nil || !l.reported || l.w.now < txnFaults+findingsSettle/2 || l.stops[at] < 0 {
		return
	}
	if l.stops[at]++; l.stops[at] > 3 {
		l.w.violated("%s stops in partition %d, and its agent has never reported that", at.reader, at.partition)
	}
}
