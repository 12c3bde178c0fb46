//go:build e2e

package cluster

import (
	"fmt"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
	"github.com/isthmusdata/isthmus/internal/test/releases"
	"github.com/isthmusdata/isthmus/internal/test/standin/registry"
)

// TestAnUpgradeListsAStarThatCoversAHash upgrades the agent first, so that it meets the stars while no list can be stored. By then each
// source has renamed its hashed field to contact, and those with schemas have given the old name to a new field.
func TestAnUpgradeListsAStarThatCoversAHash(t *testing.T) {
	t.Parallel()
	const v1, v2 = `{"type":"record","name":"U","fields":[{"name":"id","type":"string"},{"name":"email","type":"string"}]}`,
		`{"type":"record","name":"U","fields":[{"name":"id","type":"string"},{"name":"contact","type":"string","default":""},{"name":"email","type":"string"}]}`
	old, at, kafka := releases.Program(t, repository), freeport.Of(t), freeport.Of(t)
	d := newDesk(t, "ISTHMUS_CONTROL="+at, "ISTHMUS_BROKERS="+kafka)
	prod := newOutsideKafka(d, registry.Version{Subject: "far-value", Version: 1, ID: 1, Schema: v1, Deleted: true}, registry.Version{Subject: "far-value", Version: 2, ID: 2, Schema: v2})
	d.saves("secret.txt", strings.Repeat("ab", 32))
	d.saves("filters.yaml", "filters: {secret-file: secret.txt}")
	begin := func(program, line string) *process {
		cmd := proc.Command(d.env, program, strings.Fields(line)...)
		cmd.Dir = d.dir
		return start(t, cmd)
	}
	serve := func(program, line, ready string) *process {
		p := begin(program, line)
		if eventually.True(t, line+" is ready", func() bool { return p.logs(ready) || p.Exited() }); p.Exited() {
			t.Fatalf("%s has ended:\n%s", line, p.stderr.String())
		}
		return p
	}
	runOld := func(line string) {
		eventually.Succeeds(t, line, func() error {
			if p := begin(old, line); p.wait() != 0 {
				return fmt.Errorf("it says %s", p.stderr.String())
			}
			return nil
		})
	}
	controlLine := fmt.Sprintf("control --data-dir control --bucket file://%s/bucket --listen %s --http=", d.dir, at)
	agentLine := "agent --group g --roles produce,fetch,mirror --gossip 127.0.0.1:0 --http= --source filters=filters.yaml --source prod=prod.yaml --kafka " + kafka
	node, agent := serve(old, controlLine, "control node is up"), serve(old, agentLine, "agent serves")
	for _, access := range []string{"read", "write"} {
		runOld("grant create --group g --share default --yes --access " + access)
	}
	d.saves("v1.avsc", v1)
	d.saves("v2.avsc", v2)
	runOld("topic create plain --partitions 1")
	runOld("topic create typed --partitions 1")
	runOld("schema add typed v1.avsc")
	runOld("schema add typed v2.avsc")
	d.types(`{"id":"1","email":"ada@x"}`+"\n", "produce plain", 0)
	for _, source := range []string{"plain", "typed", "prod/far"} {
		runOld("mirror create *-m --share out --keep * --hash email --wait 0 --yes --from " + source)
	}
	runOld("grant create --group g --share out --yes --access read")
	d.awaitsWords("consume plain-m", `"id":"1"`)

	agent.stops()
	serve(programPath(), agentLine, "agent serves")
	d.types(`{"id":"2","contact":"bob@x"}`+"\n", "produce plain", 0)
	d.types(`{"id":"2","contact":"bob@x","email":"eve@x"}`+"\n", "produce typed --schema latest", 0)
	prod.produces("far", "\x00\x00\x00\x00\x02\x022\x0abob@x\x0aeve@x")
	for _, name := range []string{"plain-m", "typed-m", "far-m"} {
		d.awaitsWords("mirror describe "+name, "needs all control nodes upgraded")
	}

	node.stops()
	serve(programPath(), controlLine, "control node is up")
	for _, name := range []string{"plain-m", "typed-m", "far-m"} {
		if d.awaitsWords("consume "+name, `"id":"2"`); strings.Contains(d.runs("consume --raw "+name), "@x") {
			t.Errorf("%s has an address", name)
		}
		d.runs("mirror describe "+name, "keeps id; hashes email", "don't pass: contact")
		d.awaitsWords("status", "mirror "+name+" may be out of date or wrong: its * covered a hash")
	}
	d.runs("consume plain-m", `"id":"1"`)
	d.runs("mirror create plain-m --share out --keep * --hash email --wait 0 --from plain", "keeps id; hashes email")
	if audit := d.runs("audit", "replaced the * above a hash in the mirror plain-m"); strings.Contains(audit, "source again") {
		t.Error(audit)
	}
}
