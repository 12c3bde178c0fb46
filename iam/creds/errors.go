package creds

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/smithy-go"
)

// The classes of errors. Check them with errors.Is.
var (
	ErrTrustDenied     = errors.New("not allowed to assume the role")
	ErrStorageDenied   = errors.New("the bucket denies access")
	ErrChainedDuration = errors.New("the session is too long")
	ErrClockSkew       = errors.New("the clock is wrong")
	ErrRegion          = errors.New("the region is wrong or missing")
	ErrSource          = errors.New("no credentials for the agent's own account")
	ErrRequest         = errors.New("STS rejects the request as invalid")
	ErrExpired         = errors.New("the credentials have expired")
	ErrUnavailable     = errors.New("STS does not answer")
)

// classes has the names of classes in metrics. Nothing may change it.
var classes = []struct {
	err  error
	name string
}{
	{ErrTrustDenied, "trust_denied"}, {ErrStorageDenied, "storage_denied"}, {ErrChainedDuration, "chained_duration"}, {ErrClockSkew, "clock_skew"},
	{ErrRegion, "region"}, {ErrSource, "source"}, {ErrRequest, "request"}, {ErrExpired, "expired"}, {ErrUnavailable, "unavailable"},
}

// Class returns the class of an error as one word, or "ok" for nil.
func Class(err error) string {
	if err == nil {
		return "ok"
	}
	for _, c := range classes {
		if errors.Is(err, c.err) {
			return c.name
		}
	}
	return "other"
}

// Error describes which credentials are missing, and why.
type Error struct {
	Class error  // one of those above
	Role  string // ARN; empty: the agent's own credentials
	Cause error  // may be nil
	Try   string // advice

	passing bool // a later attempt may succeed, whatever the class is
}

func (e *Error) Error() string {
	var b strings.Builder
	b.WriteString("credentials")
	if e.Role != "" {
		b.WriteString(" of " + e.Role)
	}
	fmt.Fprintf(&b, ": %v", e.Class)
	if e.Cause != nil {
		fmt.Fprintf(&b, ": %v", e.Cause)
	}
	if e.Try != "" {
		fmt.Fprintf(&b, "; try: %s", e.Try)
	}
	return b.String()
}

// Unwrap makes errors.Is find the class. The cause is only for the message.
func (e *Error) Unwrap() error { return e.Class }

// Temporary reports whether a later attempt may succeed without any change.
func (e *Error) Temporary() bool {
	var cause *Error
	return e.passing || errors.Is(e, ErrUnavailable) || (errors.Is(e, ErrExpired) && errors.As(e.Cause, &cause) && cause.Temporary())
}

// sourceError marks an error from getting the agent's own credentials.
type sourceError struct{ error }

func (e sourceError) Unwrap() error { return e.error }

// classify converts an error from a request to STS.
func (p *Provider) classify(err error) *Error {
	e := &Error{Role: p.o.RoleARN, Cause: shorten(err), Class: ErrUnavailable, Try: "check that " + p.endpoint() + " can be reached from here"}
	if known, ok := errors.AsType[*Error](err); ok {
		return known
	}
	if errors.As(err, new(sourceError)) {
		e.Class, e.Try = ErrSource, "attach a role to the task, pod or instance, or set AWS_PROFILE or AWS_ACCESS_KEY_ID"
		return e
	}
	var api smithy.APIError
	if !errors.As(err, &api) {
		return e
	}
	var sent tokenError
	errors.As(err, &sent) // only with web identity
	switch code, text := api.ErrorCode(), api.ErrorMessage(); {
	case isSkew(code):
		e.Class, e.Try = ErrClockSkew, "set this machine's clock; if it is right, check the secret key"
	case code == "AccessDenied":
		e.Class, e.Try = ErrTrustDenied, p.tryTrust(sent.claims)
		if strings.Contains(text, "sts:TagSession") {
			e.Try = "this identity passes session tags on: at EKS Pod Identity, disable them. Or allow sts:TagSession in its own policy and, " +
				"unless the role is for tables, in the role's trust (isthmus iam source-policy, and isthmus iam trust --allow-session-tags)"
		}
	case strings.Contains(text, "DurationSeconds exceeds"):
		e.Class, e.Try = ErrChainedDuration, "set --session-duration to 1h or less: a role assumed from another role's session never lasts longer"
	case code == "RegionDisabledException":
		e.Class, e.Try = ErrRegion, "enable STS for the region in the role's account, or use another region"
	case p.o.Mode == WebIdentity && (code == "ExpiredTokenException" || code == "ExpiredToken" || code == "InvalidIdentityToken" || code == "IDPRejectedClaim"):
		e.Class, e.Try = ErrSource, p.tryProvider(sent.claims)
	case code == "ExpiredToken", code == "ExpiredTokenException", code == "InvalidClientTokenId", code == "UnrecognizedClientException", code == "MissingAuthenticationToken":
		e.Class, e.Try = ErrSource, "renew the credentials of the agent's own account: STS refuses the current ones"
	case code == "PackedPolicyTooLarge":
		e.Class, e.Try = ErrRequest, "the session policy and the session's tags don't fit together: at EKS Pod Identity, disable session tags"
	case code == "ValidationError", code == "MalformedPolicyDocument", code == "InvalidParameterValue":
		e.Class, e.Try = ErrRequest, "check the role's ARN, the external id and the session policy"
	}
	return e
}

func isSkew(code string) bool {
	switch code {
	case "RequestTimeTooSkewed", "RequestExpired", "RequestInTheFuture", "SignatureDoesNotMatch", "InvalidSignatureException":
		return true
	}
	return false
}

// tryTrust lists all possible causes, because STS returns the same error for each, even for a role that doesn't exist.
func (p *Provider) tryTrust(c Claims) string {
	if p.o.Mode == WebIdentity {
		return "check that the role exists, and that its trust policy names the token's " + c.String() +
			"; AWS does not say which of these is wrong (isthmus iam trust prints the trust policy)"
	}
	external := cmp.Or(p.o.ExternalID, "none")
	return fmt.Sprintf("check that the role exists, that it trusts this identity with the external id %s and the session name %s, and that this identity's own policy lets it assume the role;  "+
		"AWS does not say which of these is wrong (isthmus iam trust prints the trust policy)", external, p.session)
}

// shorten keeps the useful parts of the SDK's error message.
func shorten(err error) error {
	var api smithy.APIError
	if !errors.As(err, &api) {
		return err
	}
	text := api.ErrorCode()
	if m := api.ErrorMessage(); m != "" && m != text {
		text += " (" + m + ")"
	}
	if response, ok := errors.AsType[*awshttp.ResponseError](err); ok && response.ServiceRequestID() != "" {
		text += ", request " + response.ServiceRequestID()
	}
	return errors.New(text)
}

// answeredAt returns the Date header of an error response.
func answeredAt(err error) (date string) {
	if response, ok := errors.AsType[*awshttp.ResponseError](err); ok && response.Response != nil {
		return response.Response.Header.Get("Date")
	}
	return ""
}

// refused reports whether STS rejected the agent's own credentials as expired or unknown.
func refused(err error) bool {
	var api smithy.APIError
	if !errors.As(err, &api) {
		return false
	}
	switch api.ErrorCode() {
	case "ExpiredToken", "ExpiredTokenException", "InvalidClientTokenId", "UnrecognizedClientException":
		return true
	}
	return false
}
