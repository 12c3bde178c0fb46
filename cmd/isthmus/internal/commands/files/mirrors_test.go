package files

import (
	"context"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

func TestMirrors(t *testing.T) {
	t.Parallel()
	const (
		source = "  - {name: orders, partitions: 3, config: {retention.ms: 30d}, value_schema: {versions: [{type: avro, text: '\"string\"'}]}}\n"
		reads  = "  - {name: reads, group: export, access: read, topic: orders}\n"
		text   = `shares: [{name: near, bucket: s3://near}, {name: far, bucket: s3://far}]
groups: [{name: export, roles: [mirror]}]
tables: [{topic: again, format: raw}]
topics:
  - {name: again, share: far, description: For Acme, list_fields: true, mirror: {from: copy, group: export}}
  - {name: copy, share: near, mirror: {from: orders, group: export, retention: 7d}}
` + source + "grants:\n" + reads + `  - {name: a, group: export, access: write, share: near}
  - {name: b, group: export, access: read, share: near}
  - {name: c, group: export, access: write, share: far}
`
	)
	c := startCluster(t)
	with := func(changes ...string) string {
		return " -f " + c.file("cluster.yaml", strings.NewReplacer(changes...).Replace(text))
	}
	c.exits(1, "apply"+with(reads, ""), "topics[copy]", "grant")
	c.exits(1, "apply"+with("from: orders", "from: again"), "its own source")
	c.exits(1, "apply"+with("from: orders", "from: ordres"), "no topic")
	c.exits(1, "apply"+with("from: orders", "from: Prod / orders"), "--source prod", "without the mirrors of Kafka")
	c.exits(2, "apply"+with("name: copy,", "name: copy, partitions: 3,"), "of its source")
	c.says("export", "!near")

	c.says("apply"+with(), "mirror.from: (not set) -> orders")
	c.says("diff"+with(), "nothing to change")
	c.says("export --share near", "from: orders", "retention: 7d", "!partitions", "!config:", "!value_schema")
	exported, other := c.says("export"), startCluster(t)
	if other.says("apply -f " + other.file("all.yaml", exported)); other.says("export") != exported {
		t.Errorf("another cluster exports\n%s\nwant\n%s", other.says("export"), exported)
	}

	c.exits(1, "apply"+with("from: copy", "from: orders"), "isthmus mirror delete again")
	c.exits(1, "apply"+with(", mirror: {from: copy, group: export}", ""), "is a mirror of copy")
	c.exits(1, "apply"+with("retention: 7d", "retention: 1d"), "--delete-records")
	c.says("apply" + with("retention: 7d", "freshness: 10s"))
	c.says("export", "freshness: 10s", "!retention: 7d")
	c.says("apply --prune --delete-records"+with(source, "", reads, ""), "topic copy needs it", "mirror copy will get no more records")
	c.says("apply --prune --delete-records -f " + c.file("cluster.yaml", "label: none"))
	c.says("export", "!topics", "!near")

	seen := &mirrorpb.Answer{ClusterId: "kafka", HasRegistry: true, Topics: []*mirrorpb.SourceTopic{{Name: "carts", Partitions: []*mirrorpb.SourcePartition{{}, {}}}}}
	change := func(r *controlpb.ChangeMirrorRequest) {
		other.byHand(func(ctx context.Context, o *cli.Operator) error { return o.Client.ChangeMirror(ctx, r) })
	}
	change(&controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Create{Create: &controlpb.CreateMirror{
		Topic: "carts", Share: "near", Kafka: "prod", Source: "carts", Seen: seen, Settings: &mirrorpb.Settings{Group: "export", FreshnessMs: 2000},
	}}})
	file := other.file("all.yaml", strings.Replace(other.says("export", "from: prod/carts"), "freshness: 2s", "freshness: 3s", 1))
	other.says("apply -f "+file, "2s -> 3s", "!--registry-group")
	other.says("apply -f "+other.file("heir.yaml", `groups: [{name: heir}]
grants: [{name: d, group: heir, access: write, share: near}]
topics: [{name: carts, share: near, mirror: {from: prod/carts, group: heir}}]
`), "isthmus topic alter carts --registry prod --registry-group heir")
	change(&controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Promote{Promote: &controlpb.PromoteMirrors{Topics: []string{"carts"}, Seen: seen}}})
	other.exits(1, "apply -f "+file, "If it was promoted")
	other.says("export", "partitions: 2", "!prod/carts")
}

func TestFilters(t *testing.T) {
	t.Parallel()
	const (
		secret = ", secret_fingerprint: 0123456789abcdef"
		filter = ", filter: {format: JSON, where: ['region in eu,uk'], keep: [id, total], hash: ['@key']" + secret + "}"
		text   = `shares: [{name: far, bucket: s3://far}]
groups: [{name: export, roles: [mirror]}]
grants: [{name: a, group: export, access: read, topic: orders}, {name: b, group: export, access: write, share: far}]
topics: [{name: orders}, {name: copy, share: far, mirror: {from: orders, group: export` + filter + "}}]"
	)
	c := startCluster(t)
	with := func(changes ...string) string {
		return " -f " + c.file("cluster.yaml", strings.NewReplacer(changes...).Replace(text))
	}
	for _, empty := range []string{"", "[]", "[null]", "['']", "''", "'a=1,'"} {
		c.exits(2, "apply"+with("['region in eu,uk']", empty), "where", "empty")
	}
	c.exits(2, "apply"+with("where: ['region in eu,uk']", "<<: {where: []}"), "where", "empty")
	c.exits(2, "apply"+with(filter, ", <<: {filter: }"), "filter", "empty")
	c.exits(3, "diff"+with("'@key'", "'@key, email'"), "mirror.filter.hash: (not set) -> [@key, email]")
	c.exits(2, "apply"+with(filter, ", filter: "), "filter", "empty")
	c.exits(2, "apply"+with("'region in eu,uk'", "region in eu,uk"), "each in quotes")
	c.exits(2, "apply"+with("format: JSON, ", ""), "format", "json, or registry")
	c.exits(2, "apply"+with(secret, ""), "secret of the agents of group export")

	c.says("apply"+with(), "mirror.filter.keep: (not set) -> [id, total]")
	c.says("diff"+with(secret, ""), "nothing to change")
	exported, other := c.says("export", "region in eu,uk", "0123456789abcdef"), startCluster(t)
	if other.says("apply -f " + other.file("all.yaml", exported)); other.says("export") != exported {
		t.Errorf("another cluster exports\n%s\nwant\n%s", other.says("export"), exported)
	}

	c.exits(3, "diff"+with(filter, ""), "WIDENS THE FILTER: it has no filter", "!Nobody gains")
	c.exits(1, "apply"+with(filter, ""), "--widen-filters")
	c.exits(1, "apply"+with("total", "total, email"), "more of email")
	c.says("apply"+with("eu,uk", "eu", secret, ""), "!WIDENS")
	c.says("apply --widen-filters" + with(filter, ""))
	c.says("export", "!filter")
}

// An owner sees no bindings, so the leader decides whether a group may copy, as it does for isthmus mirror create.
func TestAnOwnerAppliesAMirror(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	c.says("apply -f " + c.file("platform.yaml", `shares: [{name: far, bucket: s3://far}]
topics: [{name: orders}]
grants:
- {name: a, group: export, access: read, topic: orders}
- {name: b, group: export, access: write, share: far}
- {name: c, group: lab, access: read, topic: orders}
- {name: d, group: lab, access: write, share: far}
`+adminBinding+`- {name: owner, match: {uri: 'spiffe://lab/owner'}, grant: {own: [default, far]}}
- {name: half, match: {uri: 'spiffe://lab/half'}, grant: {own: far}}
- {name: export, match: {uri: 'spiffe://lab/export'}, grant: {group: export, roles: mirror}}
- {name: lab, match: {uri: 'spiffe://lab/lab'}, grant: {group: lab, roles: fetch}}
`))
	mirror := func(group string) string {
		return " -f " + c.file("a.yaml", "topics: [{name: copy, share: far, mirror: {from: orders, group: "+group+"}}]")
	}
	owner := c.as("owner")
	c.as("half").exits(1, "apply"+mirror("export"), "nothing was changed")
	owner.exits(1, "apply"+mirror("lab"), "unless a binding gives it that role", "no binding gives group lab the role mirror")
	owner.says("apply"+mirror("export"), "made 1 change")
	owner.says("diff"+mirror("export"), "nothing to change", "!warning")
	owner.exits(1, "apply"+mirror("lab"), "no binding gives group lab the role mirror")
}

func TestTheStartOfAMirror(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	with := func(start string) string {
		return " -f " + c.file("a.yaml", `shares: [{name: far, bucket: s3://far}]
groups: [{name: export, roles: [mirror]}]
grants: [{name: a, group: export, access: read, topic: orders}, {name: b, group: export, access: write, share: far}]
topics: [{name: orders, partitions: 2}, {name: copy, share: far, mirror: {from: orders, group: export, start: `+start+"}}]")
	}
	c.exits(2, "apply"+with(""), "start", "empty")
	c.exits(2, "apply"+with("latest"), "beginning")
	c.says("apply"+with("End"), "mirror.start: (not set) -> end")
	c.says("diff"+with("beginning"), "nothing to change")
	c.says("diff -f "+c.file("export.yaml", c.says("export", "start: ")), "nothing to change") // the time of its creation

	seen := &mirrorpb.Answer{ClusterId: "kafka", Topics: []*mirrorpb.SourceTopic{{Name: "carts", Partitions: []*mirrorpb.SourcePartition{{End: 5, Stable: 5}}}}}
	c.byHand(func(ctx context.Context, o *cli.Operator) error {
		return o.Client.ChangeMirror(ctx, &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Create{Create: &controlpb.CreateMirror{
			Topic: "carts", Share: "far", Kafka: "prod", Source: "carts", Seen: seen, Starts: []int64{5}, Settings: &mirrorpb.Settings{Group: "export", FreshnessMs: 1000},
		}}})
	})
	c.says("export", `# Left out: the start of mirror "carts", because its source is gone, hidden or out of reach`)
}
