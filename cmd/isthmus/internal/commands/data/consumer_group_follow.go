package data

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func newConsumerGroupFollow() *cobra.Command {
	var group string
	var stop bool
	var maxLag, timeout time.Duration
	cmd := &cobra.Command{
		Use: "follow SOURCE", Short: "Keep copying the committed offsets of another cluster into its mirrors", Args: cobra.ExactArgs(1), ValidArgsFunction: cli.Freely,
		Long: `follow lets consumers continue here after isthmus mirror failover, or in a migration from Kafka. SOURCE is the name in an agent's
--source. Every 5 seconds, an agent copies the offsets of the consumer groups that consumer-groups names in the source's file. A consumer
that moves may read some records again, and misses none that the mirror has. isthmus consumer-group import makes one move exact.
If the file has a registry, agents also import all versions and the compatibility levels of the mirrors' subjects, every minute.

A consumer group gets no copies while it has members here, or once it has committed here. The command waits for the agent's first report,
and says which are copied. From then on, isthmus status says what a failover would lose, and has a problem if that is more than --max-lag.
It needs admin.`,
		Example: "  isthmus consumer-group follow eu\n  isthmus consumer-group follow eu --max-lag 1m\n  isthmus consumer-group follow eu --stop",
	}
	f := cmd.Flags()
	f.StringVar(&group, "group", "", "group whose agents copy the mirrors (default: the only one)")
	units.DurationVar(f, &maxLag, "max-lag", 5*time.Minute, "status has a problem if a failover would lose more; 0: never. Without it, an earlier limit stays")
	f.BoolVar(&stop, "stop", false, "stop copying; the copies stay until they expire")
	units.DurationVar(f, &timeout, "timeout", time.Minute, "how long to wait for the agent's first report")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		if (maxLag != 0 && maxLag < time.Second) || (stop && cli.Typed(f, "max-lag")) {
			return usage.Error{Err: errors.New("--max-lag must be 0 or at least 1s, and doesn't go with --stop")}
		}
		listed, err := o.Client.ListMirrors(ctx, "")
		if err != nil {
			return err
		}
		// The control plane's first check would name a right that isn't enough.
		if rights, err := o.Client.Rights(ctx); err != nil {
			return err
		} else if !rights.Admin {
			return errors.New("following offsets needs a binding with admin (isthmus whoami shows your rights)")
		}
		q := &controlpb.FollowOffsets{Kafka: strings.ToLower(strings.TrimSpace(args[0])), Stop: stop, MaxLagMs: maxLag.Milliseconds()}
		if q.Group, err = followerOf(listed, q.GetKafka(), strings.TrimSpace(group)); stop && errors.Is(err, errMovedOver) {
			return o.Print(map[string]any{"source": q.GetKafka(), "follows_offsets": false}, "", [][]any{{"nothing to do: " + err.Error()}})
		} else if err != nil {
			return err
		}
		was := standbyOf(listed, q)
		if was.Follows && !f.Changed("max-lag") {
			q.MaxLagMs = was.MaxLagMs
		}
		if err := changeFollowing(o, q); err != nil {
			return err
		}
		if !stop {
			return awaitOffsets(o, q, !was.Follows, timeout)
		}
		text := "stopped following the offsets of " + q.GetKafka() + ": the copies stay until they expire"
		if !was.Follows {
			text = "group " + q.GetGroup() + " doesn't follow the offsets of " + q.GetKafka()
		}
		return o.Print(map[string]any{"source": q.GetKafka(), "group": q.GetGroup(), "follows_offsets": false}, "", [][]any{{text}})
	})
}

func changeFollowing(o *cli.Operator, q *controlpb.FollowOffsets) error {
	return mirrors.Change(o, &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Follow{Follow: q}})
}

var errMovedOver = errors.New("have failed over or were promoted, which ends the copying of offsets")

// followerOf returns the group that copies from a source, unless the user has named one.
func followerOf(listed *controlpb.ListMirrorsResponse, source, named string) (string, error) {
	var groups, sources []string
	for _, s := range listed.GetMirrors() {
		if m := s.GetMirror(); m.GetState() == mirrorpb.State_STATE_FOLLOWING && mirrortext.CanFailOver(m) {
			if sources = append(sources, m.GetSource().GetKafka()); m.GetSource().GetKafka() == source {
				groups = append(groups, m.GetSettings().GetGroup())
			}
		}
	}
	for _, x := range listed.GetFollowed() { // its mirrors may have stopped
		if x.GetSource().GetKafka() == source {
			groups = append(groups, x.GetSource().GetGroup())
		}
	}
	groups, sources = slices.Compact(slices.Sorted(slices.Values(groups))), slices.Compact(slices.Sorted(slices.Values(sources)))
	switch {
	case len(groups) == 0 && slices.ContainsFunc(listed.GetMirrors(), func(s *mirrorpb.Status) bool {
		return s.GetMirror().GetState() == mirrorpb.State_STATE_PROMOTED && s.GetMirror().GetSource().GetKafka() == source
	}):
		return "", fmt.Errorf("the mirrors of %s %w", source, errMovedOver)
	case len(groups) == 0 && len(sources) > 0:
		return "", fmt.Errorf("no mirror without a filter follows %q: write the name of a source (%s)", source, strings.Join(sources, ", "))
	case len(groups) == 0:
		return "", fmt.Errorf("no mirror without a filter follows %q: isthmus mirror create --from '%s/*' creates some", source, source)
	case named != "" && !slices.Contains(groups, named):
		return "", fmt.Errorf("group %s copies no mirror of %s: give --group with one of %s", named, source, strings.Join(groups, ", "))
	case named == "" && len(groups) > 1:
		return "", usage.Error{Err: fmt.Errorf("several groups copy from %s: give --group with one of %s", source, strings.Join(groups, ", "))}
	}
	return cmp.Or(named, groups[0]), nil
}

func standbyOf(listed *controlpb.ListMirrorsResponse, q *controlpb.FollowOffsets) mirrortext.Standby {
	for _, s := range mirrortext.Standbys(listed) {
		if s.Source == q.GetKafka() && s.Group == q.GetGroup() {
			return s
		}
	}
	return mirrortext.Standby{}
}

// awaitOffsets prints the first report. A new follow that copies nothing is undone, so that nobody relies on it.
func awaitOffsets(o *cli.Operator, q *controlpb.FollowOffsets, isNew bool, timeout time.Duration) error {
	var s mirrortext.Standby
	began := time.Now()
	err := mirrors.Await(o, timeout, func(ctx context.Context) (string, error) {
		listed, err := o.Client.ListMirrors(ctx, "")
		s = standbyOf(listed, q)
		if err != nil || s.OffsetsFault != "" || (s.OffsetsMsAgo != nil && *s.OffsetsMsAgo <= time.Since(began).Milliseconds()) {
			return "", err
		}
		return "waiting for an agent of group " + q.GetGroup() + " to read the offsets", nil
	})
	if err != nil && !errors.Is(err, mirrors.ErrWaited) {
		return fmt.Errorf("the offsets of %s are followed, but it is not known which are copied: %w", q.GetKafka(), err)
	}
	if s.OffsetsFault != "" && len(s.ConsumerGroups)+len(s.LocalGroups) == 0 {
		err = errors.New(printable.Line(s.OffsetsFault))
	}
	switch {
	case err == nil:
		return o.Print(s, "", describeFollowing(s))
	case !isNew:
		return fmt.Errorf("the offsets of %s are still followed, but none can be read: %w", q.GetKafka(), err)
	}
	if undo := changeFollowing(o, &controlpb.FollowOffsets{Group: q.GetGroup(), Kafka: q.GetKafka(), Stop: true}); undo != nil {
		return fmt.Errorf("no offsets of %s can be read: %w. They are still followed, because stopping has failed: %w", q.GetKafka(), err, undo)
	}
	return fmt.Errorf("the offsets of %s are not followed, because none can be read: %w", q.GetKafka(), err)
}

func describeFollowing(s mirrortext.Standby) [][]any {
	const named = 20
	list := func(names []string) string {
		if len(names) > named {
			return fmt.Sprintf("%s and %s more", strings.Join(names[:named], ", "), humanize.Comma(int64(len(names)-named)))
		}
		return strings.Join(names, ", ")
	}
	rows := [][]any{
		{fmt.Sprintf("following the offsets of %s every %v, in %s", s.Source, mirroring.OffsetsEvery, words.CountOf(s.Mirrors, "mirror"))},
		{"copied: " + cmp.Or(list(s.ConsumerGroups), "none yet. Only those count that have offsets in mirrored topics, and that the agent's login may see")},
	}
	if len(s.LocalGroups) > 0 {
		rows = append(rows, []any{"not copied, because they have members or their own offsets here: " + list(s.LocalGroups)})
	}
	if s.OffsetsFault != "" {
		rows = append(rows, []any{"not all are copied: " + s.OffsetsFault})
	}
	if s.MaxLagMs > 0 {
		rows = append(rows, []any{"isthmus status has a problem if a failover would lose more than " + mirrortext.Span(s.MaxLagMs)})
	}
	return rows
}
