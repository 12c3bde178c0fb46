package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/bulk"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// AsOperatorForEach is AsOperator for a command with one name, and lets it take several, whose order doesn't matter. See ForEach.
func AsOperatorForEach(cmd *cobra.Command, work func(ctx context.Context, o *Operator, name string) error) *cobra.Command {
	return AsOperatorForAll(cmd, func(ctx context.Context, o *Operator, names []string) error { return o.ForEach(ctx, names, nil, work) })
}

// AsOperatorForAll is AsOperatorForEach for a command that calls ForEach itself. work gets each name once.
func AsOperatorForAll(cmd *cobra.Command, work func(ctx context.Context, o *Operator, names []string) error) *cobra.Command {
	cmd.Use += " [" + Placeholders(cmd)[0] + "]..."
	cmd.Args = cobra.MinimumNArgs(1)
	return AsOperator(cmd, func(ctx context.Context, o *Operator, args []string) error {
		var names []string
		for _, name := range args {
			if len(args) > 1 && isValue(name) {
				return usage.Error{Err: fmt.Errorf("%q looks like the value of a flag: write --FLAG=%[1]s, or give it alone if it is a name (try: %s --help)", name, cmd.CommandPath())}
			}
			if !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
		return work(ctx, o, names)
	})
}

// isValue recognises the last word of "topic create events 12" and of "topic delete events --now false".
func isValue(word string) bool {
	return strings.Trim(word, "0123456789") == "" || strings.Contains(word, "=") ||
		slices.Contains([]string{"true", "false", "yes", "no", "on", "off"}, strings.ToLower(word))
}

// ForEach works on several names at once, and prints in their order. The first name goes alone and within ctx, so that wrong flags or
// rights fail once. So does each name for which alone, which may be nil, is true. The error says which names failed or weren't tried.
func (o *Operator) ForEach(ctx context.Context, names []string, alone func(name string) bool, work func(ctx context.Context, o *Operator, name string) error) error {
	if len(names) == 0 {
		return nil
	}
	results, rest := []error{work(ctx, o, names[0])}, names[1:]
	var err error
	if results[0] == nil && len(rest) > 0 {
		job := bulk.Job{Items: len(rest), Doing: o.cmd.CommandPath()}
		if alone != nil {
			job.Waits = func(i int) bool { return alone(rest[i]) || alone(names[i]) }
		}
		var more []error
		more, err = o.RunJob(job, func(o *Operator, i int) error {
			return o.Within(func(ctx context.Context) error { return work(ctx, o, rest[i]) })
		})
		results = append(results, more...)
	}
	return Outcome(names, results, err)
}

// Outcome turns what a job has returned into an error that says which names have failed, and which were not tried. All others are done.
func Outcome(names []string, results []error, err error) error {
	var failed []string
	for i, why := range results {
		if why != nil {
			failed = append(failed, names[i])
		}
	}
	err = cmp.Or(Faults(results), err)
	if len(failed) > 0 && len(results) > 1 {
		label := "failed"
		if slices.ContainsFunc(results, Unanswered) {
			label = "failed, or done without an answer"
		}
		err = fmt.Errorf("%w\n%d of %d are done; %s: %s", err, len(results)-len(failed), len(names), label, strings.Join(failed, ", "))
	}
	if left := names[len(results):]; len(left) > 0 {
		err = fmt.Errorf("%w; not tried: %s", err, strings.Join(left, ", "))
	}
	return err
}

// Unanswered reports whether a change that has ended with an error may have been made.
func Unanswered(err error) bool {
	return errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, client.ErrUnavailable)
}

// Faults joins the first few different errors of a job.
func Faults(results []error) error {
	var faults []error
	for _, why := range results {
		if why != nil && len(faults) < MaxNotes && !slices.ContainsFunc(faults, func(e error) bool { return e.Error() == why.Error() }) {
			faults = append(faults, why)
		}
	}
	return errors.Join(faults...)
}

// RunJob runs a job whose items print. Each gets an operator whose Life is the item's context, and whose output appears after that of all
// earlier items. Ask questions before the job: other items stand still during one, while their time limits run.
func (o *Operator) RunJob(job bulk.Job, work func(o *Operator, i int) error) (results []error, err error) {
	outputs := make([]heldOutput, job.Items+1)
	outputs[0].release()
	job.Ended = func(i int) { outputs[i+1].release() }
	results, err = job.Run(o.Life, func(ctx context.Context, i int) error {
		own := *o
		own.Life, own.held, own.Out, own.Err = ctx, &outputs[i], heldWriter{&outputs[i], o.Out}, heldWriter{&outputs[i], o.Err}
		return work(&own, i)
	})
	for i := range results {
		if lost := outputs[i].err; lost != nil && results[i] == nil {
			results[i] = fmt.Errorf("it is done, but its output is lost: %w", lost)
			err = errors.Join(err, results[i])
		}
	}
	return results, err
}

// heldOutput keeps what an item writes to both streams, until it is released.
type heldOutput struct {
	writes   []func() error
	released bool
	err      error
}

func (h *heldOutput) release() {
	for _, write := range h.writes {
		h.err = errors.Join(h.err, write())
	}
	h.writes, h.released = nil, true
}

type heldWriter struct {
	held *heldOutput
	to   io.Writer
}

func (w heldWriter) Write(p []byte) (int, error) {
	if w.held.released {
		return w.to.Write(p)
	}
	kept := slices.Clone(p)
	w.held.writes = append(w.held.writes, func() error { _, err := w.to.Write(kept); return err })
	return len(p), nil
}
