package bindings

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/identity"
)

// NoteLogins prints a note for each binding through which nobody can log in.
func NoteLogins(o *cli.Operator, w client.AccessConfig, bindings ...client.Binding) {
	var notes []func() string
	for _, b := range bindings {
		if why := whyNoLogin(w, b.Match); why != "" {
			notes = append(notes, func() string { return "nobody can log in through binding " + b.Name + ": " + why })
		}
	}
	o.NoteAll(notes)
}

// whyNoLogin returns why nobody can log in with the identity of a binding, or "".
func whyNoLogin(w client.AccessConfig, m client.Match) string {
	if len(w.Logins) == 0 {
		return "" // only callers who see everything learn the login methods
	}
	at := slices.IndexFunc(w.Logins, func(l client.Login) bool { return l.Method == m.Method })
	if at < 0 {
		option := map[string]string{
			MethodSSO: "--console", MethodSigV4: "--sts-regions", MethodOIDC: "--oidc-issuer", MethodGoogle: "--oidc-issuer " + identity.GoogleIssuer,
			MethodAzure: "--oidc-issuer https://sts.windows.net/" + m.Issuer + "/ --oidc-audience AUDIENCE",
		}[m.Method]
		return fmt.Sprintf("the control plane does not accept logins by %s (isthmus control %s)", m.Method, option)
	}
	of := w.Logins[at].Of
	switch {
	case m.Method == MethodSSO && !slices.Contains(of, m.Issuer):
		return fmt.Sprintf("people sign on at %s, not at %s (isthmus control --console-issuer)", strings.Join(of, ", "), m.Issuer)
	case m.Method == MethodOIDC && !slices.Contains(of, m.Issuer):
		return fmt.Sprintf("the control plane does not accept tokens of %s (isthmus control --oidc-issuer)", m.Issuer)
	case m.Method == MethodAzure && !slices.ContainsFunc(of, func(issuer string) bool { return identity.AzureTenant(issuer) == m.Issuer }):
		return fmt.Sprintf("the control plane does not accept tokens of the tenant %s (isthmus control --oidc-issuer https://sts.windows.net/%s/)", m.Issuer, m.Issuer)
	case m.Method == MethodMTLS && !slices.ContainsFunc(of, func(domain string) bool { return inDomain(m.URI, domain) }):
		return fmt.Sprintf("the control plane accepts only certificates of %s (isthmus control --client-ca)", strings.Join(of, ", "))
	}
	return ""
}

// inDomain reports whether a URI, which may end with *, can match certificates of a trust domain.
func inDomain(uri, domain string) bool {
	all := "spiffe://" + domain + "/"
	begin, open := strings.CutSuffix(uri, "*")
	return strings.HasPrefix(uri, all) || (open && strings.HasPrefix(all, begin))
}

// NoteFirst explains what the first bindings change.
func NoteFirst(o *cli.Operator, before client.AccessConfig, made ...client.Binding) {
	if !before.Open {
		return
	}
	fmt.Fprintln(o.Err, "this was the first binding: from now on, agents and operators need a binding to log in")
	if !slices.ContainsFunc(made, func(b client.Binding) bool { return b.Admin && whyNoLogin(before, b.Match) == "" }) {
		fmt.Fprintln(o.Err, "no operator can log in yet: create a certificate on the control node's machine (isthmus control admin-cert --data-dir DIR --out admin)")
	}
}
