package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/catalog"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/engines"
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/client"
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
	return id, usageError(err)
}

func newTableLogin() *cobra.Command {
	var name, engine, url string
	var rotate bool
	cmd := &cobra.Command{
		Use: "login GROUP", Short: "Create a secret for a group's SQL engines, and print their settings", Args: cobra.ExactArgs(1),
		Long: `login creates a client id and a secret, with which query engines read the tables that a group was granted. It shows the secret only once.
The engines log in at isthmus catalog. With --engine, the output is just the settings of that engine, ready for a file.

To replace a secret without a pause, create a second login with --name, move the engines to it, and delete the first with isthmus table logout.`,
		Example: `  isthmus table login analytics
  isthmus table login analytics --name notebooks --engine duckdb
  isthmus table login analytics --rotate`,
		ValidArgsFunction: firstArgument(asked(agentGroups)),
	}
	addOnlyTyped(cmd.Flags(), func(f *pflag.FlagSet) {
		f.StringVar(&name, "name", "", "name of a further login of the group, such as one for each engine or team")
		f.StringVar(&engine, "engine", "", "print only the settings for this engine: "+strings.Join(engines.Names(), ", "))
		f.BoolVar(&rotate, "rotate", false, "replace the secret of an existing login; the old one and its tokens end at once")
		f.StringVar(&url, "catalog", "", "URL of the catalog for the settings; default: that of the running one")
	})
	completeWith(cmd, "engine", words(engines.Names()...))
	completeWith(cmd, "catalog", freely)
	return asOperator(cmd, func(ctx context.Context, o *operator, args []string) (err error) {
		var l engines.Login
		if l.ID, err = tableLoginID(args[0], name); err != nil {
			return err
		}
		if engine != "" {
			if engine, err = engines.Parse(engine); err != nil {
				return usage.Error{Err: fmt.Errorf("--engine %w", err)}
			}
		}
		if url != "" {
			if l.URL, err = catalog.ParseURL(url); err != nil {
				return usage.Error{Err: fmt.Errorf("--catalog %w", err)}
			}
		}
		// Whatever else can fail comes first, or the secret would be lost.
		notes, err := o.prepareTableLogin(ctx, &l)
		if err != nil {
			return err
		}
		if l.Secret, err = o.client.PutTableLogin(ctx, l.ID, rotate); err != nil {
			return err
		}
		if err := o.printTableLogin(l, engine); err != nil {
			return err
		}
		for _, note := range append(notes, "the secret isn't shown again; --rotate replaces it") {
			o.note("%s", note)
		}
		return nil
	})
}

// firstArgument completes only the first argument.
func firstArgument(offer cobra.CompletionFunc) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return offer(cmd, args, typed)
	}
}

// prepareTableLogin finds the catalog's URL, unless the login has one, and returns what the engines will lack.
func (o *operator) prepareTableLogin(ctx context.Context, l *engines.Login) (notes []string, err error) {
	group := table.GroupOfLogin(l.ID)
	_, catalogs, err := o.client.TableLogins(ctx, group)
	switch {
	case err != nil:
		return nil, err
	case l.URL != "":
	case len(catalogs) == 0:
		l.URL, notes = unknownCatalog, append(notes, "no catalog is running: start isthmus catalog, and put its URL in place of "+unknownCatalog)
	default:
		if l.URL = catalogs[0]; len(catalogs) > 1 {
			notes = append(notes, "the login also works at "+list(catalogs[1:]))
		}
	}
	w, err := o.client.AccessConfig(ctx)
	if err != nil {
		return nil, err
	}
	granted := func(share string) bool {
		return slices.ContainsFunc(w.Grants, func(g client.AccessGrant) bool {
			return g.Group == group && g.Access == control.AccessTable && (share == "" || g.Share == share)
		})
	}
	if !granted("") {
		notes = append(notes, fmt.Sprintf("group %s has no grant for tables yet: isthmus grant create --group %[1]s --access table --topic TOPIC", group))
	}
	for _, share := range w.Shares {
		hasRole := slices.ContainsFunc(share.Roles, func(r client.ShareRole) bool { return r.Group == group && r.Role == control.AccessTable && r.ARN != "" })
		if granted(share.Name) && !hasRole && !strings.HasPrefix(share.Bucket, "file:") {
			notes = append(notes, fmt.Sprintf("share %s names no role for the tables of group %s, so engines need credentials of their own for its bucket: "+
				"isthmus share role %[1]s --group %[2]s --access table creates one", share.Name, group))
		}
	}
	return notes, nil
}

func (o *operator) printTableLogin(l engines.Login, engine string) error {
	settings := map[string]string{}
	var text strings.Builder
	for _, name := range engines.Names() {
		if title, lines := l.Settings(name); engine == "" || engine == name {
			settings[name] = lines
			fmt.Fprintf(&text, "\n%s\n  %s\n", title, strings.ReplaceAll(strings.TrimSpace(lines), "\n", "\n  "))
		}
	}
	if engine != "" && !o.json {
		_, err := fmt.Fprint(o.out, settings[engine])
		return err
	}
	tokens := l.URL + "/v1/oauth/tokens"
	err := o.print(map[string]any{"catalog": l.URL, "token_url": tokens, "client_id": l.ID, "client_secret": l.Secret, "settings": settings}, "",
		[][]any{{"catalog", l.URL}, {"token URL", tokens}, {"client id", l.ID}, {"client secret", l.Secret}})
	if err == nil && !o.json {
		_, err = fmt.Fprint(o.out, text.String())
	}
	return err
}

func newTableLogins() *cobra.Command {
	cmd := &cobra.Command{
		Use: "logins [GROUP]", Short: "List the logins of SQL engines", Args: cobra.MaximumNArgs(1),
		Example: "  isthmus table logins\n  isthmus table logins analytics", ValidArgsFunction: firstArgument(asked(agentGroups)),
	}
	return asOperator(cmd, func(ctx context.Context, o *operator, args []string) error {
		logins, _, err := o.client.TableLogins(ctx, strings.TrimSpace(strings.Join(args, "")))
		if err != nil {
			return err
		}
		var rows [][]any
		for _, l := range logins {
			rows = append(rows, []any{l.ID, timeOrDash(l.Changed), l.ChangedBy, timeOrDash(l.LastUsed)})
		}
		return o.print(logins, "CLIENT ID\tSECRET SINCE\tBY\tLAST READ", rows)
	})
}

func newTableLogout() *cobra.Command {
	var name string
	cmd := &cobra.Command{
		Use: "logout GROUP", Short: "Delete a login of SQL engines", Args: cobra.ExactArgs(1),
		Long: `logout deletes a login. The catalog refuses its secret and its tokens at once. Credentials for the bucket that engines already have last
up to an hour; isthmus iam revoke ends those too.`,
		Example: "  isthmus table logout analytics\n  isthmus table logout analytics --name notebooks", ValidArgsFunction: firstArgument(asked(agentGroups)),
	}
	addOnlyTyped(cmd.Flags(), func(f *pflag.FlagSet) { f.StringVar(&name, "name", "", "name of the login, if it has one") })
	return asOperator(cmd, func(ctx context.Context, o *operator, args []string) error {
		id, err := tableLoginID(args[0], name)
		if err != nil {
			return err
		}
		others, _, err := o.client.TableLogins(ctx, table.GroupOfLogin(id))
		if err != nil {
			return err
		}
		if err := o.client.DeleteTableLogin(ctx, id); err != nil {
			return err
		}
		for _, l := range others {
			if l.ID != id {
				o.note("the group still has the login %s", l.ID)
			}
		}
		return o.print(map[string]string{"deleted": id}, "", [][]any{{"deleted login " + id}})
	})
}
