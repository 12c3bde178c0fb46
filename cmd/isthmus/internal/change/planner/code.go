package planner

import (
	"fmt"
	"io"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// Route returns a Wish's function that says how the other account finds and recognises the control plane. addresses may be empty.
func Route(o *cli.Operator, addresses []string) func(*invite.Draft) (invite.Code, error) {
	return func(draft *invite.Draft) (invite.Code, error) { return routeOf(o, addresses, draft) }
}

func routeOf(o *cli.Operator, addresses []string, draft *invite.Draft) (own invite.Code, err error) {
	if flags := o.Flags(); cli.ConsoleClient(o.Life) == nil {
		if own.Addresses, err = flags.GetStringSlice("control"); err != nil {
			return own, err
		}
		if draft.Pin == "" { // the control plane has a certificate from elsewhere
			own.Pin = cli.FlagValue(flags.Lookup("control-pin"))
			if path := cli.FlagValue(flags.Lookup("control-ca")); path != "" {
				if own.Authority, err = readAuthority(path); err != nil {
					return own, fmt.Errorf("read --control-ca: %w", err)
				}
			}
		}
	}
	route := draft.Route(own)
	if len(addresses) > 0 {
		route.Addresses = nil
		for _, address := range addresses {
			route.Addresses = append(route.Addresses, units.TidyAddress(address))
		}
	}
	if err := route.Check(); err != nil {
		return route, usage.Error{Err: err}
	}
	return route, nil
}

// readAuthority returns the certificates in a file, without a key that it may hold too.
func readAuthority(path string) (string, error) {
	raw, err := userfile.ReadPEM(path)
	return invite.Certificates(raw), err
}

// PrintCode writes a new invitation's code to lineTo, and tells the owner what to do with it.
func PrintCode(o *cli.Operator, lineTo io.Writer, r Result) error {
	i, line := r.Invitation, r.Code
	if _, err := fmt.Fprintf(lineTo, "    %s\n", play.As(line.Plays, "isthmus join "+line.String())); err != nil {
		return fmt.Errorf("invitation %s exists, but its code was not written, so run the command again: %w", i.Name, err)
	}
	if i.Stage == client.StageReady {
		fmt.Fprintf(o.Err, "✓ %s has joined already. The new invitation code works until %s.\n", i.Grant.Group, words.ShortDay(i.Expires))
	} else {
		fmt.Fprintf(o.Err, "✓ Invited %s. Send it the invitation, which works until %s.\n", i.Grant.Group, words.ShortDay(i.Expires))
	}
	var warnings []string
	if line.Plays == "" && invite.IsLocal(line.Addresses[0]) {
		warnings = append(warnings, fmt.Sprintf("The code names the control plane as %s, which works only on this machine. For others, invite again with --address HOST:PORT.", line.Addresses[0]))
	}
	switch command := cloudsetup.RoleCommand(i.Grant.Share, i.Grant.Group, i.Grant.Access); {
	case r.Role.Missing != "" && i.Grant.Access == grants.Table && i.Account.Cloud == client.CloudAWS:
		warnings = append(warnings, fmt.Sprintf("Its role at the bucket is not ready. %s Then run: %s", r.Role.Missing, command))
	case r.Role.Missing != "":
		warnings = append(warnings, fmt.Sprintf("%s When it has joined, create its role at the bucket: %s", r.Role.Missing, command))
	}
	for _, text := range Marked(warnings...) {
		fmt.Fprintln(o.Err, text)
	}
	return nil
}
