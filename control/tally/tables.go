package tally

import (
	"fmt"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/table"
)

// TableLoad is a table that an engine has loaded from the catalog. All names come from the state, so they are short.
type TableLoad struct{ Login, Share, Topic, Grant string }

// Loaded counts a load. Beyond the limit of its group, it is counted without its table.
func (t *Tally) Loaded(l TableLoad) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, ok := t.loads[l]; !ok && !t.room(sumsOf{group: table.GroupOfLogin(l.Login), loads: true}, len(t.loads), maxMoved) {
		l = TableLoad{Login: l.Login}
	}
	if t.loads == nil {
		t.loads = map[TableLoad]int64{}
	}
	t.loads[l]++
}

func loadEvents(loads map[TableLoad]int64) (events []*controlpb.AuditEvent) {
	for l, times := range loads {
		e := &controlpb.AuditEvent{
			Kind: controlpb.AccessTable, Identity: access.TableLoginIdentity + l.Login, Group: table.GroupOfLogin(l.Login),
			Share: l.Share, Topic: l.Topic, Grant: l.Grant, Detail: "loaded from the catalog",
		}
		if times > 1 {
			e.Detail += fmt.Sprintf(" (%d times)", times)
		}
		events = append(events, e)
	}
	return events
}
