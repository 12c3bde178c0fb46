package machine

import (
	"context"
	"errors"
	"os"
	"slices"
	"sync"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"
)

// Variables that platforms of Azure set.
const (
	federatedToken   = "AZURE_FEDERATED_TOKEN_FILE" // workload identity in Kubernetes
	identityEndpoint = "IDENTITY_ENDPOINT"          // managed identity of apps and containers; virtual machines have a fixed address instead
	clientID         = "AZURE_CLIENT_ID"            // which of several identities
)

// NamesAzure reports whether the environment names an Azure identity. Without a name, only the metadata server knows whether there is
// one, and asking for it costs seconds on machines of other clouds.
func NamesAzure() bool { return os.Getenv(federatedToken) != "" || os.Getenv(identityEndpoint) != "" }

// Azure gets tokens of a pod's workload identity, or else of the machine's managed identity. It looks for the identity when it is first
// needed. The library keeps tokens until shortly before they expire.
type Azure struct {
	mu    sync.Mutex
	found azcore.TokenCredential
}

// Token returns a token for an audience, such as api://isthmus.
func (a *Azure) Token(ctx context.Context, audience string) (string, error) {
	credential, err := a.credential()
	if err != nil {
		return "", lasting(err)
	}
	token, err := credential.GetToken(ctx, policy.TokenRequestOptions{Scopes: []string{audience + "/.default"}})
	if failed, ok := errors.AsType[*azidentity.AuthenticationFailedError](err); ok && failed.RawResponse != nil && slices.Contains(refusals, failed.RawResponse.StatusCode) {
		err = lasting(err)
	}
	return token.Token, err
}

func (a *Azure) credential() (_ azcore.TokenCredential, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	switch {
	case a.found != nil:
	case os.Getenv(federatedToken) != "":
		if a.found, err = azidentity.NewWorkloadIdentityCredential(nil); err != nil {
			a.found = nil // not a nil pointer in an interface
		}
	default:
		o := &azidentity.ManagedIdentityCredentialOptions{}
		if id := os.Getenv(clientID); id != "" {
			o.ID = azidentity.ClientID(id)
		}
		if a.found, err = azidentity.NewManagedIdentityCredential(o); err != nil {
			a.found = nil
		}
	}
	return a.found, err
}
