package main

import (
	"bufio"
	"encoding/json"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/demo"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// leftBehind gives the test a folder for temporary files, and returns a function that lists the files in it. The test can't run
// in parallel.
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
		reader := p.client(kgo.ConsumerGroup("keepers"), kgo.ConsumeTopics("kept"), kgo.DisableAutoCommit(), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
		var got []*kgo.Record
		for len(got) < 10 {
			fetches := reader.PollFetches(ctx)
			if err := fetches.Err(); err != nil {
				t.Fatalf("life %d: consume: %v", life, err)
			}
			got = append(got, fetches.Records()...)
		}
		if !slices.Equal(values(got), all[10*life:10*life+10]) {
			t.Errorf("life %d: the group goes on with %v", life, values(got))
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
	left := leftBehind(t)
	p := play(t)
	if err := p.client(kgo.AllowAutoTopicCreation()).ProduceSync(t.Context(), texts("passing", "hello")...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"isthmus consume greetings --brokers " + p.kafka, `p.put("bootstrap.servers", "` + p.kafka, `kgo.SeedBrokers("` + p.kafka, "isthmus topic list"} {
		if !strings.Contains(p.stdout.String(), want) {
			t.Errorf("it does not tell %q:\n%s", want, p.stdout.String())
		}
	}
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

// TestBenchmarksMeasureAndCheck runs all benchmarks.
func TestBenchmarksMeasureAndCheck(t *testing.T) {
	t.Parallel()
	l := startTestCluster(t)
	prod, analytics := l.bootstrap("prod"), l.bootstrap("analytics")
	common := []string{"--topic", "bench", "--partitions", "4", "--output", "json"}
	load := []string{"--for", "2s", "--warmup", "0s", "--record-size", "200B", "--rate", "2000", "--compression", "lz4", "--clients", "2"}
	for _, q := range []struct {
		args   []string
		fields []string
	}{
		{slices.Concat([]string{"produce", "--brokers", prod}, load), []string{"produced_records", "produced_records_per_second", "produced_mb_per_second", "acked"}},
		{[]string{"fetch", "--brokers", analytics, "--for", "90s"}, []string{"consumed_records", "consumed_records_per_second", "consumed_mb_per_second"}},
		{slices.Concat([]string{"e2e", "--brokers", prod, "--consume-brokers", analytics}, load), []string{"produced_records", "consumed_records", "acked"}},
		{slices.Concat([]string{"e2e", "--brokers", prod, "--consume-brokers", analytics, "--idempotent=false"}, load), []string{"acked"}},
	} {
		code, stdout, stderr := command(t, append(append([]string{"bench"}, q.args...), common...)...)
		var result map[string]any
		if err := json.Unmarshal([]byte(stdout), &result); err != nil || code != 0 {
			t.Fatalf("bench %v: code %d, %v\n%s%s", q.args, code, err, stdout, stderr)
		}
		for _, field := range q.fields {
			if n, ok := result[field].(float64); !ok || n <= 0 {
				t.Errorf("bench %s: %s is %v, want more than 0", q.args[0], field, result[field])
			}
		}
		for _, field := range []string{"errors", "lost", "duplicated", "reordered"} {
			if n, ok := result[field].(float64); !ok || n != 0 {
				t.Errorf("bench %s: %s is %v, want 0", q.args[0], field, result[field])
			}
		}
		for _, field := range []string{"produce_ms", "e2e_ms"} {
			if p, ok := result[field].(map[string]any); !ok || len(p) < 4 {
				t.Errorf("bench %s: %s holds no percentiles: %v", q.args[0], field, result[field])
			}
		}
		if q.args[0] != "fetch" && !strings.Contains(stderr, "produced") { // fetch only reads existing records
			t.Errorf("bench %s shows no progress", q.args[0])
		}
	}
	l.create("narrow", 2)
	refusal(t, 1, []string{"bench", "produce", "--brokers", prod, "--topic", "narrow"}, "topic narrow", "add --partitions 2")
	if code, stdout, _ := command(t, append([]string{"bench", "produce", "--brokers", prod}, "--for", "300ms", "--warmup", "0s", "--rate", "100", "--topic", "bench-table")...); code != 0 || !strings.Contains(stdout, "p99.9") {
		t.Errorf("the table: code %d\n%s", code, stdout)
	}
	refusal(t, 1, []string{"bench", "fetch", "--brokers", analytics, "--topic", "never-filled"}, "never-filled", "run the produce benchmark first")
	refusal(t, 1, []string{"bench", "fetch", "--brokers", analytics, "--for", "1s"}, "agents that produce", "--keep-topic")
}

// thiefTries is the number of attempts in one round of the demo's thief.
const thiefTries = 16

// TestTheDemoIsSoundAndLeavesNothing runs the demo, uses all buttons of its page, and checks its result.
func TestTheDemoIsSoundAndLeavesNothing(t *testing.T) {
	left := leftBehind(t)
	page := freeport.Of(t)
	d := startProcess(t, "demo", "--open=false", "--output", "json", "--http", page)
	eventually.True(t, "the page is served", func() bool {
		status, body := get(page, "/")
		return status == http.StatusOK && strings.Contains(body, "EventSource")
	})
	moving := demoEvents(t, page)
	eventually.True(t, "events flow from one account to the other", func() bool { s := moving(); return s.Produced > 100 && s.Consumed > 100 && s.Puts > 0 && s.Gets > 0 })
	order := func(what string) int {
		response, err := http.Post("http://"+page+"/agents/prod-1/"+what, "", nil)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		return response.StatusCode
	}
	if got := order("kill"); got != http.StatusNoContent {
		t.Errorf("kill: status %d", got)
	}
	if got := order("kill"); got != http.StatusConflict {
		t.Errorf("kill it again: status %d, want 409", got)
	}
	up := func() bool {
		return slices.ContainsFunc(moving().Agents, func(a demo.AgentState) bool { return a.Name == "prod-1" && a.Up })
	}
	eventually.True(t, "the page shows that the agent is killed", func() bool { return !up() })
	if got := order("return"); got != http.StatusNoContent {
		t.Errorf("return: status %d", got)
	}
	eventually.True(t, "the page shows that the agent runs", up)
	open := func(what string) int {
		response, err := http.Post("http://"+page+"/analytics/"+what, "", nil)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		return response.StatusCode
	}
	if got := open("revoke"); got != http.StatusNoContent {
		t.Errorf("revoke: status %d", got)
	}
	eventually.True(t, "the page shows that access is revoked", func() bool { return moving().Revoked })
	if got := open("revoke"); got != http.StatusConflict {
		t.Errorf("revoke it again: status %d, want 409", got)
	}
	eventually.True(t, "production goes on, and analytics stalls", func() bool { s := moving(); return s.Lag > 100 && s.ConsumeRate == 0 && s.ProduceRate > 0 })
	if got := open("restore"); got != http.StatusNoContent {
		t.Errorf("restore: status %d", got)
	}
	eventually.True(t, "the page shows that access is restored", func() bool { return !moving().Revoked })
	eventually.True(t, "the thief has tried everything", func() bool { return moving().Thief.Attempts >= thiefTries })
	revokedAt := moving().Produced
	eventually.True(t, "analytics has read what waited, and the page has followed an event to it", func() bool {
		s := moving()
		return s.Consumed > revokedAt && s.Topic == "game-events" && s.Followed.Text != "" && s.Followed.Stored > 0 && s.Followed.Read > 0
	})
	// An interrupt doesn't wait for a consumer without access, and what it hasn't read is not lost.
	if got := open("revoke"); got != http.StatusNoContent {
		t.Errorf("revoke: status %d", got)
	}
	eventually.True(t, "analytics stalls again", func() bool { s := moving(); return s.Lag > 100 && s.ConsumeRate == 0 })
	d.stops()
	if !strings.Contains(d.stderr.String(), "stopping") {
		t.Errorf("it does not say that it stops:\n%s", d.stderr.String())
	}
	checkDemoResult(t, d.stdout.String())
	if found := left(); len(found) > 0 {
		t.Errorf("it has left %v", found)
	}
}

// demoEvents returns a function that reads the next numbers from the page.
func demoEvents(t *testing.T, page string) func() demo.Snapshot {
	t.Helper()
	response, err := http.Get("http://" + page + "/events")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { response.Body.Close() })
	lines := bufio.NewScanner(response.Body)
	return func() (s demo.Snapshot) {
		for lines.Scan() {
			data, found := strings.CutPrefix(lines.Text(), "data: ")
			if !found {
				continue
			}
			if err := json.Unmarshal([]byte(data), &s); err != nil {
				t.Fatalf("an event does not read: %v: %s", err, data)
			}
			return s
		}
		t.Fatalf("the stream has ended: %v", lines.Err())
		return s
	}
}

func checkDemoResult(t *testing.T, stdout string) {
	t.Helper()
	var printed map[string]any
	if err := json.Unmarshal([]byte(stdout), &printed); err != nil {
		t.Fatalf("standard output is no object: %v\n%s", err, stdout)
	}
	result := map[string]float64{}
	for name, value := range printed {
		if n, ok := value.(float64); ok {
			result[name] = n
		}
	}
	var walls demo.Result
	if err := json.Unmarshal([]byte(stdout), &walls); err != nil {
		t.Fatal(err)
	}
	if thief := walls.Thief; thief.Attempts < thiefTries || thief.Denied != thief.Attempts {
		t.Errorf("of %d attempts of the thief %d were denied", thief.Attempts, thief.Denied)
	}
	if walls.Revocation.Count != 2 {
		t.Errorf("revoked %d times, want twice", walls.Revocation.Count)
	}
	for _, field := range []string{"lost", "duplicated", "reordered"} {
		if n, known := result[field]; !known || n != 0 {
			t.Errorf("%s is %v, want 0", field, n)
		}
	}
	for _, field := range []string{"produced", "consumed", "produce_p50_ms", "produce_p99_ms", "e2e_p50_ms", "e2e_p99_ms", "puts", "gets"} {
		if result[field] <= 0 {
			t.Errorf("%s is %v, want more than 0", field, result[field])
		}
	}
	if result["unread"] == 0 || result["produced"] != result["consumed"]+result["unread"] {
		t.Errorf("%v events were produced, %v consumed and %v unread", result["produced"], result["consumed"], result["unread"])
	}
}
