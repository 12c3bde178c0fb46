package mirrors

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/records"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// checkPaths refuses new paths with which a filter could read none of its source's newest records, such as one that names an object. It
// covers plain JSON in this cluster, which has no schema for Suits to compare with. Taking paths away is never refused.
func (c *Cluster) checkPaths(ctx context.Context, o *cli.Operator, x *FilterFlags, m planned, was, next *mirrorpb.Filter) error {
	adds := func(paths, earlier []string) bool {
		return slices.ContainsFunc(paths, func(path string) bool { return !slices.Contains(earlier, path) })
	}
	isNew := adds(next.GetKeep(), was.GetKeep()) || adds(next.GetHash(), was.GetHash())
	if !isNew || next.GetFormat() != filter.JSON || m.GetKafka() != "" || !x.reachable(ctx) {
		return nil
	}
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, formatTime-c.formats.spent)
	defer cancel()
	paths := proto.CloneOf(next) // a record that fails a condition says nothing about the paths
	paths.Where, paths.Lists = nil, nil
	tried, err := records.Trial{Brokers: *x.brokers, Source: c.originOf(m).ids, Filter: paths, Last: formatRecords, Notes: io.Discard}.Run(ctx)
	if c.formats.spent += time.Since(began); err != nil && o.Verbose {
		o.Note("cannot try the filter on %s: %v", m.source(), err)
	}
	if err != nil || tried.Unreadable == 0 || slices.ContainsFunc(tried.Records, hasReadValue) {
		return nil
	}
	return fmt.Errorf("the filter could read none of the newest records of %s: %s", m.source(), printable.Line(usualReason(tried.Records)))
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
