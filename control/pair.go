package control

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// pairLevel is the feature level of agents that follow a share to its second bucket.
const pairLevel = 6

// CheckPair returns why the state would refuse to create or change the pair.
func (s *State) CheckPair(in *controlpb.Pair) base.Status {
	if s.rules < base.PairRules {
		return base.Refuse(kafka.UnsupportedVersion, "a standby %s", base.NeedsUpgrade)
	}
	if older := s.sessions.describe(func(x *session) bool { return x.level < pairLevel }); older != "" {
		return base.Refuse(kafka.UnsupportedVersion, "agents before version 0.7 can't follow the cluster to a standby, so upgrade them first: %s", older)
	}
	_, why := s.PlanPair(in)
	return why
}

func (s *State) changePair(c *controlpb.PairCommand, by *controlpb.Author) base.Status {
	switch change := c.GetChange().(type) {
	case *controlpb.PairCommand_Put:
		if why := s.CheckPair(change.Put); why.Code != 0 {
			return why
		}
		return s.access.PutPair(change.Put, by.GetIdentity())
	case *controlpb.PairCommand_Remove:
		s.access.RemovePair(by.GetIdentity())
	case *controlpb.PairCommand_Progress:
		s.access.NoteCopy(change.Progress)
	default:
		return base.Refuse(kafka.InvalidRequest, "the command changes nothing about the standby")
	}
	return base.Status{}
}

// SwapBuckets makes the standby's bucket the active one, for the cluster and each share. A restore calls it once, before it saves a state
// that has a pair. failover is nil for a switch.
func (s *State) SwapBuckets(failover *controlpb.Failover) {
	if failover != nil {
		s.noteFork()
	}
	s.access.SwapBuckets(failover)
	// A copy may lack the newest owner markers, without which nothing is deleted in either bucket. A sweep stores them.
	var unmarked []string
	for name := range s.EachShare {
		if sh, _ := s.access.Share(name); failover != nil || !sh.Marked {
			unmarked = append(unmarked, name)
		}
	}
	for _, name := range unmarked {
		s.access.NoteTask(name, false, 0)
	}
	s.moveTables(func(string) bool { return true })
	s.sweepTablesAgain()
}

// sweepTablesAgain makes workers find the files of tables that the copy had yet to delete. Only they can tell those from the ones that they
// are writing. An erasure that has swept only the other bucket goes back to that step.
func (s *State) sweepTablesAgain() {
	for _, t := range s.tables.byNumber.Values() {
		t = proto.CloneOf(t)
		t.Swept = 0
		s.tables.put(t)
	}
	for _, e := range s.erasures.byNumber.Values() {
		if e.GetEnded() != 0 && !s.awaitsStandby(e) {
			continue
		}
		for _, c := range slices.Collect(s.erasures.copiesOf(e.GetNumber())) {
			// An erasure that runs again would purge a deleted mirror, which may have records of its own. Its table is swept when it is restored.
			id := topic.ID(c.GetTopicId())
			_, deleted := s.deleted.byID.Get(deletedKey(id))
			if c.GetAbandoned() || (deleted && c.GetSourceId() != nil && s.tables.of(id) != nil) || (c.GetTable() == nil && len(s.droppedTables(c)) == 0) {
				continue
			}
			s.erasures.setEnd(e, 0, 0)
			s.erasures.changeCopy(e.GetNumber(), id, func(c *controlpb.ErasedCopy) {
				c.Table = cmp.Or(c.GetTable(), &controlpb.ErasedTable{})
				c.Table.Swept, c.Table.Deleted, c.Due = 0, 0, s.clock.StateTime+soonestLook
			})
		}
	}
}

// awaitsStandby reports whether an erasure has ended here, but is not known to have at the standby.
func (s *State) awaitsStandby(e *controlpb.Erasure) bool {
	return s.Pair() != nil && e.GetEnded() > s.Pair().GetErasedUntil()
}

// EndsErasures reports whether some erasure would be done if the standby had made all deletions up to a state time.
func (s *State) EndsErasures(until int64) bool {
	return slices.ContainsFunc(s.erasures.byNumber.Values(), func(e *controlpb.Erasure) bool { return s.awaitsStandby(e) && e.GetEnded() <= until })
}

// givingVerbs begin the events of changes of access that a failover can undo without giving anybody more.
var givingVerbs = []string{
	access.PairPrefix, "put share ", "put the role ", "put a join token ", "open the role ", "resume ", "restore ", "undo the revocation ",
}

// OnlyGives reports whether a failover can undo the change of access with an audit text without giving anybody more.
func OnlyGives(text string) bool {
	return slices.ContainsFunc(givingVerbs, func(verb string) bool { return strings.HasPrefix(text, verb) })
}

// TookAway reports whether somebody may have taken access or records away after an audit event, with a command that began at a state time.
// A command that has changed nothing may repeat an earlier one, so then the earlier ones count.
func (s *State) TookAway(identity string, after uint64, since int64, visited func(int)) bool {
	const page = 256
	changed := false
	for before := s.LastAuditEvent() + 1; ; {
		events := s.AuditEvents(after, before, true, page)
		for _, e := range slices.Backward(events) {
			switch earlier := e.GetTime() < since; {
			case earlier && changed && e.GetKind() == access.AuditChange: // counted events get their numbers late
				return false
			case e.GetIdentity() != identity || (earlier && changed):
			case MayTakeAway(e) && !OnlyGives(e.GetDetail()):
				return true
			case !earlier && access.IsArchived(e.GetKind()) && e.GetKind() != access.AuditLogin:
				changed = true
			}
		}
		if visited(len(events)); len(events) < page {
			return false
		}
		before = events[0].GetNumber()
	}
}
