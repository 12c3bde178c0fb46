package rows_test

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"runtime"
	"strconv"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/mirroring/derived"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/rows"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

func orPanic[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// BenchmarkSift filters 2,000 orders in one batch. Half of them pass, with two fields kept and one hashed. The orders have keys,
// which pass. With keys to remember, those that pass are new to a mirror that has a million.
func BenchmarkSift(b *testing.B) {
	for _, x := range [][2]string{
		{schema.JSON, ""},
		{schema.Avro, `{"type":"record","name":"O","fields":[{"name":"id","type":"long"},{"name":"tenant","type":"string"},{"name":"total","type":"double"},
			{"name":"email","type":"string"},{"name":"address","type":"string"},{"name":"note","type":"string"}]}`},
		{schema.Protobuf, `syntax = "proto3"; message O { int64 id = 1; string tenant = 2; double total = 3; string email = 4; string address = 5; string note = 6; }`},
	} {
		settings := &mirrorpb.Filter{Format: filter.JSON, Where: []string{"tenant=t0"}, Keep: []string{"id", "total", "@key"}, Hash: []string{"email"}}
		var s *formats.Schema
		if x[1] != "" {
			s, settings.Format = orPanic(formats.Parse(&schemapb.Bundle{Schema: &schemapb.Schema{Type: x[0], Text: x[1]}})), filter.Registry
		}
		random, pairs := rand.New(rand.NewPCG(1, 2)), []recordtest.Pair(nil)
		for i := range 2000 {
			value := fmt.Appendf(nil, `{"id":%d,"tenant":"t%d","total":%d.5,"email":"%x@example.com","address":"%d Long Street, Some Town","note":"%0120x"}`,
				i, i%2, random.IntN(1000), random.Uint32(), random.IntN(500), random.Uint64())
			if s != nil {
				value = append(binary.BigEndian.AppendUint32([]byte{0}, 1), orPanic(s.FromJSON(value))...)
			}
			pairs = append(pairs, recordtest.Pair{Key: fmt.Sprint("order-", i), Value: string(value)})
		}
		checker := record.NewChecker(8<<20, 1)
		config := rows.Config{Filter: orPanic(filter.New(orPanic(filter.Parse(settings)), []byte("key"), false))}
		cache := derived.NewCache(func(context.Context, filter.Derivation, *formats.Schema, *formats.Schema) (int32, error) {
			return schema.FirstID, nil
		}, false)
		schemas := filter.Schemas{
			Find: func(schema.Tag) (filter.Schema, error) { return s, nil },
			Derive: func(f *filter.Filter, s filter.Schema, d filter.Derivation) (filter.Derived, error) {
				return cache.Get(b.Context(), f, s, d)
			},
		}
		for _, name := range []string{x[0], x[0] + "-keys"} {
			b.Run(name, func(b *testing.B) {
				if config.From, config.Keys = 0, nil; name != x[0] {
					config.Keys = keysOf(b, 1_000_000, func(int64) bool { return true })
				}
				for b.Loop() {
					b.StopTimer()
					for i := range pairs {
						pairs[i].Key = fmt.Sprint("order-", config.From+int64(i))
					}
					batch := recordtest.Batch(recordtest.Options{Codec: record.CodecZstd, Pairs: pairs, BaseOffset: config.From})
					b.StartTimer()
					builder := rows.NewBuilder(config)
					sieve := builder.Sieve(1 << 30)
					rows.Sift(&kmsg.FetchResponseTopicPartition{RecordBatches: batch}, []*rows.Sieve{sieve}, checker, schemas, func() {})
					if _, err := builder.AddSifted(sieve); err != nil || builder.Take()[0].Batches[0].NumRecords() != 1000 {
						b.Fatal(err)
					}
					if config.From = builder.Next(); config.Keys != nil {
						config.Keys.Placed(config.From)
					}
				}
			})
		}
	}
}

// keysOf returns the keys of a mirror that has a number of them.
func keysOf(b *testing.B, n int64, reserve func(int64) bool) *rows.Keys {
	keys, checker, pairs := rows.NewKeys([16]byte{}, reserve), record.NewChecker(8<<20, 1), make([]recordtest.Pair, 1000)
	replay := keys.Replay(0, &mirrorpb.Bounds{End: n})
	for base := int64(0); base < n; base += int64(len(pairs)) {
		for i := range pairs {
			pairs[i] = recordtest.Pair{Key: strconv.FormatInt(base+int64(i), 10), Value: "{}"}
		}
		if err := replay.Add(recordtest.Batch(recordtest.Options{Pairs: pairs}), base, checker); err != nil {
			b.Fatal(err)
		}
	}
	replay.Finish(0)
	return keys
}

// BenchmarkTenMillionKeys reports their memory in one partition: on the heap, as it is counted, and at most while the table grows.
func BenchmarkTenMillionKeys(b *testing.B) {
	for b.Loop() {
		var held, most int64
		keys := keysOf(b, 10_000_000, func(bytes int64) bool {
			held, most = held+bytes, max(most, held+bytes)
			return true
		})
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		runtime.KeepAlive(keys)
		b.ReportMetric(float64(stats.HeapAlloc)/1e6, "heap-MB")
		b.ReportMetric(float64(held)/1e6, "counted-MB")
		b.ReportMetric(float64(most)/1e6, "peak-MB")
	}
}
