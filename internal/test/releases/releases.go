// Package releases lists the released versions, for the tests that compare this version with them. Scripts read releases.txt too.
package releases

import (
	_ "embed"
	"fmt"
	"strings"
)

// Release is a version that users may run.
type Release struct {
	Commit string // anything that git can check out
	Rules  int    // the newest log rules that the version knows
}

//go:embed releases.txt
var list string

// All returns the releases, oldest first.
func All() []Release {
	var all []Release
	for line := range strings.Lines(list) {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		var r Release
		if _, err := fmt.Sscan(line, &r.Commit, &r.Rules); err != nil {
			panic(fmt.Sprintf("releases.txt: %q is not a commit and a number: %v", line, err))
		}
		all = append(all, r)
	}
	return all
}

// Newest returns the release that users upgrade from.
func Newest() Release {
	all := All()
	return all[len(all)-1]
}
