package mirrors

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// othersTime is short, because a description goes on without the source's fields.
const othersTime = 5 * time.Second

// Others finds the source's fields that a mirror's filter doesn't name. It reads them as --drop does, because names in JSON can be data,
// which must not pass the control plane. It returns nil for a reader, and for a mirror that has no filter on values or gets no more records.
func Others(o *cli.Operator, flags *pflag.FlagSet, at *brokers.Config, s *mirrorpb.Status) *mirrortext.Others {
	f := s.GetMirror().GetSettings().GetFilter()
	rules, err := filter.Parse(f)
	if err != nil || !rules.ReadsValues() || s.GetLimited() || s.GetMirror().GetState() != mirrorpb.State_STATE_FOLLOWING {
		return nil // a filter that doesn't parse is the mirror's fault
	}
	ctx, cancel := context.WithTimeout(o.Life, othersTime)
	defer cancel()
	leaves, err := leavesOfSource(ctx, o, &FilterFlags{flags: flags, brokers: at}, s)
	if err != nil {
		return &mirrortext.Others{Unknown: printable.Line(err.Error())}
	}
	passing, withheld := rules.Others(leaves)
	return &mirrortext.Others{Passing: passing, Withheld: withheld}
}

func leavesOfSource(ctx context.Context, o *cli.Operator, x *FilterFlags, s *mirrorpb.Status) ([]filter.Leaf, error) {
	m, f := existing(s, nil).origin(s.GetMirror().GetSource()), s.GetMirror().GetSettings().GetFilter()
	if f.GetFormat() == filter.Registry {
		t, err := m.local().Fields(ctx, o.Client)
		if err != nil {
			return nil, err
		}
		if len(t.GetFields()) == 0 {
			return nil, errors.New("this cluster has no schema of the source yet")
		}
		return filter.LeavesOfSchema(t.GetFields())
	}
	if !x.reachable(ctx) {
		return nil, errors.New("the source has no schema, so they are read from --brokers")
	}
	if err := ReadLists(ctx, o.Client, s.GetTopic(), f); err != nil {
		return nil, err
	}
	tried, err := newest(ctx, x.brokers, m, f, io.Discard)
	if err == nil && tried.Passed == 0 {
		err = errors.New("none of the source's newest records meets the conditions")
	}
	if err != nil {
		return nil, err
	}
	return filter.LeavesOfJSON(tried.Values())
}
