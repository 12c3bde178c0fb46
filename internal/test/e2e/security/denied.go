package security

import (
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// DeniedByBucket reports whether S3 denied a request: status 403 with the code AccessDenied, or without a code for
// HEAD, whose response has no body. Bad signatures, expired tokens and unknown keys also have status 403, but are not
// denials.
func DeniedByBucket(err error) (evidence string, denied bool) {
	code, status := httpAnswer(err)
	if status == 0 {
		return brief(said(err)), false
	}
	// For HEAD, the SDK uses the status as the code.
	return fmt.Sprintf("%d %s", status, code), status == http.StatusForbidden && (code == "AccessDenied" || code == "Forbidden")
}

// FailedOnCondition reports whether S3 refused to replace an object: status 412.
func FailedOnCondition(err error) (evidence string, held bool) {
	code, status := httpAnswer(err)
	if status == 0 {
		return brief(said(err)), false
	}
	return fmt.Sprintf("%d %s", status, code), status == http.StatusPreconditionFailed && code == "PreconditionFailed"
}

// DeniedBySTS reports whether STS denied a role: status 403. Ceph gives no reason, so callers must also show that the
// same credentials can assume their own role.
func DeniedBySTS(err error) (evidence string, denied bool) {
	code, status := httpAnswer(err)
	if status == 0 {
		return brief(said(err)), false
	}
	known := code == "AccessDenied" || code == "UnknownError" || code == ""
	return fmt.Sprintf("%d %s", status, code), status == http.StatusForbidden && known
}

// InList returns the result for one object in a request for many, as an error with S3's code.
func InList(code string) error {
	return &smithyhttp.ResponseError{
		Response: &smithyhttp.Response{Response: &http.Response{StatusCode: http.StatusForbidden}},
		Err:      &smithy.GenericAPIError{Code: code, Message: "in the list of an answer"},
	}
}

func httpAnswer(err error) (code string, status int) {
	var response *smithyhttp.ResponseError
	if errors.As(err, &response) {
		status = response.HTTPStatusCode()
	}
	var api smithy.APIError
	if errors.As(err, &api) {
		code = api.ErrorCode()
	}
	return code, status
}

// DeniedByControl reports whether the control plane denied a call with the wanted gRPC code: PERMISSION_DENIED for
// known callers, and UNAUTHENTICATED for unknown ones.
func DeniedByControl(err error, want codes.Code) (evidence string, denied bool) {
	if err == nil {
		return "done", false
	}
	if code := status.Code(err); code != want {
		return fmt.Sprintf("%s: %s", code, brief(status.Convert(err).Message())), false
	}
	return want.String(), true
}

// The Kafka error codes for denials.
const (
	UnknownTopic        = 3
	TopicDenied         = 29
	GroupDenied         = 30
	ClusterDenied       = 31
	TransactionalDenied = 53
	UnknownTopicID      = 100
)

// DeniedWith reports whether a Kafka code is one of the expected denials.
func DeniedWith(code int16, want ...int16) (evidence string, denied bool) {
	return fmt.Sprintf("Kafka error %d", code), slices.Contains(want, code)
}

func said(err error) string {
	if err == nil {
		return "done"
	}
	return err.Error()
}

// brief returns the beginning of a message.
func brief(text string) string {
	if len(text) > 90 {
		text = text[:87] + "..."
	}
	return text
}
