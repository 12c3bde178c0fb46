package access

import (
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// allowTunnel decides about a forwarded Kafka request. The server asks once for each transactional id, consumer group and topic in the
// request. A request without any of these concerns the cluster.
//
// Requests that are not listed here need admin.
func (ac *accessConfig) allowTunnel(pr *principal, what Call) Decision {
	aboutConfigs := what.Key == kafka.KeyDescribeConfigs || what.Key == kafka.KeyAlterConfigs || what.Key == kafka.KeyIncrementalAlterConfigs
	if what.Group != "" && aboutConfigs {
		return ac.allowGroup(pr, what)
	}
	if d, decided := ac.allowInGroup(pr, what); decided {
		return d
	}
	switch what.Key {
	case kafka.KeyOffsetCommit, kafka.KeyOffsetFetch, kafka.KeyOffsetDelete, kafka.KeyConsumerGroupHeartbeat:
		return ac.allowOffset(pr, what)
	case kafka.KeyFetch, kafka.KeyJoinGroup, kafka.KeyHeartbeat, kafka.KeyLeaveGroup, kafka.KeySyncGroup, kafka.KeyDescribeGroups, kafka.KeyConsumerGroupDescribe, kafka.KeyListGroups, kafka.KeyDeleteGroups:
		return ac.allowGroup(pr, what)
	case kafka.KeyShareGroupHeartbeat, kafka.KeyShareGroupDescribe, kafka.KeyShareFetch,
		kafka.KeyDescribeShareGroupOffsets, kafka.KeyAlterShareGroupOffsets, kafka.KeyDeleteShareGroupOffsets:
		return ac.allowOffset(pr, what)
	case kafka.KeyInitProducerID, kafka.KeyAddPartitionsToTxn, kafka.KeyAddOffsetsToTxn, kafka.KeyEndTxn, kafka.KeyTxnOffsetCommit:
		if what.namesConsumerGroup() {
			return ac.allowOffsetsInTransaction(pr, what)
		}
		return ac.allowProducer(pr, what)
	case kafka.KeyDescribeTransactions, kafka.KeyListTransactions:
		if pr.admin {
			return allow()
		}
		return ac.allowTransactional(pr, what.Transactional)
	case kafka.KeyOffsetForLeaderEpoch:
		return ac.allowOffsets(pr, what)
	case kafka.KeyDescribeProducers:
		return ac.allowDescribeProducers(pr, what)
	case kafka.KeyDescribeConfigs, kafka.KeyDescribeLogDirs, kafka.KeyListPartitionReassignments, kafka.KeyDescribeQuorum:
		return ac.allowDescribe(pr, what)
	case kafka.KeyListConfigResources:
		if what.Group != "" {
			return ac.allowGroup(pr, what)
		}
		return ac.allowDescribe(pr, what)
	case kafka.KeyCreateTopics:
		return ac.allowNewTopic(pr, what)
	case kafka.KeyDeleteTopics, kafka.KeyCreatePartitions, kafka.KeyAlterConfigs, kafka.KeyIncrementalAlterConfigs:
		return ac.allowAlter(pr, what)
	case kafka.KeyDeleteRecords:
		return ac.allowDeleteRecords(pr, what)
	}
	return allowAdmin(pr, kafka.ClusterAuthorizationFailed)
}

// allowDescribeProducers requires a grant to fetch, as Apache Kafka requires READ: the answer also describes the producers of
// other groups. Clients may send the request to any agent of their group, so the agent's role doesn't matter.
func (ac *accessConfig) allowDescribeProducers(pr *principal, what Call) Decision {
	if d := ac.allowOffsets(pr, what); pr.admin || !d.Allowed || what.Topic == "" || what.Topic == base.OffsetsTopic {
		return d
	}
	if _, ok := ac.granted(pr, what.Share, what.Topic, controlpb.RoleFetch, false); !ok {
		return deny(kafka.TopicAuthorizationFailed, notGranted(pr, what, controlpb.RoleFetch))
	}
	return allow()
}

// allowAlter allows only admins to change topics. If another caller may not describe the topic, the error says that it does not exist.
func (ac *accessConfig) allowAlter(pr *principal, what Call) Decision {
	if what.Topic == "" {
		return allowAdmin(pr, kafka.ClusterAuthorizationFailed)
	}
	if d := ac.allowDescribe(pr, what); !d.Allowed {
		return d
	}
	return allowAdmin(pr, kafka.TopicAuthorizationFailed)
}

// allowNewTopic decides who may create a topic with any configs: admins, and agents that may read, write and create the topic. Kafka
// Streams and Connect need this for their internal topics. An agent with only one of the roles produce and fetch is refused, because an
// attacker who controls it could choose configs that affect others. An agent with only the role produce can still create topics with the
// default configs, by using them (CallCreateTopic).
func (ac *accessConfig) allowNewTopic(pr *principal, what Call) Decision {
	if pr.admin || what.Topic == "" {
		return allowAdmin(pr, kafka.TopicAuthorizationFailed)
	}
	if d := ac.allowData(pr, what, controlpb.RoleFetch, controlpb.RoleFetch); !d.Allowed {
		return d
	}
	return ac.allowCreate(pr, what)
}

// allowDeleteRecords decides who may delete records: admins, and agents that may read, write and create the topic. Kafka Streams needs this
// for its repartition topics. An agent with only one of the roles produce and fetch is refused, because an attacker who controls it could
// delete records that it can't write or read.
func (ac *accessConfig) allowDeleteRecords(pr *principal, what Call) Decision {
	if d := ac.allowDescribe(pr, what); pr.admin || !d.Allowed {
		return d
	}
	if d := ac.allowData(pr, what, controlpb.RoleFetch, controlpb.RoleFetch); !d.Allowed {
		return d
	}
	return ac.allowCreate(pr, what)
}

// allowOffset decides about committed offsets. The caller must own the consumer group, and needs a grant to fetch each topic named.
func (ac *accessConfig) allowOffset(pr *principal, what Call) Decision {
	if what.Topic != "" {
		if pr.admin {
			return allow()
		}
		return ac.allowData(pr, what, controlpb.RoleFetch, controlpb.RoleFetch)
	}
	return ac.allowGroup(pr, what)
}

// allowGroup decides whether the caller may use a consumer group. If the call names none, it decides about consumer groups in general.
func (ac *accessConfig) allowGroup(pr *principal, what Call) Decision {
	switch {
	case pr.admin:
		return allow()
	case !ac.hasRole(pr, controlpb.RoleFetch):
		return deny(kafka.GroupAuthorizationFailed, "it needs the fetch role")
	case what.namesConsumerGroup() && !pr.owns(what.Group):
		return deny(kafka.GroupAuthorizationFailed, fmt.Sprintf("consumer group %q does not begin with an id prefix of group %q%s", what.Group, pr.group, pr.prefixes()))
	}
	return allow()
}

// allowProducer decides about producer ids and transactions.
func (ac *accessConfig) allowProducer(pr *principal, what Call) Decision {
	switch {
	case what.Transactional != "":
		return ac.allowTransactional(pr, what.Transactional)
	case what.Topic != "":
		return ac.allowData(pr, what, controlpb.RoleProduce, controlpb.RoleProduce)
	case pr.open || ac.hasRole(pr, controlpb.RoleProduce) || ac.hasProduceGrant(pr):
		return allow()
	}
	return deny(kafka.ClusterAuthorizationFailed, "it needs the produce role, or a grant of its group to produce")
}

// allowOffsetsInTransaction decides whether a transaction may commit offsets of a consumer group. The caller must own the consumer group,
// or have a grant for its offsets. If the call names a topic, that grant must cover the topic. An owner of the consumer group may have a
// grant to fetch the topic instead.
func (ac *accessConfig) allowOffsetsInTransaction(pr *principal, what Call) Decision {
	switch {
	case pr.admin:
		return allow()
	case !ac.hasRole(pr, controlpb.RoleProduce):
		return deny(kafka.GroupAuthorizationFailed, "it needs the produce role")
	case what.Topic != "":
		_, reads := ac.granted(pr, what.Share, what.Topic, controlpb.RoleFetch, false)
		if !(reads && pr.owns(what.Group)) && !ac.grantsOffsets(pr, what.Share, what.Topic, what.Group) {
			return deny(kafka.TopicAuthorizationFailed, notGranted(pr, what, "commit offsets of"))
		}
	case !pr.owns(what.Group) && !ac.hasOffsetsGrant(pr, what.Group):
		return deny(kafka.GroupAuthorizationFailed, fmt.Sprintf("consumer group %q does not begin with an id prefix of group %q%s, and there is no grant for its offsets in a share that its binding allows", what.Group, pr.group, pr.prefixes()))
	}
	return allow()
}

// grantsOffsets reports whether the group has a grant for offsets of a consumer group in a topic.
func (ac *accessConfig) grantsOffsets(pr *principal, share, name, consumer string) bool {
	if ac.needsNoGrant(share) && pr.group != "" {
		return true
	}
	return pr.mayUse(share) && ac.grantsOf[pr.group].commits(share, name, consumer, pr.now)
}

// hasOffsetsGrant reports whether the group has a grant for offsets of a consumer group.
func (ac *accessConfig) hasOffsetsGrant(pr *principal, consumer string) bool {
	return ac.anyShare(pr, func(share string) bool { return ac.grantsOf[pr.group].commits(share, "", consumer, pr.now) })
}

// hasProduceGrant reports whether the caller's group has a grant to produce. That is enough to get a producer id, even at an agent without
// the role produce: clients may ask any agent of their group, and an error would stop them permanently. A producer id belongs to the group
// and is useless without a grant.
func (ac *accessConfig) hasProduceGrant(pr *principal) bool {
	return ac.anyShare(pr, func(share string) bool {
		return ac.grantsOf[pr.group].find(share, "", controlpb.RoleProduce, false, pr.now) != nil
	})
}

// anyShare reports whether f returns true for any share in which the caller's group has grants. It skips shares that the binding excludes.
func (ac *accessConfig) anyShare(pr *principal, f func(share string) bool) bool {
	of := ac.grantsOf[pr.group]
	if of == nil {
		return false
	}
	for share := range of.shares {
		if pr.bindingCoversShare(share) && f(share) {
			return true
		}
	}
	return false
}

// allowTransactional decides whether the caller may use a transactional id. If id is empty, it decides about transactions in general.
func (ac *accessConfig) allowTransactional(pr *principal, id string) Decision {
	switch {
	case !ac.hasRole(pr, controlpb.RoleProduce):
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
