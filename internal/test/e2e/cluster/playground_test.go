//go:build e2e

package cluster

import (
	"fmt"
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/docpage"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/faultnet"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// leftBehind gives the test a folder for temporary files, and returns a function that lists the files in it. The test must be
// isolated.
func leftBehind(t *testing.T) func() []string {
	t.Helper()
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	return func() []string {
		found, err := filepath.Glob(filepath.Join(dir, "*"))
		if err != nil {
			t.Fatal(err)
		}
		return found
	}
}

// playing is a running playground.
type playing struct {
	*process
	kafka, control string
}

// play starts a playground on a free port, and reads its addresses from its output.
func play(t *testing.T, args ...string) *playing {
	t.Helper()
	p := &playing{process: startProcess(t, append([]string{"playground", "--kafka", "127.0.0.1:0"}, args...)...)}
	told := regexp.MustCompile(`(?s)bootstrap\.servers=(\S+).*control plane +(\S+).*Ctrl-C stops it`)
	eventually.True(t, "the playground says where it is", func() bool {
		m := told.FindStringSubmatch(p.stdout.String())
		if m != nil {
			p.kafka, p.control = m[1], m[2]
		}
		return m != nil
	})
	return p
}

func (p *playing) client(options ...kgo.Opt) *kgo.Client {
	p.t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(p.kafka))...)
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(client.Close)
	return client
}

// TestAPlaygroundWithAFolderSurvivesARestart: topics, configs, records, producers and committed offsets are still there.
func TestAPlaygroundWithAFolderSurvivesARestart(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "play") // the playground creates it
	ctx := t.Context()
	all := numbered("kept", 30)
	for life := range 3 {
		p := play(t, "--dir", dir)
		if life == 0 {
			refusal(t, 1, []string{"playground", "--dir", dir, "--kafka", "127.0.0.1:0"}, "another playground", dir, "--dir")
			retention := "1234567890"
			if answer, err := kadm.NewClient(p.client()).CreateTopic(ctx, 1, -1, map[string]*string{"retention.ms": &retention}, "kept"); err != nil || answer.Err != nil {
				t.Fatalf("create: %v, %v", err, answer.Err)
			}
		}
		if err := p.client().ProduceSync(ctx, texts("kept", all[10*life:10*life+10]...)...).FirstErr(); err != nil {
			t.Fatalf("life %d: produce: %v", life, err)
		}
		reader := p.client(kgo.ConsumerGroup("maintenance"), kgo.ConsumeTopics("kept"), kgo.DisableAutoCommit(), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
		var got []*kgo.Record
		for len(got) < 10 {
			fetches := reader.PollFetches(ctx)
			if err := fetches.Err(); err != nil {
				t.Fatalf("life %d: consume: %v", life, err)
			}
			got = append(got, fetches.Records()...)
		}
		if !slices.Equal(values(got), all[10*life:10*life+10]) {
			t.Errorf("life %d: the group continues with %v", life, values(got))
		}
		if err := reader.CommitRecords(ctx, got...); err != nil {
			t.Errorf("life %d: commit: %v", life, err)
		}
		reader.Close()
		if code, out, stderr := command(t, "topic", "describe", "kept", "--control", p.control); code != 0 || !strings.Contains(out, "retention.ms=1234567890") {
			t.Errorf("life %d: describe: code %d, %s%s", life, code, out, stderr)
		}
		p.stops()
	}
}

// TestAPlaygroundWithoutAFolderLeavesNothing: the playground deletes its temporary files.
func TestAPlaygroundWithoutAFolderLeavesNothing(t *testing.T) {
	if !isolated(t) {
		return
	}
	left := leftBehind(t)
	p := play(t)
	if err := p.client(kgo.AllowAutoTopicCreation()).ProduceSync(t.Context(), texts("passing", "hello")...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"isthmus consume greetings --brokers " + p.kafka, `p.put("bootstrap.servers", "` + p.kafka, `kgo.SeedBrokers("` + p.kafka, "isthmus topic list --control " + p.control} {
		if !strings.Contains(p.stdout.String(), want) {
			t.Errorf("it does not tell %q:\n%s", want, p.stdout.String())
		}
	}
	refusal(t, 1, []string{"invite", "create", "lab", "--account", "333333333333", "--share", "default", "--control", p.control}, "isthmus playground --accounts")
	if len(left()) == 0 {
		t.Error("it keeps its data where the test does not look")
	}
	p.stops()
	if found := left(); len(found) > 0 {
		t.Errorf("it has left %v", found)
	}
	busy := freeport.Of(t)
	taken := play(t, "--http", busy)
	refusal(t, 1, []string{"playground", "--kafka", taken.kafka}, taken.kafka, "--kafka")
	taken.stops()
	if found := left(); len(found) > 0 {
		t.Errorf("one that could not start has left %v", found)
	}
}

// TestPlaygroundBehindAPublishedPort runs the playground as docs/start/playground.md runs it in a container.
// A link takes the place of Docker's proxy.
func TestPlaygroundBehindAPublishedPort(t *testing.T) {
	t.Parallel()
	line := regexp.MustCompile(`docker run -p 9092:9092 isthmus playground (.*)`).FindStringSubmatch(readPage(t, "docs/start/playground.md"))
	if line == nil {
		t.Fatal("docs/start/playground.md does not say how to run a playground in a container")
	}
	inside, published := freeport.Of(t), freeport.Of(t)
	link, err := faultnet.Open(published, inside)
	if err != nil {
		t.Fatal(err)
	}
	defer link.Close()
	_, port, _ := net.SplitHostPort(published)
	args := swap(strings.Fields(line[1]), "--kafka", inside)
	args[slices.Index(args, "--advertise")+1] += ":" + port // here the two ports can't be the same
	p := play(t, args...)
	defer p.stops()
	client := p.client(kgo.AllowAutoTopicCreation())
	if err := client.ProduceSync(t.Context(), texts("published", "hello")...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	brokers, err := kadm.NewClient(client).ListBrokers(t.Context())
	if err != nil || len(brokers) != 1 || fmt.Sprintf("%s:%d", brokers[0].Host, brokers[0].Port) != "localhost:"+port {
		t.Errorf("clients are sent to %+v, %v; want localhost:%s", brokers, err, port)
	}
}

// TestPlaygroundsGreetingWorks runs the commands that a playground prints. Its own group keeps working after others got grants.
func TestPlaygroundsGreetingWorks(t *testing.T) {
	t.Parallel()
	r := newPageReader(t, true)
	r.follow(docpage.Command{Text: "isthmus playground --groups shop,analytics,ads"})
	greeting := r.playground.output.String()
	for _, c := range docpage.Commands(strings.ReplaceAll(greeting, "\n  ", "\n    ")) {
		r.follow(c)
	}
	r.follow(docpage.Command{Text: "echo again | isthmus produce greetings"})
	r.follow(docpage.Command{Text: "isthmus consume greetings", Shown: "hello\nagain\n"})
	if r.followed < 12 || !strings.Contains(greeting, "refused: ads") {
		t.Errorf("%d commands were run of\n%s", r.followed, greeting)
	}
}

// TestAPlaygroundShowsASwitch runs the commands that it prints, as far as the first switch.
func TestAPlaygroundShowsASwitch(t *testing.T) {
	t.Parallel()
	p, d := play(t, "--standby"), newDesk(t)
	commands := regexp.MustCompile(`(?m)^  (?:echo hello \| )?isthmus (.*)`).FindAllStringSubmatch(p.stdout.String(), -1)
	d.types("hello\n", commands[0][1], 0)
	d.runs(commands[2][1], "nothing")
	d.runs(commands[3][1], "hello")
}
