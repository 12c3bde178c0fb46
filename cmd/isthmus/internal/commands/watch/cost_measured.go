package watch

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/cost"
	"github.com/isthmusdata/isthmus/internal/meter"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// longestSince is how long the control plane keeps measurements.
const longestSince = 31 * 24 * time.Hour

// measure prints what a cluster has cost. The workload flags describe the cluster's configuration. The cluster reports its own rates,
// zones, agents and partitions.
func (c *costCommand) measure(ctx context.Context, o *cli.Operator, _ []string) error {
	since := time.Duration(c.since)
	if since <= 0 || since > longestSince {
		return usage.Error{Err: fmt.Errorf("--since %v: from a minute to 31d", c.since.String())}
	}
	if c.csv && o.JSON {
		return usage.Error{Err: errors.New("--csv and --output json exclude each other")}
	}
	p, err := c.readPrices()
	if err != nil {
		return err
	}
	w := c.w
	w.Tables, w.Standby = 0, false        // the cluster has its own
	w.Diskless, w.LogTable = false, false // only the requests of agents are measured
	w.Retention, w.SegmentMiB = time.Duration(c.retention), float64(c.segment)/(1<<20)
	if err := c.place(&w, p); err != nil {
		return err
	}
	if err := w.Validate(); err != nil {
		return usage.Error{Err: err}
	}
	if unused := c.estimateFlags(); len(unused) > 0 {
		o.Note("measuring the cluster and ignoring %s. For an estimate, leave out --since, --control and --context, and unset their variables", strings.Join(unused, ", "))
	}
	m, err := o.Client.Meter(ctx, since)
	if err != nil {
		return err
	}
	cluster, err := reading.Of(ctx, o.Client, reading.Status, reading.Reach, reading.Invitations, reading.Accounts)
	if err == nil && len(cluster.Reach.Mirrors) > 0 { // the topics only tell whether mirrors have a share to themselves
		err = cluster.Need(ctx, reading.Topics)
	}
	if err != nil {
		return err
	}
	now, reads := cluster.Status, map[string]bool{}
	for _, r := range m.Rows {
		reads[r.Group] = reads[r.Group] || r.Counts[meter.FetchBytes] > 0
	}
	w.Zones, w.ReadZones, w.Agents = places(now.Agents, reads)
	w.Partitions = max(1, int(now.Partitions))
	var uses []cost.Use
	for _, r := range m.Rows {
		uses = append(uses, cost.Use(r))
	}
	kept, err := keptSizes(ctx, o, &m)
	if err != nil {
		return err
	}
	report, err := cost.Measure(m.From, m.Until, uses, kept, whereIs(cluster.AccessConfig, now.Agents, p), w, p)
	if err != nil {
		return usage.Error{Err: err}
	}
	report.Notes = append(wasteNotes(report.Spent, now.Agents), report.Notes...) // the console shows only the first notes
	partners.AddCosts(report, cluster.Partners(), cluster.Topics)
	if c.csv {
		return partners.WriteCosts(o.Out, report)
	}
	if o.JSON {
		return o.Print(report, "", nil)
	}
	return printMeasured(o, report)
}

// keptSizes returns what each share has in its bucket.
func keptSizes(ctx context.Context, o *cli.Operator, m *client.Meter) (kept []cost.Kept, err error) {
	for _, s := range m.Stored {
		kept = append(kept, cost.Kept{Share: s.Share, Bytes: s.Bytes, Objects: s.Objects, GarbageBytes: s.GarbageBytes, GarbageObjects: s.GarbageObjects})
	}
	tables, err := o.Client.Tables(ctx)
	for i := range tables {
		at := slices.IndexFunc(kept, func(k cost.Kept) bool { return k.Share == tables[i].Share })
		if at < 0 { // its tables keep rows longer than its topics
			at, kept = len(kept), append(kept, cost.Kept{Share: tables[i].Share})
		}
		kept[at].TableBytes += tables[i].Bytes
	}
	return kept, err
}

// whereIs returns where the buckets and the agents are. The region of a group comes from its zone names, if they contain one.
func whereIs(access client.AccessConfig, agents []client.Agent, p *cost.Prices) cost.Where {
	w := cost.Where{Buckets: map[string]cost.Bucket{}, Groups: map[string][]cost.Place{}}
	for _, s := range access.Shares {
		w.Buckets[s.Name] = cost.Bucket{URL: s.Bucket, Region: s.Region}
		if s.Standby.Bucket != "" {
			w.Paired = append(w.Paired, s.Name)
		}
	}
	for _, g := range access.Guests {
		w.Guests = append(w.Guests, g.Group)
	}
	zones := map[string][]string{}
	for _, g := range access.Groups {
		zones[g.Name] = append(zones[g.Name], g.Zones...)
	}
	described := maps.Clone(zones)
	for _, a := range agents {
		// Far agents run without a zone to read each byte once. Their group's zones still say where they are.
		if a.Zone != "" || len(described[a.Group]) == 0 {
			zones[a.Group] = append(zones[a.Group], a.Zone)
		}
	}
	for group, names := range zones {
		var places []cost.Place
		for _, zone := range names {
			at, ok := p.PlaceOfZone(zone)
			if !ok {
				places = nil
				break
			}
			if !slices.Contains(places, at) {
				places = append(places, at)
			}
		}
		w.Groups[group] = places
	}
	return w
}

// places returns the number of zones with agents, the number of zones from which each group reads, added up, and the number of agents that
// produce.
func places(agents []client.Agent, isReading map[string]bool) (zones, readZones, producing int) {
	seen, reads := map[string]bool{}, map[[2]string]bool{}
	for _, a := range agents {
		seen[a.Zone] = true
		if slices.Contains(a.Roles, "fetch") && isReading[a.Group] {
			reads[[2]string{a.Group, a.Zone}] = true
		}
		if slices.Contains(a.Roles, "produce") {
			producing++
		}
	}
	return max(1, min(len(seen), 6)), len(reads), producing
}

func printMeasured(o *cli.Operator, m *cost.Measured) error {
	printParagraph(o, "From %s to %s (%v), requests to buckets at list prices of %s for %s, in %s.",
		m.From.Format(time.RFC3339), m.Until.Format(time.RFC3339), m.Until.Sub(m.From).Round(time.Second), m.Date, m.Region, m.Currency)
	if len(m.Spent) == 0 {
		fmt.Fprintln(o.Out, "The cluster made no requests in this time.")
	} else if err := printSpent(o, m); err != nil {
		return err
	}
	if err := printBuckets(o, m); err != nil {
		return err
	}
	if len(m.Storage) > 0 {
		fmt.Fprintln(o.Out)
		var rows [][]any
		for _, s := range m.Storage {
			rows = append(rows, []any{s.Share, gib(s.GiB), humanize.Comma(s.Objects), gib(s.GarbageGiB), humanize.Comma(s.GarbageObjects), gib(s.TableGiB), money(m, s.AllMonth)})
		}
		if err := o.Print(nil, "STORED NOW\tSIZE\tOBJECTS\tGARBAGE\tITS OBJECTS\tTABLES\tA MONTH", rows); err != nil {
			return err
		}
	}
	if s := m.Standby; s != nil {
		fmt.Fprintln(o.Out)
		printParagraph(o, "The standby adds %s a month for copying at this rate (%s in this time), and %s for storage.",
			money(m, s.Month), gib(s.Copied), money(m, s.StorageMonth))
	}
	if err := printPartners(o, m); err != nil || len(m.Beside) == 0 {
		return err
	}
	agents := fmt.Sprintf("by %s, in %s", words.Plural(int64(m.Load.Agents), "produce agent"), words.Plural(int64(m.Load.Zones), "zone"))
	if m.Load.Agents == 0 {
		agents = "by agents that have stopped; the estimate assumes as many as necessary"
	}
	fmt.Fprintln(o.Out)
	printParagraph(o, "Average while the cluster was active: %s/s written, %s/s read, %s. Compared with the estimate:", gib(m.Load.Write/1024), gib(m.Load.Read/1024), agents)
	fmt.Fprintln(o.Out)
	var rows [][]any
	for _, b := range m.Beside {
		rows = append(rows, []any{b.Figure, amount(b.Measured), amount(b.Model)})
	}
	return o.Print(nil, "FIGURE\tMEASURED\tESTIMATE", rows)
}

// printBuckets prints which prices apply if they are not those of the first line, the traffic between regions and to guests, and what is missing.
func printBuckets(o *cli.Operator, m *cost.Measured) error {
	if slices.ContainsFunc(m.Buckets, func(b cost.Priced) bool { return b.Region != m.Region }) {
		fmt.Fprintln(o.Out)
		var rows [][]any
		for _, b := range m.Buckets {
			rows = append(rows, []any{b.Share, b.Cloud, words.OrDash(b.Region), words.OrDash(b.Date)})
		}
		if err := o.Print(nil, "SHARE\tCLOUD\tREGION\tPRICES OF", rows); err != nil {
			return err
		}
	}
	if m.All.Moved > 0 {
		fmt.Fprintln(o.Out)
		var rows [][]any
		for _, s := range m.Spent {
			if s.Moved > 0 {
				rows = append(rows, []any{s.Group, s.Share, gib(s.Moved), money(m, s.Egress)})
			}
		}
		if err := o.Print(nil, "BETWEEN REGIONS\tSHARE\tMOVED\tCOST", rows); err != nil {
			return err
		}
	}
	if err := printGuests(o, m); err != nil {
		return err
	}
	if len(m.Notes) > 0 {
		fmt.Fprintln(o.Out)
	}
	for _, n := range m.Notes {
		printParagraph(o, "note: %s", n)
	}
	return nil
}

// printSpent prints three tables, because one would be too wide for a terminal.
func printSpent(o *cli.Operator, m *cost.Measured) error {
	var costs, requests, others [][]any
	for i, s := range append(slices.Clone(m.Spent), m.All) {
		group, share := words.OrDash(s.Group), words.OrDash(s.Share)
		if i == len(m.Spent) {
			group, share = "all", ""
		}
		costs = append(costs, []any{group, share, gib(s.In), gib(s.Out), money(m, s.Cost), money(m, s.Month), amount(s.Cents)})
		requests = append(requests, []any{group, share, humanize.Comma(s.Kafka), humanize.Comma(s.Puts), humanize.Comma(s.Gets), humanize.Comma(s.Lists), humanize.Comma(s.Deletes)})
		if s.Hedged+s.Throttled+s.Failed > 0 {
			others = append(others, []any{group, share, humanize.Comma(s.Hedged), humanize.Comma(s.Throttled), humanize.Comma(s.Failed)})
		}
	}
	headings := []string{"GROUP\tSHARE\tWRITTEN\tREAD\tCOST\tA MONTH\tCENTS A GIB", "REQUESTS\tSHARE\tKAFKA\tPUT\tGET\tLIST\tDELETE", "OF THOSE\tSHARE\tHEDGED\tTHROTTLED\tFAILED"}
	for i, rows := range [][][]any{costs, requests, others} {
		if len(rows) == 0 {
			continue
		}
		fmt.Fprintln(o.Out)
		if err := o.Print(nil, headings[i], rows); err != nil {
			return err
		}
	}
	return nil
}

func printParagraph(o *cli.Operator, format string, args ...any) {
	fmt.Fprintln(o.Out, words.Fill(fmt.Sprintf(format, args...), 80))
}

func gib(n float64) string {
	bytes := n * (1 << 30)
	if bytes > 0 && bytes < 0.5 { // only a rate can be
		return "< 1 B"
	}
	return overview.Size(int64(math.Round(bytes)))
}

// money has no sign for another currency of --prices, which the first line names.
func money(m *cost.Measured, v float64) string {
	if m.Currency != "USD" {
		return words.Money("", v)
	}
	return words.Money("$", v)
}
