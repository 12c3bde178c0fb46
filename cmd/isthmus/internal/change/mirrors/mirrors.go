// Package mirrors creates mirrors with the share, grants and bucket roles that they need, and waits for them. Commands never log in at
// Kafka: they ask an agent, through the leader.
package mirrors

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/bulk"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// Names are the names of the mirrors that the caller sees.
var Names = cli.NamesOf{Control: func(ctx context.Context, o *cli.Operator) (names []string, err error) {
	listed, err := o.Client.ListMirrors(ctx, "")
	for _, s := range listed.GetMirrors() {
		names = append(names, s.GetTopic())
	}
	return names, err
}}

// Find returns a mirror with its partitions.
func Find(ctx context.Context, o *cli.Operator, name string) (*mirrorpb.Status, error) {
	name = strings.TrimSpace(name)
	listed, err := o.Client.ListMirrors(ctx, name)
	if err == nil && len(listed.GetMirrors()) == 0 {
		listed, err = o.Client.ListMirrors(ctx, "") // to suggest a name
	}
	if err != nil {
		return nil, err
	}
	return cli.FindNamed(ctx, o, "mirror", name, listed.GetMirrors(), (*mirrorpb.Status).GetTopic)
}

// Select returns the mirrors with some names or patterns. Each must find one.
func Select(ctx context.Context, o *cli.Operator, names []string) (chosen []*mirrorpb.Status, err error) {
	listed, err := o.Client.ListMirrors(ctx, "")
	if err != nil {
		return nil, err
	}
	for _, name := range splitNames(names) {
		found := false
		for _, s := range listed.GetMirrors() {
			if !Matches(name, s.GetTopic()) {
				continue
			}
			if found = true; !slices.Contains(chosen, s) {
				chosen = append(chosen, s)
			}
		}
		if !found {
			_, err := cli.FindNamed(ctx, o, "mirror", name, listed.GetMirrors(), (*mirrorpb.Status).GetTopic)
			return nil, err
		}
	}
	return chosen, nil
}

func splitNames(args []string) []string {
	return cli.TidyItems(strings.Split(strings.Join(args, ","), ","), strings.TrimSpace)
}

// Matches reports whether a name fits a pattern, in which only * is special.
func Matches(pattern, name string) bool {
	ok, err := path.Match(pattern, name)
	return ok && err == nil && !strings.ContainsAny(pattern, `?[\`)
}

// Change sends a change. It has its own timeout, because a question or many other changes may have come before it.
func Change(o *cli.Operator, r *controlpb.ChangeMirrorRequest) error {
	return o.Within(func(ctx context.Context) error { return o.Client.ChangeMirror(ctx, r) })
}

// AwaitAgents waits for two of the agents' polls. Until an agent learns of a change, it stores objects by the old filter. The control plane
// refuses those, but a reader's role can get them. So a command that deletes records doesn't go on, or report success, before then.
func AwaitAgents(o *cli.Operator) { bulk.Pause(o.Life, time.Second) }

// ErrUnseen means that no agent could look at a source. Its text goes before the source's name.
var ErrUnseen = errors.New("look at")

// Ask looks at the sources of some mirrors, which must be at one Kafka cluster. Several groups may copy them.
func Ask(ctx context.Context, o *cli.Operator, all []*mirrorpb.Status, consumerGroup string) (*mirrorpb.Answer, error) {
	topics, asked := map[[2]string][]string{}, map[string]bool{}
	for _, s := range all {
		from := s.GetMirror().GetSource()
		switch {
		case s.GetLimited():
			return nil, fmt.Errorf("you may only read mirror %s: ask an owner of share %s", s.GetTopic(), s.GetShare())
		case s.GetMirror().GetSettings().GetFilter() != nil:
			return nil, fmt.Errorf("mirror %s has a filter, so it can't take the place of its source: promote and import need a mirror that never had one", s.GetTopic())
		case from.GetKafka() == "":
			return nil, fmt.Errorf("the source of mirror %s is in this cluster, and this works only for mirrors of Kafka", s.GetTopic())
		case from.GetClusterId() != all[0].GetMirror().GetSource().GetClusterId():
			return nil, fmt.Errorf("%s and %s are mirrors of different Kafka clusters: name those of one", all[0].GetTopic(), s.GetTopic())
		case !asked[from.GetTopic()]:
			by := [2]string{s.GetMirror().GetSettings().GetGroup(), from.GetKafka()}
			topics[by], asked[from.GetTopic()] = append(topics[by], from.GetTopic()), true
		}
	}
	var seen *mirrorpb.Answer
	for by, names := range topics {
		got, err := o.Client.AskSource(ctx, by[0], &mirrorpb.Question{Kafka: by[1], Topics: names, ConsumerGroup: consumerGroup})
		if err == nil {
			err = keepAsked(got, names)
		}
		switch {
		case err != nil:
			return nil, fmt.Errorf("%w %s: %w", ErrUnseen, by[1], err)
		case seen == nil:
			seen = got
			continue
		case got.GetClusterId() != seen.GetClusterId():
			return nil, fmt.Errorf("the agents of these mirrors reach different Kafka clusters by now: check their files for %s", by[1])
		}
		seen.Members = max(seen.GetMembers(), got.GetMembers())
		for _, t := range got.GetTopics() {
			if seen.Topics = append(seen.Topics, t); Positions(t) > 0 {
				seen.OtherTopics--
			}
		}
	}
	slices.SortFunc(seen.GetTopics(), func(a, b *mirrorpb.SourceTopic) int { return cmp.Compare(a.GetName(), b.GetName()) })
	return seen, nil
}

// keepAsked leaves an answer with exactly the topics of its question. One group's agent must not speak for the mirrors of another, and
// an import must not pass over a topic.
func keepAsked(a *mirrorpb.Answer, names []string) error {
	var kept []*mirrorpb.SourceTopic
	for _, name := range names {
		i := slices.IndexFunc(a.GetTopics(), func(t *mirrorpb.SourceTopic) bool { return t.GetName() == name })
		if i < 0 {
			return fmt.Errorf("the agent says nothing about topic %s: see its log", name)
		}
		t := a.GetTopics()[i]
		t.Fault, kept = printable.Line(t.GetFault()), append(kept, t)
	}
	a.Topics = kept
	return nil
}

// Positions counts the partitions of a topic in which the consumer group of a question has a position.
func Positions(t *mirrorpb.SourceTopic) (n int64) {
	for _, p := range t.GetPartitions() {
		if p.Position != nil {
			n++
		}
	}
	return n
}
