package produce

import (
	"bytes"
	"encoding/binary"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const testNow = 1_700_000_000_000

// withChange applies a change to a batch and updates its CRC.
func withChange(b record.Batch, change func(record.Batch)) record.Batch {
	change(b)
	record.SetCRC(b)
	return b
}

func good(o recordtest.Options) record.Batch {
	if o.Time == 0 {
		o.Time = testNow
	}
	return recordtest.Batch(o)
}

// checkAll is what a handler checks of one partition.
func checkAll(frame []byte, t *topic.Topic, version int16, validation string) *refusal {
	b, bad := checkRecords(frame)
	if bad == nil {
		bad = checkHeader(b, t, version)
	}
	switch {
	case bad != nil:
		return bad
	case validation == ValidateHeaders:
		return checkHeaderTimes(b, t, testNow)
	default:
		return checkEach(record.NewChecker(1<<20, 1), b, t, testNow, record.Visitor{})
	}
}

func TestValidate(t *testing.T) {
	events := aTopic("events", 1)
	bounded := aTopic("bounded", 2)
	bounded.Config.TimestampBeforeMax, bounded.Config.TimestampAfterMax = 60_000, 1000
	stamped := bounded
	stamped.Config.TimestampType = topic.LogAppendTime
	small := aTopic("small", 3)
	small.Config.MaxMessageBytes = 200
	old := make([]byte, 40) // a message set of format 1
	binary.BigEndian.PutUint32(old[8:], 28)
	old[16] = 1
	cases := []struct {
		name    string
		topic   *topic.Topic
		version int16
		frame   []byte
		code    int16
		says    string
	}{
		{"plain", &events, 9, good(recordtest.Options{}), 0, ""},
		{"idempotent", &events, 9, good(recordtest.Options{Idempotent: true, ProducerID: 7, Sequence: math.MaxInt32, Records: 3}), 0, ""},
		{"gzip", &events, 3, good(recordtest.Options{Codec: record.CodecGzip, Size: 100}), 0, ""},
		{"snappy", &events, 3, good(recordtest.Options{Codec: record.CodecSnappy, Size: 100}), 0, ""},
		{"snappy of Java", &events, 3, good(recordtest.Options{Codec: record.CodecSnappy, Xerial: true, Size: 100}), 0, ""},
		{"lz4", &events, 3, good(recordtest.Options{Codec: record.CodecLZ4, Size: 100}), 0, ""},
		{"zstd", &events, 7, good(recordtest.Options{Codec: record.CodecZstd, Size: 100}), 0, ""},
		{"zstd too early", &events, 6, good(recordtest.Options{Codec: record.CodecZstd, Size: 100}), 76, "version 7"},
		{"unknown codec", &events, 9, withChange(good(recordtest.Options{}), func(b record.Batch) { b[22] |= 5 }), 76, "codec"},
		{"nothing", &events, 9, nil, 87, "not none"},
		{"two batches", &events, 9, frame(good(recordtest.Options{}), good(recordtest.Options{})), 87, "follow the first"},
		{"old format", &events, 9, old, 87, "magic: 1"},
		{"cut short", &events, 9, good(recordtest.Options{Size: 50})[:80], 87, "truncated"},
		{"a few bytes", &events, 9, []byte("isthmus"), 87, "truncated"},
		{"negative length", &events, 9, withChange(good(recordtest.Options{}), func(b record.Batch) { b[8] = 0xff }), 2, "length"},
		{"flipped bit", &events, 9, func() []byte { b := good(recordtest.Options{Size: 50}); b[90] ^= 1; return b }(), 2, "CRC"},
		{"no records", &events, 9, withChange(good(recordtest.Options{}), func(b record.Batch) {
			binary.BigEndian.PutUint32(b[57:], 0)
			binary.BigEndian.PutUint32(b[23:], math.MaxUint32)
		}), 87, "count"},
		{"wrong count", &events, 9, withChange(good(recordtest.Options{Records: 3}), func(b record.Batch) { b[60] = 2 }), 87, "count"},
		{"marked as mirrored", &events, 9, record.Detach(good(recordtest.Options{})), 87, "mirrors"},
		{"control", &events, 9, good(recordtest.Options{Control: true}), 87, "control"},
		{"transaction", &events, 9, good(recordtest.Options{Transactional: true, Idempotent: true}), 0, ""},
		{"transaction without a producer", &events, 9, good(recordtest.Options{Transactional: true}), 87, "without a producer id"},
		{"producer id -2", &events, 9, withChange(good(recordtest.Options{}), func(b record.Batch) { b[50] = 0xfe }), 87, "producer id -2"},
		{"producer without epoch", &events, 9, good(recordtest.Options{Idempotent: true, ProducerID: 7, Epoch: -1}), 87, "epoch -1"},
		{"producer without sequence", &events, 9, good(recordtest.Options{Idempotent: true, ProducerID: 7, Sequence: -1}), 87, "sequence -1"},
		{"large", &small, 9, good(recordtest.Options{Size: 200}), 10, "max.message.bytes=200"},
		{"as large as allowed", &small, 9, good(recordtest.Options{Size: 130}), 0, ""},
		{"too old", &bounded, 9, good(recordtest.Options{Time: testNow - 60_001}), 32, "before.max.ms=60000"},
		{"old enough", &bounded, 9, good(recordtest.Options{Time: testNow - 60_000}), 0, ""},
		{"from the future", &bounded, 9, good(recordtest.Options{Time: testNow - 10, Step: 2000, Records: 2}), 32, "after.max.ms=1000"},
		{"no timestamp", &bounded, 9, good(recordtest.Options{Time: -1}), 0, ""},
		{"before 1970", &events, 9, good(recordtest.Options{Time: -300_000_000_000}), 0, ""},
		{"before 1970 and bounds", &bounded, 9, good(recordtest.Options{Time: -5}), 32, "timestamp -5 is more than message.timestamp.before.max.ms"},
		{"the year 1", &events, 9, good(recordtest.Options{Time: -62_135_596_800_000}), 0, ""},
		{"further back than numbers reach", &events, 9, good(recordtest.Options{Time: math.MinInt64}), 32, "before.max.ms"},
		{"microseconds", &events, 9, good(recordtest.Options{Time: testNow * 1000}), 32, "after.max.ms=3600000"},
		{"overwritten timestamp", &stamped, 9, good(recordtest.Options{Time: 5}), 0, ""},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			for _, validation := range Validations() {
				bad := checkAll(bytes.Clone(c.frame), c.topic, c.version, validation)
				switch {
				case c.code == 0 && bad != nil:
					t.Errorf("refused with %d: %s", bad.code, bad.text)
				case c.code != 0 && bad == nil:
					t.Error("accepted")
				case c.code != 0 && (bad.code != c.code || !strings.Contains(bad.text, c.says)):
					t.Errorf("refused with %d: %s; want %d and %q", bad.code, bad.text, c.code, c.says)
				}
			}
		})
	}
}

// TestValidateRecords covers errors that the header does not show.
func TestValidateRecords(t *testing.T) {
	bounded := aTopic("bounded", 2)
	bounded.Config.TimestampBeforeMax, bounded.Config.TimestampAfterMax = 60_000, 1000
	bounded.Config.MaxMessageBytes = 8 << 20
	stamped := bounded
	stamped.Config.TimestampType = topic.LogAppendTime
	withMaxTime := func(o recordtest.Options, greatest int64) record.Batch {
		return withChange(good(o), func(b record.Batch) { binary.BigEndian.PutUint64(b[35:], uint64(greatest)) })
	}
	for _, c := range []struct {
		name    string
		topic   *topic.Topic
		frame   []byte
		code    int16
		says    string
		records []int32 // that are named
	}{
		{"gzip that is none", &bounded, withChange(good(recordtest.Options{Size: 50}), func(b record.Batch) { b[22] = 1 }), 87, "gzip", nil},
		{"a record longer than its batch", &bounded, withChange(good(recordtest.Options{Records: 2, Size: 5}), func(b record.Batch) { b[73] += 18 }), 87, "record 1: its length", []int32{1}},
		{"one wrong offset delta", &bounded, withChange(good(recordtest.Options{Records: 3, Size: 5}), func(b record.Batch) { b[76] = 4 }), 87, "record 1: its offset delta is 2", []int32{1}},
		{"a bomb", &bounded, good(recordtest.Options{Values: []string{strings.Repeat("x", 2<<20)}, Codec: record.CodecGzip}), 10, "limit of 1048576 bytes", nil},
		{"later ones of the future", &bounded, withMaxTime(recordtest.Options{Records: 3, Step: 5000}, testNow), 32,
			"2 of 3 records have a timestamp that topic bounded does not accept, the first is record 1: timestamp 1700000005000 is more than message.timestamp.after.max.ms=1000 after now", []int32{1, 2}},
		{"a later one of the past", &bounded, withMaxTime(recordtest.Options{Records: 2, Step: -60_001}, testNow), 32, "record 1: timestamp 1699999939999 is more than message.timestamp.before.max.ms=60000", []int32{1}},
		{"no timestamp beside an old one", &bounded, withMaxTime(recordtest.Options{Records: 2, Time: -1, Step: 2}, testNow), 32, "record 1: timestamp 1 ", []int32{1}},
		{"the broker's own time", &stamped, good(recordtest.Options{LogAppendTime: true}), 32, "LogAppendTime", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			if bad := checkAll(bytes.Clone(c.frame), c.topic, 9, ValidateHeaders); bad != nil {
				t.Fatalf("the header is refused: %d %s", bad.code, bad.text)
			}
			for _, validation := range []string{ValidateRecords, ValidateDeep} {
				bad := checkAll(bytes.Clone(c.frame), c.topic, 9, validation)
				if bad == nil || bad.code != c.code || !strings.Contains(bad.text, c.says) || len(bad.records) != len(c.records) {
					t.Fatalf("%+v", bad)
				}
				for i, want := range c.records {
					if bad.records[i].RelativeOffset != want || bad.records[i].ErrorMessage == nil {
						t.Errorf("record error %d: %+v", i, bad.records[i])
					}
				}
			}
		})
	}
}

// TestCompactedTopicsNeedKeys, however little else is checked.
func TestCompactedTopicsNeedKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		now := time.Now().UnixMilli()
		keyed := good(recordtest.Options{Records: 3, Size: 40, Time: now, Key: "k"})
		for _, validation := range []string{ValidateHeaders, ValidateRecords} {
			r := newRig(t, func(c *Config) { c.Validation = validation })
			for _, policy := range []topic.CleanupPolicy{topic.Delete, topic.Compact, topic.CompactDelete} {
				for _, codec := range []int8{record.CodecNone, record.CodecZstd} {
					events := aTopic("events", 1)
					events.Config.Cleanup = policy
					r.topics.known["events"] = events
					keyless := good(recordtest.Options{Records: 3, Size: 40, Time: now, Codec: codec})
					got := partitions(t, <-r.serve(request(-1, part{"events", 0, keyless})))[0]
					want, named := int16(0), 0
					if policy != topic.Delete {
						want, named = kafka.InvalidRecord, 3
					}
					if got.ErrorCode != want || len(got.ErrorRecords) != named {
						t.Errorf("policy %d, validation %s, codec %d: code %d, %d records named", policy, validation, codec, got.ErrorCode, len(got.ErrorRecords))
					}
				}
				if got := partitions(t, <-r.serve(request(-1, part{"events", 0, keyed})))[0]; got.ErrorCode != 0 {
					t.Errorf("policy %d, validation %s: records with keys get code %d", policy, validation, got.ErrorCode)
				}
			}
			r.stop()
		}
	})
}

// TestManyFaultsMakeASmallAnswer: every invalid record is named, but few have a text.
func TestManyFaultsMakeASmallAnswer(t *testing.T) {
	events := aTopic("events", 1)
	events.Config.MaxMessageBytes = 8 << 20
	bad := checkAll(good(recordtest.Options{Records: 20_000, Time: testNow + 1<<40}), &events, 9, ValidateRecords)
	if bad == nil || len(bad.records) != maxRecordErrors || !strings.Contains(bad.text, "20000 of 20000") {
		t.Fatalf("%d records named, %.100v", len(bad.records), bad)
	}
	for i, e := range bad.records {
		if e.RelativeOffset != int32(i) || (e.ErrorMessage != nil) != (i < maxRecordTexts) {
			t.Fatalf("record error %d: %+v", i, e)
		}
	}
}

// TestTheGreatestTimestampIsTheRecords: searches by time go by the header, which producers fill in as they like.
func TestTheGreatestTimestampIsTheRecords(t *testing.T) {
	events := aTopic("events", 1)
	for name, c := range map[string]struct {
		options recordtest.Options
		says    int64 // in the header
		want    int64
	}{
		"right":           {recordtest.Options{Records: 3, Step: 10}, testNow + 20, testNow + 20},
		"descending":      {recordtest.Options{Records: 3, Step: -10}, testNow - 20, testNow},
		"too late":        {recordtest.Options{Records: 3, Step: 10, Codec: record.CodecZstd}, testNow * 1000, testNow + 20},
		"before 1970":     {recordtest.Options{Time: -300_000_000_000}, 0, NoTimestamp}, // as Apache Kafka stores it
		"no timestamp":    {recordtest.Options{Time: NoTimestamp}, NoTimestamp, NoTimestamp},
		"claims the mark": {recordtest.Options{LogAppendTime: true}, testNow + 7, testNow},
	} {
		b := withChange(good(c.options), func(b record.Batch) { binary.BigEndian.PutUint64(b[35:], uint64(c.says)) })
		if bad := checkAll(b, &events, 9, ValidateRecords); bad != nil {
			t.Errorf("%s: refused with %d: %s", name, bad.code, bad.text)
		}
		if b.MaxTimestamp() != c.want || b.LogAppendTime() || record.Verify(b) != nil {
			t.Errorf("%s: greatest timestamp %d instead of %d, %v", name, b.MaxTimestamp(), c.want, record.Verify(b))
		}
	}
}

// FuzzCheckRecords: no client bytes cause a panic, and anything accepted is one whole batch.
func FuzzCheckRecords(f *testing.F) {
	f.Add([]byte(nil))
	f.Add([]byte("isthmus"))
	for codec := record.CodecNone; codec <= record.CodecZstd; codec++ {
		f.Add([]byte(good(recordtest.Options{Codec: codec, Records: 3, Size: 20, Idempotent: true, ProducerID: 9})))
	}
	f.Add(frame(good(recordtest.Options{}), good(recordtest.Options{})))
	events := aTopic("events", 1)
	f.Fuzz(func(t *testing.T, data []byte) {
		b, bad := checkRecords(data)
		if bad != nil {
			return
		}
		if len(b) != len(data) || record.Verify(b) != nil {
			t.Fatalf("accepted %d of %d bytes", len(b), len(data))
		}
		if checkHeader(b, &events, 9) == nil && checkEach(record.NewChecker(1<<16, 1), b, &events, testNow, record.Visitor{}) == nil && record.Verify(b) != nil {
			t.Fatal("its checksum no longer fits")
		}
	})
}
