package mirrors

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/progress"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/sched"
)

const (
	firstPause = 50 * time.Millisecond
	lastPause  = time.Second
)

// ErrWaited means that the time to wait is over.
var ErrWaited = errors.New("stopped waiting")

// Await calls try until it has nothing to wait for, and tells the user what that is. Patience never cuts a call short, so no outcome is
// unknown because of it.
func Await(o *cli.Operator, timeout time.Duration, try func(context.Context) (waitsFor string, err error)) error {
	return await(o, timeout, (&progress.Waiting{To: o.Err}).Tell, try)
}

func await(o *cli.Operator, timeout time.Duration, tell func(string), try func(context.Context) (waitsFor string, err error)) error {
	began, task := time.Now(), progress.Begin(o.Life, "waiting")
	defer task.End()
	for pause := firstPause; ; pause = min(2*pause, lastPause) {
		var waitsFor string
		if err := o.Within(func(ctx context.Context) (err error) { waitsFor, err = try(ctx); return err }); err != nil || waitsFor == "" {
			return err
		}
		if time.Since(began) >= timeout {
			return fmt.Errorf("%w after %v: %s", ErrWaited, timeout, waitsFor)
		}
		task.Set("%s", waitsFor)
		tell(waitsFor)
		if !sched.Pause(o.Life, pause) {
			return context.Cause(o.Life)
		}
	}
}

// Behind turns the refusal of a change that comes too early into something to wait for.
func Behind(err error) (waitsFor string, _ error) {
	if refused, ok := errors.AsType[*client.Refused](err); ok && refused.Code == kafka.NotEnoughReplicas {
		return refused.Error(), nil
	}
	return "", err
}

// AwaitBackfill waits until mirrors have what their sources had at first, since they may never draw level with a busy one. It returns
// them also with ErrWaited.
func AwaitBackfill(o *cli.Operator, timeout time.Duration, names []string) (all []mirrortext.Mirror, err error) {
	b := backfill{began: time.Now(), goals: map[string]goal{}}
	waiting := progress.Waiting{To: o.Err}
	tellFault := func(string) {
		if at := slices.IndexFunc(all, mirrortext.Mirror.Waits); at >= 0 {
			waiting.Tell(all[at].Topic + ": " + all[at].Progress())
		}
	}
	err = await(o, timeout, tellFault, func(ctx context.Context) (string, error) {
		asked := time.Now()
		chosen, err := Select(ctx, o, names)
		all = mirrortext.OfAll(chosen)
		return b.see(all, asked, time.Now()), err
	})
	return all, err
}

// firstRecordsTimeout is how long a command that gives a reader a new filter waits to see a record pass.
const firstRecordsTimeout = 5 * time.Second

// NoteFirstRecords warns of new filters that pass nothing, before their reader waits for records. The mirrors exist, so an error is only a note.
func NoteFirstRecords(o *cli.Operator, names []string) {
	var all []mirrortext.Mirror
	unseen := func(m mirrortext.Mirror) bool {
		return m.State == mirrortext.Following && !m.Paused && (m.Counts == nil || m.Counts.Passed == 0) && (m.LagMs == nil || m.Behind > 0)
	}
	err := Await(o, firstRecordsTimeout, func(ctx context.Context) (string, error) {
		chosen, err := Select(ctx, o, names)
		if all = mirrortext.OfAll(chosen); slices.ContainsFunc(all, unseen) {
			return "waiting for the first records to pass the filter", err
		}
		return "", err
	})
	if NoteEmpty(o, all); errors.Is(err, ErrWaited) {
		o.Note("the filter hasn't got through its source yet: isthmus mirror describe %s shows how many records pass", all[slices.IndexFunc(all, unseen)].Topic)
	} else if err != nil {
		o.Note("cannot tell whether records pass the filter: %v", err)
	}
}

// NoteEmpty warns of the mirrors whose filters have withheld every record.
func NoteEmpty(o *cli.Operator, all []mirrortext.Mirror) {
	for _, m := range all {
		if text := m.NothingPassed(); text != "" {
			fmt.Fprintln(o.Err, "warning:", text)
		}
	}
}

// backfill is a wait for mirrors.
type backfill struct {
	began time.Time
	goals map[string]goal
}

// goal is what a source had at the first look since the wait began.
type goal struct {
	offsets int64
	seen    time.Time // or earlier
}

// reached reports whether a mirror has reached its goal, and notes the goal when it becomes known.
func (b backfill) reached(m mirrortext.Mirror, asked, answered time.Time) bool {
	age := time.Duration(m.SeenMsAgo) * time.Millisecond
	if m.LagMs == nil || asked.Sub(b.began) < age || m.Fault != "" { // a fault may hide records, such as those of new partitions
		return false
	}
	g, known := b.goals[m.Topic]
	if !known {
		g = goal{m.Copied + m.Behind, answered}
	}
	g.offsets = min(g.offsets, m.Copied+m.Behind) // retention at the source lowers it
	b.goals[m.Topic] = g
	// Busy partitions can make up the sum for one that is stuck, but not its lag.
	return m.Behind <= 0 || (m.Copied >= g.offsets && time.Duration(*m.LagMs)*time.Millisecond+age < asked.Sub(g.seen))
}

// see describes the slowest mirror that is short of its goal.
func (b backfill) see(all []mirrortext.Mirror, asked, answered time.Time) string {
	short := slices.DeleteFunc(slices.Clone(all), func(m mirrortext.Mirror) bool {
		return m.State != mirrortext.Following || m.Paused || b.reached(m, asked, answered)
	})
	if len(short) == 0 {
		return ""
	}
	m := slices.MaxFunc(short, func(a, b mirrortext.Mirror) int { return cmp.Compare(a.TimeLeftMs, b.TimeLeftMs) })
	text := m.Progress()
	if m.Behind <= 0 && !m.Waits() {
		text = "waits for an agent's next look at its source"
	}
	if len(all) == 1 {
		return m.Topic + ": " + text
	}
	return fmt.Sprintf("%d of %d mirrors have caught up; %s: %s", len(all)-len(short), len(all), m.Topic, text)
}

// Quiet is how long offsets at Kafka must stand still before anybody moves over. Nothing else shows whether a client still runs there.
const Quiet = 10 * time.Second

// Stillness has some offsets of each topic at Kafka.
type Stillness map[string]still

type still struct {
	offsets []int64
	since   time.Time
	moved   bool
}

// See takes an answer. It reports whether the offsets have stood still, or else names a topic in which they have moved, if any. The agent
// has looked at some time between question and answer, so only the time from the first answer to the last question counts.
func (s Stillness) See(seen *mirrorpb.Answer, offset func(*mirrorpb.SourcePartition) int64, asked, answered time.Time) (quiet bool, moved string) {
	quiet = true
	for _, t := range seen.GetTopics() {
		var offsets []int64
		for _, p := range t.GetPartitions() {
			offsets = append(offsets, offset(p))
		}
		if was, known := s[t.GetName()]; !known || !slices.Equal(was.offsets, offsets) {
			s[t.GetName()] = still{offsets, answered, known}
		}
		if now := s[t.GetName()]; asked.Sub(now.since) < Quiet {
			if quiet = false; now.moved {
				moved = t.GetName()
			}
		}
	}
	return quiet, moved
}
