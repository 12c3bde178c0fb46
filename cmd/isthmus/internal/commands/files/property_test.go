package files

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
)

const adminBinding = "bindings:\n- {name: admin, match: {uri: 'spiffe://lab/admin'}, grant: {admin: true}}\n"

// randomFile returns a file with some objects of every kind. Any such file can follow one of an earlier round.
func randomFile(r *rand.Rand, authority []byte, round int) string {
	one := func(of ...string) string { return of[r.IntN(len(of))] }
	maybe := func(of ...string) string { return one("", ", "+one(of...)) }
	text := func() string {
		return strconv.Quote(one("plain", "a: b # c", "two\nlines", "価格 “x”", "010", "\u202eevil", "null"))
	}
	documents := []string{adminBinding}
	add := func(section, format string, args ...any) bool {
		if r.IntN(4) == 0 {
			return false
		}
		documents = append(documents, fmt.Sprintf("%s: [{%s}]\n", section, fmt.Sprintf(format, args...)))
		return true
	}
	history := func(format int) string { // versions are never pruned, so each round has those before it
		var versions []string
		for n := range 1 + round/4 {
			versions = append(versions, []string{
				fmt.Sprintf(`{text: '%s', metadata: '{"a":1}', breaking: smaller}`, avro("id:"+[]string{"double", "long", "int"}[n])),
				fmt.Sprintf(`{type: Protobuf, text: "syntax = 'proto3';\nimport 'b.proto';\n// 価格 %d\nmessage A {\n  B b = 1;\n}\n", references: b.proto, imports: [`+
					`{name: b.proto, text: "syntax = 'proto3'; import 'c.proto';\n\tmessage B { C c = 1; }", references: c.proto}, {name: c.proto, text: "syntax = 'proto3'; message C {}"}]}`, n),
				fmt.Sprintf(`{type: json, text: '{"type": "string", "description": "a: b # %d"}'}`, n),
			}[format])
		}
		return fmt.Sprintf("compatibility: %s, versions: [%s]", one("default", "none", "FULL_TRANSITIVE"), strings.Join(versions, ", "))
	}
	documents = append(documents, fmt.Sprintf("groups: [{name: makers}]\nsubjects: [{group: makers, name: common, %s}, {group: makers, compatibility: %s}]\n", history(1), one("default", "backward", "full")))
	var topics []string
	for _, s := range []string{"a", "b"} {
		// Nothing here may need a new role, and so credentials for AWS: a is in the groups' own account, and has no workers and no grant for tables.
		bucket, other := "s3://bucket-a?endpoint=http://127.0.0.1:1", "write"
		if s == "b" {
			bucket, other = "mem://bucket-b", "jobs"
		}
		role := "roles: [{group: outside, role: " + one("read", other) + ", role_arn: 'arn:aws:iam::012345678901:role/" + one("x", "y") + "'}]"
		if !add("shares", "name: %s, bucket: '%s'%s", s, bucket, maybe("region: eu-west-1")+maybe("owner: "+text())+maybe(role)) {
			continue
		}
		for i, name := range []string{s + "-1", s + ".2"} {
			config := maybe("config: {retention.ms: 36h}", "config: {retention.ms: -1, max.message.bytes: 2MiB}", "config: {cleanup.policy: 'compact,delete'}")
			config += fmt.Sprintf(", contract: %s, list_fields: %s, registry: %s, value_schema: {%s}, key_schema: {%s}",
				one("yes", "no"), one("yes", "no"), one("''", "corp, registry_group: makers, promoted: true"), history(i), history(2))
			if add("topics", "name: %s, share: %s, partitions: %d%s", name, s, i+1, config+maybe("description: "+text())+[]string{"", ", listed: " + one("true", "false")}[i]) {
				topics = append(topics, name)
				add("tables", "topic: %s, format: json%s", name, maybe("freshness: 90m")+maybe("retention: forever", "retention: 90d")+maybe("columns: {"+text()+": 'decimal(9,2)'}"))
			}
		}
	}
	for _, g := range []string{"prod", "lab"} {
		budgets := one("", "agents: 0", "topics: 2k, rows: 5, schema_bytes: 10M")
		if !add("groups", "name: %s, account: {cloud: aws, id: 012345678901}, budgets: {%s}, topic_prefixes: [%s]%s", g, budgets, one("", g+"."), ", note: "+one("''", text())+", quota: "+one("{}", "{bytes_in: 10MB, transaction_time: 90s}")) {
			continue
		}
		for _, name := range topics {
			table := "table"
			if strings.HasPrefix(name, "a") {
				table = "read"
			}
			add("grants", "name: %s-%s, group: %[1]s, topic: %[2]s, access: %s", g, name, one("read", "write", table, "offsets, consumer_group: 'x*'")+", until: "+one("never", "2099-01-01"))
		}
		add("bindings", "name: %s, match: {arn: 'arn:aws:iam::012345678901:role/%[1]s%s'}, grant: {group: %[1]s, roles: %[3]s}", g, one("", "*"), one("fetch", "[produce, fetch]"))
		add("bindings", "name: %s-people, match: {issuer: 'https://127.0.0.1:1', claim: groups=%[1]s}, grant: {member: %[1]s}", g)
		user := "ann"
		if !add("users", "name: ann, groups: %s", g) { // a file that deletes a user can't keep its ACLs
			user = "kim"
		}
		add("user_issuers", "name: %s, groups: %[1]s, url: 'https://127.0.0.1:1'%s", g, one(", claims: {roles: [a, b]}", ", claims: {sub: ['*']}"))
		add("user_rules", "name: %s, groups: %[1]s, authorities: %q%s", g, authority, maybe("pattern: 'CN=(.*)', user: 'c/$1', case: lower"))
		mode, terms := one("off", "shadow"), []string{"host: 10.0.0.1"}
		if add("authorizers", "group: %s, mode: %s%s", g, mode, maybe("super_users: [root]")) && mode == "shadow" {
			terms = append(terms, "deny: true")
		}
		add("acls", "group: %s, user: %s, operation: [read, describe], topic: %s%s", g, one(user, "'*'"), one("'a*'", "b"), maybe("consumer_group: c")+maybe(terms...))
		add("quotas", "group: %s, %s, %s", g, one("user: '*'", "user: ann, client_id: x"), one("bytes_in: 1MiB", "mutations: 0.5, bytes_out: 1234"))
	}
	add("users", "name: bob, groups: [%s]", one("x", "x, y", "y"))
	add("binding_issuers", "url: 'https://127.0.0.1:1'%s", maybe("jwks: 'https://127.0.0.1:1/keys'"))
	r.Shuffle(len(documents), func(i, j int) { documents[i], documents[j] = documents[j], documents[i] })
	return strings.Join(documents, "---\n")
}

// TestExportApplyExport changes one cluster by random files. Each time, the cluster must agree with the file and have nothing else, and
// its export must make an empty cluster the same.
func TestExportApplyExport(t *testing.T) {
	t.Parallel()
	first := startCluster(t)
	first.says("apply -f " + first.file("all.yaml", adminBinding))
	for seed := range uint64(12) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			c := first.as("admin")
			c.T = t
			text := randomFile(rand.New(rand.NewPCG(seed, 0)), c.ca.PEM(), int(seed))
			file := c.file("all.yaml", text)
			c.says("apply --prune --delete-records -f "+file, "!but kept", "!have not created", "!still has the labels")
			c.says("diff --prune --delete-records -f "+file, "!but kept")
			exported := c.says("export")
			copied := c.file("copy", c.says("export -o "+[]string{"table", "json"}[seed%2]))
			c.says("diff -f " + copied)
			for _, from := range []string{file, copied} {
				empty := startCluster(t)
				empty.says("apply -f " + from)
				if again := empty.as("admin").says("export"); again != exported || empty.as("admin").ids() != c.ids() {
					t.Fatalf("the file\n%s\ngave\n%s\nbut %s gives an empty cluster\n%s", text, exported, from, again)
				}
			}
		})
	}
}
