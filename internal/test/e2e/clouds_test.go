//go:build e2e

package e2e

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// googleBucket returns the URL of a bucket at fake-gcs-server, which scripts/e2e.sh started. Each test has its own prefix.
func googleBucket(t *testing.T) string {
	t.Helper()
	return fmt.Sprintf("gs://%s/%s?endpoint=%s", need(t, "ISTHMUS_E2E_CLOUD_BUCKET"), prefixOf(t), url.QueryEscape(need(t, "ISTHMUS_E2E_GCS")))
}

// azureBucket returns the URL of a container at Azurite.
func azureBucket(t *testing.T) string {
	t.Helper()
	return fmt.Sprintf("azblob://%s/%s?account=%s&endpoint=%s", need(t, "ISTHMUS_E2E_CLOUD_BUCKET"), prefixOf(t), need(t, "AZURE_STORAGE_ACCOUNT"),
		url.QueryEscape(need(t, "ISTHMUS_E2E_AZURE")))
}

func prefixOf(t *testing.T) string {
	return strings.NewReplacer("/", "-", " ", "-").Replace(strings.ToLower(t.Name())) + fmt.Sprint("-", time.Now().UnixNano())
}

// TestTwoClouds lets a group with a share on S3 and a group with a share on Google Cloud Storage exchange a topic each. Then it deletes the
// data directory of the control plane, and restores it from Google's bucket.
func TestTwoClouds(t *testing.T) {
	t.Parallel()
	google := googleBucket(t)
	c := &cluster{t: t, bin: need(t, "ISTHMUS_BIN"), dir: t.TempDir(), bucket: google, env: cephEnv(t), address: freeport.Of(t), controlHTTP: freeport.Of(t)}
	control := func(folder string) *process {
		p := start(t, c.env, c.bin, "control", "--data-dir", filepath.Join(c.dir, folder), "--bucket", google, "--listen", c.address, "--http", c.controlHTTP)
		ready(t, "control plane", c.controlHTTP)
		return p
	}
	c.control = control("control")
	c.isthmus("share", "create", "amazon", "--bucket", cephBucket(t))
	c.isthmus("topic", "create", "from-amazon", "--share", "amazon", "--partitions", "2")
	c.isthmus("topic", "create", "from-google", "--partitions", "2")
	groups := map[string][]*agent{}
	for _, name := range []string{"amazon", "google"} {
		for _, share := range []string{"amazon", "default"} {
			for _, access := range []string{"produce", "fetch"} {
				c.isthmus("grant", "create", "--group", name, "--access", access, "--share", share)
			}
		}
		groups[name] = []*agent{c.startAgent(name, "produce,fetch", "--credentials", "ambient")}
		ready(t, "agent", groups[name][0].http)
	}
	exchange := func(round int) {
		t.Helper()
		for from, to := range map[string]string{"amazon": "google", "google": "amazon"} {
			topic := "from-" + from
			var records []*kgo.Record
			for i := range 100 {
				records = append(records, &kgo.Record{Topic: topic, Value: fmt.Appendf(nil, "round %d, record %02d", round, i)})
			}
			write(t, groups[from], records...)
			var got []string
			for _, r := range readAll(t, groups[to], topic) {
				got = append(got, string(r.Value))
			}
			slices.Sort(got)
			if len(got) != round*100 || got[0] != "round 1, record 00" || got[len(got)-1] != fmt.Sprintf("round %d, record 99", round) {
				t.Fatalf("%s reads %d records of %s: %q", to, len(got), from, got)
			}
		}
	}
	exchange(1)
	for _, share := range []string{"amazon", "default"} {
		if said := c.isthmus("share", "check", share); !strings.Contains(said, "missing") {
			t.Errorf("share check %s:\n%s", share, said)
		}
	}

	c.control.signal(os.Interrupt) // it stores everything before it ends
	if err := c.control.Wait(); err != nil {
		t.Fatalf("stop the control plane: %v", err)
	}
	if err := os.RemoveAll(filepath.Join(c.dir, "control")); err != nil {
		t.Fatal(err)
	}
	restore := start(t, c.env, c.bin, "control", "restore", "--bucket", google, "--data-dir", filepath.Join(c.dir, "restored"))
	if err := restore.Wait(); err != nil {
		t.Fatalf("restore: %v", err)
	}
	c.control = control("restored")
	for _, agents := range groups {
		ready(t, "agent", agents[0].http)
	}
	exchange(2)
}
