package sim

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sort"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// ends are the ends of a partition as a response reports them.
type ends struct{ logStart, high topic.Offset }

// fetchChecks checks the responses of one process of a fetching agent against what it can know and what is true (I7, I9).
type fetchChecks struct {
	f        *fetcher
	told     map[topic.Partition]ends
	informed map[topic.Partition]bool         // a confirmed read has returned the ends
	removed  map[topic.Partition]bool         // a confirmed read has reported that the partition is gone
	learned  map[segment.Object]time.Duration // when the agent last learned that the object holds records
	spoilt   map[string]bool                  // objects whose bytes the bucket has damaged for this agent
	askers   []*fetchChecks                   // the checks of other agents that have asked this one for objects that they learned of
}

func newFetchChecks(f *fetcher) *fetchChecks {
	return &fetchChecks{f: f, told: map[topic.Partition]ends{}, informed: map[topic.Partition]bool{},
		removed: map[topic.Partition]bool{}, learned: map[segment.Object]time.Duration{}, spoilt: map[string]bool{}}
}

// damageReports reads an agent's log. An agent hides a mistake in decrypting by reading the bytes again, so no response would show it.
type damageReports struct {
	slog.Handler
	checks *fetchChecks
}

// Enabled implements slog.Handler.
func (damageReports) Enabled(_ context.Context, level slog.Level) bool {
	return level >= slog.LevelError
}

// Handle implements slog.Handler.
func (d damageReports) Handle(_ context.Context, r slog.Record) error {
	said := map[string]string{}
	for a := range r.Attrs {
		said[a.Key] = a.Value.String()
	}
	if k := d.checks; said["from"] == "bucket" && !k.spoilt[said["key"]] {
		k.f.w.violated("I9: %s calls intact bytes of %s corrupt: %s", k.f.name, said["key"], said["error"])
	}
	return nil
}

// planned records locations from the leader's plan.
func (k *fetchChecks) planned(p topic.Partition, plan *segment.PartitionPlan) {
	if plan.Code != 0 {
		return
	}
	k.informed[p] = true
	delete(k.removed, p)
	k.learn(plan.Locations)
}

// heard records locations from the watch.
func (k *fetchChecks) heard(events []segment.Event) {
	for _, e := range events {
		if e.Removed {
			k.f.w.saw("partition removed")
			k.removed[e.Partition] = true
			continue
		}
		if e.Reset {
			k.f.w.saw("watch reset")
		}
		k.informed[e.Partition] = true
		delete(k.removed, e.Partition) // a deleted topic may come back
		k.learn(e.Locations)
	}
}

func (k *fetchChecks) learn(locations []segment.Location) {
	for i := range locations {
		k.learned[locations[i].Object] = k.f.w.now
	}
}

// asked records that another agent asked this one for an object.
func (k *fetchChecks) asked(by *fetchChecks) {
	if !slices.Contains(k.askers, by) {
		k.askers = append(k.askers, by)
	}
}

// when returns the last time that this agent, or one that asks it, learned that an object holds records.
func (k *fetchChecks) when(o segment.Object) (at time.Duration, known bool) {
	at, known = k.learned[o]
	for _, asker := range k.askers {
		if theirs, they := asker.learned[o]; they && theirs >= at {
			at, known = theirs, true
		}
	}
	return at, known
}

// reads checks that a location is used only during its lifetime, plus the duration of one read.
func (k *fetchChecks) reads(key string) {
	w := k.f.w
	o, err := segment.ParseKey(clusterName, key)
	if err != nil {
		w.violated("I7: %s reads %q: %v", k.f.name, key, err)
		return
	}
	switch at, known := k.when(o); {
	case !known:
		w.violated("I7: %s reads %s, which it was never told about", k.f.name, o.ID)
	case w.now-at > k.f.r.reach():
		w.violated("I7: %s reads %s, %s after it was last told that it holds records", k.f.name, o.ID, w.now-at)
	}
}

// gone checks that no object is found missing in runs where deletion waits long enough.
func (k *fetchChecks) gone(key string) {
	k.f.w.saw("object gone")
	if k.f.r.deletionDelay > 0 {
		k.f.w.violated("I7: %s reads %s, which is gone, and deletion waits for %s", k.f.name, key, k.f.r.deletionDelay)
	}
}

// response checks a response as it is sent.
func (k *fetchChecks) response(x *fetchExchange) {
	w := k.f.w
	if x.answer.ErrorCode != 0 {
		w.violated("%s answers session %d of %s with %d", k.f.name, x.session, x.from.name, x.answer.ErrorCode)
		return
	}
	mentioned := map[topic.Partition]bool{}
	for i := range x.answer.Topics {
		t := &x.answer.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			n := x.find(t, p.Partition)
			if n == nil {
				w.violated("%s answers %s of topic %s/%d, which it did not ask for", k.f.name, x.from.name, t.Topic, p.Partition)
				return
			}
			mentioned[n.partition] = true
			k.partition(x, n, p)
		}
	}
	for i := range x.wants {
		if n := &x.wants[i]; !mentioned[n.partition] {
			k.leftOut(x, n)
		}
	}
}

// leftOut checks that a response omits a partition only if nothing has changed.
func (k *fetchChecks) leftOut(x *fetchExchange, n *wantedAt) {
	w := k.f.w
	switch now := k.told[n.partition]; {
	case x.session == 0:
		w.violated("I9: %s leaves %s out of an answer without a session", k.f.name, n.partition)
	case n.told == nil:
		w.violated("I9: %s leaves %s out, and has not told session %d of it", k.f.name, n.partition, x.session)
	case now != *n.told && (now.high > n.told.high || now.logStart > n.told.logStart):
		w.violated("I9: %s leaves %s out, told others %v and session %d %v", k.f.name, n.partition, now, x.session, *n.told)
	}
}

// partition checks the response for one partition.
func (k *fetchChecks) partition(x *fetchExchange, n *wantedAt, p *kmsg.FetchResponseTopicPartition) {
	w := k.f.w
	truth := w.readPath.truth(n.partition)
	switch p.ErrorCode {
	case 0:
		reported := ends{topic.Offset(p.LogStartOffset), topic.Offset(p.HighWatermark)}
		if x.version == kafkaGoVersion && len(p.RecordBatches) == 0 && reported.high == n.offset { // at a gap, it is told its own offset
			reported.high = max(reported.high, k.told[n.partition].high)
		}
		k.reportedEnds(n, reported, truth, x.version)
		k.records(x, n, p)
	case kafka.OffsetOutOfRange:
		w.saw("out of range")
		if n.offset >= truth.logStart && n.offset <= n.high {
			w.violated("I9: %s calls %d of %s out of range, the log is [%d,%d) and was [%d,%d) when it was asked",
				k.f.name, n.offset, n.partition, truth.logStart, truth.high, n.logStart, n.high)
		}
	case kafka.UnknownTopicOrPartition, kafka.UnknownTopicID:
		w.saw("unknown topic")
		if n.exists && w.readPath.exists(x, n) && w.readPath.deletedAt[n.partition.Topic] < x.arrived {
			w.violated("I9: %s does not know %s (code %d), which was there all the time", k.f.name, n.partition, p.ErrorCode)
		}
	case kafka.KafkaStorageError:
		w.saw("storage error")
		if w.quiet && x.arrived > w.readPath.faultsEndedAt+grace {
			w.violated("%s answers 56 for %s without a fault", k.f.name, n.partition)
		}
	default:
		w.violated("%s answers %d for %s", k.f.name, p.ErrorCode, n.partition)
	}
	if p.ErrorCode != 0 && len(p.RecordBatches) > 0 {
		w.violated("%s answers %s with code %d and records", k.f.name, n.partition, p.ErrorCode)
	}
}

// grace is how long the effects of the last fault may persist.
const grace = 30 * time.Second

// reportedEnds checks that the reported ends only increase, never exceed the true ones, and are not reported before a confirmed read.
func (k *fetchChecks) reportedEnds(n *wantedAt, e, truth ends, version int16) {
	w := k.f.w
	before := k.told[n.partition]
	if version < 5 {
		e.logStart = before.logStart // it is not reported
	}
	switch {
	case !k.informed[n.partition]:
		w.violated("I9: %s reports the ends of %s before a confirmed read", k.f.name, n.partition)
	case e.high < before.high || e.logStart < before.logStart:
		w.violated("I9: %s reports the ends %v of %s, but reported %v before", k.f.name, e, n.partition, before)
	case e.high > truth.high || e.logStart > truth.logStart:
		w.violated("I9: %s reports the ends %v of %s, which has %v", k.f.name, e, n.partition, truth)
	}
	k.told[n.partition] = e
}

// records checks that a response is a contiguous run of whole batches, starting with the one that holds the offset. Each must match
// what was placed there byte for byte, with its offset and epoch. Records that compaction removed are omitted. Only a response
// without records may have control batches for them.
func (k *fetchChecks) records(x *fetchExchange, n *wantedAt, p *kmsg.FetchResponseTopicPartition) {
	w := k.f.w
	if len(p.RecordBatches) == 0 {
		return
	}
	if n.removed && k.removed[n.partition] { // otherwise it was restored in the meantime
		w.violated("I9: %s returns records of %s, which it was told is gone", k.f.name, n.partition)
	}
	log := w.checks.log[n.partition]
	at := sort.Search(len(log), func(i int) bool { return log[i].base+topic.Offset(log[i].records) > n.offset })
	n.end = n.offset
	for rest := p.RecordBatches; len(rest) > 0; at++ {
		b, more, err := record.Split(rest)
		if err != nil {
			w.violated("I9: %s cuts a batch of %s at %d: %v", k.f.name, n.partition, n.end, err)
			return
		}
		if at >= len(log) {
			w.violated("I9: %s returns a batch of %s at %d, beyond the end", k.f.name, n.partition, b.BaseOffset())
			return
		}
		if b.IsControl() {
			w.saw("offsets without records")
			if x.version == kafkaGoVersion || !record.Batch(p.RecordBatches).IsControl() {
				w.violated("I9: %s gives %s a needless marker for the gap of %s at %d", k.f.name, x.from.name, n.partition, n.end)
			}
			for n.end = topic.Offset(b.BaseOffset()) + topic.Offset(b.LastOffsetDelta()) + 1; at < len(log) && log[at].base < n.end; at++ {
				if !log[at].erased || log[at].base+topic.Offset(log[at].records) > n.end {
					w.violated("I9: %s returns a batch without records of %s up to %d, there is %s at %d", k.f.name, n.partition, n.end, log[at].copy, log[at].base)
					return
				}
			}
			at, rest = at-1, more
			continue
		}
		for at < len(log)-1 && log[at].erased && int64(log[at].base) < b.BaseOffset() {
			at++
		}
		want := log[at]
		if rest := w.garbage.erasure.rest(n.partition, &want, int(b.NumRecords())); rest != nil {
			want.bytes = rest
		}
		if fault := k.differs(&want, b); fault != "" {
			w.violated("I9: %s returns a batch of %s for offset %d with %s, wanted %s at %d", k.f.name, n.partition, n.end, fault, log[at].copy, log[at].base)
			return
		}
		n.end = log[at].base + topic.Offset(log[at].records)
		rest = more
	}
	if n.end > topic.Offset(p.HighWatermark) {
		w.violated("I9: %s returns records of %s up to %d but reports a high watermark of %d", k.f.name, n.partition, n.end, p.HighWatermark)
	}
}

// differs describes how a batch differs from the one that was placed.
func (k *fetchChecks) differs(l *placed, b record.Batch) string {
	const afterEpoch = 16
	switch {
	case b.BaseOffset() != int64(l.base):
		return "another base offset"
	case b.Epoch() != incarnation:
		return fmt.Sprintf("leader epoch %d", b.Epoch())
	case !bytes.Equal(b[8:12], l.bytes[8:12]) || !bytes.Equal(b[afterEpoch:], l.bytes[afterEpoch:]):
		return "other bytes"
	}
	return ""
}

// reach is how long an agent may read an object after it learned of it: the lifetime of a location, the wait for memory, the read
// itself, and the owner's read.
func (r *readPath) reach() time.Duration {
	return r.config.LocationLife + 2*(r.config.ReadTimeout+r.config.PeerTimeout) + time.Second
}

// truth returns the true start and end of a partition.
func (r *readPath) truth(p topic.Partition) ends {
	return ends{logStart: r.starts[p], high: r.w.checks.logEnd(p)}
}

// exists reports whether a partition's topic exists under the name or id in the request.
func (r *readPath) exists(x *fetchExchange, n *wantedAt) bool {
	if x.version >= 13 {
		_, there := r.alive[n.partition.Topic]
		return there
	}
	return r.alive[n.partition.Topic] == n.name
}
