package words

import (
	"strings"
	"time"
)

// OrDash returns a dash for an empty value.
func OrDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}

func List(names []string) string { return OrDash(strings.Join(names, ",")) }

func YesOrDash(yes bool) string {
	if yes {
		return "yes"
	}
	return "-"
}

func YesOrNo(yes bool) string {
	if yes {
		return "yes"
	}
	return "no"
}

func TimeOrDash(at time.Time) string {
	if at.IsZero() {
		return "-"
	}
	return at.Format(time.RFC3339)
}
