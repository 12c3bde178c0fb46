package root

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// withoutAccount are the commands that use no account, and so work while no playground runs.
var withoutAccount = []string{"playground", "demo", "help", "version", "completion"}

// playAccount makes a command run as the playground's account that the terminal names, if it names one.
func playAccount(cmd *cobra.Command) error {
	name, path := os.Getenv(play.Variable), strings.Fields(cmd.CommandPath())
	if name == "" || len(path) < 2 || slices.Contains(withoutAccount, path[1]) {
		return nil
	}
	f := cmd.Flags()
	if f.Changed(cli.ContextFlag) || path[1] == "context" {
		return usage.Error{Err: fmt.Errorf("contexts are for real clusters, and this terminal plays an account of a playground or a demo: leave it with unset %s", play.Variable)}
	}
	if err := play.Become(cmd.Context(), name); err != nil {
		return err
	}
	p := play.Current()
	for _, c := range cmd.Root().Commands() {
		if !slices.Contains(withoutAccount, c.Name()) && c.Name() != "context" {
			p.Commands = append(p.Commands, c.Name())
		}
	}
	if p.Kafka == "" && f.Lookup("brokers") != nil && !f.Changed("brokers") && f.Lookup("control") == nil {
		return fmt.Errorf("the account %s has no agent, because it has not joined to read or write.\n%s", p.Name, howToJoin(p))
	}
	return nil
}

func howToJoin(p *play.Player) string {
	return "If it has an invitation, run isthmus join. This creates one:\n  " +
		play.As(p.All[0].Name, fmt.Sprintf("isthmus invite create %s --account %s --access read --topic TOPIC", p.Name, p.ID))
}

// suggestPlaying adds the way in to the error of a command that has found no control plane, or is a stranger there. It never turns to a
// playground or a demo by itself: isthmus status would then call a real cluster healthy while its control plane is down.
func suggestPlaying(ctx context.Context, err error) error {
	if p := play.Current(); p != nil && p.ID != p.All[0].ID && err != nil && strings.Contains(err.Error(), "is in no binding") {
		if p.Group != "" {
			refusal, _, _ := strings.Cut(err.Error(), ": isthmus binding create") // which this account can't run
			return fmt.Errorf("%s\nThis terminal plays %s, which has joined but can no longer log in, as after a revocation. The owner can ask why:\n  %s",
				refusal, p.Name, play.As(p.All[0].Name, "isthmus why TOPIC --group "+p.Group))
		}
		return fmt.Errorf("%w\nThis terminal plays %s, which must join first. %s", err, p.Name, howToJoin(p))
	}
	if !errors.Is(err, cli.ErrRefused) || play.Current() != nil {
		return err
	}
	if p, none := play.Find(ctx, play.OfPlayground); none == nil {
		err = fmt.Errorf("%w\nA playground with accounts is running. To use it: export %s=%s", err, play.Variable, p.Name)
	}
	if _, none := play.Find(ctx, play.OfDemo); none == nil {
		err = fmt.Errorf("%w\nA demo is running. To use it: export %s=%s", err, play.Variable, play.Demo)
	}
	return err
}
