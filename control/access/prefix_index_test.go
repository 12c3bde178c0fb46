package access

import (
	"strings"
	"testing"
)

// TestOverlap: an id prefix of one group must not be a prefix of another group's.
func TestOverlap(t *testing.T) {
	var x prefixIndex
	x.add("a", []string{"orders-", "payments", AnyID}, 1)
	x.add("b", []string{"stock", "stock-b"}, 1)
	for _, c := range []struct {
		group, prefix, want string
	}{
		{"a", "orders-new", ""}, {"b", "orders-new", "orders- a"}, {"b", "o", "orders- a"}, {"b", "orders-", "orders- a"},
		{"b", "orderz", ""}, {"c", "stock-bx", "stock b"}, {"c", "s", "stock b"}, {"b", "s", ""}, {"c", "zebra", ""},
	} {
		theirs, holder, _ := x.overlap(c.group, c.prefix)
		if got := strings.TrimSpace(theirs + " " + holder); got != c.want {
			t.Errorf("prefix %s of group %s overlaps %q, want %q", c.prefix, c.group, got, c.want)
		}
	}
	x.add("a", []string{"orders-"}, -1)
	if _, _, found := x.overlap("b", "orders-new"); found {
		t.Error("a prefix that was taken back is still held")
	}
}
