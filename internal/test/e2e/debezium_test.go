//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

// customer is a row without its column email, which no partner may get. Its name begins with its tenant.
type customer struct {
	ID     int
	Tenant string
	Name   string
	Note   string // empty: NULL
}

// lastName ends the name in a tenant's last change.
const lastName = "-last"

var (
	partners = []string{"acme", "bolt"}
	tenants  = append(slices.Clone(partners), "nobody")
)

// TestDebezium lets Debezium copy random changes from PostgreSQL, with Connect's converter for JSON and Confluent's for Avro.
// Each partner applies the events of its filtered mirror, and must end with its rows of the table, without ever seeing another row.
func TestDebezium(t *testing.T) {
	t.Parallel()
	debezium, dir := openDriver(t, "debezium"), t.TempDir()
	db := startPostgres(t)
	c := startClusterOf(t, 1, "file://"+filepath.Join(dir, "own"))
	// The groups get their grants here, so that the test doesn't depend on those that mirror create gives.
	c.isthmus("grant", "create", "--group", "prod", "--access", "produce", "--share", "default", "--yes")
	c.isthmus("grant", "create", "--group", "analytics", "--access", "fetch", "--share", "default", "--yes")
	properties(t, filepath.Join(dir, "filters.yaml"), "filters: {secret: "+strings.Repeat(planted, 5)+"}")
	ready(t, "agent", c.startAgent("export", "mirror", "--source", "own="+filepath.Join(dir, "filters.yaml")).http)

	history := &changes{random: rand.New(rand.NewPCG(1, 2)), rows: map[int]customer{}, ever: map[customer]bool{}}
	const columns = " (id int PRIMARY KEY, tenant text NOT NULL, name text NOT NULL DEFAULT 'unnamed', note text, email text NOT NULL);"
	db.run("CREATE TABLE plain" + columns + "CREATE TABLE compacted" + columns + "CREATE TABLE keyonly" + columns +
		"ALTER TABLE plain REPLICA IDENTITY FULL; ALTER TABLE compacted REPLICA IDENTITY FULL; CREATE PUBLICATION dbz_publication FOR ALL TABLES;" +
		"INSERT INTO keyonly VALUES (1, 'acme', 'acme-1', NULL, ''), (2, 'bolt', 'bolt-2', NULL, '');" + history.next(30))

	const jsonConverter = "=org.apache.kafka.connect.json.JsonConverter"
	converters := map[string][]string{
		"json":    {jsonConverter, ".schemas.enable=false"},
		"wrapped": {jsonConverter, ".schemas.enable=true"},
		"avro":    {"=" + confluent + "connect.avro.AvroConverter", ".schema.registry.url=http://" + c.prod[0].kafka},
	}
	files := []string{"org.apache.kafka.connect.cli.ConnectStandalone", properties(t, filepath.Join(dir, "worker.properties"),
		"bootstrap.servers="+brokers(c.prod), "key.converter"+jsonConverter, "value.converter"+jsonConverter, "plugin.discovery=service_load",
		"offset.storage.file.filename="+filepath.Join(dir, "offsets"), "listeners=HTTP://"+freeport.Of(t))}
	for format, converter := range converters {
		// A truncation has no key, so it is in order with all other changes only in a single partition.
		c.isthmus("topic", "create", format+".public.plain", format+".public.keyonly", "--partitions", "1")
		c.isthmus("topic", "create", format+".public.compacted", "--partitions", "1", "--config", "cleanup.policy=compact")
		settings := []string{
			"name=" + format, "topic.prefix=" + format, "slot.name=" + format, "connector.class=io.debezium.connector.postgresql.PostgresConnector",
			"database.hostname=" + db.host, "database.port=" + db.port, "database.user=postgres", "database.dbname=postgres", "plugin.name=pgoutput",
			"skipped.operations=none",
		}
		for _, setting := range converter {
			settings = append(settings, "key.converter"+setting, "value.converter"+setting)
		}
		files = append(files, properties(t, filepath.Join(dir, format+".properties"), settings...))
	}
	debezium.job(t, files...)

	mirror := func(format, table, partner string, filter ...string) {
		source, envelope := format+".public."+table, "debezium"
		if format == "json" && table != "keyonly" { // the other formats prove that an old row is real
			envelope = "debezium-full"
		}
		eventually.True(t, source+" has its snapshot", func() bool { return stableEnd(t, c.analytics, source) > 0 })
		c.isthmus(append([]string{
			"mirror", "create", partner + "." + source, "--from", source, "--share", partner, "--bucket", "file://" + filepath.Join(dir, partner), "--group", "export",
			"--jobs-group", "maintenance", "--yes", "--wait", "0s", "--envelope", envelope, "--where", "tenant=" + partner, "--keep", "id,tenant,name,note,@header.*",
		}, filter...)...)
	}
	for format := range converters {
		mirror(format, "keyonly", partners[0], "--keep", "@key")
		for _, partner := range partners {
			mirror(format, "plain", partner, "--keep", "@key")
			mirror(format, "compacted", partner, "--hash", "@key")
		}
	}
	for _, partner := range partners {
		c.isthmus("grant", "create", "--group", "analytics", "--access", "fetch", "--share", partner, "--yes")
	}
	db.run(history.next(300) + history.truncate() + history.next(300) + history.end() +
		"UPDATE keyonly SET tenant = 'bolt' WHERE id = 1; DELETE FROM keyonly; INSERT INTO keyonly VALUES (3, 'acme', 'acme" + lastName + "', NULL, '');")

	for format := range converters {
		for _, partner := range partners {
			for _, table := range []string{"plain", "compacted"} {
				var want []customer
				succeeds(t, json.Unmarshal(db.run(fmt.Sprintf("SELECT json_agg(x ORDER BY id) FROM %s x WHERE tenant = '%s'", table, partner)), &want))
				name := partner + "." + format + ".public." + table
				if got := history.apply(t, name, partner, readChanges(t, c, name)); !slices.Equal(got, want) || len(want) < 5 {
					t.Errorf("the copy of %s has\n%v\nand the table has\n%v", name, got, want)
				}
				var described struct{ Misfits int }
				text := c.isthmus("mirror", "describe", name, "-o", "json")
				if succeeds(t, json.Unmarshal([]byte(text), &described)); described.Misfits > 0 {
					t.Errorf("whole rows were taken for misfits: %s", text)
				}
			}
		}
		name := partners[0] + "." + format + ".public.keyonly"
		for _, e := range readChanges(t, c, name) {
			if e.id == 2 || bytes.Contains(e.Value, []byte("bolt")) {
				t.Errorf("%s has another's row: %q %q", name, e.Key, e.Value)
			}
		}
		eventually.Succeeds(t, "status names the setting for "+name, func() error {
			said, err := exec.CommandContext(t.Context(), c.bin, "status", "-o", "json", "--control", c.address).Output()
			if err == nil || !regexp.MustCompile(`REPLICA IDENTITY FULL[^"]*`+regexp.QuoteMeta(name)).Match(said) {
				return errors.Join(fmt.Errorf("want a problem that names the setting: %s", said), err)
			}
			return nil
		})
	}
	record(t, "Debezium", debezium.version, "PostgreSQL to filtered mirrors, in JSON with and without schemas and in Avro: each copy equals the filtered table", works)
}

// changes makes SQL that changes the tables plain and compacted alike.
type changes struct {
	random *rand.Rand
	count  int
	rows   map[int]customer
	ever   map[customer]bool // all versions of all rows
}

func inBoth(statement string, args ...any) string {
	statement = fmt.Sprintf(statement, args...) + ";\n"
	return strings.Replace(statement, "$table", "plain", 1) + strings.Replace(statement, "$table", "compacted", 1)
}

func (h *changes) next(n int) string {
	var sql strings.Builder
	for range n {
		h.count++
		row := customer{ID: h.count, Tenant: tenants[h.random.IntN(len(tenants))]}
		ids, roll := slices.Sorted(maps.Keys(h.rows)), h.random.IntN(10)
		if len(ids) == 0 || roll < 3 {
			sql.WriteString(h.put(0, row, fmt.Sprint("-", h.count)))
			continue
		}
		old := h.rows[ids[h.random.IntN(len(ids))]]
		delete(h.rows, old.ID)
		switch roll {
		case 3:
			sql.WriteString(inBoth("DELETE FROM $table WHERE id = %d", old.ID))
			continue
		case 4, 5:
			row = old
		case 6, 7: // the row may move to another tenant
			row.ID = old.ID
		case 8: // only the key changes. With 9, the tenant may change too
			row.Tenant = old.Tenant
		}
		sql.WriteString(h.put(old.ID, row, fmt.Sprint("-", h.count)))
	}
	return sql.String()
}

// put replaces the row with an id, or inserts a row if the id is 0.
func (h *changes) put(id int, row customer, suffix string) string {
	row.Name = row.Tenant + suffix
	row.Note = []string{"", "straße of " + row.Name}[h.random.IntN(2)]
	h.rows[row.ID], h.ever[row] = row, true
	values := fmt.Sprintf("(%d, '%s', '%s', NULLIF('%s', ''), '%s')", row.ID, row.Tenant, row.Name, row.Note, planted)
	if id == 0 {
		return inBoth("INSERT INTO $table VALUES %s", values)
	}
	return inBoth("UPDATE $table SET (id, tenant, name, note, email) = %s WHERE id = %d", values, id)
}

// truncate empties the tables. A compacted topic refuses the event of a truncation, which has no key.
func (h *changes) truncate() string {
	clear(h.rows)
	return "TRUNCATE plain; DELETE FROM compacted;\n"
}

func (h *changes) end() (sql string) {
	for _, partner := range partners {
		h.count++
		sql += h.put(0, customer{ID: h.count, Tenant: partner}, lastName)
	}
	return sql
}

// apply returns the rows that a partner has after some events, by id. Like a strict sink, it refuses an event that doesn't fit its copy.
func (h *changes) apply(t *testing.T, mirror, partner string, events []change) []customer {
	t.Helper()
	owned := map[int]bool{}
	for row := range h.ever {
		owned[row.ID] = owned[row.ID] || row.Tenant == partner
	}
	rows := map[string]customer{}
	for _, e := range events {
		fail := func(why string) {
			t.Fatalf("%s, offset %d: %s\nkey %q\nvalue %q\nheaders %q", mirror, e.Offset, why, e.Key, e.Value, e.Headers)
		}
		for _, other := range append(slices.Clone(tenants), planted) {
			if other != partner && strings.Contains(fmt.Sprintf("%s %s %s", e.Key, e.Value, e.Headers), other) {
				fail("the record has " + other)
			}
		}
		for _, row := range []*customer{e.Before, e.After} {
			if row != nil && (!h.ever[*row] || row.Tenant != partner || (e.id != 0 && e.id != row.ID)) {
				fail("the partner never had this row with this key")
			}
		}
		if e.id != 0 && !owned[e.id] {
			fail("the key is of another's row")
		}
		for _, header := range e.Headers { // Debezium names the other key when a key changes
			var key customer
			if json.Unmarshal(header.Value, &key) == nil && key.ID != 0 && (!owned[key.ID] || e.id == 0) {
				fail("a header has the key of another's row, or a key that is hashed")
			}
		}
		had, has := rows[string(e.Key)]
		switch {
		case e.Value == nil:
			delete(rows, string(e.Key))
		case e.Op == "t":
			clear(rows)
		case (e.Op == "r" || e.Op == "c") && !has && e.Before == nil && e.After != nil, e.Op == "u" && e.Before != nil && *e.Before == had && e.After != nil:
			rows[string(e.Key)] = *e.After
		case e.Op == "d" && e.Before != nil && *e.Before == had && e.After == nil:
			delete(rows, string(e.Key))
		default:
			fail(fmt.Sprintf("the event doesn't fit the partner's row %v", had))
		}
	}
	return slices.SortedFunc(maps.Values(rows), func(a, b customer) int { return a.ID - b.ID })
}

// change is a record with Debezium's envelope, or a tombstone.
type change struct {
	*kgo.Record   `json:"-"`
	Op            string
	Before, After *customer
	id            int // in the key; 0: the key is hashed or null
}

// readChanges reads a mirror up to its tenant's last change. It decodes with other libraries than isthmus does.
func readChanges(t *testing.T, c *cluster, mirror string) (all []change) {
	t.Helper()
	registry, err := sr.NewClient(sr.URLs("http://" + c.analytics[0].kafka))
	succeeds(t, err)
	schemas := map[uint32]*avro.Schema{}
	decode := func(data []byte, to any) {
		if data[0] == 0 {
			id := binary.BigEndian.Uint32(data[1:])
			if schemas[id] == nil {
				found, err := registry.SchemaByID(t.Context(), int(id))
				succeeds(t, err)
				schemas[id] = avro.MustParse(found.Schema)
			}
			var value any
			rest, err := schemas[id].Decode(data[5:], &value)
			if err != nil || len(rest) > 0 {
				t.Fatalf("%s: %q leaves %q: %v", mirror, data, rest, err)
			}
			data, err = json.Marshal(value)
			succeeds(t, err)
		}
		var wrapped struct{ Payload json.RawMessage }
		if succeeds(t, json.Unmarshal(data, &wrapped)); wrapped.Payload != nil {
			data = wrapped.Payload
		}
		succeeds(t, json.Unmarshal(data, to))
	}
	client := newClient(t, c.analytics, kgo.ConsumeTopics(mirror))
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	for {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatalf("read %s: %v, after %d records\n%s", mirror, err, len(all), c.isthmus("mirror", "describe", mirror))
		}
		for _, r := range fetches.Records() {
			e, key := change{Record: r}, customer{}
			if r.Key != nil && !strings.HasSuffix(mirror, "compacted") {
				decode(r.Key, &key)
			}
			if e.id = key.ID; r.Value != nil {
				decode(r.Value, &e)
			}
			if all = append(all, e); e.After != nil && strings.HasSuffix(e.After.Name, lastName) {
				return all
			}
		}
	}
}

// postgres is a PostgreSQL server that a test has started.
type postgres struct {
	t               *testing.T
	bin, host, port string
}

func startPostgres(t *testing.T) *postgres {
	t.Helper()
	found, err := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	if err != nil || len(found) == 0 {
		t.Fatalf("PostgreSQL is not installed (%v): run scripts/clients/debezium.sh", err)
	}
	db := &postgres{t: t, bin: filepath.Dir(found[len(found)-1])}
	db.host, db.port, err = net.SplitHostPort(freeport.Of(t))
	succeeds(t, err)
	dir, err := os.MkdirTemp("", "postgres") //nolint:usetesting // another user can't enter the parent of t.TempDir
	succeeds(t, err)
	t.Cleanup(func() { succeeds(t, os.RemoveAll(dir)) })
	var user *syscall.Credential
	if os.Getuid() == 0 { // PostgreSQL refuses to run as root
		const nobody = 65534
		user = &syscall.Credential{Uid: nobody, Gid: nobody}
		succeeds(t, os.Chown(dir, nobody, nobody))
	}
	command := func(program string, args ...string) *exec.Cmd {
		cmd := exec.Command(filepath.Join(db.bin, program), append(args, "-D", dir)...)
		cmd.Dir, cmd.SysProcAttr = dir, &syscall.SysProcAttr{Credential: user}
		return cmd
	}
	if out, err := command("initdb", "--username", "postgres", "--auth", "trust", "--encoding", "UTF8", "--no-locale", "--no-sync").CombinedOutput(); err != nil {
		t.Fatalf("initdb: %v\n%s", err, out)
	}
	server := &process{t: t, Process: proc.StartLogged(t, command("postgres", "-h", db.host, "-p", db.port, "-k", "", "-F", "-c", "wal_level=logical"))}
	t.Cleanup(func() {
		server.signal(syscall.SIGQUIT) // unlike SIGKILL, it ends the server's children too
		succeeds(t, server.wait())
	})
	eventually.Succeeds(t, "PostgreSQL is ready", func() error {
		return exec.Command(filepath.Join(db.bin, "pg_isready"), "-h", db.host, "-p", db.port, "-U", "postgres").Run()
	})
	return db
}

// run runs each statement in a transaction of its own, and returns the results.
func (db *postgres) run(sql string) []byte {
	db.t.Helper()
	cmd := proc.Command([]string{"PGCLIENTENCODING=UTF8"}, filepath.Join(db.bin, "psql"), "-XqAt", "-v", "ON_ERROR_STOP=1", "-h", db.host, "-p", db.port, "-U", "postgres")
	cmd.Stdin = strings.NewReader(sql)
	out, err := cmd.CombinedOutput()
	if err != nil {
		db.t.Fatalf("psql: %v\n%s", err, out)
	}
	return out
}
