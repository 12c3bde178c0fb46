package agent

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/iam/creds"
)

// TestWhichIdentityAssumesARole: the options, the login and the environment decide, in this order. Nothing searches the network.
func TestWhichIdentityAssumesARole(t *testing.T) {
	const file, google, azure = "AWS_WEB_IDENTITY_TOKEN_FILE", "GCE_METADATA_HOST", "IDENTITY_ENDPOINT"
	role := client.ShareRole{Group: "prod", Role: "produce", ARN: "arn:aws:iam::111111111111:role/r"}
	for _, c := range []struct {
		credentials, login, used, environment string
		mode                                  creds.Mode
		cloud, audience                       string // of the identity; empty: of none
		says                                  string // an error
	}{
		{login: "aws-sigv4", mode: creds.Assume},
		{login: "auto", used: "aws-oidc", environment: google, mode: creds.Assume},
		{login: "mtls", environment: azure, mode: creds.Assume},
		{login: "google-oidc", mode: creds.WebIdentity, cloud: "google-oidc", audience: "sts.amazonaws.com"},
		{login: "auto", used: "google-oidc", mode: creds.WebIdentity, cloud: "google-oidc", audience: "sts.amazonaws.com"},
		{login: "azure-oidc", environment: file, mode: creds.WebIdentity, cloud: "azure-oidc", audience: "api://lab/aws"},
		{credentials: "assume", login: "google-oidc", mode: creds.Assume},
		{credentials: "ambient", login: "google-oidc", mode: creds.Ambient},
		{credentials: "web-identity", login: "google-oidc", environment: file, mode: creds.WebIdentity},
		{credentials: "web-identity", login: "google-oidc", environment: azure, mode: creds.WebIdentity, cloud: "google-oidc", audience: "sts.amazonaws.com"},
		{credentials: "web-identity", login: "mtls", environment: google, mode: creds.WebIdentity, cloud: "google-oidc", audience: "sts.amazonaws.com"},
		{credentials: "web-identity", login: "auto", used: "mtls", environment: azure, mode: creds.WebIdentity, cloud: "azure-oidc", audience: "api://lab/aws"},
		{credentials: "web-identity", login: "aws-oidc", says: "--login google-oidc or azure-oidc"},
	} {
		t.Run(strings.Join([]string{c.credentials, c.login, c.used, c.environment}, " "), func(t *testing.T) {
			for _, name := range []string{file, google, azure, "GOOGLE_APPLICATION_CREDENTIALS", "AZURE_FEDERATED_TOKEN_FILE", "AWS_PROFILE", "AWS_ACCESS_KEY_ID"} {
				t.Setenv(name, "")
			}
			if c.environment != "" {
				t.Setenv(c.environment, "named")
			}
			credentials := defaultCredentials()
			credentials.Mode = c.credentials
			credentials.loggedIn(login.Config{Method: c.login, Audience: "api://lab"}, c.used)
			o, err := credentials.options("main", client.Share{Name: "orders", Bucket: "s3://b"}, role, "a")
			if c.says != "" {
				if err == nil || !strings.Contains(err.Error(), c.says) {
					t.Errorf("%v, want %q", err, c.says)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			_, cloud := credentials.mode(role)
			wantFile := c.mode == creds.WebIdentity && c.cloud == ""
			if o.Mode != c.mode || cloud != c.cloud || (o.TokenFile != "") != wantFile || (o.Token != nil) != (c.cloud != "") {
				t.Errorf("mode %s, identity of %q, token file %q, another token: %v", o.Mode, cloud, o.TokenFile, o.Token != nil)
			}
			if c.cloud == "" {
				return
			}
			if got := credentials.audience(c.cloud); got != c.audience {
				t.Errorf("its token is for %s, want %s", got, c.audience)
			}
		})
	}
}

func TestAudienceOfTokensForAWS(t *testing.T) {
	c := defaultCredentials()
	c.Audience = "api://x"
	for mode, fits := range map[creds.Mode]bool{"": true, creds.WebIdentity: true, creds.Assume: false, creds.Ambient: false} {
		c.Mode = string(mode)
		if err := c.check(); (err == nil) != fits {
			t.Errorf("--credentials %s: %v", mode, err)
		}
	}
	c.Audience, c.Mode = "", string(creds.WebIdentity)
	c.loggedIn(login.Config{Method: "azure-oidc"}, "")
	t.Setenv(tokenForAWS, "")
	if _, err := c.options("main", client.Share{}, client.ShareRole{ARN: "arn:aws:iam::111111111111:role/r"}, "a"); err == nil || !strings.Contains(err.Error(), "--sts-audience, such as") {
		t.Errorf("Azure without an audience: %v", err)
	}
}
