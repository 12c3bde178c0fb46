package overview

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// The size of the output of Screen without its findings. Two lines are left free, for an error and for the prompt.
const (
	ScreenWidth  = 80
	ScreenHeight = 22
)

// Screen returns all findings, and as much of the rest of a report as fits a terminal.
func (r *Report) Screen() string {
	lines := append([]string{r.headline(), ""}, r.summary()...)
	tables := []*table{r.groupTable(), r.shareTable(), r.late().consumerTable()}
	tables = slices.DeleteFunc(tables, func(t *table) bool { return len(t.rows) == 0 })
	var wants, least []int
	for _, t := range tables {
		wants, least = append(wants, 1+len(t.rows)), append(least, 3)
	}
	for i, height := range allot(ScreenHeight-len(lines)-len(tables), wants, least) {
		lines = append(append(lines, ""), tables[i].lines(ScreenWidth, height)...)
	}
	return strings.Join(slices.Insert(lines, 1, r.findingLines()...), "\n") + "\n"
}

// Sum returns the number of findings of each severity, as text.
func (r *Report) Sum() string {
	found := map[Severity]int64{}
	for _, f := range r.Findings {
		found[f.Severity]++
	}
	return sum(found[Problem], found[Warning])
}

func sum(problems, warnings int64) string {
	var parts []string
	if problems > 0 {
		parts = append(parts, words.CountOf(problems, string(Problem)))
	}
	if warnings > 0 {
		parts = append(parts, words.CountOf(warnings, string(Warning)))
	}
	return cmp.Or(strings.Join(parts, ", "), "all right")
}

func (r *Report) headline() string {
	return fit("cluster "+printable.Line(r.Cluster), ScreenWidth-30) + ": " + r.Sum()
}

// findingLines returns the findings, the worst first. Each includes a remedy.
func (r *Report) findingLines() (lines []string) {
	const margin = "         "
	for _, f := range r.Findings {
		lines = append(lines, fill(strings.ToUpper(string(f.Severity))+"  ", margin, play.Advice(printable.Line(f.Text)), ScreenWidth)...)
		for _, s := range f.Step.All() { // the terminal wraps a long line, and people can still paste it
			lead := s.Lead()
			lines = append(lines, margin+strings.ToLower(lead[:1])+lead[1:]+": "+play.Advice(printable.Line(s.Command)))
		}
	}
	return lines
}

func (r *Report) summary() []string {
	control := "no node leads"
	if r.Leader != "" {
		control = "node " + r.Leader + " leads"
	}
	if len(r.Nodes) > 1 {
		answer := int64(0)
		for _, n := range r.Nodes {
			if n.Answers {
				answer++
			}
		}
		control += fmt.Sprintf(", %s of %s answer", humanize.Comma(answer), words.CountOf(int64(len(r.Nodes)), "node"))
	}
	if r.Version != "" {
		control += ", version " + r.Version
	}
	records := fmt.Sprintf("%s with %s, %s", words.CountOf(r.Topics, "topic"), words.CountOf(r.Partitions, "partition"), Size(r.StoredBytes))
	if r.StoredObjects > 0 || r.StoredBytes == 0 { // a member sees the bytes of topics, but not the objects of their shares
		records += " in " + words.CountOf(r.StoredObjects, "object")
	}
	readers := words.CountOf(r.ConsumerTotal, "consumer group")
	if r.ConsumerTotal > 0 && len(r.late().ConsumerGroups) == 0 {
		readers += ", none is behind"
	}
	labelled := [][2]string{{"control", control}, {"records", records}, {"traffic", r.traffic()}, {"readers", readers}}
	if len(r.TableList) > 0 {
		labelled = append(labelled, [2]string{"tables", r.tableSummary()})
	}
	if len(r.Mirrors) > 0 {
		labelled = append(labelled, [2]string{"mirrors", mirrortext.Summary(r.Mirrors)})
	}
	var lines []string
	for _, l := range labelled {
		lines = append(lines, fmt.Sprintf("%-9s", l[0])+cut(printable.Line(l[1]), ScreenWidth-9))
	}
	for _, x := range r.PairRemarks() {
		lines = append(lines, fill("standby  ", "         ", printable.Line(x.Text), ScreenWidth)...)
	}
	for _, s := range r.Standbys {
		lines = append(lines, fill("standby  ", "         ", printable.Line(s.String()), ScreenWidth)...)
	}
	return lines
}

func (r *Report) traffic() string {
	if r.Throughput == nil {
		return "not known yet"
	}
	return fmt.Sprintf("%s/s in, %s/s out", Size(r.Throughput.BytesIn), Size(r.Throughput.BytesOut))
}

// groupTable lists the groups of agents: those whose agents have stopped first, then those with faults, then the busiest.
func (r *Report) groupTable() *table {
	groups := slices.Clone(r.Groups)
	busy := func(g Group) int64 { return g.Throughput.BytesIn + g.Throughput.BytesOut }
	needed := map[string]bool{}
	for _, name := range r.empty {
		needed[name] = true
	}
	rank := func(g Group) int {
		if g.Unstarted || (g.Agents == 0 && !needed[g.Name]) {
			return 2
		}
		return min(g.Agents, 1)
	}
	slices.SortStableFunc(groups, func(a, b Group) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.Faulty, a.Faulty), cmp.Compare(busy(b), busy(a)))
	})
	t := &table{headings: []string{"GROUP", "AGENTS", "ROLES ", "VERSION ", "IN/S", "OUT/S"}}
	for _, g := range groups {
		t.add(g.Name, humanize.Comma(int64(g.Agents)), strings.Join(g.Roles, ","), versionsOf(g), Size(g.Throughput.BytesIn), Size(g.Throughput.BytesOut))
	}
	return t
}

func versionsOf(g Group) string {
	if len(g.Versions) > 1 {
		return fmt.Sprintf("%d versions", len(g.Versions))
	}
	for v := range maps.Keys(g.Versions) {
		return v
	}
	return ""
}

// shareTable lists the shares: those that don't work first, then the largest.
func (r *Report) shareTable() *table {
	shares := slices.Clone(r.Shares)
	slices.SortStableFunc(shares, func(a, b Share) int {
		return cmp.Or(cmp.Compare(b.Faulty, a.Faulty), cmp.Compare(b.Failed+b.Throttled, a.Failed+a.Throttled), cmp.Compare(b.StoredBytes, a.StoredBytes))
	})
	t := &table{headings: []string{"SHARE", "BUCKET ", "STATE ", "STORED"}}
	for _, s := range shares {
		failed, failing := s.percent(s.Failed)
		throttled, slow := s.percent(s.Throttled)
		state := "works"
		switch {
		case s.Faulty > 0:
			state = words.CountOf(int64(s.Faulty), "agent") + " cut off"
		case failing:
			state = fmt.Sprintf("%d%% fails", failed)
		case slow:
			state = fmt.Sprintf("%d%% throttled", throttled)
		case s.Requests == 0:
			state = "no known fault" // agents report their requests within a minute
		}
		t.add(s.Name, s.Bucket, state, Size(s.StoredBytes))
	}
	return t
}

// late returns a copy of the report with only those consumer groups that have something to read, or may have.
func (r *Report) late() *Report {
	late := *r
	late.ConsumerGroups = slices.DeleteFunc(slices.Clone(r.ConsumerGroups), func(g ConsumerGroup) bool { return g.Lag == 0 && !g.LagUnknown })
	if int64(len(r.ConsumerGroups)) == r.ConsumerTotal {
		late.ConsumerTotal = int64(len(late.ConsumerGroups))
	}
	return &late
}

// consumerTable lists the consumer groups, furthest behind first.
func (r *Report) consumerTable() *table {
	t := &table{headings: []string{"CONSUMER GROUP", "MEMBERS ", "LAG", "BEHIND", "MOST OF TOPIC "}, total: int(r.ConsumerTotal)}
	for _, g := range r.ConsumerGroups {
		members := "yes"
		if !g.Members {
			members = "none"
		}
		lag, behind := humanize.Comma(g.Lag), Duration(g.behind())
		if g.LagUnknown && g.Lag == 0 {
			lag, behind = "unknown", "unknown"
		}
		t.add(g.Name, members, lag, behind, g.Topic)
	}
	return t
}
