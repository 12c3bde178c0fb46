package jobs

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/segmenttest"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// written stores small segments, each with a batch of every partition, and returns a task that compacts them.
func (b *fixture) written(segments, partitions, size int) Task {
	b.t.Helper()
	t := Task{Number: segment.FirstTask + 9, Kind: Compaction, Share: "default", Runs: make([]Run, partitions), Encrypt: true,
		Output: segment.Object{Share: "default", Group: "maintenance", ID: segment.ID{Incarnation: 1, Session: 5, Sequence: segment.FirstTask + 9}}}
	for i := range segments {
		o := segment.Object{Share: "default", Group: "prod", ID: segment.ID{Incarnation: 1, Session: 2, Sequence: uint64(i + 1)}}
		builder := segment.NewBuilder("main", "default")
		for p := range partitions {
			builder.Add(topic.Partition{Index: int32(p)}, recordtest.Batch(recordtest.Options{Records: 2, Size: size, Time: int64(i), Seed: uint64(i*partitions + p)}))
		}
		sealed, err := builder.Finish(o.ID)
		if err != nil {
			b.t.Fatal(err)
		}
		if err := b.storeSegment(o, &sealed); err != nil {
			b.t.Fatal(err)
		}
		for p, row := range sealed.Manifest.Rows {
			t.Runs[p].Partition = row.Partition
			t.Runs[p].Locations = append(t.Runs[p].Locations, segment.Location{Partition: row.Partition, Base: topic.Offset(100 + 2*i), Records: row.Records, Epoch: 1,
				Object: o, Size: sealed.Manifest.Size, Position: row.Position, Length: row.Length, MaxTimestamp: row.MaxTimestamp})
			segmenttest.GiveKey(&t.Runs[p].Locations[i], segmenttest.Secret(o.ID))
		}
	}
	return t
}

// storeSegment stores a segment with its segmenttest.Secret.
func (b *fixture) storeSegment(o segment.Object, sealed *segment.Sealed) error {
	body := [][]byte{segmenttest.Object(sealed, segmenttest.Secret(o.ID))}
	return b.stores["default"].PutNew(b.t.Context(), segment.Key("main", o), body, objstore.Sum(body))
}

// bytesOf returns the decrypted bytes of a location.
func (b *fixture) bytesOf(l *segment.Location) ([]byte, error) {
	data, err := b.stores["default"].Store.GetRange(b.t.Context(), segment.Key("main", l.Object), int64(l.Position), int64(l.Length))
	if err != nil {
		return nil, err
	}
	return data, l.Encryption.Apply(data, int64(l.Position))
}

// merged returns the object that a compaction has stored, after checking it.
func (b *fixture) merged(r Result) []byte {
	b.t.Helper()
	return b.stored(r.Outputs[0])
}

func (b *fixture) stored(o Output) []byte {
	b.t.Helper()
	data, err := b.stores["default"].Store.GetRange(b.t.Context(), segment.Key("main", o.Object), 0, -1)
	if err != nil {
		b.t.Fatalf("%v: %s", err, b.log)
	}
	if err := segment.Verify(bytes.NewReader(data), int64(len(data))); err != nil {
		b.t.Fatal(err)
	}
	if data, err = segment.Decrypt(data, o.Secret); err != nil {
		b.t.Fatal(err)
	}
	if err := segment.Verify(bytes.NewReader(data), int64(len(data))); err != nil || uint32(len(data)) != o.Size {
		b.t.Fatalf("%d bytes, reported %d: %v", len(data), o.Size, err)
	}
	return data
}

// check compares a range with the segments that it replaces.
func (b *fixture) check(data []byte, x *Range, inputs []segment.Location) {
	b.t.Helper()
	var sum segment.Inputs
	for i := range inputs {
		sum.Add(&inputs[i])
	}
	if x.Inputs != sum || x.Base != inputs[0].Base || x.End() != inputs[len(inputs)-1].End() || x.Empty != 0 {
		b.t.Fatalf("the range %+v replaces %d locations from %d to %d", x, len(inputs), inputs[0].Base, inputs[len(inputs)-1].End())
	}
	rest := data[x.Position : x.Position+x.Length]
	for i := range inputs {
		l := &inputs[i]
		want, err := b.bytesOf(l)
		if err != nil {
			b.t.Fatal(err)
		}
		got := record.Batch(rest[:l.Length])
		if got.BaseOffset() != int64(l.Base) || got.Epoch() != 1 || !bytes.Equal(got[record.HeaderSize:], want[record.HeaderSize:]) {
			b.t.Fatalf("%s at %d is another batch", l.Partition, l.Base)
		}
		rest = rest[l.Length:]
	}
	if len(rest) > 0 {
		b.t.Fatalf("%d bytes more than the inputs", len(rest))
	}
}

func TestCompacts(t *testing.T) {
	for name, tc := range map[string]struct {
		size   int
		memory int64
		gets   int // 0: any number
		parts  bool
	}{
		"all at once":             {100, 1 << 20, 6, false},
		"in parts":                {100, 2000, 0, false},
		"larger than a part":      {400_000, 1 << 30, 6, true},
		"larger, and little room": {400_000, 6 << 20, 0, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newFixture(t)
				b.worker.cfg.Memory, b.worker.cfg.PartBytes = tc.memory, objstore.MinPart
				task := b.written(6, 4, tc.size)
				b.tasks = []Task{task}
				b.stores["default"].asked = nil
				b.run(time.Minute)
				if len(b.results) != 1 || b.results[0].Failed || len(b.results[0].Ranges) != 4 || len(b.results[0].Damaged) > 0 {
					t.Fatalf("%+v, %s", b.results, b.log)
				}
				data := b.merged(b.results[0])
				for i := range task.Runs {
					b.check(data, &b.results[0].Ranges[i], task.Runs[i].Locations)
				}
				gets, parts := 0, false
				for _, asked := range b.stores["default"].asked {
					if strings.HasPrefix(asked, "get") {
						gets++
					}
					parts = parts || strings.HasPrefix(asked, "multipart")
				}
				if (tc.gets > 0 && gets != tc.gets) || parts != tc.parts {
					t.Errorf("%d GETs, in parts %t", gets, parts)
				}
			})
		})
	}
}

// paced takes time for each upload, and may refuse them.
type paced struct {
	*bucket
	rate    int64 // bytes per second
	refuses bool
}

func (p *paced) PutNew(ctx context.Context, key string, body [][]byte, crc uint32) error {
	if p.refuses {
		return &objstore.Error{Op: "put", Name: key, Class: objstore.ErrUnavailable}
	}
	time.Sleep(time.Duration(objstore.Size(body)) * time.Second / time.Duration(p.rate))
	return p.bucket.PutNew(ctx, key, body, crc)
}

// TestOneRequestIfTheBucketIsFast: a merge that fits into memory is stored whole, if the last large upload was fast enough for that.
func TestOneRequestIfTheBucketIsFast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFixture(t)
		b.worker.cfg.PartBytes = objstore.MinPart
		task := b.written(6, 4, 300_000) // 14 MB
		store := &paced{bucket: b.stores["default"]}
		for _, step := range []struct {
			name         string
			memory, rate int64
			refuses      bool
			parts        bool
		}{
			{"nothing is known", 1 << 30, 2e6, false, true},
			{"the parts were fast", 1 << 30, 2e6, false, false},
			{"too little memory", 10e6, 2e6, false, true},
			{"it fails", 1 << 30, 2e6, true, false},
			{"after the failure", 1 << 30, 2e6, false, true},
			{"although those parts were fast", 1 << 30, 2e6, false, true},
			{"a day later, it becomes slow", 1 << 30, 1e6, false, false},
			{"it was slow", 1 << 30, 1e6, false, true},
		} {
			if strings.HasPrefix(step.name, "a day later") {
				time.Sleep(partsFor)
			}
			b.worker.cfg.Memory, store.rate, store.refuses, store.asked = step.memory, step.rate, step.refuses, nil
			got, err := b.worker.compact(t.Context(), store, task)
			parts := slices.ContainsFunc(store.asked, func(asked string) bool { return strings.HasPrefix(asked, "multipart") })
			if (err != nil) != step.refuses || parts != step.parts {
				t.Fatalf("%s: in parts %t, %v", step.name, parts, err)
			}
			if err == nil {
				b.check(b.stored(got.Outputs[0]), &got.Ranges[3], task.Runs[3].Locations)
			}
		}
	})
}

// TestDamageIsLeftOut: what can't be read is reported with its location, and neither copied nor dropped. The rest is compacted.
func TestDamageIsLeftOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFixture(t)
		task := b.written(5, 2, 100)
		bad, gone := &task.Runs[0].Locations[2], &task.Runs[1].Locations[4].Object
		key := segment.Key("main", bad.Object)
		data, err := b.stores["default"].Store.GetRange(t.Context(), key, 0, -1)
		if err != nil {
			t.Fatal(err)
		}
		data = bytes.Clone(data)
		data[bad.Position+record.HeaderSize+5] ^= 1
		for _, o := range []string{key, segment.Key("main", *gone)} {
			if err := b.stores["default"].Store.Delete(t.Context(), o); err != nil {
				t.Fatal(err)
			}
		}
		b.store("default", key, string(data))
		b.tasks = []Task{task}
		b.run(time.Minute)
		if len(b.results) != 1 || b.results[0].Failed {
			t.Fatalf("%+v, %s", b.results, b.log)
		}
		r := b.results[0]
		merged := b.merged(r)
		if len(r.Ranges) != 3 || len(r.Damaged) != 3 || r.Damaged[0].Base != bad.Base {
			t.Fatalf("ranges %+v, damaged %+v", r.Ranges, r.Damaged)
		}
		b.check(merged, &r.Ranges[0], task.Runs[0].Locations[:2])
		b.check(merged, &r.Ranges[1], task.Runs[0].Locations[3:4])
		b.check(merged, &r.Ranges[2], task.Runs[1].Locations[:4])
		if says := b.log.String(); !strings.Contains(says, key) || !strings.Contains(says, "damaged") {
			t.Errorf("the log: %s", says)
		}
	})
}

// TestCutOffObject: only what is past the end of an object is left out, although one request reads its neighbours too.
func TestCutOffObject(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFixture(t)
		task := b.written(3, 3, 100)
		bad := &task.Runs[1].Locations[1]
		key := segment.Key("main", bad.Object)
		data, err := b.stores["default"].Store.GetRange(t.Context(), key, 0, int64(bad.Position+bad.Length-1))
		if err == nil {
			err = b.stores["default"].Store.Delete(t.Context(), key)
		}
		if err != nil {
			t.Fatal(err)
		}
		b.store("default", key, string(data))
		b.tasks = []Task{task}
		b.run(time.Minute)
		if len(b.results) != 1 || b.results[0].Failed {
			t.Fatalf("%+v, %s", b.results, b.log)
		}
		r := b.results[0]
		if len(r.Ranges) != 5 || len(r.Damaged) != 2 || r.Damaged[0].Partition != bad.Partition || r.Damaged[0].Base != bad.Base {
			t.Fatalf("ranges %+v, damaged %+v", r.Ranges, r.Damaged)
		}
		b.check(b.merged(r), &r.Ranges[0], task.Runs[0].Locations)
	})
}

// TestTheAnswerOfAnUploadIsLost: the object is there after the second attempt, and is the worker's own.
func TestTheAnswerOfAnUploadIsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFixture(t)
		task := b.written(3, 2, 100)
		lost := &losing{bucket: b.stores["default"]}
		stores := b.worker.deps.Stores
		b.worker.deps.Stores = func(ctx context.Context, share string) (Store, error) {
			if _, err := stores(ctx, share); err != nil {
				return nil, err
			}
			return lost, nil
		}
		b.tasks = []Task{task}
		b.run(time.Minute)
		if len(b.results) != 1 || b.results[0].Failed || !lost.done {
			t.Fatalf("%+v, %s", b.results, b.log)
		}
		b.merged(b.results[0])
	})
}

// losing loses the answer to the first PUT.
type losing struct {
	*bucket
	done bool
}

func (l *losing) PutNew(ctx context.Context, key string, body [][]byte, crc uint32) error {
	err := l.bucket.PutNew(ctx, key, body, crc)
	if err == nil && !l.done {
		l.done = true
		return &objstore.Error{Op: "put", Name: key, Class: objstore.ErrUnknownOutcome, Cause: errors.New("lost")}
	}
	return err
}

// TestAFailedCompactionLeavesNothing: the unfinished upload is aborted, and the share is skipped for a while.
func TestAFailedCompactionLeavesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFixture(t)
		task := b.written(6, 4, 400_000)
		b.worker.cfg.PartBytes = objstore.MinPart
		before := b.keys("default")
		b.stores["default"].faults = func(op, key string) error {
			if op == "part" {
				return &objstore.Error{Op: op, Name: key, Class: objstore.ErrDenied}
			}
			return nil
		}
		b.tasks = []Task{task}
		b.run(5 * time.Second)
		if len(b.results) != 1 || !b.results[0].Failed || len(b.results[0].Outputs) != 0 || !slices.Equal(before, b.keys("default")) {
			t.Errorf("%+v, %s", b.results, b.log)
		}
	})
}

// TestCompactionOfTooManyExtents: a segment has a limit of extents, and later tasks get the rest.
func TestCompactionOfTooManyExtents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFixture(t)
		task := b.written(1, segment.MaxExtents, 1)
		one := task.Runs[0].Locations[0]
		one.Partition.Index = segment.MaxExtents
		task.Runs = append(task.Runs, Run{Partition: one.Partition, Locations: []segment.Location{one}})
		b.tasks = []Task{task}
		b.run(time.Minute)
		if len(b.results) != 1 || b.results[0].Failed || len(b.results[0].Ranges) != segment.MaxExtents {
			t.Fatalf("%d results, %s", len(b.results), b.log)
		}
		b.merged(b.results[0])
	})
}
