package root

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/coordinator"
	"github.com/isthmusdata/isthmus/control/server"
	"github.com/isthmusdata/isthmus/fetch"
	"github.com/isthmusdata/isthmus/internal/pipeline"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// TestLimitsPage: docs/reference/limits.md has every limit that an option changes, with its present value.
func TestLimitsPage(t *testing.T) {
	page, err := os.ReadFile("../../../../../docs/reference/limits.md")
	if err != nil {
		t.Fatal(err)
	}
	sections := strings.Split(string(page), "\n## ")
	row := regexp.MustCompile(`(?m)^\| ([^|]+) \| ([^|]+) \| (?:([^|]*) \|)?`)
	documented := map[string]string{} // value by command and option, or by name
	for _, section := range sections {
		if strings.HasPrefix(section, "Of a group") { // its defaults follow from those of the cluster
			budgetsHaveOptions(t, section)
			continue
		}
		if title, _, _ := strings.Cut(section, "\n"); title != "Of a cluster" && title != "Of an agent" && title != "Without an option" {
			continue // its limits are constants of other packages, whose tests run into them
		}
		for _, m := range row.FindAllStringSubmatch(section, -1) {
			name := m[1]
			switch {
			case strings.HasPrefix(section, "Of a cluster"):
				name = "control " + strings.Trim(m[3], "`")
			case strings.HasPrefix(section, "Of an agent"):
				name = "agent " + strings.Trim(m[3], "`")
			}
			documented[name] = m[2]
		}
	}
	want := map[string]string{
		"a request other than Produce":                      units.Bytes(wire.Default().MaxOtherFrame).String(),
		"partitions of one Fetch":                           strconv.Itoa(fetch.Default().MaxRequestPartitions),
		"partitions that an agent follows at once":          strconv.Itoa(fetch.Default().MaxPartitions),
		"requests of a connection that aren't answered yet": strconv.Itoa(wire.Default().MaxInFlight),
		"connections to a control node":                     strconv.Itoa(server.Default().Connections),
		"requests of one agent that a control node works on, members that wait for their group included": strconv.Itoa(int(server.Default().Streams)),
		"partitions of a connection whose last idempotent batch has failed":                              strconv.Itoa(pipeline.MaxFailed),
		"name of a consumer group":                  fmt.Sprintf("%d bytes", coordinator.MaxGroupName),
		"session timeout of a member":               fmt.Sprintf("%s to %s", coordinator.Default().MinSessionTimeout, coordinator.Default().MaxSessionTimeout),
		"a configuration, a price list or a policy": userfile.Config.String(),
		"a file of bindings":                        userfile.AccessConfig.String(),
		"a certificate, a key or a token":           userfile.Keys.String(),
	}
	find(t, New(), "control").Flags().VisitAll(func(f *pflag.Flag) {
		if slices.Contains(f.Annotations[cli.HeadingOf], "Limits and durations that most clusters never change:") {
			want["control --"+f.Name] = f.DefValue
		}
	})
	agent := find(t, New(), "agent").Flags()
	for _, name := range []string{"memory", "max-request-bytes", "max-connections"} {
		want["agent --"+name] = agent.Lookup(name).DefValue
	}
	for name, value := range want {
		if documented[name] != value {
			t.Errorf("docs/reference/limits.md says %q of %s, the program %q", documented[name], name, value)
		}
	}
	for name := range documented {
		if _, known := want[name]; !known && !strings.Contains(name, "---") && !strings.HasSuffix(name, "option") && name != "limit" {
			t.Errorf("docs/reference/limits.md has %q, which is no limit of the program", name)
		}
	}
}

// TestRefusalsNameOptionsThatExist: if an error tells the user to change an option, the option exists.
func TestRefusalsNameOptionsThatExist(t *testing.T) {
	commands := map[string]*pflag.FlagSet{"control": find(t, New(), "control").Flags(), "agent": find(t, New(), "agent").Flags()}
	source, err := os.ReadFile("../../../../../internal/text/limittext/limittext.go")
	options := regexp.MustCompile(`Option = "(.*)"`).FindAllStringSubmatch(string(source), -1)
	if len(options) == 0 {
		t.Fatalf("found no options: %v", err)
	}
	for _, match := range options {
		o := match[1]
		command, flag, _ := strings.Cut(o, " --")
		if flags := commands[command]; flags == nil || flags.Lookup(flag) == nil {
			t.Errorf("there is no option %s", o)
		}
	}
}

func budgetsHaveOptions(t *testing.T, section string) {
	t.Helper()
	options := regexp.MustCompile("(?m)^\\| [^|]+ \\| `--([a-z-]+)`").FindAllStringSubmatch(section, -1)
	if len(options) == 0 {
		t.Error("docs/reference/limits.md has no budgets")
	}
	for _, m := range options {
		if find(t, New(), "group", "alter").Flags().Lookup(m[1]) == nil {
			t.Errorf("docs/reference/limits.md has the budget --%s, which isthmus group alter doesn't know", m[1])
		}
	}
}
