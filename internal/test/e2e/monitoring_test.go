//go:build e2e

package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/standin"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/monitoring"
	"github.com/isthmusdata/isthmus/internal/test/prometheus"
)

const (
	monitoringFiles = "../../../" + monitoring.Folder
	alertsFile      = monitoringFiles + "/alerts.yaml"
)

// TestAlerts runs promtool on the rules, on their unit tests, and on the configuration in the docs.
func TestAlerts(t *testing.T) {
	t.Parallel()
	program, dir := filepath.Join(filepath.Dir(openDriver(t, "prometheus").path), "promtool"), t.TempDir()
	promtool := func(args ...string) {
		t.Helper()
		if out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput(); err != nil {
			t.Errorf("promtool %s: %v\n%s", strings.Join(args, " "), err, out)
		}
	}
	rules, err := filepath.Abs(alertsFile)
	if err != nil {
		t.Fatal(err)
	}
	promtool("check", "rules", "--lint-fatal", rules)

	tests, err := monitoring.UnitTests(rules)
	if err != nil {
		t.Fatal(err)
	}
	promtool("test", "rules", saveIn(t, dir, "tests.yaml", string(tests)))

	config := regexp.MustCompile("(?s)```yaml\n(rule_files.*?)```").FindSubmatch(contentOf(t, "../../../docs/operate/monitoring.md"))
	if config == nil {
		t.Fatal("docs/operate/monitoring.md has no configuration for Prometheus")
	}
	promtool("check", "config", saveIn(t, dir, "prometheus.yaml", strings.ReplaceAll(string(config[1]), "/usr/share/isthmus/monitoring/alerts.yaml", rules)))
}

func contentOf(t *testing.T, file string) []byte {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func saveIn(t *testing.T, dir, name, text string) (path string) {
	t.Helper()
	path = filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// TestDashboardsFitGrafana checks the dashboards against the types that Grafana publishes.
func TestDashboardsFitGrafana(t *testing.T) {
	t.Parallel()
	files := dashboardFiles(t)
	// A misspelt copy shows that the check can fail.
	misspelt := strings.NewReplacer(`"gridPos"`, `"gridPosition"`, `"background"`, `"backdrop"`).Replace(string(contentOf(t, files[0])))
	out, err := exec.CommandContext(t.Context(), openDriver(t, "grafana-schema").path, append(files, saveIn(t, t.TempDir(), "misspelt.json", misspelt))...).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "gridPosition") || !strings.Contains(string(out), "backdrop") {
		t.Errorf("the misspelt dashboard is not refused: %v\n%s", err, out)
	}
	for line := range strings.Lines(string(out)) {
		if strings.HasPrefix(line, "isthmus-") {
			t.Error(line)
		}
	}
}

func dashboardFiles(t *testing.T) []string {
	t.Helper()
	files, err := filepath.Glob(monitoringFiles + "/dashboards/*.json")
	if err != nil || len(files) == 0 {
		t.Fatalf("no dashboards: %v", err)
	}
	return files
}

// TestDashboards scrapes a cluster under load with a real Prometheus. Every query of every dashboard must find a number, with the labels
// that its legend shows. The series that alerts read must exist too, so that a wrong label value doesn't silence one.
func TestDashboards(t *testing.T) {
	t.Parallel()
	program := openDriver(t, "prometheus").path
	c, targets := startBusyCluster(t)
	targets = append(targets, prometheus.Target{Name: "gone", Address: freeport.Of(t), Group: "gone"}) // for the table of alerts
	server, err := prometheus.Start(prometheus.Config{Program: program, Dir: t.TempDir(), Address: freeport.Of(t), Rules: contentOf(t, alertsFile), Targets: targets})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Stop)
	keepBusy(t, c)

	waiting := append(dashboardQueries(t), alertSelectors()...)
	t.Logf("%d queries", len(waiting))
	eventually.Succeeds(t, "every query finds something", func() error {
		var faults []error
		waiting = slices.DeleteFunc(waiting, func(q query) bool {
			err := q.finds(t.Context(), server)
			faults = append(faults, err)
			return err == nil
		})
		if len(waiting) > 0 {
			time.Sleep(time.Second) // until the next scrape
		}
		return errors.Join(faults...)
	})
}

// query must find a number in a series that has these labels.
type query struct {
	where, text string
	labels      []string
}

func (q query) finds(ctx context.Context, server *prometheus.Server) error {
	// The panels for producers and those for consumers are on one dashboard.
	for _, group := range []string{"prod", "analytics"} {
		found, err := server.Query(ctx, strings.NewReplacer("$cluster", prometheus.Cluster, "$group", group, "$share", "default", "$__rate_interval", "1m").Replace(q.text))
		if err != nil {
			return err
		}
		for _, s := range found {
			if !math.IsNaN(s.Value) && !slices.ContainsFunc(q.labels, func(l string) bool { return s.Labels[l] == "" }) {
				return nil
			}
		}
	}
	return fmt.Errorf("%s finds nothing with the labels %v: %s", q.where, q.labels, q.text)
}

// dashboardQueries returns the queries of all panels and variables.
func dashboardQueries(t *testing.T) (all []query) {
	t.Helper()
	labelValues := regexp.MustCompile(`^label_values\((.*), (\w+)\)$`)
	for _, file := range dashboardFiles(t) {
		var d struct {
			Title      string
			Templating struct {
				List []struct{ Name, Query string }
			}
			Panels []struct {
				Title   string
				Targets []struct{ Expr, LegendFormat string }
			}
		}
		if err := json.Unmarshal(contentOf(t, file), &d); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		for _, v := range d.Templating.List {
			if parts := labelValues.FindStringSubmatch(v.Query); parts != nil {
				all = append(all, query{d.Title + ", variable " + v.Name, parts[1], parts[2:]})
			}
		}
		for _, p := range d.Panels {
			for _, target := range p.Targets {
				all = append(all, query{d.Title + ", panel " + p.Title, target.Expr, monitoring.LabelsIn(target.LegendFormat)})
			}
		}
	}
	return all
}

// alertSelectors returns the series that alerts read, except those that only exist after a failure.
func alertSelectors() (all []query) {
	failure := regexp.MustCompile(`result!="ok"|code!="0"|^isthmus_(control_snapshots|jobs_tasks)_total\{result="failed"`)
	valid := strings.NewReplacer(`state="due"`, `state="valid"`, `state="expired"`, `state="valid"`) // as all certificates of the cluster are
	for _, a := range monitoring.Alerts() {
		for _, selector := range monitoring.Selectors(a.Query) {
			if a.Name != "IsthmusLabelsMissing" && !failure.MatchString(selector) {
				all = append(all, query{where: "alert " + a.Name, text: valid.Replace(selector)})
			}
		}
	}
	return all
}

// startBusyCluster starts a cluster that soon has something to show in every panel. Its bucket is a simulated S3 with credentials that
// expire, and its jobs run within seconds.
func startBusyCluster(t *testing.T) (*cluster, []prometheus.Target) {
	t.Helper()
	const account = "111111111111"
	world := standin.New(standin.Options{})
	world.Bucket(account, "streams")
	key, secret := world.User(account, "all")
	world.SetPermission(world.UserARN(account, "all"), policy.Document{Version: policy.Version, Statement: []policy.Statement{
		{Effect: "Allow", Action: policy.Strings{"*"}, Resource: policy.Strings{"*"}},
	}})
	s3 := httptest.NewServer(world)
	t.Cleanup(s3.Close)

	c := &cluster{
		t: t, bin: need(t, "ISTHMUS_BIN"), dir: t.TempDir(), address: freeport.Of(t), controlHTTP: freeport.Of(t),
		bucket: "s3://streams/cluster?region=us-east-1&path-style=true&endpoint=" + s3.URL,
	}
	credentials := saveIn(t, c.dir, "credentials.json", fmt.Sprintf(`{"Version": 1, "AccessKeyId": %q, "SecretAccessKey": %q, "Expiration": %q}`,
		key, secret, time.Now().Add(time.Hour).Format(time.RFC3339)))
	c.env = []string{
		"AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY=", "AWS_PROFILE=", "AWS_EC2_METADATA_DISABLED=true", "AWS_SHARED_CREDENTIALS_FILE=" + os.DevNull,
		"AWS_CONFIG_FILE=" + saveIn(t, c.dir, "aws", fmt.Sprintf("[default]\ncredential_process = cat '%s'\n", credentials)),
	}
	c.control = start(t, c.env, c.bin, "control", "--data-dir", filepath.Join(c.dir, "control"), "--bucket", c.bucket, "--listen", c.address, "--http", c.controlHTTP,
		"--compact-after", "2s", "--compact-again-after", "15s", "--sweep-interval", "15s")
	ready(t, "control plane", c.controlHTTP)
	c.isthmus("group", "create", "prod", "--bytes-in", "100KiB")
	c.isthmus("group", "create", "analytics")
	c.isthmus("group", "create", "maintenance", "--agents", "1") // a budget that is used up
	c.isthmus("grant", "create", "--group", "prod", "--access", "produce")
	c.isthmus("grant", "create", "--group", "analytics", "--access", "fetch", "--until", time.Now().Add(48*time.Hour).Format(time.RFC3339))
	c.isthmus("grant", "create", "--group", "maintenance", "--access", "jobs", "--share", "*")
	c.prod = []*agent{c.startAgent("prod", "produce", "--listener", "name=secure,logins=scram,address="+freeport.Of(t))}
	c.analytics = []*agent{c.startAgent("analytics", "fetch"), c.startAgent("analytics", "fetch")}
	targets := []prometheus.Target{{Name: "control", Address: c.controlHTTP}}
	for group, agents := range map[string][]*agent{"prod": c.prod, "analytics": c.analytics, "maintenance": {c.startAgent("maintenance", "jobs")}} {
		for i, a := range agents {
			ready(t, "agent", a.http)
			targets = append(targets, prometheus.Target{Name: numbered(group, i), Address: a.http, Group: group})
		}
	}
	c.meet()
	admin := filepath.Join(c.dir, "admin") // an operator who logs in
	command(t, c.bin, "control", "admin-cert", "--data-dir", filepath.Join(c.dir, "control"), "--out", admin, "--name", "ada")
	c.isthmus("topic", "create", "events", "--partitions", "16",
		"--control-ca", admin+"/ca.crt", "--login", "mtls", "--login-cert", admin+"/admin.crt", "--login-key", admin+"/admin.key")
	c.isthmus("table", "create", "events")
	ready(t, "agent", c.startAgent("export", "mirror").http)
	c.isthmus("mirror", "create", "--from", "events", "--share", "copies", "--group", "export", "--bucket-role", "none", "--yes", "--wait", "0s")
	return c, targets
}

// keepBusy runs clients until the test ends: a producer that exceeds its group's quota, a consumer group, and a consumer that asks for
// an offset that doesn't exist.
func keepBusy(t *testing.T, c *cluster) {
	t.Helper()
	producer := newClient(t, c.prod, kgo.DefaultProduceTopic("events"), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
	member := newClient(t, c.analytics, kgo.ConsumeTopics("events"), kgo.ConsumerGroup("analytics-billing"), kgo.AutoCommitInterval(time.Second))
	lost := newClient(t, c.analytics, kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{"events": {0: kgo.NewOffset().At(1 << 40)}}))
	ctx := t.Context()
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		for ctx.Err() == nil {
			records := make([]*kgo.Record, 64)
			for i := range records {
				records[i] = &kgo.Record{Value: make([]byte, 1024)}
			}
			if err := producer.ProduceSync(ctx, records...).FirstErr(); err != nil && ctx.Err() == nil {
				t.Errorf("produce: %v", err)
				return
			}
		}
	})
	running.Go(func() {
		for ctx.Err() == nil {
			member.PollFetches(ctx)
		}
	})
	running.Go(func() { lost.PollFetches(ctx) })
}
