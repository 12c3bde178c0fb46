package tally

import (
	"fmt"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// maxIssued is how many distinct Issues are counted between two calls of Take.
const maxIssued = 4096

// Issue is a token for a bucket that an agent got. All names come from the state, so they are short.
type Issue struct {
	Who                Who
	Agent, Share, Role string
}

// Issued counts a token for a bucket.
func (t *Tally) Issued(i Issue) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, ok := t.issued[i]; !ok && len(t.issued) >= maxIssued {
		i = Issue{}
	}
	if t.issued == nil {
		t.issued = map[Issue]int64{}
	}
	t.issued[i]++
}

func eventsOf(issued map[Issue]int64) (events []*controlpb.AuditEvent) {
	for i, times := range issued {
		e := &controlpb.AuditEvent{Kind: Token, Identity: i.Who.Identity, Binding: i.Who.Binding, Group: i.Who.Group, Agent: i.Agent, Share: i.Share, Detail: "for the bucket, to " + i.Role}
		if i == (Issue{}) {
			e.Detail = "for buckets, to more agents than are noted"
		}
		if times > 1 {
			e.Detail += fmt.Sprintf(" (%d times)", times)
		}
		events = append(events, e)
	}
	return events
}
