package identity

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4/json"
	"github.com/go-jose/go-jose/v4/jwt"
)

// GoogleIssuer signs the ID tokens of all service accounts.
const GoogleIssuer = "https://accounts.google.com"

// maxGoogleLife is how long Google's ID tokens are valid. Callers can't request a shorter lifetime.
const maxGoogleLife = time.Hour

// googleAudience binds a token to a login: to the cluster, the nonce and the claim. Google signs any audience that a service
// account asks for, so no other part of the token is necessary.
func googleAudience(c Challenge) string {
	claim := c.Claim.Digest()
	bound := sha256.Sum256(append(claim[:], c.Nonce...))
	return Audience(c.Server) + ":" + hex.EncodeToString(bound[:])
}

// GoogleSource proves the identity of a Google service account.
type GoogleSource struct {
	token func(ctx context.Context, audience string) (string, error)
}

// NewGoogleSource needs a function that gets an ID token for an audience. It is called once for each proof. Its errors wrap ErrRefused
// if asking again doesn't help.
func NewGoogleSource(token func(ctx context.Context, audience string) (string, error)) *GoogleSource {
	return &GoogleSource{token: token}
}

// Method implements Source.
func (s *GoogleSource) Method() string { return MethodGoogle }

// Proof implements Source.
func (s *GoogleSource) Proof(ctx context.Context, c Challenge) ([]byte, error) {
	if err := c.check(); err != nil {
		return nil, err
	}
	got, err := s.token(ctx, googleAudience(c))
	if err != nil {
		return nil, causef(classOf(err), err, "it needs a service account: that of the machine, or of a key or workload identity file in GOOGLE_APPLICATION_CREDENTIALS; "+
			"people use gcloud auth application-default login --impersonate-service-account EMAIL",
			"get an ID token of a Google service account")
	}
	if got == "" || len(got) > maxToken {
		return nil, failf(ErrUnavailable, "", "Google returned a token of %d bytes, but the limits are 1 and %d", len(got), maxToken)
	}
	return []byte(got), nil
}

// classOf returns the class of an error of a platform.
func classOf(err error) error {
	if errors.Is(err, ErrRefused) {
		return ErrRefused
	}
	return ErrUnavailable
}

// Google verifies proofs by google-oidc.
type Google struct{ signatures }

// NewGoogle reports all configuration errors at once. Its only issuer is GoogleIssuer. It sends no request.
func NewGoogle(o OIDCOptions) (*Google, error) {
	s, err := newSignatures(o)
	if len(o.Issuers) != 1 || o.Issuers[0].URL != GoogleIssuer || o.Issuers[0].Account != "" {
		err = errors.Join(err, errors.New("the issuer of Google's tokens is "+GoogleIssuer+" only, and has no account"))
	}
	return &Google{s}, err
}

// Method implements Authenticator.
func (v *Google) Method() string { return MethodGoogle }

// googleClaims are the claims of Google's tokens that are checked.
type googleClaims struct {
	Issuer   string           `json:"iss"`
	Subject  string           `json:"sub"`
	Audience jwt.Audience     `json:"aud"`
	Expires  *jwt.NumericDate `json:"exp"`
	Issued   *jwt.NumericDate `json:"iat"`
	Email    string           `json:"email"`
	Verified bool             `json:"email_verified"`
}

// Authenticate implements Authenticator. A token is valid for an hour, but only for the nonce in its audience, which the caller
// accepts once.
func (v *Google) Authenticate(ctx context.Context, c Challenge, proof []byte, peer Peer) (Proven, error) {
	if err := c.check(); err != nil {
		return Proven{}, err
	}
	now := v.now()
	i, payload, err := v.verify(ctx, now, proof, peer)
	if err != nil {
		return Proven{}, err
	}
	var said googleClaims
	if err := json.Unmarshal(payload, &said); err != nil {
		return Proven{}, causef(ErrRefused, err, "", "the claims of the token of %s", i.URL)
	}
	return said.accept(now, c)
}

func (said googleClaims) accept(now time.Time, c Challenge) (Proven, error) {
	refuse := func(try, format string, args ...any) (Proven, error) {
		return Proven{}, failf(ErrRefused, try, "the token "+format, args...)
	}
	if len(said.Audience) != 1 || said.Audience[0] != googleAudience(c) {
		if len(said.Audience) == 1 && strings.HasPrefix(said.Audience[0], Audience(c.Server)+":") {
			return refuse("log in with a new proof", "is bound to another login")
		}
		return refuse("", "is for %.300q, but must be for this login to %s alone", []string(said.Audience), Audience(c.Server))
	}
	expires, err := lifetime(now, said.Issued, said.Expires, maxGoogleLife)
	switch {
	case err != nil:
		return Proven{}, err
	case !said.Verified || !isServiceAccount(said.Email):
		return refuse("log in as a service account, not as a user", "has the email address %.200q, which is not a service account's", said.Email)
	case !hasOnly(said.Subject, 1, 64, digits):
		return refuse("", "has the subject %.100q, which is not the unique id of a service account", said.Subject)
	}
	return Proven{Method: MethodGoogle, Issuer: GoogleIssuer, Subject: said.Email, UniqueID: said.Subject, Bound: true, Expires: expires}, nil
}

// lifetime checks when a token was issued and expires, and returns when it expires.
func lifetime(now time.Time, from, to *jwt.NumericDate, most time.Duration) (time.Time, error) {
	if from == nil || to == nil {
		return time.Time{}, failf(ErrRefused, "", "the token does not say when it was issued and expires")
	}
	issued, expires := from.Time(), to.Time()
	switch {
	case expires.Sub(issued) > most || !expires.After(issued):
		return time.Time{}, failf(ErrRefused, "", "the token is valid from %s to %s, but must be valid for up to %s", formatTime(issued), formatTime(expires), most)
	case issued.Sub(now) > maxSkew:
		return time.Time{}, failf(ErrClock, "set the control plane's clock by NTP", "the token was issued at %s, but the control plane's clock says %s", formatTime(issued), formatTime(now))
	case !expires.After(now):
		return time.Time{}, failf(ErrRefused, "log in with a new one; if it is new, set the control plane's clock by NTP", "the token expired at %s, and it is %s", formatTime(expires), formatTime(now))
	}
	return expires, nil
}

// isServiceAccount reports whether an address belongs to a Google service account. Google gives them only to those.
func isServiceAccount(email string) bool {
	name, domain, _ := strings.Cut(email, "@")
	return hasOnly(name, 1, 128, nameChars) && hasOnly(domain, 1, 253, nameChars) && email == strings.ToLower(email) &&
		strings.HasSuffix(domain, ".gserviceaccount.com")
}
