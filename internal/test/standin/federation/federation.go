package federation

import (
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/isthmusdata/isthmus/iam/standin"
)

// Options configure Services.
type Options struct {
	AWS *standin.World
	// Admit is called with each access token for storage, and the name of the identity that it belongs to: the email address of a
	// service account, or a client id.
	Admit func(token, identity string)
	Now   func() time.Time // decides when access tokens expire; nil: the machine's clock
}

// Services are the token services. Their methods are safe for concurrent use.
type Services struct {
	o    Options
	key  *rsa.PrivateKey // signs the tokens of Google and Azure
	keys jose.JSONWebKeySet

	mu           sync.Mutex
	down         map[string]bool
	asked        map[string]int         // successful exchanges, by host
	providers    map[string]Provider    // of Google
	may          map[[2]string]bool     // member and service account
	federated    map[string][]string    // at Google: the members of an access token that isn't for storage
	applications map[string][]trusted   // of Azure, by tenant and client id
	machines     map[string]AzureMember // by secret
	google       GoogleAccount
}

// Provider is a workload identity provider of Google. It accepts an AWS account, or the tokens of an issuer for an audience.
type Provider struct{ AWSAccount, Issuer, Audience string }

// trusted is a federated credential.
type trusted struct{ issuer, subject string }

// GoogleAccount is the service account of a machine.
type GoogleAccount struct {
	Email, ID string
	Narrow    bool // the machine's access scopes don't allow impersonation
}

// narrow is the member of a token with few scopes.
const narrow = "narrow"

// AzureMember is a managed identity of a machine.
type AzureMember struct{ Tenant, Client, Object string }

// Audiences of tokens for Entra ID.
const (
	exchange   = "api://AzureADTokenExchange"
	exchangeID = "fb60f99c-7a34-4190-8149-302f77469936" // that audience in tokens of Azure
)

// New returns services that trust nobody.
func New(o Options) (*Services, error) {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Admit == nil {
		o.Admit = func(string, string) {}
	}
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return nil, fmt.Errorf("make a signing key: %w", err)
	}
	s := &Services{
		o: o, key: key, down: map[string]bool{}, asked: map[string]int{}, providers: map[string]Provider{}, may: map[[2]string]bool{},
		federated: map[string][]string{}, applications: map[string][]trusted{}, machines: map[string]AzureMember{},
	}
	if o.AWS != nil {
		if err := json.Unmarshal(o.AWS.JWKS(), &s.keys); err != nil {
			return nil, fmt.Errorf("read the keys of AWS: %w", err)
		}
	}
	s.keys.Keys = append(s.keys.Keys, jose.JSONWebKey{KeyID: keyID, Key: &key.PublicKey, Algorithm: string(jose.RS256), Use: "sig"})
	return s, nil
}

const keyID = "federation"

// AddProvider creates a workload identity provider of Google, or replaces it.
func (s *Services) AddProvider(name string, p Provider) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.providers[name] = p
}

// LetImpersonate lets a member impersonate a service account. It has the form that IAM policies use.
func (s *Services) LetImpersonate(member, account string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.may[[2]string{member, account}] = true
}

// AddCredential adds a federated credential to an application or managed identity of Azure, and creates that if necessary.
func (s *Services) AddCredential(tenant, client, issuer, subject string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.applications[tenant+"/"+client] = append(s.applications[tenant+"/"+client], trusted{issuer, subject})
}

// Down makes a host answer with 503, until it is called with false.
func (s *Services) Down(host string, down bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.down[host] = down
}

// Asked returns how many tokens a host has given.
func (s *Services) Asked(host string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.asked[host]
}

// ServeHTTP implements http.Handler for all hosts.
func (s *Services) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	host, _, _ := strings.Cut(r.Host, ":")
	if strings.HasPrefix(host, "sts.") && strings.HasSuffix(host, ".amazonaws.com") && s.o.AWS != nil {
		s.o.AWS.ServeHTTP(w, r)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.down[host] {
		answer(w, http.StatusServiceUnavailable, map[string]string{"error": "unavailable"})
		return
	}
	switch host {
	case GoogleSTS:
		s.exchangeAtGoogle(w, r)
	case GoogleIAM:
		s.impersonate(w, r)
	case Azure:
		s.entra(w, r)
	case "127.0.0.1":
		s.metadata(w, r)
	default:
		http.NotFound(w, r)
	}
}

// The hosts.
const (
	GoogleSTS = "sts.googleapis.com"
	GoogleIAM = "iamcredentials.googleapis.com"
	Azure     = "login.microsoftonline.com"
)

func answer(w http.ResponseWriter, status int, v any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(v) // the client may have disconnected
}

// read checks a token, and returns its claims.
func (s *Services) read(token string) (jwt.Claims, error) {
	var c jwt.Claims
	parsed, err := jwt.ParseSigned(token, []jose.SignatureAlgorithm{jose.RS256})
	if err != nil {
		return c, err
	}
	if err := parsed.Claims(s.keys, &c); err != nil {
		return c, err
	}
	return c, c.Validate(jwt.Expected{Time: time.Now()})
}

// Token returns a token that the services accept, as a platform gives it to a pod.
func (s *Services) Token(issuer, subject, audience string) (string, error) {
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.RS256, Key: s.key}, (&jose.SignerOptions{}).WithType("JWT").WithHeader("kid", keyID))
	if err != nil {
		return "", err
	}
	now := time.Now()
	return jwt.Signed(signer).Claims(jwt.Claims{
		Issuer: issuer, Subject: subject, Audience: jwt.Audience{audience}, IssuedAt: jwt.NewNumericDate(now), Expiry: jwt.NewNumericDate(now.Add(time.Hour)),
	}).Serialize()
}
