package bindings

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
)

// TestBindingsThatAdmitNobody: a note says if nobody can log in through a binding, before somebody loses access.
func TestBindingsThatAdmitNobody(t *testing.T) {
	w := client.AccessConfig{Logins: []client.Login{{Method: MethodMTLS, Of: []string{"main", "lab"}}, {Method: MethodOIDC, Of: []string{"https://a"}}}}
	for _, c := range []struct {
		match client.Match
		want  string
	}{
		{client.Match{Method: MethodSigV4, ARN: "arn:aws:iam::111111111111:user/me"}, "--sts-regions"},
		{client.Match{Method: MethodOIDC, Issuer: "https://a", Subject: "s"}, ""},
		{client.Match{Method: MethodOIDC, Issuer: "https://b", Subject: "s"}, "--oidc-issuer"},
		{client.Match{Method: MethodMTLS, URI: "spiffe://lab/agent"}, ""},
		{client.Match{Method: MethodMTLS, URI: "spiffe://la*"}, ""},
		{client.Match{Method: MethodMTLS, URI: "spiffe://labs/agent"}, "--client-ca"},
	} {
		if got := whyNoLogin(w, c.match); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%+v: %q, want %q", c.match, got, c.want)
		}
	}
	if got := whyNoLogin(client.AccessConfig{}, client.Match{Method: MethodSigV4}); got != "" {
		t.Errorf("an owner, who is told no logins: %q", got)
	}
}
