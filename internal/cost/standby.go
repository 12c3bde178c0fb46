package cost

import "slices"

// addStandby adds the second bucket of a pair, at the prices of the first. Every object is copied, so a byte crosses regions once as it
// was written, and once for each merge.
func (l *load) addStandby(b *Bill, s *shape) {
	if !l.Standby {
		return
	}
	f, r, thousands := &l.p.Isthmus, l.r, l.seconds/1000
	copied := (1 + s.merges) * l.w
	b.add(Traffic, "standby, between regions", l.month(copied), "GiB", r.Egress.Region, "(1 + merges) · w · month / 1024")
	b.addStorage(r, "standby's objects", l.stored(l.w, l.Retention), "w · retention / 1024")
	objects := s.segments + s.mergePuts + min(s.commits, 1/journalPart)
	const formula = "(segments + 5 · w / 1024 + min(commits, 1 / 0.07)) · month"
	b.add(Requests, "GET of the standby", objects*thousands, "thousand", r.S3.Get, formula)
	b.add(Requests, "PUT of the standby", objects*thousands, "thousand", r.S3.Put, formula)
	b.add(Compute, "standby's copying and control nodes, "+f.Control, (1+f.ControlNodes)*l.p.MonthHours, "hours", r.EC2Hour[f.Control],
		"(1 + control_nodes) · month_hours")
	b.note("agents that wait in the standby's region come on top, and so do the copies of tables")
}

// StandbyCost is what the second bucket of a pair adds, at the prices of the first.
type StandbyCost struct {
	Copied       float64 `json:"gib_copied"` // all that agents have stored in the period
	Cost         float64 `json:"cost"`       // of its traffic between regions, and of one GET and PUT for each object
	Month        float64 `json:"month"`
	StorageMonth float64 `json:"storage_month"`
}

// priceStandby needs the storage to be priced. Shares without prices have their note already.
func (m *Measured) priceStandby(prices *bucketPrices, months float64) {
	paired := prices.where.Paired
	if len(paired) == 0 {
		return
	}
	c := &StandbyCost{}
	for _, s := range m.Spent {
		if !slices.Contains(paired, s.Share) {
			continue
		}
		c.Copied += s.Stored
		if r := prices.of(s.Share).region; r != nil && r.Egress != nil {
			c.Cost += s.Stored*r.Egress.Region + float64(s.Puts)*(r.S3.Get+r.S3.Put)/1000
		}
	}
	for _, s := range m.Storage {
		if slices.Contains(paired, s.Share) {
			c.StorageMonth += s.AllMonth
		}
	}
	if months > 0 {
		c.Month = c.Cost / months
	}
	m.Standby = c
}
