package schema

import (
	"slices"
	"strings"
)

// Level says which changes a subject accepts.
type Level string

// DefaultLevel applies until a group or subject has another.
const DefaultLevel Level = "BACKWARD"

// Levels returns the names of all levels.
func Levels() []string {
	return []string{"NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"}
}

// ParseLevel takes a level in any letter case, with - or _.
func ParseLevel(text string) (Level, error) {
	name := strings.ReplaceAll(strings.ToUpper(strings.TrimSpace(text)), "-", "_")
	if !slices.Contains(Levels(), name) {
		return "", Errorf(InvalidLevel, "%.80q is no compatibility level: use %s", text, strings.Join(Levels(), ", "))
	}
	return Level(name), nil
}

// Backward reports whether a new schema must read old records.
func (l Level) Backward() bool { return l.is("BACKWARD") || l.is("FULL") }

// Forward reports whether old schemas must read new records.
func (l Level) Forward() bool { return l.is("FORWARD") || l.is("FULL") }

// Transitive reports whether all versions count, and not only the latest.
func (l Level) Transitive() bool { return strings.HasSuffix(string(l), "_TRANSITIVE") }

// Covers reports whether the level refuses all that another level refuses.
func (l Level) Covers(other Level) bool {
	return (l.Backward() || !other.Backward()) && (l.Forward() || !other.Forward()) && (l.Transitive() || !other.Transitive())
}

func (l Level) is(kind string) bool { return strings.HasPrefix(string(l), kind) }
