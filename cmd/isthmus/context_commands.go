package main

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/contexts"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// newContext returns the context command. A context can hold any of the given options.
func newContext(options *pflag.FlagSet) *cobra.Command {
	cmd := parent("context", "Save connection options under a name, and switch between them",
		"  isthmus context create prod --control control.example:7400 --control-pin sha256:... --login aws-sigv4\n  isthmus context use prod",
		newContextCreate(options), newContextList(), newContextDescribe(), newContextUse(), newContextAlter(options), newContextDelete())
	cmd.Long = `A context is a name for a cluster. It holds the options with which commands connect to it, such as --control, --login and --brokers. Commands
take them from the context in use, or from the one that --context or ISTHMUS_CONTEXT names. A flag or a variable overrides the context.

The context in use does not apply to a command that names another cluster with --control or --brokers. Contexts never apply to the servers,
isthmus agent and isthmus control.`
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

func readContexts() (*contexts.File, error) {
	path, err := contexts.Path()
	if err != nil {
		return nil, err
	}
	return contexts.Read(path)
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
	return locally(cmd, func(o *operator, args []string) error {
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
		o.noteFiles(given)
		if !r.Current {
			return o.print(r, "", [][]any{{"created context " + r.Name + "; isthmus context use " + r.Name + " chooses it"}})
		}
		o.noteOverrides()
		return o.print(r, "", [][]any{{"created context " + r.Name + ", which is in use: " + r.cluster()}})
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
		if !isConnection(f.Name) {
			return
		}
		values := contexts.Values(strings.Split(valueOf(f), ","))
		if _, list := f.Value.(pflag.SliceValue); !list {
			values = contexts.Values{f.Value.String()}
		}
		if isFile(f.Name) {
			values[0] = absolute(values[0], here)
		}
		if strings.Join(values, "") == "" {
			delete(to, f.Name)
			return
		}
		to[f.Name] = values
	})
	return checkLogin(to)
}

// checkLogin reports control plane options that conflict or are incomplete.
func checkLogin(options contexts.Options) error {
	l := login.Default()
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	addLoginFlags(flags, &l)
	flags.VisitAll(tidyFlag)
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
func (o *operator) noteFiles(options contexts.Options) {
	for _, option := range slices.Sorted(maps.Keys(options)) {
		if isFile(option) {
			if _, err := userfile.Read(options[option][0], userfile.Keys); err != nil {
				o.note("--%s: %v", option, err)
			}
		}
	}
}

// noteOverrides prints a note for each variable that overrides the context in use.
func (o *operator) noteOverrides() {
	for _, option := range append([]string{contextFlag}, addresses...) {
		if value, set := os.LookupEnv(envName(option)); set {
			o.note("%s=%s is set and overrides the context in use", envName(option), value)
		}
	}
}

func newContextList() *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List the contexts", Example: "  isthmus context list --output json"}
	return locally(cmd, func(o *operator, _ []string) error {
		f, err := readContexts()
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
			rows = append(rows, []any{name, yesOrDash(r.Current), orDash(r.Options["control"]), orDash(r.Options["login"]), orDash(r.Options["brokers"])})
		}
		if len(data) > 0 {
			o.noteOverrides()
		}
		return o.print(data, "CONTEXT\tIN USE\tCONTROL\tLOGIN\tBROKERS", rows)
	})
}

func yesOrDash(yes bool) string {
	if yes {
		return "yes"
	}
	return "-"
}

func newContextDescribe() *cobra.Command {
	cmd := &cobra.Command{
		Use: "describe [NAME]", Short: "Show the options of a context, by default of the one in use", Args: cobra.MaximumNArgs(1),
		Example: "  isthmus context describe\n  isthmus context describe prod",
	}
	return locally(cmd, func(o *operator, args []string) error {
		f, err := readContexts()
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
		rows := [][]any{{"context", name}, {"in use", yesOrDash(r.Current)}, {"file", f.Path()}}
		for _, option := range slices.Sorted(maps.Keys(r.Options)) {
			rows = append(rows, []any{option, r.Options[option]})
		}
		return o.print(r, "", rows)
	})
}

func newContextUse() *cobra.Command {
	cmd := &cobra.Command{
		Use: "use NAME", Short: "Choose the context that commands use", Args: cobra.ExactArgs(1),
		Long: "use chooses a context for all commands from now on, in every terminal. For a single command use --context, and for a single terminal\n" +
			"ISTHMUS_CONTEXT. The name '' means that no context is in use.",
		Example: "  isthmus context use prod",
	}
	return locally(cmd, func(o *operator, args []string) error {
		r, err := changeContexts(args[0], func(f *contexts.File) error { return f.Use(args[0]) })
		if err != nil {
			return err
		}
		if args[0] == "" {
			return o.print(r, "", [][]any{{"no context is in use: commands connect to " + strings.Join(login.Default().Addresses, ",")}})
		}
		o.noteOverrides()
		return o.print(r, "", [][]any{{"using context " + r.Name + ": " + r.cluster()}})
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
	return locally(cmd, func(o *operator, args []string) error {
		some := len(unset) > 0
		cmd.Flags().Visit(func(f *pflag.Flag) { some = some || isConnection(f.Name) })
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
		o.noteFiles(now)
		return o.print(r, "", [][]any{{"altered context " + r.Name + ": " + r.cluster()}})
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
	return locally(cmd, func(o *operator, args []string) error {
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
			o.note("no context is in use now: choose one with isthmus context use")
		}
		return o.print(r, "", [][]any{{"deleted context " + r.Name}})
	})
}
