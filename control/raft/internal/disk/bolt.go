package disk

import (
	"bytes"
	"encoding/binary"
	"hash/fnv"
	"os"
)

// The log.db of earlier versions is a bbolt database. Only its two meta pages have checksums, and the
// bbolt library trusts the rest: it may panic, recurse without end or silently leave out keys. boltFile reads such a
// file and accepts only pages as bbolt writes them.
const (
	boltMagic   = 0xED0CDAED
	boltHead    = 16 // of a page
	boltElement = 16 // of a page's table, which points to keys and values
	boltMeta    = 64
	boltBranch  = 0x01 // flag of a page
	boltLeaf    = 0x02 // flag of a page
	boltBucket  = 0x01 // flag of a value that is a bucket
)

type boltFile struct {
	path string
	file *os.File
	page int64 // size of one
	end  int64 // of the pages in use
	root uint64
	seen map[uint64]bool
}

func openBolt(path string) (*boltFile, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	b := &boltFile{path: path, file: f, seen: map[uint64]bool{}}
	if err := b.start(); err != nil {
		_ = f.Close() // it was only read
		return nil, err
	}
	return b, nil
}

func (b *boltFile) wrong(at int64, format string, a ...any) error {
	return wrong(b.path, at, format, a...)
}

// start reads the two meta pages. bbolt writes them in turn and ignores an invalid one, which loses the last transaction.
// A crash doesn't leave an invalid one, because the used part of a meta page fits in one disk sector.
func (b *boltFile) start() error {
	info, err := b.file.Stat()
	if err != nil {
		return err
	}
	if info.Size() == 0 {
		return b.wrong(0, "the file is empty")
	}
	newest := uint64(0)
	for i := range int64(2) {
		m := make([]byte, boltMeta)
		if _, err := b.file.ReadAt(m, i*b.page+boltHead); err != nil {
			return damaged(b.path, info.Size(), err)
		}
		h := fnv.New64a()
		h.Write(m[:56])
		if binary.LittleEndian.Uint32(m) != boltMagic || binary.LittleEndian.Uint64(m[56:]) != h.Sum64() {
			return b.wrong(i*b.page+boltHead, "the checksum of the page there is wrong")
		}
		b.page = int64(binary.LittleEndian.Uint32(m[8:]))
		if transaction := binary.LittleEndian.Uint64(m[48:]); i == 0 || transaction > newest {
			newest = transaction
			b.root = binary.LittleEndian.Uint64(m[16:])
			b.end = int64(binary.LittleEndian.Uint64(m[40:])) * b.page
		}
	}
	if info.Size() < b.end {
		return b.wrong(info.Size(), endsThere)
	}
	return nil
}

// bucket returns the position and the description of a bucket.
func (b *boltFile) bucket(name string) (at int64, bucket []byte, err error) {
	err = b.walk(0, b.root, func(at2 int64, flags uint32, key, value []byte) error {
		if string(key) == name && flags == boltBucket && len(value) >= 16 {
			at, bucket = at2, bytes.Clone(value)
		}
		return nil
	})
	clear(b.seen)
	if err == nil && bucket == nil {
		err = b.wrong(int64(b.root)*b.page, "the page there lacks the bucket %q", name)
	}
	return at, bucket, err
}

// each calls visit for every key of a bucket, in order.
func (b *boltFile) each(name string, visit func(at int64, key, value []byte) error) error {
	at, bucket, err := b.bucket(name)
	if err != nil {
		return err
	}
	var last []byte
	ordered := func(at int64, flags uint32, key, value []byte) error {
		if flags != 0 || (last != nil && bytes.Compare(last, key) >= 0) {
			return b.wrong(at, "the keys of the page there are out of order")
		}
		last = append(last[:0], key...)
		return visit(at, key, value)
	}
	if root := binary.LittleEndian.Uint64(bucket); root != 0 {
		return b.walk(at, root, ordered)
	}
	return b.read(at, 0, bucket[16:], ordered) // a small bucket is inside its parent's page
}

// walk visits the keys below a page, to which the data at offset from points.
func (b *boltFile) walk(from int64, id uint64, visit func(at int64, flags uint32, key, value []byte) error) error {
	if id < 2 || id >= uint64(b.end/b.page) || b.seen[id] {
		return b.wrong(from, "it points to page %d, which doesn't belong there", id)
	}
	at := int64(id) * b.page
	b.seen[id] = true
	head := make([]byte, boltHead)
	if _, err := b.file.ReadAt(head, at); err != nil {
		return damaged(b.path, at, err)
	}
	size := b.page * (1 + int64(binary.LittleEndian.Uint32(head[12:])))
	if at+size > b.end {
		return b.wrong(at, "the page there is longer than the file")
	}
	page := make([]byte, size)
	if _, err := b.file.ReadAt(page, at); err != nil {
		return damaged(b.path, at, err)
	}
	return b.read(at, id, page, visit)
}

// read visits the keys of a page that was read, and of those below it. bbolt packs keys and values right after the table,
// in order; anything else is damage.
func (b *boltFile) read(at int64, id uint64, page []byte, visit func(at int64, flags uint32, key, value []byte) error) error {
	if len(page) < boltHead {
		return b.wrong(at, "the page there is cut short")
	}
	kind := binary.LittleEndian.Uint16(page[8:])
	if binary.LittleEndian.Uint64(page) != id || (kind != boltBranch && kind != boltLeaf) {
		return b.wrong(at, "the page there isn't the one that was stored")
	}
	count := int(binary.LittleEndian.Uint16(page[10:]))
	next := uint64(boltHead + count*boltElement)
	for i := range count {
		start := boltHead + i*boltElement
		if start+boltElement > len(page) {
			return b.wrong(at, "the table of the page there is too long")
		}
		element := page[start:][:boltElement]
		position, keySize, valueSize := binary.LittleEndian.Uint32(element[4:]), binary.LittleEndian.Uint32(element[8:]), binary.LittleEndian.Uint32(element[12:])
		if kind == boltBranch {
			position, keySize, valueSize = binary.LittleEndian.Uint32(element), binary.LittleEndian.Uint32(element[4:]), 0
		}
		key := uint64(start) + uint64(position)
		value := key + uint64(keySize)
		if key != next || value+uint64(valueSize) > uint64(len(page)) {
			return b.wrong(at+int64(start), "the table of the page there points to the wrong place")
		}
		next = value + uint64(valueSize)
		var err error
		if kind == boltBranch {
			err = b.walk(at+int64(start), binary.LittleEndian.Uint64(element[8:]), visit)
		} else {
			err = visit(at+int64(key), binary.LittleEndian.Uint32(element), page[key:value], page[value:next])
		}
		if err != nil {
			return err
		}
	}
	return nil
}
