package disk

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"

	"github.com/isthmusdata/isthmus/control/internal/filesum"
	"github.com/isthmusdata/isthmus/internal/durable"
)

const (
	magicSize  = 16
	recordHead = 9
	// maxPayload bounds a record, so that a damaged length can't exhaust memory. An entry has 4 MiB at most.
	maxPayload = 64 << 20
)

// The kinds of records. A kind never changes its meaning.
const (
	kindStart kind = 1 + iota // index before the log's first entry
	kindEntry                 // a Raft entry
	kindValue                 // a key and its new value
	kindCut                   // entries from this index on are deleted

	kindMeta // of a snapshot
	kindPart // of a snapshot's state
	kindEnd  // length of a snapshot's state
)

type kind byte

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// errBroken means that the bytes at an offset aren't a whole record.
var errBroken = errors.New("no valid record")

// sum is the checksum of parts that are stored at an offset.
func sum(at int64, parts ...[]byte) uint32 {
	var place [8]byte
	binary.LittleEndian.PutUint64(place[:], uint64(at))
	crc := crc32.Update(0, castagnoli, place[:])
	for _, p := range parts {
		crc = crc32.Update(crc, castagnoli, p)
	}
	return crc
}

// appendRecord appends a record to buf, which is stored at an offset.
func appendRecord(buf []byte, bufAt int64, k kind, payload ...[]byte) []byte {
	start := len(buf)
	n := 0
	for _, p := range payload {
		n += len(p)
	}
	buf = append(buf, 0, 0, 0, 0)
	buf = binary.LittleEndian.AppendUint32(buf, uint32(n))
	buf = append(buf, byte(k))
	for _, p := range payload {
		buf = append(buf, p...)
	}
	binary.LittleEndian.PutUint32(buf[start:], sum(bufAt+int64(start), buf[start+4:]))
	return buf
}

// recordReader reads the records of a file in order.
type recordReader struct {
	r    io.Reader
	at   int64 // of the next record
	size int64 // of the file
	buf  []byte
}

func newRecordReader(f io.ReaderAt, at, size int64) *recordReader {
	return &recordReader{r: bufio.NewReaderSize(io.NewSectionReader(f, at, size-at), 256<<10), at: at, size: size}
}

// next returns the next record. Its payload is valid until the next call. The error is io.EOF at the end of the file and
// errBroken where no whole record follows.
func (r *recordReader) next() (kind, []byte, error) {
	if r.at == r.size {
		return 0, nil, io.EOF
	}
	var head [recordHead]byte
	if r.size-r.at < recordHead {
		return 0, nil, errBroken
	}
	if _, err := io.ReadFull(r.r, head[:]); err != nil {
		return 0, nil, err
	}
	n := int64(binary.LittleEndian.Uint32(head[4:]))
	if n > maxPayload || n > r.size-r.at-recordHead {
		return 0, nil, errBroken
	}
	if int64(cap(r.buf)) < n {
		r.buf = make([]byte, n)
	}
	r.buf = r.buf[:n]
	if _, err := io.ReadFull(r.r, r.buf); err != nil {
		return 0, nil, err
	}
	if binary.LittleEndian.Uint32(head[:]) != sum(r.at, head[4:], r.buf) {
		return 0, nil, errBroken
	}
	r.at += recordHead + n
	return kind(head[8]), r.buf, nil
}

// recordAt reads one record that ends at limit or before. The caller owns the payload.
func recordAt(f io.ReaderAt, at, limit int64) (kind, []byte, error) {
	r := recordReader{r: io.NewSectionReader(f, at, limit-at), at: at, size: limit}
	return r.next()
}

const endsThere = "the file is truncated there"

// damaged turns a reader's error into damage at an offset.
func damaged(path string, at int64, err error) error {
	what := "the record there has a wrong checksum"
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		what = endsThere
	case !errors.Is(err, errBroken):
		what = "the disk doesn't return it: " + err.Error()
	}
	return wrong(path, at, "%s", what)
}

func wrong(path string, at int64, format string, a ...any) error {
	return &filesum.Damage{Path: path, Offset: at, What: fmt.Sprintf(format, a...)}
}

// recordWriter writes a new file, which gets its name when it is complete.
type recordWriter struct {
	path  string // of the complete file
	named bool   // the file has its name
	file  *os.File
	w     *bufio.Writer
	at    int64
	buf   []byte
}

func newRecordWriter(path string, head []byte) (*recordWriter, error) {
	f, err := os.OpenFile(path+".tmp", os.O_CREATE|os.O_TRUNC|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	w := &recordWriter{path: path, file: f, w: bufio.NewWriterSize(f, 256<<10), at: int64(len(head))}
	if _, err := w.w.Write(head); err != nil {
		return nil, errors.Join(err, w.discard())
	}
	return w, nil
}

func (w *recordWriter) add(k kind, payload ...[]byte) error {
	w.buf = appendRecord(w.buf[:0], w.at, k, payload...)
	w.at += int64(len(w.buf))
	_, err := w.w.Write(w.buf)
	return err
}

// sync flushes what was added to the disk.
func (w *recordWriter) sync() error {
	if err := w.w.Flush(); err != nil {
		return err
	}
	return w.file.Sync()
}

// publish gives the file its name. If it fails with named set, a crash may bring the old file back.
func (w *recordWriter) publish() error {
	if err := w.sync(); err != nil {
		return err
	}
	if err := os.Rename(w.file.Name(), w.path); err != nil {
		return err
	}
	w.named = true
	return durable.SyncFolder(filepath.Dir(w.path))
}

// discard closes the file, and removes it unless it has its name.
func (w *recordWriter) discard() error {
	err := w.file.Close()
	if !w.named {
		err = errors.Join(err, os.Remove(w.path+".tmp"))
	}
	return err
}
