package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// skipFlags are the flags of segment skip.
type skipFlags struct {
	dryRun, yes, trust, readAll bool
	group                       string
}

func newSegmentSkip() *cobra.Command {
	var f skipFlags
	cmd := &cobra.Command{
		Use: "skip SHARE", Short: "Let consumers skip records whose objects are missing or damaged", Args: cobra.ExactArgs(1),
		Long: `Consumers stop at a record whose object is missing or damaged. skip finds these records and removes them from the index permanently.
Their offsets remain, and consumers continue after them. If the bucket keeps versions, restore the objects instead.

skip does not trust agents: it lists the share's bucket with your credentials, and reads what agents have reported as damaged. If it is
intact, isthmus status drops the report. To read records, skip gets their keys from the control plane, which the audit records. It
shows what it has found, and asks first.`,
		Example: "  isthmus segment skip orders --dry-run\n  isthmus segment skip orders\n  isthmus segment skip orders --group prod --read-all",
	}
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "only show what would be skipped")
	cmd.Flags().BoolVarP(&f.yes, "yes", "y", false, cli.YesToLoss)
	cmd.Flags().StringVar(&f.group, "group", "", "only objects that this group wrote; default: all")
	cmd.Flags().BoolVar(&f.readAll, "read-all", false, "read every record, to find damage that no agent has reported yet")
	cmd.Flags().BoolVar(&f.trust, "trust-workers", false, "don't check the bucket: skip what agents with the role jobs have found, even if they lie")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		if f.trust && f.readAll {
			return usage.Error{Err: errors.New("--read-all reads the bucket, and --trust-workers doesn't: leave one out")}
		}
		found, err := findUnreadable(ctx, o, args[0], &f)
		if err != nil {
			return err
		}
		report := describeSkip(args[0], found, &f)
		if f.dryRun {
			return printSkip(o, report)
		}
		if report.Records > 0 && !f.yes {
			if err := (&cli.Operator{Out: o.Err}).Print(nil, skipHeading, report.rows()); err != nil {
				return err
			}
			if report.Intact > 0 {
				fmt.Fprintln(o.Err, report.intactNote())
			}
			if err := o.NeedYes("skipping can't be undone"); err != nil {
				return err
			}
			if err := cli.Confirm(o.Life, cmd.InOrStdin(), o.Err, fmt.Sprintf("permanently skip %s%s", report.what(), cli.ClusterOf(cmd.Flags()))); err != nil {
				return err
			}
			report.shown = true
		}
		return skipRecords(o, found, report)
	})
}

// unreadable holds what segment skip found.
type unreadable struct {
	entries  []client.Entry     // with the fault that causes them to be skipped
	readable []segment.Location // although an agent reported them as unreadable
	intact   int64              // records of those entries that lie in the surviving part of a truncated object
	doubtful int                // unverified entries that only fetch agents reported
}

func findUnreadable(ctx context.Context, o *cli.Operator, share string, f *skipFlags) (found unreadable, err error) {
	c, err := reading.Of(ctx, o.Client, reading.AccessConfig, reading.Status)
	if err != nil {
		return found, err
	}
	s, err := shares.Find(ctx, o, c.AccessConfig, share)
	if err != nil {
		return found, err
	}
	ctx, cancel := context.WithTimeout(o.Life, cli.TransferTimeout)
	defer cancel()
	chosen := func(e *client.Entry) bool { return f.group == "" || e.Object.Group == f.group }
	reported, err := o.Client.Entries(ctx, s.Name, false, chosen)
	if err != nil {
		return found, err
	}
	if f.trust {
		all := len(reported)
		found.entries = slices.DeleteFunc(reported, func(e client.Entry) bool { return e.Fault == segment.NoFault })
		found.doubtful = all - len(found.entries)
		return found, nil
	}
	store, err := shares.OpenStore(ctx, s)
	if err == nil {
		v := verifier{client: o.Client, store: store, cluster: c.Status.Cluster, share: s.Name, chosen: chosen, readAll: f.readAll}
		found, err = v.verify(ctx, reported)
		err = errors.Join(err, store.Close())
	}
	if errors.Is(err, segment.ErrNoKey) || errors.Is(err, client.ErrDenied) { // other credentials for the bucket would not help
		return found, fmt.Errorf("nothing was changed: %w", err)
	}
	if err != nil {
		return found, fmt.Errorf("nothing was changed: %w (skip needs credentials that can list and read the bucket; without them, see --trust-workers)", err)
	}
	return found, nil
}

// skipReport is the output of segment skip.
type skipReport struct {
	Share    string       `json:"share"`
	DryRun   bool         `json:"dry_run"`
	Verified bool         `json:"verified"` // in the bucket
	Records  int64        `json:"records"`
	Objects  int          `json:"objects"`
	Topics   []skippedRow `json:"topics"`
	Intact   int64        `json:"intact"`   // records that lie in the surviving part of a truncated object
	Readable int          `json:"readable"` // index entries that agents reported but that can be read
	Doubtful int          `json:"doubtful"` // index entries that are kept, because only fetch agents reported them

	shown bool // the user has seen the table
}

// skippedRow counts the records of a topic that one group wrote and that have the same fault.
type skippedRow struct {
	Topic     string `json:"topic"`
	Deleted   bool   `json:"deleted,omitempty"` // the topic is deleted, and can be restored
	Records   int64  `json:"records"`
	Objects   int    `json:"objects"`
	Fault     string `json:"fault"`
	WrittenBy string `json:"written_by"`
	FoundBy   string `json:"found_by"`
}

const skipHeading = "TOPIC\tRECORDS\tOBJECTS\tFAULT\tWRITTEN BY\tFOUND BY"

func describeSkip(share string, found unreadable, f *skipFlags) *skipReport {
	r := &skipReport{Share: share, DryRun: f.dryRun, Verified: !f.trust, Topics: []skippedRow{}, Intact: found.intact, Readable: len(found.readable), Doubtful: found.doubtful}
	type sum struct {
		records int64
		objects map[segment.Object]bool
	}
	sums, objects := map[skippedRow]*sum{}, map[segment.Object]bool{}
	for i := range found.entries {
		e := &found.entries[i]
		row := skippedRow{Topic: e.Topic, Deleted: e.Deleted, Fault: e.Fault.String(), WrittenBy: e.Object.Group, FoundBy: "this command"}
		if f.trust {
			if row.FoundBy = "a compaction"; e.Finder != "" {
				row.FoundBy = "a worker of group " + e.Finder
			}
		}
		if sums[row] == nil {
			sums[row] = &sum{objects: map[segment.Object]bool{}}
		}
		sums[row].records += int64(e.Records)
		sums[row].objects[e.Object], objects[e.Object] = true, true
		r.Records += int64(e.Records)
	}
	for row, s := range sums {
		row.Records, row.Objects = s.records, len(s.objects)
		r.Topics = append(r.Topics, row)
	}
	slices.SortFunc(r.Topics, func(a, b skippedRow) int {
		return cmp.Or(strings.Compare(a.Topic, b.Topic), strings.Compare(a.WrittenBy, b.WrittenBy), strings.Compare(a.Fault, b.Fault),
			strings.Compare(a.FoundBy, b.FoundBy), cmp.Compare(a.Records, b.Records))
	})
	r.Objects = len(objects)
	return r
}

func (r *skipReport) rows() (rows [][]any) {
	for _, t := range r.Topics {
		if t.Deleted {
			t.Topic += " (deleted)"
		}
		rows = append(rows, []any{t.Topic, t.Records, t.Objects, t.Fault, t.WrittenBy, t.FoundBy})
	}
	return rows
}

// what names the records, such as "3 records of share orders".
func (r *skipReport) what() string {
	text := fmt.Sprintf("%d records of share %s", r.Records, r.Share)
	if r.Records == 1 {
		text = "1 record of share " + r.Share
	}
	if !r.Verified {
		text += ", on the word of its workers"
	}
	return text
}

func (r *skipReport) intactNote() string {
	return fmt.Sprintf("%d of them are before the end of an object that is too short. Agents can't read them there, but a compaction saves them", r.Intact)
}

// skipRecords skips the records that were found. The index may have changed since then, so the report uses the control plane's count.
func skipRecords(o *cli.Operator, found unreadable, r *skipReport) error {
	ctx, cancel := context.WithTimeout(o.Life, cli.TransferTimeout)
	defer cancel()
	if err := o.Client.ForgetFaults(ctx, r.Share, found.readable); err != nil {
		return err
	}
	locations := make([]segment.Location, len(found.entries))
	for i := range found.entries {
		locations[i] = found.entries[i].Location
	}
	skipped, err := o.Client.Skip(ctx, r.Share, locations, r.Verified)
	expected := r.Records
	r.Records = total(skipped)
	if err != nil {
		return fmt.Errorf("%w (at least %d of %d records are skipped: run the command again for the rest)", err, r.Records, expected)
	}
	if r.Records != expected {
		fmt.Fprintf(o.Err, "%d of the records in the table were removed from the index in some other way in the meantime: isthmus audit has the numbers by topic\n", expected-r.Records)
	}
	return printSkip(o, r)
}

func total(records map[topic.ID]int64) (sum int64) {
	for n := range maps.Values(records) {
		sum += n
	}
	return sum
}

func printSkip(o *cli.Operator, r *skipReport) error {
	if o.JSON {
		return o.Print(r, "", nil)
	}
	if len(r.Topics) > 0 && !r.shown {
		if err := o.Print(nil, skipHeading, r.rows()); err != nil {
			return err
		}
	}
	var lines [][]any
	switch {
	case len(r.Topics) == 0:
		lines = append(lines, []any{fmt.Sprintf("share %s has nothing to skip", r.Share)})
	case r.DryRun:
		lines = append(lines, []any{"would skip " + r.what()})
	default:
		lines = append(lines, []any{"skipped " + r.what()})
	}
	if r.Intact > 0 && r.DryRun {
		lines = append(lines, []any{r.intactNote()})
	}
	if r.Readable > 0 {
		lines = append(lines, []any{fmt.Sprintf("places that agents have reported, but that can be read: %d", r.Readable)})
	}
	if r.Doubtful > 0 {
		lines = append(lines, []any{fmt.Sprintf("places that only agents with the role fetch have reported: %d. To verify and skip them, leave out --trust-workers", r.Doubtful)})
	}
	return o.Print(nil, "", lines)
}
