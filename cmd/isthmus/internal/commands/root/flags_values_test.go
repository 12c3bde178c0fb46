package root

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
)

func TestEveryIntegerFlagReadsCounts(t *testing.T) {
	root, seen := New(), 0
	cli.ReadAsTyped(root)
	eachCommand(root, func(cmd *cobra.Command) {
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if kind := f.Value.Type(); !strings.Contains(kind, "int") && kind != "count" {
				return
			}
			seen++
			for _, typed := range []string{"020000", "20k", " 20_000"} {
				if err := f.Value.Set(typed); err != nil || !strings.HasSuffix(strings.TrimSuffix(f.Value.String(), "]"), "20000") {
					t.Errorf("%s --%s %q is %s, %v", cmd.CommandPath(), f.Name, typed, f.Value, err)
				}
			}
			for typed, want := range map[string]string{"100.000": "write 100000", "1e20": "1e20"} {
				if err := f.Value.Set(typed); err == nil || !strings.Contains(err.Error(), want) {
					t.Errorf("%s --%s %s: %v", cmd.CommandPath(), f.Name, typed, err)
				}
			}
		})
	})
	if seen < 30 {
		t.Errorf("only %d flags were tried", seen)
	}
}

// printedOptions returns what a command prints for --print-config with a file, without the comments.
func printedOptions(t *testing.T, file string, args ...string) (lines []string, stderr string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "options.yaml")
	if err := os.WriteFile(path, []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	var out, faults bytes.Buffer
	execute(t.Context(), append(args, "--print-config", "--config", path), &out, &faults)
	for line := range strings.Lines(out.String()) {
		lines = append(lines, strings.TrimSpace(line[:strings.LastIndex(line, " # ")]))
	}
	return lines, faults.String()
}

func TestOptionsAreReadAsTyped(t *testing.T) {
	for written, want := range map[string]string{
		"zone: 0912345678":                   "zone: 0912345678",
		"zone: 0123":                         "zone: 0123",
		"zone: 4e2":                          "zone: 4e2",
		"zone: 1.10":                         "zone: 1.10",
		"zone: 2026-01-05":                   "zone: 2026-01-05",
		"zone: True":                         "zone: True",
		"zone: 'null'":                       `zone: "null"`,
		"zone: ' a'":                         `zone: " a"`,
		"group: &g 007\nZone: *g":            "zone: 007",
		"max-connections: 0100":              "max-connections: 100",
		"max-connections: 2k":                "max-connections: 2000",
		"insecure: yes":                      "insecure: true",
		"control: a:1, b:2/,":                "control: [a:1, b:2]",
		"control: |\n  a:1,\n  b:2\n":        "control: [a:1, b:2]",
		"control: [':1', LOCALHOST:2]":       "control: [127.0.0.1:1, localhost:2]",
		"control: '[::1]:1'":                 `control: ["[::1]:1"]`,
		"kafka: ' LOCALHOST:9092/'\nzone: a": `kafka: "localhost:9092"`,
	} {
		printed, stderr := printedOptions(t, written, "agent", "--roles", "fetch")
		if !slices.Contains(printed, want) {
			t.Errorf("%q does not give %q: %q %s", written, want, printed, stderr)
		}
		if again, stderr := printedOptions(t, strings.Join(printed, "\n"), "agent"); !slices.Contains(again, want) {
			t.Errorf("%q does not read back: %q %s", want, again, stderr)
		}
	}
	for written, want := range map[string]string{
		"max-connections: 100.000": "write 100000",
		"max-connections:":         `key "max-connections" is empty`,
		"memory: 100.000":          "write 100000",
		"zone: {a: b}":             `line 1: key "zone" needs a value`,
		"zone: a\nZONE: b":         "twice",
	} {
		if _, stderr := printedOptions(t, written, "agent"); !strings.Contains(stderr, want) {
			t.Errorf("%q: %q lacks %q", written, stderr, want)
		}
	}
	var faults bytes.Buffer
	if code := execute(t.Context(), []string{"group", "list", "--control", "https://127.0.0.1:1"}, &faults, &faults); code != 2 || !strings.Contains(faults.String(), "leave out https://") {
		t.Errorf("a URL as --control: exit code %d, %s", code, &faults)
	}
	t.Setenv("ISTHMUS_MAX_CONNECTIONS", "0100")
	if printed, stderr := printedOptions(t, "", "agent", "--control", "a:1, b:2", "--control", "c:3"); !slices.Contains(printed, "max-connections: 100") || !slices.Contains(printed, "control: [a:1, b:2, c:3]") {
		t.Errorf("variable and flags: %q %s", printed, stderr)
	}
}

func TestTidyFlagsKeepTheirHelp(t *testing.T) {
	usages := func(root *cobra.Command) (all []string) {
		eachCommand(root, func(cmd *cobra.Command) { all = append(all, cmd.Flags().FlagUsages()) })
		return all
	}
	root := New()
	before := usages(root)
	cli.ReadAsTyped(root)
	for i, after := range usages(root) {
		if after != before[i] {
			t.Errorf("the help was\n%s\nand is\n%s", before[i], after)
		}
	}
}
