package produce

// memoryBudget counts the memory of accepted batches. All shares use the same budget. A share whose store is slow could fill it and block
// the clients of all other shares. So once several shares have had batches, each share may use at most a quarter.
//
// Callers must hold a lock.
type memoryBudget struct {
	limit  int64
	held   int64
	shares map[string]int64 // the bytes that each share holds. A share stays in the map once it has had a batch
}

// claim is the memory that a set of batches needs in one share.
type claim struct {
	share string
	bytes int64
}

// addClaim adds a batch's memory to its share's entry in the list. The list is short, so a linear search is enough.
func addClaim(claims []claim, b *Batch) []claim {
	bytes := int64(len(b.Bytes)+len(b.Tags.Keys)+len(b.Tags.Values)) + overhead
	for i := range claims {
		if claims[i].share == b.Share {
			claims[i].bytes += bytes
			return claims
		}
	}
	return append(claims, claim{b.Share, bytes})
}

// fits reports whether the requested memory is free. A request for more than the limit fits when nothing else is in memory.
func (m *memoryBudget) fits(claims []claim) bool {
	total, several := int64(0), len(claims) > 1 || len(m.shares) > 1
	for _, c := range claims {
		total += c.bytes
		held, known := m.shares[c.share]
		joinsOthers := !known && len(m.shares) > 0
		several = several || joinsOthers
		if several && held > 0 && held+c.bytes > m.limit/4 {
			return false
		}
	}
	return m.held == 0 || m.held+total <= m.limit
}

// reserve takes memory, even if none is free.
func (m *memoryBudget) reserve(claims []claim) {
	for _, c := range claims {
		m.held += c.bytes
		m.shares[c.share] += c.bytes
	}
}

// release frees memory.
func (m *memoryBudget) release(claims []claim) {
	for _, c := range claims {
		m.held -= c.bytes
		m.shares[c.share] -= c.bytes
	}
}
