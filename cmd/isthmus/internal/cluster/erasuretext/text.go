package erasuretext

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
)

// Command returns the command that prints the receipt.
func (r Receipt) Command() string { return fmt.Sprintf("isthmus erase describe %d", r.Number) }

// TopicNames lists the first few topics.
func (r Receipt) TopicNames() string {
	names := make([]string, len(r.Topics))
	for i, t := range r.Topics {
		names[i] = t.Name
	}
	return words.Some(names)
}

// Condition says how the records were chosen, such as "customer.id, 3 values".
func (r Receipt) Condition() string {
	if len(r.Fields) == 0 {
		return "offsets"
	}
	return strings.Join(r.Fields, " or ") + ", " + words.CountOf(int64(r.Values), "value")
}

// Meaning says what the state means for this erasure.
func (r Receipt) Meaning() string {
	switch {
	case r.State == Done && r.Records == 0:
		return "no record matched, and the bytes that retention and compaction had left are deleted from the bucket"
	case r.State == Done:
		return "the bytes of the records are deleted from the bucket"
	case r.State == Incomplete && r.Unjudged > 0:
		return words.CountOf(r.Unjudged, "offset") + " could not be judged, and may hold such records"
	case r.State == Incomplete && r.Ended.IsZero():
		return "the bucket that a failover has left may have such records, until isthmus recover has appended or discarded its late records"
	case r.State == Incomplete:
		return "some records could not be judged or removed"
	case r.State == Running && r.Unjudged > 0:
		return "it will end as incomplete, because " + words.CountOf(r.Unjudged, "offset") + " could not be judged"
	case r.State == Running:
		return "the bucket may still have the records"
	}
	return "the control plane is newer than this program"
}

// WaitsFor names the first thing that an erasure waits for, if any.
func (r Receipt) WaitsFor() string {
	for _, c := range r.Copies {
		if c.WaitsFor != "" {
			return c.WaitsFor + " (" + c.Title() + ")"
		}
	}
	return ""
}

// Facts returns the first lines of a receipt, each with a label and a text.
func (r Receipt) Facts() [][]any {
	started := words.Minute(r.Created)
	if r.Identity != "" {
		started += " by " + r.Identity
	}
	rows := [][]any{{"erasure", r.Number}, {"state", r.State + ": " + r.Meaning()}}
	if r.Overdue != "" {
		rows = append(rows, []any{"overdue", r.Overdue})
	}
	rows = append(rows, []any{"topics", r.TopicNames()}, []any{"chosen by", r.Condition()}, []any{"records", humanize.Comma(r.Records)}, []any{"started", started})
	if !r.Ended.IsZero() {
		rows = append(rows, []any{"ended", words.Minute(r.Ended)})
	}
	return rows
}

// CopyHeading names the cells of Copy.Row, with tabs between them.
const CopyHeading = "COPY\tSEARCHED\tERASED\tGONE FOR READERS\tBYTES DELETED"

// Row returns the cells of a copy.
func (c Copy) Row() []any {
	noun := "record"
	if c.Kind == KindTable {
		noun = "row"
	}
	searched := "same offsets"
	if c.Searched != nil {
		searched = words.CountOf(*c.Searched, noun)
	} else if c.Kind == KindTopic || c.Kind == KindDeleted {
		searched = "-"
	}
	erased, removed := humanize.Comma(c.Records), minuteOrNotYet(c.Removed)
	if c.OnlyTombstones {
		removed = "all but tombstones"
	}
	if c.Kind == KindDeleted {
		erased = "all"
	}
	return []any{c.Title(), searched, erased, removed, minuteOrNotYet(c.Deleted)}
}

// Title names a copy, such as "mirror orders-for-acme". A search doesn't tell the names of the mirrors in shares that the caller doesn't see.
func (c Copy) Title() string {
	return c.Kind + " " + cmp.Or(c.Name, "in another share")
}

func minuteOrNotYet(at time.Time) string {
	if at.IsZero() {
		return "not yet"
	}
	return words.Minute(at)
}

// Section is a part of a receipt that follows the copies.
type Section struct {
	Title    string
	Lines    []string
	Commands bool // the lines are for a shell
}

func (c Copy) whyUnjudged() string {
	if c.Kind == KindTopic {
		return "records that are damaged, can't be decoded, or have an object or binary data in the field"
	}
	return "records that its source no longer has, and that can't be read or have lost the field to a filter. Deleting this copy removes them too"
}

// maxLines bounds a section. JSON has everything.
const maxLines = 20

// Sections returns what the erasure waits for, and what it doesn't erase.
func (r Receipt) Sections() (all []Section) {
	var waits, unjudged, left, abandoned []string
	for _, c := range r.Copies {
		if c.WaitsFor != "" {
			waits = append(waits, c.Title()+": "+c.WaitsFor)
		}
		if c.Unjudged > 0 && r.Unjudged > 0 {
			unjudged = append(unjudged, c.Title()+": "+c.whyUnjudged())
		}
		if c.Abandoned {
			abandoned = append(abandoned, c.Title()+" in share "+c.Share)
		}
		for _, l := range c.Left {
			left = append(left, fmt.Sprintf("%s, partition %d: offsets %s", c.Title(), l.Partition, join(l.Offsets)))
		}
	}
	for _, s := range []Section{
		{Title: "It waits for", Lines: waits},
		{Title: "Not judged", Lines: unjudged},
		{Title: "Damaged, so that the records could not be removed one by one", Lines: left},
		{Title: "Not erased, because the share was removed first. Delete its objects in the bucket", Lines: abandoned},
		{Title: "These commands erase what is left from all copies, whoever it belongs to. Each shows its records first, and has a receipt of its own", Lines: r.Steps, Commands: true},
		{Title: "The cluster can't erase", Lines: r.Beyond},
	} {
		if more := len(s.Lines) - maxLines; more > 0 {
			s.Lines = append(s.Lines[:maxLines:maxLines], fmt.Sprintf("# and %d more: %s --output json", more, r.Command()))
		}
		if len(s.Lines) > 0 {
			all = append(all, s)
		}
	}
	return all
}

// ListHeading names the cells of Receipt.Row, with tabs between them.
const ListHeading = "ERASURE\tSTATE\tSTARTED\tBY\tTOPICS\tCHOSEN BY\tRECORDS"

// Row returns the cells of an erasure in a list.
func (r Receipt) Row() []any {
	state := r.State
	if r.Overdue != "" {
		state += ", overdue"
	}
	return []any{r.Number, state, words.Minute(r.Created), words.OrDash(r.Identity), r.TopicNames(), r.Condition(), humanize.Comma(r.Records)}
}
