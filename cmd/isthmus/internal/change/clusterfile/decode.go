package clusterfile

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// decoder fills the structs of the format from YAML. The YAML package could, but its errors name Go types, and it reads 020000 as an
// octal number.
type decoder struct {
	source   *Source
	faults   *Faults
	left     int     // values that may still be visited
	warnings []error // for File.Warnings
}

// Aliases can repeat each other, so these bound the work for a small file.
const (
	aliasedValues = 1 << 20
	mergeDepth    = 16
)

// tidier is an entry that checks itself, and brings itself into the form in which a cluster reports it.
type tidier interface{ tidy() error }

var validLabel = lazyregexp.New(`^[a-z0-9][a-z0-9._-]{0,62}$`)

// file adds the entries of all documents in a file.
func (d *decoder) file(raw []byte, into *File) {
	documents, err := documentsOf(raw)
	if err == nil && len(documents) == 0 { // as from a command that has failed. It must not prune everything
		err = errors.New("the file is empty; a file that names nothing on purpose has the line {}")
	}
	for _, n := range documents {
		into.Label = ""
		d.value(n, reflect.ValueOf(into).Elem(), "", nil)
		switch at, label := (Place{Source: d.source, node: n}), lower(into.Label); {
		case label == "":
		case !validLabel.MatchString(label):
			d.faults.Add(at.Faultf("label", "%.80q: write up to 63 letters, digits, '-', '_' and '.'", into.Label))
		case d.source.Label != "" && d.source.Label != label:
			d.faults.Add(at.Faultf("label", "this file already has the label %s", d.source.Label))
		default:
			d.source.Label = label
		}
	}
	into.Warnings = append(into.Warnings, d.warnings...)
	if d.left < 0 {
		err = errors.New("its aliases repeat too many values, or refer to themselves")
	}
	if err != nil {
		d.faults.Add(fmt.Errorf("%s: %w", d.source.Path, err))
	}
}

// documentsOf returns the documents of a file that are not empty.
func documentsOf(raw []byte) ([]*yaml.Node, error) {
	all, err := userfile.Documents(raw)
	return slices.DeleteFunc(all, isNull), err
}

func (d *decoder) fail(n *yaml.Node, path string, err error) {
	if d.left >= 0 {
		d.faults.Add(Place{d.source, path, n}.Fault("", err))
	}
}

func resolved(n *yaml.Node) *yaml.Node { return cmp.Or(n.Alias, n) }

func isNull(n *yaml.Node) bool { return resolved(n).ShortTag() == "!!null" }

var kindNames = map[yaml.Kind]string{yaml.ScalarNode: "a single value", yaml.SequenceNode: "a list (- ENTRY)", yaml.MappingNode: "fields (NAME: VALUE)"}

func (d *decoder) expect(kind yaml.Kind, n *yaml.Node, path string) bool {
	if n.Kind != kind {
		d.fail(n, path, fmt.Errorf("expected %s, but found %s", kindNames[kind], kindNames[n.Kind]))
	}
	return n.Kind == kind
}

func (d *decoder) value(n *yaml.Node, v reflect.Value, path string, enum []string) {
	n = resolved(n)
	if d.left -= 1 + len(n.Value)/64; d.left < 0 || isNull(n) {
		return
	}
	switch _, own := v.Addr().Interface().(scalar); {
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		d.value(n, v.Elem(), path, enum)
	case v.Kind() == reflect.Slice:
		d.list(n, v, path, enum)
	case v.Kind() == reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		d.pairs(n, path, 0, func(key, value *yaml.Node) {
			item := reflect.New(v.Type().Elem()).Elem()
			d.value(value, item, joinPath(path, key.Value), nil)
			v.SetMapIndex(reflect.ValueOf(key.Value), item)
		})
	case v.Kind() == reflect.Struct && !own:
		d.entry(n, v, path)
	case d.expect(yaml.ScalarNode, n, path):
		d.fail(n, path, setScalar(v, n.Value, enum))
		d.warnOfMinutes(n, path)
	}
}

// warnOfMinutes warns of a period such as 1440M, which is too long to mean months.
func (d *decoder) warnOfMinutes(n *yaml.Node, path string) {
	_, name, isConfig := strings.Cut(path, "].config.")
	if !isConfig {
		name = path[strings.LastIndex(path, ".")+1:]
	}
	if text := units.MonthsOf(name).Warning(n.Value); text != "" {
		d.warnings = append(d.warnings, Place{d.source, path, n}.Faultf("", "%s", text))
	}
}

// booleans are the words for true and false, in turn.
var booleans = []string{"true", "false", "yes", "no", "on", "off", "y", "n"}

func setScalar(v reflect.Value, text string, enum []string) error {
	switch x, own := v.Addr().Interface().(scalar); {
	case own:
		return x.Set(text)
	case v.Kind() == reflect.Bool:
		at := slices.Index(booleans, lower(text))
		if v.SetBool(at%2 == 0); at < 0 {
			return fmt.Errorf("%.40q: write true or false", text)
		}
	case len(enum) > 0 && text != "":
		v.SetString(lower(text))
		return cli.CheckOneOf(enum, lower(text))
	default:
		v.SetString(text)
	}
	return nil
}

func lower(text string) string { return strings.ToLower(strings.TrimSpace(text)) }

// list appends to a slice. A list of names may also be written with commas, as in a flag.
func (d *decoder) list(n *yaml.Node, v reflect.Value, path string, enum []string) {
	items := n.Content
	if n.Kind == yaml.ScalarNode && v.Type().Elem().Kind() == reflect.String {
		for _, name := range cli.TidyItems(strings.Split(cli.OneLine(n.Value), ","), strings.TrimSpace) {
			items = append(items, &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: name, Line: n.Line})
		}
	} else if !d.expect(yaml.SequenceNode, n, path) {
		return
	}
	if v.IsNil() { // an empty list is not a missing one
		v.Set(reflect.MakeSlice(v.Type(), 0, 0))
	}
	for _, item := range items {
		if d.left--; d.left >= 0 && !isNull(item) {
			v.Set(reflect.Append(v, reflect.Zero(v.Type().Elem())))
			d.value(item, v.Index(v.Len()-1), path+nameOf(resolved(item)), enum)
		}
	}
}

// nameOf returns an entry's name in brackets, or "".
func nameOf(n *yaml.Node) string {
	for i := 0; n.Kind == yaml.MappingNode && i < len(n.Content); i += 2 {
		if n.Content[i].Value == "name" {
			return fmt.Sprintf("[%.80s]", printable.Line(resolved(n.Content[i+1]).Value))
		}
	}
	return ""
}

func (d *decoder) entry(n *yaml.Node, v reflect.Value, path string) {
	fields, before, at := fieldsOf(v.Type()), d.faults.count(), Place{d.source, path, n}
	if place, ok := v.Field(0).Addr().Interface().(*Place); ok {
		*place = at
	}
	d.pairs(n, path, 0, func(key, value *yaml.Node) {
		if i := slices.IndexFunc(fields, func(f field) bool { return f.name == key.Value }); i >= 0 {
			if fields[i].lacksValue(resolved(value)) {
				d.fail(key, joinPath(path, key.Value), errors.New("it is empty, or has an empty item: give it a value, or remove the field"))
			} else {
				d.value(value, v.FieldByIndex(fields[i].Index), joinPath(path, key.Value), fields[i].enum)
			}
			return
		}
		var names []string
		for _, f := range fields {
			names = append(names, f.name)
		}
		d.fail(key, path, fmt.Errorf("unknown field %w", cli.CheckOneOf(names, fmt.Sprintf("%.80s", key.Value))))
	})
	if d.faults.count() > before || d.left < 0 { // further faults would only follow from those
		return
	}
	for _, f := range fields {
		if f.required && v.FieldByIndex(f.Index).Len() == 0 {
			d.faults.Add(at.Faultf(f.name, "this field is missing or empty"))
		}
	}
	if t, ok := v.Addr().Interface().(tidier); ok && d.faults.count() == before {
		d.faults.Add(t.tidy())
	}
}

// lacksValue reports whether a field is as a template leaves it for a variable that isn't set. Taken for a missing one, it would mean all
// topics, or no expiry. A list of entries may be empty, because that gives nothing.
func (f field) lacksValue(n *yaml.Node) bool {
	switch rule := f.Tag.Get("empty"); {
	case rule == "allowed", f.Type.Kind() == reflect.Slice && f.Type.Elem().Kind() == reflect.Struct:
		return false
	case n.Kind == yaml.ScalarNode:
		return isBlank(n) || (rule == "opens" && slices.Contains(splitItems(n.Value), ""))
	case len(n.Content) == 0:
		return rule == "opens"
	case n.Kind == yaml.SequenceNode:
		return slices.ContainsFunc(n.Content, isBlank)
	}
	isEmptyList := func(n *yaml.Node) bool { return resolved(n).Kind == yaml.SequenceNode && len(resolved(n).Content) == 0 }
	return f.Type.Kind() == reflect.Map && (slices.ContainsFunc(n.Content, isBlank) || slices.ContainsFunc(n.Content, isEmptyList))
}

func isBlank(n *yaml.Node) bool {
	n = resolved(n)
	return isNull(n) || (n.Kind == yaml.ScalarNode && strings.Trim(n.Value, ", \t\r\n") == "")
}

// pairs calls f for each key of a mapping, and then for the other keys of the mappings that it merges with <<.
func (d *decoder) pairs(n *yaml.Node, path string, depth int, f func(key, value *yaml.Node)) {
	if depth > mergeDepth {
		d.left = -1
	}
	if d.left -= 1 + len(n.Content)/2; d.left < 0 || !d.expect(yaml.MappingNode, n, path) {
		return
	}
	lines, merged := map[string]int{}, []*yaml.Node(nil)
	for pair := range slices.Chunk(n.Content, 2) {
		switch key, value := resolved(pair[0]), resolved(pair[1]); {
		case key.Tag == "!!merge" && value.Kind == yaml.SequenceNode:
			merged = append(merged, value.Content...)
		case key.Tag == "!!merge":
			merged = append(merged, value)
		case lines[key.Value] > 0:
			d.fail(key, joinPath(path, key.Value), fmt.Errorf("line %d has this field too", lines[key.Value]))
		default:
			lines[key.Value] = key.Line
			f(key, value)
		}
	}
	for _, other := range merged {
		d.pairs(resolved(other), path, depth+1, func(key, value *yaml.Node) {
			if lines[key.Value] == 0 {
				lines[key.Value] = key.Line
				f(key, value)
			}
		})
	}
}
