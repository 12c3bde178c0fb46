package follow

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/fair"
	"github.com/isthmusdata/isthmus/internal/record"
)

const (
	laneWait  = 250 * time.Millisecond // how long a lane waits for its jobs. Then it fetches again, without their owners
	turnTime  = 20 * time.Millisecond  // how long a job works before it rests, and looks for mirrors that are gone
	jobTime   = 30 * time.Second       // how long a job may work. The next job decompresses the batch again, which takes far less
	crowdTime = time.Second            // the same while other jobs wait for a slot
	slowTime  = 10 * time.Second       // how long a mirror waits for a job before the agent reports that
	apartTime = time.Minute            // how long a mirror shares no job with other owners, after its job took too long

	several = "" // the owner of a job for more than one share
)

// job filters one response for one owner.
type job struct {
	plan    *plan
	parts   map[*kmsg.FetchResponseTopicPartition][]reader // in random order, so a costly partition starves no other
	owners  map[string]time.Time                           // of its mirrors, with the time of the response
	checker *record.Checker

	limit, waited time.Duration // how long it may work, and how long it has waited for schemas
	turn, first   time.Time     // when the present turn began, and when it met the first new record
	due           atomic.Bool   // the turn is over. Reading the clock for each record would cost too much
	timer         *time.Timer   // sets due
	over          bool          // the remaining records wait for another fetch
}

// addToJobs gives the filtered readers of a partition to their owners' jobs. Owners share a job if they may, so records are parsed once.
func (f *Follower) addToJobs(jobs map[string]*job, r *route, p *plan, got *kmsg.FetchResponseTopicPartition, readers []reader) {
	f.mu.Lock()
	defer f.mu.Unlock()
	together := map[string]bool{}
	for _, one := range readers {
		if m := one.cursor.mirror; p.answered.After(m.apart) {
			together[m.owner] = true
		}
	}
	for _, one := range readers {
		m := one.cursor.mirror
		owner, limit := m.owner, jobTime
		if len(together) > 1 && p.answered.After(m.apart) { // ordinary filters need far less than a microsecond for a byte
			owner, limit = several, min(time.Second+time.Duration(p.fetched)*time.Microsecond, jobTime)
		}
		j := jobs[owner]
		if j == nil {
			j = &job{plan: p, parts: map[*kmsg.FetchResponseTopicPartition][]reader{}, owners: map[string]time.Time{}, checker: f.checkerOf(owner)}
			jobs[owner], r.jobs[p.lane][j] = j, true
		}
		j.parts[got], j.owners[m.owner], j.limit = append(j.parts[got], one), p.answered, limit
	}
}

// runJobs starts the jobs of a response, and waits for at most laneWait. It reports whether the source has more records ready.
func (f *Follower) runJobs(ctx context.Context, r *route, jobs map[string]*job) (more bool) {
	done, late := make(chan bool, len(jobs)), time.After(laneWait)
	for owner, j := range jobs {
		f.running.Go(func() { done <- f.runJob(fair.With(ctx, owner), r, j) })
	}
	for range jobs {
		select {
		case behind := <-done:
			more = more || behind
		case <-late:
			return more
		}
	}
	return more
}

func (f *Follower) runJob(ctx context.Context, r *route, j *job) (more bool) {
	l := j.plan.lane
	leave, err := f.gates[l].Enter(ctx, 1)
	if err != nil {
		return false // the route is closed
	}
	f.queued[l].Add(1)
	f.slots[l] <- struct{}{}
	f.queued[l].Add(-1)
	j.turn, j.timer = time.Now(), time.AfterFunc(turnTime, func() { j.due.Store(true) })
	for got, readers := range j.parts {
		if !j.over {
			f.sift(ctx, j, readers, got)
		}
		for _, one := range readers {
			more = f.deliver(r, j.plan, one, *got) || more
		}
	}
	f.nextTurn(ctx, j, nil)
	<-f.slots[l]
	leave()
	f.mu.Lock()
	defer f.mu.Unlock()
	if delete(r.jobs[l], j); more || time.Since(j.plan.answered) >= laneWait {
		f.wakeLanes()
	}
	return more
}

// nextTurn rests, and then stops the sieves that must not go on. With the rests, all jobs together use at most f.processors, and each an
// equal part. A queue for the processors would make a job wait for the costly records of other owners.
func (f *Follower) nextTurn(ctx context.Context, j *job, readers []reader) {
	if excess := float64(len(f.slots[tail])+len(f.slots[history]))/f.processors - 1; excess > 0 {
		Sleep(ctx, min(time.Duration(excess*float64(time.Since(j.turn))), slowTime), nil)
	}
	if j.turn = time.Now(); j.first.IsZero() {
		j.first = j.turn
	}
	worked := j.turn.Sub(j.first)
	// A job of several owners must reach its limit, or they would never be set apart. The gate leaves most slots to other jobs.
	slow, inTheWay := worked > j.limit, worked > crowdTime && len(j.owners) == 1 && f.queued[j.plan.lane].Load() > 0
	j.over = ctx.Err() != nil || slow || inTheWay
	j.due.Store(false)
	j.timer.Reset(turnTime)
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, one := range readers {
		if one.sieve != nil && (j.over || !one.valid()) {
			one.sieve.Stop()
		}
		if slow {
			one.cursor.mirror.apart = j.turn.Add(apartTime)
		}
	}
}
