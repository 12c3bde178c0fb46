//go:build e2e

package cluster

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// TestJobsKeepTheBucketClean: what nothing refers to leaves the bucket, and nothing else does.
func TestJobsKeepTheBucketClean(t *testing.T) {
	t.Parallel()
	l := startControl(t, func(c *controlConfig) {
		c.Raft.Limits.DeletionDelay, c.Raft.Limits.SweepInterval = 200*time.Millisecond, time.Second
	})
	l.addAgent("prod-1", "prod", rolesOf("produce"))
	l.addAgent("analytics-1", "analytics", rolesOf("fetch"))
	l.create("gone", 1)
	l.create("kept", 1)
	for _, v := range []string{"a", "b", "c"} {
		l.produce(l.client("prod"), append(texts("gone", v), texts("kept", v)...)...)
		l.produce(l.client("prod"), texts("gone", v)...)
	}
	share := filepath.Join(l.dir, "bucket", segment.SharePrefix("isthmus", "default"))
	stored := l.objects(share)
	if len(stored) < 6 {
		t.Fatalf("objects: %v", stored)
	}
	// An upload that was given up and has arrived late, and two files of somebody else.
	late, err := segment.ParseKey("isthmus", segment.SharePrefix("isthmus", "default")+stored[0])
	if err != nil {
		t.Fatal(err)
	}
	late.Nonce[0]++
	orphan := strings.TrimPrefix(segment.Key("isthmus", late), segment.SharePrefix("isthmus", "default"))
	strangers := []string{"notes.txt", "prod/00/1-2-3"}
	for _, name := range append(strangers, orphan) {
		path := filepath.Join(share, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte("x"), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	before := l.checkShare()
	if found := append([]string{orphan}, strangers...); before.Live != len(stored) || len(before.Unknown) != len(found) || before.Marked {
		t.Errorf("the share before any job: %+v, want %d objects with records and the unknown %v", before, len(stored), found)
	}
	for _, want := range []string{"written", "was there"} {
		if got := l.operate("share", "claim", "default"); !strings.Contains(got, want) {
			t.Errorf("share claim: %s, want %s", got, want)
		}
	}

	l.addAgent("jobs-1", "maintenance", rolesOf("jobs"), func(c *agent.Config) { c.Jobs.Poll = 50 * time.Millisecond })
	if answer, err := l.admin("prod").DeleteTopics(l.ctx, "gone"); err != nil || answer["gone"].Err != nil {
		t.Fatalf("delete the topic: %v, %+v", err, answer)
	}
	control := l.dialControl()
	deleted, err := control.DeletedTopics(l.ctx)
	if err != nil || len(deleted) != 1 || deleted[0].Name != "gone" || deleted[0].Bytes == 0 {
		t.Fatalf("deleted topics: %+v, %v", deleted, err)
	}
	if code, reason, err := control.PurgeTopic(l.ctx, deleted[0].ID); code != 0 || err != nil {
		t.Fatalf("purge the topic: %d %s, %v", code, reason, err)
	}

	// Left are the marker, the files of strangers, and the objects that have records of the other topic.
	want := 1 + len(strangers) + 3
	eventually.True(t, "only what is needed is left", func() bool { return len(l.objects(share)) <= want })
	sweeps := func() float64 { return metric(t, l.running("jobs-1"), "isthmus_jobs_tasks_total", "kind", "sweep") }
	done := sweeps()
	eventually.True(t, "two more sweeps have ended", func() bool { return sweeps() >= done+2 })
	left := l.objects(share)
	if len(left) != want || slices.Contains(left, orphan) || !slices.Contains(left, ".owner") || !slices.Contains(left, strangers[0]) || !slices.Contains(left, strangers[1]) {
		t.Errorf("left: %v, want %d", left, want)
	}
	if got := values(l.read("kept", 3)); !slices.Equal(got, []string{"a", "b", "c"}) {
		t.Errorf("read %v", got)
	}
	status, err := control.Status(l.ctx)
	if err != nil || len(status.Garbage) > 0 || len(status.Warnings) > 0 {
		t.Errorf("garbage %+v, warnings %v, %v", status.Garbage, status.Warnings, err)
	}
	after := l.checkShare()
	if after.Live != 3 || after.Garbage != 0 || len(after.Missing) != 0 || len(after.Unknown) != len(strangers) || !after.Marked {
		t.Errorf("the share after the jobs: %+v", after)
	}

	for _, name := range left {
		if name != ".owner" && !slices.Contains(strangers, name) {
			if err := os.Remove(filepath.Join(share, name)); err != nil {
				t.Fatal(err)
			}
			code, stdout, stderr := command(t, "share", "check", "default", "--control", l.controlAddr())
			if code != 1 || !strings.Contains(stdout, name) || !strings.Contains(stderr, "share default: 1 objects with records are missing") {
				t.Errorf("without %s: exit code %d\n%s\n%s", name, code, stdout, stderr)
			}
			return
		}
	}
}

// checkShare compares the bucket with the index.
func (l *testCluster) checkShare() (found shareCheck) {
	l.t.Helper()
	if err := json.Unmarshal([]byte(l.operate("share", "check", "default", "-o", "json")), &found); err != nil {
		l.t.Fatal(err)
	}
	return found
}

// objects lists the files below a folder.
func (l *testCluster) objects(dir string) (names []string) {
	l.t.Helper()
	err := filepath.WalkDir(dir, func(path string, d os.DirEntry, err error) error {
		if os.IsNotExist(err) {
			return nil // deleted meanwhile
		}
		if err == nil && !d.IsDir() {
			name, _ := filepath.Rel(dir, path)
			names = append(names, filepath.ToSlash(name))
		}
		return err
	})
	if err != nil {
		l.t.Fatal(err)
	}
	return names
}
