package sharing

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/control/client"
)

// checkPlayground keeps made-up and real accounts apart, before any credentials are used.
func (j *joining) checkPlayground() error {
	switch p := play.Current(); {
	case p == nil && j.line.Plays != "":
		return fmt.Errorf("the invitation is for an account of a playground: first run export %s=%s", play.Variable, j.line.Plays)
	case p == nil:
	case j.line.Plays == "":
		return fmt.Errorf("the invitation is for a real account, but this terminal plays %s: first run unset %s", p.Name, play.Variable)
	case j.line.Pin != p.Env[cli.EnvName("control-pin")]:
		return errors.New("the invitation is from another playground, or from before a restart: invite the account again")
	default:
		if !j.cmd.Flags().Changed("out") { // in the working folder, the file would be in the way of the next playground
			j.file = filepath.Join(p.Dir, j.file)
		}
		if !j.cmd.Flags().Changed("settle") { // changes of roles apply at once
			j.settle = 0
		}
	}
	return nil
}

// otherAccount says how the caller becomes the invited account.
func (j *joining) otherAccount() string {
	if j.line.Plays != "" {
		return "set " + play.Variable + "=" + j.line.Plays
	}
	return "set AWS_PROFILE"
}

// finishInPlayground lets the playground start the agent, which a real account does itself.
func (j *joining) finishInPlayground(ctx context.Context, p *play.Player, accepted client.Accepted) error {
	address, err := p.StartAgent(ctx, accepted.Bucket.Group, j.agents.As, accepted.Roles)
	if err != nil {
		return fmt.Errorf("the account has joined, but the playground can't run its agent: %w", err)
	}
	j.sayJoined("your agent runs")
	j.sayClient(ctx, address, accepted)
	g, topic := j.offer.Invitation.Grant, "TOPIC"
	if g.Topic != "" && !g.Prefix {
		topic = g.Topic
	}
	if g.Access == grants.Fetch {
		j.say("Try: %s\n", play.As(p.Name, "isthmus consume "+topic))
	} else {
		j.say("Try: echo hello | %s\n", play.As(p.Name, "isthmus produce "+topic))
	}
	return nil
}
