package control

import (
	"encoding/binary"
	"math"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/meter"
)

// meterTable sums the usage that agents report, by group and share: per minute for an hour, per hour for two
// days, and per day for a month.
//
// The sums are in the state because they must survive a change of leader. Agents report totals that only rise. Once a minute a command
// carries those totals, and the state adds what they have gained since the session's last report. So a repeated report counts once, even if
// it came by way of a new leader.
//
// Each row of the table is a list: first the number of minutes with any usage, and then the usage counters.
type meterTable struct {
	rows     cow.Map[string, []int64] // usage rows, keyed by meterKey. The slices are immutable
	reported cow.Map[string, []int64] // the usage counters that each session last reported for each share, by reportedKey
	since    int64                    // when the first session that reported usage began; 0: no session has reported

	rowsIn, totalsIn base.Counts // how many usage rows and reported totals each share has; derived
}

// setRow, deleteRow and setReported change the usage meter, and keep its per-share counts of usage rows and reported totals up to date.
func (mt *meterTable) setRow(key string, counts []int64) {
	if _, replaced := mt.rows.Set(key, counts); !replaced {
		mt.rowsIn.Add(shareOfRow(key), 1)
	}
}

func (mt *meterTable) deleteRow(key string) []int64 {
	counts, _ := mt.rows.Delete(key)
	mt.rowsIn.Add(shareOfRow(key), -1)
	return counts
}

func (mt *meterTable) setReported(key string, totals []int64) {
	if _, replaced := mt.reported.Set(key, totals); !replaced {
		mt.totalsIn.Add(key[8:], 1)
	}
}

func shareOfRow(key string) string {
	_, share, _ := strings.Cut(key[9:], "\x00")
	return share
}

// meterSpan is one resolution of the usage meter (minute, hour or day), and how long rows of that resolution are kept.
type meterSpan struct {
	tag        byte
	unit, kept int64 // milliseconds
}

var meterSpans = [...]meterSpan{
	{'m', time.Minute.Milliseconds(), 61 * time.Minute.Milliseconds()},
	{'h', time.Hour.Milliseconds(), 49 * time.Hour.Milliseconds()},
	{'d', 24 * time.Hour.Milliseconds(), 32 * 24 * time.Hour.Milliseconds()},
}

// MaxMetered is the maximum number of shares in one usage report.
const MaxMetered = 256

// MaxMeterCounts is the maximum number of usage counters for a share. Newer agents may send more counters, which the state drops.
const MaxMeterCounts = 64

// meterKey returns the key of a usage row. Keys sort by resolution, then by time. NUL separates group and share, whose names have no NUL.
func meterKey(tag byte, at int64, group, share string) string {
	key := binary.BigEndian.AppendUint64([]byte{tag}, uint64(at))
	return string(key) + group + "\x00" + share
}

func reportedKey(session uint64, share string) string {
	return string(binary.BigEndian.AppendUint64(nil, session)) + share
}

// addMeter adds to the meter what each session has used since its last report.
func (s *State) addMeter(c *controlpb.MeterCommand) {
	for _, m := range c.GetMetered() {
		x, ok := s.sessions.byID.Get(m.GetSession())
		if !ok {
			continue
		}
		if s.meter.since == 0 {
			s.meter.since = max(x.started, 1)
		}
		for _, report := range m.GetShares()[:min(len(m.GetShares()), MaxMetered)] {
			s.addMetered(x, report)
		}
	}
	for _, span := range meterSpans {
		s.meter.dropExpired(span, s.clock.Now())
	}
}

func (s *State) addMetered(x *session, report *controlpb.ShareMeter) {
	name := report.GetShare()
	if !s.HasShare(name) {
		return
	}
	key := reportedKey(x.id, name)
	before, known := s.meter.reported.Get(key)
	// A share's owner can invite many groups. So together they may fill only a fraction of the rows that the usage meter can hold.
	invited := s.access.Sponsor(s.names.ByID[x.group]) != ""
	crowded := func(in base.Counts) bool { return invited && in[name] >= s.limits.MaxMeterRows/poolsPart }
	if !known && (crowded(s.meter.totalsIn) || s.meter.reported.Len() >= s.limits.MaxMeterRows || !s.MayReport(s.names.ByID[x.group], name)) {
		return
	}
	totals := report.GetTotals()[:min(len(report.GetTotals()), MaxMeterCounts)]
	now, more := make([]int64, max(len(totals), len(before))), make([]int64, len(totals))
	copy(now, before)
	some := false
	for i, v := range totals {
		if v > now[i] {
			more[i], now[i], some = v-now[i], v, true
		}
	}
	if !some {
		return
	}
	s.meter.setReported(key, now)
	more = append([]int64{0}, more...)
	for i, span := range meterSpans {
		at := s.clock.Now() - s.clock.Now()%span.unit
		row := meterKey(span.tag, at, s.names.ByID[x.group], name)
		if _, there := s.meter.rows.Get(row); !there && (crowded(s.meter.rowsIn) || s.meter.rows.Len() >= s.limits.MaxMeterRows) {
			row = meterKey(span.tag, at, "", "")
		}
		sum, there := s.meter.rows.Get(row)
		if i == 0 && !there {
			more[0] = 1 // the minute's row is new: add 1 to the count of minutes with usage, also in the hour's and day's rows
		}
		s.meter.setRow(row, sumCounts(sum, more))
	}
}

// Metered reports whether the state already has the totals of an agent's usage report.
func (s *State) Metered(session uint64, report *controlpb.ShareMeter) bool {
	has, known := s.meter.reported.Get(reportedKey(session, report.GetShare()))
	if !known {
		return false
	}
	for i, v := range report.GetTotals()[:min(len(report.GetTotals()), MaxMeterCounts)] {
		if (i >= len(has) && v > 0) || (i < len(has) && v > has[i]) {
			return false
		}
	}
	return true
}

// MayReport reports whether a group may report usage of a share. That needs a grant in the share, even an expired one. Without this check,
// a group could add usage to other people's shares.
func (s *State) MayReport(group, share string) bool {
	return (s.Open() && s.HasShare(share)) || (share != "" && s.access.HasGrantForAgents(group, share))
}

// sumCounts adds two lists of counters. It returns a new list, because a snapshot may still use the old lists.
func sumCounts(a, b []int64) []int64 {
	out := make([]int64, max(len(a), len(b)))
	copy(out, a)
	for i, v := range b {
		if out[i] > math.MaxInt64-v {
			out[i] = math.MaxInt64
		} else {
			out[i] += v
		}
	}
	return out
}

// dropExpired removes the expired usage rows of one resolution.
func (mt *meterTable) dropExpired(span meterSpan, now int64) {
	old := meterKey(span.tag, max(0, now-span.kept), "", "")
	for {
		var key string
		mt.rows.Ascend(string(span.tag), func(k string, _ []int64) bool {
			key = k
			return false
		})
		if key == "" || key[0] != span.tag || key >= old {
			return
		}
		mt.deleteRow(key)
	}
}

// forgetReported removes the usage totals that a session has reported.
func (mt *meterTable) forgetReported(session uint64) {
	prefix := reportedKey(session, "")
	var keys []string
	mt.reported.Ascend(prefix, func(k string, _ []int64) bool {
		if !strings.HasPrefix(k, prefix) {
			return false
		}
		keys = append(keys, k)
		return true
	})
	for _, k := range keys {
		mt.reported.Delete(k)
		mt.totalsIn.Add(k[len(prefix):], -1)
	}
}

// Meter returns the usage in the last span milliseconds before now, and how much each share stores.
func (s *State) Meter(now, span int64) *controlpb.MeterResponse {
	return s.MeterInParts(now, span, func(int) {})
}

// MeterInParts is like Meter, but reports its progress to visited, which may pause it to let commands run (see paced.Read).
func (s *State) MeterInParts(now, span int64, visited func(int)) *controlpb.MeterResponse {
	now = max(now, s.clock.Now())
	series := meterSpans[0]
	for _, m := range meterSpans[1:] {
		if span > series.kept-series.unit {
			series = m
		}
	}
	from := max(0, now-min(span, series.kept-series.unit))
	from -= from % series.unit
	r := &controlpb.MeterResponse{Until: now}
	var sums cow.Map[string, []int64]
	for key, counts := range base.Each(&s.meter.rows, meterKey(series.tag, from, "", "")) {
		if key[0] != series.tag {
			break
		}
		sum, _ := sums.Get(key[9:])
		sums.Set(key[9:], sumCounts(sum, counts))
		visited(1)
	}
	sums.Scan(func(key string, counts []int64) bool {
		group, share, _ := strings.Cut(key, "\x00")
		r.Rows = append(r.Rows, &controlpb.MeterRow{Group: group, Share: share, Counts: counts[1:], ActiveMs: counts[0] * time.Minute.Milliseconds()})
		return true
	})
	r.From = min(max(from, s.meter.since), now)
	for name, sh := range s.access.Shares() {
		if v, g := s.index.segments.usageOf(sh.NameID), s.Garbage(name); v.objects+g.Objects > 0 {
			r.Stored = append(r.Stored, &controlpb.ShareStored{Share: name, Bytes: v.bytes, Objects: v.objects, GarbageBytes: g.Bytes, GarbageObjects: g.Objects})
		}
		visited(1)
	}
	return r
}

func (sn *Snapshot) writeMeter(e *base.Encoder) {
	e.Int(sn.meterSince)
	e.Uint(uint64(sn.meter.Len()))
	sn.meter.Scan(func(key string, counts []int64) bool {
		e.String(key)
		e.Ints(counts)
		return e.Err == nil
	})
	e.Uint(uint64(sn.reported.Len()))
	sn.reported.Scan(func(key string, counts []int64) bool {
		e.String(key)
		e.Ints(counts)
		return e.Err == nil
	})
}

// read reads the usage rows. Snapshots before version 3 have none.
func (mt *meterTable) read(d *base.Decoder) {
	if d.Version < 3 {
		return
	}
	mt.since = d.Int()
	for range d.Count("meter rows") {
		key := d.String("meter row")
		if len(key) < 10 || !strings.ContainsRune("mhd", rune(key[0])) || strings.Count(key[9:], "\x00") != 1 {
			d.Fail("meter row %q", key)
			return
		}
		counts := d.Ints(1+MaxMeterCounts, "counts")
		if len(counts) == 0 {
			d.Fail("meter row %q is empty", key)
			return
		}
		mt.setRow(key, counts)
	}
	for range d.Count("reported totals") {
		key := d.String("reported total")
		if len(key) < 8 {
			d.Fail("reported total %q", key)
			return
		}
		mt.setReported(key, d.Ints(MaxMeterCounts, "counts"))
	}
}

// This line fails to compile if there are more than MaxMeterCounts usage counters. Other versions of the program identify the counters by
// position, so their order must not change.
var _ [MaxMeterCounts - int(meter.Size)]struct{}

// deletedName is the name under which the meter keeps the usage of a deleted group or share. No real group or share can have that name.
func deletedName(name string) string { return name + " (deleted)" }

// rename moves the usage rows of a deleted group or share to its deletedName. Either group or share must be empty.
func (mt *meterTable) rename(group, share string) {
	for _, key := range mt.rows.Keys() {
		g, sh, _ := strings.Cut(key[9:], "\x00")
		switch {
		case group != "" && g == group:
			g = deletedName(g)
		case share != "" && sh == share:
			sh = deletedName(sh)
		default:
			continue
		}
		counts := mt.deleteRow(key)
		to := key[:9] + g + "\x00" + sh
		have, _ := mt.rows.Get(to)
		mt.setRow(to, sumCounts(have, counts))
	}
}
