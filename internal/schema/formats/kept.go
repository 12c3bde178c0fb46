package formats

import (
	"github.com/isthmusdata/isthmus/internal/field"
)

// Any producer can write the header. So Kept parses a limited amount.
const (
	maxKeptBytes = 256 << 10
	keptOverhead = 256 // bytes that each header counts besides its own
)

// Kept reads the values of field.KeptHeader, and caches them. Only one goroutine may use it.
type Kept struct {
	parsed map[string]*field.Selection
	bytes  int
}

// Of returns which fields of a payload are data, by its record's header. It returns nil if all are. Programs copy headers to the records
// that they derive, so a header counts only if the fields that it excludes have what a filter has written there.
func (k *Kept) Of(header []byte, s *Schema, payload []byte) *field.Selection {
	passes, cached := k.parsed[string(header)]
	if !cached && k.bytes < maxKeptBytes {
		if k.parsed == nil {
			k.parsed = map[string]*field.Selection{}
		}
		passes = field.ParseKept(header)
		k.parsed[string(header)], k.bytes = passes, k.bytes+keptOverhead+len(header)
	}
	if passes == nil || s.Vet(payload) != nil {
		return nil
	}
	if zeros, misfit := s.DropsZeros(payload, passes); misfit != nil || !zeros {
		return nil
	}
	return passes
}
