package cost

import (
	"math"
	"time"
)

// maxRows is the largest number of rows in a segment. A segment is sealed when it has that many.
const maxRows = 8192

// Compaction merges new segments after minutes, and the result once more after hours. The figures are measured (cases calls of the
// benchmark), for S3, which takes about 95 MiB/s from one upload.
const (
	mergeMiB  = 90  // that a jobs agent merges a second
	mergePuts = 5   // a GiB, for both times: one for each object of up to 512 MiB
	mergeGets = 100 // a GiB, besides one for each new segment
)

// twoMergePartitions is the most partitions for which two merges are always enough. With more, 128 extents of a first merge may still be
// small, and are merged a third time.
const twoMergePartitions = 1024

// journalPart is the seconds between two PUT requests of the control plane under constant load. The leader has one in flight.
const journalPart = 0.07

// leaderLists is how many LIST requests a second an idle diskless leader sends. Each standby sends one while the log grows.
const leaderLists = 0.25

// shape is the cluster that isthmus needs for a load.
type shape struct {
	produce, fetch float64 // number of agents
	jobs           float64 // the same
	merges         float64 // how often a byte is merged
	segments       float64 // per second
	commits        float64 // per second, in the control plane's log
	puts, gets     float64 // per second, without those of compaction
	mergePuts      float64 // per second, of compaction
	mergeGets      float64
	metadata       float64 // MiB per second between agents and control nodes of different zones
}

// shape computes the size of a cluster. If nothing is read, it has no fetch agents.
func (l *load) shape() (s shape) {
	f, zones := &l.p.Isthmus, float64(l.Zones)
	s.produce = l.machines(f.Agent, zones, f.Utilization, cpu(l.w, f.ProduceMB), 2*l.w, 0)
	if l.Agents > 0 {
		s.produce = float64(l.Agents)
	}
	reading := 0.0 // zones with consumers, summed over all groups
	if l.rd > 0 {
		reading = l.readZones()
		pulled := reading * l.w // a group reads each byte from the bucket once in each zone
		s.fetch = l.machines(f.Agent, reading, f.Utilization, cpu(max(l.rd, pulled), f.FetchMB), pulled+2*l.rd, 0)
	}
	// Each produce agent has one open segment for each share. It uploads the segment when it is full. Otherwise it uploads at most one
	// segment for each batch, and on average at most one for each flush interval.
	open := s.produce * float64(l.Shares)
	if each := l.w / open * l.Flush.Seconds(); each <= l.SegmentMiB/8 && each*1024 >= f.LeastFlushKiB/2 { // a light load is relayed
		open = min(s.produce, zones*math.Ceil(s.produce/zones/8)) * float64(l.Shares)
	}
	rate := l.w / open
	s.segments = open * max(rate/l.SegmentMiB, min(1/l.Flush.Seconds(), rate*1024/f.LeastFlushKiB))
	s.commits = s.segments + min(s.segments, open) // after a second without a segment, an empty commit confirms the last answer
	s.puts = s.segments * (1 + f.HedgedPuts)
	s.gets = s.segments * reading * (1 + f.HedgedGets)
	if s.merges = 2; l.Partitions > twoMergePartitions {
		s.merges = 3
	}
	s.jobs = max(1, math.Ceil(s.merges*l.w/mergeMiB))
	s.mergePuts, s.mergeGets = mergePuts*l.w/1024, s.segments+mergeGets*l.w/1024
	// The rows of a segment are sent to the leader, and from there to its followers and to every fetch agent.
	rows := min(float64(l.Partitions), maxRows)
	followers := min(f.ControlNodes-1, zones-1)
	if l.Diskless {
		followers = 0 // standbys read the bucket
	}
	hops := l.away + followers + s.fetch*l.away
	s.metadata = s.segments * rows * f.RowBytes * hops / (1 << 20)
	return s
}

func (l *load) isthmus() Bill {
	s := l.shape()
	b := Bill{System: "isthmus"}
	objects, way := "objects, S3 Standard", "S3 through a gateway endpoint"
	if at := l.place(); at.Cloud == AWS {
		l.addMachines(&b, &s)
	} else {
		objects, way = "objects", "bucket, within its region"
		b.System = "isthmus: its bucket and traffic on " + at.String()
		b.note("machines and disks come on top: there are prices of them for AWS only")
		if at.Cloud == "r2" {
			way = "bucket, to agents elsewhere"
			b.note("agents run in another cloud, which charges for what they write: w · month / 1024 at its price of traffic to the internet")
		}
	}
	l.addBucket(&b, &s, objects)
	l.addJournal(&b, &s)
	l.addTables(&b, &s)
	l.addStandby(&b, &s)
	if l.Cloud != "r2" { // zones are those of the agents' cloud
		l.addZones(&b, &s)
	}
	b.add(Traffic, way, l.written+l.month(l.pulled()), "GiB", 0, "free in the bucket's region")
	b.note("consumers that read history need about 500 GET requests a GiB, which are not in the GET above")
	return b.per(l.written)
}

// addMachines adds virtual machines and their disks.
func (l *load) addMachines(b *Bill, s *shape) {
	f, r, hours := &l.p.Isthmus, l.r, l.p.MonthHours
	b.add(Compute, "produce agents, "+f.Agent, s.produce*hours, "hours", r.EC2Hour[f.Agent], "produce_agents · month_hours")
	b.add(Compute, "fetch agents, "+f.Agent, s.fetch*hours, "hours", r.EC2Hour[f.Agent], "fetch_agents · month_hours")
	b.add(Compute, "control nodes, "+f.Control, f.ControlNodes*hours, "hours", r.EC2Hour[f.Control], "control_nodes · month_hours")
	b.add(Compute, "jobs agent, "+f.Control, s.jobs*hours, "hours", r.EC2Hour[f.Control], "jobs_agents · month_hours")
	if !l.Diskless {
		b.add(Storage, "control nodes' disks, EBS gp3", f.ControlNodes*f.ControlDiskGB, "GiB-month", r.EBS.GBMonth, "control_nodes · control_disk_gb")
	}
}

// addZones adds the traffic between zones.
func (l *load) addZones(b *Bill, s *shape) {
	client := 0.0
	if !l.ZoneAware {
		client = (l.written + l.read) * l.away
	}
	b.add(Traffic, "clients, between zones", client, "GiB", l.cross, "0 with zone-aware clients, else (w + r) · (zones − 1) / zones · month / 1024")
	hops := "(zones − 1) / zones · (1 + fetch_agents)"
	if !l.Diskless {
		hops = "(" + hops + " + min(control_nodes, zones) − 1)"
	}
	b.add(Traffic, "control plane, between zones", l.month(s.metadata), "GiB", l.cross, "segments · min(partitions, 8192) · row_bytes · "+hops+" · month")
}

// addBucket adds stored objects and requests.
func (l *load) addBucket(b *Bill, s *shape, objects string) {
	r := l.r
	b.addStorage(r, objects, l.stored(l.w, l.Retention), "w · retention / 1024")
	l.addSoftDelete(b)
	b.add(Requests, "PUT", s.puts*l.seconds/1000, "thousand", r.S3.Put, "segments · (1 + hedged_puts) · month")
	b.add(Requests, "GET", s.gets*l.seconds/1000, "thousand", r.S3.Get, "segments · zones · read_groups · (1 + hedged_gets) · month")
	b.add(Requests, "PUT of compaction", s.mergePuts*l.seconds/1000, "thousand", r.S3.Put, "5 · w / 1024 · month")
	b.add(Requests, "GET of compaction", s.mergeGets*l.seconds/1000, "thousand", r.S3.Get, "(segments + 100 · w / 1024) · month")
	b.add(Requests, "DELETE", s.puts*l.seconds/1000, "thousand", r.S3.Delete, "as many as PUT")
	b.add(Requests, "LIST", l.lists(s.segments)/1000, "thousand", r.S3.List, "(w / 512 · retention + segments · 1200) / 1000 · month / 86400")
}

// addJournal adds the requests for the control plane's log in the bucket.
func (l *load) addJournal(b *Bill, s *shape) {
	r, thousands := l.r, l.seconds/1000
	puts, formula := min(s.commits, 1/journalPart), "min(commits, 1 / 0.07) · month"
	if l.LogTable && l.addLogTable(b, s) {
		puts, formula = min(s.commits, tableCopies), "min(commits, 1.4) · month"
	}
	b.add(Requests, "PUT of the control plane", puts*thousands, "thousand", r.S3.Put, formula)
	if !l.Diskless {
		return
	}
	standbys := max(l.p.Isthmus.ControlNodes-1, 0)
	b.add(Requests, "GET of the control plane", standbys*puts*thousands, "thousand", r.S3.Get, "(control_nodes − 1) · "+formula)
	b.add(Requests, "LIST of the control plane", (leaderLists+standbys*min(s.commits, 1))*thousands, "thousand", r.S3.List,
		"(0.25 + (control_nodes − 1) · min(commits, 1)) · month")
	b.note("a diskless control plane also writes its log for commits of offsets, and sends a LIST for reads that must be current " +
		"(docs/operate/diskless.md#what-running-costs)")
}

// listPage is the number of objects in a response to LIST.
const listPage = 1000

// lists is the number of LIST requests per month. A jobs agent lists all objects of each share once a day: compacted ones of
// about 512 MiB, and those of the last 20 minutes.
func (l *load) lists(segments float64) float64 {
	return (l.w/512*l.Retention.Seconds() + segments*1200) / listPage * l.seconds / (24 * time.Hour).Seconds()
}

// pulled is what fetch agents read from the bucket, in MiB per second.
func (l *load) pulled() float64 {
	if l.rd == 0 {
		return 0
	}
	return l.w * l.readZones()
}

// readZones is the number of zones with consumers, summed over all groups.
func (l *load) readZones() float64 {
	if l.ReadZones > 0 {
		return float64(l.ReadZones)
	}
	return float64(l.Zones * l.ReadGroups)
}

// RequestCents is the cost of a bill's requests for each GiB written.
func RequestCents(b *Bill, gib float64) float64 {
	if gib <= 0 {
		return 0
	}
	return 100 * b.Of(Requests) / gib
}
