package reach

import (
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
)

// encrypted has a partner that reads a filtered mirror of orders, and the topic prices of the same share.
func encrypted(e client.ShareEncryption, shop client.Share) Facts {
	f := filtered().WithShares(shop).WithGrants(grant("acme", "fetch", "shop", "prices"))
	e.Encrypted = true
	f.Encrypts, f.Encryption = true, map[string]client.ShareEncryption{"shop": e}
	return f
}

func TestWhatOpensAnEncryptedShareAtTheBucket(t *testing.T) {
	role, none, noRoles := withRole("fetch", "arn:a"), withRole("fetch", ""), client.Share{Name: "shop"}
	beside, withTokens := client.ShareEncryption{BesideMeta: true}, client.ShareEncryption{BesideMeta: true, IssuesTokens: true}
	older := encrypted(beside, role)
	older.Encrypts = false
	for name, c := range map[string]struct {
		facts Facts
		want  string
	}{
		"a role":                           {encrypted(beside, role), ""},
		"a role that is about to be made":  {encrypted(beside, noRoles).WithNewRole("shop", "acme", "fetch"), ""},
		"an issued token":                  {encrypted(withTokens, noRoles), ""},
		"own credentials for other bucket": {encrypted(client.ShareEncryption{}, none), ""},
		"plain objects that others know":   {encrypted(client.ShareEncryption{PlainReaders: []string{"ads"}}, role), ""},
		"plain objects that it knows":      {encrypted(client.ShareEncryption{PlainReaders: []string{"acme"}}, role), Plain},
		"an older control plane":           {older, Plain},
		"a bucket without roles":           {encrypted(beside, noRoles), Meta},
		"own credentials despite tokens":   {encrypted(withTokens, none), Meta},
		"a grant for jobs":                 {encrypted(beside, role).WithGrants(grant("acme", "jobs", "shop", "")), Works},
	} {
		m := c.facts.Map()
		if w, found := m.AtBucket("acme", "shop"); w.Because != c.want || found != (c.want != "") {
			t.Errorf("%s: got %v, want the reason %q", name, w, c.want)
		}
	}
}

func TestARoleToReadOutlastsItsGrantsOnlyForPlainObjects(t *testing.T) {
	for want, readers := range [][]string{nil, {"acme"}} {
		f := encrypted(client.ShareEncryption{PlainReaders: readers}, withRole("fetch", "arn:a")).WithoutGrant("acme-fetch-shop-prices")
		if got := f.Map().LeftoverRoles(); len(got) != want {
			t.Errorf("with the plain readers %v: %v", readers, got)
		}
	}
}
