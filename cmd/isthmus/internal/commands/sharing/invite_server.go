package sharing

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/dialogue"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/planner"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/bindings"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/certs"
)

// codeLife is how long a server's code works. It is shorter than an invitation's, because the code alone admits an agent.
const codeLife = 24 * time.Hour

// serverFlags holds the flag with which isthmus invite create admits plain servers.
type serverFlags struct{ addresses []string }

func (f *serverFlags) add(flags *pflag.FlagSet) {
	cli.AddOnlyTyped(flags, func(flags *pflag.FlagSet) {
		flags.StringSliceVar(&f.addresses, "server", nil, "HOST or HOST:PORT at which Kafka clients will reach an agent without a cloud identity; can be repeated")
	})
}

// parse checks the addresses, and reports whether there are any.
func (f *serverFlags) parse(flags *pflag.FlagSet) (some bool, err error) {
	switch {
	case !flags.Changed("server"):
		return false, nil
	case slices.ContainsFunc([]string{"account", "account-name", "guest", "name"}, flags.Changed):
		return false, errors.New("--server needs no invitation: leave out --account, --account-name, --guest and --name")
	case len(f.addresses) == 0:
		return false, errors.New("--server is empty: name the server's host")
	case play.Current() != nil:
		return false, errors.New("the playground runs its agents itself: for --server, start a cluster with isthmus control")
	}
	for i, typed := range f.addresses {
		if f.addresses[i], err = invite.ParseServer(typed); err != nil {
			return false, fmt.Errorf("--server: %w", err)
		}
		if slices.Contains(f.addresses[:i], f.addresses[i]) {
			return false, fmt.Errorf("--server %s is there twice: give each agent its own host or port", typed)
		}
	}
	return true, nil
}

// admitted is a server with its code, as JSON.
type admitted struct {
	Address string    `json:"address"`
	Roles   []string  `json:"roles"`
	Code    string    `json:"code"`
	Expires time.Time `json:"expires"`
}

// admit applies the wish, and prints a code for each server.
func (f *serverFlags) admit(ctx context.Context, d dialogue.Dialogue, w planner.Wish) error {
	o := d.O
	before, err := o.Client.AccessConfig(ctx)
	if err != nil {
		return err
	}
	route, err := w.Route(&invite.Draft{Invited: client.Invited{Addresses: before.Addresses, Pin: before.Pin}})
	if err != nil {
		return err
	}
	codesTo := o.Out
	if !o.JSON {
		o.Out = o.Err // standard output has only the commands
	}
	d.MustAnswer = false // a code admits nobody until it is used
	p, err := d.Run(w)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(o.Life, cli.Timeout) // the question may have taken long
	defer cancel()
	if err := bindOperator(ctx, o, before); err != nil {
		return err
	}
	token := tokenFor(p.Facts(), w.Group)
	var all []admitted
	for _, address := range f.addresses {
		line, err := invite.AdmitServer(ctx, o.Client, route, address, token)
		if err != nil {
			return fmt.Errorf("%s has its access, but %s has no code: %w", w.Group, address, err)
		}
		all = append(all, admitted{address, token.Roles, line.String(), token.Until})
	}
	if o.JSON {
		return o.Print(struct {
			dialogue.Report
			Servers []admitted `json:"servers"`
		}{dialogue.ReportOf(p), all}, "", nil)
	}
	return printCodes(o, codesTo, route, all)
}

// bindOperator creates the cluster's first binding, for the operator's certificate with which the caller has logged in. Until then, every
// process on the control node's machine could act as any group. A caller without a login would be locked out, so it creates none.
func bindOperator(ctx context.Context, o *cli.Operator, w client.AccessConfig) error {
	if !w.Open {
		return nil
	}
	rights, err := o.Client.Rights(ctx)
	if err != nil || rights.Open {
		return err
	}
	if _, err := certs.Parse(rights.Name); err != nil {
		return fmt.Errorf("create the first binding, for %s: %w", rights.Name, err)
	}
	return o.Client.PutBinding(ctx, client.Binding{Name: "admin", Match: client.Match{Method: access.MethodMTLS, URI: rights.Name}, Admin: true})
}

// tokenFor returns the terms of a group's next agent. Its consumer groups are named like those of the group's other agents.
func tokenFor(w reach.Facts, group string) client.JoinToken {
	t := client.JoinToken{Group: group, Roles: planner.ServerRoles(w.Grants, group), Until: time.Now().Add(codeLife).UTC().Truncate(time.Second)}
	for _, b := range w.Bindings {
		if b.Group == group {
			t.IDPrefixes = bindings.SortedNames(slices.Concat(t.IDPrefixes, b.IDPrefixes))
		}
	}
	if copiesMirrors(w, group, t.Roles) {
		t.Roles = bindings.SortedNames(append(t.Roles, controlpb.RoleMirror))
	}
	switch {
	case len(t.IDPrefixes) > 0:
	case planner.IsOwn(w.Grants, group):
		t.IDPrefixes = []string{access.AnyID}
	default:
		t.IDPrefixes = []string{group + "-"}
	}
	return t
}

// copiesMirrors reports whether a group's next agent gets the role mirror, beside the roles of its grants. A group of the owner that reads
// and writes gets it unasked, because every filter for a partner needs such agents.
func copiesMirrors(w reach.Facts, group string, roles []string) bool {
	forbids := func(g client.AgentGroup) bool {
		return g.Name == group && len(g.Roles) > 0 && !slices.Contains(g.Roles, controlpb.RoleMirror)
	}
	hasRole := func(b client.Binding) bool { return b.Group == group && slices.Contains(b.Roles, controlpb.RoleMirror) }
	switch {
	case slices.ContainsFunc(w.Groups, forbids):
		return false
	case slices.ContainsFunc(w.Bindings, hasRole), slices.ContainsFunc(w.Mirrors, func(m mirrortext.Mirror) bool { return m.Group == group }):
		return true
	}
	return planner.IsOwn(w.Grants, group) && slices.Contains(roles, controlpb.RoleFetch) && slices.Contains(roles, controlpb.RoleProduce)
}

func printCodes(o *cli.Operator, to io.Writer, route invite.Code, all []admitted) error {
	for _, s := range all {
		fmt.Fprintf(o.Err, "Run this on %s:\n", strings.TrimSuffix(s.Address, ":9092"))
		if _, err := fmt.Fprintf(to, "    isthmus agent --join %s --state ./agent\n", s.Code); err != nil {
			return fmt.Errorf("the code of %s was not written, so run the command again: %w", s.Address, err)
		}
	}
	fmt.Fprintf(o.Err, "✓ A code admits one agent within %d hours. Keep it secret.\n", int(codeLife.Hours()))
	if invite.IsLocal(route.Addresses[0]) && slices.ContainsFunc(all, func(s admitted) bool { return !invite.IsLocal(s.Address) }) {
		o.Note("the code names the control plane as %s, which works only on this machine: for others, add --address HOST:PORT", route.Addresses[0])
	}
	return nil
}
