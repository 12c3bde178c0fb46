package access

import (
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// limited reports whether the caller is a person who has some rights, but not the right admin.
func (pr *principal) limited() bool {
	hasOtherRight := pr.view || len(pr.own)+len(pr.member) > 0
	return !pr.admin && hasOtherRight
}

// allowLimited decides about a call of a person who is no admin. It denies every kind of call that it doesn't list, including new kinds.
func (s *Reader) allowLimited(r Rights, what Call) Decision {
	switch what.Kind {
	case CallPerson, CallAudit, CallStatus:
		return allow()
	case CallAccessConfig:
		return needs(r.View, kafka.ClusterAuthorizationFailed, "admin or view")
	case CallMeter:
		return needs(r.SeesShare(what.Share), kafka.ClusterAuthorizationFailed, "admin or view, or own for the share")
	case CallDecide:
		ownerNamesNoShare := what.Share == "" && len(r.Own) > 0
		return needs(ownerNamesNoShare || r.Decides(what.Share), kafka.ClusterAuthorizationFailed, "admin, or own for the share")
	case CallTopics:
		return s.allowSeeing(r, what, kafka.UnknownTopicOrPartition)
	case CallListOffsets:
		return s.allowSeeing(r, what, kafka.TopicAuthorizationFailed)
	case CallPlan: // people query locations to compute a consumer group's lag. They get no access to the bucket
		may := what.Topic == "" || r.SeesShare(what.Share) || s.grantedToMember(r, what.Share, what.Topic, controlpb.RoleFetch)
		return needs(may, kafka.TopicAuthorizationFailed, "admin or view, own for the share, or member of a group that may fetch the topic")
	case CallTunnel:
		return s.allowLimitedTunnel(r, what)
	case CallCommit, CallWatch, CallCreateTopic, CallJobs, CallBucketToken:
		return deny(kafka.TopicAuthorizationFailed, "only agents may do this")
	}
	return needs(false, kafka.ClusterAuthorizationFailed, "admin")
}

func needs(has bool, code int16, rights string) Decision {
	if has {
		return allow()
	}
	return deny(code, "it needs a binding with "+rights)
}

// allowLimitedTunnel decides about a Kafka request of a person who is no admin.
func (s *Reader) allowLimitedTunnel(r Rights, what Call) Decision {
	switch what.Key {
	case kafka.KeyDescribeConfigs, kafka.KeyDescribeLogDirs:
		if what.Group != "" {
			return s.allowLimitedTunnel(r, Call{Kind: CallTunnel, Key: kafka.KeyDescribeGroups, Group: what.Group})
		}
		return s.allowSeeing(r, what, kafka.UnknownTopicOrPartition)
	case kafka.KeyOffsetFetch, kafka.KeyDescribeGroups, kafka.KeyConsumerGroupDescribe, kafka.KeyListGroups,
		kafka.KeyShareGroupDescribe, kafka.KeyDescribeShareGroupOffsets:
		if what.Topic != "" {
			return s.allowSeeing(r, what, kafka.TopicAuthorizationFailed)
		}
		may := s.seesAllOf(r, what.Group) || s.rest.ReadsOwnShare(r, what.Group)
		return needs(may, kafka.GroupAuthorizationFailed, "admin or view, member of its group, or own for a share that it reads")
	case kafka.KeyDescribeTransactions, kafka.KeyListTransactions:
		return needs(r.View || s.config.index.idPrefixes.heldBy(r.Member, what.Transactional), kafka.TransactionalIDAuthorizationFailed, "admin or view, or member of its group")
	case kafka.KeyDescribeProducers: // the Kafka response would reveal the producers of all groups
		return needs(r.SeesShare(what.Share), kafka.TopicAuthorizationFailed, "admin or view, or own for the share")
	case kafka.KeyCreateTopics:
		if !r.Decides(what.Share) {
			return needs(false, kafka.TopicAuthorizationFailed, fmt.Sprintf("admin, or own for share %.80q", what.Share))
		}
		return s.allowTopicName(r, what.Topic)
	case kafka.KeyDeleteTopics, kafka.KeyDeleteRecords, kafka.KeyCreatePartitions, kafka.KeyAlterConfigs, kafka.KeyIncrementalAlterConfigs:
		if what.Topic == "" {
			break
		}
		if d := s.allowSeeing(r, what, kafka.UnknownTopicOrPartition); !d.Allowed {
			return d
		}
		return needs(r.Decides(what.Share) && what.Topic != base.OffsetsTopic, kafka.TopicAuthorizationFailed, "admin, or own for the share")
	}
	switch {
	case what.Topic != "":
		return needs(false, kafka.TopicAuthorizationFailed, "admin")
	case what.Group != "" || what.Unnamed:
		return needs(false, kafka.GroupAuthorizationFailed, "admin")
	case what.Transactional != "":
		return needs(false, kafka.TransactionalIDAuthorizationFailed, "admin")
	}
	return needs(false, kafka.ClusterAuthorizationFailed, "admin")
}

// allowSeeing decides whether a person may see a topic. A refusal reveals neither the topic's share nor who uses the topic.
func (s *Reader) allowSeeing(r Rights, what Call, code int16) Decision {
	namesNothing := what.Topic == "" && what.Share == ""
	may := namesNothing || what.Topic == base.OffsetsTopic || s.SeesTopic(r, what.Share, what.Topic)
	return needs(may, code, "admin or view, own for the share, or member of a group with a grant")
}

// SeesTopic reports whether a person may see a topic: the person sees its share, or is a member of a group with a valid grant for it.
func (s *Reader) SeesTopic(r Rights, share, name string) bool {
	return r.SeesShare(share) || s.grantedToMember(r, share, name, "") || s.grantedToMember(r, share, name, controlpb.AccessTable)
}

func (s *Reader) grantedToMember(r Rights, share, name, access string) bool {
	return slices.ContainsFunc(r.Member, func(group string) bool {
		return s.config.grantsOf[group].find(share, name, access, false, s.clock.Now()) != nil
	})
}

// allowTopicName decides whether a person may use a name for a topic. Only a group's members may use its topic prefixes. Otherwise an owner
// could take such a name, and the group's records would go to the owner's share. A refusal names no group.
func (s *Reader) allowTopicName(r Rights, name string) Decision {
	prefixes, unified := &s.config.index.topicPrefixes, topic.Unified(name)
	if !prefixes.covers(unified) || prefixes.heldBy(r.Member, unified) {
		return allow()
	}
	return deny(kafka.TopicAuthorizationFailed, fmt.Sprintf("the name %.250q begins with a topic prefix of a group: it needs a binding with admin, or member of that group too", name))
}

// heldBy reports whether a name starts with a prefix that one of the given groups has reserved.
func (x *prefixIndex) heldBy(groups []string, name string) bool {
	for n := min(len(name), maxPrefix); n > 0 && len(groups) > 0; n-- {
		if holders, ok := x.held.Get(name[:n]); ok && slices.ContainsFunc(groups, func(g string) bool { return holders[g] > 0 }) {
			return true
		}
	}
	return false
}

// seesAllOf reports whether a person may see all details of a consumer group. The person must be allowed to see the group of agents that
// first used it. If it was never used, the person must be allowed to see the group that has reserved a prefix of its name.
func (s *Reader) seesAllOf(r Rights, consumerGroup string) bool {
	if owner := s.rest.OwnerOf(consumerGroup); owner != "" {
		return r.SeesGroup(owner)
	}
	return r.SeesAll() || s.config.index.idPrefixes.heldBy(r.Member, consumerGroup)
}

// HidesMembers reports whether a caller that may describe a consumer group must not see its members. A share's owner may see which consumer
// groups read the share. But their members reveal addresses in another account, and topics of other shares.
func (s *Reader) HidesMembers(who Caller, consumerGroup string) bool {
	r := s.Rights(who)
	return r.Any() && !s.seesAllOf(r, consumerGroup)
}

// HidesOffsets reports whether a consumer group's offsets in a share are hidden from a caller, even if it may describe the consumer group
// and the topic. For example, a person who owns share A and only reads share B sees another group's offsets only in A.
func (s *Reader) HidesOffsets(who Caller, consumerGroup, share string) bool {
	r := s.Rights(who)
	return r.Any() && !r.SeesShare(share) && !s.seesAllOf(r, consumerGroup)
}
