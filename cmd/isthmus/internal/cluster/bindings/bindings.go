// Package bindings completes, checks and describes bindings, whether they come from flags or from a file.
package bindings

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/identity"
)

// The login methods that a binding can match.
const (
	MethodSigV4  = "aws-sigv4"
	MethodOIDC   = "aws-oidc"
	MethodGoogle = "google-oidc"
	MethodAzure  = "azure-oidc"
	MethodMTLS   = "mtls"
	MethodSSO    = "sso"
)

// Identity names the identities that a binding matches.
func Identity(m client.Match) string {
	switch {
	case m.URI != "":
		return m.URI
	case m.Method == MethodSSO:
		return m.Claim + "=" + m.Subject + " of " + m.Issuer
	case m.Method == MethodGoogle:
		return m.Subject
	case m.Method == MethodAzure:
		return m.Issuer + "/" + m.Subject
	case m.Subject != "":
		return m.Subject + " of " + m.Issuer
	}
	return m.ARN
}

// SortedNames returns names as the control plane stores them.
func SortedNames(names []string) []string {
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(names))), func(name string) bool { return name == "" })
}

// SetClaim sets the claim of a match from NAME=VALUE.
func SetClaim(m *client.Match, text string) error {
	name, value, _ := strings.Cut(text, "=")
	if m.Claim, m.Subject = strings.TrimSpace(name), strings.TrimSpace(value); m.Claim == "" || m.Subject == "" {
		return fmt.Errorf("claim %q: write NAME=VALUE, such as email=ann@example.com or groups=data-team", text)
	}
	for _, standard := range []string{"email", "groups", "roles", "sub"} {
		if strings.EqualFold(m.Claim, standard) {
			m.Claim = standard
		}
	}
	return nil
}

// SetMethod derives the login method of a match from its other fields. It also converts Google and Azure identities to the form in
// their tokens.
func SetMethod(m *client.Match) error {
	if m.Claim != "" {
		switch m.Method = MethodSSO; {
		case m.ARN+m.UniqueID+m.URI != "":
			return errors.New("name the identity in one way: --claim goes only with --issuer")
		case m.Issuer == "":
			return errors.New("--claim needs --issuer, the URL of the provider at which people sign on, as in isthmus control --console-issuer")
		}
		return nil
	}
	var methods []string
	google := isGoogle(*m)
	if m.ARN != "" || (m.UniqueID != "" && !google) {
		methods = append(methods, MethodSigV4)
	}
	switch {
	case google:
		methods = append(methods, MethodGoogle)
	case IsAzureID(m.Issuer):
		methods = append(methods, MethodAzure)
	case m.Issuer != "" || m.Subject != "":
		methods = append(methods, MethodOIDC)
	}
	if m.URI != "" {
		methods = append(methods, MethodMTLS)
	}
	switch {
	case len(methods) != 1:
		return errors.New("name the identity in one way: with --arn, --google-account, --azure-identity or --uri, or with --issuer and --subject; or a person with --claim")
	case methods[0] == MethodSigV4 && m.ARN == "":
		return errors.New("--unique-id needs --arn or --google-account")
	case methods[0] == MethodOIDC && m.Issuer == identity.GoogleIssuer:
		return fmt.Errorf("%q is not a Google service account: write NAME@PROJECT.iam.gserviceaccount.com", m.Subject)
	case methods[0] == MethodOIDC && (m.Issuer == "" || m.Subject == ""):
		return errors.New("--issuer and --subject: give both; for Google use --google-account, for Azure --azure-identity TENANT/OBJECT with two ids")
	case methods[0] == MethodAzure && !IsAzureID(m.Subject):
		return fmt.Errorf("%q is not the id of an object of Azure", m.Subject)
	}
	switch m.Method = methods[0]; m.Method {
	case MethodGoogle:
		m.Issuer, m.Subject = "", strings.ToLower(strings.TrimSpace(m.Subject))
	case MethodAzure:
		m.Issuer, m.Subject = strings.ToLower(m.Issuer), strings.ToLower(m.Subject)
	}
	return nil
}

// isGoogle reports whether a match names a Google service account. A file may also spell out the issuer.
func isGoogle(m client.Match) bool {
	return (m.Issuer == "" || m.Issuer == identity.GoogleIssuer) && strings.HasSuffix(strings.ToLower(strings.TrimSpace(m.Subject)), ".gserviceaccount.com")
}

// IsAzureID reports whether s is an Azure id.
func IsAzureID(s string) bool {
	return identity.IsAzureID(strings.ToLower(s))
}

// Check finds common mistakes. The control plane checks everything else.
func Check(b client.Binding) error {
	switch person := b.View || len(b.Own)+len(b.Member) > 0; {
	case b.Catalog && (b.Group != "" || b.Admin || person || b.Match.Claim != ""):
		return errors.New("--catalog goes with no --group, --claim or other right, because the catalog faces the internet: give it an identity of its own")
	case b.Group == "" && !b.Admin && !person && !b.Catalog:
		return errors.New("give --group for agents, or --admin for an operator, or --view, --own or --member for other people, or --catalog")
	case b.Group != "" && (person || b.Match.Claim != ""):
		return errors.New("--group is for agents, and --view, --own, --member and --claim are for people: create a binding for each (a person in a group is --member GROUP)")
	case b.Group != "" && len(b.Roles) == 0:
		return errors.New("give --roles for the agents: one or more of produce, fetch, jobs and mirror, such as produce,fetch")
	case b.Group == "" && len(b.Roles) > 0:
		return errors.New("--roles needs --group")
	case b.MaxAgents < 0:
		return fmt.Errorf("--max-agents %d must not be negative; 0 is the default", b.MaxAgents)
	}
	return nil
}

// SetDefaultPrefixes limits the ids that agents may use to those that start with their group's name, unless the binding has prefixes.
func SetDefaultPrefixes(b *client.Binding) {
	if b.Group != "" && len(b.IDPrefixes) == 0 {
		b.IDPrefixes = []string{b.Group + "-"}
	}
}
