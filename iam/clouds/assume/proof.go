package assume

import (
	"context"
	"errors"

	"github.com/isthmusdata/isthmus/iam/clouds/machine"
	"github.com/isthmusdata/isthmus/iam/clouds/tokencache"
	"github.com/isthmusdata/isthmus/iam/creds"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/iam/policy"
)

// exchange is the audience of tokens for Azure. Tokens of Azure have it for Google, too: nobody else accepts them, unlike those with
// which agents log in to the control plane.
const exchange = policy.AzureAudience

// wanted is the identity to assume.
type wanted struct{ Options }

// atGoogle reports whether this process has Google credentials.
func (w *wanted) atGoogle() bool { return w.Home == machine.HomeGoogle && w.TokenFile == "" }

// proof returns a token that proves this process's own identity to another cloud.
func (w *wanted) proof(ctx context.Context) (token string, err error) {
	try := tryAWS
	switch {
	case w.TokenFile != "":
		try = "check the file, which the platform renews"
		token, err = creds.ReadToken(w.TokenFile)
	case w.Home == machine.HomeGoogle:
		try = tryGoogle
		token, err = machine.GoogleAccount(w.Google).Token(ctx, exchange)
	case w.Home == machine.HomeAzure:
		try = "attach a managed identity to the machine, and name it in AZURE_CLIENT_ID if there are several"
		token, err = new(machine.Azure).Token(ctx, exchange)
	default:
		token, err = w.AWS.Token(ctx, exchange)
	}
	switch {
	case err == nil:
		return token, nil
	case w.TokenFile == "" && !errors.Is(err, identity.ErrRefused):
		return "", w.away(string(w.Home)+"'s service for tokens of this process", err)
	}
	return "", w.noProof(err, try)
}

const (
	tryAWS    = "attach a role to the task, pod or instance, or set AWS_PROFILE or AWS_ACCESS_KEY_ID"
	tryGoogle = "attach a service account to the machine or pod, or set GOOGLE_APPLICATION_CREDENTIALS"
)

// noProof is the error of a process that can't prove its own identity.
func (w *wanted) noProof(err error, try string) *creds.Error {
	home := string(w.Home)
	if w.TokenFile != "" {
		home = "the platform"
	}
	return w.failed(creds.ErrSource, "no credentials of "+home+" for this process itself", err, try)
}

func (w *wanted) failed(class error, text string, cause error, try string) *creds.Error {
	return &creds.Error{Class: tokencache.Because(class, text), Role: w.Name, Cause: cause, Try: try}
}

// away is the error of a token service that didn't answer, or not as expected.
func (w *wanted) away(service string, err error) *creds.Error {
	if errors.Is(err, context.DeadlineExceeded) {
		err = errors.New("no answer in time")
	}
	return w.failed(creds.ErrUnavailable, service+" does not answer", err, "check that it can be reached from here")
}
