package mirrors

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/records"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// sampled is how many of a source's newest records tell its fields, if it has no schema.
const sampled = 1000

// AddBrokerFlags adds the flags with which a command reads a source's records. with names the options that need them.
func AddBrokerFlags(flags *pflag.FlagSet, with string) *brokers.Config {
	at := brokers.Default()
	at.AddFlags(flags)
	f := flags.Lookup("brokers")
	f.Usage, f.Annotations = "with "+with+": "+f.Usage, map[string][]string{cli.AnyCluster: {}}
	return &at
}

// Reachable reports whether it is worth trying to read records at the brokers of AddBrokerFlags. Nobody may have named any, and the console
// must not use its own.
func Reachable(ctx context.Context, flags *pflag.FlagSet, at *brokers.Config) bool {
	if cli.ConsoleClient(ctx) != nil || at.Validate() != nil {
		return false
	}
	if flags.Changed("brokers") {
		return true
	}
	conn, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", at.Addresses[0])
	return err == nil && conn.Close() == nil
}

// origin is a mirror, with the ids by which brokers show that they serve its source.
type origin struct {
	planned
	ids *mirrorpb.Source
}

func (m planned) origin(ids *mirrorpb.Source) origin { return origin{m, ids} }

func (c *Cluster) originOf(m planned) origin {
	id := c.topics[m.GetSource()].ID
	return m.origin(&mirrorpb.Source{Kafka: m.GetKafka(), Topic: m.GetSource(), TopicId: id[:], ClusterId: m.GetSeen().GetClusterId()})
}

// expand returns the filter that the flags ask for. It has today's fields in place of a * that covers a hash, and with --drop or
// --keep-rest in place of all stars.
func (p *Plan) expand(ctx context.Context, o *cli.Operator, c *Cluster, x *FilterFlags, m origin, rest filter.Rest, asked *mirrorpb.Filter,
) (_ *mirrorpb.Filter, err error) {
	if rest.Covering = !x.asksForRest(); rest.Covering && !filter.CoversHash(asked) {
		return asked, nil
	}
	if asked.Format = cmp.Or(asked.GetFormat(), rest.Have.GetFormat()); asked.GetFormat() == "" {
		if asked.Format, err = p.usualFormat(ctx, o, c, x, m.planned); err != nil {
			return nil, err
		}
	}
	if err := c.checkFormat(ctx, o, x, m.planned, rest.Have, asked); err != nil {
		return nil, usage.Error{Err: err}
	}
	if x != nil {
		rest.Drop = x.drop
	}
	listed, notes, err := Expand(ctx, o, rest, asked, m.local(), func() ([][]byte, error) { return p.sample(ctx, o, x, m, asked) })
	if err != nil {
		return nil, fmt.Errorf("%s: %w", m.source(), err)
	}
	for _, text := range notes {
		p.note("%s: %s", m.source(), text)
	}
	p.detail("the filter lists the fields that pass, so those that are added or renamed later don't. The key and headers pass only if --keep or --hash names them")
	return listed, nil
}

// sample returns the newest values that meet a filter's conditions. Readers see the list of fields, so it must not come from other records.
func (p *Plan) sample(ctx context.Context, o *cli.Operator, x *FilterFlags, m origin, f *mirrorpb.Filter) ([][]byte, error) {
	if x == nil || cli.ConsoleClient(ctx) != nil { // the console would connect as the console's process
		return nil, errors.New("it has no schema, and only the command line can read its records")
	}
	at := x.brokers
	if err := at.Validate(); err != nil {
		return nil, usage.Error{Err: err}
	}
	tried, err := newest(ctx, at, m, f, o.Err)
	if err != nil {
		return nil, fmt.Errorf("it has no schema, so its newest records must tell its fields: %w", err)
	}
	if tried.Passed == 0 {
		return nil, fmt.Errorf("it has no schema, and no record in JSON that meets the conditions among its newest %s, so its fields aren't known: name them with --keep",
			humanize.Comma(sampled))
	}
	p.detail("%s has no schema, so the fields are those of %s. A field that none of them has doesn't pass", m.source(), words.CountOf(tried.Passed, "recent record"))
	return tried.Values(), nil
}

// newest tries a filter's conditions on the newest records of its source.
func newest(ctx context.Context, at *brokers.Config, m origin, f *mirrorpb.Filter, notes io.Writer) (records.Tried, error) {
	all := &mirrorpb.Filter{Format: f.GetFormat(), Envelope: f.GetEnvelope(), Where: f.GetWhere(), Lists: f.GetLists(), Keep: []string{"*"}}
	return records.Trial{Brokers: *at, Source: m.ids, Filter: all, Last: sampled, Notes: notes}.Run(ctx)
}

// Expand replaces the stars of a filter by the fields of its source, of which local is the topic in this cluster. sample returns some values
// in plain JSON. It is only called if the mirror's present filter doesn't list the fields.
func Expand(ctx context.Context, o *cli.Operator, rest filter.Rest, asked *mirrorpb.Filter, local schemas.Mirrored,
	sample func() ([][]byte, error),
) (*mirrorpb.Filter, []string, error) {
	var leaves []filter.Leaf
	var err error
	if asked.GetFormat() == filter.Registry {
		leaves, err = leavesOfSchema(ctx, o, local, rest.NeedsLeaves(asked))
	} else if rest.NeedsLeaves(asked) {
		var values [][]byte
		if values, err = sample(); err == nil {
			leaves, err = filter.LeavesOfJSON(values)
		}
	}
	if err != nil {
		return nil, nil, err
	}
	listed, notes, err := rest.Expand(asked, leaves)
	if err == nil {
		_, err = filter.Parse(listed)
	}
	if err != nil {
		return nil, nil, usage.Error{Err: err}
	}
	if SameFilter(rest.Have, listed) { // another order is no change
		listed.Keep = rest.Have.GetKeep()
	}
	return listed, notes, nil
}

func leavesOfSchema(ctx context.Context, o *cli.Operator, local schemas.Mirrored, needed bool) ([]filter.Leaf, error) {
	t, err := local.Fields(ctx, o.Client)
	if err != nil {
		return nil, err
	}
	leaves, err := filter.LeavesOfSchema(t.GetFields())
	if err == nil && len(leaves) == 0 {
		err = errors.New("this cluster has no schema with its fields yet")
	}
	if err != nil && needed {
		return nil, fmt.Errorf("%w: name the fields to keep", err)
	}
	return leaves, nil // the present filter has the fields, and the schema would only add notes
}
