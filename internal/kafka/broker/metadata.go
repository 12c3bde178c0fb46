package broker

import (
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/kafka/aclgate"
	"github.com/isthmusdata/isthmus/internal/kafka/alias"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// Metadata, key 3, versions 0 to 13: the members of the agent's own group, and topics from a confirmed read at the
// control plane. So every agent shows a new topic at once.
//
//   - The leader of a partition is a hint. It depends on the zone that the client names with zone= in its client.id.
//     The leader epoch is the cluster's incarnation.
//   - With connections=N in its client.id, a client gets N broker ids for each agent: see package alias. Every answer lists them all,
//     because librdkafka drops a broker that is missing. The controller has its real id.
//   - kafkajs gets one leader for all partitions, see soleLeader.
//   - There are as many replicas as the topic's replication factor says, because tools count them.
//   - The agent names itself as the controller, unless it drains. Clients don't expect brokers to agree on it: Apache Kafka names a random one.
//   - A missing topic is created if the configuration and the client allow it. Clients can forbid it from version 4.
//   - A topic that the ACLs don't let the client describe is left out of a list, and otherwise gets TOPIC_AUTHORIZATION_FAILED (29). So
//     does a missing one that the client asks to create and may not.
//   - Clients can ask by topic id from version 12.
//   - While the control plane doesn't answer, the topics come from the cache. A topic that is not there gets
//     LEADER_NOT_AVAILABLE (5), not UNKNOWN_TOPIC_OR_PARTITION (3). That takes no time once the agent is cut off.
//   - If the agent has never read the list of all topics, a list from the cache may be incomplete. Version 13 then has
//     REQUEST_TIMED_OUT (7) at the top. Older versions can't report it, so their connection is closed.
func (b *broker) metadata() wire.API {
	return wire.API{Key: int16(kmsg.Metadata), Min: 0, Max: 13, Handler: wire.SerialReply(b.serveMetadata), Weight: localWeight}
}

// allTopicsRequest identifies a request for all topics. Equal requests share one response, because a few bytes can ask
// for thousands of topics.
type allTopicsRequest struct {
	client   aclgate.Key
	version  int16
	listener string
	zone     string
	aliases  int  // at most alias.MaxOfAgent
	merged   bool // see confusesBrokers
	topics   bool // with the authorized operations of topics
	cluster  bool // with those of the cluster
}

// metadataWithCode is the first version of Metadata that has an error code for the whole response.
const metadataWithCode = 13

// errIncompleteList closes a connection, so that its client asks again. A client that subscribes by pattern would believe the list.
var errIncompleteList = errors.New("the control plane doesn't answer, and this agent has never read the list of all topics")

func (b *broker) serveMetadata(ctx context.Context, r *wire.Request) (wire.Reply, error) {
	req := r.Body.(*kmsg.MetadataRequest)
	client := b.ACLs.Client(r)
	if !asksForAll(req) {
		return wire.Reply{Body: b.describe(ctx, r, &client)}, nil
	}
	key := allTopicsRequest{
		client.Key(), r.Version, r.Conn.Listener(), clientZone(r.ClientID), alias.Asked(r.ClientID), confusesBrokers(r.Conn.Software()),
		req.IncludeTopicAuthorizedOperations, req.IncludeClusterAuthorizedOperations,
	}
	body, err := b.lists.ask(ctx, key, func() ([]byte, time.Duration) {
		// Other clients may wait for the response even if this one is gone.
		resp := b.describe(context.WithoutCancel(ctx), r, new(b.ACLs.Client(r)))
		if resp.SetVersion(r.Version); resp.ErrorCode != 0 && r.Version < metadataWithCode {
			return nil, b.maxListWork()
		}
		return resp.AppendTo(nil), b.maxListWork()
	})
	if err == nil && body == nil {
		err = errIncompleteList
	}
	return wire.Reply{Gathered: net.Buffers{body}}, err
}

func asksForAll(req *kmsg.MetadataRequest) bool {
	return req.Topics == nil || (req.Version == 0 && len(req.Topics) == 0)
}

func (b *broker) describe(ctx context.Context, r *wire.Request, client *aclgate.Client) *kmsg.MetadataResponse {
	req := r.Body.(*kmsg.MetadataRequest)
	resp := kmsg.NewPtrMetadataResponse()
	wanted, code := b.wanted(ctx, r, client)
	v := b.viewOf(r) // after the wait for the topics, so that the leaders are among its members
	resp.ClusterID, resp.ControllerID = new(b.ClusterID), v.controllerAmong(v.members)
	for _, m := range v.members {
		for _, id := range v.aliases.IDs(m.NodeID) {
			rb := kmsg.NewMetadataResponseBroker()
			rb.NodeID, rb.Host, rb.Port, rb.Rack = id, m.Host, m.Port, rack(m)
			resp.Brokers = append(resp.Brokers, rb)
		}
	}
	if req.IncludeClusterAuthorizedOperations {
		resp.AuthorizedOperations = b.clusterOperations(ctx, r)
	}
	resp.ErrorCode = code
	for _, f := range wanted {
		if asksForAll(req) && !client.Sees(f.Topic.Name) {
			continue
		}
		if f.byID && f.Code == 0 {
			f.deny(client.Check(acl.Describe, acl.OnTopic(f.Topic.Name)))
		}
		resp.Topics = append(resp.Topics, v.topic(f))
		if f.Code == kafka.UnknownTopicOrPartition { // the response has no room for a message
			r.Refused(f.name, f.Code, topic.Unknown(b.GroupName, f.name, f.Found))
		} else if f.Code != 0 {
			r.Refused(f.name, f.Code, f.reason)
		}
	}
	if req.IncludeTopicAuthorizedOperations {
		b.addOperations(ctx, r, req, resp)
	}
	return resp
}

// addOperations adds the authorized operations of each topic. Like Kafka, it does so for unknown topics too.
func (b *broker) addOperations(ctx context.Context, r *wire.Request, req *kmsg.MetadataRequest, resp *kmsg.MetadataResponse) {
	var names []string
	if !asksForAll(req) {
		for _, t := range resp.Topics {
			if t.Topic != nil && t.ErrorCode != kafka.InvalidTopicException && t.ErrorCode != kafka.TopicAuthorizationFailed {
				names = append(names, *t.Topic)
			}
		}
		if len(names) == 0 {
			return
		}
	}
	operations := b.topicOperations(ctx, r, names)
	for i := range resp.Topics {
		t := &resp.Topics[i]
		if t.Topic == nil {
			continue
		}
		if o, ok := operations[*t.Topic]; ok {
			t.AuthorizedOperations = o
		}
	}
}

// wanted finds the topics of a Metadata request. A code other than 0 means that some may be missing.
func (b *broker) wanted(ctx context.Context, r *wire.Request, client *aclgate.Client) (_ []wantedTopic, code int16) {
	req := r.Body.(*kmsg.MetadataRequest)
	ctx, cancel := context.WithTimeout(ctx, b.cfg.CallTimeout)
	defer cancel()
	if asksForAll(req) {
		return b.allTopics(ctx, r)
	}
	b.Topics.keepListed()
	want, q := splitRequest(req, client)
	create := b.cfg.AutoCreate && (req.Version < 4 || req.AllowAutoTopicCreation)
	q.Create = create && !slices.ContainsFunc(q.Names, func(name string) bool { return !client.Passes(acl.Create, acl.OnTopic(name)) })
	if len(q.Names)+len(q.IDs) == 0 {
		return want, 0
	}
	found, err := b.Topics.ask(ctx, q)
	if err != nil {
		if errors.Is(err, topic.ErrDenied) {
			b.logFailure(r, "Metadata", "the control plane denied the metadata request", err)
			return denied(want), 0
		}
		b.logFailure(r, "Metadata", "cannot get topics from the control plane, answering from the cache", err)
		return b.lastKnown(want), 0
	}
	names, ids := found[:len(q.Names)], found[len(q.Names):]
	for i := range want {
		w := &want[i]
		switch {
		case w.decided:
		case w.byID:
			w.Found, ids = ids[0], ids[1:]
		default:
			w.Found, names = names[0], names[1:]
		}
	}
	if create && !q.Create {
		b.createAllowed(ctx, r, client, want)
	}
	return want, 0
}

// createAllowed creates those of the missing topics that the ACLs let the client create.
func (b *broker) createAllowed(ctx context.Context, r *wire.Request, client *aclgate.Client, want []wantedTopic) {
	q := topic.Query{Create: true}
	var missing []*wantedTopic
	for i := range want {
		if w := &want[i]; !w.byID && w.Code == kafka.UnknownTopicOrPartition && !w.deny(client.Check(acl.Create, acl.OnTopic(w.name))) {
			q.Names, missing = append(q.Names, w.name), append(missing, w)
		}
	}
	if len(missing) == 0 {
		return
	}
	found, err := b.Topics.ask(ctx, q)
	if err != nil {
		b.logFailure(r, "Metadata", "cannot create topics at the control plane", err)
	}
	for i, w := range missing {
		if w.Found = (topic.Found{Code: failedCode(err)}); err == nil {
			w.Found = found[i]
		}
	}
}

// wantedTopic is a topic of the request, by name or by id, and what was found.
type wantedTopic struct {
	name    string
	id      topic.ID
	byID    bool
	decided bool   // known without the control plane
	reason  string // for the log
	topic.Found
}

// deny refuses the topic if the ACLs have denied something, and reports that.
func (w *wantedTopic) deny(denied *acl.Attempt) bool {
	if denied != nil {
		w.Found, w.decided, w.reason = topic.Found{Code: denied.Code()}, true, denied.Refusal()
	}
	return denied != nil
}

// splitRequest returns the topics of the request without duplicates, and the query for those that the control plane must
// look up.
func splitRequest(req *kmsg.MetadataRequest, client *aclgate.Client) (want []wantedTopic, q topic.Query) {
	seen := make(map[string]bool, len(req.Topics))
	for _, t := range req.Topics {
		w := wantedTopic{id: t.TopicID, byID: t.Topic == nil}
		key := "\x00" + string(t.TopicID[:])
		if t.Topic != nil {
			w.name, key = *t.Topic, *t.Topic
		}
		if seen[key] {
			continue
		}
		seen[key] = true
		switch {
		case w.byID:
			q.IDs = append(q.IDs, w.id)
		case topic.CheckName(w.name) != nil:
			w.Found, w.decided = topic.Found{Code: kafka.InvalidTopicException}, true
		case !w.deny(client.Check(acl.Describe, acl.OnTopic(w.name))):
			q.Names = append(q.Names, w.name)
		}
		want = append(want, w)
	}
	return want, q
}

func (b *broker) allTopics(ctx context.Context, r *wire.Request) (want []wantedTopic, code int16) {
	found, err := b.Topics.ask(ctx, topic.Query{All: true})
	if errors.Is(err, topic.ErrDenied) {
		b.logFailure(r, "Metadata", "the control plane denied the metadata request", err)
		return nil, 0
	}
	if err != nil {
		b.logFailure(r, "Metadata", "cannot get topics from the control plane, answering from the cache", err)
		known, complete := b.Topics.known()
		if !complete {
			code = kafka.RequestTimedOut
		}
		for _, t := range known {
			found = append(found, topic.Found{Topic: t})
		}
	}
	want = make([]wantedTopic, 0, len(found))
	for _, f := range found {
		switch f.Code {
		case 0:
			want = append(want, wantedTopic{Found: f})
		case kafka.UnsupportedVersion: // with its code in the list, sarama would refuse all topics
			r.Refused(f.Topic.Name, f.Code, "lists leave the topic out, because this agent doesn't know one of its configs: upgrade the agent")
		}
	}
	return want, code
}

// denied answers when the control plane denies the agent's request. The agent must not show what it has in its cache.
func denied(want []wantedTopic) []wantedTopic {
	for i := range want {
		if w := &want[i]; !w.decided {
			w.Found = topic.Found{Code: kafka.TopicAuthorizationFailed}
		}
	}
	return want
}

// lastKnown answers from the cache. Topics that are not there get a code that makes clients retry.
func (b *broker) lastKnown(want []wantedTopic) []wantedTopic {
	for i := range want {
		w := &want[i]
		if w.decided {
			continue
		}
		e, ok := b.Topics.get(w.name)
		if w.byID {
			e, ok = b.Topics.getID(w.id)
		}
		if w.Found = (topic.Found{Topic: e.topic}); !ok {
			w.Code = kafka.LeaderNotAvailable
		}
	}
	return want
}

// view is what Metadata shows to one client.
type view struct {
	brokers
	zone     string
	epoch    int32
	members  []Member
	aliases  *alias.View
	replicas map[replicaKey][]int32
	sole     *Member // leads all partitions; nil: each has its own leader
}

func (b *broker) viewOf(r *wire.Request) *view {
	group, zone := b.brokersOf(r), clientZone(r.ClientID)
	members := group.members()
	return &view{group, zone, int32(b.Incarnation()), members, aliasesOf(members, alias.Asked(r.ClientID)), map[replicaKey][]int32{}, group.soleLeader(r, zone)}
}

// kafkajsMetadata is the highest version of Metadata that kafkajs knows. It sends no name of its software. kafka-go's Reader is alike, but
// only that sends version 0 of ApiVersions.
const kafkajsMetadata = 6

// soleLeader returns the agent that leads all partitions for a client that may be a producer of kafkajs, and nil for others.
//
// When kafkajs retries a send, it skips the brokers that have answered, and reports success. So it loses the records of a partition that
// has just moved to one of those. With one leader, a send has one answer. Lists of all topics are shared, and kafkajs sends by none.
func (g brokers) soleLeader(r *wire.Request, zone string) *Member {
	req, ok := r.Body.(*kmsg.MetadataRequest)
	if software, _ := r.Conn.Software(); !ok || software != "" || r.Version != kafkajsMetadata || r.Conn.AskedInVersion0() || asksForAll(req) {
		return nil
	}
	m := g.choose(Group.Leader, partitionFor(r.Conn.RemoteHost()+" "+r.ClientID), zone)
	if !slices.Contains(m.Roles, RoleProduce) {
		return nil
	}
	return &m
}

func (v *view) leaderID(t *topic.Topic, index int32) int32 {
	if v.sole != nil && !t.Internal {
		return v.sole.NodeID
	}
	return v.aliases.Leader(topic.Partition{Topic: t.ID, Index: index}, v.leaderOf(t, index, v.zone).NodeID)
}

type replicaKey struct {
	leader int32
	factor int
}

// replicasOf returns as many brokers as the replication factor says: the leader, then the other members, and again
// from the first if there are too few. All of them can read every record, so all are in sync.
func (v *view) replicasOf(leader int32, factor int) []int32 {
	key := replicaKey{leader, factor}
	if have := v.replicas[key]; have != nil {
		return have
	}
	first := max(0, slices.IndexFunc(v.members, func(m Member) bool { return m.NodeID == v.aliases.Agent(leader) }))
	replicas := []int32{leader}
	for i := 1; i < factor; i++ {
		replicas = append(replicas, v.members[(first+i)%len(v.members)].NodeID)
	}
	v.replicas[key] = replicas
	return replicas
}

func (v *view) topic(w wantedTopic) kmsg.MetadataResponseTopic {
	t := kmsg.NewMetadataResponseTopic()
	t.ErrorCode = w.Code
	if w.Code != 0 {
		if t.TopicID = w.id; !w.byID {
			t.Topic = new(w.name)
		}
		return t
	}
	t.Topic, t.TopicID, t.IsInternal = new(w.Topic.Name), w.Topic.ID, w.Topic.Internal
	t.Partitions = make([]kmsg.MetadataResponseTopicPartition, w.Topic.Partitions)
	for i := range t.Partitions {
		p := &t.Partitions[i]
		p.Default()
		p.Partition, p.LeaderEpoch = int32(i), v.epoch
		p.Leader = v.leaderID(&w.Topic, p.Partition)
		p.Replicas = v.replicasOf(p.Leader, int(w.Topic.ReplicationFactor))
		p.ISR = p.Replicas
	}
	return t
}

// timeout returns the client's timeout, but at most CallTimeout.
func (b *broker) timeout(millis int32) time.Duration {
	if d := time.Duration(millis) * time.Millisecond; d > 0 {
		return min(d, b.cfg.CallTimeout)
	}
	return b.cfg.CallTimeout
}
