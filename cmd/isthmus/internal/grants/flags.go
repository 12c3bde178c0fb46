package grants

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// Flags holds the flags of a grant.
type Flags struct {
	Group, Share, Access, Topic, Prefix, consumerGroup, Until string
	Create                                                    bool
}

// Add adds the flags for a grant's topics, consumer group and end.
func (f *Flags) Add(flags *pflag.FlagSet) {
	flags.StringVar(&f.Topic, "topic", "", "only this topic")
	flags.StringVar(&f.Prefix, "prefix", "", "only topics whose names begin with this; default: all topics of the share")
	flags.BoolVar(&f.Create, "create-topics", false, "let clients of the group create these topics by writing to them; if it may also read them, by any request")
	flags.StringVar(&f.consumerGroup, "consumer-group", "", "with --access offsets: the consumer group; a trailing * matches any suffix")
	flags.StringVar(&f.Until, "until", "", "when the grant ends: a time (2026-12-31T18:00:00Z), after a day in UTC (2026-12-31), a duration from now (8h, 30d), or never")
}

// Set applies the flags to a grant.
func (f *Flags) Set(flags *pflag.FlagSet, g *client.AccessGrant) error {
	if f.Topic != "" && f.Prefix != "" {
		return usage.Error{Err: errors.New("give --topic or --prefix, not both")}
	}
	if flags.Changed("topic") || flags.Changed("prefix") {
		g.Topic, g.Prefix = f.Topic, false
		if f.Prefix != "" {
			g.Topic, g.Prefix = f.Prefix, true
		}
	}
	if flags.Changed("consumer-group") {
		g.ConsumerGroup = f.consumerGroup
	}
	if err := Check(*g); err != nil {
		return usage.Error{Err: err}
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
		return usage.Error{Err: fmt.Errorf("--until %s has passed: to end a grant now, use isthmus grant delete", f.Until)}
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
		return time.Time{}, usage.Error{Err: fmt.Errorf("--%s never: this access needs an end, which the owner can remove later with isthmus grant alter --until never", flag)}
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
