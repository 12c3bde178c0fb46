package disk

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/isthmusdata/isthmus/control/internal/filesum"
)

const (
	logMagic   = "isthmus log 1\n\x00\x00"
	logRecords = 4096 // offset of the first record
	markSize   = 12
)

// markAt are the offsets of the two marks. They are in different sectors, so an unfinished write damages at most one mark.
var markAt = [2]int64{512, 1024}

// ErrNotFound means that a key has no value. Raft recognises it by its text.
var ErrNotFound = errors.New("not found")

// Log is Raft's log and its stable store in one file. Its methods may be called concurrently.
type Log struct {
	path string

	deleting sync.Mutex // held while entries are deleted
	writing  sync.Mutex // held while the file grows or is replaced; taken after deleting
	failed   error      // the first failed write; guarded by writing
	older    int        // the mark that moves next; guarded by writing
	marked   bool       // a mark has moved and may not be on the disk; guarded by writing
	buf      []byte     // guarded by writing

	mu      sync.RWMutex // guards what follows; writers hold writing as well
	file    *os.File
	end     int64   // where the next record goes
	before  uint64  // index before the first entry
	offsets []int64 // of the entries, by index
	values  map[string][]byte
	removed uint64 // entries that were ever deleted from the end
}

// removedKey is the key under which a new file takes over the count of removed entries. Later cuts add to it.
const removedKey = "isthmus-removed"

// CreateLog creates an empty log and replaces an existing file.
func CreateLog(path string) (*Log, error) { return CreateLogAfter(path, 0) }

// CreateLogAfter creates an empty log whose first entry follows the one with the index before.
func CreateLogAfter(path string, before uint64) (*Log, error) {
	w, err := newLogWriter(path, before)
	if err != nil {
		return nil, err
	}
	if err := w.publish(); err != nil {
		return nil, errors.Join(err, w.discard())
	}
	l := &Log{path: path, values: map[string][]byte{}}
	return l, l.adopt(w)
}

// OpenLog reads a whole log and checks every record.
func OpenLog(path string) (*Log, error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	l := &Log{path: path, file: f, values: map[string][]byte{}}
	if err := l.load(); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return l, nil
}

func (l *Log) load() error {
	info, err := l.file.Stat()
	if err != nil {
		return err
	}
	head := make([]byte, logRecords)
	if info.Size() < logRecords {
		return wrong(l.path, info.Size(), endsThere)
	}
	if _, err := l.file.ReadAt(head, 0); err != nil {
		return damaged(l.path, 0, err)
	}
	if string(head[:magicSize]) != logMagic {
		return wrong(l.path, 0, "it doesn't begin as a log of this version does")
	}
	stored, whole := l.marks(head)
	if stored == 0 {
		return wrong(l.path, markAt[0], "both marks of the log's end are wrong")
	}
	if info.Size() < stored {
		return wrong(l.path, info.Size(), endsThere)
	}
	r := newRecordReader(l.file, logRecords, info.Size())
	for err == nil {
		err = l.replay(r)
	}
	l.end = r.at
	if damage := (*filesum.Damage)(nil); errors.As(err, &damage) {
		return err
	}
	unfinished := errors.Is(err, io.EOF) || errors.Is(err, errBroken)
	if l.end < stored || !unfinished {
		return damaged(l.path, l.end, err)
	}
	return l.finish(info.Size(), stored, whole)
}

// marks returns the end of the data that was certainly stored, and whether both marks are valid. The end is 0 if none
// is.
func (l *Log) marks(head []byte) (stored int64, whole bool) {
	var ends [2]int64
	for i, at := range markAt {
		m := head[at:][:markSize]
		if binary.LittleEndian.Uint32(m[8:]) == sum(at, m[:8]) {
			ends[i] = int64(binary.LittleEndian.Uint64(m))
		}
	}
	if ends[1] < ends[0] {
		l.older = 1
	}
	return max(ends[0], ends[1]), ends[0] != 0 && ends[1] != 0
}

// finish prepares a log for its next record. Data after the marks may be unfinished, or complete but not synced.
// Unfinished data must be removed: a later record could end where a valid old one begins.
func (l *Log) finish(size, stored int64, whole bool) error {
	if l.end == size && l.end == stored && whole {
		return nil
	}
	if err := l.file.Truncate(l.end); err != nil {
		return err
	}
	if err := l.file.Sync(); err != nil {
		return err
	}
	return errors.Join(l.mark(), l.mark(), l.file.Sync())
}

// replay reads and applies one record.
func (l *Log) replay(r *recordReader) error {
	at := r.at
	k, payload, err := r.next()
	if err != nil {
		return err
	}
	if (k == kindStart) != (at == logRecords) {
		return wrong(l.path, at, "the first record, and only the first, says where the log starts")
	}
	switch k {
	case kindStart:
		l.before = binary.LittleEndian.Uint64(payload)
	case kindEntry:
		index := binary.LittleEndian.Uint64(payload)
		if index != l.last()+1 && (len(l.offsets) > 0 || index <= l.before) {
			return wrong(l.path, at, "entry %d follows entry %d", index, l.last())
		}
		l.grow(index, at)
	case kindValue:
		n := binary.LittleEndian.Uint32(payload)
		if key, value := string(payload[4:4+n]), payload[4+n:]; key == removedKey && len(value) == 8 {
			l.removed = binary.LittleEndian.Uint64(value)
		} else {
			l.values[key] = slices.Clone(value)
		}
	case kindCut:
		l.cut(binary.LittleEndian.Uint64(payload))
	default:
		return wrong(l.path, at, "a record of kind %d, which this version doesn't know (run the version that wrote it)", k)
	}
	return nil
}

func (l *Log) last() uint64 { return l.before + uint64(len(l.offsets)) }

// grow adds an entry. The first entry of an empty log may have any index.
func (l *Log) grow(index uint64, at int64) {
	if len(l.offsets) == 0 {
		l.before = index - 1
	}
	l.offsets = append(l.offsets, at)
}

func (l *Log) cut(from uint64) {
	l.removed += l.last() - from + 1
	l.offsets = l.offsets[:from-l.before-1]
}

// mark moves the older mark to the end. Its caller has synced the file.
func (l *Log) mark() error {
	at := markAt[l.older]
	m := binary.LittleEndian.AppendUint64(make([]byte, 0, markSize), uint64(l.end))
	m = binary.LittleEndian.AppendUint32(m, sum(at, m))
	if _, err := l.file.WriteAt(m, at); err != nil {
		return err
	}
	l.older, l.marked = 1-l.older, true
	return nil
}

// store writes l.buf after the last record. It accepts no write after a failed one, because what that left on the disk is unknown.
func (l *Log) store() error {
	if l.failed != nil {
		return l.failed
	}
	_, err := l.file.WriteAt(l.buf, l.end)
	if err == nil {
		err = dataSync(l.file)
	}
	if err == nil {
		l.mu.Lock()
		l.end += int64(len(l.buf))
		l.mu.Unlock()
		err = l.mark()
	}
	if cap(l.buf) > 1<<20 {
		l.buf = nil
	}
	l.failed = err
	return err
}

// StoreLog implements hraft.LogStore.
func (l *Log) StoreLog(entry *hraft.Log) error { return l.StoreLogs([]*hraft.Log{entry}) }

// StoreLogs implements hraft.LogStore. All entries are stored, or none.
func (l *Log) StoreLogs(entries []*hraft.Log) error {
	l.writing.Lock()
	defer l.writing.Unlock()
	offsets := make([]int64, len(entries))
	l.buf = l.buf[:0]
	next := l.last() + 1
	if len(l.offsets) == 0 && len(entries) > 0 {
		next = max(next, entries[0].Index) // a snapshot contains the entries between
	}
	for i, e := range entries {
		if e.Index != next+uint64(i) {
			return fmt.Errorf("store entry %d: the next one is %d", e.Index, next+uint64(i))
		}
		if len(e.Data)+len(e.Extensions) > maxPayload-entryHead {
			return fmt.Errorf("store entry %d: %d bytes are too many", e.Index, len(e.Data)+len(e.Extensions))
		}
		offsets[i] = l.end + int64(len(l.buf))
		head := encodeEntryHead(e)
		l.buf = appendRecord(l.buf, l.end, kindEntry, head[:], e.Extensions, e.Data)
	}
	if err := l.store(); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, e := range entries {
		l.grow(e.Index, offsets[i])
	}
	return nil
}

// entryHead is the size of an entry's record before its extensions and data: index, term, time of appending in Unix
// nanoseconds or 0, length of the extensions, type.
const entryHead = 8 + 8 + 8 + 4 + 1

func encodeEntryHead(e *hraft.Log) (head [entryHead]byte) {
	appended := int64(0)
	if !e.AppendedAt.IsZero() {
		appended = e.AppendedAt.UnixNano()
	}
	binary.LittleEndian.PutUint64(head[0:], e.Index)
	binary.LittleEndian.PutUint64(head[8:], e.Term)
	binary.LittleEndian.PutUint64(head[16:], uint64(appended))
	binary.LittleEndian.PutUint32(head[24:], uint32(len(e.Extensions)))
	head[28] = byte(e.Type)
	return head
}

func decodeEntry(payload []byte, e *hraft.Log) {
	*e = hraft.Log{
		Index: binary.LittleEndian.Uint64(payload),
		Term:  binary.LittleEndian.Uint64(payload[8:]),
		Type:  hraft.LogType(payload[28]),
	}
	if appended := int64(binary.LittleEndian.Uint64(payload[16:])); appended != 0 {
		e.AppendedAt = time.Unix(0, appended)
	}
	data := entryHead + binary.LittleEndian.Uint32(payload[24:])
	if data > entryHead {
		e.Extensions = payload[entryHead:data:data]
	}
	e.Data = payload[data:]
}

// GetLog implements hraft.LogStore. It checks the entry again.
func (l *Log) GetLog(index uint64, entry *hraft.Log) error {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if index <= l.before || index > l.last() {
		return hraft.ErrLogNotFound
	}
	at := l.offsets[index-l.before-1]
	_, payload, err := recordAt(l.file, at, l.end)
	if err != nil {
		return damaged(l.path, at, err)
	}
	decodeEntry(payload, entry)
	return nil
}

// Span returns the index before the first entry and the index of the last one. They are equal if the log is empty. A
// snapshot must contain everything up to before.
func (l *Log) Span() (before, last uint64) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.before, l.last()
}

// Extent returns the index of the last entry, and how many entries were ever deleted from the end. Their sum never falls.
func (l *Log) Extent() (last, removed uint64) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.last(), l.removed
}

// FirstIndex implements hraft.LogStore.
func (l *Log) FirstIndex() (uint64, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if len(l.offsets) == 0 {
		return 0, nil
	}
	return l.before + 1, nil
}

// LastIndex implements hraft.LogStore.
func (l *Log) LastIndex() (uint64, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if len(l.offsets) == 0 {
		return 0, nil
	}
	return l.last(), nil
}

// Set implements hraft.StableStore.
func (l *Log) Set(key, value []byte) error {
	l.writing.Lock()
	defer l.writing.Unlock()
	l.buf = appendRecord(l.buf[:0], l.end, kindValue, binary.LittleEndian.AppendUint32(nil, uint32(len(key))), key, value)
	if err := l.store(); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.values[string(key)] = slices.Clone(value)
	return nil
}

// Get implements hraft.StableStore.
func (l *Log) Get(key []byte) ([]byte, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	value, ok := l.values[string(key)]
	if !ok {
		return nil, ErrNotFound
	}
	return slices.Clone(value), nil
}

// SetUint64 implements hraft.StableStore.
func (l *Log) SetUint64(key []byte, value uint64) error {
	return l.Set(key, binary.BigEndian.AppendUint64(nil, value))
}

// GetUint64 implements hraft.StableStore.
func (l *Log) GetUint64(key []byte) (uint64, error) {
	value, err := l.Get(key)
	if err != nil {
		return 0, err
	}
	if len(value) != 8 {
		return 0, fmt.Errorf("value of %q has %d bytes, a number has 8", key, len(value))
	}
	return binary.BigEndian.Uint64(value), nil
}

// DeleteRange implements hraft.LogStore. It deletes the start of the log or its end.
func (l *Log) DeleteRange(from, to uint64) error {
	l.deleting.Lock()
	defer l.deleting.Unlock()
	before, last := l.Span()
	first := before + 1
	switch {
	case from > last || to < first || from > to:
		return nil
	case from <= first:
		return l.deleteStart(min(to, last))
	case to >= last:
		return l.deleteEnd(from)
	}
	return fmt.Errorf("delete entries %d to %d: the log holds %d to %d and can't have a gap", from, to, first, last)
}

// SkipTo deletes the entries up to an index, which may be beyond the end of the log. The log then continues after that index.
func (l *Log) SkipTo(index uint64) error {
	l.deleting.Lock()
	defer l.deleting.Unlock()
	return l.deleteStart(index)
}

// Cut deletes the entries from an index on. The log then continues at that index, even if it is empty.
func (l *Log) Cut(from uint64) error {
	l.deleting.Lock()
	defer l.deleting.Unlock()
	if before, last := l.Span(); from <= before || from > last {
		return fmt.Errorf("delete the entries from %d on: the log holds %d to %d", from, before+1, last)
	}
	return l.deleteEnd(from)
}

func (l *Log) deleteEnd(from uint64) error {
	l.writing.Lock()
	defer l.writing.Unlock()
	l.buf = appendRecord(l.buf[:0], l.end, kindCut, binary.LittleEndian.AppendUint64(nil, from))
	if err := l.store(); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cut(from)
	return nil
}

// deleteStart copies the entries after through into a new file. It copies most of them while the log accepts writes,
// so writes wait only for the last few.
func (l *Log) deleteStart(through uint64) error {
	w, err := newLogWriter(l.path, through)
	if err == nil {
		err = errors.Join(l.copyTo(w), w.sync())
	}
	if err != nil {
		return l.notShortened(w, err)
	}
	l.writing.Lock()
	defer l.writing.Unlock()
	if l.failed != nil {
		return l.notShortened(w, l.failed)
	}
	err = l.copyTo(w)
	if l.removed > 0 {
		err = errors.Join(err, w.value([]byte(removedKey), binary.LittleEndian.AppendUint64(nil, l.removed)))
	}
	for _, key := range slices.Sorted(maps.Keys(l.values)) {
		err = errors.Join(err, w.value([]byte(key), l.values[key]))
	}
	if err == nil {
		err = w.publish()
	}
	if !w.named {
		return l.notShortened(w, err)
	}
	l.failed = err // the new file may not survive a crash, so nothing may be stored in it
	return errors.Join(err, l.adopt(w))
}

func (l *Log) notShortened(w *logWriter, err error) error {
	if w != nil {
		err = errors.Join(err, w.discard())
	}
	return fmt.Errorf("shorten %s: %w", l.path, err)
}

// copyTo adds the entries that w lacks.
func (l *Log) copyTo(w *logWriter) error {
	_, last := l.Span()
	for index := w.before + uint64(len(w.offsets)) + 1; index <= last; index++ {
		var e hraft.Log
		if err := l.GetLog(index, &e); err != nil {
			return err
		}
		if err := w.entry(&e); err != nil {
			return err
		}
	}
	return nil
}

// adopt replaces the log's file by the one that w has published. The caller must hold writing, or have exclusive
// access to l.
func (l *Log) adopt(w *logWriter) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	old := l.file
	l.file, l.end, l.before, l.offsets, l.older = w.file, w.at, w.before, w.offsets, 0
	if old != nil {
		return old.Close()
	}
	return nil
}

// Close syncs the last mark and closes the file.
func (l *Log) Close() error {
	l.writing.Lock()
	defer l.writing.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()
	var err error
	if l.failed == nil && l.marked {
		err = l.file.Sync()
	}
	if l.failed == nil {
		l.failed = os.ErrClosed
	}
	return errors.Join(err, l.file.Close())
}

// logWriter writes a new log file.
type logWriter struct {
	*recordWriter
	before  uint64
	offsets []int64
}

// newLogWriter starts a log whose first entry has the index before+1.
func newLogWriter(path string, before uint64) (*logWriter, error) {
	head := make([]byte, logRecords)
	copy(head, logMagic)
	w, err := newRecordWriter(path, head)
	if err != nil {
		return nil, err
	}
	if err := w.add(kindStart, binary.LittleEndian.AppendUint64(nil, before)); err != nil {
		return nil, errors.Join(err, w.discard())
	}
	return &logWriter{recordWriter: w, before: before}, nil
}

func (w *logWriter) entry(e *hraft.Log) error {
	w.offsets = append(w.offsets, w.at)
	head := encodeEntryHead(e)
	return w.add(kindEntry, head[:], e.Extensions, e.Data)
}

func (w *logWriter) value(key, value []byte) error {
	return w.add(kindValue, binary.LittleEndian.AppendUint32(nil, uint32(len(key))), key, value)
}

// publish writes both marks and gives the file its name.
func (w *logWriter) publish() error {
	if err := w.w.Flush(); err != nil {
		return err
	}
	l := &Log{file: w.file, end: w.at}
	if err := errors.Join(l.mark(), l.mark()); err != nil {
		return err
	}
	return w.recordWriter.publish()
}
