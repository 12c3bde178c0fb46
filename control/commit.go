package control

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/registry"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// maxKeptRows limits the rows in the stored answers of one session in one share. It allows 64 commits of the largest size. Agents have only
// a few commits in flight.
const maxKeptRows = 64 * segment.MaxRows

// commit handles a commit of an agent. The state stores each answer until the agent acknowledges it, in case the commit is resent. The
// order of the steps matters:
//
//  1. Drop the stored answers that the commit's field Acked acknowledges, whatever the later steps decide.
//  2. If the commit's sequence is not above the last sequence, repeat the stored answer, or answer Gone if there is none. This comes
//     before the check of the session: otherwise a batch that was placed could get an error.
//  3. Refuse a commit of an ended session.
//  4. Refuse a caller that may not write, an invalid manifest or secret, and an unknown share. Only a broken or hostile agent sends
//     these, so the sequence is not used up.
//  5. Answer OutOfOrder unless the field After is the last sequence and the field Abandoned lists every sequence in between. Also answer
//     OutOfOrder if too many answers are stored: the agent sends the commit again later, and acknowledges more of them.
//  6. Place or refuse each row. A row whose topic the group may not write gets TopicAuthorizationFailed, which is final (I11). The session
//     continues with other topics and shares.
//
// An empty commit whose sequence equals its field After only acknowledges answers. Such a commit is never stored.
func (s *State) commit(c *controlpb.CommitRequest) (segment.Reply, []segment.Event) {
	reply := segment.Reply{Session: c.GetSession(), Share: c.GetShare(), Sequence: c.GetSequence()}
	m, err := parseCommit(c, s.limits.MaxLosers, s.rows)
	if m.Rows != nil {
		s.rows = m.Rows
	}
	empty := err == nil && len(m.Rows) == 0
	ackOnly := empty && c.GetSequence() == c.GetAfter()

	x, known := s.sessions.byID.Get(c.GetSession())
	if !known {
		reply.Outcome = s.sessions.outcomeOfUnknown(c.GetSession(), ackOnly)
		return reply, nil
	}
	x, at := s.sessions.acknowledge(x, c, s.gen)
	var l shareCommits
	if at >= 0 {
		l = x.commits[at]
	}
	reply.Last = l.last
	switch {
	case ackOnly && c.GetSequence() <= l.last:
		reply.Outcome = segment.Answered
		return reply, nil
	case c.GetSequence() <= l.last:
		reply.Outcome = segment.Gone
		if answers, ok := l.answer(c.GetSequence()); ok {
			reply.Outcome, reply.Answers = segment.Answered, answers
		}
		return reply, nil
	case x.ended:
		reply.Outcome = segment.SessionEnded
		return reply, nil
	}
	sh, exists := s.access.Share(c.GetShare())
	mine, commits := s.writer(x)
	notes, wellNoted := registry.ParseNotes(c.GetSchemas(), len(m.Rows))
	spans, wellSpanned := spansByRow(c.GetSpans(), m.Rows)
	mirrored := mirrorRows{spans: spans, only: !commits && s.access.Copier(new(s.callerOf(x)))}
	commits, wellNoted = commits || mirrored.only, wellNoted && wellSpanned
	secret, secretFits := s.takesSecret(c.GetShare(), c.GetSecret())
	switch {
	case !exists, err != nil, !commits, !wellNoted, !secretFits:
		reply.Outcome = segment.Unauthorized
		return reply, nil
	case !follows(c, l.last), len(l.answers) >= s.limits.MaxUnanswered, l.rows+len(m.Rows) > maxKeptRows, !s.roomForAnswers(x.group, len(m.Rows)):
		reply.Outcome = segment.OutOfOrder
		return reply, nil
	}
	var events []segment.Event
	if !empty {
		pl := placement{state: s, commit: c, session: x, binding: mine, incarnation: s.limits.Meta.Incarnation, share: sh.NameID, group: x.group, size: m.Size}
		pl.mirrored, pl.secret = mirrored, secret
		pl.useBudgets()
		if notes != nil && s.rules >= base.SchemaRules {
			pl.notes, pl.schemas = notes, s.SchemasFor(s.schemaCallerOf(x), "", unpaced)
		}
		reply.Answers = pl.place(m.Rows)
		events = pl.events
	}
	s.sessions.commitsOf(x, sh.NameID, s.gen).store(c.GetSequence(), reply.Answers)
	s.budgets.usageOf(x.group).answers += int64(len(reply.Answers))
	reply.Outcome, reply.Last = segment.Answered, c.GetSequence()
	return reply, events
}

// parseCommit validates a commit's manifest, its nonce and the nonces of hedged uploads that lost. The result reuses the memory of rows.
func parseCommit(c *controlpb.CommitRequest, maxLosers int, rows []segment.Row) (segment.Manifest, error) {
	if len(c.GetManifest()) == 0 {
		return segment.Manifest{}, nil
	}
	m, err := segment.ParseManifestInto(rows, c.GetManifest())
	if err != nil {
		return segment.Manifest{}, err
	}
	if len(m.Rows) == 0 {
		return m, nil
	}
	if err := segment.DecodeOrder(m.Rows, c.GetOrder()); err != nil {
		return segment.Manifest{}, err
	}
	if len(c.GetNonce()) != len(segment.Nonce{}) || len(c.GetLosers()) > maxLosers {
		return segment.Manifest{}, segment.ErrManifest
	}
	for _, loser := range c.GetLosers() {
		if len(loser) != len(segment.Nonce{}) || bytes.Equal(loser, c.GetNonce()) {
			return segment.Manifest{}, segment.ErrManifest
		}
	}
	return m, nil
}

// outcomeOfUnknown answers a commit of a session that the state does not know. If the session's number has been issued, the session existed
// and the commit may have been placed. The outcome is then Gone (result unknown), because SessionEnded would mean that nothing was placed.
// An empty commit that only acknowledges earlier answers always gets SessionEnded.
func (st *sessionTable) outcomeOfUnknown(id uint64, ackOnly bool) segment.Outcome {
	if id == 0 || id >= st.next || ackOnly {
		return segment.SessionEnded
	}
	return segment.Gone
}

// acknowledge drops the stored answers to earlier commits that the agent says it has received. It returns the session, which may be a new
// copy, and the index of the commit's share in session.commits. The index is -1 if the session has no commits in that share.
func (st *sessionTable) acknowledge(x *session, c *controlpb.CommitRequest, gen uint64) (*session, int) {
	nameID, ok := st.names.IDs[c.GetShare()]
	if !ok {
		return x, -1
	}
	at, ok := x.find(nameID)
	if !ok {
		return x, -1
	}
	if c.GetAcked() > x.commits[at].acked {
		x = st.mut(x, gen)
		before := x.commits[at].rows
		x.commits[at].trim(c.GetAcked())
		st.budgets.usageOf(x.group).answers -= int64(before - x.commits[at].rows)
	}
	return x, at
}

// find returns the index of a share in session.commits, or the index at which to insert the share.
func (x *session) find(share uint16) (int, bool) {
	return slices.BinarySearchFunc(x.commits, share, func(l shareCommits, nameID uint16) int { return cmp.Compare(l.share, nameID) })
}

// shareCommits tracks the commits of one session in one share. It has the last sequence, and the answers to repeat if a commit is resent.
type shareCommits struct {
	share   uint16 // the share's number in base.Names
	last    uint64 // the last sequence committed or abandoned
	acked   uint64 // the agent has received the answers to its commits up to this sequence, so they are no longer stored
	rows    int    // total number of rows in the stored answers
	answers []storedAnswer
}

// storedAnswer is the answer to one sequence. It is kept until the agent acknowledges it, and never
// changes.
type storedAnswer struct {
	sequence uint64
	answers  []segment.Answer
}

// trim drops the stored answers to commits up to the given sequence, because the agent has received them.
func (l *shareCommits) trim(acked uint64) {
	l.acked = max(l.acked, min(acked, l.last))
	for len(l.answers) > 0 && l.answers[0].sequence <= l.acked {
		l.rows -= len(l.answers[0].answers)
		l.answers[0] = storedAnswer{}
		l.answers = l.answers[1:]
	}
}

func (l *shareCommits) answer(sequence uint64) ([]segment.Answer, bool) {
	i, ok := slices.BinarySearchFunc(l.answers, sequence, func(k storedAnswer, q uint64) int { return cmp.Compare(k.sequence, q) })
	if !ok {
		return nil, false
	}
	return l.answers[i].answers, true
}

// writer returns the binding of a session and whether the session may commit: its agent must have the
// produce role, and its binding and group must still allow that role.
func (s *State) writer(x *session) (*access.Binding, bool) {
	who := s.callerOf(x)
	return s.access.Writer(&who)
}

func (s *State) callerOf(x *session) access.Caller {
	return access.Caller{Session: x.id, Agent: x.agent, Binding: x.binding, Group: s.names.ByID[x.group], Roles: x.roles, Open: x.binding == ""}
}

// follows reports whether a commit is next in order. Its field After must equal last, and it must list every sequence between last and its
// own sequence as abandoned.
func follows(c *controlpb.CommitRequest, last uint64) bool {
	if c.GetAfter() != last || c.GetSequence() <= last {
		return false
	}
	if uint64(len(c.GetAbandoned())) != c.GetSequence()-last-1 {
		return false
	}
	for i, q := range c.GetAbandoned() {
		if q != last+1+uint64(i) {
			return false
		}
	}
	return true
}

// roomForAnswers reports whether the state has room to remember the results of a commit's rows, in case the commit is resent. For all
// sessions of a group together, it remembers at most as many rows as MaxUnanswered commits of the largest size have.
func (s *State) roomForAnswers(group uint16, rows int) bool {
	return s.rules < base.BudgetRules || s.budgets.usageOf(group).answers+int64(rows) <= int64(s.limits.MaxUnanswered)*segment.MaxRows
}

// commitsOf returns a session's shareCommits for a share, so that the caller can change it. It creates the shareCommits if necessary.
func (st *sessionTable) commitsOf(x *session, share uint16, gen uint64) *shareCommits {
	x = st.mut(x, gen)
	at, ok := x.find(share)
	if !ok {
		x.commits = slices.Insert(x.commits, at, shareCommits{share: share})
	}
	return &x.commits[at]
}

// store keeps the answers to a commit, and makes the commit's sequence the last sequence.
func (l *shareCommits) store(sequence uint64, answers []segment.Answer) {
	l.last = sequence
	l.rows += len(answers)
	l.answers = append(l.answers, storedAnswer{sequence: sequence, answers: answers})
}
