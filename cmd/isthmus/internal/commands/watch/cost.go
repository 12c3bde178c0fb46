package watch

import (
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/internal/cost"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

func newCost() *cobra.Command {
	c := costCommand{w: cost.DefaultWorkload(), segment: 4 * units.MiB}
	c.retention, c.since = days(c.w.Retention), days(time.Hour)
	cmd := &cobra.Command{
		Use: "cost", Short: "Estimate what a workload costs, or show what a cluster has cost",
		Long: `cost estimates the monthly cost of a workload, item by item, on isthmus, on Apache Kafka in three zones (with and without reads from
the nearest replica, and with tiered storage), and on WarpStream. It also estimates the extra cost of each way to let another account read.

With --since or --control it instead shows what a cluster's bucket requests have cost over the period of --since, for each group and share,
next to the estimate for the same workload. Each share uses the prices of its bucket's cloud and region. What guests read is priced as traffic
to the internet. Each partner gets one total, with its mirrors, and --csv prints only these totals.

With --cloud, or a region of Google Cloud, Azure or Cloudflare R2, it estimates the costs of the bucket and of traffic there. Machine prices
are available only for AWS.

The prices are public list prices as of the date that cost prints. isthmus cost prices prints them as a file, and --prices uses your own file.
docs/reference/cost-formulas.md has all formulas.`,
		Example: `  isthmus cost --write 100 --fanout 3 --retention 7d --zones 3 --region us-east-1
  isthmus cost --write 50 --read 200 --compression 4 --flush-interval 250ms --segment-size 8MiB --prices mine.yaml
  isthmus cost --cloud gcp --region europe-west1
  isthmus cost --control 127.0.0.1:7400 --since 30d
  isthmus cost --since 30d --csv`,
	}
	c.addFlags(cmd.Flags())
	cli.AsOperator(cmd, c.measure)
	measure := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		c.given = cmd.Flags().Changed
		if cli.ConsoleClient(cmd.Context()) != nil {
			return measure(cmd, args)
		}
		typed := c.given("control") // before a playground sets it
		return cli.Configured(func(cmd *cobra.Command) error {
			// With a context or a playground in use, cost still estimates what a workload would cost.
			inUse := cmd.Flags().Lookup("control").Annotations[cli.FromContext] != nil && !c.given(cli.ContextFlag)
			played := play.Current() != nil && !typed
			if c.given("since") || c.csv || (c.given("control") && !inUse && !played) {
				return measure(cmd, args)
			}
			return c.estimate(cmd, cmd.Flags().Lookup("output").Value.String() == "json")
		})(cmd, args)
	}
	cmd.AddCommand(newCostPrices())
	return cmd
}

func newCostPrices() *cobra.Command {
	cmd := &cobra.Command{
		Use: "prices", Short: "Print the prices and figures that cost uses",
		Long:    "prices prints the built-in file. To use other prices, change a copy and pass it with --prices. The copy must have exactly the same keys.",
		Example: "  isthmus cost prices",
	}
	cli.Locally(cmd, func(o *cli.Operator, _ []string) error {
		if !o.JSON {
			_, err := o.Out.Write(cost.PricesFile())
			return err
		}
		var prices map[string]any
		if err := yaml.Unmarshal(cost.PricesFile(), &prices); err != nil {
			return err
		}
		return o.Print(prices, "", nil)
	})
	cmd.Flags().Lookup("output").Usage = "output format: table, which is YAML, or json"
	return cmd
}

// costCommand holds the options of isthmus cost.
type costCommand struct {
	w                cost.Workload
	fanout           float64
	retention, since days
	freshness        time.Duration
	segment          units.Bytes
	prices           string
	cloud, region    string
	csv              bool

	given func(flag string) bool
}

func (c *costCommand) addFlags(f *pflag.FlagSet) {
	f.Float64Var(&c.w.Write, "write", c.w.Write, "what producers write, in MiB per second before compression")
	f.Float64Var(&c.w.Read, "read", c.w.Read, "what all consumers together read, in MiB per second; default: --write times --fanout")
	f.Float64Var(&c.fanout, "fanout", 3, "how many times consumers read each byte")
	f.Var(&c.retention, "retention", "how long records are kept, such as 36h or 7d")
	f.Var(optionalDays{&c.w.SoftDelete}, "soft-delete", "how long the bucket keeps deleted objects or old versions; default: 7d at Google, otherwise 0")
	f.IntVar(&c.w.Zones, "zones", c.w.Zones, "availability zones")
	f.StringVar(&c.cloud, "cloud", "", "aws, gcp, azure or r2; default: that of --region")
	f.StringVar(&c.region, "region", c.w.Region, "region, which the prices must include")
	f.Float64Var(&c.w.Compression, "compression", c.w.Compression, "compression ratio of clients; 1 is none")
	units.DurationVar(f, &c.w.Flush, "flush-interval", c.w.Flush, "--flush-interval of the agents")
	f.Var(&c.segment, "segment-size", "--flush-bytes of the agents")
	f.IntVar(&c.w.Partitions, "partitions", c.w.Partitions, "partitions that producers write to")
	f.IntVar(&c.w.Shares, "shares", c.w.Shares, "shares that these partitions belong to")
	f.IntVar(&c.w.ReadGroups, "read-groups", c.w.ReadGroups, "groups of agents that fetch, each in its own VPC or account")
	f.BoolVar(&c.w.ZoneAware, "zone-aware", c.w.ZoneAware, "clients use agents in their own zone (zone= in client.id)")
	cli.AddOnlyTyped(f, func(f *pflag.FlagSet) { // ISTHMUS_DISKLESS and ISTHMUS_LOG_TABLE are meant for a control node
		f.BoolVar(&c.w.Diskless, "diskless", false, "the control nodes run with --diskless")
		f.BoolVar(&c.w.LogTable, "log-table", false, "with --diskless: the control nodes run with --log-table")
		f.BoolVar(&c.w.Standby, "standby", false, "the cluster has a standby in a second region")
	})
	f.IntVar(&c.w.Tables, "tables", 0, "keep all records as tables too, in this number of topics")
	units.DurationVar(f, &c.freshness, "freshness", table.DefaultFreshness, "freshness of these tables")
	f.Var(&c.since, "since", "measure the cluster instead of estimating: how far to look back, up to 31d")
	cli.AddOnlyTyped(f, func(f *pflag.FlagSet) {
		f.BoolVar(&c.csv, "csv", false, "print the measured total of each partner as CSV, for a spreadsheet")
	})
	units.MarkPeriods(f, "retention", "soft-delete", "since")
	f.StringVar(&c.prices, "prices", "", "YAML file with prices and figures to use instead of the built-in ones")
}

// estimateFlags returns the given flags that only an estimate uses. A cluster reports these figures itself.
func (c *costCommand) estimateFlags() (flags []string) {
	for _, name := range []string{
		"write", "read", "fanout", "compression", "zones", "zone-aware", "partitions", "shares", "read-groups", "diskless", "log-table", "standby", "tables", "freshness",
	} {
		if c.given(name) {
			flags = append(flags, "--"+name)
		}
	}
	return flags
}

// days is a duration that prints whole days as days.
type days time.Duration

// String implements pflag.Value.
func (d *days) String() string {
	if day := 24 * time.Hour; time.Duration(*d) >= day && time.Duration(*d)%day == 0 {
		return strconv.FormatInt(int64(time.Duration(*d)/day), 10) + "d"
	}
	return time.Duration(*d).String()
}

// Type implements pflag.Value.
func (d *days) Type() string { return "duration" }

// Set implements pflag.Value.
func (d *days) Set(text string) error {
	span, err := units.ParseDuration(text)
	if err != nil {
		return err
	}
	if span < 0 {
		return fmt.Errorf("%q is negative", text)
	}
	*d = days(span)
	return nil
}

// optionalDays is a duration that stays nil unless it is given.
type optionalDays struct{ value **time.Duration }

// String implements pflag.Value.
func (o optionalDays) String() string {
	if *o.value == nil {
		return ""
	}
	return (*days)(*o.value).String()
}

// Type implements pflag.Value.
func (optionalDays) Type() string { return "duration" }

// Set implements pflag.Value.
func (o optionalDays) Set(text string) error {
	*o.value = new(time.Duration)
	return (*days)(*o.value).Set(text)
}

func (c *costCommand) readPrices() (*cost.Prices, error) {
	if c.prices == "" {
		return cost.DefaultPrices()
	}
	file, err := userfile.Read(c.prices, userfile.Config)
	if err != nil {
		return nil, fmt.Errorf("--prices: %w", err)
	}
	if file, err = userfile.YAML(file); err != nil {
		return nil, usage.Error{Err: fmt.Errorf("--prices %s: %w", c.prices, err)}
	}
	p, err := cost.ParsePrices(file)
	if err != nil {
		return nil, usage.Error{Err: fmt.Errorf("--prices %s: %w (isthmus cost prices prints a complete file)", c.prices, err)}
	}
	return p, nil
}

// place sets the cloud and region that the flags name.
func (c *costCommand) place(w *cost.Workload, p *cost.Prices) error {
	region := c.region
	if c.given("cloud") && !c.given("region") {
		region = ""
		if at, err := p.FindPlace(c.cloud, w.Region); err == nil {
			region = at.Region // the default region is in this cloud
		}
	}
	at, err := p.FindPlace(c.cloud, region)
	if err != nil {
		return usage.Error{Err: err}
	}
	w.Cloud, w.Region = at.Cloud, at.Region
	if at.Cloud == cost.AWS {
		w.Cloud = "" // as in earlier versions
	}
	return nil
}

// workload returns the workload that the flags describe. Without --read, the read rate follows from the fan-out.
func (c *costCommand) workload(warn io.Writer) cost.Workload {
	w := c.w
	w.Retention, w.SegmentMiB = time.Duration(c.retention), float64(c.segment)/float64(units.MiB)
	if w.Tables > 0 {
		w.Freshness = c.freshness
	}
	switch product := w.Write * c.fanout; {
	case !c.given("read"):
		w.Read = product
	case c.given("fanout") && product != w.Read:
		fmt.Fprintf(warn, "using --read %v and ignoring --fanout %v, which would give %v\n", w.Read, c.fanout, product)
	}
	return w
}

// estimate prints the cost of the workload that the flags describe.
func (c *costCommand) estimate(cmd *cobra.Command, asJSON bool) error {
	p, err := c.readPrices()
	if err != nil {
		return err
	}
	w := c.workload(cmd.ErrOrStderr())
	if err := c.place(&w, p); err != nil {
		return err
	}
	e, err := cost.Reckon(w, p)
	if err != nil {
		return usage.Error{Err: err}
	}
	o := &cli.Operator{Out: cmd.OutOrStdout(), JSON: asJSON}
	if o.JSON {
		return o.Print(e, "", nil)
	}
	return printEstimate(o, e)
}

func printEstimate(o *cli.Operator, e *cost.Estimate) error {
	w := &e.Workload
	fmt.Fprintf(o.Out, "%s MiB/s written, %s MiB/s read, kept %s, %d zones of %s, compressed %v:1. List prices of %s in %s, a month of 730 hours;\n"+
		"the bills have all clients and agents in this region. Formulas: docs/reference/cost-formulas.md.\n",
		amount(w.Write), amount(w.Read), new(days(w.Retention)), w.Zones, w.Region, w.Compression, e.Date, e.Currency)
	for i := range e.Bills {
		if err := printBill(o, &e.Bills[i]); err != nil {
			return err
		}
	}
	fmt.Fprintln(o.Out)
	if err := o.Print(nil, strings.ToUpper(strings.Join(append(append([]string{"a month"}, cost.Kinds()...), "total", "cents a GiB"), "\t")), summary(e.Bills)); err != nil {
		return err
	}
	fmt.Fprintln(o.Out, "\nRequests of isthmus:", cents(cost.RequestCents(&e.Bills[0], e.Written)), "cents a GiB written. All consumers elsewhere add:")
	fmt.Fprintln(o.Out)
	var rows [][]any
	for i := range e.Ways {
		b := &e.Ways[i]
		rows = append(rows, []any{b.System, dollars(b.Total), cents(b.Cents), strings.Join(b.Notes, "; ")})
	}
	return o.Print(nil, "ACCESS FROM ELSEWHERE\tADDS A MONTH\tCENTS A GIB\t", rows)
}

func printBill(o *cli.Operator, b *cost.Bill) error {
	fmt.Fprintf(o.Out, "\n%s: %s a month, %s cents for each GiB written\n\n", b.System, dollars(b.Total), cents(b.Cents))
	var rows [][]any
	for _, l := range b.Lines {
		rows = append(rows, []any{l.Kind, l.Name, amount(l.Quantity), l.Unit, amount(l.Price), dollars(l.Month)})
	}
	if err := o.Print(nil, "KIND\tLINE\tQUANTITY\tUNIT\tPRICE\tA MONTH", rows); err != nil {
		return err
	}
	for _, n := range b.Notes {
		fmt.Fprintln(o.Out, "note:", n)
	}
	return nil
}

func summary(bills []cost.Bill) (rows [][]any) {
	for i := range bills {
		row := []any{bills[i].System}
		for _, kind := range cost.Kinds() {
			row = append(row, dollars(bills[i].Of(kind)))
		}
		rows = append(rows, append(row, dollars(bills[i].Total), cents(bills[i].Cents)))
	}
	return rows
}

func dollars(v float64) string { return strconv.FormatFloat(v, 'f', 2, 64) }

func cents(v float64) string { return strconv.FormatFloat(v, 'f', 3, 64) }

// amount returns a number with four significant digits or more, and never with an exponent.
func amount(v float64) string {
	switch {
	case v >= 100 && v < 1<<62:
		return humanize.Comma(int64(math.Round(v)))
	case v > 0 && v < 100:
		text := strconv.FormatFloat(v, 'f', 3-int(math.Floor(math.Log10(v))), 64)
		return strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
	}
	return strconv.FormatFloat(v, 'f', 0, 64)
}
