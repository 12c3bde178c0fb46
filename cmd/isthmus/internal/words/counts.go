package words

import "fmt"

// Plural returns a count with its noun, such as "1 partition" or "3 partitions".
func Plural(n int64, what string) string {
	if n != 1 {
		what += "s"
	}
	return fmt.Sprintf("%d %s", n, what)
}
