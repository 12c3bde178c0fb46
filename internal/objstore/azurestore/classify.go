package azurestore

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/bloberror"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/remote"
)

const (
	tryContainer = "create the container, or check its name, account and endpoint"
	tryDenied    = "give your identity the role Storage Blob Data Contributor at the container (az login, az role assignment list)"
	tryKey       = "check the state of the account's key in Key Vault, and that the account may use it"
	tryConnect   = "check the account's name, the endpoint, DNS and firewall rules"
	tryTrust     = "set the server's CA with ?ca=FILE"
	tryKeys      = "set AZURE_CLIENT_ID, AZURE_TENANT_ID and AZURE_CLIENT_SECRET, run az login, or attach a managed identity"
)

// request is one call of the SDK.
type request struct{ *remote.Request }

// begin limits a request's time and records whether anything of it was sent.
func (s *Store) begin(ctx context.Context, op, name string, write bool) (request, context.Context, context.CancelFunc) {
	r, ctx, cancel := remote.Begin(ctx, s.cfg.Bound, op, name, write)
	return request{r}, ctx, cancel
}

// failed converts an error of the SDK to an *objstore.Error. ctx is the context from begin.
func (r request) failed(ctx context.Context, err error) error {
	var answer *azcore.ResponseError
	if !errors.As(err, &answer) || errors.As(err, new(remote.CredentialsError)) {
		return r.NoAnswer(ctx, err, remote.Advice{Connect: tryConnect, Trust: tryTrust, Keys: tryKeys})
	}
	e := &objstore.Error{Op: r.Op, Name: r.Name, Cause: remote.Plain(shorten(answer))}
	e.Try, e.Class = r.answered(bloberror.Code(answer.ErrorCode), answer.StatusCode)
	if e.Try == tryKey {
		e.Cause = fmt.Errorf("%w: %w", objstore.ErrKey, e.Cause)
	}
	if answer.StatusCode == http.StatusRequestedRangeNotSatisfiable {
		e.Cause = fmt.Errorf("%w: %w", objstore.ErrShort, e.Cause)
	}
	if errors.Is(e.Class, objstore.ErrDenied) && answer.RawResponse != nil {
		e.Try = remote.DeniedAdvice(answer.RawResponse.Header.Get("Date"), e.Try)
	}
	if errors.Is(e.Class, objstore.ErrUnavailable) && answer.StatusCode == http.StatusConflict {
		e.Cause = fmt.Errorf("%w: %w", objstore.ErrConflict, e.Cause)
	}
	if bloberror.Code(answer.ErrorCode) == bloberror.AuthorizationPermissionMismatch {
		e.Cause = fmt.Errorf("%w: %w", objstore.ErrPermission, e.Cause)
	}
	e.Explained = errors.Is(e.Class, objstore.ErrDenied) && !errors.Is(e.Cause, objstore.ErrPermission)
	return e
}

// shorten keeps the useful parts of the SDK's error message, which fills a screen.
func shorten(answer *azcore.ResponseError) error {
	text := strings.TrimSpace(fmt.Sprintf("status %d %s", answer.StatusCode, answer.ErrorCode))
	if answer.RawResponse != nil {
		if id := answer.RawResponse.Header.Get("X-Ms-Request-Id"); id != "" {
			text += ", request " + id
		}
	}
	return errors.New(text)
}

// answered classifies a response. It uses the error code if that is more specific than the status.
func (r request) answered(code bloberror.Code, status int) (try string, class error) {
	switch code {
	case bloberror.ContainerNotFound, bloberror.ContainerBeingDeleted, bloberror.ContainerDisabled:
		return tryContainer, objstore.ErrNoBucket
	case bloberror.BlobNotFound:
		return "", objstore.ErrNotFound
	case bloberror.BlobAlreadyExists, bloberror.ConditionNotMet, bloberror.UnauthorizedBlobOverwrite:
		return "", objstore.ErrExists
	case bloberror.ServerBusy:
		return "", objstore.ErrThrottled
	case bloberror.AuthenticationFailed:
		return tryKeys, objstore.ErrDenied
	}
	if strings.HasPrefix(string(code), "KeyVault") && status < 500 {
		return tryKey, objstore.ErrDenied
	}
	switch status {
	case http.StatusPreconditionFailed:
		return "", objstore.ErrExists
	case http.StatusConflict:
		return "", objstore.ErrUnavailable
	case http.StatusNotFound:
		if r.Op == "put" || r.Op == "multipart" || r.Op == "list" {
			return tryContainer, objstore.ErrNoBucket
		}
		return tryConnect, objstore.ErrUnavailable // only BlobNotFound proves that the blob is missing
	case http.StatusUnauthorized, http.StatusForbidden:
		return tryDenied, objstore.ErrDenied
	case http.StatusTooManyRequests, http.StatusServiceUnavailable:
		return "", objstore.ErrThrottled
	case http.StatusRequestTimeout:
		return "", r.Unknown()
	}
	if status < 500 {
		return "", objstore.ErrInvalid
	}
	return "", r.Unknown()
}
