package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/quota"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// LoginRequest describes an agent.
type LoginRequest struct {
	Agent         string // chosen at startup; never changes
	Group         string
	Roles         []string
	Zone          string
	KafkaAddress  string // advertised host:port
	GossipAddress string // host:port
	PeerAddress   string // host:port of the chunk server; empty without the fetch role
	Version       string
	Listeners     []ListenerUse // the agent of a guest is let in only if they are safe
}

// Grant is the result of a login.
type Grant struct {
	Session     uint64
	Incarnation uint32
	Cluster     string // the first part of every object key
	ClusterID   string // the id that Kafka clients see
	NodeID      int32  // the same for every session of this agent
	Lease       time.Duration
	Heartbeat   time.Duration
	GossipKey   []byte // the first of Keys, 32 bytes
	Keys        Keys
	Seeds       []string
	Shares      []Share // the group's shares, with the IAM roles of this group only
	Quota       Quota   // of the agent's group
	Agents      int32   // agents of the group, which share the quota
}

// Beat is the answer to a heartbeat.
type Beat struct {
	Ended         bool
	Incarnation   uint32 // of the session. Only a Membership sets it
	Seeds         []string
	Shares        []Share // current shares
	Quota         Quota
	Agents        int32
	AccessVersion uint64 // increases with every change of the access config
	Keys          *Keys  // nil: the agent has confirmed the last epoch
	LoginVersion  uint64 // see Hooks.LoginVersion

	rules  *controlpb.ClientRules // nil: the agent has the latest
	topics *controlpb.TopicsUpdate
	parts  quota.Parts

	authorities *controlpb.AuthorityNames // nil: the agent has the latest
}

// Keys are the gossip keys of a group. In a rotation all agents first learn the new key, then use it, and
// only then is the old one dropped.
type Keys struct {
	Epoch            uint64   // increases with every change
	Keys             [][]byte // 32 bytes each; the first encrypts, all decrypt
	LeastCertificate uint64   // peer certificates of lower epochs are refused
}

func keysOf(k *controlpb.GossipKeys) *Keys {
	if k == nil || len(k.GetKeys()) == 0 {
		return nil
	}
	return &Keys{k.GetEpoch(), k.GetKeys(), k.GetLeastCertificate()}
}

// Login opens a session. Later calls use it. If the answer of a login is lost, its session expires by itself.
func (c *Client) Login(ctx context.Context, r LoginRequest) (Grant, error) {
	got, err := controlpb.NewMembershipServiceClient(c.conn(onceATerm)).Login(ctx, &controlpb.LoginRequest{
		Agent: r.Agent, Group: r.Group, Roles: r.Roles, Zone: r.Zone, KafkaAddress: r.KafkaAddress,
		GossipAddress: r.GossipAddress, PeerAddress: r.PeerAddress, Version: r.Version, FeatureLevel: controlpb.FeatureLevel,
		Listeners: usersReport(r.Listeners).GetListeners(),
	})
	if err != nil {
		return Grant{}, fmt.Errorf("log in as agent %s of group %s: %w", r.Agent, r.Group, err)
	}
	g := Grant{
		Session: got.GetSession(), Incarnation: got.GetIncarnation(), Cluster: got.GetCluster(), ClusterID: got.GetClusterId(),
		NodeID: got.GetNodeId(), Lease: time.Duration(got.GetLeaseMs()) * time.Millisecond,
		Heartbeat: time.Duration(got.GetHeartbeatMs()) * time.Millisecond, GossipKey: got.GetGossipKey(), Seeds: got.GetSeeds(),
		Shares: agentShares(got.GetShares(), got.GetUnaskedShares(), got.GetEncryptedShares()),
		Quota:  quotaOf(got.GetQuota()), Agents: got.GetAgents(),
	}
	if keys := keysOf(got.GetKeys()); keys != nil {
		g.Keys = *keys
	} else {
		g.Keys.Keys = [][]byte{g.GossipKey}
	}
	if g.Session == 0 || g.Heartbeat <= 0 || g.Lease <= 0 {
		return Grant{}, fmt.Errorf("log in as agent %s of group %s: %w: the answer names session %d, heartbeat %s, lease %s", r.Agent, r.Group, ErrInternal, g.Session, g.Heartbeat, g.Lease)
	}
	if got.GetRules() < controlpb.OldestRules {
		refusal := fmt.Errorf("log in as agent %s of group %s: %w", r.Agent, r.Group, errBefore06)
		return Grant{}, errors.Join(refusal, c.EndSession(ctx, g.Session))
	}
	c.learnNodes(got.GetControlNodes())
	c.seen.note(g.ClusterID, g.Incarnation)
	c.incarnation.Store(g.Incarnation) // first, so that no answer to the new session is mistaken for one of the old incarnation
	c.session.Store(g.Session)
	return g, nil
}

// Usage is how much an agent has served of a topic.
type Usage struct {
	Topic          topic.ID
	Bytes, Records int64
}

// Heartbeat renews a session or reports that it has ended. epoch is the epoch of the group's keys that the
// agent has.
func (c *Client) Heartbeat(ctx context.Context, session, epoch uint64, served ...Usage) (Beat, error) {
	return c.heartbeat(ctx, &controlpb.HeartbeatRequest{Session: session, KeysEpoch: epoch}, served, nil)
}

func (c *Client) heartbeat(ctx context.Context, request *controlpb.HeartbeatRequest, served []Usage, faults []ShareFault) (Beat, error) {
	for _, u := range served {
		request.Fetched = append(request.Fetched, &controlpb.Usage{TopicId: u.Topic[:], Bytes: u.Bytes, Records: u.Records})
	}
	request.Faults = faultsProto(faults)
	request.SubscriptionsSum = c.subscribed.Load().GetSum()
	got, err := controlpb.NewMembershipServiceClient(c.conn(always)).Heartbeat(ctx, request)
	if err != nil {
		return Beat{}, fmt.Errorf("keep session %d: %w", request.GetSession(), err)
	}
	c.learnNodes(got.GetControlNodes())
	c.learnFeatures(got)
	c.m.ends.grants.Store(new(got.GetEndingGrants()))
	return Beat{
		Ended: got.GetEnded(), Seeds: got.GetSeeds(), Shares: agentShares(got.GetShares(), got.GetUnaskedShares(), got.GetEncryptedShares()),
		Quota:  quotaOf(got.GetQuota()),
		Agents: got.GetAgents(), AccessVersion: got.GetWalls(), Keys: keysOf(got.GetKeys()),
		LoginVersion: got.GetUsers().GetVersion(), rules: got.GetAcls().GetRules(), topics: got.GetTopics(), parts: partsOf(request.GetQuotaWants(), got.GetQuotaParts()),
		authorities: got.GetUsers().GetAuthorities(),
	}, nil
}

// EndSession ends a session. After it has returned nil, no more commits of the session are accepted.
func (c *Client) EndSession(ctx context.Context, session uint64) error {
	_, err := controlpb.NewMembershipServiceClient(c.conn(always)).EndSession(ctx, &controlpb.EndSessionRequest{Session: session})
	if err != nil {
		return fmt.Errorf("end session %d: %w", session, err)
	}
	return nil
}

// quotaWants returns the part of a heartbeat about the use of quotas.
func quotaWants(h *Hooks) *controlpb.QuotaWants {
	if h.Wants == nil {
		return nil
	}
	wants, some := h.Wants()
	if !some {
		return nil
	}
	r := &controlpb.QuotaWants{}
	for _, w := range wants {
		r.Accounts, r.Parts = append(r.Accounts, uint64(w.Account)), append(r.Parts, w.Part)
	}
	return r
}

func partsOf(wants *controlpb.QuotaWants, got []float64) quota.Parts {
	parts := quota.Parts{}
	for i := range min(len(wants.GetAccounts()), len(got)) {
		parts[quota.Account(wants.GetAccounts()[i])] = got[i]
	}
	return parts
}
