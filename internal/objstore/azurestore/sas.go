package azurestore

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/to"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/bloberror"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/sas"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/service"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/remote"
)

// SAS has shared access signatures, one after another. Each is the query of a URL, and as secret as a token.
type SAS interface {
	// Query returns the one to use now.
	Query(ctx context.Context) (string, error)
	// Invalidate is called if the service refuses it.
	Invalidate()
}

// signer signs requests with a SAS. If the service refuses the signature, it gets another one and sends the request again.
type signer struct {
	sas SAS

	mu      sync.Mutex
	renewed time.Time // when the last signature was refused
}

// renewAfter is the time between two refused signatures. The service may refuse all of them.
const renewAfter = time.Minute

// Do implements policy.Policy.
func (s *signer) Do(r *policy.Request) (*http.Response, error) {
	for again := false; ; again = true {
		query, err := s.sas.Query(remote.Apart(r.Raw().Context()))
		if err != nil {
			return nil, remote.CredentialsError{Err: err}
		}
		signed := r.Clone(r.Raw().Context())
		if err := signed.RewindBody(); err != nil {
			return nil, err
		}
		if u := signed.Raw().URL; u.RawQuery == "" {
			u.RawQuery = query
		} else {
			u.RawQuery += "&" + query
		}
		response, err := signed.Next()
		if err != nil {
			return nil, remote.WithoutURL(err)
		}
		if again || response.StatusCode != http.StatusForbidden || response.Header.Get("X-Ms-Error-Code") != string(bloberror.AuthenticationFailed) || !s.refused() {
			return response, nil
		}
		runtime.Drain(response)
	}
}

// refused reports whether it is worth asking for another signature.
func (s *signer) refused() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.renewed.IsZero() && time.Since(s.renewed) < renewAfter {
		return false
	}
	s.renewed = time.Now()
	s.sas.Invalidate()
	return true
}

// keyMargin is how long before its request the key of a SAS becomes valid, in case the clocks differ.
const keyMargin = 5 * time.Minute

// Delegate returns a shared access signature for the container. It has the given permissions, such as "rl", as far as the identity
// behind it has them too, and covers all blobs. The service
// gives the key for it to c.Credential, or to the identity that the SDK finds.
func Delegate(ctx context.Context, c Config, permissions string, until time.Time) (query string, err error) {
	return DelegateDirectory(ctx, c, "", permissions, until)
}

// DelegateDirectory is Delegate for the blobs below a directory, which has no slash at either end. In a flat account, that is a prefix of names.
func DelegateDirectory(ctx context.Context, c Config, directory, permissions string, until time.Time) (query string, err error) {
	if err := c.Validate(); err != nil {
		return "", c.invalid(err, "")
	}
	if _, err := c.complete(); err != nil {
		return "", c.invalid(err, tryAccount)
	}
	if strings.HasPrefix(c.url(), "http://") {
		return "", c.invalid(errPlain, "use https://")
	}
	transport, err := remote.NewTransport(c.Limits, c.CAFile)
	if err != nil {
		return "", c.invalid(err, tryCA)
	}
	defer transport.CloseIdleConnections()
	credential, err := c.identity()
	if err != nil {
		return "", err
	}
	options := service.ClientOptions(*clientOptions(transport))
	options.Transport = accountSender{options.Transport, c}
	client, err := service.NewClient("https://"+c.Account+".invalid/", credential, &options)
	if err != nil {
		return "", c.invalid(err, "")
	}
	begun, ctx, cancel := remote.Begin(ctx, c.Bound, "sign", c.name(), false)
	defer cancel()
	key, err := client.GetUserDelegationCredential(ctx, service.KeyInfo{
		Start: to.Ptr(time.Now().Add(-keyMargin).UTC().Format(sas.TimeFormat)), Expiry: to.Ptr(until.UTC().Format(sas.TimeFormat)),
	}, nil)
	if err != nil {
		err = request{begun}.failed(ctx, err)
		if denied, ok := errors.AsType[*objstore.Error](err); ok && denied.Try == tryDenied {
			denied.Try = "give this identity the role Storage Blob Delegator at the storage account"
		}
		return "", err
	}
	signed, err := sas.BlobSignatureValues{
		Protocol: sas.ProtocolHTTPS, ExpiryTime: until.UTC(), Permissions: permissions, ContainerName: c.Container, Directory: directory,
	}.SignWithUserDelegation(key)
	if err != nil {
		return "", c.invalid(err, "")
	}
	return signed.Encode(), nil
}

// accountSender sends requests for a storage account to its endpoint. The SDK takes the account's name from the host, which doesn't have it if
// it is in the path.
type accountSender struct {
	policy.Transporter
	c Config
}

// Do implements policy.Transporter.
func (s accountSender) Do(r *http.Request) (*http.Response, error) {
	account, err := url.Parse(strings.TrimSuffix(s.c.url(), "/"+url.PathEscape(s.c.Container)))
	if err != nil {
		return nil, err
	}
	r = r.Clone(r.Context())
	r.URL.Scheme, r.URL.Host, r.URL.Path, r.Host = account.Scheme, account.Host, account.Path+r.URL.Path, account.Host
	return s.Transporter.Do(r)
}
