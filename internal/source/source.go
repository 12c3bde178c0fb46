// Package source reads the files of isthmus agent --source. Each describes systems outside the cluster: how an agent reaches them, and what
// may leave them. Addresses and logins stay with the agent, and no error repeats a secret.
package source

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// Source is one file. It has a section for each kind of system, and at least one.
type Source struct {
	Kafka    *Kafka    `yaml:"kafka"`
	Registry *Registry `yaml:"registry"`
	Filters  *Filters  `yaml:"filters"`
	Path     string    `yaml:"-"` // with which Read finds it from any folder
}

// Files takes the values of --source, and returns the paths by name.
func Files(options []string) (map[string]string, error) {
	if len(options) > schema.MaxRegistries {
		return nil, fmt.Errorf("--source: an agent can have %d sources, not %d", schema.MaxRegistries, len(options))
	}
	files := map[string]string{}
	for _, option := range options {
		name, path, _ := strings.Cut(option, "=")
		name, path = strings.ToLower(strings.TrimSpace(name)), strings.TrimSpace(path)
		if path == "" || strings.Contains(option, "://") {
			return nil, errors.New("--source: write NAME=FILE, such as corp=corp.yaml. The URL belongs into that file")
		}
		if err := schema.CheckRegistry(name); err != nil {
			return nil, fmt.Errorf("--source: %w", err)
		}
		if files[name] != "" {
			return nil, fmt.Errorf("--source %s is there twice: give each its own name", name)
		}
		files[name] = path
	}
	return files, nil
}

// Read reads a file, and tries those that it names. Their paths are relative to its folder.
func Read(path string) (Source, error) {
	raw, err := readText(path)
	if err != nil {
		return Source{}, err
	}
	s, err := parse(raw)
	if err == nil && s.Kafka != nil {
		err = inSection("kafka", s.Kafka.open(filepath.Dir(path)))
	}
	if err == nil && s.Registry != nil {
		err = s.Registry.open(filepath.Dir(path))
	}
	if err == nil && s.Filters != nil {
		err = inSection("filters", s.Filters.open(filepath.Dir(path)))
	}
	if s.Path = path; err == nil && !strings.HasPrefix(path, "env:") {
		s.Path, err = filepath.Abs(path)
	}
	if err != nil {
		return Source{}, fmt.Errorf("%s: %w", path, err)
	}
	return s, nil
}

// readText takes env:NAME for a variable, because Fargate and its like can't put a secret into a file.
func readText(path string) ([]byte, error) {
	name, isVariable := strings.CutPrefix(path, "env:")
	if !isVariable {
		return userfile.Read(path, units.MiB)
	}
	if os.Getenv(name) == "" {
		return nil, fmt.Errorf("the variable %.80q is empty: put the text of the source's file into it", name)
	}
	return []byte(os.Getenv(name)), nil
}

func parse(raw []byte) (s Source, _ error) {
	text, err := userfile.Text(raw)
	if err != nil {
		return s, err
	}
	if err := userfile.Strictly(text, &s); err != nil {
		return s, withoutValues(err)
	}
	var nodes struct{ Filters yaml.Node }
	if err := yaml.Unmarshal(text, &nodes); err != nil {
		return s, withoutValues(err)
	}
	if err := refuseEmpty(&nodes.Filters); err != nil {
		return s, inSection("filters", err)
	}
	if s == (Source{}) {
		return s, errors.New("add the section registry, with the key url, or the section kafka, with brokers and topics, or the section filters")
	}
	if s.Kafka != nil {
		err = inSection("kafka", s.Kafka.check())
	}
	if err == nil && s.Registry != nil {
		err = s.Registry.check()
	}
	if err == nil && s.Filters != nil {
		err = inSection("filters", s.Filters.check())
	}
	return s, err
}

// inSection names the section in an error, because several have keys of the same names.
func inSection(name string, err error) error {
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

var (
	unknownKey = lazyregexp.New(`(line \d+): field ([A-Za-z._-]{1,30}) not found`)
	faultyLine = lazyregexp.New(`line \d+`)
)

// withoutValues rewords an error of the YAML parser, which may quote a password.
func withoutValues(err error) error {
	if errors.As(err, new(userfile.LineError)) {
		return err
	}
	if m := unknownKey.FindStringSubmatch(err.Error()); m != nil {
		known := strings.Fields(strings.NewReplacer(",", "", " and ", " ").Replace(kafkaKeys + " " + registryKeys))
		if near := units.Nearest(m[2], known); near != "" && near != m[2] {
			m[2] += " (did you mean " + near + "?)"
		}
		return fmt.Errorf("%s: unknown key %s: the file has the section registry, with %s; the section kafka, with %s; and the section filters, with %s",
			m[1], m[2], registryKeys, kafkaKeys, filtersKeys)
	}
	place := "the file"
	if m := faultyLine.FindStringSubmatch(err.Error()); m != nil {
		place = m[0]
	}
	return fmt.Errorf("%s is not as expected: write each key once as KEY: VALUE, use no tabs, non-breaking spaces or ``` lines, "+
		"write subjects, allow, where, keep and hash as lists, and put quotes around passwords, patterns and names with @", place)
}
