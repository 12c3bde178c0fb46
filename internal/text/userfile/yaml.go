package userfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"sync"

	"go.yaml.in/yaml/v3"
)

// LineError is a fault in a line of YAML. Unlike the errors of the parser, it never repeats the file's text, which may be secret.
type LineError struct {
	Line  int
	Cause string
}

func (e LineError) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Cause) }

// Documents parses the YAML documents of a file.
func Documents(raw []byte) (all []*yaml.Node, _ error) {
	text, err := Text(raw)
	if err != nil {
		return nil, err
	}
	for stream := yaml.NewDecoder(bytes.NewReader(text)); ; {
		document := new(yaml.Node)
		if err := stream.Decode(document); errors.Is(err, io.EOF) {
			return all, nil
		} else if err != nil {
			return nil, fmt.Errorf("%w (YAML allows no tabs or non-breaking spaces in place of spaces, and no ``` around it)", err)
		}
		if err := refusePasted(document.Content[0]); err != nil {
			return nil, err
		}
		all = append(all, document.Content[0])
	}
}

const oddSpace = "[\u00a0\u2007\u202f" + zeroWidth + "]"

var pasted = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[“”„][^“”]*[“”]?$|^‘([^’]|’\pL)*’?$|(^-?|[:,])` + oddSpace + `|` + oddSpace + `$`)
})

// refusePasted finds quotes and spaces that YAML takes for a part of the value. A filter or a password would silently be another one.
func refusePasted(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode && n.Style == 0 && pasted().MatchString(n.Value) {
		return LineError{n.Line, "it has typographic quotes, or a non-breaking or invisible space: " +
			`type it again, or put " around a value that really has them`}
	}
	for _, child := range n.Content {
		if err := refusePasted(child); err != nil {
			return err
		}
	}
	return nil
}

// YAML is like Text, but also checks that the result is one YAML document. It is for files that other code decodes.
func YAML(raw []byte) ([]byte, error) {
	documents, err := Documents(raw)
	if err != nil {
		return nil, err
	}
	for i, n := range documents {
		if i > 0 && n.Tag != "!!null" {
			return nil, LineError{n.Line, "a second document begins here, but the file may have only one: delete the --- above"}
		}
	}
	return Text(raw)
}

// Strictly reads YAML into a struct, and refuses keys that the struct doesn't have. An empty file changes nothing.
func Strictly(raw []byte, into any) error {
	text, err := YAML(raw)
	if err != nil {
		return err
	}
	d := yaml.NewDecoder(bytes.NewReader(text))
	d.KnownFields(true)
	if err := d.Decode(into); !errors.Is(err, io.EOF) {
		return err
	}
	return nil
}
