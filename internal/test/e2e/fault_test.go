//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/bench"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// TestFrozenPastTheLease stops one agent of each group, like a paused virtual machine, until the control plane has
// ended their sessions. Then the agents continue. Their unfinished batches must be settled under the old sessions, and
// no batch may be placed twice.
func TestFrozenPastTheLease(t *testing.T) {
	t.Parallel()
	c := startPairs(t, "file://"+filepath.Join(t.TempDir(), "bucket"))
	underLoad(t, c, 25*time.Second, func() {
		pause()
		frozen := []*process{c.prod[0].process, c.analytics[0].process}
		for _, p := range frozen {
			p.signal(syscall.SIGSTOP)
		}
		c.control.logs("no heartbeat within its lease", len(frozen))
		for _, p := range frozen {
			p.signal(syscall.SIGCONT)
		}
		c.prod[0].logs("session is over: asking for the outcome of its commits", 1)
		c.prod[0].logs("session started", 2)
	})
}

// TestBucketAwayAndBack makes the bucket unavailable while clients write and read. Agents must not acknowledge records
// that are not stored, must report the problem, and must continue by themselves when the bucket is back.
func TestBucketAwayAndBack(t *testing.T) {
	t.Parallel()
	bucket := filepath.Join(t.TempDir(), "bucket")
	c := startCluster(t, "file://"+bucket)
	underLoad(t, c, 20*time.Second, func() {
		pause()
		if err := os.Rename(bucket, bucket+".away"); err != nil {
			t.Fatal(err)
		}
		eventually.True(t, "an agent says that the bucket refuses uploads", func() bool { // the others may relay their batches to it
			return slices.ContainsFunc(c.prod, func(a *agent) bool {
				log, err := os.ReadFile(a.Log)
				return err == nil && strings.Contains(string(log), "the bucket refuses uploads")
			})
		})
		pause()
		if err := os.Rename(bucket+".away", bucket); err != nil {
			t.Fatal(err)
		}
	})
}

// TestControlDiskFull leaves the control plane's log no more space while clients write. The control plane must stop
// with an error that names the file, and continue after a restart with enough space.
func TestControlDiskFull(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket"))
	roomy := *c.control
	// Simulate a full disk with a limit on the size of files. That needs neither a mount nor root.
	c.control.Kill()
	c.control.name, c.control.args = "sh", append([]string{"-c", `ulimit -f 512; exec "$0" "$@"`, roomy.name}, roomy.args...)
	c.control.start()
	ready(t, "control plane", c.controlHTTP)
	many := func(config *bench.Config) {
		config.Partitions, config.RecordSize, config.Rate, config.Linger = 100, 100*units.Byte, 2000, 10*time.Millisecond
	}
	underLoad(t, c, 25*time.Second, func() {
		c.control.logs("control node has stopped", 1)
		c.control.logs("log.db", 1)
		if err := c.control.Wait(); err == nil {
			t.Error("a control node without a disk ended with exit code 0")
		}
		c.control.name, c.control.args = roomy.name, roomy.args
		c.control.start()
	}, many)
}
