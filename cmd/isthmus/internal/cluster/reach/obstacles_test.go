package reach

import (
	"slices"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/control/client"
)

// mirrorAndSource has a group with grants for a filtered mirror and for its source, and a role in the source's share.
func mirrorAndSource() (f Facts) {
	f.Mirrors = []mirrortext.Mirror{{Topic: "ids", Share: "out", Source: "orders", SourceShare: "shop", Group: "shop", Filter: &mirrortext.Filter{Format: "json", Keep: []string{"id"}}}}
	f.Shares = []client.Share{{Name: "shop", Roles: []client.ShareRole{{Group: "acme", Role: "fetch", ARN: "arn:a"}}}}
	return f.WithGrants(
		client.AccessGrant{Name: "part", Group: "acme", Access: "fetch", Share: "out"},
		client.AccessGrant{Name: "whole", Group: "acme", Access: "fetch", Share: "shop", Topic: "orders"})
}

func TestRefusedAgentsDoNotHideTheBucket(t *testing.T) {
	ways := mirrorAndSource().Map().Ways("acme", "shop", "orders")
	for _, allowed := range []bool{true, false} {
		shown := Indirect(WithoutRefusedAgents(ways, func(string) bool { return allowed }))
		if atBucket := shown[0].By == Bucket && !shown[0].Mirrored; atBucket == allowed {
			t.Errorf("the agents are allowed: %t, but the other ways are %v", allowed, shown)
		}
	}
}

func TestAReviewKnowsClosedRoles(t *testing.T) {
	line := client.ReviewLine{Grant: client.AccessGrant{Name: "whole", Group: "acme", Access: "fetch", Share: "shop"}, BucketRole: "arn:a"}
	own, other := client.ShareRole{Group: "acme", Role: "fetch", ARN: "arn:a"}, client.ShareRole{Group: "shop", Role: "fetch", ARN: "arn:s"}
	for name, c := range map[string]struct {
		open []client.ShareRole
		want string
	}{"open": {[]client.ShareRole{own, other}, ""}, "closed": {[]client.ShareRole{other}, Closed}, "not recorded": {nil, ""}} {
		known := OfReview(client.Review{Share: "shop", Lines: []client.ReviewLine{line}, OpenRoles: c.open}).Map()
		if got := known.Obstacle("acme", "shop", "fetch"); got != c.want {
			t.Errorf("%s: the obstacle is %q, want %q", name, got, c.want)
		}
	}
}

func TestAGuestReadsNoMirrorAtTheBucket(t *testing.T) {
	both := []string{"acme", "lab"}
	mirror := mirrortext.Mirror{Topic: "copy", Share: "copies", Source: "orders", SourceShare: "shop", Readers: both, BucketReaders: both}
	m := From(client.AccessConfig{Guests: []client.Guest{{Group: "acme"}}}, []mirrortext.Mirror{mirror}, time.Now()).Map()
	if got := m.Readers("copies", "copy"); !slices.Equal(got, []string{"lab"}) {
		t.Errorf("the readers are %q", got)
	}
}
