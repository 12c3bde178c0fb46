package coordinator

import (
	"bytes"
	"hash/maphash"
)

// sharedMetadata is the metadata of a protocol, mostly the subscribed topics. The members
// of a group usually send the same metadata for all protocols, so the machine stores it
// once for each owner.
type sharedMetadata struct {
	data []byte // never nil and never changed
	hash uint64
	uses int
}

// metadataPool finds shared metadata by its hash.
type metadataPool struct {
	seed  maphash.Seed
	known map[uint64]*sharedMetadata
}

func newMetadataPool() metadataPool {
	return metadataPool{seed: maphash.MakeSeed(), known: map[uint64]*sharedMetadata{}}
}

// has reports whether the pool already has the data.
func (t *metadataPool) has(data []byte) bool {
	x := t.known[maphash.Bytes(t.seed, data)]
	return x != nil && bytes.Equal(x.data, data)
}

// acquire returns shared metadata for data, and how much memory it adds. It copies new
// data, which is part of a larger request. If two have the same hash, only the first one
// is shared.
func (t *metadataPool) acquire(data []byte) (x *sharedMetadata, added int) {
	hash := maphash.Bytes(t.seed, data)
	x = t.known[hash]
	if x != nil && bytes.Equal(x.data, data) {
		x.uses++
		return x, 0
	}
	found := x != nil
	x = &sharedMetadata{data: append([]byte{}, data...), hash: hash, uses: 1}
	if !found {
		t.known[hash] = x
	}
	return x, metadataBytes(data)
}

// release ends one use and returns how much memory that frees.
func (t *metadataPool) release(x *sharedMetadata) (freed int) {
	if x.uses--; x.uses > 0 {
		return 0
	}
	if t.known[x.hash] == x {
		delete(t.known, x.hash)
	}
	return metadataBytes(x.data)
}

// metadataBytes returns the memory of metadata.
func metadataBytes(data []byte) int { return 96 + len(data) }
