package cost

import (
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/meter"
)

// Use is what the agents of a group did for a share.
type Use struct {
	Group, Share string
	Counts       meter.Counts
	Active       time.Duration // the time with any activity, in whole minutes
}

// Kept is the data of a share in its bucket.
type Kept struct {
	Share                        string
	Bytes, Objects               int64 // with records, also of deleted topics until they are purged
	GarbageBytes, GarbageObjects int64 // that wait for deletion
	TableBytes                   int64 // of the data files of its tables
}

// Spent is the cost of a group's requests for a share in a period.
type Spent struct {
	Group     string  `json:"group"` // Group and Share are empty for the sum of those that are not listed separately
	Share     string  `json:"share"`
	Kafka     int64   `json:"kafka_requests"`
	In        float64 `json:"gib_in"` // from producers
	Out       float64 `json:"gib_out"`
	Puts      int64   `json:"puts"` // includes parts of multipart uploads
	Gets      int64   `json:"gets"` // includes HEAD
	Lists     int64   `json:"lists"`
	Deletes   int64   `json:"deletes"`
	Hedged    int64   `json:"hedged"` // part of the requests above
	Throttled int64   `json:"throttled"`
	Failed    int64   `json:"failed"`
	Stored    float64 `json:"gib_stored"`    // by PUT
	Read      float64 `json:"gib_read"`      // by GET
	Moved     float64 `json:"gib_egress"`    // part of Stored and Read: between the agents and a bucket in another region or cloud
	Egress    float64 `json:"egress_cost"`   // of Moved
	Cost      float64 `json:"cost"`          // of the requests
	Month     float64 `json:"month"`         // the cost per month at this rate
	Cents     float64 `json:"cents_per_gib"` // per GiB written or read; in the sum of all, per GiB written

	// A guest's agents send Out to the internet. Cost and Month don't include that.
	Internet      float64 `json:"internet_cost,omitempty"`
	InternetMonth float64 `json:"internet_month,omitempty"`

	// MayBeFar is set if the bucket is in a cloud, and the agents are not known to be in its region. Moved has only what could be priced.
	MayBeFar bool `json:"-"`
}

// Measured is what a cluster did, with its costs.
type Measured struct {
	From     time.Time     `json:"from"`
	Until    time.Time     `json:"until"`
	Date     string        `json:"prices_of"`
	Currency string        `json:"currency"`
	Region   string        `json:"region"`
	Spent    []Spent       `json:"spent"`
	All      Spent         `json:"all"`
	Guests   []string      `json:"guests,omitempty"`
	Buckets  []Priced      `json:"buckets"`
	Notes    []string      `json:"notes,omitempty"` // what the costs don't include, and why
	Storage  []ShareCost   `json:"storage"`
	Standby  *StandbyCost  `json:"standby,omitempty"`
	Partners []PartnerCost `json:"partners"`
	Beside   []Beside      `json:"beside_the_model"`
	Load     Workload      `json:"load"` // the workload that the model got
}

// ShareCost is what it costs per month to store a share's objects. Garbage is objects that nothing refers to. They cost
// money until an agent with the role jobs has deleted them.
type ShareCost struct {
	Share          string  `json:"share"`
	GiB            float64 `json:"gib"` // with records
	Objects        int64   `json:"objects"`
	Month          float64 `json:"month"`
	GarbageGiB     float64 `json:"garbage_gib"`
	GarbageObjects int64   `json:"garbage_objects"`
	GarbageMonth   float64 `json:"garbage_month"`
	TableGiB       float64 `json:"table_gib"`
	TableMonth     float64 `json:"table_month"`
	AllMonth       float64 `json:"all_month"` // Month, GarbageMonth and TableMonth
}

// Where describes where a cluster's buckets and agents are.
type Where struct {
	Buckets map[string]Bucket  // of each share; those that are missing are priced like the workload's region
	Groups  map[string][]Place // of the agents of each group; none: unknown
	Guests  []string           // the groups whose clients are on the internet
	Paired  []string           // the shares that have a second bucket
}

// Bucket is the bucket of a share.
type Bucket struct {
	URL    string
	Region string // may be empty
}

// Priced describes which prices apply to the bucket of a share.
type Priced struct {
	Share string `json:"share"`
	Place
	Date string `json:"prices_of,omitempty"` // empty: there are none
	Note string `json:"note,omitempty"`
}

// Beside compares a measured figure with the model's for the same load.
type Beside struct {
	Figure   string  `json:"figure"`
	Measured float64 `json:"measured"`
	Model    float64 `json:"model"`
}

// Measure computes the costs of a period. like describes the cluster's configuration. Its rates are replaced by the
// measured ones, averaged over the time with activity.
func Measure(from, until time.Time, uses []Use, kept []Kept, where Where, like Workload, p *Prices) (*Measured, error) {
	if _, err := p.regionOf(like.place()); err != nil {
		return nil, err
	}
	m := &Measured{From: from, Until: until, Date: p.dateOf(like.place().Cloud), Currency: p.Currency, Region: like.Region, Spent: []Spent{}, Storage: []ShareCost{}}
	months := until.Sub(from).Hours() / p.MonthHours
	prices := &bucketPrices{p: p, where: where, otherwise: like.place(), known: map[string]*priced{}, left: map[string]map[string]bool{}}
	var all meter.Counts
	var active time.Duration
	writes, reads := map[string]bool{}, map[string]bool{}
	for _, u := range uses {
		all.Add(&u.Counts)
		active = max(active, u.Active)
		if u.Counts[meter.ProduceBytes] > 0 {
			writes[u.Share] = true
		}
		if u.Counts[meter.FetchBytes] > 0 {
			reads[u.Group] = true
		}
		s := counted(u.Group, u.Share, &u.Counts)
		prices.price(&s)
		m.All.Cost, m.All.Egress, m.All.Moved = m.All.Cost+s.Cost, m.All.Egress+s.Egress, m.All.Moved+s.Moved
		m.Spent = append(m.Spent, s.over(months))
	}
	sum := counted("", "", &all)
	sum.Cost, sum.Egress, sum.Moved = m.All.Cost, m.All.Egress, m.All.Moved
	m.All = sum.over(months)
	if m.All.In > 0 {
		m.All.Cents = 100 * m.All.Cost / m.All.In
	}
	m.store(prices, kept)
	m.priceStandby(prices, months)
	m.Buckets, m.Notes = prices.explain()
	m.Notes = append(m.priceGuests(prices, months), m.Notes...)
	m.noteSoftDelete(prices, &like)
	if at, one := prices.only(); one {
		like.Cloud, like.Region = at.Cloud, at.Region
		if at.Cloud == AWS {
			like.Cloud = ""
		}
	}
	if m.All.In == 0 || active <= 0 {
		return m, nil // there is nothing to compare
	}
	mibps := func(gib float64) float64 { return gib * 1024 / active.Seconds() }
	like.Write, like.Read, like.Compression = mibps(m.All.In), mibps(m.All.Out), 1
	like.Shares, like.ReadGroups = max(1, len(writes)), max(1, len(reads))
	m.Load = like
	l, err := newLoad(&like, p)
	if err != nil {
		return nil, err
	}
	bill := l.isthmus()
	bill.Lines = slices.DeleteFunc(bill.Lines, func(x Line) bool { return strings.HasSuffix(x.Name, " of the control plane") }) // not measured
	a := func(figure string, measured, model float64) {
		m.Beside = append(m.Beside, Beside{figure, measured, model})
	}
	s := l.shape()
	perGiB := func(aSecond float64) float64 { return aSecond * 1024 / l.w }
	a("PUT a GiB written", float64(m.All.Puts)/m.All.In, perGiB(s.puts+s.mergePuts))
	a("GET a GiB written", float64(m.All.Gets)/m.All.In, perGiB(s.gets+s.mergeGets))
	a("cents a GiB written, requests", 100*m.All.Cost/m.All.In, RequestCents(&bill, l.written))
	a("requests hedged, of a hundred", 100*float64(m.All.Hedged)/float64(max(1, m.All.Puts+m.All.Gets)),
		100*(s.puts+s.gets-s.puts/(1+p.Isthmus.HedgedPuts)-s.gets/(1+p.Isthmus.HedgedGets))/(s.puts+s.gets))
	a("MiB an object", m.All.Stored*1024/float64(max(1, m.All.Puts)), l.w/s.puts)
	return m, nil
}

// store adds the costs of stored data. Each share pays the average price of its region, because price steps apply to all buckets there
// together.
func (m *Measured) store(prices *bucketPrices, kept []Kept) {
	const gib = 1 << 30
	total := map[Place]float64{}
	for _, k := range kept {
		total[prices.of(k.Share).Place] += float64(k.Bytes+k.GarbageBytes+k.TableBytes) / gib
	}
	for _, k := range kept {
		c := ShareCost{
			Share: k.Share, GiB: float64(k.Bytes) / gib, Objects: k.Objects,
			GarbageGiB: float64(k.GarbageBytes) / gib, GarbageObjects: k.GarbageObjects, TableGiB: float64(k.TableBytes) / gib,
		}
		if of := prices.of(k.Share); of.region != nil && total[of.Place] > 0 {
			price := of.region.storage(total[of.Place]) / total[of.Place]
			c.Month, c.GarbageMonth, c.TableMonth = price*c.GiB, price*c.GarbageGiB, price*c.TableGiB
			c.AllMonth = c.Month + c.GarbageMonth + c.TableMonth
		}
		m.Storage = append(m.Storage, c)
	}
}

// counted returns the counts of a group and a share, without their costs.
func counted(group, share string, c *meter.Counts) Spent {
	const gib = 1 << 30
	return Spent{
		Group: group, Share: share, Kafka: c[meter.ProduceRequests] + c[meter.FetchRequests],
		In: float64(c[meter.ProduceBytes]) / gib, Out: float64(c[meter.FetchBytes]) / gib,
		Puts: c.Calls(meter.Put) + c.Calls(meter.Multipart), Gets: c.Calls(meter.Get) + c.Calls(meter.Head), Lists: c.Calls(meter.List), Deletes: c.Calls(meter.Delete),
		Hedged: c[meter.HedgedPuts] + c[meter.HedgedGets], Throttled: c.Became(meter.Throttled), Failed: c.Became(meter.Failed),
		Stored: float64(c[meter.PutBytes]) / gib, Read: float64(c[meter.GetBytes]) / gib,
	}
}

// over adds the cost per month and per GiB, from a period of the given number of months.
func (s Spent) over(months float64) Spent {
	if months > 0 {
		s.Month = s.Cost / months
	}
	if moved := s.In + s.Out; moved > 0 {
		s.Cents = 100 * s.Cost / moved
	}
	return s
}
