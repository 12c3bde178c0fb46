package meter

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
)

// Op is an operation of object storage.
type Op int

// The operations. Multipart counts each request of a multipart upload.
const (
	Put Op = iota
	Get
	Head
	List
	Delete
	Multipart
	ops
)

// Result is the result of a request.
type Result int

// The results. OK includes the answers that an object exists already or doesn't exist. Canceled requests include the
// slower of two hedged ones.
const (
	OK Result = iota
	Throttled
	Canceled
	Failed
	results
)

// Count is the index of one number in Counts.
type Count int

// All counts but those of Requests.
const (
	HedgedPuts Count = iota + Count(ops)*Count(results)
	HedgedGets
	PutBytes
	GetBytes
	ProduceRequests
	ProduceBytes
	FetchRequests
	FetchBytes
	// Size is the number of counts.
	Size
)

// Requests is the count of requests with an operation and a result.
func Requests(op Op, r Result) Count { return Count(op)*Count(results) + Count(r) }

// Counts are the numbers of a share.
type Counts [Size]int64

// Of converts a list of counts from an agent. It ignores counts that this program doesn't know.
func Of(told []int64) (c Counts) {
	copy(c[:], told)
	return c
}

// Calls sums the requests with an operation.
func (c *Counts) Calls(op Op) (n int64) {
	for r := range results {
		n += c[Requests(op, r)]
	}
	return n
}

// Became sums the requests with a result.
func (c *Counts) Became(r Result) (n int64) {
	for op := range ops {
		n += c[Requests(op, r)]
	}
	return n
}

// Add adds the counts of o.
func (c *Counts) Add(o *Counts) {
	for i := range c {
		c[i] += o[i]
	}
}

// Share counts for one share. A nil Share counts nothing.
type Share struct{ counts [Size]atomic.Int64 }

// Add adds to one count.
func (s *Share) Add(c Count, n int64) {
	if s != nil {
		s.counts[c].Add(n)
	}
}

// Counts returns all counts.
func (s *Share) Counts() (c Counts) {
	for i := range s.counts {
		c[i] = s.counts[i].Load()
	}
	return c
}

// Meter holds the counts of an agent's shares. A nil Meter counts nothing.
type Meter struct {
	group string

	mu     sync.RWMutex
	shares map[string]*Share
}

// New returns a meter for an agent of the group.
func New(group string) *Meter { return &Meter{group: group, shares: map[string]*Share{}} }

// Share returns the counts of a share. Callers use only shares that the agent was granted, which limits their number.
func (m *Meter) Share(name string) *Share {
	if m == nil {
		return nil
	}
	m.mu.RLock()
	s := m.shares[name]
	m.mu.RUnlock()
	if s != nil {
		return s
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if s = m.shares[name]; s == nil {
		s = &Share{}
		m.shares[name] = s
	}
	return s
}

// Total is what was counted for a share since the process started.
type Total struct {
	Share  string
	Counts Counts
}

// Totals returns the counts of all shares, sorted by name.
func (m *Meter) Totals() []Total {
	m.mu.RLock()
	defer m.mu.RUnlock()
	all := make([]Total, 0, len(m.shares))
	for _, name := range slices.Sorted(maps.Keys(m.shares)) {
		all = append(all, Total{name, m.shares[name].Counts()})
	}
	return all
}
