package reconcile

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/bulk"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// expandFilters replaces drop, keep_rest and stars that cover a hash by lists of fields, before anything is compared. It reads no
// records, because what a file means must not depend on the moment at which it is applied.
func (p *Plan) expandFilters(ctx context.Context, o *cli.Operator, wanted []object) error {
	for _, entry := range wanted {
		var err error
		switch x := entry.(type) {
		case *topicObject:
			if x.Mirror == nil || !x.Mirror.Filter.NeedsFields() {
				continue
			}
			local := schemas.Mirrored{Topic: x.Name, Kafka: true}
			if x.Mirror.Inside() {
				local = schemas.Mirrored{Topic: x.Mirror.From}
			}
			err = p.expand(ctx, o, x.Mirror.Filter, p.cluster.mirrors.byTopic[x.Name].GetSettings().GetFilter(), local, func(text string) error {
				return x.Mirror.Faultf("filter", "%s", text)
			})
		case *partnerTopic:
			err = p.expandForPartner(ctx, o, x)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// expandForPartner makes no call if the partner's filter has the fields already.
func (p *Plan) expandForPartner(ctx context.Context, o *cli.Operator, x *partnerTopic) error {
	f := x.Filter
	if !f.NeedsFields() {
		return nil
	}
	var have *mirrorpb.Filter
	if was, exists := p.cluster.objects[x.id()].(*partnerTopic); exists {
		have = was.Filter.Proto()
	}
	f.Format = cmp.Or(f.Format, have.GetFormat(), filter.Registry)
	if rest := (filter.Rest{Drop: f.Drop, Have: have, Repeated: true, Covering: !f.Rest()}); !rest.NeedsLeaves(f.Proto()) {
		if listed, _, err := rest.Expand(f.Proto(), nil); err == nil && mirrors.SameFilter(have, listed) {
			setFields(f, listed)
			return nil
		}
	}
	return p.expand(ctx, o, f, have, schemas.Mirrored{Topic: x.name}, func(text string) error { return x.Faultf("", "%s", text) })
}

// expand lists the fields of one filter. have is the filter so far, and at adds the entry's place to a text.
func (p *Plan) expand(ctx context.Context, o *cli.Operator, f *clusterfile.Filter, have *mirrorpb.Filter, local schemas.Mirrored, at func(string) error) error {
	listed, notes, err := mirrors.Expand(ctx, o, filter.Rest{Drop: f.Drop, Have: have, Repeated: true, Covering: !f.Rest()}, f.Proto(), local, func() ([][]byte, error) {
		return nil, errors.New("a file takes the fields from the source's schema, and plain JSON has none: " +
			"list them in keep. isthmus mirror create with --drop or --keep-rest, and --dry-run, prints that list")
	})
	if err != nil {
		return at(err.Error())
	}
	for _, text := range notes {
		p.warn(at(text))
	}
	setFields(f, listed)
	return nil
}

func setFields(f *clusterfile.Filter, listed *mirrorpb.Filter) {
	f.Keep, f.Hash, f.Drop, f.KeepRest = listed.GetKeep(), listed.GetHash(), nil, false
}

// checkFilters compares new filters with their sources, as isthmus mirror create does.
func (p *Plan) checkFilters(ctx context.Context, o *cli.Operator) error {
	view := sync.OnceValues(func() (*mirrors.Cluster, error) { return mirrors.From(ctx, p.cluster.Cluster) })
	changes := those(p.Changes, func(c *Change) bool { return isMirror(c.wanted) })
	found := make([][]string, len(changes))
	job := bulk.Job{Items: len(changes), Doing: "checking filters", Ended: func(i int) {
		for _, text := range found[i] {
			p.warn(changes[i].wanted.(*topicObject).Mirror.Faultf("filter", "%s", text))
		}
	}}
	_, err := job.Run(ctx, func(ctx context.Context, i int) (err error) {
		c := changes[i]
		x := c.wanted.(*topicObject)
		var was *mirrorpb.Filter
		if old, exists := c.old.(*topicObject); exists {
			was = old.Mirror.Filter.Proto()
		}
		local := schemas.Mirrored{Topic: x.Name, Kafka: true}
		if source, ok := p.after[id{topicKind, x.Mirror.From}].(*topicObject); ok && x.Mirror.Inside() {
			local = schemas.Mirrored{Topic: source.Name}
		}
		found[i], err = mirrors.Suits(ctx, o, local, was, x.Mirror.Filter.Proto())
		if err == nil {
			err = x.checkReadable(ctx, o, view, was)
		}
		if err != nil {
			return x.Mirror.Faultf("filter", "%v", err)
		}
		return nil
	})
	return err
}

// checkReadable refuses a filter that lacks the values of a list, or can't read its source's records.
func (x *topicObject) checkReadable(ctx context.Context, o *cli.Operator, view func() (*mirrors.Cluster, error), was *mirrorpb.Filter) error {
	settings, from := x.Mirror.Settings(), x.Mirror.Origin()
	filter.FillLists(settings.GetFilter(), was.GetLists())
	if err := filter.CheckLists(settings.GetFilter()); err != nil || !mirrors.NewFormat(was, settings.GetFilter()) {
		return err
	}
	c, err := view()
	if err != nil {
		return err
	}
	return c.CheckFormat(ctx, o, &controlpb.CreateMirror{Topic: x.Name, Kafka: from.GetKafka(), Source: from.GetTopic(), Settings: settings, Seen: x.seen}, was)
}
