package node

import (
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/iam/identity"
)

// TestIssuersOfOtherClouds checks which issuers and audiences a control node accepts.
func TestIssuersOfOtherClouds(t *testing.T) {
	const (
		azureTenant   = "0b0f7a5c-3c1e-4d52-9a5e-6d3f0a1b2c3d"
		azureAudience = "api://isthmus-lab"
		azureIssuer   = "https://sts.windows.net/" + azureTenant + "/"
	)
	for _, c := range []struct {
		admission Admission
		says      string
	}{
		{Admission{Issuers: []string{identity.GoogleIssuer, "https://a.example"}, BoundTokens: true}, ""},
		{Admission{Issuers: []string{azureIssuer}, Audiences: []string{azureAudience}}, ""},
		{Admission{Issuers: []string{"https://accounts.google.com/"}}, "is written https://accounts.google.com"},
		{Admission{Issuers: []string{strings.TrimSuffix(azureIssuer, "/")}}, "write https://sts.windows.net/TENANT/"},
		{Admission{Issuers: []string{"https://sts.windows.net/" + strings.ToUpper(azureTenant) + "/"}}, "in lower case"},
		{Admission{Issuers: []string{"https://login.microsoftonline.com/common/v2.0"}}, "with the id of the tenant"},
		{Admission{Issuers: []string{azureIssuer}}, "name it with --oidc-audience"},
		{Admission{Issuers: []string{azureIssuer}, Audiences: []string{azureAudience}, BoundTokens: true}, "leave out --oidc-bound"},
		{Admission{Issuers: []string{identity.GoogleIssuer}, Audiences: []string{azureAudience}}, "--oidc-audience needs"},
	} {
		err := c.admission.check()
		if err == nil {
			_, err = c.admission.methods(false, time.Now)
		}
		if (err == nil) != (c.says == "") || (err != nil && !strings.Contains(err.Error(), c.says)) {
			t.Errorf("%+v: %v, want %q", c.admission, err, c.says)
		}
	}
}
