package tally

import (
	"fmt"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// maxClientLogins is how many distinct ClientLogins of one group are counted between two calls of Take.
const maxClientLogins = 256

// ClientLogin is the login of a Kafka client at any agent of a group.
type ClientLogin struct {
	Group     string
	User      string // empty: unknown
	Mechanism string
	Refused   bool
}

// LoggedIn counts a client's login.
func (t *Tally) LoggedIn(l ClientLogin) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, ok := t.logins[l]; !ok && !t.room(sumsOf{group: l.Group, logins: true}, len(t.logins), maxClientLogins) {
		l.User, l.Mechanism = "", ""
	}
	if t.logins == nil {
		t.logins = map[ClientLogin]int64{}
	}
	t.logins[l]++
}

func loginEvents(logins map[ClientLogin]int64) (events []*controlpb.AuditEvent) {
	for l, times := range logins {
		e := &controlpb.AuditEvent{Kind: access.AuditLogin, Group: l.Group, Detail: "client login"}
		if l.User != "" {
			e.Identity = "User:" + l.User
		}
		if l.Refused {
			e.Detail = "refused client login"
		}
		if l.Mechanism != "" {
			e.Detail += " by " + l.Mechanism
		}
		if times > 1 {
			e.Detail += fmt.Sprintf(" (%d times)", times)
		}
		events = append(events, e)
	}
	return events
}
