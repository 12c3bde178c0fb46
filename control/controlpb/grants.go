package controlpb

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

// MaxCheckedChanges is how many changes of a request may name the grants that they expect. Each makes every node read all of a group's.
const MaxCheckedChanges = 64

// DigestOfGrants returns the digest for GrantsSeen. An offer stands for the grant with its name. The log has such digests, so the method
// must not change.
func DigestOfGrants(all []*Grant) []byte {
	lines := make([]string, len(all))
	for i, g := range all {
		lines[i] = fmt.Sprintf("%x %x %x %x %t %t %d %x\n",
			g.GetName(), g.GetShare(), g.GetAccess(), g.GetTopic(), g.GetPrefix(), g.GetCreate(), g.GetUntil(), g.GetConsumerGroup())
	}
	slices.Sort(lines)
	sum := sha256.Sum256([]byte(strings.Join(lines, "")))
	return sum[:]
}
