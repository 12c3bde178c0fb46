package catalog

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/table"
)

const (
	tokensRoute = "tokens"
	maxForm     = 16 << 10 // bytes

	grantCredentials = "client_credentials"
	// grantExchange is how Iceberg's Java library renews a token. Some versions don't fall back on their secret.
	grantExchange = "urn:ietf:params:oauth:grant-type:token-exchange"
)

var errWrongSecret = &refusal{http.StatusUnauthorized, "invalid_client",
	"the client id or secret is wrong, or the login was deleted or rotated: isthmus table login GROUP creates one"}

// oauthError returns the body of an error as RFC 6749 describes it.
func oauthError(why *refusal) map[string]string {
	kind := why.kind
	if strings.HasSuffix(kind, "Exception") {
		kind = "temporarily_unavailable"
	}
	return map[string]string{"error": kind, "error_description": why.message}
}

// readProof returns what an engine shows to get a token. It takes parameters from the URL too, where older versions of ClickHouse put them.
func readProof(w http.ResponseWriter, r *http.Request) (p client.TableProof, err error) {
	r.Body = http.MaxBytesReader(w, r.Body, maxForm)
	if r.ParseForm() != nil { // its text may have a part of the secret
		return p, &refusal{http.StatusBadRequest, "invalid_request", "the body must be a form (application/x-www-form-urlencoded) of at most 16 KiB"}
	}
	id, secret := r.Form.Get("client_id"), r.Form.Get("client_secret")
	if user, password, ok := r.BasicAuth(); ok {
		id, secret = user, password
		if decoded, err := url.QueryUnescape(user); err == nil { // as the RFC asks, and not all engines do
			id = decoded
		}
	}
	p.ID, p.Secret = field(strings.TrimSpace(id)), field(strings.TrimSpace(secret))
	switch r.Form.Get("grant_type") {
	case grantCredentials:
	case grantExchange:
		p.Token = cmp.Or(bearerOf(r), field(r.Form.Get("subject_token")))
	default:
		return p, &refusal{http.StatusBadRequest, "unsupported_grant_type", "grant_type must be " + grantCredentials}
	}
	if p.ID == "" {
		p.Secret = ""
	} else {
		p.Token = ""
	}
	return p, nil
}

// issueToken logs an engine in. It ignores the scope, which some engines must send.
func (a *api) issueToken(w http.ResponseWriter, r *http.Request) error {
	shown, err := readProof(w, r)
	if err != nil {
		return err
	}
	p, from := proofOf(shown.ID, shown.Secret, shown.Token), a.budgets.addressOf(r)
	done, err := a.budgets.admit(p, from, a.now())
	if err != nil {
		return err
	}
	defer done()
	shown.Address = from.String()
	token, err := a.control.IssueTableToken(r.Context(), shown)
	if errors.Is(err, client.ErrTableLogin) {
		a.budgets.failed(p, from, a.now())
		return errWrongSecret
	} else if err != nil {
		return err
	}
	group := table.GroupOfLogin(token.Login)
	a.budgets.accepted(p, group)
	a.budgets.accepted(proofOf("", "", token.Value), group)
	parts, err := encode(map[string]any{
		"access_token": token.Value, "token_type": "bearer", "expires_in": int(token.Life.Seconds()), "issued_token_type": "urn:ietf:params:oauth:token-type:access_token",
	})
	if err == nil {
		respond(w, http.StatusOK, parts)
	}
	return err
}
