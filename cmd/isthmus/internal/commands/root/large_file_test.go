package root

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/local"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/node"
)

// A large file takes many requests. One limit for all of them would end the command with half of the file applied.
func TestBindingApplyLimitsEachRequestOnItsOwn(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	log := slog.New(slog.DiscardHandler)
	c, err := local.Start(t.Context(), local.Options{Dir: t.TempDir(), Bucket: "file://" + t.TempDir(), Log: log, Control: func(*node.Config, *node.Deps) {}})
	must(err)
	t.Cleanup(func() { must(c.Stop(context.Background())) })

	var limits []time.Duration
	watch := func(ctx context.Context, method string, in, out any, conn *grpc.ClientConn, call grpc.UnaryInvoker, options ...grpc.CallOption) error {
		if deadline, limited := ctx.Deadline(); limited && method == controlpb.WallsService_Change_FullMethodName {
			limits = append(limits, time.Until(deadline))
		}
		return call(ctx, method, in, out, conn, options...)
	}
	config := client.Default()
	config.Addrs, config.Patience = []string{c.ControlAddress()}, 24*time.Hour // only a call without a deadline gets this limit
	patient, err := client.Dial(config, log, prometheus.NewRegistry(), grpc.WithChainUnaryInterceptor(watch))
	must(err)
	t.Cleanup(func() { must(patient.Close()) })

	root := New()
	root.SetArgs([]string{"binding", "apply", "-f", "-"})
	root.SetIn(strings.NewReader("grants: [{name: all, group: acme, access: read, share: default}]\n"))
	root.SetOut(t.Output())
	root.SetErr(t.Output())
	must(root.ExecuteContext(cli.WithConsoleClient(t.Context(), patient)))
	if len(limits) == 0 || limits[0] <= cli.Timeout {
		t.Errorf("the changes have the limits %v, not the client's own", limits)
	}
}
