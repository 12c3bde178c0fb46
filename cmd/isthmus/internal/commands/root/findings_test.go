package root

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/docpage"
)

// fixInSource finds the formats in calls of finding.Finding.Run, and the commands in calls of finding.Few.All.
var fixInSource = regexp.MustCompile(`\.Run\("[^"]*",\s*"([^"]+)"|\.All\("[^"]+", "isthmus ([^"]+)"`)

func fixesInSource(t *testing.T) (formats []string) {
	for _, pattern := range []string{"control/*.go", "control/*/*.go", "cmd/isthmus/internal/cluster/*/*.go"} {
		files, _ := filepath.Glob("../../../../../" + pattern) // the pattern is valid
		for _, file := range slices.DeleteFunc(files, regexp.MustCompile(`_test\.go$`).MatchString) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, parts := range fixInSource.FindAllStringSubmatch(string(text), -1) {
				formats = append(formats, parts[1]+parts[2])
			}
		}
	}
	return formats
}

// pastedFix is the command of a finding, with the values that a finding would give it.
type pastedFix struct {
	format, values string
	refusal        string // what the cluster answers, if the test can't make the state that the finding reports; empty: it succeeds
}

// They run in this order. The browser's tests paste the command that starts an agent.
var pastedFixes = []pastedFix{
	{format: "status --verbose"},
	{format: "control confirm-clock"},
	{format: "control resume"},
	{format: "control resume %s", values: "shop"},
	{format: "control resume --people"},
	{format: "group confirm-stop %s", values: "shop"},
	{format: "access --group %s", values: "shop"},
	{format: "acl mode shadow --group %s", values: "shop"},
	{format: "user listeners --group %s", values: "shop"},
	{format: "user password %s --group %s", values: "ann shop", refusal: "ann"},
	{format: "share encrypt %s", values: "default"},
	{format: "segment skip %s --dry-run", values: "default"},
	{format: "erase list"},
	{format: "erase describe %s", values: "1", refusal: "erasure"},
	{format: "transaction list"},
	{format: "transaction abort %s", values: "stuck", refusal: "stuck"},
	{format: "consumer-group describe %s", values: "billing"},
	{format: "schema list"},
	{format: "schema show %s", values: "own"},
	{format: "table list"},
	{format: "table describe %s", values: "own"},
	{format: "mirror create --from %s --share %s", values: "prod/o* default"},
	{format: "mirror list"},
	{format: "mirror describe %s", values: "orders"},
	{format: "mirror failover '*' --from %s --dry-run", values: "prod"},
	{format: "recover"},
	{format: "recover %s", values: "own"},
	{format: "share role --group %s", values: "shop"},
	{format: "mirror delete %s", values: "orders"},
	{format: "grant restore %s", values: "read", refusal: "Terraform names no grant"},
	{format: "binding restore %s", values: "lab", refusal: "Terraform names no binding"},
	{format: "binding delete %s", values: "lab", refusal: "lab"},
	{format: "revoke %s --access table", values: "lab"},
	{format: "revoke %s --access %s", values: "lab fetch"},
	{format: "%s delete %s", values: "group idle"},
	// These are made from the options of budgets.
	{format: "group alter %s --%s %s", values: "shop index-entries 2000000"},
	{format: "group alter %s --%s %s", values: "shop schema-bytes 2000000"},
}

func TestEveryFixRunsAsPasted(t *testing.T) {
	t.Parallel()
	formats := fixesInSource(t)
	if len(formats) < 30 {
		t.Fatalf("found only %q", formats)
	}
	for _, format := range formats {
		if !slices.ContainsFunc(pastedFixes, func(f pastedFix) bool { return f.format == format }) {
			t.Errorf("pastedFixes lacks %q", format)
		}
	}

	source := startRegion(t)
	source.exits(0, "topic create orders")
	file := filepath.Join(t.TempDir(), "prod.yaml")
	if err := os.WriteFile(file, fmt.Appendf(nil, "kafka: {brokers: [%q], topics: ['*']}", source.States()[0].Kafka), 0o600); err != nil {
		t.Fatal(err)
	}
	r := startRegion(t, "prod="+file)
	for _, line := range []string{
		"topic create own", "table create own", "consumer-group reset billing --topic own --to beginning", "group create idle",
		"grant create --group lab --access read --share default --topic own",
	} {
		r.exits(0, line)
	}
	for _, f := range pastedFixes {
		var values []any
		for v := range strings.FieldsSeq(f.values) {
			values = append(values, v)
		}
		line := strings.Join(docpage.Programs(fmt.Sprintf(f.format, values...))[0], " ")
		code, stdout, stderr := command(t, append(strings.Fields(line), "--control", r.ControlAddress())...)
		if (f.refusal == "" && code != 0) || (f.refusal != "" && (code != 1 || !strings.Contains(stderr, f.refusal))) {
			t.Errorf("isthmus %s: exit code %d\n%s%s", line, code, stdout, stderr)
		}
	}
}
