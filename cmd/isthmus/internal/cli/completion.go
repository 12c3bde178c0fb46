package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Completions says what a shell offers for the arguments and flags of some commands. A key is a flag's name, or an argument's placeholder
// in a usage line. A key that starts with commands, such as "topic undelete NAME" or "topic --config", applies only to those commands and
// takes precedence. A command can also set its own function, unless the console runs it: cobra never frees a flag that has a completion.
type Completions struct {
	Arguments map[string]cobra.CompletionFunc
	Flags     map[string]cobra.CompletionFunc
	Free      []string // flags whose values only the user knows
	Plain     bool     // all flags with numbers and similar values are free
}

// Completions for values without a list.
var (
	Freely      = cobra.FixedCompletions(nil, cobra.ShellCompDirectiveNoFileComp)
	AnyFile     = cobra.FixedCompletions(nil, cobra.ShellCompDirectiveDefault)
	OnlyFolders = cobra.FixedCompletions(nil, cobra.ShellCompDirectiveFilterDirs)
)

// OneOf offers fixed values.
func OneOf(all ...string) cobra.CompletionFunc {
	return cobra.FixedCompletions(all, cobra.ShellCompDirectiveNoFileComp)
}

// Several offers words for a comma-separated list.
func Several(all ...string) cobra.CompletionFunc {
	return func(_ *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
		return next(all, typed), cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
	}
}

// next returns the list typed so far, extended by each word that it does not contain yet.
func next(all []string, typed string) (offers []string) {
	before := typed[:strings.LastIndex(typed, ",")+1]
	for _, word := range all {
		if !slices.Contains(strings.Split(before, ","), word) {
			offers = append(offers, before+word)
		}
	}
	return offers
}

// Apply sets the completions that c knows for a command and its subcommands. Arguments and flags that have a completion keep it.
func (c Completions) Apply(cmd *cobra.Command) {
	for _, child := range cmd.Commands() {
		c.Apply(child)
	}
	if cmd.HasParent() && !cmd.HasSubCommands() && cmd.ValidArgsFunction == nil {
		cmd.ValidArgsFunction = c.arguments(cmd)
	}
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if _, own := cmd.GetFlagCompletionFunc(f.Name); own || f.Hidden {
			return
		}
		if offer := c.flag(cmd, f); offer != nil {
			CompleteWith(cmd, f.Name, offer)
		}
	})
}

// arguments returns the completion of a command's arguments, or nil if c lacks one of them.
func (c Completions) arguments(cmd *cobra.Command) cobra.CompletionFunc {
	var offers []cobra.CompletionFunc
	for _, placeholder := range Placeholders(cmd) {
		offer := lookUp(c.Arguments, cmd, strings.Trim(placeholder, "[]."))
		if offer == nil {
			return nil
		}
		offers = append(offers, offer)
	}
	return Positional(offers...)
}

// Positional completes the first argument with the first offer, the second with the second, and so on.
func Positional(offers ...cobra.CompletionFunc) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		if len(args) < len(offers) {
			return offers[len(args)](cmd, args, typed)
		}
		if len(offers) > 0 && strings.HasSuffix(cmd.Use, "]...") {
			return offers[len(offers)-1](cmd, args, typed)
		}
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
}

// Placeholders returns the arguments in the usage of a command, such as NAME and [FILE]. Flag values are not included.
func Placeholders(cmd *cobra.Command) (all []string) {
	afterFlag := false
	for _, word := range strings.Fields(cmd.Use)[1:] {
		if flag := strings.HasPrefix(word, "-"); flag || afterFlag {
			afterFlag = flag
			continue
		}
		all = append(all, word)
	}
	return all
}

// plainTypes are the flag types with numeric or similar values.
var plainTypes = []string{"bool", "count", "duration", "size", "float64", "int", "int32", "int64", "uint64", "intSlice", "int32Slice"}

func (c Completions) flag(cmd *cobra.Command, f *pflag.Flag) cobra.CompletionFunc {
	if offer := lookUp(c.Flags, cmd, "--"+f.Name); offer != nil {
		return offer
	}
	if offer := c.Flags[f.Name]; offer != nil {
		return offer
	}
	if slices.Contains(c.Free, f.Name) || (slices.Contains(plainTypes, f.Value.Type()) && c.Plain) {
		return Freely
	}
	return nil
}

// lookUp finds the most specific entry for a command: the one with the most commands before the name. In a tie, the subcommand's entry
// wins.
func lookUp(table map[string]cobra.CompletionFunc, cmd *cobra.Command, name string) cobra.CompletionFunc {
	path := strings.Fields(cmd.CommandPath())[1:]
	for length := len(path); length > 0; length-- {
		for from := len(path) - length; from >= 0; from-- {
			if offer := table[strings.Join(path[from:from+length], " ")+" "+name]; offer != nil {
				return offer
			}
		}
	}
	return table[name]
}

// Silently offers nothing. Printing the error would garble the line being typed, so it goes to the file in BASH_COMP_DEBUG_FILE.
func Silently(err error) ([]string, cobra.ShellCompDirective) {
	if err != nil {
		cobra.CompDebugln(err.Error(), false)
	}
	return nil, cobra.ShellCompDirectiveNoFileComp
}

// CompleteWith sets what a shell offers for a flag. Commands that the console runs must use Completions instead.
func CompleteWith(cmd *cobra.Command, flag string, offer cobra.CompletionFunc) {
	if err := cmd.RegisterFlagCompletionFunc(flag, offer); err != nil {
		panic(err) // the flag exists
	}
}
