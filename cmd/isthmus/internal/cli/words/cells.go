package words

import (
	"cmp"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
)

// OrDash returns a dash for an empty value.
func OrDash(s string) string { return cmp.Or(s, "-") }

// List joins names with commas, or returns a dash if there are none.
func List(names []string) string { return OrDash(strings.Join(names, ",")) }

// YesOrDash returns "yes" or a dash.
func YesOrDash(yes bool) string {
	if yes {
		return "yes"
	}
	return "-"
}

// YesOrNo returns "yes" or "no".
func YesOrNo(yes bool) string {
	if yes {
		return "yes"
	}
	return "no"
}

// TimeOrDash returns a time in RFC 3339, or a dash for the zero time.
func TimeOrDash(at time.Time) string {
	if at.IsZero() {
		return "-"
	}
	return at.Format(time.RFC3339)
}

// Some lists the first few names, and counts the rest.
func Some(names []string) string {
	const listed = 3
	if more := len(names) - listed; more > 0 {
		return strings.Join(names[:listed], ", ") + " and " + humanize.Comma(int64(more)) + " more"
	}
	return strings.Join(names, ", ")
}
