package cli

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/contexts"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// A context sets the options with which a command connects to a cluster. It applies to commands that use a cluster, and never to an
// agent or a control node: what a server does must not depend on which context a user has selected on its machine.

// ContextFlag is the flag that chooses a context. Contexts apply to the commands that have it.
const ContextFlag = "context"

// AddressOptions are the options that name a cluster.
var AddressOptions = []string{"control", "brokers"}

// connection lists the other connection options.
var connection = []string{
	"control-ca", "control-pin", "control-insecure", "login", "login-cert", "login-key", "login-audience", "login-as", "login-region", "login-profile",
	"tls", "tls-ca", "tls-cert", "tls-key", "sasl-user", "sasl-password-file", "sasl-mechanism",
}

// IsConnection reports whether a context can set an option.
func IsConnection(option string) bool {
	return slices.Contains(AddressOptions, option) || slices.Contains(connection, option)
}

// OnlyAsked marks the --context of commands that ignore the context in use, because they put load on a cluster.
const OnlyAsked = "isthmus_only_asked"

// AnyCluster marks the --brokers of commands that work on the control plane, and may read from another Kafka cluster. The context still
// applies to the control plane then, but those brokers don't get its login.
const AnyCluster = "isthmus_any_cluster"

// chosenContext is the context that applies to a command. Without one it is empty.
type chosenContext struct {
	name, path string
	options    contexts.Options
}

// chooseContext returns the context of --context or ISTHMUS_CONTEXT, or the one in use. The one in use does not apply if the command
// names a cluster itself: its login and its certificates belong to a different cluster.
func chooseContext(flags *pflag.FlagSet, file optionsFile) (chosen chosenContext, err error) {
	flag := flags.Lookup(ContextFlag)
	if flag == nil || flag.Value.Type() != "string" || play.Current() != nil {
		return chosen, nil
	}
	name, asked := flag.Value.String(), flag.Changed
	if !asked {
		name, asked = os.LookupEnv(EnvName(ContextFlag))
	}
	_, never := flag.Annotations[OnlyAsked]
	another := !asked && namesCluster(flags, file)
	if (asked && name == "") || (!asked && never) || (another && !lacksAuthority(flags, file)) {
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
	err = checkOptions(name, path, options)
	lends := options["brokers"] == nil && options["tls-ca"] != nil && lacksAuthority(flags, file)
	if another {
		if !lends {
			return chosen, nil
		}
		return chosenContext{name, path, contexts.Options{"tls-ca": options["tls-ca"]}}, err
	}
	if f := flags.Lookup("brokers"); isGiven(f, file) && f.Annotations[AnyCluster] != nil {
		options = maps.Clone(options)
		maps.DeleteFunc(options, func(option string, _ contexts.Values) bool {
			return (strings.HasPrefix(option, "tls") || strings.HasPrefix(option, "sasl")) && (option != "tls-ca" || !lends)
		})
	}
	return chosenContext{name, path, options}, err
}

func namesCluster(flags *pflag.FlagSet, file optionsFile) bool {
	return slices.ContainsFunc(AddressOptions, func(option string) bool {
		flag := flags.Lookup(option)
		return isGiven(flag, file) && flag.Annotations[AnyCluster] == nil
	})
}

// lacksAuthority reports whether a command logs in at brokers, and says nothing about TLS. A context without brokers then lends it its
// tls-ca, and nothing else: a cluster on plain servers has an address for each server, and one authority for all.
func lacksAuthority(flags *pflag.FlagSet, file optionsFile) bool {
	given := func(option string) bool { return isGiven(flags.Lookup(option), file) }
	if !given("brokers") || !given("sasl-user") || slices.ContainsFunc([]string{"control", "tls", "tls-ca", "tls-cert"}, given) {
		return false
	}
	addresses := flags.Lookup("brokers").Value.String() + os.Getenv(EnvName("brokers"))
	return !strings.Contains(addresses, "://") // as in SASL_SSL://
}

func isGiven(f *pflag.Flag, file optionsFile) bool {
	if f == nil {
		return false
	}
	_, set := os.LookupEnv(EnvName(f.Name))
	return set || f.Changed || file.has(f.Name)
}

// checkOptions rejects options in an edited file that a context cannot have.
func checkOptions(name, path string, options contexts.Options) error {
	for option := range options {
		if IsConnection(option) {
			continue
		}
		fault := fmt.Errorf("context %s in %s: unknown option %q", name, path, option)
		if near := units.Nearest(option, append(slices.Clone(AddressOptions), connection...)); near != "" {
			fault = fmt.Errorf("%w: did you mean %q?", fault, near)
		}
		return fault
	}
	return nil
}

// FromContext marks flags that a context has set.
const FromContext = "isthmus_from_context"

// set sets a flag.
func (c chosenContext) set(flags *pflag.FlagSet, f *pflag.Flag) error {
	if f.Annotations == nil {
		f.Annotations = map[string][]string{}
	}
	f.Annotations[FromContext] = []string{c.name}
	value := strings.Join(c.options[f.Name], ",")
	if IsFile(f.Name) {
		value = AbsolutePath(value, filepath.Dir(c.path))
	}
	return setOption(flags, f, value, fmt.Sprintf("context %s in %s", c.name, c.path))
}

// AbsolutePath resolves a path relative to a folder, or to the user's home directory if it starts with ~/.
func AbsolutePath(path, dir string) string {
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
		if by := f.Annotations[FromContext]; by != nil && !errors.As(err, &contextError{}) {
			err = contextError{by[0], err}
		}
	})
	return err
}

// IsFile reports whether the value of a connection option is a file path.
func IsFile(option string) bool {
	return slices.Contains([]string{"control-ca", "login-cert", "login-key", "tls-ca", "tls-cert", "tls-key", "sasl-password-file"}, option)
}

// ReadContexts reads the user's file of contexts.
func ReadContexts() (*contexts.File, error) {
	path, err := contexts.Path()
	if err != nil {
		return nil, err
	}
	return contexts.Read(path)
}
