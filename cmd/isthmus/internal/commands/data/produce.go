package data

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/records"
	"github.com/isthmusdata/isthmus/internal/bench"
)

func newProduce() *cobra.Command {
	p := records.Produce{Brokers: brokers.Default()}
	var file, value, key, keyField, partition, delimiter, separator string
	var headers []string
	cmd := &cobra.Command{
		Use:   "produce TOPIC",
		Short: "Write lines to a topic of any Kafka-compatible cluster",
		Long: `produce reads standard input, or --file, and writes each line as a record. It exits with 1 if a record could not be written,
and names its line.

A --file whose name ends in .json gives a record for each JSON value, or for each element of its array. A file that ends in .csv is
refused. With --format text, both are read as lines.

--format sets the format of a line:
  text       the value of a record. With --key-separator, its key, the separator and its value
  json       an object such as {"key": "k", "value": "v", "headers": [{"key": "h", "value": "w"}]}, as isthmus consume -o json
             prints it. A null value deletes its key in a compacted topic
  TEMPLATE   a layout with %k key, %v value, %h{%k=%v } headers, %p partition, %d timestamp in milliseconds, such as '%k %v\n'

--key-field takes the key from a field of each value, which must be JSON. With it, --format json also takes objects that are
themselves the values, on one line or on several.

--schema encodes each value, which must be JSON, with a version of the topic's schema. --format json then takes such objects too.`,
		Example: `  isthmus produce events --brokers 127.0.0.1:9092 --file events.txt
  isthmus produce players --key-separator : --header source=import
  isthmus produce orders --key-field customer.id --file orders.json
  isthmus produce orders --schema latest --file orders.jsonl
  isthmus produce copy --format json`,
		Args: cobra.ExactArgs(1),
	}
	f := cmd.Flags()
	addBrokersFlags(f, &p.Brokers)
	f.StringVar(&file, "file", "", "file to read; default: standard input")
	f.StringVarP(&p.Input.Format, "format", "f", "text", "input format: text, json or a template")
	f.StringVarP(&separator, "key-separator", "K", "", "text between the key and the value of each line, such as : or \\t")
	f.StringVarP(&delimiter, "delimiter", "D", "", "record terminator for the text format, such as \\0; all other bytes are preserved; default: the end of a line")
	f.BoolVarP(&p.Input.Tombstones, "tombstone", "Z", false, "write empty values as null, which deletes their keys in compacted topics")
	f.StringVarP(&key, "key", "k", "", "key for records that have none")
	f.StringVar(&keyField, "key-field", "", "field of each JSON value that becomes its key, such as id or customer.id")
	f.StringArrayVarP(&headers, "header", "H", nil, "NAME=VALUE, a header to add to every record; can be repeated")
	f.StringVarP(&partition, "partition", "p", "", "partition of all records, or auto to ignore those in the input; default: the record's own, or else chosen by its key")
	f.StringVarP(&p.Compression, "compression", "z", "snappy", strings.Join(bench.Codecs, ", "))
	f.BoolVar(&p.Create, "create", false, "create the topic if it does not exist and the cluster creates topics on first use")
	cli.AddOnlyTyped(f, func(f *pflag.FlagSet) {
		f.StringVar(&value, "value", "", "text to read in place of standard input, which a container may lack")
		f.Var((*versionFlag)(&p.Input.Schema), "schema", "encode JSON values with this version of the topic's schema: latest, or a number")
		f.Var((*versionFlag)(&p.Input.KeySchema), "key-schema", "the same for keys")
	})
	out := cli.AddOutputFlag(cmd)
	f.Lookup("output").Usage = "json prints where each record was written"
	addAlias(f, "create", "allow-auto-topic-creation", "")
	addAdvice(f, "topic", "t", "name the topic without a flag: isthmus produce TOPIC")
	for _, name := range []string{"property", "reader-property"} {
		addAdvice(f, name, "", "instead of parse.key and key.separator, use --key-separator")
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		check := func(cmd *cobra.Command) error {
			var faults [4]error
			p.Topic, p.Input.File, p.Input.FormatGiven = args[0], file, f.Changed("format")
			p.Input.KeySeparator, faults[0] = unescaped("key-separator", separator)
			p.Input.Delimiter, faults[1] = unescaped("delimiter", delimiter)
			p.Headers, faults[2] = parseHeaders(headers)
			faults[3] = setPartition(&p, partition)
			if f.Changed("value") && (value == "" || file != "") {
				return errors.New("--value needs a text, and replaces --file")
			}
			if f.Changed("key") {
				p.Key = &key
			}
			if f.Changed("key-field") {
				field, err := records.ParseField(keyField)
				if err != nil {
					return fmt.Errorf("--key-field %w", err)
				}
				p.Input.KeyField = &field
			}
			if !slices.Contains(bench.Codecs, p.Compression) {
				return fmt.Errorf("--compression %s: use %s", p.Compression, strings.Join(bench.Codecs, ", "))
			}
			return errors.Join(append(faults[:], p.Input.Validate(), p.Brokers.Validate())...)
		}
		return cli.Configured(func(cmd *cobra.Command) error {
			defer cli.ShowProgress(cmd, "connecting")()
			if err := cli.CheckBrokers(cmd, p.Brokers); err != nil {
				return err
			}
			in := cmd.InOrStdin()
			if value != "" {
				in = strings.NewReader(value)
			} else if file != "" && file != "-" {
				opened, err := openInput(file)
				if err != nil {
					return err
				}
				defer opened.Close()
				in = opened
			}
			if cli.IsTerminal(in) {
				p.Interactive = true
				fmt.Fprintln(cmd.ErrOrStderr(), "type a record and press Enter; Ctrl-D finishes")
			}
			if out.JSON() {
				p.Places = cmd.OutOrStdout()
			}
			p.Notes = cmd.ErrOrStderr()
			return p.Run(cmd.Context(), in)
		}, check)(cmd, nil)
	}
	return cmd
}

// openInput opens a file of any kind. A pipe is opened by the first read, because opening it blocks until there is a writer.
func openInput(path string) (io.ReadCloser, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, err
	case info.IsDir():
		return nil, fmt.Errorf("%s is a folder: name a file", path)
	case info.Mode()&os.ModeNamedPipe != 0:
		return &pipe{path: path}, nil
	}
	return os.Open(path)
}

type pipe struct {
	path string
	file *os.File
}

// Read implements io.Reader.
func (p *pipe) Read(b []byte) (n int, err error) {
	if p.file == nil {
		if p.file, err = os.Open(p.path); err != nil {
			return 0, err
		}
	}
	return p.file.Read(b)
}

// Close does nothing: another goroutine may be reading, and the process ends soon.
func (p *pipe) Close() error { return nil }

// unescaped reads a flag with escapes such as \t.
func unescaped(flag, text string) (string, error) {
	plain, err := records.Unescape(text)
	if err != nil {
		err = fmt.Errorf("--%s %q: %w", flag, text, err)
	}
	return plain, err
}

// parseHeaders reads NAME=VALUE, or NAME:VALUE as in rpk.
func parseHeaders(pairs []string) (all []kgo.RecordHeader, err error) {
	for _, pair := range pairs {
		at := strings.IndexAny(pair, "=:")
		if at < 1 {
			return nil, fmt.Errorf("--header %q is not NAME=VALUE", pair)
		}
		all = append(all, kgo.RecordHeader{Key: pair[:at], Value: []byte(pair[at+1:])})
	}
	return all, nil
}

func setPartition(p *records.Produce, text string) error {
	p.Partition = records.AnyPartition
	switch text {
	case "":
		return nil
	case "auto", "-1":
		p.Repartition = true
		return nil
	}
	n, err := strconv.ParseInt(text, 10, 32)
	if err != nil || n < 0 {
		return fmt.Errorf("--partition %q: use the number of a partition, or auto", text)
	}
	p.Partition = int32(n)
	return nil
}
