package words

import "strconv"

// Count returns a number with commas, such as "12,345".
func Count(n int64) string {
	s := strconv.FormatInt(n, 10)
	for i := len(s) - 3; i > 0 && s[i-1] != '-'; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

// CountOf is Plural with commas, such as "12,345 records".
func CountOf(n int64, noun string) string { return Count(n) + " " + inflect(n, noun) }

// Plural returns a number with its noun, such as "1 partition" or "3000 partitions".
func Plural(n int64, noun string) string { return strconv.FormatInt(n, 10) + " " + inflect(n, noun) }

func inflect(n int64, noun string) string {
	if n == 1 {
		return noun
	}
	return noun + "s"
}
