package compat

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/agent"
)

// versionEnv makes this test binary one of two versions of a program.
const versionEnv = "COMPAT_TEST_VERSION"

func TestMain(m *testing.M) {
	version := os.Getenv(versionEnv)
	if version == "" {
		os.Exit(m.Run())
	}
	root := &cobra.Command{Use: "isthmus"}
	topic := &cobra.Command{Use: "topic"}
	run := func(*cobra.Command, []string) {}
	create := &cobra.Command{Use: "create NAME", Run: run}
	f := create.Flags()
	f.Int("partitions", 1, "number of partitions")
	f.StringP("output", "o", "table", "how to print")
	if version == "old" {
		f.String("share", "", "name of a share")
		f.Int("copies", 1, "number of copies")
		f.Bool("force", false, "do it")
		f.Int("replicas", 0, "number of copies")
		if err := f.MarkDeprecated("replicas", "use --copies"); err != nil {
			panic(err)
		}
		topic.AddCommand(&cobra.Command{Use: "drop NAME", Run: run}, &cobra.Command{Use: "list", Run: run})
	} else {
		f.String("share", "", "name of a share")
		f.Int("copies", 3, "number of copies")
		f.Bool("new", false, "a new one")
		if err := f.MarkDeprecated("share", "it does nothing"); err != nil {
			panic(err)
		}
		topic.AddCommand(&cobra.Command{Use: "drop TOPIC", Run: run, Hidden: true})
	}
	topic.AddCommand(create)
	root.AddCommand(topic)
	if root.Execute() != nil {
		os.Exit(2)
	}
	os.Exit(0)
}

func TestCommands(t *testing.T) {
	path, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	released := Surface{}
	t.Setenv(versionEnv, "old")
	if err := (program{path}).recordCommands(t.Context(), released, "isthmus"); err != nil {
		t.Fatal(err)
	}
	check := func() (lines []string) {
		breaks, err := program{path}.checkCommands(t.Context(), released)
		if err != nil {
			t.Fatal(err)
		}
		for _, b := range breaks {
			lines = append(lines, b.Line+": "+b.Found)
		}
		return lines
	}
	if got := check(); len(got) > 0 {
		t.Errorf("the same version breaks %q", got)
	}
	t.Setenv(versionEnv, "new")
	want := []string{
		"flag isthmus topic create --force bool : --force=true is refused on the command line",
		`flag isthmus topic create --copies int 1: the default is now "3"`,
		"command isthmus topic list: is gone",
	}
	if got := check(); !slices.Equal(got, want) {
		t.Errorf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestArgumentsMayBecomeOptional(t *testing.T) {
	if !takes("access [ARG]", "access ARG") || takes("access ARG", "access [ARG]") || takes("access [ARG]", "access ARG ARG") {
		t.Error("only a command that takes all earlier arguments keeps its promise")
	}
}

// A sample that the program refuses would be reported as a break of its option.
func TestSamplesAreValid(t *testing.T) {
	if n, err := strconv.Atoi(option{kind: "count"}.sample()); err != nil || n <= 0 {
		t.Errorf("count: %d, %v", n, err)
	}
	if listeners, err := agent.ParseListeners(option{kind: "listener"}.sample()); err != nil || len(listeners) != 1 {
		t.Errorf("listener: %v, %v", listeners, err)
	}
	if got := (option{kind: "count", preset: "60M"}).sample(); got != "60M" {
		t.Errorf("the sample is %s, want the released default", got)
	}
}
