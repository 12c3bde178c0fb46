package segment

import (
	"encoding/binary"
	"hash/crc32"
	"sort"

	"github.com/isthmusdata/isthmus/internal/topic"
)

// Affinity is a short hash of a partition. Agents choose the leader of a partition by it. A new segment's nonce begins with the affinity
// of one of its partitions, and agents choose the owner of the segment by that. So the agent that reads a segment from the bucket is
// one whose consumers want it. It is only a hint, and random in the nonces of other objects.
type Affinity [2]byte

// AffinityOf returns the affinity of a partition. It differs for the first 65,536 partitions of a topic.
func AffinityOf(p topic.Partition) (a Affinity) {
	binary.BigEndian.PutUint16(a[:], uint16(crc32.Checksum(p.Topic[:], castagnoli))+uint16(p.Index))
	return a
}

// Affinity returns the beginning of the nonce.
func (n Nonce) Affinity() Affinity { return Affinity(n[:]) }

// WithAffinity gives a random nonce the affinity of one of the partitions of m, which has rows. The more bytes a partition has, the
// more likely it is chosen, so agents own segments in proportion to what they serve. 80 bits of the nonce stay random.
func (m *Manifest) WithAffinity(n Nonce) Nonce {
	at := uint32(uint64(binary.BigEndian.Uint16(n[:])) * uint64(m.Size) >> 16)
	row := sort.Search(len(m.Rows)-1, func(i int) bool { return m.Rows[i].Position+m.Rows[i].Length > at })
	a := AffinityOf(m.Rows[row].Partition)
	copy(n[:], a[:])
	return n
}
