package words

import (
	"strconv"

	"github.com/dustin/go-humanize/english"
)

// CountOf is Plural with commas, such as "12,345 records".
func CountOf(n int64, noun string) string { return english.Plural(int(n), noun, "") }

// Plural returns a number as options accept it, with its noun, such as "1 partition" or "3000 partitions".
func Plural(n int64, noun string) string {
	return strconv.FormatInt(n, 10) + " " + english.PluralWord(int(n), noun, "")
}
