package planner

import (
	"context"
	"fmt"

	"github.com/dustin/go-humanize"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/bulk"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/control/client"
)

// loss is a mirror with records that a plan deletes.
type loss struct {
	mirrortext.Mirror
	staysOpen bool // the partner keeps its role at the bucket
}

// warnOfLosses counts the records that the mirrors lose, and those that are unread.
func (p *Plan) warnOfLosses(ctx context.Context) error {
	if len(p.losses) == 0 {
		return nil
	}
	counts, known := make([]string, len(p.losses)), make([]bool, len(p.losses))
	if _, err := (bulk.Job{Items: len(p.losses), Doing: "counting records"}).Run(ctx, func(ctx context.Context, i int) error {
		counts[i], known[i] = p.countLoss(ctx, p.losses[i].Mirror)
		return nil
	}); err != nil {
		return err
	}
	for i, l := range p.losses {
		if counts[i] == "" {
			continue
		}
		if p.warn("This deletes the topic %s with its %s", l.Topic, counts[i]); !known[i] || !l.staysOpen {
			continue
		}
		hasTable, err := p.was.HasTable(ctx, p.O, l.Topic)
		if err != nil {
			return err
		}
		if stays := "The bucket keeps the deleted bytes for about an hour"; hasTable {
			p.warn("%s. The table is emptied too, but its snapshots keep the rows for 38 hours.", stays)
		} else {
			p.warn("%s.", stays)
		}
	}
	return nil
}

// countLoss returns the end of a warning, which is empty for a mirror without records. An error only costs the numbers.
func (p *Plan) countLoss(ctx context.Context, m mirrortext.Mirror) (text string, counted bool) {
	n, all, err := p.O.Client.Expiring(ctx, m.Topic, 0, -1)
	switch {
	case err != nil || !p.was.Rights.Decides(m.Share): // an owner of the source may delete a mirror that it can't look into
		return "records.", false
	case !all:
		text = humanize.Comma(n) + " or more copied records"
	case n == 0:
		return "", true
	default:
		text = words.CountOf(n, "copied record")
	}
	return text + ". " + p.unread(ctx, m.Topic), true
}

// unread says how far the consumer groups of a mirror are.
func (p *Plan) unread(ctx context.Context, name string) string {
	page, err := p.O.Client.Readers(ctx, client.ReadersQuery{Topic: name, Sort: "-records", Limit: 1})
	switch {
	case err != nil || len(page.Rows) == 0:
		return "It isn't known how far " + p.wish.Group + " has read."
	case page.Rows[0].Records > 0:
		return fmt.Sprintf("%s has yet to read up to %s.", page.Rows[0].Name, humanize.Comma(page.Rows[0].Records))
	}
	return p.wish.Group + "'s consumer groups have read everything."
}
