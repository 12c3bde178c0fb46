package journal

import (
	"context"
	"time"

	"github.com/isthmusdata/isthmus/internal/sched"
)

const (
	// askInterval is how often a standby asks the leader whether it is well.
	askInterval = 100 * time.Millisecond
	// readInterval is how often it reads the parts that a healthy leader has added.
	readInterval = time.Second
	// timeout is how long a leader may neither answer nor append before a standby takes over.
	timeout = 1500 * time.Millisecond
	// maxDoublings limits how often timeout doubles; see Standby.unheard.
	maxDoublings = 5
)

// Health is what a standby learns when it asks the leader.
type Health uint8

// The values of Health.
const (
	Silent    Health = iota // no answer, or the process there can't lead
	Well                    // it leads, or is about to
	Refused                 // its machine refuses connections
	HandsOver               // it asks this standby to take over
	Resigned                // it is this process, which has stopped leading
)

// Standby follows a Log and decides when to take over. A wrong decision costs an interruption, but loses nothing.
type Standby struct {
	Log *Log
	// Ask asks the process with a turn for its health and the last index of its log. It must return within a second.
	Ask func(context.Context, Turn) (Health, uint64)
	// Saw is called with the newest turn, whenever the standby has asked its process.
	Saw func(Turn, Health)

	turn Turn
	// unheard counts the takeovers since a leader last answered. Each doubles the timeout. Otherwise two nodes that can't reach each
	// other would replace each other without pause while the cluster is idle.
	unheard int
}

// Await follows the log until this process should take over. It returns the number of the turn to take.
func (s *Standby) Await(ctx context.Context) (next uint64, err error) {
	if s.turn, err = s.Log.NewestTurn(ctx, s.turn); err != nil {
		return 0, err
	}
	for gone := s.turn.Number == 0; !gone; {
		if gone, err = s.watch(ctx); err != nil {
			return 0, err
		}
	}
	return s.turn.Number + 1, nil
}

// watch follows the process with the newest turn, until it is gone or there is a later turn.
func (s *Standby) watch(ctx context.Context) (gone bool, err error) {
	clock, leader := s.Log.Place.Sched, s.turn
	answered := false // only then does a refused connection prove anything: the address may be wrong
	readAt, silentSince := clock.Now(), sched.Never
	for {
		health, last := s.Ask(ctx, leader)
		loaded := s.Log.next != 0
		if loaded {
			s.Saw(leader, health)
		}
		switch {
		case health == HandsOver, health == Refused && answered:
			return true, nil
		case health == Well:
			answered, silentSince, s.unheard = true, sched.Never, 0
			if !loaded || (last > s.Log.Last() && clock.Now() >= readAt) {
				_, err = s.Log.CatchUp(ctx)
				readAt = clock.Now() + readInterval
			}
		default:
			if health == Resigned {
				s.unheard = 0 // no other process has competed with this one
			}
			asked := clock.Now()
			silentSince = min(silentSince, asked)
			if s.turn, err = s.Log.NewestTurn(ctx, leader); err != nil || s.turn.Number != leader.Number {
				return false, err
			}
			var moved bool
			switch moved, err = s.Log.CatchUp(ctx); {
			case err != nil:
			case s.Log.stopped && s.Log.turn == leader.Number:
				return true, nil
			case moved && loaded:
				silentSince = asked
			case !moved && asked-silentSince >= timeout<<min(s.unheard, maxDoublings):
				s.unheard++
				return true, nil
			}
		}
		if err != nil {
			return false, err
		}
		if !sched.Sleep(ctx, clock, askInterval) {
			return false, context.Cause(ctx)
		}
	}
}
