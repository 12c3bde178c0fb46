package root

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/standby/report"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// decode reads the JSON that a command prints.
func (r region) decode(line string, into any) {
	r.Helper()
	_, stdout, stderr := command(r.T, append(strings.Fields(line), "--output", "json", "--control", r.ControlAddress())...)
	if err := json.Unmarshal([]byte(stdout), into); err != nil {
		r.Fatal(err, stderr)
	}
}

func (r region) home() (s client.Share) {
	r.decode("share describe default", &s)
	return s
}

// reportCopy reports that the standby has the log up to an entry.
func (r region) reportCopy(index uint64) {
	r.Helper()
	var id struct {
		Cluster     string
		ClusterID   string `json:"cluster_id"`
		Incarnation uint32
	}
	r.decode("status", &id)
	x := &report.Report{
		ClusterID: id.ClusterID, Incarnation: id.Incarnation, Standby: r.home().Standby.Bucket, Index: index, Time: 1 << 50, Rules: control.Rules,
		NodeWaited: time.Now(),
	}
	store, err := open.Open(r.Context(), r.home().Bucket)
	if err != nil {
		r.Fatal(err)
	}
	defer store.Close()
	if err := report.Write(r.Context(), store, id.Cluster, x); err != nil {
		r.Fatal(err)
	}
}

func TestAStandbyIsCreatedAndDeleted(t *testing.T) {
	t.Parallel()
	r, other := startRegion(t), startRegion(t)
	second, away := "file://"+t.TempDir(), "file://"+t.TempDir()
	r.exits(2, "standby create nonsense")
	r.exits(2, "standby create "+second+" --max-lag 1s", "--max-lag")
	r.exits(2, "standby create "+second+" --share-bucket away", "SHARE=URL")
	r.exits(1, "standby create "+r.home().Bucket+"/", "needs another bucket")
	r.exits(1, "standby create "+other.home().Bucket, "belongs to another cluster")
	r.exits(0, "share create away --bucket "+away)
	r.exits(1, "standby create "+second, "--share-bucket away=URL")

	create := "standby create " + second + " --share-bucket away=file://" + t.TempDir()
	r.exits(0, create, "isthmus standby run --buckets", "isthmus control --diskless")
	r.exits(0, create)
	other.exits(1, "standby create "+second, "belongs to another cluster")
	r.exits(0, "share describe away", "standby")
	file := filepath.Join(t.TempDir(), "cluster.yaml") // as a file is after a switch
	if err := os.WriteFile(file, []byte("shares:\n  - {name: default, bucket: '"+second+"'}\n  - {name: new, bucket: '"+second+"'}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	r.exits(0, "apply --yes -f "+file)
	r.exits(0, "share describe new", r.home().Bucket)
	status := func() string {
		_, stdout, _ := command(t, "status", "--control", r.ControlAddress())
		return strings.Join(strings.Fields(stdout), " ")
	}
	if got := status(); !strings.Contains(got, "! A failover to") || !strings.Contains(got, "is not known to work") {
		t.Errorf("without a copy: %s", got)
	}
	const everything = 1 << 40
	r.reportCopy(1)
	eventually.True(t, "status knows of the copy", func() bool { return strings.Contains(status(), "would lose the last") })
	r.exits(0, "topic create orders", "!waiting")
	waits := func(meanwhile func(interrupt func()), args ...string) error {
		ctx, interrupt := context.WithCancel(t.Context())
		defer interrupt()
		cmd, notes := New(), &onWaiting{do: func() { meanwhile(interrupt) }}
		cmd.SetArgs(append(args, "--yes", "--control", r.ControlAddress()))
		cmd.SetOut(io.Discard)
		cmd.SetErr(notes)
		err := cmd.ExecuteContext(ctx)
		if !notes.done.Load() {
			t.Errorf("%v has not waited, and ends with %v", args, err)
		}
		return err
	}
	r.exits(0, "topic create other", "!waiting")
	if err := waits(func(interrupt func()) { interrupt() }, "topic", "delete", "other"); !errors.Is(err, client.ErrNotCopied) {
		t.Errorf("an interrupted deletion ends with %v", err)
	}
	if err := waits(func(interrupt func()) { interrupt() }, "apply", "-f", file); !errors.Is(err, client.ErrNotCopied) { // it sends no change
		t.Errorf("a command that may be a repetition ends with %v", err)
	}
	if err := waits(func(func()) { r.reportCopy(everything) }, "topic", "delete", "orders"); err != nil {
		t.Errorf("the deletion ends with %v", err)
	}
	eventually.True(t, "status has a tick", func() bool { r.reportCopy(everything); return strings.Contains(status(), "✓ A failover to") })

	r.exits(0, "standby delete", "delete the cluster's objects in")
	r.exits(0, "standby delete", "has no standby")
	r.exits(0, create) // its earlier copy
}

// onWaiting is a command's standard error. It does something when the command says that it waits for the standby.
type onWaiting struct {
	do   func()
	done atomic.Bool
}

func (w *onWaiting) Write(b []byte) (int, error) {
	if strings.Contains(string(b), "waiting until the standby") && !w.done.Swap(true) {
		w.do()
	}
	return len(b), nil
}
