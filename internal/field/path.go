// Package field names, compares and selects the fields of records' values, in terms that all formats share.
package field

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Path leads from a value to one of its fields.
type Path []string

const dot = "\x00" // stands for a dot that belongs to a name

var toDots = strings.NewReplacer(`\.`, dot, "[", ".", "]", "")

// ParsePath reads a path such as user.id or items.0.name. It may be written as in jq or JSONPath: .items[0].name, $.user.id. A dot that
// belongs to a name is written \. Nothing else has a special meaning.
func ParsePath(text string) (Path, error) {
	name := strings.TrimPrefix(strings.TrimPrefix(strings.TrimSpace(text), "$."), ".")
	path := strings.Split(strings.TrimPrefix(toDots.Replace(name), "."), ".")
	if slices.Contains(path, "") {
		return nil, fmt.Errorf("%q does not name a field: write it as in id, user.id or items.0.name", text)
	}
	for i, part := range path {
		path[i] = strings.ReplaceAll(part, dot, ".")
	}
	return path, nil
}

func (p Path) String() string {
	parts := make([]string, len(p))
	for i, part := range p {
		parts[i] = strings.ReplaceAll(part, ".", `\.`)
	}
	return strings.Join(parts, ".")
}

// Index returns the position in a list that a part of a path stands for, if it is a number.
func Index(part string) (int, bool) {
	if part == "" || part[0] < '0' || part[0] > '9' {
		return 0, false
	}
	n, err := strconv.ParseUint(part, 10, 31)
	return int(n), err == nil
}
