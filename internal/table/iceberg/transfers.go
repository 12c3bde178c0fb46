package iceberg

import (
	"context"
	"sync"

	"github.com/isthmusdata/isthmus/internal/sched"
)

// A table's files are mostly small, so their time is the bucket's latency. A Place therefore stores them, and reads those that it knows it
// will need, in the background. If there is no memory for that, the caller sends the request itself. So no table waits for memory that
// another one holds.

const (
	// maxUploads and maxDownloads limit the files in the background, of all tables together.
	maxUploads, maxDownloads = 64, 256
	// dataAhead and metadataAhead limit how many files one table reads ahead.
	dataAhead, metadataAhead = 16, 64
)

// Transfers is the memory for the requests that some tables send in the background. It is safe for concurrent use.
type Transfers struct {
	sched              sched.Sched
	uploads, downloads budget
}

// NewTransfers returns room for some bytes of files that are being stored, and of files that are read ahead.
func NewTransfers(s sched.Sched, uploads, downloads int64) *Transfers {
	return &Transfers{s, budget{free: uploads, least: uploads / maxUploads}, budget{free: downloads, least: downloads / maxDownloads}}
}

// budget counts bytes. Each file counts as at least some, which limits their number.
type budget struct {
	mu          sync.Mutex
	free, least int64
}

func (b *budget) take(bytes int64) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if bytes = max(bytes, b.least, 1); bytes > b.free {
		return false
	}
	b.free -= bytes
	return true
}

func (b *budget) give(bytes int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.free += max(bytes, b.least, 1)
}

// transfer is a request in the background.
type transfer struct {
	done chan struct{}
	body []byte
	err  error
}

func (t *Transfers) start(request func() ([]byte, error)) *transfer {
	x := &transfer{done: make(chan struct{})}
	t.sched.Go(func() {
		x.body, x.err = request()
		close(x.done)
	})
	return x
}

func (t *Transfers) wait(x *transfer) ([]byte, error) {
	t.sched.Wait(context.Background(), sched.Never, x.done) // a request ends soon after its context
	return x.body, x.err
}

// upload stores a file, in the background if there is room. stored tells how that has ended.
func (p *Place) upload(ctx context.Context, name string, body []byte) error {
	t, size := p.Transfers, int64(cap(body))
	if t == nil || !t.uploads.take(size) {
		return p.put(ctx, name, body)
	}
	if p.uploads == nil {
		p.uploads = map[string]*transfer{}
	}
	x := t.start(func() ([]byte, error) {
		defer t.uploads.give(size)
		return nil, p.put(ctx, name, body)
	})
	p.uploads[name], p.started = x, append(p.started, x)
	return nil
}

// stored waits until some files are in the bucket, or one of them has failed.
func (p *Place) stored(names ...string) error {
	for _, name := range names {
		if x := p.uploads[name]; x != nil {
			if _, err := p.Transfers.wait(x); err != nil {
				return err
			}
		}
	}
	return nil
}

// Stored waits until the files of a Writer are in the bucket, or one of them has failed. A commit does that itself.
func (p *Place) Stored(files []DataFile) error {
	for i := range files {
		if err := p.stored(files[i].Name); err != nil {
			return err
		}
	}
	return nil
}

// Close waits for the uploads that no commit has waited for. Nothing refers to their files, so their errors don't matter.
func (p *Place) Close() {
	for _, x := range p.started {
		_, _ = p.Transfers.wait(x)
	}
}

// download is a file that will be read.
type download struct {
	name      string
	bytes     int64
	*transfer // nil: it isn't read ahead
}

// readAhead reads files before they are asked for. It keeps each until a later one is asked for.
type readAhead struct {
	place       *Place
	ctx         context.Context
	files       []download
	positions   map[string]int
	first, next int // the files from first to next may be in memory
	most        int
}

// ReadAhead says that some data files will be read, in this order. Call stop before anything else is read.
func (p *Place) ReadAhead(ctx context.Context, files []DataFile) (stop func()) {
	all := make([]download, len(files))
	for i := range files {
		all[i] = download{name: files[i].Name, bytes: files[i].Bytes}
	}
	return p.readAhead(ctx, all, dataAhead)
}

func (p *Place) readAhead(ctx context.Context, files []download, most int) (stop func()) {
	if p.Transfers == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	a := &readAhead{place: p, ctx: ctx, files: files, positions: make(map[string]int, len(files)), most: most}
	for i := range files {
		a.positions[files[i].name] = i
	}
	p.ahead = a
	return func() {
		cancel()
		a.forget(len(files))
		p.ahead = nil
	}
}

// Await waits for those of the next files that are read ahead, so that reading them takes no further time.
func (p *Place) Await(files []DataFile) {
	if len(files) == 0 || p.ahead.reach(files[0].Name) == nil {
		return
	}
	a := p.ahead
	for _, d := range a.files[a.first:min(a.next, a.first+len(files))] {
		if d.transfer != nil {
			_, _ = p.Transfers.wait(d.transfer) // whoever reads the file gets the error
		}
	}
}

// reach moves on to a file, and returns its request. It returns nil if the caller must read the file itself. a may be nil.
func (a *readAhead) reach(name string) *transfer {
	if a == nil {
		return nil
	}
	at, ok := a.positions[name]
	if !ok || at < a.first {
		return nil
	}
	a.forget(at)
	p := a.place
	for ; a.next < min(len(a.files), at+a.most); a.next++ {
		d := &a.files[a.next]
		switch {
		case p.stored(d.name) != nil: // the caller will get that error
		case p.Transfers.downloads.take(d.bytes):
			d.transfer = p.Transfers.start(func() ([]byte, error) { return p.read(a.ctx, d.name) })
		case a.next > at: // there may be room later
			return a.files[at].transfer
		}
	}
	return a.files[at].transfer
}

// forget frees the memory of the files before a position.
func (a *readAhead) forget(before int) {
	t := a.place.Transfers
	for i := a.first; i < min(before, a.next); i++ {
		if d := &a.files[i]; d.transfer != nil {
			_, _ = t.wait(d.transfer) // its bytes count until it has ended
			d.transfer = nil
			t.downloads.give(d.bytes)
		}
	}
	a.first, a.next = before, max(a.next, before)
}
