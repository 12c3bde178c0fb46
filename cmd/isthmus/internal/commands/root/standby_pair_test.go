package root

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/standby/report"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

func (r region) bucket() (url string) {
	r.Control().Peek(func(st *control.State) { url, _ = st.BucketOf("default") })
	return url
}

// reportCopy reports that the standby has everything so far.
func (r region) reportCopy() {
	r.Helper()
	var status struct{ Applied uint64 }
	_, stdout, _ := command(r.T, "control", "status", "--output", "json", "--control", r.ControlAddress())
	if err := json.Unmarshal([]byte(stdout), &status); err != nil {
		r.Fatal(err)
	}
	id := r.Control().Identity()
	x := &report.Report{ClusterID: id.ClusterID, Incarnation: id.Incarnation, Index: status.Applied, Rules: control.Rules}
	r.Control().Peek(func(st *control.State) { x.Time, x.Standby = st.Time(), st.Pair().GetStandby().GetBucket() })
	store, err := open.Open(r.Context(), r.bucket())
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
	r.exits(1, "standby create "+r.bucket()+"/", "needs another bucket")
	r.exits(1, "standby create "+other.bucket(), "belongs to another cluster")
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
	r.exits(0, "share describe new", r.bucket())
	status := func() string {
		_, stdout, _ := command(t, "status", "--control", r.ControlAddress())
		return strings.Join(strings.Fields(stdout), " ")
	}
	if got := status(); !strings.Contains(got, "! A failover to") || !strings.Contains(got, "is not known to work") {
		t.Errorf("without a copy: %s", got)
	}
	eventually.True(t, "status has a tick", func() bool { r.reportCopy(); return strings.Contains(status(), "✓ A failover to") })

	r.exits(0, "topic create orders", "!waiting")
	var code int
	var stderr string
	done := make(chan struct{})
	go func() {
		defer close(done)
		code, _, stderr = command(t, "topic", "delete", "orders", "--yes", "--control", r.ControlAddress())
	}()
	eventually.True(t, "the deletion ends", func() bool {
		select {
		case <-done:
			return true
		default:
			r.reportCopy()
			return false
		}
	})
	if code != 0 {
		t.Errorf("exit code %d: %s", code, stderr)
	}

	r.exits(0, "standby delete", "delete the cluster's objects in")
	r.exits(0, "standby delete", "has no standby")
	r.exits(0, create) // its earlier copy
}
