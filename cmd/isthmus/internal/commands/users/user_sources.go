package users

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// loginSource is a kind of thing that gives users their names: issuers or certificate rules. Both have the same commands.
type loginSource[T any] struct {
	command, what, example string // such as rule, certificate rule, corp

	all     func(client.Users) []T
	fields  func(*T) (name *string, groups *[]string)
	heading string
	row     func(T) []any
	lines   func(x T, cluster string) [][]any
	put     func(*client.Client, context.Context, T, bool) error
	remove  func(*client.Client, context.Context, string) error
	// flags adds the flags of create and alter. The function that it returns applies those that were given.
	flags func(*pflag.FlagSet) func(context.Context, *T) error
}

func (s loginSource[T]) name(x T) string {
	name, _ := s.fields(&x)
	return *name
}

func (s loginSource[T]) names() cobra.CompletionFunc { return loginNames(s.all, s.name) }

func (s loginSource[T]) find(ctx context.Context, o *cli.Operator, name, group string) (x T, cluster string, err error) {
	users, err := o.Client.Users(ctx, group)
	if err != nil {
		return x, "", err
	}
	var known []string
	for _, one := range s.all(users) {
		if known = append(known, s.name(one)); s.name(one) == name {
			return one, users.Cluster, nil
		}
	}
	return x, "", fmt.Errorf("there is %s (isthmus user %s list shows all of them)", o.Sight(ctx).Missing(s.what, name, known), s.command)
}

// putCommand completes the command create or alter. It prints the result, because defaults matter to clients.
func (s loginSource[T]) putCommand(cmd *cobra.Command, create bool) *cobra.Command {
	var groups loginGroups
	own := pflag.NewFlagSet("", pflag.ContinueOnError)
	groups.addFlags(own, create)
	apply := s.flags(own)
	cmd.Args = cobra.ExactArgs(1)
	cmd.Flags().AddFlagSet(own)
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) (err error) {
		var x T
		did, given := "created", false
		own.VisitAll(func(f *pflag.Flag) { given = given || f.Changed })
		if !create && !given {
			return usage.Error{Err: fmt.Errorf("nothing to change (try: %s --help)", cmd.CommandPath())}
		}
		if !create {
			if x, _, err = s.find(ctx, o, args[0], ""); err != nil {
				return err
			}
			did = "altered"
		}
		name, in := s.fields(&x)
		*name = args[0]
		*in, err = groups.apply(*in)
		if err = errors.Join(err, apply(ctx, &x)); err != nil {
			return err
		}
		if err := s.put(o.Client, ctx, x, !create); err != nil {
			return err
		}
		noteLoginGroups(ctx, o, &groups)
		x, cluster, err := s.find(ctx, o, args[0], "")
		if err != nil {
			return fmt.Errorf("%s %s %s, but cannot read it: %w", did, s.what, args[0], err)
		}
		return o.Print(x, did+" "+s.what+" "+args[0], s.lines(x, cluster)[1:])
	})
}

func (s loginSource[T]) commands(short string, create, alter *cobra.Command) *cobra.Command {
	var group string
	example := "  isthmus user " + s.command
	listAll := cli.AsOperator(&cobra.Command{Use: "list", Short: "List the " + s.what + "s", Example: example + " list --group prod"},
		func(ctx context.Context, o *cli.Operator, _ []string) error {
			users, err := o.Client.Users(ctx, group)
			if err != nil {
				return err
			}
			o.NoteUnknown(ctx, "group", group)
			var rows [][]any
			for _, x := range s.all(users) {
				rows = append(rows, s.row(x))
			}
			return o.Print(append([]T{}, s.all(users)...), s.heading, rows)
		})
	describe := cli.AsOperator(&cobra.Command{Use: "describe NAME", Short: "Show everything about one " + s.what, Args: cobra.ExactArgs(1), Example: example + " describe " + s.example},
		func(ctx context.Context, o *cli.Operator, args []string) error {
			x, cluster, err := s.find(ctx, o, args[0], group)
			if err != nil {
				return err
			}
			return o.Print(x, "", s.lines(x, cluster))
		})
	for _, cmd := range []*cobra.Command{listAll, describe} {
		cmd.Flags().StringVar(&group, "group", "", "look only at what counts in this group")
	}
	remove := cli.AsOperator(&cobra.Command{Use: "delete NAME", Short: "Delete one, and end the connections that it admitted", Args: cobra.ExactArgs(1), Example: example + " delete " + s.example},
		func(ctx context.Context, o *cli.Operator, args []string) error {
			x, _, err := s.find(ctx, o, args[0], "")
			if err == nil {
				err = s.remove(o.Client, ctx, args[0])
			}
			if err != nil {
				return err
			}
			return o.Print(x, "", [][]any{{"deleted " + s.what + " " + args[0]}})
		})
	alter.Long = "alter changes what you name, and keeps the rest. Connections that it would no longer admit end, and their clients\nlog in again."
	return cli.Parent(s.command, short, create.Example, s.putCommand(create, true), listAll, describe, s.putCommand(alter, false), remove)
}
