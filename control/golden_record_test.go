package control

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/klauspost/compress/zstd"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/test/releases"
)

var record = flag.String("record", "", "store this version's golden log under this name of a release")

// TestRecordGoldenLog makes this version's golden log, and stores it if -record is given. The log has the scripts, the commands of all
// generators, and the stories. Most runs come twice: in a new cluster, and in one that begins with the rules of the release before.
func TestRecordGoldenLog(t *testing.T) {
	g := &goldenRecorder{t: t}
	g.scripts()
	var earlier []uint32
	for _, release := range releases.All() {
		if release.Rules < Rules {
			earlier = append(earlier, uint32(release.Rules))
		}
	}
	for _, rules := range slices.Compact(slices.Clone(earlier)) {
		g.random("upgrade", rules, NewState(testLimits()), nil)
	}
	for _, rules := range []uint32{slices.Max(earlier), Rules} {
		g.random("low limits", rules, NewState(lowLimits()), nil)
		for _, x := range goldenGenerators {
			g.random(x.name, rules, NewState(testLimits()), x.change)
		}
		for _, x := range goldenStories {
			b := newMirrorBedWith(t, rules)
			x.tell(b)
			b.upgrade()
			g.run(fmt.Sprintf("%s from rules %d", x.name, rules), NewState(testLimits()), b.log)
		}
	}
	g.random("pairs after a failover", Rules, withLateRecords(t), (*generator).pair)
	g.random("late records after a failover", Rules, withLateRecords(t), (*generator).late)
	replayGoldenLog(t, nil, g.text.String())
	if *record != "" && !t.Failed() {
		if err := storeGoldenLog(goldenLogPath(*record), g.text.String()); err != nil {
			t.Fatal(err)
		}
	}
}

// goldenGenerators replace some of the commands of generator.command by kinds that it makes seldom or never.
var goldenGenerators = []struct {
	name   string
	change func(*generator, *State, *controlpb.Command)
}{
	{"tasks", (*generator).jobs},
	{"transactions", (*generator).transaction},
	{"sharing", (*generator).sharing},
	{"tables", (*generator).tables},
	{"pairs", (*generator).pair},
	{"late records", (*generator).late},
	{"invitations", func(c *generator, s *State, cmd *controlpb.Command) {
		if cmd.Op = (&controlpb.Command_Invitations{Invitations: c.invitations()}); c.n(3) == 0 {
			c.access(s, cmd)
		}
	}},
	{"share groups", func(c *generator, s *State, cmd *controlpb.Command) {
		if cmd.Op = forWorkers(c.shareGroup(s)).GetOp(); c.n(20) == 0 {
			cmd.Op = configureWorkers(map[string]string{"share.auto.offset.reset": "earliest"}).GetOp()
		}
	}},
	{"schemas", func(c *generator, s *State, cmd *controlpb.Command) {
		if commit := cmd.GetCommit(); commit != nil {
			commit.Schemas = []*schemapb.Noted{{Rows: []uint32{0}, Key: c.n(3) == 0, Ids: []uint32{uint32(c.n(4)), schema.FirstID + uint32(c.n(6))}}}
		} else {
			cmd.Op = c.schemas(s)
		}
	}},
	{"access files", func(c *generator, s *State, cmd *controlpb.Command) {
		if cmd.Op = c.accessFile().GetOp(); c.n(2) == 0 {
			c.access(s, cmd)
		}
	}},
}

// lowLimits are limits that a short run reaches.
func lowLimits() base.Limits {
	l := testLimits()
	l.MaxTopics, l.MaxPartitions, l.MaxIndexEntries, l.MaxSegments, l.MaxDeadObjects = 4, 12, 120, 24, 8
	l.MaxProducers, l.MaxSessions, l.MaxGroups, l.MaxOffsets, l.MaxGrants, l.MaxAuditEvents, l.TickWork = 8, 8, 3, 8, 4, 16, 5
	return l
}

type goldenRecorder struct {
	t    *testing.T
	text strings.Builder
	seed uint64
}

// run applies commands to a state, and records what happens.
func (g *goldenRecorder) run(name string, s *State, log []*controlpb.Command) {
	fmt.Fprintf(&g.text, "start %x %s\n", snapshotOf(g.t, s), name)
	for i, c := range log {
		encoded := goldenBytes(g.t, c)
		r := s.Apply(c)
		fmt.Fprintf(&g.text, "%x %s | %s\n", encoded, goldenResult(r), goldenDetails(g.t, r))
		if i%20 == 19 || i == len(log)-1 {
			fmt.Fprintf(&g.text, "hash %s\n", goldenHash(g.t, s))
		}
	}
	fmt.Fprintf(&g.text, "state %x\n", snapshotOf(g.t, s))
}

func (g *goldenRecorder) scripts() {
	datadriven.Walk(g.t, "testdata/state", func(t *testing.T, path string) {
		w := newScript(testLimits())
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			w.t = t
			return w.run(t, d)
		})
		s := NewState(w.limits)
		if w.begun != nil {
			s = restored(t, w.begun, w.limits)
		}
		g.run(path, s, w.log)
	})
}

// random records a run that begins under the given rules. This version's rules take effect for its last third.
func (g *goldenRecorder) random(name string, rules uint32, begin *State, change func(*generator, *State, *controlpb.Command)) {
	const length, upgrade = 600, 400
	g.seed++
	name = fmt.Sprintf("%s from rules %d", name, rules)
	s, c := restored(g.t, snapshotOf(g.t, begin), begin.Limits()), newGenerator(g.seed)
	var log []*controlpb.Command
	for len(log) < length {
		cmd := c.command(s)
		switch n := len(log); {
		case n == 0 || n == upgrade:
			cmd.Op = &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: s.Term() + 1}}
		case n == 1:
			cmd.Op = &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: "default"}}}
		case change != nil && n > 50 && c.n(5) < 2:
			change(c, s, cmd)
		}
		if e := cmd.GetElect(); e != nil { // the generator also chooses rules that were never released
			if e.Rules = rules; len(log) >= upgrade {
				e.Rules = Rules
			}
		}
		if cmd.GetOp() != nil {
			log = append(log, proto.CloneOf(cmd))
			s.Apply(cmd)
		}
	}
	g.run(name, begin, log)
}

// storeGoldenLog refuses to replace a file: only the release itself can say what it has answered.
func storeGoldenLog(path, log string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	w, err := zstd.NewWriter(f, zstd.WithEncoderLevel(zstd.SpeedBestCompression))
	if err == nil {
		_, err = io.WriteString(w, log)
		err = errors.Join(err, w.Close())
	}
	return errors.Join(err, f.Close())
}
