package invite

import (
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
)

func TestAGuestsAddressAsPeopleTypeIt(t *testing.T) {
	for typed, want := range map[string]string{
		"acme.example:9093": "acme.example:9093", " Acme.Example.:9093/ ": "acme.example:9093", "SASL_SSL://acme.example:9093": "acme.example:9093",
		"LOCALHOST:9100": "localhost:9100", "[2001:DB8::1]:9093": "[2001:db8::1]:9093",
		"acme.example": "", ":9093": "", "0.0.0.0:9093": "", "https://acme.example:9093": "", "": "",
	} {
		if got, err := ParseGuestAddress(typed); got != want || (err == nil) != (want != "") {
			t.Errorf("%q: %q, %v", typed, got, err)
		}
	}
}

func TestWhoRunsAGuestsAgents(t *testing.T) {
	const role, tenant = "arn:aws:iam::222222222222:role/agent", "0b0f7a5c-3c1e-4d52-9a5e-6d3f0a1b2c3d"
	for typed, want := range map[string]client.InvitedGuest{
		"":                                  {},
		"2222-2222-2222":                    {Account: client.Account{Cloud: client.CloudAWS, ID: "222222222222"}},
		" " + role:                          {Agents: client.Match{Method: "aws-sigv4", ARN: role}},
		"spiffe://shop/acme":                {Agents: client.Match{Method: "mtls", URI: "spiffe://shop/acme"}},
		"Acme@shop.iam.gserviceaccount.com": {Agents: client.Match{Method: "google-oidc", Subject: "acme@shop.iam.gserviceaccount.com"}},
		tenant + "/" + tenant:               {Agents: client.Match{Method: "azure-oidc", Issuer: tenant, Subject: tenant}},
	} {
		if m, account, err := ParseAgents(typed); err != nil || m != want.Agents || account != want.Account {
			t.Errorf("%q: %+v, %+v, %v", typed, m, account, err)
		}
	}
	for _, typed := range []string{tenant, "ann@example.com", "12345"} {
		if _, _, err := ParseAgents(typed); err == nil {
			t.Errorf("%q is accepted", typed)
		}
	}
}
