package assume

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"

	"github.com/isthmusdata/isthmus/iam/clouds/machine"
	"github.com/isthmusdata/isthmus/iam/creds"
)

var forStorage = policy.TokenRequestOptions{Scopes: []string{"https://storage.azure.com/.default"}}

// azure returns an access token of the application or managed identity.
func (w *wanted) azure(ctx context.Context) (token, error) {
	if w.Home == machine.HomeAzure && w.TokenFile == "" {
		t, err := w.attached(ctx)
		if err == nil {
			return t, nil
		}
		var no *azidentity.AuthenticationFailedError
		if !errors.As(err, &no) || no.RawResponse == nil || no.RawResponse.StatusCode != http.StatusBadRequest {
			return token{}, w.noProof(err, "attach a managed identity to the machine")
		}
	}
	proof, err := w.proof(ctx)
	if err != nil {
		return token{}, err
	}
	// A credential has its own cache, so each renewal needs another one.
	credential, err := azidentity.NewClientAssertionCredential(w.With, w.Name, func(context.Context) (string, error) { return proof, nil }, nil)
	if err != nil {
		return token{}, w.failed(creds.ErrRequest, "no application of Azure", err, "check AZURE_AUTHORITY_HOST")
	}
	t, err := credential.GetToken(ctx, forStorage)
	if err != nil {
		return token{}, w.notAccepted(err, creds.ClaimsOf(proof))
	}
	return token{t.Token, t.ExpiresOn}, nil
}

// attached returns a token of the identity if it is a managed identity of this machine. Azure answers 400 if it isn't.
func (w *wanted) attached(ctx context.Context) (token, error) {
	credential, err := azidentity.NewManagedIdentityCredential(&azidentity.ManagedIdentityCredentialOptions{ID: azidentity.ClientID(w.Name)})
	if err != nil {
		return token{}, err
	}
	t, err := credential.GetToken(ctx, forStorage)
	return token{t.Token, t.ExpiresOn}, err
}

// notAccepted converts an Entra ID error.
func (w *wanted) notAccepted(err error, c creds.Claims) error {
	const service = "Entra ID"
	var no *azidentity.AuthenticationFailedError
	if !errors.As(err, &no) || no.RawResponse == nil || (no.RawResponse.StatusCode != http.StatusBadRequest && no.RawResponse.StatusCode != http.StatusUnauthorized) {
		return w.away(service, err)
	}
	why := reason(no.RawResponse)
	if strings.Contains(why, "AADSTS700016") || strings.Contains(why, "AADSTS90002") {
		return w.failed(creds.ErrTrustDenied, "there is no such application in the tenant "+w.With, errors.New(why), "check both ids: az ad sp show --id "+w.Name)
	}
	if strings.Contains(why, "AADSTS700236") {
		return w.failed(creds.ErrTrustDenied, "an application can't trust a managed identity of another tenant", errors.New(why),
			"start the control plane with --issue-bucket-tokens, remove this role from the share, and start the agent with --credentials issued")
	}
	return w.failed(creds.ErrTrustDenied, service+" does not accept this process's identity", errors.New(why), fmt.Sprintf(
		"add a federated credential with issuer %s, subject %s and audience %s to %s (az ad app federated-credential create, or for a managed identity az identity federated-credential create), and wait a few minutes",
		c.Issuer, c.Subject, exchange, w.Name))
}

// reason returns the first line of an error's description, which explains the failure. Further lines have ids and times.
func reason(r *http.Response) string {
	var said struct {
		Description string `json:"error_description"`
	}
	body, err := runtime.Payload(r)
	if err != nil || json.Unmarshal(body, &said) != nil || said.Description == "" {
		return r.Status
	}
	first, _, _ := strings.Cut(said.Description, "\n")
	first, _, _ = strings.Cut(first, " Trace ID:")
	return strings.TrimSpace(first)
}
