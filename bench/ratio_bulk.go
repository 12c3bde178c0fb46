package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

func bulkRatios() []Case {
	only := []System{Isthmus}
	return []Case{
		{"ratio-changes", "100 changes of each kind by apply, against 100 new topics, on a diskless cluster", only, manyChanges(changesOfKinds)},
		{"ratio-changes-shared", "the same for mirrors and partners", only, manyChanges(changesOfSharing)},
		{"ratio-changes-names", "the same for commands with 100 names", only, manyChanges(changesByNames)},
		{"ratio-transitive", "the leader's CPU for version 200 of a subject with a transitive level, against BACKWARD", only, transitiveLevels},
	}
}

// changes times commands for n objects each, against the first. After an error it does nothing.
type changes struct {
	cluster *Cluster
	login   []string
	n       int
	usual   time.Duration
	figures map[string]float64
	err     error
}

func manyChanges(measure func(context.Context, *changes)) func(context.Context, *Env, System) (Sample, error) {
	return func(ctx context.Context, e *Env, _ System) (Sample, error) {
		cluster, err := e.StartIsthmus(ctx, Options{Query: standard, Diskless: 1, Fetch: -1, Control: []string{"--sts-regions", "eu-west-1"}})
		if err != nil {
			return Sample{}, err
		}
		defer cluster.Stop()
		c := &changes{cluster: cluster, login: []string{"--control", cluster.address}, n: 100, figures: map[string]float64{}}
		if e.Short {
			c.n = 3
		}
		c.apply(ctx, "", "topics", c.list("topics", "{name: t#}"))
		measure(ctx, c)
		return Sample{Extra: c.figures}, c.err
	}
}

// each returns a text for each object, with its number in place of #.
func (c *changes) each(text string) (all []string) {
	for i := range c.n {
		all = append(all, strings.ReplaceAll(text, "#", fmt.Sprintf("%03d", i)))
	}
	return all
}

func (c *changes) list(section, entry string) string {
	return section + ":\n- " + strings.Join(c.each(entry), "\n- ") + "\n"
}

// run returns a command's output. It notes its time if it has a name.
func (c *changes) run(ctx context.Context, name string, args ...string) string {
	if c.err != nil {
		return ""
	}
	var out bytes.Buffer
	var took spent
	took, c.err = c.cluster.timed(ctx, nil, &out, slices.Concat(args, c.login)...)
	if c.usual == 0 {
		c.usual, c.figures["new topics s"] = took.clock, took.clock.Seconds()
	} else if name != "" {
		c.figures[name] = took.clock.Seconds() / c.usual.Seconds()
		c.figures["worst ratio"] = max(c.figures["worst ratio"], c.figures[name])
	}
	return out.String()
}

// apply applies a text as one of several files, and has diff confirm the result.
func (c *changes) apply(ctx context.Context, name, file, text string) {
	path := filepath.Join(c.cluster.dir, file+".yaml")
	if c.err == nil {
		c.err = os.WriteFile(path, []byte(text), 0o600)
	}
	args := []string{"-f", path, "--prune", "--delete-records"}
	if out := c.run(ctx, name, append([]string{"apply"}, args...)...); c.err == nil && strings.Contains(out, "nothing to change") {
		c.err = fmt.Errorf("%s: %s", name, out)
	}
	c.run(ctx, "", append([]string{"diff"}, args...)...)
}

// names runs a command with many names, and checks that it prints a line for each, in order.
func (c *changes) names(ctx context.Context, command, name string) {
	names := c.each(name)
	figure, _, _ := strings.Cut(command, " --")
	lines := strings.Split(strings.TrimSpace(c.run(ctx, figure, slices.Concat(strings.Fields(command), names, []string{"-o", "json"})...)), "\n")
	if c.err == nil && !slices.EqualFunc(lines, names, strings.Contains) {
		c.err = fmt.Errorf("%s printed %.500q", command, lines)
	}
}

func changesOfKinds(ctx context.Context, c *changes) {
	const typed = `retention.ms: 30d}, description: about-#, value_schema: {versions: [{text: '{"type": "record", "name": "R#", "fields": []}'}]}`
	c.apply(ctx, "retention", "topics", c.list("topics", "{name: t#, config: {retention.ms: 30d}}"))
	c.apply(ctx, "descriptions", "topics", c.list("topics", "{name: t#, config: {retention.ms: 30d}, description: about-#}"))
	c.apply(ctx, "schemas", "topics", c.list("topics", "{name: t#, config: {"+typed+"}"))
	c.apply(ctx, "contracts and partitions", "topics", c.list("topics", "{name: t#, partitions: 2, contract: true, config: {"+typed+"}"))
	c.apply(ctx, "tables", "tables", c.list("tables", "{topic: t#, format: json}"))
	c.apply(ctx, "groups", "groups", c.list("groups", "{name: g#}"))
	c.apply(ctx, "shares", "shares", c.list("shares", "{name: s#}"))
	c.apply(ctx, "users", "users", c.list("users", "{name: u#, groups: [prod]}"))
	c.apply(ctx, "grants", "grants", c.list("grants", "{name: r#, group: g#, access: read, topic: t#}"))
	c.apply(ctx, "quotas", "quotas", c.list("quotas", "{group: g#, user: u#, bytes_out: 1MiB}"))
	for _, file := range []string{"quotas", "grants", "users", "tables", "topics"} {
		c.apply(ctx, "pruning "+file, file, "{}")
	}
}

// changesOfSharing has its topics in a bucket that nobody opens, because a partner of a folder would need credentials that open everything.
func changesOfSharing(ctx context.Context, c *changes) {
	dir := c.cluster.dir
	if c.err == nil {
		_, c.err = c.cluster.timed(ctx, nil, nil, "control", "admin-cert", "--bucket", c.cluster.bucket, "--secrets-key", c.cluster.secretsKey(), "--out", dir)
	}
	c.login = append(c.login, "--control-ca", filepath.Join(dir, "ca.crt"), "--login-cert", filepath.Join(dir, "admin.crt"), "--login-key", filepath.Join(dir, "admin.key"))
	c.apply(ctx, "", "access", `shares: [{name: sales, bucket: 'mem://sales'}, {name: copies, bucket: 'mem://sales'}]
bindings:
- {name: admin, match: {arn: 'arn:aws:iam::111111111111:role/admin'}, grant: {admin: true}}
- {name: export, match: {arn: 'arn:aws:iam::111111111111:role/export'}, grant: {group: export, roles: mirror}}
grants:
- {name: reads, group: export, access: read, share: sales}
- {name: writes, group: export, access: write, share: copies}
`+c.list("topics", "{name: s#, share: sales}"))
	c.apply(ctx, "mirrors", "mirrors", c.list("topics", "{name: m#, share: copies, mirror: {from: s#, group: export}}"))
	c.apply(ctx, "pruning mirrors", "mirrors", "{}")
	partners := func(until, topic string) string {
		return c.list("partners", "{name: p#, account: '444444444#', until: "+until+", topics: ["+topic+"]}")
	}
	c.apply(ctx, "partners", "partners", partners("30d", "{name: s#}"))
	c.apply(ctx, "partners' expiry", "partners", partners("20d", "{name: s#}"))
	c.apply(ctx, "pruning partners", "partners", "{}")
	filtered := "{name: q#, account: '555555555#', until: 30d, topics: [{name: s000, where: [tenant=q#], format: json, mirror_group: export}]}"
	c.apply(ctx, "partners with filters", "filtered", c.list("partners", filtered))
}

func changesByNames(ctx context.Context, c *changes) {
	c.names(ctx, "topic create", "n#")
	c.names(ctx, "table create", "n#")
	c.names(ctx, "table delete --yes", "n#")
	c.names(ctx, "topic delete", "n#")
	c.names(ctx, "group create", "g#")
	c.apply(ctx, "", "others", c.list("users", "{name: u#, groups: [prod]}")+c.list("shares", "{name: s#}")+c.list("grants", "{name: r#, group: g#, access: read, topic: t#}"))
	c.names(ctx, "user delete", "u#")
	c.names(ctx, "grant delete", "r#")
	c.names(ctx, "share delete", "s#")
	c.names(ctx, "group delete", "g#")
}

// growingSchema returns a schema with some fields, all of which a later version has too.
func growingSchema(kind string, fields int) *schemapb.Bundle {
	form := map[string][3]string{
		schema.Protobuf: {`syntax = "proto3"; message Order { %s }`, "string field_%d = %[1]d;", "\n"},
		schema.Avro:     {`{"type": "record", "name": "Order", "fields": [%s]}`, `{"name": "field_%d", "type": ["null", "string"], "default": null}`, ",\n"},
		schema.JSON:     {`{"type": "object", "additionalProperties": false, "properties": {%s}}`, `"field_%d": {"type": "string"}`, ",\n"},
	}[kind]
	var all []string
	for i := range fields {
		all = append(all, fmt.Sprintf(form[1], i+1))
	}
	return &schemapb.Bundle{Schema: &schemapb.Schema{Type: kind, Text: fmt.Sprintf(form[0], strings.Join(all, form[2]))}}
}

// transitiveLevels measures the last 20 versions of each history. The earlier ones are added without checks, to save time.
func transitiveLevels(ctx context.Context, e *Env, _ System) (Sample, error) {
	c, err := e.StartIsthmus(ctx, Options{Fetch: -1})
	if err != nil {
		return Sample{}, err
	}
	defer c.Stop()
	control, err := c.dial()
	if err != nil {
		return Sample{}, err
	}
	defer func() { _ = control.Close() }() // all calls have their answers
	versions, measured, figures := 200, 20, map[string]float64{}
	if e.Short {
		versions, measured = 30, 20
	}
	cpu := func() (float64, error) {
		sums := Counters{}
		err := readCounters(ctx, c.control, sums)
		return sums.Sum("process_cpu_seconds_total"), err
	}
	// history returns the leader's milliseconds for each of the last versions.
	history := func(kind, level string) (ms float64, err error) {
		name, began := strings.ToLower(kind+"-"+level), 0.0
		if err := c.operate(ctx, "topic", "create", name); err != nil {
			return 0, err
		}
		for i := 0; i < versions && err == nil; i++ {
			if next := map[int]string{1: "NONE", versions - measured - 1: level}[i]; next != "" {
				err = c.operate(ctx, "schema", "alter", name, "--compatibility", next)
			} else if i == versions-measured {
				began, err = cpu()
			}
			if err == nil {
				r := &controlpb.SubmitSchemaRequest{Action: controlpb.SchemaAction_SCHEMA_ACTION_REGISTER, Subject: name + "-value", Bundle: growingSchema(kind, 50+i)}
				_, err = control.SubmitSchema(ctx, r)
			}
		}
		if err != nil {
			return 0, err
		}
		ended, err := cpu()
		return 1000 * (ended - began) / float64(measured), err
	}
	for _, kind := range []string{schema.Protobuf, schema.Avro, schema.JSON} {
		usual, err := history(kind, "BACKWARD")
		if err != nil {
			return Sample{}, err
		}
		ms, err := history(kind, "BACKWARD_TRANSITIVE")
		if err != nil {
			return Sample{}, err
		}
		name := strings.ToLower(kind)
		figures[name+" ms"], figures[name+" ratio"] = ms, ms/max(usual, 0.5) // the counter has steps of 10 ms
	}
	var file bytes.Buffer
	took, err := c.timed(ctx, nil, &file, "export", "--control", c.address)
	if n := strings.Count(file.String(), "text: "); err == nil && n != 6*versions {
		err = fmt.Errorf("the export has %d versions instead of %d", n, 6*versions)
	}
	figures["export CPU s"] = took.cpu.Seconds()
	return Sample{Extra: figures}, err
}
