package standin

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"strconv"
	"time"
)

// identityPath is where processes ask for tokens of their managed identity, as on Azure App Service.
const identityPath = "/msi/token"

// Environment returns variables that make a process act as the member. They tell it where to find a managed identity, and
// which. Azure's library keeps tokens by the identity's client id for as long as the process runs, so each has its own.
func (a *Azure) Environment(s *Server, member string) ([]string, error) {
	secret := rand.Text()
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails
	id := fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
	a.state.Lock()
	defer a.state.Unlock()
	a.secrets[secret] = member
	return []string{"IDENTITY_ENDPOINT=" + s.Plain + identityPath, "IDENTITY_HEADER=" + secret, "AZURE_CLIENT_ID=" + id}, nil
}

func (a *Azure) serveToken(w http.ResponseWriter, r *http.Request) {
	a.state.Lock()
	member, known := a.secrets[r.Header.Get("X-Identity-Header")]
	a.state.Unlock()
	if !known {
		answer(w, http.StatusUnauthorized, map[string]string{"error": "invalid_client"})
		return
	}
	answer(w, http.StatusOK, map[string]string{
		"access_token": a.issue(member), "token_type": "Bearer", "resource": r.URL.Query().Get("resource"),
		"expires_on": strconv.FormatInt(time.Now().Add(time.Hour).Unix(), 10),
	})
}
