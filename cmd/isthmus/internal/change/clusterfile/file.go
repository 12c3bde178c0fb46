// Package clusterfile reads and writes the YAML that describes what people configure in a cluster. It knows no cluster: package
// reconcile compares a file with one.
//
// The structs below define the format. The reader, the writer and the JSON Schema follow their tags:
//
//	yaml   the field's name; with ",required", an entry must have the field
//	enum   the field's values, which are read in any letter case
//	empty  an empty value is a fault, unless this is "allowed". With "opens", so is a list without items, because it would mean all
//	doc    what editors show
//
// A fault names the file, the line and the field.
package clusterfile

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"
)

// File is one YAML document, or the entries of several.
type File struct {
	Label          string          `yaml:"label" doc:"A name that all files of your team or repository have, and no others. With it, apply --prune recognizes the files on any machine."`
	Issued         string          `yaml:"issued" doc:"When Terraform wrote the file, such as 2027-01-31T12:00:00Z. Only isthmus control --access uses it."`
	Shares         []Share         `yaml:"shares" doc:"Sets of topics, each stored in one bucket."`
	Groups         []Group         `yaml:"groups" doc:"Groups of agents, with their quotas and budgets."`
	Topics         []Topic         `yaml:"topics" doc:"Topics, with their configs, descriptions and schemas."`
	Subjects       []Subject       `yaml:"subjects" doc:"Schemas that belong to a group, and not to a topic."`
	Tables         []Table         `yaml:"tables" doc:"Iceberg tables of topics."`
	Grants         []Grant         `yaml:"grants" doc:"What groups may read and write."`
	Partners       []Partner       `yaml:"partners" doc:"What other accounts get: topics, rows and fields, and until when. apply makes the grants, mirrors and invitations."`
	Bindings       []Binding       `yaml:"bindings" doc:"Who may log in at the control plane, as an agent or a person."`
	BindingIssuers []BindingIssuer `yaml:"binding_issuers" doc:"Issuers whose tokens prove the identities of bindings."`
	Users          []User          `yaml:"users" doc:"Kafka users with a password. Set the password with isthmus user password."`
	UserIssuers    []UserIssuer    `yaml:"user_issuers" doc:"Issuers with whose tokens Kafka clients log in."`
	UserRules      []UserRule      `yaml:"user_rules" doc:"Authorities with whose certificates Kafka clients log in."`
	Authorizers    []Authorizer    `yaml:"authorizers" doc:"Whether a group's ACLs apply, and who skips them."`
	ACLs           []ACL           `yaml:"acls" doc:"What Kafka users may do at the agents of a group."`
	Quotas         []ClientQuota   `yaml:"quotas" doc:"Quotas of Kafka users and client ids."`

	Warnings []error // of periods such as 1440M
}

// Sections returns the names of the lists that have entries.
func (f *File) Sections() (names []string) {
	v := reflect.ValueOf(f).Elem()
	for _, x := range fieldsOf(v.Type()) {
		if list := v.FieldByIndex(x.Index); list.Kind() == reflect.Slice && list.Len() > 0 {
			names = append(names, x.name)
		}
	}
	return names
}

// Place is where an entry stands. It is empty for an entry that describes an object of a cluster.
type Place struct {
	Source *Source
	path   string // such as topics[orders]
	node   *yaml.Node
}

// At returns the place of the entry that embeds it.
func (p Place) At() Place { return p }

// Line returns the line of one of the entry's fields, or else the entry's first line.
func (p Place) Line(field string) int {
	for i := 0; i < len(p.node.Content); i += 2 {
		if key := p.node.Content[i]; key.Value == field {
			return key.Line
		}
	}
	return p.node.Line
}

// Omits reports whether an entry of a file leaves out a field. An entry that names the field's default doesn't.
func (p Place) Omits(field string) bool {
	omits := p.node != nil
	if omits {
		d := &decoder{source: p.Source, faults: &Faults{}, left: aliasedValues}
		d.pairs(p.node, p.path, 0, func(key, value *yaml.Node) { omits = omits && (key.Value != field || isNull(value)) })
	}
	return omits
}

// Within returns the place of a mapping in one of the entry's fields. It omits everything if the entry omits that field.
func (p Place) Within(field string) Place {
	if p.node == nil {
		return p
	}
	inner := Place{Source: p.Source, path: joinPath(p.path, field), node: &yaml.Node{Kind: yaml.MappingNode}}
	d := &decoder{source: p.Source, faults: &Faults{}, left: aliasedValues}
	d.pairs(p.node, p.path, 0, func(key, value *yaml.Node) {
		if key.Value == field && !isNull(value) {
			inner.node = value
		}
	})
	return inner
}

// Fault adds the place and a field, which may be empty, to an error. nil stays nil.
func (p Place) Fault(field string, err error) error {
	if err == nil || p.Source == nil {
		return err
	}
	return fault{p, field, err}
}

// fault builds its text only when it is shown. A file may have thousands, and suggesting a similar name is slow.
type fault struct {
	at    Place
	field string
	err   error
}

func (f fault) Unwrap() error { return f.err }

func (f fault) Error() string {
	return fmt.Sprintf("%s:%d: %s: %v", f.at.Source.Path, f.at.Line(f.field), cmp.Or(joinPath(f.at.path, f.field), "the file"), f.err)
}

// Faultf is Fault with a new error.
func (p Place) Faultf(field, format string, args ...any) error {
	return p.Fault(field, fmt.Errorf(format, args...))
}

func joinPath(path, field string) string {
	if path == "" || field == "" {
		return path + field
	}
	return path + "." + field
}

// maxFaults limits how many faults are reported at once.
const maxFaults = 20

// Faults collects errors, so that one run reports many.
type Faults struct {
	first []error
	more  int
}

// Add adds an error, unless it is nil.
func (f *Faults) Add(err error) {
	switch {
	case err == nil:
	case len(f.first) == maxFaults:
		f.more++
	default:
		f.first = append(f.first, err)
	}
}

func (f *Faults) count() int { return len(f.first) + f.more }

// Err returns the faults with a line for each, or nil.
func (f *Faults) Err() error {
	if f.more > 0 {
		return fmt.Errorf("%w\nand %d more", errors.Join(f.first...), f.more)
	}
	return errors.Join(f.first...)
}

// field is a field of the format.
type field struct {
	reflect.StructField
	name     string
	required bool
	enum     []string
}

var knownFields sync.Map // by type

// fieldsOf returns the fields of a struct, including those of embedded structs.
func fieldsOf(t reflect.Type) (all []field) {
	if known, ok := knownFields.Load(t); ok {
		return known.([]field)
	}
	for _, f := range reflect.VisibleFields(t) {
		if name, option, _ := strings.Cut(f.Tag.Get("yaml"), ","); name != "" {
			all = append(all, field{f, name, option == "required", strings.Fields(f.Tag.Get("enum"))})
		}
	}
	knownFields.Store(t, all)
	return all
}
