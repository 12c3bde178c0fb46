package tunnel

import (
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// transactionStates are the states that Kafka knows. Those that are not control.TransactionState never occur here.
var transactionStates = []string{
	string(control.TransactionEmpty), string(control.TransactionOngoing), "PrepareCommit", "PrepareAbort",
	string(control.TransactionCommitted), string(control.TransactionAborted), "PrepareEpochFence", "Dead",
}

type listedTransaction = kmsg.ListTransactionsResponseTransactionState

// listTransactions answers ListTransactions.
//
// Lists transactional ids by name, with the state of their latest transaction. Filters are by state, by producer id,
// by how long a transaction has been open (v1), and by a regular expression for the id (v2). Ids that the caller may
// not use are left out. An expression that is invalid or too costly is answered 128.
func (t *Tunnel) listTransactions(ctx context.Context, c *call) (_ kmsg.Response, err error) {
	req := c.req.(*kmsg.ListTransactionsRequest)
	resp := kmsg.NewPtrListTransactionsResponse()
	for _, state := range req.StateFilters {
		if !slices.Contains(transactionStates, state) {
			resp.UnknownStateFilters = append(resp.UnknownStateFilters, state)
		}
	}
	states, producers := setOf(req.StateFilters), setOf(req.ProducerIDFilters)
	list := func(s *control.State, visited func(int)) (all []listedTransaction) {
		for x := range s.Transactions() {
			old := req.DurationFilterMillis < 0 || (x.State == control.TransactionOngoing && s.Time()-x.Began > req.DurationFilterMillis)
			if old && (len(states) == 0 || states[string(x.State)]) && (len(producers) == 0 || producers[x.Producer]) &&
				c.aclsShow(s, onTransactional(x.ID)) && t.decide(s, c, access.Call{Transactional: x.ID}).Allowed {
				all = append(all, listedTransaction{TransactionalID: x.ID, ProducerID: x.Producer, TransactionState: string(x.State)})
			}
			visited(1)
		}
		return all
	}
	regex := text(req.TransactionalIDPattern)
	if regex == "" {
		err = t.read(ctx, func(s *control.State, visited func(int)) { resp.TransactionStates = list(s, visited) })
		return resp, err
	}
	resp.TransactionStates, err = findMatches(ctx, t, regex, func(x listedTransaction) string { return x.TransactionalID }, list)
	if invalid, ok := errors.AsType[*invalidRegex](err); ok { // the answer has no field for the reason
		t.rate.Warn("pattern "+c.who.Group, "pattern for transactional ids refused", "agent_group", c.who.Group, "pattern", safe(regex), "reason", invalid.why)
		resp.ErrorCode, err = kafka.InvalidRegularExpression, nil
	}
	return resp, err
}
