package mirrors

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/mirrortext"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

const (
	firstPause = 50 * time.Millisecond
	lastPause  = time.Second
	tellEvery  = 2 * time.Second
)

// ErrWaited means that the time to wait is over.
var ErrWaited = errors.New("stopped waiting")

// Await calls try until it has nothing to wait for, and tells the user what that is. Patience never cuts a call short, so no outcome is
// unknown because of it.
func Await(o *cli.Operator, patience time.Duration, try func(context.Context) (waitsFor string, err error)) error {
	o.Answered()
	began := time.Now()
	told, toldAt := "", began
	for pause := firstPause; ; pause = min(2*pause, lastPause) {
		var waitsFor string
		if err := step(o, func(ctx context.Context) (err error) { waitsFor, err = try(ctx); return err }); err != nil || waitsFor == "" {
			return err
		}
		if time.Since(began) >= patience {
			return fmt.Errorf("%w after %v: %s", ErrWaited, patience, waitsFor)
		}
		if waitsFor != told && time.Since(toldAt) >= tellEvery {
			told, toldAt = waitsFor, time.Now()
			fmt.Fprintln(o.Err, printable.Line(waitsFor))
		}
		select {
		case <-o.Life.Done():
			return context.Cause(o.Life)
		case <-time.After(pause):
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
func AwaitBackfill(o *cli.Operator, patience time.Duration, names []string) (all []mirrortext.Mirror, err error) {
	goals := map[string]int64{}
	err = Await(o, patience, func(ctx context.Context) (string, error) {
		chosen, err := Select(ctx, o, names)
		all = mirrortext.OfAll(chosen)
		return backfilling(all, goals), err
	})
	return all, err
}

// backfilling describes the slowest mirror that is short of its goal, and notes the goals that become known.
func backfilling(all []mirrortext.Mirror, goals map[string]int64) string {
	var short []mirrortext.Mirror
	for _, m := range all {
		// Retention at the source lowers a goal.
		if goal, known := goals[m.Topic]; m.LagMs != nil && (!known || m.Copied+m.Behind < goal) {
			goals[m.Topic] = m.Copied + m.Behind
		}
		if m.State == mirrortext.Following && (m.LagMs == nil || m.Copied < goals[m.Topic]) {
			short = append(short, m)
		}
	}
	if len(short) == 0 {
		return ""
	}
	m := slices.MaxFunc(short, func(a, b mirrortext.Mirror) int { return cmp.Compare(a.TimeLeftMs, b.TimeLeftMs) })
	if len(all) == 1 {
		return m.Topic + ": " + m.Progress()
	}
	return fmt.Sprintf("%d of %d mirrors have caught up; %s: %s", len(all)-len(short), len(all), m.Topic, m.Progress())
}
