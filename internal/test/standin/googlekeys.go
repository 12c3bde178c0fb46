package standin

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"net/http"
	"net/url"
	"strings"
	"sync"
)

// tokenPath is where the keys of service accounts are exchanged for access tokens.
const tokenPath = "/token"

// serviceKeys is the key of all service accounts.
type serviceKeys struct {
	once    sync.Once
	private *rsa.PrivateKey
	err     error
}

func (k *serviceKeys) get() (*rsa.PrivateKey, error) {
	k.once.Do(func() { k.private, k.err = rsa.GenerateKey(rand.Reader, 2048) })
	return k.private, k.err
}

// Environment returns variables that make a process act as the member. They name a key file, as for a service account.
func (g *Google) Environment(s *Server, member string) ([]string, error) {
	private, err := g.keys.get()
	if err != nil {
		return nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		return nil, err
	}
	key, err := json.Marshal(map[string]string{
		"type": "service_account", "project_id": "standin", "client_email": member, "private_key_id": "1", "token_uri": s.Plain + tokenPath,
		"private_key": string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})),
	})
	if err != nil {
		return nil, err
	}
	file, err := s.write(key)
	return []string{"GOOGLE_APPLICATION_CREDENTIALS=" + file}, err
}

// serveToken exchanges a signed assertion for an access token.
func (g *Google) serveToken(w http.ResponseWriter, body []byte) {
	form, err := url.ParseQuery(string(body))
	member := ""
	if err == nil {
		member = g.signer(form.Get("assertion"))
	}
	if member == "" {
		answer(w, http.StatusBadRequest, map[string]string{"error": "invalid_grant", "error_description": "Invalid JWT Signature."})
		return
	}
	answer(w, http.StatusOK, map[string]any{"access_token": g.issue(member), "token_type": "Bearer", "expires_in": 3600})
}

// signer returns whose key signed an assertion, or nothing.
func (g *Google) signer(assertion string) string {
	signed, encoded, _ := cutLast(assertion, ".")
	signature, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil {
		return ""
	}
	private, err := g.keys.get()
	if err != nil {
		return ""
	}
	sum := sha256.Sum256([]byte(signed))
	if rsa.VerifyPKCS1v15(&private.PublicKey, crypto.SHA256, sum[:], signature) != nil {
		return ""
	}
	_, payload, _ := strings.Cut(signed, ".")
	text, err := base64.RawURLEncoding.DecodeString(payload)
	var claims struct{ Iss string }
	if err != nil || json.Unmarshal(text, &claims) != nil {
		return ""
	}
	return claims.Iss
}

func cutLast(text, separator string) (before, after string, found bool) {
	i := strings.LastIndex(text, separator)
	if i < 0 {
		return text, "", false
	}
	return text[:i], text[i+len(separator):], true
}
