package dialogue

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/planner"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// CopyFlags are the flags with which a group gets mirrors of some topics, so that it gets nothing of their share.
type CopyFlags struct {
	on           bool
	share, group string
	start        string
	flags        *pflag.FlagSet
	filter       *mirrors.FilterFlags
	brokers      *brokers.Config

	deleteRecords, widenFilters bool
}

// AddCopyFlags adds --mirror and its options, which include a filter.
func AddCopyFlags(flags *pflag.FlagSet) *CopyFlags {
	c := &CopyFlags{flags: flags, brokers: mirrors.AddBrokerFlags(flags, "a filter, to try it on the newest records")}
	c.filter = mirrors.AddFilterFlags(flags, c.brokers)
	c.flags.BoolVar(&c.on, "mirror", false, "open only the topic, not its share: copy it to the mirror TOPIC-for-GROUP, and give access to that; a filter implies it")
	c.flags.StringVar(&c.share, "mirror-share", "", "share of that mirror, which is then named TOPIC-SHARE (default for-GROUP)")
	c.flags.StringVar(&c.group, "mirror-group", "", "group whose agents copy it (default: the only one with the role mirror)")
	c.flags.StringVar(&c.start, "mirror-start", "beginning", "give only the records from a date or time on, or with end from now on; implies a mirror, and later topics inherit it")
	cli.AddOnlyTyped(c.flags, func(flags *pflag.FlagSet) {
		flags.BoolVar(&c.deleteRecords, "delete-records", false, "in a script: allow a later start, or a filter that looks misspelt, to delete records")
		flags.BoolVar(&c.widenFilters, "widen-filters", false, "in a script: allow a topic to lose its filter, all its conditions, or its choice of fields")
	})
	return c
}

// allow keeps a script from what it may not have meant, and can't take back.
func (c *CopyFlags) allow(p *planner.Plan, samples map[string]planner.Sample) error {
	misspelt := slices.ContainsFunc(p.Mirrors, func(m planner.Mirror) bool { return !m.Created && samples[m.Name].Misspelt })
	switch {
	case p.Widens != "" && p.DropsFilter && !c.widenFilters:
		return fmt.Errorf("\nThe partner has a filter, and this shows more: %s. If that is meant, add --widen-filters", p.Widens)
	case p.LosesForGood && !c.deleteRecords:
		return errors.New("\nThis deletes records that can't be copied again. If that is meant, add --delete-records")
	case (p.DeletesRecords || p.CopiesAgain) && misspelt && !c.deleteRecords:
		return errors.New("\nThe filter looks misspelt, and records would be deleted. If it is right, add --delete-records")
	}
	return nil
}

// Wanted reports whether the user has asked for a mirror. An option alone counts, even an empty one, because ignoring it would open the share.
func (c *CopyFlags) Wanted() bool {
	return c.on || slices.ContainsFunc([]string{"mirror-share", "mirror-group", "mirror-start"}, c.flags.Changed) || c.filter.Given()
}

// Filters reports whether the reader gets only a part of the topic.
func (c *CopyFlags) Filters() bool { return c.filter.Given() }

// Topics returns what a group shall get for some grants: their topics, or mirrors of those.
func (c *CopyFlags) Topics(o *cli.Operator, all []client.AccessGrant) (topics []planner.Topic, err error) {
	var copied *planner.Copy
	if c.Wanted() {
		copied = &planner.Copy{Share: strings.TrimSpace(c.share), Group: strings.TrimSpace(c.group), Flags: c.filter}
		if copied.Filter, err = c.filter.Over(nil); err != nil {
			return nil, err
		}
	}
	if c.flags.Changed("mirror-start") {
		if copied.Start, err = mirrors.ParseStart(o, "mirror-start", c.start); err != nil {
			return nil, err
		}
	}
	isRead := func(g client.AccessGrant) bool { return g.Access == grants.Fetch || g.Access == grants.Table }
	for _, g := range all {
		t := planner.Topic{Grant: g}
		if copied != nil && (isRead(g) || !slices.ContainsFunc(all, isRead)) { // beside those, a topic to write has no filter
			if err := planner.CheckCopy(g); err != nil {
				return nil, err
			}
			t.Copy = copied
		}
		topics = append(topics, t)
	}
	return topics, nil
}

// ForMirror returns a grant as it is for the mirror of its topic, if that is new.
func (c *CopyFlags) ForMirror(g client.AccessGrant) client.AccessGrant {
	g.Topic, g.Share = planner.MirrorFor(g, strings.TrimSpace(c.share))
	return g
}

// Check refuses a mirror that the group reads already, if the user asks for another filter than it has.
func (c *CopyFlags) Check(ctx context.Context, o *cli.Operator, s *mirrorpb.Status) error {
	if c.flags.Changed("mirror-start") {
		return fmt.Errorf("the group reads mirror %s already, so --mirror-start comes too late: leave it out", s.GetTopic())
	}
	return c.filter.CheckSame(ctx, o, s, "remove the grant")
}

func (c *CopyFlags) reachable(ctx context.Context) bool {
	return c != nil && mirrors.Reachable(ctx, c.flags, c.brokers)
}
