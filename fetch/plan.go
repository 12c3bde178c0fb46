package fetch

import (
	"cmp"
	"container/list"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	recentPerPartition    = 256  // locations of the watch kept for a partition
	plansPerPartition     = 16   // plans kept for a partition
	locationsPerPlan      = 4096 // locations kept of one plan; at most an eighth of MaxLocations too
	negativesPerPartition = 16
	minPlanBytes          = 1 << 20 // bytes asked for when many partitions share a query
)

// verdict is what look has found for a partition and an offset.
type verdict uint8

const (
	// ready: the locations cover the offset. They may have no records from it on.
	ready verdict = iota + 1
	// atEnd: the offset is the high watermark; there is nothing to read yet.
	atEnd
	// atFinalGap: no offset up to the end has a record, so the answer is a marker.
	atFinalGap
	// uncopied: a mirror has yet to copy the offset again, so the request waits as at the end.
	uncopied
	// asking: a query to the control plane is open. Its answer wakes the waiters.
	asking
	// unavailable: the last query failed within AskBackoff, and no known location has the offset.
	unavailable
	// refused: a confirmed read that began after the request arrived returned code.
	refused
)

// view is what the planner knows about a partition from an offset on.
type view struct {
	verdict   verdict
	code      int16 // Kafka error code when refused
	withheld  bool  // the refusal is about this offset only, which is in range
	known     bool  // there has been a confirmed read, so the offsets below may be sent to clients
	logStart  topic.Offset
	high      topic.Offset
	stable    topic.Offset       // the last stable offset
	locations []segment.Location // contiguous; the first contains the offset
	// With read_committed: the end of the records that may be returned, and the aborted transactions with records in
	// locations. 0: all may be returned.
	until   topic.Offset
	aborted []segment.AbortedTransaction
	sources []sourceAborts
	tail    bool  // all of them came from the watch
	bytes   int64 // approximate size of the locations from the offset on
}

// answerBytes estimates how many bytes a location takes in a response. One without records takes a marker.
func answerBytes(l *segment.Location) int64 {
	if l.Length == 0 {
		return markerSize
	}
	return int64(l.Length)
}

// bytesFrom is like answerBytes, for the part of a location from an offset on.
func bytesFrom(l *segment.Location, offset topic.Offset) int64 {
	if l.Length == 0 || offset <= l.Base {
		return answerBytes(l)
	}
	return int64(float64(l.Length) * float64(l.End()-offset) / float64(l.Offsets()))
}

// track is everything that the planner knows about one partition.
type track struct {
	partition topic.Partition
	tail
	plans     []savedPlan
	open      []pendingQuery // not answered yet
	failed    time.Duration
	hasFail   bool
	read      uint64 // tick of the latest confirmed read
	negatives []negative
	scans     scans
	history   history
	life      uint64 // changes when earlier answers become invalid
	stopped   bool   // it is a mirror that has stopped, or a mirror of one. Only a plan tells whether more records can come
	removed   bool   // the watch has dropped it; if a confirmed read finds it again, it is watched again
	removedAt uint64 // the tick at which it last did. Answers to earlier queries may have records that a mirror has erased since
	waiting   waiting
	used      time.Duration
	place     *list.Element
	fresh     bool // the watch does not know it yet
}

// savedPlan is an answer of the control plane: contiguous locations, and until when they may be used. Consumers with read_committed
// may get those before stable, and aborted lists the aborted transactions in them. A later last stable offset doesn't apply to it,
// because transactions may have been aborted since.
type savedPlan struct {
	stable    topic.Offset
	aborted   []segment.AbortedTransaction
	locations []placed
	bytes     []int64 // of all locations up to and including each
	until     time.Duration
}

// left returns the bytes of the locations from the one that contains offset on.
func (r *savedPlan) left(offset topic.Offset) int64 {
	i := indexPlaced(r.locations, offset)
	return r.bytes[len(r.bytes)-1] - r.bytes[i] + int64(r.locations[i].Length)
}

// negative is a confirmed answer that something does not exist, and the query it belongs to.
type negative struct {
	code   int16
	offset topic.Offset
	tick   uint64
	// withheld means that the offset is in range, and that others may be readable: it is the end of a stopped mirror, or has yet to be
	// copied again.
	withheld bool
}

// ofAllOffsets reports whether the answer is about the whole partition.
func (no negative) ofAllOffsets() bool { return no.code != kafka.OffsetOutOfRange && !no.withheld }

// pendingQuery is a plan query without an answer yet. tick orders it and the arrival of requests: a negative answer counts
// only for requests that arrived before the query was asked.
type pendingQuery struct {
	segment.PlanQuery
	tick  uint64
	asked time.Duration // the answer is no older than this
}

// planner tracks where records are: from the watch, or from saved plans. If it does not know, it
// raises a query for the control plane.
//
// It has no clock, lock or goroutine. Its caller passes the time, sends the queries that take returns, passes their
// results to answer or fail, and forwards the result of changes to the watch. Callers must hold a lock.
type planner struct {
	cfg     *Config
	tracks  map[topic.Partition]*track
	recent  *list.List // of *track, least recently looked at first
	watched map[topic.Partition]bool
	writers map[writer]*readers
	crowd   crowd
	dirty   []topic.Partition
	raised  []pendingQuery
	tick    uint64
	lives   uint64 // the latest track.life
	held    int    // locations
}

func newPlanner(cfg *Config) *planner {
	return &planner{cfg: cfg, tracks: map[topic.Partition]*track{}, recent: list.New(), watched: map[topic.Partition]bool{},
		writers: map[writer]*readers{}, crowd: crowd{planned: map[topic.Partition]time.Duration{}}}
}

// arrive returns the tick of a request that arrives now. Only confirmed reads that begin after it may tell this
// request that something does not exist.
func (p *planner) arrive() uint64 { return p.tick }

// look returns what is known about a partition from an offset on, for a request that arrived at tick since. It may raise
// a query. committed means read_committed.
func (p *planner) look(now time.Duration, since uint64, part topic.Partition, offset topic.Offset, maxBytes int64, most int, committed bool) view {
	t := p.track(now, part)
	v := t.ends()
	end := t.high
	if committed {
		end = t.stable
	}
	for _, no := range t.negatives {
		if no.tick > since && (no.offset == offset || no.ofAllOffsets()) {
			v.verdict, v.code, v.withheld = refused, no.code, no.withheld
			return v
		}
	}
	if t.confirmed {
		if p.collect(now, t, offset, maxBytes, most, committed, &v) {
			return v
		}
		if offset >= end && offset <= t.high && ((t.live && !t.stopped) || t.read > since) {
			v.verdict = atEnd
			return v
		}
	}
	v.verdict = p.ask(now, t, offset)
	return v
}

// ends returns a view without a verdict.
func (t *track) ends() view {
	return view{known: t.confirmed, logStart: t.logStart, high: t.high, stable: t.stable}
}

// ask raises a query about an offset, unless one is open or has failed within AskBackoff.
func (p *planner) ask(now time.Duration, t *track, offset topic.Offset) verdict {
	if slices.ContainsFunc(t.open, func(q pendingQuery) bool { return q.Offset == offset }) {
		return asking
	}
	if t.hasFail && now-t.failed < p.cfg.AskBackoff {
		return unavailable
	}
	p.tick++
	q := pendingQuery{PlanQuery: segment.PlanQuery{Partition: t.partition, Offset: offset}, tick: p.tick, asked: now}
	t.open = append(t.open, q)
	p.raised = append(p.raised, q)
	return asking
}

// collect fills v with contiguous locations from offset on, until it reaches either limit, most or maxBytes. It
// reports whether there are any. Near the end of a saved plan it raises the next query, so that readers of
// history seldom wait for one.
func (p *planner) collect(now time.Duration, t *track, offset topic.Offset, maxBytes int64, most int, committed bool, v *view) bool {
	p.expire(now, t)
	if offset < t.logStart {
		return false // the records are deleted, even if locations are left
	}
	at := offset
	for v.until == 0 && v.bytes < maxBytes && (len(v.locations) < most || len(v.locations) == 0) {
		l, recent := t.locate(at, committed, v)
		if l == nil || (len(v.locations) > 0 && l.Base != at) {
			break
		}
		v.tail = recent && (v.tail || len(v.locations) == 0)
		v.bytes += bytesFrom(l, offset)
		v.locations = append(v.locations, *l)
		at = l.End()
	}
	if len(v.locations) == 0 {
		return false
	}
	v.collectAborted()
	v.verdict = ready
	if !v.tail {
		p.ahead(now, t, at)
	}
	return true
}

// locate returns the location that contains an offset, and whether it came from the watch. With read_committed, it is one whose
// source knows whether the records at that offset were committed, and that knowledge is added to v.
func (t *track) locate(at topic.Offset, committed bool, v *view) (l *segment.Location, recent bool) {
	if l = t.find(at); l != nil && (!committed || at < t.decided) {
		if committed {
			v.limit(l, t.decided, t.aborted)
		}
		return l, true
	}
	for i := len(t.plans) - 1; i >= 0; i-- {
		r := &t.plans[i]
		if l = findPlaced(r.locations, at); l != nil && (!committed || at < r.stable) {
			if committed {
				v.limit(l, r.stable, r.aborted)
			}
			return l, false
		}
	}
	return nil, false
}

// sourceAborts is what one source of locations knows about aborted transactions, and for which offsets the view uses it.
type sourceAborts struct {
	aborted  []segment.AbortedTransaction
	from, to topic.Offset
}

// limit notes what the source of a location knows about transactions.
func (v *view) limit(l *segment.Location, stable topic.Offset, aborted []segment.AbortedTransaction) {
	if l.End() > stable {
		v.until = stable
	}
	if n := len(v.sources) - 1; n >= 0 && len(aborted) == len(v.sources[n].aborted) && (len(aborted) == 0 || &aborted[0] == &v.sources[n].aborted[0]) {
		v.sources[n].to = l.End()
		return
	}
	v.sources = append(v.sources, sourceAborts{aborted, l.Base, l.End()})
}

// collectAborted collects the aborted transactions with records in the locations. It looks at each once, because there may be as many
// as records.
func (v *view) collectAborted() {
	for _, t := range v.sources {
		for _, a := range t.aborted {
			if a.First < t.to && a.Last >= t.from {
				v.aborted = append(v.aborted, a)
			}
		}
	}
	if len(v.sources) > 1 { // several sources may know the same ones
		slices.SortFunc(v.aborted, func(a, b segment.AbortedTransaction) int {
			return cmp.Or(cmp.Compare(a.Last, b.Last), cmp.Compare(a.Producer, b.Producer))
		})
		v.aborted = slices.Compact(v.aborted)
	}
}

// following returns the known locations from offset on that have bytes, up to the limit most, and raises no query. It
// leaves out those of the tail, which are not read ahead.
func (p *planner) following(now time.Duration, part topic.Partition, offset topic.Offset, maxBytes int64, most int) []segment.Location {
	t := p.tracks[part]
	if t == nil {
		return nil
	}
	p.expire(now, t)
	var out []segment.Location
	for bytes := int64(0); bytes < maxBytes && len(out) < most && t.find(offset) == nil; {
		l := t.planned(offset)
		if l == nil || l.Base != offset {
			break
		}
		if l.Length > 0 {
			out = append(out, *l)
			bytes += int64(l.Length)
		}
		offset = l.End()
	}
	return out
}

// ahead asks for the locations after the saved plans once those hold less than half of PlanBytes from offset on. It uses only half of
// a partition's plans, because a further plan would replace the one that is being read.
func (p *planner) ahead(now time.Duration, t *track, offset topic.Offset) {
	left, enough := int64(0), p.crowd.scaled(p.cfg.PlanBytes)/2
	for plans := 0; left < enough; plans++ {
		if offset >= t.high || t.find(offset) != nil || plans == plansPerPartition/2 {
			return
		}
		i := t.planAt(offset)
		if i < 0 {
			break
		}
		run := &t.plans[i]
		left += run.left(offset)
		offset = run.locations[len(run.locations)-1].End()
	}
	if left < enough && len(t.open) == 0 {
		p.ask(now, t, offset)
	}
}

// planAt returns the index of the saved plan that contains an offset, or -1.
func (t *track) planAt(offset topic.Offset) int {
	return slices.IndexFunc(t.plans, func(r savedPlan) bool {
		return r.locations[0].Base <= offset && offset < r.locations[len(r.locations)-1].End()
	})
}

func (t *track) planned(offset topic.Offset) *segment.Location {
	if i := t.planAt(offset); i >= 0 {
		return findPlaced(t.plans[i].locations, offset)
	}
	return nil
}

// take returns the queries raised since the last call. Together they ask for about PlanBytes, or as many small pieces as that has usual ones.
func (p *planner) take() []pendingQuery {
	qs := p.raised
	p.raised = nil
	for i := range qs {
		qs[i].MaxBytes = max(p.crowd.scaled(p.cfg.PlanBytes)/int64(len(qs)), minPlanBytes)
	}
	return qs
}

// answer applies the result of a confirmed read.
func (p *planner) answer(now time.Duration, q pendingQuery, plan *segment.PartitionPlan) {
	t := p.tracks[q.Partition]
	if t == nil {
		return
	}
	t.close(q)
	t.hasFail = false
	if plan.Code != 0 {
		withheld := plan.Stopped || plan.Uncopied()
		if withheld {
			t.raise(plan.LogStart, plan.HighWatermark, plan.LastStable)
		} else if plan.Code == kafka.TopicAuthorizationFailed {
			p.invalidate(t)
			t.removed = true
		}
		t.addNegative(negative{code: plan.Code, offset: q.Offset, tick: q.tick, withheld: withheld})
		t.waiting.wakeAll()
		return
	}
	if q.tick <= t.removedAt {
		t.waiting.wakeAll() // they ask again
		return
	}
	t.raise(plan.LogStart, plan.HighWatermark, plan.LastStable)
	t.read = max(t.read, q.tick)
	t.negatives = slices.DeleteFunc(t.negatives, func(no negative) bool { return no.ofAllOffsets() && no.tick < q.tick })
	if t.removed {
		t.removed, t.fresh = false, true
		p.dirty = append(p.dirty, t.partition)
	}
	switch {
	case len(plan.Locations) > 0:
		p.remember(now, t, q.asked, plan)
	case q.Offset < plan.LogStart || q.Offset > plan.HighWatermark:
		t.addNegative(negative{code: kafka.OffsetOutOfRange, offset: q.Offset, tick: q.tick})
	}
	t.waiting.wakeAll()
}

// addNegative keeps a negative answer for the requests that wait for it.
func (t *track) addNegative(no negative) {
	if len(t.negatives) == negativesPerPartition {
		t.negatives = slices.Delete(t.negatives, 0, 1)
	}
	t.negatives = append(t.negatives, no)
}

// fail notes that a query got no answer.
func (p *planner) fail(now time.Duration, q pendingQuery) {
	t := p.tracks[q.Partition]
	if t == nil {
		return
	}
	t.close(q)
	t.hasFail, t.failed = true, now
	t.waiting.wakeAll()
}

func (t *track) close(q pendingQuery) {
	t.open = slices.DeleteFunc(t.open, func(o pendingQuery) bool { return o.tick == q.tick })
}

// remember saves the contiguous prefix of a plan. It leaves out locations beyond the limits. If shrink dropped them
// later instead, the planner would ask for them again and again.
func (p *planner) remember(now time.Duration, t *track, asked time.Duration, plan *segment.PartitionPlan) {
	locations := plan.Locations
	r := savedPlan{until: asked + p.cfg.LocationLife, stable: plan.LastStable, aborted: plan.Aborted}
	most := min(locationsPerPlan, max(1, p.cfg.MaxLocations/8))
	for i := range locations {
		l := &locations[i]
		if l.Offsets() == 0 || l.Base < 0 || len(r.locations) == most {
			break
		}
		if n := len(r.locations); n > 0 && r.locations[n-1].End() != l.Base {
			break
		}
		r.locations = appendPlaced(r.locations, l, now)
	}
	if len(r.locations) == 0 {
		return
	}
	sum := int64(0)
	for i := range r.locations { // only now, because appendPlaced may merge locations
		sum += int64(r.locations[i].Length)
		r.bytes = append(r.bytes, sum)
	}
	t.high = max(t.high, r.locations[len(r.locations)-1].End())
	for len(t.plans) >= plansPerPartition {
		p.dropPlan(t, 0)
	}
	t.plans = append(t.plans, r)
	p.held += len(r.locations)
	p.shrink(t)
}

func (p *planner) dropPlan(t *track, i int) {
	p.held -= len(t.plans[i].locations)
	t.plans = slices.Delete(t.plans, i, i+1)
}

// expire forgets locations older than LocationLife.
func (p *planner) expire(now time.Duration, t *track) {
	p.held -= t.tail.expire(now, p.cfg.LocationLife)
	for i := 0; i < len(t.plans); {
		if t.plans[i].until <= now {
			p.dropPlan(t, i)
		} else {
			i++
		}
	}
}

// shrink keeps the locations within MaxLocations. It forgets those of the partitions that were looked at longest ago
// first, and those of keep last.
func (p *planner) shrink(keep *track) {
	if p.held <= p.cfg.MaxLocations {
		return
	}
	// It frees a tenth more than necessary, so that not every new location walks the list.
	for e := p.recent.Front(); e != nil && p.held > p.cfg.MaxLocations/10*9; e = e.Next() {
		if t := e.Value.(*track); t != keep {
			p.forget(t)
		}
	}
	if p.held > p.cfg.MaxLocations {
		p.forget(keep)
	}
}

// forget drops a partition's locations and keeps its ends.
func (p *planner) forget(t *track) {
	p.held -= len(t.tail.recent)
	t.forgetRecent()
	for len(t.plans) > 0 {
		p.dropPlan(t, len(t.plans)-1)
	}
}

// gone forgets a partition's locations, because an object was missing (I7).
func (p *planner) gone(part topic.Partition) {
	if t := p.tracks[part]; t != nil {
		p.forget(t)
	}
}

// invalidate forgets the partition's locations, because earlier answers are no longer valid. It keeps the ends:
// an answer in flight may bring lower ones, and clients must never see ends go back (I9).
func (p *planner) invalidate(t *track) {
	p.forget(t)
	p.lives++
	t.live, t.read, t.life = false, 0, p.lives
}

// event applies an event from the watch.
func (p *planner) event(now time.Duration, ev *segment.Event) {
	t := p.tracks[ev.Partition]
	if t == nil {
		return // removed meanwhile
	}
	if ev.Removed {
		p.invalidate(t)
		t.removed, t.removedAt = true, p.tick
		t.waiting.wakeAll()
		return
	}
	p.held -= t.tail.expire(now, p.cfg.LocationLife)
	high, stable := t.high, t.stable
	known := t.confirmed
	bytes, grown := t.tail.event(now, ev, recentPerPartition)
	p.held += grown
	p.shrink(t)
	t.stopped = ev.Stopped
	switch {
	case ev.Stopped:
		t.read = 0 // earlier reads may have been before the stop
		t.waiting.wakeAll()
	case !known || (bytes == 0 && t.high > high):
		t.waiting.wakeAll() // there are new records, but their locations are unknown
	case stable < high && t.stable > stable:
		t.waiting.wakeAll() // a transaction has ended, and its records count now
	case bytes > 0:
		t.waiting.credit(bytes)
	}
}
