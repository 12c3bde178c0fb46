package grouplog

import controlpb "github.com/isthmusdata/isthmus/control/controlpb"
import coordinator "github.com/isthmusdata/isthmus/control/coordinator"

type Answer func(r coordinator.Reply, ok bool)

type Batch struct {
	_ func() // unexported fields, which can't be compared
}

func (Batch) Commands() []*controlpb.Command { panic(0) }
