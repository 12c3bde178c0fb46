package iceberg

import (
	"context"
	"fmt"
	"path"
	"slices"
)

// Table is a table as of one metadata file. It never changes. Only one goroutine may use it, because it caches what it has read.
type Table struct {
	place   *Place
	pointer string
	meta    metadata
	schema  Schema
	totals  Totals

	lists     map[string][]manifest // by URL
	manifests map[string][]DataFile // by URL
}

// New returns a table that has no commit yet.
func New(p *Place, uuid [16]byte) *Table {
	t := newTable(p, "")
	t.meta.UUID = fmt.Sprintf("%x-%x-%x-%x-%x", uuid[:4], uuid[4:6], uuid[6:8], uuid[8:10], uuid[10:])
	return t
}

// Open reads the metadata file of a table.
func Open(ctx context.Context, p *Place, pointer string) (*Table, error) {
	body, err := p.get(ctx, pointer)
	if err != nil {
		return nil, err
	}
	t := newTable(p, pointer)
	if err := t.parse(body); err != nil {
		return nil, fmt.Errorf("metadata %s is damaged: %w", p.Prefix+pointer, err)
	}
	return t, nil
}

func newTable(p *Place, pointer string) *Table {
	return &Table{place: p, pointer: pointer, lists: map[string][]manifest{}, manifests: map[string][]DataFile{}}
}

// Pointer returns the name of the metadata file, or "" before the first commit.
func (t *Table) Pointer() string { return t.pointer }

// Schema returns the current schema.
func (t *Table) Schema() Schema { return t.schema.Clone() }

// Totals counts the current snapshot.
func (t *Table) Totals() Totals { return t.totals }

// Snapshots returns how many snapshots the table keeps.
func (t *Table) Snapshots() int { return len(t.meta.Snapshots) }

// current returns the current snapshot, or nil before the first commit.
func (t *Table) current() *snapshot {
	if len(t.meta.Snapshots) == 0 {
		return nil
	}
	return &t.meta.Snapshots[len(t.meta.Snapshots)-1]
}

// Files returns the data files of the current snapshot. It reads all manifests.
func (t *Table) Files(ctx context.Context) ([]DataFile, error) {
	list, err := t.list(ctx, t.current())
	if err != nil {
		return nil, err
	}
	return t.filesOf(ctx, list)
}

// Referenced returns the names of all files that any kept snapshot needs. It reads all manifest lists and manifests, past the cache,
// because a history may have thousands.
func (t *Table) Referenced(ctx context.Context) (map[string]bool, error) {
	urls := map[string]bool{}
	var manifests []manifest
	stop := t.readListsAhead(ctx, t.meta.Snapshots)
	defer func() { stop() }()
	for i := range t.meta.Snapshots {
		s := &t.meta.Snapshots[i]
		if urls[s.List] = true; !replacedFor(t.meta.Snapshots, i, metadataKept, t.meta.Updated) {
			urls[s.Summary[pointerKey]] = true
		}
		list, err := t.place.readList(ctx, s.List)
		if err != nil {
			return nil, err
		}
		for k := range list {
			if !urls[list[k].Path] {
				urls[list[k].Path], manifests = true, append(manifests, list[k])
			}
		}
	}
	stop()
	stop = t.readManifestsAhead(ctx, manifests)
	for i := range manifests {
		files, err := t.place.readManifest(ctx, &manifests[i])
		if err != nil {
			return nil, err
		}
		for n := range files {
			urls[files[n].Name] = true
		}
	}
	names := make(map[string]bool, len(urls))
	for url := range urls {
		name, err := nameOf(url)
		if err != nil {
			return nil, err
		}
		names[name] = true
	}
	return names, nil
}

// AddedSince returns the names of the files that the commits after an earlier pointer have added, and perhaps some older ones. known is
// false if the table no longer keeps the snapshot of that pointer.
func (t *Table) AddedSince(ctx context.Context, pointer string) (names []string, known bool, err error) {
	all := t.meta.Snapshots
	i := slices.IndexFunc(all, func(s snapshot) bool { return path.Base(s.Summary[pointerKey]) == path.Base(pointer) })
	if i < 0 {
		return nil, false, nil
	}
	var urls []string
	for i++; i < len(all); i++ {
		added, err := t.onlyIn(ctx, &all[i], &all[i-1])
		if err != nil {
			return nil, false, err
		}
		if urls = append(urls, added...); !replacedFor(all, i, metadataKept, t.meta.Updated) {
			urls = append(urls, all[i].Summary[pointerKey])
		}
	}
	names, err = namesOf(urls)
	return names, true, err
}

// list returns the manifests of a snapshot, which may be nil. Callers must not change them.
func (t *Table) list(ctx context.Context, s *snapshot) (list []manifest, err error) {
	if s == nil {
		return nil, nil
	}
	list, ok := t.lists[s.List]
	if !ok {
		if list, err = t.place.readList(ctx, s.List); err != nil {
			return nil, err
		}
		t.lists[s.List] = list
	}
	return list, nil
}

func (t *Table) filesOf(ctx context.Context, manifests []manifest) (all []DataFile, err error) {
	defer t.readManifestsAhead(ctx, manifests)()
	for i := range manifests {
		url := manifests[i].Path
		files, ok := t.manifests[url]
		if !ok {
			if files, err = t.place.readManifest(ctx, &manifests[i]); err != nil {
				return nil, err
			}
			t.manifests[url] = files
		}
		all = append(all, files...)
	}
	return all, nil
}

// readListsAhead is Place.ReadAhead for the manifest lists of some snapshots. It leaves out cached ones, and those whose reading will
// fail at their names.
func (t *Table) readListsAhead(ctx context.Context, snapshots []snapshot) (stop func()) {
	var files []download
	for i := range snapshots {
		_, cached := t.lists[snapshots[i].List]
		if name, err := nameOf(snapshots[i].List); err == nil && !cached {
			files = append(files, download{name: name}) // a list is small
		}
	}
	return t.place.readAhead(ctx, files, metadataAhead)
}

// readManifestsAhead does the same for manifests.
func (t *Table) readManifestsAhead(ctx context.Context, manifests []manifest) (stop func()) {
	var files []download
	for i := range manifests {
		m := &manifests[i]
		_, cached := t.manifests[m.Path]
		if name, err := nameOf(m.Path); err == nil && !cached && m.files() > 0 {
			files = append(files, download{name: name, bytes: m.Length})
		}
	}
	return t.place.readAhead(ctx, files, metadataAhead)
}
