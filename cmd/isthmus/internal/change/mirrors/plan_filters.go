package mirrors

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// planFilters completes and checks the filters of the new mirrors, and compares the others with what was asked for.
func (p *Plan) planFilters(ctx context.Context, o *cli.Operator, c *Cluster) error {
	for _, m := range p.mirrors {
		var have *mirrorpb.Filter
		if m.exists {
			have = m.GetSettings().GetFilter()
		}
		if err := ReadLists(ctx, o.Client, m.GetTopic(), have); err != nil {
			return err
		}
		asked := proto.CloneOf(p.order.Settings.GetFilter())
		filter.FillLists(asked, have.GetLists())
		f, err := p.expand(ctx, o, c, p.order.Flags, c.originOf(m), filter.Rest{Have: have, Repeated: true}, asked)
		if err == nil && m.exists && p.order.Reader != "" {
			err = p.planOtherFilter(ctx, o, c, m, f)
		} else if err == nil && m.exists {
			err = otherFilter(m.GetTopic(), have, f, "choose another name and share")
		}
		if err != nil {
			return err
		}
		if f == nil || m.exists {
			continue
		}
		m.Settings.Filter = f
		if _, err := p.completeFilter(ctx, o, c, m, nil); err != nil {
			return err
		}
		if len(f.GetHash()) == 0 {
			continue
		}
		if f.SecretFingerprint, err = Fingerprint(c.Mirrors.GetGroups(), m.GetSettings().GetGroup()); err != nil && !p.order.DryRun {
			return err
		} else if err != nil {
			p.note("%v", err)
		}
	}
	return nil
}

// planOtherFilter plans the change that gives a mirror another filter, unless it has that one. The mirror keeps its format and secret.
func (p *Plan) planOtherFilter(ctx context.Context, o *cli.Operator, c *Cluster, m planned, next *mirrorpb.Filter) (err error) {
	was := m.GetSettings()
	if SameFilter(was.GetFilter(), next) {
		return nil
	}
	if err := c.mayAlter(c.mirrors[m.GetTopic()], m); err != nil {
		return err
	}
	settings := proto.CloneOf(was)
	settings.Filter = next
	p.refilter = &controlpb.AlterMirror{Topic: m.GetTopic(), Was: was, Settings: settings}
	if next == nil {
		return nil
	}
	next.Format = cmp.Or(next.GetFormat(), was.GetFilter().GetFormat())
	if _, err := p.completeFilter(ctx, o, c, existing(c.mirrors[m.GetTopic()], settings), was.GetFilter()); err != nil || len(next.GetHash()) == 0 {
		return err
	}
	if next.SecretFingerprint = was.GetFilter().GetSecretFingerprint(); next.GetSecretFingerprint() == "" {
		next.SecretFingerprint, err = Fingerprint(c.Mirrors.GetGroups(), was.GetGroup())
	}
	return err
}

// Refilter returns the change that an order with a Reader needs, or nil. It is none of the plan's steps.
func (p *Plan) Refilter() *controlpb.AlterMirror { return p.refilter }

// completeFilter gives a mirror's filter a format if it needs one, and checks that it suits the source. was is the filter so far.
func (p *Plan) completeFilter(ctx context.Context, o *cli.Operator, c *Cluster, m planned, was *mirrorpb.Filter) (*filter.Rules, error) {
	f := m.GetSettings().GetFilter()
	rules, err := filter.Parse(f)
	if errors.Is(err, filter.ErrNoFormat) || (err == nil && NewFormat(was, f)) {
		if err := p.learnFormats(ctx, o, c, m); err != nil {
			return nil, err
		}
	}
	if errors.Is(err, filter.ErrNoFormat) {
		if f.Format, err = p.usualFormat(ctx, o, c, p.order.Flags, m); err == nil {
			rules, err = filter.Parse(f)
		}
	}
	if err == nil && !SameFilter(was, f) { // a stopped mirror no longer has the values
		err = filter.CheckLists(f)
	}
	if err != nil {
		return nil, err
	}
	if err := c.checkFormat(ctx, o, p.order.Flags, m, was, f); err != nil {
		return nil, usage.Error{Err: err}
	}
	if err := p.checkPaths(ctx, o, c, p.order.Flags, m, was, f); err != nil {
		return nil, usage.Error{Err: err}
	}
	if err := rules.SuitCompaction(); err != nil && c.compacts(m) {
		return nil, usage.Error{Err: fmt.Errorf("%s: %w (as in --keep @key,id,total)", m.source(), err)}
	}
	warnings, err := Suits(ctx, o, m.local(), was, f)
	for _, text := range warnings {
		p.note("%s: %s", m.source(), text)
	}
	return rules, err
}

// Suits compares a new filter with its source, of which local is the topic in this cluster. was is the filter so far, or nil.
func Suits(ctx context.Context, o *cli.Operator, local schemas.Mirrored, was, next *mirrorpb.Filter) ([]string, error) {
	if next == nil || proto.Equal(was, next) {
		return nil, nil
	}
	earlier, wasErr := filter.Parse(was)
	rules, err := filter.Parse(next)
	if err = cmp.Or(err, wasErr); err != nil {
		return nil, err
	}
	var t *controlpb.TopicSchemas
	if next.GetFormat() == filter.Registry {
		if t, err = local.Fields(ctx, o.Client); err != nil {
			return nil, err
		}
	}
	warnings, err := rules.Suit(t.GetFields(), t.GetType() != schema.JSON, earlier)
	added, kept := rules.Leaks(t.GetFields(), earlier)
	for _, leak := range added { // an owner can always narrow a filter
		err = errors.Join(err, errors.New(leak))
	}
	warnings = slices.Concat(warnings, kept, rules.Unwatched())
	if err != nil {
		return nil, usage.Error{Err: err}
	}
	return warnings, nil
}

// local returns a topic of this cluster that has the source's configs and schemas. A new mirror of Kafka has none.
func (m planned) local() schemas.Mirrored {
	if m.GetKafka() != "" {
		return schemas.Mirrored{Topic: m.GetTopic(), Kafka: true}
	}
	return schemas.Mirrored{Topic: m.GetSource()}
}

func (c *Cluster) compacts(m planned) bool {
	if seen := m.GetSeen().GetTopics(); len(seen) > 0 {
		return strings.Contains(strings.ToLower(seen[0].GetConfig()["cleanup.policy"]), "compact")
	}
	return c.topics[m.local().Topic].Config.Cleanup.Keyed()
}

// Fingerprint returns that of the one secret with which a group's agents hash.
func Fingerprint(groups []*controlpb.MirrorGroup, group string) (string, error) {
	const how = `write "filters: {secret-file: secret.txt}" into filters.yaml, run openssl rand -hex 32 > secret.txt, and start each with --source filters=filters.yaml`
	switch all := fingerprints(groups, group); {
	case len(all) == 0:
		return "", fmt.Errorf("hashes need the secret of the agents of group %s, and you see none that runs with the role mirror: %s", group, how)
	case len(all) > 1:
		return "", fmt.Errorf("the agents of group %s don't all have the same secret for hashes: give each the same section filters in a file of its --source, and restart it", group)
	case all[0] == "":
		return "", fmt.Errorf("the agents of group %s have no secret for hashes: %s", group, how)
	default:
		return all[0], nil
	}
}

func fingerprints(groups []*controlpb.MirrorGroup, group string) []string {
	for _, g := range groups {
		if g.GetName() == group {
			return g.GetSecretFingerprints()
		}
	}
	return nil
}

// otherFilter refuses to take a mirror for one that lets something else pass.
func otherFilter(name string, have, asked *mirrorpb.Filter, remedy string) error {
	if SameFilter(have, asked) {
		return nil
	}
	passes := func(f *mirrorpb.Filter) string {
		if f.GetFormat() != "" {
			return fmt.Sprintf("%s; format %s", mirrortext.FilterOf(f), f.GetFormat())
		}
		return mirrortext.FilterOf(f).String()
	}
	return fmt.Errorf("mirror %s exists with another filter.\n  it passes:   %s\n  you ask for: %s\nRepeat its filter, change that with isthmus mirror alter %[1]s, or %[4]s",
		name, printable.Line(passes(have)), printable.Line(passes(asked)), remedy)
}

// Trial is a filter to try on the records of a source.
type Trial struct {
	Source    *mirrorpb.Source
	Filter    *mirrorpb.Filter
	Compacted bool
}

// Trials returns one for each mirror.
func (p *Plan) Trials() []Trial { return p.trials }

func (p *Plan) addTrial(c *Cluster, m planned, clusterID string) {
	p.trials = append(p.trials, Trial{&mirrorpb.Source{Kafka: m.GetKafka(), Topic: m.GetSource(), ClusterId: clusterID}, m.GetSettings().GetFilter(), c.compacts(m)})
}
