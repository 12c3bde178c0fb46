package sim

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/control/quorum"
)

const (
	// reportLife is how long a node counts a report of another one.
	reportLife = 5 * time.Second
	// turnInterval is how often a node checks the turns. Its writes wait if the last answer is twice as old.
	turnInterval = 10 * time.Second
)

// linkedVoter is a control node with a disk. It elects as hashicorp/raft does, with pre-votes, a leader's lease and transfers. A call
// takes no time, and a log is only the term of each entry. Package quorum decides about handovers, relays and readiness, and journal.Tail
// about waits.
type linkedVoter struct {
	l      *links
	number int
	all    *linkedVoters

	current  int // its term
	voted    int // the last term in which it has voted
	log      []int
	applied  int           // how many entries
	leader   int           // -1: none is known
	heard    time.Duration // from a leader
	deadline time.Duration // of the next election
	term     *linkedTerm   // nil: it doesn't lead
	lag      quorum.Lag

	reports     []time.Duration // when the last one of each node has arrived
	answered    time.Duration   // when a leader last answered one
	answerer    int             // that leader; -1: none has
	turnChecked time.Duration
	turnAsked   time.Duration // since when checks of the turns have had no answer; 0: the last one had
}

// linkedVoters is what the nodes share.
type linkedVoters struct {
	nodes   []*linkedVoter
	members []quorum.Member
	policy  journal.Policy
	stored  uint64 // the last entry of the journal in the bucket
}

// linkedTerm is the state of a leader.
type linkedTerm struct {
	began     time.Duration
	first     int // the length of the log with the term's first entry
	contact   []time.Duration
	committed int
	added     int // to the tail
	tail      *journal.Tail
	waiting   map[int]func() // by the length of the log with the write
	handover  quorum.Handover
	compareAt time.Duration
}

func (l *links) startVoters(count int, sync bool) {
	all := &linkedVoters{policy: journal.DefaultPolicy()}
	all.policy.Sync = sync
	for i := range count {
		n := &linkedVoter{l: l, number: i, all: all, leader: -1, answerer: -1, reports: make([]time.Duration, count)}
		all.nodes, l.nodes = append(all.nodes, n), append(l.nodes, n)
		all.members = append(all.members, quorum.Member{ID: strconv.Itoa(i), Voter: true})
		n.rest()
		n.every(linkTick, n.tick)
		n.every(time.Second, n.report)
		n.every(turnInterval, n.checkTurn)
	}
}

func (n *linkedVoter) every(interval time.Duration, do func()) {
	var again func()
	again = func() {
		do()
		n.l.w.after(interval, "tick", again)
	}
	n.l.w.after(n.l.w.between(0, interval), "tick", again)
}

func (n *linkedVoter) now() time.Duration { return n.l.w.now }

func (n *linkedVoter) rest() { n.deadline = n.now() + n.l.w.between(electionTime, 2*electionTime) }

// others returns the other nodes that this one can call.
func (n *linkedVoter) others() []*linkedVoter {
	return slices.DeleteFunc(slices.Clone(n.all.nodes), func(o *linkedVoter) bool { return o == n || !n.l.connects(n.number, o.number) })
}

func (n *linkedVoter) isMajority(nodes int) bool { return 2*nodes > len(n.all.nodes) }

func (n *linkedVoter) serves() bool { return n.term != nil && n.applied >= n.term.first }

func (n *linkedVoter) write(acknowledged func()) {
	if n.now()-n.turnChecked < 2*turnInterval {
		n.log = append(n.log, n.current)
		n.term.waiting[len(n.log)] = acknowledged
	}
}

func (n *linkedVoter) relaysTo() int {
	if n.serves() || !quorum.Relays(n.now()-n.answered) {
		return -1
	}
	return n.answerer
}

func (n *linkedVoter) ready() bool {
	if n.term != nil {
		return n.serves()
	}
	following := n.leader >= 0 && quorum.Informed(n.now()-n.heard)
	return following && quorum.FollowerReady(n.all.members, strconv.Itoa(n.number), &n.lag, n.now()) == nil
}

func (n *linkedVoter) report() {
	for _, o := range n.others() {
		if o.reports[n.number] = n.now(); o.serves() {
			n.answerer, n.answered = o.number, n.now()
		}
	}
}

func (n *linkedVoter) checkTurn() {
	if n.l.hasBucket(n.number) {
		n.turnChecked, n.turnAsked = n.now(), 0
	} else if n.turnAsked == 0 {
		n.turnAsked = n.now()
	}
}

func (n *linkedVoter) tick() {
	if n.turnAsked != 0 { // requests are repeated
		n.checkTurn()
	}
	switch {
	case n.term != nil:
		if n.replicate(); n.term != nil {
			n.apply()
			n.makeWay()
		}
	case n.now() >= n.deadline:
		n.leader = -1
		if n.rest(); n.isMajority(n.preVotes()) {
			n.campaign(false)
		}
	}
}

func (n *linkedVoter) lacksNothingOf(o *linkedVoter) bool {
	last := func(v *linkedVoter) []int { return append(slices.Clone(v.log[max(len(v.log)-1, 0):]), len(v.log)) }
	return len(o.log) == 0 || (len(n.log) > 0 && slices.Compare(last(n), last(o)) >= 0)
}

func (n *linkedVoter) preVotes() int {
	votes := 1
	for _, o := range n.others() {
		if o.current > n.current+1 {
			n.current = o.current
			return 0
		}
		if (o.leader < 0 || o.leader == n.number) && n.lacksNothingOf(o) {
			votes++
		}
	}
	return votes
}

// campaign holds an election. For a transfer, nodes vote although they have a leader.
func (n *linkedVoter) campaign(transfer bool) {
	n.current++
	n.voted, n.leader = n.current, -1
	votes := 1
	for _, o := range n.others() {
		if (o.leader >= 0 && o.leader != n.number && !transfer) || o.current > n.current {
			continue
		}
		if o.current < n.current {
			o.follow(n.current, -1)
		}
		if o.voted < n.current && n.lacksNothingOf(o) {
			o.voted = n.current
			votes++
		}
	}
	if !n.isMajority(votes) {
		return
	}
	n.l.elected(n.number)
	n.log, n.leader = append(n.log, n.current), n.number
	n.term = &linkedTerm{
		began: n.now(), first: len(n.log), contact: slices.Repeat([]time.Duration{n.now()}, len(n.all.nodes)), waiting: map[int]func(){},
		added: int(n.all.stored), tail: journal.NewTail(n.all.policy, n.all.stored+1),
	}
}

func (n *linkedVoter) follow(term, leader int) {
	n.current, n.leader, n.term = term, leader, nil
	n.rest()
}

// replicate gives the log to the nodes that this leader can call, and steps down if they are too few for too long.
func (n *linkedVoter) replicate() {
	t, copies := n.term, 1
	for _, o := range n.others() {
		if o.current > n.current {
			n.follow(o.current, -1)
			return
		}
		same := min(len(o.log), len(n.log))
		for same > 0 && o.log[same-1] != n.log[same-1] {
			same--
		}
		o.follow(n.current, n.number)
		visible := quorum.Visible(uint64(t.committed), uint64(n.applied))
		o.lag.Offered(n.now(), uint64(same), visible, uint64(o.applied))
		o.log, o.applied, o.heard = append(o.log[:same], n.log[same:]...), max(o.applied, int(visible)), n.now()
		t.contact[o.number] = n.now()
		copies++
	}
	if n.isMajority(copies) {
		t.committed = len(n.log)
	}
	t.contact[n.number] = n.now()
	lately := slices.DeleteFunc(slices.Clone(t.contact), func(at time.Duration) bool { return n.now()-at > electionTime })
	if !n.isMajority(len(lately)) {
		n.follow(n.current, -1)
	}
}

// apply writes the journal, and applies the entries that need not wait for it. Those of earlier terms never wait.
func (n *linkedVoter) apply() {
	t := n.term
	if t.committed < t.first {
		return
	}
	for n.applied = max(n.applied, t.first-1); t.added < t.committed; t.added++ {
		t.tail.Add(n.now(), journal.Entry{Index: uint64(t.added + 1), Term: uint64(n.log[t.added])})
	}
	if t.tail.Next() <= uint64(t.first) { // the term's first entry waits under any policy
		t.tail.Hurry()
	}
	if at, some := t.tail.Due(); some && at <= n.now() && n.l.hasBucket(n.number) && !n.l.refuses {
		part := t.tail.Part()
		if err := t.tail.Stored(part); err != nil {
			n.l.w.violated("%s can't continue the journal: %v", n.l.name(n.number), err)
		}
		n.all.stored = max(n.all.stored, part.Last)
	}
	for ; n.applied < t.added && t.tail.Next() > uint64(t.first) && !t.tail.Behind(n.now()); n.applied++ {
		if acknowledged := t.waiting[n.applied+1]; acknowledged != nil {
			acknowledged()
		}
	}
}

// makeWay does what the method of raft.Node does.
func (n *linkedVoter) makeWay() {
	t := n.term
	waited := t.tail.Age(n.now())
	if n.turnAsked != 0 {
		waited = max(waited, n.now()-n.turnAsked)
	}
	if !n.serves() {
		waited = n.now() - t.began
	}
	if n.now() < t.compareAt || !t.handover.Due(waited, n.links().Reached) {
		return
	}
	t.compareAt = n.now() + quorum.CompareInterval
	theirs := map[string]quorum.Links{}
	for _, o := range n.others() {
		theirs[strconv.Itoa(o.number)] = o.links()
	}
	next := t.handover.Compare(n.links(), theirs)
	n.l.w.after(quorum.CompareInterval-linkTick, "the test of a broken link ends", func() {
		for _, o := range n.others() {
			if n.term == t && strconv.Itoa(o.number) == next {
				n.l.w.logf("%s hands over to %s", n.l.name(n.number), n.l.name(o.number))
				n.l.w.saw(fmt.Sprintf("handed over, with the bucket %t", n.l.hasBucket(n.number)))
				n.replicate()
				o.campaign(true)
			}
		}
	})
}

func (n *linkedVoter) links() quorum.Links {
	heard := 0
	for _, at := range n.reports {
		if at > 0 && n.now()-at < reportLife {
			heard++
		}
	}
	voters := len(n.all.nodes)
	return quorum.Links{
		Bucket: n.l.hasBucket(n.number), Reaches: quorum.WithMajority(len(n.others()), voters), Reached: quorum.WithMajority(heard, voters),
	}
}
