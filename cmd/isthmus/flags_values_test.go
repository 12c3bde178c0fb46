package main

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func TestEveryIntegerFlagReadsCounts(t *testing.T) {
	root, seen := newRoot(), 0
	readAsTyped(root)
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
	run(t.Context(), append(args, "--print-config", "--config", path), &out, &faults)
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
		"max-connections:":                   "max-connections: 20000",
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
		"memory: 100.000":          "write 100000",
		"zone: {a: b}":             `line 1: key "zone" needs a value`,
		"zone: a\nZONE: b":         "twice",
	} {
		if _, stderr := printedOptions(t, written, "agent"); !strings.Contains(stderr, want) {
			t.Errorf("%q: %q lacks %q", written, stderr, want)
		}
	}
	var faults bytes.Buffer
	if code := run(t.Context(), []string{"group", "list", "--control", "https://127.0.0.1:1"}, &faults, &faults); code != 2 || !strings.Contains(faults.String(), "leave out https://") {
		t.Errorf("a URL as --control: exit code %d, %s", code, &faults)
	}
	t.Setenv("ISTHMUS_MAX_CONNECTIONS", "0100")
	if printed, stderr := printedOptions(t, "", "agent", "--control", "a:1, b:2", "--control", "c:3"); !slices.Contains(printed, "max-connections: 100") || !slices.Contains(printed, "control: [a:1, b:2, c:3]") {
		t.Errorf("variable and flags: %q %s", printed, stderr)
	}
}

// An empty list of shares means all of them.
func TestAListOfEmptyItemsIsNotAnEmptyList(t *testing.T) {
	if got := tidyItems([]string{"", ""}, strings.TrimSpace); len(got) == 0 {
		t.Error("the items are gone")
	}
}

func TestTidyFlagsKeepTheirHelp(t *testing.T) {
	usages := func(root *cobra.Command) (all []string) {
		eachCommand(root, func(cmd *cobra.Command) { all = append(all, cmd.Flags().FlagUsages()) })
		return all
	}
	root := newRoot()
	before := usages(root)
	readAsTyped(root)
	for i, after := range usages(root) {
		if after != before[i] {
			t.Errorf("the help was\n%s\nand is\n%s", before[i], after)
		}
	}
}

func TestAccessConfigIsReadAsTyped(t *testing.T) {
	file, err := readAccessFile("-", strings.NewReader(`
shares: [{name: 1.10, account: 012345670123, roles: [{external_id: 0912345678}]}]
groups: [{name: 0123, zones: [01, 4e2], quota: {requests: 020000, bytes_in: 0100, connections: 5000M}}]
bindings: [{name: b, match: {sub: 109876543210987654321}, grant: {max_agents: 010}}, {name: c, grant: {max_agents: 2k}}]
`))
	if err != nil {
		t.Fatal(err)
	}
	s, g, b := file.Shares[0], file.Groups[0], file.Bindings
	got := []string{s.Name, s.Account, s.Roles[0].ExternalID, g.Name, g.Zones[0], g.Zones[1], b[0].Match.Subject}
	for _, n := range []int64{int64(g.Quota.Requests), int64(g.Quota.BytesIn), int64(g.Quota.Connections), int64(b[0].Grant.MaxAgents), int64(b[1].Grant.MaxAgents)} {
		got = append(got, strconv.FormatInt(n, 10))
	}
	if want := "1.10 012345670123 0912345678 0123 01 4e2 109876543210987654321 20000 100 5000000000 10 2000"; strings.Join(got, " ") != want {
		t.Errorf("read %q, want %q", got, want)
	}
	for _, written := range []string{"groups: [{quota: {requests: 100.000}}]", "groups: [{quota: {bytes_in: 100.000}}]", "bindings: [{grant: {max_agents: 100.000}}]"} {
		if _, err := readAccessFile("-", strings.NewReader(written)); err == nil || !strings.Contains(err.Error(), `line 1: "100.000" is ambiguous`) {
			t.Errorf("%s: %v", written, err)
		}
	}
}
