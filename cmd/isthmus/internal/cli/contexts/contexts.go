// Package contexts keeps a user's contexts: named sets of options that say how commands connect to a cluster. They are in a YAML file
// that people may edit, so changes keep its comments and its order:
//
//	current: prod            # the context in use
//	contexts:
//	  prod:
//	    control: [control.example:7400]
//	    login: aws-sigv4
//
// Two processes may change the file at once, and no change is lost. A reader sees the file before or after a change.
package contexts

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"
	"golang.org/x/sys/unix"

	"github.com/isthmusdata/isthmus/internal/durable"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// Options maps flag names to values. Most options have one value.
type Options map[string]Values

// Values are the values of an option. A single value is written without brackets.
type Values []string

// UnmarshalYAML implements yaml.Unmarshaler.
func (v *Values) UnmarshalYAML(n *yaml.Node) error {
	for n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	items := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode {
		items = n.Content
	}
	*v = Values{}
	for _, item := range items {
		if item.Kind != yaml.ScalarNode {
			return fmt.Errorf("line %d: write a value, or a list of values in brackets", item.Line)
		}
		*v = append(*v, item.Value)
	}
	return nil
}

// MarshalYAML implements yaml.Marshaler.
func (v Values) MarshalYAML() (any, error) {
	if len(v) == 1 {
		return v[0], nil
	}
	list := &yaml.Node{}
	err := list.Encode([]string(v))
	list.Style = yaml.FlowStyle
	return list, err
}

// File is the content of the file.
type File struct {
	path     string
	current  string
	contexts map[string]Options
	root     *yaml.Node // the document's mapping, which changes edit
}

// Path returns the file's path: in the user's configuration folder, or below XDG_CONFIG_HOME on any system.
func Path() (string, error) {
	dir := os.Getenv("XDG_CONFIG_HOME")
	if !filepath.IsAbs(dir) {
		var err error
		if dir, err = os.UserConfigDir(); err != nil {
			return "", fmt.Errorf("find the folder for contexts: %w", err)
		}
	}
	return filepath.Join(dir, "isthmus", "contexts.yaml"), nil
}

// Read reads the file. Without a file there are no contexts.
func Read(path string) (*File, error) {
	f := &File{path: path, contexts: map[string]Options{}}
	raw, err := userfile.Read(path, userfile.Config)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read the contexts: %w", err)
	}
	if err := f.parse(raw); err != nil {
		return nil, fmt.Errorf("read the contexts in %s: %w", path, err)
	}
	return f, nil
}

func (f *File) parse(raw []byte) error {
	var stored struct {
		Current  string             `yaml:"current"`
		Contexts map[string]Options `yaml:"contexts"`
	}
	if err := userfile.Strictly(raw, &stored); err != nil {
		return err
	}
	text, err := userfile.Text(raw)
	if err != nil {
		return err
	}
	var document yaml.Node
	if err := yaml.Unmarshal(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), &document); err != nil {
		return err
	}
	f.root = &yaml.Node{Kind: yaml.MappingNode}
	if len(document.Content) > 0 && document.Content[0].Kind == yaml.MappingNode {
		f.root = document.Content[0]
	}
	f.current = stored.Current
	if stored.Contexts != nil {
		f.contexts = stored.Contexts
	}
	for name, options := range f.contexts {
		if options == nil {
			f.contexts[name] = Options{} // "prod:" without options
		}
		for option, values := range options {
			if values == nil {
				return fmt.Errorf("context %s: option %s has no value", name, option)
			}
		}
	}
	return nil
}

// Path returns where the file is.
func (f *File) Path() string { return f.path }

// Current returns the name of the context in use, or "".
func (f *File) Current() string { return f.current }

// Names returns the names of all contexts in order.
func (f *File) Names() []string { return slices.Sorted(maps.Keys(f.contexts)) }

// Get returns the options of a context.
func (f *File) Get(name string) (Options, error) {
	if options, ok := f.contexts[name]; ok {
		return options, nil
	}
	fault := fmt.Errorf("there is no context %q", name)
	if near := units.Nearest(name, f.Names()); near != "" {
		fault = fmt.Errorf("%w: did you mean %s?", fault, near)
	}
	return nil, fmt.Errorf("%w (isthmus context list shows all of them)", fault)
}

// Use makes a context the one in use; "" is none.
func (f *File) Use(name string) error {
	if name != "" {
		if _, err := f.Get(name); err != nil {
			return err
		}
	}
	f.current = name
	if name == "" {
		remove(f.root, "current")
		return nil
	}
	return put(f.root, "current", name)
}

// Put creates a context, or replaces its options.
func (f *File) Put(name string, options Options) error {
	if err := checkName(name); err != nil {
		return err
	}
	f.contexts[name] = options
	all := mapping(f.root, "contexts")
	one := mapping(all, name)
	for at := len(one.Content) - 2; at >= 0; at -= 2 {
		if _, kept := options[one.Content[at].Value]; !kept {
			remove(one, one.Content[at].Value)
		}
	}
	for _, option := range slices.Sorted(maps.Keys(options)) {
		if err := put(one, option, options[option]); err != nil {
			return err
		}
	}
	return nil
}

// Delete deletes a context. If it was in use, no context is in use afterwards.
func (f *File) Delete(name string) error {
	if _, err := f.Get(name); err != nil {
		return err
	}
	delete(f.contexts, name)
	remove(mapping(f.root, "contexts"), name)
	if f.current == name {
		return f.Use("")
	}
	return nil
}

// checkName refuses names that are hard to type or to read.
func checkName(name string) error {
	odd := func(r rune) bool { return unicode.IsSpace(r) || !unicode.IsPrint(r) }
	if name == "" || strings.HasPrefix(name, "-") || strings.ContainsFunc(name, odd) {
		return fmt.Errorf("%q can't be the name of a context: write one such as prod, without spaces", name)
	}
	return nil
}

// Change reads the file, changes it, and writes it if change returns no error.
func Change(path string, change func(*File) error) (err error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return fmt.Errorf("create the folder for contexts: %w", err)
	}
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target // some people keep their configuration elsewhere, and link it
	}
	lock, err := os.Open(filepath.Dir(path)) // locking the folder leaves no lock file behind
	if err != nil {
		return fmt.Errorf("lock the contexts: %w", err)
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	if err := unix.Flock(int(lock.Fd()), unix.LOCK_EX); err != nil {
		return fmt.Errorf("lock %s: %w", lock.Name(), err)
	}
	f, err := Read(path)
	if err != nil {
		return err
	}
	if err := change(f); err != nil {
		return err
	}
	return f.write()
}

// write replaces the file atomically.
func (f *File) write() error {
	var text bytes.Buffer
	e := yaml.NewEncoder(&text)
	e.SetIndent(2)
	if err := errors.Join(e.Encode(f.root), e.Close()); err != nil {
		return fmt.Errorf("write the contexts: %w", err)
	}
	if err := durable.Replace(f.path, text.Bytes()); err != nil {
		return fmt.Errorf("write the contexts: %w", err)
	}
	return nil
}
