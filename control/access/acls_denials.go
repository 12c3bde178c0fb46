package access

import (
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
)

// The state keeps the client requests that ACLs don't allow, called denials. A group with recent denials can start to enforce its ACLs only
// by force (see checkTurningOn), so a new leader must not forget them. A client may repeat such a request thousands of times a second, so
// the log gets only new denials.

const (
	// denialsKept is how long a denial counts after its last attempt. It covers jobs that run once a week.
	denialsKept = int64(8 * 24 * time.Hour / time.Millisecond)
	// denialsRenewed is the minimum time between two log entries for the same denial.
	denialsRenewed = int64(10 * time.Minute / time.Millisecond)
)

// notedDenial is a client's denied request, as the state keeps it. ClientRules sorts its denials with acl.CompareAttempts.
type notedDenial struct {
	acl.Attempt
	host        string
	first, last int64
}

// openDenials returns the denials that are recent, and that the ACLs still don't allow.
func (r *ClientRules) openDenials(now int64) []notedDenial {
	if r.Policy.Mode == acl.Off {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(r.denials), func(d notedDenial) bool { return now-d.last > denialsKept || r.permits(d.Attempt, d.host) })
}

func (r *ClientRules) permits(a acl.Attempt, host string) bool {
	client := r.Policy.Client(a.Principal, host)
	return client.Permits(a.Operation, a.Resource).Allowed
}

// Denials returns the requests that clients have tried recently and that the ACLs still don't allow.
func (r *ClientRules) Denials(now int64) []*controlpb.AclDenial {
	return encodeDenials(r.openDenials(now))
}

func encodeDenials(denials []notedDenial) (all []*controlpb.AclDenial) {
	for _, d := range denials {
		x := controlpb.EncodeDenials([]acl.Denial{{Attempt: d.Attempt, Host: d.host}})[0]
		x.First, x.Last = d.first, d.last
		all = append(all, x)
	}
	return all
}

// NewDenials takes client requests that the ACLs don't allow, and returns those whose recording would change the state.
func (r *ClientRules) NewDenials(seen []acl.Denial, now int64) []acl.Denial {
	_, changing := r.note(seen, now)
	return changing
}

func (r *ClientRules) withDenials(seen []*controlpb.AclDenial, now int64) *ClientRules {
	denials := make([]acl.Denial, len(seen))
	for i, d := range seen {
		denials[i] = d.Decode()
	}
	next := *r
	next.denials, _ = r.note(denials, now)
	return &next
}

// note merges newly seen denials (requests that the ACLs don't allow) with the group's stored denials. It returns the merged list, and the
// seen denials that changed the list. It skips new denials beyond the limits per group and per principal.
func (r *ClientRules) note(seen []acl.Denial, now int64) (all []notedDenial, changing []acl.Denial) {
	if r.Policy.Mode == acl.Off {
		return nil, nil
	}
	all = slices.DeleteFunc(slices.Clone(r.denials), func(d notedDenial) bool { return now-d.last > denialsKept })
	at, of := make(map[acl.Attempt]int, len(all)), map[string]int{}
	for i, d := range all {
		at[d.Attempt] = i
		of[d.Principal]++
	}
	for _, d := range seen {
		switch i, known := at[d.Attempt]; {
		case known && now-all[i].last < denialsRenewed, d.Check() != nil, r.permits(d.Attempt, d.Host):
			continue
		case known:
			all[i].host, all[i].last = d.Host, now
		case len(all) >= acl.MaxDenials || of[d.Principal] >= acl.MaxDenialsOfOne:
			continue
		default:
			at[d.Attempt] = len(all)
			of[d.Principal]++
			all = append(all, notedDenial{d.Attempt, d.Host, now, now})
		}
		changing = append(changing, d)
	}
	slices.SortFunc(all, func(a, b notedDenial) int { return acl.CompareAttempts(a.Attempt, b.Attempt) })
	return all, changing
}
