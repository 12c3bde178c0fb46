package contexts

import "go.yaml.in/yaml/v3"

// index returns where the key is in a mapping's content, or -1. The value follows it.
func index(in *yaml.Node, key string) int {
	for at := 0; at+1 < len(in.Content); at += 2 {
		if in.Content[at].Value == key {
			return at
		}
	}
	return -1
}

// put sets the value of a key. A comment beside the old value stays.
func put(in *yaml.Node, key string, value any) error {
	var n yaml.Node
	if err := n.Encode(value); err != nil {
		return err
	}
	if at := index(in, key); at >= 0 {
		n.LineComment = in.Content[at+1].LineComment
		in.Content[at+1] = &n
		return nil
	}
	in.Content = append(in.Content, text(key), &n)
	return nil
}

// mapping returns the mapping under a key, and creates it if there is none.
func mapping(in *yaml.Node, key string) *yaml.Node {
	at := index(in, key)
	if at < 0 {
		at = len(in.Content)
		in.Content = append(in.Content, text(key), nil)
	}
	value := in.Content[at+1]
	if value == nil || value.Kind != yaml.MappingNode {
		value = &yaml.Node{Kind: yaml.MappingNode}
		in.Content[at+1] = value
	}
	value.Style &^= yaml.FlowStyle // "contexts: {}" becomes lines
	return value
}

func remove(in *yaml.Node, key string) {
	if at := index(in, key); at >= 0 {
		in.Content = append(in.Content[:at], in.Content[at+2:]...)
	}
}

func text(s string) *yaml.Node {
	n := &yaml.Node{}
	n.SetString(s)
	return n
}

// Set sets an option in the mapping of another file with options.
func Set(in *yaml.Node, option string, values Values) error { return put(in, option, values) }
