//go:build e2e

package e2e

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// pairedCluster has a diskless node at each of two buckets, and a copying process. Its agents know both nodes.
type pairedCluster struct {
	*cluster
	key         string
	eu, us      string
	nodes       []*controlNode // of eu, and of us
	copying     *process
	copyingHTTP string
}

func startPaired(t *testing.T) *pairedCluster {
	p := startUnpaired(t, "", "")
	p.pair()
	return p
}

// startUnpaired takes the options of both buckets' URLs.
func startUnpaired(t *testing.T, euOptions, usOptions string) *pairedCluster {
	c, key := disklessCluster(t)
	c.bucket += euOptions
	p := &pairedCluster{cluster: c, key: key, eu: c.bucket, us: "file://" + filepath.Join(t.TempDir(), "us") + usOptions, nodes: newNodes(t, 2)}
	c.address = p.nodes[0].address + "," + p.nodes[1].address
	c.startDiskless(p.nodes[0], key)
	c.bucket = p.us
	c.startDiskless(p.nodes[1], key, "--standby")
	ready(t, "the first control node", p.nodes[0].http)
	for range 2 {
		c.prod = append(c.prod, c.startAgent("both", "produce,fetch,jobs"))
	}
	for _, a := range c.prod {
		ready(t, "agent", a.http)
	}
	c.meet()
	c.analytics = c.prod
	return p
}

func (p *pairedCluster) pair() {
	p.isthmus("standby", "create", p.us)
	p.copyingHTTP = freeport.Of(p.t)
	p.copying = start(p.t, nil, p.bin, "standby", "run", "--buckets", p.eu+","+p.us, "--secrets-key", p.key, "--http", p.copyingHTTP)
}

// move runs a switch or a failover, and returns its output in one line.
func (p *pairedCluster) move(how, to string, more ...string) (string, error) {
	args := append([]string{"standby", how, "--to", to, "--buckets", p.eu + "," + p.us, "--secrets-key", p.key}, more...)
	said, err := exec.CommandContext(p.t.Context(), p.bin, args...).CombinedOutput()
	p.t.Logf("isthmus standby %s:\n%s", how, said)
	return strings.Join(strings.Fields(string(said)), " "), err
}

// awaitCopy returns when a failover would have all that was acknowledged so far. A deletion waits for the copy, once there is one.
func (p *pairedCluster) awaitCopy() {
	p.t.Helper()
	eventually.True(p.t, "status knows that a failover would work", func() bool {
		said, _ := exec.CommandContext(p.t.Context(), p.bin, "status", "--control", p.address).CombinedOutput() // it fails while there is a problem
		return strings.Contains(string(said), "✓ A failover to")
	})
	p.isthmus("topic", "create", "scratch")
	p.isthmus("topic", "delete", "scratch", "--yes")
}

// switchTo waits until the copy allows a switch.
func (p *pairedCluster) switchTo(bucket string) {
	p.t.Helper()
	eventually.True(p.t, "the copy is whole", func() bool {
		said, err := p.move("switch", bucket)
		if strings.Contains(said, "no whole copy") {
			return false
		}
		if err != nil || !strings.Contains(said, "lost nothing") {
			p.t.Fatalf("the switch has failed, or lost something: %v", err)
		}
		return true
	})
}

// TestStandbySwitch moves a cluster to its standby and back, while idempotent and transactional clients write and read.
func TestStandbySwitch(t *testing.T) {
	t.Parallel()
	p := startPaired(t)
	p.isthmus("topic", "create", "ledger", "--partitions", "1")
	prepared := newClient(t, p.prod, kgo.TransactionalID("prepared"), kgo.TransactionTimeout(10*time.Minute))
	if err := errors.Join(prepared.BeginTransaction(), prepared.ProduceSync(t.Context(), &kgo.Record{Topic: "ledger"}).FirstErr()); err != nil {
		t.Fatal(err)
	}
	wrongKey := filepath.Join(p.dir, "wrong")
	if err := os.WriteFile(wrongKey, []byte(strings.Repeat("9876543210", 5)), 0o600); err != nil {
		t.Fatal(err)
	}
	p.throughFaults(func(load *progress) {
		if said, err := p.move("switch", p.us, "--secrets-key", wrongKey); err == nil || !strings.Contains(said, "authority") {
			t.Errorf("a switch with a wrong key: %v", err)
		}
		load.continues(t, "after a refused switch")
		p.switchTo(p.us)
		load.continues(t, "after the switch")
		if said, err := p.move("switch", p.us); err != nil || !strings.Contains(said, "nothing was changed") {
			t.Errorf("a repeated switch: %v", err)
		}
		p.switchTo(p.eu)
		load.continues(t, "after the switch back")
	})
	if err := prepared.EndTransaction(t.Context(), kgo.TryCommit); err != nil {
		t.Errorf("commit the open transaction: %v", err)
	} else if got := readCommitted(t, p.cluster, "ledger"); len(got) != 1 {
		t.Errorf("the transaction has %d records", len(got))
	}
}

// TestStandbyFailover loses the first bucket with a record that the copy lacks, and gets it back later.
func TestStandbyFailover(t *testing.T) {
	t.Parallel()
	p := startPaired(t)
	p.isthmus("topic", "create", "events", "--partitions", "1")
	send := func(value string) { write(t, p.prod, &kgo.Record{Topic: "events", Value: []byte(value)}) }
	send("copied")
	p.awaitCopy()
	p.copying.Kill()
	send("late")

	p.nodes[0].signal(syscall.SIGSTOP)
	folder := strings.TrimPrefix(p.eu, "file://")
	if err := errors.Join(os.Rename(folder, folder+"-lost"), os.WriteFile(folder, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if said, err := p.move("failover", p.us); err == nil || !strings.Contains(said, "add --yes") {
		t.Fatalf("a failover that nobody has confirmed: %v", err)
	}
	if said, err := p.move("failover", p.us, "--yes"); err != nil || !strings.Contains(said, "isthmus recover") {
		t.Fatalf("the failover has failed, or hides its loss: %v", err)
	}
	ready(t, "the second control node", p.nodes[1].http)
	send("new")
	reader := newClient(t, p.prod, kgo.ConsumeTopics("events"))
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	var got []*kgo.Record
	for len(got) < 2 && ctx.Err() == nil {
		got = append(got, reader.PollFetches(ctx).Records()...)
	}
	if len(got) != 2 || string(got[0].Value) != "copied" || string(got[1].Value) != "new" || got[1].Offset <= 10_000 {
		t.Fatalf("the topic has %+v", got)
	}

	if err := errors.Join(os.Remove(folder), os.Rename(folder+"-lost", folder)); err != nil {
		t.Fatal(err)
	}
	p.nodes[0].signal(syscall.SIGCONT)
	p.copying.start()
	p.nodes[0].logs("this bucket is a standby", 1)
	eventually.True(t, "the late record prevents a switch back", func() bool {
		said, err := p.move("switch", p.eu)
		if err == nil {
			t.Fatal("the switch would delete a late record")
		}
		return strings.Contains(said, "late records")
	})
}
