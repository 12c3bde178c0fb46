package overview

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// gap separates the columns of a table.
const gap = 2

// table is a table that fits a width. Its first column, and others whose heading ends with a space, hold text: they are left-aligned,
// and are shortened if there is no room. The others hold numbers.
type table struct {
	headings []string
	rows     [][]string
	below    []string // a line below each row, indented if there is room; may be nil
	total    int      // number of rows in the whole cluster; 0 if these are all
}

func (t *table) add(cells ...string) {
	for i := range cells {
		cells[i] = printable.Line(cells[i])
	}
	t.rows = append(t.rows, cells)
}

func (t *table) text(column int) bool {
	return column == 0 || strings.HasSuffix(t.headings[column], " ")
}

// lines returns the heading and the rows that fit the height. If there are more, the heading shows the total.
func (t *table) lines(width, height int) []string {
	if height < 1 {
		return nil
	}
	room := height - 1
	if t.below != nil {
		room /= 2
	}
	rows, headings := t.rows[:min(room, len(t.rows))], slices.Clone(t.headings)
	if total := max(t.total, len(t.rows)); total > len(rows) {
		headings[0] += fmt.Sprintf(" (%d of %s)", len(rows), humanize.Comma(int64(total)))
	}
	widths := t.widths(headings, rows, width)
	all := []string{t.line(headings, widths)}
	for i, row := range rows {
		all = append(all, t.line(row, widths))
		if t.below != nil {
			all = append(all, strings.Repeat(" ", min(max(width-widthOf(t.below[i]), 0), 2))+t.below[i])
		}
	}
	return all
}

func (t *table) widths(headings []string, rows [][]string, width int) []int {
	widths := make([]int, len(headings))
	all := -gap
	for i, h := range headings {
		widths[i] = widthOf(strings.TrimSpace(h))
		for _, row := range rows {
			widths[i] = max(widths[i], widthOf(row[i]))
		}
		all += gap + widths[i]
	}
	for ; all > width; all-- { // shorten the longest text by a column
		longest := 0
		for i := range widths {
			if t.text(i) && widths[i] > widths[longest] {
				longest = i
			}
		}
		if widths[longest] <= 1 {
			break
		}
		widths[longest]--
	}
	return widths
}

func (t *table) line(cells []string, widths []int) string {
	var b strings.Builder
	for i, cell := range cells {
		if i > 0 {
			b.WriteString(strings.Repeat(" ", gap))
		}
		cell = fit(strings.TrimSpace(cell), widths[i])
		pad := strings.Repeat(" ", widths[i]-widthOf(cell))
		if t.text(i) {
			b.WriteString(cell + pad)
		} else {
			b.WriteString(pad + cell)
		}
	}
	return strings.TrimRight(b.String(), " ")
}

// wrappedTable returns rows of text. If they are too wide, the cells of the flexible columns go on in further lines.
func wrappedTable(rows [][]string, width int, flexible ...int) string {
	const gap, narrowest = 3, 12
	widths, least := make([]int, len(rows[0])), make([]int, len(rows[0]))
	for _, row := range rows {
		for i := range row {
			row[i] = printable.Line(row[i])
			widths[i] = max(widths[i], widthOf(row[i]))
			for word := range strings.FieldsSeq(row[i]) {
				least[i] = max(least[i], widthOf(word), narrowest)
			}
		}
	}
	excess := gap*(len(widths)-1) - width
	for _, w := range widths {
		excess += w
	}
	for ; excess > 0; excess-- {
		widest := slices.MaxFunc(flexible, func(a, b int) int { return (widths[a] - least[a]) - (widths[b] - least[b]) })
		if widths[widest] <= least[widest] {
			break
		}
		widths[widest]--
	}
	var b strings.Builder
	for _, row := range rows {
		cells, height := make([][]string, len(row)), 0
		for i := range row {
			cells[i] = fill("", "", row[i], widths[i])
			height = max(height, len(cells[i]))
		}
		for n := range height {
			line := ""
			for i, cell := range cells {
				text := ""
				if n < len(cell) {
					text = cell[n]
				}
				line += text + strings.Repeat(" ", max(widths[i]-widthOf(text), 0)+gap)
			}
			b.WriteString(strings.TrimRight(line, " ") + "\n")
		}
	}
	return b.String()
}

// allot divides lines among parts. Each part first gets its minimum, and the rest goes to the first parts that want more, one line at
// a time.
func allot(lines int, wants, least []int) []int {
	got := make([]int, len(wants))
	for i := range wants {
		got[i] = max(min(wants[i], least[i], lines), 0)
		lines -= got[i]
	}
	for more := true; more; {
		more = false
		for i := range wants {
			if lines > 0 && got[i] < wants[i] {
				got[i]++
				lines--
				more = true
			}
		}
	}
	return got
}
