package audittext

import (
	"strconv"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// Columns names the result of Cells.
func Columns() []string {
	return strings.Fields("number time kind identity binding group agent grant share topic bytes records detail")
}

// Cells returns the stored fields of an event as a row of CSV.
func Cells(e client.AuditEvent) []string {
	return []string{
		strconv.FormatUint(e.Number, 10), e.Time.Format(time.RFC3339), Cell(e.Kind), Cell(e.Identity), Cell(e.Binding), Cell(e.Group), Cell(e.Agent),
		Cell(e.Grant), Cell(e.Share), Cell(e.Topic), strconv.FormatInt(e.Bytes, 10), strconv.FormatInt(e.Records, 10), Cell(e.Detail),
	}
}

// Cell puts an apostrophe before a text that looks like a formula. Other accounts choose some texts, and a spreadsheet would run them.
// In many countries, a spreadsheet also begins a cell after a semicolon.
func Cell(text string) string {
	parts := strings.Split(printable.Line(text), ";")
	for i, part := range parts {
		if strings.IndexAny(strings.TrimLeft(strings.TrimSpace(part), `" `), "=+-@") == 0 {
			parts[i] = "'" + part
		}
	}
	return strings.Join(parts, ";")
}
