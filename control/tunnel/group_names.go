package tunnel

import (
	"unicode/utf8"

	"github.com/isthmusdata/isthmus/control/coordinator"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// checkGroupName refuses names that cannot be stored. Some requests allow the empty
// name, because Kafka once allowed offset commits without a group.
func checkGroupName(name string, emptyToo bool) int16 {
	if (name == "" && !emptyToo) || len(name) > coordinator.MaxGroupName || !utf8.ValidString(name) {
		return kafka.InvalidGroupID
	}
	return 0
}

// storable reports whether all texts are valid UTF-8.
func storable(texts ...string) bool {
	for _, s := range texts {
		if !utf8.ValidString(s) {
			return false
		}
	}
	return true
}
