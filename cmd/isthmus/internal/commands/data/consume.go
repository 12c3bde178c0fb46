package data

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/records"
)

func newConsume() *cobra.Command {
	c := records.Consume{Brokers: brokers.Default(), Layout: records.Layout{Format: "text"}}
	var from, until, delimiter, separator string
	var most int64
	var search searchFlags
	var partitions []int
	cmd := &cobra.Command{
		Use:   "consume TOPIC [TOPIC]...",
		Short: "Print the records of topics of any Kafka-compatible cluster",
		Long: `consume prints the records of topics and stops at the end of the log. With --follow it waits for more until it is interrupted.
A TOPIC that begins with ^ is a regular expression.

--last prints the newest records of all partitions together, oldest first.

--from and --until take ` + positionHelp + ` A time means the first record at or after that time. A date in --until includes that day.

--key, --contains, --grep and --where search: consume reads all records between --from and --until, prints those that meet every
condition, and shows its progress on a terminal. With --last it searches from the end.

--output sets how records are printed:
  text       the value and a newline. With --key-separator, the key and the separator before it
  json       one object per line with the whole record, which isthmus produce --format json can write again. Keys and values
             that are not text have names that end with _base64
  table      partition, offset, timestamp, key and value in columns
  TEMPLATE   a layout with %t topic, %p partition, %o offset, %d timestamp, %k key, %v value, %h{%k=%v } headers,
             such as '%k %v\n'

Keys and values in Avro, Protobuf or JSON Schema are printed and searched as JSON, if the agents have their schemas. --output json keeps
their bytes, and adds key_json and value_json.

With --consumer-group, consume starts after the last record that the group has committed, and commits what it prints.`,
		Example: `  isthmus consume events --brokers 127.0.0.1:9092
  isthmus consume events --last 10 --output table
  isthmus consume events --from 1h --output json
  isthmus consume orders --from 2d --where customer.id=42 --contains refund
  isthmus consume events --from end --follow
  isthmus consume events --consumer-group dashboard --max 100`,
		Args: cobra.MinimumNArgs(1),
	}
	f := cmd.Flags()
	addBrokersFlags(f, &c.Brokers)
	f.StringVar(&from, "from", "beginning", "first record: beginning, end, an offset, a time, or a duration ago")
	f.StringVar(&until, "until", "end", "first record that is not printed, as in --from; a date includes that day")
	f.BoolVar(&c.Follow, "follow", false, "wait for more records at the end")
	f.Int64VarP(&most, "max", "n", 0, "stop after this many records; 0 means no limit")
	f.Int64Var(&c.Last, "last", 0, "only this many of the newest records, across all partitions")
	search.add(f)
	f.BoolVar(&c.Raw, "raw", false, "print and search the bytes of records that have a schema, not their JSON")
	f.IntSliceVarP(&partitions, "partition", "p", nil, "only these partitions")
	f.StringVarP(&c.Group, "consumer-group", "g", "", "consumer group whose committed offsets to resume from; printed records are committed")
	f.BoolVar(&c.Uncommitted, "uncommitted", false, "print records of open and aborted transactions too")
	f.StringVarP(&c.Layout.Format, "output", "o", "text", "text, json, table or a template")
	f.StringVarP(&separator, "key-separator", "K", "", "print keys, with this separator between key and value, such as : or \\t")
	f.StringVarP(&delimiter, "delimiter", "D", `\n`, "what to print after each record in the text format, such as \\0")
	addAlias(f, "output", "format", "f")
	addAlias(f, "from", "offset", "")
	addAlias(f, "from", "since", "")
	addAlias(f, "last", "tail", "")
	addAlias(f, "max", "num", "")
	addAlias(f, "max", "max-messages", "")
	addAlias(f, "max", "count", "c")
	addAlias(f, "partition", "partitions", "")
	addAlias(f, "consumer-group", "group", "")
	f.AddFlag(&pflag.Flag{Name: "from-beginning", Value: alias{flags: f, name: "from", value: "beginning"}, NoOptDefVal: "true", Hidden: true})
	addAdvice(f, "topic", "t", "name topics without a flag: isthmus consume TOPIC")
	for _, name := range []string{"property", "formatter-property"} {
		addAdvice(f, name, "", "instead of print.key and key.separator, use --key-separator; -o json prints everything")
	}
	addAdvice(f, "isolation-level", "", "records of open and aborted transactions are left out, unless you add --uncommitted")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		check := func(*cobra.Command) error {
			var faults [6]error
			c.Topics, c.Max, c.Layout.Topics = args, most, len(args) > 1 || strings.HasPrefix(args[0], "^")
			c.Partitions = nil
			for _, p := range partitions {
				c.Partitions = append(c.Partitions, int32(min(p, math.MaxInt32)))
			}
			c.From, faults[0] = records.ParsePosition("from", from)
			c.Until, faults[1] = records.ParsePosition("until", until)
			c.Layout.KeySeparator, faults[2] = unescaped("key-separator", separator)
			c.Layout.Delimiter, faults[3] = unescaped("delimiter", delimiter)
			c.Filter, faults[4] = search.filter(f)
			if f.Changed("last") && c.Last == 0 {
				faults[5] = errors.New("--last 0 prints nothing: for only new records, use --from end --follow")
			}
			return errors.Join(append(faults[:], checkFormat(c.Layout), c.Validate(), c.Brokers.Validate())...)
		}
		return cli.Configured(func(cmd *cobra.Command) error {
			defer cli.ShowProgress(cmd, "connecting")()
			if err := cli.CheckBrokers(cmd, c.Brokers); err != nil {
				return err
			}
			c.Terminal, c.Notes, c.NotesTerminal = cli.IsTerminal(cmd.OutOrStdout()), cmd.ErrOrStderr(), cli.IsTerminal(cmd.ErrOrStderr())
			return c.Run(cmd.Context(), cmd.OutOrStdout())
		}, check)(cmd, nil)
	}
	return cmd
}

// checkFormat also recognises a position, because -o is the offset in kcat and rpk.
func checkFormat(l records.Layout) error {
	err := l.Validate()
	if _, notPosition := records.ParsePosition("from", l.Format); err != nil && notPosition == nil {
		return fmt.Errorf("--output is the format: to set where to start, use --from %s", l.Format)
	}
	return err
}

// searchFlags holds the flags that select records.
type searchFlags struct {
	key, pattern    string
	contains, where []string
}

func (s *searchFlags) add(f *pflag.FlagSet) {
	f.StringVarP(&s.key, "key", "k", "", "only records with this key")
	f.StringArrayVar(&s.contains, "contains", nil, "only records with this text in their key, value or a header; can be repeated")
	f.StringVar(&s.pattern, "grep", "", "like --contains, with a regular expression; a leading (?i) ignores case")
	f.StringArrayVar(&s.where, "where", nil, "only JSON values with a matching field: user.id=42, the same with !=, <, <=, >, >=, or 'region in eu,uk'; can be repeated")
	for _, name := range []string{"filter", "search", "find"} {
		addAdvice(f, name, "", "search with --key KEY, --contains TEXT, --grep PATTERN or --where FIELD=VALUE")
	}
}

func (s *searchFlags) filter(f *pflag.FlagSet) (filter records.Filter, err error) {
	filter.Contains = s.contains
	if f.Changed("key") {
		filter.Key = &s.key
	}
	if f.Changed("grep") {
		if filter.Pattern, err = records.ParsePattern(s.pattern); err != nil {
			return filter, fmt.Errorf("--grep: %w (--contains searches for literal text)", err)
		}
	}
	for _, text := range s.where {
		condition, err := records.ParseCondition(text)
		if err != nil {
			return filter, fmt.Errorf("--where %w", err)
		}
		filter.Where = append(filter.Where, condition)
	}
	return filter, nil
}
