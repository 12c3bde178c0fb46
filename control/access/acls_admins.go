package access

import (
	"fmt"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// A binding that has both a group and the right admin makes its agents operators of the whole cluster. But while the group's ACLs are
// enforced, these agents administer only their own group. Otherwise a stolen agent could turn the ACLs off, and any client that the group's
// ACLs allow could change the topics of other accounts.

// confine limits an admin to its own group if its binding belongs to a group whose ACLs are enforced. If such an admin has logged in
// without a group, confine refuses it, because no ACLs would apply to it.
func (t *aclTable) confine(pr *principal) Decision {
	group := pr.binding.pb.GetGroup()
	switch {
	case !pr.admin || group == "" || !t.enforced(group):
	case pr.group == "":
		return deny(kafka.ClusterAuthorizationFailed, fmt.Sprintf("binding %q makes no operator while the authorizer of its group %q is on: "+
			"log in by a binding without a group, or with a certificate from isthmus control admin-cert", pr.binding.pb.GetName(), group))
	default:
		pr.admin, pr.groupAdmin = false, true
	}
	return allow()
}

// allowInGroup decides about the Kafka requests that administer one group. If decided is false, the usual checks of allowTunnel apply.
func (ac *accessConfig) allowInGroup(pr *principal, what Call) (_ Decision, decided bool) {
	switch what.Key {
	case kafka.KeyDescribeClientQuotas: // this needs no admin, because every agent already receives its group's quotas
		return allow(), pr.group != ""
	case kafka.KeyDescribeACLs, kafka.KeyCreateACLs, kafka.KeyDeleteACLs, kafka.KeyAlterClientQuotas, kafka.KeyDescribeUserSCRAMCredentials, kafka.KeyAlterUserSCRAMCredentials:
		return allow(), pr.groupAdmin
	case kafka.KeyElectLeaders, kafka.KeyAlterPartitionAssignments, kafka.KeyUpdateFeatures: // these requests change nothing in isthmus
		return allow(), pr.groupAdmin
	case kafka.KeyCreateTopics, kafka.KeyDeleteTopics, kafka.KeyCreatePartitions, kafka.KeyAlterConfigs, kafka.KeyIncrementalAlterConfigs, kafka.KeyDeleteRecords:
		if pr.groupAdmin {
			return ac.allowOwnTopic(pr, what), true
		}
	}
	return Decision{}, false
}

// allowOwnTopic lets a group's admin change the topics that the group may create.
func (ac *accessConfig) allowOwnTopic(pr *principal, what Call) Decision {
	if what.Topic == "" {
		return allow()
	}
	if _, ok := ac.granted(pr, what.Share, what.Topic, controlpb.RoleProduce, true); !ok {
		return deny(kafka.TopicAuthorizationFailed, notGranted(pr, what, "create or change")+
			": while its authorizer is on, admin agents need a grant with --create-topics")
	}
	return ac.allowName(pr.group, what.Topic)
}
