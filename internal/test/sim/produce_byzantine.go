package sim

import (
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// byzantineAgent is an agent that violates the protocol. It names sequences that it should not, omits others, acknowledges responses that it
// never got, continues after its session has ended, and may lack the role. Its valid batches are placed like any others, and the
// control plane must refuse the rest.
type byzantineAgent struct {
	w        *World
	index    int
	control  *node
	roles    []string
	session  uint64
	last     map[string]uint64 // by share: the last sequence reported to it
	batches  int
	sessions int
	silent   bool
	producer int64 // its own; 0: none yet
}

// firstForgedID is the first of the producer ids that no cluster has issued.
const firstForgedID = 1 << 60

// byzantineGroup is the group of the agent that violates the protocol.
const byzantineGroup = "liars"

// dishonest reports whether a group's agents are exempt from the checks that apply to honest agents.
func dishonest(group string) bool { return group == byzantineGroup || group == tenants }

func newByzantineAgent(w *World, index int) *byzantineAgent {
	return &byzantineAgent{w: w, index: index}
}

// run misbehaves from time to time, until the quiet period starts.
func (l *byzantineAgent) run() {
	l.w.after(l.w.between(100*time.Millisecond, 2*time.Second), "lie", func() {
		if l.w.quiet {
			l.stop()
			return
		}
		if l.control = l.w.control.reached(l.control); l.control != nil {
			l.act()
		}
		l.run()
	})
}

// stop ends the last session, so that everything it stored becomes garbage.
func (l *byzantineAgent) stop() {
	l.silent = true
	if n := l.w.control.reached(l.control); n != nil && l.session != 0 {
		n.endSession(l.session, func() {})
	}
}

func (l *byzantineAgent) act() {
	switch {
	case l.session == 0 || l.w.chance(0.05):
		l.sessions++
		l.roles = []string{controlpb.RoleProduce, controlpb.RoleFetch}[:1+l.w.rng.IntN(2)]
		if l.w.chance(0.2) {
			l.roles = []string{controlpb.RoleFetch, controlpb.RoleJobs}
		}
		l.control.login(fmt.Sprintf("liar-%d", l.sessions), byzantineGroup, l.roles, func(session uint64) {
			l.session, l.last = session, map[string]uint64{}
		})
	case l.w.chance(0.05):
		l.control.endSession(l.session, func() {}) // and keeps using it
	default:
		l.commit()
	}
}

// commit sends a commit that is either valid, or invalid in one respect.
func (l *byzantineAgent) commit() {
	x := &batchCopy{batch: batchID{l.index, l.batches}, try: 1, partition: l.w.rng.Int32N(2), producer: -1, records: 1}
	l.batches++
	share, partition := placeOf(x.partition)
	b := segment.NewBuilder(clusterName, share)
	b.Add(l.wrong(partition), l.numbered(x).bytes(l.w.unix()))
	c := &segment.Commit{Session: l.session, Share: share, After: l.last[share]}
	c.Sequence = c.After + 1
	for l.w.chance(0.3) {
		c.Abandoned = append(c.Abandoned, c.Sequence)
		c.Sequence++
	}
	switch l.w.rng.IntN(8) {
	case 0:
		c.After++
	case 1:
		c.After -= min(c.After, 1+uint64(l.w.rng.IntN(3)))
	case 2:
		c.Sequence++ // skip a sequence without naming it
	case 3:
		c.Abandoned = append(c.Abandoned, c.Sequence+1)
	case 4:
		c.Acked = c.Sequence + uint64(l.w.rng.IntN(4))
	case 5:
		c.Acked = c.After
	}
	for i := range c.Nonce {
		c.Nonce[i] = byte(l.w.rng.Uint32())
	}
	id := segment.ID{Incarnation: 1, Session: c.Session, Sequence: c.Sequence}
	sealed, err := b.Finish(id)
	if err != nil {
		l.w.violated("seal a segment of the byzantine agent: %v", err)
		return
	}
	c.Manifest, c.Secret = sealed.Manifest, l.w.secretFor(l.control.state, share)
	object := segment.Object{Share: share, Group: byzantineGroup, ID: id, Nonce: c.Nonce}
	l.w.bucket.store(segment.Key(clusterName, object), l.w.objectOf(&sealed, c.Nonce, c.Secret))
	l.control.order(c, func(r segment.Reply) {
		if l.session == c.Session {
			l.last[share] = r.Last
		}
		l.w.saw("byzantine " + outcomeName(r.Outcome))
	})
}

// wrong returns, half of the time, a partition that does not exist or is not in the share.
func (l *byzantineAgent) wrong(p topic.Partition) topic.Partition {
	switch l.w.rng.IntN(8) {
	case 0:
		p.Index += 1000
	case 1:
		p.Topic[0]++
	case 2:
		p.Topic = shareTopics[l.w.rng.IntN(len(shareTopics))].id
	}
	return p
}

// numbered gives a copy a forged producer id, or overlapping sequences under the agent's own id.
func (l *byzantineAgent) numbered(x *batchCopy) *batchCopy {
	switch l.w.rng.IntN(4) {
	case 0:
		x.producer = firstForgedID + l.w.rng.Int64N(10)
	case 1:
		if l.producer == 0 {
			l.control.initProducer(byzantineGroup, func(id int64) { l.producer = id })
			return x
		}
		x.producer, x.records = l.producer, 1+l.w.rng.IntN(4)
		x.sequence = l.w.rng.Int32N(3) // a small range, so that many start where an earlier one did
	}
	return x
}

func outcomeName(o segment.Outcome) string {
	return [...]string{"none", "answered", "gone", "ended", "out of order", "unauthorized"}[o]
}
