package control

import (
	"bufio"
	"bytes"
	"encoding/hex"
	"fmt"
	"os"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// TestGoldenLogs replays logs of this and earlier versions. Every command must get its old answer, because clients have acted
// on it. A line has a command in hexadecimal and its result. log-1 is from before access control existed, log-2 is of rules 0,
// log-3 of rules 2 and log-4 of rules 3; never regenerate these. log-5 is of rules 4; -update regenerates it until that version
// is released.
func TestGoldenLogs(t *testing.T) {
	for _, name := range []string{"log-1", "log-2", "log-3", "log-4", "log-5"} {
		path := "testdata/" + name
		if *update && name == "log-5" {
			writeGoldenLog(t, path)
		}
		f, err := os.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		s, lines := NewState(testLimits()), bufio.NewScanner(f)
		lines.Buffer(nil, 1<<20)
		n := 0
		for ; lines.Scan(); n++ {
			encoded, want, _ := strings.Cut(lines.Text(), " ")
			b, err := hex.DecodeString(encoded)
			if err != nil {
				t.Fatalf("%s: line %d: %v", name, n+1, err)
			}
			c := &controlpb.Command{}
			if err := proto.Unmarshal(b, c); err != nil {
				t.Fatalf("%s: line %d: %v", name, n+1, err)
			}
			if got := goldenResult(s.Apply(c)); got != want {
				t.Fatalf("%s: line %d: %v is answered\n%s\nand was answered\n%s", name, n+1, c, got, want)
			}
		}
		if err := lines.Err(); err != nil || n < 500 {
			t.Fatalf("%s: %d lines, %v", name, n, err)
		}
	}
}

// TestSnapshotsOfEarlierVersions reads snapshots from before log compaction, from before restores and from before transactions.
// They have the state after log-4.
func TestSnapshotsOfEarlierVersions(t *testing.T) {
	log, err := os.ReadFile("testdata/log-4")
	if err != nil {
		t.Fatal(err)
	}
	limits := testLimits()
	limits.MaxMeterRows = 100_000 // the default when the snapshots were written. The log is older than this limit
	s := NewState(limits)
	for line := range strings.Lines(string(log)) {
		encoded, _, _ := strings.Cut(line, " ")
		command, err := hex.DecodeString(encoded)
		c := &controlpb.Command{}
		if err == nil {
			err = proto.Unmarshal(command, c)
		}
		if err != nil {
			t.Fatal(err)
		}
		s.Apply(c)
	}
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

// goldenResult is the part of a result that callers see.
func goldenResult(r Result) string {
	text := fmt.Sprintf("code %d %v outcome %d last %d %+v session %d node %d id %d epoch %d topic %s events %d",
		r.Code, r.Codes, r.Reply.Outcome, r.Reply.Last, r.Reply.Answers, r.Login.GetSession(), r.Login.GetNodeId(),
		r.ProducerID, r.ProducerEpoch, r.TopicID, len(r.Events))
	if r.Task.Number != 0 || r.LeaseOver || r.LogStart != 0 {
		text += fmt.Sprintf(" task %+v over %t start %d", r.Task, r.LeaseOver, r.LogStart)
	}
	return text
}

func writeGoldenLog(t *testing.T, path string) {
	t.Helper()
	var b bytes.Buffer
	s, c := NewState(testLimits()), newGenerator(1422) // a seed that places many batches and has producers begin in the middle of their sequence
	for i := range 1200 {
		cmd := c.command(s)
		if i == 0 {
			cmd.Op = &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: Rules}}
		}
		encoded, err := proto.MarshalOptions{Deterministic: true}.Marshal(cmd)
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&b, "%x %s\n", encoded, goldenResult(s.Apply(cmd)))
	}
	if err := os.WriteFile(path, b.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
}
