package mirrors

import (
	"context"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/control/client"
)

// checkEncryption refuses a plan whose grants the control plane would refuse because of older agents. That refusal would come halfway,
// and advise a mirror.
func (p *Plan) checkEncryption(ctx context.Context, o *cli.Operator, c *Cluster) error {
	hasPlainSource := func(m planned) bool { return m.sourceShare != "" && !c.Encryption[m.sourceShare].Encrypted }
	if !c.Encrypts || !slices.ContainsFunc(p.mirrors, hasPlainSource) {
		return nil
	}
	config, err := o.Client.AccessConfigWithOlderGroups(ctx)
	if err != nil {
		return err
	}
	return p.heldBack(config)
}

func (p *Plan) heldBack(config client.AccessConfig) error {
	have := config.Grants
	reads := func(group, share, renewed string) bool {
		return slices.ContainsFunc(have, func(g client.AccessGrant) bool {
			givesRecords := g.Access == grants.Fetch || g.Access == grants.Jobs
			return g.Group == group && g.Share == share && givesRecords && (g.Name == renewed || !grants.HasEnded(g))
		})
	}
	for _, g := range p.grants {
		e := config.Encryption[g.Share]
		if g.Access == grants.Fetch && !e.Encrypted && len(e.OlderGroups) > 0 && !reads(g.Group, g.Share, g.Name) {
			return fmt.Errorf("group %s would copy the topic %s, and so reach all topics of share %s, which older agents keep from being encrypted. "+
				"Upgrade those, or choose a group that reads there already, or let this one read the whole share first: "+
				"isthmus grant create --group %[1]s --access read --share %[3]s", g.Group, g.Topic, g.Share)
		}
	}
	if p.order.Reader == "" || config.Encryption[p.share.Name].Encrypted || reads(p.order.Reader, p.share.Name, "") {
		return nil
	}
	for _, m := range p.mirrors {
		if group := m.GetSettings().GetGroup(); slices.Contains(config.Encryption[m.sourceShare].OlderGroups, group) {
			return fmt.Errorf("group %s would copy %s, but its agents before version 0.7 can't encrypt the share %s: "+
				"upgrade them, or choose another group with --mirror-group", group, m.source(), p.share.Name)
		}
	}
	return nil
}
