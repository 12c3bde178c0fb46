package overview

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// GatherFor is Gather with what a short answer needs besides: the partners with their accounts and missing topics, and long transactions.
func GatherFor(ctx context.Context, c *client.Client, rights client.Rights, most int32) (*Report, error) {
	r, err := Gather(ctx, c, most)
	if err != nil {
		return nil, err
	}
	if r.accounts, err = c.GroupAccounts(ctx); err != nil {
		return nil, err
	}
	r.rights, r.Partners = rights, partners.Read(r.facts())
	r.addTransactions(ctx, c)
	r.missing, r.missingFault = r.missingTopics(ctx, c)
	return r, nil
}

// seesShare reports whether the person sees all topics and mirrors of a share.
func (r *Report) seesShare(share string) bool { return r.rights.SeesAll() || r.rights.Decides(share) }

// missingTopics returns the topics that partners have grants for, and that don't exist. A grant outlasts a deleted mirror, and then
// looks like one for a topic without a filter.
func (r *Report) missingTopics(ctx context.Context, c *client.Client) (map[string]bool, error) {
	var names []string
	for _, t := range r.Partners {
		for _, x := range t.Topics {
			if x.Mirror == nil && x.Name != "" && !x.Grant.Prefix && r.seesShare(x.Share) {
				names = append(names, x.Name)
			}
		}
	}
	ctx, cancel := context.WithTimeout(ctx, extrasTimeout)
	defer cancel()
	missing := map[string]bool{}
	for part := range slices.Chunk(slices.Compact(slices.Sorted(slices.Values(names))), describedAtOnce) {
		found, err := c.Topics(ctx, topic.Query{Names: part})
		if err != nil {
			return nil, err
		}
		for i, f := range found {
			missing[part[i]] = f.Code == kerr.UnknownTopicOrPartition.Code
		}
	}
	return missing, nil
}

func (r *Report) unknownTopics() []Remark {
	if r.missingFault == nil {
		return nil
	}
	return []Remark{{Mark: MarkNote, Text: "cannot tell whether the partners' topics exist: " + r.missingFault.Error()}}
}

func (r *Report) facts() partners.Facts {
	return partners.Facts{Map: r.Reach(), Invitations: r.invited, Accounts: r.accounts}
}
