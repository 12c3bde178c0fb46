package standin

import (
	"context"
	"time"

	"cloud.google.com/go/auth"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
)

// GoogleToken are credentials that consist of one bearer token, for stores in the test's own process.
type GoogleToken string

// Token implements auth.TokenProvider.
func (g GoogleToken) Token(context.Context) (*auth.Token, error) {
	return &auth.Token{Value: string(g)}, nil
}

// AzureToken is the same for Azure.
type AzureToken string

// GetToken implements azcore.TokenCredential.
func (a AzureToken) GetToken(context.Context, policy.TokenRequestOptions) (azcore.AccessToken, error) {
	return azcore.AccessToken{Token: string(a), ExpiresOn: time.Now().Add(time.Hour)}, nil
}
