package reach

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/control/client"
)

var now = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)

func grant(group, access, share, topic string) client.AccessGrant {
	return client.AccessGrant{Name: strings.Join([]string{group, access, share, topic}, "-"), Group: group, Access: access, Share: share, Topic: topic}
}

func mirror(topic, share, source string, keep ...string) mirrortext.Mirror {
	m := mirrortext.Mirror{Topic: topic, Share: share, Source: source, SourceShare: "shop", Group: "shop"}
	if len(keep) > 0 {
		m.Filter = &mirrortext.Filter{Format: "json", Keep: keep}
	}
	return m
}

func withRole(access, arn string) client.Share {
	return client.Share{Name: "shop", Roles: []client.ShareRole{{Group: "acme", Role: access, ARN: arn}}}
}

// filtered has a partner that reads only the ids of orders, in a mirror that shop copies and reads.
func filtered() Facts {
	return Facts{Now: now, Mirrors: []mirrortext.Mirror{mirror("ids", "for-acme", "orders", "id")}}.WithGrants(
		grant("acme", "fetch", "for-acme", "ids"), grant("shop", "fetch", "shop", ""), grant("shop", "fetch", "for-acme", ""))
}

func TestReadersInAnUnseenShareCount(t *testing.T) {
	m := mirror("ids", "for-acme", "orders", "id")
	m.Readers = []string{"acme"}
	owner := From(client.AccessConfig{}, []mirrortext.Mirror{m}, now)
	if ways := owner.Map().Ways("acme", "shop", "orders"); len(ways) != 1 || ways[0].By != Unseen {
		t.Errorf("the source's owner sees the ways %v", ways)
	}
	admin := From(filtered().AccessConfig, []mirrortext.Mirror{m}, now)
	if ways := admin.WithoutGrant("acme-fetch-for-acme-ids").Map().Ways("acme", "shop", "orders"); len(ways) != 0 {
		t.Errorf("a reader outlasts its grant: %v", ways)
	}
}

func TestARoleOutlastsItsLastGrant(t *testing.T) {
	one, two := grant("acme", "fetch", "shop", "orders"), grant("acme", "fetch", "shop", "prices")
	both := Facts{Now: now}.WithShares(withRole("fetch", "arn:a")).WithGrants(one, two)
	last := both.WithoutGrant(one.Name)
	none := last.WithoutGrant(two.Name)
	if said := last.Map().Leftovers(); len(said) != 0 {
		t.Errorf("another grant needs the role: %v", said)
	}
	if said := none.Map().Leftovers(); len(said) != 1 || !strings.HasSuffix(said[0], RolesCommand("acme")) {
		t.Errorf("after the last grant: %v", said)
	}
	if ways := none.Map().Ways("", "shop", "salaries"); len(ways) != 1 || ways[0].By != Bucket || !ways[0].Until.IsZero() {
		t.Errorf("the role gives %v", ways)
	}
	closed := none
	closed.ClosedRoles = []client.ClosedRole{{Share: "shop", Group: "acme", Role: "fetch", ARN: "arn:a"}}
	if ways := closed.Map().Ways("", "shop", "orders"); len(ways) != 0 {
		t.Errorf("the closed role gives %v", ways)
	}
	if said := closed.WithGrants(one).Map().Ways("acme", "shop", "orders"); len(said) != 1 || said[0].Command != RolesCommand("acme") {
		t.Errorf("a grant for a closed role: %v", said)
	}
}

func TestAGrantForOneTopicSaysThatItOpensTheShare(t *testing.T) {
	before := Facts{Now: now}
	for topic, want := range map[string][]string{
		"orders": {"group acme gains: read all topics of shop at the bucket, because some objects are not encrypted", "group acme gains: read the topic orders of shop"},
		"":       {"group acme gains: read all topics of shop"},
	} {
		var got []string
		for _, c := range Changes(before.Map(), before.WithGrants(grant("acme", "fetch", "shop", topic)).Map()) {
			got = append(got, c.String())
		}
		if !slices.Equal(got, want) {
			t.Errorf("topic %q: got %q, want %q", topic, got, want)
		}
	}
}

func TestACircleOfMirrorsEnds(t *testing.T) {
	m := Facts{Mirrors: []mirrortext.Mirror{mirror("a", "shop", "b", "id"), mirror("b", "shop", "a")}}.WithGrants(grant("acme", "fetch", "shop", "")).Map()
	if ways := Besides(m.Ways("acme", "shop", "a")); len(ways) != 2 {
		t.Errorf("got %v", ways)
	}
}

func TestARevocationCountsWhileItKeepsTheGroupOut(t *testing.T) {
	f := Facts{Now: now}
	f.Revocations = []client.Revocation{{Group: "acme", At: now}}
	unenforced := f
	unenforced.Unenforced = true
	for i, f := range []Facts{f, unenforced, f.WithGrants(grant("acme", "fetch", "shop", ""))} {
		if _, revoked := f.Map().Revoked("acme"); revoked != (i == 0) {
			t.Errorf("case %d: revoked is %t", i, revoked)
		}
	}
}
