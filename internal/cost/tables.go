package cost

import "math"

// The figures of tables, for records of JSON (the case tables of the benchmark).
const (
	tableMiB   = 25   // of records that one processor converts a second, before compression
	tableRatio = 0.3  // of the size of Parquet files to that of their records
	tablePuts  = 4.5  // a commit: Parquet, manifest, manifest list and metadata, and its part of a merge
	tableGets  = 5    // a commit, for the same
	tableFile  = 64.0 // MiB of a large Parquet file
)

// addTables adds what it costs to keep all topics as tables too, for as long as their records.
func (l *load) addTables(b *Bill, s *shape) {
	if l.Tables == 0 {
		return
	}
	f, r := &l.p.Isthmus, l.r
	if l.place().Cloud == AWS {
		agents := math.Ceil(l.Write / tableMiB / f.Utilization)
		b.add(Compute, "jobs agents for tables, "+f.Control, agents*l.p.MonthHours, "hours", r.EC2Hour[f.Control], "ceil(write / 25 / utilization) · month_hours")
		if agents > float64(l.Shares) {
			b.note("one agent writes the tables of a share at a time: this load needs more shares (--shares)")
		}
	}
	b.addStorage(r, "files of tables", l.stored(l.Write*tableRatio, l.Retention), "0.3 · write · retention / 1024")
	commits := float64(l.Tables) / l.Freshness.Seconds()
	b.add(Requests, "PUT of tables", (tablePuts*commits+l.Write*tableRatio/tableFile)*l.seconds/1000, "thousand", r.S3.Put, "(4.5 · tables / freshness + 0.3 · write / 64) · month")
	b.add(Requests, "GET of tables", (tableGets*commits+s.segments)*l.seconds/1000, "thousand", r.S3.Get, "(5 · tables / freshness + segments) · month")
}
