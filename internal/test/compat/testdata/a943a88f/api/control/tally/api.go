package tally

import control "github.com/isthmusdata/isthmus/control"
import controlpb "github.com/isthmusdata/isthmus/control/controlpb"
import topic "github.com/isthmusdata/isthmus/internal/topic"
import time "time"

type ClientLogin struct {
	Group     string
	User      string
	Mechanism string
	Refused   bool
}

type Denial struct {
	Who    Who
	Agent  string
	Call   string
	Share  string
	Topic  string
	Reason string
	Times  int64
}

const Denied = "denied"

const Fetch = "fetch"

type Flows struct {
	_ func() // unexported fields, which can't be compared
}

func (*Flows) Reset(now time.Duration)                                          { panic(0) }
func (*Flows) Add(now time.Duration, at GroupTopic, v Volume)                   { panic(0) }
func (*Flows) Now(now time.Duration) map[GroupTopic]Volume                      { panic(0) }
func (*Flows) History(now time.Duration, id topic.ID) (in []int64, out []int64) { panic(0) }

type GroupTopic struct {
	Group string
	Topic topic.ID
}

type Issue struct {
	Who   Who
	Agent string
	Share string
	Role  string
}

type Named struct {
	Topic string
	Share string
	Grant string
}

func Of(c control.Caller) Who { panic(0) }

const Produce = "produce"

const RateWindow time.Duration = 10000000000

type Rates struct {
	_ func() // unexported fields, which can't be compared
}

func (*Rates) Reset(now time.Duration)                                      { panic(0) }
func (*Rates) Add(now time.Duration, session uint64, id topic.ID, v Volume) { panic(0) }
func (*Rates) Now(now time.Duration) (sessions map[uint64]Volume, topics map[topic.ID]Volume, ok bool) {
	panic(0)
}

type TableLoad struct {
	Login string
	Share string
	Topic string
	Grant string
}

type Tally struct {
	_ func() // unexported fields, which can't be compared
}

func (*Tally) Issued(i Issue)                                                      { panic(0) }
func (*Tally) LoggedIn(l ClientLogin)                                              { panic(0) }
func (*Tally) Movers(id topic.ID) map[string][]Who                                 { panic(0) }
func (*Tally) Loaded(l TableLoad)                                                  { panic(0) }
func (*Tally) Moved(kind string, who Who, id topic.ID, bytes int64, records int64) { panic(0) }
func (*Tally) Denied(d Denial)                                                     { panic(0) }
func (*Tally) Take(name func(kind string, who Who, id topic.ID) (Named, bool)) []*controlpb.AuditEvent {
	panic(0)
}
func (*Tally) Uses() []control.Use { panic(0) }

const Token = "token"

type Volume struct {
	BytesIn    int64
	BytesOut   int64
	RecordsIn  int64
	RecordsOut int64
}

func (*Volume) Add(o Volume) { panic(0) }

type Who struct {
	Identity string
	Binding  string
	Group    string
}
