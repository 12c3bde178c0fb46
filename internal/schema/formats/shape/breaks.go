package shape

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
)

// Change is a type before and after, at a path.
type Change struct {
	Path          string
	Before, After *Type
}

// Breaks names every difference but added fields and docs, after those already found. It compares graphs and not lists of paths, so it sees
// any depth. A change inside a type that several fields have is named at the first.
func Breaks(found []string, changes ...Change) []string {
	c := comparison{found: found, seen: map[[2]*Type]bool{}}
	for _, first := range changes {
		for c.push(first.Path, first.Before, first.After); len(c.queue) > 0 && len(c.found) <= bounded.MaxSentences; {
			next := c.queue[0]
			if c.queue = c.queue[1:]; !c.work.Spend(next.Before.weight() + next.After.weight()) {
				return append(c.found[:min(len(c.found), bounded.MaxSentences-1)], bounded.TooComplex)
			}
			c.compare(next.Path, next.Before, next.After)
		}
	}
	if len(c.found) > bounded.MaxSentences {
		return append(c.found[:bounded.MaxSentences-1], "there are more changes")
	}
	return c.found
}

type comparison struct {
	found []string
	queue []Change
	seen  map[[2]*Type]bool
	work  bounded.Work
}

// weight returns the steps that comparing t takes.
func (t *Type) weight() int {
	bytes := len(t.Name)
	for _, f := range t.Fields {
		bytes += 512 + len(f.Name)
		for _, rule := range f.Rules {
			bytes += len(rule)
		}
	}
	for _, s := range slices.Concat(t.Symbols, t.Rules) {
		bytes += 64 + len(s)
	}
	for _, p := range t.Parts {
		bytes += 512 + len(p.Role)
	}
	return 4 + bytes/64
}

func (c *comparison) push(path string, before, after *Type) {
	if pair := [2]*Type{before, after}; !c.seen[pair] || before.Name != after.Name {
		c.seen[pair] = true
		c.queue = append(c.queue, Change{path, before, after})
	}
}

func (c *comparison) sayf(path, format string, args ...any) {
	if len(c.found) > bounded.MaxSentences {
		return
	}
	subject := "the record "
	if path != "" {
		subject = "field " + path + " "
	}
	c.work.Spend(50)
	if s := bounded.Sentence(subject + fmt.Sprintf(format, args...)); !slices.Contains(c.found, s) {
		c.found = append(c.found, s)
	}
}

func (c *comparison) compare(path string, before, after *Type) {
	was, is := before.roles(), after.roles()
	if before.Name != after.Name || (missing(was, is)+missing(is, was) != "" && before.String() != after.String()) {
		c.sayf(path, "changes from %s to %s", before, after)
		return
	}
	c.rules(path, append(was, before.Rules...), append(is, after.Rules...))
	if added := missing(after.Symbols, before.Symbols); added != "" {
		c.sayf(path, "can now be %s", added)
	}
	if gone := missing(before.Symbols, after.Symbols); gone != "" {
		c.sayf(path, "no longer has the symbol %s", gone)
	}
	parts := map[string]*Type{}
	for _, p := range after.Parts {
		parts[p.Role] = p.Type
	}
	for _, p := range before.Parts {
		if now := parts[p.Role]; now != nil {
			c.push(path, p.Type, now)
		}
	}
	c.fields(path, before.Fields, after.Fields)
}

func (c *comparison) fields(path string, before, after []Field) {
	byName, byNumber := map[string]*Field{}, map[int32]*Field{}
	for i, f := range after {
		byName[f.Name], byNumber[f.Number] = &after[i], &after[i]
	}
	for _, f := range before {
		switch now, path := byName[f.Name], bounded.Join(path, f.Name); {
		case now == nil && f.Number != 0 && byNumber[f.Number] != nil:
			c.sayf(path, "is renamed to %s", byNumber[f.Number].Name)
		case now == nil:
			c.sayf(path, "is removed")
		case now.Number != f.Number:
			c.sayf(path, "changes its number from %d to %d", f.Number, now.Number)
		default:
			c.rules(path, f.Rules, now.Rules)
			c.push(path, f.Type, now.Type)
		}
	}
}

func (c *comparison) rules(path string, before, after []string) {
	switch gone, added := missing(before, after), missing(after, before); {
	case gone != "" && added != "":
		c.sayf(path, "changes from %s to %s", gone, added)
	case gone != "":
		c.sayf(path, "loses the rule: %s", gone)
	case added != "":
		c.sayf(path, "gets the rule: %s", added)
	}
}

func (t *Type) roles() (roles []string) {
	for _, p := range t.Parts {
		roles = append(roles, p.Role)
	}
	return roles
}

// missing lists those of some that others lacks.
func missing(some, others []string) string {
	if slices.Equal(some, others) {
		return ""
	}
	has := make(map[string]bool, len(others))
	for _, s := range others {
		has[s] = true
	}
	return bounded.Clip(strings.Join(slices.DeleteFunc(slices.Clone(some), func(s string) bool { return has[s] }), ", "), 100)
}
