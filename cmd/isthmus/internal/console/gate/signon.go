package gate

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"time"

	"golang.org/x/oauth2"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/server"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/wire"
)

const (
	// CallbackPath is where the provider sends browsers back to.
	CallbackPath = authPaths + "callback"
	signOutPath  = authPaths + "signout"

	// maxExchanges is how many codes a node redeems at once. Anybody can make it ask the provider.
	maxExchanges = 32
	// signOnTime bounds the calls to the provider and the leader for one request.
	signOnTime = 20 * time.Second
)

// Node is the control node that serves the console.
type Node interface {
	// SignOn returns a token for a person whom the provider has vouched for. The error is server.ErrUnbound if no binding matches.
	SignOn(p identity.Person) (token string, err error)
	// SignedOn returns whose token it is and for how long, if it is from SignOn and one of its bindings still exists.
	SignedOn(token string) (name string, left time.Duration, err error)
	// DialAs returns a client whose calls carry a token.
	DialAs(token string) (*client.Client, error)
}

// SignOn serves the console to people who sign on with OpenID Connect.
type SignOn struct {
	http.Handler
	config    Config
	address   *url.URL
	node      Node
	provider  *identity.Provider
	log       *slog.Logger
	rateLog   *wire.RateLog // for what anybody can cause
	now       func() time.Time
	sessions  sessions
	busy      inProgress
	exchanges chan struct{}
}

// NewSignOn returns the console that browsers reach at an address. It sets pages.Person and pages.SignOut, and sends no request, so a node
// starts while its provider is down.
func NewSignOn(c Config, address *url.URL, node Node, pages console.Config) *SignOn {
	return newSignOn(c, address, node, pages.Log, time.Now, func(find finder) http.Handler {
		pages.Person, pages.SignOut = find, signOutPath
		return console.New(pages)
	})
}

func newSignOn(c Config, address *url.URL, node Node, log *slog.Logger, now func() time.Time, newPages func(finder) http.Handler) *SignOn {
	s := &SignOn{
		config: c, address: address, node: node, provider: identity.NewProvider(c.Issuer, c.ClientID), log: log, rateLog: wire.NewRateLog(log, 10*time.Second), now: now,
		sessions:  sessions{dial: node.DialAs, log: log, byToken: map[string]*session{}, byPerson: map[string][]*session{}},
		exchanges: make(chan struct{}, maxExchanges),
	}
	pages := newPages(func(r *http.Request) (console.Person, error) {
		p, _, err := s.personOf(r)
		return p, err
	})
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+CallbackPath, s.finish)
	mux.HandleFunc("POST "+signOutPath, s.signOut)
	mux.Handle(authPaths, http.NotFoundHandler())
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) { s.serve(pages, w, r) })
	s.Handler = Protect(mux, address.Hostname())
	return s
}

// Close closes the clients of all people.
func (s *SignOn) Close() { s.sessions.close() }

// The cookies: the token of a person, and the secret of the browser's attempts to sign on.
const tokenCookie, secretCookie = "isthmus-console", "isthmus-sign-on"

// cookie returns a cookie that scripts can't read. With TLS, its prefix keeps other hosts of the same domain from setting it.
func (s *SignOn) cookie(name, value string) *http.Cookie {
	c := &http.Cookie{Name: name, Value: value, Path: "/", HttpOnly: true, SameSite: http.SameSiteStrictMode}
	if name == secretCookie {
		c.SameSite = http.SameSiteLaxMode // the browser must send it when it returns from the provider
	}
	if s.address.Scheme == "https" {
		c.Name, c.Secure = "__Host-"+name, true
	}
	return c
}

func (s *SignOn) valueOf(r *http.Request, name string) string {
	if c, err := r.Cookie(s.cookie(name, "").Name); err == nil {
		return c.Value
	}
	return ""
}

// personOf checks the token of a request against the bindings as they are now.
func (s *SignOn) personOf(r *http.Request) (p console.Person, left time.Duration, err error) {
	token := s.valueOf(r, tokenCookie)
	if p.Name, left, err = s.node.SignedOn(token); err != nil {
		return p, 0, fmt.Errorf("%w: %w", errNotSignedIn, err)
	}
	p.Client, err = s.sessions.get(token, p.Name, left)
	return p, left, err
}

func (s *SignOn) serve(pages http.Handler, w http.ResponseWriter, r *http.Request) {
	p, left, err := s.personOf(r)
	switch {
	case err == nil:
		// A browser that stops reading must not keep its request for longer than its login.
		if err := http.NewResponseController(w).SetWriteDeadline(time.Now().Add(left + bodyTime)); err == nil || errors.Is(err, http.ErrNotSupported) {
			s.busy.serve(p.Name, pages, w, r)
		}
	case !errors.Is(err, errNotSignedIn):
		s.fail(w, http.StatusServiceUnavailable, err)
	case isPage(r):
		s.begin(w, r)
	default: // the provider can't answer a form, a stream or a script
		back := "/"
		if from, err := url.Parse(r.Referer()); err == nil && from.Host == r.Host {
			back = localPath(from.RequestURI())
		}
		notice{Title: "Your login has expired", Text: "Nothing was changed. Sign in, and try again.", Link: back, LinkText: "Sign in"}.write(w, http.StatusUnauthorized)
	}
}

// client describes the console as a client of the provider.
func (s *SignOn) client(ctx context.Context) (*oauth2.Config, error) {
	at, err := s.provider.Endpoints(ctx, s.now())
	if err != nil {
		return nil, err
	}
	return &oauth2.Config{
		ClientID: s.config.ClientID, RedirectURL: s.address.String() + CallbackPath, Scopes: s.config.scopes(),
		Endpoint: oauth2.Endpoint{AuthURL: at.Authorization, TokenURL: at.Token, AuthStyle: authStyle(s.config.SecretFile != "" && at.BasicAuth)},
	}, nil
}

// authStyle says how to send the client's secret. The library would try both ways, but a code works only once.
func authStyle(basic bool) oauth2.AuthStyle {
	if basic {
		return oauth2.AuthStyleInHeader
	}
	return oauth2.AuthStyleInParams
}

// begin sends a browser to the provider.
func (s *SignOn) begin(w http.ResponseWriter, r *http.Request) {
	c, err := s.client(r.Context())
	if err != nil {
		s.fail(w, http.StatusBadGateway, err)
		return
	}
	secret := s.valueOf(r, secretCookie)
	if !validSecret(secret) {
		secret = rand.Text()
		http.SetCookie(w, s.cookie(secretCookie, secret))
	}
	a := newAttempt(secret, s.now(), r.URL.RequestURI())
	http.Redirect(w, r, c.AuthCodeURL(a.state(), oauth2.S256ChallengeOption(a.verifier()), oauth2.SetAuthURLParam("nonce", a.nonce())), http.StatusSeeOther)
}

// finish receives a browser that returns from the provider.
func (s *SignOn) finish(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), signOnTime)
	defer cancel()
	q := r.URL.Query()
	a, path, ok := resumeAttempt(s.valueOf(r, secretCookie), q.Get("state"), s.now())
	switch {
	case !ok:
		s.fail(w, http.StatusBadRequest, errors.New("this browser did not begin this sign-on, or it took too long; the console needs cookies"))
		return
	case q.Has("error"):
		s.fail(w, http.StatusForbidden, fmt.Errorf("the provider says: %.100s %.300s", q.Get("error"), q.Get("error_description")))
		return
	}
	person, status, err := s.redeem(ctx, a, q.Get("code"))
	if err != nil {
		s.fail(w, status, err)
		return
	}
	if person.GroupsLeftOut() { // another binding may let the person in, with fewer rights than expected
		s.rateLog.Warn("groups "+person.Name, "no binding by group can match", "person", person.Name, "reason", identity.TooManyGroups)
	}
	token, err := s.node.SignOn(person)
	if errors.Is(err, server.ErrUnbound) {
		s.rateLog.Warn("unbound "+person.Name, "sign-on refused", "person", person.Name, "error", err)
		unboundNotice(person, path).write(w, http.StatusForbidden)
		return
	}
	var left time.Duration
	if err == nil {
		left, err = s.announce(ctx, token)
	}
	if err != nil {
		s.fail(w, http.StatusServiceUnavailable, err)
		return
	}
	cookie := s.cookie(tokenCookie, token)
	cookie.MaxAge = int(left/time.Second) + 1
	http.SetCookie(w, cookie)
	enter(w, path)
}

// redeem exchanges a code for an ID token, and checks it.
func (s *SignOn) redeem(ctx context.Context, a attempt, code string) (p identity.Person, status int, err error) {
	select {
	case s.exchanges <- struct{}{}:
		defer func() { <-s.exchanges }()
	default:
		return p, http.StatusTooManyRequests, errors.New("too many people are signing on at this moment")
	}
	c, err := s.client(ctx)
	if err != nil {
		return p, http.StatusBadGateway, err
	}
	if c.ClientSecret, err = s.config.ReadSecret(); err != nil { // each time, so that it can change
		return p, http.StatusInternalServerError, err
	}
	answer, err := c.Exchange(context.WithValue(ctx, oauth2.HTTPClient, s.provider.Client()), code, oauth2.VerifierOption(a.verifier()))
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok { // its text would repeat the whole answer
		return p, http.StatusForbidden, fmt.Errorf("the provider did not accept the code (HTTP %d %.100s); if this happens again, an operator should check --console-client-id and the secret", refusal.Response.StatusCode, refusal.ErrorCode)
	}
	if err != nil {
		return p, http.StatusBadGateway, fmt.Errorf("ask the provider for the ID token: %w", err)
	}
	raw, _ := answer.Extra("id_token").(string)
	p, err = s.provider.Verify(ctx, s.now(), raw, a.nonce())
	return p, http.StatusForbidden, err
}

// announce tells the leader about a new token. The leader limits how often a person signs on, and writes the audit.
func (s *SignOn) announce(ctx context.Context, token string) (left time.Duration, err error) {
	name, left, err := s.node.SignedOn(token)
	if err != nil {
		return 0, err
	}
	c, err := s.sessions.get(token, name, left)
	if err != nil {
		return 0, err
	}
	return left, c.SignOn(ctx)
}

func (s *SignOn) signOut(w http.ResponseWriter, r *http.Request) {
	page := notice{Title: "You are signed out", Text: "You are still signed in at your provider.", Link: "/", LinkText: "Sign in again"}
	if p, _, err := s.personOf(r); err == nil {
		ctx, cancel := context.WithTimeout(r.Context(), signOnTime)
		defer cancel()
		s.sessions.signOut(s.valueOf(r, tokenCookie))
		if err := p.Client.SignOut(ctx); err != nil {
			s.log.Warn("the leader did not learn that a person signed out", "person", p.Name, "error", err)
			page.After = "The control plane did not confirm it. A copy of your cookie may work at other nodes for up to 15 minutes."
		}
	}
	gone := s.cookie(tokenCookie, "")
	gone.MaxAge = -1
	http.SetCookie(w, gone)
	page.write(w, http.StatusOK)
}

func (s *SignOn) fail(w http.ResponseWriter, status int, err error) {
	s.rateLog.Warn(fmt.Sprint("sign-on ", status), "sign-on failed", "error", err)
	notice{Title: "The sign-on failed", Text: err.Error(), Link: "/", LinkText: "Try again"}.write(w, status)
}
