package control

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/test/releases"
)

// A golden log is a text that an earlier version has written. Never regenerate one. It has these lines, with bytes in hexadecimal:
//
//	start SNAPSHOT NAME       a run begins with this state, which has the limits
//	COMMAND RESULT | DETAILS  a command and its answer. The oldest logs have no details
//	hash HASH                 the hash of the state's snapshot
//	state SNAPSHOT            the state. Unlike a hash, it can be compared even if its format is no longer written
//	stats SNAPSHOT            a state of 668833f, of which only the Stats can be compared. Its snapshot lacks the records of
//	                          __consumer_offsets, and its full deletion queue dropped the oldest object instead of the newest

// TestGoldenLogs replays the log of each release. Every command must get its old answer, because clients have acted on it, and must
// leave the same state, because nodes of both versions may apply it (I4).
func TestGoldenLogs(t *testing.T) {
	for _, release := range releases.All() {
		t.Run(release.Commit, func(t *testing.T) {
			log := readGoldenLog(t, goldenLogPath(release.Commit))
			if release.Rules > 0 && strings.Contains(log, "\nstats ") {
				t.Error("only the first release's states may be compared by their Stats")
			}
			if rules := replayGoldenLog(t, nil, log); int(rules) != release.Rules {
				t.Errorf("the log reaches rules %d, but the release has rules %d", rules, release.Rules)
			}
		})
	}
	// These are from between releases, and have only commands. log-1 is from before access control. The others have rules 0, 2, 3 and 4.
	for _, name := range []string{"log-1", "log-2", "log-3", "log-4", "log-5"} {
		t.Run(name, func(t *testing.T) { replayGoldenLog(t, NewState(testLimits()), readGoldenLog(t, "testdata/"+name)) })
	}
}

func goldenLogPath(release string) string { return "testdata/releases/" + release + ".zst" }

func readGoldenLog(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatalf("%v: TestRecordGoldenLog records the log of a release at its commit", err)
	}
	if strings.HasSuffix(path, ".zst") {
		r, err := zstd.NewReader(nil)
		if err == nil {
			defer r.Close()
			b, err = r.DecodeAll(b, nil)
		}
		if err != nil {
			t.Fatalf("%s: %v", path, err)
		}
	}
	return string(b)
}

// replayGoldenLog checks each line of a log, and returns the highest rules that were in effect. s is for a log without a start.
func replayGoldenLog(t *testing.T, s *State, log string) (rules uint32) {
	t.Helper()
	run, n, states := "", 0, 0
	fail := func(format string, args ...any) {
		t.Helper()
		t.Fatalf("line %d, run %q: %s", n, run, fmt.Sprintf(format, args...))
	}
	decode := func(text string) []byte {
		b, err := hex.DecodeString(text)
		if err != nil {
			fail("%v", err)
		}
		return b
	}
	for line := range strings.Lines(log) {
		n++
		first, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		if first == "hash" || first == "state" || first == "stats" {
			states++
		}
		switch first {
		case "start":
			rest, run, _ = strings.Cut(rest, " ")
			s = restored(t, decode(rest), base.DefaultLimits())
		case "hash":
			if goldenHash(t, s) != rest {
				fail("a command since the previous hash has left another state, under rules %d", s.Rules())
			}
		case "state":
			if !bytes.Equal(snapshotOf(t, s), snapshotOf(t, restored(t, decode(rest), base.DefaultLimits()))) {
				fail("the commands have left another state than the snapshot has, under rules %d", s.Rules())
			}
		case "stats":
			if got, want := s.Stats(), restored(t, decode(rest), base.DefaultLimits()).Stats(); got != want {
				fail("the commands have left %+v, and the snapshot has %+v", got, want)
			}
		default:
			c := &controlpb.Command{}
			if err := proto.Unmarshal(decode(first), c); err != nil {
				fail("%v", err)
			}
			r := s.Apply(c)
			got := goldenResult(r)
			if strings.Contains(rest, " | ") {
				got += " | " + goldenDetails(t, r)
			}
			if got != rest {
				fail("under rules %d, %.2000v is answered\n%s\nand was answered\n%s", s.Rules(), c, got, rest)
			}
			rules = max(rules, s.Rules())
		}
	}
	if n < 500 {
		fail("the log is too short")
	}
	if run != "" && states < n/100 {
		fail("the log has only %d states to compare", states)
	}
	return rules
}

func goldenHash(t *testing.T, s *State) string {
	t.Helper()
	sum := sha256.Sum256(snapshotOf(t, s))
	return hex.EncodeToString(sum[:8])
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

// goldenDetails has the parts of a result that the oldest logs lack. It leaves out Reason, whose words may change.
func goldenDetails(t *testing.T, r Result) string {
	t.Helper()
	var b strings.Builder
	fmt.Fprintf(&b, "number %d starts %v skipped %d %v", r.Number, r.LogStarts, r.Skipped.Entries, r.Skipped.Records)
	fmt.Fprintf(&b, " binding %x queues %x", goldenBytes(t, r.Binding), goldenBytes(t, r.Queues))
	for _, e := range r.Events {
		fmt.Fprintf(&b, " (%d %t %d %d %d %d %d)", e.Partition.Index, e.Removed, e.LogStart, e.HighWatermark, e.Undecided, len(e.Locations), len(e.Aborted))
	}
	return b.String()
}

func goldenBytes(t *testing.T, m proto.Message) []byte {
	t.Helper()
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return b
}
