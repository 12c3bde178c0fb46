package tunnel

import (
	"cmp"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
)

// ACLs are checked before grants, and before the tunnel looks for what a request names. So a client that the ACLs deny gets the same
// answer for everything, and one that they allow finds nothing that grants hide.

// needs are the operations that a request needs on each kind of resource that it names, as in Apache Kafka 4.3.
type needs struct {
	topic, group, transactional, cluster acl.Operation
	// instead is an operation on the cluster that allows all of the request.
	instead acl.Operation
}

// needsOf has an entry for every request. While an authorizer is on, nothing allows an operation that is missing here.
var needsOf = map[int16]needs{
	// Agents check these three. The control plane gets them to read __consumer_offsets, and to report operations.
	kafka.KeyFetch:           {},
	kafka.KeyMetadata:        {},
	kafka.KeyDescribeCluster: {},

	kafka.KeyJoinGroup:      {group: acl.Read},
	kafka.KeySyncGroup:      {group: acl.Read},
	kafka.KeyHeartbeat:      {group: acl.Read},
	kafka.KeyLeaveGroup:     {group: acl.Read},
	kafka.KeyDescribeGroups: {group: acl.Describe},
	kafka.KeyListGroups:     {group: acl.Describe, instead: acl.Describe},
	kafka.KeyDeleteGroups:   {group: acl.Delete},
	kafka.KeyOffsetCommit:   {group: acl.Read, topic: acl.Read},
	kafka.KeyOffsetFetch:    {group: acl.Describe, topic: acl.Describe},
	kafka.KeyOffsetDelete:   {group: acl.Delete, topic: acl.Read},

	kafka.KeyShareGroupHeartbeat:       {group: acl.Read, topic: acl.Describe},
	kafka.KeyShareGroupDescribe:        {group: acl.Describe, topic: acl.Describe},
	kafka.KeyShareFetch:                {group: acl.Read, topic: acl.Read}, // and ShareAcknowledge
	kafka.KeyDescribeShareGroupOffsets: {group: acl.Describe, topic: acl.Describe},
	kafka.KeyAlterShareGroupOffsets:    {group: acl.Read, topic: acl.Read},
	kafka.KeyDeleteShareGroupOffsets:   {group: acl.Delete, topic: acl.Read},

	kafka.KeyConsumerGroupHeartbeat: {group: acl.Read, topic: acl.Describe},
	kafka.KeyConsumerGroupDescribe:  {group: acl.Describe, topic: acl.Describe},

	kafka.KeyCreateTopics:            {topic: acl.Create},
	kafka.KeyDeleteTopics:            {topic: acl.Delete, instead: acl.Delete},
	kafka.KeyDeleteRecords:           {topic: acl.Delete},
	kafka.KeyCreatePartitions:        {topic: acl.Alter},
	kafka.KeyOffsetForLeaderEpoch:    {topic: acl.Describe, instead: acl.ClusterAction},
	kafka.KeyDescribeConfigs:         {topic: acl.DescribeConfigs, group: acl.DescribeConfigs, cluster: acl.DescribeConfigs},
	kafka.KeyAlterConfigs:            {topic: acl.AlterConfigs, group: acl.AlterConfigs, cluster: acl.AlterConfigs},
	kafka.KeyIncrementalAlterConfigs: {topic: acl.AlterConfigs, group: acl.AlterConfigs, cluster: acl.AlterConfigs},
	kafka.KeyDescribeLogDirs:         {cluster: acl.Describe},

	kafka.KeyElectLeaders:               {cluster: acl.Alter},
	kafka.KeyAlterPartitionAssignments:  {cluster: acl.Alter},
	kafka.KeyListPartitionReassignments: {cluster: acl.Describe},
	kafka.KeyDescribeQuorum:             {cluster: acl.Describe},
	kafka.KeyUpdateFeatures:             {cluster: acl.Alter},
	kafka.KeyListConfigResources:        {cluster: acl.DescribeConfigs},

	kafka.KeyInitProducerID:       {transactional: acl.Write, cluster: acl.IdempotentWrite},
	kafka.KeyAddPartitionsToTxn:   {transactional: acl.Write, topic: acl.Write},
	kafka.KeyAddOffsetsToTxn:      {transactional: acl.Write, group: acl.Read},
	kafka.KeyTxnOffsetCommit:      {transactional: acl.Write, group: acl.Read, topic: acl.Read},
	kafka.KeyEndTxn:               {transactional: acl.Write},
	kafka.KeyWriteTxnMarkers:      {cluster: acl.Alter, instead: acl.ClusterAction},
	kafka.KeyDescribeProducers:    {topic: acl.Read},
	kafka.KeyDescribeTransactions: {transactional: acl.Describe, topic: acl.Describe},
	kafka.KeyListTransactions:     {transactional: acl.Describe},

	kafka.KeyDescribeACLs:                 {cluster: acl.Describe},
	kafka.KeyCreateACLs:                   {cluster: acl.Alter},
	kafka.KeyDeleteACLs:                   {cluster: acl.Alter},
	kafka.KeyDescribeClientQuotas:         {cluster: acl.DescribeConfigs},
	kafka.KeyAlterClientQuotas:            {cluster: acl.AlterConfigs},
	kafka.KeyDescribeUserSCRAMCredentials: {cluster: acl.Describe},
	kafka.KeyAlterUserSCRAMCredentials:    {cluster: acl.Alter},
}

func (n needs) on(t acl.ResourceType) acl.Operation {
	switch t {
	case acl.Topic:
		return n.topic
	case acl.ConsumerGroup:
		return n.group
	case acl.TransactionalID:
		return n.transactional
	}
	return n.cluster
}

func onGroup(name string) acl.Resource { return acl.Resource{Type: acl.ConsumerGroup, Name: name} }

func onTransactional(id string) acl.Resource {
	return acl.Resource{Type: acl.TransactionalID, Name: id}
}

// OnACLDenial sets a function that is called for everything that ACLs don't allow, also in the mode shadow, while the state is locked.
// Set it before the first call.
func (t *Tunnel) OnACLDenial(f func(who access.Caller, mode acl.Mode, d acl.Denial)) {
	t.onACLDenial = f
}

// principal is who the client has logged in as. The server has checked its ticket.
func (c *call) principal() string { return cmp.Or(c.from.GetPrincipal(), acl.Anonymous) }

// aclClient returns the mode of the caller's group, and unless that is off, its client under the current ACLs. Operators have no group.
func (c *call) aclClient(s *control.State) (acl.Mode, *acl.Client) {
	rules := s.ClientRules(c.who.Group)
	if rules.Policy.Mode != acl.Off && rules != c.rules {
		c.rules, c.client = rules, rules.Policy.Client(c.principal(), c.from.GetClientHost())
	}
	return rules.Policy.Mode, &c.client
}

// permitted reports whether the ACLs allow an operation, or the authorizer is off.
func (c *call) permitted(s *control.State, op acl.Operation, r acl.Resource) (acl.Mode, bool) {
	mode, client := c.aclClient(s)
	if mode == acl.Off || c.forAgent {
		return mode, true
	}
	instead := needsOf[c.req.Key()].instead
	return mode, (op != 0 && client.Permits(op, r).Allowed) || (instead != 0 && client.Decide(instead, acl.TheCluster).Allowed)
}

// aclsAllow reports whether the client may do something. It is for what answers show or leave out, and reports no denial.
func (c *call) aclsAllow(s *control.State, op acl.Operation, r acl.Resource) bool {
	mode, ok := c.permitted(s, op, r)
	return ok || mode == acl.Shadow
}

// aclsShow is aclsAllow for the operation that the request needs.
func (c *call) aclsShow(s *control.State, r acl.Resource) bool {
	return c.aclsAllow(s, needsOf[c.req.Key()].on(r.Type), r)
}

// checkACLs returns nil if the ACLs let the request use a resource. It reports a denial, also in the mode shadow.
func (t *Tunnel) checkACLs(s *control.State, c *call, r acl.Resource) *fault {
	return t.checkOperation(s, c, needsOf[c.req.Key()].on(r.Type), r)
}

func (t *Tunnel) checkOperation(s *control.State, c *call, op acl.Operation, r acl.Resource) *fault {
	mode, ok := c.permitted(s, op, r)
	if ok {
		return nil
	}
	a := acl.Attempt{Principal: c.principal(), Operation: op, Resource: r}
	t.metrics.aclDenials.WithLabelValues(mode.String(), r.Type.String()).Inc()
	if t.onACLDenial != nil {
		t.onACLDenial(c.who, mode, acl.Denial{Attempt: a, Host: c.from.GetClientHost()})
	}
	if mode == acl.Shadow {
		return nil
	}
	return &fault{a.Code(), a.Refusal()}
}

// aclOperations returns the authorized operations that the ACLs leave.
func (c *call) aclOperations(s *control.State, r acl.Resource) int32 {
	mode, client := c.aclClient(s)
	switch {
	case mode != acl.On:
		return ^0
	case r.Type == acl.Cluster && !client.Decide(acl.Describe, r).Allowed:
		return 0 // as in Kafka
	}
	return client.Operations(r)
}
