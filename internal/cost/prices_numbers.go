package cost

import (
	"regexp"

	"go.yaml.in/yaml/v3"
)

// UnmarshalYAML implements yaml.Unmarshaler. It reads 0730 as 730, which YAML would read as octal.
func (p *Prices) UnmarshalYAML(n *yaml.Node) error {
	dropLeadingZeros(n)
	type fields Prices // without this method
	return n.Decode((*fields)(p))
}

var leadingZeros = regexp.MustCompile(`^([-+]?)0[0_]*(\d[\d_]*)$`)

// dropLeadingZeros changes all whole numbers without quotes. No text in a price file looks like one.
func dropLeadingZeros(n *yaml.Node) {
	if n.Kind == yaml.ScalarNode && n.Style == 0 {
		n.Value = leadingZeros.ReplaceAllString(n.Value, "$1$2")
	}
	for _, child := range n.Content {
		dropLeadingZeros(child)
	}
}
