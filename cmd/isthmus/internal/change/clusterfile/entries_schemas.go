package clusterfile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// SchemaSettings are the fields of a topic that say how it treats schemas. Each stays as it is if the entry leaves it out.
type SchemaSettings struct {
	Contract      *bool   `yaml:"contract" doc:"Refuse schemas that would break readers, and records that fit no schema."`
	ListFields    *bool   `yaml:"list_fields" doc:"All who can find the topic see the fields of its schema, also without a grant."`
	Registry      *string `yaml:"registry" empty:"allowed" doc:"The outside registry whose ids the records have, as named in the agents' --source. An empty text is none."`
	RegistryGroup string  `yaml:"registry_group" doc:"The group whose agents copy from that registry."`
	Promoted      *bool   `yaml:"promoted" doc:"The topic takes new versions although it has a registry, as after isthmus schema import --promote."`
}

// unlessZero returns nil for a default, which export leaves out.
func unlessZero[T comparable](x T) *T {
	if x == *new(T) {
		return nil
	}
	return &x
}

// SchemaSettingsOf converts the settings of a topic, which may be nil.
func SchemaSettingsOf(t *controlpb.TopicSchemas) SchemaSettings {
	return SchemaSettings{unlessZero(t.GetContract()), unlessZero(t.GetListFields()), unlessZero(t.GetRegistry()), t.GetRegistryGroup(), unlessZero(t.GetPromoted())}
}

// Over returns the settings of a topic after the entry is applied to it.
func (s SchemaSettings) Over(t *controlpb.TopicSchemas) *controlpb.TopicSchemas {
	after := &controlpb.TopicSchemas{
		Contract: *cmp.Or(s.Contract, new(t.GetContract())), ListFields: *cmp.Or(s.ListFields, new(t.GetListFields())), Registry: *cmp.Or(s.Registry, new(t.GetRegistry())),
	}
	if after.GetRegistry() != t.GetRegistry() {
		t = nil
	}
	after.RegistryGroup, after.Promoted = cmp.Or(s.RegistryGroup, t.GetRegistryGroup()), *cmp.Or(s.Promoted, new(t.GetPromoted()))
	return after
}

func (s *SchemaSettings) checkRegistry() error {
	if trim(&s.RegistryGroup); s.Registry == nil {
		return nil
	}
	if *s.Registry = lower(*s.Registry); *s.Registry == "" {
		return nil
	}
	return schema.CheckRegistry(*s.Registry)
}

// Subject is an entry of subjects.
type Subject struct {
	Place
	Group string `yaml:"group,required" doc:"The group to which the subject belongs."`
	Name  string `yaml:"name" doc:"The name of the subject, such as common.proto. Without it, the entry sets the group's default compatibility."`
	History
}

func (s *Subject) tidy() error {
	switch _, reserved := schema.IDOf(s.Name); {
	case s.Name == "" && len(s.Versions) > 0:
		return s.Faultf("name", "a subject with versions needs this field")
	case reserved || len(s.Name) > schema.MaxNameBytes || strings.ContainsFunc(s.Name, unicode.IsControl):
		return s.Faultf("name", "write up to %d bytes, without control characters, and not in the form id:NUMBER", schema.MaxNameBytes)
	}
	return nil
}

// History is what a file says about a subject.
type History struct {
	Compatibility *Level    `yaml:"compatibility" doc:"Which new versions are accepted: NONE, BACKWARD, FORWARD or FULL, the last three also with _TRANSITIVE, or default. Without this field, the level stays."`
	Accepted      string    `yaml:"accepted" doc:"A checksum that export writes. While the first versions, the level and the contract match it, those versions need no breaking."`
	Versions      []Version `yaml:"versions" doc:"Schemas, oldest first. apply adds those that are missing, and deletes none."`
}

// Level is a compatibility level. Empty is the default.
type Level string

// Set reads a level as --compatibility does.
func (l *Level) Set(text string) error {
	level, err := schemas.ParseLevel(text)
	*l = Level(level)
	return err
}

func (l Level) String() string { return cmp.Or(string(l), schemas.DefaultLevel) }

// Version is a schema with all that it refers to.
type Version struct {
	Place
	File     string `yaml:"file" doc:"An .avsc, .proto or .json file beside this file or below it, instead of type and text. Its imports are read too."`
	Breaking string `yaml:"breaking" doc:"Your reason to add it although the level or the contract refuses it. Readers see the reason."`
	Text
	Imports []Import `yaml:"imports" doc:"All schemas that the text refers to, directly or not."`

	Bundle *schemapb.Bundle // with its texts as a cluster stores them
}

// Text is one schema.
type Text struct {
	Type       string   `yaml:"type" enum:"avro protobuf json" doc:"The format of the text. Default: avro, or for an import that of its version."`
	Body       block    `yaml:"text" doc:"The schema."`
	Metadata   string   `yaml:"metadata" doc:"JSON that a client has registered with the schema."`
	RuleSet    string   `yaml:"rule_set" doc:"Rules in JSON that a client has registered with the schema."`
	References []string `yaml:"references" doc:"The names of the imports that this text refers to directly. Default: all for a version, and none for an import."`
}

// Import is a schema that another refers to.
type Import struct {
	Name string `yaml:"name,required" doc:"The name by which texts refer to it: an Avro type, a Protobuf file, or the URL of a JSON Schema."`
	As   string `yaml:"as" doc:"If texts use one name for several imports: that name. The field name then only tells the imports apart."`
	Text
}

// maxReason is the control plane's limit, in bytes.
const maxReason = 250

// IsReason reports whether the field breaking takes a text. "breaking: false" must not allow a break.
func IsReason(text string) bool {
	return len(text) <= maxReason && !slices.Contains(booleans, lower(text))
}

func (v *Version) tidy() (err error) {
	field := "text"
	switch trim(&v.File, &v.Breaking); {
	case !IsReason(v.Breaking):
		return v.Faultf("breaking", "write a reason for the readers in up to %d bytes, or leave the field out", maxReason)
	case v.File == "" && v.Body == "":
		return v.Faultf("", "a version needs the field file or text")
	case v.File == "":
		v.Bundle, err = v.link()
	case len(Values(v.Text))+len(v.Imports) > 0:
		return v.Faultf("file", "the file gives the type, text and imports: leave out all other fields but breaking")
	default:
		field = "file"
		v.Bundle, err = v.load()
	}
	if err != nil {
		return v.Fault(field, err)
	}
	parts, _, err := formats.Canonical(v.Bundle, false)
	for _, part := range parts {
		part.Source.Text = part.Text
	}
	return v.Fault(field, err)
}

// load stays in the folder of the YAML file. Any JSON is a JSON Schema, so a pull request could have a pipeline publish its own keys.
func (v *Version) load() (*schemapb.Bundle, error) {
	folder := filepath.Dir(v.Source.Path)
	return formats.LoadBelow(folder, filepath.Join(folder, strings.ReplaceAll(v.File, `\`, "/")))
}

func (v *Version) importNames() (names []string) {
	for _, i := range v.Imports {
		names = append(names, i.Name)
	}
	return names
}

// link returns the bundle of a version whose texts are in the entry.
func (v *Version) link() (_ *schemapb.Bundle, err error) {
	if len(v.Imports) > 2*schema.MaxReferences { // one schema may have several names
		return nil, fmt.Errorf("it has %d imports: the limit is %d schemas", len(v.Imports), schema.MaxReferences)
	}
	l := linker{v, v.importNames(), map[string]int32{}, &schemapb.Bundle{}}
	root := v.Text
	if root.References == nil {
		root.References = l.names
	}
	if l.bundle.Schema, err = l.schema(root); err == nil && len(l.ids) < len(l.names) {
		err = errors.New("two imports have one name, or one is in no list of references")
	}
	return l.bundle, err
}

// linker turns the names of imports into ids.
type linker struct {
	of     *Version
	names  []string
	ids    map[string]int32 // 0: its own references are being linked
	bundle *schemapb.Bundle
}

func (l linker) schema(t Text) (*schemapb.Schema, error) {
	s := &schemapb.Schema{Type: strings.ToUpper(cmp.Or(t.Type, l.of.Type, schema.Avro)), Text: string(t.Body), Metadata: t.Metadata, RuleSet: t.RuleSet}
	for _, text := range []string{t.Metadata, t.RuleSet} {
		if text != "" && (text[0] != '{' || !json.Valid([]byte(text))) {
			return nil, errors.New("metadata and rule_set must be JSON objects")
		}
	}
	for _, name := range t.References {
		at := slices.Index(l.names, name)
		if at < 0 {
			return nil, fmt.Errorf("the reference %.80q is not among the imports", name)
		}
		if err := l.add(l.of.Imports[at]); err != nil {
			return nil, err
		}
		s.References = append(s.References, &schemapb.Reference{Name: cmp.Or(l.of.Imports[at].As, name), Id: l.ids[name]})
	}
	return s, nil
}

// add puts an import into the bundle, unless that has it under any name.
func (l linker) add(i Import) error {
	if id, seen := l.ids[i.Name]; id != 0 {
		return nil
	} else if seen {
		return fmt.Errorf("the references of the import %.80q lead back to it", i.Name)
	}
	l.ids[i.Name] = 0
	s, err := l.schema(i.Text)
	if err != nil {
		return err
	}
	for s.Id = 1; int(s.Id) <= len(l.bundle.Imports) && !proto.Equal(s, l.bundle.Imports[s.Id-1]); {
		s.Id++
	}
	if l.ids[i.Name] = s.Id; int(s.Id) > len(l.bundle.Imports) {
		l.bundle.Imports = append(l.bundle.Imports, s)
	}
	return nil
}

// VersionOf returns the entry of a schema. It doesn't depend on the bundle's ids, or on the order of its imports.
func VersionOf(b *schemapb.Bundle) (v Version) {
	byID, idOf := map[int32]*schemapb.Schema{}, map[string]int32{}
	for _, s := range b.GetImports() {
		byID[s.GetId()] = s
	}
	var textOf func(s *schemapb.Schema) Text
	textOf = func(s *schemapb.Schema) Text {
		t := Text{Type: lower(s.GetType()), Body: block(s.GetText()), Metadata: s.GetMetadata(), RuleSet: s.GetRuleSet()}
		for _, ref := range s.GetReferences() {
			i := Import{Name: ref.GetName()}
			id, known := idOf[i.Name]
			for n := 2; known && id != ref.GetId(); n++ {
				i.Name, i.As = fmt.Sprintf("%s (%d)", ref.GetName(), n), ref.GetName()
				id, known = idOf[i.Name]
			}
			if t.References, idOf[i.Name] = append(t.References, i.Name), ref.GetId(); !known {
				i.Text = textOf(byID[ref.GetId()])
				v.Imports = append(v.Imports, i)
			}
		}
		return t
	}
	if v.Text, v.Bundle = textOf(b.GetSchema()), b; slices.Equal(v.References, v.importNames()) {
		v.References = nil
	}
	return v
}

// StandsFor reports whether a registration of v would find the other version. Both come from VersionOf.
func (v Version) StandsFor(other Version) bool {
	if v.Metadata+v.RuleSet == "" {
		other.Metadata, other.RuleSet = "", ""
	}
	return v.Body == other.Body && reflect.DeepEqual(v.Text, other.Text) && reflect.DeepEqual(v.Imports, other.Imports)
}
