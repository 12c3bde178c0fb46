package cli

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"
	"github.com/spf13/viper"
	"go.yaml.in/yaml/v3"

	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// optionsFile is the YAML file of --config.
type optionsFile struct {
	path   string
	values *viper.Viper // by flag name; nil if there is no file
}

func (f optionsFile) has(option string) bool { return f.values != nil && f.values.InConfig(option) }

// readFile reads the file of --config or ISTHMUS_CONFIG. Without one, the result is empty. It reports all invalid keys at once.
func readFile(flags *pflag.FlagSet) (optionsFile, error) {
	var file optionsFile
	flag := flags.Lookup("config")
	if flag == nil || flag.Value.Type() != "string" {
		return file, nil // the --config of topic commands sets topic configs
	}
	if file.path = flag.Value.String(); file.path == "" {
		file.path = os.Getenv(EnvName("config"))
	}
	if file.path == "" {
		return file, nil
	}
	text, err := userfile.Read(file.path, userfile.Config)
	if err != nil {
		return file, fmt.Errorf("read configuration file: %w", err)
	}
	file.values = viper.NewWithOptions(viper.WithDecoderRegistry(asWritten{flags, file.path}))
	file.values.SetConfigType("yaml")
	var invalid viper.ConfigParseError
	if err = file.values.ReadConfig(bytes.NewReader(text)); errors.As(err, &invalid) {
		err = invalid.Unwrap()
	}
	return file, err
}

// asWritten decodes the file for viper, whose own decoder turns 0123 into 83. A flag gets its value verbatim: only the flag knows
// whether it is a number or a name.
type asWritten struct {
	flags *pflag.FlagSet
	path  string
}

// Decoder implements viper.DecoderRegistry.
func (d asWritten) Decoder(string) (viper.Decoder, error) { return d, nil }

// Decode implements viper.Decoder.
func (d asWritten) Decode(text []byte, values map[string]any) error {
	var nodes map[string]yaml.Node
	if err := userfile.Strictly(text, &nodes); err != nil {
		return fmt.Errorf("read configuration file %s: %w", d.path, err)
	}
	var faults []error
	for _, key := range slices.Sorted(maps.Keys(nodes)) {
		n := nodes[key]
		if err := d.add(values, key, behindAlias(&n)); err != nil {
			faults = append(faults, fmt.Errorf("configuration file %s: %w", d.path, err))
		}
	}
	return errors.Join(faults...)
}

// add records the value of a key. The values "" and [] stay allowed, because --print-config writes them.
func (d asWritten) add(values map[string]any, key string, n *yaml.Node) error {
	flag := d.flags.Lookup(strings.ToLower(key))
	if flag == nil || !IsOption(flag) {
		return unknownKey(d.flags, key)
	}
	if n.ShortTag() == "!!null" {
		return fmt.Errorf("key %q is empty: give it a value, or leave it out", key)
	}
	if values[flag.Name] != nil {
		return fmt.Errorf("key %q is there twice: delete one", flag.Name)
	}
	var on bool
	if flag.Value.Type() == "bool" && n.Decode(&on) == nil { // also yes, no, on and off
		values[flag.Name] = strconv.FormatBool(on)
		return nil
	}
	items := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode {
		items = n.Content
	}
	texts := make([]string, len(items))
	for i, item := range items {
		if item = behindAlias(item); item.Kind == yaml.MappingNode && flag.Value.Type() == ListenerType {
			var err error
			if texts[i], err = listenerText(item); err != nil {
				return err
			}
			continue
		}
		if item.Kind != yaml.ScalarNode {
			return fmt.Errorf("line %d: key %q needs a value or a list of values; put quotes around a value with brackets, or with a colon and a space", item.Line, key)
		}
		texts[i] = item.Value
	}
	values[flag.Name] = strings.Join(texts, ",")
	return nil
}

func behindAlias(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

// unknownKey returns the error for a key that is not an option, with a similar option if there is one.
func unknownKey(flags *pflag.FlagSet, key string) error {
	var known []string
	flags.VisitAll(func(f *pflag.Flag) {
		if IsOption(f) {
			known = append(known, f.Name)
		}
	})
	if near := units.Nearest(key, known); near != "" {
		return fmt.Errorf("unknown key %q: did you mean %q?", key, near)
	}
	return fmt.Errorf("unknown key %q", key)
}

// yamlValue returns the value of a flag as readFile reads it.
func yamlValue(f *pflag.Flag) string {
	if list, ok := f.Value.(pflag.SliceValue); ok {
		items := slices.Clone(list.GetSlice())
		for i, item := range items {
			if !staysPlain(item) {
				items[i] = strconv.Quote(item)
			}
		}
		return "[" + strings.Join(items, ", ") + "]"
	}
	if s := f.Value.String(); !strings.ContainsAny(s, ":#{}[]&*!|>'\"%@`") && staysPlain(strings.ReplaceAll(s, ",", "_")) {
		return s
	}
	return strconv.Quote(f.Value.String())
}

// staysPlain reports whether a string can be a YAML list item without quotes.
func staysPlain(s string) bool {
	var read []string
	return yaml.Unmarshal([]byte("["+s+"]"), &read) == nil && slices.Equal(read, []string{s}) && s != "-"
}

// ListenerType is the type of the flag --listener, whose values a file may write as maps.
const ListenerType = "listener"

// listenerText returns a listener that a configuration file has as a map, in the form of the flag.
func listenerText(n *yaml.Node) (string, error) {
	name, rest := "", ""
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i].Value, behindAlias(n.Content[i+1])
		items := []*yaml.Node{value}
		if value.Kind == yaml.SequenceNode {
			items = value.Content
		}
		var texts []string
		for _, item := range items {
			if item = behindAlias(item); item.Kind != yaml.ScalarNode {
				return "", fmt.Errorf("line %d: key %q of a listener needs a value or a list of values; put quotes around a value with brackets", item.Line, key)
			}
			texts = append(texts, item.Value)
		}
		if pair := key + "=" + strings.Join(texts, ","); strings.EqualFold(key, "name") && name == "" {
			name = pair
		} else {
			rest += "," + pair
		}
	}
	if name == "" {
		return "", fmt.Errorf("line %d: the listener has no name: add one, as in name: secure", n.Line)
	}
	return name + rest, nil
}
