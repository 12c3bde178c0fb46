package iceberg

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"path"
	"strings"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

// Store is the part of a bucket that a table needs.
type Store interface {
	objstore.Putter
	objstore.Getter
}

// Place is where a table's files are. Their names are relative to it. Only one goroutine may use it at a time.
type Place struct {
	Store  Store
	Prefix string // of the keys, with a slash at the end
	URL    string // the same folder as engines name it, without a slash at the end
	// NewID returns the part of a file's name that makes it unique. It has letters, digits and dashes, and nobody can guess it.
	NewID func() string
	// Transfers lets requests run in the background; nil: none does. Call Close if files were stored with it.
	Transfers *Transfers

	uploads map[string]*transfer // by name
	started []*transfer          // the same in their order, which the simulation needs
	ahead   *readAhead
}

func (p *Place) url(name string) string { return p.URL + "/" + name }

// nameOf returns the name of the file at a URL. It doesn't compare the folder, because a table may have moved to another bucket.
func nameOf(url string) (string, error) {
	folder, file := path.Base(path.Dir(url)), path.Base(url)
	if (folder != "data" && folder != "metadata") || file == "." || file == ".." {
		return "", fmt.Errorf("%.300q is no file of a table", url)
	}
	return folder + "/" + file, nil
}

func namesOf(urls []string) (names []string, err error) {
	names = make([]string, len(urls))
	for i, url := range urls {
		if names[i], err = nameOf(url); err != nil {
			return nil, err
		}
	}
	return names, nil
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// put stores a file. Only this call knows the name, so an object that exists is from an attempt that the store has repeated.
func (p *Place) put(ctx context.Context, name string, body []byte) error {
	err := p.Store.PutNew(ctx, p.Prefix+name, [][]byte{body}, crc32.Checksum(body, castagnoli))
	if err != nil && !errors.Is(err, objstore.ErrExists) {
		return fmt.Errorf("store %s: %w", p.Prefix+name, err)
	}
	return nil
}

// putChecked uploads a file whose name ends with its checksum and an extension, and returns that name. Parquet's footers and Avro's blocks have
// no checksums, and a merge would copy damage into files that look sound.
func (p *Place) putChecked(ctx context.Context, stem, extension string, body []byte) (name string, err error) {
	name = stem + checksum(body) + extension
	return name, p.upload(ctx, name, body)
}

func checksum(body []byte) string { return fmt.Sprintf("-%08x", crc32.Checksum(body, castagnoli)) }

// Intact reports whether a file with a CRC-32C can have a name. Only the names of metadata files have no checksum.
func Intact(name string, crc uint32) bool {
	return path.Ext(name) == ".json" || strings.HasSuffix(name, fmt.Sprintf("-%08x", crc)+path.Ext(name))
}

// ErrDamaged means that a file has changed since it was stored.
var ErrDamaged = errors.New("is damaged: its checksum is not the one in its name")

// getChecked reads a file of putChecked.
func (p *Place) getChecked(ctx context.Context, name string) ([]byte, error) {
	body, err := p.get(ctx, name)
	if err == nil && !strings.HasSuffix(name, checksum(body)+path.Ext(name)) {
		return nil, fmt.Errorf("%s %w", p.Prefix+name, ErrDamaged)
	}
	return body, err
}

// get returns a file, which may be on its way to the bucket, or from it.
func (p *Place) get(ctx context.Context, name string) ([]byte, error) {
	if err := p.stored(name); err != nil {
		return nil, err
	}
	if x := p.ahead.reach(name); x != nil {
		return p.Transfers.wait(x)
	}
	return p.read(ctx, name)
}

func (p *Place) read(ctx context.Context, name string) ([]byte, error) {
	body, err := p.Store.GetRange(ctx, p.Prefix+name, 0, -1)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", p.Prefix+name, err)
	}
	return body, nil
}
