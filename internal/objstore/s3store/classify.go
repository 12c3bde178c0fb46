package s3store

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/smithy-go"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/remote"
)

// request is one call of the SDK.
type request struct {
	*remote.Request
	store *Store
}

// begin limits a request's time and records whether anything of it was sent.
func (s *Store) begin(ctx context.Context, op, name string, write bool) (*request, context.Context, context.CancelFunc) {
	r, ctx, cancel := remote.Begin(ctx, s.bound, op, name, write)
	return &request{Request: r, store: s}, ctx, cancel
}

// failed converts an error of the SDK to an *objstore.Error. ctx is the context from begin.
func (r *request) failed(ctx context.Context, err error) error {
	response, api := parts(err)
	if response == nil && api == nil {
		return r.NoAnswer(ctx, err, remote.Advice{Connect: tryConnect, Trust: tryTrust, Keys: tryKeys})
	}
	e := &objstore.Error{Op: r.Op, Name: r.Name, Cause: remote.Plain(shorten(err, api, response))}
	e.Try, e.Class = r.answered(code(api), status(response))
	// The answer to a HEAD has no code. Any other without AccessDenied may be that of a proxy.
	e.Explained = errors.Is(e.Class, objstore.ErrDenied) && code(api) != "AccessDenied" && r.Op != "head"
	switch {
	case e.Try == tryKey:
		e.Cause = fmt.Errorf("%w: %w", objstore.ErrKey, e.Cause)
	case code(api) == "InvalidObjectState":
		e.Cause, e.Try = fmt.Errorf("%w: %w", objstore.ErrArchived, e.Cause), tryArchive
	case status(response) == http.StatusRequestedRangeNotSatisfiable:
		e.Cause = fmt.Errorf("%w: %w", objstore.ErrShort, e.Cause)
	case e.Try == tryDenied && api != nil && strings.Contains(api.ErrorMessage(), "perform: kms:"):
		e.Try = tryKMS
	case errors.Is(e.Class, objstore.ErrDenied):
		e.Try = remote.DeniedAdvice(date(response), e.Try)
	case e.Try == tryServer:
		e.Cause = fmt.Errorf("%w: %w", errors.ErrUnsupported, e.Cause)
	case status(response) == http.StatusConflict && errors.Is(e.Class, objstore.ErrUnavailable):
		e.Cause = fmt.Errorf("%w: %w", objstore.ErrConflict, e.Cause)
	}
	return e
}

// parts finds the server's response in an error of the SDK, if its status is an error, and the error code.
func parts(err error) (*awshttp.ResponseError, smithy.APIError) {
	var response *awshttp.ResponseError
	if errors.As(err, &response) && response.HTTPStatusCode() < 300 {
		response = nil
	}
	var api smithy.APIError
	errors.As(err, &api)
	return response, api
}

func code(api smithy.APIError) string {
	if api == nil {
		return ""
	}
	return api.ErrorCode()
}

func status(response *awshttp.ResponseError) int {
	if response == nil {
		return 0
	}
	return response.HTTPStatusCode()
}

func date(response *awshttp.ResponseError) string {
	if response == nil || response.Response == nil {
		return ""
	}
	return response.Response.Header.Get("Date")
}

// denial is how AWS explains a denial. Its two ARNs would push the cause off a screen, so shorten moves them to the end.
var denial = regexp.MustCompile(`^User: (\S+) is (not authorized to perform: \S+) on resource: (\S+) (.+)$`)

// shorten keeps the useful parts of the SDK's error message.
func shorten(err error, api smithy.APIError, response *awshttp.ResponseError) error {
	if response == nil {
		return err
	}
	text := fmt.Sprintf("status %d", response.HTTPStatusCode())
	if api != nil {
		text += " " + api.ErrorCode()
		if message := api.ErrorMessage(); message != "" && message != api.ErrorCode() {
			text += " (" + denial.ReplaceAllString(message, "$2 $4; $1 on $3") + ")"
		}
	}
	if id := response.ServiceRequestID(); id != "" {
		text += ", request " + id
	}
	return errors.New(text)
}

const (
	tryBucket  = "create the bucket, or check its name, region and endpoint"
	tryDenied  = "check the bucket's policy and your identity (aws sts get-caller-identity)"
	tryKMS     = "check that the KMS key's policy and your identity's both allow this (aws sts get-caller-identity)"
	tryKey     = "check the state of the KMS key (aws kms describe-key), and enable it or cancel its deletion"
	tryArchive = "restore it from its storage class (aws s3api restore-object)"
	tryRegion  = "set the bucket's region with ?region=…"
	tryClock   = "check the clocks of this machine and of the server"
	tryServer  = "use a server that supports conditional writes (If-None-Match on PUT)"
	tryConnect = "check the endpoint, DNS and firewall rules"
	tryTrust   = "set the server's CA with ?ca=FILE or AWS_CA_BUNDLE"
	tryKeys    = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, AWS_PROFILE, or attach a role"
)

// answered classifies a response. It uses the error code if that is more specific than the status.
func (r *request) answered(code string, status int) (try string, class error) {
	switch code {
	case "NoSuchBucket":
		return tryBucket, objstore.ErrNoBucket
	case "NoSuchKey", "NoSuchUpload":
		return "", objstore.ErrNotFound
	case "PreconditionFailed":
		return "", objstore.ErrExists
	case "ConditionalRequestConflict", "OperationAborted", "RequestTimeout", "IncompleteBody":
		return "", objstore.ErrUnavailable
	case "SlowDown", "ServiceUnavailable", "Throttling", "ThrottlingException", "TooManyRequests", "RequestLimitExceeded", "BandwidthLimitExceeded",
		"KMS.ThrottlingException":
		return "", objstore.ErrThrottled
	case "RequestTimeTooSkewed":
		return tryClock, objstore.ErrDenied
	case "ExpiredToken", "InvalidToken", "TokenRefreshRequired", "InvalidAccessKeyId", "SignatureDoesNotMatch":
		return tryKeys, objstore.ErrDenied
	case "AuthorizationHeaderMalformed", "PermanentRedirect", "IllegalLocationConstraintException":
		return tryRegion, objstore.ErrInvalid
	case "NotImplemented":
		return tryServer, objstore.ErrInvalid
	case "InternalError": // it can come with status 200 too
		return "", r.Unknown()
	}
	if strings.HasPrefix(code, "KMS.") && status < 500 {
		return tryKey, objstore.ErrDenied
	}
	return r.byStatus(status)
}

func (r *request) byStatus(status int) (try string, class error) {
	switch status {
	case http.StatusPreconditionFailed:
		return "", objstore.ErrExists
	case http.StatusConflict, http.StatusRequestTimeout, http.StatusTemporaryRedirect:
		return "", objstore.ErrUnavailable
	case http.StatusNotFound:
		switch r.Op {
		case "head": // its answer can't have a code, so Head checks who has sent it
			return "", objstore.ErrNotFound
		case "get": // without NoSuchKey, the answer may be that of a proxy which has lost its server
			return tryConnect, objstore.ErrUnavailable
		}
		return tryBucket, objstore.ErrNoBucket
	case http.StatusUnauthorized, http.StatusForbidden:
		return tryDenied, objstore.ErrDenied
	case http.StatusTooManyRequests, http.StatusServiceUnavailable:
		return "", objstore.ErrThrottled
	case http.StatusMovedPermanently:
		return tryRegion, objstore.ErrInvalid
	case http.StatusNotImplemented, http.StatusMethodNotAllowed:
		return tryServer, objstore.ErrInvalid
	}
	if status >= 400 && status < 500 {
		return "", objstore.ErrInvalid
	}
	return "", r.Unknown()
}
