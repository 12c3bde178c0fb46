package control

import (
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/internal/kafka"
)

// allowTunnel decides about a forwarded Kafka request. The caller asks once for each transactional id,
// consumer group and topic in the request. A request without any of these concerns the cluster.
//
// Requests that are not listed here need admin.
func (s *State) allowTunnel(pr *principal, what Call) Decision {
	switch what.Key {
	case kafka.KeyOffsetCommit, kafka.KeyOffsetFetch, kafka.KeyOffsetDelete:
		return s.allowOffset(pr, what)
	case kafka.KeyFetch, kafka.KeyJoinGroup, kafka.KeyHeartbeat, kafka.KeyLeaveGroup, kafka.KeySyncGroup, kafka.KeyDescribeGroups, kafka.KeyListGroups, kafka.KeyDeleteGroups:
		return s.allowGroup(pr, what)
	case kafka.KeyInitProducerID, kafka.KeyAddPartitionsToTxn, kafka.KeyAddOffsetsToTxn, kafka.KeyEndTxn, kafka.KeyTxnOffsetCommit:
		if what.Group != "" || what.Unnamed {
			return s.allowOffsetsInTransaction(pr, what)
		}
		return s.allowProducer(pr, what)
	case kafka.KeyDescribeTransactions, kafka.KeyListTransactions:
		if pr.admin {
			return allow()
		}
		return s.allowTransactional(pr, what.Transactional)
	case kafka.KeyOffsetForLeaderEpoch:
		return s.allowOffsets(pr, what)
	case kafka.KeyDescribeProducers:
		return s.allowDescribeProducers(pr, what)
	case kafka.KeyDescribeConfigs, kafka.KeyDescribeLogDirs:
		return s.allowDescribe(pr, what)
	case kafka.KeyCreateTopics:
		return s.allowNewTopic(pr, what)
	case kafka.KeyDeleteTopics, kafka.KeyCreatePartitions, kafka.KeyAlterConfigs, kafka.KeyIncrementalAlterConfigs:
		return s.allowAlter(pr, what)
	case kafka.KeyDeleteRecords:
		return s.allowDeleteRecords(pr, what)
	}
	return allowAdmin(pr, kafka.ClusterAuthorizationFailed)
}

// allowDescribeProducers asks for a grant to fetch, as Apache Kafka asks for READ: the answer describes the producers of other groups,
// too. Clients may send the request to any agent of their group, so the agent's role doesn't matter.
func (s *State) allowDescribeProducers(pr *principal, what Call) Decision {
	if d := s.allowOffsets(pr, what); pr.admin || !d.Allowed || what.Topic == "" || what.Topic == OffsetsTopic {
		return d
	}
	if _, ok := s.granted(pr, what.Share, what.Topic, RoleFetch, false); !ok {
		return deny(kafka.TopicAuthorizationFailed, notGranted(pr, what, RoleFetch))
	}
	return allow()
}

// allowAlter allows admins to change topics. For other callers, topics that they may not describe do not
// exist.
func (s *State) allowAlter(pr *principal, what Call) Decision {
	if what.Topic == "" {
		return allowAdmin(pr, kafka.ClusterAuthorizationFailed)
	}
	if d := s.allowDescribe(pr, what); !d.Allowed {
		return d
	}
	return allowAdmin(pr, kafka.TopicAuthorizationFailed)
}

// allowNewTopic allows admins to create topics with any configs, and agents that can read, write and create the topic:
// Kafka Streams and Connect create their internal topics. An agent with one of the roles must not, because a thief of it
// could choose configs that matter to others. It creates topics with the defaults by using them (CallCreateTopic).
func (s *State) allowNewTopic(pr *principal, what Call) Decision {
	if pr.admin || what.Topic == "" {
		return allowAdmin(pr, kafka.TopicAuthorizationFailed)
	}
	if d := s.allowData(pr, what, RoleFetch, RoleFetch); !d.Allowed {
		return d
	}
	return s.allowCreate(pr, what)
}

// allowDeleteRecords allows admins to delete records, and agents that can read, write and create the topic: Kafka
// Streams deletes what it has read from its repartition topics. An agent with one of the roles must not, because
// a thief of it could delete what it can't write or read.
func (s *State) allowDeleteRecords(pr *principal, what Call) Decision {
	if d := s.allowDescribe(pr, what); pr.admin || !d.Allowed {
		return d
	}
	if d := s.allowData(pr, what, RoleFetch, RoleFetch); !d.Allowed {
		return d
	}
	return s.allowCreate(pr, what)
}

// allowOffset decides about committed offsets. The caller must own the consumer group, and may need a grant
// to fetch the topic.
func (s *State) allowOffset(pr *principal, what Call) Decision {
	if what.Topic != "" {
		if pr.admin {
			return allow()
		}
		return s.allowData(pr, what, RoleFetch, RoleFetch)
	}
	return s.allowGroup(pr, what)
}

// allowGroup decides about a consumer group. Without a group it decides whether the caller may use any.
func (s *State) allowGroup(pr *principal, what Call) Decision {
	switch {
	case pr.admin:
		return allow()
	case !s.role(pr, RoleFetch):
		return deny(kafka.GroupAuthorizationFailed, "it needs the fetch role")
	case (what.Group != "" || what.Unnamed) && !pr.owns(what.Group):
		return deny(kafka.GroupAuthorizationFailed, fmt.Sprintf("consumer group %q does not begin with an id prefix of group %q%s", what.Group, pr.group, pr.prefixes()))
	}
	return allow()
}

// allowProducer decides about producer ids and transactions.
func (s *State) allowProducer(pr *principal, what Call) Decision {
	switch {
	case what.Transactional != "":
		return s.allowTransactional(pr, what.Transactional)
	case what.Topic != "":
		return s.allowData(pr, what, RoleProduce, RoleProduce)
	case pr.open || s.role(pr, RoleProduce) || s.produces(pr):
		return allow()
	}
	return deny(kafka.ClusterAuthorizationFailed, "it needs the produce role, or a grant of its group to produce")
}

// allowOffsetsInTransaction decides about offsets of a consumer group that a transaction commits, for one topic or for any. The
// caller owns the consumer group, or has a grant for its offsets. For a topic of another share or account, it needs such a grant
// or one to fetch.
func (s *State) allowOffsetsInTransaction(pr *principal, what Call) Decision {
	switch {
	case pr.admin:
		return allow()
	case !s.role(pr, RoleProduce):
		return deny(kafka.GroupAuthorizationFailed, "it needs the produce role")
	case what.Topic != "":
		_, reads := s.granted(pr, what.Share, what.Topic, RoleFetch, false)
		if !(reads && pr.owns(what.Group)) && !s.grantsOffsets(pr, what.Share, what.Topic, what.Group) {
			return deny(kafka.TopicAuthorizationFailed, notGranted(pr, what, "commit offsets of"))
		}
	case !pr.owns(what.Group) && !s.commitsFor(pr, what.Group):
		return deny(kafka.GroupAuthorizationFailed, fmt.Sprintf("consumer group %q does not begin with an id prefix of group %q%s, and there is no grant for its offsets in a share that its binding allows", what.Group, pr.group, pr.prefixes()))
	}
	return allow()
}

// grantsOffsets reports whether the group has a grant for offsets of a consumer group in a topic.
func (s *State) grantsOffsets(pr *principal, share, name, consumer string) bool {
	return s.needsNoGrant(share) && pr.group != "" || pr.mayUse(share) && s.grantsOf[pr.group].commits(share, name, consumer, s.clock())
}

// commitsFor reports whether the group has a grant for offsets of a consumer group.
func (s *State) commitsFor(pr *principal, consumer string) bool {
	return s.anyShare(pr, func(share string) bool { return s.grantsOf[pr.group].commits(share, "", consumer, s.clock()) })
}

// produces reports whether the group has a grant to produce. Clients may request a producer id from any
// agent of a group, even one without the produce role, and an error would stop them permanently. The id
// belongs to the group and is useless without a grant.
func (s *State) produces(pr *principal) bool {
	return s.anyShare(pr, func(share string) bool {
		return s.grantsOf[pr.group].find(share, "", RoleProduce, false, s.clock()) != nil
	})
}

// anyShare reports whether f returns true for a share for which the group has grants and that its binding allows.
func (s *State) anyShare(pr *principal, f func(share string) bool) bool {
	of := s.grantsOf[pr.group]
	if of == nil {
		return false
	}
	for share := range of.shares {
		if (pr.binding == nil || pr.binding.covers(share)) && f(share) {
			return true
		}
	}
	return false
}

// allowTransactional decides about a transactional id. Without an id it decides whether the caller may use
// any.
func (s *State) allowTransactional(pr *principal, id string) Decision {
	switch {
	case !s.role(pr, RoleProduce):
		return deny(kafka.TransactionalIDAuthorizationFailed, "it needs the produce role")
	case id != "" && !pr.owns(id):
		return deny(kafka.TransactionalIDAuthorizationFailed, fmt.Sprintf("transactional id %q does not begin with an id prefix of group %q%s", id, pr.group, pr.prefixes()))
	}
	return allow()
}

// AnyID is the id prefix that matches every id.
const AnyID = "*"

// owns reports whether the caller may use an id of a consumer group or transaction.
func (pr *principal) owns(id string) bool {
	if pr.binding == nil {
		return pr.open || pr.admin
	}
	for _, prefix := range pr.binding.pb.GetIdPrefixes() {
		if prefix == AnyID || strings.HasPrefix(id, prefix) {
			return true
		}
	}
	return false
}

func (pr *principal) prefixes() string {
	if pr.binding == nil || len(pr.binding.pb.GetIdPrefixes()) == 0 {
		return ", which has none"
	}
	return " (" + strings.Join(pr.binding.pb.GetIdPrefixes(), ", ") + ")"
}
