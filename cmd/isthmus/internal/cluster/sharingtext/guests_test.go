package sharingtext

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
)

func TestAGuestsReadersAreWhoeverHasAPassword(t *testing.T) {
	r := client.Review{Share: "shop", Lines: []client.ReviewLine{{
		Grant:      client.AccessGrant{Name: "g", Group: "acme", Share: "shop", Access: "fetch", Topic: "orders"},
		Identities: []string{"spiffe://shop/acme"}, Guest: "acme.example:9093",
	}}}
	const want = "whoever has a password of the guest at acme.example:9093, through agents that you run as spiffe://shop/acme"
	if got := strings.Join(Rows(r)[0].Identities, ", "); got != want || len(Cautions(r)) > 0 {
		t.Errorf("%s, with the cautions %q", got, Cautions(r))
	}
	if r.Lines[0].Guest = ""; len(Cautions(r)) != 1 {
		t.Errorf("the cautions for an account are %q", Cautions(r))
	}
}
