package iceberg

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
)

// manifest is an entry of a manifest list.
type manifest struct {
	Path          string       `avro:"manifest_path"`
	Length        int64        `avro:"manifest_length"`
	Spec          int32        `avro:"partition_spec_id"`
	Content       int32        `avro:"content"`
	Sequence      int64        `avro:"sequence_number"`
	MinSequence   int64        `avro:"min_sequence_number"`
	Snapshot      int64        `avro:"added_snapshot_id"`
	AddedFiles    int32        `avro:"added_files_count"`
	ExistingFiles int32        `avro:"existing_files_count"`
	DeletedFiles  int32        `avro:"deleted_files_count"`
	AddedRows     int64        `avro:"added_rows_count"`
	ExistingRows  int64        `avro:"existing_rows_count"`
	DeletedRows   int64        `avro:"deleted_rows_count"`
	Partitions    *[]dayBounds `avro:"partitions"`
}

type dayBounds struct {
	ContainsNull bool    `avro:"contains_null"`
	Lower        *[]byte `avro:"lower_bound"`
	Upper        *[]byte `avro:"upper_bound"`
}

// entry is a data file in a manifest. Manifests of this package list only files that are in their snapshot.
type entry struct {
	Status       int32 `avro:"status"`
	Snapshot     int64 `avro:"snapshot_id"`
	Sequence     int64 `avro:"sequence_number"`
	FileSequence int64 `avro:"file_sequence_number"`
	File         struct {
		Content   int32  `avro:"content"`
		Path      string `avro:"file_path"`
		Format    string `avro:"file_format"`
		Partition struct {
			Day *int32 `avro:"kafka_timestamp_day"`
		} `avro:"partition"`
		Rows    int64           `avro:"record_count"`
		Bytes   int64           `avro:"file_size_in_bytes"`
		Values  *[]pair[int64]  `avro:"value_counts"`
		Nulls   *[]pair[int64]  `avro:"null_value_counts"`
		Lower   *[]pair[[]byte] `avro:"lower_bounds"`
		Upper   *[]pair[[]byte] `avro:"upper_bounds"`
		Offsets *[]byte         `avro:"isthmus_offsets"`
	} `avro:"data_file"`
}

// The status of an entry.
const (
	existing = iota
	added
)

// writeManifest stores a manifest of a snapshot. All its files have the same partition spec.
func (p *Place) writeManifest(ctx context.Context, s *snapshot, schema structType, files []DataFile) (manifest, error) {
	name := "metadata/manifest-" + p.NewID()
	m := manifest{Spec: files[0].spec(), Sequence: s.Sequence, MinSequence: s.Sequence, Snapshot: s.ID, Partitions: &[]dayBounds{}}
	entries := make([]entry, len(files))
	first, last := files[0].Day, files[0].Day
	for i := range files {
		f := &files[i]
		if entries[i] = p.entryOf(f); f.snapshot == s.ID {
			entries[i].Status, m.AddedFiles, m.AddedRows = added, m.AddedFiles+1, m.AddedRows+f.Rows
		} else {
			entries[i].Status, m.ExistingFiles, m.ExistingRows = existing, m.ExistingFiles+1, m.ExistingRows+f.Rows
		}
		m.MinSequence, first, last = min(m.MinSequence, f.sequence), min(first, f.Day), max(last, f.Day)
	}
	if m.Spec == byDay {
		m.Partitions = &[]dayBounds{{Lower: new(bound(int64(first), 4)), Upper: new(bound(int64(last), 4))}}
	}
	described, err := json.Marshal(schema)
	if err != nil {
		return m, err
	}
	body, err := encodeAvro(name, manifestSchemas[m.Spec], map[string]string{
		"schema": string(described), "schema-id": strconv.Itoa(schema.ID), "format-version": "2", "content": "data",
		"partition-spec": string(specs[m.Spec].Fields), "partition-spec-id": strconv.Itoa(int(m.Spec)),
	}, entries)
	if err != nil {
		return m, err
	}
	name, err = p.putChecked(ctx, name, ".avro", body)
	m.Path, m.Length = p.url(name), int64(len(body))
	return m, err
}

func (f *DataFile) spec() int32 {
	if f.AnyDay {
		return anyDay
	}
	return byDay
}

// bound encodes a whole number as Iceberg does.
func bound(n int64, width int) []byte {
	return binary.LittleEndian.AppendUint64(nil, uint64(n))[:width]
}

func (p *Place) entryOf(f *DataFile) entry {
	e := entry{Snapshot: f.snapshot, Sequence: f.sequence, FileSequence: f.sequence}
	var values, nulls []pair[int64]
	var lower, upper []pair[[]byte]
	for _, id := range slices.Sorted(maps.Keys(f.stats)) {
		s, key := f.stats[id], int32(id)
		values, nulls = append(values, pair[int64]{key, f.Rows}), append(nulls, pair[int64]{key, s.nulls})
		if s.width > 0 {
			lower, upper = append(lower, pair[[]byte]{key, bound(s.lower, s.width)}), append(upper, pair[[]byte]{key, bound(s.upper, s.width)})
		}
	}
	offsets := make([]byte, 0, 16*len(f.Offsets))
	for _, o := range f.Offsets {
		for _, n := range []int64{int64(o.Partition), o.First, o.Last - o.First, o.Rows} {
			offsets = binary.AppendUvarint(offsets, uint64(n))
		}
	}
	d := &e.File
	d.Path, d.Format, d.Rows, d.Bytes, d.Partition.Day = p.url(f.Name), "PARQUET", f.Rows, f.Bytes, &f.Day
	d.Values, d.Nulls, d.Lower, d.Upper, d.Offsets = &values, &nulls, &lower, &upper, &offsets
	return e
}

// readManifest returns the files that a manifest lists.
func (p *Place) readManifest(ctx context.Context, url string) ([]DataFile, error) {
	name, err := nameOf(url)
	if err != nil {
		return nil, err
	}
	body, err := p.getChecked(ctx, name)
	if err != nil {
		return nil, err
	}
	files, err := decodeManifest(body)
	if err != nil {
		return nil, fmt.Errorf("manifest %s is damaged: %w", p.Prefix+name, err)
	}
	for i := range files {
		files[i].manifest = url
	}
	return files, nil
}

func decodeManifest(body []byte) ([]DataFile, error) {
	entries, err := decodeAvro[entry](body)
	if err != nil {
		return nil, err
	}
	files := make([]DataFile, len(entries))
	for i := range entries {
		if files[i], err = entries[i].dataFile(); err != nil {
			return nil, fmt.Errorf("entry %d: %w", i, err)
		}
	}
	return files, nil
}

func (e *entry) dataFile() (f DataFile, err error) {
	d := &e.File
	f = DataFile{Bytes: d.Bytes, Rows: d.Rows, AnyDay: d.Partition.Day == nil, stats: map[int]*columnStats{}, snapshot: e.Snapshot, sequence: e.FileSequence}
	if f.Name, err = nameOf(d.Path); err != nil {
		return f, err
	}
	if d.Nulls == nil || d.Lower == nil || d.Upper == nil || d.Offsets == nil || len(*d.Lower) != len(*d.Upper) {
		return f, errors.New("it lacks statistics")
	}
	if !f.AnyDay {
		f.Day = *d.Partition.Day
	}
	for _, nulls := range *d.Nulls {
		f.stats[int(nulls.Key)] = &columnStats{nulls: nulls.Value}
	}
	for i, lower := range *d.Lower {
		s, upper := f.stats[int(lower.Key)], (*d.Upper)[i].Value
		switch width := len(upper); {
		case s == nil || len(lower.Value) != width || width != 4 && width != 8:
			return f, fmt.Errorf("field %d has invalid bounds", lower.Key)
		case width == 4:
			s.width, s.lower, s.upper = width, int64(int32(binary.LittleEndian.Uint32(lower.Value))), int64(int32(binary.LittleEndian.Uint32(upper)))
		default:
			s.width, s.lower, s.upper = width, int64(binary.LittleEndian.Uint64(lower.Value)), int64(binary.LittleEndian.Uint64(upper))
		}
	}
	f.Offsets, err = decodeOffsets(*d.Offsets)
	return f, err
}

func decodeOffsets(b []byte) (all []Offsets, err error) {
	for len(b) > 0 {
		var four [4]int64
		for i := range four {
			n, size := binary.Uvarint(b)
			if size <= 0 || n > math.MaxInt64/2 {
				return nil, errors.New("its offsets are invalid")
			}
			four[i], b = int64(n), b[size:]
		}
		all = append(all, Offsets{Partition: int32(four[0]), First: four[1], Last: four[1] + four[2], Rows: four[3]})
	}
	return all, nil
}

// writeList stores the manifest list of a snapshot, and returns its URL.
func (p *Place) writeList(ctx context.Context, s *snapshot, manifests []manifest) (string, error) {
	name := "metadata/snap-" + p.NewID()
	header := map[string]string{"snapshot-id": strconv.FormatInt(s.ID, 10), "sequence-number": strconv.FormatInt(s.Sequence, 10), "format-version": "2"}
	if s.Parent != 0 {
		header["parent-snapshot-id"] = strconv.FormatInt(s.Parent, 10)
	}
	body, err := encodeAvro(name, listSchema, header, manifests)
	if err != nil {
		return "", err
	}
	name, err = p.putChecked(ctx, name, ".avro", body)
	return p.url(name), err
}

func (p *Place) readList(ctx context.Context, url string) ([]manifest, error) {
	name, err := nameOf(url)
	if err != nil {
		return nil, err
	}
	body, err := p.getChecked(ctx, name)
	if err != nil {
		return nil, err
	}
	manifests, err := decodeAvro[manifest](body)
	if err != nil {
		return nil, fmt.Errorf("manifest list %s is damaged: %w", p.Prefix+name, err)
	}
	return manifests, nil
}
