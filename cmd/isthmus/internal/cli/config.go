package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// An option can be set in four places, in this order of precedence: the flag --flush-interval, the variable ISTHMUS_FLUSH_INTERVAL,
// the key flush-interval of the YAML file, and for connection options, the context. Otherwise it has the default of its package. Flags
// write into the packages' config structs.

const envPrefix = "ISTHMUS"

// notOptions are flags that control how options are read. Variables and files cannot set them.
var notOptions = map[string]bool{"help": true, "config": true, "print-config": true, ContextFlag: true}

// IsOption reports whether variables and files can set a flag. They can't set aliases: ISTHMUS_GROUP is the group of agents, and must
// not set --consumer-group through its alias --group.
func IsOption(f *pflag.Flag) bool {
	_, typed := f.Annotations[onlyTyped]
	return !typed && !notOptions[f.Name] && f.Value.Type() != AliasType
}

// AddConfigFlags adds --config and --print-config to a command with options.
func AddConfigFlags(cmd *cobra.Command) {
	cmd.Flags().String("config", "", "YAML file with options; its keys are the names of the flags")
	AddPrintConfigFlag(cmd)
}

// AddPrintConfigFlag adds --print-config to a command without a file of options.
func AddPrintConfigFlag(cmd *cobra.Command) {
	cmd.Flags().Bool("print-config", false, "print the value of every option and where it is set, then exit")
}

// origin records where each option was set.
type origin map[string]string

// Resolve sets the flags that are not on the command line from the environment, the file and the context. It then takes Kafka's
// protocols off the brokers' addresses, wherever those were set. It names the variables that the user may not have meant for the command.
func Resolve(cmd *cobra.Command) (origin, error) {
	flags := cmd.Flags()
	file, err := readFile(flags)
	if err != nil {
		return nil, usage.Error{Err: err}
	}
	chosen, err := chooseContext(flags, file)
	if err != nil {
		return nil, usage.Error{Err: err}
	}
	from := origin{}
	var faults []error
	flags.VisitAll(func(f *pflag.Flag) {
		if !IsOption(f) {
			return
		}
		if f.Changed {
			from[f.Name] = "flag"
			return
		}
		value, takes, note := variableOf(cmd, f.Name)
		if note != "" && !flags.Changed("print-config") {
			fmt.Fprintln(cmd.ErrOrStderr(), Fit(cmd.ErrOrStderr(), "note: "+note))
		}
		switch variable := EnvName(f.Name); {
		case takes:
			from[f.Name] = "environment " + variable
			faults = append(faults, cmp.Or(checkValue(cmd, f, value, variable), setOption(flags, f, value, variable)))
		case file.has(f.Name):
			from[f.Name] = "file " + file.path
			faults = append(faults, setOption(flags, f, file.values.GetString(f.Name), file.path))
		case chosen.options[f.Name] != nil:
			from[f.Name] = "context " + chosen.name
			faults = append(faults, chosen.set(flags, f))
		default:
			from[f.Name] = "default"
		}
	})
	for _, name := range []string{"brokers", "consume-brokers"} {
		if f := flags.Lookup(name); f != nil {
			list := f.Value.(pflag.SliceValue)
			bare, tls := units.KafkaAddresses(list.GetSlice())
			faults = append(faults, list.Replace(TidyItems(bare, units.DialAddress)))
			if tls {
				from["tls"], faults = "protocol in "+name, append(faults, flags.Set("tls", "true"))
			}
		}
	}
	if err := errors.Join(faults...); err != nil {
		return nil, usage.Error{Err: err}
	}
	return from, nil
}

// setOption sets a flag from a variable or a file.
func setOption(flags *pflag.FlagSet, f *pflag.Flag, value, source string) error {
	if err := flags.Set(f.Name, value); err != nil {
		return fmt.Errorf("%s: option %s: %w", source, f.Name, err)
	}
	return flags.SetAnnotation(f.Name, notTyped, []string{source})
}

// EnvName returns the environment variable of an option.
func EnvName(option string) string {
	return envPrefix + "_" + strings.ToUpper(strings.ReplaceAll(option, "-", "_"))
}

// printConfig prints the options as YAML that --config can read.
func printConfig(w io.Writer, flags *pflag.FlagSet, from origin) error {
	var err error
	flags.VisitAll(func(f *pflag.Flag) {
		if !IsOption(f) || err != nil {
			return
		}
		value := yamlValue(f)
		if (strings.HasSuffix(f.Name, "-key") || strings.HasSuffix(f.Name, "-cert")) && userfile.IsText(f.Value.String()) {
			value = userfile.Hidden
		}
		_, err = fmt.Fprintf(w, "%-34s # %s\n", f.Name+": "+value, from[f.Name])
	})
	return err
}

// Configured returns a function that reads and checks the options of a command, and then runs it, or prints them for --print-config.
func Configured(work func(cmd *cobra.Command) error, checks ...func(cmd *cobra.Command) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, _ []string) error {
		from, err := Resolve(cmd)
		if err != nil {
			return err
		}
		faults := []error{checkFilterVariables(cmd)}
		for _, check := range checks {
			faults = append(faults, check(cmd))
		}
		fault := errors.Join(faults...)
		if fault != nil {
			fault = usage.Error{Err: fault}
		}
		if asked, err := cmd.Flags().GetBool("print-config"); err == nil && asked {
			return errors.Join(printConfig(cmd.OutOrStdout(), cmd.Flags(), from), fault)
		}
		if fault != nil {
			return inContext(cmd, fault)
		}
		err = work(cmd)
		if wrong := (usage.Error{}); errors.As(err, &wrong) {
			return err // an error in the arguments
		}
		return inContext(cmd, err)
	}
}

// onlyTyped is the annotation of flags that only the command line sets.
const onlyTyped = "isthmus_only_typed"

// AddOnlyTyped adds flags that variables don't set. ISTHMUS_CLUSTER is meant for another command, and must not become part of an ACL.
func AddOnlyTyped(to *pflag.FlagSet, add func(*pflag.FlagSet)) {
	more := pflag.NewFlagSet("", pflag.ContinueOnError)
	add(more)
	more.VisitAll(func(f *pflag.Flag) { f.Annotations = map[string][]string{onlyTyped: nil} })
	to.AddFlagSet(more)
}

// Users of kcat, rpk or Kafka's console tools type those tools' flags out of habit. Where isthmus has the same option under another
// name, a hidden flag maps to it.

// AliasType is the type of flags that are not options.
const AliasType = "alias"
