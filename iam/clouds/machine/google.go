package machine

import (
	"context"
	"errors"
	"net/http"
	"os"
	"slices"

	"cloud.google.com/go/auth"
	"cloud.google.com/go/auth/credentials/idtoken"
	"cloud.google.com/go/compute/metadata"

	"github.com/isthmusdata/isthmus/iam/identity"
)

// NamesGoogle reports whether the environment names Google credentials. Without a name, the library searches the network for a metadata
// server, which costs seconds on machines of other clouds.
func NamesGoogle() bool {
	return os.Getenv("GOOGLE_APPLICATION_CREDENTIALS") != "" || os.Getenv("GCE_METADATA_HOST") != ""
}

// Google returns a token for an audience. It is that of the service account that Google's library finds: of a key file or a workload
// identity file in GOOGLE_APPLICATION_CREDENTIALS, of gcloud, or of the machine. Google reads files again at each call.
func Google(ctx context.Context, audience string) (string, error) {
	type result struct {
		token string
		err   error
	}
	done := make(chan result, 1) // the search for a metadata server doesn't stop with ctx
	go func() {
		token, err := googleToken(ctx, audience)
		done <- result{token, err}
	}()
	select {
	case r := <-done:
		return r.token, r.err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

func googleToken(ctx context.Context, audience string) (string, error) {
	found, err := idtoken.NewCredentials(&idtoken.Options{Audience: audience})
	if err != nil {
		return "", lasting(err)
	}
	token, err := found.Token(ctx)
	var refused *auth.Error
	switch {
	case errors.As(err, &refused) && refused.Response != nil && slices.Contains(refusals, refused.Response.StatusCode), errors.As(err, new(metadata.NotDefinedError)):
		return "", lasting(err)
	case err != nil:
		return "", err
	}
	return token.Value, nil
}

// refusals are the answers of a platform that don't change by themselves: there is no such identity or audience, or it may not have a
// token.
var refusals = []int{http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden}

// lasting marks an error of a platform's library that another attempt would get again.
func lasting(err error) error {
	return &identity.Error{Class: identity.ErrRefused, Reason: err.Error()}
}
