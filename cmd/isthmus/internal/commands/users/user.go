package users

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/why"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func newUser() *cobra.Command {
	cmd := cli.Parent("user", "Manage who may log in as a Kafka client",
		"  isthmus user create alice --group prod\n  isthmus user issuer create aws --group prod --aws https://ID.tokens.sts.global.api.aws --allow ROLE\n  isthmus user rule create corp --group prod --ca ca.crt",
		newUserCreate(), newUserList(), newUserDescribe(), newUserAlter(), newUserPassword(), newUserDelete(), newUserIssuer(), newUserRule(), newUserSubject(),
		newUserListeners())
	cmd.Long = `Kafka clients log in with a password, with a token of an issuer, or with a certificate. Each user, issuer and certificate rule names
the groups at whose agents it counts. Agents and operators log in differently: see isthmus binding.

Changes need admin. The owners of a guest's share may create, list and delete that guest's users, and set their passwords.`
	return cmd
}

const whichUser = "group of the user, if several users have its name"

// tidyNames sorts the values of a flag, and drops spaces around them and empty ones.
func tidyNames(typed []string) (names []string) {
	for _, name := range typed {
		if name = strings.TrimSpace(name); name != "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// loginGroups are the flags that say in which groups a user, an issuer or a rule counts.
type loginGroups struct{ add, remove []string }

func (g *loginGroups) addFlags(f *pflag.FlagSet, create bool) {
	if create {
		f.StringSliceVar(&g.add, "group", nil, "groups at whose agents it counts; each of their agents can pass a client's login on to the others")
		return
	}
	f.StringSliceVar(&g.add, "add-group", nil, "groups in which it counts from now on")
	f.StringSliceVar(&g.remove, "remove-group", nil, "groups in which it no longer counts; its connections there end")
}

func (g *loginGroups) given() bool { return len(g.add)+len(g.remove) > 0 }

// apply returns the groups after the change.
func (g *loginGroups) apply(before []string) ([]string, error) {
	groups := tidyNames(slices.Concat(before, g.add))
	for _, group := range tidyNames(g.remove) {
		if !slices.Contains(groups, group) {
			return nil, fmt.Errorf("--remove-group %s: it counts only in %s", group, words.List(before))
		}
		groups = slices.DeleteFunc(groups, func(other string) bool { return other == group })
	}
	switch {
	case len(groups) > 0:
		return groups, nil
	case len(before) == 0:
		return nil, usage.Error{Err: errors.New("give --group: logins count only at the agents of the groups that you name")}
	}
	return nil, usage.Error{Err: errors.New("--remove-group: it would count in no group: delete it instead")}
}

// noteLoginGroups points out groups that look like typos, and those at which nobody can log in.
func noteLoginGroups(ctx context.Context, o *cli.Operator, g *loginGroups) {
	groups := tidyNames(g.add)
	o.NoteUnknown(ctx, "group", groups...)
	for _, group := range groups {
		if lacksLogins(ctx, o, group) {
			o.Note("no listener of group %s has logins yet (isthmus agent --kafka-logins adds them)", group)
		}
	}
}

// lacksLogins reports whether agents of a group run, and none has a listener with logins. An error is only a note.
func lacksLogins(ctx context.Context, o *cli.Operator, group string) bool {
	users, err := o.Client.Users(ctx, group)
	if err != nil {
		o.Note("cannot tell whether group %s has a listener with logins: %v", group, err)
	}
	return why.LacksLogins(users)
}

// findUser returns the user with a name. group may be empty unless several have it.
func findUser(ctx context.Context, o *cli.Operator, name, group string) (client.User, error) {
	all, err := o.Client.Users(ctx, group)
	if err != nil {
		return client.User{}, err
	}
	var found []client.User
	var known, choices []string
	for _, u := range all.Users {
		if known = append(known, u.Name); u.Name == name {
			found, choices = append(found, u), append(choices, "--group "+u.Groups[0])
		}
	}
	switch len(found) {
	case 0:
		where := ""
		if group != "" {
			where = "in group " + group + " "
		}
		return client.User{}, fmt.Errorf("%sthere is %s (isthmus user list shows all users with a password)", where, o.Sight(ctx).Missing("user", name, known))
	case 1:
		return found[0], nil
	}
	return client.User{}, fmt.Errorf("%d users are called %s: choose one with %s", len(found), name, strings.Join(choices, " or "))
}

// findToChange is findUser for a command that changes the user. Beside an agent, ISTHMUS_GROUP is that agent's group. It must not choose
// between a guest's user and another one of that name, or a leaked password would stay while another user loses its own.
func findToChange(ctx context.Context, o *cli.Operator, flags *pflag.FlagSet, name, group string) (client.User, error) {
	if group == "" || cli.Typed(flags, "group") {
		return findUser(ctx, o, name, group)
	}
	all, err := o.Client.Users(ctx, "")
	if err != nil {
		return client.User{}, err
	}
	var groups []string
	elsewhere := false
	for _, u := range all.Users {
		if u.Name == name {
			groups, elsewhere = append(groups, u.Groups...), elsewhere || !slices.Contains(u.Groups, group)
		}
	}
	if elsewhere {
		if err := needsTyping(ctx, o, flags, "group", groups); err != nil {
			return client.User{}, err
		}
	}
	return findUser(ctx, o, name, group)
}

// needsTyping refuses an option that a variable has set, if one of the groups is a guest.
func needsTyping(ctx context.Context, o *cli.Operator, flags *pflag.FlagSet, option string, groups []string) error {
	if f := flags.Lookup(option); !f.Changed || cli.Typed(flags, option) || f.Value.String() == "" {
		return nil
	}
	w, err := o.Client.AccessConfig(ctx)
	for _, group := range groups {
		if _, is := w.Guest(group); is {
			const text = "%s is set, but this may concern a user of the guest %s: type --%s, or run unset %[1]s"
			return usage.Error{Err: fmt.Errorf(text, cli.EnvName(option), group, option)}
		}
	}
	return err
}

// userResult is what commands that change a user print as JSON.
type userResult struct {
	client.User
	Password string `json:"password,omitempty"` // if it was drawn and not written to a file
}

// changeUser makes a change and prints the user. password is nil if it stays.
func changeUser(ctx context.Context, o *cli.Operator, change client.UserChange, password *newPassword, did string) error {
	if password != nil {
		change.Password = password.text
	}
	restorable, err := o.Client.ChangeUser(ctx, change)
	if err = password.finish(err); err != nil {
		return err
	}
	result, rows := userResult{User: client.User{Name: change.Name, Groups: change.Groups}}, [][]any{{did + " user " + change.Name}}
	if password != nil {
		if result.Password = password.toShow(); result.Password != "" {
			rows = append(rows, []any{"password: " + result.Password})
			o.Note("the password is shown only this once")
		}
		if !restorable {
			o.Note("the control plane runs without --secrets-key: after a restore from the bucket or a backup, all users need new passwords")
		}
	}
	group := change.Group
	if len(change.Groups) > 0 {
		group = change.Groups[0]
	}
	if u, err := findUser(ctx, o, change.Name, group); err == nil { // the password must be printed even if this fails
		result.User = u
	} else {
		o.Note("cannot read the user again: %v", err)
	}
	return o.Print(result, "", rows)
}

func newUserCreate() *cobra.Command {
	var groups loginGroups
	var source passwordFlags
	cmd := &cobra.Command{
		Use: "create NAME", Short: "Create a user with a password", Args: cobra.ExactArgs(1),
		Long: `create makes a user that can log in by SCRAM-SHA-256, SCRAM-SHA-512 and PLAIN. It generates a password and prints it once, unless
you name a file. The control plane gets only hashes of it.`,
		Example: `  isthmus user create alice --group prod
  isthmus user create orders --group prod,analytics --out orders.password
  isthmus user create legacy --group prod --password-file - < password.txt`,
	}
	groups.addFlags(cmd.Flags(), true)
	source.add(cmd.Flags())
	return source.run(cmd, func(ctx context.Context, o *cli.Operator, args []string) (err error) {
		change := client.UserChange{Name: cli.TypedUser(args[0]), Create: true}
		if change.Groups, err = groups.apply(nil); err != nil {
			return err
		}
		if err := needsTyping(ctx, o, cmd.Flags(), "group", change.Groups); err != nil {
			return err
		}
		password, err := source.get(ctx, o, change.Groups)
		if err != nil {
			return err
		}
		if err := changeUser(ctx, o, change, password, "created"); err != nil {
			return cli.ExplainEmptied(cmd, err, "replace it: isthmus user password "+shell.Quote(change.Name)+" --group "+change.Groups[0]+" --out NEW-FILE")
		}
		noteLoginGroups(ctx, o, &groups)
		return nil
	})
}

func newUserPassword() *cobra.Command {
	var group string
	var source passwordFlags
	cmd := &cobra.Command{
		Use: "password NAME", Short: "Give a user a new password, and end its connections", Args: cobra.ExactArgs(1),
		Long: `password replaces a user's password. Connections that logged in with the old one end within seconds. To change a password
without an interruption, create a second user, move the clients to it, and delete the first.`,
		Example: "  isthmus user password alice\n  isthmus user password alice --password-file new.txt",
	}
	cmd.Flags().StringVar(&group, "group", "", whichUser)
	source.add(cmd.Flags())
	return source.run(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		u, err := findToChange(ctx, o, cmd.Flags(), cli.TypedUser(args[0]), group)
		if err != nil {
			return err
		}
		password, err := source.get(ctx, o, u.Groups)
		if err != nil {
			return err
		}
		return changeUser(ctx, o, client.UserChange{Name: u.Name, Group: u.Groups[0]}, password, "changed the password of")
	})
}

func newUserAlter() *cobra.Command {
	var group string
	var groups loginGroups
	cmd := &cobra.Command{
		Use: "alter NAME", Short: "Change the groups in which a user counts", Args: cobra.ExactArgs(1),
		Example: "  isthmus user alter alice --add-group analytics\n  isthmus user alter alice --remove-group prod",
	}
	cmd.Flags().StringVar(&group, "group", "", whichUser)
	groups.addFlags(cmd.Flags(), false)
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		if !groups.given() {
			return usage.Error{Err: errors.New("nothing to change: give --add-group or --remove-group, or set a password with isthmus user password")}
		}
		u, err := findToChange(ctx, o, cmd.Flags(), cli.TypedUser(args[0]), group)
		if err != nil {
			return err
		}
		change := client.UserChange{Name: u.Name, Group: u.Groups[0]}
		if change.Groups, err = groups.apply(u.Groups); err != nil {
			return err
		}
		if err := changeUser(ctx, o, change, nil, "altered"); err != nil {
			return err
		}
		noteLoginGroups(ctx, o, &groups)
		return nil
	})
}

func newUserDelete() *cobra.Command {
	var group string
	cmd := &cobra.Command{
		Use: "delete NAME", Short: "Delete a user, and end its connections",
		Long: `delete removes a user from all of its groups, with its ACLs and its rights as a super user. Those stay only in a group where an issuer
or rule with --shared-names can give the name. Its quotas stay.`,
		Example: "  isthmus user delete alice",
	}
	cmd.Flags().StringVar(&group, "group", "", whichUser)
	return cli.AsOperatorForEach(cmd, func(ctx context.Context, o *cli.Operator, name string) error {
		u, err := findToChange(ctx, o, cmd.Flags(), cli.TypedUser(name), group)
		if err != nil {
			return err
		}
		if group != "" && len(u.Groups) > 1 {
			return fmt.Errorf("user %s counts in %s: leave out --group to delete it everywhere, or use isthmus user alter %s --group %s --remove-group %[4]s", u.Name, words.List(u.Groups), shell.Quote(u.Name), group)
		}
		if err := o.Client.DeleteUser(ctx, u.Name, u.Groups[0]); err != nil {
			return err
		}
		return o.Print(u, "", [][]any{{"deleted user " + u.Name}})
	})
}

// passwordsOf names the mechanisms of a user, and when its password was last set.
func passwordsOf(u client.User) (mechanisms []string, changed time.Time, lost bool) {
	for _, p := range u.Passwords {
		if p.Changed.After(changed) {
			changed = p.Changed
		}
		if p.Lost {
			p.Mechanism, lost = p.Mechanism+" (lost)", true
		}
		mechanisms = append(mechanisms, p.Mechanism)
	}
	return mechanisms, changed, lost
}

const lostPasswords = "lost passwords were encrypted by the authority that the cluster had before a restore: set new ones with isthmus user password"

func newUserList() *cobra.Command {
	var group string
	cmd := &cobra.Command{Use: "list", Short: "List the users with a password", Example: "  isthmus user list\n  isthmus user list --group prod --output json"}
	cmd.Flags().StringVar(&group, "group", "", "list only the users of this group")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		all, err := o.Client.Users(ctx, group)
		if err != nil {
			return err
		}
		o.NoteUnknown(ctx, "group", group)
		var rows [][]any
		anyLost := false
		for _, u := range all.Users {
			mechanisms, changed, lost := passwordsOf(u)
			rows, anyLost = append(rows, []any{u.Name, words.List(u.Groups), words.List(mechanisms), changed.Format(time.RFC3339)}), anyLost || lost
		}
		if anyLost {
			defer o.Note(lostPasswords)
		}
		if len(all.Issuers)+len(all.Rules) > 0 {
			defer o.Note("others log in by tokens or certificates: see isthmus user issuer list and isthmus user rule list")
		}
		return o.Print(append([]client.User{}, all.Users...), "USER\tGROUPS\tMECHANISMS\tPASSWORD SET", rows)
	})
}

func newUserDescribe() *cobra.Command {
	var group string
	cmd := &cobra.Command{Use: "describe NAME", Short: "Show everything about one user", Args: cobra.ExactArgs(1), Example: "  isthmus user describe alice"}
	cmd.Flags().StringVar(&group, "group", "", whichUser)
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		u, err := findUser(ctx, o, cli.TypedUser(args[0]), group)
		if err != nil {
			return err
		}
		rows := [][]any{{"user", u.Name}, {"principal", "User:" + u.Name}, {"groups", words.List(u.Groups)}, {"created", u.Created.Format(time.RFC3339) + " by " + words.OrDash(u.CreatedBy)}}
		for _, p := range u.Passwords {
			text := fmt.Sprintf("%d iterations, set %s", p.Iterations, p.Changed.Format(time.RFC3339))
			if p.Lost {
				text += ", lost"
			}
			rows = append(rows, []any{p.Mechanism, text})
		}
		if _, _, lost := passwordsOf(u); lost {
			defer o.Note(lostPasswords)
		}
		return o.Print(u, "", rows)
	})
}

func newUserListeners() *cobra.Command {
	var group string
	cmd := &cobra.Command{
		Use: "listeners", Short: "Count the connections with and without a login at each listener",
		Long:    "listeners shows what running agents report. When no client uses a listener without logins any more, you can close it.",
		Example: "  isthmus user listeners --group prod",
	}
	cmd.Flags().StringVar(&group, "group", "", "show only the listeners of this group")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		all, err := o.Client.Users(ctx, group)
		if err != nil {
			return err
		}
		o.NoteUnknown(ctx, "group", group)
		var rows [][]any
		for _, l := range all.Listeners {
			rows = append(rows, []any{l.Group, words.OrDash(l.Name), words.List(l.Mechanisms), l.LoggedIn, l.Anonymous})
		}
		return o.Print(append([]client.GroupListener{}, all.Listeners...), "GROUP\tLISTENER\tLOGINS\tLOGGED IN\tWITHOUT LOGIN", rows)
	})
}

// loginNames completes the names of users, issuers or rules.
func loginNames[T any](all func(client.Users) []T, name func(T) string) cobra.CompletionFunc {
	return cli.Asked(cli.NamesOf{Control: func(ctx context.Context, o *cli.Operator) (names []string, err error) {
		users, err := o.Client.Users(ctx, "")
		for _, x := range all(users) {
			names = append(names, name(x))
		}
		return names, err
	}})
}

var passwordUsers = loginNames(func(u client.Users) []client.User { return u.Users }, func(u client.User) string { return u.Name })
