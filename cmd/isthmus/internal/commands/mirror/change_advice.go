package mirror

import (
	"context"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// alter never copies a record again. This file says what does, where that is what the user may have meant.

// noteSkippedHistory warns before a filter that has passed nothing is corrected, because the mirror then stays empty.
func noteSkippedHistory(o *cli.Operator, all []*mirrorpb.Status, changes []*controlpb.AlterMirror) {
	for i, c := range changes {
		next := c.GetSettings().GetFilter()
		if m := mirrortext.Of(all[i]); m.NothingPassed() != "" && !proto.Equal(c.GetWas().GetFilter(), next) {
			o.Note("no record has passed the filter of %s, and the new one gets only later records. To copy the earlier ones too, %s", m.Topic, copyAgain(o, m, mirrortext.FilterOf(next)))
		}
	}
}

// noteOlder names the altered mirrors whose older records show more than their filters say.
func noteOlder(o *cli.Operator, all []mirrortext.Mirror) {
	for _, m := range all {
		if m.Filter == nil || m.Filter.Older == "" {
			continue
		}
		show := map[string]string{mirrortext.OlderPresent: "show", mirrortext.OlderPossible: "may show"}[m.Filter.Older]
		o.Note("older records of %s %s more than its filter. To delete all its records, run:\n  isthmus mirror alter %[1]s --trim\nTo copy them again with the new filter, %[3]s",
			m.Topic, show, copyAgain(o, m, m.Filter))
	}
}

// adviseOnCompaction adds the way that keeps all keys to the refusal of a compacted mirror's new filter. The plan and the control plane
// refuse in the same words.
func adviseOnCompaction(o *cli.Operator, err error, all []*mirrorpb.Status, changes []*controlpb.AlterMirror) error {
	for i, s := range all {
		if text := err.Error(); strings.Contains(text, "mirror "+s.GetTopic()+": ") && strings.Contains(text, "the source is compacted, and ") {
			return fmt.Errorf("%w.\nFor that, %s", err, copyAgain(o, mirrortext.Of(s), mirrortext.FilterOf(changes[i].GetSettings().GetFilter())))
		}
	}
	return err
}

// copyAgain says how a mirror gets what its source still has, through a filter. For a partner's mirror, the commands keep the end of
// its access.
func copyAgain(o *cli.Operator, m mirrortext.Mirror, f *mirrortext.Filter) string {
	ctx, cancel := context.WithTimeout(o.Life, cli.Timeout)
	defer cancel()
	facts, err := reading.Of(ctx, o.Client, reading.Reach)
	if err != nil {
		o.Note("cannot tell whether %s is a partner's mirror: %v", m.Topic, err)
	}
	known := facts.Reach
	group := known.WithReaders(m)[0].Partner()
	g, granted := known.Longest(client.AccessGrant{Group: group, Share: m.Share, Access: controlpb.RoleFetch, Topic: m.Topic})
	if !granted || g.Topic != m.Topic || g.Prefix {
		create := fmt.Sprintf("isthmus mirror create %s --from %s --share %s --group %s%s", m.Topic, m.Source, m.Share, m.Group, f.Flags())
		if m.RetentionMs > 0 {
			create += fmt.Sprintf(" --retention %v", time.Duration(m.RetentionMs)*time.Millisecond)
		}
		return fmt.Sprintf("run:\n  isthmus mirror delete %s\n  %s", m.Topic, printable.Line(create))
	}
	until := "never"
	if !g.Until.IsZero() {
		until = words.End(g.Until)
	}
	return fmt.Sprintf("run:\n  isthmus revoke %s --topic %s\n  %s --until %s", group, m.Source, printable.Line(m.Invite(group, f)), until)
}
