package control

import (
	"maps"
	"slices"
	"sort"
	"sync"

	"github.com/isthmusdata/isthmus/control/compact"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/access"
	"github.com/isthmusdata/isthmus/control/internal/base"
	"github.com/isthmusdata/isthmus/internal/controlplane/paced"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Compactions chooses compactions for workers. The leader has one, outside the state: a result is compared with the
// index before it is applied, so after an election two workers may compact the same records, which costs only time.
type Compactions struct {
	config  compact.Config
	shares  map[string]*plannedCompactions
	running map[uint64]compact.Task // by number of the task
	checks  *Checks
	erased  string // the share of the last task that erases
}

// plannedCompactions are the tasks of a share that are not leased yet. Tasks for new segments go first, because those have by
// far the most index entries.
type plannedCompactions struct {
	fresh, logs, merged []compact.Task
	erasures            []compact.Task
	next                int64 // when the next survey may start
}

// take removes the next task, and reports whether there was one.
func (p *plannedCompactions) take(logs bool) (t compact.Task, ok bool) {
	list := &p.fresh
	if len(*list) == 0 && logs {
		list = &p.logs
	}
	if len(*list) == 0 {
		list = &p.merged
	}
	if len(*list) == 0 {
		return t, false
	}
	t, *list = (*list)[0], (*list)[1:]
	return t, true
}

// surveyEvery is the shortest time between two surveys of a share, in milliseconds.
const surveyEvery = 5000

// NewCompactions returns the compactions of a new leader.
func NewCompactions(c compact.Config) *Compactions {
	return &Compactions{config: c, shares: map[string]*plannedCompactions{}, running: map[uint64]compact.Task{}, checks: NewChecks(min(c.Settle, c.Wait) / 2)}
}

// Checks returns the checks that come before the compactions.
func (c *Compactions) Checks() *Checks { return c.checks }

// CompactionRun is a list of locations of a partition. In a compaction, they are consecutive and are merged into one. In a log
// compaction, they are all that can be compacted.
type CompactionRun struct {
	Partition topic.Partition
	Locations []segment.Location
	// Of a log compaction: before Dirty, no key has two records. Tombstones before Tombstones are removed.
	Dirty, Tombstones topic.Offset
	// Also of a log compaction: the transactions whose records are removed. Their markers stay, and all others are removed.
	Aborted []segment.AbortedTransaction
	// Of a compaction: the records before Start are deleted, and left out.
	Start topic.Offset
}

// Worker describes the capabilities of an agent with the jobs role.
type Worker struct {
	Session uint64
	Memory  int64    // bytes that a compaction may hold
	Logs    bool     // it can do log compactions
	Erases  bool     // it can leave out deleted records
	Skip    []string // shares that it leaves out
}

// Next chooses a compaction for a worker, at a time.
// peek runs a function while the state is locked. If there is nothing to do, share is empty.
func (c *Compactions) Next(peek func(func(*State)), w Worker, now int64) (share string, t compact.Task, runs []CompactionRun) {
	var shares []string
	peek(func(s *State) {
		shares, w.Erases = s.compactable(w.Session, w.Skip), w.Erases && s.rules >= base.ErasureRules
		maps.DeleteFunc(c.running, func(number uint64, _ compact.Task) bool { _, leased := s.tasks.leases.Get(number); return !leased })
	})
	inputs := func(t *compact.Task) bool {
		paced.ReadAll(peek, func(s *State, visited func(int)) { runs = s.compactionInputs(t, w.Memory, visited) })
		for i := range runs {
			if !w.Erases {
				runs[i].Start = 0
			}
		}
		return len(runs) > 0
	}
	for _, name := range shares {
		planned := c.plan(peek, name, now, w.Memory)
		for t, some := planned.take(w.Logs); some; t, some = planned.take(w.Logs) {
			if inputs(&t) {
				return name, t, runs
			}
		}
	}
	// Erasing comes last, and shares take turns. Otherwise an account that trims all the time could keep workers from the others.
	busy := sync.OnceValue(c.busy)
	after := sort.Search(len(shares), func(i int) bool { return shares[i] > c.erased })
	for _, name := range slices.Concat(shares[after:], shares[:after]) {
		for planned := c.shares[name]; w.Erases && len(planned.erasures) > 0; {
			t, planned.erasures = planned.erasures[0], planned.erasures[1:]
			// Another task of the same survey may have these entries. The next survey finds those that are left.
			t.Runs = slices.DeleteFunc(t.Runs, func(r compact.Run) bool { return busy()[r.Partition] })
			if len(t.Runs) > 0 && inputs(&t) {
				c.erased = name
				return name, t, runs
			}
		}
	}
	return "", t, nil
}

// CompactionKind returns the kind of a chosen task.
func CompactionKind(t *compact.Task) controlpb.TaskKind {
	if t.Log {
		return controlpb.TaskKind_TASK_KIND_LOG_COMPACTION
	}
	return controlpb.TaskKind_TASK_KIND_COMPACTION
}

// Started records that a worker has leased a compaction, so that no other worker gets the same records.
func (c *Compactions) Started(number uint64, t compact.Task) { c.running[number] = t }

// busy returns the partitions of the running tasks.
func (c *Compactions) busy() map[topic.Partition]bool {
	busy := map[topic.Partition]bool{}
	for _, t := range c.running {
		for i := range t.Runs {
			busy[t.Runs[i].Partition] = true
		}
	}
	return busy
}

// plan returns the tasks of a share that are not leased. If there are none for new segments, it looks for more.
func (c *Compactions) plan(peek func(func(*State)), share string, now, memory int64) *plannedCompactions {
	planned := c.shares[share]
	if planned == nil {
		planned = &plannedCompactions{}
		c.shares[share] = planned
	}
	if len(planned.fresh) > 0 || now < planned.next {
		return planned
	}
	v := survey{config: &c.config, share: share, now: now, busy: c.busy()}
	paced.ReadAll(peek, v.look)
	planned.next = now + surveyEvery
	planned.fresh, planned.merged = compact.Choose(&c.config, v.runs, now, memory)
	planned.logs = compact.ChooseLogs(&c.config, v.logs, now)
	planned.erasures = append(compact.ChooseErasures(&c.config, v.trimmed, now), compact.ChooseErasures(&c.config, v.bystanders, now)...)
	return planned
}

// compactable returns the shares that a session may compact, if all agents can read compacted segments.
func (s *State) compactable(session uint64, skip []string) (names []string) {
	if s.readable(compactedLevel) {
		s.eachShareOf(session, skip, func(name string, _ access.Share) { names = append(names, name) })
	}
	return names
}

// compactionInputs returns the locations of a task as they are now. If new segments have more bytes than the worker can
// hold, it leaves out the latest ones, which later tasks get.
func (s *State) compactionInputs(t *compact.Task, memory int64, visited func(int)) []CompactionRun {
	until := t.Until
	for !t.Log && !t.Runs[0].Merged && until > t.After+1 {
		_, bytes, entries := s.inputsUntil(t, until, false, visited)
		if bytes <= memory && entries <= compact.MaxInputs {
			break
		}
		part := min(float64(memory)/float64(bytes), float64(compact.MaxInputs)/float64(entries))
		until = t.After + int64(float64(until-t.After)*part*0.9)
	}
	runs, _, _ := s.inputsUntil(t, until, true, visited)
	return runs
}

// inputsUntil returns the locations of a task that were committed until a time, or only counts them. Later tasks get the runs that would
// make the result larger than a segment or a message may be.
func (s *State) inputsUntil(t *compact.Task, until int64, list bool, visited func(int)) (runs []CompactionRun, bytes int64, entries int) {
	var index entryReader
	for i := range t.Runs {
		r := &t.Runs[i]
		if len(runs) == segment.MaxExtents || (r.Merged && len(runs) > 0 && entries+r.Entries > compact.MaxInputs) {
			break
		}
		run, n := CompactionRun{Partition: r.Partition, Dirty: r.DirtyFrom, Tombstones: r.Tombstones}, 0
		from := int64(r.Base)
		if t.Log { // it needs all entries, even if another task has merged some across the start of the run
			from = 0
		}
		for e := range index.from(s, r.Partition, from, visited) {
			if e.end() > int64(r.End) || e.committed > until {
				break
			}
			if s.index.isQuarantined(index.p, e) || (!t.Log && s.index.isMissing(e)) { // maybe only since the survey
				if t.Log {
					run.Tombstones = min(run.Tombstones, topic.Offset(e.base)) // it may have older records
				} else if n > 0 {
					break // the locations of a merge must be consecutive
				}
				continue
			}
			// Since the survey, another task may have merged entries across the start of the run.
			if !t.Log && (e.base < int64(r.Base) || e.committed <= t.After) {
				continue
			}
			if !t.Log && n == 0 && r.Bytes > 0 && s.keepsGap(r.Partition, e) {
				continue
			}
			if !t.Log && index.p.hasDeleted(e) {
				run.Start = topic.Offset(index.p.logStart)
			}
			if n++; list {
				run.Locations = append(run.Locations, s.index.location(index.p, e))
			}
			bytes += int64(e.length)
		}
		if n == 0 {
			continue
		}
		if p, ok := s.partition(r.Partition); ok && t.Log && list {
			run.Aborted = p.markersKept(s.clock.StateTime, s.limits.DeletionDelay)
		}
		runs = append(runs, run)
		entries += n
		visited(1)
	}
	return runs, bytes, entries
}
