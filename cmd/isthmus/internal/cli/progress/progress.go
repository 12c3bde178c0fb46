// Package progress shows what a command is doing, in one line of a terminal that overwrites itself. Work begins a Task in the command's
// context, and needn't know where the output goes: without a terminal there is no line, and a task does nothing.
//
//	task := progress.Begin(ctx, "applying")
//	defer task.End()
//	task.Set("applying: %d of %d changes", done, all)
//
// The line appears once the command has run for two seconds, and disappears before any other output and while a person types. Nothing of
// it stays, so whatever the user must know afterwards belongs in a note or an error.
package progress

import (
	"context"
	"fmt"
	"slices"
)

// Task is a piece of work. The line shows the newest task that hasn't ended. Its methods may be called concurrently, and on nil.
type Task struct {
	line *Line
	text func() string // guarded by line.mu
}

type lineKey struct{}

// Begin starts a task. While its text is empty, the line is hidden.
func Begin(ctx context.Context, text string) *Task {
	return Watch(ctx, func() string { return text })
}

// Watch starts a task whose text changes too often for Set. Another goroutine calls text a few times a second.
func Watch(ctx context.Context, text func() string) *Task {
	l, _ := ctx.Value(lineKey{}).(*Line)
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	t := &Task{l, text}
	l.tasks = append(l.tasks, t)
	return t
}

// Set replaces the text.
func (t *Task) Set(format string, args ...any) {
	if t == nil {
		return
	}
	text := fmt.Sprintf(format, args...)
	t.line.mu.Lock()
	defer t.line.mu.Unlock()
	t.text = func() string { return text }
}

// End ends the task. It may be called again.
func (t *Task) End() {
	if t == nil {
		return
	}
	t.line.mu.Lock()
	defer t.line.mu.Unlock()
	t.line.tasks = slices.DeleteFunc(t.line.tasks, func(other *Task) bool { return other == t })
}
