package main

import (
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// restoreInto restores the control plane of a cluster that was stopped or killed.
func restoreInto(t *testing.T, dir, bucket, file string, change func(*restoring)) *restoreReport {
	t.Helper()
	r := restoring{controlConfig: defaultControlConfig(), pause: time.Millisecond}
	r.BucketURL, r.Raft.Dir = bucket, dir
	if change != nil {
		change(&r)
	}
	if err := r.check(); err != nil {
		t.Fatal(err)
	}
	report, err := r.run(t.Context(), file, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return report
}

// TestRestoredClusterKeepsItsAuthority if the control plane had a key for secrets, and gets a new one otherwise.
func TestRestoredClusterKeepsItsAuthority(t *testing.T) {
	for _, key := range []string{"", strings.Repeat("secret ", 8)} {
		dir := t.TempDir()
		bucket := "file://" + filepath.Join(dir, "bucket")
		name := ""
		if key != "" {
			name = filepath.Join(dir, "key")
			if err := os.WriteFile(name, []byte(key), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		l := startControlAlone(t, dir, bucket, func(c *controlConfig) { c.SecretsKey = name })
		l.addAgent("prod-1", "prod", rolesOf("produce"))
		l.addAgent("analytics-1", "analytics", rolesOf("fetch"))
		l.create("events", 1)
		l.produce(l.client("prod"), texts("events", "a", "b")...)
		backup := filepath.Join(dir, "backup")
		l.operate("control", "backup", backup)
		if key != "" {
			eventually.True(t, "the bucket has a copy of the authority", func() bool {
				found, err := filepath.Glob(filepath.Join(dir, "bucket/isthmus/meta/1/journal/state/*-about"))
				return err == nil && len(found) > 0
			})
		}
		pin := l.control.node.Pin()
		l.must(l.control.stop(l.ctx))

		for _, file := range []string{"", backup} {
			report := restoreInto(t, filepath.Join(dir, "restored"+filepath.Base(file)), bucket, file, func(r *restoring) { r.SecretsKey = name })
			if kept := report.Pin == pin; kept != (key != "") || kept != (report.Authority == "restored") || report.Topics != 1 || len(report.Missing) > 0 {
				t.Errorf("with a key %t, from %q: %+v, the pin was %s", key != "", file, report, pin)
			}
		}
	}
}

// TestCheckComparesBuckets in full and sampled.
func TestCheckComparesBuckets(t *testing.T) {
	dir := t.TempDir()
	l := startControlAlone(t, dir, "file://"+filepath.Join(dir, "bucket"))
	l.addAgent("prod-1", "prod", rolesOf("produce"))
	l.create("events", 1)
	for i := range 40 {
		l.produce(l.client("prod"), texts("events", string(rune('a'+i%26)))...)
	}
	check := func(percent string) (found clusterCheck) {
		t.Helper()
		if err := json.Unmarshal([]byte(l.operate("control", "check", "--sample", percent, "-o", "json")), &found); err != nil || len(found.Shares) != 1 {
			t.Fatal(found, err)
		}
		return found
	}
	objects := 0
	l.control.node.Peek(func(s *control.State) { objects = s.Stats().Segments })
	if all := check("100").Shares[0]; all.Live != objects || len(all.Missing)+len(all.Unknown) > 0 {
		t.Errorf("everything: %+v, there are %d objects", all, objects)
	}
	if half := check("50").Shares[0]; half.Live == 0 || half.Live >= objects || len(half.Missing)+len(half.Unknown) > 0 {
		t.Errorf("half: %+v of %d objects", half, objects)
	}
	refusal(t, 2, []string{"control", "check", "--sample", "0", "--control", l.controlAddr()}, "percentage")
}
