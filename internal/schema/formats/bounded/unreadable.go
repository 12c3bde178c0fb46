package bounded

import "github.com/isthmusdata/isthmus/internal/field"

// Why a filter withholds a record of Avro or Protobuf. Other errors may quote the record, so they all become Unfit.
const (
	Unfit    field.Unreadable = "the value doesn't fit its schema, or is too complex to check"
	Costly   field.Unreadable = "the value takes too many steps to filter"
	keyTwice field.Unreadable = "a map in the value has a key twice"
	manyKeys field.Unreadable = "the maps in the value have more than 1,048,576 keys"
)

// Narrow is what a number of 32 bits is called where it was to be hashed.
const Narrow = "a number of 32 bits (its hashes would collide)"

// NoteKey adds to the keys of a map. It fails if the key is there, or if a record's maps together have too many.
func NoteKey[K comparable](keys map[K]bool, key K, ofRecord *int) error {
	if *ofRecord++; *ofRecord > MaxValues {
		return manyKeys
	} else if keys[key] {
		return keyTwice
	}
	keys[key] = true
	return nil
}
