package main

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/internal/obs"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// newRoot returns the command isthmus with all its subcommands.
func newRoot() *cobra.Command {
	root := &cobra.Command{
		Use:   "isthmus",
		Short: "A Kafka-compatible cluster across cloud accounts that share only a bucket",
		Long: `isthmus is a Kafka-compatible cluster that spans cloud accounts. Agents in one account produce, agents
in another fetch. The accounts share a bucket and nothing else.

  isthmus demo              shows how it works
  isthmus playground        runs an empty cluster to try things
  isthmus control           and isthmus agent run a real one`,
		Example: `  isthmus demo
  isthmus topic --help`,
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.Version = thisBuild().String()
	root.SetVersionTemplate("{{.Version}}\n")
	root.SetFlagErrorFunc(flagFault)
	root.PersistentFlags().String("log-level", "info", "lowest level to log on standard error: debug, info, warn, error")
	root.AddCommand(
		newStatus(), newHealth(), newTop(), newConsole(), newWhoami(),
		newDemo(), newPlayground(), newControl(), newAgent(), newCatalog(),
		newProduce(), newConsume(), newTopic(), newTable(), newConsumerGroup(), newShare(), newGroup(), newGrant(), newBinding(), newUser(), newACL(), newQuota(), withReview(newAccess()), newInvite(), newJoin(), newFind(), newRequest(), newSession(), newTransaction(), newAudit(), newCost(), newIAM(), newDoctor(), newBench(), newSegment(), newVersion(),
	)
	root.AddCommand(newCompletion())
	addContexts(root)
	askFirst(root)
	groupCommands(root)
	completeAll(root)
	root.SetHelpFunc(printHelp)
	refuseStrayArguments(root)
	return root
}

// flagFault turns an error about a flag into a usage error, and suggests a similar flag for an unknown one.
func flagFault(cmd *cobra.Command, err error) error {
	if words := cmd.Flags().Args(); cmd.DisableFlagsInUseLine && len(words) > 0 {
		return cmd.RunE(cmd, words) // the fault is the unknown command before the flag
	}
	var unknown *pflag.NotExistError
	if errors.As(err, &unknown) {
		var known []string
		cmd.Flags().VisitAll(func(f *pflag.Flag) { known = append(known, f.Name) })
		if near := units.Nearest(unknown.GetSpecifiedName(), known); near != "" {
			err = fmt.Errorf("%w: did you mean --%s?", err, near)
		}
	}
	return usage.Error{Err: fmt.Errorf("%w (try: %s --help)", userfile.PointedOut(err), cmd.CommandPath())}
}

// synonyms maps names that people try to the command that they need.
var synonyms = map[string]string{
	"cluster": "status", "info": "status", "leader": "control status", "healthcheck": "health", "ping": "health", "watch": "top", "monitor": "top",
	"server": "control", "controller": "control", "broker": "agent", "node": "agent", "worker": "agent",
	"start": "playground", "run": "playground", "up": "playground", "dev": "playground", "try": "demo", "example": "demo", "quickstart": "demo",
	"invitation": "invite", "invitations": "invite", "accept": "join", "topics": "topic", "groups": "consumer-group", "consumer": "consumer-group", "consumers": "consumer-group", "lag": "consumer-group describe", "offsets": "consumer-group",
	"tables": "table", "iceberg": "table", "sql": "table", "transactions": "transaction", "txn": "transaction", "txns": "transaction",
	"search": "find", "catalogue": "find", "requests": "request", "ask": "request create", "approve": "request approve", "renew": "request renew", "review": "access review",
	"ui": "console", "web": "console", "dashboard": "console", "me": "whoami", "rights": "whoami",
	"who": "access", "permissions": "access", "enforce": "grant enforce", "unshare": "grant delete",
	"acls": "acl", "quotas": "quota", "authorizer": "acl mode", "permission": "grant", "users": "user", "sasl": "user", "scram": "user", "password": "user password", "identity": "binding", "apply": "binding apply",
	"write": "produce", "read": "consume", "fetch": "consume", "tail": "consume", "perf": "bench", "benchmark": "bench",
	"check": "doctor", "diagnose": "doctor", "verify": "segment verify", "dump": "segment dump", "policy": "iam policy", "revoke": "grant delete (ends one grant) or isthmus iam revoke (shuts out a group)", "price": "cost", "logs": "audit",
}

// verbs maps verbs that people try to the verbs that isthmus uses.
var verbs = map[string]string{
	"ls": "list", "show": "describe", "get": "describe", "info": "describe", "add": "create", "new": "create", "set": "alter", "update": "alter", "edit": "alter",
	"add-partitions": "alter", "config": "alter", "alter-config": "alter", "trim-prefix": "trim", "delete-records": "trim", "seek": "reset", "lag": "describe",
	"accept": "approve", "deny": "refuse", "reject": "refuse", "cancel": "withdraw", "extend": "renew",
	"rm": "delete", "remove": "delete", "drop": "delete", "revoke": "delete", "restore": "undelete", "select": "use", "switch": "use",
}

// refuseStrayArguments turns an extra argument or an unknown subcommand into a usage error that says what to type instead.
func refuseStrayArguments(cmd *cobra.Command) {
	for _, child := range cmd.Commands() {
		refuseStrayArguments(child)
	}
	if cmd.HasSubCommands() && !cmd.Runnable() {
		cmd.Args, cmd.DisableFlagsInUseLine = cobra.ArbitraryArgs, true
		cmd.RunE = func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cmd.Help()
			}
			fault := fmt.Errorf("%s has no command %q", cmd.CommandPath(), args[0])
			var known []string
			for _, child := range cmd.Commands() {
				known = append(known, child.Name())
			}
			if meant := synonyms[strings.ToLower(args[0])]; meant != "" && !cmd.HasParent() {
				fault = fmt.Errorf("%w: did you mean %s %s?", fault, cmd.Name(), meant)
			} else if verb := verbs[strings.ToLower(args[0])]; slices.Contains(known, verb) {
				fault = fmt.Errorf("%w: did you mean %s?", fault, verb)
			} else if near := units.Nearest(args[0], known); near != "" {
				fault = fmt.Errorf("%w: did you mean %s?", fault, near)
			}
			return usage.Error{Err: fmt.Errorf("%w (try: %s --help)", fault, cmd.CommandPath())}
		}
		return
	}
	if arguments := cmd.Args; arguments == nil {
		cmd.Args = usageArgs(cobra.NoArgs)
	} else {
		cmd.Args = usageArgs(arguments)
	}
}

// usageArgs turns errors about arguments into usage errors.
func usageArgs(check cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if err := check(cmd, args); err != nil {
			names := argumentNames(cmd)
			switch {
			case len(args) < len(names):
				err = fmt.Errorf("%s needs %s", cmd.CommandPath(), strings.Join(names[len(args):], " and "))
			case len(names) > 0 && len(args) > len(names):
				err = fmt.Errorf("%s takes only %s: leave out %s", cmd.CommandPath(), strings.Join(names, " and "), strings.Join(args[len(names):], " "))
			}
			return usage.Error{Err: fmt.Errorf("%w (try: %s --help)", err, cmd.CommandPath())}
		}
		return nil
	}
}

// argumentNames returns the names of the arguments that a command needs, such as NAME in "create NAME".
func argumentNames(cmd *cobra.Command) (names []string) {
	for _, word := range strings.Fields(cmd.Use)[1:] {
		if word == strings.ToUpper(word) && !strings.HasPrefix(word, "[") && !strings.HasPrefix(word, "-") {
			names = append(names, word)
		}
	}
	return names
}

// newLogger returns a logger for standard error with the level of --log-level.
func newLogger(cmd *cobra.Command) (*slog.Logger, error) {
	name, err := cmd.Flags().GetString("log-level")
	if err != nil {
		return nil, err
	}
	var level slog.Level
	if err := level.UnmarshalText([]byte(name)); err != nil {
		return nil, usage.Error{Err: fmt.Errorf("--log-level %q: use debug, info, warn or error", name)}
	}
	return obs.NewLogger(cmd.ErrOrStderr(), level), nil
}

// output is the format in which a command prints its result.
type output string

func addOutputFlag(cmd *cobra.Command) *output {
	o := output("table")
	cmd.Flags().VarP(&o, "output", "o", "output format: table or json")
	return &o
}

// String implements pflag.Value.
func (o *output) String() string { return string(*o) }

// Type implements pflag.Value.
func (o *output) Type() string { return "format" }

// Set implements pflag.Value.
func (o *output) Set(s string) error {
	if s != "table" && s != "json" {
		return fmt.Errorf("%q is not an output format: use table or json", s)
	}
	*o = output(s)
	return nil
}

func (o *output) json() bool { return *o == "json" }
