package files

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/reconcile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// avro returns a record with fields such as id:int. Each has a default.
func avro(fields ...string) string {
	for i, f := range fields {
		name, kind, _ := strings.Cut(f, ":")
		fields[i] = fmt.Sprintf(`{"name": %q, "type": %q, "default": 0}`, name, kind)
	}
	return `{"type": "record", "name": "Order", "fields": [` + strings.Join(fields, ", ") + `]}`
}

// ids returns the ids of all versions that the group makers sees, by subject.
func (c *cluster) ids() string {
	all := map[string][]int32{}
	c.byHand(func(ctx context.Context, o *cli.Operator) error {
		got, err := o.Client.ListSubjects(ctx, &controlpb.ListSubjectsRequest{Asker: &controlpb.SchemaAsker{Group: "makers"}})
		for _, s := range got.GetSubjects() {
			for _, v := range s.GetVersions() {
				all[s.GetName()] = append(all[s.GetName()], v.GetId())
			}
		}
		return err
	})
	return fmt.Sprint(all)
}

func TestSchemasInFiles(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	orders := func(fields string) string {
		return " -f " + c.file("team/a.yaml", "topics:\n- {name: orders, "+fields+"}\n")
	}
	versions := func(list string) string { return orders("value_schema: {versions: [" + list + "]}") }
	c.file("team/1.avsc", "\ufeff"+avro("id:int", "sku:int")+"\r\n")
	c.file("team/2.avsc", avro("id:int"))
	c.file("team/3.avsc", avro("id:long"))
	c.file("secret.json", "{}")
	c.file("team/thief.json", `{"$ref": "../secret.json"}`)

	c.exits(3, "diff"+orders("contract: true"), "has no schema yet", "contract: (not set) -> true")
	c.exits(1, "apply"+versions("{file: 3.avsc}, {file: 2.avsc}"), "a.yaml:2", "the level BACKWARD refuses it", "nothing was changed")
	c.says("apply"+orders("contract: yes, value_schema: {compatibility: Full, versions: [{file: 1.avsc}]}"), "create schema orders-value", "!warning")
	c.says("diff" + versions("{text: '"+avro("id:int", "sku:int")+"'}"))
	c.exits(1, "diff"+versions("{file: 1.avsc}, {file: 2.avsc}"), "contract refuses it", "sku")
	for list, want := range map[string]string{
		"{file: 2.avsc}, {file: 1.avsc}": "has a later one", "{file: 2.avsc, breaking: false}": "write a reason", "{}": "file or text",
		"{file: ../secret.json}": "outside", "{file: thief.json}": "outside", "{file: none.avsc}": "none.avsc", "{file: 1.avsc, type: json}": "leave out",
		"{text: '{'}": "invalid schema", "{text: x, references: a}": "not among the imports", "{text: x, imports: [{name: a, references: a}]}": "lead back",
	} {
		c.exits(2, "diff"+versions(list), "a.yaml:2", want)
	}
	c.says("apply"+versions("{file: 1.avsc}, {file: 2.avsc, breaking: sku goes}"), "versions: 1 -> 2", "may break")

	c.byHand(func(ctx context.Context, o *cli.Operator) error {
		_, err := schemas.Subject{Name: "orders-value"}.Add(ctx, o.Client, &schemapb.Bundle{Schema: &schemapb.Schema{Text: avro("id:int", "more:int")}}, "")
		return err
	})
	c.says("apply --prune"+versions("{file: 1.avsc}"), "nothing to change", "!have not created")
	c.says("apply --prune"+orders("partitions: 1"), "nothing to change", "!but kept")
	c.says("export", "contract: true", "compatibility: FULL", "breaking: sku goes", "more")

	c.says("apply"+orders("contract: false, value_schema: {compatibility: none, versions: [{file: 3.avsc}]}"), "versions: 3 -> 4")
	c.exits(2, "diff"+orders("registry: corp"), "registry_group")
	c.says("apply" + orders("contract: true, registry: Corp, registry_group: prod"))
	c.exits(1, "diff"+orders("value_schema: {compatibility: default}"), "copied from the registry corp")
	c.says("apply" + orders("registry: '', value_schema: {compatibility: default}"))
	c.exits(2, "diff -f "+c.file("b.yaml", "subjects: [{group: makers, name: orders-key}]"), "belongs to topic orders")

	// One name stands for two imports, and one import has two names.
	c.file("tree/a.json", `{"properties": {"a": {"$ref": "id.json"}, "b": {"$ref": "sub/b.json"}, "c": {"$ref": "same.json"}}}`)
	c.file("tree/sub/b.json", `{"items": {"$ref": "id.json"}}`)
	c.file("tree/sub/id.json", `{"type": "integer"}`)
	c.file("tree/id.json", `{"type": "string"}`)
	c.file("tree/same.json", `{"type": "string"}`)
	tree := c.file("b.yaml", `subjects: [{group: makers, name: tree, versions: [{file: 'tree\a.json'}]}]`)
	c.says("apply -f " + tree)
	c.says("diff -f " + tree)

	c.says("export --max-schemas 200B", "lacks some subjects", `# Left out: subject "orders-value", because`, "orders-value", "!value_schema", "contract: true", "as: id.json")
	exported, empty := c.says("export", "accepted: sha256:", "as: id.json", "!registry"), startCluster(t)
	if empty.says("apply -f " + c.file("copy.yaml", exported)); empty.says("export") != exported || empty.ids() != c.ids() {
		t.Errorf("the export\n%s%s\ngives\n%s%s", exported, c.ids(), empty.says("export"), empty.ids())
	}
	c.byHand(exportWhileAGroupDeletes)
}

func exportWhileAGroupDeletes(ctx context.Context, o *cli.Operator) error {
	read, err := reconcile.Read(ctx, o.Client)
	if err != nil {
		return err
	}
	r := &controlpb.ChangeSubjectRequest{Asker: &controlpb.SchemaAsker{Group: "makers"}, Subject: "tree", Change: &controlpb.ChangeSubjectRequest_DeleteVersion{}}
	for _, r.Permanent = range []bool{false, true} {
		if _, err := o.Client.ChangeSubject(ctx, r); err != nil {
			return err
		}
	}
	_, err = read.ExportSchemas(ctx, o.Client, &clusterfile.File{}, true, 1<<20)
	return err
}
