package access

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/bindings"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

var bindingObject = object[client.Binding]{
	what: "binding",
	all:  func(w client.AccessConfig) []client.Binding { return w.Bindings },
	name: func(b client.Binding) string { return b.Name },

	heading: "BINDING\tIDENTITY\tGROUP\tROLES\tSHARES\tADMIN\tOTHER RIGHTS",
	row: func(b client.Binding) []any {
		return []any{b.Name, identityOf(b), words.OrDash(b.Group), words.List(b.Roles), sharesOf(b), b.Admin, rightsOfBinding(b)}
	},
	lines: func(b client.Binding) [][]any {
		agents := "the default number of"
		if b.MaxAgents > 0 {
			agents = fmt.Sprint(b.MaxAgents)
		}
		return [][]any{
			{"binding", b.Name}, {"method", b.Match.Method}, {"identity", identityOf(b)}, {"unique id", words.OrDash(b.Match.UniqueID)},
			{"group", words.OrDash(b.Group)}, {"roles", words.List(b.Roles)}, {"shares", sharesOf(b)}, {"id prefixes", words.List(b.IDPrefixes)},
			{"admin", b.Admin}, {"agents", agents}, {"other rights", rightsOfBinding(b)},
		}
	},
	remove:  func(ctx context.Context, c *client.Client, name string) error { return c.RemoveBinding(ctx, name) },
	ordered: func(b client.Binding) bool { return b.Admin }, // it may be the caller's
}

func identityOf(b client.Binding) string {
	if b.Host != "" {
		return "server " + b.Host + ", " + b.Match.URI
	}
	return bindings.Identity(b.Match)
}

func rightsOfBinding(b client.Binding) string {
	if b.Catalog {
		return "catalog"
	}
	return otherRights(b.View, b.Own, b.Member)
}

func sharesOf(b client.Binding) string {
	if b.Group == "" && !b.Admin {
		return "-"
	}
	if len(b.Shares) == 0 {
		return "all granted"
	}
	return words.List(b.Shares)
}

func newBinding() *cobra.Command {
	return cli.Parent("binding", "Assign identities to groups, and give people their rights",
		"  isthmus binding create prod-agents --arn arn:aws:iam::222222222222:role/isthmus-agent-prod --group prod --roles produce\n  isthmus binding list",
		newBindingCreate(), bindingObject.listCommand(cli.ByAny("group", func(b client.Binding) []string { return append([]string{b.Group}, b.Member...) })),
		bindingObject.describeCommand("prod-agents"), newBindingAlter(),
		bindingObject.deleteCommand("Delete a binding, and end the sessions that depend on it", "prod-agents"),
		bindingObject.restoreCommand("prod-agents", func(ctx context.Context, o *cli.Operator, name string) error {
			return o.Client.RestoreBinding(ctx, name)
		}), newBindingIssuer())
}

// bindingFlags holds the flags of a binding.
type bindingFlags struct {
	match      client.Match
	google     string // email address
	azure      string // TENANT/OBJECT
	group      string
	roles      cli.Roles
	shares     []string
	idPrefixes []string
	admin      bool
	maxAgents  int32
	claim      string // NAME=VALUE
	view       bool
	catalog    bool
	own        []string
	member     []string
}

func (f *bindingFlags) add(flags *pflag.FlagSet) {
	flags.StringVar(&f.match.ARN, "arn", "", "IAM identity: arn:aws:iam::ACCOUNT:role/NAME or :user/NAME; a * at the end matches anything")
	flags.StringVar(&f.match.UniqueID, "unique-id", "", "with --arn or --google-account: unique id of the role (AROA...) or service account (digits), so that a new one with the same name does not match")
	flags.StringVar(&f.google, "google-account", "", "email address of a Google service account: NAME@PROJECT.iam.gserviceaccount.com")
	flags.StringVar(&f.azure, "azure-identity", "", "TENANT/OBJECT: ids of the tenant and of the managed identity or service principal in Azure")
	flags.StringVar(&f.match.Issuer, "issuer", "", "with --subject or --claim: URL of the issuer that signs the tokens; for --claim, the default is the console's issuer")
	flags.StringVar(&f.claim, "claim", "", "NAME=VALUE in the ID token of people who sign on to the console: email=ann@example.com, email=*@example.com, groups=data-team")
	flags.StringVar(&f.match.Subject, "subject", "", "with --issuer: subject (sub) of a token from STS")
	flags.StringVar(&f.match.URI, "uri", "", "spiffe:// URI in a certificate")
	flags.StringVar(&f.group, "group", "", "group of agents that the identity belongs to")
	flags.Var(&f.roles, "roles", "roles that its agents may have, one or more of: "+cli.RolesHelp())
	flags.StringSliceVar(&f.shares, "shares", nil, "limit the binding to these shares; default, or '*': all shares that the group has grants for")
	flags.StringSliceVar(&f.idPrefixes, "id-prefixes", nil, "prefixes that its consumer groups and transactional ids must have; '*' allows all (default GROUP-)")
	flags.BoolVar(&f.admin, "admin", false, "make the identity an operator, who may see and change everything")
	flags.BoolVar(&f.view, "view", false, "let a person see everything but secrets, and change nothing")
	flags.StringSliceVar(&f.own, "own", nil, "let a person decide about these shares: their grants, topics and bucket roles")
	flags.StringSliceVar(&f.member, "member", nil, "let a person see these groups and what they were granted, and ask for more")
	flags.BoolVar(&f.catalog, "catalog", false, "let the identity run isthmus catalog, and do nothing else")
	flags.Int32Var(&f.maxAgents, "max-agents", 0, "maximum number of agents logged in through the binding at once; 0 is the default, a tenth of the cluster's limit once there is a second group")
}

// set applies the flags to a binding, and reports whether any were given. logins has the default issuer of a claim.
func (f *bindingFlags) set(flags *pflag.FlagSet, b *client.Binding, logins []client.Login) (some bool, err error) {
	take := func(flag string, set func()) {
		if flags.Changed(flag) {
			some = true
			set()
		}
	}
	if slices.Contains(f.shares, controlpb.AllShares) {
		f.shares = nil
	}
	for flag, set := range map[string]func(){
		"arn": func() { b.Match.ARN = f.match.ARN }, "unique-id": func() { b.Match.UniqueID = f.match.UniqueID },
		"issuer": func() { b.Match.Issuer = f.match.Issuer }, "subject": func() { b.Match.Subject = f.match.Subject },
		"uri": func() { b.Match.URI = f.match.URI }, "group": func() { b.Group = f.group }, "roles": func() { b.Roles = f.roles },
		"shares": func() { b.Shares = f.shares }, "id-prefixes": func() { b.IDPrefixes = f.idPrefixes },
		"admin": func() { b.Admin = f.admin }, "max-agents": func() { b.MaxAgents = f.maxAgents }, "catalog": func() { b.Catalog = f.catalog },
		"view": func() { b.View = f.view }, "own": func() { b.Own = bindings.SortedNames(f.own) }, "member": func() { b.Member = bindings.SortedNames(f.member) },
	} {
		take(flag, set)
	}
	take("google-account", func() { err = f.setAccount(flags, &b.Match, "google-account", identity.GoogleIssuer, f.google) })
	take("azure-identity", func() {
		tenant, object, _ := strings.Cut(f.azure, "/")
		if f.azure != "" && !(bindings.IsAzureID(tenant) && bindings.IsAzureID(object)) {
			err = fmt.Errorf("--azure-identity %q: write TENANT/OBJECT, the ids of the tenant and of the managed identity (in Azure: Object ID or Principal ID)", f.azure)
			return
		}
		err = errors.Join(err, f.setAccount(flags, &b.Match, "azure-identity", tenant, object))
	})
	take("claim", func() {
		switch {
		case f.claim != "" && f.match.Subject != "":
			err = errors.New("--claim and --subject: give only one of them; for a person's subject, write --claim sub=VALUE")
		case f.claim != "":
			err = errors.Join(err, bindings.SetClaim(&b.Match, f.claim))
		case b.Match.Claim != "":
			b.Match.Claim, b.Match.Issuer, b.Match.Subject = "", f.match.Issuer, f.match.Subject
		}
	})
	if b.Match.Claim != "" && b.Match.Issuer == "" {
		b.Match.Issuer = consoleIssuer(logins)
	}
	if err == nil {
		err = bindings.SetMethod(&b.Match)
	}
	if err != nil {
		return some, usage.Error{Err: err}
	}
	return some, cli.UsageError(bindings.Check(*b))
}

// consoleIssuer returns the issuer at which people sign on to the console of the leader, or "".
func consoleIssuer(logins []client.Login) string {
	for _, l := range logins {
		if l.Method == bindings.MethodSSO && len(l.Of) > 0 {
			return l.Of[0]
		}
	}
	return ""
}

// setAccount sets a Google or Azure identity. Their flags replace the issuer and the subject.
func (f *bindingFlags) setAccount(flags *pflag.FlagSet, m *client.Match, flag, issuer, subject string) error {
	for _, other := range []string{"issuer", "subject", "google-account", "azure-identity"} {
		if other != flag && flags.Changed(other) && flags.Lookup(other).Value.String() != "" && subject != "" {
			return fmt.Errorf("--%s and --%s: give only one of them", flag, other)
		}
	}
	if m.Issuer, m.Subject = issuer, subject; subject == "" {
		m.Issuer = ""
	}
	return nil
}

func newBindingCreate() *cobra.Command {
	var f bindingFlags
	cmd := &cobra.Command{
		Use: "create NAME", Short: "Assign an identity to a group and its roles, or give a person rights", Args: cobra.ExactArgs(1),
		Long: `create defines who may log in with an identity: agents of a group, an operator, or both. Until there is a binding, everybody on
the control node's machine is an operator. The first binding ends that, so it must have --admin: create your own before those of agents.

People can have less than --admin: --view, --own and --member. A person has the rights of all bindings that match. No agent can log in
through a binding with one of these.`,
		Example: `  isthmus binding create me --arn arn:aws:iam::111111111111:user/me --admin
  isthmus binding create prod-agents --arn arn:aws:iam::222222222222:role/isthmus-agent-prod --group prod --roles produce
  isthmus binding create gcp-agents --google-account isthmus-agent@acme.iam.gserviceaccount.com --group gcp --roles fetch
  isthmus binding create maintenance-agents --arn arn:aws:iam::111111111111:role/isthmus-agent-maintenance --group maintenance --roles jobs
  isthmus binding create lab --uri spiffe://lab/agent --group lab --roles produce,fetch --id-prefixes lab-,test-
  isthmus binding create catalog --arn arn:aws:iam::111111111111:role/isthmus-catalog --catalog
  isthmus binding create auditors --arn arn:aws:iam::111111111111:role/auditor --view
  isthmus binding create orders-team --issuer https://login.example.com --claim groups=orders --own orders
  isthmus binding create ann --issuer https://login.example.com --claim email=ann@example.com --member analytics`,
	}
	f.add(cmd.Flags())
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		b := client.Binding{Name: args[0]}
		var logins []client.Login
		if f.claim != "" && f.match.Issuer == "" {
			w, err := o.Client.AccessConfig(ctx)
			if err != nil {
				return err
			}
			logins = w.Logins
		}
		if _, err := f.set(cmd.Flags(), &b, logins); err != nil {
			return err
		}
		bindings.SetDefaultPrefixes(&b)
		w, err := o.Client.AccessConfig(ctx)
		if err != nil {
			return err
		}
		if err := bindingObject.absent(w, b.Name); err != nil {
			return err
		}
		if err := o.Client.PutBinding(ctx, b); err != nil {
			return err
		}
		noteGroups(ctx, o, w, b)
		bindings.NoteLogins(o, w, b)
		bindings.NoteFirst(o, w, b)
		return bindingObject.done(o, "created", b)
	})
}

// noteGroups prints a note if a group of a binding looks like a typo.
func noteGroups(ctx context.Context, o *cli.Operator, w client.AccessConfig, b client.Binding) {
	o.NoteNear(ctx, "group", b.Group, cli.GroupsOf(w))
	for _, group := range b.Member {
		o.NoteMissing(ctx, "group", group, cli.GroupsOf(w))
	}
}

func newBindingAlter() *cobra.Command {
	var f bindingFlags
	cmd := &cobra.Command{
		Use: "alter NAME", Short: "Change the identity or the permissions of a binding", Args: cobra.ExactArgs(1),
		Long: `alter changes a binding. If agents logged in through it and it no longer covers them, their sessions end at once, and they
try to log in again.`,
		Example: "  isthmus binding alter prod-agents --max-agents 200\n  isthmus binding alter prod-agents --roles produce,fetch\n  isthmus binding alter orders-team --own orders,refunds --view=false",
	}
	f.add(cmd.Flags())
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		w, err := o.Client.AccessConfig(ctx)
		if err != nil {
			return err
		}
		b, err := bindingObject.find(ctx, o, w, args[0])
		if err != nil {
			return err
		}
		before := b.Match
		some, err := f.set(cmd.Flags(), &b, w.Logins)
		switch {
		case err != nil && b.Match != before:
			return fmt.Errorf("%w; binding %s already matches %s: set that flag to '' to match another kind of identity", err, args[0], bindings.Identity(before))
		case err != nil:
			return err
		case !some:
			return usage.Error{Err: errors.New("nothing to change (try: isthmus binding alter --help)")}
		}
		if err := o.Client.PutBinding(ctx, b); err != nil {
			return err
		}
		noteGroups(ctx, o, w, b)
		bindings.NoteLogins(o, w, b)
		return bindingObject.done(o, "altered", b)
	})
}
