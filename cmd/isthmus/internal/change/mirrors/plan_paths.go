package mirrors

import (
	"context"
	"fmt"
	"io"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/bulk"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/records"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// checkPaths refuses new paths with which a filter could read none of its source's newest records, such as one that names an object. It
// covers plain JSON in this cluster, which has no schema for Suits to compare with. Taking paths away is never refused.
func (p *Plan) checkPaths(ctx context.Context, o *cli.Operator, c *Cluster, x *FilterFlags, m planned, was, next *mirrorpb.Filter) error {
	adds := func(paths, earlier []string) bool {
		return slices.ContainsFunc(paths, func(path string) bool { return !slices.Contains(earlier, path) })
	}
	isNew := adds(next.GetKeep(), was.GetKeep()) || adds(next.GetHash(), was.GetHash())
	if !isNew || next.GetFormat() != filter.JSON || m.GetKafka() != "" || !x.reachable(ctx) {
		return nil
	}
	paths := proto.CloneOf(next) // a record that fails a condition says nothing about the paths
	paths.Where, paths.Lists = nil, nil
	keyOf := func(m planned) [2]string { return [2]string{m.source(), paths.String()} }
	try := func(ctx context.Context, m planned) error {
		if _, known := c.formats.misfits[keyOf(m)]; !known && m.GetKafka() == "" {
			c.formats.misfits[keyOf(m)] = c.misfit(ctx, o, records.Trial{Brokers: *x.brokers, Source: c.originOf(m).ids, Filter: paths, Last: formatRecords, Notes: io.Discard})
		}
		return nil
	}
	// Paths that come twice in a row are probably those of all mirrors. If each has its own, trying them on all sources would use up the time.
	var err error
	if f := c.formats; f.lastPaths == paths.String() && !f.triedAhead {
		f.triedAhead, err = true, p.forSources(ctx, c, m, try)
	} else {
		f.lastPaths, err = paths.String(), try(ctx, m)
	}
	if err != nil {
		return err
	}
	if why := c.formats.misfits[keyOf(m)]; why != "" {
		return fmt.Errorf("the filter could read none of the newest records of %s: %s", m.source(), printable.Line(why))
	}
	return nil
}

// misfit returns why a trial can read no record, if that is so.
func (c *Cluster) misfit(ctx context.Context, o *cli.Operator, trial records.Trial) string {
	ctx, done := c.formats.forPaths.within(ctx)
	defer done()
	var tried records.Tried
	var err error
	if bulk.Aside(ctx, func() { tried, err = trial.Run(ctx) }); err != nil && o.Verbose {
		o.Note("cannot try the filter on %s: %v", trial.Source.GetTopic(), err)
	}
	if err != nil || tried.Unreadable == 0 || slices.ContainsFunc(tried.Records, hasReadValue) {
		return ""
	}
	return usualReason(tried.Records)
}

func hasReadValue(r records.TriedRecord) bool { return !r.Unreadable && r.Before.Value() != nil }

// usualReason returns why most of the unreadable records are unreadable.
func usualReason(all []records.TriedRecord) (usual string) {
	counts := map[string]int{}
	for _, r := range all {
		if !r.Unreadable {
			continue
		}
		if counts[r.Withheld]++; counts[r.Withheld] > counts[usual] {
			usual = r.Withheld
		}
	}
	return usual
}
