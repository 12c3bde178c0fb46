package control

import (
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// TestI6DeleteRecordsNeedsEveryGrant: an agent may delete records only if it can read, write and create the topic.
// Without one of the roles or grants, it is denied.
func TestI6DeleteRecordsNeedsEveryGrant(t *testing.T) {
	both := []string{controlpb.RoleProduce, controlpb.RoleFetch}
	for _, x := range []struct {
		name    string
		roles   []string // of the session
		bound   []string // of the binding
		produce *controlpb.Grant
		fetch   *controlpb.Grant
		code    int16
	}{
		{"everything", both, both, &controlpb.Grant{Create: true}, &controlpb.Grant{}, 0},
		{"topics with the prefix", both, both, &controlpb.Grant{Create: true, Topic: "app-", Prefix: true}, &controlpb.Grant{Topic: "app-", Prefix: true}, 0},
		{"an agent that only produces", []string{controlpb.RoleProduce}, both, &controlpb.Grant{Create: true}, &controlpb.Grant{}, kafka.TopicAuthorizationFailed},
		{"an agent that only fetches", []string{controlpb.RoleFetch}, both, &controlpb.Grant{Create: true}, &controlpb.Grant{}, kafka.TopicAuthorizationFailed},
		{"an agent that claims a role", both, []string{controlpb.RoleProduce}, &controlpb.Grant{Create: true}, &controlpb.Grant{}, kafka.TopicAuthorizationFailed},
		{"a grant without create", both, both, &controlpb.Grant{}, &controlpb.Grant{}, kafka.TopicAuthorizationFailed},
		{"no grant to produce", both, both, nil, &controlpb.Grant{}, kafka.TopicAuthorizationFailed},
		{"no grant to fetch", both, both, &controlpb.Grant{Create: true}, nil, kafka.TopicAuthorizationFailed},
		{"a grant to fetch others", both, both, &controlpb.Grant{Create: true}, &controlpb.Grant{Topic: "other"}, kafka.TopicAuthorizationFailed},
		{"a grant to create others", both, both, &controlpb.Grant{Create: true, Topic: "other"}, &controlpb.Grant{}, kafka.TopicAuthorizationFailed},
		{"no grant", both, both, nil, nil, kafka.UnknownTopicOrPartition},
	} {
		w := clusterOfTable(t)
		put := func(c *controlpb.WallChange) {
			if r := w.change(c); r.Code != 0 {
				t.Fatalf("%s: %d, %s", x.name, r.Code, r.Reason)
			}
		}
		put(&controlpb.WallChange{Change: &controlpb.WallChange_PutBinding{PutBinding: &controlpb.Binding{
			Name: "app", Group: "app", Roles: x.bound, Match: &controlpb.Match{Method: access.MethodMTLS, Uri: "spiffe://test/app"},
		}}})
		for access, g := range map[string]*controlpb.Grant{controlpb.RoleProduce: x.produce, controlpb.RoleFetch: x.fetch} {
			if g != nil {
				g.Name, g.Group, g.Share, g.Access = "app-"+access, "app", ownShare, access
				put(&controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{PutGrant: g}})
			}
		}
		who := access.Caller{Agent: "1", Binding: "app", Group: "app", Roles: x.roles}
		d := w.s.Allow(who, access.Call{Kind: access.CallTunnel, Key: kafka.KeyDeleteRecords, Share: ownShare, Topic: "app-repartition"})
		if d.Code != x.code || d.Allowed != (x.code == 0) {
			t.Errorf("%s: %+v, want code %d", x.name, d, x.code)
		}
	}
}
