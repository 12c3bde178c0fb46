package client

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Errors of calls. Each returned error wraps one of these, or the context's error.
var (
	// ErrUnavailable means that no leader answered in time. The call may have been executed.
	ErrUnavailable = errors.New("control plane does not answer")
	// ErrSuspended means that the caller waits for an operator, after a restore or in an incomplete upgrade. It wraps ErrUnavailable,
	// because a later call may succeed.
	ErrSuspended = fmt.Errorf("not let in yet%.0w", ErrUnavailable) // %.0w wraps without printing
	// ErrSessionEnded means that the session has ended. This is final.
	ErrSessionEnded = errors.New("session has ended")
	// ErrDenied means that the caller may not do that.
	ErrDenied = topic.ErrDenied
	// ErrInvalid means that the request can never succeed.
	ErrInvalid = errors.New("invalid request")
	// ErrOlder means that the control plane has an older version, which doesn't know the call. The error also wraps ErrInvalid.
	ErrOlder = errors.New("the control plane has an older version")
	// ErrInternal means that the control plane failed to handle the request.
	ErrInternal = errors.New("control plane failed")
)

// errBefore06 means that a control node is too old for this agent, and could stop at its commits or misread its requests.
var errBefore06 = fmt.Errorf("%w than 0.6 on some of its nodes: upgrade all control nodes first (docs/operate/install.md#upgrade)%.0w", ErrOlder, ErrInvalid)

// errToken means that the control plane refused the token or the proof.
var errToken = fmt.Errorf("%w: not logged in", ErrDenied)

// fault is the error of one attempt.
type fault struct {
	err       error
	code      codes.Code
	ended     bool // the session has ended
	refused   bool // certainly not executed
	transient bool // another attempt may succeed
	late      bool // it needs another ID
}

// classify interprets a gRPC error from addr.
func classify(addr string, err error, trailer metadata.MD) *fault {
	s := status.Convert(err)
	f := &fault{code: s.Code(), refused: len(trailer.Get(controlpb.RefusedTrailer)) > 0, late: len(trailer.Get(controlpb.LateTrailer)) > 0}
	kind := ErrInternal
	switch s.Code() {
	case codes.Unavailable, codes.Aborted, codes.ResourceExhausted:
		kind, f.transient = ErrUnavailable, true
		f.refused = f.refused || strings.HasPrefix(s.Message(), dialFailed)
		if len(trailer.Get(controlpb.SuspendedTrailer)) > 0 {
			kind, f.transient = ErrSuspended, false // an operator takes longer than any call waits
		}
	case codes.Canceled:
		kind = context.Canceled
	case codes.DeadlineExceeded:
		kind = context.DeadlineExceeded
	case codes.FailedPrecondition:
		if len(trailer.Get(controlpb.EndedTrailer)) > 0 {
			kind, f.ended = ErrSessionEnded, true
		}
	case codes.PermissionDenied:
		kind = ErrDenied
	case codes.Unauthenticated:
		kind = errToken
	case codes.InvalidArgument, codes.Unimplemented, codes.OutOfRange:
		kind = ErrInvalid
	}
	text := printable.Line(s.Message())
	// The control plane begins its own refusals with the words of their kind. All its nodes would say the same.
	switch reason, own := strings.CutPrefix(text, strings.TrimPrefix(kind.Error(), ErrDenied.Error()+": ")+": "); {
	case own && s.Code() == codes.PermissionDenied:
		f.err = denial(reason)
	case own:
		f.err = fmt.Errorf("%w: %s", kind, strings.TrimPrefix(reason, "log in: "))
	case text == kind.Error(): // from gRPC, when the context has ended
		f.err = fmt.Errorf("%w: no answer from %s", kind, addr)
	default:
		f.err = fmt.Errorf("%w: %s says: %s", kind, addr, text)
	}
	if unknownCall(s) {
		f.err = olderError{addr}
	}
	return f
}

// gaveUp wraps why a call ended and the error of its last attempt. It says only once what both begin with.
func gaveUp(cause, last error) error {
	kind, rest, ok := strings.Cut(last.Error(), ": ")
	if ok && strings.HasPrefix(cause.Error(), kind) {
		return fmt.Errorf("%w: %s%.0w", cause, rest, last) // %.0w wraps without printing
	}
	return fmt.Errorf("%w: %w", cause, last)
}

// denial is an ErrDenied for which the control plane has given a reason.
type denial string

func (d denial) Error() string { return ErrDenied.Error() + ": " + string(d) }
func (denial) Unwrap() error   { return ErrDenied }

// DenialReason returns why the control plane has denied a call, without the words around the reason.
func DenialReason(err error) (reason string, ok bool) {
	d, ok := errors.AsType[denial](err)
	return string(d), ok
}

// unknownCall reports whether a control node lacks the service, the method or the Kafka request of a call. gRPC also gives the code
// Unimplemented to the 404 of a web server.
func unknownCall(s *status.Status) bool {
	return (s.Code() == codes.Unimplemented && !strings.Contains(s.Message(), "HTTP status")) ||
		(s.Code() == codes.InvalidArgument && strings.Contains(s.Message(), unsupportedRequest))
}

// unsupportedRequest is how the tunnels of all versions refuse an API key or version that they don't know.
const unsupportedRequest = "unsupported request: key "

// olderError is the error of a call that the node at an address doesn't know.
type olderError struct{ addr string }

func (e olderError) Error() string {
	return fmt.Sprintf("%v, which can't do this (%s): upgrade it first, on all control nodes (docs/operate/install.md#upgrade)", ErrOlder, e.addr)
}

func (olderError) Unwrap() []error { return []error{ErrOlder, ErrInvalid} }

// dialFailed begins gRPC's message about a call that it never sent. That happens if a node stops just after its connection was found ready.
const dialFailed = `connection error: desc = "transport: Error while dialing`

// retriable reports whether a later attempt may succeed.
func retriable(err error) bool {
	return errors.Is(err, ErrUnavailable) || errors.Is(err, ErrSessionEnded) || errors.Is(err, context.DeadlineExceeded)
}
