package tunnel

import (
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// fault is an error code with a text for people.
type fault struct {
	code int16
	text string
}

// message returns the text for an optional field.
func (f *fault) message() *string { return optional(f.text) }

// messageOf is message for the i-th partition of a topic that has the fault. Only the first repeats the text, which is far longer than
// a partition in the request.
func (f *fault) messageOf(i int) *string {
	if i > 0 {
		return nil
	}
	return f.message()
}

// faultOf explains a refusal of the state. It prefers the state's own reason.
func faultOf(r control.Result) *fault {
	code := r.Code
	if code != 0 && r.Reason != "" {
		return &fault{code, r.Reason}
	}
	switch code {
	case 0:
		return nil
	case kafka.PolicyViolation:
		return &fault{code, "a limit of the cluster is reached: see the control plane's limits"}
	case kafka.ThrottlingQuotaExceeded:
		return &fault{code, "a limit of the cluster is reached; try again later"}
	}
	text := "the control plane refused"
	if err := kerr.ErrorForCode(code); err != nil {
		text = err.Error()
	}
	return &fault{code, text}
}
