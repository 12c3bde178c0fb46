package root

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/words"
)

// helpWidth is the number of columns that help fits into.
const helpWidth = 80

// firstScreen is the help of isthmus: what it takes to share a topic, in the order of use. With the next prompt, it fits into 24 lines.
const firstScreen = `isthmus is a Kafka-compatible cluster that shares topics across cloud accounts.

Try     isthmus demo         see two accounts share data, on this machine
        isthmus playground   run an empty cluster, on this machine

Share   isthmus topic        create and list topics
        isthmus invite       let another account read or write a topic
        isthmus join         accept an invitation, in the other account
        isthmus produce      write records
        isthmus consume      read records
        isthmus why          find out why an account can't read or write
        isthmus grant        give and end access; isthmus revoke ends all

Watch   isthmus console      see and decide everything in a browser
        isthmus status       see what is wrong
        isthmus audit        see who did what

Files   isthmus export       write topics and access to a file
        isthmus diff         see what a file would change
        isthmus apply        make those changes

isthmus COMMAND --help describes a command.
isthmus --help --all lists all commands, also those that run a real cluster.
`

// allFlag asks for the whole help of isthmus in place of firstScreen.
const allFlag = "all"

// purposes are the groups of commands in the whole help of isthmus. A command without a group is under "Other commands".
var purposes = []struct {
	title    string
	commands []string
}{
	{"Try isthmus:", []string{"demo", "playground"}},
	{"Use a cluster:", []string{"produce", "consume", "topic", "schema", "table", "consumer-group", "transaction", "context"}},
	{"Watch a cluster:", []string{"console", "status", "health", "top", "audit", "cost"}},
	{"Run a cluster:", []string{"control", "agent", "catalog", "session", "doctor", "segment", "bench"}},
	{"Share between accounts:", []string{"invite", "join", "find", "request", "mirror"}},
	{"Control access:", []string{"share", "group", "grant", "binding", "whoami", "user", "acl", "quota", "access", "why", "revoke", "iam"}},
	{"Keep a cluster in files:", []string{"export", "diff", "apply"}},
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
	if !cmd.HasParent() && cmd.Flag(allFlag).Value.String() != "true" {
		fmt.Fprint(cmd.OutOrStdout(), firstScreen)
		return
	}
	var b strings.Builder
	text := cmp.Or(cmd.Long, cmd.Short+".")
	b.WriteString(words.Fill(text, helpWidth))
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
			if (!child.IsAvailableCommand() && child.Name() != "help") || (child.GroupID != title && len(cmd.Groups()) > 0) {
				continue
			}
			if !shown {
				shown = true
				fmt.Fprintf(w, "\n%s\n", title)
			}
			left := 2 + child.NamePadding() + 2
			short := strings.ReplaceAll(words.Fill(child.Short, helpWidth-left), "\n", "\n"+strings.Repeat(" ", left))
			fmt.Fprintf(w, "  %-*s%s\n", left-2, child.Name(), short)
		}
	}
}

// The headings of flags that have no heading of their own.
const ownFlags, connectionFlags, globalFlags = "Flags:", "Connection flags (or use a context):", "Global flags:"

// flagsByHeading sorts the flags of a command: its own, those under headings, those of its connection, and those of all commands.
func flagsByHeading(cmd *cobra.Command) (titles []string, flags map[string]*pflag.FlagSet) {
	titles, flags = []string{ownFlags}, map[string]*pflag.FlagSet{}
	client := (cmd.Flags().Lookup(cli.ContextFlag) != nil && cmd.Flags().Lookup("login") != nil) || cmd.Flags().Lookup("brokers") != nil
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
		flag, usage := line[:end], strings.Split(words.Fill(strings.TrimSpace(line[end:]), helpWidth-usageColumn), "\n")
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
