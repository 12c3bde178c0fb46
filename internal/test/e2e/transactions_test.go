//go:build e2e

package e2e

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/linear/listappend"
	"github.com/isthmusdata/isthmus/internal/test/linear/listappend/workload"
)

// TestTransactionsKeepTheirPromises kills control nodes and agents again and again while clients use transactions. What the clients saw must
// be explained by Kafka's promises. ISTHMUS_TRANSACTIONS is how long it takes, and ISTHMUS_SEED decides what happens.
func TestTransactionsKeepTheirPromises(t *testing.T) {
	t.Parallel()
	config := workload.Default()
	config.Seed = 1
	if text := os.Getenv("ISTHMUS_TRANSACTIONS"); text != "" {
		var err error
		if config.For, err = time.ParseDuration(text); err != nil {
			t.Fatal(err)
		}
	}
	if text := os.Getenv("ISTHMUS_SEED"); text != "" {
		var err error
		if config.Seed, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatal(err)
		}
	}
	c, nodes := startNodes(t, "file://"+filepath.Join(t.TempDir(), "bucket"), 3)
	for range groupSize {
		c.prod = append(c.prod, c.startAgent("both", "produce,fetch"))
	}
	for _, a := range c.prod {
		ready(t, "agent", a.http)
	}
	c.meet()

	peace := make(chan struct{})
	config.Brokers, config.Logger = bootstrap(c.prod), slog.New(slog.NewTextHandler(t.Output(), nil))
	config.Disturb = func(ctx context.Context) error {
		select {
		case <-peace:
		case <-ctx.Done():
		}
		return ctx.Err()
	}
	type outcome struct {
		history listappend.History
		err     error
	}
	done := make(chan outcome, 1)
	go func() {
		history, err := workload.Run(t.Context(), config)
		done <- outcome{history, err}
	}()
	rng := rand.New(rand.NewPCG(config.Seed, 0))
	wait := func(most int) { time.Sleep(time.Duration(rng.IntN(most)) * time.Millisecond) }
	faults := 0
	for end := time.Now().Add(config.For); time.Now().Before(end); faults++ {
		wait(4000)
		victim := c.prod[rng.IntN(len(c.prod))]
		if faults%2 == 0 {
			leader := c.leader(nodes)
			victim = &agent{process: leader.process, http: leader.http}
		}
		if rng.IntN(4) == 0 {
			victim.signal(syscall.SIGSTOP)
			wait(15_000) // perhaps until its session or its term is over
			victim.signal(syscall.SIGCONT)
		} else {
			victim.Kill()
			wait(2000)
			victim.start()
		}
		ready(t, victim.name, victim.http)
	}
	close(peace)
	got := <-done
	t.Logf("seed %d, %d faults: %s", config.Seed, faults, got.history)
	if got.err != nil {
		t.Error(got.err)
	}
	if found := listappend.Check(got.history); found != nil {
		t.Errorf("these promises of transactions were broken:\n%s", listappend.Summary(found))
	}
	if got.history.Count(listappend.Committed) == 0 {
		t.Error("no transaction was committed")
	}
}
