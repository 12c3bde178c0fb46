package base

import (
	"fmt"

	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// Status is the result of an operation. Code 0 is success.
type Status struct {
	Code   int16
	Reason string
}

// Refuse refuses an operation with a Kafka error code and a reason for people.
func Refuse(code int16, format string, args ...any) Status {
	return Status{Code: code, Reason: fmt.Sprintf(format, args...)}
}

// OverLimit refuses an operation that exceeds a limit, and names the option that changes the limit.
func OverLimit(code int16, o limittext.Option, bound int, format string, args ...any) Status {
	return Status{Code: code, Reason: limittext.Over(o, int64(bound), format, args...)}
}

// NeedsUpgrade is the end of a message about a feature that the current rules lack.
const NeedsUpgrade = "needs the new version on all control nodes: upgrade them first"
