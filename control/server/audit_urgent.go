package server

import (
	"cmp"
	"maps"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// A restore without the journal learns only from the audit's archive what was revoked or deleted since its backup. So such changes are
// archived at once. But every search reads each object of its period, and agents can make changes at will, so these objects are limited.
var (
	// causeLimit is for one kind of change of one group. A client that trims all day, as Kafka Streams does, soon causes no more
	// objects than the archive interval does.
	causeLimit = objectLimit{burst: 30, every: time.Hour}
	// totalLimit is for all causes, because an owner can create groups.
	totalLimit = objectLimit{burst: 1000, every: time.Minute}
)

// maxCauses limits the causes whose objects are counted. Only totalLimit applies to the others.
const maxCauses = 10_000

// objectLimit is a token bucket. Its state is the time at which it is full again, in Unix milliseconds.
type objectLimit struct {
	burst int64
	every time.Duration
}

func (l objectLimit) allows(full, now int64) bool {
	return full-now <= (l.burst-1)*l.every.Milliseconds()
}

// spend takes a token, or what there is of one. So causes that have used up theirs fall into step, and share their objects.
func (l objectLimit) spend(full, now int64) int64 {
	return min(max(full, now)+l.every.Milliseconds(), now+l.burst*l.every.Milliseconds())
}

// cause is what causeLimit applies to. A change of access names the group that it is about, not that of its author. The action keeps a
// group from using up the objects for its own revocation.
type cause struct{ who, action string }

func causeOf(e *controlpb.AuditEvent) cause {
	verb, rest, _ := strings.Cut(e.GetDetail(), " ")
	noun, _, _ := strings.Cut(rest, " ")
	c := cause{who: e.GetGroup(), action: verb + " " + noun}
	if e.GetBinding() != "" { // names have no spaces, so these can't collide
		c.who = cmp.Or(c.who, "binding "+e.GetBinding())
	}
	c.who = cmp.Or(c.who, "share "+e.GetShare())
	return c
}

// urgentEvents decides when changes that take something away make the archive due. Only runArchive uses it.
type urgentEvents struct {
	seen      uint64           // the last event that was looked at
	waiting   map[cause]uint64 // the last event of each cause that isn't archived
	full      map[cause]int64  // states of causeLimit
	totalFull int64
}

func newUrgentEvents() *urgentEvents {
	return &urgentEvents{waiting: map[cause]uint64{}, full: map[cause]int64{}}
}

// note looks at the events that follow seen.
func (u *urgentEvents) note(events []*controlpb.AuditEvent) {
	for _, e := range events {
		if u.seen = e.GetNumber(); control.MayTakeAway(e) {
			u.waiting[causeOf(e)] = e.GetNumber()
		}
	}
}

func (u *urgentEvents) due(now int64) bool {
	for c := range u.waiting {
		if causeLimit.allows(u.full[c], now) {
			return totalLimit.allows(u.totalFull, now)
		}
	}
	return false
}

// archived notes an object that ends with the event last.
func (u *urgentEvents) archived(last uint64, now int64) {
	maps.DeleteFunc(u.full, func(_ cause, full int64) bool { return full <= now })
	if len(u.waiting) > 0 {
		u.totalFull = totalLimit.spend(u.totalFull, now)
	}
	for c, number := range u.waiting {
		if full, counted := u.full[c]; counted || len(u.full) < maxCauses {
			u.full[c] = causeLimit.spend(full, now)
		}
		if number <= last {
			delete(u.waiting, c)
		}
	}
}
