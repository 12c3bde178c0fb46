package root

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dustin/go-humanize"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// copiedMark follows a value that is not generated.
const copiedMark = "†"

// TestReferenceOfLimits: docs/reference/limits.md has every limit that an option changes. Each value in its tables is the program's, or
// has the copiedMark.
func TestReferenceOfLimits(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile(referenceFolder + "limits.md")
	if err != nil {
		t.Fatal(err)
	}
	options, fixed := limitOptions(t), fixedLimits(t)
	lines, section, inTable := strings.Split(string(page), "\n"), "", false
	for i, line := range lines {
		if title, is := strings.CutPrefix(line, "## "); is {
			section = title
		}
		if !strings.HasPrefix(line, "| ") || strings.HasPrefix(line, "| ---") {
			inTable = strings.HasPrefix(line, "| ---")
			continue
		}
		if !inTable { // the heading of a table
			continue
		}
		cells := strings.Split(line, " | ")
		name := strings.TrimPrefix(cells[0], "| ")
		if command := map[string]string{"Of a cluster": "control", "Of an agent": "agent"}[section]; command != "" {
			option := command + " " + strings.Trim(cells[2], "` |")
			if cells[1] = options[option]; cells[1] == "" {
				t.Fatalf("docs/reference/limits.md has %s twice, or it is no limit of the program", option)
			}
			delete(options, option)
		} else {
			cells[1] = withValues(t, name, cells[1], fixed[name])
			delete(fixed, name)
		}
		lines[i] = strings.Join(cells, " | ")
	}
	for option := range options {
		t.Errorf("docs/reference/limits.md has no row for %s", option)
	}
	for name := range fixed {
		t.Errorf("docs/reference/limits.md has no row %q", name)
	}
	_, budgets, _ := strings.Cut(string(page), "\n## Of a group\n")
	budgets, _, _ = strings.Cut(budgets, "\n## ")
	budgetsHaveOptions(t, budgets)
	comparePage(t, "limits.md", strings.Join(lines, "\n"))
}

// limitOptions returns the defaults of the options that are limits, by command and option.
func limitOptions(t *testing.T) map[string]string {
	defaults := map[string]string{}
	find(t, New(), "control").Flags().VisitAll(func(f *pflag.Flag) {
		if slices.Contains(f.Annotations[cli.HeadingOf], "Limits and durations that most clusters never change:") {
			defaults["control --"+f.Name] = f.DefValue
		}
	})
	agent := find(t, New(), "agent").Flags()
	for _, name := range []string{"memory", "max-request-bytes", "max-connections"} {
		defaults["agent --"+name] = agent.Lookup(name).DefValue
	}
	return defaults
}

// quantity matches a count, a size or a duration, and the copiedMark behind it.
var quantity = regexp.MustCompile(`\b(?:(?:\d+[hms])+\b|\d+(?:,\d{3})*(?: ?[KMG]iB)?)` + copiedMark + "?")

// withValues replaces the quantities in a cell that have no copiedMark by the values, in order. A size stays a size.
func withValues(t *testing.T, name, cell string, values []any) string {
	cell = quantity.ReplaceAllStringFunc(cell, func(old string) string {
		if strings.HasSuffix(old, copiedMark) {
			return old
		}
		if len(values) == 0 {
			t.Fatalf("docs/reference/limits.md, row %q: add the source of %s to fixedLimits, or mark it with %s", name, old, copiedMark)
		}
		value := values[0]
		values = values[1:]
		n, isNumber := value.(int64)
		switch {
		case !isNumber:
			return fmt.Sprint(value)
		case strings.HasSuffix(old, "iB"):
			return units.Bytes(n).String()
		}
		return humanize.Comma(n)
	})
	if len(values) > 0 {
		t.Errorf("docs/reference/limits.md, row %q: there is no place for %v", name, values)
	}
	return cell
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
