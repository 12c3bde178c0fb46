package azurestore

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/conditional"
	"github.com/isthmusdata/isthmus/internal/objstore/remote"
)

// Store is a container. Its methods are safe for concurrent use.
type Store struct {
	cfg       Config
	client    *container.Client
	transport *remote.Transport
}

// invalid is the error for a container that can't be opened.
func (c Config) invalid(err error, try string) error {
	return &objstore.Error{Op: "open", Name: c.name(), Class: objstore.ErrInvalid, Cause: err, Try: try}
}

const (
	tryAccount = "add ?account=… to the bucket URL, or set " + accountVariable
	tryCA      = "set ca= to a readable PEM file"
)

var errPlain = errors.New("access tokens are not sent over plain HTTP")

// clientOptions are those of all clients of the SDK.
func clientOptions(transport *remote.Transport) *container.ClientOptions {
	return &container.ClientOptions{
		ClientOptions: azcore.ClientOptions{
			Transport: sender{remote.NewClient(transport)},
			Retry:     policy.RetryOptions{MaxRetries: -1}, // the store repeats requests itself
			Telemetry: policy.TelemetryOptions{ApplicationID: "isthmus"},
		},
		// Expect: 100-continue would add a round trip to every put.
		ExpectContinueBehavior: blob.ExpectContinueOptions{Mode: blob.ExpectContinueModeOff},
	}
}

// identity returns the credential of the configuration, or what the SDK finds.
func (c Config) identity() (azcore.TokenCredential, error) {
	if c.Credential != nil {
		return namedCredential{c.Credential}, nil
	}
	found, err := azidentity.NewDefaultAzureCredential(nil)
	if err != nil {
		return nil, c.invalid(fmt.Errorf("load the Azure configuration: %w", err), "check the AZURE_ variables")
	}
	return namedCredential{found}, nil
}

// New returns a store. It reads the environment, but sends no request.
func New(c Config) (*Store, error) {
	if err := c.Validate(); err != nil {
		return nil, c.invalid(err, "")
	}
	key, err := c.complete()
	if err != nil {
		return nil, c.invalid(err, tryAccount)
	}
	transport, err := remote.NewTransport(c.Limits, c.CAFile)
	if err != nil {
		return nil, c.invalid(err, tryCA)
	}
	s := &Store{cfg: c, transport: transport}
	options := clientOptions(transport)
	switch {
	case (c.SAS != nil || c.Credential != nil || key == "") && strings.HasPrefix(c.url(), "http://"):
		return nil, c.invalid(errPlain, "set "+keyVariable+", or use https://")
	case c.SAS != nil:
		options.PerRetryPolicies = []policy.Policy{&signer{sas: c.SAS}}
		if s.client, err = container.NewClientWithNoCredential(c.url(), options); err != nil {
			return nil, c.invalid(err, "")
		}
	case c.Credential == nil && key != "":
		credential, err := container.NewSharedKeyCredential(c.Account, key)
		if err != nil {
			return nil, c.invalid(fmt.Errorf("%s is not a key in base64", keyVariable), "copy it from: az storage account keys list")
		}
		s.client, err = container.NewClientWithSharedKeyCredential(c.url(), credential, options)
		if err != nil {
			return nil, c.invalid(err, "")
		}
	default:
		credential, err := c.identity()
		if err != nil {
			return nil, err
		}
		if s.client, err = container.NewClient(c.url(), credential, options); err != nil {
			return nil, c.invalid(err, "")
		}
	}
	return s, nil
}

// sender sends the SDK's requests.
type sender struct{ client *http.Client }

// Do implements policy.Transporter.
func (s sender) Do(r *http.Request) (*http.Response, error) {
	return conditional.Client(r.Context(), s.client).Do(r)
}

// namedCredential marks errors from getting credentials, to distinguish them from the container's.
type namedCredential struct{ azcore.TokenCredential }

// GetToken implements azcore.TokenCredential.
func (n namedCredential) GetToken(ctx context.Context, o policy.TokenRequestOptions) (azcore.AccessToken, error) {
	token, err := n.TokenCredential.GetToken(remote.Apart(ctx), o)
	if err != nil {
		return token, remote.CredentialsError{Err: err}
	}
	return token, nil
}

func (s *Store) blob(key string) *blockblob.Client { return s.client.NewBlockBlobClient(key) }

// name returns the container as a URL, for errors.
func (c Config) name() string { return "azblob://" + c.Container }

// String describes the store in logs.
func (s *Store) String() string {
	if s.cfg.Endpoint == "" {
		return s.cfg.name() + " of " + s.cfg.Account
	}
	return s.cfg.name() + " of " + s.cfg.Account + " at " + s.cfg.Endpoint
}

// Close implements objstore.Store.
func (s *Store) Close() error {
	s.transport.CloseIdleConnections()
	return nil
}
