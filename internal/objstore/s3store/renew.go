package s3store

import (
	"context"
	"net/http"
	"time"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"

	"github.com/isthmusdata/isthmus/internal/objstore/remote"
)

// Renewer is a provider of credentials that can get new ones if the server refuses its current ones.
type Renewer interface {
	// Refused gets the access key that signed the request, and the server's error code. It reports whether there are
	// other credentials now.
	Refused(ctx context.Context, accessKey, op, code string) bool
}

// usedKey is the context key for the access key that signed the request.
type usedKey struct{}

// do sends a request with f. It sends it once more if the server refused the credentials and there are new ones, or if
// the SDK has learned the correct time from the refusal. A refused request was not carried out, so a put is still
// carried out at most once. f must build the whole request each time.
func (r *request) do(ctx context.Context, f func(context.Context) error) error {
	var used string
	err := f(context.WithValue(ctx, usedKey{}, &used))
	if err == nil || !r.again(ctx, used, err) {
		return err
	}
	r.Refused()
	return f(ctx)
}

// again reports whether a refused request should be sent again.
func (r *request) again(ctx context.Context, used string, err error) bool {
	response, api := parts(err)
	if response == nil || ctx.Err() != nil {
		return false
	}
	code := code(api)
	if code == "RequestTimeTooSkewed" {
		return clockWrong(response)
	}
	if status := response.HTTPStatusCode(); status != http.StatusForbidden && status != http.StatusUnauthorized && status != http.StatusBadRequest {
		return false
	}
	if renewer, ok := r.store.cfg.Credentials.(Renewer); ok && used != "" && renewer.Refused(ctx, used, r.Op, code) {
		return true
	}
	return code == "Forbidden" && remote.Skew(date(response)) != 0 // the answer to HEAD has no code of its own
}

// clockWrong reports whether our clock differs from the server's. If so, the SDK signs with the server's time from now
// on.
func clockWrong(response *awshttp.ResponseError) bool {
	at, err := http.ParseTime(date(response))
	return err == nil && time.Until(at).Abs() > time.Minute
}
