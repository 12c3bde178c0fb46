package gate

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"strconv"
	"strings"
	"time"
)

// attemptLife is how long a person may take at the provider.
const attemptLife = 15 * time.Minute

// attempt is one try of a browser to sign on. No node stores it, so any node can finish it, and strangers can't fill a node's memory. The
// browser keeps a random secret in a cookie. The state, the nonce and the PKCE verifier all derive from it, so only the browser that began
// an attempt can finish it. Several tabs can each have their own.
type attempt struct {
	secret string
	about  string // the time, a random part, and the page to return to
}

func newAttempt(secret string, now time.Time, path string) attempt {
	return attempt{secret, strconv.FormatInt(now.Unix(), 10) + "." + rand.Text() + "." + base64.RawURLEncoding.EncodeToString([]byte(localPath(path)))}
}

func (a attempt) derive(purpose string) string {
	h := hmac.New(sha256.New, []byte(a.secret))
	h.Write([]byte(purpose + "\x00" + a.about))
	return base64.RawURLEncoding.EncodeToString(h.Sum(nil))
}

func (a attempt) state() string    { return a.derive("state") + "." + a.about }
func (a attempt) nonce() string    { return a.derive("nonce") }
func (a attempt) verifier() string { return a.derive("verifier") }

// validSecret reports whether a cookie's value can be a secret from rand.Text.
func validSecret(s string) bool { return len(s) >= 26 && len(s) <= 64 }

// resumeAttempt returns the attempt of a state and the page to return to, if the browser with this secret began it recently.
func resumeAttempt(secret, state string, now time.Time) (a attempt, path string, ok bool) {
	_, about, _ := strings.Cut(state, ".")
	a = attempt{secret, about}
	parts := strings.Split(about, ".")
	if !validSecret(secret) || len(parts) != 3 || !same(a.state(), state) {
		return a, "", false
	}
	began, err := strconv.ParseInt(parts[0], 10, 64)
	if err != nil || now.Sub(time.Unix(began, 0)).Abs() > attemptLife {
		return a, "", false
	}
	raw, err := base64.RawURLEncoding.DecodeString(parts[2])
	return a, localPath(string(raw)), err == nil
}
