package identity

import (
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/go-jose/go-jose/v4/json"
)

// Provider is an OpenID Connect provider at which people sign on.
type Provider struct {
	issuer, clientID string
	keys             *BearerKeys

	mu        sync.Mutex // held during a request, so that strangers cause only one at a time
	endpoints Endpoints
	err       error     // of the last request, if none has succeeded
	again     time.Time // when to ask again
}

// Endpoints is what a provider says about itself.
type Endpoints struct {
	Authorization, Token, Keys string // URLs
	BasicAuth                  bool   // it takes a client's secret in the Authorization header
}

// CheckProvider returns an error unless an issuer is a URL with TLS, or one of this machine.
func CheckProvider(issuer string) error {
	if base, found := strings.CutSuffix(issuer, discoveryPath); found {
		return fmt.Errorf("%.200q is the issuer's configuration: write %.200s", issuer, base)
	}
	_, err := parseServiceURL(issuer, false)
	return err
}

const discoveryPath = "/.well-known/openid-configuration"

// NewProvider returns the provider of a client. It sends no request.
func NewProvider(issuer, clientID string) *Provider {
	return &Provider{issuer: issuer, clientID: clientID, keys: NewBearerKeys(nil)}
}

// Client returns an HTTP client for requests to the provider. It has a timeout, and follows no redirects.
func (p *Provider) Client() *http.Client { return p.keys.client }

// discoveryPause is how long a provider is left alone after it did not answer.
const discoveryPause = 2 * time.Second

// Endpoints asks the provider for its endpoints, about once an hour. The last answer stays in use while the provider gives none.
func (p *Provider) Endpoints(ctx context.Context, now time.Time) (Endpoints, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now.Before(p.again) {
		return p.endpoints, p.err
	}
	began := time.Now()
	found, err := p.discover(context.WithoutCancel(ctx)) // others wait for the same answer
	switch {
	case err == nil:
		p.endpoints, p.err, p.again = found, nil, now.Add(keysFresh)
	case p.endpoints == Endpoints{}:
		p.err = causef(ErrUnavailable, err, "an operator should check --console-issuer, and that the control node reaches it", "the configuration of %s", p.issuer)
		p.again = now.Add(time.Since(began) + discoveryPause)
	default:
		p.again = now.Add(time.Minute)
	}
	return p.endpoints, p.err
}

func (p *Provider) discover(ctx context.Context) (Endpoints, error) {
	body, err := (&keySet{client: p.keys.client}).get(ctx, strings.TrimSuffix(p.issuer, "/")+discoveryPath)
	if err != nil {
		return Endpoints{}, err
	}
	return parseEndpoints(p.issuer, body)
}

func parseEndpoints(issuer string, body []byte) (Endpoints, error) {
	var said struct {
		Issuer        string   `json:"issuer"`
		Authorization string   `json:"authorization_endpoint"`
		Token         string   `json:"token_endpoint"`
		Keys          string   `json:"jwks_uri"`
		Methods       []string `json:"token_endpoint_auth_methods_supported"`
	}
	if err := json.Unmarshal(body, &said); err != nil {
		return Endpoints{}, fmt.Errorf("it is not the JSON of a provider: %w", err)
	}
	if said.Issuer != issuer {
		return Endpoints{}, fmt.Errorf("it calls its issuer %.200q, and both must be the same in every character", said.Issuer)
	}
	for _, endpoint := range []string{said.Authorization, said.Token, said.Keys} {
		u, err := url.Parse(endpoint)
		if err != nil || u.Host == "" || (u.Scheme != "https" && (u.Scheme != "http" || !isLoopback(u.Hostname()) || !strings.HasPrefix(issuer, "http:"))) {
			return Endpoints{}, fmt.Errorf("its endpoint %.200q is not a URL with https", endpoint)
		}
	}
	return Endpoints{said.Authorization, said.Token, said.Keys, len(said.Methods) == 0 || slices.Contains(said.Methods, "client_secret_basic")}, nil
}

// Person is somebody whom a provider has vouched for.
type Person struct {
	Issuer string
	Name   string              // for people and the audit: the email address, or else the subject
	Claims map[string][]string // texts of the ID token. There is always one sub. Claims within objects have names like realm_access.roles
}

// Verify checks an ID token, which must be for this client and for the sign-on with this nonce.
func (p *Provider) Verify(ctx context.Context, now time.Time, raw, nonce string) (Person, error) {
	token, err := ParseBearer([]byte(raw))
	if err != nil {
		return Person{}, fmt.Errorf("the provider's ID token: %w", err)
	}
	if token.Issuer != p.issuer {
		return Person{}, failf(ErrRefused, "", "the ID token is from %.200q, not from %s", token.Issuer, p.issuer)
	}
	at, err := p.Endpoints(ctx, now)
	if err != nil {
		return Person{}, err
	}
	said, err := p.keys.Verify(ctx, now, token, at.Keys)
	if err != nil {
		return Person{}, err
	}
	person, err := p.personOf(said.All, nonce)
	if err != nil {
		return Person{}, failf(ErrRefused, "", "the ID token %v", err)
	}
	return person, nil
}

// maxPersonName is the longest subject that OpenID Connect allows, and more than an email address has.
const maxPersonName = 255

func (p *Provider) personOf(all map[string]any, nonce string) (Person, error) {
	claims := map[string][]string{}
	addClaims(claims, "", all)
	one := func(name string) string { text, _ := all[name].(string); return text }
	usable := func(name string) bool {
		return name != "" && len(name) <= maxPersonName && !strings.ContainsFunc(name, func(c rune) bool { return !unicode.IsPrint(c) })
	}
	_, party := all["azp"]
	switch audience := claims["aud"]; {
	case !slices.Contains(audience, p.clientID), (party || len(audience) > 1) && one("azp") != p.clientID:
		return Person{}, errors.New("is for another client")
	case nonce == "" || subtle.ConstantTimeCompare([]byte(one("nonce")), []byte(nonce)) != 1:
		return Person{}, errors.New("is for another sign-on")
	case !usable(one("sub")):
		return Person{}, errors.New("names nobody")
	}
	// Anybody can type any address at some providers. Not all of those say so in the token.
	if !usable(one("email")) || !slices.Equal(claims["email_verified"], []string{"true"}) || !VouchesForEmail(p.issuer, all) {
		delete(claims, "email")
		return Person{p.issuer, one("sub"), claims}, nil
	}
	return Person{p.issuer, lowerASCII(one("email")), claims}, nil
}

// addClaims adds the texts, numbers and truth values of an object. Objects count to one level.
func addClaims(claims map[string][]string, prefix string, object map[string]any) {
	for name, value := range object {
		values, isList := value.([]any)
		if !isList {
			values = []any{value}
		}
		for _, v := range values {
			switch v := v.(type) {
			case string:
				claims[prefix+name] = append(claims[prefix+name], v)
			case bool:
				claims[prefix+name] = append(claims[prefix+name], strconv.FormatBool(v))
			case json.Number:
				claims[prefix+name] = append(claims[prefix+name], v.String())
			case map[string]any:
				if prefix == "" && !isList {
					addClaims(claims, name+".", v)
				}
			}
		}
	}
}

// GroupsLeftOut is the function of that name for a person's token.
func (p Person) GroupsLeftOut() bool {
	return len(p.Claims["groups"]) == 0 && len(p.Claims["_claim_names.groups"])+len(p.Claims["hasgroups"]) > 0
}

// Has reports whether a person is from an issuer, and has a value in a claim. Email addresses match in any letter case, and *@DOMAIN
// matches all of a domain.
func (p Person) Has(issuer, claim, value string) bool {
	if issuer != p.Issuer || value == "" {
		return false
	}
	if claim != "email" {
		return slices.Contains(p.Claims[claim], value)
	}
	value = lowerASCII(value)
	return slices.ContainsFunc(p.Claims[claim], func(email string) bool {
		email = lowerASCII(email)
		_, domain, _ := strings.Cut(email, "@")
		return email == value || "*@"+domain == value
	})
}

// lowerASCII changes only A to Z. Unicode's rules would turn other characters, such as the sign for kelvin, into these letters too.
func lowerASCII(s string) string {
	return strings.Map(func(c rune) rune {
		if c >= 'A' && c <= 'Z' {
			return c + 'a' - 'A'
		}
		return c
	}, s)
}
