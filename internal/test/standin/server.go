package standin

import (
	"crypto/rand"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
)

// Server serves a stand-in on loopback, with TLS for buckets, and without for those who ask for tokens.
type Server struct {
	URL    string // https://127.0.0.1:PORT
	Plain  string // http://127.0.0.1:PORT
	CAFile string // certificate of URL, as PEM

	dir          string
	secure, open *httptest.Server
}

// Listen starts a server. It writes the certificate into dir.
func Listen(h http.Handler, dir string) (*Server, error) {
	s := &Server{dir: dir, secure: httptest.NewUnstartedServer(h), open: httptest.NewServer(h)}
	s.secure.Config.ErrorLog = log.New(io.Discard, "", 0) // some tests make clients abort the handshake
	s.secure.StartTLS()
	s.URL, s.Plain = s.secure.URL, s.open.URL
	file, err := os.CreateTemp(dir, "standin-ca-*.pem")
	if err != nil {
		s.Close()
		return nil, err
	}
	s.CAFile = file.Name()
	err = pem.Encode(file, &pem.Block{Type: "CERTIFICATE", Bytes: s.secure.Certificate().Raw})
	if closed := file.Close(); err == nil {
		err = closed
	}
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// Close stops the server.
func (s *Server) Close() {
	s.secure.Close()
	s.open.Close()
}

// CloseBuckets stops the buckets only. Processes still get tokens.
func (s *Server) CloseBuckets() { s.secure.Close() }

// Options returns what follows the question mark of a bucket URL, so that the bucket is that of the server.
func (s *Server) Options() string {
	return url.Values{"endpoint": {s.URL}, "ca": {s.CAFile}}.Encode()
}

// write stores a file for a member beside the certificate.
func (s *Server) write(body []byte) (string, error) {
	path := filepath.Join(s.dir, "standin-"+rand.Text())
	if err := os.WriteFile(path, body, 0o600); err != nil {
		return "", fmt.Errorf("write credentials: %w", err)
	}
	return path, nil
}

// tokens are the bearer tokens of members.
type tokens struct {
	mu      sync.Mutex
	members map[string]string // by token
}

// Admit assigns a bearer token to a member. The token "" stands for requests without one.
func (t *tokens) Admit(token, member string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.members == nil {
		t.members = map[string]string{}
	}
	t.members[token] = member
}

// Revoke makes a bearer token invalid, as if it had expired.
func (t *tokens) Revoke(token string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.members, token)
}

// issue returns a fresh token of a member.
func (t *tokens) issue(member string) string {
	token := rand.Text()
	t.Admit(token, member)
	return token
}

// caller returns who sent a request.
func (t *tokens) caller(r *http.Request) (member string, known bool) {
	token := ""
	if header := r.Header.Get("Authorization"); header != "" {
		var bearer bool
		if token, bearer = strings.CutPrefix(header, "Bearer "); !bearer || token == "" {
			return "", false
		}
	}
	return t.member(token)
}

// member returns whose token it is.
func (t *tokens) member(token string) (member string, known bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	member, known = t.members[token]
	return member, known
}

// bearer returns the token of a request, or nothing.
func bearer(r *http.Request) string {
	token, _ := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	return token
}
