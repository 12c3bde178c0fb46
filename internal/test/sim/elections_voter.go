package sim

import (
	"fmt"
	"slices"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/quorum"
	"github.com/isthmusdata/isthmus/control/statetime"
)

// voter is a control node. It handles its log as raft does, and its directory as control/raft does.
type voter struct {
	e      *election
	number int
	skew   time.Duration // of its wall clock
	disk   *voterDisk
	at     string            // its address
	peers  map[string]string // its --peers: addresses by node

	up      bool
	life    int // incremented on every start
	joining bool
	leads   bool   // and has applied the first entry of its term
	leader  string // that it follows; empty: none
	heard   time.Duration
	timeout time.Duration
	votes   int
	applied int
	commit  int
	state   *state.State
	clock   *statetime.Clock
	match   map[string]int // on a leader: how far each member's log is known to match
	next    map[string]int
	answers map[int]func(at, term int)
	known   map[string]quorum.Length // the greatest length that each member has reported to this process
	places  *quorum.Places

	witnesses *quorum.Witnesses // nil unless it has restarted as a member
}

// voterDisk is the state that survives a restart.
type voterDisk struct {
	id     string // as a member; empty if it has to join
	term   int
	voted  string
	log    []voterEntry
	turn   int
	file   int // identifies these files
	seen   int // the files of the last process
	ended  bool
	needed int // see quorum.Majority

	removed             uint64 // entries, from the end of the log
	marked              bool   // see quorum.Directory
	rolledBack, noticed bool   // known only to the checks and the faults
}

type voterEntry struct {
	term    int
	command []byte
	members []quorum.Member // nil: no change
}

func (d *voterDisk) copy() *voterDisk {
	c := *d
	c.log, c.rolledBack, c.noticed = slices.Clone(d.log), true, false
	return &c
}

func (d *voterDisk) length() quorum.Length { return quorum.LengthOf(uint64(len(d.log)), d.removed) }

func (d *voterDisk) members() []quorum.Member {
	for i := len(d.log) - 1; i >= 0; i-- {
		if d.log[i].members != nil {
			return d.log[i].members
		}
	}
	return nil
}

func (d *voterDisk) votes() bool {
	return slices.ContainsFunc(d.members(), func(m quorum.Member) bool { return m.ID == d.id && m.Voter })
}

func (n *voter) restart() {
	if !n.up {
		n.start()
	}
}

func (n *voter) stop() {
	n.up, n.leads = false, false
	n.life++
}

// start starts a process. A node with an older copy of its directory joins again.
func (n *voter) start() {
	e, w, d := n.e, n.e.w, n.disk
	n.up, n.leads, n.joining, n.leader, n.heard, n.applied, n.commit = true, false, false, "", 0, -1, -1
	n.life++
	n.known, n.answers, n.match, n.next = map[string]quorum.Length{}, nil, nil, nil
	n.places, n.witnesses = quorum.NewPlaces(n.peers), nil
	n.state = state.NewState(e.limits())
	n.clock = statetime.New(func() time.Duration { return w.now }, func() time.Time { return time.UnixMilli(w.unix()).Add(n.skew) })
	n.tick(n.life)
	if d.id == "" {
		n.join()
		return
	}
	about := n.directory()
	if !about.Older() {
		n.takeTurn() // so that no earlier copy can start under this id
		about.Remembered = n.remembered()
	}
	if about.Older() {
		n.foundOlder("older copy found", about)
		n.join()
		return
	}
	if slices.ContainsFunc(about.Remembered, func(l quorum.Length) bool { return l.Last > about.Log.Last }) {
		w.saw("start with a shortened log")
	}
	n.witnesses = &quorum.Witnesses{}
	n.enter()
}

// remembered returns the answers of the nodes that this member can reach.
func (n *voter) remembered() (lengths []quorum.Length) {
	for _, m := range n.disk.members() {
		for _, address := range n.places.Of(m.ID, m.Address) {
			if other := n.e.at(address); other != nil && other != n && !n.e.away[[2]int{n.number, other.number}] {
				lengths = append(lengths, other.answerTo(n.disk))
			}
		}
	}
	return lengths
}

// answerTo returns the length that this node remembers of a disk.
func (n *voter) answerTo(d *voterDisk) quorum.Length {
	l := n.known[d.id]
	if n.e.mixed == answersOfEarlierVersion && d.rolledBack {
		l.Written = 0
	}
	return l
}

// foundOlder checks that only an older copy is taken for one. With any other disk, the cluster would lose a vote that it may need.
func (n *voter) foundOlder(event string, about quorum.Directory) {
	n.e.w.saw(event)
	n.disk.marked, n.disk.noticed = n.disk.marked || about.Proved(), true
	if !n.disk.rolledBack {
		n.e.w.violated("liveness: %s takes its intact disk for an older copy", n.disk.id)
	}
}

// directory returns what the node's disk and the bucket say about the disk's age.
func (n *voter) directory() quorum.Directory {
	d := n.disk
	return quorum.Directory{
		Copied: d.seen != 0 && d.seen != d.file && !d.ended, Superseded: d.turn < n.e.turns[d.id],
		Marked: d.marked, Log: d.length(),
	}
}

func (n *voter) mayElectWith(member string) bool {
	return n.witnesses == nil || n.witnesses.MayElectWith(member)
}

func (n *voter) takeTurn() {
	n.e.turns[n.disk.id]++
	n.disk.turn = n.e.turns[n.disk.id]
}

func (n *voter) enter() {
	n.disk.seen, n.disk.ended = n.disk.file, false
	n.heard = n.e.w.now
	n.places.Say(n.disk.id, n.peers[n.name()])
	n.rest()
}

func (n *voter) name() string { return fmt.Sprintf("n%d", n.number) }

// ask sends a message to a member at its current address.
func (n *voter) ask(m quorum.Member, arrive func(other *voter)) {
	places, sent := n.places, false
	for _, address := range places.Of(m.ID, m.Address) {
		there := n.e.at(address)
		if there == nil {
			continue
		}
		n.e.send(n, there, func() {
			if sent || there.joining || !quorum.Proves(m.ID, there.disk.id) {
				return
			}
			sent = true
			places.Prove(m.ID, address)
			arrive(there)
		})
	}
}

func (n *voter) rest() { n.timeout = n.e.w.between(electionTime, 2*electionTime) }

// join retries at the leader until it is admitted with an empty log. As with a call that has timed out, a late answer doesn't arrive.
func (n *voter) join() {
	e, w := n.e, n.e.w
	n.joining = true
	life, timedOut := n.life, false
	for _, leader := range e.nodes {
		if leader != n && leader.up {
			e.send(n, leader, func() {
				leader.admit(n.name(), n.at, func(id string) {
					e.send(leader, n, func() {
						if n.joining && n.life == life && !timedOut {
							n.joining = false
							n.disk = &voterDisk{id: id, file: n.disk.file}
							n.takeTurn()
							n.enter()
						}
					})
				})
			})
		}
	}
	w.after(500*time.Millisecond, "ask again", func() {
		timedOut = true
		if n.life == life && n.joining {
			n.join()
		}
	})
}

// admit adds the node, replacing its previous membership.
func (n *voter) admit(node, address string, done func(id string)) {
	if n.state == nil || !n.serving() || n.changing() {
		return
	}
	all := slices.Clone(n.disk.members())
	former := quorum.Former(all, node)
	next := slices.DeleteFunc(slices.Clone(all), func(m quorum.Member) bool { return slices.Contains(former, m.ID) })
	id := quorum.MemberID(node, fmt.Sprint(len(n.disk.log)))
	moved := quorum.Occupant(next, "", address)
	for i := range next {
		if next[i].ID == moved {
			next[i].Address = quorum.Nowhere(moved)
		}
	}
	joined := append(slices.Clone(next), quorum.Member{ID: id, Address: address})
	if len(former) > 0 || moved != "" { // one change at a time
		n.reconfigure(next, func() { n.reconfigure(joined, func() { done(id) }) })
		return
	}
	n.reconfigure(joined, func() { done(id) })
}

// changing reports whether a membership change is not applied yet.
func (n *voter) changing() bool {
	for i := n.applied + 1; i < len(n.disk.log); i++ {
		if n.disk.log[i].members != nil {
			return true
		}
	}
	return false
}

func (n *voter) reconfigure(members []quorum.Member, done func()) {
	if n.match == nil || !n.up {
		return
	}
	for _, m := range members {
		if quorum.Occupant(members, m.ID, m.Address) != "" {
			n.e.w.violated("raft refuses a configuration in which two members have the address %s", m.Address)
		}
	}
	n.append(voterEntry{term: n.disk.term, members: members}, func(int, int) { done() })
}

// promote turns members that have caught up into voters.
func (n *voter) promote() {
	if n.match == nil || n.applied < 0 || n.changing() || n.disk.log[len(n.disk.log)-1].term != n.disk.term {
		return
	}
	all := slices.Clone(n.disk.members())
	if id, address := n.places.Correct(all, n.disk.id); id != "" {
		n.e.w.saw("address corrected")
		for i := range all {
			if all[i].ID == id {
				all[i].Address = address
			}
		}
		n.reconfigure(all, func() {})
		return
	}
	for i := range all {
		all[i].CaughtUp = n.match[all[i].ID]+2 >= len(n.disk.log)-1
	}
	ready := quorum.NewVoters(all, n.disk.needed > 0)
	if len(ready) == 0 {
		return
	}
	for i := range all {
		all[i].CaughtUp = false
		if all[i].ID == ready[0] { // one change at a time, and the next one follows soon
			all[i].Voter = true
		}
	}
	n.reconfigure(all, func() {})
}

// serving reports whether the node answers clients, which it does not until a new cluster has a majority.
func (n *voter) serving() bool {
	if n.match == nil || n.applied < 0 || n.disk.log[n.applied].term != n.disk.term {
		return false
	}
	return true
}

func (n *voter) tick(life int) {
	w := n.e.w
	w.after(heartbeat, "tick", func() {
		if n.life != life {
			return
		}
		switch {
		case n.joining:
		case n.match != nil:
			n.apply()
			n.promote()
			n.replicate()
			n.tellOthers()
			n.leads = n.serving() && n.enough()
		case n.disk.votes() && w.now-n.heard > n.timeout:
			n.campaign()
		default:
			n.tellOthers()
		}
		n.tick(life)
	})
}

// enough ends a new cluster's wait for a majority.
func (n *voter) enough() bool {
	voters := 0
	for _, m := range n.disk.members() {
		if m.Voter {
			voters++
		}
	}
	if voters >= n.disk.needed {
		n.disk.needed = 0
	}
	return n.disk.needed == 0
}

func (n *voter) tellOthers() {
	id, length, address, proved := n.disk.id, n.disk.length(), n.peers[n.name()], n.places.Proved()
	witnesses := n.witnesses
	if witnesses != nil {
		witnesses.Reach(length)
	}
	for _, m := range n.disk.members() {
		if m.ID != id && n.e.w.rng.IntN(4) == 0 {
			n.ask(m, func(other *voter) {
				other.known[id] = other.known[id].Then(length)
				other.places.Say(id, address)
				other.places.Tell(id, proved)
				if remembered := other.answerTo(n.disk); witnesses != nil {
					n.e.send(other, n, func() { n.remembers(witnesses, other.name(), remembered) })
				}
			})
		}
	}
}

// remembers handles the answer to a report. A proven older copy exits, which may take a while, and is started again.
func (n *voter) remembers(witnesses *quorum.Witnesses, node string, remembered quorum.Length) {
	if n.witnesses != witnesses {
		return // the report was that of an earlier process
	}
	if about, life := witnesses.Answer(node, remembered), n.life; about.Older() {
		n.foundOlder("older copy found late", about)
		n.e.w.after(n.e.w.between(0, 3*time.Second), "exit", func() {
			if n.life == life && about.Proved() {
				n.e.kill(n)
			}
		})
	}
}

func (n *voter) stepDown(term int) {
	if term > n.disk.term {
		n.disk.term, n.disk.voted = term, ""
	}
	if n.match != nil {
		n.e.w.saw("leader deposed")
	}
	n.match, n.next, n.leads, n.answers = nil, nil, false, nil
	n.apply() // what has waited for the journal
}

func (n *voter) lastTerm() int {
	if len(n.disk.log) == 0 {
		return 0
	}
	return n.disk.log[len(n.disk.log)-1].term
}

// campaign asks for votes.
func (n *voter) campaign() {
	e, d := n.e, n.disk
	n.leader, n.heard = "", e.w.now
	n.rest()
	d.term++
	d.voted = d.id
	n.votes = 1
	term, last, lastTerm := d.term, len(d.log), n.lastTerm()
	for _, m := range d.members() {
		if m.Voter && m.ID != d.id && n.mayElectWith(m.ID) {
			n.ask(m, func(other *voter) {
				if other.vote(term, d.id, last, lastTerm) {
					e.send(other, n, func() {
						if n.disk.term == term && n.match == nil {
							n.votes++
							n.win()
						}
					})
				}
			})
		}
	}
	n.win()
}

func (n *voter) vote(term int, candidate string, last, lastTerm int) bool {
	d := n.disk
	if n.joining || !n.mayElectWith(candidate) || term < d.term || (n.leader != "" && n.leader != candidate && n.e.w.now-n.heard < electionTime) {
		return false
	}
	if term > d.term {
		n.stepDown(term)
	}
	if (d.voted != "" && d.voted != candidate) || lastTerm < n.lastTerm() || (lastTerm == n.lastTerm() && last < len(d.log)) {
		return false
	}
	d.voted, n.heard = candidate, n.e.w.now
	return true
}

func (n *voter) win() {
	d := n.disk
	voters := 0
	for _, m := range d.members() {
		if m.Voter {
			voters++
		}
	}
	if 2*n.votes <= voters {
		return
	}
	n.e.w.logf("%s leads in term %d", d.id, d.term)
	n.e.w.saw("election")
	n.match, n.next, n.answers, n.leader = map[string]int{}, map[string]int{}, map[int]func(int, int){}, d.id
	for _, m := range d.members() {
		n.next[m.ID] = len(d.log)
	}
	wall := n.e.w.unix() + n.skew.Milliseconds()
	start, frozen, _ := statetime.Judge(n.state.Time(), wall, time.Minute, func() (time.Time, error) { return time.UnixMilli(n.e.w.unix()), nil })
	n.clock.Set(start)
	n.submit(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: uint64(d.term), Frozen: frozen, Limits: n.limits(), Rules: state.Rules, Node: d.id}}}, nil)
	n.submit(&controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: shareTopics[0].share, Bucket: "mem://"}}}}, nil)
}

func (n *voter) limits() *controlpb.StateLimits {
	l := n.state.Limits()
	return l.Proto()
}

// propose proposes a client's command. done is called when this node applies it.
func (n *voter) propose(c *controlpb.Command, done func(at, term int)) {
	if n.leads {
		n.submit(c, done)
	}
}

func (n *voter) submit(c *controlpb.Command, done func(at, term int)) {
	c.Time = n.clock.Now()
	n.append(voterEntry{term: n.disk.term, command: encode(c)}, done)
}

func (n *voter) append(entry voterEntry, done func(at, term int)) {
	n.disk.log = append(n.disk.log, entry)
	if done != nil {
		n.answers[len(n.disk.log)-1] = done
	}
	n.replicate()
	n.advance()
}

// replicate sends each member what it lacks.
func (n *voter) replicate() {
	d := n.disk
	commit := int(quorum.Visible(uint64(n.commit+1), uint64(n.applied+1))) - 1
	for _, m := range d.members() {
		if m.ID == d.id {
			continue
		}
		from := min(n.next[m.ID], len(d.log))
		before := 0
		if from > 0 {
			before = d.log[from-1].term
		}
		entries, term, id := slices.Clone(d.log[from:]), d.term, m.ID
		n.ask(m, func(other *voter) {
			ok, last := other.receive(term, d.id, from, before, entries, commit)
			answered := other.disk.term
			n.e.send(other, n, func() { n.acknowledged(id, term, answered, ok, from+len(entries)-1, last) })
		})
	}
}

// receive handles the leader's entries on a member, and returns its response.
func (n *voter) receive(term int, leader string, from, before int, entries []voterEntry, commit int) (ok bool, last int) {
	d := n.disk
	if term < d.term {
		return false, len(d.log)
	}
	if term > d.term || n.match != nil {
		n.stepDown(term)
	}
	n.leader, n.heard = leader, n.e.w.now
	n.rest()
	if from > len(d.log) || (from > 0 && d.log[from-1].term != before) {
		return false, min(from-1, len(d.log))
	}
	for i, e := range entries {
		if at := from + i; at < len(d.log) && d.log[at].term != e.term {
			n.e.w.saw("log truncated")
			n.e.afterTruncation(n, len(d.log))
			d.log, d.removed = slices.Clone(d.log[:at]), d.removed+uint64(len(d.log)-at)
		}
		if from+i == len(d.log) {
			d.log = append(d.log, e)
		}
	}
	n.commit = max(n.commit, min(commit, from+len(entries)-1))
	n.apply()
	return true, len(d.log)
}

func (n *voter) acknowledged(id string, term, answered int, ok bool, through, last int) {
	if n.match == nil || n.disk.term != term {
		return
	}
	switch {
	case answered > term:
		n.stepDown(answered)
	case ok:
		n.match[id] = max(n.match[id], through)
		n.next[id] = n.match[id] + 1
		n.advance()
	default:
		n.next[id] = max(min(last, n.next[id]-1), 0)
	}
}

// advance finds the last entry of this term that a majority has.
func (n *voter) advance() {
	d := n.disk
	var have []int
	for _, m := range d.members() {
		switch {
		case !m.Voter:
		case m.ID == d.id:
			have = append(have, len(d.log)-1)
		default:
			have = append(have, n.match[m.ID])
		}
	}
	slices.Sort(have)
	if at := have[(len(have)-1)/2]; at > n.commit && d.log[at].term == d.term {
		n.commit = at
		n.apply()
	}
}

// apply applies committed entries, unless this node leads and waits for the journal.
func (n *voter) apply() {
	for n.applied < n.commit && (n.e.w.now >= n.e.stalled || !n.serving()) {
		n.applied++
		n.e.shown = max(n.e.shown, n.applied)
		entry := n.disk.log[n.applied]
		if entry.command != nil {
			n.state.Apply(decode(entry.command))
		}
		if done := n.answers[n.applied]; done != nil && n.match != nil {
			delete(n.answers, n.applied)
			done(n.applied, entry.term)
		}
	}
}

// confirm calls done when a majority has confirmed, after this call, that it still follows.
func (n *voter) confirm(done func()) {
	if !n.leads {
		return
	}
	term, agree, voters := n.disk.term, 0, 0
	agreed := func() {
		if agree++; agree == voters/2+1 && n.match != nil && n.disk.term == term {
			done()
		}
	}
	members := n.disk.members()
	for _, m := range members {
		if m.Voter {
			voters++
		}
	}
	for _, m := range members {
		if m.Voter && m.ID != n.disk.id {
			n.ask(m, func(other *voter) {
				if other.disk.term <= term {
					n.e.send(other, n, agreed)
				}
			})
		}
	}
	agreed()
}

// whenReached calls do when this follower has everything up to an entry.
func (n *voter) whenReached(confirmed, life int, do func()) {
	switch {
	case n.life != life || (n.applied < 0 && confirmed > 0 && n.joining):
	case quorum.Reached(uint64(n.applied+1), uint64(confirmed+1)):
		do()
	default:
		n.e.w.after(time.Millisecond, "wait for entries", func() { n.whenReached(confirmed, life, do) })
	}
}
