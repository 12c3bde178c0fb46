//go:build e2e

package cluster

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// TestI16AChangedMirrorEqualsANewOne changes a filter, the source's schema and its compaction at random. After each change, the mirror must
// equal a new one with the same terms, and a table made of its records must be the source's table, filtered.
func TestI16AChangedMirrorEqualsANewOne(t *testing.T) {
	t.Parallel()
	for text := range strings.SplitSeq(cmp.Or(os.Getenv("ISTHMUS_FILTER_SEEDS"), "1,2,3"), ",") {
		seed, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		format := []string{schema.JSON, schema.Avro, schema.Protobuf}[seed%3]
		t.Run(fmt.Sprint(seed, "-", format), func(t *testing.T) {
			t.Parallel()
			w := newChangingMirror(t, seed, format)
			for range 8 {
				[]func(){w.changeFilter, w.changeFilter, w.changeFilter, w.addField, w.toggleCompaction}[w.rng.IntN(5)]()
				w.write()
				w.check()
			}
		})
	}
}

// filterTerms is a filter as the model knows it. It always keeps the key, and the field "id".
type filterTerms struct{ tenants, fields []string }

func (f filterTerms) flags() string {
	flags := " --keep @key,id," + strings.Join(f.fields, ",")
	for _, tenant := range without(filterTenants, f.tenants) { // a list would need a space
		flags += " --where tenant!=" + tenant
	}
	return flags
}

var filterTenants = []string{"a", "b", "c"}

type changingMirror struct {
	*desk
	rng      *rand.Rand
	producer *kgo.Client
	format   string
	encode   func(text []byte) []byte

	fields    []string                     // of the source, beside id and tenant
	table     map[string]map[string]string // of the source, by key
	written   int64
	compacted bool

	terms     filterTerms
	widerFrom int64 // earlier records have passed a narrower filter
	moved     bool  // a row has changed its tenant
	wasOn     bool  // compaction was on at some time since the last copy began, and is off now
	mirrors   int
}

func newChangingMirror(t *testing.T, seed uint64, format string) *changingMirror {
	p := play(t)
	w := &changingMirror{
		desk: newDesk(t, "ISTHMUS_CONTROL="+p.control, "ISTHMUS_BROKERS="+p.kafka), rng: rand.New(rand.NewPCG(seed, 0)), producer: p.client(), format: format,
		fields: []string{"f0", "f1"}, table: map[string]map[string]string{}, terms: filterTerms{[]string{"a", "b"}, []string{"f0", "f1"}},
	}
	w.runs("topic create source --config min.compaction.lag.ms=3600000") // so that two mirrors read the same records
	w.addField()
	w.write()
	w.runs("mirror create copy --from source --share out --freshness 100ms --wait 1m" + w.terms.flags())
	return w
}

func (w *changingMirror) addField() {
	w.fields = append(w.fields, fmt.Sprint("f", len(w.fields)))
	if w.encode = func(text []byte) []byte { return text }; w.format == schema.JSON {
		return
	}
	var avro, protobuf []string
	for i, name := range append([]string{"id", "tenant"}, w.fields...) {
		avro, protobuf = append(avro, `{"name":"`+name+`","type":"string","default":"made up"}`), append(protobuf, fmt.Sprintf("string %s = %d;", name, i+1))
	}
	file, text := "row.avsc", `{"type":"record","name":"Row","fields":[`+strings.Join(avro, ",")+"]}"
	if w.format == schema.Protobuf {
		file, text = "row.proto", `syntax = "proto3"; message Row {`+strings.Join(protobuf, " ")+"}"
	}
	w.saves(file, text)
	id := decode[struct{ ID int32 }](w.t, w.runs("schema add source "+file+" -o json")).ID
	parsed, err := formats.Parse(&schemapb.Bundle{Schema: &schemapb.Schema{Type: w.format, Text: text}})
	if err != nil {
		w.t.Fatal(err)
	}
	w.encode = func(text []byte) []byte {
		payload, err := parsed.FromJSON(text)
		if err != nil {
			w.t.Fatal(err)
		}
		return append(schema.AppendID(nil, id), payload...)
	}
}

// write inserts, updates and deletes rows. A row changes its tenant only while the source is compacted.
func (w *changingMirror) write() {
	var records []*kgo.Record
	for range 12 {
		n := w.rng.IntN(9)
		key := fmt.Sprint("k", n)
		r, old := &kgo.Record{Topic: "source", Key: []byte(key)}, w.table[key]
		if records, w.written = append(records, r), w.written+1; w.rng.IntN(4) == 0 {
			delete(w.table, key)
			continue
		}
		row := map[string]string{"id": key, "tenant": cmp.Or(old["tenant"], filterTenants[n%3])}
		if w.compacted && w.rng.IntN(3) == 0 {
			row["tenant"], w.moved = filterTenants[w.rng.IntN(3)], true
		}
		for _, name := range w.fields {
			row[name] = fmt.Sprint(name, "-", w.written)
		}
		text, err := json.Marshal(row)
		if err != nil {
			w.t.Fatal(err)
		}
		w.table[key], r.Value = row, w.encode(text)
	}
	if err := w.producer.ProduceSync(w.t.Context(), records...).FirstErr(); err != nil {
		w.t.Fatal(err)
	}
}

func (w *changingMirror) some(all []string) (some []string) {
	for len(some) == 0 {
		some = slices.DeleteFunc(slices.Clone(all), func(string) bool { return w.rng.IntN(3) == 0 })
	}
	return some
}

func (w *changingMirror) changeFilter() {
	was, history := w.terms, w.rng.IntN(4) == 0
	if w.terms = (filterTerms{w.some(filterTenants), w.some(w.fields)}); w.rng.IntN(3) == 0 { // chance alone seldom hides nothing
		w.terms = filterTerms{sortedSet(slices.Concat(was.tenants, w.terms.tenants)), sortedSet(slices.Concat(was.fields, w.terms.fields))}
	}
	w.runs("mirror alter copy --remove-filter --yes" + w.terms.flags() + map[bool]string{true: " --history"}[history])
	switch hides := !includes(w.terms.tenants, was.tenants) || !includes(w.terms.fields, was.fields); {
	case hides || history:
		w.widerFrom, w.wasOn = 0, false
	case !includes(was.tenants, w.terms.tenants) || !includes(was.fields, w.terms.fields):
		w.widerFrom = w.written
	}
}

func (w *changingMirror) toggleCompaction() {
	if w.compacted = !w.compacted; !w.compacted {
		w.runs("topic alter source --config cleanup.policy=delete --yes")
		w.wasOn = true
		return
	}
	const compact = "topic alter source --config cleanup.policy=compact --yes"
	if w.widerFrom > 0 {
		w.types("", compact, 1, "--history")
		w.runs("mirror alter copy --history --yes")
	}
	w.runs(compact)
	w.widerFrom, w.wasOn = 0, false
}

type mirroredRow struct {
	Offset int64
	Key    string
	Value  map[string]any // nil for a tombstone
}

// read returns a mirror's records, without the fields that are null.
func (w *changingMirror) read(name string) (all []mirroredRow) {
	w.runs("mirror describe "+name+" --wait 1m", "following")
	for line := range strings.Lines(w.runs("consume " + name + " -o json")) {
		printed := decode[struct {
			Offset int64
			Key    string
			Value  *string
			JSON   map[string]any `json:"value_json"`
		}](w.t, line)
		r := mirroredRow{printed.Offset, printed.Key, printed.JSON}
		if printed.JSON == nil && printed.Value != nil { // it has no schema
			r.Value = decode[map[string]any](w.t, *printed.Value)
		}
		maps.DeleteFunc(r.Value, func(_ string, v any) bool { return v == nil })
		all = append(all, r)
	}
	return all
}

func (w *changingMirror) check() {
	w.mirrors++
	fresh := fmt.Sprint("fresh-", w.mirrors)
	w.runs("mirror create " + fresh + " --from source --share out --freshness 100ms --wait 0" + w.terms.flags())
	changed, made := w.read("copy"), w.read(fresh)
	w.runs("mirror delete " + fresh + " --yes")
	// A wider filter applies only to later records, and so do deletes of the keys that it adds. What compaction has deleted stays deleted.
	exact := w.widerFrom == 0 && !w.wasOn
	shown := func(all []mirroredRow) string {
		return fmt.Sprint(slices.DeleteFunc(slices.Clone(all), func(r mirroredRow) bool { return r.Offset < w.widerFrom || (r.Value == nil && !exact) }))
	}
	if shown(changed) != shown(made) {
		w.t.Fatalf("the mirror has\n%v\nand a new one\n%v", changed, made)
	}
	if w.widerFrom > 0 || (w.moved && !w.compacted) { // in a topic without compaction, a row that leaves the filter is no delete
		return
	}
	got, want := map[string]map[string]any{}, map[string]map[string]any{}
	for _, r := range changed {
		if got[r.Key] = r.Value; r.Value == nil {
			delete(got, r.Key)
		}
	}
	for key, row := range w.table {
		if slices.Contains(w.terms.tenants, row["tenant"]) {
			want[key] = map[string]any{}
			for name, value := range row {
				if name == "id" || slices.Contains(w.terms.fields, name) {
					want[key][name] = value
				}
			}
		}
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		w.t.Fatalf("the partner's table is\n%v\nand the source's, filtered\n%v", got, want)
	}
}
