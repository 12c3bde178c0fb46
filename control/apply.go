package control

import (
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Apply executes one command and returns its result. The same commands in the same order give the same
// results and the same state on every machine (I4).
//
// It never panics. Check must have accepted the command.
func (s *State) Apply(c *controlpb.Command) Result {
	before := s.time
	s.time = max(s.time, c.GetTime())
	var r Result
	switch op := c.GetOp().(type) {
	case *controlpb.Command_Commit:
		r.Reply, r.Events = s.commit(op.Commit)
	case *controlpb.Command_Login:
		s.login(op.Login, &r)
	case *controlpb.Command_EndSession:
		s.endSession(op.EndSession.GetSession())
	case *controlpb.Command_CreateTopic:
		s.createTopic(op.CreateTopic, &r)
	case *controlpb.Command_DeleteTopic:
		s.deleteTopic(op.DeleteTopic, &r)
	case *controlpb.Command_CreatePartitions:
		s.createPartitions(op.CreatePartitions, &r)
	case *controlpb.Command_AlterTopicConfig:
		r.setStatus(s.alterTopicConfig(op.AlterTopicConfig))
	case *controlpb.Command_InitProducer:
		s.initProducer(op.InitProducer, &r)
	case *controlpb.Command_CommitOffsets:
		s.commitOffsets(op.CommitOffsets, &r)
	case *controlpb.Command_DeleteOffsets:
		r.Code, r.Codes = s.deleteOffsets(op.DeleteOffsets)
	case *controlpb.Command_SyncGroup:
		r.setStatus(s.syncGroup(op.SyncGroup))
	case *controlpb.Command_DeleteGroup:
		r.Code = s.deleteGroup(op.DeleteGroup.GetGroup())
	case *controlpb.Command_Elect:
		s.elect(op.Elect, before)
	case *controlpb.Command_ConfirmClock:
		s.frozen = false
	case *controlpb.Command_Tick:
		s.tick(&r)
	case *controlpb.Command_CreateShare:
		r.Code = s.createShare(op.CreateShare.GetShare())
	case *controlpb.Command_ChangeWalls:
		s.changeAccess(op.ChangeWalls, &r)
	case *controlpb.Command_ConsumeToken:
		s.consumeToken(op.ConsumeToken, &r)
	case *controlpb.Command_RotateKeys:
		s.rotateKeys(op.RotateKeys)
	case *controlpb.Command_Audit:
		s.addAudit(op.Audit)
	case *controlpb.Command_Meter:
		s.addMeter(op.Meter)
	case *controlpb.Command_DeleteRecords:
		s.deleteRecords(op.DeleteRecords, &r)
	case *controlpb.Command_RestoreTopic:
		r.setStatus(s.restoreTopic(op.RestoreTopic))
	case *controlpb.Command_PurgeTopic:
		r.setStatus(s.purgeTopic(op.PurgeTopic.GetId()))
	case *controlpb.Command_LeaseTask:
		s.leaseTask(op.LeaseTask, &r)
	case *controlpb.Command_FinishTask:
		s.finishTask(op.FinishTask, &r)
	case *controlpb.Command_QueueOrphans:
		s.queueOrphans(op.QueueOrphans, &r)
	case *controlpb.Command_InitTransactions:
		s.initTransactions(op.InitTransactions, &r)
	case *controlpb.Command_JoinTransaction:
		s.joinTransaction(op.JoinTransaction, &r)
	case *controlpb.Command_EndTransaction:
		s.endTransaction(op.EndTransaction, &r)
	case *controlpb.Command_AnnounceNode:
		s.announceNode(op.AnnounceNode)
	case *controlpb.Command_Certificate:
		s.noteCertificate(op.Certificate, &r)
	case *controlpb.Command_Checked:
		r.setStatus(s.noteChecked(op.Checked))
	case *controlpb.Command_Unreadable:
		s.noteUnreadable(op.Unreadable)
	case *controlpb.Command_Skip:
		s.skip(op.Skip, &r)
	default:
		r.Code = kafka.InvalidRequest
	}
	return r
}

// elect begins a leader's term. before is the state time before this command. If the leader's clock jumped
// and nobody has confirmed the jump, the clock freezes at before. Only ConfirmClock ends a freeze, a new
// term does not.
func (s *State) elect(c *controlpb.ElectCommand, before int64) {
	s.term = max(s.term, c.GetTerm())
	s.electedAt = s.time
	s.skipOutage(s.time - before)
	if c.GetFrozen() && !s.frozen {
		s.frozen, s.frozenAt = true, before
	}
	s.raiseRules(s.announceRules(c.GetNode(), c.GetRules()))
	was := s.limits
	s.limits.merge(c.GetLimits())
	if s.limits != was {
		s.rebuildSchedule(true) // due times depend on the limits
	}
}

// topicID parses a topic id of 16 bytes.
func topicID(b []byte) (topic.ID, bool) {
	if len(b) != len(topic.ID{}) {
		return topic.ID{}, false
	}
	return topic.ID(b), true
}
