package tally

import control "github.com/isthmusdata/isthmus/control"
import controlpb "github.com/isthmusdata/isthmus/control/controlpb"
import topic "github.com/isthmusdata/isthmus/internal/topic"

type Denial struct {
	Who    Who
	Agent  string
	Call   string
	Share  string
	Topic  string
	Reason string
}

const Denied = "denied"

const Fetch = "fetch"

type Named struct {
	Topic string
	Share string
	Grant string
}

func Of(c control.Caller) Who { panic(0) }

const Produce = "produce"

type Tally struct {
	_ func() // unexported fields, which can't be compared
}

func (*Tally) Moved(kind string, who Who, id topic.ID, bytes int64, records int64) { panic(0) }
func (*Tally) Denied(d Denial)                                                     { panic(0) }
func (*Tally) Take(name func(kind string, who Who, id topic.ID) (Named, bool)) []*controlpb.AuditEvent {
	panic(0)
}

type Who struct {
	Identity string
	Binding  string
	Group    string
}
