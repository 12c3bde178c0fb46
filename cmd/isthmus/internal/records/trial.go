package records

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter/strictjson"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
)

// Trial applies a mirror's filter to the newest records of its source. It hashes with a key that it then forgets.
type Trial struct {
	Brokers   brokers.Config
	Source    *mirrorpb.Source
	Filter    *mirrorpb.Filter
	Compacted bool
	Last      int64
	Notes     io.Writer
}

// Tried is the outcome of a Trial.
type Tried struct {
	Records    []TriedRecord `json:"records"`
	Passed     int64         `json:"passed"`
	Unmet      int64         `json:"failed_a_condition"`
	Unreadable int64         `json:"misfits"`
	Unmatched  []Unmatched   `json:"unmatched"`
}

// TriedRecord is a record before and after a filter.
type TriedRecord struct {
	Partition  int32  `json:"partition"`
	Offset     int64  `json:"offset"`
	Before     Shown  `json:"before"`
	After      *Shown `json:"after"`              // nil: the mirror gets nothing
	Withheld   string `json:"withheld,omitempty"` // why. After is then nil, or a tombstone
	Unreadable bool   `json:"misfit,omitempty"`
}

// Unmatched is a path that none of the records has.
type Unmatched struct {
	In   string `json:"in"` // where, keep or hash
	Path string `json:"path"`
}

// Shown is a record with its key and value as JSON, where they have schemas.
type Shown struct {
	raw        *kgo.Record
	key, value []byte // nil without a schema
}

// MarshalJSON writes the record as isthmus consume --output json does.
func (s Shown) MarshalJSON() ([]byte, error) {
	return appendDecoded(appendJSON(nil, s.raw), s.key, s.value), nil
}

// Value returns the value, as JSON if it has a schema.
func (s Shown) Value() []byte {
	if s.value != nil {
		return s.value
	}
	return s.raw.Value
}

// String returns one line that is safe for a terminal.
func (s Shown) String() string {
	var line []byte
	if key := s.key; s.raw.Key != nil {
		if key == nil {
			key = s.raw.Key
		}
		line = fmt.Appendf(line, "@key=%s ", key)
	}
	for _, h := range s.raw.Headers {
		line = fmt.Appendf(line, "@header.%s=%s ", h.Key, h.Value)
	}
	if s.raw.Value == nil {
		line = append(line, "(no value)"...)
	}
	return string(appendVisible(nil, append(line, s.Value()...), ""))
}

// Run reads the records and tries the filter.
func (t Trial) Run(ctx context.Context) (tried Tried, err error) {
	tried = Tried{Records: []TriedRecord{}, Unmatched: []Unmatched{}}
	err = t.read(ctx, func(d *decoder, newest []printout) error { return t.try(ctx, d, newest, &tried) })
	return tried, err
}

// Formats counts how the records' values are written. It needs no filter.
func (t Trial) Formats(ctx context.Context) (counts *mirrorpb.Formats, err error) {
	t.Notes = io.Discard
	err = t.read(ctx, func(_ *decoder, newest []printout) error {
		counts = &mirrorpb.Formats{}
		for _, line := range newest {
			filter.CountFormat(counts, contentOf(line.record))
		}
		return nil
	})
	return counts, err
}

func (t Trial) read(ctx context.Context, sample func(*decoder, []printout) error) error {
	if err := t.checkCluster(ctx); err != nil {
		return err
	}
	c := Consume{
		Brokers: t.Brokers, Topics: []string{t.Source.GetTopic()}, Last: t.Last, Raw: true, Layout: Layout{Format: "text"}, Notes: t.Notes,
		From: Position{Timed: true, Timestamp: Earliest}, Until: Position{Timed: true, Timestamp: Latest},
		sample: sample,
	}
	return c.Run(ctx, io.Discard)
}

// Values returns the values that have passed, as JSON where they have schemas.
func (t Tried) Values() (all [][]byte) {
	for _, r := range t.Records {
		if r.After != nil {
			all = append(all, r.After.Value())
		}
	}
	return all
}

// checkCluster keeps a topic of another cluster from being taken for the source, which has the same name.
func (t Trial) checkCluster(ctx context.Context) error {
	hint := fmt.Sprintf("the source is at Kafka: give the address of %s with --brokers, and its login", t.Source.GetKafka())
	inside := t.Source.GetKafka() == ""
	if inside && len(t.Source.GetTopicId()) == 0 {
		return nil
	} else if inside {
		hint = "give the address of an agent that serves the topic with --brokers, and its login"
	}
	client, err := brokers.Connect(ctx, t.Brokers)
	if err != nil {
		return fmt.Errorf("%s: %w", hint, err)
	}
	defer client.Close()
	if inside {
		found, err := kadm.NewClient(client.Client).Metadata(ctx, t.Source.GetTopic())
		if id := found.Topics[t.Source.GetTopic()].ID; err == nil && !slices.Equal(id[:], t.Source.GetTopicId()) {
			err = fmt.Errorf("%s: these brokers belong to another cluster, or may not read it", hint)
		}
		return err
	}
	found, err := kadm.NewClient(client.Client).BrokerMetadata(ctx)
	if err == nil && found.Cluster != t.Source.GetClusterId() {
		err = fmt.Errorf("%s: these brokers belong to another cluster", hint)
	}
	return err
}

func (t Trial) try(ctx context.Context, d *decoder, newest []printout, tried *Tried) error {
	rules, err := filter.Parse(t.Filter)
	if err != nil {
		return err
	}
	whole, err := filter.New(rules, []byte(rand.Text()), t.Compacted)
	if err != nil {
		return err
	}
	reader := filter.NewReader(t.schemas(ctx, d))
	show := func(r *kgo.Record) Shown { return Shown{r, d.decode(ctx, r, true), d.decode(ctx, r, false)} }
	keys := triedKeys{}
	for _, line := range newest {
		r := line.record
		reader.Reset(contentOf(r))
		x := TriedRecord{Partition: r.Partition, Offset: r.Offset, Before: show(r)}
		v, err := reader.Apply(whole)
		keys.apply(whole, r.Partition, &v)
		switch {
		case err != nil:
			return err
		case v.Tombstone != nil && v.Passed == nil && v.Unreadable == "" && (v.Unmet == "" || r.Value == nil):
			x.Withheld = "a delete passes only if the mirror has its key, and none of these records has given it that"
			tried.Unmet++
		case v.Unreadable != "":
			x.Withheld, x.Unreadable = string(v.Unreadable), true
			tried.Unreadable++
		case v.Unmet != "":
			x.Withheld = "it doesn't meet " + v.Unmet
			tried.Unmet++
		default:
			tried.Passed++
		}
		if v.Passed != nil {
			x.After = new(show(withContent(r, v.Passed)))
		}
		tried.Records = append(tried.Records, x)
	}
	return tried.findUnmatched(t.Filter, rules)
}

// triedKeys are the keys that a mirror would have from the records of a trial.
type triedKeys map[triedKey]filter.Holding

type triedKey struct {
	partition int32
	key       string
}

// apply completes a verdict, and notes what has passed.
func (k triedKeys) apply(f *filter.Filter, partition int32, v *filter.Verdict) {
	if v.Tombstone != nil {
		f.Decide(v, k[triedKey{partition, string(v.Tombstone.Key)}])
	}
	if v.Passed == nil {
		return
	}
	if at := (triedKey{partition, string(v.Passed.Key)}); v.Passed.Value == nil {
		delete(k, at)
	} else {
		k[at] = filter.Held
	}
}

// schemas tells a schema that doesn't exist from one that can't be read now. Only the first makes an unreadable record.
func (t Trial) schemas(ctx context.Context, d *decoder) filter.Schemas {
	k := &known{schemas: map[schema.Tag]*formats.Schema{}}
	find := func(tag schema.Tag) (filter.Schema, error) {
		switch s, err := d.ask(ctx, side{topic: t.Source.GetTopic()}, k, tag); {
		case err == nil:
			return s, nil
		case schema.CodeOf(err) == schema.NoSchema:
			return nil, nil
		case t.Source.GetKafka() != "":
			return nil, fmt.Errorf("only agents serve schemas for --dry-run: mirror the topic into a share of your own, and try the filter on that mirror: %w", err)
		default:
			return nil, fmt.Errorf("read the schema of a record: %w", err)
		}
	}
	return filter.Schemas{Find: find, Derive: d.derived.Derive}
}

func contentOf(r *kgo.Record) record.Content {
	c := record.Content{Key: r.Key, Value: r.Value}
	for _, h := range r.Headers {
		c.Headers = append(c.Headers, record.Header{Key: []byte(h.Key), Value: h.Value})
	}
	return c
}

// withContent copies the content, because the filter's reader uses its memory again.
func withContent(r *kgo.Record, c *record.Content) *kgo.Record {
	out := *r
	out.Key, out.Value, out.Headers = slices.Clone(c.Key), slices.Clone(c.Value), nil
	for _, h := range c.Headers {
		out.Headers = append(out.Headers, kgo.RecordHeader{Key: string(h.Key), Value: slices.Clone(h.Value)})
	}
	return &out
}

func (t *Tried) findUnmatched(f *mirrorpb.Filter, rules *filter.Rules) error {
	if len(t.Records) == 0 {
		return nil
	}
	look := func(in, text string, part filter.Part) {
		for _, part.Path = range rules.Paths(part.Path) {
			if slices.ContainsFunc(t.Records, func(r TriedRecord) bool { return r.Before.has(part, in != "where") }) {
				return
			}
		}
		t.Unmatched = append(t.Unmatched, Unmatched{in, text})
	}
	for text, part := range rules.Conditions {
		look("where", text, part)
	}
	for i, text := range slices.Concat(f.GetKeep(), f.GetHash()) {
		part, err := filter.ParseSelected(text)
		if err != nil {
			return err
		}
		if i < len(f.GetKeep()) {
			look("keep", text, part)
		} else {
			look("hash", text, part)
		}
	}
	return nil
}

// has reports whether a record has a part. Only the paths of keep and hash go through lists by themselves.
func (s Shown) has(p filter.Part, throughLists bool) bool {
	switch {
	case p.Key:
		return s.raw.Key != nil
	case p.Header != "":
		return slices.ContainsFunc(s.raw.Headers, func(h kgo.RecordHeader) bool { return h.Key == p.Header || (throughLists && p.Header == "*") })
	}
	var value strictjson.Document
	if value.Parse(s.Value()) != nil {
		return false
	}
	if throughLists {
		return value.Has(p.Path)
	}
	found, err := value.Find(p.Path)
	return err == nil && found.Kind != field.Missing
}
