//go:build e2e

package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// tally is an engine's result for one user.
type tally struct {
	Window string `json:"w"`
	User   string `json:"u"`
	Count  int    `json:"c"`
	Sum    int    `json:"s"`
}

// TestFlinkSQL runs a SQL job that reads the fetch-only group from the earliest offset, counts in windows of event
// time, and writes through the produce-only group. Each window's count and sum must match the sent records. The job
// has a zone in its client ids, and must use only agents there.
func TestFlinkSQL(t *testing.T) {
	t.Parallel()
	flink := openDriver(t, "flink")
	c := startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket"))
	far := append(slices.Clone(c.prod), c.analytics...)
	c.prod = append(c.prod, c.startAgent("prod", "produce", "--zone", "near"))
	c.analytics = append(c.analytics, c.startAgent("analytics", "fetch", "--zone", "near"))
	allKnown(t, c.prod)
	allKnown(t, c.analytics)
	c.isthmus("topic", "create", "events", "--partitions", "4")
	c.isthmus("topic", "create", "counts", "--partitions", "1")

	const records, users = 2000, 5
	began := time.Now().Truncate(time.Second).Add(-10 * time.Second)
	want := make(map[string]tally)
	var sent []*kgo.Record
	for i := range records {
		at, user := began.Add(time.Duration(i)*2500*time.Microsecond), fmt.Sprintf("p%d", i%users)
		sent = append(sent, &kgo.Record{Topic: "events", Timestamp: at, Value: fmt.Appendf(nil, `{"u":%q,"n":%d}`, user, i)})
		window := at.UTC().Format(time.DateTime)
		old := want[window+user]
		want[window+user] = tally{window, user, old.Count + 1, old.Sum + i}
	}
	write(t, c.prod, sent...)

	before := dataRequests(t, far)
	flink.job(t, "WindowCount", brokers(c.analytics), brokers(c.prod), "near").ends()
	if n := dataRequests(t, far) - before; n != 0 {
		t.Errorf("Flink sent %v Produce and Fetch requests to agents of another zone", n)
	}

	got := make(map[string]tally)
	for _, record := range readAll(t, c.analytics, "counts") {
		var one tally
		if err := json.Unmarshal(record.Value, &one); err != nil {
			t.Fatalf("Flink wrote %q: %v", record.Value, err)
		}
		if before, twice := got[one.Window+one.User]; twice {
			t.Errorf("Flink wrote %+v and %+v", before, one)
		}
		got[one.Window+one.User] = one
	}
	if !maps.Equal(got, want) {
		t.Errorf("Flink counted %v\nwant %v", got, want)
	}
	record(t, "Apache Flink", flink.version, "SQL: windows over the fetch-only group, results to the produce-only one", works)
	record(t, "Apache Flink", flink.version, "SQL: zone= in the client ids keeps to the agents of a zone", works)
}

// dataRequests counts the agents' requests for records.
func dataRequests(t *testing.T, agents []*agent) (n float64) {
	t.Helper()
	for _, a := range agents {
		requests := requestsOf(t, a)
		n += requests["Produce"] + requests["Fetch"]
	}
	return n
}

// allKnown waits until each agent lists all agents in Metadata.
func allKnown(t *testing.T, agents []*agent) {
	t.Helper()
	for _, a := range agents {
		client := newClient(t, []*agent{a})
		eventually.Succeeds(t, a.kafka+" knows its group", func() error {
			members, err := kadm.NewClient(client).ListBrokers(t.Context())
			if err == nil && len(members) != len(agents) {
				err = fmt.Errorf("it tells of %d members of %d", len(members), len(agents))
			}
			return err
		})
	}
}

// TestFlinkResumes kills a job with state while records arrive, and restarts it from its newest checkpoint. Every
// count must continue without a gap, and only results after that checkpoint may be written again. After a stop with a
// savepoint, nothing may be written twice.
func TestFlinkResumes(t *testing.T) {
	flink := openDriver(t, "flink")
	c := startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket"))
	c.isthmus("topic", "create", "clicks", "--partitions", "4")
	c.isthmus("topic", "create", "totals", "--partitions", "1")
	state := t.TempDir()
	run := func(from ...string) *process {
		return flink.job(t, append([]string{"RunningCount", brokers(c.analytics), brokers(c.prod), "AT_LEAST_ONCE", "file://" + state}, from...)...)
	}
	totals := func() []*kgo.Record { return readAll(t, c.analytics, "totals") }

	feeder := feed(t, c.prod, "clicks")
	job := run()
	eventually.Succeeds(t, "Flink has kept a checkpoint, and has written more since", func() error {
		if covered, written := c.committed(t, "flink-counts", "clicks"), len(totals()); covered < 200 || int64(written) < covered+50 {
			return fmt.Errorf("the checkpoint covers %d records, %d are written", covered, written)
		}
		return nil
	})
	job.Kill()
	killed := len(totals())
	checkpoint, err := newestCheckpoint(state)
	if err != nil {
		t.Fatal(err)
	}

	job = run("file://" + checkpoint)
	eventually.Succeeds(t, "Flink has gone on", func() error {
		if n := len(totals()); n < killed+200 {
			return fmt.Errorf("%d records, %d of them before the kill", n, killed)
		}
		return nil
	})
	sent := feeder.stop()
	counted(t, c, sent)
	eventually.Succeeds(t, "Flink has committed the end of what it read", func() error {
		if n := c.committed(t, "flink-counts", "clicks"); n != int64(sum(sent)) {
			return fmt.Errorf("%d of %d records", n, sum(sent))
		}
		return nil
	})
	savepoint := stopWithSavepoint(job)
	before := totals()
	again := rewinds(t, before, 1)
	if again >= killed {
		t.Errorf("Flink wrote %d records before it was killed, and %d of them again: it did not resume, it began anew", killed, again)
	}
	t.Logf("killed after %d records, resumed from %s: %d records in, %d out, %d of them again", killed, filepath.Base(checkpoint), sum(sent), len(before), again)

	feeder = feed(t, c.prod, "clicks")
	job = run(savepoint)
	eventually.Succeeds(t, "Flink has gone on from the savepoint", func() error {
		if n := len(totals()); n < len(before)+200 {
			return fmt.Errorf("%d records, %d of them before", n, len(before))
		}
		return nil
	})
	for value, n := range feeder.stop() {
		sent[value] += n
	}
	counted(t, c, sent)
	stopWithSavepoint(job)
	if after := totals(); rewinds(t, after, 1) != again {
		t.Errorf("after a savepoint Flink wrote again what it had written: %d records in, %d out, %d of them again", sum(sent), len(after), rewinds(t, after, 1))
	}
	record(t, "Apache Flink", flink.version, "DataStream: killed with -9, resumes from its newest checkpoint", works)
	record(t, "Apache Flink", flink.version, "DataStream: stopped with a savepoint, resumes without repeating", works)
	record(t, "Apache Flink", flink.version, "commits offsets at checkpoints, outside of a group", works)
}

// TestFlinkRunsOn kills processes on which a running job depends, and adds partitions to its topic. The job must
// continue, count all records, and write nothing twice.
func TestFlinkRunsOn(t *testing.T) {
	flink := openDriver(t, "flink")
	c := startPairs(t, "file://"+filepath.Join(t.TempDir(), "bucket"))
	c.isthmus("topic", "create", "clicks", "--partitions", "2")
	c.isthmus("topic", "create", "totals", "--partitions", "1")
	feeder := feed(t, c.prod, "clicks")
	job := flink.job(t, "RunningCount", brokers(c.analytics), brokers(c.prod), "AT_LEAST_ONCE", "file://"+t.TempDir())
	continuesAfter := func(after string) {
		t.Helper()
		before := len(readAll(t, c.analytics, "totals"))
		eventually.Succeeds(t, "Flink goes on after "+after, func() error {
			if n := len(readAll(t, c.analytics, "totals")); n < before+200 {
				return fmt.Errorf("%d records, %d of them before", n, before)
			}
			return nil
		})
	}
	continuesAfter("its start")
	for _, victim := range []struct {
		what string
		*process
	}{
		{"a fetch-only agent was killed", c.analytics[0].process}, {"a produce-only agent was killed", c.prod[0].process},
		{"the control plane was killed", c.control}, {"the other fetch-only agent was killed", c.analytics[1].process},
		{"the other produce-only agent was killed", c.prod[1].process},
	} {
		victim.Kill()
		victim.start()
		continuesAfter(victim.what)
	}
	sent := feeder.stop()

	c.isthmus("topic", "alter", "clicks", "--partitions", "6")
	feeder = feed(t, c.prod, "clicks")
	continuesAfter("its topic grew")
	for value, n := range feeder.stop() {
		sent[value] += n
	}
	counted(t, c, sent)
	rewinds(t, readAll(t, c.analytics, "totals"), 0)
	stopWithSavepoint(job)
	record(t, "Apache Flink", flink.version, "DataStream: runs on while agents and the control plane are killed", works)
	record(t, "Apache Flink", flink.version, "DataStream: finds partitions that are added", works)
}

// TestFlinkExactlyOnce kills a job with an exactly-once sink after a checkpoint, before the sink has committed what the
// checkpoint covers. A restarted job must commit that, and abort the transaction that was open besides. So consumers with
// read_committed get every count once, and in order.
func TestFlinkExactlyOnce(t *testing.T) {
	t.Parallel()
	flink := openDriver(t, "flink")
	c := startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket"))
	for _, naming := range []string{"INCREMENTING", "POOLING"} {
		t.Run(naming, func(t *testing.T) {
			c.isthmus("topic", "create", "clicks", "--partitions", "2")
			c.isthmus("topic", "create", "totals", "--partitions", "1")
			state := t.TempDir()
			run := func(from ...string) *process {
				return flink.job(t, append([]string{"RunningCount", brokers(c.analytics), brokers(c.prod), naming, "file://" + state}, from...)...)
			}
			commits := func(after string, from int64) int64 {
				t.Helper()
				var end int64
				eventually.Succeeds(t, "Flink commits after "+after, func() error {
					if end = stableEnd(t, c.analytics, "totals"); end < from+100 {
						return fmt.Errorf("up to offset %d, it was %d", end, from)
					}
					return nil
				})
				return end
			}

			feeder := feed(t, c.prod, "clicks")
			job := run()
			commits("its start", 0)
			die := filepath.Join(state, "die")
			appendTo(t, die, nil)
			if err := job.wait(); err == nil {
				t.Fatal("the job ended before it died")
			}
			if err := os.Remove(die); err != nil {
				t.Fatal(err)
			}
			killed := stableEnd(t, c.analytics, "totals")
			checkpoint, err := newestCheckpoint(state)
			if err != nil {
				t.Fatal(err)
			}
			job = run("file://" + checkpoint)
			commits("it was killed", killed)
			sent := feeder.stop()
			eventually.Succeeds(t, "Flink has committed the end of what it read", func() error {
				if n := c.committed(t, "flink-counts", "clicks"); n != int64(sum(sent)) {
					return fmt.Errorf("%d of %d records", n, sum(sent))
				}
				return nil
			})
			stopWithSavepoint(job)

			totals := readCommitted(t, c, "totals")
			rewinds(t, totals, 0)
			if got := lastCounts(t, totals); !maps.Equal(got, sent) {
				t.Errorf("counted %v, want %v", got, sent)
			}
			record(t, "Apache Flink", flink.version, "exactly-once sink, "+naming+": killed between a checkpoint and its commit", works)
			c.isthmus("topic", "delete", "clicks")
			c.isthmus("topic", "delete", "totals")
		})
	}
}

// TestFlinkAfterARestore stops a job between a checkpoint and its commit, and destroys the control plane's disk. The job must commit what
// it had prepared (I22).
func TestFlinkAfterARestore(t *testing.T) {
	t.Parallel()
	flink := openDriver(t, "flink")
	c := startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket"))
	c.isthmus("topic", "create", "clicks", "--partitions", "2")
	c.isthmus("topic", "create", "totals", "--partitions", "1")
	state := t.TempDir()
	args := []string{"RunningCount", brokers(c.analytics), brokers(c.prod), "INCREMENTING", "file://" + state}
	feeder := feed(t, c.prod, "clicks")
	job := flink.job(t, args...)
	eventually.True(t, "Flink commits", func() bool { return stableEnd(t, c.analytics, "totals") >= 100 })
	die, data := filepath.Join(state, "die"), filepath.Join(c.dir, "control")
	appendTo(t, die, nil)
	if err := job.wait(); err == nil {
		t.Fatal("the job ended before it died")
	}
	sent := feeder.stop()
	c.control.Kill()
	checkpoint, err := newestCheckpoint(state)
	if err := errors.Join(err, os.Remove(die), os.RemoveAll(data)); err != nil {
		t.Fatal(err)
	}
	if said := command(t, c.bin, "control", "restore", "--bucket", c.bucket, "--data-dir", data); !strings.Contains(said, "still open") {
		t.Fatalf("the restore has no open transaction:\n%s", said)
	}
	c.control.start()
	ready(t, "control plane", c.controlHTTP)
	job = flink.job(t, append(args, "file://"+checkpoint)...)
	eventually.True(t, "Flink has committed the end of what it read", func() bool { return c.committed(t, "flink-counts", "clicks") == int64(sum(sent)) })
	stopWithSavepoint(job)
	totals := readCommitted(t, c, "totals")
	rewinds(t, totals, 0)
	if got := lastCounts(t, totals); !maps.Equal(got, sent) || len(totals) != sum(sent) {
		t.Errorf("%d records count %v, want %v", len(totals), got, sent)
	}
}

// TestFlinkIsRefused runs jobs that need something that a group or isthmus doesn't support. Each must fail by itself,
// with an error that says what is wrong.
func TestFlinkIsRefused(t *testing.T) {
	flink := openDriver(t, "flink")
	c := startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket"))
	c.isthmus("topic", "create", "clicks", "--partitions", "1")
	c.isthmus("topic", "create", "totals", "--partitions", "1")
	write(t, c.prod, &kgo.Record{Topic: "clicks", Value: []byte("v")})
	for _, refusal := range []struct {
		feature         string
		source, sink    []*agent
		exception, says string
		result          string
	}{
		{"source at a group that may not fetch", c.prod, c.prod, "TopicAuthorizationException", "[clicks]", "refused: TOPIC_AUTHORIZATION_FAILED (29)"},
		{"sink at a group that may not produce", c.analytics, c.analytics, "PolicyViolationException", `agents of group "analytics" have the roles [fetch]`, "refused: POLICY_VIOLATION (44), and the job's error says why"},
	} {
		job := flink.job(t, "RunningCount", brokers(refusal.source), brokers(refusal.sink), "AT_LEAST_ONCE", "file://"+t.TempDir())
		if err := job.wait(); err == nil {
			t.Errorf("%s: the job ended as if all were well", refusal.feature)
		}
		job.logs("Caused by: org.apache.kafka.common.errors."+refusal.exception, 1)
		job.logs(refusal.says, 1)
		record(t, "Apache Flink", flink.version, refusal.feature, refusal.result)
	}
}

// counted waits until the last count of each value matches the sent records.
func counted(t *testing.T, c *cluster, sent map[string]int) {
	t.Helper()
	eventually.Succeeds(t, "Flink has counted all", func() error {
		if got := lastCounts(t, readAll(t, c.analytics, "totals")); !maps.Equal(got, sent) {
			return fmt.Errorf("counted %v, want %v", got, sent)
		}
		return nil
	})
}

// job starts a program of a Java driver.
func (d driver) job(t *testing.T, args ...string) *process {
	t.Helper()
	return start(t, []string{"JAVA_TOOL_OPTIONS=-Djava.io.tmpdir=" + t.TempDir()}, d.path, args...)
}

// stopWithSavepoint ends a RunningCount and returns the path of its savepoint.
func stopWithSavepoint(job *process) string {
	job.t.Helper()
	job.signal(syscall.SIGTERM)
	job.ends()
	for line := range strings.Lines(job.output()) {
		if place, ok := strings.CutPrefix(line, "savepoint "); ok {
			return strings.TrimSpace(place)
		}
	}
	job.t.Fatal("Flink did not say where its savepoint lies")
	return ""
}

// newestCheckpoint returns the newest complete checkpoint: one that has metadata.
func newestCheckpoint(state string) (string, error) {
	var newest string
	var at time.Time
	whole, err := filepath.Glob(filepath.Join(state, "*", "chk-*", "_metadata"))
	if err != nil {
		return "", err
	}
	for _, file := range whole {
		info, err := os.Stat(file)
		if err != nil {
			return "", err // a newer one replaced it meanwhile
		}
		if info.ModTime().After(at) {
			newest, at = filepath.Dir(file), info.ModTime()
		}
	}
	if newest == "" {
		return "", fmt.Errorf("no checkpoint under %s", state)
	}
	return newest, nil
}

// feeding writes records until it is stopped.
type feeding struct {
	quit chan struct{}
	done sync.WaitGroup
	sent map[string]int // by value; valid after done is closed
}

// feed writes 200 records a second with ten different values. It waits for the acknowledgement of each batch before
// the next.
func feed(t *testing.T, agents []*agent, topic string) *feeding {
	t.Helper()
	client := newClient(t, agents, kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	f := &feeding{quit: make(chan struct{}), sent: make(map[string]int)}
	f.done.Go(func() {
		tick := time.NewTicker(100 * time.Millisecond)
		defer tick.Stop()
		for {
			var batch []*kgo.Record
			for i := range 20 {
				batch = append(batch, &kgo.Record{Topic: topic, Value: fmt.Appendf(nil, "v%d", i%10)})
			}
			if err := client.ProduceSync(context.Background(), batch...).FirstErr(); err != nil {
				t.Errorf("feed %s: %v", topic, err)
				return
			}
			for _, record := range batch {
				f.sent[string(record.Value)]++
			}
			select {
			case <-f.quit:
				return
			case <-tick.C:
			}
		}
	})
	return f
}

func (f *feeding) stop() map[string]int {
	close(f.quit)
	f.done.Wait()
	return f.sent
}

func sum(counts map[string]int) int {
	all := 0
	for _, n := range counts {
		all += n
	}
	return all
}

// count decodes one record of RunningCount.
func count(t *testing.T, record *kgo.Record) (value string, n int) {
	t.Helper()
	if _, err := fmt.Sscanf(string(record.Value), "%s %d", &value, &n); err != nil {
		t.Fatalf("Flink wrote %q: %v", record.Value, err)
	}
	return value, n
}

func lastCounts(t *testing.T, totals []*kgo.Record) map[string]int {
	t.Helper()
	last := make(map[string]int)
	for _, record := range totals {
		value, n := count(t, record)
		last[value] = n
	}
	return last
}

// rewinds checks that every value was counted without a gap, and that its count went back at most allowed times. It
// returns how many records were written again.
func rewinds(t *testing.T, totals []*kgo.Record, allowed int) int {
	t.Helper()
	last, back, again := make(map[string]int), make(map[string]int), 0
	for _, record := range totals {
		value, n := count(t, record)
		switch {
		case n > last[value]+1:
			t.Errorf("%s was counted to %d, then %d: %d are lost", value, last[value], n, n-last[value]-1)
		case n <= last[value]:
			back[value]++
			again += last[value] - n + 1
		}
		last[value] = n
	}
	for value, times := range back {
		if times > allowed {
			t.Errorf("the count of %s went back %d times, want %d at most", value, times, allowed)
		}
	}
	return again
}
