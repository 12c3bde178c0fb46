//go:build e2e

package cluster

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/faultnet"
)

// TestOperatorsSeeTheClusterAndItsObjects prints the state of a cluster, and inspects a segment that an agent has stored.
func TestOperatorsSeeTheClusterAndItsObjects(t *testing.T) {
	t.Parallel()
	l := startTestCluster(t)
	l.create("looked-at", 3)
	l.produce(l.client("prod", kgo.ProducerBatchCompression(kgo.ZstdCompression())), texts("looked-at", numbered("event", 50)...)...)
	var status struct {
		Cluster    string
		ClusterID  string
		Topics     int
		Partitions int
		Agents     []struct{ Group string }
	}
	if err := json.Unmarshal([]byte(l.operate("control", "status", "-o", "json")), &status); err != nil {
		t.Fatal(err)
	}
	if status.Cluster != "isthmus" || status.ClusterID == "" || status.Topics < 1 || status.Partitions < 3 || len(status.Agents) != 4 {
		t.Errorf("status: %+v", status)
	}
	if table := l.operate("control", "status"); !strings.Contains(table, "analytics") || !strings.Contains(table, "prod") {
		t.Errorf("status:\n%s", table)
	}
	file := l.anObject()
	code, dump, stderr := command(t, "segment", "dump", file, "--control", l.controlAddr())
	if code != 0 || !strings.Contains(dump, "share default of cluster isthmus") || !strings.Contains(dump, "zstd") || stderr != "" {
		t.Errorf("dump: code %d, %s\n%s", code, stderr, dump)
	}
	key := strings.TrimPrefix(file, filepath.Join(l.dir, "bucket")+"/")
	for _, object := range []string{file, l.bucket + "/" + key} {
		if code, stdout, stderr := command(t, "segment", "verify", object); code != 0 || !strings.Contains(stdout, "sound") {
			t.Errorf("verify %s: code %d, %s%s", object, code, stdout, stderr)
		}
	}
	l.damaged(file)
}

// anObject returns the file of a segment in the bucket.
func (l *testCluster) anObject() string {
	l.t.Helper()
	store, err := open.Open(l.ctx, l.bucket)
	l.must(err)
	defer store.Close()
	page, _, err := store.List(l.ctx, "isthmus/data/", "", 1)
	l.must(err)
	if len(page) == 0 {
		l.t.Fatal("the bucket holds no segment")
	}
	if err := objstore.CheckKey(page[0].Key); err != nil {
		l.t.Fatal(err)
	}
	return filepath.Join(l.dir, "bucket", filepath.FromSlash(page[0].Key))
}

// damaged changes one byte of a segment at a time, and expects that verify notices it.
func (l *testCluster) damaged(file string) {
	l.t.Helper()
	whole, err := os.ReadFile(file)
	l.must(err)
	broken := filepath.Join(l.t.TempDir(), "broken")
	for at := 0; at < len(whole); at += 1 + len(whole)/40 {
		b := append([]byte{}, whole...)
		b[at] ^= 0x40
		l.must(os.WriteFile(broken, b, 0o600))
		if code, stdout, _ := command(l.t, "segment", "verify", broken); code != 1 {
			l.t.Errorf("byte %d of %d is wrong and verify says %s", at, len(whole), stdout)
		}
	}
	refusal(l.t, 1, []string{"segment", "verify", filepath.Join(l.dir, "no-such-file")}, "no-such-file")
}

// TestACommandSaysWhatItWaitsFor runs a command without a control plane, and interrupts it.
func TestACommandSaysWhatItWaitsFor(t *testing.T) {
	t.Parallel()
	nobody := faultnet.Closed(t)
	p := startProcess(t, "topic", "list", "--control", nobody)
	eventually.True(t, "it says what it is waiting for", func() bool {
		return strings.Contains(p.stderr.String(), "waiting for the control plane at "+nobody+", up to 30s (3s if it refuses connections)")
	})
	p.interrupt()
	if code := p.wait(); code != 1 || p.stdout.String() != "" {
		t.Errorf("interrupted: code %d, %q, %s", code, p.stdout.String(), p.stderr.String())
	}
}

// TestSegmentsAndCertificatesAsJSON: commands that read files print JSON, too.
func TestSegmentsAndCertificatesAsJSON(t *testing.T) {
	t.Parallel()
	l := startSmallCluster(t)
	l.create("looked-at", 3)
	l.produce(l.client("prod", kgo.ProducerBatchCompression(kgo.ZstdCompression())), texts("looked-at", numbered("event", 50)...)...)
	object := l.anObject()
	var dumped struct {
		Cluster, Share string
		Bytes          int64
		Extents        []struct{ Records uint64 }
	}
	var verified struct{ Sound bool }
	var admin struct{ Certificate, Pin string }
	for line, into := range map[string]any{
		"segment dump " + object + " --control " + l.controlAddr():                                   &dumped,
		"segment verify " + object:                                                                   &verified,
		"control admin-cert --data-dir " + filepath.Join(l.dir, "control") + " --out " + t.TempDir(): &admin,
		"cost prices": new(map[string]any),
	} {
		code, stdout, stderr := command(t, append(strings.Fields(line), "-o", "json")...)
		if err := json.Unmarshal([]byte(stdout), into); err != nil || code != 0 {
			t.Errorf("isthmus %s: code %d, %v, %s%s", line, code, err, stdout, stderr)
		}
	}
	if dumped.Cluster != "isthmus" || dumped.Share != "default" || dumped.Bytes == 0 || len(dumped.Extents) == 0 || dumped.Extents[0].Records == 0 {
		t.Errorf("dump: %+v", dumped)
	}
	if !verified.Sound || !strings.HasSuffix(admin.Certificate, "admin.crt") || !strings.HasPrefix(admin.Pin, "sha256:") {
		t.Errorf("verify %+v, admin-cert %+v", verified, admin)
	}
}
