package mirrors

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/bulk"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/records"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	// formatRecords is how many of a source's newest records tell its format.
	formatRecords = 100
	// formatTime is how long a command reads records in this cluster for their formats. For further topics it relies on their schemas.
	formatTime = 5 * time.Second
	// TrialsAtOnce is how many topics a command reads at once. Each takes connections and buffers of its own.
	TrialsAtOnce = 8
)

// written is what is known about how a source's values are written.
type written struct {
	*mirrorpb.Formats      // nil: the source has no values, or they couldn't be read
	unread            bool // a topic at Kafka has records, and no agent has told their format
	inferred          bool // the counts follow from the schemas that the topic's records have named
	schemas           bool // the topic has schemas, or the agents' file a registry
}

// formats remembers what the newest records of each source have shown.
type formats struct {
	of      map[string]written
	misfits map[[2]string]string // by source and paths: why a filter can read none of them; empty: it can

	lastPaths  string // that were tried
	triedAhead bool

	forFormats, forPaths budget
	questions            chan struct{} // has a value for each that agents have yet to answer
}

func newFormats() *formats {
	return &formats{of: map[string]written{}, misfits: map[[2]string]string{}, questions: make(chan struct{}, TrialsAtOnce)}
}

// ask has a group's agents look at a source. The leader would turn a crowd of questions away, and no format would be checked.
func (f *formats) ask(ctx context.Context, o *cli.Operator, group string, q *mirrorpb.Question) (*mirrorpb.Answer, error) {
	bulk.Aside(ctx, func() { f.questions <- struct{}{} })
	defer func() { <-f.questions }()
	return o.Client.AskSource(ctx, group, q)
}

// budget is formatTime for one kind of read. Reads that overlap count once.
type budget struct {
	readers int
	since   time.Time // when the present readers began
	spent   time.Duration
}

// within limits a read to what is left.
func (b *budget) within(ctx context.Context) (_ context.Context, done func()) {
	if b.readers++; b.readers == 1 {
		b.since = time.Now()
	}
	ctx, cancel := context.WithDeadline(ctx, b.since.Add(formatTime-b.spent))
	return ctx, func() {
		cancel()
		if b.readers--; b.readers == 0 {
			b.spent += time.Since(b.since)
		}
	}
}

// forSources reads the source of a mirror, and beside it those for which the same is about to be planned.
func (p *Plan) forSources(ctx context.Context, c *Cluster, m planned, read func(context.Context, planned) error) error {
	all := []planned{m}
	for _, other := range p.mirrors {
		if !other.exists && other.source() != m.source() {
			all = append(all, other)
		}
	}
	for _, name := range p.order.Alike {
		if _, exists := c.topics[name]; exists && name != m.source() {
			all = append(all, planned{CreateMirror: &controlpb.CreateMirror{Source: name, Settings: m.GetSettings()}})
		}
	}
	job := bulk.Job{Items: len(all), Doing: "reading the newest records", AtOnce: TrialsAtOnce}
	_, err := job.Run(ctx, func(ctx context.Context, i int) error { return read(ctx, all[i]) })
	return err
}

// learnFormats finds out about all sources when the first is needed.
func (p *Plan) learnFormats(ctx context.Context, o *cli.Operator, c *Cluster, m planned) error {
	if _, known := c.formats.of[m.source()]; known {
		return nil
	}
	return p.forSources(ctx, c, m, func(ctx context.Context, m planned) error {
		_, err := c.written(ctx, o, p.order.Flags, m)
		return err
	})
}

func (c *Cluster) written(ctx context.Context, o *cli.Operator, x *FilterFlags, m planned) (w written, err error) {
	w, known := c.formats.of[m.source()]
	switch {
	case known:
		return w, nil
	case m.GetKafka() != "":
		w, err = c.writtenAtKafka(ctx, o, m)
	default:
		w, err = c.writtenHere(ctx, o, x, m)
	}
	if w.GetJson()+w.GetTagged()+w.GetOther() == 0 {
		w.Formats = nil
	}
	if err == nil {
		c.formats.of[m.source()] = w
	}
	return w, err
}

func (c *Cluster) writtenAtKafka(ctx context.Context, o *cli.Operator, m planned) (written, error) {
	seen, group := m.GetSeen(), m.GetSettings().GetGroup()
	if !hasFormats(seen) && c.Rights.ActsFor(group) {
		again, err := c.formats.ask(ctx, o, group, &mirrorpb.Question{Kafka: m.GetKafka(), Topics: []string{m.GetSource()}, Formats: true})
		if err != nil {
			return written{}, fmt.Errorf("look at the records of %s: %w", m.source(), err)
		}
		seen = again
	}
	w := written{schemas: seen.GetHasRegistry() || seen == nil, unread: !hasFormats(seen)}
	if !w.unread {
		w.Formats = seen.GetTopics()[0].GetFormats()
	}
	return w, nil
}

// hasFormats reports whether an answer about one topic has its formats, or needs none.
func hasFormats(a *mirrorpb.Answer) bool {
	hasRecords := func(p *mirrorpb.SourcePartition) bool { return p.GetStart() < p.GetStable() }
	return len(a.GetTopics()) == 1 && (a.GetTopics()[0].GetFormats() != nil || !slices.ContainsFunc(a.GetTopics()[0].GetPartitions(), hasRecords))
}

func (c *Cluster) writtenHere(ctx context.Context, o *cli.Operator, x *FilterFlags, m planned) (written, error) {
	t, err := schemas.OfTopic(ctx, o.Client, m.GetSource(), false)
	if err != nil {
		return written{}, err
	}
	w := written{schemas: t.GetLatest() != 0 || t.GetRegistry() != "" || t.GetAwaitsSchema()}
	if has, err := hasRecords(ctx, o, c.topics[m.GetSource()]); err != nil || !has {
		return w, err
	}
	if w.Formats = c.readFormats(ctx, o, x, m); w.Formats != nil {
		return w, nil
	}
	used := slices.ContainsFunc(t.GetSchemas(), func(s *controlpb.TopicSchema) bool { return s.GetUsed() && !s.GetKey() })
	switch w.inferred = true; {
	case c.mirrors[m.GetSource()] != nil, t.GetRegistry() != "" && !used: // these have or lack schemas whatever their records name
	case used:
		w.Formats = &mirrorpb.Formats{Tagged: 1}
	default:
		w.Formats = &mirrorpb.Formats{Json: 1}
	}
	return w, nil
}

func hasRecords(ctx context.Context, o *cli.Operator, t topic.Topic) (bool, error) {
	var queries []segment.OffsetQuery
	for i := range t.Partitions {
		for _, at := range []int64{segment.TimestampEarliest, segment.TimestampLatest} {
			queries = append(queries, segment.OffsetQuery{Partition: topic.Partition{Topic: t.ID, Index: i}, Timestamp: at})
		}
	}
	if len(queries) == 0 { // files are about to create it
		return false, nil
	}
	found, err := o.Client.ListOffsets(ctx, queries)
	if err != nil {
		return false, fmt.Errorf("find the records of %s: %w", t.Name, err)
	}
	for pair := range slices.Chunk(found, 2) {
		if pair[0].Offset < pair[1].Offset {
			return true, nil
		}
	}
	return false, nil
}

// readFormats reads a topic of this cluster at the command's brokers, or else has an agent read it. It returns nil if neither can.
func (c *Cluster) readFormats(ctx context.Context, o *cli.Operator, x *FilterFlags, m planned) (found *mirrorpb.Formats) {
	ctx, done := c.formats.forFormats.within(ctx)
	defer done()
	var err error
	t, group := c.topics[m.GetSource()], m.GetSettings().GetGroup()
	if x.reachable(ctx) {
		trial := records.Trial{Brokers: *x.brokers, Source: c.originOf(m).ids, Last: formatRecords}
		bulk.Aside(ctx, func() { found, err = trial.Formats(ctx) })
	}
	_, granted := c.Reach.Longest(client.AccessGrant{Group: group, Access: grants.Fetch, Share: t.Share, Topic: t.Name})
	if found == nil && granted && c.Rights.ActsFor(group) && c.Runs(group, controlpb.RoleMirror) {
		a, askErr := c.formats.ask(ctx, o, group, &mirrorpb.Question{Topics: []string{t.Name}, Formats: true})
		if err = errors.Join(err, askErr); len(a.GetTopics()) == 1 {
			found = a.GetTopics()[0].GetFormats()
		}
	}
	if found == nil && err != nil && o.Verbose {
		o.Note("cannot read the records of %s: %v", t.Name, err)
	}
	return found
}

// usualFormat returns the format of most of a source's newest values.
func (p *Plan) usualFormat(ctx context.Context, o *cli.Operator, c *Cluster, x *FilterFlags, m planned) (string, error) {
	w, err := c.written(ctx, o, x, m)
	format, why := filter.JSON, "has no schemas for values"
	switch {
	case err != nil:
		return "", err
	case w.unread && w.schemas:
		return "", fmt.Errorf("no agent has told how the values of %s are written: give --format json, or --format registry for those with the id of a schema", m.source())
	case w.GetJson() > w.GetTagged() || (w.GetJson() > 0 && !w.schemas):
		why = "has values that name no schema"
	case w.schemas && m.GetKafka() != "":
		format, why = filter.Registry, "has a registry"
	case w.schemas:
		format, why = filter.Registry, "has schemas"
	}
	p.detail("%s %s, so the filter reads the format %s", m.source(), why, format)
	return format, nil
}

// CheckFormat refuses a mirror whose filter could read none of its source's newest values. was is the filter so far, or nil.
func (c *Cluster) CheckFormat(ctx context.Context, o *cli.Operator, m *controlpb.CreateMirror, was *mirrorpb.Filter) error {
	return c.checkFormat(ctx, o, nil, planned{CreateMirror: m}, was, m.GetSettings().GetFilter())
}

// NewFormat reports whether a filter reads values, and the one before it didn't, or in another format. An owner can always narrow a filter.
func NewFormat(was, next *mirrorpb.Filter) bool {
	reads := func(f *mirrorpb.Filter) bool {
		rules, err := filter.Parse(f)
		return err != nil || rules.ReadsValues()
	}
	return reads(next) && (!reads(was) || was.GetFormat() != next.GetFormat())
}

func (c *Cluster) checkFormat(ctx context.Context, o *cli.Operator, x *FilterFlags, m planned, was, next *mirrorpb.Filter) error {
	if !NewFormat(was, next) {
		return nil
	}
	w, err := c.written(ctx, o, x, m)
	if err != nil || w.Formats == nil {
		return err
	}
	var why string
	switch wantsJSON := next.GetFormat() == filter.JSON; {
	case wantsJSON && w.GetJson() > 0, !wantsJSON && w.GetTagged() > 0 && w.schemas:
		return nil
	case w.GetJson() > 0 && w.inferred:
		why = "its records name no schema. For plain JSON, choose the format json"
	case w.GetJson() > 0:
		why = "its newest values are plain JSON: choose the format json"
	case w.GetTagged() > 0 && w.schemas:
		why = "its values name schemas: choose the format registry"
	case w.GetTagged() > 0 && m.GetKafka() != "":
		why = "its values name schemas, and the agents' file for " + m.GetKafka() + " has no section registry: add that"
	case w.GetTagged() > 0:
		why = "its values name schemas that it doesn't have: give it their registry with isthmus topic alter --registry"
	default:
		why = "its newest values are no JSON, and name no schema. Only conditions on @key and on headers can filter such records"
	}
	return fmt.Errorf("a filter with the format %s would withhold the records of %s, because %s", next.GetFormat(), m.source(), why)
}
