package control

import (
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/queue/queuepb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Apply executes one command and returns its result. The same commands in the same order give the same results and the same state on every
// machine (I4).
//
// Apply never panics. Check must have accepted the command.
func (s *State) Apply(c *controlpb.Command) Result {
	before := s.clock.StateTime
	s.clock.StateTime = max(s.clock.StateTime, c.GetTime())
	var r Result
	switch op := c.GetOp().(type) {
	case *controlpb.Command_Commit:
		r.Reply, r.Events = s.commit(op.Commit)
	case *controlpb.Command_Login:
		s.login(op.Login, &r)
	case *controlpb.Command_EndSession:
		s.endSessionAs(op.EndSession.GetSession(), op.EndSession.GetExpired())
	case *controlpb.Command_ConfirmStop:
		s.confirmStop(op.ConfirmStop.GetGroup(), c.GetBy())
	case *controlpb.Command_CreateTopic, *controlpb.Command_CreatePartitions, *controlpb.Command_AlterTopicConfig,
		*controlpb.Command_DeleteTopic, *controlpb.Command_RestoreTopic, *controlpb.Command_PurgeTopic:
		s.changeTopic(c, &r)
	case *controlpb.Command_InitProducer:
		s.initProducer(op.InitProducer, &r)
	case *controlpb.Command_CommitOffsets, *controlpb.Command_DeleteOffsets, *controlpb.Command_DeleteGroup,
		*controlpb.Command_ShareGroup, *controlpb.Command_ResourceConfig:
		s.changeReaders(c, &r)
	case *controlpb.Command_SyncGroup:
		r.setStatus(s.syncGroup(op.SyncGroup))
	case *controlpb.Command_ConsumerGroup:
		r.setStatus(s.changeConsumerGroup(op.ConsumerGroup))
	case *controlpb.Command_Elect:
		s.elect(op.Elect, before)
	case *controlpb.Command_ConfirmClock:
		s.clock.Frozen = false
	case *controlpb.Command_Tick:
		s.tick(&r)
	case *controlpb.Command_CreateShare:
		r.Code = s.access.CreateShare(op.CreateShare.GetShare())
	case *controlpb.Command_ChangeWalls:
		r.setStatus(s.access.ChangeAccess(op.ChangeWalls))
	case *controlpb.Command_ConsumeToken:
		binding, why := s.access.ConsumeToken(op.ConsumeToken)
		r.Binding = binding
		r.setStatus(why)
	case *controlpb.Command_RotateKeys:
		s.access.RotateKeys(op.RotateKeys)
	case *controlpb.Command_Audit:
		s.access.AddAudit(op.Audit)
	case *controlpb.Command_Meter:
		s.addMeter(op.Meter)
	case *controlpb.Command_DeleteRecords:
		s.deleteRecords(op.DeleteRecords, c.GetBy(), &r)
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
		s.endTransaction(op.EndTransaction, c.GetBy(), &r)
	case *controlpb.Command_AnnounceNode:
		s.announceNode(op.AnnounceNode)
	case *controlpb.Command_Certificate:
		r.setStatus(s.access.NoteCertificate(op.Certificate))
	case *controlpb.Command_Checked:
		r.setStatus(s.noteChecked(op.Checked))
	case *controlpb.Command_Unreadable:
		s.noteUnreadable(op.Unreadable)
	case *controlpb.Command_Skip:
		s.skip(op.Skip, &r)
	case *controlpb.Command_Users:
		r.setStatus(s.access.ChangeUsers(op.Users))
	case *controlpb.Command_Acls:
		r.setStatus(s.access.ChangeACLs(op.Acls))
	case *controlpb.Command_Sharing:
		number, why := s.access.ChangeSharing(op.Sharing)
		r.Number = number
		r.setStatus(why)
	case *controlpb.Command_Tables:
		s.changeTables(op.Tables, c.GetBy(), &r)
	case *controlpb.Command_TableLogin:
		r.setStatus(s.access.ChangeTableLogin(op.TableLogin))
	case *controlpb.Command_Invitations:
		r.setStatus(s.access.ChangeInvitations(op.Invitations))
	case *controlpb.Command_Labels:
		r.setStatus(s.access.SetLabels(op.Labels))
	case *controlpb.Command_Schemas:
		s.changeSchemas(op.Schemas, c.GetBy(), &r)
	case *controlpb.Command_Mirrors:
		s.changeMirrors(op.Mirrors, c.GetBy(), &r)
	case *controlpb.Command_AccessFile:
		r.setStatus(s.access.ApplyAccessFile(op.AccessFile))
	case *controlpb.Command_Encrypt:
		s.access.EncryptIfDue(op.Encrypt.GetShare())
	case *controlpb.Command_Enforce:
		s.access.Enforce(s.rolesOfGroups())
	case *controlpb.Command_Late:
		r.setStatus(s.changeLate(op.Late, c.GetBy()))
	case *controlpb.Command_Erasure:
		s.startErasure(op.Erasure.GetStart(), c.GetBy(), &r)
	case *controlpb.Command_Pair:
		r.setStatus(s.changePair(op.Pair, c.GetBy()))
	default:
		r.Code = kafka.InvalidRequest
	}
	s.noteRemnants()
	return r
}

// elect starts a leader's term. The parameter before is the state time before this command. If the leader's clock has jumped and no
// operator has confirmed the new time, expiry is frozen at that earlier time. Only ConfirmClock ends a freeze; a new term does not.
func (s *State) elect(c *controlpb.ElectCommand, before int64) {
	s.clock.Term = max(s.clock.Term, c.GetTerm())
	if before > s.clock.ElectedAt { // otherwise the last leader may never have served
		s.servedUntil = before
	}
	s.clock.ElectedAt = s.clock.StateTime
	s.transactions.skipOutage(s.clock.StateTime-before, s.gen)
	if c.GetFrozen() && !s.clock.Frozen {
		s.clock.Frozen, s.clock.FrozenAt = true, before
	}
	s.raiseRules(s.versions.announceRules(c.GetNode(), c.GetRules()))
	was := s.limits
	base.MergeLimits(&s.limits, c.GetLimits())
	if s.limits != was {
		s.rebuildSchedule(true) // the limits have changed, and they determine when timers are due
	}
}

// topicID parses a topic id of 16 bytes.
func topicID(b []byte) (topic.ID, bool) {
	if len(b) != len(topic.ID{}) {
		return topic.ID{}, false
	}
	return topic.ID(b), true
}

// Result is the answer to a command. It shares data with the state: callers must not change it.
type Result struct {
	// Code is Kafka's error code; 0 is success. For a commit, read Reply instead: Code doesn't show its outcome.
	Code int16
	// Reason explains Code to people. It may be empty.
	Reason string
	// Codes answers CommitOffsets, DeleteOffsets and JoinTransaction, with one code for each offset in the command.
	Codes []int16
	// Reply is the answer to a commit.
	Reply segment.Reply
	// Login is the answer to a login. It is nil when Code is not 0.
	Login *controlpb.LoginResponse
	// ProducerID and ProducerEpoch answer InitProducer, InitTransactions and EndTransaction.
	ProducerID    int64
	ProducerEpoch int16
	// TopicID answers CreateTopic: the id of the new topic, or of the existing one with that name.
	TopicID topic.ID
	// Binding is the answer to the command ConsumeToken.
	Binding *controlpb.Binding
	// Task answers LeaseTask. Its Number is 0 if there is nothing to do.
	Task Task
	// LeaseOver says that a task's result came too late and changed nothing.
	LeaseOver bool
	// LogStart and Code answer DeleteRecords for the command's first partition. LogStarts and Codes answer for the other partitions.
	LogStart  topic.Offset
	LogStarts []topic.Offset
	// Number identifies an erasure, or for the command Sharing the request for access or the finished review. For the command Schemas, it
	// is the schema registry's error code.
	Number uint64
	// Skipped is the answer to the command Skip.
	Skipped Skipped
	// Queues is the answer to a command that changes a share group.
	Queues *queuepb.Answer
	// Events are the changes of partitions that watches must announce, in order.
	Events []segment.Event
}

func (r *Result) setStatus(why base.Status) { r.Code, r.Reason = why.Code, why.Reason }
