package cost

import "github.com/isthmusdata/isthmus/internal/mirroring"

// mirror computes the additional costs if consumers read a mirror in a bucket near them. Its agents run beside the source, so each byte
// leaves once. price is that of a GiB on this way.
func (l *load) mirror(where string, price float64) Bill {
	f, hours := &l.p.Isthmus, l.p.MonthHours
	w, copied := *l.Workload, *l
	agents := l.machines(f.Agent, 2, f.Utilization, cpu(l.w, f.FetchMB)+cpu(l.w, f.ProduceMB), 2*l.w, 0)
	// The mirror's agents read each object once. The readers' requests are in the cluster's bill, whichever bucket gets them.
	// They never relay, like agents that each have a zone to themselves.
	w.Flush, w.Agents, w.Zones, w.ReadZones = mirroring.DefaultFreshness, int(agents), int(agents), 1
	copied.Workload, copied.rd = &w, l.w
	s := copied.shape()
	var bucket Bill
	copied.addBucket(&bucket, &s, "objects")

	b := Bill{System: "isthmus: a mirror in " + where}
	b.add(Traffic, "mirror, to "+where, l.written, "GiB", price, "w · month / 1024")
	b.add(Storage, "the mirror's objects", 1, "bucket", bucket.Of(Storage), "objects + deleted objects")
	b.add(Requests, "the mirror's requests", 1, "bucket", bucket.Of(Requests), "all requests, with one reading zone")
	b.note("the same for any number of readers; the second bucket is priced like the first")
	if l.place().Cloud != AWS {
		b.note("machines come on top")
		return b
	}
	b.add(Compute, "mirror agents, "+f.Agent, agents*hours, "hours", l.r.EC2Hour[f.Agent], "mirror_agents · month_hours")
	b.add(Compute, "jobs agents there, "+f.Control, s.jobs*hours, "hours", l.r.EC2Hour[f.Control], "jobs_agents · month_hours")
	return b
}
