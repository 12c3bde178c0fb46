package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/controlkafka"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// ListGroups returns the consumer groups that the caller may see.
func (o *Operator) ListGroups(ctx context.Context) ([]kmsg.ListGroupsResponseGroup, error) {
	answer, err := Ask[*kmsg.ListGroupsResponse](ctx, o, 5, kmsg.NewPtrListGroupsRequest())
	if err != nil {
		return nil, err
	}
	return answer.Groups, Refused("list consumer groups", answer.ErrorCode, nil)
}

// ConsumerGroups returns the names of the consumer groups that the caller may see.
func (o *Operator) ConsumerGroups(ctx context.Context) ([]string, error) {
	groups, err := o.ListGroups(ctx)
	names := make([]string, len(groups))
	for i, g := range groups {
		names[i] = g.Group
	}
	return names, err
}

// Ask sends one Kafka request to the control plane.
func Ask[R kmsg.Response](ctx context.Context, o *Operator, version int16, request kmsg.Request) (R, error) {
	return controlkafka.Ask[R](ctx, o.Client, version, request)
}

// Refused returns an error for a Kafka error code and its message, or nil for code 0.
func Refused(what string, code int16, text *string) error {
	err := kerr.ErrorForCode(code)
	switch {
	case err == nil:
		return nil
	case text != nil && *text != "":
		return fmt.Errorf("%s: %s (%w)", what, printable.Line(*text), CodeName{err})
	}
	return fmt.Errorf("%s: %w", what, err)
}

// CodeName returns the name of a Kafka error without its generic description, for use after a more specific one.
type CodeName struct{ Err error }

func (n CodeName) Unwrap() error { return n.Err }

func (n CodeName) Error() string {
	name, _, _ := strings.Cut(n.Err.Error(), ":")
	return name
}

// AskTransactions returns the transactions that match a request.
func (o *Operator) AskTransactions(ctx context.Context, request *kmsg.ListTransactionsRequest) ([]kmsg.ListTransactionsResponseTransactionState, error) {
	answer, err := Ask[*kmsg.ListTransactionsResponse](ctx, o, 2, request)
	if err != nil {
		return nil, err
	}
	return answer.TransactionStates, Refused("list transactions", answer.ErrorCode, nil)
}
