package grants

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/bulk"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// A grant for a topic of another share gives nothing to clients. The control plane accepts it, because a refusal would reveal hidden
// topics. So commands check it, against what the caller may see.

// ShareOf returns the share of a topic. It is empty if there is no such topic, or the caller can neither see nor find it.
func ShareOf(ctx context.Context, o *cli.Operator, name string) (string, error) {
	found, err := o.Client.Topics(ctx, topic.Query{Names: []string{name}})
	switch {
	case err != nil:
		return "", err
	case len(found) == 1 && found[0].Code == 0:
		return found[0].Topic.Share, nil
	case o.Sight(ctx) == cli.SeesAll:
		return "", nil
	}
	listed, err := o.Client.Find(ctx, client.FindQuery{Kind: "topic", Name: name})
	if err != nil || len(listed.Entries) == 0 {
		return "", err
	}
	return listed.Entries[0].Share, nil
}

// TakeShares gives each grant without a share that of its topic, if it is known. It refuses a grant for another share than its topic's,
// with a remedy.
func TakeShares(ctx context.Context, o *cli.Operator, all []client.AccessGrant, remedy string) error {
	_, err := bulk.Job{Items: len(all)}.Run(ctx, func(ctx context.Context, i int) error {
		g := all[i]
		if g.Topic == "" || g.Prefix {
			return nil
		}
		share, err := ShareOf(ctx, o, g.Topic)
		if all[i].Share = cmp.Or(g.Share, share); share != "" && share != all[i].Share {
			return fmt.Errorf("topic %s is in share %s, not in %s: %s", g.Topic, share, g.Share, remedy)
		}
		return err
	})
	return err
}

// NoteUnknownTopics notes the topics that grants name and that don't exist.
func NoteUnknownTopics(ctx context.Context, o *cli.Operator, all []client.AccessGrant) {
	var names []string
	for _, g := range all {
		if !g.Prefix {
			names = append(names, g.Topic)
		}
	}
	o.NoteUnknown(ctx, "topic", names...)
}

// LeaveOutShare is the remedy for a wrong --share.
const LeaveOutShare = "leave out --share to take the topic's"

// LookWrong reports whether a grant has a misspelt topic, or a prefix that matches only in other shares. It notes the latter. A prefix
// never chooses the share, because it may be meant for later topics.
func LookWrong(ctx context.Context, o *cli.Operator, all []client.AccessGrant) (wrong bool, err error) {
	if all[0].Topic == "" {
		return false, nil
	}
	found, err := o.Client.Topics(ctx, topic.Query{All: true})
	for _, g := range all {
		var names, shares []string
		for _, f := range found {
			if names = append(names, f.Topic.Name); g.Prefix && strings.HasPrefix(f.Topic.Name, g.Topic) {
				shares = append(shares, f.Topic.Share)
			}
		}
		if len(shares) > 0 && !slices.Contains(shares, g.Share) {
			wrong = true
			o.Note("this opens share %s, where no topic begins with %s: share %s has such topics", g.Share, g.Topic, shares[0])
		}
		wrong = wrong || (!g.Prefix && o.Sight(ctx).Misspelt("topic", g.Topic, names))
	}
	return wrong, err
}

// ByName returns the grants and offers by their names.
func ByName(w client.AccessConfig) map[string]client.AccessGrant {
	have := map[string]client.AccessGrant{}
	for _, g := range WithOffers(w) {
		have[g.Name] = g
	}
	return have
}

// Number names the grants after the first NAME-2, NAME-3 and so on. It skips the names of grants for something else.
func Number(w client.AccessConfig, all []client.AccessGrant) {
	scope := func(g client.AccessGrant) [5]string {
		return [5]string{g.Group, g.Share, g.Access, TopicsOf(g), g.ConsumerGroup}
	}
	have := ByName(w)
	for i := 1; i < len(all); i++ {
		g := &all[i]
		for n := 2; ; n++ {
			g.Name = fmt.Sprintf("%s-%d", all[0].Name, n)
			if other, taken := have[g.Name]; !taken || scope(other) == scope(*g) {
				break
			}
		}
		have[g.Name] = *g
	}
}
