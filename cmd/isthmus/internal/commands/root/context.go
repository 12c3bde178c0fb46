package root

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/contexts"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// addContexts adds --context to every command that uses a cluster, and adds the context command, which accepts the options of all of
// them.
func addContexts(root *cobra.Command) {
	options := pflag.NewFlagSet("", pflag.ContinueOnError)
	var add func(cmd *cobra.Command)
	add = func(cmd *cobra.Command) {
		for _, child := range cmd.Commands() {
			add(child)
		}
		f := cmd.Flags()
		if cmd.Name() == "agent" || !slices.ContainsFunc(cli.AddressOptions, func(name string) bool { return f.Lookup(name) != nil }) {
			return
		}
		f.String(cli.ContextFlag, "", "context that holds the connection options; '' is none; default: the one in use")
		if cmd.Parent().Name() == "bench" {
			flag := f.Lookup(cli.ContextFlag)
			flag.Usage = "context that holds the connection options; default: none, even if one is in use"
			flag.Annotations = map[string][]string{cli.OnlyAsked: {}}
		}
		if f.Lookup("print-config") == nil {
			cli.AddPrintConfigFlag(cmd)
		}
		f.VisitAll(func(flag *pflag.Flag) {
			if cli.IsConnection(flag.Name) && options.Lookup(flag.Name) == nil {
				options.AddFlag(storedOption(flag))
			}
		})
	}
	add(root)
	root.AddCommand(newContext(options))
}

// storedOption is another command's option without its default value, because a context does not store defaults.
func storedOption(flag *pflag.Flag) *pflag.Flag {
	none := ""
	if _, list := flag.Value.(pflag.SliceValue); list {
		none = "[]"
	}
	return &pflag.Flag{Name: flag.Name, Usage: flag.Usage, Value: flag.Value, DefValue: none, NoOptDefVal: flag.NoOptDefVal}
}

// newContext returns the context command. A context can hold any of the given options.
func newContext(options *pflag.FlagSet) *cobra.Command {
	cmd := cli.Parent("context", "Save connection options under a name, and switch between them",
		"  isthmus context create prod --control control.example:7400 --control-pin sha256:... --login aws-sigv4\n  isthmus context use prod",
		newContextCreate(options), newContextList(), newContextDescribe(), newContextUse(), newContextAlter(options), newContextDelete())
	cmd.Long = `A context is a name for a cluster. It holds the options with which commands connect to it, such as --control, --login and --brokers. Commands
take them from the context in use, or from the one that --context or ISTHMUS_CONTEXT names. A flag or a variable overrides the context.

The context in use does not apply to a command that names another cluster with --control or --brokers. But if it has no --brokers, it
lends its --tls-ca to a command with --sasl-user and no option for TLS. Contexts never apply to the servers, isthmus agent and isthmus control.`
	return cmd
}

// contextResult is a context as commands print it.
type contextResult struct {
	Name    string            `json:"name"`
	Current bool              `json:"current"` // in use
	Options map[string]string `json:"options"` // in flag syntax
}

func resultOf(f *contexts.File, name string) (contextResult, error) {
	options, err := f.Get(name)
	r := contextResult{name, name == f.Current(), map[string]string{}}
	for option, values := range options {
		r.Options[option] = strings.Join(values, ",")
	}
	return r, err
}

// cluster describes the cluster of a context in a few words.
func (r contextResult) cluster() string {
	var parts []string
	for _, option := range []struct{ name, means string }{{"control", "control plane at "}, {"brokers", "brokers "}, {"login", "login "}} {
		if value := r.Options[option.name]; value != "" {
			parts = append(parts, option.means+value)
		}
	}
	if len(parts) == 0 {
		return "without an address"
	}
	return strings.Join(parts, ", ")
}

// changeContexts changes the contexts file and returns one context from the result.
func changeContexts(name string, change func(f *contexts.File) error) (r contextResult, err error) {
	path, err := contexts.Path()
	if err != nil {
		return r, err
	}
	err = contexts.Change(path, func(f *contexts.File) error {
		if err := change(f); err != nil || name == "" {
			return err
		}
		r, err = resultOf(f, name)
		return err
	})
	return r, err
}

func newContextCreate(options *pflag.FlagSet) *cobra.Command {
	var use bool
	cmd := &cobra.Command{
		Use: "create NAME", Short: "Create a context", Args: cobra.ExactArgs(1),
		Long: `create saves options under a name. The first context is used right away. To switch to a later one, add --use or run isthmus context use.

The file contains no secrets, only the paths of files that do.`,
		Example: "  isthmus context create lab --control 127.0.0.1:7400 --brokers 127.0.0.1:9092\n" +
			"  isthmus context create prod --control control.example:7400 --control-pin sha256:... --login aws-sigv4 --use",
	}
	cmd.Flags().BoolVar(&use, "use", false, "use the context from now on")
	cmd.Flags().AddFlagSet(copied(options))
	return cli.Locally(cmd, func(o *cli.Operator, args []string) error {
		given := contexts.Options{}
		if err := giveOptions(cmd.Flags(), given); err != nil {
			return err
		}
		if given["control"] == nil && given["brokers"] == nil {
			return usage.Error{Err: errors.New("name the cluster with --control, --brokers or both, such as --control control.example:7400")}
		}
		r, err := changeContexts(args[0], func(f *contexts.File) error {
			if _, err := f.Get(args[0]); err == nil {
				return fmt.Errorf("context %q already exists: change it with isthmus context alter %s", args[0], args[0])
			}
			first := len(f.Names()) == 0
			if err := f.Put(args[0], given); err != nil {
				return usage.Error{Err: err}
			}
			if !use && !first {
				return nil
			}
			return f.Use(args[0])
		})
		if err != nil {
			return err
		}
		noteFiles(o, given)
		if !r.Current {
			return o.Print(r, "", [][]any{{"created context " + r.Name + "; isthmus context use " + r.Name + " chooses it"}})
		}
		noteOverrides(o)
		return o.Print(r, "", [][]any{{"created context " + r.Name + ", which is in use: " + r.cluster()}})
	})
}

// copied returns copies of flags, so that two commands can have them.
func copied(options *pflag.FlagSet) *pflag.FlagSet {
	all := pflag.NewFlagSet("", pflag.ContinueOnError)
	options.VisitAll(func(f *pflag.Flag) { all.AddFlag(storedOption(f)) })
	return all
}

// giveOptions sets the options that are on the command line. File paths become absolute.
func giveOptions(flags *pflag.FlagSet, to contexts.Options) error {
	here, err := os.Getwd()
	if err != nil {
		return err
	}
	flags.Visit(func(f *pflag.Flag) {
		if !cli.IsConnection(f.Name) {
			return
		}
		values := contexts.Values(strings.Split(cli.FlagValue(f), ","))
		if _, list := f.Value.(pflag.SliceValue); !list {
			values = contexts.Values{f.Value.String()}
		}
		if cli.IsFile(f.Name) {
			if userfile.IsText(values[0]) {
				err = usage.Error{Err: fmt.Errorf("--%s: name a file that exists, because a context stores no certificates or keys", f.Name)}
			}
			values[0] = cli.AbsolutePath(values[0], here)
		}
		if strings.Join(values, "") == "" {
			delete(to, f.Name)
			return
		}
		to[f.Name] = values
	})
	if err != nil {
		return err
	}
	return checkLogin(to)
}

// checkLogin reports control plane options that conflict or are incomplete.
func checkLogin(options contexts.Options) error {
	l := login.Default()
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	cli.AddLoginFlags(flags, &l)
	flags.VisitAll(cli.TidyFlag)
	for option, values := range options {
		if flags.Lookup(option) != nil {
			if err := flags.Set(option, strings.Join(values, ",")); err != nil {
				return usage.Error{Err: err}
			}
		}
	}
	_, err := l.UsesTLS()
	if err = errors.Join(l.Check(), err); err != nil {
		return usage.Error{Err: err}
	}
	return nil
}

// noteFiles prints a note for each file that can't be read.
func noteFiles(o *cli.Operator, options contexts.Options) {
	for _, option := range slices.Sorted(maps.Keys(options)) {
		if cli.IsFile(option) {
			if _, err := userfile.Read(options[option][0], userfile.Keys); err != nil {
				o.Note("--%s: %v", option, err)
			}
		}
	}
}

// noteOverrides prints a note for each variable that overrides the context in use.
func noteOverrides(o *cli.Operator) {
	for _, option := range append([]string{cli.ContextFlag}, cli.AddressOptions...) {
		if value, set := os.LookupEnv(cli.EnvName(option)); set {
			o.Note("%s=%s is set and overrides the context in use", cli.EnvName(option), value)
		}
	}
}

func newContextList() *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List the contexts", Example: "  isthmus context list --output json"}
	return cli.Locally(cmd, func(o *cli.Operator, _ []string) error {
		f, err := cli.ReadContexts()
		if err != nil {
			return err
		}
		data, rows := []contextResult{}, [][]any{}
		for _, name := range f.Names() {
			r, err := resultOf(f, name)
			if err != nil {
				return err
			}
			data = append(data, r)
			rows = append(rows, []any{name, words.YesOrDash(r.Current), words.OrDash(r.Options["control"]), words.OrDash(r.Options["login"]), words.OrDash(r.Options["brokers"])})
		}
		if len(data) > 0 {
			noteOverrides(o)
		}
		return o.Print(data, "CONTEXT\tIN USE\tCONTROL\tLOGIN\tBROKERS", rows)
	})
}

func newContextDescribe() *cobra.Command {
	cmd := &cobra.Command{
		Use: "describe [NAME]", Short: "Show the options of a context, by default of the one in use", Args: cobra.MaximumNArgs(1),
		Example: "  isthmus context describe\n  isthmus context describe prod",
	}
	return cli.Locally(cmd, func(o *cli.Operator, args []string) error {
		f, err := cli.ReadContexts()
		if err != nil {
			return err
		}
		name := f.Current()
		if len(args) > 0 {
			name = args[0]
		} else if name == "" {
			return errors.New("no context is in use (isthmus context list shows all of them)")
		}
		r, err := resultOf(f, name)
		if err != nil {
			return err
		}
		rows := [][]any{{"context", name}, {"in use", words.YesOrDash(r.Current)}, {"file", f.Path()}}
		for _, option := range slices.Sorted(maps.Keys(r.Options)) {
			rows = append(rows, []any{option, r.Options[option]})
		}
		return o.Print(r, "", rows)
	})
}

func newContextUse() *cobra.Command {
	cmd := &cobra.Command{
		Use: "use NAME", Short: "Choose the context that commands use", Args: cobra.ExactArgs(1),
		Long: "use chooses a context for all commands from now on, in every terminal. For a single command use --context, and for a single terminal\n" +
			"ISTHMUS_CONTEXT. The name '' means that no context is in use.",
		Example: "  isthmus context use prod",
	}
	return cli.Locally(cmd, func(o *cli.Operator, args []string) error {
		r, err := changeContexts(args[0], func(f *contexts.File) error { return f.Use(args[0]) })
		if err != nil {
			return err
		}
		if args[0] == "" {
			return o.Print(r, "", [][]any{{"no context is in use: commands connect to " + strings.Join(login.Default().Addresses, ",")}})
		}
		noteOverrides(o)
		return o.Print(r, "", [][]any{{"using context " + r.Name + ": " + r.cluster()}})
	})
}

func newContextAlter(options *pflag.FlagSet) *cobra.Command {
	var unset []string
	cmd := &cobra.Command{
		Use: "alter NAME", Short: "Change the options of a context", Args: cobra.ExactArgs(1),
		Example: "  isthmus context alter prod --login mtls --login-cert ./admin.crt --login-key ./admin.key\n  isthmus context alter prod --unset control-pin --control-ca ./ca.crt",
	}
	cmd.Flags().StringSliceVar(&unset, "unset", nil, "option to remove, such as control-pin; can be repeated")
	cmd.Flags().AddFlagSet(copied(options))
	return cli.Locally(cmd, func(o *cli.Operator, args []string) error {
		some := len(unset) > 0
		cmd.Flags().Visit(func(f *pflag.Flag) { some = some || cli.IsConnection(f.Name) })
		if !some {
			return usage.Error{Err: errors.New("nothing to change: give --unset or an option to set (try: isthmus context alter --help)")}
		}
		var now contexts.Options
		r, err := changeContexts(args[0], func(f *contexts.File) (err error) {
			if now, err = f.Get(args[0]); err != nil {
				return err
			}
			for _, option := range unset {
				option = strings.TrimPrefix(option, "--")
				if now[option] == nil {
					return missingOption(args[0], option, now)
				}
				delete(now, option)
			}
			if err := giveOptions(cmd.Flags(), now); err != nil {
				return err
			}
			return f.Put(args[0], now)
		})
		if err != nil {
			return err
		}
		noteFiles(o, now)
		return o.Print(r, "", [][]any{{"altered context " + r.Name + ": " + r.cluster()}})
	})
}

func missingOption(context, option string, has contexts.Options) error {
	names := slices.Sorted(maps.Keys(has))
	fault := fmt.Errorf("context %s has no option %s", context, option)
	if near := units.Nearest(option, names); near != "" {
		fault = fmt.Errorf("%w: did you mean %s?", fault, near)
	}
	return usage.Error{Err: fmt.Errorf("%w (isthmus context describe %s shows its options)", fault, context)}
}

func newContextDelete() *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete NAME", Short: "Delete a context; the cluster is not affected", Args: cobra.ExactArgs(1),
		Example: "  isthmus context delete lab",
	}
	return cli.Locally(cmd, func(o *cli.Operator, args []string) error {
		var r contextResult
		var others bool
		_, err := changeContexts("", func(f *contexts.File) (err error) {
			if r, err = resultOf(f, args[0]); err != nil {
				return err
			}
			others = len(f.Names()) > 1
			return f.Delete(args[0])
		})
		if err != nil {
			return err
		}
		if r.Current && others {
			o.Note("no context is in use now: choose one with isthmus context use")
		}
		return o.Print(r, "", [][]any{{"deleted context " + r.Name}})
	})
}
