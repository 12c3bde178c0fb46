package data

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func newTransaction() *cobra.Command {
	return cli.Parent("transaction", "List transactions of producers, and abort open ones",
		"  isthmus transaction list --longer-than 5m\n  isthmus transaction abort prod-etl-1",
		newTransactionList(), newTransactionDescribe(), newTransactionAbort())
}

// ongoing is the state of a transactional id whose transaction is open.
const ongoing = "Ongoing"

// transactionStates are Kafka's names for the states that a transactional id can have.
var transactionStates = []string{"Empty", ongoing, "CompleteCommit", "CompleteAbort"}

// transaction is a transactional id with its latest transaction, as describe prints it.
type transaction struct {
	ID          string                 `json:"transactional_id"`
	State       string                 `json:"state"`
	Producer    int64                  `json:"producer_id"`
	Epoch       int16                  `json:"producer_epoch"`
	TimeoutMs   int32                  `json:"timeout_ms"`
	Started     time.Time              `json:"started,omitzero"` // zero: the producer has not begun a transaction
	OpenSeconds float64                `json:"open_seconds"`     // 0: no transaction is open
	Partitions  []transactionPartition `json:"partitions"`
}

// transactionPartition is a partition of an open transaction. One of control.OffsetsTopic means that the transaction commits offsets.
type transactionPartition struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
}

func (p transactionPartition) String() string {
	name := fmt.Sprintf("%s-%d", p.Topic, p.Partition)
	if p.Topic == control.OffsetsTopic {
		name += " (offsets of consumer groups)"
	}
	return name
}

// openFor is how long the transaction has been open, in whole seconds.
func (t transaction) openFor() time.Duration {
	return time.Duration(t.OpenSeconds * float64(time.Second)).Truncate(time.Second)
}

// transactionFilter holds the flags of list.
type transactionFilter struct {
	states     []string
	longerThan time.Duration
	pattern    string
}

func (f *transactionFilter) add(flags *pflag.FlagSet) {
	flags.StringSliceVar(&f.states, "state", nil, "only these states: "+strings.Join(transactionStates, ", "))
	units.DurationVar(flags, &f.longerThan, "longer-than", 0, "only transactions that have been open for longer")
	flags.StringVar(&f.pattern, "pattern", "", "only transactional ids that this regular expression matches in full, such as 'prod-.*'")
}

// request builds the request that the flags describe. It also normalizes the case of the states.
func (f *transactionFilter) request(flags *pflag.FlagSet) (*kmsg.ListTransactionsRequest, error) {
	for i, name := range f.states {
		at := slices.IndexFunc(transactionStates, func(known string) bool { return strings.EqualFold(known, name) })
		if at < 0 {
			return nil, usage.Error{Err: fmt.Errorf("--state %w", cli.CheckOneOf(transactionStates, name))}
		}
		f.states[i] = transactionStates[at]
	}
	request := kmsg.NewPtrListTransactionsRequest()
	if flags.Changed("longer-than") {
		switch {
		case f.longerThan < 0:
			return nil, usage.Error{Err: fmt.Errorf("--longer-than %s must not be negative", f.longerThan)}
		case len(f.states) == 0:
			f.states = []string{ongoing} // Kafka would also match finished transactions by their start time
		case !slices.Equal(f.states, []string{ongoing}):
			return nil, usage.Error{Err: fmt.Errorf("--longer-than is for open transactions, whose state is %s: leave out --state", ongoing)}
		}
		request.DurationFilterMillis = f.longerThan.Milliseconds()
	}
	if f.pattern != "" {
		if _, err := regexp.Compile(f.pattern); err != nil {
			return nil, usage.Error{Err: fmt.Errorf("--pattern: %w", err)}
		}
		request.TransactionalIDPattern = &f.pattern
	}
	request.StateFilters = f.states
	return request, nil
}

func newTransactionList() *cobra.Command {
	var f transactionFilter
	cmd := &cobra.Command{
		Use: "list", Short: "List transactional ids, those with the oldest open transactions first",
		Long: `list shows the transactional ids, each with the state of its latest transaction. Open transactions come first, the oldest one at the
top. Consumers that read only committed records (isolation.level=read_committed) wait at the first record of an open transaction.`,
		Example: "  isthmus transaction list\n  isthmus transaction list --longer-than 5m --pattern 'prod-.*'",
	}
	f.add(cmd.Flags())
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		request, err := f.request(cmd.Flags())
		if err != nil {
			return err
		}
		all, err := listTransactions(ctx, o, request)
		if err != nil {
			return err
		}
		type row struct {
			ID          string    `json:"transactional_id"`
			State       string    `json:"state"`
			Producer    int64     `json:"producer_id"`
			Started     time.Time `json:"started,omitzero"` // of an open transaction
			OpenSeconds float64   `json:"open_seconds"`
			Partitions  int       `json:"partitions"`
		}
		data, rows := []row{}, [][]any{}
		for _, t := range all {
			data = append(data, row{t.ID, t.State, t.Producer, t.Started, t.OpenSeconds, len(t.Partitions)})
			if t.State == ongoing {
				rows = append(rows, []any{t.ID, t.State, t.Producer, t.openFor(), len(t.Partitions)})
			} else {
				rows = append(rows, []any{t.ID, t.State, t.Producer, "-", "-"})
			}
		}
		return o.Print(data, "TRANSACTIONAL ID\tSTATE\tPRODUCER ID\tOPEN FOR\tPARTITIONS", rows)
	})
}

// listTransactions returns the transactions that a request asks for: open ones, the oldest first, then the others by their ids. Only open
// ones have a start and partitions.
func listTransactions(ctx context.Context, o *cli.Operator, request *kmsg.ListTransactionsRequest) ([]transaction, error) {
	found, err := o.AskTransactions(ctx, request)
	if err != nil {
		return nil, err
	}
	var all []transaction
	var open []string
	for _, t := range found {
		if t.TransactionState == ongoing {
			open = append(open, t.TransactionalID)
		} else {
			all = append(all, transaction{ID: t.TransactionalID, State: t.TransactionState, Producer: t.ProducerID})
		}
	}
	described, err := describeTransactions(ctx, o, open)
	if err != nil {
		return nil, err
	}
	for _, t := range described {
		if t.State != ongoing { // it ended between the two requests
			t = transaction{ID: t.ID, State: t.State, Producer: t.Producer}
		}
		if len(request.StateFilters) == 0 || slices.Contains(request.StateFilters, t.State) {
			all = append(all, t)
		}
	}
	last := func(t transaction) int {
		if t.State == ongoing {
			return 0
		}
		return 1
	}
	slices.SortFunc(all, func(a, b transaction) int {
		return cmp.Or(cmp.Compare(last(a), last(b)), a.Started.Compare(b.Started), cmp.Compare(a.ID, b.ID))
	})
	return all, nil
}

// describedAtOnce is the number of transactional ids per request. The response includes all their partitions.
const describedAtOnce = 100

// describeTransactions describes transactional ids. It omits unknown ones.
func describeTransactions(ctx context.Context, o *cli.Operator, ids []string) ([]transaction, error) {
	var all []transaction
	for part := range slices.Chunk(ids, describedAtOnce) {
		request := kmsg.NewPtrDescribeTransactionsRequest()
		request.TransactionalIDs = part
		answer, err := cli.Ask[*kmsg.DescribeTransactionsResponse](ctx, o, 0, request)
		if err != nil {
			return nil, err
		}
		for _, t := range answer.TransactionStates {
			err := cli.Refused("describe transactional id "+t.TransactionalID, t.ErrorCode, nil)
			switch {
			case errors.Is(err, kerr.TransactionalIDNotFound):
			case err != nil:
				return nil, err
			default:
				all = append(all, describedTransaction(t, time.Now()))
			}
		}
	}
	return all, nil
}

func describedTransaction(in kmsg.DescribeTransactionsResponseTransactionState, now time.Time) transaction {
	t := transaction{
		ID: in.TransactionalID, State: in.State, Producer: in.ProducerID, Epoch: in.ProducerEpoch, TimeoutMs: in.TimeoutMillis, Partitions: []transactionPartition{},
	}
	if in.StartTimestamp > 0 {
		t.Started = time.UnixMilli(in.StartTimestamp).UTC()
	}
	if in.State == ongoing && !t.Started.IsZero() {
		t.OpenSeconds = max(now.Sub(t.Started).Seconds(), 0) // the clock of this machine may be behind
	}
	for _, topic := range in.Topics {
		for _, p := range topic.Partitions {
			t.Partitions = append(t.Partitions, transactionPartition{topic.Topic, p})
		}
	}
	return t
}

// findTransaction describes one transactional id.
func findTransaction(ctx context.Context, o *cli.Operator, id string) (transaction, error) {
	found, err := describeTransactions(ctx, o, []string{id})
	switch {
	case err != nil:
		return transaction{}, err
	case len(found) == 1:
		return found[0], nil
	}
	all, err := o.AskTransactions(ctx, kmsg.NewPtrListTransactionsRequest())
	if err != nil {
		return transaction{}, err
	}
	known := make([]string, len(all))
	for i, t := range all {
		known[i] = t.TransactionalID
	}
	return transaction{}, fmt.Errorf("%s (isthmus transaction list shows all transactional ids)", o.Sight(ctx).Missing("transactional id", id, known))
}

func newTransactionDescribe() *cobra.Command {
	cmd := &cobra.Command{
		Use: "describe ID", Short: "Show the transaction of a transactional id, with its partitions", Args: cobra.ExactArgs(1),
		Example: "  isthmus transaction describe prod-etl-1",
	}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		t, err := findTransaction(ctx, o, args[0])
		if err != nil {
			return err
		}
		return o.Print(t, "", t.lines())
	})
}

func (t transaction) lines() [][]any {
	started := words.TimeOrDash(t.Started)
	if t.State == ongoing {
		started += fmt.Sprintf(" (open for %s)", t.openFor())
	}
	rows := [][]any{
		{"transactional id", t.ID}, {"state", t.State}, {"producer id", t.Producer}, {"producer epoch", t.Epoch},
		{"timeout", time.Duration(t.TimeoutMs) * time.Millisecond}, {"started", started},
	}
	for _, p := range t.Partitions {
		rows = append(rows, []any{"partition", p})
	}
	return rows
}

func newTransactionAbort() *cobra.Command {
	cmd := &cobra.Command{
		Use: "abort ID", Short: "Abort the open transaction of a transactional id", Args: cobra.ExactArgs(1),
		Long: `abort aborts the open transaction of a transactional id. Its records are never shown to consumers that read only committed records, and
its offsets are not committed. Its producer gets an error when it next writes or commits. Some applications must then be restarted.

The cluster does the same when a transaction has been open for longer than its timeout. Use abort if consumers can't wait for that.`,
		Example: "  isthmus transaction abort prod-etl-1",
	}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		t, err := findTransaction(ctx, o, args[0])
		if err != nil {
			return err
		}
		if t.State != ongoing {
			return fmt.Errorf("transactional id %s has no open transaction: its state is %s", t.ID, t.State)
		}
		if err := abortTransaction(ctx, o, t); err != nil {
			return err
		}
		data := map[string]any{"transactional_id": t.ID, "producer_id": t.Producer, "producer_epoch": t.Epoch, "partitions": t.Partitions}
		done := fmt.Sprintf("aborted the transaction of %s, which was open for %s in %s", t.ID, t.openFor(), words.Plural(int64(len(t.Partitions)), "partition"))
		return o.Print(data, "", [][]any{{done}})
	})
}

// abortTransaction sends the marker that ends a transaction in its partitions. The control plane aborts all of it.
func abortTransaction(ctx context.Context, o *cli.Operator, t transaction) error {
	marker := kmsg.NewWriteTxnMarkersRequestMarker()
	marker.ProducerID, marker.ProducerEpoch, marker.Committed = t.Producer, t.Epoch, false
	partitions := t.Partitions
	if len(partitions) == 0 { // the response has error codes only for partitions, so name one
		partitions = []transactionPartition{{control.OffsetsTopic, 0}}
	}
	for _, p := range partitions {
		if last := len(marker.Topics) - 1; last >= 0 && marker.Topics[last].Topic == p.Topic {
			marker.Topics[last].Partitions = append(marker.Topics[last].Partitions, p.Partition)
			continue
		}
		topic := kmsg.NewWriteTxnMarkersRequestMarkerTopic()
		topic.Topic, topic.Partitions = p.Topic, []int32{p.Partition}
		marker.Topics = append(marker.Topics, topic)
	}
	request := kmsg.NewPtrWriteTxnMarkersRequest()
	request.Markers = append(request.Markers, marker)
	answer, err := cli.Ask[*kmsg.WriteTxnMarkersResponse](ctx, o, 1, request)
	if err != nil {
		return err
	}
	if len(answer.Markers) != 1 {
		return fmt.Errorf("abort the transaction of %s: the control plane answered for %d transactions", t.ID, len(answer.Markers))
	}
	for _, topic := range answer.Markers[0].Topics {
		for _, p := range topic.Partitions {
			if err := cli.Refused(fmt.Sprintf("abort the transaction of %s in %s-%d", t.ID, topic.Topic, p.Partition), p.ErrorCode, nil); err != nil {
				return err
			}
		}
	}
	return nil
}
