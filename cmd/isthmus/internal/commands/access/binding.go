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
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

var bindingObject = object[client.Binding]{
	what: "binding",
	all:  func(w client.AccessConfig) []client.Binding { return w.Bindings },
	name: func(b client.Binding) string { return b.Name },

	heading: "BINDING\tIDENTITY\tGROUP\tROLES\tSHARES\tADMIN\tOTHER RIGHTS",
	row: func(b client.Binding) []any {
		return []any{b.Name, identityOf(b.Match), words.OrDash(b.Group), words.List(b.Roles), sharesOf(b), b.Admin, rightsOfBinding(b)}
	},
	lines: func(b client.Binding) [][]any {
		agents := "the default number of"
		if b.MaxAgents > 0 {
			agents = fmt.Sprint(b.MaxAgents)
		}
		return [][]any{
			{"binding", b.Name}, {"method", b.Match.Method}, {"identity", identityOf(b.Match)}, {"unique id", words.OrDash(b.Match.UniqueID)},
			{"group", words.OrDash(b.Group)}, {"roles", words.List(b.Roles)}, {"shares", sharesOf(b)}, {"id prefixes", words.List(b.IDPrefixes)},
			{"admin", b.Admin}, {"agents", agents}, {"other rights", rightsOfBinding(b)},
		}
	},
	remove: func(ctx context.Context, c *client.Client, name string) error { return c.RemoveBinding(ctx, name) },
}

// The login methods that a binding can match.
const (
	methodSigV4  = "aws-sigv4"
	methodOIDC   = "aws-oidc"
	methodGoogle = "google-oidc"
	methodAzure  = "azure-oidc"
	methodMTLS   = "mtls"
	methodSSO    = "sso"
)

func identityOf(m client.Match) string {
	switch {
	case m.URI != "":
		return m.URI
	case m.Method == methodSSO:
		return m.Claim + "=" + m.Subject + " of " + m.Issuer
	case m.Method == methodGoogle:
		return m.Subject
	case m.Method == methodAzure:
		return m.Issuer + "/" + m.Subject
	case m.Subject != "":
		return m.Subject + " of " + m.Issuer
	}
	return m.ARN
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
		"  isthmus binding create prod-agents --arn arn:aws:iam::222222222222:role/isthmus-agent-prod --group prod --roles produce\n  isthmus binding apply -f bindings.yaml",
		newBindingCreate(), bindingObject.listCommand(), bindingObject.describeCommand("prod-agents"), newBindingAlter(),
		bindingObject.deleteCommand("Delete a binding, and end the sessions that depend on it", "prod-agents"), newBindingApply(), newBindingIssuer())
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
	flags.StringSliceVar(&f.shares, "shares", nil, "limit the binding to these shares; default: all shares that the group has grants for")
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
	for flag, set := range map[string]func(){
		"arn": func() { b.Match.ARN = f.match.ARN }, "unique-id": func() { b.Match.UniqueID = f.match.UniqueID },
		"issuer": func() { b.Match.Issuer = f.match.Issuer }, "subject": func() { b.Match.Subject = f.match.Subject },
		"uri": func() { b.Match.URI = f.match.URI }, "group": func() { b.Group = f.group }, "roles": func() { b.Roles = f.roles },
		"shares": func() { b.Shares = f.shares }, "id-prefixes": func() { b.IDPrefixes = f.idPrefixes },
		"admin": func() { b.Admin = f.admin }, "max-agents": func() { b.MaxAgents = f.maxAgents }, "catalog": func() { b.Catalog = f.catalog },
		"view": func() { b.View = f.view }, "own": func() { b.Own = sortedNames(f.own) }, "member": func() { b.Member = sortedNames(f.member) },
	} {
		take(flag, set)
	}
	take("google-account", func() { err = f.setAccount(flags, &b.Match, "google-account", identity.GoogleIssuer, f.google) })
	take("azure-identity", func() {
		tenant, object, _ := strings.Cut(f.azure, "/")
		if f.azure != "" && !(isID(tenant) && isID(object)) {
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
			err = errors.Join(err, setClaim(&b.Match, f.claim))
		case b.Match.Claim != "":
			b.Match.Claim, b.Match.Issuer, b.Match.Subject = "", f.match.Issuer, f.match.Subject
		}
	})
	if b.Match.Claim != "" && b.Match.Issuer == "" {
		b.Match.Issuer = consoleIssuer(logins)
	}
	if err == nil {
		err = setMethod(&b.Match)
	}
	if err != nil {
		return some, usage.Error{Err: err}
	}
	return some, cli.UsageError(checkBinding(*b))
}

// sortedNames returns names as the control plane stores them.
func sortedNames(names []string) []string {
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(names))), func(name string) bool { return name == "" })
}

// setClaim sets the claim of a match from NAME=VALUE.
func setClaim(m *client.Match, text string) error {
	name, value, _ := strings.Cut(text, "=")
	if m.Claim, m.Subject = strings.TrimSpace(name), strings.TrimSpace(value); m.Claim == "" || m.Subject == "" {
		return fmt.Errorf("claim %q: write NAME=VALUE, such as email=ann@example.com or groups=data-team", text)
	}
	for _, standard := range []string{"email", "groups", "roles", "sub"} {
		if strings.EqualFold(m.Claim, standard) {
			m.Claim = standard
		}
	}
	return nil
}

// consoleIssuer returns the issuer at which people sign on to the console of the leader, or "".
func consoleIssuer(logins []client.Login) string {
	for _, l := range logins {
		if l.Method == methodSSO && len(l.Of) > 0 {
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

// setMethod derives the login method of a match from its other fields. It also converts Google and Azure identities to the form in
// their tokens.
func setMethod(m *client.Match) error {
	if m.Claim != "" {
		switch m.Method = methodSSO; {
		case m.ARN+m.UniqueID+m.URI != "":
			return errors.New("name the identity in one way: --claim goes only with --issuer")
		case m.Issuer == "":
			return errors.New("--claim needs --issuer, the URL of the provider at which people sign on, as in isthmus control --console-issuer")
		}
		return nil
	}
	var methods []string
	google := isGoogle(*m)
	if m.ARN != "" || m.UniqueID != "" && !google {
		methods = append(methods, methodSigV4)
	}
	switch {
	case google:
		methods = append(methods, methodGoogle)
	case isID(m.Issuer):
		methods = append(methods, methodAzure)
	case m.Issuer != "" || m.Subject != "":
		methods = append(methods, methodOIDC)
	}
	if m.URI != "" {
		methods = append(methods, methodMTLS)
	}
	switch {
	case len(methods) != 1:
		return errors.New("name the identity in one way: with --arn, --google-account, --azure-identity or --uri, or with --issuer and --subject; or a person with --claim")
	case methods[0] == methodSigV4 && m.ARN == "":
		return errors.New("--unique-id needs --arn or --google-account")
	case methods[0] == methodOIDC && m.Issuer == identity.GoogleIssuer:
		return fmt.Errorf("%q is not a Google service account: write NAME@PROJECT.iam.gserviceaccount.com", m.Subject)
	case methods[0] == methodOIDC && (m.Issuer == "" || m.Subject == ""):
		return errors.New("--issuer and --subject: give both; for Google use --google-account, for Azure --azure-identity TENANT/OBJECT with two ids")
	case methods[0] == methodAzure && !isID(m.Subject):
		return fmt.Errorf("%q is not the id of an object of Azure", m.Subject)
	}
	switch m.Method = methods[0]; m.Method {
	case methodGoogle:
		m.Issuer, m.Subject = "", strings.ToLower(strings.TrimSpace(m.Subject))
	case methodAzure:
		m.Issuer, m.Subject = strings.ToLower(m.Issuer), strings.ToLower(m.Subject)
	}
	return nil
}

// isGoogle reports whether a match names a Google service account. A file may also spell out the issuer.
func isGoogle(m client.Match) bool {
	return (m.Issuer == "" || m.Issuer == identity.GoogleIssuer) && strings.HasSuffix(strings.ToLower(strings.TrimSpace(m.Subject)), ".gserviceaccount.com")
}

// isID reports whether s is an Azure id.
func isID(s string) bool {
	return identity.IsAzureID(strings.ToLower(s))
}

// checkBinding finds common mistakes. The control plane checks everything else.
func checkBinding(b client.Binding) error {
	switch person := b.View || len(b.Own)+len(b.Member) > 0; {
	case b.Catalog && (b.Group != "" || b.Admin || person || b.Match.Claim != ""):
		return errors.New("--catalog goes with no --group, --claim or other right, because the catalog faces the internet: give it an identity of its own")
	case b.Group == "" && !b.Admin && !person && !b.Catalog:
		return errors.New("give --group for agents, or --admin for an operator, or --view, --own or --member for other people, or --catalog")
	case b.Group != "" && (person || b.Match.Claim != ""):
		return errors.New("--group is for agents, and --view, --own, --member and --claim are for people: create a binding for each (a person in a group is --member GROUP)")
	case b.Group != "" && len(b.Roles) == 0:
		return errors.New("give --roles for the agents: one or more of produce, fetch and jobs, such as produce,fetch")
	case b.Group == "" && len(b.Roles) > 0:
		return errors.New("--roles needs --group")
	case b.MaxAgents < 0:
		return fmt.Errorf("--max-agents %d must not be negative; 0 is the default", b.MaxAgents)
	}
	return nil
}

// setDefaultPrefixes limits the ids that agents may use to those that start with their group's name, unless the binding has prefixes.
func setDefaultPrefixes(b *client.Binding) {
	if b.Group != "" && len(b.IDPrefixes) == 0 {
		b.IDPrefixes = []string{b.Group + "-"}
	}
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
		setDefaultPrefixes(&b)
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
		noteLogins(o, w, b)
		noteFirst(o, w, b)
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

// noteFirst explains what the first bindings change.
func noteFirst(o *cli.Operator, before client.AccessConfig, made ...client.Binding) {
	if !before.Open {
		return
	}
	fmt.Fprintln(o.Err, "this was the first binding: from now on, agents and operators need a binding to log in")
	if !slices.ContainsFunc(made, func(b client.Binding) bool { return b.Admin && whyNoLogin(before, b.Match) == "" }) {
		fmt.Fprintln(o.Err, "no operator can log in yet: create a certificate on the control node's machine (isthmus control admin-cert --data-dir DIR --out admin)")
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
			return fmt.Errorf("%w; binding %s already matches %s: set that flag to '' to match another kind of identity", err, args[0], identityOf(before))
		case err != nil:
			return err
		case !some:
			return usage.Error{Err: errors.New("nothing to change (try: isthmus binding alter --help)")}
		}
		if err := o.Client.PutBinding(ctx, b); err != nil {
			return err
		}
		noteGroups(ctx, o, w, b)
		noteLogins(o, w, b)
		return bindingObject.done(o, "altered", b)
	})
}
