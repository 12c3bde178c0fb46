package mirrortext

import (
	"context"
	"errors"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Source lists mirrors, as a client of the control plane does.
type Source interface {
	ListMirrors(ctx context.Context, topic string) (*controlpb.ListMirrorsResponse, error)
}

// Seen returns the mirrors for a report about something else. There are none for a caller who may not ask.
func Seen(ctx context.Context, from Source) ([]Mirror, error) {
	listed, err := from.ListMirrors(ctx, "")
	if errors.Is(err, client.ErrDenied) {
		return nil, nil
	}
	return OfAll(listed.GetMirrors()), err
}

// Around returns the mirror that a topic is, or nil, and the mirrors that have its records, also by way of others.
func Around(all []Mirror, topic string) (self *Mirror, copies []Mirror) {
	from := map[string][]Mirror{}
	for _, m := range all {
		if m.Topic == topic {
			self = &m
		} else {
			from[m.Source] = append(from[m.Source], m)
		}
	}
	copies = from[topic]
	for i := 0; i < len(copies); i++ {
		copies = append(copies, from[copies[i].Topic]...)
	}
	return self, copies
}

// Summary describes many mirrors in one line.
func Summary(all []Mirror) string {
	counts, lag := map[string]int64{}, int64(-1)
	for _, m := range all {
		if m.Waits() {
			m.State = "waiting"
		}
		if counts[m.Stage()]++; m.LagMs != nil {
			lag = max(lag, *m.LagMs)
		}
	}
	var parts []string
	for _, state := range []string{Following, "waiting", Stopped, Promoted, failedOver} {
		if counts[state] > 0 {
			parts = append(parts, humanize.Comma(counts[state])+" "+state)
		}
	}
	if lag >= 0 {
		parts = append(parts, "longest lag "+Seconds(lag))
	}
	return strings.Join(parts, ", ")
}
