package reach

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/mirrortext"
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

func adding(m mirrortext.Mirror, grants ...client.AccessGrant) Facts {
	f := filtered().WithGrants(grants...)
	f.Mirrors = append(f.Mirrors, m)
	return f
}

func TestWhatMakesAFilterVoid(t *testing.T) {
	ended, closed, unenforced := grant("acme", "fetch", "shop", ""), filtered().WithShares(withRole("fetch", "arn:a")), filtered()
	ended.Until, closed.ClosedRoles = now, []client.ClosedRole{{Share: "shop", Group: "acme", Role: "fetch", ARN: "arn:a"}}
	unenforced.Unenforced, unenforced.Mirrors[0].SourceShare = true, "default"
	for name, c := range map[string]struct {
		after Facts
		want  string
	}{
		"nothing":                        {filtered(), ""},
		"a grant for the source":         {filtered().WithGrants(grant("acme", "fetch", "shop", "orders")), "ids by agents of orders"},
		"a grant for another topic":      {filtered().WithGrants(grant("acme", "fetch", "shop", "prices")), "ids by bucket of orders"},
		"a grant for its table":          {filtered().WithGrants(grant("acme", "table", "shop", "orders")), "ids by table of orders"},
		"a grant for another table":      {filtered().WithGrants(grant("acme", "table", "shop", "prices")), ""},
		"a grant to write":               {filtered().WithGrants(grant("acme", "produce", "shop", "")), ""},
		"a grant for jobs":               {filtered().WithGrants(grant("acme", "jobs", "shop", "")), "ids by bucket of orders"},
		"a grant that has ended":         {filtered().WithGrants(ended), ""},
		"a grant of another group":       {filtered().WithGrants(grant("ads", "fetch", "shop", "")), ""},
		"a role without a grant":         {filtered().WithShares(withRole("fetch", "arn:a")), "ids by bucket of orders"},
		"a closed role":                  {closed, ""},
		"opening that role":              {closed.WithOpened([]string{"arn:a"}), "ids by bucket of orders"},
		"a table role at AWS":            {filtered().WithShares(withRole("table", "arn:a")), ""},
		"a table role at Google":         {filtered().WithShares(withRole("table", "a@b")), "ids by table of orders"},
		"grants that aren't enforced":    {unenforced, "ids by agents of orders"},
		"a whole mirror beside it":       {adding(mirror("whole", "for-acme", "orders")), "ids by bucket of whole"},
		"a wider mirror beside it":       {adding(mirror("more", "for-acme", "orders", "id", "email")), "ids by bucket of more"},
		"a copy of the mirror beside it": {adding(mirror("copy", "for-acme", "ids")), ""},
		"a whole mirror elsewhere":       {adding(mirror("whole", "other", "orders")), ""},
		"a grant for that mirror":        {adding(mirror("whole", "other", "orders"), grant("acme", "fetch", "other", "whole")), "ids by agents of whole"},
	} {
		var got []string
		for _, v := range NewVoids(filtered().Map(), c.after.Map()) {
			if v.Way.Group == "acme" {
				got = append(got, fmt.Sprintf("%s by %s of %s", v.Mirror, v.Way.By, v.Way.Topic))
			} else {
				t.Errorf("%s: %s", name, v)
			}
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestReadersInAnUnseenShareCount(t *testing.T) {
	m := mirror("ids", "for-acme", "orders", "id")
	m.Readers = []string{"acme"}
	owner := From(client.AccessConfig{}, []mirrortext.Mirror{m}, now)
	if voids := NewVoids(owner.Map(), owner.WithGrants(grant("acme", "fetch", "shop", "orders")).Map()); len(voids) != 1 {
		t.Errorf("the source's owner gets the warnings %v", voids)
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
	if ways := Besides(m.Ways("acme", "shop", "a")); len(ways) != 2 || len(m.Voids()) != 0 {
		t.Errorf("got %v", ways)
	}
}

func TestOneShareCannotUseUpTheSearchOfAnother(t *testing.T) {
	f := filtered().WithGrants(grant("acme", "fetch", "shop", "orders"))
	for i := range 400 {
		m := mirror(fmt.Sprint("m", i), "crowd", "a-big", "id")
		m.SourceShare = "big"
		f.Mirrors, f.Grants = append(f.Mirrors, m), append(f.Grants, grant(fmt.Sprint("g", i), "fetch", "crowd", ""))
	}
	if voids := f.Map().Voids(); len(voids) != 2 || !voids[0].Unchecked || voids[1].Mirror != "ids" {
		t.Errorf("got %v", voids)
	}
}

func TestAFilterIsVoidInAnyOrder(t *testing.T) {
	part, source, jobs := grant("acme", "fetch", "for-acme", "ids"), grant("acme", "fetch", "shop", "orders"), grant("acme", "jobs", "shop", "")
	part.Until = now
	ended, replacing := filtered().WithGrants(part), source
	replacing.Name = part.Name
	offered, onlyOffered := filtered(), Facts{Now: now}
	offered.Offers, onlyOffered.Offers = []client.AccessGrant{jobs}, []client.AccessGrant{jobs}
	open := adding(mirror("whole", "default", "orders"))
	unenforced := open
	unenforced.Unenforced = true
	for name, c := range map[string]struct {
		before, after Facts
		want          int
	}{
		"the source after the mirror's grant has ended": {ended, ended.WithGrants(source), 1},
		"a renewal after that":                          {ended.WithGrants(source), filtered().WithGrants(source), 1},
		"another grant after that":                      {ended.WithGrants(source), ended.WithGrants(source, grant("ads", "fetch", "shop", "")), 0},
		"the source after that grant was deleted":       {ended.WithoutGrant(part.Name), ended.WithoutGrant(part.Name).WithGrants(source), 0},
		"the source in place of the mirror":             {filtered(), filtered().WithGrants(replacing), 1},
		"deleting the mirror's grant":                   {filtered().WithGrants(source), filtered().WithGrants(source).WithoutGrant(part.Name), 0},
		"an offer":                                      {filtered(), offered, 1},
		"the mirror while an offer waits":               {onlyOffered, offered, 1},
		"a whole mirror in the share default":           {filtered(), open, 0},
		"the same if grants aren't enforced":            {filtered(), unenforced, 1},
	} {
		if voids := NewVoids(c.before.Map(), c.after.Map()); len(voids) != c.want {
			t.Errorf("%s: got %v, want %d", name, voids, c.want)
		}
	}
	if voids := ended.WithGrants(source).Map().Voids(); len(voids) != 0 {
		t.Errorf("status would warn of a mirror that the group no longer reads: %v", voids)
	}
}

func TestEveryFilterOfAChainCounts(t *testing.T) {
	rows := mirror("rows", "inner", "orders")
	rows.Filter = &mirrortext.Filter{Format: "json", Where: []string{"tenant=acme"}}
	chain := Facts{Mirrors: []mirrortext.Mirror{rows, mirror("ids", "for-acme", "rows", "id"), mirror("all-ids", "other", "orders", "id")}}.
		WithGrants(grant("acme", "fetch", "for-acme", ""))
	voids := NewVoids(chain.Map(), chain.WithGrants(grant("acme", "fetch", "other", "")).Map())
	if !slices.ContainsFunc(voids, func(v Void) bool { return v.Mirror == "ids" && v.Way.Topic == "all-ids" }) {
		t.Errorf("the ids of all tenants give %v", voids)
	}
}

func TestAReviewSaysThatItsReadersWereCut(t *testing.T) {
	f := Facts{Mirrors: []mirrortext.Mirror{mirror("ids", "for-acme", "orders", "id"), mirror("whole", "other", "orders")}}
	f.Mirrors[0].Readers, f.Mirrors[1].Readers = []string{"a", "and 3 more"}, []string{"b", "and 3 more"}
	if voids := f.Map().Voids(); len(voids) != 1 || !voids[0].Unchecked {
		t.Errorf("got %v", voids)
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
