package root

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
)

var update = flag.Bool("update", false, "write the pages in docs/reference")

// processes are the commands that run until they are stopped. Their options are in options.md.
var processes = []string{"agent", "control", "catalog", "console"}

// TestReference: the reference of commands and options says what --help says.
func TestReference(t *testing.T) {
	t.Parallel()
	comparePage(t, "commands.md", commandsPage(t, New()))
	comparePage(t, "options.md", optionsPage(t, New()))
}

const referenceFolder = "../../../../../docs/reference/"

// comparePage fails if a page of the reference has another text. With -update, it writes the page first.
func comparePage(t *testing.T, name, want string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(referenceFolder+name, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(referenceFolder + name); err != nil || string(got) != want {
		t.Errorf("docs/reference/%s is out of date: run make reference (%v)", name, err)
	}
}

func commandsPage(t *testing.T, root *cobra.Command) string {
	var b strings.Builder
	b.WriteString("# Commands\n\n`make reference` writes this page from the program's help texts. `isthmus COMMAND --help` shows the same text, with examples and the\nusual flags. `--help --all` shows all flags.\n\n")
	b.WriteString("| purpose | commands |\n| --- | --- |\n")
	var all []*cobra.Command
	for _, p := range purposes {
		var links []string
		for _, name := range p.commands {
			if name != "help" { // cobra adds it when it runs a command line
				all = append(all, find(t, root, name))
				links = append(links, fmt.Sprintf("[%s](#isthmus-%[1]s)", name))
			}
		}
		fmt.Fprintf(&b, "| %s | %s |\n", strings.TrimSuffix(p.title, ":"), strings.Join(links, ", "))
	}
	b.WriteString("\n## Common options\n\nEvery command has `--help` and `--log-level`. Each command below says which of the other options it has.\n")
	common := map[string]string{} // the name of its set, by row
	for _, set := range commonOptions(t, root) {
		fmt.Fprintf(&b, "\n### %s\n\n%s", set.title, optionHeading)
		for _, f := range set.flags {
			b.WriteString(optionRow(f))
			common[optionRow(f)] = fmt.Sprintf("[%s](#%s)", strings.ToLower(set.title), strings.ReplaceAll(strings.ToLower(set.title), " ", "-"))
			if set.byName {
				common[optionRow(f)] = "`--" + f.Name + "`"
			}
		}
	}
	for _, top := range all {
		eachCommand(top, func(cmd *cobra.Command) { writeCommand(&b, cmd, common) })
	}
	return b.String()
}

// optionSet is a table of options that many commands have.
type optionSet struct {
	title  string
	flags  []*pflag.Flag
	byName bool // a command may have only some of them
}

func commonOptions(t *testing.T, root *cobra.Command) []optionSet {
	topic, bench := find(t, root, "topic", "delete"), find(t, root, "bench", "fetch")
	connection := func(cmd *cobra.Command) []*pflag.Flag {
		_, flags := flagsByHeading(cmd)
		return slices.DeleteFunc(visible(flags[connectionFlags]), func(f *pflag.Flag) bool { return !cli.IsConnection(f.Name) })
	}
	general := []*pflag.Flag{bench.Flag("config")}
	for _, name := range []string{cli.ContextFlag, "log-level", "output", "print-config", "yes"} {
		general = append(general, topic.Flag(name))
	}
	return []optionSet{
		{title: "General options", flags: general, byName: true},
		{title: "Connection to the control plane", flags: connection(topic)},
		{title: "Connection to brokers", flags: connection(find(t, root, "consume"))},
	}
}

func writeCommand(b *strings.Builder, cmd *cobra.Command, common map[string]string) {
	level, use := "###", cmd.UseLine()
	if cmd.Parent() == cmd.Root() {
		level = "##"
	}
	if cmd.DisableFlagsInUseLine {
		use = cmd.CommandPath() + " [command]"
	}
	text := cmd.Long
	if text == "" {
		text = cmd.Short + "."
	}
	fmt.Fprintf(b, "\n%s %s\n\n```text\n%s\n```\n%s", level, cmd.CommandPath(), strings.TrimSuffix(use, " [flags]"), paragraphs(text))
	if level == "##" && slices.Contains(processes, cmd.Name()) {
		fmt.Fprintf(b, "\nSee [the options of %s](options.md#isthmus-%s).\n", cmd.CommandPath(), cmd.Name())
		return
	}
	var rows, shared []string
	for _, f := range visible(cmd.LocalFlags()) {
		if set, is := common[optionRow(f)]; !is {
			rows = append(rows, optionRow(f))
		} else if !slices.Contains(shared, set) {
			shared = append(shared, set)
		}
	}
	if len(rows) > 0 {
		b.WriteString("\n" + optionHeading + strings.Join(rows, ""))
	}
	if slices.Sort(shared); len(shared) > 0 {
		fmt.Fprintf(b, "\nCommon options: %s.\n", strings.Join(shared, ", "))
	}
}

func optionsPage(t *testing.T, root *cobra.Command) string {
	var b strings.Builder
	b.WriteString("# Options\n\n`make reference` writes this page from the program's help texts.\n\n" +
		"These are the options of the processes that run until you stop them. A flag takes precedence over an environment variable, and a\n" +
		"variable over a key in the YAML file of `--config`. `--print-config` shows each value and where it is set.\n" +
		"[Configuration](../operate/configuration.md) says which options to consider first. [Commands](commands.md) has all other commands.\n")
	for _, name := range processes {
		cmd := find(t, root, name)
		fmt.Fprintf(&b, "\n## %s\n", cmd.CommandPath())
		hasFile := cmd.Flag("config") != nil
		titles, flags := flagsByHeading(cmd)
		flags[ownFlags].AddFlagSet(flags[globalFlags])
		for _, title := range slices.DeleteFunc(titles, func(title string) bool { return title == globalFlags }) {
			if title != ownFlags {
				fmt.Fprintf(&b, "\n### %s\n", escaped(strings.TrimSuffix(title, ":")))
			}
			b.WriteString("\n| flag | environment variable | config key | default | meaning |\n| --- | --- | --- | --- | --- |\n")
			for _, f := range visible(flags[title]) {
				variable, key := "", ""
				if cli.IsOption(f) || f.Name == "config" || f.Name == cli.ContextFlag {
					variable = code(cli.EnvName(f.Name))
				}
				if cli.IsOption(f) && hasFile {
					key = code(f.Name)
				}
				spelling, preset, meaning := describeOption(f)
				fmt.Fprintf(&b, "| %s | %s | %s | %s | %s |\n", spelling, variable, key, preset, meaning)
			}
		}
	}
	return b.String()
}

// find returns the command at a path.
func find(t *testing.T, root *cobra.Command, path ...string) *cobra.Command {
	t.Helper()
	cmd, rest, err := root.Find(path)
	if err != nil || len(rest) > 0 {
		t.Fatalf("there is no command %v: %v", path, err)
	}
	return cmd
}

func visible(flags *pflag.FlagSet) (all []*pflag.Flag) {
	flags.VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			all = append(all, f)
		}
	})
	return all
}

const optionHeading = "| option | default | meaning |\n| --- | --- | --- |\n"

func optionRow(f *pflag.Flag) string {
	spelling, preset, meaning := describeOption(f)
	return fmt.Sprintf("| %s | %s | %s |\n", spelling, preset, meaning)
}

// describeOption returns the cells of a flag. Like --help, it leaves out a default that is zero or empty.
func describeOption(f *pflag.Flag) (spelling, preset, meaning string) {
	kind, usage := pflag.UnquoteUsage(f)
	spelling = code(strings.TrimSpace("--" + f.Name + " " + kind))
	if f.Shorthand != "" {
		spelling = code("-"+f.Shorthand) + ", " + spelling
	}
	if preset = f.DefValue; strings.HasPrefix(preset, "[") && strings.HasSuffix(preset, "]") {
		preset = preset[1 : len(preset)-1]
	}
	if slices.Contains([]string{"false", "0", "0s"}, preset) {
		preset = ""
	}
	return spelling, code(preset), escaped(strings.Join(strings.Fields(usage), " "))
}

// code returns a text as code in a table's cell.
func code(text string) string {
	if text == "" {
		return ""
	}
	return "`" + strings.ReplaceAll(text, "|", `\|`) + "`"
}

// markup matches what Markdown would not show as it is. An underscore inside a word is harmless.
var markup = regexp.MustCompile("[\\\\|<*`[]|\\b_")

func escaped(text string) string { return markup.ReplaceAllString(text, `\$0`) }

// paragraphs turns a help text into Markdown. Indented lines keep their layout in a fence.
func paragraphs(text string) string {
	var b strings.Builder
	for paragraph := range strings.SplitSeq(strings.Trim(text, "\n"), "\n\n") {
		for lines := strings.Split(paragraph, "\n"); len(lines) > 0; {
			indented, n := strings.HasPrefix(lines[0], " "), 1
			for n < len(lines) && strings.HasPrefix(lines[n], " ") == indented {
				n++
			}
			if block := strings.Join(lines[:n], "\n"); indented {
				fmt.Fprintf(&b, "\n```text\n%s\n```\n", block)
			} else {
				fmt.Fprintf(&b, "\n%s\n", escaped(block))
			}
			lines = lines[n:]
		}
	}
	return b.String()
}
