package client

import (
	"context"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// AccessQuery asks who can use a topic.
type AccessQuery struct {
	Topic string // empty: any topic of the default share
	Group string // empty: all groups
}

// TopicAccess lists who can use a topic.
type TopicAccess struct {
	Share string
	// Groups is sorted by group, then produce, fetch and jobs. If the query names a topic but no group, it lists only the groups that can
	// reach the share.
	Groups []GroupAccess
	// WaitsForEncryption: the query's group gets some records only after a worker has rewritten them.
	WaitsForEncryption bool
	TooOld             bool // the share is encrypted, and that group has agents that can't decrypt
}

// GroupAccess reports whether the agents of a group can use a topic in one role.
type GroupAccess struct {
	Group, Role  string
	Allowed      bool // for at least one identity
	ReachesShare bool // allowed for some topic of the share
	Identities   []AccessIdentity
	Grants       []CoveringGrant // for this role and topic
	BucketRole   string          // empty: the share names none
	Agents       int32           // running with this role
}

// AccessIdentity is one way for the agents of a group to log in.
type AccessIdentity struct {
	Binding  string // empty: the cluster is open, or the group has no binding
	Allowed  bool
	Reason   string    // why not
	LastUsed time.Time // at most one audit interval after the actual use; zero: the audit has no record
	Lacks    string    // controlpb.LacksBinding, LacksRole or LacksResumption, if that is the reason
}

// CoveringGrant is a grant that covers a topic, or covered it until it expired.
type CoveringGrant struct {
	Name  string    `json:"name"`
	Until time.Time `json:"until,omitzero"` // zero: no end
	Ended bool      `json:"ended"`
}

// Access asks who can use a topic. It needs admin. The error for a topic that does not exist wraps topic.ErrUnknown.
func (c *Client) Access(ctx context.Context, q AccessQuery) (TopicAccess, error) {
	got, err := controlpb.NewWallsServiceClient(c.conn(always)).Access(ctx, &controlpb.AccessRequest{Topic: q.Topic, Group: q.Group})
	switch {
	case err != nil:
		return TopicAccess{}, err
	case got.GetUnknownTopic():
		return TopicAccess{}, fmt.Errorf("ask who has access to %s: %w", q.Topic, topic.ErrUnknown)
	}
	answer := TopicAccess{Share: got.GetShare(), WaitsForEncryption: got.GetWaitsForEncryption(), TooOld: got.GetTooOld()}
	for _, a := range got.GetAccess() {
		g := GroupAccess{
			Group: a.GetGroup(), Role: a.GetRole(), Allowed: a.GetAllowed(), ReachesShare: a.GetReachesShare(), BucketRole: a.GetBucketRole(), Agents: a.GetAgents(),
		}
		for _, id := range a.GetIdentities() {
			g.Identities = append(g.Identities, AccessIdentity{id.GetBinding(), id.GetAllowed(), id.GetReason(), timeOrZero(id.GetLastUsed()), id.GetLacks()})
		}
		for _, grant := range a.GetGrants() {
			g.Grants = append(g.Grants, CoveringGrant{grant.GetName(), timeOrZero(grant.GetUntil()), grant.GetEnded()})
		}
		answer.Groups = append(answer.Groups, g)
	}
	return answer, nil
}

func timeOrZero(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
}
