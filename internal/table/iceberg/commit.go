package iceberg

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/isthmusdata/isthmus/internal/table"
)

// Change is the difference between two snapshots. One that adds and removes nothing can change the schema, or expire snapshots.
type Change struct {
	Schema     Schema     // must follow from the table's, and from that of each added file
	Add        []DataFile // from a Writer
	Remove     []DataFile // from Table.Files
	Properties map[string]string
	Time       int64 // Unix milliseconds
	// Merged says that the added files have exactly the rows of the removed ones. Engines that read only new rows skip such a snapshot.
	Merged bool
	// KeepFrom is a sequence number. The snapshots before it expire without waiting for History.
	KeepFrom int64
}

const (
	// maxEntries is the most files in a manifest.
	maxEntries = 2000
	// maxSmallManifests is how many manifests of less than half that a snapshot may have. Each costs a query one request.
	maxSmallManifests = 16
)

// CommitMemory estimates the bytes that a table needs while its metadata file is read or written. pointer may be empty.
func CommitMemory(pointer string) int64 {
	const fixed, perSnapshot = 256 << 10, 2 << 10
	number, _, _ := strings.Cut(path.Base(pointer), "-")
	commits, _ := strconv.ParseInt(number, 10, 64) // 0 before the first one
	return fixed + perSnapshot*min(max(commits, 0), maxSnapshots)
}

// Commit stores the files of a new snapshot. It returns the table after the change, and the files that only t refers to. Delete these
// only when the new table's pointer has replaced t's.
func (t *Table) Commit(ctx context.Context, c Change) (next *Table, garbage []string, err error) {
	if err := c.Schema.follows(t.schema); err != nil {
		return nil, nil, err
	}
	added, removed := totalsOf(c.Add), totalsOf(c.Remove)
	if c.Merged && (added.Rows != removed.Rows || added.Errors != removed.Errors) {
		return nil, nil, fmt.Errorf("a merge of %d rows has written %d", removed.Rows, added.Rows)
	}
	next = newTable(t.place, fmt.Sprintf("metadata/%05d-%s.metadata.json", t.meta.LastSequence+1, t.place.NewID()))
	next.meta, next.schema, next.totals = t.meta, c.Schema.Clone(), t.totals.plus(added, 1).plus(removed, -1)
	m := &next.meta
	m.Location, m.LastColumnID = t.place.URL, c.Schema.LastID()
	m.Properties = map[string]string{"write.parquet.compression-codec": "zstd", versionKey: strconv.Itoa(table.Version)}
	maps.Copy(m.Properties, c.Properties)
	if len(m.Schemas) == 0 {
		m.Schemas = []structType{c.Schema.describe(0)}
	} else if !c.Schema.Equal(t.schema) || t.outdated() {
		m.Schemas = append(slices.Clip(m.Schemas), c.Schema.describe(m.CurrentSchema+1))
	}
	schema := m.Schemas[len(m.Schemas)-1]

	sum := sha256.Sum256([]byte(next.pointer))
	s := snapshot{
		Sequence: t.meta.LastSequence + 1, ID: int64(binary.BigEndian.Uint64(sum[:])>>2) + 1, Parent: t.meta.CurrentSnapshot,
		Time: max(c.Time, t.meta.Updated+1), Schema: schema.ID, Summary: summarize(next.pointer, next.totals, added, removed),
	}
	s.Summary[operationKey] = c.operation()
	list, err := t.nextManifests(ctx, &c, &s, schema)
	if err != nil {
		return nil, nil, err
	}
	if s.List, err = t.place.writeList(ctx, &s, list); err != nil {
		return nil, nil, err
	}
	t.lists[s.List], next.lists[s.List] = list, list
	if m.Snapshots, garbage, err = t.expire(ctx, append(slices.Clone(m.Snapshots), s), c.KeepFrom); err != nil {
		return nil, nil, err
	}
	if err := t.listSpecs(ctx, m); err != nil {
		return nil, nil, err
	}
	for i := range list {
		if files, ok := t.manifests[list[i].Path]; ok {
			next.manifests[list[i].Path] = files
		}
	}
	m.finish()
	body, err := json.Marshal(m)
	if err != nil {
		return nil, nil, fmt.Errorf("encode %s: %w", next.pointer, err)
	}
	if err := t.place.storedAll(&s, list, c.Add); err != nil {
		return nil, nil, err
	}
	return next, garbage, t.place.put(ctx, next.pointer, body)
}

// storedAll waits for the new files of a snapshot. No metadata file may name one that has failed.
func (p *Place) storedAll(s *snapshot, list []manifest, added []DataFile) error {
	urls := []string{s.List}
	for i := range list {
		urls = append(urls, list[i].Path)
	}
	names, err := namesOf(urls)
	if err != nil {
		return err
	}
	for i := range added {
		names = append(names, added[i].Name)
	}
	return p.stored(names...)
}

func (c *Change) operation() string {
	switch {
	case c.Merged:
		return "replace"
	case len(c.Remove) == 0:
		return "append"
	case len(c.Add) == 0:
		return "delete"
	}
	return "overwrite"
}

// moved reports whether the table's files were copied to another bucket. Its metadata then has URLs that engines can't read.
func (t *Table) moved() bool { return t.pointer != "" && t.meta.Location != t.place.URL }

// outdated reports whether an older version of isthmus made the last commit. Its schema and manifests lack what some engines need.
func (t *Table) outdated() bool { return t.pointer != "" && t.meta.Properties[versionKey] == "" }

// nextManifests returns the manifests of a new snapshot. It keeps those of the current one, except for those that lose a file, and
// small ones if there are many.
func (t *Table) nextManifests(ctx context.Context, c *Change, s *snapshot, schema structType) ([]manifest, error) {
	list, err := t.list(ctx, t.current())
	if err != nil {
		return nil, err
	}
	list = slices.DeleteFunc(slices.Clone(list), func(m manifest) bool { return m.files() == 0 }) // these describe only the last change
	removed, losing := map[string]bool{}, map[string]bool{}
	for i := range c.Remove {
		removed[c.Remove[i].Name], losing[c.Remove[i].manifest] = true, true
	}
	small := func(m *manifest) bool { return m.files() < maxEntries/2 }
	smallOnes := 0
	for i := range list {
		if small(&list[i]) {
			smallOnes++
		}
	}
	var kept, replaced []manifest
	for i := range list {
		if m := &list[i]; losing[m.Path] || t.moved() || t.outdated() || (smallOnes >= maxSmallManifests && small(m)) {
			replaced = append(replaced, *m)
		} else {
			kept = append(kept, *m)
		}
	}
	files, err := t.filesOf(ctx, replaced)
	if err != nil {
		return nil, err
	}
	before := len(files)
	if files = slices.DeleteFunc(files, func(f DataFile) bool { return removed[f.Name] }); before-len(files) != len(c.Remove) {
		return nil, fmt.Errorf("only %d of %d files to remove are in snapshot %d", before-len(files), len(c.Remove), t.meta.CurrentSnapshot)
	}
	for _, f := range c.Add {
		f.snapshot, f.sequence = s.ID, s.Sequence
		files = append(files, f)
	}
	written, err := t.writeManifests(ctx, s, schema, files, false)
	if err != nil {
		return nil, err
	}
	gone, err := t.writeManifests(ctx, s, schema, c.Remove, true)
	return slices.Concat(kept, written, gone), err
}

// writeManifests stores as many manifests as some files need.
func (t *Table) writeManifests(ctx context.Context, s *snapshot, schema structType, files []DataFile, gone bool) (all []manifest, err error) {
	for spec := range int32(len(specs)) {
		for part := range slices.Chunk(slices.DeleteFunc(slices.Clone(files), func(f DataFile) bool { return f.spec() != spec }), maxEntries) {
			m, err := t.place.writeManifest(ctx, s, schema, part, gone)
			if err != nil {
				return nil, err
			}
			if all = append(all, m); gone {
				continue
			}
			for i := range part {
				part[i].manifest = m.Path
			}
			t.manifests[m.Path] = part
		}
	}
	return all, nil
}
