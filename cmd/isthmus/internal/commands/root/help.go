package root

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
)

// helpWidth is the number of columns that help fits into.
const helpWidth = 80

// purposes are the groups of commands in the help of isthmus. A command without a group is under "Other commands".
var purposes = []struct {
	title    string
	commands []string
}{
	{"Try isthmus:", []string{"demo", "playground"}},
	{"Use a cluster:", []string{"produce", "consume", "topic", "table", "consumer-group", "transaction", "context"}},
	{"Watch a cluster:", []string{"console", "status", "health", "top", "audit", "cost"}},
	{"Run a cluster:", []string{"control", "agent", "catalog", "session", "doctor", "segment", "bench"}},
	{"Share between accounts:", []string{"invite", "join", "find", "request"}},
	{"Control access:", []string{"share", "group", "grant", "binding", "whoami", "user", "acl", "quota", "access", "iam"}},
	{"Other commands:", []string{"completion", "help", "version"}},
}

// groupCommands assigns the commands of root to their groups.
func groupCommands(root *cobra.Command) {
	for _, p := range purposes {
		root.AddGroup(&cobra.Group{ID: p.title, Title: p.title})
		for _, cmd := range root.Commands() {
			if slices.Contains(p.commands, cmd.Name()) {
				cmd.GroupID = p.title
			}
		}
	}
	other := purposes[len(purposes)-1].title
	root.SetHelpCommandGroupID(other)
	root.SetCompletionCommandGroupID(other)
}

// printHelp prints the help of a command.
func printHelp(cmd *cobra.Command, _ []string) {
	var b strings.Builder
	text := cmd.Long
	if text == "" {
		text = cmd.Short + "."
	}
	b.WriteString(fill(text, helpWidth))
	b.WriteString("\n\nUsage:\n")
	if cmd.Runnable() && !cmd.DisableFlagsInUseLine {
		fmt.Fprintf(&b, "  %s\n", cmd.UseLine())
	}
	if cmd.HasAvailableSubCommands() {
		fmt.Fprintf(&b, "  %s [command]\n", cmd.CommandPath())
	}
	if cmd.HasExample() {
		b.WriteString("\nExamples:\n")
		for line := range strings.Lines(cmd.Example) {
			b.WriteString(fold(strings.TrimRight(line, "\n"), helpWidth) + "\n")
		}
	}
	printCommands(&b, cmd)
	printFlags(&b, cmd)
	if cmd.HasAvailableSubCommands() {
		fmt.Fprintf(&b, "\n%s [command] --help describes a command.\n", cmd.CommandPath())
	}
	fmt.Fprint(cmd.OutOrStdout(), b.String())
}

func printCommands(w io.Writer, cmd *cobra.Command) {
	titles := []string{"Commands:"}
	for i, group := range cmd.Groups() {
		titles = append(titles[:i], group.Title)
	}
	for _, title := range titles {
		shown := false
		for _, child := range cmd.Commands() {
			if !child.IsAvailableCommand() && child.Name() != "help" || child.GroupID != title && len(cmd.Groups()) > 0 {
				continue
			}
			if !shown {
				shown = true
				fmt.Fprintf(w, "\n%s\n", title)
			}
			left := 2 + child.NamePadding() + 2
			short := strings.ReplaceAll(fill(child.Short, helpWidth-left), "\n", "\n"+strings.Repeat(" ", left))
			fmt.Fprintf(w, "  %-*s%s\n", left-2, child.Name(), short)
		}
	}
}

// The headings of flags that have no heading of their own.
const ownFlags, connectionFlags, globalFlags = "Flags:", "Connection flags (or use a context):", "Global flags:"

// flagsByHeading sorts the flags of a command: its own, those under headings, those of its connection, and those of all commands.
func flagsByHeading(cmd *cobra.Command) (titles []string, flags map[string]*pflag.FlagSet) {
	titles, flags = []string{ownFlags}, map[string]*pflag.FlagSet{}
	client := cmd.Flags().Lookup(cli.ContextFlag) != nil && cmd.Flags().Lookup("login") != nil || cmd.Flags().Lookup("brokers") != nil
	add := func(f *pflag.Flag) {
		title := ownFlags
		switch of := f.Annotations[cli.HeadingOf]; {
		case slices.Contains([]string{"help", "version", "log-level"}, f.Name):
			title = globalFlags
		case of != nil:
			title = of[0]
		case client && cmd.Parent().Name() != "context" && (cli.IsConnection(f.Name) || f.Name == cli.ContextFlag || f.Name == "print-config"):
			title = connectionFlags
		}
		if !slices.Contains(titles, title) {
			titles = append(titles, title)
		}
		if flags[title] == nil {
			flags[title] = pflag.NewFlagSet("", pflag.ContinueOnError)
		}
		flags[title].AddFlag(f)
	}
	cmd.LocalFlags().VisitAll(add)
	cmd.InheritedFlags().VisitAll(add)
	last := func(title string) int { return slices.Index([]string{connectionFlags, globalFlags}, title) }
	slices.SortStableFunc(titles, func(a, b string) int { return last(a) - last(b) })
	return titles, flags
}

func printFlags(w io.Writer, cmd *cobra.Command) {
	titles, flags := flagsByHeading(cmd)
	for _, title := range titles {
		if f := flags[title]; f != nil && f.HasAvailableFlags() {
			fmt.Fprintf(w, "\n%s\n%s", title, usages(f))
		}
	}
}

// usageColumn is the column where flag descriptions start.
const usageColumn = 30

// usages returns the flags with their descriptions. A description starts on the next line if the flag is too long.
func usages(f *pflag.FlagSet) string {
	var b strings.Builder
	for line := range strings.Lines(f.FlagUsages()) {
		line = strings.TrimRight(line, " \n")
		end := len(line)
		if at := strings.Index(strings.TrimLeft(line, " "), "   "); at > 0 {
			end = len(line) - len(strings.TrimLeft(line, " ")) + at
		}
		flag, usage := line[:end], strings.Split(fill(strings.TrimSpace(line[end:]), helpWidth-usageColumn), "\n")
		if len(flag)+2 > usageColumn {
			fmt.Fprintln(&b, flag)
			flag = ""
		}
		for _, part := range usage {
			fmt.Fprintf(&b, "%-*s%s\n", usageColumn, flag, part)
			flag = ""
		}
	}
	return b.String()
}

// fill breaks a text into lines of at most width columns. Indented lines stay as they are, unless they are too long. If one has an
// explanation in a column, as in "  json   an object", the explanation stays in that column.
func fill(text string, width int) string {
	var lines []string
	column := -1 // of the text that the next line may continue; -1 if there is none
	for line := range strings.SplitSeq(strings.Trim(text, "\n"), "\n") {
		words := strings.TrimLeft(line, " ")
		indent := len(line) - len(words)
		if words == "" {
			lines, column = append(lines, ""), -1
			continue
		}
		if indent != column {
			head := line[:indent]
			column = indent
			if at := strings.LastIndex(words, "   "); at > 0 && indent > 0 {
				column, head, words = indent+at+3, line[:indent+at+3], words[at+3:]
			}
			lines = append(lines, head)
		}
		for _, word := range strings.Fields(words) {
			last := &lines[len(lines)-1]
			switch {
			case len(*last) <= column:
				*last += word
			case len(*last)+1+len(word) <= width:
				*last += " " + word
			default:
				lines = append(lines, strings.Repeat(" ", column)+word)
			}
		}
		if indent > 0 && column == indent {
			column = -1 // a line of code
		}
	}
	return strings.Join(lines, "\n")
}

// fold wraps a long example command before its flags, in a way that a shell still reads as one command.
func fold(line string, width int) string {
	const more, rest = ` \`, "      "
	if len(line) <= width {
		return line
	}
	var done []string
	open := ""
	for _, part := range strings.SplitAfter(strings.ReplaceAll(line, " -", "\x00 -"), "\x00") {
		part = strings.TrimSuffix(part, "\x00")
		if open != "" && len(open)+len(part)+len(more) > width {
			done, open = append(done, open+more), rest+strings.TrimLeft(part, " ")
			continue
		}
		open += part
	}
	return strings.Join(append(done, open), "\n")
}
