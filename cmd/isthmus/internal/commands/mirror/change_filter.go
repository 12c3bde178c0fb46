package mirror

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/topics"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// tellFilters says what becomes of the filters, and returns the mirrors whose readers may then learn more.
func tellFilters(o *cli.Operator, changes []*controlpb.AlterMirror) (wider []string) {
	for _, c := range changes {
		was, next := c.GetWas().GetFilter(), c.GetSettings().GetFilter()
		if proto.Equal(was, next) {
			continue
		}
		fmt.Fprintf(o.Err, "\n  The filter of %s\n    was      %s\n    will be  %s\n", c.GetTopic(), inFull(was), inFull(next))
		if why := reach.Widens(was, next); why != nil {
			wider = append(wider, c.GetTopic())
			fmt.Fprintf(o.Err, "  The new one is wider: %s.\n", printable.Line(why.Error()))
		}
		if c.GetTrim() {
			fmt.Fprint(o.Err, "  It applies from now on.\n  --trim deletes all records that the mirror has so far.\n\n")
		} else {
			fmt.Fprint(o.Err, "  It applies from now on.\n  What the old one let through stays, unless you add --trim.\n\n")
		}
	}
	return wider
}

func inFull(f *mirrorpb.Filter) string {
	text := mirrortext.FilterOf(f).String()
	if f.GetFormat() != "" {
		text += "; format " + f.GetFormat()
	}
	if f.GetSecretFingerprint() != "" {
		text += "; secret " + f.GetSecretFingerprint()
	}
	return printable.Line(text)
}

// confirmChanges takes no silence for a yes to a wider filter, because what readers have got can't be taken back.
func confirmChanges(ctx context.Context, o *cli.Operator, yes bool, wider []string, changes []*controlpb.AlterMirror) error {
	var what, trimmed, shortened []string
	if len(wider) > 0 {
		if !yes && !o.CanAsk() {
			return errors.New("nothing was changed: a wider filter needs a yes (in a script, give --yes)")
		}
		what = append(what, "widen the filter of "+strings.Join(wider, ", "))
	}
	var losses []*topics.Loss
	for _, c := range changes {
		if c.GetTrim() {
			trimmed, losses = append(trimmed, c.GetTopic()), append(losses, topics.LossByTrim(c.GetTopic()))
		}
		if l := topics.LossOfMirror(c.GetTopic(), c.GetWas().GetRetentionMs(), c.GetSettings().GetRetentionMs()); l != nil {
			shortened, losses = append(shortened, c.GetTopic()), append(losses, l)
		}
	}
	if _, err := topics.Warn(ctx, o, losses...); err != nil {
		return err
	}
	if len(shortened) > 0 {
		what = append(what, "shorten the retention of "+strings.Join(shortened, ", "))
	}
	if len(trimmed) > 0 {
		what = append(what, "delete all records of "+strings.Join(trimmed, ", "))
	}
	return o.ConfirmOnTerminal(yes || len(what) == 0, strings.Join(what, ", and "))
}
