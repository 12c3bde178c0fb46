package preflight

import (
	"slices"
	"strings"
)

// Works reports whether the checks show that the role can do its main task: read the canary or tables, or store a new object.
func Works(checks []Check) bool {
	return slices.ContainsFunc(checks, func(c Check) bool {
		return c.Result == OK && (c.Name == getCanary || readsTables(c) || c.Name == putNew || c.Name == strings.TrimSuffix(putNew, ", If-None-Match"))
	})
}
