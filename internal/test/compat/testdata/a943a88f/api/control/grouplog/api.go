package grouplog

import control "github.com/isthmusdata/isthmus/control"
import controlpb "github.com/isthmusdata/isthmus/control/controlpb"
import coordinator "github.com/isthmusdata/isthmus/control/coordinator"
import grouplog "github.com/isthmusdata/isthmus/control/internal/grouplog"

type Answer = grouplog.Answer

type Batch = grouplog.Batch

type Log struct {
	_ func() // unexported fields, which can't be compared
}

func (*Log) Restore(now int64, s *control.State)                      { panic(0) }
func (*Log) With(now int64, f func(m *coordinator.Machine))           { panic(0) }
func (*Log) Sizes() (groups int, members int, parked int, queued int) { panic(0) }
func (*Log) Waiting() int                                             { panic(0) }
func (*Log) Next() (at int64, ok bool)                                { panic(0) }
func (*Log) Park(now int64, answer Answer, ask func(m *coordinator.Machine, id coordinator.RequestID)) coordinator.RequestID {
	panic(0)
}
func (*Log) Forget(now int64, id coordinator.RequestID) { panic(0) }
func (*Log) Commit(now int64, who coordinator.Identity, notFound int16, offsets []*controlpb.GroupOffset, done func([]control.Result, error)) (refused int16) {
	panic(0)
}
func (*Log) End(err error)                                                             { panic(0) }
func (*Log) Enqueue(commands []*controlpb.Command, done func([]control.Result, error)) { panic(0) }
func (*Log) Queued() bool                                                              { panic(0) }
func (*Log) Bytes() int                                                                { panic(0) }
func (*Log) Take(limit int) Batch                                                      { panic(0) }
func (*Log) Settle(now int64, b Batch, results []control.Result, err error)            { panic(0) }

func Members(g control.Group) ([]*controlpb.GroupMember, error) { panic(0) }

func New(cfg coordinator.Config, storeFailed func(group string, code int16, err error)) *Log {
	panic(0)
}
