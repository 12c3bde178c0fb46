package iceberg

import (
	"bytes"
	"compress/flate"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/avro"
	"github.com/twmb/avro/ocf"
)

// The Avro schemas of manifests and manifest lists, with the field ids of Iceberg's specification.
var (
	listSchema = avro.MustParse(avroRecord("manifest_file",
		required("manifest_path", 500, `"string"`), required("manifest_length", 501, `"long"`), required("partition_spec_id", 502, `"int"`),
		required("content", 517, `"int"`), required("sequence_number", 515, `"long"`), required("min_sequence_number", 516, `"long"`),
		required("added_snapshot_id", 503, `"long"`),
		required("added_files_count", 504, `"int"`), required("existing_files_count", 505, `"int"`), required("deleted_files_count", 506, `"int"`),
		required("added_rows_count", 512, `"long"`), required("existing_rows_count", 513, `"long"`), required("deleted_rows_count", 514, `"long"`),
		optional("partitions", 507, `{"type":"array","element-id":508,"items":`+avroRecord("r508",
			required("contains_null", 509, `"boolean"`), optional("lower_bound", 510, `"bytes"`), optional("upper_bound", 511, `"bytes"`))+`}`),
	))
	manifestSchemas = []*avro.Schema{
		byDay:  manifestSchema(optional(dayName, dayID, `{"type":"int","logicalType":"date"}`)),
		anyDay: manifestSchema(),
	}
)

// offsetsID is the id of the field that Iceberg doesn't define. It is far from those of the specification and of partitions.
const offsetsID = 90_001

func manifestSchema(partition ...string) *avro.Schema {
	return avro.MustParse(avroRecord("manifest_entry",
		required("status", 0, `"int"`), optional("snapshot_id", 1, `"long"`), optional("sequence_number", 3, `"long"`), optional("file_sequence_number", 4, `"long"`),
		required("data_file", 2, avroRecord("r2",
			required("content", 134, `"int"`), required("file_path", 100, `"string"`), required("file_format", 101, `"string"`),
			required("partition", 102, avroRecord("r102", partition...)), required("record_count", 103, `"long"`), required("file_size_in_bytes", 104, `"long"`),
			optional("column_sizes", 108, byField(117, `"long"`)),
			optional("value_counts", 109, byField(119, `"long"`)), optional("null_value_counts", 110, byField(121, `"long"`)),
			optional("lower_bounds", 125, byField(126, `"bytes"`)), optional("upper_bounds", 128, byField(129, `"bytes"`)),
			optional("isthmus_offsets", offsetsID, `"bytes"`),
		)),
	))
}

func avroRecord(name string, fields ...string) string {
	return fmt.Sprintf(`{"type":"record","name":%q,"fields":[%s]}`, name, strings.Join(fields, ","))
}

func required(name string, id int, of string) string {
	return fmt.Sprintf(`{"name":%q,"type":%s,"field-id":%d}`, name, of, id)
}

func optional(name string, id int, of string) string {
	return fmt.Sprintf(`{"name":%q,"type":["null",%s],"default":null,"field-id":%d}`, name, of, id)
}

// byField returns the type of a map from field ids to values. Avro's own maps have only strings as keys.
func byField(keyID int, of string) string {
	pair := avroRecord(fmt.Sprintf("k%d_v%d", keyID, keyID+1), required("key", keyID, `"int"`), required("value", keyID+1, of))
	return `{"type":"array","logicalType":"map","items":` + pair + `}`
}

// pair is an element of such a map.
type pair[V any] struct {
	Key   int32 `avro:"key"`
	Value V     `avro:"value"`
}

// encodeAvro returns an object container file. Its sync marker follows from its name, so equal calls give equal bytes.
func encodeAvro[T any](name string, schema *avro.Schema, metadata map[string]string, all []T) ([]byte, error) {
	sum := sha256.Sum256([]byte(name))
	options := []ocf.WriterOpt{ocf.WithCodec(ocf.DeflateCodec(flate.BestSpeed)), ocf.WithSyncMarker([16]byte(sum[:]))}
	for _, key := range slices.Sorted(maps.Keys(metadata)) { // one by one, because the library writes a map in random order
		options = append(options, ocf.WithMetadata(map[string][]byte{key: []byte(metadata[key])}))
	}
	var body bytes.Buffer
	w, err := ocf.NewWriter(&body, schema, options...)
	if err != nil {
		return nil, fmt.Errorf("encode %s: %w", name, err)
	}
	for i := 0; i < len(all) && err == nil; i++ {
		err = w.Encode(&all[i])
	}
	if err = errors.Join(err, w.Close()); err != nil {
		return nil, fmt.Errorf("encode %s: %w", name, err)
	}
	return body.Bytes(), nil
}

// maxAvroRecords is far more than a manifest or a manifest list of this package has.
const maxAvroRecords = 100_000

func decodeAvro[T any](body []byte) (all []T, err error) {
	r, err := ocf.NewReader(bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	for len(all) < maxAvroRecords {
		var one T
		if err := r.Decode(&one); errors.Is(err, io.EOF) {
			return all, nil
		} else if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return nil, fmt.Errorf("it has more than %d records", maxAvroRecords)
}
