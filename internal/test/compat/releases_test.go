package compat

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/releases"
)

// unreleased is a commit between 668833f and ab35e2d. Its record stays, because no other stored cluster has log rules 2 and a
// snapshot of version 4. TestOlderClusterKeepsItsRule starts on that cluster too.
const unreleased = "690e28d"

// withoutDiskless is the only release that has a journal, but no diskless control nodes.
const withoutDiskless = "ab35e2d"

func TestEachReleaseHasItsRecord(t *testing.T) {
	records, err := readReleases("testdata")
	if err != nil {
		t.Fatal(err)
	}
	wanted := []string{unreleased}
	for _, r := range releases.All() {
		wanted = append(wanted, r.Commit)
	}
	for _, r := range records {
		if !slices.Contains(wanted, r.name) {
			t.Errorf("%s belongs to no release: add it to internal/test/releases/releases.txt", r.dir)
		}
	}
	for _, commit := range wanted {
		parts := []string{clusterFile}
		if !slices.Contains(withoutJournal, commit) {
			parts = append(parts, backupFile)
			if commit != withoutDiskless {
				parts = append(parts, disklessFile)
			}
		}
		for _, part := range parts {
			if _, err := os.Stat(filepath.Join("testdata", commit, part)); err != nil {
				t.Errorf("%v: run make compat RECORD=%s at that commit", err, commit)
			}
		}
	}
}

func TestNewestRecordHasAllKindsOfPromises(t *testing.T) {
	dir := filepath.Join("testdata", releases.Newest().Commit)
	s, err := readSurface(filepath.Join(dir, surfaceFile))
	if err != nil {
		t.Fatal(err)
	}
	for _, kind := range []string{"command", "flag", "option", "json", "exit", "http", "metric", "named", "input", "output"} {
		if len(s.kind(kind)) == 0 {
			t.Errorf("%s has no line of the kind %s", dir, kind)
		}
	}
	if found, err := filepath.Glob(filepath.Join(dir, apiFolder, protoFiles)); err != nil || len(found) == 0 {
		t.Errorf("%s has no gRPC API: %v", dir, err)
	}
}
