//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/smithy-go"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/objstore/s3store"
	"github.com/isthmusdata/isthmus/internal/objstore/storetest"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// TestStores examines the stores that scripts/stores.sh has started, and compares the results with the table in docs/evidence/stores.md. With
// ISTHMUS_STORES=write (make stores), it also writes the table.
func TestStores(t *testing.T) {
	list, err := os.ReadFile(startedStores(t))
	if err != nil {
		t.Fatal(err)
	}
	var titles []string
	rows := map[string]storeRow{}
	var mu sync.Mutex
	t.Run("each", func(t *testing.T) { // ends when the parallel tests in it have ended
		for line := range strings.Lines(string(list)) {
			title, at, _ := strings.Cut(strings.TrimSpace(line), "\t")
			titles = append(titles, title)
			t.Run(title, func(t *testing.T) {
				t.Parallel()
				row := examineStore(t, at)
				mu.Lock()
				defer mu.Unlock()
				rows[title] = row
			})
		}
	})
	if len(titles) == 0 {
		t.Fatal("no store was started")
	}
	if t.Failed() {
		return
	}
	var table strings.Builder
	for _, title := range titles {
		table.WriteString(rows[title].line(title))
	}
	t.Logf("\n%s%s", storesHead(), table.String())
	checkStores(t, table.String())
}

// startedStores returns the name of the file with the stores to examine. If scripts/stores.sh has started none, it starts one that is
// small and quick.
func startedStores(t *testing.T) string {
	t.Helper()
	if list := os.Getenv("ISTHMUS_E2E_STORES"); list != "" {
		return list
	}
	run := func(args ...string) string {
		cmd := exec.Command("../../../scripts/stores.sh", args...)
		cmd.Stderr = os.Stderr
		out, err := cmd.Output()
		if err != nil {
			t.Errorf("scripts/stores.sh %s: %v", strings.Join(args, " "), err)
		}
		return strings.TrimSpace(string(out))
	}
	t.Cleanup(func() { run("down") })
	t.Setenv("AWS_ACCESS_KEY_ID", "isthmuse2e") // those of scripts/stores.sh
	t.Setenv("AWS_SECRET_ACCESS_KEY", "isthmus-e2e-secret")
	return filepath.Join(filepath.Dir(run("up", "versitygw")), "list")
}

// storeRow has the cells of a store by column.
type storeRow map[string]string

// The columns of the table, and the tests of package storetest that decide about them. The tests that belong to no column are in the last.
var storeColumns = []struct {
	name  string
	tests []string
}{
	{"second PUT refused", []string{"once"}},
	{"one of 16 PUTs wins", []string{"race", "together"}},
	{"both with versioning", nil},
	{"ranges", []string{"range"}},
	{"lists complete", []string{"pages", "folder pages"}},
	{"lists in order", []string{"list"}},
	{"uploads in parts never replace", []string{"multipart", "multipart taken", "multipart aborted"}},
	{"wrong checksum refused", []string{storetest.Checksum}},
	{"records written, compacted, read", nil},
	{"restore", nil},
	{"other tests", nil},
}

const (
	columnOnce, columnRace, columnVersions, columnParts = 0, 1, 2, 6
	columnCompacted, columnRestored, columnOthers       = 8, 9, 10
)

func (r storeRow) set(column int, cell string) { r[storeColumns[column].name] = cell }
func (r storeRow) get(column int) string       { return r[storeColumns[column].name] }

func (r storeRow) line(title string) string {
	line := "| " + title
	for _, column := range storeColumns {
		line += " | " + r[column.name]
	}
	return line + " |\n"
}

func storesHead() string {
	head, rule := "| store", "| ---"
	for _, column := range storeColumns {
		head, rule = head+" | "+column.name, rule+" | ---"
	}
	return head + " |\n" + rule + " |\n"
}

func yesNo(ok bool) string {
	if ok {
		return "yes"
	}
	return "no"
}

// examineStore returns the row of a store. at is the URL of a bucket.
func examineStore(t *testing.T, at string) storeRow {
	bucket, err := url.Parse(at)
	if err != nil {
		t.Fatal(err)
	}
	bucket.Path += fmt.Sprint("/run-", time.Now().UnixNano())
	row := storeRow{}
	makeBucket(t, bucket, false)
	var advice chan []byte
	if bucket.Scheme == "s3" {
		advice = make(chan []byte, 1)
		go func() { advice <- askDoctor(t.Context(), os.Getenv("ISTHMUS_BIN"), bucket.String()) }() // it waits half a minute for policies
	}
	failed := storetest.Examine(t.Context(), opener(t, bucket))
	for _, name := range sortedKeys(failed) {
		t.Logf("%s: %v", name, shortened(failed[name]))
	}
	for i, column := range storeColumns {
		ok := true
		for _, test := range column.tests {
			ok = ok && failed[test] == nil
		}
		if len(column.tests) > 0 {
			row.set(i, yesNo(ok))
			for _, test := range column.tests {
				delete(failed, test)
			}
		}
	}
	row.set(columnOthers, "yes")
	if len(failed) > 0 {
		row.set(columnOthers, "not: "+strings.Join(sortedKeys(failed), ", "))
	}
	row.set(columnVersions, versions(t, *bucket))
	if row.get(columnParts) == "yes" && bucket.Scheme != "file" {
		row.set(columnParts, overtaken(t, bucket))
	}
	fit := row.get(columnOnce) == "yes" && row.get(columnRace) == "yes"
	if advice != nil {
		compareDoctor(t, <-advice, row)
	}
	if !fit {
		refusedByControl(t, bucket.String())
		row.set(columnCompacted, "refused")
		row.set(columnRestored, "refused")
		return row
	}
	c, read := compactAndRead(t, bucket.String())
	row.set(columnCompacted, "yes")
	restoreAndRead(t, c, read)
	row.set(columnRestored, "yes")
	return row
}

// opener returns a function that opens a new prefix of a bucket each time.
func opener(t *testing.T, bucket *url.URL) func() (objstore.Store, error) {
	number := 0
	return func() (objstore.Store, error) {
		number++
		one := *bucket
		one.Path += fmt.Sprint("/", number)
		return open.Open(t.Context(), one.String())
	}
}

func sortedKeys(m map[string]error) []string {
	var names []string
	for name := range m {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

func shortened(err error) string {
	text := err.Error()
	return text[:min(len(text), 500)]
}

// makeBucket creates a bucket at a server with an S3 API. It reports whether the server offers what was asked for.
func makeBucket(t *testing.T, bucket *url.URL, versioned bool) bool {
	t.Helper()
	switch bucket.Scheme {
	case "s3":
	case "file":
		if err := os.MkdirAll(bucket.Path, 0o755); err != nil { // isthmus creates only the last folder
			t.Fatal(err)
		}
		return true
	default:
		return true // scripts/clouds.sh has created it
	}
	config := s3store.Default()
	config.Bucket, config.Endpoint, config.PathStyle = bucket.Host, bucket.Query().Get("endpoint"), true
	client, shut, err := s3store.Client(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	defer shut()
	eventually.Succeeds(t, "there is a bucket "+bucket.Host, func() error {
		_, err := client.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: &bucket.Host})
		var api smithy.APIError
		if errors.As(err, &api) && (api.ErrorCode() == "BucketAlreadyOwnedByYou" || api.ErrorCode() == "BucketAlreadyExists") {
			return nil
		}
		return err
	})
	if !versioned {
		return true
	}
	_, err = client.PutBucketVersioning(t.Context(), &s3.PutBucketVersioningInput{Bucket: &bucket.Host,
		VersioningConfiguration: &types.VersioningConfiguration{Status: types.BucketVersioningStatusEnabled}})
	var api smithy.APIError
	if errors.As(err, &api) && api.ErrorCode() == "NotImplemented" {
		return false
	}
	if err != nil {
		t.Fatalf("turn on versioning: %v", err)
	}
	return true
}

// versions examines a bucket that keeps versions.
func versions(t *testing.T, bucket url.URL) string {
	t.Helper()
	switch bucket.Scheme {
	case "file", "azblob":
		return "not offered" // Azure keeps versions for whole accounts, and Azurite doesn't
	case "gs":
		bucket.Host += "-versions"
		response, err := http.Post(bucket.Query().Get("endpoint")+"/storage/v1/b", "application/json",
			strings.NewReader(fmt.Sprintf(`{"name":%q,"versioning":{"enabled":true}}`, bucket.Host)))
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode != http.StatusOK && response.StatusCode != http.StatusConflict {
			t.Fatalf("create a bucket with versions: %s", response.Status)
		}
	default:
		bucket.Host += "-versions"
		if !makeBucket(t, &bucket, true) {
			return "not offered"
		}
	}
	failed := storetest.Examine(t.Context(), opener(t, &bucket), "once", "race", "together", "delete")
	for _, name := range sortedKeys(failed) {
		t.Logf("versioned bucket, %s: %v", name, shortened(failed[name]))
	}
	if len(failed) == 1 && failed["delete"] != nil {
		return "yes, but [deleted keys stay taken](../operate/buckets.md#versioning)"
	}
	if len(failed) > 0 {
		refusedByControl(t, bucket.String())
	}
	return yesNo(len(failed) == 0)
}

// overtaken examines what happens if another writer stores the object while an upload in parts completes.
func overtaken(t *testing.T, bucket *url.URL) string {
	t.Helper()
	err := storetest.Overtaken(t.Context(), bucket.Query().Get("endpoint"), func(endpoint string) (objstore.Store, error) {
		through := *bucket
		query := through.Query()
		query.Set("endpoint", endpoint)
		through.RawQuery = query.Encode()
		through.Path += "/overtaken"
		return open.Open(t.Context(), through.String())
	})
	switch {
	case err == nil:
		return "yes"
	case errors.Is(err, storetest.ErrReplaced):
		t.Log(err)
		return "[one exception](../operate/buckets.md#uploads-in-parts)"
	default:
		t.Errorf("an upload in parts that is overtaken: %v", err)
		return ""
	}
}

// askDoctor returns what isthmus doctor prints about a bucket. Its exit code is never 0, because the administrator's credentials of these
// tests may do more than a control node should.
func askDoctor(ctx context.Context, isthmus, bucket string) []byte {
	ctx, cancel := context.WithTimeout(ctx, 2*timeout)
	defer cancel()
	out, err := exec.CommandContext(ctx, isthmus, "doctor", "--bucket", bucket, "--role", "control", "--cluster", "main", "-o", "json").Output()
	var ended *exec.ExitError
	if errors.As(err, &ended) && len(out) == 0 {
		return ended.Stderr
	}
	return out
}

// compareDoctor checks that isthmus doctor says the same about conditional writes as the row.
func compareDoctor(t *testing.T, out []byte, row storeRow) {
	t.Helper()
	var checks []struct{ Name, Result, Detail string }
	if err := json.Unmarshal(out, &checks); err != nil {
		t.Errorf("isthmus doctor: %v\n%s", err, out)
		return
	}
	found := 0
	for _, check := range checks {
		t.Logf("doctor: %s %s %.200s", check.Result, check.Name, check.Detail)
		for name, column := range map[string]int{"put it again": columnOnce, "put a new object 16 times at once": columnRace} {
			if check.Name != name {
				continue
			}
			found++
			if ok := check.Result == "ok"; yesNo(ok) != row.get(column) {
				t.Errorf("isthmus doctor says %s to %q, and the tests say %s: %s", check.Result, name, row.get(column), check.Detail)
			}
		}
	}
	if found != 2 {
		t.Errorf("isthmus doctor has %d of the 2 checks: %s", found, out)
	}
}

// refusedByControl checks that a control node doesn't begin to lead.
func refusedByControl(t *testing.T, bucket string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	out, err := exec.CommandContext(ctx, need(t, "ISTHMUS_BIN"), "control", "--data-dir", filepath.Join(t.TempDir(), "control"), "--bucket", bucket,
		"--listen", "127.0.0.1:0", "--http", "127.0.0.1:0").CombinedOutput()
	if err == nil || ctx.Err() != nil || !bytes.Contains(out, []byte("cannot keep a second control plane out")) {
		t.Errorf("a control node at a store without conditional writes: %v\n%s", err, out)
	}
}

// restoreAndRead deletes the data directory of the control plane, restores it from the bucket, and reads all records again.
func restoreAndRead(t *testing.T, c *cluster, read func(*agent) string) {
	t.Helper()
	before := read(c.analytics[0])
	c.control.signal(os.Interrupt) // it stores everything before it ends
	if err := c.control.Wait(); err != nil {
		t.Fatalf("stop the control plane: %v", err)
	}
	data := filepath.Join(c.dir, "control")
	if err := os.RemoveAll(data); err != nil {
		t.Fatal(err)
	}
	restore := start(t, c.env, c.bin, "control", "restore", "--bucket", c.bucket, "--data-dir", data)
	if err := restore.Wait(); err != nil {
		t.Fatalf("restore: %v", err)
	}
	if said, err := os.ReadFile(restore.Log); err != nil || bytes.Contains(said, []byte("missing objects")) {
		t.Errorf("the restore doesn't find objects that are in the bucket: %v\n%s", err, said)
	}
	c.control.start()
	ready(t, "control plane", c.controlHTTP)
	fresh := c.startAgent("restored", "fetch")
	ready(t, "agent", fresh.http)
	if after := read(fresh); after != before {
		t.Errorf("records differ after a restore: %d bytes instead of %d", len(after), len(before))
	}
	c.isthmus("share", "check", "default") // fails if it doesn't find an object that has records
}

const (
	storesPage  = "../../../docs/evidence/stores.md"
	storesBegin = "<!-- make stores writes this table -->\n"
	storesEnd   = "<!-- end of the table -->\n"
)

// checkStores compares rows with those of the page, or writes them. Rows of stores that this run has not examined stay.
func checkStores(t *testing.T, rows string) {
	t.Helper()
	page, err := os.ReadFile(storesPage)
	if err != nil {
		t.Fatal(err)
	}
	wanted, err := mergeStores(string(page), rows)
	if err != nil {
		t.Fatal(err)
	}
	if wanted == string(page) {
		return
	}
	t.Errorf("the table in docs/evidence/stores.md is not what this run saw (make stores rewrites it):\n%s", changedLines(string(page), wanted))
	if os.Getenv("ISTHMUS_STORES") == "write" {
		if err := os.WriteFile(storesPage, []byte(wanted), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// mergeStores replaces the rows of stores whose titles begin with the same word, because the rest of a title is the version.
func mergeStores(page, rows string) (string, error) {
	before, rest, found := strings.Cut(page, storesBegin)
	table, after, ended := strings.Cut(rest, storesEnd)
	if !found || !ended {
		return "", fmt.Errorf("%s has no table between %q and %q", storesPage, storesBegin, storesEnd)
	}
	store := func(row string) string { return strings.Fields(row)[1] }
	fresh := map[string]string{}
	for row := range strings.Lines(rows) {
		fresh[store(row)] = row
	}
	merged := storesHead()
	for i, row := range strings.SplitAfter(strings.TrimSpace(table)+"\n", "\n") {
		if i < 2 || row == "" || row == "\n" { // the head
			continue
		}
		if now, ok := fresh[store(row)]; ok {
			delete(fresh, store(row))
			row = now
		}
		merged += row
	}
	for row := range strings.Lines(rows) {
		merged += fresh[store(row)]
	}
	return before + storesBegin + merged + storesEnd + after, nil
}
