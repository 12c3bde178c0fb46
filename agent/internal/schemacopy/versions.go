package schemacopy

import (
	"context"
	"errors"
	"slices"

	"github.com/isthmusdata/isthmus/internal/schema"
)

// Versions returns the ids of all versions of the subjects that have a schema and may leave for a topic. The oldest come first.
// Other accounts may see the error.
func (v *Values) Versions(ctx context.Context, topic string, tag schema.Tag) ([]int32, error) {
	ids, err := v.versions(ctx, topic, tag)
	if err != nil {
		public := faultOf(err).public
		v.copier.rate.Warn(topic+public, "cannot read the versions of a schema for a filter", "topic", topic, "error", err)
		return nil, errors.New(public)
	}
	return ids, nil
}

func (v *Values) versions(ctx context.Context, topic string, tag schema.Tag) (ids []int32, _ error) {
	from := v.copier.registry
	_, uses, err := from.uses(ctx, tag)
	if err != nil {
		return nil, err
	}
	for _, use := range uses {
		if !from.MayLeave(use.Subject, topic) {
			continue
		}
		numbers, err := list[int32](ctx, from, versionsPath(use.Subject)+withDeleted)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(numbers, use.Version) { // this node of the registry lags
			return nil, errAbsent
		}
		slices.Sort(numbers)
		for _, n := range numbers {
			var found struct{ ID int32 }
			if err := from.get(ctx, version{use.Subject, n}.path(), &found); err != nil {
				return nil, err
			}
			ids = append(ids, found.ID)
		}
	}
	if len(ids) == 0 {
		return nil, errAbsent
	}
	return ids, nil
}
