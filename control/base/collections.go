package base

import (
	"maps"
	"slices"
)

// Counts maps names to numbers. A name is removed when its number reaches 0.
type Counts map[string]int

// Add changes the number of a name.
func (c Counts) Add(name string, n int) {
	if c[name] += n; c[name] == 0 {
		delete(c, name)
	}
}

// Names returns the names, sorted.
func (c Counts) Names() []string { return slices.Sorted(maps.Keys(c)) }

// Sorted returns a sorted copy without duplicates.
func Sorted(in []string) []string {
	out := slices.Clone(in)
	slices.Sort(out)
	return slices.Compact(out)
}

// Those returns the elements for which keep is true, in a new slice.
func Those[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(x T) bool { return !keep(x) })
}

// RemoveID removes a number from the sorted list under key.
func RemoveID[K comparable](lists map[K][]uint64, key K, id uint64) {
	ids := lists[key]
	if i, ok := slices.BinarySearch(ids, id); ok && i == 0 {
		ids = ids[1:] // when all sessions of a list end, they do so in this order
	} else if ok {
		ids = slices.Delete(ids, i, i+1)
	}
	if lists[key] = ids; len(ids) == 0 {
		delete(lists, key)
	}
}
