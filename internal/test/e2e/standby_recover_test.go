//go:build e2e

package e2e

import (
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
)

// TestStandbyRecover gets back what only the first bucket had at a failover, and then switches back.
func TestStandbyRecover(t *testing.T) {
	t.Parallel()
	p := startPaired(t)
	run := func(args ...string) (string, error) {
		said, err := exec.CommandContext(t.Context(), p.bin, append(args, "--control", p.address)...).CombinedOutput()
		return strings.Join(strings.Fields(string(said)), " "), err
	}
	records := func(args ...string) string {
		t.Helper()
		said, err := exec.CommandContext(t.Context(), p.bin, append(args, "--brokers", p.prod[0].kafka)...).Output()
		if err != nil {
			t.Fatalf("isthmus %v: %v", args, err)
		}
		return strings.Join(strings.Fields(string(said)), " ")
	}
	transact := func(value string) *kgo.Client {
		c := newClient(t, p.prod, kgo.TransactionalID(value), kgo.TransactionTimeout(10*time.Minute))
		if err := errors.Join(c.BeginTransaction(), c.ProduceSync(t.Context(), &kgo.Record{Topic: "events", Value: []byte(value)}).FirstErr()); err != nil {
			t.Fatal(err)
		}
		return c
	}
	p.isthmus("topic", "create", "events", "--partitions", "1")
	committed := transact("committed")
	transact("open")
	records("produce", "events", "--value", "copied")
	p.awaitCopy()
	p.copying.Kill()

	schema := filepath.Join(p.dir, "order.avsc")
	if err := errors.Join(committed.EndTransaction(t.Context(), kgo.TryCommit),
		os.WriteFile(schema, []byte(`{"type": "record", "name": "Order", "fields": [{"name": "id", "type": "int"}]}`), 0o600)); err != nil {
		t.Fatal(err)
	}
	records("produce", "events", "--value", "late")
	p.isthmus("topic", "create", "orders", "--partitions", "2")
	p.isthmus("schema", "add", "orders", schema)
	records("produce", "orders", "--partition", "1", "--schema", "latest", "--value", `{"id": 7}`)

	p.nodes[0].signal(syscall.SIGSTOP)
	folder := strings.TrimPrefix(p.eu, "file://")
	if err := errors.Join(os.Rename(folder, folder+"-lost"), os.WriteFile(folder, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if _, err := p.move("failover", p.us, "--yes"); err != nil {
		t.Fatal(err)
	}
	ready(t, "the second control node", p.nodes[1].http)
	write(t, p.prod, &kgo.Record{Topic: "events", Value: []byte("new")})
	if err := errors.Join(os.Remove(folder), os.Rename(folder+"-lost", folder)); err != nil {
		t.Fatal(err)
	}
	if said, err := run("recover"); err == nil || !strings.Contains(said, "isn't stopped yet") {
		t.Errorf("recover before the old journal is closed: %v: %s", err, said)
	}
	p.nodes[0].signal(syscall.SIGCONT)
	p.copying.start()
	eventually.True(t, "status names the late topics", func() bool {
		said, _ := run("status", "--verbose")
		return strings.Contains(said, "orders") && strings.Contains(said, "isthmus recover")
	})
	for range 2 {
		t.Log(p.isthmus("recover", "events", "orders", "--brokers", p.prod[0].kafka))
	}
	if got := records("consume", "events"); got != "copied new committed late" {
		t.Errorf("events has %q", got)
	}
	if got := records("consume", "orders", "--partition", "1"); !strings.Contains(got, `"id"`) {
		t.Errorf("orders has %q", got)
	}
	eventually.True(t, "the cluster switches back", func() bool {
		_, err := p.move("switch", p.eu)
		return err == nil
	})
	if said, err := run("recover"); err != nil || !strings.Contains(said, "no late records") {
		t.Errorf("recover after the switch: %v: %s", err, said)
	}
}
