package mirrors

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/bulk"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// slowAgents answer one question about a source for each value that they receive.
type slowAgents struct {
	controlpb.UnimplementedMirrorsServiceServer
	open   atomic.Int32
	answer chan struct{}
}

func (a *slowAgents) AskSource(context.Context, *controlpb.AskSourceRequest) (*controlpb.AskSourceResponse, error) {
	a.open.Add(1)
	defer a.open.Add(-1)
	<-a.answer
	return &controlpb.AskSourceResponse{Answer: &mirrorpb.Answer{Topics: []*mirrorpb.SourceTopic{{Formats: &mirrorpb.Formats{Json: 1}}}}}, nil
}

func (a *slowAgents) serve(t *testing.T) *cli.Operator {
	t.Helper()
	l, g := bufconn.Listen(1<<16), grpc.NewServer()
	controlpb.RegisterMirrorsServiceServer(g, a)
	go g.Serve(l)
	t.Cleanup(g.Stop)
	config := client.Default()
	config.Addrs = []string{"127.0.0.1:1"}
	dial := func(ctx context.Context, _ string) (net.Conn, error) { return l.DialContext(ctx) }
	c, err := client.Dial(config, slog.New(slog.DiscardHandler), prometheus.NewRegistry(), grpc.WithContextDialer(dial))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return &cli.Operator{Client: c}
}

func TestAgentsGetFewQuestionsAboutFormatsAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const mirrors = 20
		agents := &slowAgents{answer: make(chan struct{})}
		o := agents.serve(t)
		c := &Cluster{formats: newFormats()}
		c.Rights.Admin = true
		done := make(chan error)
		go func() {
			_, err := bulk.Job{Items: mirrors}.Run(t.Context(), func(ctx context.Context, i int) error {
				settings := &mirrorpb.Settings{Group: "export", Filter: &mirrorpb.Filter{Format: filter.JSON, Keep: []string{"id"}}}
				return c.CheckFormat(ctx, o, &controlpb.CreateMirror{Kafka: "prod", Source: fmt.Sprint("t", i), Settings: settings}, nil)
			})
			done <- err
		}()
		for left := mirrors; left > 0; left-- {
			synctest.Wait()
			if got, want := int(agents.open.Load()), min(left, TrialsAtOnce); got != want {
				t.Errorf("with %d mirrors left, %d questions are open, want %d", left, got, want)
			}
			agents.answer <- struct{}{}
		}
		if err := <-done; err != nil || len(c.formats.of) != mirrors {
			t.Errorf("the formats of %d of %d sources are known: %v", len(c.formats.of), mirrors, err)
		}
	})
}
