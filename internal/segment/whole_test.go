package segment

import (
	"hash/crc32"

	"github.com/isthmusdata/isthmus/internal/topic"
)

func wantHeader(cluster string, o Object) Header {
	return Header{Kind: KindLevel0, Cluster: cluster, Share: o.Share, ID: o.ID}
}

// checkHeader checks that b begins with the wanted header, and returns its length.
func checkHeader(b []byte, want Header) (int, error) {
	got, length, err := ParseHeader(b)
	if err != nil {
		return 0, err
	}
	if got != want {
		return 0, corrupt("segment %s of share %s of cluster %s, wanted %s of %s of %s",
			got.ID, got.Share, got.Cluster, want.ID, want.Share, want.Cluster)
	}
	return length, nil
}

// VerifyWhole checks the bytes of a whole object: that it is the wanted one, and that header, extents, footer and
// trailer are intact.
func VerifyWhole(b []byte, cluster string, want Object) (Footer, error) {
	if len(b) < minSize || uint64(len(b)) > MaxSize {
		return Footer{}, corrupt("%d bytes", len(b))
	}
	h := wantHeader(cluster, want)
	first, err := checkHeader(b, h)
	if err != nil {
		return Footer{}, err
	}
	position, length, _, err := parseTrailer(b[len(b)-trailerSize:], int64(len(b)))
	if err != nil {
		return Footer{}, err
	}
	extents, err := ParseFooter(b[position:position+length], h.Kind, uint32(first), position)
	if err != nil {
		return Footer{}, err
	}
	for _, e := range extents {
		if err := VerifyExtent(b[e.Position:e.Position+e.Length], e); err != nil {
			return Footer{}, err
		}
	}
	return Footer{Header: h, Extents: extents, Position: position}, nil
}

// VerifyExtent checks the bytes of one extent against the footer.
func VerifyExtent(b []byte, e Extent) error {
	if uint64(len(b)) != uint64(e.Length) {
		return corrupt("extent %s: %d bytes, the footer says %d", e.Partition, len(b), e.Length)
	}
	if got := crc32.Checksum(b, castagnoli); got != e.CRC {
		return corrupt("extent %s: CRC-32C is %08x, the footer says %08x", e.Partition, got, e.CRC)
	}
	return nil
}

// Find returns the extent of a partition.
func (f *Footer) Find(p topic.Partition) (Extent, bool) {
	for _, e := range f.Extents {
		if e.Partition == p {
			return e, true
		}
	}
	return Extent{}, false
}
