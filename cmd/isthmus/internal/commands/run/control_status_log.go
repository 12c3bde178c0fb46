package run

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/statuslog"
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/node"
)

// openStatusLog returns nil for a node without --status-log.
func openStatusLog(ctx context.Context, arn string) (stream *statuslog.Stream, err error) {
	if arn == "" {
		return nil, nil
	}
	if stream, err = statuslog.OpenStream(ctx, arn); err != nil {
		return nil, fmt.Errorf("--status-log: %w", err)
	}
	return stream, nil
}

// reportStatus writes to the stream, if there is one, until stop is called.
func reportStatus(ctx context.Context, stream *statuslog.Stream, n *node.Node, log *slog.Logger) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	if stream != nil {
		gather := func(ctx context.Context) (*overview.Report, error) { return ownStatus(ctx, n) }
		invited := func(group string) (is bool) {
			n.Server().Peek(func(st *control.State) { is = st.IsInvited(group) })
			return is
		}
		reporter := statuslog.Reporter{Leads: n.Server().Leads, Invited: invited, Gather: gather, Write: stream.Write}
		running.Go(func() { reporter.Run(ctx, log) })
	}
	return func() {
		cancel()
		running.Wait()
	}
}

// ownStatus asks through the node's listener, as isthmus status does. So a leader that serves nobody reports nothing.
func ownStatus(ctx context.Context, n *node.Node) (_ *overview.Report, err error) {
	token, err := n.Server().OwnToken()
	if err != nil {
		return nil, err
	}
	c, err := n.DialAs(token)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	return overview.Gather(ctx, c, 1) // lists of topics and consumer groups cause no concern
}
