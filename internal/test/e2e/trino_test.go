//go:build e2e

package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/standin"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// newerThanTrino434 are the printed settings that the Trino of conda-forge refuses. So it gets no vended credentials, and needs a key.
var newerThanTrino434 = regexp.MustCompile(`(?m)^iceberg\.rest-catalog\.(vended-credentials|view-endpoints)-enabled=.*\n`)

// TestTrino lets Trino read tables through the catalog, with the other settings that isthmus table login prints.
func TestTrino(t *testing.T) {
	const account = "111111111111"
	world := standin.New(standin.Options{})
	world.Bucket(account, "streams")
	aws := httptest.NewServer(world)
	t.Cleanup(aws.Close)
	user := func(name, action, resource string) (key, secret string) {
		key, secret = world.User(account, name)
		world.SetPermission(world.UserARN(account, name), policy.Document{Version: policy.Version, Statement: []policy.Statement{
			{Effect: "Allow", Action: policy.Strings{action}, Resource: policy.Strings{resource}},
		}})
		return key, secret
	}
	key, secret := user("cluster", "s3:*", "*")
	l := startSmallLake(t, "s3://streams/cluster?region=us-east-1&endpoint="+aws.URL,
		slices.Concat(withoutAWS, []string{"AWS_ACCESS_KEY_ID=" + key, "AWS_SECRET_ACCESS_KEY=" + secret, "AWS_SESSION_TOKEN="}))

	key, secret = user("trino", "s3:GetObject", "arn:aws:s3:::streams/cluster/*/tables/*")
	settings := newerThanTrino434.ReplaceAllString(l.isthmus("table", "login", "analytics", "--engine", "trino"), "")
	trino := startTrino(t, settings+fmt.Sprintf(
		"s3.region=us-east-1\ns3.endpoint=%s\ns3.path-style-access=true\ns3.aws-access-key=%s\ns3.aws-secret-key=%s\n", aws.URL, key, secret))

	// Trino answers before its node has announced the catalog. Until then, no node is available to scan a table.
	eventually.Succeeds(t, "Trino scans a table", func() error {
		_, err := trino.rows("SELECT price FROM lake.default.shop_prices")
		if err != nil && !strings.Contains(err.Error(), "No nodes available") {
			t.Fatal(err)
		}
		return err
	})

	const newest = "SELECT from_utf8(kafka_key), max_by(price, kafka_offset) FROM lake.default.shop_prices GROUP BY 1"
	for query, want := range map[string][]string{
		"SHOW TABLES FROM lake.default":                                                      {"shop_empty", "shop_nested", "shop_prices", "shop_types"},
		"SELECT count(*) FROM lake.default.shop_empty":                                       {"0"},
		nestedQuery("lake.default.shop_nested", "lines[1].sku", "element_at(stock, '4711')"): nestedRows,
		`SELECT sum(record_count) FROM lake.default."shop_nested$files"`:                     {"12"},
		"SELECT count(*) FROM lake.default.shop_nested WHERE kafka_timestamp IS NULL OR kafka_timestamp < TIMESTAMP '1970-01-09 00:00:00 UTC'": {"9"},
		newest: {"milk <nil>", "salt 2", "tea 4"},
		"SELECT a_boolean, an_int, a_long, a_float, a_double, a_decimal, a_wide_decimal, a_string, a_date, a_timestamp, a_timestamptz " +
			"FROM lake.default.shop_types WHERE a_date > DATE '2026-02-27'": {
			"true 2147483647 9007199254740993 1.5 0.25 12.34 1234567890123456789012.5000 " + strings.Repeat("😀", 100) +
				" 2026-02-28 2026-02-28 12:00:00.500000 2026-02-28 10:00:00.000000 UTC",
		},
	} {
		if got, err := trino.rows(query); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: %q, %v; want %q", query, got, err, want)
		}
	}
	l.isthmus("grant", "delete", "analytics-table")
	if got, err := trino.rows(newest); err == nil || !strings.Contains(err.Error(), "does not exist") {
		t.Errorf("without a grant: %q, %v", got, err)
	}
}

// startSmallLake starts a cluster with the tables of fillSmallTables, and a catalog that vends no credentials.
func startSmallLake(t *testing.T, bucket string, env []string) *lake {
	t.Helper()
	c := &cluster{t: t, bin: need(t, "ISTHMUS_BIN"), dir: t.TempDir(), address: freeport.Of(t), controlHTTP: freeport.Of(t), bucket: bucket, env: env}
	c.control = start(t, env, c.bin, "control", "--data-dir", filepath.Join(c.dir, "control"), "--bucket", bucket, "--listen", c.address,
		"--http", c.controlHTTP, "--min-table-freshness", "1s")
	ready(t, "control plane", c.controlHTTP)
	c.isthmus("grant", "create", "--group", "prod", "--access", "produce")
	c.isthmus("grant", "create", "--group", "maintenance", "--access", "jobs")
	c.isthmus("grant", "create", "analytics-table", "--group", "analytics", "--access", "table", "--prefix", "shop.", "--until", "1d")
	c.prod = []*agent{c.startAgent("prod", "produce")}
	l := &lake{cluster: c, workers: []*agent{c.startAgent("maintenance", "jobs")}}
	health := freeport.Of(t)
	start(t, env, c.bin, "catalog", "--control", c.address, "--listen", freeport.Of(t), "--http", health)
	ready(t, "catalog", health)
	ready(t, "agent", c.prod[0].http)
	l.fillSmallTables()
	for topic, rows := range map[string]int{"shop.types": 2, "shop.prices": 5, "shop.empty": 0, "payroll": 0} {
		l.awaitRows(topic, rows)
	}
	return l
}

// trinoServer is the URL of a running Trino.
type trinoServer string

// startTrino starts one node, which has the catalog lake with these settings.
func startTrino(t *testing.T, settings string) trinoServer {
	t.Helper()
	home := os.Getenv("ISTHMUS_TRINO")
	if home == "" {
		t.Fatal("ISTHMUS_TRINO is not set: run make trino")
	}
	server, address, dir, plugins, catalogs := filepath.Join(home, "opt/trino-server"), freeport.Of(t), t.TempDir(), t.TempDir(), t.TempDir()
	_, port, err := net.SplitHostPort(address)
	if err := errors.Join(err, os.Symlink(filepath.Join(server, "plugin/iceberg"), filepath.Join(plugins, "iceberg"))); err != nil {
		t.Fatal(err)
	}
	saveIn(t, catalogs, "lake.properties", settings)
	config := saveIn(t, dir, "config.properties", strings.Join([]string{
		"coordinator=true", "node.environment=test", "node.id=one", "node.internal-address=127.0.0.1", "node.bind-ip=127.0.0.1",
		"http-server.http.port=" + port, "http-server.log.enabled=false", "discovery.uri=http://" + address,
		"plugin.dir=" + plugins, "catalog.config-dir=" + catalogs,
	}, "\n"))
	start(t, withoutAWS, filepath.Join(home, "bin/java"), "-Xmx1G", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dfile.encoding=UTF-8",
		"-Djdk.attach.allowAttachSelf=true", "-Dconfig="+config, "-cp", filepath.Join(server, "lib/*"), "io.trino.server.TrinoServer")
	trino := trinoServer("http://" + address)
	for deadline := time.Now().Add(5 * timeout); ; time.Sleep(time.Second) { // it starts more slowly than anything else
		_, err := trino.rows("SELECT node_id FROM system.runtime.nodes")
		if err == nil {
			return trino
		}
		if time.Now().After(deadline) {
			t.Fatalf("Trino doesn't answer: %v", err)
		}
	}
}

// rows returns the sorted rows of a query, each with spaces between its cells.
func (s trinoServer) rows(query string) (rows []string, err error) {
	client := http.Client{Timeout: timeout}
	for method, url := http.MethodPost, string(s)+"/v1/statement"; url != ""; method, query = http.MethodGet, "" {
		request, err := http.NewRequest(method, url, strings.NewReader(query))
		if err != nil {
			return nil, err
		}
		request.Header.Set("X-Trino-User", "test")
		request.Header.Set("X-Trino-Client-Capabilities", "PARAMETRIC_DATETIME")
		response, err := client.Do(request)
		if err != nil {
			return nil, err
		}
		var page struct {
			NextURI string
			Data    [][]any
			Error   *struct{ Message string }
		}
		d := json.NewDecoder(response.Body)
		d.UseNumber()
		if err := errors.Join(d.Decode(&page), response.Body.Close()); err != nil {
			return nil, fmt.Errorf("%s: %w", response.Status, err)
		}
		if page.Error != nil {
			return nil, errors.New(page.Error.Message)
		}
		for _, row := range page.Data {
			rows = append(rows, rowOf(row...))
		}
		url = page.NextURI
	}
	slices.Sort(rows)
	return rows, nil
}
