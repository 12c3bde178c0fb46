package planner

import (
	"context"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/topics"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// planTopics creates the missing topics that the partner shall write to.
func (p *Plan) planTopics(context.Context) error {
	for _, w := range p.wanted {
		_, exists := p.next.Topic(w.Topic)
		if exists || !w.named || w.Access != controlpb.RoleProduce || w.Topic == "" || w.Prefix || w.Create {
			continue
		}
		p.next, p.newTopics = p.next.With(p.Facts(), topic.Topic{Name: w.Topic, Share: w.Share}), append(p.newTopics, w.Topic)
		p.addPart(preparing, fmt.Sprintf("create the topic %s, in share %s", w.Topic, w.Share), func(ctx context.Context) error {
			_, err := topics.Create(ctx, p.O, topics.New{Name: w.Topic, Partitions: 1, Configs: map[string]string{topic.ShareConfig: w.Share}})
			return err
		})
	}
	return nil
}

// planTables creates the missing tables that the partner shall query. A file declares all of them itself, except those of mirrors.
func (p *Plan) planTables(ctx context.Context) error {
	for _, w := range p.wanted {
		if w.Access != grants.Table || !w.named || w.Topic == "" || w.Prefix || slices.Contains(p.newTables, w.Topic) {
			continue
		}
		_, exists := p.was.Topic(w.Topic)
		_, isMirror := p.next.Reach.Mirror(w.Topic)
		switch {
		case p.wish.Declared && w.source == "", !exists && !isMirror && !slices.Contains(p.newTopics, w.Topic):
			continue
		case exists:
			has, err := p.was.HasTable(ctx, p.O, w.Topic)
			if err != nil {
				return err
			} else if has {
				continue
			}
		}
		p.createTable(w.Topic, nil)
	}
	return nil
}

// createTable gives a topic a table. Without settings, it has a column for each field.
func (p *Plan) createTable(name string, settings *table.Settings) {
	p.newTables = append(p.newTables, name)
	p.addPart(creatingTables, "create the table of "+name, func(ctx context.Context) error {
		if settings != nil {
			return p.O.Client.CreateTable(ctx, name, settings)
		}
		format, err := schemas.TableFormat(ctx, p.O, name, table.JSON) // a value that is no JSON object stays whole, in kafka_value
		if err != nil {
			return err
		}
		return p.O.Client.CreateTable(ctx, name, &table.Settings{Format: format, Freshness: table.DefaultFreshness})
	})
}
