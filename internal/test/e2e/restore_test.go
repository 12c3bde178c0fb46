//go:build e2e

package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/docpage"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// runbook is a section of a page below docs/operate, whose commands a test runs as they are written.
type runbook struct {
	t      *testing.T
	blocks []string
	env    []string
	path   string // folder with isthmus and aws
}

var shellBlock = regexp.MustCompile("(?ms)^ *```sh\n(.*?)^ *```$")

// newRunbook reads a section. The settings replace its first block.
func newRunbook(t *testing.T, page, heading, settings string, env ...string) *runbook {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", "operate", page))
	if err != nil {
		t.Fatal(err)
	}
	r := &runbook{t: t, env: env, path: t.TempDir()}
	for _, m := range shellBlock.FindAllStringSubmatch(docpage.Section(string(text), heading), -1) {
		if strings.Contains(settings, "KEY= ") { // the page says to give the flag only if the cluster has a key
			m[1] = strings.ReplaceAll(m[1], ` --secrets-key "$KEY"`, "")
		}
		r.blocks = append(r.blocks, m[1])
	}
	if len(r.blocks) < 3 {
		t.Fatalf("%s of %s has %d blocks of commands", heading, page, len(r.blocks))
	}
	r.blocks[0] = settings
	r.program("isthmus", need(t, "ISTHMUS_BIN"))
	return r
}

func (r *runbook) program(name, path string) {
	r.t.Helper()
	if err := os.Symlink(path, filepath.Join(r.path, name)); err != nil {
		r.t.Fatal(err)
	}
}

// run runs some of the blocks, with the settings before them. A program that they leave in the background ends with the test.
func (r *runbook) run(first, last int) string {
	r.t.Helper()
	script := r.blocks[0] + strings.Join(r.blocks[first:last+1], "") + "\necho background ${!:-}\n"
	out, err := os.Create(filepath.Join(r.t.TempDir(), "output"))
	if err != nil {
		r.t.Fatal(err)
	}
	defer out.Close()
	cmd := exec.Command("bash", "-euo", "pipefail", "-c", script)
	cmd.Env = append(append(os.Environ(), "PATH="+r.path+":"+os.Getenv("PATH")), r.env...)
	cmd.Stdout, cmd.Stderr = out, out
	err = cmd.Run()
	said, _ := os.ReadFile(out.Name())
	if err != nil {
		r.t.Fatalf("%v\n%s\n%s", err, script, said)
	}
	if _, pid, found := strings.Cut(string(said), "background "); found && strings.TrimSpace(pid) != "" {
		number, err := strconv.Atoi(strings.Fields(pid)[0])
		if err != nil {
			r.t.Fatal(err)
		}
		r.t.Cleanup(func() { _ = syscall.Kill(number, syscall.SIGKILL) }) // it may have ended
	}
	return string(said)
}

// ack is a record that a producer knows to be stored.
type ack struct {
	partition int32
	offset    int64
	value     string
	at        time.Time
}

// produceUntil writes records with idempotent producers until stop is closed, and returns those that were acknowledged.
func produceUntil(t *testing.T, c *cluster, topic string, stop chan struct{}) func() []ack {
	t.Helper()
	var mu sync.Mutex
	var acks []ack
	var running sync.WaitGroup
	for i := range 2 {
		client := newClient(t, c.prod, kgo.DefaultProduceTopic(topic), kgo.ProducerLinger(5*time.Millisecond), kgo.MaxBufferedRecords(1000))
		running.Go(func() {
			for n := 0; ; n++ {
				select {
				case <-stop:
					ctx, cancel := context.WithTimeout(context.Background(), timeout)
					defer cancel()
					if err := client.Flush(ctx); err != nil {
						t.Errorf("records are still without an answer: %v", err)
					}
					return
				case <-time.After(2 * time.Millisecond):
				}
				value := fmt.Sprintf("producer %d, record %d", i, n)
				client.Produce(context.Background(), kgo.StringRecord(value), func(r *kgo.Record, err error) {
					if err == nil {
						mu.Lock()
						acks = append(acks, ack{r.Partition, r.Offset, value, time.Now()})
						mu.Unlock()
					}
				})
			}
		})
	}
	return func() []ack { running.Wait(); return acks }
}

// TestRestoreUnderLoad deletes the data directory of the control plane under load, and follows the runbook. Every acknowledged record must
// be at its offset, an open transaction must commit, and consumer groups and grants must be there (I22).
func TestRestoreUnderLoad(t *testing.T) {
	c := startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket"))
	c.isthmus("topic", "create", "events", "--partitions", "6")
	c.isthmus("grant", "create", "--group", "prod", "--access", "produce")
	c.isthmus("grant", "create", "--group", "analytics", "--access", "fetch")
	c.isthmus("grant", "create", "--group", "later", "--access", "fetch", "--share", "default")
	stop := make(chan struct{})
	produced := produceUntil(t, c, "events", stop)
	reader := newClient(t, c.analytics, kgo.ConsumerGroup("readers"), kgo.ConsumeTopics("events"), kgo.AutoCommitInterval(500*time.Millisecond), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	reading, endReading := context.WithCancel(t.Context())
	var readers sync.WaitGroup
	readers.Go(func() {
		for reading.Err() == nil {
			reader.PollFetches(reading)
		}
	})
	admin := kadm.NewClient(newClient(t, c.analytics))
	committed := func() (total int64) {
		offsets, err := admin.FetchOffsets(t.Context(), "readers")
		if err != nil {
			return -1
		}
		offsets.Each(func(o kadm.OffsetResponse) { total += o.At })
		return total
	}
	eventually.True(t, "the group has committed offsets", func() bool { return committed() > 1000 })
	before := committed()
	c.isthmus("topic", "create", "ledger", "--partitions", "1")
	prepared := newClient(t, c.prod, kgo.TransactionalID("prepared"), kgo.TransactionTimeout(15*time.Second)) // shorter than a restore
	if err := errors.Join(prepared.BeginTransaction(), prepared.ProduceSync(t.Context(), &kgo.Record{Topic: "ledger"}).FirstErr()); err != nil {
		t.Fatal(err)
	}

	c.control.Kill()
	if err := os.RemoveAll(filepath.Join(c.dir, "control")); err != nil {
		t.Fatal(err)
	}
	said := newRunbook(t, "recovery.md", "Lost control plane", fmt.Sprintf("export KEY= BUCKET='%s' DATA='%s' CONTROL=%s\n", c.bucket, filepath.Join(c.dir, "restored", "control"), c.address)).run(1, 3)
	t.Log(said)
	restored := time.Now()
	if err := prepared.EndTransaction(t.Context(), kgo.TryCommit); err != nil {
		t.Errorf("commit the open transaction: %v", err)
	} else if got := readCommitted(t, c, "ledger"); len(got) != 1 {
		t.Errorf("the transaction has %d records", len(got))
	}
	time.Sleep(3 * time.Second) // more load
	close(stop)
	acks := produced()
	endReading()
	readers.Wait()
	reader.Close() // while there is a control plane to leave the group at

	stored, values := map[string]string{}, map[string]bool{}
	for _, r := range readAll(t, c.analytics, "events") {
		if values[string(r.Value)] {
			t.Fatalf("%q is there twice", r.Value)
		}
		stored[fmt.Sprintf("%d/%d", r.Partition, r.Offset)], values[string(r.Value)] = string(r.Value), true
	}
	early, late := 0, 0
	for _, a := range acks {
		if stored[fmt.Sprintf("%d/%d", a.partition, a.offset)] != a.value {
			t.Fatalf("%q was acknowledged at %d/%d, and is not there", a.value, a.partition, a.offset)
		}
		if a.at.After(restored) {
			late++
		} else {
			early++
		}
	}
	t.Logf("%d records were acknowledged before the restore, and %d after it", early, late)
	if early < 1000 || late < 100 {
		t.Error("there was too little load to say anything")
	}
	if now := committed(); now < before {
		t.Errorf("the group's offsets were %d and are %d", before, now)
	}
	c.isEncrypted("default")
	if grants := c.isthmus("grant", "list"); !strings.Contains(grants, "later-fetch-default") {
		t.Errorf("the grant is gone:\n%s", grants)
	}
}

// TestMoveToAnotherRegion follows the runbook with two prefixes of a bucket.
func TestMoveToAnotherRegion(t *testing.T) {
	t.Parallel()
	bucket := cephBucket(t)
	url, query, _ := strings.Cut(bucket, "?")
	c := startPairs(t, url+"-eu?"+query, cephEnv(t)...)
	c.isthmus("topic", "create", "events", "--partitions", "2")
	var records []*kgo.Record
	for i := range 500 {
		records = append(records, &kgo.Record{Topic: "events", Value: fmt.Appendf(nil, "record %d", i)})
	}
	write(t, c.prod, records...)
	lost := []*process{c.control, c.prod[0].process, c.prod[1].process, c.analytics[0].process, c.analytics[1].process}
	for _, p := range lost {
		p.signal(syscall.SIGTERM) // together, so that no agent drains
	}
	for _, p := range lost {
		_ = p.Wait() // its exit code doesn't matter
	}
	c.address = freeport.Of(t)
	page := newRunbook(t, "recovery.md", "Another region", fmt.Sprintf("export KEY= OLD='%[1]s-eu' NEW='%[1]s-us' BUCKET='%[1]s-us?%[2]s' DATA='%[3]s' CONTROL=%[4]s\n",
		url, query, filepath.Join(c.dir, "us", "control"), c.address), append(cephEnv(t), "AWS_ENDPOINT_URL="+need(t, "ISTHMUS_E2E_S3"))...)
	page.program("aws", openDriver(t, "aws").path)
	said := page.run(1, 3)
	t.Log(said)
	if !strings.Contains(said, "analytics, prod") {
		t.Error("a copy of the bucket has suspended nobody")
	}
	c.isthmus("control", "resume", "analytics", "--yes")
	c.analytics = []*agent{c.startAgent("analytics", "fetch")}
	ready(t, "agent", c.analytics[0].http)
	if got := readAll(t, c.analytics, "events"); len(got) != len(records) {
		t.Errorf("%d of %d records are there", len(got), len(records))
	}
	c.isEncrypted("default")
}

// TestRestoreABackup follows the runbook. Objects that were deleted since the backup must not stop consumers.
func TestRestoreABackup(t *testing.T) {
	t.Parallel()
	bucket := filepath.Join(t.TempDir(), "bucket")
	c := startCluster(t, "file://"+bucket)
	c.isthmus("topic", "create", "events", "--partitions", "1")
	for i := range 3 {
		write(t, c.prod, &kgo.Record{Topic: "events", Value: fmt.Appendf(nil, "old %d", i)})
	}
	page := newRunbook(t, "recovery.md", "Backups", fmt.Sprintf("export KEY= BUCKET='%s' DATA='%s' CONTROL=%s FILE='%s'\n",
		c.bucket, filepath.Join(c.dir, "back", "control"), c.address, filepath.Join(c.dir, "control.backup")))
	page.run(1, 1)
	write(t, c.prod, &kgo.Record{Topic: "events", Value: []byte("new")})
	c.isthmus("topic", "create", "later")
	var objects []string
	if err := filepath.WalkDir(filepath.Join(bucket, "isthmus", "data"), func(path string, d os.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() && !strings.HasPrefix(d.Name(), ".") {
			objects = append(objects, path)
		}
		return err
	}); err != nil || len(objects) < 4 {
		t.Fatal(objects, err)
	}
	c.control.Kill()
	for _, path := range objects {
		if strings.Contains(filepath.Base(path), "-2-") { // the second segment, as retention would have deleted it
			if err := os.Remove(path); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := os.RemoveAll(filepath.Join(bucket, "isthmus", "meta", "1", "journal")); err != nil {
		t.Fatal(err)
	}
	t.Log(page.run(2, 3))
	c.isthmus("control", "resume", "analytics", "--yes")
	var topics []struct{ Name string }
	if err := json.Unmarshal([]byte(c.isthmus("topic", "list", "-o", "json")), &topics); err != nil || len(topics) != 1 {
		t.Errorf("topics after going back: %v, %v", topics, err)
	}
	client := newClient(t, c.analytics, kgo.ConsumeTopics("events"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	var got []string
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	for len(got) < 2 && ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { got = append(got, fmt.Sprintf("%d %s", r.Offset, r.Value)) })
	}
	if want := "[0 old 0 2 old 2]"; fmt.Sprint(got) != want {
		t.Errorf("read %v, want %s", got, want)
	}
	c.isEncrypted("default")
}
