package hub

import control "github.com/isthmusdata/isthmus/control"
import segment "github.com/isthmusdata/isthmus/internal/segment"
import topic "github.com/isthmusdata/isthmus/internal/topic"

var ErrClosed error

var ErrReplaced error

type Hub struct {
	_ func() // unexported fields, which can't be compared
}

func (*Hub) Open(limit int) *Watch               { panic(0) }
func (*Hub) Publish(events []segment.Event)      { panic(0) }
func (*Hub) Watched() int                        { panic(0) }
func (*Hub) Lose()                               { panic(0) }
func (*Hub) PublishLater(events []segment.Event) { panic(0) }

func New(overrun func()) *Hub { panic(0) }

type Watch struct {
	_ func() // unexported fields, which can't be compared
}

func (*Watch) Join(st *control.State, who control.Caller, p topic.Partition)              { panic(0) }
func (*Watch) Partitions() []topic.Partition                                              { panic(0) }
func (*Watch) Review(st *control.State, who control.Caller, partitions []topic.Partition) { panic(0) }
func (*Watch) Wake() <-chan struct{}                                                      { panic(0) }
func (*Watch) Watches(p topic.Partition) bool                                             { panic(0) }
func (*Watch) Watching() int                                                              { panic(0) }
func (*Watch) Remove(p topic.Partition)                                                   { panic(0) }
func (*Watch) Take(limit int) ([]segment.Event, error)                                    { panic(0) }
func (*Watch) Close()                                                                     { panic(0) }
