package control

import "github.com/isthmusdata/isthmus/internal/topic"

// Inputs returns the checksum that a worker reports after reading exactly these offsets.
func (s *State) Inputs(p topic.Partition, base topic.Offset, offsets uint32) (uint64, bool) {
	x, ok := s.partition(p)
	if !ok || x == nil {
		return 0, false
	}
	_, n, sum, _ := s.index.inputs(x, int64(base), int64(base)+int64(offsets), s.rules)
	return sum, n > 0
}
