package clusterfile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"
)

// YAML returns the file's text, without the fields that are empty.
func (f *File) YAML() ([]byte, error) {
	var text bytes.Buffer
	e := yaml.NewEncoder(&text)
	e.SetIndent(2)
	if err := errors.Join(e.Encode(nodeOf(reflect.ValueOf(f))), e.Close()); err != nil {
		return nil, fmt.Errorf("write the file: %w", err)
	}
	return []byte(escapeOdd(text.String())), nil
}

// isOdd reports whether a character could hide something from a reviewer, or would be refused as an accident of a word processor.
func isOdd(r rune) bool {
	return (r != '\n' && !unicode.IsPrint(r)) || strings.ContainsRune("“”„‘", r)
}

// escapeOdd relies on textNode, which puts these characters into double quotes.
func escapeOdd(text string) string {
	var b strings.Builder
	for _, r := range text {
		switch {
		case !isOdd(r):
			b.WriteRune(r)
		case r > math.MaxUint16:
			fmt.Fprintf(&b, `\U%08X`, r)
		default:
			fmt.Fprintf(&b, `\u%04X`, r)
		}
	}
	return b.String()
}

// textNode writes certificates as blocks. Other texts with several lines get quotes, because not every block reads back the same.
func textNode(text string) *yaml.Node {
	n := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: strings.ToValidUTF8(text, "\uFFFD")}
	lines := strings.Contains(text, "\n") && !strings.HasPrefix(text, "-----BEGIN")
	if lines || strings.ContainsFunc(text, isOdd) || slices.Contains([]string{"<<", "on", "off", "yes", "no"}, text) {
		n.Style = yaml.DoubleQuotedStyle
	}
	return n
}

// block is a text that people read in lines.
type block string

// node writes a YAML block, if that reads back the same and hides nothing.
func (b block) node() *yaml.Node {
	n := textNode(string(b))
	if text := strings.TrimSuffix(n.Value, "\n"); strings.Contains(text, "\n") && text == strings.TrimSpace(text) && !strings.ContainsFunc(text, isOdd) {
		n.Style = yaml.LiteralStyle
	}
	return n
}

func isEmpty(v reflect.Value) bool {
	return v.IsZero() || ((v.Kind() == reflect.Slice || v.Kind() == reflect.Map) && v.Len() == 0)
}

// oneLiners are the entries that are written on one line, so that a review sees one line for each access.
var oneLiners = []reflect.Type{
	reflect.TypeFor[PartnerTopic](), reflect.TypeFor[Grant](), reflect.TypeFor[Role](), reflect.TypeFor[Account](), reflect.TypeFor[match](),
	reflect.TypeFor[rights](),
}

func nodeOf(v reflect.Value) *yaml.Node {
	n := &yaml.Node{Kind: yaml.MappingNode}
	switch v = reflect.Indirect(v); {
	case v.Type() == reflect.TypeFor[End](): // YAML's own dates mean the start of the day
		return textNode(fmt.Sprint(v.Interface()))
	case isScalar(v.Type()) || v.Kind() == reflect.Bool:
		return &yaml.Node{Kind: yaml.ScalarNode, Value: fmt.Sprint(v.Interface())}
	case v.Type() == reflect.TypeFor[block]():
		return block(v.String()).node()
	case v.Kind() == reflect.String:
		return textNode(v.String())
	case v.Kind() == reflect.Slice:
		if n.Kind = yaml.SequenceNode; v.Type().Elem().Kind() == reflect.String {
			n.Style = yaml.FlowStyle
		}
		for _, item := range v.Seq2() {
			n.Content = append(n.Content, nodeOf(item))
		}
	case v.Kind() == reflect.Map:
		for _, key := range slices.SortedFunc(v.Seq(), func(a, b reflect.Value) int { return cmp.Compare(a.String(), b.String()) }) {
			n.Content = append(n.Content, nodeOf(key), nodeOf(v.MapIndex(key)))
		}
	default:
		if slices.Contains(oneLiners, v.Type()) {
			n.Style = yaml.FlowStyle
		}
		for _, f := range fieldsOf(v.Type()) {
			if x := v.FieldByIndex(f.Index); !isEmpty(x) {
				n.Content = append(n.Content, textNode(f.name), nodeOf(x))
			}
		}
	}
	return n
}

// Values returns the fields of an entry that are not empty, by paths such as quota.bytes_in. Entries that mean the same have equal values.
func Values(entry any) map[string]string {
	all := map[string]string{}
	var add func(path string, n *yaml.Node)
	add = func(path string, n *yaml.Node) {
		if n.Kind != yaml.MappingNode {
			all[path] = oneLine(n)
			return
		}
		for pair := range slices.Chunk(n.Content, 2) {
			if pair[0].Value != "lists" || pair[1].Kind != yaml.MappingNode { // a filter's conditions have their names, which follow from the values
				add(joinPath(path, pair[0].Value), pair[1])
			}
		}
	}
	add("", nodeOf(reflect.ValueOf(entry)))
	return all
}

func oneLine(n *yaml.Node) string {
	if n.Kind == yaml.ScalarNode {
		if n.Value == "" || strings.ContainsAny(n.Value, " ,\"\n") || strings.ContainsFunc(n.Value, isOdd) {
			return strconv.Quote(n.Value)
		}
		return n.Value
	}
	items := make([]string, len(n.Content))
	for i, item := range n.Content {
		items[i] = oneLine(item)
	}
	return "[" + strings.Join(items, ", ") + "]"
}
