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
	if said := Cautions(both.Map(), last.Map()); len(said) != 0 {
		t.Errorf("another grant needs the role: %v", said)
	}
	if said := Cautions(last.Map(), none.Map()); len(said) != 1 || !strings.HasSuffix(said[0], CloseCommand("shop", "acme", "fetch")) {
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
	if said := Cautions(closed.Map(), closed.WithGrants(one).Map()); len(said) != 1 || !strings.HasSuffix(said[0], OpenCommand("shop", "acme", "fetch")) {
		t.Errorf("a grant for a closed role: %v", said)
	}
}

func TestAGrantForOneTopicSaysThatItOpensTheShare(t *testing.T) {
	before := Facts{Now: now}
	for topic, want := range map[string][]string{
		"orders": {"group acme gains: read all topics of shop at the bucket, because they share objects", "group acme gains: read the topic orders of shop"},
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
