package filter

import (
	"cmp"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// Compare says how a mirror's next filter differs from its present one. Either may be nil.
//
// hides reports whether the records that have passed so far can't stay beside later ones: they show more than the next filter does, or have
// other hashes or keys. widens says how the next filter tells readers more, or is nil. Filters that can't be compared count as both.
func Compare(was, next *mirrorpb.Filter) (hides bool, widens error) {
	if proto.Equal(was, next) {
		return false, nil
	}
	earlier, wasErr := Parse(was)
	rules, err := Parse(next)
	if err = cmp.Or(err, wasErr); err != nil {
		return true, fmt.Errorf("it can't be compared: %w", err)
	}
	key := Part{Key: true}
	otherSecret := earlier.Hashes() && rules.Hashes() && was.GetSecretFingerprint() != next.GetSecretFingerprint()
	otherKeys := earlier.Of(key) != nil && earlier.Shows(key) != rules.Shows(key) // no later tombstone would delete the earlier keys
	return earlier.ShowsMore(rules) || otherSecret || otherKeys, rules.Within(earlier)
}
