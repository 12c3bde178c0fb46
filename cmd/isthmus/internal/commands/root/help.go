package root

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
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
        isthmus mirror       copy a topic, or only some of its rows and fields
        isthmus why          find out why an account can't read or write
        isthmus revoke       remove an account's access

Watch   isthmus console      manage the cluster in a browser
        isthmus status       see what is wrong
        isthmus audit        see who did what

Files   isthmus export       write topics and access to a file
        isthmus apply        apply such a file; isthmus diff shows the changes

isthmus COMMAND --help describes a command.
isthmus --help --all lists all commands, also those that run a real cluster.
`

// allFlag asks for the whole help: all commands in place of firstScreen, and all flags in place of the usual ones.
const allFlag = "all"

// purposes are the groups of commands in the whole help of isthmus. A command without a group is under "Other commands".
var purposes = []struct {
	title    string
	commands []string
}{
	{"Try isthmus:", []string{"demo", "playground"}},
	{"Use a cluster:", []string{"produce", "consume", "topic", "erase", "recover", "schema", "table", "consumer-group", "transaction", "context"}},
	{"Watch a cluster:", []string{"console", "status", "health", "top", "audit", "cost"}},
	{"Run a cluster:", []string{"control", "agent", "catalog", "standby", "session", "doctor", "segment", "bench"}},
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
	all := cmd.Flag(allFlag)
	writeHelp(cmd, all != nil && all.Value.String() == "true")
}

// allowWholeHelp makes a command line print the whole help if it has --all beside --help. It does so in the handler of wrong flags,
// because as a real flag, --all would be accepted and ignored in isthmus topic delete orders --all.
func allowWholeHelp(cmd *cobra.Command, line []string) {
	for _, child := range cmd.Commands() { // some have a handler of their own
		allowWholeHelp(child, line)
	}
	if end := slices.Index(line, "--"); end >= 0 {
		line = line[:end]
	}
	otherwise := cmd.FlagErrorFunc()
	cmd.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		switch unknown, ok := errors.AsType[*pflag.NotExistError](err); {
		case !ok || unknown.GetSpecifiedName() != allFlag:
			return otherwise(cmd, err)
		case slices.Contains(line, "--help") || slices.Contains(line, "-h"):
		case cmd.Name() == "help":
			path := slices.DeleteFunc(slices.Clone(line), func(word string) bool { return word == "help" || strings.HasPrefix(word, "-") })
			if cmd, _, err = cmd.Root().Find(path); err != nil {
				return cli.UsageError(err)
			}
			cmd.InitDefaultHelpFlag()
		default:
			return otherwise(cmd, err)
		}
		writeHelp(cmd, true)
		return nil
	})
}

func writeHelp(cmd *cobra.Command, whole bool) {
	if !cmd.HasParent() && !whole {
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
	printFlags(&b, cmd, whole)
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
