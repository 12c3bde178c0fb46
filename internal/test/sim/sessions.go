package sim

import (
	"math/rand/v2"
	"time"
)

// lostSessionsEvery is the interval between seeds that also run runLostSessions.
const lostSessionsEvery = 20

// runLostSessions runs the main scenario with agents that go on working after their sessions have ended. The usual faults are
// seldom long enough for that.
//
// A producing agent is cut off until the control plane has forgotten its session, and no heartbeat reports the end. Another fault may
// end this early. Also, a worker sometimes stalls while the leader searches for orphans, and the search outlasts the worker's lease.
func runLostSessions(seed uint64) Outcome {
	o := Defaults()
	o.Batches, o.Faults = 40, 75*time.Second
	w := newWorld(rand.New(rand.NewPCG(seed, 0x5e5510)), o)
	w.control.limits.AnswersKept = time.Second
	w.slowSweeps = true
	w.after(w.between(2*time.Second, 10*time.Second), "long cut", func() {
		a := w.agents[0]
		a.heartbeatsSilent = true
		a.partition(w.between(35*time.Second, 45*time.Second)) // the agent returns while there are still faults
	})
	return w.play(o)
}
