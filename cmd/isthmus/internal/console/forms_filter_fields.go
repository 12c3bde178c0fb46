package console

import (
	"html"
	"strings"

	"github.com/isthmusdata/isthmus/control/controlpb"
	rules "github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// maxTickBytes bounds the markup of a schema's fields in a form.
const maxTickBytes = 48 << 10

// tick is a row of a filter's form.
type tick struct {
	Path, Type string
	Open       bool // it stands for fields that the schema doesn't name, so it can't be hashed
	Keep, Hash bool
}

// ticksOf returns a row for each leaf of a schema, and counts the leaves that get none.
func ticksOf(t *controlpb.TopicSchemas) (rows []tick, unlisted int) {
	const markup = 220 // of a row, which also has its type, and five times its path
	parents := map[string]bool{}
	for _, f := range t.GetFields() {
		parents[parentOf(f.GetPath())] = true
	}
	size, seen, open := 0, map[string]bool{}, map[string]bool{}
	closed := map[string]bool{"": true} // objects whose fields get rows
	for _, f := range t.GetFields() {
		path, kind := f.GetPath(), f.GetType()
		row := tick{Path: path, Type: short(kind)}
		row.Open = strings.Contains(kind, "map<") || (t.GetType() == "JSON" && strings.Contains(kind, "object") && !parents[path])
		// A dot in a name would read as a step. Such a field has no parent in the list.
		plain := closed[parentOf(path)] && namesItself(path)
		if row.Open {
			open[path] = true
			row.Path, plain = path+".*", plain && namesItself(path+".x") // $.* would be all fields
		} else if parents[path] {
			closed[path] = closed[path] || plain
			continue
		}
		if seen[row.Path] { // in another branch of a union
			continue
		}
		seen[row.Path] = true
		if cost := markup + 5*escapedSize(row.Path) + escapedSize(row.Type); plain && size+cost <= maxTickBytes {
			size, rows = size+cost, append(rows, row)
		} else if !open[parentOf(path)] {
			unlisted++
		}
	}
	return rows, unlisted
}

func escapedSize(text string) int { return len(html.EscapeString(text)) + 4*strings.Count(text, "+") }

func parentOf(path string) string { return path[:max(strings.LastIndexByte(path, '.'), 0)] }

// namesItself reports whether a filter takes a path of a schema for that field and no other. Whoever writes the topic may choose the names,
// such as *, @key or id,email.
func namesItself(path string) bool {
	part, err := rules.ParseSelected(path)
	return err == nil && len(part.Path) > 0 && part.Path.String() == path && !strings.ContainsAny(path, `,*\`) && printable.Line(path) == path
}
