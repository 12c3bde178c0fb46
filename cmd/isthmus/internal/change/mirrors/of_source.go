package mirrors

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// SelectFrom returns all mirrors of some sources, as --from names them. Each must have one.
func SelectFrom(ctx context.Context, o *cli.Operator, from []string) (chosen []*mirrorpb.Status, _ error) {
	sources, err := parseSources(from)
	if err != nil {
		return nil, usage.Error{Err: err}
	}
	listed, err := o.Client.ListMirrors(ctx, "")
	if err != nil {
		return nil, err
	}
	for kafka, patterns := range sources {
		for _, pattern := range patterns {
			found := slices.DeleteFunc(slices.Clone(listed.GetMirrors()), func(s *mirrorpb.Status) bool {
				m := s.GetMirror()
				return s.GetLimited() || m.GetState() == mirrorpb.State_STATE_PROMOTED || m.GetSource().GetKafka() != kafka || !Matches(pattern, m.GetSource().GetTopic())
			})
			if len(found) == 0 {
				return nil, fmt.Errorf("you see no mirror of %s (isthmus mirror list shows their sources)", mirroring.Name(&mirrorpb.Source{Kafka: kafka, Topic: pattern}))
			}
			chosen = append(chosen, found...)
		}
	}
	slices.SortFunc(chosen, func(a, b *mirrorpb.Status) int { return strings.Compare(a.GetTopic(), b.GetTopic()) })
	return slices.Compact(chosen), nil
}

// checkDropped refuses a field to drop that none of some mirrors gets. Each alone may lack it, which is no sign of a typo.
func (x *FilterFlags) checkDropped(all []*mirrorpb.Status) error {
	for _, text := range splitLists(x.drop) {
		if !slices.ContainsFunc(all, func(s *mirrorpb.Status) bool { return mayGet(s, text) }) {
			return usage.Error{Err: fmt.Errorf("--drop: none of these mirrors gets a field %s: check its spelling and letter case", text)}
		}
	}
	return nil
}

// mayGet is false only if a mirror surely doesn't get a field to drop. Over reports a text that names no field.
func mayGet(s *mirrorpb.Status, dropped string) bool {
	part, err := filter.ParseSelected(strings.TrimSpace(strings.ReplaceAll(dropped, "\ufeff", "")))
	if err != nil || len(part.Path) == 0 || part.Path[len(part.Path)-1] == "*" {
		return true
	}
	rules, err := filter.Parse(s.GetMirror().GetSettings().GetFilter())
	return err != nil || rules.Of(filter.Part{Path: part.Path}) != nil
}

// Spares reports whether the request asks nothing of a mirror's filter, or only to drop fields that the mirror doesn't get.
func (r Refilter) Spares(s *mirrorpb.Status) bool {
	replaces := slices.ContainsFunc([]string{"format", "envelope", "where", "keep", "hash", "keep-rest"}, r.Flags.flags.Changed)
	return !r.Remove && !r.NewSecret && !replaces && !slices.ContainsFunc(splitLists(r.Flags.drop), func(text string) bool { return mayGet(s, text) })
}
