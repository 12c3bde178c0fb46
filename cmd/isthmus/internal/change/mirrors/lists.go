package mirrors

import (
	"context"
	"slices"

	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// ListReader tells the values of a mirror's lists.
type ListReader interface {
	MirrorLists(ctx context.Context, topic string) ([]*mirrorpb.List, error)
}

// ReadLists adds the values to the lists of a mirror's filter, which the control plane names without them. Whatever was derived from the
// filter shares those lists. Without the values, a shorter list would count as a wider filter.
func ReadLists(ctx context.Context, from ListReader, topic string, f *mirrorpb.Filter) error {
	if !slices.ContainsFunc(f.GetLists(), func(l *mirrorpb.List) bool { return l.GetValues() == "" }) {
		return nil
	}
	known, err := from.MirrorLists(ctx, topic)
	for _, l := range f.GetLists() {
		l.Values = filter.ValuesOf(l.GetName(), known)
	}
	return err
}
