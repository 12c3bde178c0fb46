package alias

import topic "github.com/isthmusdata/isthmus/internal/topic"

type View struct {
	_ int // unexported fields
}

func (*View) IDs(agent int32) []int32                     { panic(0) }
func (*View) Agent(id int32) int32                        { panic(0) }
func (*View) Leader(p topic.Partition, agent int32) int32 { panic(0) }
