package federation

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

const storage = "https://storage.azure.com"

// entra is Entra ID. It also answers how clients find its token service.
func (s *Services) entra(w http.ResponseWriter, r *http.Request) {
	refuse := func(code, text string) {
		answer(w, http.StatusBadRequest, map[string]string{"error": "invalid_client", "error_description": code + ": " + text + " Trace ID: 1 Correlation ID: 2"})
	}
	tenant, path, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	base := "https://" + Azure + "/" + tenant
	switch path {
	case "discovery/instance":
		answer(w, http.StatusOK, map[string]any{"tenant_discovery_endpoint": base + "/v2.0/.well-known/openid-configuration", "metadata": []any{map[string]any{
			"preferred_network": Azure, "preferred_cache": Azure, "aliases": []string{Azure},
		}}})
		return
	case "v2.0/.well-known/openid-configuration":
		answer(w, http.StatusOK, map[string]any{"issuer": base + "/v2.0", "authorization_endpoint": base + "/oauth2/v2.0/authorize", "token_endpoint": base + "/oauth2/v2.0/token"})
		return
	case "oauth2/v2.0/token":
	default:
		http.NotFound(w, r)
		return
	}
	client := r.FormValue("client_id")
	credentials, found := s.applications[tenant+"/"+client]
	if !found {
		refuse("AADSTS700016", fmt.Sprintf("Application with identifier '%s' was not found in the directory '%s'.", client, tenant))
		return
	}
	c, err := s.read(r.FormValue("client_assertion"))
	if err != nil {
		refuse("AADSTS50027", "JWT token is invalid or malformed.")
		return
	}
	if !c.Audience.Contains(exchange) && !c.Audience.Contains(exchangeID) {
		refuse("AADSTS700212", fmt.Sprintf("No matching federated identity record found for presented assertion audience '%s'.", c.Audience))
		return
	}
	if strings.HasPrefix(c.Issuer, "https://"+Azure+"/") && c.Issuer != base+"/v2.0" { // whatever the application trusts
		refuse("AADSTS700236", fmt.Sprintf("Tokens of the issuer '%s' can't be used for applications of this tenant.", c.Issuer))
		return
	}
	if !slices.Contains(credentials, trusted{c.Issuer, c.Subject}) {
		refuse("AADSTS700213", fmt.Sprintf("No matching federated identity record found for presented assertion subject '%s'.", c.Subject))
		return
	}
	if !strings.Contains(r.FormValue("scope"), storage+"/.default") {
		refuse("AADSTS500011", "The resource principal was not found in the tenant.")
		return
	}
	token := rand.Text()
	s.o.Admit(token, client)
	s.asked[Azure]++
	answer(w, http.StatusOK, map[string]any{"access_token": token, "token_type": "Bearer", "expires_in": int(lifetime.Seconds())})
}

// azureMetadata gives the tokens of a machine's managed identity.
func (s *Services) azureMetadata(w http.ResponseWriter, r *http.Request) {
	m, known := s.machines[r.Header.Get("X-Identity-Header")]
	if asked := r.FormValue("client_id"); !known || (asked != "" && asked != m.Client) {
		answer(w, http.StatusBadRequest, map[string]string{"error": "invalid_request", "error_description": "Identity not found"})
		return
	}
	resource := r.FormValue("resource")
	var token string
	switch resource {
	case storage:
		token = rand.Text()
		s.o.Admit(token, m.Client)
	case exchange:
		var err error
		if token, err = s.Token("https://"+Azure+"/"+m.Tenant+"/v2.0", m.Object, exchangeID); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
	default:
		answer(w, http.StatusBadRequest, map[string]string{"error": "invalid_resource"})
		return
	}
	answer(w, http.StatusOK, map[string]any{"access_token": token, "expires_on": fmt.Sprint(time.Now().Add(lifetime).Unix()), "resource": resource, "token_type": "Bearer"})
}
