package federation

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"

	"github.com/isthmusdata/isthmus/internal/test/testca"
)

// Server serves the hosts on loopback.
type Server struct {
	secure, plain, proxy *httptest.Server
	caFile               string
}

// Listen starts a server for Services, or for another handler of the hosts. It writes its certificate into dir.
func Listen(h http.Handler, dir string) (*Server, error) {
	pair, err := testca.Sign(nil, &x509.Certificate{
		IsCA: true, BasicConstraintsValid: true, DNSNames: []string{GoogleSTS, GoogleIAM, Azure, "sts.us-east-1.amazonaws.com", "sts.eu-west-1.amazonaws.com"},
	})
	if err != nil {
		return nil, err
	}
	file, err := os.CreateTemp(dir, "federation-ca-*.pem")
	if err != nil {
		return nil, err
	}
	_, err = file.Write(pair.PEM())
	if closed := file.Close(); err == nil {
		err = closed
	}
	if err != nil {
		return nil, err
	}
	server := &Server{secure: httptest.NewUnstartedServer(h), plain: httptest.NewServer(h), caFile: file.Name()}
	server.secure.TLS = &tls.Config{Certificates: []tls.Certificate{pair.TLS()}}
	server.secure.Config.ErrorLog = log.New(io.Discard, "", 0) // clients that end a connection early
	server.secure.StartTLS()
	server.proxy = httptest.NewServer(http.HandlerFunc(server.connect))
	return server, nil
}

// Close stops the server.
func (s *Server) Close() {
	s.proxy.CloseClientConnections()
	s.secure.CloseClientConnections()
	s.proxy.Close()
	s.secure.Close()
	s.plain.Close()
}

// Environment returns variables that lead a program's requests to the hosts here. The proxy refuses requests without TLS, such as those to
// a metadata server that isn't on loopback.
func (s *Server) Environment() []string {
	return []string{"HTTPS_PROXY=" + s.proxy.URL, "HTTP_PROXY=" + s.proxy.URL, "NO_PROXY=", "SSL_CERT_FILE=" + s.caFile}
}

// AtGoogle makes the server the metadata server of a machine with a service account, and returns variables that name it.
func (s *Services) AtGoogle(server *Server, a GoogleAccount) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.google = a
	return []string{"GCE_METADATA_HOST=" + strings.TrimPrefix(server.plain.URL, "http://")}
}

// AtAzure returns variables that give a program a managed identity, as in a container of Azure.
func (s *Services) AtAzure(server *Server, m AzureMember) []string {
	secret := rand.Text()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.machines[secret] = m
	return []string{"IDENTITY_ENDPOINT=" + server.plain.URL + "/msi/token", "IDENTITY_HEADER=" + secret}
}

// metadata is the metadata server of Google and of Azure.
func (s *Services) metadata(w http.ResponseWriter, r *http.Request) {
	const account = "/computeMetadata/v1/instance/service-accounts/default/"
	w.Header().Set("Metadata-Flavor", "Google")
	switch {
	case r.URL.Path == "/msi/token":
		s.azureMetadata(w, r)
	case s.google.Email == "" || r.Header.Get("Metadata-Flavor") != "Google":
		http.NotFound(w, r)
	case r.URL.Path == account+"identity":
		token, err := s.Token("https://accounts.google.com", s.google.ID, r.FormValue("audience"))
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		_, _ = io.WriteString(w, token)
	case r.URL.Path == account+"email":
		_, _ = io.WriteString(w, s.google.Email)
	case r.URL.Path == account+"token":
		token := rand.Text()
		s.federated[token] = []string{"serviceAccount:" + s.google.Email}
		if s.google.Narrow {
			s.federated[token] = []string{narrow}
		}
		answer(w, http.StatusOK, map[string]any{"access_token": token, "expires_in": int(lifetime.Seconds()), "token_type": "Bearer"})
	case r.URL.Path == "/computeMetadata/v1/universe/universe-domain":
		_, _ = io.WriteString(w, "googleapis.com")
	default:
		http.NotFound(w, r)
	}
}

// connect leads every tunnel of the proxy to the server with TLS.
func (s *Server) connect(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodConnect {
		http.Error(w, "use TLS", http.StatusForbidden)
		return
	}
	there, err := net.Dial("tcp", s.secure.Listener.Addr().String())
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	// The client speaks again after the answer. If the server still read the connection then, it would take the first byte.
	here, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		_ = there.Close()
		return
	}
	_, _ = io.WriteString(here, "HTTP/1.1 200 OK\r\n\r\n")
	var both sync.WaitGroup
	for _, way := range [][2]net.Conn{{here, there}, {there, here}} {
		both.Go(func() {
			_, _ = io.Copy(way[0], way[1]) // ends when either side closes
			_, _ = way[0].Close(), way[1].Close()
		})
	}
	both.Wait()
}
