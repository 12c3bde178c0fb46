package access

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/bindings"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/identity"
)

const (
	googleAgent = "isthmus-agent@acme.iam.gserviceaccount.com"
	googleID    = "112233445566778899001"
	azureTenant = "0b0f7a5c-3c1e-4d52-9a5e-6d3f0a1b2c3d"
	azureObject = "5e2d1c0b-9a88-4776-9655-443322110000"
)

// TestIdentitiesAsPeopleTypeThem: flags of bindings accept other letter case, and say what is wrong with other values.
func TestIdentitiesAsPeopleTypeThem(t *testing.T) {
	google := client.Match{Method: bindings.MethodGoogle, Subject: googleAgent}
	azure := client.Match{Method: bindings.MethodAzure, Issuer: azureTenant, Subject: azureObject}
	withID := google
	withID.UniqueID = googleID
	for _, c := range []struct {
		before client.Match
		flags  string
		want   client.Match
		says   string
	}{
		{flags: "--google-account " + googleAgent, want: google},
		{flags: "--google-account Isthmus-Agent@acme.iam.gserviceaccount.com --unique-id " + googleID, want: withID},
		{flags: "--subject " + googleAgent + " --issuer " + identity.GoogleIssuer, want: google},
		{flags: "--azure-identity " + strings.ToUpper(azureTenant+"/"+azureObject), want: azure},
		{flags: "--issuer " + azureTenant + " --subject " + azureObject, want: azure},
		{before: azure, flags: "--google-account " + googleAgent, want: google},
		{before: google, flags: "--azure-identity " + azureTenant + "/" + azureObject, want: azure},
		{before: google, flags: "--google-account= --uri spiffe://lab/a", want: client.Match{Method: bindings.MethodMTLS, URI: "spiffe://lab/a"}},
		{before: withID, flags: "--unique-id=", want: google},

		{flags: "--google-account ada@example.com", says: "not a Google service account"},
		{flags: "--azure-identity " + azureObject, says: "write TENANT/OBJECT"},
		{flags: "--azure-identity acme.example/agent", says: "write TENANT/OBJECT"},
		{flags: "--google-account " + googleAgent + " --azure-identity " + azureTenant + "/" + azureObject, says: "give only one of them"},
		{flags: "--google-account " + googleAgent + " --issuer https://issuer.example", says: "give only one of them"},
		{flags: "--google-account " + googleAgent + " --arn arn:aws:iam::111111111111:user/me", says: "in one way"},
		{flags: "--azure-identity " + azureTenant + "/" + azureObject + " --unique-id 1", says: "in one way"},
		{flags: "--unique-id 1", says: "needs --arn or --google-account"},

		{flags: "--issuer https://i --claim Groups=a=b", want: client.Match{Method: bindings.MethodSSO, Issuer: "https://i", Claim: "groups", Subject: "a=b"}},
		{before: client.Match{Issuer: "https://i", Claim: "sub", Subject: "x"}, flags: "--claim= --uri spiffe://a/b", want: client.Match{Method: bindings.MethodMTLS, URI: "spiffe://a/b"}},
		{flags: "--issuer https://i --claim ann@example.com", says: "write NAME=VALUE"},
		{flags: "--claim sub=x", says: "needs --issuer"},
		{flags: "--issuer https://i --claim sub=x --group lab --roles fetch", says: "are for people"},
	} {
		var f bindingFlags
		flags := pflag.NewFlagSet("", pflag.ContinueOnError)
		f.add(flags)
		if err := flags.Parse(append(strings.Fields(c.flags), "--admin")); err != nil {
			t.Fatal(err)
		}
		b := client.Binding{Match: c.before}
		_, err := f.set(flags, &b, nil)
		switch {
		case c.says == "" && (err != nil || b.Match != c.want):
			t.Errorf("%s: %+v, %v; want %+v", c.flags, b.Match, err, c.want)
		case c.says != "" && (err == nil || !strings.Contains(err.Error(), c.says)):
			t.Errorf("%s: %v, want %q", c.flags, err, c.says)
		}
	}
	file, _, err := clusterfile.Read([]string{"-"}, strings.NewReader(`
bindings:
- {name: google, match: {sub: `+googleAgent+`, unique_id: `+googleID+`}, grant: {admin: true}}
- {name: azure, match: {method: azure-oidc, issuer: `+azureTenant+`, sub: `+azureObject+`}, grant: {admin: true}}
- {name: terraform, match: {method: google-oidc, sub: `+googleAgent+`, unique_id: "`+googleID+`"}, grant: {admin: true}}
`))
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []client.Match{withID, azure, withID} {
		if got := file.Bindings[i].Binding().Match; got != want {
			t.Errorf("binding %d of a file: %+v", i, got)
		}
	}
}
