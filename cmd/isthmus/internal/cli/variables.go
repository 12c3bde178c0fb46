package cli

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// People run commands where a server's variables are set: in its container, or in the shell that has started it. Some of those variables
// also name an option of these commands, with another meaning. They can't be ignored everywhere, because scripts set ISTHMUS_GROUP on
// purpose, often to restrict a command. This file has the exceptions.

// servers are the commands for which the variables are meant, with their subcommands.
var servers = []string{"agent", "control", "catalog", "playground", "demo", "standby"}

// serverOptions are the options whose variable has the same form for a server and for another command.
var serverOptions = []string{"bucket", "group", "max-agents", "password-file", "roles", "user"}

// serverForms recognise the values that only a server takes. No such value is valid for another command, and no typo looks like one.
var serverForms = map[string]func(value string) bool{
	"access":  lazyregexp.New(`(?i)^\s*sha256:[0-9a-f]{64}\s*$|\.ya?ml$`).MatchString,
	"catalog": lazyregexp.New(`^\S*:[0-9]+$`).MatchString,
	"id":      func(value string) bool { return nodeID.MatchString(value) && !partOfTopicID.MatchString(value) },
	"port":    lazyregexp.New(`^(tcp|udp|sctp)://`).MatchString, // Kubernetes sets it if a service has the name isthmus
	"state":   func(value string) bool { return strings.ContainsAny(value, `/\`) },
}

// Without its id, topic delete --now destroys the topic that is in use. So only a short number, or a name with a number, counts as a node's
// id, and not a damaged id of a topic, or a script's "null".
var (
	nodeID        = lazyregexp.New(`(?i)^[0-9]{1,2}$|^[a-z0-9.]*[g-z-][a-z0-9._-]*[0-9]$`)
	partOfTopicID = lazyregexp.New(`(?i)[0-9a-f]{6}`)
)

// notChanges are the flags of an alter that say how it works, and not what it changes. The connection options are such flags too.
var notChanges = []string{
	"aws-issuer", "bucket-role", ContextFlag, "iam-endpoint", "log-level", "output", "permissions-boundary", "print", "print-config", "project",
	"resource-group", "sts-endpoint", "subscription", "verbose", "yes",
}

// reports are the last words of the commands that only show something, and narrowing are the options that make them show less.
var (
	reports   = []string{"access", "audit", "check", "denied", "describe", "export", "find", "list", "listeners", "review", "why"}
	narrowing = []string{
		"access", "after", "before", "consumer-group", "contains", "group", "host", "kind", "limit", "longer-than", "pattern", "share", "since", "state",
		"topic", "until", "user", "waiting",
	}
)

// notTyped is the annotation of flags that a variable, a file or a context has set.
const notTyped = "isthmus_not_typed"

// Typed reports whether a flag is on the command line. pflag's Changed is also true if a variable, a file or a context has set it.
func Typed(flags *pflag.FlagSet, name string) bool {
	f := flags.Lookup(name)
	return f != nil && f.Changed && f.Annotations[notTyped] == nil
}

// pathOf returns the words of a command, without the program's name.
func pathOf(cmd *cobra.Command) string {
	_, path, _ := strings.Cut(cmd.CommandPath(), " ")
	return path
}

// variableOf returns the value of an option's variable, and whether the command takes it. note is what the user must know, or "".
func variableOf(cmd *cobra.Command, option string) (value string, takes bool, note string) {
	name := EnvName(option)
	value, set := os.LookupEnv(name)
	if !set || isServer(cmd) {
		return value, set, ""
	}
	shared, flag := slices.Contains(serverOptions, option), printable.Line("--"+option+" "+shell.Quote(value))
	switch isServers := serverForms[option]; {
	case isServers != nil && isServers(value):
		return "", false, ""
	case shared && (addsChange(cmd, option) || bindsNoAgents(cmd, option)):
		return "", false, fmt.Sprintf("%s is ignored, because servers use it too. To use it, type --%s", name, option)
	case value == "":
	case slices.Contains(reports, cmd.Name()) && slices.Contains(narrowing, option):
		note = fmt.Sprintf("this report is limited to %s, because %s is set", flag, name)
	case option == "bucket": // a URL is long, and a refused one may have a secret
		note = fmt.Sprintf("--bucket comes from %s", name)
	case shared:
		note = fmt.Sprintf("%s comes from %s", flag, name)
	}
	return value, true, note
}

// addsChange reports whether an option would add a second change to an alter that has a typed one.
func addsChange(cmd *cobra.Command, option string) (adds bool) {
	selects := pathOf(cmd) == "user alter" && option == "group" // among the users with one name
	if cmd.Name() != "alter" || selects {
		return false
	}
	cmd.Flags().Visit(func(f *pflag.Flag) {
		adds = adds || (Typed(cmd.Flags(), f.Name) && !IsConnection(f.Name) && !slices.Contains(notChanges, f.Name))
	})
	return adds
}

// bindsNoAgents reports whether a new binding is for a person or a catalog, so that an agent's group or roles would only make it fail.
func bindsNoAgents(cmd *cobra.Command, option string) bool {
	other, forAgents := map[string]string{"group": "roles", "roles": "group"}[option]
	if pathOf(cmd) != "binding create" || !forAgents {
		return false
	}
	flags := cmd.Flags()
	on := func(name string) bool { return Typed(flags, name) && flags.Lookup(name).Value.String() != "false" }
	if slices.ContainsFunc([]string{"catalog", "claim", "member", "own", "view"}, on) {
		return true
	}
	return on("admin") && !isGiven(flags.Lookup(other), optionsFile{}) // with both, the identity is an admin and an agent
}

// givesAccess are the commands that open a topic, or the part of it that their filter flags name.
var givesAccess = []string{"grant create", "invite create", "mirror create", "request approve"}

// checkFilterVariables refuses to open a whole topic while a variable asks for a part of it. Variables never set a filter, because
// ISTHMUS_WHERE is also an option of consume.
func checkFilterVariables(cmd *cobra.Command) error {
	if dry := cmd.Flags().Lookup("dry-run"); !slices.Contains(givesAccess, pathOf(cmd)) || (dry != nil && dry.Value.String() == "true") {
		return nil
	}
	var faults []error
	for _, option := range []string{"where", "keep", "hash", "drop"} {
		if name := EnvName(option); os.Getenv(name) != "" && !Typed(cmd.Flags(), option) {
			faults = append(faults, fmt.Errorf("%s is set, but a filter must be typed: give --%s, or run unset %[1]s", name, option))
		}
	}
	return errors.Join(faults...)
}
