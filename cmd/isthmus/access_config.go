package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// object is a kind of access control object: a share, group, grant or binding. All kinds have the commands create, list, describe, alter
// and delete.
type object[T any] struct {
	what    string // name of the command
	all     func(client.AccessConfig) []T
	name    func(T) string
	heading string
	row     func(T) []any
	lines   func(T) [][]any // for describe: names and values
	remove  func(context.Context, *client.Client, string) error
	left    func(T) string // describes what remains after a deletion; may be nil
	// gone prints notes about a deleted one that depend on the access config before; nil: there are none.
	gone func(*operator, client.AccessConfig, T)
}

// find returns an object by its name.
func (n object[T]) find(ctx context.Context, o *operator, w client.AccessConfig, name string) (T, error) {
	var known []string
	for _, x := range n.all(w) {
		if n.name(x) == name {
			return x, nil
		}
		known = append(known, n.name(x))
	}
	var none T
	sees := o.sight(ctx)
	fault := fmt.Errorf("there is no %s %q%s", n.what, name, sees.limit())
	if near := sees.nearest(n.what, name, known); near != "" {
		fault = fmt.Errorf("%w: did you mean %s?", fault, near)
	}
	return none, fmt.Errorf("%w (isthmus %s list shows all of them)", fault, n.what)
}

// get asks the control plane for an object.
func (n object[T]) get(ctx context.Context, o *operator, name string) (x T, err error) {
	w, err := o.client.AccessConfig(ctx)
	if err != nil {
		return x, err
	}
	return n.find(ctx, o, w, name)
}

// absent returns an error if the object already exists.
func (n object[T]) absent(w client.AccessConfig, name string) error {
	for _, x := range n.all(w) {
		if n.name(x) == name {
			return fmt.Errorf("%s %q already exists: change it with isthmus %s alter %s", n.what, name, n.what, name)
		}
	}
	return nil
}

// done prints the result of a command.
func (n object[T]) done(o *operator, did string, x T) error {
	if _, binding := any(x).(client.Binding); !binding { // a binding closes an open cluster, which may have locked this caller out
		defer o.noteUnenforced()
	}
	return o.print(x, "", [][]any{{did + " " + n.what + " " + n.name(x)}})
}

func (n object[T]) listCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List the " + n.what + "s", Example: "  isthmus " + n.what + " list --output json"}
	return asOperator(cmd, func(ctx context.Context, o *operator, _ []string) error {
		w, err := o.client.AccessConfig(ctx)
		if err != nil {
			return err
		}
		if w.Open {
			defer o.noteUnenforced()
		}
		all := n.all(w)
		if all == nil {
			all = []T{}
		}
		rows := make([][]any, len(all))
		for i, x := range all {
			rows[i] = n.row(x)
		}
		return o.print(all, n.heading, rows)
	})
}

func (n object[T]) describeCommand(example string) *cobra.Command {
	cmd := &cobra.Command{
		Use: "describe NAME", Short: "Show everything about one " + n.what, Args: cobra.ExactArgs(1),
		Example: "  isthmus " + n.what + " describe " + example,
	}
	return asOperator(cmd, func(ctx context.Context, o *operator, args []string) error {
		x, err := n.get(ctx, o, args[0])
		if err != nil {
			return err
		}
		defer o.noteUnenforced()
		return o.print(x, "", n.lines(x))
	})
}

func (n object[T]) deleteCommand(short, example string) *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete NAME", Short: short, Args: cobra.ExactArgs(1),
		Example: "  isthmus " + n.what + " delete " + example,
	}
	return asOperator(cmd, func(ctx context.Context, o *operator, args []string) error {
		w, err := o.client.AccessConfig(ctx)
		if err != nil {
			return err
		}
		x, err := n.find(ctx, o, w, args[0])
		if err != nil {
			return err
		}
		if err := n.remove(ctx, o.client, args[0]); err != nil {
			return err
		}
		if n.left != nil {
			o.note("%s", n.left(x))
		}
		if n.gone != nil {
			n.gone(o, w, x)
		}
		return n.done(o, "deleted", x)
	})
}

// parent returns a command that only has subcommands.
func parent(what, short, example string, children ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{Use: what, Short: short, Example: example}
	cmd.AddCommand(children...)
	return cmd
}

// numberOf returns a count with its noun, such as "1 partition" or "3 partitions".
func numberOf(n int64, what string) string {
	if n != 1 {
		what += "s"
	}
	return fmt.Sprintf("%d %s", n, what)
}

// orDash returns a dash for an empty value.
func orDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}

func list(names []string) string { return orDash(strings.Join(names, ",")) }

// parseTimeFlag parses the time in a flag. The value of --until is the end of a period.
func parseTimeFlag(flag, text string, past bool) (time.Time, error) {
	parse := parseTime
	if flag == "until" {
		parse = parseEnd
	}
	at, err := parse(text, past)
	if err != nil {
		err = usage.Error{Err: fmt.Errorf("--%s %w", flag, err)}
	}
	return at, err
}

// parseEnd is parseTime for the end of a period. A date includes that day, so the period ends at the next midnight UTC.
func parseEnd(text string, past bool) (time.Time, error) {
	if day, err := time.Parse(time.DateOnly, strings.TrimSpace(text)); err == nil {
		return day.AddDate(0, 0, 1), nil
	}
	return parseTime(text, past)
}

// parseTime parses a time in RFC 3339, a date, which means midnight UTC, or a duration from now. With past it is a duration ago.
func parseTime(text string, past bool) (time.Time, error) {
	for _, layout := range []string{time.RFC3339, time.DateOnly} {
		if at, err := time.Parse(layout, strings.TrimSpace(text)); err == nil {
			return at.UTC().Truncate(time.Millisecond), nil
		}
	}
	span, err := units.ParseDuration(text)
	if err != nil || span < 0 {
		return time.Time{}, fmt.Errorf("%q is neither a time such as 2026-12-31T18:00:00Z, nor a date such as 2026-12-31, nor a duration such as 90m, 8h or 30d", text)
	}
	if past {
		span = -span
	}
	return time.Now().Add(span).UTC().Truncate(time.Millisecond), nil
}
