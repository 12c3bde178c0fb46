package field

// Layout says how values of a derived schema are written differently from those of its source. It names types and fields by their places
// in the parsed source, so it keeps no schema in memory, and suits each parse of the same texts.
type Layout struct {
	// Rewritten are the types whose values can't be copied as they are.
	Rewritten []bool
	// Optional are the fields that can be null or absent only in the derived schema.
	Optional []bool
	// Indexes are what records name nested Protobuf messages by, in the derived schema.
	Indexes map[int][]byte
}

// Rewrites reports whether a type is in Rewritten. The nil Layout is that of a schema that stays as it is.
func (l *Layout) Rewrites(place int) bool { return l != nil && l.Rewritten[place] }

// MakesOptional reports whether a field is in Optional.
func (l *Layout) MakesOptional(place int) bool { return l != nil && l.Optional[place] }

// Bytes estimates the memory of a layout.
func (l *Layout) Bytes() int {
	if l == nil {
		return 0
	}
	return len(l.Rewritten) + len(l.Optional) + 64*len(l.Indexes)
}

// Spread adds to Rewritten all types that contain one of those. containers has the direct containers of each type.
func (l *Layout) Spread(containers [][]int) {
	var left []int
	for place, rewritten := range l.Rewritten {
		if rewritten {
			left = append(left, place)
		}
	}
	for ; len(left) > 0; left = left[1:] {
		for _, outer := range containers[left[0]] {
			if !l.Rewritten[outer] {
				l.Rewritten[outer], left = true, append(left, outer)
			}
		}
	}
}
