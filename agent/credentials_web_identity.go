package agent

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/iam/clouds/machine"
	"github.com/isthmusdata/isthmus/iam/creds"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/iam/policy"
)

// loggedIn records how the agent logged in to the control plane. used is the method that it chose if --login is auto.
func (c *Credentials) loggedIn(l login.Config, used string) {
	c.loginMethod, c.loginAudience, c.loginAs = l.Method, l.Audience, l.GoogleAccount()
	if c.Own == nil {
		c.Own = l.AWSCredentials()
	}
	if l.Method == login.Auto {
		c.loginMethod = used
	}
}

// isCloud reports whether a login method proves an identity that STS accepts in a token.
func isCloud(method string) bool {
	return method == identity.MethodGoogle || method == identity.MethodAzure
}

// tokenForAWS is the variable with which platforms such as EKS name the file of a token for AWS.
const tokenForAWS = "AWS_WEB_IDENTITY_TOKEN_FILE"

// mode returns how to get credentials for a role, and the cloud whose identity assumes it, if that is Google's or Azure's.
func (c *Credentials) mode(role client.ShareRole) (mode creds.Mode, cloud string) {
	switch {
	case c.Mode == string(creds.WebIdentity) && os.Getenv(tokenForAWS) == "":
		return creds.WebIdentity, c.machineCloud()
	case c.Mode != "" && creds.Mode(c.Mode) != issued:
		return creds.Mode(c.Mode), ""
	case role.ARN == "":
		return creds.Ambient, ""
	case isCloud(c.loginMethod) && c.Own == nil:
		return creds.WebIdentity, c.loginMethod
	}
	return creds.Assume, ""
}

// webIdentity sets where the token for STS comes from: from the machine's identity at a cloud, or from the platform's file.
func (c *Credentials) webIdentity(o *creds.Options, cloud string) error {
	if cloud == "" {
		if o.TokenFile = os.Getenv(tokenForAWS); o.TokenFile == "" {
			return fmt.Errorf("--credentials web-identity: this machine has no token for AWS (set %s; in Google Cloud and Azure, --login google-oidc or azure-oidc names the identity to use)", tokenForAWS)
		}
		return nil
	}
	audience := c.audience(cloud)
	if audience == "" {
		return errors.New("the agent needs a token of Azure for AWS: name the app that it is for with --sts-audience, such as api://APP-ID/aws")
	}
	get, try := machine.GoogleAccount(c.loginAs).Token, "the machine needs a service account, or GOOGLE_APPLICATION_CREDENTIALS must name a key or a workload identity that has one"
	if cloud == identity.MethodAzure {
		get = new(machine.Azure).Token
		try = "the machine needs a managed identity, or the pod workload identity, and " + audience + " must be among the URIs of an app in its tenant"
	}
	o.Token = tokenFor(get, audience, try)
	return nil
}

// machineCloud returns the login method of the cloud whose identity this machine has, or "" if that is AWS.
func (c *Credentials) machineCloud() string {
	switch machine.HomeOf(c.loginMethod) {
	case machine.HomeGoogle:
		return identity.MethodGoogle
	case machine.HomeAzure:
		return identity.MethodAzure
	}
	return ""
}

// audience returns the audience of tokens for STS. It differs from that of tokens for the control plane, which could otherwise assume the
// agent's roles with them.
func (c *Credentials) audience(cloud string) string {
	switch {
	case c.Audience != "":
		return c.Audience
	case cloud == identity.MethodGoogle:
		return policy.GoogleAudience
	case c.loginAudience != "":
		return strings.TrimSuffix(c.loginAudience, "/") + "/aws"
	}
	return ""
}

// tokenFor returns a function that gets tokens for an audience. try is the advice for errors that are not transient.
func tokenFor(get func(ctx context.Context, audience string) (string, error), audience, try string) creds.TokenFunc {
	return func(ctx context.Context) (string, error) {
		token, err := get(ctx, audience)
		if err != nil {
			err = fmt.Errorf("get a token for %s: %w", audience, err)
		}
		if errors.Is(err, identity.ErrRefused) {
			return "", &creds.Error{Class: creds.ErrSource, Cause: err, Try: try}
		}
		return token, err
	}
}
