package cost

import (
	"errors"
	"fmt"
	"math"
	"time"
)

// Workload describes what is written, read and stored.
type Workload struct {
	Write       float64       `json:"write_mib_per_second"` // before compression
	Read        float64       `json:"read_mib_per_second"`  // by all consumers together
	Retention   time.Duration `json:"retention_ns"`
	Zones       int           `json:"zones"`
	Cloud       string        `json:"cloud,omitempty"` // empty: AWS
	Region      string        `json:"region"`
	Compression float64       `json:"compression"` // ratio of the sizes before and after compression: 4 is 4:1
	Partitions  int           `json:"partitions"`  // partitions with producers
	Shares      int           `json:"shares"`
	ReadGroups  int           `json:"read_groups"`              // groups of fetch agents, each in its own account or VPC
	Agents      int           `json:"produce_agents,omitempty"` // number of produce agents; 0: as many as needed
	ReadZones   int           `json:"read_zones,omitempty"`     // zones with consumers, summed over all read groups; 0: every zone of each

	Flush      time.Duration `json:"flush_interval_ns"`
	SegmentMiB float64       `json:"segment_mib"`
	// ZoneAware means that clients of isthmus use the agents in their zone (zone= in client.id).
	ZoneAware bool `json:"zone_aware"`
	// Diskless means that the control plane's only log is in the bucket.
	Diskless bool `json:"diskless,omitempty"`
	// LogTable means that a diskless control plane keeps the end of its log in DynamoDB.
	LogTable bool `json:"log_table,omitempty"`
	// Standby means that the cluster is paired with a bucket in a second region.
	Standby bool `json:"standby,omitempty"`
	// SoftDelete is how long the bucket keeps deleted objects; nil: as a new bucket of the cloud does.
	SoftDelete *time.Duration `json:"soft_delete_ns,omitempty"`

	// Tables is the number of topics if all have tables, and otherwise 0. Freshness is that of the tables.
	Tables    int           `json:"tables,omitempty"`
	Freshness time.Duration `json:"freshness_ns,omitempty"`
}

// DefaultWorkload is an example workload, with the default options of an agent.
func DefaultWorkload() Workload {
	return Workload{Write: 100, Read: 300, Retention: 7 * 24 * time.Hour, Zones: 3, Region: "us-east-1", Compression: 1, Partitions: 96,
		Shares: 1, ReadGroups: 1, Flush: 200 * time.Millisecond, SegmentMiB: 4, ZoneAware: true}
}

// Validate reports all faults at once.
func (w *Workload) Validate() error {
	var faults []error
	check := func(ok bool, format string, args ...any) {
		if !ok {
			faults = append(faults, fmt.Errorf(format, args...))
		}
	}
	rate := func(v float64) bool { return v >= 0 && v <= 1<<30 }
	check(rate(w.Write), "write %v: MiB a second, 0 or more", w.Write)
	check(rate(w.Read), "read %v: MiB a second, 0 or more", w.Read)
	check(w.Retention >= 0 && w.Retention <= 100*365*24*time.Hour, "retention %v: from 0 to a hundred years", w.Retention)
	kept := w.softDelete(w.Cloud)
	check(kept >= 0 && kept <= 100*365*24*time.Hour, "soft delete %v: from 0 to a hundred years", kept)
	check(w.Zones >= 1 && w.Zones <= 6, "zones %d: from 1 to 6", w.Zones)
	check(w.Compression >= 0.1 && w.Compression <= 1000, "compression %v: write the ratio, such as 4 for 4:1", w.Compression)
	check(w.Partitions >= 1 && w.Partitions <= 1_000_000, "partitions %d: from 1 to 1,000,000", w.Partitions)
	check(w.Shares >= 1 && w.Shares <= 1000, "shares %d: from 1 to 1000", w.Shares)
	check(w.ReadGroups >= 1 && w.ReadGroups <= 1000, "read groups %d: from 1 to 1000", w.ReadGroups)
	check(w.ReadZones >= 0 && w.ReadZones <= 6000, "read zones %d: from 0 to 6000", w.ReadZones)
	check(w.Agents >= 0 && w.Agents <= 100_000, "produce agents %d: from 0 to 100,000", w.Agents)
	check(w.Flush >= 25*time.Millisecond && w.Flush <= time.Second, "flush interval %v: from 25ms to 1s", w.Flush)
	check(w.SegmentMiB >= 0.0625 && w.SegmentMiB <= 64, "segment size %v MiB: from 64KiB to 64MiB", w.SegmentMiB)
	check(w.Tables >= 0 && w.Tables <= 100_000, "tables %d: from 0 to 100,000", w.Tables)
	check(w.Tables == 0 || (w.Freshness >= time.Minute && w.Freshness <= 24*time.Hour), "freshness %v: from 1m to 1d", w.Freshness)
	check(!w.LogTable || w.Diskless, "log table: only diskless control nodes have one")
	return errors.Join(faults...)
}

// place is where the bucket is.
func (w *Workload) place() Place {
	if w.Cloud == "" {
		return Place{AWS, w.Region}
	}
	return Place{w.Cloud, w.Region}
}

// load is a workload with the values that the formulas need.
type load struct {
	*Workload
	p *Prices
	r *Region

	w, rd   float64 // MiB per second on the wire
	seconds float64 // per month
	written float64 // GiB per month on the wire
	read    float64
	away    float64 // part of the clients' traffic between zones, if clients ignore zones: (zones-1)/zones
	cross   float64 // price of a GiB between zones
}

func newLoad(w *Workload, p *Prices) (*load, error) {
	if err := w.Validate(); err != nil {
		return nil, err
	}
	r, err := p.regionOf(w.place())
	if err != nil {
		return nil, err
	}
	if w.LogTable && r.DynamoDBWrites == nil {
		return nil, fmt.Errorf("log table: it is in DynamoDB, and the prices have no dynamodb_million_writes for %s", w.place())
	}
	if w.Standby && (w.place().Cloud != AWS || r.Egress == nil) {
		return nil, fmt.Errorf("standby: it needs a region of AWS whose prices have egress_gb, which %s is not", w.place())
	}
	l := &load{Workload: w, p: p, r: r, w: w.Write / w.Compression, rd: w.Read / w.Compression, seconds: p.MonthHours * 3600}
	l.written, l.read = l.month(l.w), l.month(l.rd)
	l.away, l.cross = float64(w.Zones-1)/float64(w.Zones), 2*r.CrossZoneGB
	return l, nil
}

// month converts MiB per second to GiB per month.
func (l *load) month(mibps float64) float64 { return mibps * l.seconds / 1024 }

// stored is the amount of data after a time at a rate, in GiB.
func (l *load) stored(mibps float64, kept time.Duration) float64 {
	return mibps * kept.Seconds() / 1024
}

// machines computes how many instances a load needs, and returns at least least. cpuSeconds is processor time per
// second. network and ebs are MiB per second.
func (l *load) machines(kind string, least float64, utilization float64, cpuSeconds, network, ebs float64) float64 {
	i := l.p.Instances[kind]
	const gbit = 8 * 1.048576e-3 // of a MiB
	n := math.Ceil(cpuSeconds/(i.VCPU*utilization) - 1e-9)
	n = max(n, math.Ceil(network*gbit/(i.NetworkGbit*utilization)-1e-9))
	n = max(n, math.Ceil(ebs*gbit/(i.EBSGbit*utilization)-1e-9))
	return max(n, least)
}

// cpu is the processor time per second for MiB per second, at mb MB per CPU second.
func cpu(mibps, mb float64) float64 { return mibps * 1.048576 / mb }
