package grants

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Flags holds the flags of a grant.
type Flags struct {
	Group, Share, Access, consumerGroup, Until string
	Topics, Prefixes                           []string
	Create                                     bool
}

// AddTopics adds --topic and --prefix.
func (f *Flags) AddTopics(flags *pflag.FlagSet) {
	flags.StringSliceVar(&f.Topics, "topic", nil, "only this topic; can be repeated")
	flags.StringSliceVar(&f.Prefixes, "prefix", nil, "only topics whose names begin with this; can be repeated; default: all topics of the share")
}

// Add adds the flags for a grant's topics, consumer group and end.
func (f *Flags) Add(flags *pflag.FlagSet) {
	f.AddTopics(flags)
	flags.BoolVar(&f.Create, "create-topics", false, "let clients of the group create these topics by writing to them; if it may also read them, by any request")
	flags.StringVar(&f.consumerGroup, "consumer-group", "", "with --access offsets: the consumer group; a trailing * matches any suffix")
	flags.StringVar(&f.Until, "until", "", "when the grant expires: a time (2026-12-31T18:00:00Z), after a day in UTC (2026-12-31), a duration from now (8h, 30d), or never")
}

// ForEachTopic returns a copy of a grant for each topic or prefix. Without any, it returns the grant.
func (f *Flags) ForEachTopic(g client.AccessGrant) (all []client.AccessGrant, err error) {
	if len(f.Topics) > 0 && len(f.Prefixes) > 0 {
		return nil, usage.Error{Err: errors.New("give --topic or --prefix, not both")}
	}
	for _, name := range slices.Concat(f.Topics, f.Prefixes) {
		g.Topic, g.Prefix = strings.TrimSpace(name), len(f.Prefixes) > 0
		switch err := topic.CheckName(g.Topic); {
		case err == nil, g.Prefix && (g.Topic == "." || g.Topic == ".."): // no topic has such a name, but one may begin with it
		case strings.HasSuffix(g.Topic, "*"):
			return nil, fmt.Errorf("%q is not a valid topic name: give --prefix without the *, or neither --topic nor --prefix for all topics", name)
		default: // an empty name would open the whole share
			return nil, fmt.Errorf("%q is not a valid topic name: %w", name, err)
		}
		if !slices.Contains(all, g) {
			all = append(all, g)
		}
	}
	if len(all) == 0 {
		all = append(all, g)
	}
	return all, nil
}

// Apply returns a grant as the flags change it, once for each topic or prefix.
func (f *Flags) Apply(flags *pflag.FlagSet, g client.AccessGrant) ([]client.AccessGrant, error) {
	if err := f.setTerms(flags, &g); err != nil {
		return nil, err
	}
	all, err := f.ForEachTopic(g)
	if err != nil {
		return nil, err
	}
	return all, cli.UsageError(Check(all[0]))
}

func (f *Flags) setTerms(flags *pflag.FlagSet, g *client.AccessGrant) error {
	if flags.Changed("topic") || flags.Changed("prefix") {
		g.Topic, g.Prefix = "", false
	}
	if flags.Changed("consumer-group") {
		g.ConsumerGroup = f.consumerGroup
	}
	if flags.Changed("create-topics") {
		g.Create = f.Create
	}
	if !flags.Changed("until") {
		return nil
	}
	if strings.EqualFold(strings.TrimSpace(f.Until), "never") {
		g.Until = time.Time{}
		return nil
	}
	until, err := cli.ParseTimeFlag("until", f.Until, false)
	if err != nil {
		return err
	}
	if !until.After(time.Now()) {
		return usage.Error{Err: fmt.Errorf("--until %s has passed: to remove a grant now, use isthmus grant delete", f.Until)}
	}
	g.Until = until
	return nil
}

// ParseAccessEnd parses the end of an access, which must be in the future. It is zero for an empty text.
func ParseAccessEnd(flag, text string) (time.Time, error) {
	switch text = strings.TrimSpace(text); {
	case text == "":
		return time.Time{}, nil
	case strings.EqualFold(text, "never"):
		return time.Time{}, usage.Error{Err: fmt.Errorf("--%s never: this access needs an expiry, which the owner can remove later with isthmus grant alter --until never", flag)}
	}
	until, err := cli.ParseEnd(text, false)
	if err == nil && !until.After(time.Now()) {
		err = fmt.Errorf("%s has passed", text)
	}
	if err != nil {
		return time.Time{}, usage.Error{Err: fmt.Errorf("--%s %w", flag, err)}
	}
	return until, nil
}
