package control

import (
	"bytes"
	"os"
	"testing"
)

// TestSnapshotsOfEarlierVersions reads snapshots from before log compaction, from before restores and from before transactions.
// They have the state after log-4.
func TestSnapshotsOfEarlierVersions(t *testing.T) {
	limits := testLimits()
	limits.MaxMeterRows = 100_000 // the default when the snapshots were written. The log is older than this limit
	s := NewState(limits)
	replayGoldenLog(t, s, readGoldenLog(t, "testdata/log-4"))
	for _, name := range []string{"snapshot-5", "snapshot-6", "snapshot-7"} {
		b, err := os.ReadFile("testdata/" + name)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(snapshotOf(t, restored(t, b, testLimits())), snapshotOf(t, s)) {
			t.Errorf("%s has another state than the log", name)
		}
	}
}

// TestSnapshotForOlderNodes: until the next rules take effect, a node of the version before may have to read a snapshot. Commit f15a266e
// wrote snapshot-12, and commit 04c68b18 snapshot-16; never regenerate them.
func TestSnapshotForOlderNodes(t *testing.T) {
	for name, rules := range map[string]uint32{"snapshot-12": 9, "snapshot-16": 10} {
		want, err := os.ReadFile("testdata/" + name)
		if err != nil {
			t.Fatal(err)
		}
		if s := restored(t, want, testLimits()); s.Rules() != rules || !bytes.Equal(snapshotOf(t, s), want) {
			t.Errorf("a state with rules %d isn't written as %s: see Snapshot.version", s.Rules(), name)
		}
	}
}
