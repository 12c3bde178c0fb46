package segment

import (
	"encoding/binary"
	"testing"

	"github.com/isthmusdata/isthmus/internal/topic"
)

// TestNoncesFollowTheBytesOfPartitions: over all random beginnings, each partition is chosen in proportion to its bytes.
func TestNoncesFollowTheBytesOfPartitions(t *testing.T) {
	m := Manifest{Size: 1 << 20}
	for i, length := range []uint32{1 << 19, 1 << 18, 1 << 17, 1 << 17} {
		position := uint32(1<<20) - 1<<(20-i)
		m.Rows = append(m.Rows, Row{Partition: topic.Partition{Topic: topic.ID{1}, Index: int32(min(i, 2))}, Position: position, Length: length})
	}
	chosen := map[Affinity]int{}
	for i := range 1 << 16 {
		random := Nonce{2: 3, 11: 12}
		binary.BigEndian.PutUint16(random[:], uint16(i))
		n := m.WithAffinity(random)
		if string(n[2:]) != string(random[2:]) {
			t.Fatalf("%x became %x", random, n)
		}
		chosen[n.Affinity()]++
	}
	for index, want := range []int{1 << 15, 1 << 14, 1 << 14} {
		if got := chosen[AffinityOf(m.Rows[index].Partition)]; got != want {
			t.Errorf("partition %d is chosen %d times, want %d", index, got, want)
		}
	}
}
