package bench

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// loginCounter notes how many logins there were at the first record and at the hundredth acknowledgement, and then ends the load.
type loginCounter struct {
	noWatcher
	logins, acked atomic.Int64
	first         sync.Once
	before, after int64
	enough        chan struct{}
}

func (l *loginCounter) Sent(Stamp) { l.first.Do(func() { l.before = l.logins.Load() }) }

func (l *loginCounter) Acked(Stamp) {
	if l.acked.Add(1) == 100 {
		l.after = l.logins.Load()
		close(l.enough)
	}
}

func TestProducersLogInBeforeTheFirstRecordIsDue(t *testing.T) {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.EnableSASL(), kfake.Superuser("SCRAM-SHA-256", "ada", "secret"))
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close()
	l := &loginCounter{enough: make(chan struct{})}
	c := Default()
	c.Brokers, c.Clients, c.Rate, c.Warmup, c.ConnectFirst, c.Watch, c.Until = cluster.ListenAddrs(), 4, 1000, 0, true, l, l.enough
	c.Connection = []kgo.Opt{kgo.SASL(scram.Sha256(func(context.Context) (scram.Auth, error) {
		l.logins.Add(1)
		return scram.Auth{User: "ada", Pass: "secret"}, nil
	}))}
	r, err := Produce(t.Context(), c, slog.New(slog.DiscardHandler), nil)
	if err != nil || !r.Sound() || r.Connecting.Seconds <= 0 {
		t.Fatalf("%+v: %v", r, err)
	}
	if l.before < 3*4 || l.after != l.before {
		t.Errorf("%d logins before the first record, and %d under load", l.before, l.after-l.before)
	}
}
