package table

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/catalog"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// unknownCatalog stands in settings for the URL of a catalog that doesn't run yet.
const unknownCatalog = "https://CATALOG"

// tableLoginID returns the client id for a group, or for GROUP/NAME as the list shows it, and the value of --name.
func tableLoginID(arg, name string) (string, error) {
	id := strings.TrimSpace(arg)
	if name = strings.TrimSpace(name); name != "" {
		id += "/" + name
	}
	group, name, named := strings.Cut(id, "/")
	err := segment.CheckName("group", group)
	if err == nil && named {
		err = segment.CheckName("login", name)
	}
	return id, cli.UsageError(err)
}

func newTableLogin() *cobra.Command {
	var name, engine, url, out string
	var rotate bool
	cmd := &cobra.Command{
		Use: "login GROUP", Short: "Create a secret for a group's SQL engines, and print their settings", Args: cobra.ExactArgs(1),
		Long: `login creates a client id and a secret, with which query engines read the tables that a group was granted. It shows the secret only once.
The engines log in at isthmus catalog. With --engine, the output is just the settings of that engine, ready for a file.
--out writes a new file that only you can read. Unlike the shell's >, it never empties the file with an earlier secret.

To replace a secret without a pause, create a second login with --name, move the engines to it, and delete the first with isthmus table logout.`,
		Example: `  isthmus table login analytics
  isthmus table login analytics --name notebooks --engine duckdb --out lake.sql
  isthmus table login analytics --rotate`,
		ValidArgsFunction: cli.Positional(cli.Asked(cli.AgentGroups)),
	}
	cli.AddOnlyTyped(cmd.Flags(), func(f *pflag.FlagSet) {
		f.StringVar(&name, "name", "", "name of a further login of the group, such as one for each engine or team")
		f.StringVar(&engine, "engine", "", "print only the settings for this engine: "+strings.Join(engineNames(), ", "))
		f.StringVar(&out, "out", "", "write the output to this new file instead of printing it")
		f.BoolVar(&rotate, "rotate", false, "replace the secret of an existing login; revokes the old one and its tokens at once")
		f.StringVar(&url, "catalog", "", "URL of the catalog for the settings; default: that of the running one")
	})
	cli.CompleteWith(cmd, "engine", cli.OneOf(engineNames()...))
	cli.CompleteWith(cmd, "catalog", cli.Freely)
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) (err error) {
		var l engineLogin
		if l.ID, err = tableLoginID(args[0], name); err != nil {
			return err
		}
		if engine != "" {
			if engine, err = parseEngine(engine); err != nil {
				return usage.Error{Err: fmt.Errorf("--engine %w", err)}
			}
		}
		if url != "" {
			if l.URL, err = catalog.ParseURL(url); err != nil {
				return usage.Error{Err: fmt.Errorf("--catalog %w", err)}
			}
		}
		// Whatever else can fail comes first, or the secret would be lost.
		notes, err := prepareTableLogin(ctx, o, &l)
		if err != nil {
			return err
		}
		err = intoNewFile(ctx, o, out, func(o *cli.Operator) (err error) {
			if l.Secret, err = o.Client.PutTableLogin(ctx, l.ID, rotate); err != nil {
				return cli.ExplainEmptied(cmd, err, "run the same command with --rotate, which revokes the old secret")
			}
			return printTableLogin(o, l, engine)
		})
		if err != nil {
			return err
		}
		for _, note := range append(notes, "the secret isn't shown again; --rotate replaces it") {
			o.Note("%s", note)
		}
		return nil
	})
}

// intoNewFile runs work with its output in a new file, and removes the file if work fails. Without a path, the output stays as it is.
func intoNewFile(ctx context.Context, o *cli.Operator, path string, work func(*cli.Operator) error) error {
	if path == "" || path == "-" {
		return work(o)
	}
	if cli.ConsoleClient(ctx) != nil {
		return errors.New("the console can't use files: run this command in a terminal")
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("--out needs a new file, so nothing was changed: %w", err)
	}
	toFile := *o
	toFile.Out = f
	if err := errors.Join(work(&toFile), f.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

// prepareTableLogin finds the catalog's URL, unless the login has one, and returns what the engines will lack.
func prepareTableLogin(ctx context.Context, o *cli.Operator, l *engineLogin) (notes []string, err error) {
	group := table.GroupOfLogin(l.ID)
	_, catalogs, err := o.Client.TableLogins(ctx, group)
	switch {
	case err != nil:
		return nil, err
	case l.URL != "":
	case len(catalogs) == 0:
		l.URL, notes = unknownCatalog, append(notes, "no catalog is running: start isthmus catalog, and put its URL in place of "+unknownCatalog)
	default:
		if l.URL = catalogs[0]; len(catalogs) > 1 {
			notes = append(notes, "the login also works at "+words.List(catalogs[1:]))
		}
	}
	w, err := o.Client.AccessConfig(ctx)
	if err != nil {
		return nil, err
	}
	granted := func(share string) bool {
		return slices.ContainsFunc(w.Grants, func(g client.AccessGrant) bool {
			return g.Group == group && g.Access == controlpb.AccessTable && (share == "" || g.Share == share)
		})
	}
	if !granted("") {
		o.NoteUnknown(ctx, "group", group)
		notes = append(notes, fmt.Sprintf("group %s has no grant for tables yet: isthmus grant create --group %[1]s --access table --topic TOPIC", group))
	}
	for _, share := range w.Shares {
		hasRole := slices.ContainsFunc(share.Roles, func(r client.ShareRole) bool {
			return r.Group == group && r.Role == controlpb.AccessTable && r.ARN != ""
		})
		if granted(share.Name) && !hasRole && !strings.HasPrefix(share.Bucket, "file:") {
			notes = append(notes, fmt.Sprintf("share %s names no role for the tables of group %s, so engines need credentials of their own for its bucket: "+
				"isthmus share role %[1]s --group %[2]s --access table creates one", share.Name, group))
		}
	}
	return notes, nil
}

func printTableLogin(o *cli.Operator, l engineLogin, engine string) error {
	settings := map[string]string{}
	var text strings.Builder
	for _, name := range engineNames() {
		if title, lines := l.settings(name); engine == "" || engine == name {
			settings[name] = lines
			fmt.Fprintf(&text, "\n%s\n  %s\n", title, strings.ReplaceAll(strings.TrimSpace(lines), "\n", "\n  "))
		}
	}
	if engine != "" && !o.JSON {
		_, err := fmt.Fprint(o.Out, settings[engine])
		return err
	}
	tokens := l.URL + "/v1/oauth/tokens"
	err := o.Print(map[string]any{"catalog": l.URL, "token_url": tokens, "client_id": l.ID, "client_secret": l.Secret, "settings": settings}, "",
		[][]any{{"catalog", l.URL}, {"token URL", tokens}, {"client id", l.ID}, {"client secret", l.Secret}})
	if err == nil && !o.JSON {
		_, err = fmt.Fprint(o.Out, text.String())
	}
	return err
}

func newTableLogins() *cobra.Command {
	cmd := &cobra.Command{
		Use: "logins [GROUP]", Short: "List the logins of SQL engines", Args: cobra.MaximumNArgs(1),
		Example: "  isthmus table logins\n  isthmus table logins analytics", ValidArgsFunction: cli.Positional(cli.Asked(cli.AgentGroups)),
	}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		group := strings.TrimSpace(strings.Join(args, ""))
		logins, _, err := o.Client.TableLogins(ctx, group)
		if err != nil {
			return err
		}
		o.NoteUnknown(ctx, "group", group)
		var rows [][]any
		for _, l := range logins {
			rows = append(rows, []any{l.ID, words.TimeOrDash(l.Changed), l.ChangedBy, words.TimeOrDash(l.LastUsed)})
		}
		return o.Print(logins, "CLIENT ID\tSECRET SINCE\tBY\tLAST READ", rows)
	})
}

func newTableLogout() *cobra.Command {
	var name string
	cmd := &cobra.Command{
		Use: "logout GROUP", Short: "Delete a login of SQL engines", Args: cobra.ExactArgs(1),
		Long: `logout deletes a login. The catalog refuses its secret and its tokens at once. Credentials for the bucket that engines already have last
up to an hour; isthmus revoke GROUP --access table invalidates those too.`,
		Example: "  isthmus table logout analytics\n  isthmus table logout analytics --name notebooks", ValidArgsFunction: cli.Positional(cli.Asked(cli.AgentGroups)),
	}
	cli.AddOnlyTyped(cmd.Flags(), func(f *pflag.FlagSet) { f.StringVar(&name, "name", "", "name of the login, if it has one") })
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		id, err := tableLoginID(args[0], name)
		if err != nil {
			return err
		}
		others, _, err := o.Client.TableLogins(ctx, table.GroupOfLogin(id))
		if err != nil {
			return err
		}
		if err := o.Client.DeleteTableLogin(ctx, id); err != nil {
			return err
		}
		for _, l := range others {
			if l.ID != id {
				o.Note("the group still has the login %s", l.ID)
			}
		}
		return o.Print(map[string]string{"deleted": id}, "", [][]any{{"deleted login " + id}})
	})
}
