package access

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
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
	// more adds lines that the object itself doesn't have; may be nil.
	more   func(client.AccessConfig, T) [][]any
	remove func(context.Context, *client.Client, string) error
	left   func(T) string // describes what remains after a deletion; may be nil
	// ordered is true if it matters which names are deleted before and after an object; may be nil.
	ordered func(T) bool
	// guard may refuse a deletion; may be nil.
	guard func(ctx context.Context, o *cli.Operator, name string) error
	// implied adds the objects that exist although nobody has created them; may be nil.
	implied func(context.Context, *cli.Operator, *client.AccessConfig) error
}

// config asks the control plane for the access config, with the implied objects.
func (n object[T]) config(ctx context.Context, o *cli.Operator) (client.AccessConfig, error) {
	w, err := o.Client.AccessConfig(ctx)
	if err == nil && n.implied != nil {
		err = n.implied(ctx, o, &w)
	}
	return w, err
}

// find returns an object by its name.
func (n object[T]) find(ctx context.Context, o *cli.Operator, w client.AccessConfig, name string) (T, error) {
	return cli.FindNamed(ctx, o, n.what, name, n.all(w), n.name)
}

// get asks the control plane for an object.
func (n object[T]) get(ctx context.Context, o *cli.Operator, name string) (x T, err error) {
	w, err := n.config(ctx, o)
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
func (n object[T]) done(o *cli.Operator, did string, x T) error {
	return o.Print(x, "", [][]any{{did + " " + n.what + " " + n.name(x)}})
}

func (n object[T]) listCommand(filters ...cli.Filter[T]) *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List the " + n.what + "s", Example: "  isthmus " + n.what + " list --output json"}
	narrow := cli.AddFilters(cmd, filters...)
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		w, err := n.config(ctx, o)
		if err != nil {
			return err
		}
		all, err := narrow(ctx, o, n.all(w))
		if err != nil {
			return err
		}
		rows := make([][]any, len(all))
		for i, x := range all {
			rows[i] = n.row(x)
		}
		return o.Print(all, n.heading, rows)
	})
}

func (n object[T]) describeCommand(example string) *cobra.Command {
	cmd := &cobra.Command{
		Use: "describe NAME", Short: "Show everything about one " + n.what, Args: cobra.ExactArgs(1),
		Example: "  isthmus " + n.what + " describe " + example,
	}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		w, err := n.config(ctx, o)
		if err != nil {
			return err
		}
		x, err := n.find(ctx, o, w, args[0])
		if err != nil {
			return err
		}
		rows := n.lines(x)
		if n.more != nil {
			rows = append(rows, n.more(w, x)...)
		}
		return o.Print(x, "", rows)
	})
}

// restoreCommand undoes what a person has taken away from one of Terraform's objects.
func (n object[T]) restoreCommand(example string, restore func(context.Context, *cli.Operator, string) error) *cobra.Command {
	cmd := &cobra.Command{
		Use: "restore NAME", Short: "Give back a " + n.what + " that Terraform names, and that somebody has deleted or limited", Args: cobra.ExactArgs(1),
		Example: "  isthmus " + n.what + " restore " + example,
	}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		if err := restore(ctx, o, args[0]); err != nil {
			return err
		}
		x, err := n.get(o.Life, o, args[0]) // a question may have used up the time of ctx
		if err != nil {
			return err
		}
		return n.done(o, "restored", x)
	})
}

func (n object[T]) deleteCommand(short, example string) *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete NAME", Short: short,
		Example: "  isthmus " + n.what + " delete " + example,
	}
	return cli.AsOperatorForAll(cmd, func(ctx context.Context, o *cli.Operator, names []string) error {
		w, err := o.Client.AccessConfig(ctx)
		if err != nil {
			return err
		}
		ordered := map[string]bool{}
		for _, x := range n.all(w) {
			ordered[n.name(x)] = n.ordered != nil && n.ordered(x)
		}
		return o.ForEach(ctx, names, func(name string) bool { return ordered[name] }, func(ctx context.Context, o *cli.Operator, name string) error {
			x, err := n.find(ctx, o, w, name)
			if err != nil {
				return err
			}
			if n.guard != nil {
				if err := n.guard(ctx, o, name); err != nil {
					return err
				}
			}
			if err := n.remove(ctx, o.Client, name); err != nil {
				return err
			}
			if n.left != nil {
				o.Note("%s", n.left(x))
			}
			return n.done(o, "deleted", x)
		})
	})
}
