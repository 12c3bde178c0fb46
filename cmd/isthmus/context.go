package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/contexts"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// A context sets the options with which a command connects to a cluster. It applies to commands that use a cluster, and never to an
// agent or a control node: what a server does must not depend on which context a user has selected on its machine.

// contextFlag is the flag that chooses a context. Contexts apply to the commands that have it.
const contextFlag = "context"

// addresses are the options that name a cluster.
var addresses = []string{"control", "brokers"}

// connection lists the other connection options.
var connection = []string{
	"control-ca", "control-pin", "control-insecure", "login", "login-cert", "login-key", "login-audience", "login-as", "login-region",
	"tls", "tls-ca", "tls-cert", "tls-key", "sasl-user", "sasl-password-file", "sasl-mechanism",
}

// isConnection reports whether a context can set an option.
func isConnection(option string) bool {
	return slices.Contains(addresses, option) || slices.Contains(connection, option)
}

// onlyAsked marks the --context of commands that ignore the context in use, because they put load on a cluster.
const onlyAsked = "isthmus_only_asked"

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
		if cmd.Name() == "agent" || !slices.ContainsFunc(addresses, func(name string) bool { return f.Lookup(name) != nil }) {
			return
		}
		f.String(contextFlag, "", "context that holds the connection options; '' is none; default: the one in use")
		if cmd.Parent().Name() == "bench" {
			flag := f.Lookup(contextFlag)
			flag.Usage = "context that holds the connection options; default: none, even if one is in use"
			flag.Annotations = map[string][]string{onlyAsked: {}}
		}
		if f.Lookup("print-config") == nil {
			addPrintConfigFlag(cmd)
		}
		f.VisitAll(func(flag *pflag.Flag) {
			if isConnection(flag.Name) && options.Lookup(flag.Name) == nil {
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

// chosenContext is the context that applies to a command. Without one it is empty.
type chosenContext struct {
	name, path string
	options    contexts.Options
}

// chooseContext returns the context of --context or ISTHMUS_CONTEXT, or the one in use. The one in use does not apply if the command
// names a cluster itself: its login and its certificates belong to a different cluster.
func chooseContext(flags *pflag.FlagSet, file optionsFile) (chosen chosenContext, err error) {
	flag := flags.Lookup(contextFlag)
	if flag == nil || flag.Value.Type() != "string" {
		return chosen, nil
	}
	name, asked := flag.Value.String(), flag.Changed
	if !asked {
		name, asked = os.LookupEnv(envName(contextFlag))
	}
	_, never := flag.Annotations[onlyAsked]
	if asked && name == "" || !asked && (never || namesCluster(flags, file)) {
		return chosen, nil
	}
	path, err := contexts.Path()
	if err != nil {
		if !asked {
			err = nil // a process without a home directory has no contexts
		}
		return chosen, err
	}
	all, err := contexts.Read(path)
	if err != nil {
		return chosen, err
	}
	if !asked {
		if name = all.Current(); name == "" {
			return chosen, nil
		}
	}
	options, err := all.Get(name)
	if err != nil {
		return chosen, err
	}
	return chosenContext{name, path, options}, checkOptions(name, path, options)
}

func namesCluster(flags *pflag.FlagSet, file optionsFile) bool {
	return slices.ContainsFunc(addresses, func(option string) bool {
		flag := flags.Lookup(option)
		if flag == nil {
			return false
		}
		_, set := os.LookupEnv(envName(option))
		return set || flag.Changed || file.has(option)
	})
}

// checkOptions rejects options in an edited file that a context cannot have.
func checkOptions(name, path string, options contexts.Options) error {
	for option := range options {
		if isConnection(option) {
			continue
		}
		fault := fmt.Errorf("context %s in %s: unknown option %q", name, path, option)
		if near := units.Nearest(option, append(slices.Clone(addresses), connection...)); near != "" {
			fault = fmt.Errorf("%w: did you mean %q?", fault, near)
		}
		return fault
	}
	return nil
}

// fromContext marks flags that a context has set.
const fromContext = "isthmus_from_context"

// set sets a flag.
func (c chosenContext) set(flags *pflag.FlagSet, f *pflag.Flag) error {
	if f.Annotations == nil {
		f.Annotations = map[string][]string{}
	}
	f.Annotations[fromContext] = []string{c.name}
	value := strings.Join(c.options[f.Name], ",")
	if isFile(f.Name) {
		value = absolute(value, filepath.Dir(c.path))
	}
	return setOption(flags, f, value, fmt.Sprintf("context %s in %s", c.name, c.path))
}

// absolute resolves a path relative to a folder, or to the user's home directory if it starts with ~/.
func absolute(path, dir string) string {
	if below, ok := strings.CutPrefix(path, "~/"); ok {
		if home, err := os.UserHomeDir(); err == nil {
			return filepath.Join(home, below)
		}
	}
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

// contextError is an error from a command that took options from a context.
type contextError struct {
	name string
	err  error
}

func (e contextError) Error() string { return "context " + e.name + ": " + e.err.Error() }
func (e contextError) Unwrap() error { return e.err }

// inContext adds the name of the context to an error, because the context decides which cluster the error is about.
func inContext(cmd *cobra.Command, err error) error {
	if named := (contextError{}); err == nil || errors.As(err, &named) {
		return err
	}
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if by := f.Annotations[fromContext]; by != nil && !errors.As(err, &contextError{}) {
			err = contextError{by[0], err}
		}
	})
	return err
}
