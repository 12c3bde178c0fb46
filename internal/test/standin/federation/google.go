package federation

import (
	"crypto/rand"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"
)

// lifetime is that of access tokens.
const lifetime = time.Hour

// exchangeAtGoogle exchanges a proof of identity for a token that can do nothing but impersonate service accounts.
func (s *Services) exchangeAtGoogle(w http.ResponseWriter, r *http.Request) {
	name := r.FormValue("audience")
	provider, found := s.providers[name]
	if !found {
		answer(w, http.StatusBadRequest, map[string]string{"error": "invalid_target", "error_description": "The target service indicated by the \"audience\" parameters is invalid."})
		return
	}
	var members []string
	var err error
	if r.FormValue("subject_token_type") == "urn:ietf:params:aws:token-type:aws4_request" {
		members, err = s.awsMembers(name, provider, r.FormValue("subject_token"))
	} else {
		members, err = s.tokenMembers(name, provider, r.FormValue("subject_token"))
	}
	if err != nil {
		answer(w, http.StatusBadRequest, map[string]string{"error": "invalid_grant", "error_description": err.Error()})
		return
	}
	token := rand.Text()
	s.federated[token] = members
	s.asked[GoogleSTS]++
	answer(w, http.StatusOK, map[string]any{
		"access_token": token, "issued_token_type": "urn:ietf:params:oauth:token-type:access_token", "token_type": "Bearer", "expires_in": int(lifetime.Seconds()),
	})
}

// pool returns how members of a provider's pool begin.
func pool(provider string) string {
	before, _, _ := strings.Cut(provider, "/providers/")
	return before
}

func (s *Services) tokenMembers(name string, p Provider, token string) ([]string, error) {
	c, err := s.read(token)
	switch {
	case err != nil:
		return nil, fmt.Errorf("invalid token: %w", err)
	case c.Issuer != p.Issuer:
		return nil, fmt.Errorf("the issuer %s does not match the provider's", c.Issuer)
	case !c.Audience.Contains(p.Audience):
		return nil, fmt.Errorf("the audience %v does not match the provider's", c.Audience)
	}
	return []string{"principal:" + pool(name) + "/subject/" + c.Subject}, nil
}

var assumedRole = regexp.MustCompile(`^(arn:aws:sts::([0-9]+):assumed-role/[^/]+)/.+$`)

// awsMembers sends a signed call of GetCallerIdentity to AWS, as Google does, and maps the role as new providers do.
func (s *Services) awsMembers(name string, p Provider, proof string) ([]string, error) {
	var call struct {
		URL, Method string
		Headers     []struct{ Key, Value string }
	}
	text, err := url.QueryUnescape(proof)
	if err == nil {
		err = json.Unmarshal([]byte(text), &call)
	}
	if err != nil {
		return nil, fmt.Errorf("read the signed call: %w", err)
	}
	u, err := url.Parse(call.URL)
	if err != nil || s.o.AWS == nil || !strings.HasPrefix(u.Host, "sts.") || !strings.HasSuffix(u.Host, ".amazonaws.com") || u.Query().Get("Action") != "GetCallerIdentity" {
		return nil, errors.New("not a call of GetCallerIdentity at AWS")
	}
	u.Path = "/"
	request := httptest.NewRequest(call.Method, u.String(), nil)
	for _, h := range call.Headers {
		if !strings.EqualFold(h.Key, "Host") {
			request.Header.Set(h.Key, h.Value)
		}
	}
	if target := request.Header.Get("X-Goog-Cloud-Target-Resource"); target != name {
		return nil, fmt.Errorf("the call is signed for %q", target)
	}
	response := httptest.NewRecorder()
	s.o.AWS.ServeHTTP(response, request)
	var caller struct {
		Arn string `xml:"GetCallerIdentityResult>Arn"`
	}
	if response.Code != http.StatusOK || xml.Unmarshal(response.Body.Bytes(), &caller) != nil {
		return nil, fmt.Errorf("AWS refuses the signed call: %s", response.Body)
	}
	role := assumedRole.FindStringSubmatch(caller.Arn)
	if role == nil || role[2] != p.AWSAccount {
		return nil, fmt.Errorf("%s is in another AWS account", caller.Arn)
	}
	return []string{"principal:" + pool(name) + "/subject/" + caller.Arn, "principalSet:" + pool(name) + "/attribute.aws_role/" + role[1]}, nil
}

// impersonate gives a token of a service account.
func (s *Services) impersonate(w http.ResponseWriter, r *http.Request) {
	refuse := func(status int, reason, message string) {
		answer(w, status, map[string]any{"error": map[string]any{"code": status, "status": reason, "message": message}})
	}
	account, found := strings.CutPrefix(r.URL.Path, "/v1/projects/-/serviceAccounts/")
	account, access := strings.CutSuffix(account, ":generateAccessToken")
	var asked struct {
		Lifetime string
		Scope    []string
	}
	if err := json.NewDecoder(r.Body).Decode(&asked); err != nil || !found || !access || len(asked.Scope) == 0 {
		refuse(http.StatusBadRequest, "INVALID_ARGUMENT", "Request contains an invalid argument.")
		return
	}
	life, err := time.ParseDuration(asked.Lifetime)
	if err != nil || life > lifetime {
		refuse(http.StatusBadRequest, "INVALID_ARGUMENT", "The lifetime is longer than an hour.")
		return
	}
	members, known := s.federated[strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")]
	if !known {
		refuse(http.StatusUnauthorized, "UNAUTHENTICATED", "Request had invalid authentication credentials.")
		return
	}
	if slices.Contains(members, narrow) {
		answer(w, http.StatusForbidden, map[string]any{"error": map[string]any{
			"code": http.StatusForbidden, "status": "PERMISSION_DENIED", "message": "Request had insufficient authentication scopes.",
			"details": []any{map[string]string{"reason": "ACCESS_TOKEN_SCOPE_INSUFFICIENT"}},
		}})
		return
	}
	for _, member := range members {
		if s.may[[2]string{member, account}] {
			token := rand.Text()
			s.o.Admit(token, account)
			s.asked[GoogleIAM]++
			answer(w, http.StatusOK, map[string]string{"accessToken": token, "expireTime": s.o.Now().Add(life).UTC().Format(time.RFC3339)})
			return
		}
	}
	refuse(http.StatusForbidden, "PERMISSION_DENIED", "Permission 'iam.serviceAccounts.getAccessToken' denied on resource (or it may not exist).")
}
