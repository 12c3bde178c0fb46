package security

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"text/tabwriter"
	"time"
)

// Layer is who must deny an attempt.
type Layer string

const (
	S3      Layer = "S3"            // the bucket or STS, in Ceph
	Control Layer = "control plane" // with gRPC, or with Kafka through an agent
	Both    Layer = "both"          // the bucket and the control plane, each with its own request
	Agent   Layer = "agent"         // another agent of the same group
	Eval    Layer = "eval"          // the embedded S3 and STS
	Nobody  Layer = "allowed"       // a control, which must succeed
)

// Row is an attempt or a control, with its result.
type Row struct {
	Actor    string
	Attempt  string
	Layer    Layer
	Held     bool   // denied by its layer; for a control: successful
	Evidence string // the responses, shortened
}

func (r Row) outcome() string {
	switch {
	case r.Layer == Nobody && r.Held:
		return "works"
	case r.Layer == Nobody:
		return "BROKEN"
	case r.Held:
		return "denied"
	}
	return "NOT DENIED"
}

// Table is the table of attacks in one run. It is safe for concurrent use.
type Table struct {
	mu   sync.Mutex
	rows []Row
}

// Add adds a row.
func (t *Table) Add(r Row) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.rows = append(t.rows, r)
}

// Rows returns all rows in the order in which they were added.
func (t *Table) Rows() []Row {
	t.mu.Lock()
	defer t.mu.Unlock()
	return append([]Row(nil), t.rows...)
}

// Count returns the number of attempts, and how many of them were denied. It doesn't count controls.
func (t *Table) Count() (attempts, denied int) {
	for _, r := range t.Rows() {
		if r.Layer == Nobody {
			continue
		}
		attempts++
		if r.Held {
			denied++
		}
	}
	return attempts, denied
}

var heads = []string{"actor", "attempt", "layer", "outcome", "evidence"}

func (r Row) cells() []string {
	return []string{r.Actor, r.Attempt, string(r.Layer), r.outcome(), r.Evidence}
}

// Print writes the table for a terminal.
func (t *Table) Print(w io.Writer) error {
	columns := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(columns, strings.Join(heads, "\t"))
	for _, r := range t.Rows() {
		fmt.Fprintln(columns, strings.Join(r.cells(), "\t"))
	}
	return columns.Flush()
}

// Markdown writes the table for a page.
func (t *Table) Markdown(w io.Writer) error {
	var page strings.Builder
	fmt.Fprintf(&page, "| %s |\n|%s\n", strings.Join(heads, " | "), strings.Repeat(" --- |", len(heads)))
	for _, r := range t.Rows() {
		cells := r.cells()
		for i := range cells {
			cells[i] = strings.NewReplacer("|", `\|`, "\n", " ").Replace(cells[i])
		}
		fmt.Fprintf(&page, "| %s |\n", strings.Join(cells, " | "))
	}
	_, err := io.WriteString(w, page.String())
	return err
}

// Run has the figures for the last line of a run.
type Run struct {
	Table   *Table
	Packets int64 // between the VPCs, including dropped ones
	Revoked Revocation
}

// Revocation is how long after the command the bucket and the control plane first denied something that they had
// allowed an existing session before. Zero means that this was not tested.
type Revocation struct{ Bucket, Control time.Duration }

// String returns the last line.
func (r Run) String() string {
	attempts, denied := r.Table.Count()
	line := fmt.Sprintf("security: %d attempts, %d denied; %d packets between the VPCs", attempts, denied, r.Packets)
	if r.Revoked != (Revocation{}) {
		line += fmt.Sprintf("; revoked in %.2f s at the bucket, %.2f s at the control plane", r.Revoked.Bucket.Seconds(), r.Revoked.Control.Seconds())
	}
	return line
}
